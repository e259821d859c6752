package quorum

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"testing"
)

// TestChooseVoteRemedy: a non-voting node gets the right remedy in each situation that can result from adding nodes or
// losing directories. A Java JournalNode never abstains.
func TestChooseVoteRemedy(t *testing.T) {
	const s, a, b, i = Silent, Abstains, VotesWithoutEdits, VotesWithEdits
	for _, c := range []struct {
		name   string
		others []VotingState
		want   VoteRemedy
	}{
		{"1 to 3: the first new node", []VotingState{i, a}, AllowVote},
		{"1 to 3: the second one", []VotingState{i, b}, RollEdits},
		{"1 to 3: the second one, the first is down", []VotingState{i, s}, StartOthers},
		{"1 to 3: the old node is down", []VotingState{s, a}, StartOthers},
		{"1 to 3: the old node is down, the first new one may vote", []VotingState{s, b}, StartOthers},
		{"1 to 3: both are down", []VotingState{s, s}, StartOthers},
		{"1 to 3: the other new node is Java's", []VotingState{i, b}, RollEdits},
		{"1 to 3: a writer came to the other new node", []VotingState{i, i}, RollEdits},

		{"2 to 3", []VotingState{i, i}, RollEdits},
		{"2 to 3: an old node is down", []VotingState{i, s}, StartOthers},
		{"2 to 3: both are down", []VotingState{s, s}, StartOthers},
		{"2 to 3: an old node was emptied", []VotingState{i, a}, AllowVote},

		{"3 to 5", []VotingState{i, i, i, a}, RollEdits},
		{"3 to 5: the other new node is down", []VotingState{i, i, i, s}, RollEdits},
		{"3 to 5: the other new node is Java's", []VotingState{i, i, i, b}, RollEdits},
		{"3 to 5: an old node is down", []VotingState{i, i, s, a}, StartOthers},
		{"3 to 5: an old node is down, the other new one is Java's", []VotingState{i, i, s, b}, RollEdits},
		{"3 to 5: two old nodes are down", []VotingState{i, s, s, a}, StartOthers},
		{"3 to 5: the old nodes are down", []VotingState{s, s, s, a}, StartOthers},
		{"3 to 5: an old node was emptied", []VotingState{i, i, a, a}, AllowVote},
		{"3 to 5: an old node was emptied, the first has its vote back", []VotingState{i, i, b, a}, RollEdits},

		{"one of three was emptied", []VotingState{i, i}, RollEdits},
		{"one of three was emptied, another is down", []VotingState{i, s}, StartOthers},
		{"one of three was emptied, the others are down", []VotingState{s, s}, StartOthers},
		{"one of three was emptied, the others are Java's", []VotingState{i, i}, RollEdits},
		{"one of three was emptied, and so was a Java node", []VotingState{i, b}, RollEdits},

		{"two of three were emptied", []VotingState{i, a}, AllowVote},
		{"two of three were emptied, the third is down", []VotingState{s, a}, StartOthers},
		{"two of three were emptied, one of them is down", []VotingState{i, s}, StartOthers},
		{"two of three were emptied, one has its vote back", []VotingState{i, b}, RollEdits},
		{"three of three were emptied, or are new", []VotingState{a, a}, FindEdits},
		{"three of three were emptied, one has its vote back", []VotingState{b, a}, FindEdits},
		{"three of three were emptied, two are Java's", []VotingState{b, b}, RollEdits},

		{"1 to 2, or one of two was emptied", []VotingState{i}, AllowVote},
		{"the other one of two is down", []VotingState{s}, StartOthers},
		{"both of two were emptied", []VotingState{a}, FindEdits},
		{"both of two were emptied, the other is Java's", []VotingState{b}, FindEdits},
		{"the only node was emptied", nil, FindEdits},
	} {
		if got := ChooseVoteRemedy(c.others); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

// TestAllowedVoteLosesNothing: allow-vote never lets a NameNode become active without all acknowledged edits. The test
// tries every combination of voting states for up to six other nodes. AllowVote must be chosen exactly if some voting
// node has edits and every resulting majority includes all nodes that may have edits.
func TestAllowedVoteLosesNothing(t *testing.T) {
	for n := 1; n <= 7; n++ {
		others := make([]VotingState, n-1)
		allowed := 0
		for code := range 1 << (2 * (n - 1)) {
			for i := range others {
				others[i] = VotingState(code >> (2 * i) & 3)
			}
			// Bit n-1 is this node.
			voters, knowing := uint(1)<<(n-1), uint(0)
			for i, s := range others {
				if s != Abstains {
					voters |= 1 << i
				}
				if s == Silent || s == VotesWithEdits {
					knowing |= 1 << i
				}
			}
			danger := false
			for majority := range uint(1) << n {
				danger = danger || majority&^voters == 0 && bits.OnesCount(majority) >= n/2+1 && knowing&^majority != 0
			}
			may := ChooseVoteRemedy(others) == AllowVote
			if may {
				allowed++
			}
			if want := !danger && slices.Contains(others, VotesWithEdits); may != want {
				t.Fatalf("%s: allowed %t, danger %t", fmt.Sprint(others), may, danger)
			}
		}
		if n > 1 && allowed == 0 {
			t.Errorf("%d nodes: never allowed, this shows nothing", n)
		}
	}
}

// TestHelp_NamesUnresponsiveNodes: the remedy names the unresponsive nodes, and mentions those missing from the
// responses.
func TestHelp_NamesUnresponsiveNodes(t *testing.T) {
	short := parseOthers("i")
	short.Nodes = 3
	for want, o := range map[string]Others{"start jn3, with": parseOthers("i-"), "start the nodes that no name resolves to, with": short} {
		if help, remedy := o.VoteRemedy(); help != StartOthers || !strings.HasPrefix(remedy, want) {
			t.Errorf("%v, %q; want %q", help, remedy, want)
		}
	}
}
