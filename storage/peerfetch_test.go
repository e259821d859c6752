package storage_test

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"syscall"
	"testing"

	"gojn/storage"
	"gojn/storage/vfs"
)

const syncDir = rootDir + "/edits.sync"

// syncIn fetches the segment first to last from another node; it is fine if it is here.
func syncIn(d *storage.Dir, first, last storage.TxID) error {
	if s, ok, err := d.Find(first); err != nil || ok && !s.InProgress {
		return err
	}
	w, err := fetched(d, first, last)
	if err != nil {
		return err
	}
	refused, _, err := d.PromoteSynced([]*storage.SyncDownload{w})
	if err == nil {
		err = refused[0]
	}
	return errors.Join(err, d.EndSync(w))
}

// fetched is a download that was verified.
func fetched(d *storage.Dir, first, last storage.TxID) (*storage.SyncDownload, error) {
	w, err := d.BeginSync(first, last)
	if err != nil {
		return nil, err
	}
	if _, err = w.Write([]byte(segmentFile(first, last))); err == nil {
		err = w.Verify()
	}
	if err != nil {
		return nil, errors.Join(err, d.EndSync(w))
	}
	return w, nil
}

// TestSync_Verify: nothing is promoted that is not the segment from its first to its last transaction, with all checksums.
func TestSync_Verify(t *testing.T) {
	good := segmentFile(10, 14)
	flipped := []byte(good)
	flipped[len(flipped)-30] ^= 1 // the last but one
	for _, c := range []struct{ name, content, want string }{
		{"good", good, ""},
		{"with padding", good + strings.Repeat("\xff", 1000), ""},
		{"torn after its end", good + "\x03\x00\x00\x00\x10garbage", ""},
		{"empty", "", "it is empty"},
		{"only a header", good[:8], "it has no transaction"},
		{"no header", strings.Repeat("\xff", 100), "it has no transaction"},
		{"old layout", "\xff\xff\xff\xf0" + good[4:], "layout version -16"},
		{"feature flags", good[:7] + "\x01" + good[8:], "feature flags"},
		{"cut off in a frame", good[:len(good)-3], "it holds txids 10 to 13"},
		{"cut off between frames", segmentFile(10, 13), "it holds txids 10 to 13"},
		{"one too many", segmentFile(10, 15), "it holds txids 10 to 15"},
		{"another beginning", segmentFile(9, 14), "it holds txids 9 to 14"},
		{"another segment", segmentFile(1, 3), "it holds txids 1 to 3"},
		{"a bit that changed", string(flipped), "it is damaged at offset"},
		{"a hole", segmentFile(10, 11) + segmentFile(13, 14)[8:], "it holds 4 transactions"},
	} {
		t.Run(c.name, func(t *testing.T) {
			mem := formatted(t).mem
			d := mustOpen(t, mem)
			w, err := d.BeginSync(10, 14)
			must(t, err)
			for part := range strings.SplitSeq(c.content, "\x00\x00\x01") { // in pieces, as from a socket
				if part != "" {
					_, err = w.Write([]byte(part))
					must(t, err)
				}
				if rest := len(c.content) - int(w.Size()); rest >= 3 {
					_, err = w.Write([]byte("\x00\x00\x01"))
					must(t, err)
				}
			}
			err = w.Verify()
			if c.want == "" {
				must(t, err)
				refused, aside, err := d.PromoteSynced([]*storage.SyncDownload{w})
				must(t, errors.Join(append(refused, err)...))
				if len(aside) != 0 || !has(t, mem, rootDir+"/"+finalized(10, 14)) {
					t.Errorf("set aside %v, segments %v", aside, segmentNames(d))
				}
			} else if !errors.Is(err, storage.ErrNotTheSegment) || !strings.Contains(err.Error(), c.want) {
				t.Fatalf("%v, want %s", err, c.want)
			} else if refused, _, err := d.PromoteSynced([]*storage.SyncDownload{w}); err != nil || refused[0] == nil {
				t.Errorf("promoted: %v, %v", refused, err)
			}
			must(t, d.EndSync(w))
			if left, err := mem.ReadDir(syncDir); err != nil || len(left) != 0 {
				t.Errorf("left: %v, %v", left, err)
			}
		})
	}
}

