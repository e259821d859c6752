package storage

import (
	"cmp"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"gojn/internal/base/javaerr"
	"gojn/internal/fault"
)

// This file has the steps that a start takes before it serves a directory: Java's StorageDirectory.analyzeStorage and doRecover, the
// completion of an interrupted format (format.go), and the copying of epochs that an interrupted upgrade has left out (epochs.go).

// diskState is the state of a journal as the directory entries in its root show it (Java Storage.StorageState).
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

// rootUsable is the first part of analyzeStorage: a root that is missing, is not a directory or cannot be written is NON_EXISTENT and is
// not locked. reason is nil if the root is merely missing.
func (d *Dir) rootUsable() (usable bool, reason error) {
	info, err := d.fs.Stat(d.root)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, err
	case !info.IsDir():
		return false, javaerr.New(javaerr.IOException, "%s is not a directory", d.root)
	}
	if err := d.fs.Access(d.root); err != nil {
		return false, javaerr.New(javaerr.IOException, "Cannot access storage directory %s: %w", d.root, err)
	}
	return true, nil
}

// analyze is the second part of analyzeStorage, under the lock. It changes nothing.
func (v View) analyze() (diskState, error) {
	found, temps := map[string]bool{}, 0
	for _, name := range []string{CurrentName + "/" + VersionName, PreviousName, PreviousTmpName, RemovedTmpName,
		finalizedTmpName, checkpointTmpName} {
		there, err := Exists(v.fs, v.Path(name))
		if err != nil {
			return 0, err
		}
		found[name] = there
		if there && strings.HasSuffix(name, ".tmp") {
			temps++
		}
	}
	hasCurrent, hasPrevious := found[CurrentName+"/"+VersionName], found[PreviousName]
	previousTmp, finalizedTmp := found[PreviousTmpName], found[finalizedTmpName]
	root := v.root
	switch {
	case temps == 0 && hasCurrent:
		return diskNormal, nil
	case temps == 0 && hasPrevious:
		return 0, inconsistent(root, "version file in current directory is missing.")
	case temps == 0:
		return diskNotFormatted, nil
	case temps > 1:
		return 0, inconsistent(root, "too many temporary directories.")
	case found[checkpointTmpName]: // Java renames this directory to current/, but only a NameNode creates it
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

// CurrentAfterStart returns the path of the directory that a start would serve as current/, once it has completed or undone an
// interrupted upgrade or rollback. It returns "" if the journal is not formatted.
func (v View) CurrentAfterStart() (string, error) {
	switch state, err := v.analyze(); {
	case err != nil || state == diskNotFormatted:
		return "", err
	case state == diskRecoverUpgrade:
		return v.Path(PreviousTmpName), nil
	case state == diskRecoverRollback:
		return v.Path(RemovedTmpName), nil
	}
	return v.CurrentDir(), nil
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

// unload makes the Dir appear unformatted and without segments. Problem then returns the given error.
func (d *Dir) unload(problem error) {
	d.stopPurges()
	d.stopRewrite()
	d.add.Copies.Unload()
	d.add.PutIn.Unload()
	d.arrived = nil
	d.state, d.info, d.vote, d.problem = NotFormatted, StorageInfo{}, Vote{}, problem
	d.publish(nil)
}

// leaveCurrent stops the purges and the Rewrite under way, and closes committed-txid. It is called before current/ is replaced or read
// again, and before the lock is released.
func (d *Dir) leaveCurrent() error {
	d.stopPurges()
	d.stopRewrite()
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

// reopen reads the directory again if the lock was lost or a change has failed half way. It is called before a format, an upgrade step or a
// rollback, so that they never build on a half-finished change.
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
	d.add.Copies.Unload()
	d.add.PutIn.Unload()
	d.resetNumbers()
	d.forgetUnindexed()
	d.unsettled, d.unsynced, d.paxosUnsynced, d.before, d.suspicion = false, false, false, nil, nil
	d.droppedBelow = 0
	d.state, d.info, d.vote = NotFormatted, StorageInfo{}, Vote{}
	d.arrived, d.unlisted, d.vanished, d.disputes = nil, nil, nil, nil

	if err := d.SyncVisible(); err != nil {
		return err
	}
	completed, err := d.add.Copies.Complete()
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
	if completed { // sync first: removeLeftovers deletes the directories that are needed to repeat the completion
		if err := d.SyncVisible(); err != nil {
			return err
		}
	}
	d.removeLeftovers()
	d.add.Copies.Load()
	switch disk {
	case diskNotFormatted:
		d.publish(nil)
		d.suspicion = cmp.Or(d.lostVersion(), d.emptied)
		return nil
	case diskNormal:
		return d.loadNormal()
	}
	return inconsistent(d.root, "it is still between two states after its recovery.")
}

// lostVersion returns an error if current/ has segments but no VERSION, which no JournalNode leaves behind. The journal still
// answers as one that is not formatted, as in Java.
func (v View) lostVersion() error {
	entries, err := v.fs.ReadDir(v.CurrentDir())
	if err != nil {
		return nil //nolint:nilerr // there is no current/, or the calls that need it return the error
	}
	if segs := segmentsOf(entries); len(segs) > 0 {
		return inconsistent(v.root, "%s has segments, such as %s, but there is no %s.", CurrentName, segs[len(segs)-1].Name, VersionName)
	}
	return nil
}

// SyncVisible makes the entries of the root, current/ and paxos/ durable. A process that was killed, or whose sync failed, may have left
// unsynced renames. A power cut would undo those renames, and all later changes that depend on them.
func (f Files) SyncVisible() error {
	for _, dir := range []string{f.root, f.CurrentDir(), f.paxosDir()} { // nested, so the loop ends at the first missing directory
		info, err := f.fs.Stat(dir)
		if errors.Is(err, fs.ErrNotExist) || err == nil && !info.IsDir() {
			return nil
		}
		if err != nil {
			return err
		}
		if err := f.fs.SyncDir(dir); err != nil {
			return err
		}
	}
	return nil
}

// loadNormal reads a formatted directory.
func (d *Dir) loadNormal() (err error) {
	if d.info, err = d.ReadVersion(); err != nil {
		return err
	}
	if err := d.completeEpochs(); err != nil {
		return err
	}
	d.promised.rewrite()
	d.writer.rewrite()
	if d.vote, err = d.loadVote(); err != nil {
		return err
	}
	entries, err := d.readCurrent()
	if err != nil {
		return err
	}
	if err := d.add.PutIn.Load(entries); err != nil {
		return err
	}
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == rewriteCopyName }) {
		_ = d.RemoveIfThere(d.SegmentPath(rewriteCopyName)) // if this fails, the next Rewrite removes the file
	}
	segs := segmentsOf(entries)
	twins := beside(segs, segs)
	d.publish(Without(segs, twins))
	d.supersedeFound(twins)
	d.completeAccepts(entries)
	d.state, d.emptied = Normal, nil
	return nil
}

// removeLeftovers deletes directories that were renamed in order to be deleted, and an incomplete format. If it fails the next
// Open tries again.
func (d *Dir) removeLeftovers() {
	for _, name := range []string{FormattedTmpName, CurrentTmpName, finalizedTmp2Name} {
		_ = d.removeInRoot(OnCall("format, doPreUpgrade or doFinalize"), name)
	}
}

// recover completes or undoes an interrupted upgrade, rollback or finalize (StorageDirectory.doRecover). A crash during recover leaves the
// same diskState or a later one. The caller syncs the changes.
func (d *Dir) recover(disk diskState) error {
	switch disk {
	case diskCompleteUpgrade:
		return d.renameInRoot(OnCall("doUpgrade"), PreviousTmpName, PreviousName) // completeEpochs follows
	case diskRecoverUpgrade:
		return d.undoPreUpgrade()
	case diskCompleteRollback:
		return d.removeInRoot(OnCall("doRollback"), RemovedTmpName)
	case diskRecoverRollback:
		return d.renameInRoot(OnCall("doRollback"), RemovedTmpName, CurrentName)
	case diskCompleteFinalize:
		return d.removeInRoot(OnCall("doFinalize"), finalizedTmpName)
	case diskNormal, diskNotFormatted:
	}
	return nil
}

// undoPreUpgrade brings back the state before PreUpgrade, except that a higher promise made since is kept.
func (d *Dir) undoPreUpgrade() error {
	why := OnCall("doPreUpgrade but has not completed the upgrade")
	there, err := Exists(d.fs, d.CurrentDir())
	if err != nil {
		return err
	}
	if there {
		if err := d.raisePromise(d.CurrentDir(), d.Path(PreviousTmpName)); err != nil {
			return err
		}
		if err := d.removeInRoot(why, CurrentTmpName); err != nil {
			return err
		}
		if err := d.renameInRoot(why, CurrentName, CurrentTmpName); err != nil {
			return err
		}
	}
	return d.renameInRoot(why, PreviousTmpName, CurrentName)
}

// renameInRoot renames an entry of the root. The rename is durable once the root is synced. Two renames that share a name need no sync in
// between: the second cannot reach the disk without the first.
func (d *Dir) renameInRoot(why Reason, from, to string) error {
	return d.alter(why, renaming(d.fs, d.Path(from), d.Path(to)))
}

func (d *Dir) removeInRoot(why Reason, name string) error {
	return d.alter(why, removingAll(d.fs, d.Path(name)))
}

// NoticeEmptied reports whether an operator has emptied the directory of a formatted journal, or has put VERSION back into a directory that
// was emptied. The caller then calls Reopen, which reads the directory as a start would. Until the journal is restored or formatted,
// Suspicion reports that the directory was emptied.
func (d *Dir) NoticeEmptied() bool {
	if d.state == NotFormatted && d.emptied != nil {
		back, _ := Exists(d.data, d.SegmentPath(VersionName)) // after an error, the next call tries again
		return back
	}
	if !d.steady() {
		return false
	}
	for _, name := range []string{VersionName, PromisedName} {
		if there, err := Exists(d.data, d.SegmentPath(name)); there || err != nil {
			return false
		}
	}
	d.emptied = fault.Emptied.Errorf("%s is gone: the directory was emptied while the node runs", d.SegmentPath(VersionName))
	if d.keepLock() == nil || d.state == Normal { // otherwise keepLock has already unloaded the Dir
		d.unload(d.emptied)
	}
	return true
}
