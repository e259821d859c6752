package journal

import (
	"context"
	"errors"

	"gojn/internal/core/storage"
)

// How a call that changes something runs.

// The names of the calls that get special treatment. Packages jnserver and selfwatch compare the name that Running returns with
// string literals, so the values must not change.
const (
	opAccept     = "acceptRecovery"
	opDiscard    = "discardSegments"
	opFinalize   = "finalizeLogSegment"
	opFormat     = "format"
	opHeartbeat  = "heartbeat"
	opJournal    = "journal"
	opNewEpoch   = "newEpoch"
	opPreUpgrade = "doPreUpgrade"
	opStart      = "startLogSegment"
	opSync       = "sync"
)

// withLock runs a NameNode's call that changes something: alone, with its result published before it returns, and with Java's
// suffix on its refusals. waits says for which verification the call waits before it takes the lock, see verify.go.
func (j *Journal) withLock(op string, waits func(*Snapshot) bool, call func() error) error {
	defer j.arrivals.end(j.arrivals.begin())
	if _, err := j.waitWhile(context.Background(), waits); err != nil {
		return err
	}
	// A recovery needs a newest segment that was put back, and must not leave another end of its segment beside it. The other two take
	// segments from a listing.
	if op == opNewEpoch || op == opPreUpgrade || op == opDiscard {
		j.add.Intake.Look()
	}
	j.mu.Lock()
	defer j.unlock()
	err := j.runLocked(op, call)
	if err != nil && !errors.Is(err, ErrClosed) {
		j.emit(RequestRefused{Op: op, Err: err})
	}
	return err
}

// withLockSilent is withLock for what the node does on its own, again and again: there is no event, and no reader waits.
func (j *Journal) withLockSilent(op string, call func() error) error {
	j.mu.Lock()
	defer j.unlock()
	return j.runLocked(op, call)
}

// runLocked runs a call with mu held.
func (j *Journal) runLocked(op string, call func() error) error {
	j.running.begin(op)
	defer j.running.end()
	if j.closed.Load() {
		return ErrClosed
	}
	var err error
	if op != opFormat { // which may be what repairs the directory
		err = j.ensureLoaded()
	}
	if err == nil {
		if j.open == nil { // readers are shown the segments as they are, whichever call comes first after a fault
			_ = j.dir.Settle() // a call that needs the list fails with the reason
		}
		err = named(j.jid, call())
		if errors.Is(err, storage.ErrLostLock) { // the call begins again, after everything was read again
			if err = j.ensureLoaded(); err == nil {
				err = named(j.jid, call())
			}
		}
		if lerr := j.ensureLoaded(); err == nil {
			err = lerr
		}
	}
	j.add.Space.AfterCall(op, op == opStart || op == opFormat, err)
	j.publish()
	return err
}

// ensureLoaded takes the state from a directory that could not be read, or not be served, until now: without its promises
// and its end it must not be written. What a change failed at on its way is tried again first.
func (j *Journal) ensureLoaded() error {
	if j.dir.Problem() != nil || j.dir.Suspicion() != nil {
		j.dir.Reopen()
		j.loaded = false
	}
	if err := j.dir.LostLock(); err != nil {
		j.abortSegment(err.Error())
		return err
	}
	if j.loaded {
		return nil
	}
	if j.dir.State() != storage.Normal {
		j.abortSegment("its directory is not formatted or cannot be read")
		return nil
	}
	return j.reload()
}

// checkUsable refuses calls on an unformatted journal, and on one whose small files cannot be read, with the reason.
func (j *Journal) checkUsable() error {
	if err := j.checkEpochs(); err != nil {
		return err
	}
	return j.committedErr
}

// checkEpochs is checkUsable for a call that does not touch committed-txid.
func (j *Journal) checkEpochs() error {
	if err := j.checkFormatted(); err != nil {
		return err
	}
	if j.epochErr != nil || j.committedErr != nil {
		j.readFence()
	}
	return j.epochErr
}

func (j *Journal) checkFormatted() error {
	s := Snapshot{Root: j.dir.Root(), State: j.dir.State(), Problem: j.dir.Problem()}
	return s.checkFormatted(j.jid)
}

// noticeEmptied forgets a journal whose files an operator has removed. Its old promise would make new nodes take themselves for wiped
// ones. mu is held.
func (j *Journal) noticeEmptied() {
	if j.dir.NoticeEmptied() {
		j.dir.Reopen()
		_ = j.reload() // the next call tries again
		j.publish()
	}
}