// TestSync_Fits: a segment that overlaps a finalized one is not promoted, and does not hold up the others of its group; one in progress
// that begins with the same transaction is replaced.
func TestSync_Fits(t *testing.T) {
	d := mustOpen(t, formatted(t).mem) // 1-3 and 4-6 finalized, 7 in progress
	ranges := [][2]storage.TxID{{1, 3}, {2, 2}, {6, 6}, {5, 8}, {0, 0}, {20, 25}, {22, 23}, {7, 9}, {10, 12}}
	var downloads []*storage.SyncDownload
	for _, r := range ranges {
		w, err := fetched(d, r[0], r[1])
		must(t, err)
		downloads = append(downloads, w)
	}
	refused, aside, err := d.PromoteSynced(downloads)
	must(t, err)
	for i, want := range []bool{false, false, false, false, true, true, false, true, true} {
		if (refused[i] == nil) != want || !want && !errors.Is(refused[i], storage.ErrSyncSkipped) {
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
	if got := segmentNames(d); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%v\n%v", got, want)
	}
	if _, err := d.BeginSync(1, 3); err == nil {
		t.Error("a second download of one segment at a time")
	}
	for _, w := range downloads {
		must(t, d.EndSync(w))
	}
}

// TestSync_OtherNamespace: a segment that was fetched before a format, or by an earlier process, is not promoted.
func TestSync_OtherNamespace(t *testing.T) {
	disk := formatted(t)
	d := mustOpen(t, disk.mem)
	w, err := fetched(d, 10, 12)
	must(t, err)
	must(t, d.Format(fixtureInfo, true))
	if refused, _, err := d.PromoteSynced([]*storage.SyncDownload{w}); err != nil || !errors.Is(refused[0], storage.ErrSyncSkipped) {
		t.Fatalf("%v, %v", refused, err)
	}
	must(t, d.Close())
	if !has(t, disk.mem, syncDir+"/"+storage.FinalizedName(10, 12)) {
		t.Fatal("the download is not there")
	}
	d = mustOpen(t, disk.mem)
	next, err := d.BeginSync(20, 22)
	must(t, err)
	if has(t, disk.mem, syncDir+"/"+storage.FinalizedName(10, 12)) {
		t.Error("the earlier process's download is still there")
	}
	must(t, d.EndSync(next))
	must(t, d.ClearSync())
	if has(t, disk.mem, syncDir) {
		t.Error("edits.sync is still there")
	}
}

// TestSync_Upgrade: in the middle of an upgrade nothing is promoted.
func TestSync_Upgrade(t *testing.T) {
	d := mustOpen(t, formatted(t).mem)
	w, err := fetched(d, 10, 12)
	must(t, err)
	must(t, d.PreUpgrade())
	if _, _, err := d.PromoteSynced([]*storage.SyncDownload{w}); err == nil {
		t.Error("promoted")
	}
}

// TestSync_Room: downloads stop before the disk is full.
func TestSync_Room(t *testing.T) {
	disk := formatted(t)
	d := mustOpen(t, disk.mem)
	w, err := d.BeginSync(10, 12)
	must(t, err)
	disk.mem.SetInfo(vfs.FSInfo{Kind: "mem", TotalBytes: 100 << 30, FreeBytes: 1<<30 - 1, FreeInodes: 1})
	if _, err := d.BeginSync(20, 22); !errors.Is(err, storage.ErrNoRoomToSync) {
		t.Errorf("at its beginning: %v", err)
	}
	part := make([]byte, 1<<20)
	for n := 0; err == nil && n < 20; n++ {
		_, err = w.Write(part)
	}
	if !errors.Is(err, storage.ErrNoRoomToSync) {
		t.Errorf("on its way: %v", err)
	}
	must(t, d.EndSync(w))
	disk.mem.SetInfo(vfs.FSInfo{Kind: "mem", TotalBytes: 100 << 20, FreeBytes: 5 << 20, FreeInodes: 1})
	w, err = d.BeginSync(10, 12)
	must(t, err)
	must(t, d.EndSync(w))
}

// TestSync_Failed: a download whose sync failed is never promoted.
func TestSync_Failed(t *testing.T) {
	disk := formatted(t)
	failing := false
	d := mustOpen(t, vfs.Inject(disk.mem, func(op vfs.Op) error {
		if failing && op.Kind == "sync" && strings.HasPrefix(op.Path, syncDir) {
			failing = false
			return &vfs.Lost{Err: syscall.EIO}
		}
		return nil
	}))
	w, err := d.BeginSync(10, 12)
	must(t, err)
	_, err = w.Write([]byte(segmentFile(10, 12)))
	must(t, err)
	failing = true
	if err := w.Verify(); !errors.Is(err, syscall.EIO) {
		t.Fatal(err)
	}
	if err := w.Verify(); !errors.Is(err, syscall.EIO) {
		t.Errorf("verified at the second try: %v", err)
	}
	if refused, _, err := d.PromoteSynced([]*storage.SyncDownload{w}); err != nil || refused[0] == nil {
		t.Errorf("promoted: %v, %v", refused, err)
	}
	must(t, d.EndSync(w))
	if _, err := w.Write(nil); !errors.Is(err, fs.ErrClosed) {
		t.Errorf("written after its end: %v", err)
	}
	must(t, syncIn(d, 10, 12))
}

// TestWhilePromotedNamesAreSynced: a segment that comes in is shown when its name is durable, not before, and not at all if the journal
// was discarded, formatted or upgraded meanwhile.
func TestWhilePromotedNamesAreSynced(t *testing.T) {
	here := []string{storage.FinalizedName(1, 3), storage.FinalizedName(4, 6), storage.InProgressName(7)}
	all := append([]string{storage.FinalizedName(10, 12)}, here...)
	for _, c := range []struct {
		name string
		do   func(t *testing.T, d *storage.Dir)
		want []string
		left bool // EndPromotion says that it was not needed
	}{
		{"nothing", func(*testing.T, *storage.Dir) {}, all, false},
		{"a lookup", func(t *testing.T, d *storage.Dir) {
			if s, ok, err := d.Find(10); err != nil || !ok || s.Last != 12 {
				t.Errorf("%v, %v, %v", s, ok, err)
			}
		}, all, false},
		{"a new segment", func(t *testing.T, d *storage.Dir) { write(t, d, 13, 15) }, append([]string{storage.InProgressName(13)}, all...), false},
		{"a purge", func(t *testing.T, d *storage.Dir) {
			_, err := d.Purge(20, 7)
			must(t, err)
		}, []string{storage.InProgressName(7)}, false},
		{"a discard", func(t *testing.T, d *storage.Dir) {
			_, err := d.Discard(7)
			must(t, err)
		}, here[:2], true},
		{"a format", func(t *testing.T, d *storage.Dir) { must(t, d.Format(fixtureInfo, true)) }, []string{}, true},
		{"an upgrade", func(t *testing.T, d *storage.Dir) {
			must(t, d.PreUpgrade())
			must(t, d.Upgrade(upgradedInfo))
		}, all, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			mem := formatted(t).settled()
			d := mustOpen(t, mem)
			w, err := fetched(d, 10, 12)
			must(t, err)
			p, err := d.BeginPromotion([]*storage.SyncDownload{w})
			must(t, err)
			wantSet(t, "shown before the sync", segmentNames(d), here)
			c.do(t, d)
			p.MakeDurable()
			refused, aside, err := d.EndPromotion(p)
			if err != nil || len(aside) > 0 || errors.Is(refused[0], storage.ErrSyncSkipped) != c.left {
				t.Errorf("%v, %v, %v", refused, aside, err)
			}
			must(t, d.EndSync(w))
			wantSet(t, "segments", segmentNames(d), c.want)
			must(t, d.Close())
			for _, left := range []*vfs.Mem{everything(mem), mem.CrashClone(nil)} {
				wantSet(t, "after a restart", segmentNames(mustOpen(t, left)), c.want)
			}
		})
	}
}

