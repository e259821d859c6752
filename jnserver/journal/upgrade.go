package journal

import (
	"gojn/storage"
)

// DoPreUpgrade moves current/ to previous.tmp and hard-links the segments into a new current/ (Java NNUpgradeUtil.doPreUpgrade). The
// journal stays formatted, as in Java. The state in previous.tmp remains the valid one until DoUpgrade; see abandonUpgrade.
func (j *Journal) DoPreUpgrade() error {
	return j.withLock(opPreUpgrade, rewritesAny, func() error {
		if err := j.dir.PreUpgrade(); err != nil {
			return err
		}
		j.abortSegment("upgrade")
		return nil
	})
}

// abandonUpgrade undoes a doPreUpgrade that no doUpgrade has followed. It is called before a writer changes the journal, because the next
// restart would discard everything in the incomplete current/, even acknowledged edits. An upgrading NameNode writes nothing between the
// two calls. But doPreUpgrade carries no epoch, so it may arrive late, from a NameNode that is no longer the writer.
func (j *Journal) abandonUpgrade(reason string) error {
	was, err := j.dir.AbandonUpgrade()
	if was && err == nil {
		j.emit(UpgradeAbandoned{Reason: reason})
	}
	return err
}

// DoUpgrade completes an upgrade (Java Journal.doUpgrade). It carries the epochs and the committed txid over into the new current/ and
// makes them durable. Then it writes the new VERSION and renames previous.tmp to previous/.
func (j *Journal) DoUpgrade(info storage.StorageInfo) error {
	return j.withLock("doUpgrade", never, func() error {
		err := j.dir.Upgrade(info)
		if err == nil {
			j.undone = undoneUpgrade{}
		}
		// Unlike reload, readFence keeps the IPC serial number: an upgrade does not end the epoch.
		j.readFence()
		return err
	})
}

// DoFinalize removes previous/ (Java NNUpgradeUtil.doFinalize). It is fine if there is none.
func (j *Journal) DoFinalize() error {
	return j.withLock("doFinalize", never, j.dir.FinalizeUpgrade)
}

// DoRollback brings previous/ back (Java Journal.doRollback). It is fine if there is none.
func (j *Journal) DoRollback() error {
	return j.withLock("doRollback", never, func() error {
		upgrade := undoneUpgrade{cTime: j.dir.Info().CTime, promised: j.fence.promised}
		restored := false
		err := j.replacing("rollback", func() (err error) {
			restored, err = j.dir.Rollback()
			return err
		})
		if restored {
			j.undone = upgrade
		}
		return err
	})
}

// CanRollBack reports whether there is a previous/ with the target layout version (Java NNUpgradeUtil.canRollBack). The NameNode requires
// the same answer from all nodes, so a failure is returned as an error and never as a plain false. CanRollBack reads the disk, but does not
// take the journal's lock.
func (j *Journal) CanRollBack(target int32) (bool, error) {
	if j.closed.Load() {
		return false, ErrClosed
	}
	can, err := j.dir.CanRollBack(target)
	return can, named(j.jid, err)
}

// CTime reads the cTime from current/VERSION on disk (Java Journal.getJournalCTime). It needs no formatted journal, and does not take the
// journal's lock.
func (j *Journal) CTime() (int64, error) {
	if j.closed.Load() {
		return 0, ErrClosed
	}
	return j.dir.ReadCTime()
}
