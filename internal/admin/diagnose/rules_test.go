package diagnose

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gojn/internal/admin/admintest"
)

// TestCauses: status names the cause from which the other faults follow, and each node's own problems.
func TestCauses(t *testing.T) {
	admintest.Compare(t, "testdata/causes.txtar", func(s admintest.Scenario) []string {
		d := Journal(s.Journals[0])
		lines := slices.Clone(d.Causes)
		for _, n := range d.Select(Node.hasFault) {
			lines = append(lines, fmt.Sprintf("%s, lag %d: %s", n.Address, n.Lag, strings.Join(n.Problems, "; ")))
		}
		if d.Transient {
			lines = append(lines, "(transient)")
		}
		if d.OK() && len(d.Findings) == 0 {
			lines = append(lines, "ok")
		}
		return lines
	})
}

func TestNotes(t *testing.T) {
	admintest.Compare(t, "testdata/notes.txtar", func(s admintest.Scenario) []string { return Journal(s.Journals[0]).Notes })
}

// The tests of package remedy rely on this to reach every cause.
func TestEachRuleHasAScenario(t *testing.T) {
	var all []Diagnosis
	for _, text := range admintest.Cases("testdata/causes.txtar") {
		all = append(all, Journal(admintest.Parse(text).Journals[0]))
	}
	for _, r := range rules {
		if !slices.ContainsFunc(all, func(d Diagnosis) bool { return d.Has(r.cause) }) {
			t.Errorf("no scenario has the cause %q", r.cause)
		}
	}
}
