package storage

import (
	"errors"
	"io/fs"

	"gojn/storage/smallfile"
)

// Format creates an empty journal for the namespace in info (Java Journal.format, JNStorage.format). A missing root is created and locked.
// Without force, a current/ that has any entry is refused with an InconsistentFSStateException. With force, the old current/ is offered to
// Copies.Keep and replaced. edits.sync/ stays. A NameNode formats all nodes at once, so earlier promises are void and the journal may vote.
//
// The new directory is built beside current/ and then takes its place. So a crash or an error leaves either the old or the new journal, and
// the call may be repeated.
func (d *Dir) Format(info StorageInfo, force bool) error { return d.FormatBy(info, force, Origin{}, 0) }

// FormatBy is like Format, and also tells Copies.Keep who has asked for the format and the old journal's last txid. Both are recorded with
// the copy of the old journal.
func (d *Dir) FormatBy(info StorageInfo, force bool, by Origin, last TxID) error {
	return d.formatAs(formatting{info: info, force: force, mayVote: true, by: by, last: last})
}

// Origin identifies the caller that replaces a journal.
type Origin struct {
	// User is the user name that the client has sent; only Kerberos verifies it. Client is the client's host.
	User   string `json:"user"`
	Client string `json:"client"`
}

type formatting struct {
	info           StorageInfo
	force, mayVote bool
	by             Origin
	last           TxID
}

// FormatLikePeer formats an empty directory with the namespace that another node reports (HDFS-16690). What this node promised
// before is not known then, so no promise is written and the vote is withheld.
func (d *Dir) FormatLikePeer(info StorageInfo) error {
	for _, name := range []string{PreviousName, PreviousTmpName} {
		if there, err := Exists(d.fs, d.Path(name)); err != nil {
			return err
		} else if there {
			return inconsistent(d.root, "%s exists: this node is not new.", name)
		}
	}
	return d.formatAs(formatting{info: info})
}

func (d *Dir) formatAs(f formatting) error {
	if f.info.NamespaceID == 0 {
		return illegalState("can't format with uninitialized namespace info: %s", f.info)
	}
	if err := d.createRoot(); err != nil {
		return err
	}
	if f.force { // in the middle of an upgrade, the journal to keep a copy of is in previous.tmp/
		if _, err := d.AbandonUpgrade(); err != nil {
			return err
		}
	}
	entries, err := d.fs.ReadDir(d.CurrentDir())
	hasCurrent := err == nil
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return invalidDir(d.CurrentDir(), err)
	case !f.force && len(entries) > 0:
		return inconsistent(d.root, "Can't format the storage directory because the current directory is not empty.")
	}
	formatErr := d.format(f, hasCurrent)
	return errors.Join(formatErr, d.load())
}

// createRoot creates the root, durably, and locks it. The entry of an existing root is synced too, because an earlier attempt may have
// failed at that sync.
func (d *Dir) createRoot() error {
	if err := mkdirAllDurable(d.fs, d.root); err != nil {
		return err
	}
	if d.lock != nil {
		return d.reopen()
	}
	lock, err := d.Lock(d.o.LockOwner)
	if err != nil {
		return err
	}
	return d.locked(lock) // another process may have made the directory and formatted it
}

// format builds the new journal in formatted.tmp/, durably, and exchanges it for the old journal. Unless Copies.Keep provides the exchange,
// format renames current/ to current.tmp/ and then formatted.tmp/ to current/. After a crash between the renames, completeFormat does the
// second rename. Emptying or filling current/ in place could leave a VERSION without its promised epoch, or a directory that no start
// accepts. The load that follows syncs the renames before current.tmp/ is deleted.
func (d *Dir) format(f formatting, hasCurrent bool) error {
	if err := d.leaveCurrent(); err != nil {
		return err
	}
	why := OnCall("format")
	if !f.mayVote {
		why = OnProof("the journal is empty, and is being formatted with the namespace of another node")
	}
	if err := d.removeInRoot(why, FormattedTmpName); err != nil {
		return err
	}
	if err := d.removeInRoot(why, CurrentTmpName); err != nil {
		return err
	}
	if err := d.makeEmpty(d.Path(FormattedTmpName), f.info, f.mayVote); err != nil {
		return err
	}
	exchange, err := d.add.Copies.Keep(f.info, f.by, f.last)
	if err != nil {
		return err
	}
	d.statuses.Clear() // the names will belong to other files
	if exchange != nil {
		return exchange()
	}
	if hasCurrent {
		if err := d.renameInRoot(why, CurrentName, CurrentTmpName); err != nil {
			return err
		}
	}
	if err := d.renameInRoot(why.AsRoutine(), FormattedTmpName, CurrentName); err != nil || !f.mayVote {
		return err
	}
	return d.forgetVote()
}

// makeEmpty durably creates dir with the files of an empty journal. It writes VERSION last.
func (d *Dir) makeEmpty(dir string, info StorageInfo, mayVote bool) error {
	if err := MkdirDurable(d.fs, dir); err != nil {
		return err
	}
	if d.o.CurrentPerm != 0 {
		if err := d.fs.Chmod(dir, d.o.CurrentPerm); err != nil {
			return err
		}
	}
	if mayVote {
		if err := smallfile.ReplaceUnsynced(d.fs, dir+"/"+PromisedName, smallfile.FormatLong(0)); err != nil {
			return err
		}
	}
	if err := d.forgetPrevious(dir); err != nil {
		return err
	}
	if err := MkdirDurable(d.fs, dir+"/"+PaxosDirName); err != nil { // MkdirForDrafts explains why this sync cannot wait.
		return err
	}
	return writeVersion(d.fs, dir, info, d.o.Now())
}

// forgetPrevious writes epochs of 0 and an unknown committed txid into dir if previous/ or previous.tmp/ exists. If those files were
// missing, the next Open would copy the old values from previous/ (completeEpochs).
func (d *Dir) forgetPrevious(dir string) error {
	for _, name := range []string{PreviousName, PreviousTmpName} {
		there, err := Exists(d.fs, d.Path(name))
		if err != nil {
			return err
		}
		if there {
			return writeEpochFiles(d.fs, dir, epochFiles{committed: int64(InvalidTxID)})
		}
	}
	return nil
}

// completeFormat completes a format that was interrupted between its two renames; in all other cases formatted.tmp/ is garbage. It runs
// before analyze, whose rules from Java would bring an older state back or refuse the directory. It does nothing if previous.tmp/ or
// removed.tmp/ exists: these belong to an upgrade or a rollback, and undoing an upgrade also renames current/ to current.tmp/.
func (d *Dir) completeFormat() (done bool, err error) {
	for _, look := range []struct {
		name  string
		there bool
	}{
		{FormattedTmpName + "/" + VersionName, true}, {CurrentTmpName, true}, {CurrentName, false},
		{PreviousTmpName, false}, {RemovedTmpName, false},
	} {
		if there, err := Exists(d.fs, d.Path(look.name)); err != nil || there != look.there {
			return false, err
		}
	}
	return true, d.renameInRoot(OnCall("format").AsRoutine(), FormattedTmpName, CurrentName)
}
