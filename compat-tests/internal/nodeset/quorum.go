package nodeset

import (
	"bytes"
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/wire"
	"gojn/storage/storagetest/frame"
)

// A BareQuorum is a set of JournalNodes without NameNodes. Writers implemented in Go take their place.
type BareQuorum struct {
	Set
	Frames map[int64][]byte // the transactions that a majority has acknowledged, by txid
	serial int              // makes each transaction differ from another writer's with the same txid
}

// StartBareQuorum starts and formats one node of the given kind for each edits directory, and configures the nodes as peers.
// An empty string selects a directory within the site.
func StartBareQuorum(t *testing.T, site *hadoop.Site, kind hadoop.Kind, keys hadoop.Properties, dirs ...string) *BareQuorum {
	t.Helper()
	kinds := slices.Repeat([]hadoop.Kind{kind}, len(dirs))
	q := &BareQuorum{Set: New(t, harness.Context(t), site, "", kinds...), Frames: make(map[int64][]byte)}
	for i, j := range q.Nodes {
		j.Edits = cmp.Or(dirs[i], j.Edits)
	}
	q.StartWith(keys.With(SharedEditsAt(q.Addresses()...)))
	check(t, q.Writer().Format(q.Ctx))
	return q
}

// Writer returns a new writer that reaches the given nodes and receives their responses in that order. By default, it
// reaches all nodes.
func (q *BareQuorum) Writer(reach ...int) *wire.Writer {
	if len(reach) == 0 {
		reach = q.All()
	}
	return &wire.Writer{Journal: hadoop.JournalID, Namespace: Namespace, Nodes: q.Addresses(), Reach: reach}
}

// TakeOver returns a new writer, after checking that its first recovery succeeds and ends the journal at txid last.
func (q *BareQuorum) TakeOver(last int64, reach ...int) *wire.Writer {
	q.T.Helper()
	w := q.Writer(reach...)
	recovery, err := w.Recover(q.Ctx)
	if err != nil {
		q.T.Fatalf("no writer becomes active: %v", err)
	}
	if recovery.Last != last {
		q.T.Fatalf("the recovery ends the journal at txid %d, want %d", recovery.Last, last)
	}
	return w
}

// Send writes one batch and records it if it is acknowledged.
func (q *BareQuorum) Send(w *wire.Writer, first int64, frames ...[]byte) error {
	if err := w.Write(q.Ctx, first, frames...); err != nil {
		return err
	}
	for i, frame := range frames {
		q.Frames[first+int64(i)] = frame
	}
	return nil
}

// Begin starts a segment and writes its first transaction, as a NameNode does.
func (q *BareQuorum) Begin(w *wire.Writer, first int64) error {
	if err := w.Start(q.Ctx, first); err != nil {
		return err
	}
	return q.Send(w, first, frame.Encode(wire.OpStartLogSegment, first, nil))
}

// WriteBatch writes one batch of transactions of about 350 bytes each. In a segment that starts at txid 1, txids 11-20
// cross the first page boundary.
func (q *BareQuorum) WriteBatch(w *wire.Writer, first, last int64) error {
	var frames [][]byte
	for txid := first; txid <= last; txid++ {
		q.serial++
		frames = append(frames, wire.Mkdir(txid, fmt.Sprintf("/%0280d", q.serial)))
	}
	return q.Send(w, first, frames...)
}

// End writes the last transaction of a segment and finalizes it.
func (q *BareQuorum) End(w *wire.Writer, last int64) error {
	if err := q.Send(w, last, frame.Encode(wire.OpEndLogSegment, last, nil)); err != nil {
		return err
	}
	return w.Finalize(q.Ctx, last)
}

// WriteOpenSegment writes a segment and leaves it in progress.
func (q *BareQuorum) WriteOpenSegment(w *wire.Writer, first, last int64) error {
	if err := q.Begin(w, first); err != nil {
		return err
	}
	return q.WriteBatch(w, first+1, last)
}

// WriteSegment writes and finalizes a segment.
func (q *BareQuorum) WriteSegment(w *wire.Writer, first, last int64) error {
	if err := q.WriteOpenSegment(w, first, last-1); err != nil {
		return err
	}
	return q.End(w, last)
}

// RequireContinues checks that w, which has recovered the segment first-last, can write another segment, and that the
// nodes serve both as written.
func (q *BareQuorum) RequireContinues(w *wire.Writer, first, last int64, nodes ...int) {
	q.T.Helper()
	check(q.T, q.WriteSegment(w, last+1, last+5))
	for _, n := range nodes {
		check(q.T, q.CheckServes(n, first, q.Content(first, last)))
		check(q.T, q.CheckServes(n, last+1, q.Content(last+1, last+5)))
	}
}

// Content returns the expected contents of a segment file with the acknowledged transactions from first to last.
func (q *BareQuorum) Content(first, last int64) []byte {
	data := []byte("\xff\xff\xff\xc1\x00\x00\x00\x00") // layout -63, no flags
	for txid := first; txid <= last; txid++ {
		data = append(data, q.Frames[txid]...)
	}
	return data
}

// CheckServes returns an error unless the node lists a finalized segment that starts at first and serves it with the
// contents want.
func (q *BareQuorum) CheckServes(node int, first int64, want []byte) error {
	name := q.Nodes[node].Name
	listed, err := q.Writer().Manifest(q.Ctx, node)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(listed, func(r [2]int64) bool { return r[0] == first }) {
		return fmt.Errorf("%s lists %v, without segment %d", name, listed, first)
	}
	code, body, err := q.Get(node, fmt.Sprintf("/getJournal?jid=%s&segmentTxId=%d", hadoop.JournalID, first))
	if err != nil {
		return err
	}
	if code != http.StatusOK {
		return fmt.Errorf("%s answers %d for segment %d: %s", name, code, first, body)
	}
	return SameSegment(fmt.Sprintf("segment %d from %s", first, name), body, want)
}

// SameSegment returns an error if two segments differ. It ignores trailing padding, which a recovery may leave.
func SameSegment(what string, got, want []byte) error {
	got, want = Unpadded(got), Unpadded(want)
	if bytes.Equal(got, want) {
		return nil
	}
	at := 0
	for at < min(len(got), len(want)) && got[at] == want[at] {
		at++
	}
	return fmt.Errorf("%s has %d bytes, want %d; they differ from byte %d on", what, len(got), len(want), at)
}

// Unpadded returns a segment's bytes without the preallocated space at its end.
func Unpadded(data []byte) []byte {
	for len(data) > 0 && data[len(data)-1] == 0xff {
		data = data[:len(data)-1]
	}
	return data
}
