package crashtests

import (
	"fmt"
	"slices"

	"gojn/storage"
)

// A scenario is a fixed sequence of RPCs. Failures are injected only into its steps, because other scenarios cover the
// calls in its setup.
type scenario struct {
	name         string
	setup, steps []step
}

// A step is one action of a scenario, usually an RPC or a restart.
type step struct {
	name string
	do   func(w *world) error
}

func (w *world) run(steps []step) error {
	for i, s := range steps {
		if err := s.do(w); err != nil {
			return fmt.Errorf("step %d, %s: %w", i+1, s.name, err)
		}
	}
	return nil
}

// The following functions return steps. Most are named after the RPC that they make.

func format() step { return step{"format", (*world).format} }

func newEpoch(e storage.Epoch) step {
	return step{fmt.Sprintf("newEpoch %d", e), func(w *world) error { return w.newEpoch(e) }}
}

func start(first storage.TxID) step {
	return step{fmt.Sprintf("startLogSegment %d", first), func(w *world) error { return w.start(first) }}
}

// write sends one batch of transactions whose bodies are size bytes long.
func write(segment, first, last storage.TxID, size int) step {
	return step{fmt.Sprintf("journal %d to %d of %d bytes each", first, last, size), func(w *world) error {
		return w.write(segment, first, last, size)
	}}
}

// setCommitted sets the committed txid that later requests carry. The node need not sync batches up to that txid.
func setCommitted(committed storage.TxID) step {
	return step{fmt.Sprintf("committed is %d", committed), func(w *world) error {
		w.committed = committed
		return nil
	}}
}

func heartbeat() step { return step{"heartbeat", (*world).heartbeat} }

func finalize(first, last storage.TxID) step {
	return step{fmt.Sprintf("finalizeLogSegment %d-%d", first, last), func(w *world) error {
		return w.finalize(first, last)
	}}
}

func prepare(first storage.TxID) step {
	return step{fmt.Sprintf("prepareRecovery %d", first), func(w *world) error {
		_, err := w.prepare(first)
		return err
	}}
}

// accept calls acceptRecovery with a peer's copy whose transaction bodies are size bytes long.
func accept(first, last storage.TxID, inProgress bool, size int) step {
	return step{fmt.Sprintf("acceptRecovery %d-%d", first, last), func(w *world) error {
		return w.accept(first, last, inProgress, size)
	}}
}

func discard(from storage.TxID) step {
	return step{fmt.Sprintf("discardSegments %d", from), func(w *world) error { return w.discard(from) }}
}

func purge(keep storage.TxID) step {
	return step{fmt.Sprintf("purgeLogs %d", keep), func(w *world) error { return w.purge(keep) }}
}

// purgeDeferred calls purgeLogs but defers the removal of the files, which a real node does in the background, until a
// removePurged step.
func purgeDeferred(keep storage.TxID) step {
	return step{fmt.Sprintf("purgeLogs %d, answered", keep), func(w *world) error {
		w.deferTasks = true
		defer func() { w.deferTasks = false }()
		return w.purge(keep)
	}}
}

func removePurged() step { return step{"what was purged is removed", (*world).removePurged} }

func preUpgrade() step      { return step{"doPreUpgrade", (*world).preUpgrade} }
func upgrade() step         { return step{"doUpgrade", (*world).upgrade} }
func finalizeUpgrade() step { return step{"doFinalize", (*world).finalizeUpgrade} }
func rollback() step        { return step{"doRollback", (*world).rollback} }
func restart() step         { return step{"restart", (*world).restart} }
func kill() step            { return step{"kill", (*world).kill} }

// refused returns a step that runs s and expects it to fail.
func refused(s step) step {
	return step{s.name + ", refused", func(w *world) error {
		if err := s.do(w); err == nil {
			return fmt.Errorf("%s was not refused", s.name)
		}
		return nil
	}}
}

func steps(parts ...[]step) []step { return slices.Concat(parts...) }
