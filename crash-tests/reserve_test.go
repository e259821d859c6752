package crashtests

import (
	"gojn/jnserver/extension/fulldisk"
)

// reserveScenarios returns scenarios in which the journal reserves disk space for one small file. A write that hits a
// full disk releases the reserve, and the next segment or download restores it. The other scenarios run without a
// reserve, since it does not affect the guarantees. Epoch 10 needs new files, because it has one more digit.
func reserveScenarios() []scenario {
	kept := steps([]step{withReserve()}, oneFinal())
	return []scenario{
		{"a reserve is made", steps([]step{withReserve()}, formatted()), []step{start(1), write(1, 1, 3, small), finalize(1, 3)}},
		{"a failover with a reserve", kept, []step{newEpoch(2), prepare(4), accept(4, 6, true, small), finalize(4, 6), start(7),
			write(7, 7, 8, small)}},
		{"a failover with a full disk", kept, []step{diskFull(2), newEpoch(10), prepare(4), accept(4, 6, true, small), finalize(4, 6),
			start(7), write(7, 7, 8, small)}},
		{"a record and a writer's epoch with a full disk", steps(kept, []step{newEpoch(10), prepare(4)}), []step{diskFull(1),
			accept(4, 6, true, small), finalize(4, 6), diskFull(1), start(7), write(7, 7, 7, small)}},
		{"a copy with a reserve", kept, []step{newEpoch(2), prepare(4), accept(4, 9, true, 30), finalize(4, 9)}},
		{"an upgrade with a reserve", steps(kept, []step{finalize(4, 6)}),
			[]step{preUpgrade(), upgrade(), newEpoch(2), start(7), write(7, 7, 7, small)}},
		{"a kill with a reserve", kept, []step{kill(), newEpoch(2), prepare(4), finalize(4, 6), start(7)}},
	}
}

// diskFull returns a step after which the next n attempts to create a small file fail with ENOSPC. The first failure
// releases the reserve's only portion, and a second failure releases the reserve file itself.
func diskFull(n int) step {
	return step{"the disk is full", func(w *world) error {
		w.fs.failingCreates = n
		// Delete the prepared segment and epoch files, which would let the journal proceed without new space.
		w.j.FreeKept()
		w.j.FreeKept()
		return nil
	}}
}

// withReserve restarts the node with a reserve.
func withReserve() step {
	return step{"reserve", func(w *world) error {
		w.reserve = fulldisk.ReserveSize{Promises: 64 << 10}
		return w.restart()
	}}
}
