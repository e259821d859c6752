package monitor

import (
	"strings"
	"testing"
	"time"

	"gojn/internal/monitor/peerwatch"
	"gojn/jnserver"
)

// TestNodeInQuorum: a node is in the quorum if startup is not waiting for a disk and every journal that a majority can
// serve is in the quorum.
func TestNodeInQuorum(t *testing.T) {
	now := time.UnixMilli(1e12)
	writes := peerwatch.Journal{JournalID: "a", InQuorum: true,
		Reason: "the active NameNode's segment 7 is open here"}
	waits := peerwatch.Journal{JournalID: "b", Reason: "not known yet"}
	unserved := peerwatch.Journal{JournalID: "c", Reason: "not formatted", NoUsableMajority: true}
	refused := jnserver.TurnedAway{JournalID: "x", Client: "10.0.0.1", At: now.Add(-time.Minute)}
	late := refused
	late.At = now.Add(-rejectedWriteTTL)
	for _, c := range []struct {
		name    string
		health  []peerwatch.Journal
		waiting []string
		away    jnserver.TurnedAway
		yes     bool
		reason  string
	}{
		{"nothing", nil, nil, jnserver.TurnedAway{}, true, "this node has no journals, and no NameNode has written to it"},
		{"one", []peerwatch.Journal{writes}, nil, jnserver.TurnedAway{}, true, "a: the active NameNode's segment 7 is open here"},
		{"one of two", []peerwatch.Journal{writes, waits}, nil, jnserver.TurnedAway{}, false, "b: not known yet"},
		{"nobody serves the other", []peerwatch.Journal{writes, unserved}, nil, jnserver.TurnedAway{}, true,
			"a: the active NameNode's segment 7 is open here; c: this journal is left out of the quorum check, because it is not available on a majority of the nodes"},
		{"nobody serves the only one", []peerwatch.Journal{unserved}, nil, jnserver.TurnedAway{}, false, "c: not formatted"},
		{"one of three", []peerwatch.Journal{writes, waits, unserved}, nil, jnserver.TurnedAway{}, false, "b: not known yet"},
		{"a start", []peerwatch.Journal{writes}, []string{"/data"}, jnserver.TurnedAway{}, false,
			"not known yet: startup is waiting for the disk of /data"},
		{"a writer of a journal that is not here", nil, nil, refused, false,
			"10.0.0.1 tried to write to journal x, which this node does not have"},
		{"long ago", nil, nil, late, true, "this node has no journals, and no NameNode has written to it"},
		{"many", []peerwatch.Journal{writes, writes, writes, writes, writes}, nil, jnserver.TurnedAway{}, true,
			strings.Repeat("a: the active NameNode's segment 7 is open here; ", 3) + "and 2 more"},
	} {
		if got := nodeInQuorum(c.health, c.waiting, c.away, now); got.InQuorum != c.yes || got.Reason != c.reason || len(got.Journals) != len(c.health) {
			t.Errorf("%s: %+v", c.name, got)
		}
	}
}
