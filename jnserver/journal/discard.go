package journal

import (
	"cmp"
	"slices"

	"gojn/storage"
)

// DiscardSegments sets aside every segment from start on and takes the committed txid back to start-1, for the rollback of
// a rolling upgrade (Java Journal.discardSegments). It carries no epoch: the caller has stopped all writers.
func (j *Journal) DiscardSegments(start storage.TxID) error {
	return j.withLock(opDiscard, rewritesAny, func() error {
		if err := j.abandonUpgrade("a NameNode is discarding the segments from txid " + start.String()); err != nil {
			return err
		}
		j.edits.Clear() // transactions will be written again
		aside, err := j.dir.Discard(start)
		for _, name := range aside {
			j.emit(SegmentSetAside{Name: name, Suffix: storage.SuffixTrash})
		}
		if j.open != nil && slices.Contains(aside, storage.InProgressName(j.open.first)) {
			j.abortSegment("a NameNode is discarding the segments from txid " + start.String())
		}
		j.forgetRemoved(func(first storage.TxID, _ written) bool { return first >= start })
		j.writtenAgainFrom(start)
		j.endTakeover()
		j.gapAllowed = storage.InvalidTxID
		j.readFence()
		err = cmp.Or(err, j.readDiscarded())
		if j.open != nil || err != nil && len(aside) == 0 {
			return err // the open segment begins below start and stays open, or Discard failed before it renamed a file
		}
		j.setHighest(storage.InvalidTxID, 0)
		if lerr := j.showLast(); err == nil {
			err = lerr
		}
		return err
	})
}

// readDiscarded reads which txids were discarded, so that a snapshot can tell without the disk.
func (j *Journal) readDiscarded() error {
	runs, err := j.dir.ReadDiscarded()
	if err == nil {
		j.discarded = runs
	}
	return err
}
