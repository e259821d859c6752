package journal

import (
	"slices"

	"gojn/storage"
)

// LookedAtOnce is the largest number of files that are checked without releasing the journal's lock.
const LookedAtOnce = 500

// DropMissing forgets the finalized segments whose files were removed, so that the syncer fetches them again; Java's syncer lists the
// directory in each round. The listing runs without the journal's lock, and the lock is then held for LookedAtOnce files at a time, so that
// the writer does not wait long.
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
	for some := range slices.Chunk(missing, LookedAtOnce) {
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

// find is like storage.Dir.Find, but also checks that the file of a finalized segment still exists.
func (j *Journal) find(first storage.TxID) (storage.Segment, bool, error) {
	seg, ok, err := j.dir.Find(first)
	if err != nil || !ok || seg.InProgress {
		return seg, ok, err
	}
	gone, err := j.dir.DropMissing([]storage.Segment{seg})
	if len(gone) > 0 {
		j.dropped(gone)
		j.emit(SegmentsVanished{Segments: gone})
		return storage.Segment{}, false, err
	}
	if err == nil { // the file may still be gone: DropMissing drops nothing between doPreUpgrade and doUpgrade
		err = j.dir.Present(seg)
	}
	return seg, err == nil, err
}

// dropped records finalized segments whose files were removed.
func (j *Journal) dropped(gone []storage.Segment) {
	for _, s := range gone {
		if j.highestIn == s.First {
			j.setHighest(storage.InvalidTxID, j.highest)
		}
	}
}
