package storage_test

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// purgeable returns a disk with every kind of file that FileJournalManager.purgeLogsOlderThan handles. Segments 1-3, 4-6 and 7-9 are
// finalized, and 2, 10, 30 and 40 are in progress. Java renames the last of these to .stale, but gojn keeps it.
func purgeable(t *testing.T) *st.Disk {
	d := st.Formatted(t).Remove(st.InProgress(7)).Put(st.Finalized(7, 9), st.SegmentFile(7, 9)).Put(st.InProgress(10), st.SegmentFile(10, 10))
	for _, first := range []storage.TxID{2, 5, 20} {
		base := st.InProgress(first)
		d.Put(base+".empty", "").Put(base+".trash", "").Put(base+".stale", "").Put(base+".corrupt", "").Put(base+".epoch=7", "")
	}
	d.Put(st.InProgress(2), st.SegmentFile(2, 2)).Put(st.InProgress(30), st.SegmentFile(30, 31)).Put(st.InProgress(40), st.SegmentFile(40, 41))
	d.Put(st.InProgress(2)+".odd ", "").Put(st.Finalized(1, 2)+".trash", "").Put("current/edits_5", "").Put("current/other", "")
	for _, name := range []string{"1", "4", "4.tmp", "10", "007", "x", "-3"} {
		d.Put("current/paxos/"+name, "")
	}
	return d.Mkdir("current/" + storage.FinalizedName(2, 3))
}

// TestPurgeRules: a purge removes and renames the files that FileJournalManager.purgeLogsOlderThan of 3.x does, except that the last
// segment in progress is kept.
func TestPurgeRules(t *testing.T) {
	aside := func(first storage.TxID) []string {
		base := storage.InProgressName(first)
		return []string{base + ".corrupt", base + ".empty", base + ".epoch=7", base + ".stale", base + ".trash"}
	}
	last := storage.InProgressName(40)
	stale30, stale10, stale2 := storage.InProgressName(30), storage.InProgressName(10), storage.InProgressName(2)
	tests := []struct {
		name      string
		min, open storage.TxID
		deleted   []string
		stale     []string
	}{
		{"min 0 only marks segments stale", 0, 10, nil, []string{stale2, stale30}},
		{"negative min deletes nothing", -1, 30, nil, []string{stale2, stale10}},
		{"no segment opened since the restart", 1, storage.InvalidTxID, nil, []string{stale2, stale10, stale30}},
		{"the segment that contains min stays", 3, 10, slices.Concat([]string{"paxos/1", stale2}, aside(2)), []string{stale30}},
		{"min is a first txid", 4, 10,
			slices.Concat([]string{"paxos/1", storage.FinalizedName(1, 3), stale2}, aside(2)), []string{stale30}},
		{"the open segment is never purged", 100, 10,
			slices.Concat([]string{"paxos/1", "paxos/4", "paxos/4.tmp", "paxos/10", "paxos/007", storage.FinalizedName(1, 3),
				storage.FinalizedName(4, 6), storage.FinalizedName(7, 9), stale2, stale30, last}, aside(2), aside(5), aside(20)), nil},
		{"all", 100, 99,
			slices.Concat([]string{"paxos/1", "paxos/4", "paxos/4.tmp", "paxos/10", "paxos/007", storage.FinalizedName(1, 3),
				storage.FinalizedName(4, 6), storage.FinalizedName(7, 9), stale2, stale10, stale30, last}, aside(2), aside(5), aside(20)), nil},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			mem := purgeable(t).DurableCopy()
			want := st.Tree(t, mem, st.CurrentDir)
			for _, name := range tt.deleted {
				delete(want, name)
			}
			for _, name := range tt.stale {
				want[name+".stale"] = want[name]
				delete(want, name)
			}
			d := st.MustOpen(t, mem)
			r, err := d.Purge(tt.min, tt.open)
			st.Must(t, err)
			st.WantSet(t, "deleted", r.Deleted, tt.deleted)
			st.WantSet(t, "stale", r.Stale, tt.stale)
			got := st.Tree(t, mem, st.CurrentDir)
			for name := range want {
				if _, ok := got[name]; !ok {
					t.Errorf("%s is gone", name)
				}
			}
			for name := range got {
				if _, ok := want[name]; !ok {
					t.Errorf("%s is still there", name)
				}
			}
			// The index matches a fresh listing of the directory after a power cut.
			if again := st.MustOpen(t, mem.CrashClone(nil)); !slices.Equal(st.SegmentNames(d), st.SegmentNames(again)) {
				t.Errorf("index %v, disk %v", st.SegmentNames(d), st.SegmentNames(again))
			}
		})
	}
}

