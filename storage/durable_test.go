package storage_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	"gojn/storage/editlog"
	st "gojn/storage/storagetest"
	"gojn/storage/storagetest/frame"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// evictions lists what the page cache may do with the pages that a failed sync did not write.
var evictions = map[string]func() bool{
	"kept in memory": nil,
	"evicted":        func() bool { return true },
	"some evicted":   everyOtherCall(),
}

func everyOtherCall() func() bool {
	n := 0
	return func() bool { n++; return n%2 == 0 }
}

// scanAfterPowerCut scans what a power cut would leave of the in-progress segment that starts at txid 10.
func scanAfterPowerCut(t *testing.T, mem *memfs.Mem) editlog.Scan {
	t.Helper()
	data := []byte(st.ReadFrom(t, mem.CrashClone(nil), st.RootDir+"/"+st.InProgress(10)))
	scan, err := editlog.ScanSegment(bytes.NewReader(data), int64(len(data)))
	st.Must(t, err)
	return scan
}

// TestScanMakesDurable: after a failed sync, even in an earlier process, every transaction that Scan reports is durable, and readers see
// exactly those transactions.
func TestScanMakesDurable(t *testing.T) {
	for name, evict := range evictions {
		for _, restart := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, restart %t", name, restart), func(t *testing.T) {
				mem, d, ops := st.LostSyncDir(t, evict)
				if restart {
					st.Must(t, d.Close())
					d = st.MustOpen(t, mem)
				}
				s, _, err := d.Find(10)
				st.Must(t, err)
				if d.Verified(s) {
					t.Error("the segment is verified after a failed sync")
				}
				if r, err := d.OpenSegment(s); err == nil {
					t.Errorf("readers see %d bytes that may not be durable", r.Visible)
				}
				scan, err := d.Scan(s)
				st.Must(t, err)
				if scan.End < 10 || !d.Verified(s) {
					t.Errorf("the scan ends at txid %d, verified: %t", scan.End, d.Verified(s))
				}
				if left := scanAfterPowerCut(t, mem); left.End != scan.End {
					t.Errorf("scanned up to %d, a power cut leaves %d", scan.End, left.End)
				}
				r, err := d.OpenSegment(s)
				st.Must(t, err)
				defer r.File.Close()
				if shown, err := editlog.ScanSegment(r.File, r.Visible); err != nil || shown.End != scan.End {
					t.Errorf("readers get up to %d, %v; scanned up to %d", shown.End, err, scan.End)
				}
				*ops = nil
				again, err := d.Scan(s)
				if err != nil || again != scan {
					t.Errorf("the second scan: %+v, %v", again, err)
				}
				for _, op := range *ops {
					if op.Kind == "writeat" {
						t.Errorf("the second scan rewrote the segment: %v", op)
					}
				}
				st.Must(t, d.Finalize(s, scan.End))
			})
		}
	}
}

// TestUnsyncedSegmentIsWrittenFirst: a segment that another process wrote and did not sync is durable once it was scanned.
func TestUnsyncedSegmentIsWrittenFirst(t *testing.T) {
	for _, name := range []string{st.InProgress(10), st.Finalized(10, 12)} {
		t.Run(name, func(t *testing.T) {
			mem := st.Formatted(t).DurableCopy()
			st.WriteTo(t, mem, st.RootDir+"/"+name, []byte(st.SegmentFile(10, 12)))
			d := st.MustOpen(t, mem)
			s, _, err := d.Find(10)
			st.Must(t, err)
			for range 2 {
				if scan, err := d.Scan(s); err != nil || scan.End != 12 || !d.Verified(s) {
					t.Errorf("the scan ends at txid %d, verified: %t, error %v", scan.End, d.Verified(s), err)
				}
			}
			if got := st.ReadFrom(t, mem.CrashClone(nil), st.RootDir+"/"+name); got != st.SegmentFile(10, 12) {
				t.Errorf("%d bytes are durable", len(got))
			}
		})
	}
}

// TestScanFails: if a file operation fails, Scan either returns an error or reports only durable transactions. Previously synced edits
// survive and a retry succeeds, even on a full disk, where the segment is rewritten in place.
func TestScanFails(t *testing.T) {
	for name, evict := range evictions {
		for _, full := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, full disk %t", name, full), func(t *testing.T) {
				for n := 1; scanFailsAt(t, evict, full, n); n += st.Sampled {
				}
			})
		}
	}
}

