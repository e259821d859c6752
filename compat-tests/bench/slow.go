package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/slowdisk"
	"gojn/compat-tests/internal/wire"
)

const (
	// slowPrefix is the name prefix of the scenarios on a slow disk.
	slowPrefix = "10 ms a flush, "
	slowFlush  = 10 * time.Millisecond
	// Real rolls and failovers are seconds to minutes apart, so each timed one follows a few batches and a pause.
	slowBatches = 5
	slowRest    = 300 * time.Millisecond
)

// slowDiskScenarios returns the scenarios that run one node on a disk whose flush latency dominates.
func slowDiskScenarios(s scale) []scenario {
	counted := func(name string, maxFlushes float64, open opener) scenario {
		return scenario{name: slowPrefix + name, group: slowDisk, concurrency: 1, rounds: s.processRounds,
			maxFlushes: maxFlushes, round: slowDiskRound(open)}
	}
	return []scenario{
		counted("a roll", 6, openRolls),
		counted("a takeover from a killed NameNode", 13, openTakeovers),
		counted("a takeover after a clean shutdown", 10, openCleanTakeovers),
		counted("a takeover with a download", 19, openDownloads),
		{
			name:  slowPrefix + "restart with " + bytesText(s.segmentBytes) + " open to first batch",
			group: slowDisk, concurrency: 1, rounds: s.processRounds, round: restartToFirstBatch,
		},
	}
}

// slowNode is a node with a slow disk of its own.
type slowNode struct {
	*hadoop.JournalNode
	disk *slowdisk.Disk
}

// startSlowNode starts a new node on a new disk, which is still at full speed. The caller closes the disk.
func (b *bench) startSlowNode(ctx context.Context, kind hadoop.Kind) (n slowNode, err error) {
	dir, err := os.MkdirTemp(b.disks[0], fmt.Sprintf("%s-slow-", kind))
	if err != nil {
		return n, err
	}
	if n.JournalNode, err = b.site.JournalNode(filepath.Base(dir), kind, b.binary, nil); err != nil {
		return n, err
	}
	n.JVM, n.Edits = javaFlags, filepath.Join(dir, "edits")
	if err := n.Configure(nil); err != nil {
		return n, err
	}
	if n.disk, err = b.slowDisk.Mount(dir); err != nil {
		return n, err
	}
	if err := n.Start(ctx); err != nil {
		return n, errors.Join(err, n.disk.Close())
	}
	return n, nil
}

// repeatedOp holds an operation to time repeatedly, and the untimed steps between repetitions.
type repeatedOp struct {
	timed, batch func() error
	last         func() error // follows the batches, if it is set
	disk         *slowdisk.Disk
}

// An opener prepares a journal on a node for a repeatedOp.
type opener func(context.Context, *bench, slowNode) (repeatedOp, error)

// slowDiskRound returns a round function that times the operation returned by open on a slow disk. Each side reuses one
// node, which is warmed up while the disk is still fast.
func slowDiskRound(open opener) func(context.Context, *bench, *side) (values, error) {
	writers := map[*side]repeatedOp{}
	return func(ctx context.Context, b *bench, on *side) (values, error) {
		if _, ok := writers[on]; !ok {
			node, err := b.startSlowNode(ctx, on.kind)
			if err != nil {
				return nil, err
			}
			b.cleanups = append(b.cleanups, node.disk.Close)
			op, err := open(ctx, b, node)
			if err != nil {
				return nil, err
			}
			op.disk = node.disk
			writers[on] = op
			_, err = op.measure(ctx, b.scale.calls/20, 0)
			if err := errors.Join(err, node.disk.SetSpeed(slowdisk.Speed{Flush: slowFlush})); err != nil {
				return nil, err
			}
		}
		return writers[on].measure(ctx, 5, slowRest)
	}
}

func (r repeatedOp) measure(ctx context.Context, times int, rest time.Duration) (values, error) {
	var took, flushed []float64
	for range times {
		for range slowBatches {
			if err := r.batch(); err != nil {
				return nil, err
			}
		}
		if r.last != nil {
			if err := r.last(); err != nil {
				return nil, err
			}
		}
		if err := pause(ctx, rest); err != nil {
			return nil, err
		}
		before, beforeErr := r.disk.Flushes()
		from := time.Now()
		err := r.timed()
		took = append(took, micros(time.Since(from)))
		after, afterErr := r.disk.Flushes()
		if err := errors.Join(beforeErr, err, afterErr); err != nil {
			return nil, err
		}
		flushed = append(flushed, float64(after-before))
	}
	return values{p50: median(took), flushes: median(flushed)}, nil
}

// openRolls opens a writer whose timed operation covers all that a NameNode waits for in a roll, including the old
// segment's last batch and the new segment's first.
func openRolls(ctx context.Context, _ *bench, n slowNode) (repeatedOp, error) {
	w, err := openWriter(ctx, n.RPC, "slow")
	if err != nil {
		return repeatedOp{}, err
	}
	batch := func() error { _, err := w.write(make([]byte, small)); return err }
	return repeatedOp{batch: batch, timed: func() error { return errors.Join(batch(), w.roll(), batch()) }}, w.roll()
}

