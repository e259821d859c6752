package crashtests

import (
	"gojn/storage"
	"gojn/storage/smallfile"
)

// epochScenarios returns the scenarios for the two ways in which an epoch is written: in place, and as a new file.
func epochScenarios() []scenario {
	begun := steps(formatted(), []step{start(1), write(1, 1, 1, small)})
	return []scenario{
		{"epochs of two digits", steps(begun, []step{newEpoch(19), start(1)}), []step{newEpoch(20), start(1), write(1, 1, 1, small)}},
		{"a promise that gains a digit", begun, []step{newEpoch(10), newEpoch(11)}},
		{"a request raises the promise by a digit", begun, []step{useEpoch(10), heartbeat()}},
		{"a writer's epoch that gains a digit", steps(begun, []step{newEpoch(10)}), []step{start(1)}},
		{"a kill before the sync of a promise", steps(formatted(), []step{unsyncedEpoch(storage.PromisedName, opHeartbeat, 2)}),
			[]step{kill(), heartbeat()}},
		{"a kill before the sync of a writer's epoch",
			steps(formatted(), []step{start(1), discard(1), newEpoch(2), unsyncedEpoch(storage.WriterName, opStart, 2)}),
			[]step{kill(), start(1)}},
	}
}

// unsyncedEpoch returns a step in which the call op has overwritten the named file with epoch e, and is about to sync it. The
// next step must be a kill.
func unsyncedEpoch(name, op string, e storage.Epoch) step {
	return step{name + " is written", func(w *world) error {
		w.epoch = e
		w.model.recordRequest(call{op: op, epoch: e, first: 1})
		w.model.recordResponse(errDead)
		return w.writeUnsynced(name, smallfile.FormatLong(int64(e)))
	}}
}