// scanFailsAt fails the n-th file operation of a Scan and checks the outcome. It returns false if the Scan has fewer than n operations.
func scanFailsAt(t *testing.T, evict func() bool, full bool, n int) bool {
	t.Helper()
	mem, d, _ := st.LostSyncDir(t, evict)
	st.Must(t, d.Close())
	count, hit := n, false // Nothing fails until count is reset to 0.
	d = st.MustOpen(t, memfs.Inject(mem, func(memfs.Op) error {
		if count++; count != n {
			return nil
		}
		hit = true
		return &memfs.Lost{Err: st.ErrRefused}
	}))
	if full {
		bytes, inodes := mem.Used()
		mem.SetSpace(bytes, inodes, syscall.ENOSPC)
	}
	s, _, err := d.Find(10)
	st.Must(t, err)
	count, hit = 0, false
	scan, err := d.Scan(s)
	if !hit {
		st.Must(t, err)
		if n < 8 {
			t.Errorf("only %d operations", n)
		}
		return false
	}
	if (err == nil) != d.Verified(s) || err != nil && !errors.Is(err, storage.ErrUnverified) {
		t.Errorf("operation %d: verified is %t after error %v", n, d.Verified(s), err)
	}
	if left := scanAfterPowerCut(t, mem); left.End < 10 || err == nil && left.End != scan.End {
		t.Errorf("operation %d: scanned up to %d, %v; a power cut leaves %d", n, scan.End, err, left.End)
	}
	count = n // none fails from now on
	again, err := d.Scan(s)
	st.Must(t, err)
	if left := scanAfterPowerCut(t, mem); again.End < 10 || left.End != again.End {
		t.Errorf("operation %d: the second try scans up to %d, a power cut leaves %d", n, again.End, left.End)
	}
	return true
}

// TestFoundDownloadIsDurable: a recovery download left by another process replaces the segment only if it is complete on disk, not just in
// the page cache.
func TestFoundDownloadIsDurable(t *testing.T) {
	for name, evict := range evictions {
		t.Run(name, func(t *testing.T) {
			mem := st.Formatted(t).DurableCopy()
			mem.SetEviction(evict)
			d := st.MustOpen(t, mem)
			st.Must(t, d.SetPaxos(st.AcceptedRecord))
			f, err := memfs.Inject(mem, func(op memfs.Op) error {
				if op.Kind == "sync" {
					return &memfs.Lost{Err: st.ErrRefused}
				}
				return nil
			}).OpenFile(downloadPath, os.O_RDWR|os.O_CREATE, 0o644)
			st.Must(t, err)
			_, err = f.WriteAt([]byte(st.SegmentFile(7, 8)), 0)
			st.Must(t, err)
			if f.Sync() == nil {
				t.Fatal("Sync succeeded, want an error")
			}
			st.Must(t, f.Close())
			renamed, err := d.CompleteAccept(st.AcceptedRecord)
			st.Must(t, err)
			st.Must(t, d.Settle())
			left := st.ReadFrom(t, mem.CrashClone(nil), st.RootDir+"/"+st.InProgress(7))
			if (left == st.SegmentFile(7, 8)) != renamed {
				t.Errorf("renamed %t, a power cut leaves %d bytes", renamed, len(left))
			}
		})
	}
}

