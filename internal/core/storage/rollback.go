package storage

import (
	"errors"

	"gojn/internal/base/javaerr"
)

// CanRollBack reports whether Rollback would bring back a state of the layout version target (Java NNUpgradeUtil.canRollBack).
// Without previous/ it is false, or the error of reading VERSION. Any layout version is read; Java refuses newer ones than its own.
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

// Rollback replaces current/ by previous/ (Java NNUpgradeUtil.doRollBack); false if there is no previous/. A previous state that
// could not be served is refused before anything is changed. The promised epoch does not go back: it is written into previous/
// first. If a step fails, the next start completes or undoes the rollback.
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
		rollErr = d.syncRoot() // before anything of the old state is removed
	}
	if rollErr == nil {
		rollErr = d.removeInRoot(why, RemovedTmpName)
	}
	err = errors.Join(rollErr, d.load()) // which syncs the root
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

// ReadCTime reads the cTime from VERSION (Java Journal.getJournalCTime); between PreUpgrade and Upgrade, where Java fails and
// leaves an empty VERSION, it is that of the old state. Without the file the error is a FileNotFoundException.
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

// versionDir is the directory whose VERSION counts.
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
