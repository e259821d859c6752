package journal

import (
	"slices"

	"gojn/internal/core/storage"
)

// LookedAtOnce is how many files are looked at under one hold of the journal's lock.
const LookedAtOnce = 500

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

// find is storage.Dir.Find for a caller that relies on the answer: it looks whether a finalized segment still has its file.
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
	if err == nil { // between the halves of an upgrade nothing is dropped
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
