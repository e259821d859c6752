package status

import (
	"slices"
	"testing"

	"gojn/internal/admin/admintest"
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

// TestOnlyPodsStopWaitingOnSilence: on a host, an idle NameNode beside a stopped node keeps the other nodes running.
func TestOnlyPodsStopWaitingOnSilence(t *testing.T) {
	journals := []diagnose.Diagnosis{diagnose.Journal(admintest.Parse("namenodes; jn12 quiet; jn3 down").Journals[0])}
	for apiServer, want := range map[string]bool{"": false, "10.96.0.1": true} {
		t.Setenv("KUBERNETES_SERVICE_HOST", apiServer)
		if reason := reasonNotToWait(journals); (reason != "") != want {
			t.Errorf("with the API server %q, the reason is %q", apiServer, reason)
		}
	}
}
