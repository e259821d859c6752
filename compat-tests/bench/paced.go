package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"gojn/compat-tests/hadoop"
)

const (
	// pacedPrefix is the name prefix of the scenarios in which the native client writes to three nodes.
	pacedPrefix = "quorum, "
	// pacedJournal is the journal ID that those scenarios use.
	pacedJournal = "paced"
)

// pacedScenarios returns the scenarios in which the writer behaves like a NameNode: it waits for two of three responses
// and writes at a limited rate. Each node has its own file system.
func pacedScenarios(s scale) []scenario {
	var list []scenario
	for _, n := range []struct {
		size, rate int
		beside     string
	}{{4 << 10, 500, ""}, {64 << 10, 100, ""}, {4 << 10, 500, ", beside saved images"}} {
		list = append(list, scenario{
			name:  fmt.Sprintf("%s%d batches of %s a second%s", pacedPrefix, n.rate, bytesText(int64(n.size)), n.beside),
			group: nativeClient, withBaseline: true, concurrency: 1, rounds: s.processRounds,
			round: func(ctx context.Context, b *bench, on *side) (v values, err error) {
				if err := b.openQuorum(ctx, on); err != nil {
					return nil, err
				}
				if err := on.writer.rollAndPause(); err != nil {
					return nil, err
				}
				calls := int(s.paced.Seconds() * float64(n.rate))
				if n.beside != "" {
					calls /= 3                                      // the writer falls behind its pace
					stop := saveImages(b.disks[:2], s.segmentBytes) // a cluster has two NameNodes
					defer func() { err = errors.Join(err, stop()) }()
				}
				t, err := on.writer.write(n.size, max(calls, p99Calls), time.Second/time.Duration(n.rate))
				if err != nil {
					return nil, err
				}
				return t.values(0), nil
			},
		})
	}
	return append(list, standbyScenario(s), scenario{
		name: pacedPrefix + "a roll", group: nativeClient, concurrency: 1, rounds: s.rounds, warmupRounds: 1,
		round: func(ctx context.Context, b *bench, on *side) (values, error) {
			if err := b.openQuorum(ctx, on); err != nil {
				return nil, err
			}
			t, err := on.writer.rolls(max(s.calls/100, 1))
			if err != nil {
				return nil, err
			}
			return t.values(0), nil
		},
	})
}

// openQuorum starts the side's nodes and writer for the paced scenarios. Later calls do nothing.
func (b *bench) openQuorum(ctx context.Context, on *side) (err error) {
	if on.writer == nil {
		on.writer, err = b.startQuorum(ctx, on.kind, on.paced)
	}
	return err
}

// startQuorum starts the nodes, formats their journal, warms them up, and returns their writer. For baselineKind,
// quorum is empty and three minimal servers are started instead.
func (b *bench) startQuorum(ctx context.Context, kind hadoop.Kind, quorum nodes) (*quorumWriter, error) {
	if err := quorum.start(ctx); err != nil {
		return nil, err
	}
	addresses := quorum.addresses()
	if kind == baselineKind {
		for _, disk := range b.disks {
			address, err := b.startMinimal(disk)
			if err != nil {
				return nil, err
			}
			addresses = append(addresses, address)
		}
	}
	q, err := openQuorumWriter(ctx, addresses, pacedJournal)
	if err != nil {
		return nil, err
	}
	errSmall := q.writeSegment(4<<10, 3*b.scale.calls)
	errLarge := q.writeSegment(64<<10, b.scale.calls/10)
	return q, errors.Join(errSmall, errLarge)
}

// A quorumWriter writes like Hadoop's QuorumJournalManager: each node has a queue, and a write completes when a
// majority has responded.
type quorumWriter struct {
	nodes        []*journalWriter
	lastCallDone []chan struct{} // per node, closed when the most recently queued call finishes
	committed    atomic.Int64
	failed       atomic.Pointer[error]
}

