package storage

import (
	"cmp"
	"errors"
	"io/fs"
	"strings"

	"gojn/internal/base/javaerr"
)

// What a start does before it serves a directory: Java's StorageDirectory.analyzeStorage and doRecover, with the additions of
// formatjournal.go, exchange.go and epochs.go.

// diskState is which state the names below a root stand for (Java Storage.StorageState).
type diskState int

const (
	diskNotFormatted diskState = iota
	diskNormal
	diskCompleteUpgrade
	diskRecoverUpgrade
	diskCompleteRollback
	diskRecoverRollback
	diskCompleteFinalize
)

// rootUsable is the first part of analyzeStorage: a root that is missing, is no directory or cannot be written is NON_EXISTENT
// and is not locked. reason is nil if it is missing.
func (d *Dir) rootUsable() (usable bool, reason error) {
	info, err := d.fs.Stat(d.o.Root)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, err
	case !info.IsDir():
		return false, javaerr.New(javaerr.IOException, "%s is not a directory", d.o.Root)
	}
	if err := d.fs.Access(d.o.Root); err != nil {
		return false, javaerr.New(javaerr.IOException, "Cannot access storage directory %s: %w", d.o.Root, err)
	}
	return true, nil
}

// analyze is the second part of analyzeStorage, under the lock. It changes nothing.
func (d *Dir) analyze() (diskState, error) {
	found, temps := map[string]bool{}, 0
	for _, name := range []string{currentName + "/" + versionName, previousName, previousTmpName, removedTmpName,
		finalizedTmpName, checkpointTmpName} {
		there, err := exists(d.fs, d.path(name))
		if err != nil {
			return 0, err
		}
		found[name] = there
		if there && strings.HasSuffix(name, ".tmp") {
			temps++
		}
	}
	hasCurrent, hasPrevious := found[currentName+"/"+versionName], found[previousName]
	previousTmp, finalizedTmp := found[previousTmpName], found[finalizedTmpName]
	root := d.o.Root
	switch {
	case temps == 0 && hasCurrent:
		return diskNormal, nil
	case temps == 0 && hasPrevious:
		return 0, inconsistent(root, "version file in current directory is missing.")
	case temps == 0:
		return diskNotFormatted, nil
	case temps > 1:
		return 0, inconsistent(root, "too many temporary directories.")
	case found[checkpointTmpName]: // Java moves it over current/, but only a NameNode makes one
		return 0, inconsistent(root, "%s exists, which a JournalNode never makes.", checkpointTmpName)
	case finalizedTmp && hasPrevious:
		return 0, inconsistent(root, "previous and finalized.tmp cannot exist together.")
	case finalizedTmp:
		return diskCompleteFinalize, nil
	case previousTmp && hasPrevious:
		return 0, inconsistent(root, "previous and previous.tmp cannot exist together.")
	case previousTmp && hasCurrent:
		return diskCompleteUpgrade, nil
	case previousTmp:
		return diskRecoverUpgrade, nil
	case hasCurrent == hasPrevious:
		return 0, inconsistent(root,
			"one and only one directory current or previous must be present when removed.tmp exists.")
	case hasCurrent:
		return diskCompleteRollback, nil
	}
	return diskRecoverRollback, nil
}

// load reads the directory from disk: it completes or undoes what a crash or an error interrupted, reads VERSION and lists the
// segments. If it fails the state is NotFormatted and Problem has the reason.
func (d *Dir) load() error {
	d.generation++
	err := d.reload()
	if err != nil {
		d.unload(err)
	}
	d.problem = err
	return err
}

// unload makes the Dir show nothing of the directory, and Problem return the reason.
func (d *Dir) unload(problem error) {
	d.stopPurges()
	d.keeper.set(nil, nil)
	d.arrived, d.refused = nil, refusal{}
	d.setWaiting(nil)
	d.state, d.info, d.vote, d.problem = NotFormatted, StorageInfo{}, Vote{}, problem
	d.publish(nil)
}

// leaveCurrent ends what still uses current/, before another directory takes its place or another process its lock.
func (d *Dir) leaveCurrent() error {
	d.stopPurges()
	return d.committed.Close()
}

// Reopen reads the directory again if a change failed half way, if the lock was lost, or if VERSION was missing; Problem returns
// nil if that worked.
func (d *Dir) Reopen() {
	if d.suspicion != nil && d.lock != nil {
		_ = d.load() // Problem has the error
		return
	}
	_ = d.reopen()
}

// reopen comes before each change of the directories, so that none is built on one that failed half way.
func (d *Dir) reopen() error {
	if d.lostLock != nil {
		return d.relock()
	}
	if d.problem == nil || d.lock == nil {
		return nil
	}
	return d.load()
}