// TestPurgeContinuesAfterAFailure: a purge reports the files that it cannot remove and continues, as in Java.
func TestPurgeContinuesAfterAFailure(t *testing.T) {
	mem := purgeable(t).DurableCopy()
	bad := []string{storage.FinalizedName(4, 6), storage.InProgressName(30), "4"}
	armed := false
	d := st.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
		if armed && (op.Kind == "remove" || op.Kind == "rename") && slices.Contains(bad, path.Base(op.Path)) {
			return errors.New("no")
		}
		return nil
	}))
	armed = true
	r, err := d.Purge(10, 10)
	st.Must(t, err)
	var failed []string
	for _, f := range r.Failed {
		failed = append(failed, path.Base(f.Name))
	}
	st.WantSet(t, "failed", failed, bad)
	if got := st.SegmentNames(d); !slices.Equal(got, []string{storage.FinalizedName(4, 6), storage.InProgressName(10), storage.InProgressName(30),
		storage.InProgressName(40)}) {
		t.Errorf("index %v", got)
	}
	armed = false
	r, err = d.Purge(10, 10)
	st.Must(t, err)
	st.WantSet(t, "deleted", r.Deleted, []string{storage.FinalizedName(4, 6), "paxos/4"})
	st.WantSet(t, "stale", r.Stale, []string{storage.InProgressName(30)})
}

// TestWhilePurgedFilesAreRemoved: a change between BeginPurge and RemoveFiles neither brings purged segments back nor loses new ones in
// their place.
func TestWhilePurgedFilesAreRemoved(t *testing.T) {
	none := []string{}
	seven := []string{storage.InProgressName(7)}
	for _, c := range []struct {
		name string
		do   func(t *testing.T, d *storage.Dir, disk *st.Disk)
		want []string
	}{
		{"nothing", func(*testing.T, *storage.Dir, *st.Disk) {}, seven},
		{"the directory is listed", func(t *testing.T, d *storage.Dir, disk *st.Disk) {
			disk.Mkdir("current/" + storage.InProgressName(7) + storage.SuffixTrash + "/x")
			if d.SetAside(d.Segments()[0], storage.SuffixTrash) == nil { // A failed change makes the Dir list current/ again.
				t.Error("the rename did not fail")
			}
		}, seven},
		{"a new segment below the limit", func(t *testing.T, d *storage.Dir, _ *st.Disk) {
			st.Write(t, d, 4, 6)
			st.Finalize(t, d, 4, 6)
		}, []string{storage.FinalizedName(4, 6), storage.InProgressName(7)}},
		{"a copy is accepted below the limit", func(t *testing.T, d *storage.Dir, _ *st.Disk) {
			r := storage.PaxosRecord{Start: 4, End: 6, InProgress: true, AcceptedIn: 5}
			w, err := d.CreateDownload(4, 5)
			st.Must(t, err)
			_, err = w.Write([]byte(st.SegmentFile(4, 6)))
			st.Must(t, err)
			_, err = w.Scan()
			st.Must(t, err)
			st.Must(t, w.Finish())
			st.Must(t, d.SetPaxos(r))
			st.Must(t, w.Promote(r))
			st.Must(t, d.Settle())
		}, []string{storage.InProgressName(4), storage.InProgressName(7)}},
		{"a download is accepted but not yet renamed", func(t *testing.T, d *storage.Dir, _ *st.Disk) {
			w, err := d.CreateDownload(2, 5)
			st.Must(t, err)
			_, err = w.Write([]byte(st.SegmentFile(2, 3)))
			st.Must(t, err)
			st.Must(t, w.Finish())
			st.Must(t, d.SetPaxos(storage.PaxosRecord{Start: 2, End: 3, InProgress: true, AcceptedIn: 5}))
		}, seven},
		{"a discard below the limit", func(t *testing.T, d *storage.Dir, _ *st.Disk) {
			_, err := d.Discard(4)
			st.Must(t, err)
		}, none},
		{"a second purge", func(t *testing.T, d *storage.Dir, _ *st.Disk) {
			_, err := d.Purge(100, 99)
			st.Must(t, err)
		}, none},
		{"a format, and the same segment", func(t *testing.T, d *storage.Dir, _ *st.Disk) {
			st.Must(t, d.Format(st.FixtureInfo, true))
			st.Write(t, d, 1, 3)
			st.Finalize(t, d, 1, 3)
		}, []string{storage.FinalizedName(1, 3)}},
		{"an upgrade", func(t *testing.T, d *storage.Dir, _ *st.Disk) {
			st.Must(t, d.PreUpgrade())
			st.Must(t, d.Upgrade(st.UpgradedInfo))
		}, []string{storage.FinalizedName(1, 3), storage.FinalizedName(4, 6), storage.InProgressName(7)}}, // The purge was stopped.
		{"an upgrade that is abandoned", func(t *testing.T, d *storage.Dir, _ *st.Disk) {
			st.Must(t, d.PreUpgrade())
			_, err := d.AbandonUpgrade()
			st.Must(t, err)
		}, []string{storage.FinalizedName(1, 3), storage.FinalizedName(4, 6), storage.InProgressName(7)}},
		{"the lock is lost", func(t *testing.T, d *storage.Dir, disk *st.Disk) {
			disk.Remove("in_use.lock").Put("in_use.lock", "another")
			if d.SetPromisedEpoch(99) == nil {
				t.Error("promised without the lock")
			}
			d.Reopen()
		}, []string{storage.FinalizedName(1, 3), storage.FinalizedName(4, 6), storage.InProgressName(7)}},
	} {
		t.Run(c.name, func(t *testing.T) {
			restarted := c.want
			if c.name == "a download is accepted but not yet renamed" { // Open completes the accepted recovery.
				restarted = append(seven, storage.InProgressName(2))
			}
			st.CoreRig.WhilePurging(t, c.do, c.want, restarted)
		})
	}
}

