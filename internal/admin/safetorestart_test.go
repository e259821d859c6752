package admin

import (
	"strings"
	"testing"

	"gojn/internal/cluster/peers"
	"gojn/internal/core/storage"
	"gojn/servlet"
)

// TestSafeToRestart: a writer must keep a majority; without a name every node must be in the quorum.
func TestSafeToRestart(t *testing.T) {
	for _, c := range []struct {
		nodes string // w: writes, i: has no segment open, u: is not formatted, -: does not answer
		name  string
		safe  bool
	}{
		{"www", "", true}, {"www", "JN1", true}, {"ww-", "jn3:8485", true}, {"ww-", "jn1", false}, {"wwi", "jn1", false},
		{"wwww-", "jn1", true}, {"wwww-", "", false}, {"www--", "jn1", false},
		{"w", "", false}, {"ww", "jn1", false}, {"w--", "jn3", false},
		{"i", "", true}, {"iiw", "jn1", true}, {"ii-", "jn1", false}, {"i--", "jn1", false},
		{"uuu", "jn1", true}, {"iuu", "jn1", false}, {"u--", "jn1", false},
	} {
		q := working(len(c.nodes))
		for i, state := range c.nodes {
			switch n := &q.Nodes[i]; state {
			case 'i':
				n.Writing = WritingNo
			case 'u':
				n.Writing, n.Formatted = WritingNo, false
			case '-':
				*n = Node{Peer: n.Peer, Address: n.Address, Error: "down", Writing: WritingUnknown}
			}
		}
		fine := judge(working(5), working(5)) // another journal cannot make it safe
		if list, err := SafeToRestart([]Status{fine, judge(q, q)}, c.name); err != nil || list[0].Safe != c.safe {
			t.Errorf("%q of %s: %+v, %v", c.name, c.nodes, list, err)
		}
	}
}

// TestSafeToRestart_Evidence: a node that has got the last edit does not count if it will fail at the next, and a no says what would happen.
func TestSafeToRestart_Evidence(t *testing.T) {
	open := []servlet.DamagedSegment{{Name: storage.InProgressName(11), Reason: "removed"}}
	old := []servlet.DamagedSegment{{Name: storage.FinalizedName(1, 5)}, {Name: storage.InProgressName(6)}}
	for _, c := range []struct {
		health servlet.JournalHealth
		safe   bool
	}{
		{servlet.JournalHealth{SpaceError: "full"}, false}, {servlet.JournalHealth{DiskError: "hangs"}, false},
		{servlet.JournalHealth{WriterError: "other cluster"}, false}, {servlet.JournalHealth{DamagedSegments: open}, false},
		{servlet.JournalHealth{DamagedSegments: old}, true},
	} {
		q := working(3)
		q.Nodes[2].Health = &c.health
		s := judge(q, q)
		list, _ := SafeToRestart([]Status{s}, "jn1")
		const would = "the active NameNode would abort at its next edit or roll: it could use only 1 of 3 nodes, and needs 2; jn3:8485: "
		if list[0].Safe != c.safe || s.InQuorum() != 3-oneIf(c.health.SpaceError+c.health.DiskError != "") || !c.safe && !strings.HasPrefix(list[0].Reason, would) {
			t.Errorf("%+v: %+v", c.health, list)
		}
		if q.Nodes[1].Writing = WritingNo; (judge(q, q).MayRoll() == nil) != c.safe {
			t.Errorf("%+v: a roll: %v", c.health, judge(q, q).MayRoll())
		}
	}
	q := working(3)
	q.Nodes[1].Segments, q.Nodes[2].Segments = nil, q.Nodes[2].Segments[:1]
	if list, _ := SafeToRestart([]Status{judge(q, q)}, "jn1"); list[0].Safe || !strings.Contains(list[0].Reason, "txids 6-10: no other node") {
		t.Errorf("the only node with a segment: %+v", list)
	}
}

func TestJavaNodeWithTwoOpenSegments(t *testing.T) {
	q := working(3)
	q.Nodes[2] = Node{Peer: q.Nodes[2].Peer, Address: q.Nodes[2].Address, Reachable: true, Error: "Invalid log manifest", twoOpen: true}
	if s := judge(q, q); s.Dependable() != 2 || !s.waitsForRoll(s.Nodes[0]) || !strings.HasSuffix(s.Next[0].Command, "-rollEdits") {
		t.Errorf("%+v", s)
	}
}

func TestNodeIs(t *testing.T) {
	for host, names := range map[string]map[string]bool{
		"jn1.example.com": {"jn1": true, "JN1:8485": true, "jn1.example": true, "jn1.example.com.": true, "jn": false, "jn1:1": false, "": false},
		"jn1":             {"jn1.example.com": true, "jn10.example.com": false},
		"10.0.0.1":        {"10.0.0.1": true, "10": false, "10.0.0.1:8485": true},
	} {
		peer := peers.Peer{Host: host, Port: 8485}
		for name, want := range names {
			if (Node{Peer: peer, Address: peer.String()}).Is(name) != want {
				t.Errorf("%q is %s: want %t", name, host, want)
			}
		}
	}
}