// TestPromotion_SyncFails: a segment whose directory could not be synced does not count before a later sync succeeds.
func TestPromotion_SyncFails(t *testing.T) {
	mem := formatted(t).settled()
	d, failing := failingAt(t, mem, "syncdir", "current")
	w, err := fetched(d, 10, 12)
	must(t, err)
	p, err := d.BeginPromotion([]*storage.SyncDownload{w})
	must(t, err)
	*failing = true
	p.MakeDurable()
	if _, _, err := d.EndPromotion(p); err == nil {
		t.Error("no error")
	}
	if _, _, err := d.Find(10); err == nil {
		t.Error("it counts, and was never synced")
	}
	*failing = false
	if _, ok, err := d.Find(10); err != nil || !ok {
		t.Errorf("%v, %v", ok, err)
	}
	if _, ok, err := mustOpen(t, mem.CrashClone(nil)).Find(10); err != nil || !ok {
		t.Errorf("after a power cut: %v, %v", ok, err)
	}
}

// TestMendedBesideOneInProgress: a finalized file that was damaged beside one in progress, and is whole again, stays; the other is replaced.
func TestMendedBesideOneInProgress(t *testing.T) {
	mem := formatted(t).settled()
	files := &disk{t, mem}
	whole := readFrom(t, mem, files.path(finalized(4, 6)))
	files.put("current/"+storage.InProgressName(4), whole).put(finalized(4, 6), whole[:len(whole)-1])
	d := mustOpen(t, mem)
	if _, _, err := d.Find(4); err == nil {
		t.Fatal("it is not known which of the two counts, and one was found")
	}
	files.put(finalized(4, 6), whole)
	_, err := d.Discard(7)
	must(t, err)
	if s, ok, err := d.Find(4); err != nil || !ok || s.InProgress || d.Present(s) != nil {
		t.Errorf("the mended one: %v, %t, %v", s, ok, err)
	}
}
