package crashtests

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"

	"gojn/jnserver/extension/fulldisk"
	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// A faultRun runs one scenario with one injected fault.
type faultRun struct {
	s     scenario
	n     int
	cache *checkCache
	mem   *memfs.Mem
	disk  *faultInjector
	w     *world
	count faultCount
}

func newFaultRun(s scenario, n int, f fault, same *checkCache) *faultRun {
	r := &faultRun{s: s, n: n, cache: same, mem: memfs.New(), disk: &faultInjector{failAt: n, fault: f}}
	// Pages lost in a failed sync may stay in the page cache, be evicted at the next access, or be evicted at random.
	gone := rand.New(rand.NewPCG(seedOf(s.name+f.name), uint64(n)))
	share := gone.IntN(3)
	r.mem.SetEviction(func() bool { return share == 2 || share == 1 && gone.IntN(2) == 0 })
	return r
}

// do runs the scenario and returns an error if the journal misbehaves.
func (r *faultRun) do() (err error) {
	if r.w, err = newWorld(memfs.Inject(r.mem, r.disk.hook)); err != nil {
		return err
	}
	r.w.model.lostPages = true
	defer func() { r.w.fs.die() }()
	if err := r.w.run(r.s.setup); err != nil {
		return fmt.Errorf("setup: %w", err)
	}
	r.disk.armed = true
	for i, st := range r.s.steps {
		before := len(r.disk.failedOps)
		err := st.do(r.w)
		if r.disk.fault.persistsFor == nil && len(r.disk.failedOps) > 0 {
			r.disk.armed = false
		}
		name := fmt.Sprintf("step %d, %s", i+1, st.name)
		hit := len(r.disk.failedOps) > before
		if hit {
			r.count.Ignored++
		}
		switch {
		case err != nil && len(r.disk.failedOps) == 0:
			return fmt.Errorf("%s: %w, without a fault", name, err)
		case err != nil:
			if hit {
				r.count.Ignored--
				r.count.Failed++
			}
			if err := r.checkFailedStep(st, r.s.steps[i+1:], err, r.disk.failedOps[before:]); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			return nil
		case hit:
			// The call succeeded despite the fault, so all of its guarantees must hold.
			if err := r.checkGuarantees(); err != nil {
				return fmt.Errorf("%s, which was answered well: %w", name, err)
			}
		}
	}
	if r.n == 0 {
		return nil
	}
	r.disk.armed = false
	if err := r.reopen(false); err != nil {
		return err
	}
	return r.resume()
}

// checkFailedStep checks the journal after step st has returned an error, then clears the fault and retries the step.
// The hit argument lists the operations that failed during the step.
func (r *faultRun) checkFailedStep(st step, rest []step, answer error, hit []memfs.Op) error {
	if err := r.checkErrorMessage(answer, hit); err != nil {
		return err
	}
	died := st.name == restart().name || st.name == kill().name
	if r.disk.fault.persistsFor != nil { // Clients keep calling while the fault lasts.
		var tries []func() error
		if !died { // After a failed restart there is no process to call.
			tries = append(tries, func() error { return r.w.newEpoch(r.w.epoch + 5) })
		}
		if !strings.HasPrefix(st.name, opAccept) { // A writer never sends acceptRecovery twice in one epoch.
			tries = append([]func() error{func() error { return st.do(r.w) }}, tries...)
		}
		for _, try := range tries {
			before := len(r.disk.failedOps)
			err := try()
			if err == nil || len(r.disk.failedOps) == before {
				continue // The call succeeded, or was rejected for another reason, such as an unformatted journal.
			}
			if err := r.checkErrorMessage(err, r.disk.failedOps[before:]); err != nil {
				return fmt.Errorf("repeated during the fault: %w", err)
			}
		}
		if err := r.checkVisibleState(); err != nil {
			return fmt.Errorf("during the fault: %w", err)
		}
	}
	r.disk.armed = false
	if err := r.reopen(died); err != nil {
		return err
	}
	if r.disk.fault.persistsFor == nil {
		if err := r.checkGuarantees(); err != nil {
			return err
		}
	} else if err := r.checkPowerCuts(); err != nil { // The segment list may be stale until the next call refreshes it.
		return err
	}
	if err := st.do(r.w); err == nil {
		r.count.Repeated++
		for _, next := range rest {
			if err := next.do(r.w); err != nil {
				break // An epoch or segment from during the fault may block this writer, but not the next one.
			}
		}
		if err := r.checkVisibleState(); err != nil {
			return fmt.Errorf("after the call was repeated: %w", err)
		}
	}
	return r.resume()
}

// checkErrorMessage checks that a failed call's error mentions both the injected errno and the affected file.
func (r *faultRun) checkErrorMessage(answer error, hit []memfs.Op) error {
	if len(hit) == 0 {
		return nil // The error results from an earlier failure, such as a lost segment tail.
	}
	if r.w.reserve != (fulldisk.ReserveSize{}) && vfs.NoSpace(answer) && strings.HasSuffix(hit[0].Path, "/gojn.reserve") {
		return nil // The error reports the full disk; the health report explains why the reserve did not help.
	}
	text := answer.Error()
	if strings.Contains(text, "<= last promise") {
		return nil // A retried newEpoch is rejected because the promise was recorded before the fault.
	}
	if strings.Contains(text, "no segment open") {
		return nil // A retried batch finds its segment aborted. The fault hit only a sync deferred by a purge.
	}
	if want := r.disk.errno(); !errors.Is(answer, want) && !strings.Contains(text, want.Error()) {
		return fmt.Errorf("the answer does not name the fault: %w", answer)
	}
	for _, op := range hit {
		if strings.Contains(text, op.Path) || op.To != "" && strings.Contains(text, op.To) {
			return nil
		}
	}
	return fmt.Errorf("the answer does not name the file: %w", answer)
}

// reopen reopens the journal if its directory could not be opened, as jnserver.Node does on the next call. It also
// reopens a journal left closed by a failed restart.
func (r *faultRun) reopen(died bool) error {
	if s := r.w.j.Snapshot(); !died && !r.closed() && (s.State != storage.NonExistent || s.Problem == nil) {
		return nil
	}
	return annotate("the journal opens again", r.w.kill())
}

func (r *faultRun) closed() bool {
	_, err := r.w.j.CTime()
	return err != nil && strings.Contains(err.Error(), "the journal is closed")
}

// resume has a new writer take over and then checks all guarantees again.
func (r *faultRun) resume() error {
	if s := r.w.j.Snapshot(); s.Formatted() && s.EpochErr == nil && s.CommittedErr == nil && len(s.Bad) == 0 {
		if err := r.w.model.narrowToJournal(r.w.j); err != nil {
			return fmt.Errorf("settle: %w", err)
		}
	}
	if err := r.w.takeOverAfterFault(); err != nil {
		return fmt.Errorf("no service after the fault: %w", err)
	}
	if err := r.checkGuarantees(); err != nil {
		return fmt.Errorf("after a new writer took over: %w", err)
	}
	return nil
}
