package fetch_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/extension/adopt"
	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/jnservertest"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// TestSync_OverlappingSegments: a download that overlaps a finalized segment is refused without affecting the other
// downloads. An in-progress segment with the same first txid is replaced.
func TestSync_OverlappingSegments(t *testing.T) {
	d := jnservertest.MustOpen(t, st.Formatted(t).Mem) // 1-3 and 4-6 finalized, 7 in progress
	ranges := [][2]storage.TxID{{1, 3}, {2, 2}, {6, 6}, {5, 8}, {0, 0}, {20, 25}, {22, 23}, {7, 9}, {10, 12}}
	var downloads []*fetch.Download
	for _, r := range ranges {
		w, err := jnservertest.VerifiedDownload(d, r[0], r[1])
		st.Must(t, err)
		downloads = append(downloads, w)
	}
	refused, aside, err := d.Downloads.PromoteSynced(downloads)
	st.Must(t, err)
	for i, want := range []bool{false, false, false, false, true, true, false, true, true} {
		if (refused[i] == nil) != want || !want && !errors.Is(refused[i], fetch.ErrSyncSkipped) {
			t.Errorf("%v: %v", ranges[i], refused[i])
		}
	}
	if len(aside) != 1 || aside[0].Name != storage.InProgressName(7) {
		t.Errorf("set aside: %v", aside)
	}
	var want []string
	for _, r := range [][2]storage.TxID{{0, 0}, {1, 3}, {4, 6}, {7, 9}, {10, 12}, {20, 25}} {
		want = append(want, storage.FinalizedName(r[0], r[1]))
	}
	if got := st.SegmentNames(d.Dir); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%v\n%v", got, want)
	}
	if _, err := d.Downloads.BeginSync(1, 3); err == nil {
		t.Error("a second download of one segment at a time")
	}
	for _, w := range downloads {
		st.Must(t, d.Downloads.EndSync(w))
	}
}

// TestSync_OtherNamespace: a segment that was fetched before a format, or by an earlier process, is not promoted.
func TestSync_OtherNamespace(t *testing.T) {
	disk := st.Formatted(t)
	d := jnservertest.MustOpen(t, disk.Mem)
	w, err := jnservertest.VerifiedDownload(d, 10, 12)
	st.Must(t, err)
	st.Must(t, d.Format(st.FixtureInfo, true))
	if refused, _, err := d.Downloads.PromoteSynced([]*fetch.Download{w}); err != nil || !errors.Is(refused[0], fetch.ErrSyncSkipped) {
		t.Fatalf("%v, %v", refused, err)
	}
	st.Must(t, d.Close())
	if !st.Exists(t, disk.Mem, jnservertest.SyncDir+"/"+storage.FinalizedName(10, 12)) {
		t.Fatal("the download is not there")
	}
	d = jnservertest.MustOpen(t, disk.Mem)
	next, err := d.Downloads.BeginSync(20, 22)
	st.Must(t, err)
	if st.Exists(t, disk.Mem, jnservertest.SyncDir+"/"+storage.FinalizedName(10, 12)) {
		t.Error("the earlier process's download is still there")
	}
	st.Must(t, d.Downloads.EndSync(next))
	st.Must(t, d.Downloads.ClearSync())
	if st.Exists(t, disk.Mem, jnservertest.SyncDir) {
		t.Error("edits.sync is still there")
	}
}

// TestSync_Upgrade: in the middle of an upgrade nothing is promoted.
func TestSync_Upgrade(t *testing.T) {
	d := jnservertest.MustOpen(t, st.Formatted(t).Mem)
	w, err := jnservertest.VerifiedDownload(d, 10, 12)
	st.Must(t, err)
	st.Must(t, d.PreUpgrade())
	if _, _, err := d.Downloads.PromoteSynced([]*fetch.Download{w}); err == nil {
		t.Error("promoted")
	}
}

