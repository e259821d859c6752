package judge_test

import (
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/sim-tests/history"
)

// TestRegressionHistories replays the random histories in which release 1.0.0 did worse than the Java JournalNode. They
// are written out because any change to the generator changes the history of every seed.
func TestRegressionHistories(t *testing.T) {
	if !long() {
		t.Skip("runs with COMPAT_LONG=1")
	}
	slowDisk := func(node int) history.Step {
		return history.Step{Kind: history.SlowDisk, Node: node, For: history.SlowSync}
	}
	hearsBLast := by(1, history.Activate)
	hearsBLast.Order = [...]int{c, a, b, 3, 4}
	besideBusy := example(true, steps{by(0, history.Write), by(1, history.Tail)})
	besideBusy.BusyJournal = true

	court := newClusterPair(t, hadoop.Hadoop342, newBinaries(t))
	for _, row := range []struct {
		name string
		history.History
	}{
		{"a node with a dead disk lists no segments", example(false, steps{
			at(a, history.Stop), by(0, history.Roll), {Kind: history.FailDisk, Node: c, N: 1, Pick: 1}, by(0, history.Write),
			at(a, history.Start), hearsBLast,
		})},
		{"a takeover and a roll on slow disks are in time", example(false, steps{
			slowDisk(a), slowDisk(b), by(1, history.Activate), by(1, history.Roll),
		})},
		{"a busy journal leaves the last edit of a quiet one in the cache", besideBusy},
	} {
		if tr := court.runWithRetries(t, row.History, allOurs); tr.diverged() {
			t.Errorf("%s: the sides differ\n%s", row.name, &tr.transcript)
		} else if *show {
			t.Log(&tr.transcript)
		}
	}
}
