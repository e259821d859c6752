package crashtests

import (
	"fmt"
	"slices"
	"syscall"

	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// Some syncs run only after another sync has failed, when the journal is about to rely on data that is visible but may
// not be durable. Power cuts alone never reach those syncs, so this file combines failed syncs with power cuts.

// exploreFailedSyncs fails each sync in the scenario's steps in turn, so that its data is either lost or written
// without the file's new length. It then continues as a NameNode would. It simulates a power cut after each response,
// losing all unsynced changes, and just after a skipped sync, losing all of them or a single one. It returns the number
// of runs and the first violated guarantee.
func exploreFailedSyncs(sc scenario, mu *syncSkipper, same *checkCache) (runs int, err error) {
	for i := range sc.steps {
		for n := 1; ; n++ {
			again, err := failSync(sc, i, n, nil, mu, same, (*world).retryCalls)
			if err == nil && again {
				_, err = failSync(sc, i, n, nil, mu, same, (*world).newWriterCalls)
			}
			if err == nil && again {
				_, err = failSync(sc, i, n, func() bool { return true }, mu, same, (*world).newWriterCalls)
			}
			if err != nil {
				return runs, fmt.Errorf("%s: sync %d of step %d, %s, failed: %w", sc.name, n, i+1, sc.steps[i].name, err)
			}
			if !again {
				break
			}
			runs += 3
		}
	}
	return runs, nil
}

// failSync runs the scenario through step i, fails the nth sync of that step, and then makes the calls returned by
// after. The keep function selects the blocks that are written despite the failure. The failed result is false if the
// step has fewer than n syncs.
func failSync(
	sc scenario, i, n int, keep func() bool, mu *syncSkipper, same *checkCache, after func(*world, step) []func() error,
) (failed bool, err error) {
	mem := memfs.New()
	armed, count := false, 0
	disk := &skipFS{m: mu, quiet: true}
	behind := func() {} // called before each operation
	disk.FS = memfs.Inject(mem, func(op memfs.Op) error {
		if !armed || !slices.Contains([]string{"sync", "syncdata", "syncdir"}, op.Kind) {
			return nil
		}
		if count++; count != n {
			return nil
		}
		failed = true
		disk.quiet = false // Record only the syncs that follow the failure.
		return &memfs.Lost{Err: syscall.EIO, Keep: keep}
	})
	w, err := newWorld(memfs.Inject(disk, func(memfs.Op) error { behind(); return nil }))
	if err != nil {
		return false, err
	}
	defer func() { w.fs.die() }()
	if err := w.run(slices.Concat(sc.setup, sc.steps[:i])); err != nil {
		return false, err
	}
	armed = true
	stepErr := sc.steps[i].do(w)
	armed = false
	if !failed || w.model.violation != nil {
		return failed, w.model.violation
	}
	if err := same.check(w.model, mem.CrashClone(nil)); err != nil {
		return true, fmt.Errorf("%w (the step: %w)", err, stepErr)
	}
	var broken error
	seen := mu.count()
	left := 0
	behind = func() {
		if n := mu.count(); n > seen {
			seen, left = n, maxCutsAfterSkip
		}
		if left > 0 && broken == nil {
			left--
			broken = same.check(w.model, mem.CrashClone(nil))
			for lost := 1; lost <= 3 && broken == nil; lost++ {
				broken = same.check(w.model, mem.CrashReordered(allBut(lost)))
			}
		}
	}
	for _, next := range after(w, sc.steps[i]) {
		_ = next() // The call may be rejected; the model records the response either way.
		if broken == nil {
			broken = same.check(w.model, mem.CrashClone(nil))
		}
		if broken != nil {
			return true, broken
		}
	}
	return true, nil
}

// retryCalls returns the calls of a writer that continues after step s has failed: a heartbeat, then a retry of s.
func (w *world) retryCalls(s step) []func() error {
	return []func() error{
		func() error {
			w.epoch = max(w.epoch, w.highestRequestedEpoch())
			return w.heartbeat()
		},
		func() error { return s.do(w) },
	}
}

// newWriterCalls returns the calls of a new writer: newEpoch, then prepareRecovery for each segment that may be in
// progress.
func (w *world) newWriterCalls(step) (calls []func() error) {
	calls = append(calls, func() error { return w.newEpoch(w.highestRequestedEpoch() + 1) })
	asked := map[storage.TxID]bool{}
	for _, s := range w.model.states {
		for first, seg := range s.segments {
			asked[first] = asked[first] || !seg.final
		}
	}
	for _, first := range sortedTxIDs(asked) {
		if asked[first] {
			calls = append(calls, func() error {
				_, err := w.prepare(first)
				return err
			})
		}
	}
	return calls
}

// highestRequestedEpoch returns the highest epoch that the journal may have promised.
func (w *world) highestRequestedEpoch() (e storage.Epoch) {
	for _, s := range w.model.states {
		e = max(e, s.maxPromised)
	}
	return e
}