// TestRestartedSegmentIsHiddenUntilPublished: if a segment is started again after a reader looked it up, the reader sees none of the new
// edits until the writer calls Publish.
func TestRestartedSegmentIsHiddenUntilPublished(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	var d *storage.Dir
	var old storage.Segment
	var early []*storage.SegmentReader
	d = st.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
		if d == nil || old.Name == "" || op.Kind != "syncdir" && op.Kind != "writeat" {
			return nil
		}
		if r, err := d.OpenSegment(old); err == nil {
			early = append(early, r)
		}
		return nil
	}))
	w, err := d.StartSegment(10, -67)
	st.Must(t, err)
	st.Must(t, w.Append(frame.Range(10, 10)))
	st.Must(t, w.Sync())
	w.Publish()
	st.Must(t, w.Abort())
	s, _, err := d.Find(10)
	st.Must(t, err)
	r, err := d.OpenSegment(s)
	st.Must(t, err)
	if scan, err := editlog.ScanSegment(r.File, r.Visible); err != nil || scan.End != 10 {
		t.Fatalf("before the segment is restarted, readers see up to txid %d, %v; want 10", scan.End, err)
	}
	old = s
	w, err = d.StartSegment(10, -67)
	st.Must(t, err)
	st.Must(t, w.Append(frame.Range(10, 11)))
	old = storage.Segment{}
	now, err := d.OpenSegment(s)
	st.Must(t, err)
	for _, r := range append(early, now) {
		if r.Visible > editlog.HeaderLen {
			t.Errorf("a reader sees %d bytes of a file that is still being created", r.Visible)
		}
	}
	st.Must(t, w.Sync())
	w.Publish()
	now, err = d.OpenSegment(s)
	st.Must(t, err)
	if scan, err := editlog.ScanSegment(now.File, now.Visible); err != nil || scan.End != 11 {
		t.Errorf("after publishing, readers see up to txid %d, %v; want 11", scan.End, err)
	}
}

// TestLatestSegmentIsReadOnce: after startup, the latest segment is read only once unless its file is modified or replaced. The test uses
// the real file system because it needs modification times.
func TestLatestSegmentIsReadOnce(t *testing.T) {
	for name, change := range map[string]func(t *testing.T, file string, info os.FileInfo){
		"written to": func(t *testing.T, file string, info os.FileInfo) {
			st.Must(t, os.WriteFile(file, []byte(st.SegmentFile(7, 8)+"\xff"), 0o644))
			st.Must(t, os.Truncate(file, info.Size()))
			st.Must(t, os.Chtimes(file, time.Time{}, info.ModTime().Add(time.Second)))
		},
		"longer": func(t *testing.T, file string, info os.FileInfo) {
			st.Must(t, os.WriteFile(file, []byte(st.SegmentFile(7, 8)+strings.Repeat("\xff", 100)), 0o644))
			st.Must(t, os.Chtimes(file, time.Time{}, info.ModTime()))
		},
		"replaced": func(t *testing.T, file string, info os.FileInfo) {
			st.Must(t, os.WriteFile(file+".new", []byte(st.SegmentFile(7, 8)), 0o644))
			st.Must(t, os.Truncate(file+".new", info.Size()))
			st.Must(t, os.Chtimes(file+".new", time.Time{}, info.ModTime()))
			st.Must(t, os.Rename(file+".new", file))
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := st.OsOptions(t.TempDir())
			d, err := storage.Open(o)
			st.Must(t, err)
			st.Must(t, d.Format(st.FixtureInfo, false))
			st.Must(t, d.Close())
			file := o.Root + "/" + st.InProgress(7)
			st.Must(t, os.WriteFile(file, []byte(st.SegmentFile(7, 9)), 0o644))
			reads := 0
			o.FS = memfs.Inject(vfs.OS(), func(op memfs.Op) error {
				if op.Kind == "readat" && strings.HasPrefix(op.Path, file) {
					reads++
				}
				return nil
			})
			d, err = storage.Open(o)
			st.Must(t, err)
			defer func() { st.Must(t, d.Close()) }()
			ends := func(want storage.TxID) {
				t.Helper()
				_, scan, ok, err := d.LatestSegment()
				if err != nil || !ok || scan.End != want {
					t.Errorf("the last segment ends at %d, %t, %v, want %d", scan.End, ok, err, want)
				}
			}
			ends(9)
			if reads == 0 {
				t.Error("the segment was never read")
			}
			reads = 0
			ends(9)
			ends(9)
			if reads > 0 {
				t.Errorf("the unchanged segment was read %d more times", reads)
			}
			info, err := os.Stat(file)
			st.Must(t, err)
			change(t, file, info)
			ends(8)
		})
	}
}

