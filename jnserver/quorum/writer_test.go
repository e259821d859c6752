package quorum

import (
	"fmt"
	"strings"
	"testing"

	"gojn/internal/fault"
	"gojn/storage"
)

// nodesWithEdits returns one node per letter, each with txids 1 to 15 from the writer of epoch 2. The letter w means
// that a segment is open, i that none is, ? that this is unknown, and - that the node does not respond.
func nodesWithEdits(letters string) (nodes []Node) {
	for i, letter := range letters {
		n := Node{VotingState: VotesWithEdits, Promised: 2, Writer: 2, Segment: 11, Last: 15, FinalizedEnds: []storage.TxID{5, 10},
			Writing: map[rune]Verdict{'w': Yes, 'i': No}[letter]}
		if letter == '-' {
			n = Node{Error: "down"}
		}
		n.Name = fmt.Sprint("jn", i+1)
		nodes = append(nodes, n)
	}
	return nodes
}

// TestNoWriter: there is no writer if a majority is known to have no segment open.
func TestNoWriter(t *testing.T) {
	for letters, want := range map[string]Verdict{
		"iii": Yes, "ii-": Yes, "iiw": Yes, "i--": Unknown, "i??": Unknown, "iw-": Unknown, "iww": No,
		"i": Yes, "w": No, "ii--": Unknown, "iiww": No, "iii--": Yes, "ii---": Unknown,
	} {
		if got := NoWriter(len(letters), nodesWithEdits(letters)); got != want {
			t.Errorf("%s: %v, want %v", letters, got, want)
		}
	}
	busy, rolling := nodesWithEdits("www"), nodesWithEdits("iiw")
	if FindWriter(3, busy, rolling).None || FindWriter(3, rolling, busy).None || FindWriter(3, nil, rolling).None ||
		!FindWriter(3, rolling, rolling).None {
		t.Error("a roll is not the end of the writer: both looks must find none")
	}
}

// TestNoUsableMajority: a journal lacks a usable majority if too many nodes report that they are unusable. Unresponsive
// nodes are not counted.
func TestNoUsableMajority(t *testing.T) {
	kinds := map[rune]Node{
		'i': {VotingState: VotesWithEdits, Writing: No}, '-': {Error: "down"}, 'u': {Error: "not formatted", Unformatted: true, Writing: No},
		'b': {Faults: faultsOfKind(fault.Unreadable)}, 'a': {VotingState: Abstains, Writing: No}, 'w': {Faults: faultsOfKind(fault.RefusedWriter), Writing: Yes},
	}
	for letters, want := range map[string]bool{
		"uuu": true, "bbb": true, "aaa": true, "ubi": true, "uu-": true, "u": true, "ui": true, "uuuii": true,
		"iii": false, "uii": false, "u--": false, "bi-": false, "bww": false, "uuiii": false, "uu---": false,
	} {
		var nodes []Node
		for _, letter := range letters {
			nodes = append(nodes, kinds[letter])
		}
		if got := NoUsableMajority(len(nodes), nodes); got != want {
			t.Errorf("%s: %t", letters, got)
		}
	}
}

// TestInQuorum: a node with the writer's segment open is in the quorum, unless the responses prove that the writer has
// continued without it.
func TestInQuorum(t *testing.T) {
	java := func(n []Node) {
		for i := range n[1:] {
			n[i+1].Writer, n[i+1].Writing, n[i+1].Java = 0, Unknown, true
		}
	}
	for _, c := range []struct {
		name, nodes string
		change      func(n []Node)
		want        Verdict
		why         string
	}{
		{"all have the same", "www", func([]Node) {}, Yes, ""},
		{"the others are silent", "w--", func([]Node) {}, Yes, ""},
		{"one has more", "ww-", func(n []Node) { n[1].Last = 600 }, No, "at txid 15 of 600"},
		{"one has more of an earlier writer", "www", func(n []Node) { n[1].Writer, n[1].Last = 1, 99 }, Yes, ""},
		{"one has a later writer", "www", func(n []Node) { n[1].Promised, n[1].Writer = 3, 3 }, No, "an earlier NameNode"},
		{"one has promised to another NameNode", "www", func(n []Node) { n[1].Promised = 3 }, Yes, ""},
		{"a majority has", "www", func(n []Node) { java(n); n[1].Promised, n[2].Promised = 3, 4 }, No, "an earlier NameNode"},
		{"this one has", "www", func(n []Node) { n[0].Promised = 3 }, No, "refuses the NameNode of epoch 2"},
		{"Java has more, of whichever writer", "www", func(n []Node) { java(n); n[1].Last = 99 }, Yes, ""},
		{"a majority of Java's has more", "www", func(n []Node) { java(n); n[1].Last, n[2].Last = 99, 50 }, No, "15 of 50"},
		{"Java knows more to be committed", "www", func(n []Node) { java(n); n[1].Committed = 16 }, No, "15 of 16"},
		{"Java has finalized more", "www", func(n []Node) { java(n); n[1].FinalizedEnds = []storage.TxID{20} }, No, "15 of 20"},
		{"but before this writer's time", "www", func(n []Node) { java(n); n[1].Promised, n[1].Committed = 1, 99 }, Yes, ""},
		{"no segment open", "iww", func([]Node) {}, No, "has no segment open"},
		{"not known whether", "?ww", func([]Node) {}, Unknown, "has written no edits"},
		{"no answer", "-ii", func([]Node) {}, Unknown, "down"},
		{"no writer", "iiw", func(n []Node) { n[1].Last = 99 }, Yes, ""},
		{"no writer, and it could not vote for one", "iii", func(n []Node) { n[0].Faults = faultsOfKind(fault.Wiped) }, No, "wiped"},
	} {
		nodes := nodesWithEdits(c.nodes)
		c.change(nodes)
		if got, why := FindWriter(len(nodes), nodes, nodes).InQuorum(nodes[0]); got != c.want || !strings.Contains(why.Text, c.why) {
			t.Errorf("%s: %v, %s", c.name, got, why)
		}
	}
	later := nodesWithEdits("www")
	later[1].Last, later[1].Committed = 500, 499
	if got, why := FindWriter(3, nodesWithEdits("www"), later).InQuorum(later[0]); got != Yes {
		t.Errorf("under load it need only reach what the others had at the first look: %s", why)
	}
}

