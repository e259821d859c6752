package repair_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs/memfs"
)

// A servedJournal has the finalized segment 4-8, which is corrupt at txid 5, and a peer that has finalized it too.
type servedJournal struct {
	*jnserver.Journal
	t         *testing.T
	mem       *memfs.Mem
	writer    *jt.Writer
	peersCopy []byte
	events    []string
}

// newServedJournal returns a journal that has not noticed the corruption, and does not know that the segment is committed.
func newServedJournal(t *testing.T) *servedJournal {
	j := &servedJournal{t: t, mem: memfs.New(), peersCopy: jt.SegmentFile(4, 8)}
	env := jnservertest.NewEnv(j.mem, jt.FetchFunc(func(ctx context.Context, url string, w io.Writer) (int64, error) {
		return jt.FetchBytes(j.peersCopy)(ctx, url, w)
	}))
	env.Holders = jnservertest.FinalizedPeer(8)
	env.Events = func(_ string, e journal.Event) {
		switch e.(type) {
		case journal.SegmentRepaired, journal.SegmentBad, journal.SegmentTrusted, journal.RequestRefused:
			j.events = append(j.events, fmt.Sprintf("%T", e))
		}
	}
	j.Journal, j.writer = jnservertest.Written(t, env)
	jt.Must(t, j.FinalizeLogSegment(j.writer.Info(), 4, 8))
	jt.Flip(t, j.mem, jt.FinalizedPath, editlog.HeaderLen+jt.FrameLen+14)
	return j
}

// serve lets a reader open the segment, and then checks the segments that were served.
func (j *servedJournal) serve() {
	j.t.Helper()
	reader, err := j.OpenSegment(4, false)
	jt.Must(j.t, err)
	jt.Must(j.t, errors.Join(reader.File.Close(), j.CheckServed(j.t.Context())))
}

func (j *servedJournal) content() []byte { return jt.ReadFile(j.t, j.mem, jt.FinalizedPath) }

// TestRepairAfterServing: corruption of a finalized segment is detected after the file is served, and is repaired from another
// node's copy while a NameNode is writing.
func TestRepairAfterServing(t *testing.T) {
	j := newServedJournal(t)
	j.writer.Committed = 8
	jt.Must(t, j.StartLogSegment(j.writer.Info(), 9, jt.Layout))
	jt.Must(t, j.CheckServed(t.Context()))
	if bad := j.Snapshot().Bad; len(bad) > 0 {
		t.Fatalf("before a reader got it: %v", bad)
	}
	j.serve()
	if bad := j.Snapshot().Bad; len(bad) != 1 || bad[0].First != 4 || !strings.Contains(bad[0].Reason, "after txid 4") {
		t.Fatalf("bad segments %v", bad)
	}
	offers := []fetch.SyncOffer{{Segments: []storage.Range{{First: 1, Last: 3}, {First: 4, Last: 8}}}}
	if plan, err := j.PlanSync(offers); err != nil || len(plan.Replace) != 1 {
		t.Fatalf("%+v, %v", plan, err)
	}
	jt.Must(t, j.Repair(t.Context(), 4, nil))
	if plan, err := j.PlanSync(offers); err != nil || len(plan.Replace) != 0 {
		t.Errorf("%+v, %v", plan, err)
	}
	if scan, err := jt.ReadSegment(t, j, 4); err != nil || scan.End != 8 {
		t.Errorf("%+v, %v", scan, err)
	}
	jt.Must(t, j.Write(j.writer.Info(), jt.Writes(9, 9, 9)))
	if s := j.Snapshot(); len(s.Bad) > 0 || s.Highest != 9 {
		t.Errorf("bad %v, highest %d", s.Bad, s.Highest)
	}
	if got := fmt.Sprint(j.events); got != "[journal.SegmentBad journal.SegmentRepaired journal.SegmentTrusted]" {
		t.Errorf("events %s", got)
	}
}

// TestRepairOfDisputedSegment: a file is left as it is if the other node's copy contradicts one of its readable transactions, or
// if its transactions continue past the end in its name.
func TestRepairOfDisputedSegment(t *testing.T) {
	for want, dispute := range map[string]func(*servedJournal){
		"txid 8 at offset": func(j *servedJournal) {
			copy(j.peersCopy[editlog.HeaderLen+4*jt.FrameLen:], jt.FrameWith(8, "BODY"))
		},
		"has txid 9, although it ends at 8": func(j *servedJournal) {
			jt.WriteFile(t, j.mem, jt.FinalizedPath, append(j.content(), jt.Frames(9, 9)...))
		},
	} {
		j := newServedJournal(t)
		dispute(j)
		j.serve()
		before := j.content()
		if err := j.Repair(t.Context(), 4, nil); !errors.Is(err, storage.ErrDisputed) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want a dispute about %q", err, want)
		}
		if !bytes.Equal(j.content(), before) {
			t.Errorf("%s: the file has changed", want)
		}
	}
}

// TestRepairOfFinalizedSegment: a repair of a segment that both nodes have finalized needs no committed txid, because only one
// history of a segment is ever finalized. A second repair leaves the file alone.
func TestRepairOfFinalizedSegment(t *testing.T) {
	j := newServedJournal(t)
	j.serve()
	if committed := j.Snapshot().CommittedTxID(); committed >= 8 {
		t.Fatalf("txid %d is known to be committed", committed)
	}
	for range 2 {
		jt.Must(t, j.Repair(t.Context(), 4, nil))
		if !bytes.Equal(j.content(), jt.SegmentFile(4, 8)) {
			t.Error("the file is not intact")
		}
		j.peersCopy = jt.SegmentFile(4, 5)
	}
	if repairs := strings.Count(fmt.Sprint(j.events), "SegmentRepaired"); repairs != 1 {
		t.Errorf("events %s", j.events)
	}
}
