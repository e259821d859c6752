package storage

import (
	"errors"
	"strings"

	"gojn/storage/vfs"
)

// An upgrade (Java NNUpgradeUtil, Journal.doUpgrade) in three calls of the NameNode:
//
//	PreUpgrade       current/ becomes previous.tmp/; a new current/ gets hard links to the segments
//	Upgrade          current/ gets its epochs and VERSION; previous.tmp/ becomes previous/
//	FinalizeUpgrade  previous/ is deleted, or Rollback puts it back
//
// Each step is durable before the next; startup.go completes or undoes a step that a crash interrupts. If this Dir does not hold the lock,
// a step changes nothing, but still makes Java's checks of the directories first, so that it fails with Java's error.

// PreUpgrade is Java's NNUpgradeUtil.doPreUpgrade: the new current/ has hard links to all files whose names start with "edits", and nothing
// else. Until Upgrade, the valid state is the old state in previous.tmp/; see AbandonUpgrade. If a step fails, the old state is restored.
func (d *Dir) PreUpgrade() error {
	if err := d.checkUpgradeDirs(
		dirRule{CurrentName, true, "Current directory must exist for preupgrade."},
		dirRule{PreviousName, false, "Previous directory must not exist for preupgrade."},
		dirRule{PreviousTmpName, false,
			"Previous.tmp directory must not exist for preupgrade.Consider restarting for recovery."},
	); err != nil {
		return err
	}
	if err := d.checkLocked(); err != nil {
		return err
	}
	// Remove the finalized.tmp/ of a failed FinalizeUpgrade first: a start refuses a root that has it beside previous/ or previous.tmp/.
	left, err := Exists(d.fs, d.Path(finalizedTmpName))
	if left {
		err = d.FinalizeUpgrade()
	}
	if err != nil {
		return err
	}
	if err := errors.Join(d.settle(), d.add.Room.BeforeEdits()); err != nil {
		return err
	}
	before, err := readEpochFiles(d.fs, d.CurrentDir())
	if err != nil {
		return err // nothing has been renamed yet
	}
	if err := d.leaveCurrent(); err != nil {
		return err
	}
	if err := d.preUpgrade(); err != nil {
		return errors.Join(err, d.load()) // load undoes the partial change
	}
	d.before = &before
	return nil
}