// TestPromotion_ConcurrentOperations: a promoted segment enters the index only after the directory is synced. The
// promotion is reported as skipped if a discard, format, or upgrade intervenes.
func TestPromotion_ConcurrentOperations(t *testing.T) {
	here := []string{storage.FinalizedName(1, 3), storage.FinalizedName(4, 6), storage.InProgressName(7)}
	all := append([]string{storage.FinalizedName(10, 12)}, here...)
	for _, c := range []struct {
		name string
		do   func(t *testing.T, d *jnserver.Dir)
		want []string
		left bool // EndPromotion says that it was not needed
	}{
		{"nothing", func(*testing.T, *jnserver.Dir) {}, all, false},
		{"a lookup", func(t *testing.T, d *jnserver.Dir) {
			if s, ok, err := d.Find(10); err != nil || !ok || s.Last != 12 {
				t.Errorf("%v, %v, %v", s, ok, err)
			}
		}, all, false},
		{"a new segment", func(t *testing.T, d *jnserver.Dir) { st.Write(t, d.Dir, 13, 15) }, append([]string{storage.InProgressName(13)}, all...), false},
		{"a purge", func(t *testing.T, d *jnserver.Dir) {
			_, err := d.Purge(20, 7)
			st.Must(t, err)
		}, []string{storage.InProgressName(7)}, false},
		{"a discard", func(t *testing.T, d *jnserver.Dir) {
			_, err := d.Discard(7)
			st.Must(t, err)
		}, here[:2], true},
		{"a format", func(t *testing.T, d *jnserver.Dir) { st.Must(t, d.Format(st.FixtureInfo, true)) }, []string{}, true},
		{"an upgrade", func(t *testing.T, d *jnserver.Dir) {
			st.Must(t, d.PreUpgrade())
			st.Must(t, d.Upgrade(st.UpgradedInfo))
		}, all, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			mem := st.Formatted(t).DurableCopy()
			d := jnservertest.MustOpen(t, mem)
			w, err := jnservertest.VerifiedDownload(d, 10, 12)
			st.Must(t, err)
			p, err := d.Downloads.BeginPromotion([]*fetch.Download{w})
			st.Must(t, err)
			st.WantSet(t, "shown before the sync", st.SegmentNames(d.Dir), here)
			c.do(t, d)
			p.MakeDurable()
			refused, aside, err := d.Downloads.EndPromotion(p)
			if err != nil || len(aside) > 0 || errors.Is(refused[0], fetch.ErrSyncSkipped) != c.left {
				t.Errorf("%v, %v, %v", refused, aside, err)
			}
			st.Must(t, d.Downloads.EndSync(w))
			st.WantSet(t, "segments", st.SegmentNames(d.Dir), c.want)
			st.Must(t, d.Close())
			for _, left := range []*memfs.Mem{st.DurableCopy(mem), mem.CrashClone(nil)} {
				st.WantSet(t, "after a restart", st.SegmentNames(jnservertest.MustOpen(t, left).Dir), c.want)
			}
		})
	}
}

// TestPromotion_SyncFails: if the directory sync fails, the segment is not used until a later sync succeeds.
func TestPromotion_SyncFails(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	fsys, failing := st.FailingAt(mem, "syncdir", "current")
	d := jnservertest.MustOpen(t, fsys)
	w, err := jnservertest.VerifiedDownload(d, 10, 12)
	st.Must(t, err)
	p, err := d.Downloads.BeginPromotion([]*fetch.Download{w})
	st.Must(t, err)
	*failing = true
	p.MakeDurable()
	if _, _, err := d.Downloads.EndPromotion(p); err == nil {
		t.Error("no error")
	}
	if _, _, err := d.Find(10); err == nil {
		t.Error("it counts, and was never synced")
	}
	*failing = false
	if _, ok, err := d.Find(10); err != nil || !ok {
		t.Errorf("%v, %v", ok, err)
	}
	if _, ok, err := jnservertest.MustOpen(t, mem.CrashClone(nil)).Find(10); err != nil || !ok {
		t.Errorf("after a power cut: %v, %v", ok, err)
	}
}

// TestPromotion_CutShort: a download replaces a shorter version of the segment only if it was compared with exactly
// that file.
func TestPromotion_CutShort(t *testing.T) {
	short := st.Finalized(10, 11)
	for file, want := range map[string]string{"unchanged": "<nil>", "away": "overlaps the local segment", "changed": "has changed since"} {
		disk := st.Formatted(t).Put(short, st.SegmentFile(10, 11)).Put(st.Finalized(13, 15), st.SegmentFile(13, 15))
		d := jnservertest.MustOpen(t, disk.Mem)
		if file == "away" {
			disk.Remove(short)
		}
		w, err := jnservertest.VerifiedDownload(d, 10, 12)
		st.Must(t, err)
		if file != "unchanged" {
			disk.Put(short, "other edits")
		}
		refused, _, err := d.Downloads.PromoteSynced([]*fetch.Download{w})
		if err != nil || !strings.Contains(fmt.Sprint(refused), want) || st.Exists(t, disk.Mem, disk.Path(short)) == (file == "unchanged") {
			t.Errorf("the file was %s: %v, %v, segments %v", file, refused, err, st.SegmentNames(d.Dir))
		}
	}
}

// TestPromotion_RejectsShorterWaitingFiles: among the unadopted files with the same first txid as a download, only the
// shorter files are rejected.
func TestPromotion_RejectsShorterWaitingFiles(t *testing.T) {
	disk := st.Formatted(t)
	d := jnservertest.MustOpen(t, disk.Mem)
	rejected := map[storage.TxID]bool{21: false, 22: true, 23: true, 24: false, 25: false}
	for last := range rejected {
		disk.Put(st.Finalized(20, last), st.SegmentFile(20, last))
	}
	in := adopt.NewIntake(d.Guard)
	files, _, err := in.Find(nil, true)
	st.Must(t, err)
	_, err = in.Decide(files, adopt.Bounds{Writing: storage.InvalidTxID})
	st.Must(t, err)
	disk.Remove(st.Finalized(20, 21))
	st.Must(t, jnservertest.FetchSegment(d, 20, 24))
	for last, want := range rejected {
		if st.Exists(t, disk.Mem, disk.Path(st.Finalized(20, last))+storage.SuffixRejected) != want {
			t.Errorf("20-%d is rejected: %t", last, !want)
		}
	}
}
