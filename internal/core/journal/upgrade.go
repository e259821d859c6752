package journal

import "gojn/internal/core/storage"

// DoPreUpgrade moves current/ to previous.tmp and links the edits into a new one (Java NNUpgradeUtil.doPreUpgrade). The
// journal goes on to count as formatted, as in Java, and the old state counts until DoUpgrade or a new writer comes.
func (j *Journal) DoPreUpgrade() error {
	return j.withLock(opPreUpgrade, verifiesAny, func() error {
		if err := j.dir.PreUpgrade(); err != nil {
			return err
		}
		j.abortSegment("upgrade")
		return nil
	})
}

// abandonUpgrade brings the old state back if only the first half of an upgrade was done, because a writer goes on: what it
// wrote into the half-made directory would be thrown away by the next start, acknowledged or not. An upgrading NameNode
// writes nothing between the halves; but doPreUpgrade names no epoch, and one may come late, from a writer that is gone.
func (j *Journal) abandonUpgrade(reason string) error {
	was, err := j.dir.AbandonUpgrade()
	if was && err == nil {
		j.emit(UpgradeAbandoned{Reason: reason})
	}
	return err
}

// DoUpgrade completes an upgrade (Java Journal.doUpgrade): the new VERSION, previous/, and the epochs and the committed
// txid carried over, durably before the new VERSION counts.
func (j *Journal) DoUpgrade(info storage.StorageInfo) error {
	return j.withLock("doUpgrade", never, func() error {
		err := j.dir.Upgrade(info)
		// The fence stays as it was: an upgrade ends no epoch, and the serial numbers of this one go on.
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
		return j.replacing("rollback", func() error {
			_, err := j.dir.Rollback()
			return err
		})
	})
}

// CanRollBack reports whether there is a previous/ of the wanted layout version to go back to (Java
// NNUpgradeUtil.canRollBack). All nodes must answer the same, so an error is an error and never false. It reads the disk but
// waits for no writer.
func (j *Journal) CanRollBack(target int32) (bool, error) {
	if j.closed.Load() {
		return false, ErrClosed
	}
	can, err := j.dir.CanRollBack(target)
	return can, named(j.jid, err)
}

// CTime is the cTime of current/VERSION, read afresh (Java Journal.getJournalCTime). It needs no formatted journal, reads the
// disk and waits for no writer.
func (j *Journal) CTime() (int64, error) {
	if j.closed.Load() {
		return 0, ErrClosed
	}
	return j.dir.ReadCTime()
}