// TestInterruptedPurge: a purge removes the oldest files first, so that an interruption leaves no gap. It removes nothing after Close,
// because another process may have locked the directory.
func TestInterruptedPurge(t *testing.T) {
	d := st.Formatted(t)
	for first := storage.TxID(10); first < 20; first++ {
		d.Put(st.Finalized(first, first), st.SegmentFile(first, first))
	}
	var dir *storage.Dir
	var removed []string
	mem := d.DurableCopy()
	dir = st.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
		if op.Kind == "remove" && strings.Contains(op.Path, "/edits_") {
			removed = append(removed, path.Base(op.Path))
		}
		return nil
	}))
	first, err := dir.BeginPurge(12, 7)
	st.Must(t, err)
	second, err := dir.BeginPurge(15, 7)
	st.Must(t, err)
	second.RemoveFiles()
	first.RemoveFiles()
	if len(removed) != 7 || !slices.IsSorted(removed) {
		t.Errorf("removed %v", removed)
	}
	for i, p := range []*storage.Purging{second, first} {
		if r := dir.EndPurge(p); len(r.Deleted) != []int{3, 4}[i] {
			t.Errorf("purge %d returns %+v", i, r)
		}
	}
	third, err := dir.BeginPurge(18, 7)
	st.Must(t, err)
	st.Must(t, dir.Close())
	removed = nil
	third.RemoveFiles()
	if r := dir.EndPurge(third); len(removed)+len(r.Deleted)+len(r.Failed) > 0 {
		t.Errorf("after Close %v were removed: %+v", removed, r)
	}
	if left := fmt.Sprint(len(st.MustOpen(t, st.DurableCopy(mem)).Segments())); left != "6" {
		t.Errorf("%s segments are left, want 6", left)
	}
}

// TestPurgeBoundary: a purge does not delete a segment that starts at the minimum txid to keep. The Dir no longer owns the segments that
// were deleted.
func TestPurgeBoundary(t *testing.T) {
	for _, name := range []string{st.InProgress(7), st.Finalized(7, 6)} {
		d := openSpied(t, st.Formatted(t).Remove(st.InProgress(7)).Put(name, "").Put(st.InProgress(10), ""))
		r, err := d.Purge(7, 10)
		st.Must(t, err)
		st.WantSet(t, "deleted", r.Deleted, []string{storage.FinalizedName(1, 3), storage.FinalizedName(4, 6)})
		if d.access.Owns(finalizedFrom(1, 3)) {
			t.Error("Owns = true for a purged segment")
		}
	}
}

// TestPurgeAfterOneError: a purge reports a failed sync or listing, repeats a removal that lacked space, and is durable in each case.
func TestPurgeAfterOneError(t *testing.T) {
	for _, c := range []struct {
		kind        string
		fault, want error
		failed      int
	}{{"syncdir", syscall.EIO, syscall.EIO, 1}, {"readdir", syscall.EIO, syscall.EIO, 1}, {"remove", syscall.ENOSPC, nil, 0}} {
		d := openSpied(t, st.Formatted(t))
		d.hook = func(op memfs.Op) error {
			if op.Kind != c.kind || path.Base(op.Path) == storage.PaxosDirName {
				return nil
			}
			d.hook = nil
			return c.fault
		}
		r, err := d.Purge(4, 7)
		if back := d.existsAfterPowerCut(st.Finalized(1, 3)); !errors.Is(err, c.want) || len(r.Failed) != c.failed || back {
			t.Errorf("%s fails: %+v, %v; the segment comes back: %t", c.kind, r, err, back)
		}
	}
}

