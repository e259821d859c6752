package compat_test

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/wire"
	"gojn/internal/testing/frame"
)

const (
	// pageSize is the unit in which a power failure keeps or loses data.
	pageSize = 4096
	// repairTimeout limits the wait for a node's background work. It is shorter than the default sync interval.
	repairTimeout = 30 * time.Second
)

// editSegment modifies a segment file in place, as a disk fault would, and returns the new contents. The edit function
// receives the old contents and the byte range of transaction txid.
func (s journalSet) editSegment(path string, txid int64, edit func(data []byte, from, to int) []byte) []byte {
	s.t.Helper()
	segment := must(oracle.ReadSegment(path))(s.t)
	from := len(segment.Header)
	for _, frame := range segment.Frames {
		if frame.TxID == txid {
			data := edit(must(os.ReadFile(path))(s.t), from, from+len(frame.Bytes))
			f := must(os.OpenFile(path, os.O_WRONLY, 0))(s.t)
			must(f.Write(data))(s.t)
			check(s.t, errors.Join(f.Truncate(int64(len(data))), f.Close()))
			return data
		}
		from += len(frame.Bytes)
	}
	s.t.Fatalf("%s lacks txid %d", path, txid)
	return nil
}

// flipBit changes one bit in the body of a transaction.
func (s journalSet) flipBit(path string, txid int64) []byte {
	s.t.Helper()
	return s.editSegment(path, txid, func(data []byte, from, to int) []byte {
		data[(from+to)/2] ^= 1
		return data
	})
}

// A batchState describes how much of the last batch survived a power failure.
type batchState int

const (
	batchWhole  batchState = iota
	batchTorn              // the batch's first page was lost, but later pages were written
	batchAbsent            // no part of the batch was written
)

// cutPower simulates a power failure that leaves the batch starting at txid in the given state. It returns the file's
// new contents.
func (s journalSet) cutPower(path string, txid int64, state batchState) []byte {
	s.t.Helper()
	frames := must(oracle.ReadSegment(path))(s.t).Frames
	return s.editSegment(path, txid, func(data []byte, from, _ int) []byte {
		to := map[batchState]int{batchWhole: from, batchTorn: (from/pageSize + 1) * pageSize, batchAbsent: len(data)}[state]
		copy(data[from:to], bytes.Repeat([]byte{0xff}, to-from))
		if state == batchTorn && !bytes.Contains(data, frames[len(frames)-2].Bytes) {
			s.t.Fatalf("%s: no two whole frames follow the page border", path)
		}
		return data
	})
}

// A bareQuorum is a set of JournalNodes without NameNodes. Writers implemented in Go take their place.
type bareQuorum struct {
	journalSet
	frames map[int64][]byte // the transactions that a majority has acknowledged, by txid
	serial int              // makes each transaction differ from another writer's with the same txid
}

// parallelCase runs a function as a parallel subtest.
func parallelCase(t *testing.T, name string, history func(t *testing.T)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		history(t)
	})
}

// newBareQuorum starts and formats three nodes that know each other.
func newBareQuorum(t *testing.T, keys hadoop.Properties) *bareQuorum {
	t.Helper()
	return newBareQuorumIn(t, keys, "", "", "")
}

// newBareQuorumIn is like newBareQuorum, but starts one node for each edits directory. An empty string selects a
// directory within the site.
func newBareQuorumIn(t *testing.T, keys hadoop.Properties, dirs ...string) *bareQuorum {
	t.Helper()
	if isControlRun() {
		t.Skip("Java's nodes are the control of TestQuorumDamage_NameNode*")
	}
	site := must(hadoop.NewSite(siteDir(t), nil))(t)
	t.Cleanup(func() {
		site.Close()
		if t.Failed() {
			fmt.Fprintln(t.Output(), strings.Join(site.Logs(15), "\n"))
		}
	})
	return startBareQuorum(t, site, hadoop.Ours, keys, dirs...)
}

// startBareQuorum is like newBareQuorumIn, but uses the given site and implementation.
func startBareQuorum(t *testing.T, site *hadoop.Site, kind hadoop.Kind, keys hadoop.Properties, dirs ...string) *bareQuorum {
	t.Helper()
	kinds := slices.Repeat([]hadoop.Kind{kind}, len(dirs))
	q := &bareQuorum{journalSet: newJournalSet(t, testContext(t), site, "", kinds...), frames: make(map[int64][]byte)}
	for i, j := range q.nodes {
		j.Edits = cmp.Or(dirs[i], j.Edits)
	}
	q.startWith(keys.With(sharedEditsAt(q.addresses()...)))
	check(t, q.writer().Format(q.ctx))
	return q
}

// writer returns a new writer that reaches the given nodes and receives their responses in that order. By default, it
// reaches all nodes.
func (q *bareQuorum) writer(reach ...int) *wire.Writer {
	if len(reach) == 0 {
		reach = q.all()
	}
	return &wire.Writer{Journal: hadoop.JournalID, Namespace: namespace, Nodes: q.addresses(), Reach: reach}
}

