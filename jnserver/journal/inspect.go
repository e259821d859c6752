package journal

import (
	"cmp"
	"slices"
	"time"

	"gojn/storage"
)

// Findings are what Inspect has found wrong; the zero value is a journal in order.
type Findings struct {
	// Disk is why the disk takes no write although it may have room.
	Disk error
	// SmallFiles is which of them was removed, damaged or changed under this process.
	SmallFiles error
	// Newest is the newest segment if its file is not what this process knows; else its Name is "".
	Newest BadSegment
	// Surplus is since when the journal has had more edits than NameNodes keep; zero if it has not.
	Surplus time.Time
	// Tried: a file was written on trial. Writable: that has worked.
	Tried, Writable bool
}

// Trial is whether Inspect may write a file, to see if a disk that has refused a call takes edits again.
type Trial struct {
	Allowed bool
	// Refused is the error of such a call, unless that was for lack of space, which the journal knows; or nil.
	Refused error
}

// Inspect looks for what would fail the next write, roll or recovery, and brings Snapshot.Space up to date. It changes no edits, and
// refuses no call unless the directory was emptied. It waits for a disk that hangs, and for the call under way; one may run at a time.
// It calls answered between the two.
func (j *Journal) Inspect(trial Trial, answered func()) (f Findings) {
	f.Disk = j.dir.Probe()
	free, freeErr := j.dir.Statfs()
	asOf := j.env.Clock.Now()
	if seg, ok := firstSurplus(j.Snapshot().Segments); ok {
		f.Surplus, _ = j.dir.Modified(seg) // it may have been purged just now
	}
	answered()
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.closed.Load() {
		return Findings{}
	}
	if j.noticeEmptied(); j.dir.State() != storage.Normal {
		return f
	}
	defer j.publish()
	defer j.tellSpace()
	if j.epochErr != nil || j.committedErr != nil {
		j.readFence() // the file may have been repaired
	}
	j.dir.NoticeVote()
	f.Disk, f.SmallFiles = cmp.Or(f.Disk, j.dir.CheckAccess()), j.dir.CheckSmallFiles()
	var w *storage.SegmentWriter
	if j.open != nil {
		w = j.open.w
	}
	if seg, err := j.dir.CheckNewest(w); err != nil {
		f.Newest = BadSegment{First: seg.First, Name: seg.Name, Reason: err.Error(), Trust: Missing}
	}
	if freeErr == nil {
		if !asOf.Before(j.space.AsOf) { // else a call has asked since
			j.space.Free, j.space.AsOf = free, asOf
		}
		j.space.noRoom = j.dir.CheckRoom(j.space.Free)
	}
	refused := trial.Refused != nil || j.full.err != nil || j.dir.Reserve().Err != nil
	if refused && trial.Allowed && cmp.Or(f.Disk, f.SmallFiles, j.space.noRoom) == nil {
		if f.Tried, f.Writable = true, j.dir.TryWrite(trial.Refused) == nil; f.Writable {
			j.full = fullDisk{}
		}
	}
	return f
}

// By default a NameNode keeps the edits since the older of two images, which are up to a million transactions apart, and a million
// transactions or 10,000 segments before that (dfs.namenode.num.extra.edits.retained, max.extra.edits.segments.retained).
const keptTxns, keptSegments = 3_000_000, 10_500

// firstSurplus returns the first finalized segment that is more than NameNodes keep. Most of the oldest one may be needless.
func firstSurplus(segs []storage.Segment) (storage.Segment, bool) {
	if len(segs) < 2 {
		return storage.Segment{}, false
	}
	i, _ := slices.BinarySearchFunc(segs, segs[1].First+keptTxns, func(s storage.Segment, tx storage.TxID) int { return cmp.Compare(s.First, tx) })
	i = min(i, keptSegments)
	if i >= len(segs) {
		return storage.Segment{}, false
	}
	return segs[i-1], !segs[i-1].InProgress
}

// noticeEmptied forgets a journal whose files an operator has removed. Its old promise would make new nodes take themselves for wiped
// ones. mu is held.
func (j *Journal) noticeEmptied() {
	if j.dir.NoticeEmptied() {
		j.dir.Reopen()
		_ = j.reload() // the next call tries again
		j.publish()
	}
}
