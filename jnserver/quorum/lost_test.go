package quorum

import (
	"fmt"
	"testing"

	"gojn/storage"
)

// TestMajorityLossIsDetected: a loss is reported if a majority of the nodes vote but lack a committed txid or the
// promise to a writer.
func TestMajorityLossIsDetected(t *testing.T) {
	at := func(epoch storage.Epoch, last, committed storage.TxID) Node {
		return Node{VotingState: VotesWithEdits, Promised: epoch, Writer: epoch, Segment: 1, Last: last, Committed: committed}
	}
	wiped, silent, elected := Node{VotingState: Abstains}, Node{Error: "down"}, at(1, 58, 57)
	elected.Promised = 9
	rolled := func(segment, last storage.TxID) Node {
		return Node{VotingState: VotesWithEdits, Promised: 1, Writer: 1, Segment: segment, Last: last}
	}
	for name, c := range map[string]struct {
		nodes []Node
		want  string // the nodes, their last txid, the committed one, its holders, Forgot, Overwritten
	}{
		"level":                       {[]Node{at(1, 100, 99), at(1, 100, 99), at(1, 100, 99)}, ""},
		"one is behind":               {[]Node{at(2, 100, 99), at(2, 100, 99), at(1, 58, 99)}, ""},
		"a batch that only one got":   {[]Node{at(1, 100, 58), at(1, 58, 57), at(1, 58, 57)}, ""},
		"a promise that only one has": {[]Node{elected, at(1, 58, 57), at(1, 58, 57)}, ""},
		"wiped ones do not vote":      {[]Node{at(1, 100, 99), wiped, at(1, 58, 57)}, ""},
		"a silent one may have it":    {[]Node{at(1, 100, 99), silent, at(1, 58, 57)}, ""},
		"two of five":                 {[]Node{at(1, 100, 99), at(1, 58, 57), at(1, 58, 57), silent, silent}, ""},
		"one lacks each":              {[]Node{at(2, 100, 99), at(2, 58, 57), at(1, 100, 99)}, ""},
		"files are gone":              {[]Node{at(1, 101, 100), at(1, 58, 100), at(1, 58, 100)}, "{[b c] 58 100 [a] false false}"},
		"and the third is down":       {[]Node{silent, at(1, 58, 100), at(1, 58, 100)}, "{[b c] 58 100 [] false false}"},
		"snapshots":                   {[]Node{at(1, 101, 100), at(1, 58, 57), at(1, 50, 49)}, "{[b c] 58 100 [a] true false}"},
		"before an election":          {[]Node{at(2, 58, 57), at(1, 58, 57), at(1, 58, 57)}, "{[b c] 58 57 [a] true false}"},
		"a NameNode has tried them":   {[]Node{at(2, 101, 100), elected, elected}, "{[b c] 58 100 [a] true false}"},
		"a NameNode has written":      {[]Node{at(2, 101, 100), at(3, 60, 59), at(3, 60, 59)}, "{[b c] 60 100 [a] true true}"},
		"in a roll":                   {[]Node{rolled(59, 0), at(1, 58, 57), at(1, 58, 57)}, ""},
		"a segment proves its past":   {[]Node{rolled(59, 0), at(1, 57, 56), at(1, 57, 56)}, "{[b c] 57 58 [] true false}"},
		"one txid is gone":            {[]Node{at(1, 59, 59), rolled(59, 0), at(1, 58, 58)}, "{[b c] 58 59 [a] true false}"},
	} {
		for i := range c.nodes {
			c.nodes[i].Name = string(rune('a' + i))
		}
		loss := DetectLoss(len(c.nodes), c.nodes, c.nodes)
		if got := fmt.Sprint(loss); c.want == "" && loss.Nodes != nil || c.want != "" && got != c.want {
			t.Errorf("%s: %s, want %q", name, got, c.want)
		}
	}
	busy := []Node{at(1, 100, 99), at(1, 58, 57), at(1, 58, 57)}
	if loss := DetectLoss(3, busy, []Node{at(1, 200, 199), at(1, 150, 149), at(1, 150, 149)}); loss.Nodes != nil {
		t.Errorf("under a busy writer: %v", loss)
	}
}