// takeOver returns a new writer, after checking that its first recovery succeeds and ends the journal at txid last.
func (q *bareQuorum) takeOver(last int64, reach ...int) *wire.Writer {
	q.t.Helper()
	w := q.writer(reach...)
	recovery, err := w.Recover(q.ctx)
	if err != nil {
		q.t.Fatalf("no writer becomes active: %v", err)
	}
	if recovery.Last != last {
		q.t.Fatalf("the recovery ends the journal at txid %d, want %d", recovery.Last, last)
	}
	return w
}

// send writes one batch and records it if it is acknowledged.
func (q *bareQuorum) send(w *wire.Writer, first int64, frames ...[]byte) error {
	if err := w.Write(q.ctx, first, frames...); err != nil {
		return err
	}
	for i, frame := range frames {
		q.frames[first+int64(i)] = frame
	}
	return nil
}

// begin starts a segment and writes its first transaction, as a NameNode does.
func (q *bareQuorum) begin(w *wire.Writer, first int64) error {
	if err := w.Start(q.ctx, first); err != nil {
		return err
	}
	return q.send(w, first, frame.Encode(wire.OpStartLogSegment, first, nil))
}

// writeBatch writes one batch of transactions of about 350 bytes each. In a segment that starts at txid 1, txids 11-20
// cross the first page boundary.
func (q *bareQuorum) writeBatch(w *wire.Writer, first, last int64) error {
	var frames [][]byte
	for txid := first; txid <= last; txid++ {
		q.serial++
		frames = append(frames, wire.Mkdir(txid, fmt.Sprintf("/%0280d", q.serial)))
	}
	return q.send(w, first, frames...)
}

// end writes the last transaction of a segment and finalizes it.
func (q *bareQuorum) end(w *wire.Writer, last int64) error {
	if err := q.send(w, last, frame.Encode(wire.OpEndLogSegment, last, nil)); err != nil {
		return err
	}
	return w.Finalize(q.ctx, last)
}

// writeOpenSegment writes a segment and leaves it in progress.
func (q *bareQuorum) writeOpenSegment(w *wire.Writer, first, last int64) error {
	if err := q.begin(w, first); err != nil {
		return err
	}
	return q.writeBatch(w, first+1, last)
}

// writeSegment writes and finalizes a segment.
func (q *bareQuorum) writeSegment(w *wire.Writer, first, last int64) error {
	if err := q.writeOpenSegment(w, first, last-1); err != nil {
		return err
	}
	return q.end(w, last)
}

// requireContinues checks that w, which has recovered the segment first-last, can write another segment, and that the
// nodes serve both as written.
func (q *bareQuorum) requireContinues(w *wire.Writer, first, last int64, nodes ...int) {
	q.t.Helper()
	check(q.t, q.writeSegment(w, last+1, last+5))
	for _, n := range nodes {
		check(q.t, q.checkServes(n, first, q.content(first, last)))
		check(q.t, q.checkServes(n, last+1, q.content(last+1, last+5)))
	}
}

// content returns the expected contents of a segment file with the acknowledged transactions from first to last.
func (q *bareQuorum) content(first, last int64) []byte {
	data := []byte("\xff\xff\xff\xc1\x00\x00\x00\x00") // layout -63, no flags
	for txid := first; txid <= last; txid++ {
		data = append(data, q.frames[txid]...)
	}
	return data
}

// checkServes returns an error unless the node lists a finalized segment that starts at first and serves it with the
// contents want.
func (q *bareQuorum) checkServes(node int, first int64, want []byte) error {
	name := q.nodes[node].Name
	listed, err := q.writer().Manifest(q.ctx, node)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(listed, func(r [2]int64) bool { return r[0] == first }) {
		return fmt.Errorf("%s lists %v, without segment %d", name, listed, first)
	}
	code, body, err := q.get(node, fmt.Sprintf("/getJournal?jid=%s&segmentTxId=%d", hadoop.JournalID, first))
	if err != nil {
		return err
	}
	if code != http.StatusOK {
		return fmt.Errorf("%s answers %d for segment %d: %s", name, code, first, body)
	}
	return sameSegment(fmt.Sprintf("segment %d from %s", first, name), body, want)
}

// checkSegmentFile returns an error unless the file contains want, ignoring padding. It bypasses the node, because a
// download would make the node verify the file.
func checkSegmentFile(path string, want []byte) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return sameSegment(path, data, want)
}

// sameSegment returns an error if two segments differ. It ignores trailing padding, which a recovery may leave.
func sameSegment(what string, got, want []byte) error {
	got, want = unpadded(got), unpadded(want)
	if bytes.Equal(got, want) {
		return nil
	}
	at := 0
	for at < min(len(got), len(want)) && got[at] == want[at] {
		at++
	}
	return fmt.Errorf("%s has %d bytes, want %d; they differ from byte %d on", what, len(got), len(want), at)
}

func unpadded(data []byte) []byte {
	for len(data) > 0 && data[len(data)-1] == 0xff {
		data = data[:len(data)-1]
	}
	return data
}
