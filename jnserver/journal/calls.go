package journal

import (
	"context"
	"errors"

	"gojn/storage"
)

// This file has the steps that are common to all calls that change a journal.

// The names of the calls that monitoring tells apart, as Running returns them.
const (
	OpAccept    = "acceptRecovery"
	OpFinalize  = "finalizeLogSegment"
	OpHeartbeat = "heartbeat"
	OpJournal   = "journal"
	OpStart     = "startLogSegment"
)

// The names of the other calls that get special treatment.
const (
	opDiscard    = "discardSegments"
	opFormat     = "format"
	opNewEpoch   = "newEpoch"
	opPreUpgrade = "doPreUpgrade"
	opSync       = "sync"
)

// withLock runs a NameNode's call that changes the journal. It holds mu during the call, publishes a new snapshot before it returns, and
// adds Java's suffix to a refusal. It takes mu only once waits is false, that is, once the segment that the call needs is verified (see
// rewrite.go).
func (j *Journal) withLock(op string, waits func(*Snapshot) bool, call func() error) error {
	defer j.arrivals.end(j.arrivals.begin())
	if _, err := j.waitWhile(context.Background(), waits); err != nil {
		return err
	}
	// These calls must know of segment files that an operator has put in. The recovery that follows newEpoch needs the newest segment, and
	// must not finalize it beside a file of the same segment with another last txid. doPreUpgrade and discardSegments list the directory,
	// and would otherwise pick up files that nobody has checked.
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

// withLockSilent is like withLock, but for the node's own work, which is often retried. It waits for no rewrite, emits no
// RequestRefused event, and does not delay AwaitChanges.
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
	if op != opFormat { // a format may be what repairs the directory
		err = j.ensureLoaded()
	}
	if err == nil {
		if j.open == nil { // after a disk fault, any call brings the readers' list of segments up to date
			_ = j.dir.Settle() // a call that needs the list gets the error itself
		}
		err = named(j.jid, call())
		if errors.Is(err, storage.ErrLostLock) { // in_use.lock was lost: reload the state and repeat the call
			if err = j.ensureLoaded(); err == nil {
				err = named(j.jid, call())
			}
		}
		if lerr := j.ensureLoaded(); err == nil {
			err = lerr
		}
	}
	j.add.Space.AfterCall(op, op == OpStart || op == opFormat, err)
	j.publish()
	return err
}

// ensureLoaded loads the journal's state if the directory could not be read or served until now. A journal must not be written while its
// promised epoch and its last txid are unknown. If an earlier change failed halfway, the directory is reopened first.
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
		j.abortSegment("the journal directory is not formatted or cannot be read")
		return nil
	}
	return j.reload()
}

// checkUsable returns an error if the journal is not formatted, or if an epoch file or committed-txid cannot be read.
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

// noticeEmptied resets the journal's state if an operator has removed its files. If the node went on reporting the old promised epoch, the
// other nodes of a new cluster would conclude that they had been wiped. mu is held.
func (j *Journal) noticeEmptied() {
	if j.dir.NoticeEmptied() {
		j.dir.Reopen()
		_ = j.reload() // the next call tries again
		j.publish()
	}
}
