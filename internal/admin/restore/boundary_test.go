package restore

import (
	"regexp"
	"testing"

	"gojn/internal/testing/nodetest"
)

// TestBoundary: a restore shows the operations on either side of its point, across segments, and even if it cannot
// decode them.
func TestBoundary(t *testing.T) {
	w := newFixture(t)
	w.setCluster(0, ".c1. .. .x. .c+").wantSave("ok")
	for to, want := range map[string]string{
		"0":  `^none in the backup \| 2 - OP_SET_PERMISSIONS /d .* \| Blocks`,
		"2":  `^2 - OP_SET_PERMISSIONS /d .* \| 3 \S+ OP_DELETE /d.* \| The restore undoes a delete`,
		"3":  `^3 \S+ OP_DELETE /d.* \| 8 - OP_UNKNOWN_200 .* \| .* is a delete. To undo the delete too, use --to 2\.`,
		"7":  `^3 .* \| 8 .* \| .* use --to 2\.`,
		"8":  `^8 - OP_UNKNOWN_200 .* \| 11 - OP_SET_PERMISSIONS .* \| Blocks`,
		"11": `^11 .* \| none in the backup \|`,
	} {
		p, err := w.plan(to)
		nodetest.Must(t, err)
		if got := p.LastKept + " | " + p.FirstDropped + " | " + p.Warnings[0]; !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("--to %s: %s", to, got)
		}
	}
}
