package journal

import (
	"errors"
	"fmt"
	"slices"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// Filling gaps from other nodes: what a journal has to do with it. Who asks and fetches, and when, is the business of the
// package syncer; the committed txid, the epochs and everything else that a writer decides are never changed by it.

// ErrNotCommitted is wrapped where a segment is not moved in because it is not known that a quorum has it.
var ErrNotCommitted = errors.New("it is not known to be committed")

// SyncBase is what a look at other nodes' segments is for: the journal as it was when they were asked. After a format or a
// rollback it is of no use, as what they offer may be of another namespace, or of what was rolled back.
type SyncBase struct {
	// Info names the namespace to those who are asked.
	Info       storage.StorageInfo
	generation uint64
}

// SyncBase is to be taken before others are asked. It is a JournalNotFormattedException while the journal is not formatted.
func (j *Journal) SyncBase() (SyncBase, error) {
	s := j.Snapshot()
	return SyncBase{Info: s.Info, generation: s.generation}, s.checkFormatted(j.jid)
}

// PlanSync returns what is missing here of what other nodes offer, from the snapshot. It is a JournalNotFormattedException while
// the journal is not formatted.
func (j *Journal) PlanSync(offers []SyncOffer) (SyncPlan, error) {
	s := j.Snapshot()
	if err := s.checkFormatted(j.jid); err != nil {
		return SyncPlan{}, err
	}
	if j.besideNamesake() {
		offers = nil
	}
	return planSync(s, offers), nil
}

// lookedAtOnce is how many files are looked at under one hold of the journal's lock.
const lookedAtOnce = 500

// DropMissing takes finalized segments out of the log whose files were removed, so that they are fetched again; Java's syncer
// lists the directory in each round. No writer waits for the listing, nor for more than some of the files.
func (j *Journal) DropMissing() error {
	s := j.Snapshot()
	if s.State != storage.Normal || j.closed.Load() {
		return nil
	}
	missing, err := j.dir.Missing(s.Segments)
	if err != nil {
		return err
	}
	var gone []storage.Segment
	for some := range slices.Chunk(missing, lookedAtOnce) {
		err = j.withLockSilent(opSync, func() error {
			dropped, err := j.dir.DropMissing(some)
			j.dropped(dropped)
			gone = append(gone, dropped...)
			return err
		})
		if err != nil {
			break
		}
	}
	if len(gone) > 0 {
		j.mu.Lock()
		defer j.mu.Unlock()
		j.emit(SegmentsVanished{Segments: gone})
	}
	return err
}

// BeginSync begins to fetch a segment; see storage.Dir.BeginSync. base was taken before others were asked who has it; if the
// directory was replaced since, storage.ErrSyncSkipped is the error. EndSync must follow.
func (j *Journal) BeginSync(base SyncBase, r storage.Range) (*storage.SyncDownload, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	var w *storage.SyncDownload
	err := j.runLocked(opSync, func() (err error) {
		if err := j.checkFormatted(); err != nil {
			return err
		}
		if j.dir.Generation() != base.generation {
			return fmt.Errorf("%w: the journal was formatted, upgraded or rolled back meanwhile", storage.ErrSyncSkipped)
		}
		w, err = j.dir.BeginSync(r.First, r.Last)
		return err
	})
	return w, err
}

// EndSync ends a download; see storage.Dir.EndSync.
func (j *Journal) EndSync(w *storage.SyncDownload) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !j.closed.Load() {
		defer j.publish() // it may be disputed
	}
	return j.dir.EndSync(w)
}

// ClearSync removes the directory of the downloads, if there is none (Java JournalNodeSyncer.stopSync).
func (j *Journal) ClearSync() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.closed.Load() {
		return nil
	}
	return j.dir.ClearSync()
}