// TestCopyLeavesRoom: Scan makes another process's segment durable by copying it if that leaves 5% of the disk free, and otherwise by
// rewriting it in place.
func TestCopyLeavesRoom(t *testing.T) {
	const total = 20 << 20
	enough := total/20 + uint64(len(st.SegmentFile(7, 9)))
	for _, free := range []uint64{enough, enough - 1} {
		mem, copied := st.Formatted(t).DurableCopy(), false
		mem.SetInfo(vfs.FSInfo{Kind: "mem", TotalBytes: total, FreeBytes: free, FreeInodes: 1 << 20})
		d := st.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error { copied = copied || op.Kind == "rename"; return nil }))
		if _, err := d.Scan(d.Segments()[2]); err != nil || copied != (free == enough) {
			t.Errorf("%d bytes are free: copied: %t, %v", free, copied, err)
		}
	}
}

// TestLongSegmentIsCopiedWhole: a copy that takes several writes and syncs has every byte.
func TestLongSegmentIsCopiedWhole(t *testing.T) {
	content := st.SegmentFile(7, 9) + strings.Repeat("\xff", 8<<20)
	mem := st.Formatted(t).Put(st.InProgress(7), content).DurableCopy()
	d := st.MustOpen(t, mem)
	if _, err := d.Scan(d.Segments()[2]); err != nil || st.ReadFrom(t, mem, st.RootDir+"/"+st.InProgress(7)) != content {
		t.Errorf("the copy differs: %v", err)
	}
}

// TestOnlyTheLastFinalizedIsRemembered: only the last finalized segment stays marked as verified, so memory use does not grow with each
// roll.
func TestOnlyTheLastFinalizedIsRemembered(t *testing.T) {
	d := st.MustOpen(t, st.Formatted(t).DurableCopy())
	segs := d.Segments()
	for _, s := range segs[:2] {
		_, err := d.Scan(s)
		st.Must(t, err)
	}
	if d.Verified(segs[0]) || !d.Verified(segs[1]) {
		t.Errorf("sound: %t, %t", d.Verified(segs[0]), d.Verified(segs[1]))
	}
}

// TestReplacedSegmentIsNoLongerVerified: a segment stops being verified as soon as its file may have been replaced.
func TestReplacedSegmentIsNoLongerVerified(t *testing.T) {
	s := st.OpenSegment
	for name, replace := range map[string]func(*spiedDir){
		"a format":           func(d *spiedDir) { st.Must(t, d.Format(st.FixtureInfo, true)) },
		"an exchange":        func(d *spiedDir) { st.Must(t, d.access.Exchange(func() error { return nil })) },
		"an operator's file": func(d *spiedDir) { d.access.Forget(s) },
		"an adoption": func(d *spiedDir) {
			d.disk.Rename(st.InProgress(7), st.Finalized(7, 9))
			st.Must(t, errorOfPair(d.access.Adopt([]storage.Segment{finalizedFrom(7, 9)})))
		},
		"a failed repair": func(d *spiedDir) {
			d.fail("syncdir", "current")
			d.wantEIO(d.access.Install(storage.OnCall("a test"), s, d.draft(d.FS(), "draft", 7, 9)))
		},
		"a failed start of the segment": func(d *spiedDir) {
			d.fail("writeat", st.InProgress(7))
			d.wantEIO(errorOfPair(d.StartSegment(7, -67)))
		},
		"a lost lock": func(d *spiedDir) {
			d.disk.Remove("in_use.lock")
			st.WantError(t, d.SetPromisedEpoch(6), javaerr.IOException, "in_use.lock")
			d.Reopen()
		},
	} {
		d := openSpied(t, st.Formatted(t))
		st.Must(t, errorOfPair(d.Scan(s)))
		if replace(d); d.Verified(s) {
			t.Errorf("the segment is still verified after %s", name)
		}
	}
}

// TestVerifiedSegmentCannotBeRead: an I/O error on a segment's open file makes the segment unverified. A failure to open the file does not.
func TestVerifiedSegmentCannotBeRead(t *testing.T) {
	for _, kind := range []string{"open", "fstat", "readat", "close"} {
		d := openSpied(t, st.Formatted(t))
		st.Must(t, errorOfPair(d.Scan(st.OpenSegment)))
		d.fail(kind, st.InProgress(7))
		d.wantEIO(errorOfPair(d.Scan(st.OpenSegment)))
		if got := d.Verified(st.OpenSegment); got != (kind == "open") {
			t.Errorf("%s fails: verified: %t", kind, got)
		}
	}
}
