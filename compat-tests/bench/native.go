package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"gojn/compat-tests/wire"
	"gojn/internal/testing/frame"
)

// nativeName begins the names of the scenarios in which the native client writes to one node.
const nativeName = "one node, "

// nativeWriters is the most that write at once.
const nativeWriters = 32

// native lists the scenarios whose client costs next to nothing, so that what is measured is the server. Ours and Java's
// stand beside the minimal server, which is the limit of any JournalNode here.
func native(s scale) []scenario {
	var list []scenario
	for _, n := range []struct{ size, writers, calls int }{
		{small, 1, s.calls / 2}, {4 << 10, 1, s.calls / 2}, {64 << 10, 1, s.calls / 4}, {512 << 10, 1, s.calls / 8},
		{small, 8, s.calls / 4}, {small, nativeWriters, s.calls / 10},
	} {
		who := "one writer"
		if n.writers > 1 {
			who = fmt.Sprintf("%d journals at once", n.writers)
		}
		list = append(list, scenario{
			name: nativeName + bytesText(int64(n.size)) + ", " + who, group: nativeClient, limit: true,
			writer: n.writers, rounds: s.rounds, warm: 2,
			round: func(ctx context.Context, b *bench, on *side) (values, error) {
				if err := b.openWriters(ctx, on); err != nil {
					return nil, err
				}
				t, err := writeBatches(on.writers[:n.writers], n.size, max(n.calls, p99Calls))
				if err != nil {
					return nil, err
				}
				return t.values(0), nil
			},
		})
	}
	return list
}

// openWriters starts the side's server for the native client and opens a journal for each writer, unless it has done so.
func (b *bench) openWriters(ctx context.Context, on *side) (err error) {
	if on.writers != nil {
		return nil
	}
	address := ""
	if on.kind == limitKind {
		address, err = b.startMinimal(b.site.Dir)
	} else if err = on.native.Start(ctx); err == nil {
		address = on.native.RPC
	}
	if err != nil {
		return err
	}
	for i := range nativeWriters {
		w, err := openWriter(ctx, address, fmt.Sprintf("native%d", i))
		if err != nil {
			return err
		}
		on.writers = append(on.writers, w)
	}
	return nil
}

// writeBatches writes batches of size bytes to all the journals at once, each in a new segment.
func writeBatches(writers []*journalWriter, size, calls int) (timing, error) {
	batches := make([][]byte, len(writers))
	for i, w := range writers {
		if err := w.roll(); err != nil {
			return timing{}, err
		}
		batches[i] = make([]byte, size)
	}
	return atOnce(len(writers), calls, func(i int) (time.Duration, error) { return writers[i].write(batches[i]) })
}

// atOnce lets n clients call at the same time until one of them has made the given number of calls: each call that counts
// has had all the others beside it.
func atOnce(n, calls int, call func(client int) (time.Duration, error)) (timing, error) {
	var (
		took  = make([][]time.Duration, n)
		errs  = make([]error, n)
		done  atomic.Bool
		begin = make(chan struct{})
		all   sync.WaitGroup
	)
	for i := range n {
		all.Go(func() {
			defer done.Store(true)
			<-begin
			for len(took[i]) < calls && !done.Load() {
				d, err := call(i)
				if err != nil {
					errs[i] = err
					return
				}
				took[i] = append(took[i], d)
			}
		})
	}
	from := time.Now()
	close(begin)
	all.Wait()
	return timing{Wall: time.Since(from), Calls: slices.Concat(took...)}, errors.Join(errs...)
}

// journalWriter is the only writer of a journal, in its first epoch.
type journalWriter struct {
	*caller
	jid     string
	serial  int64
	segment int64 // first txid of the open one, 0 before the first
	next    int64 // txid
	// committed is the txid of the quorum; nil for a node alone.
	committed *atomic.Int64
}

const writerEpoch = 1

var namespace = wire.Namespace{LayoutVersion: layoutVersion, NamespaceID: 1, ClusterID: "CID-bench", CTime: 1, SoftwareVersion: "3.4.2"}

// openWriter formats the journal and takes its epoch.
func openWriter(ctx context.Context, address, jid string) (*journalWriter, error) {
	c, err := dialJournal(ctx, address)
	if err != nil {
		return nil, err
	}
	return c.writeTo(jid)
}

func dialJournal(ctx context.Context, address string) (*caller, error) {
	return dialCaller(ctx, address, wire.QJournalProtocol, "hdfs")
}

func (c *caller) writeTo(jid string) (*journalWriter, error) {
	w := &journalWriter{caller: c, jid: jid, next: 1}
	if err := w.format(); err != nil {
		return nil, err
	}
	return w, w.newEpoch()
}

// journal begins a request with the journal's id and its namespace.
func (w *journalWriter) journal() wire.Message {
	return wire.Message{}.Bytes(1, wire.JournalID(w.jid)).Bytes(2, namespace.Message())
}

func (w *journalWriter) format() error {
	_, _, err := w.call("format", w.journal())
	return err
}

func (w *journalWriter) newEpoch() error {
	_, _, err := w.call("newEpoch", w.journal().Int(3, writerEpoch))
	return err
}

// info begins a request with RequestInfoProto.
func (w *journalWriter) info() wire.Message {
	w.serial++
	committed := w.next - 1
	if w.committed != nil {
		committed = w.committed.Load()
	}
	return wire.Message{}.Bytes(1, wire.RequestInfo(w.jid, writerEpoch, w.serial, committed))
}

// roll finalizes the open segment and starts the next one.
func (w *journalWriter) roll() error {
	if w.segment > 0 {
		if _, _, err := w.call("finalizeLogSegment", w.info().Int(2, w.segment).Int(3, w.next-1)); err != nil {
			return err
		}
	}
	w.segment = w.next
	_, _, err := w.call("startLogSegment", w.info().Int(2, w.segment).Sint(3, layoutVersion))
	return err
}

// write makes batch one whole operation of the next txid and sends it.
func (w *journalWriter) write(batch []byte) (time.Duration, error) {
	stamp(batch, w.next)
	request := w.info().Int(2, w.next).Int(3, 1)
	request = protowire.AppendVarint(protowire.AppendTag(request, 4, protowire.BytesType), uint64(len(batch)))
	_, took, err := w.call("journal", request, batch, wire.Message{}.Int(5, w.segment))
	w.next++
	return took, err
}

// stamp writes what a JournalNode looks at: opcode, length, txid, and CRC at the end.
func stamp(batch []byte, txid int64) {
	frame.Append(batch[:0], 3, txid, batch[13:len(batch)-4]) // in place: the body stays where it is
}
