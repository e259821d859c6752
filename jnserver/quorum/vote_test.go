package quorum

import (
	"fmt"
	"math/bits"
	"strings"
	"testing"
)

// parseOthers builds the responses of the other nodes from a string with one letter per node.
func parseOthers(letters string) Others {
	kinds := map[rune]Node{
		'i': {VotingState: VotesWithEdits, Promised: 2},
		'j': {VotingState: VotesWithEdits, Promised: 2, Java: true},
		'b': {VotingState: VotesWithoutEdits, Promised: 2},
		'0': {VotingState: VotesWithoutEdits},
		'a': {VotingState: Abstains, Promised: 2},
		'n': {VotingState: Abstains}, // new, or wiped and not yet aware of any promise
		'-': {Error: "down"},
		'd': {Error: "not authorized", DeniesAccess: true},
	}
	o := Others{Nodes: len(letters) + 1}
	for i, letter := range letters {
		n := kinds[letter]
		n.Name = fmt.Sprint("jn", i+2)
		o.Answers = append(o.Answers, n)
	}
	return o
}

// TestNothingPromised: a cluster is new if a majority, not counting the querying node, has never promised an epoch, and
// no node has had a writer.
func TestNothingPromised(t *testing.T) {
	for letters, want := range map[string]Verdict{
		"nn": Yes, "n0": Yes, "n-": Unknown, "nd": Unknown, "nb": No, "na": No, "nj": No,
		"nnn-": Yes, "nnnb": Yes, "nnnj": Yes, "nnni": No, "nn--": Unknown, "nnbb": No,
		"nnn": Yes, "nn-": Unknown, "n": No, "": No,
	} {
		if got, why := NothingPromised(parseOthers(letters)); got != want || (why == "") != (want == Yes) {
			t.Errorf("beside %q: %v, want %v: %s", letters, got, want, why)
		}
	}
}

// TestEnoughPromisesKnown: a wiped node accepts a writer once two of three nodes, or three of five, have reported their
// promises. It ignores non-voting nodes, and does not wait for nodes that deny it access.
func TestEnoughPromisesKnown(t *testing.T) {
	for letters, want := range map[string]Verdict{
		"ii": Yes, "ij": Yes, "i-": Unknown, "--": Unknown,
		"ia": No, "in": No, "ib": Yes, "i0": Yes, // two were wiped, or 1 to 3: before and after allow-vote
		"iii-": Yes, "iiia": Yes, "ii--": Unknown, "iia-": Unknown, "iiaa": No,
		"iii": Yes, "iia": Yes, "ii-": Unknown, "iaa": No,
		"i": Yes, "-": Unknown, "a": No, "": Yes,
		"dd": Yes, "di": Yes, "d-": Unknown, "da": No, "ddda": Yes, "ddi-": Unknown, "diii": Yes,
	} {
		if got, why := EnoughPromisesKnown(parseOthers(letters)); got != want || (why == "") != (want == Yes) {
			t.Errorf("beside %q: %v, want %v: %s", letters, got, want, why)
		}
	}
	if _, why := EnoughPromisesKnown(parseOthers("a")); !strings.Contains(why, "with 2 JournalNodes, 1 other") {
		t.Errorf("of two nodes: %s", why)
	}
	short := parseOthers("i")
	short.Nodes = 3
	if got, why := EnoughPromisesKnown(short); got != Unknown || !strings.Contains(why, "with 3 JournalNodes, 2 other") {
		t.Errorf("a node without an entry: %v, %s", got, why)
	}
	foreign := parseOthers("---")
	foreign.Nodes, foreign.SelfNotListed = 3, true
	if got, _ := EnoughPromisesKnown(foreign); got != Yes {
		t.Errorf("the nodes of another cluster, which do not have the journal: %v", got)
	}
}

// TestWipedNodeNeverHelpsFencedWriter: a wiped node never completes a majority for a fenced writer. For up to six
// nodes, the test tries every fencing majority, with each other node up, down, wiped, or wiped but voting (a Java
// JournalNode, or after allow-vote). If any node remembers the promise, the writer must either be rejected or have a
// majority without this node.
func TestWipedNodeNeverHelpsFencedWriter(t *testing.T) {
	const up, down, wiped, wipedVotes = 0, 1, 2, 3
	for n := 2; n <= 6; n++ {
		accepted := 0
		for fencing := range uint(1) << (n - 1) { // beside this node
			if bits.OnesCount(fencing)+1 < Majority(n) {
				continue
			}
			for code := range 1 << (2 * (n - 1)) {
				o, remembered, without := Others{Nodes: n}, false, 0
				for i := range n - 1 {
					state, fenced := code>>(2*i)&3, fencing>>i&1 == 1
					node := [...]Node{up: {VotingState: VotesWithEdits, Promised: 1}, down: {Error: "down"}, wiped: {VotingState: Abstains},
						wipedVotes: {VotingState: VotesWithoutEdits}}[state]
					remembered = remembered || fenced && state <= down
					if fenced && state == up {
						node.Promised = 2
					} else if node.votes() {
						without++
					}
					o.Answers = append(o.Answers, node)
				}
				if verdict, _ := EnoughPromisesKnown(o); verdict == Yes {
					accepted++
					if remembered && o.Highest() < 2 && without < Majority(n) {
						t.Fatalf("%d nodes, fenced by %b: accepted after %s", n, fencing, o)
					}
				}
			}
		}
		if accepted == 0 {
			t.Errorf("%d nodes: never accepted, this shows nothing", n)
		}
	}
}