// preUpgrade renames current/ and links the edits files into a new current/. It syncs only the root: the links need not be durable until
// Upgrade, which syncs them.
func (d *Dir) preUpgrade() error {
	tmp := d.Path(PreviousTmpName)
	if err := d.renameInRoot(OnCall("doPreUpgrade"), CurrentName, PreviousTmpName); err != nil {
		return err
	}
	if err := mkdirLike(d.fs, d.CurrentDir(), tmp); err != nil {
		return err
	}
	entries, err := d.fs.ReadDir(tmp)
	if err != nil {
		return invalidDir(tmp, err)
	}
	for _, e := range entries {
		if e.Type().IsRegular() && strings.HasPrefix(e.Name(), "edits") {
			for again := true; again; again = vfs.NoSpace(err) && d.add.Room.Spare() {
				err = d.fs.Link(tmp+"/"+e.Name(), d.CurrentDir()+"/"+e.Name())
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// AbandonUpgrade restores the old state if PreUpgrade was done and Upgrade was not, and reports whether that was the case. SetPromisedEpoch
// and SetWriterEpoch call it, because the next Open would delete acknowledged edits in a current/ without VERSION, as Java's
// RECOVER_UPGRADE does. The doUpgrade of the NameNode that began the upgrade then fails.
func (d *Dir) AbandonUpgrade() (bool, error) {
	if d.before == nil {
		return false, nil
	}
	if err := d.keepLock(); err != nil {
		return false, err
	}
	return true, d.load()
}

// Upgrade completes what PreUpgrade began: current/ gets the layout version and cTime of info; namespace and cluster ids stay.
// Java's Journal.doUpgrade writes VERSION first, then checks, and copies the epochs last; here the checks come first and VERSION
// last, so that a crash never loses a promise. After an error Info shows whether the upgrade was completed; if not, the call may
// be repeated.
func (d *Dir) Upgrade(info StorageInfo) error {
	if err := d.checkUpgradeDirs(
		dirRule{PreviousName, false, "previous directory must not exist for upgrade."},
		dirRule{PreviousTmpName, true, "previous.tmp directory must exist for upgrade."},
	); err != nil {
		return err
	}
	if err := d.checkLocked(); err != nil {
		return err
	}
	upgraded, err := readVersion(d.fs, d.root, d.Path(PreviousTmpName))
	if err != nil {
		return err
	}
	upgraded.LayoutVersion, upgraded.CTime = info.LayoutVersion, info.CTime
	if err := d.withhold(); err != nil {
		return err
	}
	if err := d.carryEpochs(d.Path(PreviousTmpName)); err != nil {
		return err
	}
	if err := d.makePaxosDir(); err != nil { // this also syncs all names in current/
		return err
	}
	if err := writeVersion(d.fs, d.CurrentDir(), upgraded, d.o.Now()); err != nil {
		_ = d.fs.Remove(d.CurrentDir() + "/" + VersionName) // a VERSION would mean that the upgrade was completed
		return err
	}
	return errors.Join(d.renameInRoot(OnCall("doUpgrade"), PreviousTmpName, PreviousName), d.load()) // load syncs the root
}

// carryEpochs copies the epochs and the committed txid from the directory from into current/. As in Java, a missing epoch is written as 0,
// and a missing committed txid as unknown. If a higher committed txid has arrived since PreUpgrade, it is kept.
func (d *Dir) carryEpochs(from string) error {
	epochs, err := readEpochFiles(d.fs, from)
	if err != nil {
		return err
	}
	newer, err := d.committed.Get()
	if err != nil {
		return err
	}
	if err := d.committed.Close(); err != nil {
		return err
	}
	epochs.committed = max(epochs.committed, newer)
	return writeEpochFiles(d.fs, d.CurrentDir(), epochs)
}

// FinalizeUpgrade renames previous/ to finalized.tmp/ and deletes it (Java NNUpgradeUtil.doFinalize). Without previous/ it
// completes an earlier call that failed.
func (d *Dir) FinalizeUpgrade() error {
	if err := d.reopen(); err != nil {
		return err
	}
	there, err := Exists(d.fs, d.Path(PreviousName))
	if err != nil {
		return err
	}
	if there {
		if err := d.checkUpgradeDirs(dirRule{CurrentName, true, "Current directory must exist."}); err != nil {
			return err
		}
		if err := d.checkLocked(); err != nil {
			return err
		}
		if err := d.renameInRoot(OnCall("doFinalize"), PreviousName, finalizedTmpName); err != nil {
			return err
		}
	}
	if there, err = Exists(d.fs, d.Path(finalizedTmpName)); err != nil || !there && d.lock == nil {
		return err
	}
	if err := d.checkLocked(); err != nil {
		return err
	}
	if err := d.syncRoot(); err != nil || !there { // sync in any case: an earlier call may have failed at this sync
		return err
	}
	return d.removeInRoot(OnCall("doFinalize"), finalizedTmpName)
}

// dirRule requires that a directory below the root exists, or that it does not.
type dirRule struct {
	name    string
	exists  bool
	message string // Java's message if the rule is broken
}

func (d *Dir) checkUpgradeDirs(rules ...dirRule) error {
	if err := d.reopen(); err != nil {
		return err
	}
	for _, r := range rules {
		there, err := Exists(d.fs, d.Path(r.name))
		if err != nil {
			return err
		}
		if there != r.exists {
			return illegalState("%s", r.message)
		}
	}
	return nil
}
