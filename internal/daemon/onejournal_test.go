package daemon

import (
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
	"gojn/servlet"
)

// TestQueriesForOneJournal: what a command asks about each journal does not grow with the number of journals, and matches the full answer.
func TestQueriesForOneJournal(t *testing.T) {
	n, _ := startNode(t)
	for _, jid := range []string{"a", "b"} {
		nodetest.Dial(t, n.addr(), jid).Write(3, 10)
	}
	client := servlet.Client{URL: n.webURL}
	for jid, want := range map[string]int{"b": 1, "missing": 0, "": 2} {
		h, _, err := client.HealthOf(t.Context(), jid)
		if err != nil || len(h.Journals) != want || want == 1 && (h.Journals[0].JournalID != jid || !h.Journals[0].Writing) {
			t.Errorf("%q: %+v, %v", jid, h.Journals, err)
		}
	}
	const prefix = "Hadoop:service=JournalNode,name="
	for name, want := range map[string]int{"Journal-b": 1, "JournalNodeInfo": 1, "Journal-*": 0, "Journal-missing": 0} {
		if got := n.beansFor(prefix + name); len(got) != want || want == 1 && got[0].Name != prefix+name {
			t.Errorf("%s: %v", name, got)
		}
	}
	if _, page := nodetest.Get(t, n.webURL+"/jmx?qry="+prefix+"Journal-*"); strings.Count(page, "LastWrittenTxId") != 2 {
		t.Error(page)
	}
}

// TestSegmentIsUrgentInFailover: a download is urgent from a new NameNode's epoch until its first segment.
func TestSegmentIsUrgentInFailover(t *testing.T) {
	n, _ := startNode(t)
	c := nodetest.Dial(t, n.addr(), "a")
	c.Write(3, 10)
	c.Must(c.Finalize(1, 3))
	for i, next := range []func(){func() { c.NewEpoch() }, func() { c.Must(c.StartSegment(4)) }, func() {}} {
		r, err := segmentSource{n.node}.OpenSegment(t.Context(), "a", 1, false)
		nodetest.Must(t, err)
		nodetest.Must(t, r.File.Close())
		if r.Urgent != (i == 1) {
			t.Errorf("step %d: urgent: %t", i, r.Urgent)
		}
		next()
	}
}
