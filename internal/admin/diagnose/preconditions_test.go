package diagnose

import (
	"slices"
	"strings"
	"testing"

	"gojn/internal/admin/admintest"
)

// TestCheckVote: a vote that completes a majority which may have lost edits needs the confirmation that the ZKFCs are stopped, and is
// refused in any case while one is seen to run.
func TestCheckVote(t *testing.T) {
	const self = "jn3:8485"
	admintest.Compare(t, "testdata/votes.txtar", func(s admintest.Scenario) (lines []string) {
		d := Journal(s.Journals[0])
		lacksEdits := !slices.Contains(s.Options, "has-edits")
		if err := d.CheckVote(self, lacksEdits, true); err != nil {
			return append(lines, "refused: "+strings.TrimPrefix(err.Error(), zkfcRisk+". "))
		}
		if d.CheckVote(self, lacksEdits, false) != nil {
			return append(lines, "needs the confirmation")
		}
		return append(lines, "allowed")
	})
}

// TestHasRefusedGap: the txid comes from its field, or from the text of a node of 2.0.
func TestHasRefusedGap(t *testing.T) {
	for _, refusal := range []string{
		`Health.Refused.0.Kind=writerAhead Health.Refused.0.Segment=170`,
		`Health.Refused.0.Reason="Can't start a log segment at txid 170: the log ends at txid 15"`,
	} {
		d := Journal(admintest.Parse(`jn1 Health.Refused.0.Call=startLogSegment Health.Refused.0.Last=1m ` + refusal).Journals[0])
		if !d.HasRefusedGap(170) || d.HasRefusedGap(17) {
			t.Errorf("%s: the txid is not compared", refusal)
		}
	}
}
