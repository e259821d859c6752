package storage

import (
	"errors"
	"io/fs"

	"gojn/storage/smallfile"
)

// Format makes the journal empty and its namespace info (Java Journal.format, JNStorage.format). A missing root is created and
// locked. Without force a current/ that has any entry is refused with InconsistentFSStateException; with force it is replaced, and
// offered to Copies.Keep. edits.sync/ stays. A NameNode formats all nodes at once, so
// earlier promises are void and the journal may vote.
//
// The new state is made beside the old one and then takes its place, so a crash or an error leaves one of the two, and the
// call may be repeated.
func (d *Dir) Format(info StorageInfo, force bool) error { return d.FormatBy(info, force, Origin{}, 0) }

// FormatBy is Format with what the copy's record says: who asks for it, and the journal's last transaction.
func (d *Dir) FormatBy(info StorageInfo, force bool, by Origin, last TxID) error {
	return d.formatAs(formatting{info: info, force: force, mayVote: true, by: by, last: last})
}

// Origin is who replaces a journal.
type Origin struct {
	// User is as the client has named itself; only Kerberos verifies it. Client is its host.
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
	if f.force { // the state that counts is the one to keep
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

// createRoot makes the root, durably, and locks it. A root that exists is synced too: an earlier attempt may have failed there.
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

// format builds the new state in formatted.tmp/, durably, and exchanges it for the old one. Unless Copies.Keep does
// that, it renames current/ to current.tmp/ and then formatted.tmp/ to current/.
// A crash between the renames is completed by completeFormat. Deleting or filling current/ in place could leave VERSION without
// its promises, or a directory that no start accepts. The load that follows syncs the renames before current.tmp/ is deleted.
func (d *Dir) format(f formatting, hasCurrent bool) error {
	if err := d.leaveCurrent(); err != nil {
		return err
	}
	why := OnCall("format")
	if !f.mayVote {
		why = OnProof("it is empty, and the journal is formatted like that of another node")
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

// makeEmpty makes dir an empty journal, durably, VERSION last.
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
	if err := d.fs.Mkdir(dir+"/"+PaxosDirName, 0o777); err != nil {
		return err
	}
	return writeVersion(d.fs, dir, info, d.o.Now())
}

// forgetPrevious writes epochs of 0 and an unknown committed txid if the state before an upgrade is kept beside current/: the
// next Open copies missing files from there (completeEpochs).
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

// completeFormat completes a format that ended between its two renames. It runs before Java's rules, which would bring an older
// state back or refuse the directory. In all other cases formatted.tmp/ is garbage. previous.tmp/ and removed.tmp/ belong to an
// upgrade or rollback, whose recovery also moves current/ to current.tmp/.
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
