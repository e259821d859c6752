package monitor

import "testing"

// TestJournalsOfTurn: any five turns in a row inspect each journal, and each turn inspects all journals of a small node.
func TestJournalsOfTurn(t *testing.T) {
	for n := range 120 {
		all := make([]int, n)
		for i := range all {
			all[i] = i
		}
		seen := map[int]bool{}
		for turn := n; turn < n+inspectTurns; turn++ {
			some := journalsOfTurn(all, turn)
			if len(some) > max(minInspected, n/inspectTurns+1) || n <= minInspected && len(some) != n {
				t.Errorf("%d of %d journals in one turn", len(some), n)
			}
			for _, j := range some {
				seen[j] = true
			}
		}
		if len(seen) != n {
			t.Errorf("%d of %d journals are inspected", len(seen), n)
		}
	}
}
