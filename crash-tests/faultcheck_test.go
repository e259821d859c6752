package crashtests

import (
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"

	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs/memfs"
)

// checkGuarantees checks the guarantees given so far against what readers see, what a new process would find, and what
// a power cut would leave.
func (r *faultRun) checkGuarantees() error {
	if err := r.checkVisibleState(); err != nil {
		return err
	}
	if !r.disk.armed { // The disk may be unreadable while the fault lasts.
		if err := r.checkAgainstDisk(); err != nil {
			return err
		}
	}
	return r.checkPowerCuts()
}

// checkVisibleState compares what readers see with the model.
func (r *faultRun) checkVisibleState() error {
	if s := r.w.j.Snapshot(); !s.Formatted() || s.EpochErr != nil || s.CommittedErr != nil || r.closed() {
		return nil //nolint:nilerr // a question is answered with the reason
	}
	if bad, err := r.checkBadSegments(); bad || err != nil {
		return err
	}
	err := r.w.model.checkJournal(r.w.j)
	if err != nil && r.disk.armed && strings.Contains(err.Error(), r.disk.errno().Error()) {
		return nil // The query needed the failing disk.
	}
	return err
}

// checkBadSegments reports whether the journal has marked any segment as bad. It returns an error if such a segment is
// served to readers, unless the segment is finalized, and thus committed, and is either complete or was corrupted by
// the scenario.
func (r *faultRun) checkBadSegments() (bool, error) {
	s := r.w.j.Snapshot()
	for _, b := range s.Bad {
		if reader, err := r.w.j.OpenSegment(b.First, true); err == nil {
			if scan, err := scanAll(reader); err == nil && !reader.InProgress && (scan.End == reader.Last || r.w.damaged == b.First) {
				continue
			}
			return true, fmt.Errorf("%s is sent to readers, and is %s", b.Name, b.Reason)
		}
	}
	return len(s.Bad) > 0, nil
}

// checkPowerCuts checks the disks left by power cuts that preserve none, all, and a random subset of the unsynced
// changes.
func (r *faultRun) checkPowerCuts() error {
	random := rand.New(rand.NewPCG(faultSeed(r.s.name+r.disk.fault.name, r.n), 1))
	cuts := []struct {
		leaves string
		keep   func() bool
	}{
		{"nothing", nil},
		{"all", func() bool { return true }},
		{"a part", func() bool { return random.IntN(2) == 0 }},
	}
	for _, c := range cuts {
		r.count.Cuts++
		if err := r.cache.check(r.w.model, r.mem.CrashClone(c.keep)); err != nil {
			return fmt.Errorf("a power cut that leaves %s of what was not synced: %w", c.leaves, err)
		}
	}
	return nil
}

// checkAgainstDisk compares the running journal with the files on its disk, and with a journal newly opened on a copy
// of that disk.
func (r *faultRun) checkAgainstDisk() error {
	if err := r.w.removePurged(); err != nil {
		return err
	}
	s := r.w.j.Snapshot()
	if s.Problem != nil || s.EpochErr != nil || s.CommittedErr != nil {
		return nil // The journal itself reports that its state is unknown.
	}
	if s.State == storage.Normal {
		entries, err := r.mem.ReadDir(journalRoot + "/current")
		if err != nil {
			return err
		}
		var onDisk, shown []string
		for _, e := range entries {
			if _, ok := storage.ParseSegmentName(e.Name()); ok {
				onDisk = append(onDisk, e.Name())
			}
		}
		for _, seg := range s.Segments {
			shown = append(shown, seg.Name)
		}
		slices.Sort(shown)
		if !slices.Equal(onDisk, shown) {
			return fmt.Errorf("the journal shows %v, on disk are %v", shown, onDisk)
		}
	}
	disk := r.mem.CrashClone(func() bool { return true })
	other := &world{fs: newProcess(disk), model: newModel(), syncedWrites: r.w.syncedWrites}
	if err := other.open(); err != nil {
		return fmt.Errorf("another process: %w", err)
	}
	d := other.j.Snapshot()
	defer func() { _ = other.j.Close() }()
	switch {
	case s.Formatted() != d.Formatted() || s.Info != d.Info:
		return fmt.Errorf("the journal is %v %v, for another process %v %v", s.State, s.Info, d.State, d.Info)
	case s.Promised > d.Promised || s.Writer > d.Writer:
		return fmt.Errorf("promised %d, written by %d, for another process %d and %d",
			s.Promised, s.Writer, d.Promised, d.Writer)
	case s.CommittedTxID() > d.CommittedTxID() && !r.committedFileFailed(): // Lower is fine: a failed write may have taken effect.
		return fmt.Errorf("committed %d, for another process %d", s.CommittedTxID(), d.CommittedTxID())
	}
	return checkManifestReadable(r.w)
}

// committedFileFailed reports whether an operation on the committed-txid file failed, in which case the value in memory
// may be higher than the value on disk.
func (r *faultRun) committedFileFailed() bool {
	return slices.ContainsFunc(r.disk.failedOps, func(op memfs.Op) bool { return path.Base(op.Path) == "committed-txid" })
}

// checkManifestReadable checks that each segment in the manifest can be read and, unless the scenario corrupted it,
// contains the listed transactions.
func checkManifestReadable(w *world) error {
	j := w.j
	m, err := j.EditLogManifest(0, true)
	if err != nil {
		return nil //nolint:nilerr // an answer with a reason
	}
	for _, log := range m.Logs {
		reader, err := j.OpenSegment(log.First, log.InProgress)
		if err != nil {
			return fmt.Errorf("the manifest promises %s: %w", log, err)
		}
		scan, err := scanAll(reader)
		if err != nil {
			return fmt.Errorf("the manifest promises %s: %w", log, err)
		}
		if log.First != w.damaged && (!scan.HasTxns() || scan.End < log.Last) {
			return fmt.Errorf("the manifest promises %s, the file has %d-%d", log, scan.First, scan.End)
		}
	}
	return nil
}

func scanAll(r *storage.SegmentReader) (editlog.Scan, error) {
	defer func() { _ = r.File.Close() }()
	return editlog.ScanSegment(r.File, r.Visible)
}
