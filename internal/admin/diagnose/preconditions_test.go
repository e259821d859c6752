package diagnose

import (
	"slices"
	"strings"
	"testing"

	"gojn/internal/admin/admintest"
)

// TestCheckVote: a vote that completes a majority which may have lost edits is refused while a ZKFC is seen to run, unless a
// NameNode is writing. A missing fact only leads to a warning.
func TestCheckVote(t *testing.T) {
	const self = "jn3:8485"
	admintest.Compare(t, "testdata/votes.txtar", func(s admintest.Scenario) (lines []string) {
		d := Journal(s.Journals[0])
		warnings, err := d.CheckVote(self, !slices.Contains(s.Options, "has-edits"))
		for _, warning := range append(warnings, d.DoubtsAboutVote(self, d.NodesAt(self)[0].Last)...) {
			lines = append(lines, "warning: "+warning)
		}
		if err != nil {
			return append(lines, "refused: "+err.Error())
		}
		return append(lines, "allowed")
	})
}

// TestDoubtsAboutGap: allow-gap warns if a NameNode is writing, or if no node has refused that txid.
func TestDoubtsAboutGap(t *testing.T) {
	const refused = `jn1 Health.Refused.0.Call=startLogSegment Health.Refused.0.Last=1m ` +
		`Health.Refused.0.Reason="Can't start a log segment at txid 17: the log ends at txid 15"`
	for scenario, want := range map[string]string{
		"namenodes down down; " + refused:                                  "",
		"namenodes down down; " + strings.Replace(refused, "17", "170", 1): "no node reports",
		"jn123 restarted; " + refused:                                      "",
		"namenodes unknown down; " + refused:                               "",
		refused:                                                            "a NameNode is writing",
	} {
		got := Journal(admintest.Parse(scenario).Journals[0]).DoubtsAboutGap(17)
		if text := strings.Join(got, ""); len(got) > 1 || !strings.HasPrefix(text, want) || (text == "") != (want == "") {
			t.Errorf("%s: %q", scenario, got)
		}
	}
}