func openTakeovers(ctx context.Context, _ *bench, n slowNode) (repeatedOp, error) {
	w, err := openSoleWriter(ctx, n.RPC)
	return w.takeovers(ctx, nil), err
}

// openCleanTakeovers opens a writer whose timed operation begins with the old NameNode's last batch and its finalization.
func openCleanTakeovers(ctx context.Context, _ *bench, n slowNode) (repeatedOp, error) {
	w, err := openSoleWriter(ctx, n.RPC)
	op := w.takeovers(ctx, nil)
	op.timed = func() error { return errors.Join(w.batch(ctx, 1), w.Finalize(ctx, w.last), w.takeOver(ctx)) }
	return op, err
}

// openDownloads opens a writer whose last batch before each takeover reaches only a second node, which has a fast disk.
func openDownloads(ctx context.Context, b *bench, n slowNode) (repeatedOp, error) {
	peer, err := b.site.JournalNode(n.Name+"-peer", n.Kind, b.binary, nil)
	if err != nil {
		return repeatedOp{}, err
	}
	peer.JVM = javaFlags
	if err := peer.Start(ctx); err != nil {
		return repeatedOp{}, err
	}
	w, err := openSoleWriter(ctx, n.RPC, peer.RPC)
	return w.takeovers(ctx, func() error {
		w.Reach = []int{1}
		defer func() { w.Reach = []int{0, 1} }()
		if err := w.batch(ctx, 1); !errors.Is(err, wire.ErrNoMajority) {
			return fmt.Errorf("a batch for one node of two: %w", err)
		}
		return nil
	}), err
}

// restartToFirstBatch times a node from its exec until it has acknowledged a batch in the writer's next segment. A
// NameNode does not ask a node that has missed a batch to finalize the old segment.
func restartToFirstBatch(ctx context.Context, b *bench, on *side) (v values, err error) {
	node, err := b.startSlowNode(ctx, on.kind)
	if err != nil {
		return nil, err
	}
	defer func() { // Kill the node so that its background work cannot disturb the other side's round.
		if node.Process != nil {
			node.Kill()
		}
		err = errors.Join(err, node.disk.Close())
	}()
	w, err := openSoleWriter(ctx, node.RPC)
	for edits := b.scale.segmentBytes / int64(len(smallEdit(1))); err == nil && w.last < edits; {
		err = w.batch(ctx, min(edits-w.last, 10_000))
	}
	if err := errors.Join(err, node.disk.SetSpeed(slowdisk.Speed{Flush: slowFlush}), node.Stop()); err != nil {
		return nil, err
	}
	if err := warmPageCache(filepath.Join(node.Current(w.Journal), fmt.Sprintf("edits_inprogress_%019d", 1))); err != nil {
		return nil, err
	}
	if err := node.Launch(); err != nil {
		return nil, err
	}
	if err := node.WaitListening(ctx); err != nil {
		return nil, err
	}
	if err := w.nextSegment(ctx); err != nil {
		return nil, err
	}
	return values{p50: micros(time.Since(node.Started))}, nil
}

// A soleWriter is the only writer of a journal. Unlike a journalWriter, it can run a recovery and survives a restart of
// a node.
type soleWriter struct {
	wire.Writer
	last int64 // last txid written
}

// openSoleWriter formats a journal on the given nodes, and opens its first segment.
func openSoleWriter(ctx context.Context, addresses ...string) (*soleWriter, error) {
	w := &soleWriter{Journal: "slow", Namespace: namespace, Nodes: addresses}
	for i := range addresses {
		w.Reach = append(w.Reach, i)
	}
	if err := w.Format(ctx); err != nil {
		return nil, err
	}
	return w, w.takeOver(ctx)
}

func (w *soleWriter) takeovers(ctx context.Context, last func() error) repeatedOp {
	return repeatedOp{batch: func() error { return w.batch(ctx, 1) }, last: last, timed: func() error { return w.takeOver(ctx) }}
}

func (w *soleWriter) takeOver(ctx context.Context) error {
	recovered, err := w.Recover(ctx)
	if err != nil {
		return err
	}
	if recovered.Last != w.last {
		return fmt.Errorf("the recovery ends at txid %d, want %d", recovered.Last, w.last)
	}
	return w.nextSegment(ctx)
}

// nextSegment starts a segment and writes its first batch.
func (w *soleWriter) nextSegment(ctx context.Context) error {
	if err := w.Start(ctx, w.last+1); err != nil {
		return err
	}
	return w.batch(ctx, 1)
}

func (w *soleWriter) batch(ctx context.Context, edits int64) error {
	first, frames := w.last+1, make([][]byte, edits)
	for i := range frames {
		w.last++
		frames[i] = smallEdit(w.last)
	}
	return w.Write(ctx, first, frames...)
}
