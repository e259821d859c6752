package inspect

import (
	"cmp"
	"slices"
	"time"

	"gojn/jnserver/extension/fulldisk"
	"gojn/jnserver/journal"
	"gojn/storage"
)

// Findings holds the problems that Inspect found. The zero value describes a healthy journal.
type Findings struct {
	// Disk is non-nil if the disk rejects writes for a reason other than lack of space.
	Disk error
	// SmallFiles is non-nil if a metadata file, such as VERSION, was removed, corrupted, or changed while the node was
	// running.
	SmallFiles error
	// Newest describes the newest segment if its file no longer matches the state in memory. Otherwise its Name is
	// empty.
	Newest journal.BadSegment
	// Surplus is the time since which the journal has held more edits than NameNodes retain by default. It is zero if
	// the journal is within that limit.
	Surplus time.Time
	// Tried reports whether a test write was attempted, and Writable whether it succeeded.
	Tried, Writable bool
	// Denied is non-nil if the node lacks the permission to read a finalized segment.
	Denied error
	// MovedAside is the result of storage.View.MovedAside if the journal is not formatted.
	MovedAside string
}

// A Trial controls whether Inspect may write a test file to find out if a disk has recovered from an error.
type Trial struct {
	Allowed bool
	// Refused is the disk error of an earlier call, or nil. It excludes out-of-space errors, which the journal tracks
	// itself.
	Refused error
}

// Inspector inspects one running journal.
type Inspector struct {
	journal     journal.Access
	disk        *Disk
	space       *fulldisk.Watch
	permissions permissionScan
}

// New returns an Inspector for the journal.
func New(j journal.Access, disk *Disk, space *fulldisk.Watch) *Inspector {
	return &Inspector{journal: j, disk: disk, space: space}
}

// Inspect checks for problems that would cause the next write, roll, or recovery to fail, and updates Snapshot.Space.
// It modifies no edits, and causes later calls to be refused only if it finds that the directory has been emptied or
// the node's vote has been withdrawn.
//
// Inspect first probes the disk, which may hang. Once the disk has responded, it calls the answered function, and
// acquires the journal's lock for the remaining checks. Only one inspection may run at a time.
func (in *Inspector) Inspect(trial Trial, answered func()) (f Findings) {
	f.Disk = in.disk.Probe()
	free, freeErr := in.disk.Statfs()
	asOf := in.disk.Now()
	if seg, ok := firstSurplus(in.journal.Published().Segments); ok {
		f.Surplus, _ = in.disk.Modified(seg) // the segment may just have been purged
	}
	if !in.journal.Published().Formatted() {
		f.MovedAside = in.disk.Data().MovedAside()
	}
	answered()
	f.Denied = in.permissions.next(in.disk, in.journal.Published().Segments)
	in.journal.Hold(func() {
		if in.journal.Closed() {
			f = Findings{}
			return
		}
		in.journal.Refresh()
		if in.disk.State() != storage.Normal {
			return
		}
		f.Disk = cmp.Or(f.Disk, in.disk.CheckAccess())
		f.SmallFiles = in.disk.CheckSmallFiles()
		if seg, err := in.journal.CheckNewest(); err != nil {
			f.Newest = journal.BadSegment{First: seg.First, Name: seg.Name, Reason: err.Error(), Trust: journal.Missing}
		}
		if freeErr == nil {
			in.space.RecordFreeSpace(free, asOf)
		}
		failedEarlier := trial.Refused != nil || in.space.HasFailure()
		looksHealthy := f.Disk == nil && f.SmallFiles == nil && in.space.HasRoom()
		if trial.Allowed && failedEarlier && looksHealthy {
			f.Tried = true
			f.Writable = in.disk.TryWrite(trial.Refused) == nil
			if f.Writable {
				in.space.ClearFailure()
			}
		}
		in.space.UpdateProblem()
	})
	return f
}

// These limits estimate the most edits that a NameNode retains by default. It keeps all edits since the older of two
// images, which are up to a million transactions apart, plus a million earlier transactions or 10,000 earlier segments
// (dfs.namenode.num.extra.edits.retained, dfs.namenode.max.extra.edits.segments.retained).
const (
	retainedTxns     = 3_000_000
	retainedSegments = 10_500
)

// PurgeOverdueAfter is how long a journal may hold more edits than NameNodes retain before a purge is considered overdue.
// By default, NameNodes create a checkpoint every hour.
const PurgeOverdueAfter = 48 * time.Hour

// firstSurplus returns the finalized segment, if any, with which the journal reached the limit of what NameNodes
// retain. Transactions are counted from the second segment, because the oldest segment may be retained for only a few
// of its transactions.
func firstSurplus(segs []storage.Segment) (storage.Segment, bool) {
	if len(segs) < 2 {
		return storage.Segment{}, false
	}
	i, _ := slices.BinarySearchFunc(segs, segs[1].First+retainedTxns, func(s storage.Segment, tx storage.TxID) int {
		return cmp.Compare(s.First, tx)
	})
	i = min(i, retainedSegments)
	if i >= len(segs) {
		return storage.Segment{}, false
	}
	return segs[i-1], !segs[i-1].InProgress
}
