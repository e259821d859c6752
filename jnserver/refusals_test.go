package jnserver_test

import (
	"fmt"
	"strings"
	"testing"

	"gojn/jnserver/health"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/vfs/memfs"
)

// TestRefusalsBounded: the node retains a limited number of causes of refused calls, each of limited length.
func TestRefusalsBounded(t *testing.T) {
	cfg := newConfig(memfs.New(), jt.NoFetch)
	var reported []journal.CallRefused
	cfg.Events = func(_ string, e journal.Event) {
		if r, ok := e.(journal.CallRefused); ok {
			reported = append(reported, r)
		}
	}
	n := newNode(t, cfg)
	c := nameNode(t, newClient(t, n), "ns1")
	_ = c.format(false, nil)
	const causes = 40
	for i := range causes {
		word := strings.Repeat(string(rune('A'+i)), 10000)
		for range 2 {
			_ = c.newEpoch(1, func(s *storageInfoProto) { s.ClusterID = new(word) })
		}
	}
	h := n.Health()[0]
	if len(h.Refused) != 16 || h.RefusedCalls != 2*causes || h.WriterError == "" || len(h.WriterError) > 1000 {
		t.Fatalf("%d causes of %d calls, %v", len(h.Refused), h.RefusedCalls, h.WriterError)
	}
	for i, r := range h.Refused {
		if len(r.Reason) > 510 || r.Call != "newEpoch" || r.Count != 2 {
			t.Errorf("%d: %+v", i, r)
		}
	}
	if len(reported) != 2*causes || len(reported[0].Cause) > 510 {
		t.Errorf("%d refusals were reported", len(reported))
	}
	for i := range 1000 {
		c.jid = fmt.Sprint("unknown", i)
		_ = c.format(false, func(s *storageInfoProto) { s.NamespceID = new(uint32) })
		_, _, _ = c.journalState(), c.newEpoch(1, nil), c.heartbeat(c.info(1, -1))
	}
	if n.NumWriterStates() != 1 || len(n.Health()) != 1 || len(n.Asked()) != 16 {
		t.Errorf("%d records, %d journals, %d asked", n.NumWriterStates(), len(n.Health()), len(n.Asked()))
	}
}

// TestRefusalCauses: refused batches from the same epoch share a cause, and a batch from another epoch has a different
// cause.
func TestRefusalCauses(t *testing.T) {
	cfg := newConfig(memfs.New(), jt.NoFetch)
	var causes []string
	cfg.Events = func(_ string, e journal.Event) {
		if r, ok := e.(journal.CallRefused); ok && r.Call == "journal" {
			causes = append(causes, r.Cause)
		}
	}
	n := newNode(t, cfg)
	c := nameNode(t, newClient(t, n), "ns1")
	_, _ = c.format(false, nil), c.newEpoch(5, nil)
	for _, batch := range []struct{ epoch, first uint64 }{{1, 10}, {1, 11}, {2, 11}} {
		_ = c.edits(c.info(batch.epoch, -1), 1, batch.first, batch.first)
	}
	if len(causes) != 3 || causes[0] != causes[1] || causes[1] == causes[2] {
		t.Errorf("%q", causes)
	}
}

// TestRefusalKinds: the health tells a new writer that is behind the journal from one that is ahead, and from any other refusal.
func TestRefusalKinds(t *testing.T) {
	n := newNode(t, newConfig(memfs.New(), jt.NoFetch))
	c := nameNode(t, newClient(t, n), "ns1")
	_, _, _, _ = c.format(false, nil), c.newEpoch(1, nil), c.start(1, 1), c.edits(c.info(1, -1), 1, 1, 8)
	_, _, _ = c.finalize(1, 1, 8), c.newEpoch(2, nil), c.finalize(2, 1, 8)
	for _, start := range []struct {
		epoch, first uint64
		want         health.RefusalKind
	}{{2, 4, health.WriterBehind}, {2, 10, health.WriterAhead}, {1, 9, health.OtherRefusal}} {
		response := c.start(start.epoch, start.first)
		if refused := n.Health()[0].Refused; len(refused) == 0 || refused[0].Kind != start.want || uint64(refused[0].Segment) != start.first {
			t.Errorf("%+v: the response is %s, and the health has %+v", start, response, refused)
		}
	}
}

// TestRefusalIsNotChargedToAnotherJournal: a refused call for a journal whose ID starts with a queue prefix does not
// affect the health of the journal without that prefix.
func TestRefusalIsNotChargedToAnotherJournal(t *testing.T) {
	n := newNode(t, newConfig(memfs.New(), jt.NoFetch))
	c := nameNode(t, newClient(t, n), "ns1")
	c.format(false, nil)
	c.newEpoch(1, nil)
	c.start(1, 1)
	for _, jid := range []string{"!ns1", "?ns1"} {
		c.jid = jid
		c.edits(c.info(1, -1), 1, 1, 1)
		if h := n.Health()[0]; h.RefusedCalls != 0 || !h.Writing {
			t.Errorf("after a call for %s, ns1 has %d refusals and %q", jid, h.RefusedCalls, h.NotWriting)
		}
		if got := n.TurnedAway().JournalID; got != jid {
			t.Errorf("turned away %q, want %q", got, jid)
		}
	}
}

// TestRefusalsIgnoreNumberLength: refusals whose messages differ only in a number are counted together, even if the
// numbers differ in length.
func TestRefusalsIgnoreNumberLength(t *testing.T) {
	n := newNode(t, newConfig(memfs.New(), jt.NoFetch))
	c := nameNode(t, newClient(t, n), "ns1")
	_, _ = c.format(false, nil), c.newEpoch(200, nil)
	_, _ = c.newEpoch(99, nil), c.newEpoch(100, nil)
	if refused := n.Health()[0].Refused; len(refused) != 1 || refused[0].Count != 2 {
		t.Errorf("got %+v, want one cause with two calls", refused)
	}
}