// PromoteSynced moves verified downloads in, all with one sync (Java Journal.moveTmpSegmentToCurrent, one by one). peersCommitted
// is what the other nodes know to be committed, InvalidTxID if nothing; it counts only for a wiped node that knows nothing itself.
// refused has for each download why it was left out, nil if it is here now, durably: ErrNotCommitted, or storage.ErrSyncSkipped if
// it is not needed any more. err is why none could be moved. No writer waits for the sync.
func (j *Journal) PromoteSynced(downloads []*storage.SyncDownload, peersCommitted storage.TxID) (refused []error, err error) {
	var fit []*storage.SyncDownload
	var places []int
	var promotion *storage.Promotion
	err = j.withLockSilent(opSync, func() error {
		if err := j.checkUsable(); err != nil {
			return err
		}
		committed := j.committedFor(peersCommitted)
		refused, fit, places = make([]error, len(downloads)), nil, nil
		for i, w := range downloads {
			if refused[i] = j.mayPromote(w, committed); refused[i] == nil {
				fit, places = append(fit, w), append(places, i)
			}
		}
		if len(fit) == 0 {
			return nil
		}
		var err error
		if promotion, err = j.dir.BeginPromotion(fit); err != nil {
			return j.promoted(fit, nil, err)
		}
		return nil
	})
	if err == nil && promotion != nil {
		promotion.MakeDurable()
		err = j.withLockSilent(opSync, func() error {
			later, aside, err := j.dir.EndPromotion(promotion)
			j.setAside(aside)
			for n, i := range places {
				if err == nil {
					refused[i] = later[n]
				}
			}
			return j.promoted(fit, later, err)
		})
	}
	if err != nil {
		for _, i := range places {
			refused[i] = err
		}
	}
	return refused, err
}

// committedFor is up to where segments may come in if that is what the other nodes know to be committed.
func (j *Journal) committedFor(peersCommitted storage.TxID) storage.TxID {
	if j.dir.Vote() == (storage.Vote{}) {
		peersCommitted = storage.InvalidTxID
	}
	return knownCommitted(j.fence.committedTxID(), j.fence.overheard, j.committedErr, peersCommitted)
}

// mayPromote is the rule for one segment, once more under the lock.
func (j *Journal) mayPromote(w *storage.SyncDownload, committed storage.TxID) error {
	switch {
	case w.Last > committed:
		return fmt.Errorf("%s: %w: that is known up to txid %s", w.Name, ErrNotCommitted, committed)
	case w.Last < j.keepFrom:
		return fmt.Errorf("%s: %w: what is below txid %d was purged", w.Name, storage.ErrSyncSkipped, j.keepFrom)
	case j.Snapshot().insideInProgress(w.First):
		return fmt.Errorf("%s: %w: segment %d, in progress here, has its first txid", w.Name, storage.ErrSyncSkipped, j.highestIn)
	case j.open != nil && w.Last >= j.open.first:
		return fmt.Errorf("%s: %w: a writer has segment %d open", w.Name, storage.ErrSyncSkipped, j.open.first)
	}
	return nil
}

// promoted records those downloads that are segments here now, also after an error.
func (j *Journal) promoted(downloads []*storage.SyncDownload, refused []error, err error) error {
	for i, w := range downloads {
		if now, _, _ := j.dir.Find(w.First); now != w.Segment || refused != nil && refused[i] != nil {
			continue
		}
		j.fetched(w.First, w.Last)
		if err == nil {
			j.emit(SegmentSynced{First: w.First, Last: w.Last, Bytes: w.Size()})
		}
	}
	if err != nil {
		err = javaerr.New(javaerr.ClassOf(err), "moving segments of other nodes into %s: %w", j.dir.CurrentDir(), err)
	}
	return err
}

// fetched records a finalized segment that has come from another node.
func (j *Journal) fetched(first, last storage.TxID) {
	j.trust.finalized(first, last)
	if last >= j.highest || j.highestIn == first {
		j.setHighest(first, last)
	}
}

// setAside records segments in progress that finalized ones have replaced.
func (j *Journal) setAside(aside []storage.Segment) {
	for _, s := range aside {
		if j.highestIn == s.First { // else the cache has gone on to later segments
			j.edits.DropFrom(s.First) // what it held was decided elsewhere
		}
		j.emit(SegmentSetAside{Name: s.Name, Suffix: storage.SuffixStale})
	}
}
