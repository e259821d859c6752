package admin

import (
	"fmt"
	"strings"
	"testing"

	"gojn/internal/cluster/peers"
	"gojn/internal/core/storage"
	"gojn/servlet"
)

// working is a quorum of the nodes jn1:8485 and so on, which all have txids 1 to 15 of the writer of epoch 2.
func working(nodes int) Quorum {
	q := Quorum{Journal: peers.Journal{ID: "ns1"}}
	for i := range nodes {
		peer := peers.Peer{Host: fmt.Sprint("jn", i+1), Port: 8485}
		q.Nodes = append(q.Nodes, Node{Peer: peer, Address: peer.String(), Reachable: true, Kind: Gojn, Formatted: true, Votes: true, Namespace: Namespace{7, "CID-1"},
			Promised: 2, Writer: 2, Writing: WritingYes, Segment: 11, Last: 15, Listed: true, Segments: []storage.Range{{First: 1, Last: 5}, {First: 6, Last: 10}}})
	}
	return q
}

// told are the directories of working's nodes.
var told = map[string]string{"jn1:8485": "/jn/ns1", "jn2:8485": "/jn/ns1", "jn3:8485": "/jn/ns1"}

func judge(first, now Quorum, nameNodes ...NameNode) Status {
	return sight{first: first, now: now, nameNodes: nameNodes, dirs: told}.judge()
}

// TestJudge: a node is in the quorum if it has all edits of the newest writer and its segment open.
func TestJudge(t *testing.T) {
	for _, c := range []struct {
		change   func(*Node)
		inQuorum int
		problem  string
	}{
		{func(n *Node) { n.Last = 14 }, 2, "is behind, at txid 14 of 15"},
		{func(n *Node) { n.Writing = WritingUnknown }, 2, "has written nothing"},
		{func(n *Node) { n.Writer, n.Last = 1, 99 }, 2, "an earlier NameNode"},
		{func(n *Node) { n.Promised = 3 }, 2, "refuses the NameNode of epoch 2"},
		{func(n *Node) { n.Error = "/jmx hangs" }, 2, "/jmx hangs"},
		{func(n *Node) { n.Writing, n.Health = WritingNo, &servlet.JournalHealth{VoteError: "wiped"} }, 2, "wiped"},
		{func(n *Node) { n.Health = &servlet.JournalHealth{SpaceError: "no space is kept"} }, 3, "no space is kept"},
		{func(n *Node) { n.Health = &servlet.JournalHealth{SpaceError: "the disk is full"} }, 2, "the disk is full"},
		{func(n *Node) { n.Segments = nil }, 3, "lacks txids 1-10"},
	} {
		q := working(3)
		c.change(&q.Nodes[2])
		s := judge(q, q)
		if n := s.Nodes[0]; s.InQuorum() != c.inQuorum || !n.Is("jn3") || len(n.Problems) != 1 || !strings.Contains(n.Problems[0], c.problem) {
			t.Errorf("%d in the quorum, first %s with %q; want %d, %q", s.InQuorum(), n.Address, n.Problems, c.inQuorum, c.problem)
		}
	}
}

// TestJudge_TwoLooks: a busy writer makes no node lag, and the moment between two segments is not the end of the writer.
func TestJudge_TwoLooks(t *testing.T) {
	later, rolling := working(3), working(3)
	later.Nodes[0].Last = 500
	if s := judge(working(3), later); !s.OK() {
		t.Errorf("under load: %+v", s)
	}
	late := working(3)
	late.Nodes[0].Writer, late.Nodes[0].Last = 1, 500
	if s := judge(late, later); s.InQuorum() != 1 {
		t.Errorf("behind a node whose metrics were old: %+v", s)
	}
	rolling.Nodes[0].Writing, rolling.Nodes[1].Writing = WritingNo, WritingNo
	if judge(later, rolling).Idle || judge(rolling, later).Idle || !judge(rolling, rolling).Idle {
		t.Error("no NameNode is writing only if both looks find none")
	}
}
