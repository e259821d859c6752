package jnserver_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/vfs/memfs"
)

// TestParticipationEvents: an event is emitted when a journal starts or stops receiving edits, but not for a roll. A
// NameNode is considered stopped if it finalizes a segment and starts no other for a while.
func TestParticipationEvents(t *testing.T) {
	cfg := newConfig(memfs.New(), jt.NoFetch)
	now := cfg.Clock.(*jt.Clock)
	var got []string
	cfg.Events = func(_ string, e journal.Event) {
		switch e := e.(type) {
		case journal.TakesPart:
			got = append(got, fmt.Sprint("part ", e.First))
		case journal.TakesNoPart:
			got = append(got, "none: "+e.Reason)
		}
	}
	n := newNode(t, cfg)
	c := nameNode(t, newClient(t, n), "ns1")
	want := func(step string, events ...string) {
		t.Helper()
		if strings.Join(got, "\n") != strings.Join(events, "\n") {
			t.Errorf("%s: %q, want %q", step, got, events)
		}
		got = nil
	}
	_, _ = c.format(false, nil), c.newEpoch(1, nil)
	want("a promise")
	_ = c.start(1, 1)
	want("a segment", "part 1")
	_ = c.edits(c.info(1, -1), 1, 1, 3)
	_ = c.finalize(1, 1, 3)
	_ = c.start(1, 4)
	want("a roll")
	_ = c.edits(c.info(1, -1), 4, 4, 4)
	_ = c.finalize(1, 4, 4)
	n.ReportStopped(time.Minute)
	want("just finalized")
	now.Advance(time.Minute)
	n.ReportStopped(time.Minute)
	n.ReportStopped(time.Minute)
	want("finalized for a minute", "none: the active NameNode has finalized segment 4 but has not started the next segment on this node")
	_ = c.start(1, 5)
	want("another segment", "part 5")
	_ = c.newEpoch(2, nil)
	want("another writer", "none: a NameNode is taking over with epoch 2")
	if p := n.Health()[0]; p.Writing || p.NotWriting != "a NameNode is taking over with epoch 2" {
		t.Errorf("%+v", p)
	}
}

// TestEmptiedDirectoryStopsWriting: a call that finds the directory emptied aborts the open segment, which can accept
// no more edits.
func TestEmptiedDirectoryStopsWriting(t *testing.T) {
	mem := memfs.New()
	n := newNode(t, newConfig(mem, jt.NoFetch))
	c := nameNode(t, newClient(t, n), "ns1")
	_, _, _ = c.format(false, nil), c.newEpoch(1, nil), c.start(1, 1)
	root := n.Journals()[0].Snapshot().Root
	if err := errors.Join(mem.RemoveAll(root+"/current"), mem.RemoveAll(root+"/in_use.lock")); err != nil || !n.Health()[0].Writing {
		t.Fatalf("%v, %+v", err, n.Health())
	}
	_ = c.newEpoch(2, nil)
	if h := n.Health()[0]; h.Formatted || h.Writing || h.NotWriting == "" {
		t.Errorf("%+v", h)
	}
}
