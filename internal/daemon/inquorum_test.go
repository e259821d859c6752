package daemon

import (
	"strings"
	"testing"
	"time"

	"gojn/jnserver"
	"gojn/servlet"
)

// TestNodeInQuorum: a node is in the quorum if all its journals are, and the start waits for no disk.
func TestNodeInQuorum(t *testing.T) {
	now := time.UnixMilli(1e12)
	writes := servlet.JournalInQuorum{JournalID: "a", InQuorum: true, Reason: "the writer's segment 7 is open here"}
	waits := servlet.JournalInQuorum{JournalID: "b", Reason: "not known yet"}
	refused := jnserver.TurnedAway{JournalID: "x", Client: "10.0.0.1", At: now.Add(-time.Minute)}
	late := refused
	late.At = now.Add(-turnedAwayFor)
	for _, c := range []struct {
		name    string
		health  []servlet.JournalInQuorum
		waiting []string
		away    jnserver.TurnedAway
		yes     bool
		reason  string
	}{
		{"nothing", nil, nil, jnserver.TurnedAway{}, true, "no journal is here, and there has been no writer"},
		{"one", []servlet.JournalInQuorum{writes}, nil, jnserver.TurnedAway{}, true, "a: the writer's segment 7 is open here"},
		{"one of two", []servlet.JournalInQuorum{writes, waits}, nil, jnserver.TurnedAway{}, false, "b: not known yet"},
		{"a start", []servlet.JournalInQuorum{writes}, []string{"/data"}, jnserver.TurnedAway{}, false,
			"not known yet: the start waits for the disk of /data"},
		{"a writer of a journal that is not here", nil, nil, refused, false, "10.0.0.1 wants to write journal x, which is not here"},
		{"long ago", nil, nil, late, true, "no journal is here, and there has been no writer"},
		{"many", []servlet.JournalInQuorum{writes, writes, writes, writes, writes}, nil, jnserver.TurnedAway{}, true,
			strings.Repeat("a: the writer's segment 7 is open here; ", 3) + "and 2 more"},
	} {
		if got := nodeInQuorum(c.health, c.waiting, c.away, now); got.InQuorum != c.yes || got.Reason != c.reason || len(got.Journals) != len(c.health) {
			t.Errorf("%s: %+v", c.name, got)
		}
	}
}