// TestPurgeOfDownloadsAndSetAsideFiles: a purge skips a download that a recovery accepted after the purge began. It continues with the
// other files and reports any that it cannot remove.
func TestPurgeOfDownloadsAndSetAsideFiles(t *testing.T) {
	download, stuck := "current/"+storage.DownloadName(1, 5), st.InProgress(4)+storage.SuffixEmpty
	d := openSpied(t, st.Formatted(t).Put(download, "").Put(stuck, ""))
	p, err := d.BeginPurge(7, 7)
	st.Must(t, errors.Join(err, d.SetPaxos(storage.PaxosRecord{Start: 1, End: 3, AcceptedIn: 5})))
	d.fail("remove", stuck)
	p.RemoveFiles()
	if r := d.EndPurge(p); len(r.Failed) != 1 || r.Failed[0].Name != path.Base(stuck) || !d.has(download) {
		t.Errorf("%+v, the download is kept: %t", r, d.has(download))
	}
}

// TestPurgedFileIsInTheWay: a segment cannot be started at a txid inside a purged file that could not be removed. Such a file does not
// block later txids.
func TestPurgedFileIsInTheWay(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	st.Must(t, errors.Join(errorOfPair(d.BeginPurge(4, 7)), errorOfPair(d.BeginPurge(7, 7))))
	d.fail("remove", st.Finalized(4, 6))
	d.wantEIO(errorOfPair(d.StartSegment(6, -67)))
	st.Must(t, d.access.FinishPurges(7))
}

// TestStoppedPurgeIsForgotten: the segments that a stopped purge has left stay in the index.
func TestStoppedPurgeIsForgotten(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	st.Must(t, errors.Join(errorOfPair(d.BeginPurge(7, 7)), d.PreUpgrade(), d.Upgrade(st.UpgradedInfo)))
	d.failChange()
	d.wantIndex(1, 4, 7)
}

// TestSegmentAfterAPurge: a new segment can finish a pending purge to free space. It may also use the reserved space if the purge arrived
// between two segments, as it does during saveNamespace.
func TestSegmentAfterAPurge(t *testing.T) {
	for name, c := range map[string]struct {
		disk   *st.Disk
		urgent bool
	}{
		"in a segment":     {st.Formatted(t), false},
		"between segments": {st.Formatted(t).Remove(st.InProgress(7)), true},
		"without segments": {st.Formatted(t).Remove(st.InProgress(7)).Remove(st.Finalized(4, 6)).Remove(st.Finalized(1, 3)), false},
	} {
		d := openSpied(t, c.disk)
		st.Must(t, errorOfPair(d.BeginPurge(4, 7)))
		d.added.beforeSegment = func(urgent bool, finishPurges func() error) error {
			err := finishPurges()
			if left := d.existsAfterPowerCut(st.Finalized(1, 3)); urgent != c.urgent || left {
				t.Errorf("%s: urgent: %t, the purged file is on the disk: %t", name, urgent, left)
			}
			return err
		}
		st.Write(t, d.Dir, 10, 10)
	}
}

// TestPurgeSyncsBeforeRemovingTheNewestSegment: the removal of older segments is durable before the newest finalized one is removed, so
// that a power cut cannot leave an older segment as the end of the log. Other purges sync only once.
func TestPurgeSyncsBeforeRemovingTheNewestSegment(t *testing.T) {
	const sync = "syncdir current"
	remove := func(first, last storage.TxID) string { return "remove " + st.Finalized(first, last) }
	for keep, want := range map[storage.TxID][]string{
		7:  {remove(1, 3), remove(4, 6), sync},
		10: {remove(1, 3), remove(4, 6), sync, remove(7, 9), sync},
	} {
		d := openSpied(t, st.Formatted(t).Remove(st.InProgress(7)).Put(st.Finalized(7, 9), st.SegmentFile(7, 9)))
		purge, err := d.BeginPurge(keep, storage.InvalidTxID)
		st.Must(t, err)
		d.ops = nil
		purge.RemoveFiles()
		got := slices.DeleteFunc(d.ops, func(op string) bool { return op != sync && !strings.HasPrefix(op, "remove ") })
		if !slices.Equal(got, want) {
			t.Errorf("a purge below txid %d did %q, want %q", keep, got, want)
		}
	}
}
