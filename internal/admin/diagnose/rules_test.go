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

// The options of each scenario list the nodes to restart. The option "any" calls SafeToRestart without a node name.
func TestRestartVerdicts(t *testing.T) {
	admintest.Compare(t, "testdata/restarts.txtar", func(s admintest.Scenario) []string {
		var journals []Diagnosis
		for _, snapshot := range s.Journals {
			journals = append(journals, Journal(snapshot))
		}
		var lines []string
		for _, name := range s.Options {
			verdicts, err := SafeToRestart(journals, strings.TrimPrefix(name, "any"))
			if err != nil {
				lines = append(lines, err.Error())
			}
			for _, r := range verdicts {
				lines = append(lines, fmt.Sprintf("%s %v safe=%t needed=%t: %s", r.Journal, r.Nodes, r.Safe, r.Needed, r.Reason))
			}
		}
		d := journals[0]
		leftOut := d.Select(func(n Node) bool { _, out := d.LeftOut()[n.Peer]; return out })
		if unexamined := d.Unexamined(); len(unexamined) > 0 {
			lines = append(lines, fmt.Sprint("unexamined: ", unexamined))
		}
		return append(lines, fmt.Sprintf("left out: %v, waiting for a roll: %v", Addresses(leftOut), Addresses(d.Select(d.WaitsForRoll))))
	})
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
