package daemon

import (
	"os"
	"strings"
	"testing"
	"time"

	"gojn/internal/monitor/peerwatch"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver"
	"gojn/servlet"
)

// TestNodeInQuorum: a node is in the quorum if all its journals are that a majority can serve, and the start waits for no disk.
func TestNodeInQuorum(t *testing.T) {
	now := time.UnixMilli(1e12)
	writes := peerwatch.Journal{JournalInQuorum: servlet.JournalInQuorum{JournalID: "a", InQuorum: true,
		Reason: "the writer's segment 7 is open here"}}
	waits := peerwatch.Journal{JournalInQuorum: servlet.JournalInQuorum{JournalID: "b", Reason: "not known yet"}}
	unserved := peerwatch.Journal{JournalInQuorum: servlet.JournalInQuorum{JournalID: "c", Reason: "not formatted"}, Unserved: true}
	refused := jnserver.TurnedAway{JournalID: "x", Client: "10.0.0.1", At: now.Add(-time.Minute)}
	late := refused
	late.At = now.Add(-turnedAwayFor)
	for _, c := range []struct {
		name    string
		health  []peerwatch.Journal
		waiting []string
		away    jnserver.TurnedAway
		yes     bool
		reason  string
	}{
		{"nothing", nil, nil, jnserver.TurnedAway{}, true, "no journal is here, and there has been no writer"},
		{"one", []peerwatch.Journal{writes}, nil, jnserver.TurnedAway{}, true, "a: the writer's segment 7 is open here"},
		{"one of two", []peerwatch.Journal{writes, waits}, nil, jnserver.TurnedAway{}, false, "b: not known yet"},
		{"nobody serves the other", []peerwatch.Journal{writes, unserved}, nil, jnserver.TurnedAway{}, true,
			"a: the writer's segment 7 is open here; c: does not count, as no majority can serve it"},
		{"nobody serves the only one", []peerwatch.Journal{unserved}, nil, jnserver.TurnedAway{}, false, "c: not formatted"},
		{"one of three", []peerwatch.Journal{writes, waits, unserved}, nil, jnserver.TurnedAway{}, false, "b: not known yet"},
		{"a start", []peerwatch.Journal{writes}, []string{"/data"}, jnserver.TurnedAway{}, false,
			"not known yet: the start waits for the disk of /data"},
		{"a writer of a journal that is not here", nil, nil, refused, false, "10.0.0.1 wants to write journal x, which is not here"},
		{"long ago", nil, nil, late, true, "no journal is here, and there has been no writer"},
		{"many", []peerwatch.Journal{writes, writes, writes, writes, writes}, nil, jnserver.TurnedAway{}, true,
			strings.Repeat("a: the writer's segment 7 is open here; ", 3) + "and 2 more"},
	} {
		if got := nodeInQuorum(c.health, c.waiting, c.away, now); got.InQuorum != c.yes || got.Reason != c.reason || len(got.Journals) != len(c.health) {
			t.Errorf("%s: %+v", c.name, got)
		}
	}
}

// withSecondJournal returns three nodes that have a writer of ns1, and clients of their ns2, which is not formatted.
func withSecondJournal(t *testing.T) (q *cluster, second []*nodetest.Client) {
	q = newTrio(t)
	for i, keys := range q.keys {
		const key = "dfs.namenode.shared.edits.dir"
		q.names[i].Close()
		q.nodes[i].end()
		keys["dfs.nameservices"], keys[key+".ns1"], keys[key+".ns2"] = "ns1,ns2", keys[key], strings.TrimSuffix(keys[key], "ns1")+"ns2"
		delete(keys, key)
		q.start(i)
		second = append(second, nodetest.Dial(t, q.nodes[i].addr(), "ns2"))
	}
	for _, c := range q.names {
		nodetest.Must(t, c.FormatNew())
	}
	q.writer()
	q.segment(1)
	return q, second
}

// TestInQuorum_SecondJournal: a journal that is formatted nowhere takes no node out of the quorum. One that the others have does.
func TestInQuorum_SecondJournal(t *testing.T) {
	q, second := withSecondJournal(t)
	for _, c := range second {
		if _, err := c.State(); err == nil {
			t.Fatal("it has a state")
		}
	}
	for i := range q.nodes {
		q.await(i, "ns2: does not count")
	}
	for _, c := range second[1:] {
		nodetest.Must(t, c.FormatNew())
	}
	nodetest.Poll(t, "that the first node is out of ns2", func() bool {
		yes, reason := saysInQuorum(t, q.nodes[0].webURL)
		return !yes && strings.HasPrefix(reason, "ns2: getJournalState")
	})
}

// TestInQuorum_BrokenEverywhere: a journal that no node can open takes none out of the quorum.
func TestInQuorum_BrokenEverywhere(t *testing.T) {
	q, second := withSecondJournal(t)
	for i, c := range second {
		nodetest.Must(t, c.FormatNew())
		c.Close()
		q.names[i].Close()
		q.nodes[i].end()
		nodetest.Must(t, os.WriteFile(q.keys[i]["dfs.journalnode.edits.dir"]+"/ns2/current/VERSION", []byte("damaged"), 0o644))
		q.start(i)
	}
	q.segment(2)
	for i := range q.nodes {
		q.await(i, "ns2: does not count")
	}
}