// openQuorumWriter formats the journal on all nodes and then starts the first epoch.
func openQuorumWriter(ctx context.Context, addresses []string, jid string) (*quorumWriter, error) {
	q := &quorumWriter{lastCallDone: make([]chan struct{}, len(addresses))}
	for _, address := range addresses {
		c, err := dialJournal(ctx, address)
		if err != nil {
			return nil, err
		}
		q.nodes = append(q.nodes, &journalWriter{caller: c, jid: jid, next: 1, committed: &q.committed})
	}
	err := q.all(func(i int) error { return q.nodes[i].format() })
	return q, errors.Join(err, q.all(func(i int) error { return q.nodes[i].newEpoch() }))
}

// call queues a call for each node and waits for the given number of responses. Once any node has failed, every call
// returns that node's error.
func (q *quorumWriter) call(answers int, call func(node int) error) error {
	answered := make(chan struct{}, len(q.nodes))
	for i, before := range q.lastCallDone {
		turn := make(chan struct{})
		q.lastCallDone[i] = turn
		go func() {
			defer close(turn)
			if before != nil {
				<-before
			}
			if err := call(i); err != nil {
				q.failed.CompareAndSwap(nil, &err)
			}
			answered <- struct{}{}
		}()
	}
	for range answers {
		<-answered
	}
	if err := q.failed.Load(); err != nil {
		return *err
	}
	return nil
}

func (q *quorumWriter) all(call func(node int) error) error { return q.call(len(q.nodes), call) }

// majority queues a call for each node and returns the time until a majority has responded.
func (q *quorumWriter) majority(call func(node int) error) (time.Duration, error) {
	from := time.Now()
	err := q.call(len(q.nodes)/2+1, call)
	return time.Since(from), err
}

func (q *quorumWriter) roll(node int) error { return q.nodes[node].roll() }

// writeSegment starts a new segment and writes batches to it at full speed.
func (q *quorumWriter) writeSegment(size, calls int) error {
	if err := q.all(q.roll); err != nil {
		return err
	}
	_, err := q.write(size, calls, 0)
	return err
}

// rollAndPause starts a new segment with one batch, and waits for the work that follows a roll.
func (q *quorumWriter) rollAndPause() error {
	err := q.writeSegment(small, 1)
	time.Sleep(pauseAfterRoll)
	return err
}

// write times batches, one in each interval, and waits until all nodes have them.
func (q *quorumWriter) write(size, calls int, interval time.Duration) (t timing, err error) {
	batches := make([][]byte, len(q.nodes))
	for i := range batches {
		batches[i] = make([]byte, size)
	}
	from := time.Now()
	for n := range calls {
		time.Sleep(time.Until(from.Add(time.Duration(n) * interval)))
		took, err := q.majority(func(i int) error { _, err := q.nodes[i].write(batches[i]); return err })
		if err != nil {
			return t, err
		}
		q.committed.Add(1)
		t.Calls, t.Ends = append(t.Calls, took), append(t.Ends, time.Now())
	}
	t.Wall = time.Since(from)
	return t, q.all(func(int) error { return nil })
}

// rolls times rolls of short segments.
func (q *quorumWriter) rolls(n int) (t timing, err error) {
	for range n {
		took, err := q.majority(q.roll)
		if err == nil {
			_, err = q.write(4<<10, 20, 0)
		}
		if err != nil {
			return t, err
		}
		t.Calls, t.Wall = append(t.Calls, took), t.Wall+took
	}
	return t, nil
}

// saveImages repeatedly writes and syncs a large file in each directory until stop is called. It imitates a NameNode
// that saves a checkpoint on a JournalNode's disk.
func saveImages(dirs []string, size int64) (stop func() error) {
	var (
		done atomic.Bool
		all  sync.WaitGroup
		errs = make([]error, len(dirs))
	)
	for i, dir := range dirs {
		all.Go(func() {
			for errs[i] == nil && !done.Load() {
				errs[i] = saveImage(filepath.Join(dir, "image"), size)
			}
		})
	}
	return func() error {
		done.Store(true)
		all.Wait()
		return errors.Join(errs...)
	}
}

func saveImage(name string, size int64) error {
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	part := make([]byte, 1<<20)
	for ; size > 0 && err == nil; size -= int64(len(part)) {
		_, err = file.Write(part)
	}
	return errors.Join(err, file.Sync(), file.Close(), os.Remove(name))
}
