package inspect

import (
	"cmp"
	"errors"
	"io/fs"
	"slices"
	"time"

	"gojn/jnserver/extension/formatcopy"
	"gojn/jnserver/extension/fulldisk"
	"gojn/jnserver/journal"
	"gojn/storage"
	"gojn/storage/editlog"
)

// maxScanBytes is the size in bytes of the largest in-progress segment that ReadClosed scans to find the last txid.
const maxScanBytes = 64 << 20

// ClosedJournal describes the on-disk state of a journal that the node has not opened.
type ClosedJournal struct {
	// Snapshot shows the journal as formatted only if the directory can be listed and has a valid VERSION file. It
	// never lists bad segments.
	Snapshot journal.Snapshot
	// Gone is set if the directory contains neither a VERSION file nor any segment.
	Gone bool
	// EndKnown is set if the journal's last txid could be determined. That txid is in Snapshot.Highest.
	EndKnown bool
	// Disk, Surplus and MovedAside have the same meaning as in Findings.
	Disk       error
	Surplus    time.Time
	MovedAside string
	Kept       []storage.KeptCopy

	scanned fs.FileInfo // the in-progress file that scan describes
	scan    editlog.Scan
}

// ReadClosed reads the state of a journal without locking or modifying its directory. It blocks if the disk hangs. Pass
// the previous call's result as before, to avoid rescanning an unchanged segment.
func ReadClosed(view storage.View, before ClosedJournal, now time.Time) ClosedJournal {
	fsys := view.FS()
	files, err := view.Contents()
	if err == nil && errors.Is(files.VersionErr, fs.ErrNotExist) && len(files.Segments) == 0 {
		return ClosedJournal{Gone: true, MovedAside: view.MovedAside()}
	}
	if errors.Is(err, storage.ErrInterrupted) { // the original message suggests that a restart would be enough
		err = errors.New(view.Root() +
			" is in the middle of an upgrade, rollback or format, which is completed or undone when a NameNode uses the journal")
	}
	c := ClosedJournal{Snapshot: journal.Snapshot{Root: view.Root(), Problem: cmp.Or(err, files.VersionErr)}}
	s := &c.Snapshot
	if s.Problem != nil {
		return c
	}
	s.State = storage.Normal
	s.Info = files.Info
	s.Segments = files.Segments
	s.Vote.Withheld = files.Withheld
	s.Promised = files.Promised
	s.Writer = files.Writer
	s.EpochErr = cmp.Or(files.PromisedErr, files.WriterErr)
	s.Committed = files.Committed
	s.CommittedKnown = files.Committed > 0
	s.CommittedErr = files.CommittedErr
	s.Highest, c.EndKnown = c.findEnd(view, before)

	space := fulldisk.Reserve{FS: fsys, Path: view.Path(fulldisk.ReserveName), Size: fulldisk.DefaultReserve}
	space.Stat()
	s.Space.Reserve = space.State()
	if free, err := fsys.Statfs(view.Root()); err == nil {
		s.Space.Free = free
		s.Space.AsOf = now
	}
	c.Disk = fsys.Access(view.CurrentDir())
	if seg, ok := firstSurplus(s.Segments); ok {
		if info, err := fsys.Stat(view.SegmentPath(seg.Name)); err == nil {
			c.Surplus = info.ModTime()
		}
	}
	c.Kept, _ = formatcopy.Read(fsys, view.Root()) // list no copies if they cannot be read
	return c
}

// findEnd returns the journal's last txid, if it can be determined. The only file that it reads is the last segment,
// and only if that segment is in progress.
func (c *ClosedJournal) findEnd(view storage.View, before ClosedJournal) (last storage.TxID, known bool) {
	segments := c.Snapshot.Segments
	if n := len(segments); n > 0 && segments[n-1].InProgress {
		open := segments[n-1]
		if !c.scanInProgress(view, open, before) {
			return 0, false
		}
		if c.scan.HasTxns() {
			last = c.scan.End
		}
		segments = segments[:n-1]
	}
	for _, s := range slices.Backward(segments) {
		if s.InProgress && last < s.First {
			return 0, false
		}
		last = max(last, s.Last)
	}
	return last, true
}

// scanInProgress scans an in-progress segment into c.scan, and reports whether the scan covers all of its transactions.
// A scan that stops at damage does not, because more transactions may follow.
func (c *ClosedJournal) scanInProgress(view storage.View, open storage.Segment, before ClosedJournal) bool {
	if before.scanned != nil {
		if same, _ := view.IsFile(open.Name, before.scanned); same {
			c.scanned = before.scanned
			c.scan = before.scan
		}
	}
	if c.scanned == nil {
		f, info, err := view.OpenToRead(view.SegmentPath(open.Name))
		if err != nil {
			return false
		}
		defer f.Close()
		if info.Size() > maxScanBytes {
			return false
		}
		c.scan, err = editlog.ScanSegment(f, info.Size())
		if err != nil {
			return false
		}
		c.scanned = info
	}
	endsCleanly := c.scan.HasTxns() && c.scan.Tail == editlog.TailClean
	return storage.IsEmpty(open, c.scan) || endsCleanly
}
