package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"gojn/compat-tests/internal/wire"
	"gojn/storage/storagetest/frame"
)

// nativePrefix is the name prefix of the scenarios in which the native client writes to one node.
const nativePrefix = "one node, "

// nativeWriters is the maximum number of concurrent writers.
const nativeWriters = 32

// nativeScenarios returns the scenarios in which the native client writes to one node. The client's overhead is
// negligible, so they measure the server. The minimal server shows the best that any JournalNode could do on the
// machine.
func nativeScenarios(s scale) []scenario {
	oneWriter := []workload{
		{journals: 1, size: small, calls: max(s.calls/2, p99Calls)},
		{journals: 1, size: 64 << 10, calls: max(s.calls/4, p99Calls)},
		{journals: 1, size: 512 << 10, calls: max(s.calls/8, p99Calls)},
	}
	var list []scenario
	for _, load := range slices.Concat(oneWriter, manyJournals(8, s.calls/4), manyJournals(nativeWriters, s.calls/10)[:1]) {
		list = append(list, scenario{
			name: nativePrefix + bytesText(int64(load.size)) + ", " + load.writersText(), group: nativeClient, withBaseline: true,
			concurrency: load.journals, rounds: s.rounds, warmupRounds: 2, p99Exempt: load.saturatesCPUs(),
			round: func(ctx context.Context, b *bench, on *side) (values, error) {
				if err := b.openWriters(ctx, on); err != nil {
					return nil, err
				}
				t, err := writeBatches(on.writers, load)
				if err != nil {
					return nil, err
				}
				return t.values(0), nil
			},
		})
	}
	return list
}

// openWriters starts the side's server for the native client and opens a journal for each writer. Later calls do
// nothing.
func (b *bench) openWriters(ctx context.Context, on *side) (err error) {
	if on.writers != nil {
		return nil
	}
	address := ""
	if on.kind == baselineKind {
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

// writeBatches starts a new segment in each of the workload's journals, waits for the work that follows a roll, and then
// times the workload.
func writeBatches(writers []*journalWriter, load workload) (timing, error) {
	batches := make([][]byte, load.journals)
	jitter := make([]*rand.Rand, load.journals)
	for i := range load.journals {
		batches[i] = make([]byte, load.size)
		jitter[i] = rand.New(rand.NewPCG(uint64(i), 0)) // All sides get the same schedule.
		if _, err := writers[i].rollAndWrite(batches[i]); err != nil {
			return timing{}, err
		}
	}
	time.Sleep(pauseAfterRoll)
	began := time.Now()
	return timeConcurrently(load.journals, load.calls, func(i, call int) (time.Duration, error) {
		if load.interval > 0 {
			due := time.Duration((float64(call) + jitter[i].Float64()) * float64(load.interval))
			time.Sleep(due - time.Since(began))
		}
		if load.withRoll && call == 0 {
			return writers[i].rollAndWrite(batches[i])
		}
		return writers[i].write(batches[i])
	})
}

// timeConcurrently runs n clients concurrently until one of them fails or they have made n*calls calls in total. Sharing
// the total ensures that every side does the same work, and that all of it is timed under full load. The number passed
// to call counts that client's calls from 0.
func timeConcurrently(n, calls int, call func(client, number int) (time.Duration, error)) (timing, error) {
	var (
		took      = make([][]time.Duration, n)
		errs      = make([]error, n)
		remaining atomic.Int64
		begin     = make(chan struct{})
		all       sync.WaitGroup
	)
	remaining.Store(int64(n) * int64(calls))
	for i := range n {
		all.Go(func() {
			<-begin
			for remaining.Add(-1) >= 0 {
				d, err := call(i, len(took[i]))
				if err != nil {
					errs[i] = err
					remaining.Store(0)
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
	segment int64 // first txid of the open segment, or 0 before the first roll
	next    int64 // next txid to write
	// committed points to the quorum's committed txid. It is nil when writing to a single node.
	committed *atomic.Int64
}

const writerEpoch = 1

var namespace = wire.Namespace{LayoutVersion: layoutVersion, NamespaceID: 1, ClusterID: "CID-bench", CTime: 1, SoftwareVersion: "3.4.2"}

// openWriter connects to a node, formats the journal and starts the first epoch.
func openWriter(ctx context.Context, address, jid string) (*journalWriter, error) {
	c, err := dialJournal(ctx, address)
	if err != nil {
		return nil, err
	}
	return c.newWriter(jid)
}

func dialJournal(ctx context.Context, address string) (*caller, error) {
	return dialCaller(ctx, address, wire.QJournalProtocol, "hdfs")
}

func (c *caller) newWriter(jid string) (*journalWriter, error) {
	w := &journalWriter{caller: c, jid: jid, next: 1}
	if err := w.format(); err != nil {
		return nil, err
	}
	return w, w.newEpoch()
}

// journal returns the start of a request, containing the journal ID and the namespace.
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

// info returns the start of a request, containing a RequestInfoProto with the next serial number.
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

// rollAndWrite rolls and writes the new segment's first batch, as a NameNode does. It returns the total duration.
func (w *journalWriter) rollAndWrite(batch []byte) (time.Duration, error) {
	from := time.Now()
	if err := w.roll(); err != nil {
		return 0, err
	}
	_, err := w.write(batch)
	return time.Since(from), err
}

// write turns batch, in place, into a single operation with the next txid and sends it. It returns the call's duration.
func (w *journalWriter) write(batch []byte) (time.Duration, error) {
	stamp(batch, w.next)
	request := w.info().Int(2, w.next).Int(3, 1)
	request = protowire.AppendVarint(protowire.AppendTag(request, 4, protowire.BytesType), uint64(len(batch)))
	_, took, err := w.call("journal", request, batch, wire.Message{}.Int(5, w.segment))
	w.next++
	return took, err
}

// stamp fills in the fields of an operation that a JournalNode checks: opcode, length, txid and the trailing CRC.
func stamp(batch []byte, txid int64) {
	frame.Append(batch[:0], 3, txid, batch[13:len(batch)-4]) // in place: the body stays where it is
}
