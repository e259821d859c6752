package status

import (
	"slices"
	"testing"

	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/remedy"
)

func TestOnlyOneJournalStopsNodes(t *testing.T) {
	faulty := func(journal string, stopsNode bool) Status {
		return Status{diagnose.Diagnosis{Journal: journal, Causes: []string{"a fault"}},
			remedy.Advice{Next: []remedy.Step{{Command: "fix"}}, StopsNode: stopsNode}}
	}
	report := []Status{faulty("a", false), faulty("b", true), faulty("c", true), {}}
	postponeConflicts(report)
	var got []string
	for _, s := range report {
		for _, step := range s.Next {
			got = append(got, step.Command)
		}
	}
	if want := []string{"journalnode status --journal a", "fix", "journalnode status --journal c"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
