package storage

import (
	"errors"

	"gojn/internal/base/javaerr"
)

// CanRollBack reports whether Rollback would restore a state with the layout version target (Java NNUpgradeUtil.canRollBack). Without
// previous/ it returns false, with an error if the current VERSION cannot be read. It reads a VERSION of any layout version, whereas Java
// refuses layout versions newer than its own.
func (d *Dir) CanRollBack(target int32) (bool, error) {
	there, err := Exists(d.fs, d.Path(PreviousName))
	if err != nil {
		return false, err
	}
	if !there {
		dir, err := d.versionDir()
		if err == nil {
			_, err = readVersion(d.fs, d.root, dir)
		}
		return false, err
	}
	info, err := readVersion(d.fs, d.root, d.Path(PreviousName))
	if err != nil {
		return false, err
	}
	if info.LayoutVersion != target {
		return false, javaerr.New(javaerr.IOException, "Cannot rollback to storage version %d using this version of the "+
			"NameNode, which uses storage version %d. Please use the previous version of HDFS to perform the rollback.",
			info.LayoutVersion, target)
	}
	return true, nil
}

// Rollback replaces current/ with previous/ (Java NNUpgradeUtil.doRollBack), and returns false if there is no previous/. If the VERSION of
// previous/ is unreadable or belongs to another namespace, Rollback fails before it changes anything. The promised epoch does not go back:
// it is written into previous/ first. If a step fails, the rollback is completed or undone, at the latest by the next start.
func (d *Dir) Rollback() (bool, error) {
	if err := d.reopen(); err != nil {
		return false, err
	}
	previous := d.Path(PreviousName)
	there, err := Exists(d.fs, previous)
	if err != nil || !there {
		return false, err
	}
	if err := d.checkUpgradeDirs(
		dirRule{RemovedTmpName, false,
			"removed.tmp directory must not exist for rollback.Consider restarting for recovery."},
		dirRule{CurrentName, true, "Current directory must exist for rollback."},
	); err != nil {
		return false, err
	}
	if err := d.checkLocked(); err != nil {
		return false, err
	}
	if err := d.checkRollbackTarget(previous); err != nil {
		return false, err
	}
	if err := d.raisePromise(d.CurrentDir(), previous); err != nil {
		return false, err
	}
	if err := d.leaveCurrent(); err != nil {
		return false, err
	}
	d.statuses.Clear() // the names will belong to other files
	why := OnCall("doRollback")
	rollErr := d.renameInRoot(why, CurrentName, RemovedTmpName)
	if rollErr == nil {
		rollErr = d.renameInRoot(why, PreviousName, CurrentName)
	}
	if rollErr == nil {
		rollErr = d.syncRoot() // the renames must be durable before removed.tmp/ is deleted
	}
	if rollErr == nil {
		rollErr = d.removeInRoot(why, RemovedTmpName)
	}
	err = errors.Join(rollErr, d.load()) // load syncs the root
	return err == nil, err
}

// checkRollbackTarget makes the checks that Java makes after the rollback (JNStorage.refreshStorage).
func (d *Dir) checkRollbackTarget(previous string) error {
	info, err := readVersion(d.fs, d.root, previous)
	switch {
	case err != nil:
		return err
	case d.info.NamespaceID != 0 && info.NamespaceID != 0 && info.NamespaceID != d.info.NamespaceID:
		return inconsistent(d.root, "namespaceID is incompatible with others.")
	case d.info.ClusterID != "" && info.ClusterID != "" && info.ClusterID != d.info.ClusterID:
		return inconsistent(d.root, "cluster Id is incompatible with others.")
	}
	return nil
}

// ReadCTime reads the cTime from VERSION (Java Journal.getJournalCTime). Between PreUpgrade and Upgrade it returns the cTime of
// previous.tmp/, where Java fails and leaves an empty VERSION. The error is a FileNotFoundException if current/ is missing, and an
// InconsistentFSStateException if only VERSION is missing.
func (d *Dir) ReadCTime() (int64, error) {
	dir, err := d.versionDir()
	if err != nil {
		return 0, err
	}
	v, err := openVersion(d.fs, d.root, dir)
	if err != nil {
		return 0, err
	}
	if _, err := v.layoutVersion(); err != nil {
		return 0, err
	}
	return v.number(keyCTime, 64)
}

// versionDir returns the directory that has the valid VERSION: previous.tmp/ between PreUpgrade and Upgrade, and otherwise current/.
func (d *Dir) versionDir() (string, error) {
	for _, name := range []string{CurrentName, PreviousTmpName} {
		there, err := Exists(d.fs, d.Path(name)+"/"+VersionName)
		if err != nil {
			return "", err
		}
		if there {
			return d.Path(name), nil
		}
	}
	return d.CurrentDir(), nil
}