// TestMayStop: a writer must keep a majority; if it is not known which node stops, all must be in the quorum.
func TestMayStop(t *testing.T) {
	for _, c := range []struct {
		nodes          string // y: in the quorum, n: not, x: is to be stopped
		noWriter, want bool
	}{
		{"yyy", false, true}, {"xyy", false, true}, {"xyn", false, false}, {"xxy", false, false},
		{"xyyyn", false, true}, {"yyyyn", false, false}, {"xyynn", false, false},
		{"y", false, false}, {"x", false, false}, {"xy", false, false}, {"yy", false, false},
		{"y", true, true}, {"x", true, true}, {"xy", true, true}, {"xyn", true, false}, {"yyn", true, false}, {"xyyyn", true, true},
		{"xnn", true, false}, {"ynn", true, false},
	} {
		var staying []bool
		for _, letter := range strings.ReplaceAll(c.nodes, "x", "") {
			staying = append(staying, letter == 'y')
		}
		if got := MayStop(len(c.nodes), staying, c.noWriter); got != c.want {
			t.Errorf("%+v: %t", c, got)
		}
	}
}

func faultsOfKind(kind fault.Kind) fault.List { return fault.List{{Kind: kind, Text: string(kind)}} }

// TestFaultsInQuorum: a fault that fails the next write always excludes a node from the quorum, while a fault that
// affects only a failover does so when no segment is open. An unformatted node is excluded if any other node is
// formatted.
func TestFaultsInQuorum(t *testing.T) {
	for kind, want := range map[fault.Kind][2]Verdict{fault.DiskFull: {No, No}, fault.OtherCluster: {Yes, No}, fault.OpenDamaged: {Yes, Yes}} {
		writing, _ := Writer{}.InQuorum(Node{Writing: Yes, Faults: faultsOfKind(kind)})
		idle, _ := Writer{None: true}.InQuorum(Node{Writing: No, Faults: faultsOfKind(kind)})
		if got := [2]Verdict{writing, idle}; got != want {
			t.Errorf("%s: %v", kind, got)
		}
	}
	empty := Node{Writing: No, Unformatted: true}
	for _, c := range []struct {
		other Node
		want  Verdict
	}{{empty, Yes}, {Node{Error: "silent"}, Yes}, {Node{Writing: No}, No}} {
		nodes := []Node{empty, empty, c.other}
		if got, _ := FindWriter(3, nodes, nodes).InQuorum(empty); got != c.want {
			t.Errorf("beside %+v: %v", c.other, got)
		}
	}
}

// TestCountOutOfQuorum: a peer is known to be out of the quorum if it is unreachable, does not vote, or has no segment
// open while this node does. A responding Java JournalNode with the same promise is not counted.
func TestCountOutOfQuorum(t *testing.T) {
	writing, idle, empty := Node{Writing: Yes, Promised: 2}, Node{Writing: No, Promised: 2}, Node{Error: "not formatted", Unformatted: true}
	for name, c := range map[string]struct {
		self, other Node
		want        int
	}{
		"writing": {writing, writing, 0}, "Java's": {writing, Node{Java: true, Promised: 2}, 0}, "idle": {idle, idle, 0},
		"does not let it ask": {writing, Node{Error: "unknown protocol", DeniesAccess: true}, 0}, "a new cluster": {empty, empty, 0},
		"in an election": {idle, Node{Promised: 3}, 0},
		"silent":         {idle, Node{Error: "refused"}, 1}, "wiped": {idle, Node{VotingState: Abstains}, 1}, "empty": {idle, empty, 1},
		"restarted": {writing, idle, 1}, "has promised more": {writing, Node{Promised: 3}, 1},
	} {
		if got := CountOutOfQuorum(c.self, Others{Nodes: 2, Answers: []Node{c.other}}); got != c.want {
			t.Errorf("%s: %d", name, got)
		}
	}
	if gone, elsewhere := CountOutOfQuorum(idle, Others{Nodes: 3}), CountOutOfQuorum(idle, Others{Nodes: 3, SelfNotListed: true}); gone != 2 || elsewhere != 0 {
		t.Errorf("%d have vanished, %d of another cluster count", gone, elsewhere)
	}
}