func (d *Dir) reload() error {
	if err := d.leaveCurrent(); err != nil {
		return err
	}
	d.keeper.set(nil, nil)
	d.resetNumbers()
	d.unsettled, d.unsynced, d.paxosUnsynced, d.before, d.suspicion = false, false, false, nil, nil
	d.state, d.info, d.vote = NotFormatted, StorageInfo{}, Vote{}
	d.arrived, d.unlisted, d.vanished, d.disputes, d.refused = nil, nil, nil, nil, refusal{}
	d.setWaiting(nil)

	if err := d.syncVisible(); err != nil {
		return err
	}
	completed, err := d.completeExchange()
	if err == nil && !completed {
		completed, err = d.completeFormat()
	}
	if err != nil {
		return err
	}
	disk, err := d.analyze()
	if err != nil {
		return err
	}
	if disk != diskNormal && disk != diskNotFormatted {
		if err := d.recover(disk); err != nil {
			return err
		}
		completed = true
		if disk, err = d.analyze(); err != nil {
			return err
		}
	}
	if completed { // removeLeftovers deletes what it could be repeated from
		if err := d.syncVisible(); err != nil {
			return err
		}
	}
	d.removeLeftovers()
	if kept, garbage, err := readKept(d.fs, d.o.Root); err == nil { // a journal does not need its copies
		d.keeper.set(kept, garbage)
	}
	switch disk {
	case diskNotFormatted:
		d.publish(nil)
		d.suspicion = cmp.Or(d.lostVersion(), d.emptied)
		return nil
	case diskNormal:
		return d.loadNormal()
	}
	return inconsistent(d.o.Root, "it is still between two states after its recovery.")
}

// lostVersion returns an error if current/ has segments but no VERSION, which no JournalNode leaves behind. The journal still
// answers as one that is not formatted, as in Java.
func (d *Dir) lostVersion() error {
	entries, err := d.fs.ReadDir(d.CurrentDir())
	if err != nil {
		return nil //nolint:nilerr // there is no current/, or the calls that need it return the error
	}
	if segs := segmentsOf(entries); len(segs) > 0 {
		return inconsistent(d.o.Root, "%s has segments, such as %s, but there is no %s.", currentName, segs[len(segs)-1].Name, versionName)
	}
	return nil
}

// syncVisible makes the names in the journal's directories durable. A process that was killed, or whose sync failed, may have
// left renames that a power cut undoes, together with all that is built on them.
func (d *Dir) syncVisible() error {
	for _, dir := range []string{d.o.Root, d.CurrentDir(), d.paxosDir()} { // each within the one before
		info, err := d.fs.Stat(dir)
		if errors.Is(err, fs.ErrNotExist) || err == nil && !info.IsDir() {
			return nil
		}
		if err != nil {
			return err
		}
		if err := d.fs.SyncDir(dir); err != nil {
			return err
		}
	}
	return nil
}

// loadNormal reads a formatted directory.
func (d *Dir) loadNormal() (err error) {
	if d.info, err = readVersion(d.fs, d.o.Root, d.CurrentDir()); err != nil {
		return err
	}
	if err := d.completeEpochs(); err != nil {
		return err
	}
	if d.vote, err = d.loadVote(); err != nil {
		return err
	}
	entries, err := d.readCurrent()
	if err != nil {
		return err
	}
	if err := d.loadRefusal(entries); err != nil {
		return err
	}
	segs := segmentsOf(entries)
	twins := beside(segs, segs)
	d.publish(without(segs, twins))
	d.supersedeFound(twins)
	d.completeAccepts(entries)
	d.state, d.emptied = Normal, nil
	return nil
}

// removeLeftovers deletes directories that were renamed in order to be deleted, and an incomplete format. If it fails the next
// Open tries again.
func (d *Dir) removeLeftovers() {
	for _, name := range []string{formattedTmpName, currentTmpName, finalizedTmp2Name} {
		_ = d.removeInRoot(onCall("format, doPreUpgrade or doFinalize"), name)
	}
}

// recover completes or undoes what was interrupted (StorageDirectory.doRecover). A crash within it leaves the same state or a
// later one. The caller makes it durable.
func (d *Dir) recover(disk diskState) error {
	switch disk {
	case diskCompleteUpgrade:
		return d.renameInRoot(onCall("doUpgrade"), previousTmpName, previousName) // completeEpochs follows
	case diskRecoverUpgrade:
		return d.undoPreUpgrade()
	case diskCompleteRollback:
		return d.removeInRoot(onCall("doRollback"), removedTmpName)
	case diskRecoverRollback:
		return d.renameInRoot(onCall("doRollback"), removedTmpName, currentName)
	case diskCompleteFinalize:
		return d.removeInRoot(onCall("doFinalize"), finalizedTmpName)
	case diskNormal, diskNotFormatted:
	}
	return nil
}

// undoPreUpgrade brings back the state before PreUpgrade, except that a higher promise made since is kept.
func (d *Dir) undoPreUpgrade() error {
	why := onCall("doPreUpgrade, and not doUpgrade")
	there, err := exists(d.fs, d.CurrentDir())
	if err != nil {
		return err
	}
	if there {
		if err := d.raisePromise(d.CurrentDir(), d.path(previousTmpName)); err != nil {
			return err
		}
		if err := d.removeInRoot(why, currentTmpName); err != nil {
			return err
		}
		if err := d.renameInRoot(why, currentName, currentTmpName); err != nil {
			return err
		}
	}
	return d.renameInRoot(why, previousTmpName, currentName)
}

// renameInRoot is durable once the root is synced. Two renames that share a name need no sync in between: the second cannot
// reach the disk without the first.
func (d *Dir) renameInRoot(why reason, from, to string) error {
	return d.alter(why, renaming(d.fs, d.path(from), d.path(to)))
}

func (d *Dir) removeInRoot(why reason, name string) error {
	return d.alter(why, removingAll(d.fs, d.path(name)))
}
