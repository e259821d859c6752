package edits

import (
	"fmt"
	"slices"
	"testing"

	jt "gojn/jnserver/journal/journaltest"
)

func TestDiff(t *testing.T) {
	a := logOf(t, files{"edits_1-4": segment(1, 4)})
	for want, b := range map[string]files{
		"true, 1-4 same": {"edits_1-2": append(segment(1, 2), 0xFF, 0xFF), "edits_inprogress_3": segment(3, 4)},
		"false, 1-2 only in A, 3-4 same, 5-6 only in B": {"edits_3-6": segment(3, 6)},
		"false, 1-3 same, 4-4 different":                {"edits_1-4": slices.Concat(segment(1, 3), jt.FrameWith(4, "else"))},
		"false, 1-4 different":                          {"edits_1-4": flipByte(segment(1, 4), 2)}, // another layout
	} {
		r, err := Diff(t.Context(), a, logOf(t, b), All, noProgress)
		got := fmt.Sprint(r.Equal)
		for _, run := range r.Runs {
			got += fmt.Sprintf(", %s %s", run.Range, run.Relation)
		}
		if err != nil || got != want {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}
