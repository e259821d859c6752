package simtests

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/sim-tests/history"
)

// A report counts how often each fault and repair was exercised across histories.
type report struct {
	histories int
	counts    map[string]int
}

func newReport() *report { return &report{counts: map[string]int{}} }

func (r *report) add(f seedResult) {
	if len(f.Outcomes) > 0 || f.Rule != "" {
		r.histories++
	}
	for what, n := range f.Counts {
		r.counts[what] += n
	}
}

// take removes the counters whose names have the prefix, and returns how many there were.
func (r *report) take(prefix string) int {
	before := len(r.counts)
	maps.DeleteFunc(r.counts, func(what string, _ int) bool { return strings.HasPrefix(what, prefix) })
	return before - len(r.counts)
}

func (r *report) text(took time.Duration) string {
	lines := []string{fmt.Sprintf("%d histories in %v, %.0f a minute", r.histories, took.Round(time.Second),
		float64(r.histories)/took.Minutes())}
	for _, what := range slices.Sorted(maps.Keys(r.counts)) {
		lines = append(lines, fmt.Sprintf("%10d  %s", r.counts[what], what))
	}
	return strings.Join(lines, "\n")
}

// checkReached fails the test if a large run never exercised some kind of step, mishap, delay, repair or script. The
// seeds would then be passing for the wrong reason.
func (r *report) checkReached(t *testing.T) {
	t.Helper()
	var all []string
	if r.histories >= 2000 {
		for kind := range history.Kinds {
			all = append(all, "step: "+kind.String())
		}
		for fate := range history.Fates {
			all = append(all, "fault: "+fate.String())
		}
		for _, point := range delayPoints {
			all = append(all, heldCounter(point[0]))
		}
	}
	if r.histories >= 30000 { // The rarest of these occur once in several thousand histories.
		for _, path := range repairPaths {
			all = append(all, "repair: "+path.name)
		}
		for _, s := range scripts {
			all = append(all, "script: "+s.name)
		}
	}
	for _, what := range all {
		if r.counts[what] == 0 {
			t.Errorf("never reached: %s", what)
		}
	}
}

// shrink returns the smallest version of h that it can find within 30 seconds that still violates rule.
func shrink(t *testing.T, h history.History, rule string) history.History {
	began := time.Now()
	return history.Shrink(h, func(h history.History) bool { return time.Since(began) < 30*time.Second && run(t, h, nil).Rule == rule })
}

// explain shrinks a failed history and returns a failure message that includes the command to reproduce it.
func explain(t *testing.T, h history.History, r result) string {
	shrunk := shrink(t, h, r.Rule)
	if again := run(t, shrunk, nil); again.Rule == r.Rule {
		h, r = shrunk, again
	}
	return fmt.Sprintf("%s\nTo see its calls and the nodes' logs: go test ./sim-tests -run TestHistories -sim.seed=%d -sim.trace", describe(h, r), h.Seed)
}

// describe formats the violated rule and the steps that ran, with their outcomes.
func describe(h history.History, r result) string {
	lines := strings.Split(h.String(), "\n")
	lines = append(lines, "     the faults stop")[:min(len(r.Outcomes), len(h.Steps)+1)+1]
	for i, outcome := range r.Outcomes {
		if outcome != done {
			lines[i+1] += fmt.Sprintf("\n       -> %.400s", strings.ReplaceAll(outcome, "\n", "; "))
		}
	}
	return fmt.Sprintf("broken: %s\n%s\n%s", r.Rule, r.Why, strings.Join(lines, "\n"))
}
