package storage_test

import (
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// TestSegmentsAreSnapshots: a list of segments that was returned never changes.
func TestSegmentsAreSnapshots(t *testing.T) {
	d := st.MustOpen(t, st.Formatted(t).DurableCopy())
	type snapshot struct{ got, copied []storage.Segment }
	var taken []snapshot
	take := func() { taken = append(taken, snapshot{d.Segments(), slices.Clone(d.Segments())}) }
	take()
	st.Write(t, d, 2, 2) // This inserts a segment in the middle of the list.
	take()
	s, _, err := d.Find(2)
	st.Must(t, err)
	st.Must(t, d.SetAside(s, storage.SuffixEmpty))
	take()
	st.Finalize(t, d, 7, 9)
	take()
	for first := storage.TxID(10); first < 30; first++ {
		st.Write(t, d, first, first)
		take()
		st.Finalize(t, d, first, first)
		take()
	}
	_, err = d.Purge(8, storage.InvalidTxID)
	st.Must(t, err)
	take()
	_, err = d.Discard(20)
	st.Must(t, err)
	take()
	for i, s := range taken {
		if !slices.Equal(s.got, s.copied) {
			t.Errorf("snapshot %d was changed: %v, was %v", i, s.got, s.copied)
		}
	}
	want := []storage.Segment{{First: 7, Last: 9, Name: storage.FinalizedName(7, 9)}}
	for first := storage.TxID(10); first < 20; first++ {
		want = append(want, storage.Segment{First: first, Last: first, Name: storage.FinalizedName(first, first)})
	}
	if !slices.Equal(d.Segments(), want) {
		t.Errorf("final segments = %v", d.Segments())
	}
}

// TestIndexIsNotListedAgain: changing a single segment updates the index without listing the directory.
func TestIndexIsNotListedAgain(t *testing.T) {
	lists := 0
	d := st.MustOpen(t, memfs.Inject(st.Formatted(t).DurableCopy(), func(op memfs.Op) error {
		if op.Kind == "readdir" {
			lists++
		}
		return nil
	}))
	lists = 0
	st.Finalize(t, d, 7, 9)
	st.Write(t, d, 10, 10)
	s, _, err := d.Find(10)
	st.Must(t, err)
	st.Must(t, d.SetAside(s, storage.SuffixEmpty))
	r := storage.PaxosRecord{Start: 10, End: 12, InProgress: true, AcceptedIn: 5}
	download, err := d.CreateDownload(10, 5)
	st.Must(t, err)
	_, err = download.Write([]byte(st.SegmentFile(10, 12)))
	st.Must(t, err)
	_, err = download.Scan()
	st.Must(t, err)
	st.Must(t, download.Finish())
	st.Must(t, d.SetPaxos(r))
	st.Must(t, download.Promote(r))
	st.Finalize(t, d, 10, 12)
	if lists != 0 {
		t.Errorf("the directory was listed %d times, want 0", lists)
	}
}

// TestOpenSegmentFollowsARename: a reader gets a segment that is finalized between its lookup and its open.
func TestOpenSegmentFollowsARename(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := st.MustOpen(t, mem)
	before, _, err := d.Find(7)
	st.Must(t, err)
	check := func(what string) {
		r, err := d.OpenSegment(before)
		if err != nil {
			t.Fatalf("%s: %v", what, err)
		}
		defer func() { _ = r.File.Close() }()
		data, err := io.ReadAll(io.NewSectionReader(r.File, 0, r.Size))
		if err != nil || string(data) != st.SegmentFile(7, 9) || r.Name != storage.FinalizedName(7, 9) || r.Last != 9 {
			t.Errorf("%s: %v %d bytes %v", what, r.Segment, len(data), err)
		}
	}
	st.Must(t, mem.Rename(st.RootDir+"/"+st.InProgress(7), st.RootDir+"/"+st.Finalized(7, 9)))
	check("renamed without updating the index")
	st.Must(t, mem.Remove(st.RootDir+"/"+st.Finalized(7, 9)))
	if _, err := d.OpenSegment(before); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("gone: %v", err)
	}
}

// TestConcurrentReadersAndWriter: readers open the last segment while a writer rolls.
func TestConcurrentReadersAndWriter(t *testing.T) {
	d := st.MustOpen(t, st.Formatted(t).DurableCopy())
	if _, _, _, err := d.LatestSegment(); err != nil { // Readers can open an in-progress segment only after it is verified.
		t.Fatal(err)
	}
	done := make(chan struct{})
	var readers sync.WaitGroup
	for range 2 {
		readers.Go(func() {
			for {
				select {
				case <-done:
					return
				default:
				}
				segs := d.Segments()
				last := segs[len(segs)-1]
				r, err := d.OpenSegment(last)
				if err != nil {
					t.Errorf("%s: %v", last.Name, err)
					return
				}
				if r.First != last.First {
					t.Errorf("asked for %s, got %s", last.Name, r.Name)
				}
				_ = r.File.Close()
			}
		})
	}
	for first := storage.TxID(10); first < 60; first++ {
		st.Write(t, d, first, first)
		st.Finalize(t, d, first, first)
	}
	close(done)
	readers.Wait()
}

// manySegments returns an in-memory journal with 50,000 finalized segments, such as frequent rolls produce.
func manySegments(b *testing.B) *memfs.Mem {
	disk := st.Formatted(b)
	for first := storage.TxID(10); first <= 500_000; first += 10 {
		disk.Put(st.Finalized(first, first+9), "")
	}
	return disk.DurableCopy()
}

func BenchmarkOpen50000Segments(b *testing.B) {
	mem := manySegments(b)
	b.ReportAllocs()
	for b.Loop() {
		d, err := storage.Open(st.Options(mem))
		st.Must(b, err)
		st.Must(b, d.Close())
	}
}

// BenchmarkRollAmong50000Segments writes and finalizes one segment.
func BenchmarkRollAmong50000Segments(b *testing.B) {
	d := st.MustOpen(b, manySegments(b))
	first := storage.TxID(1_000_001)
	b.ReportAllocs()
	for b.Loop() {
		st.Write(b, d, first, first)
		st.Finalize(b, d, first, first)
		first++
	}
}

// TestIndexAfterAFailedSync: the index reflects a rename even if the directory sync failed. Further changes fail until a retry of the sync
// succeeds, after which the retries stop.
func TestIndexAfterAFailedSync(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	st.Must(t, errorOfPair(d.Scan(st.OpenSegment)))
	d.fail("syncdir", "current")
	d.wantEIO(d.Finalize(st.OpenSegment, 9))
	if !storage.Contains(d.Segments(), finalizedFrom(7, 9)) {
		t.Errorf("the index has %v", d.Segments())
	}
	d.wantEIO(d.SetAside(finalizedFrom(1, 3), storage.SuffixStale))
	d.wantIndex(1, 4, 7)
	d.wantEIO(d.access.SyncNames())
	d.hook = nil
	st.Must(t, d.Settle())
	d.fail("syncdir", "current")
	st.Must(t, errors.Join(d.Settle(), d.Close(), d.Settle()))
}

// TestListingAfterAFailedChange: the index that is rebuilt after a failed change omits both removed and manually added files. The Dir
// remembers the finalized segments that were removed, but forgets a fetched segment whose file is gone.
func TestListingAfterAFailedChange(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	d.disk.Remove(st.Finalized(4, 6)).Remove(st.InProgress(7)).Put(st.Finalized(20, 22), "")
	d.failChange()
	d.wantIndex(1)
	if !d.access.Had(finalizedFrom(4, 6)) || d.access.Owns(st.OpenSegment) {
		t.Error("a removed finalized segment is forgotten, or a removed segment in progress is still owned")
	}
	st.Must(t, d.moveIn(10, 12))
	d.disk.Remove(st.Finalized(10, 12))
	d.fail("syncdir", "current")
	d.wantEIO(errorOfPair(d.access.ShowMovedIn(nil, syscall.EIO)))
	if d.access.Owns(finalizedFrom(10, 12)) {
		t.Error("a fetched segment without a file still waits for the index")
	}
}

// TestIndexSurvivesAFailedListing: the index stays unchanged while current/ cannot be listed, VERSION cannot be read to confirm the
// journal's identity, or the directory is not locked.
func TestIndexSurvivesAFailedListing(t *testing.T) {
	for kind, name := range map[string]string{"readdir": "current", "readat": "current/VERSION"} {
		d := openSpied(t, st.Formatted(t))
		d.fail(kind, name)
		d.failChange()
		d.wantEIO(d.Settle())
		d.wantIndex(1, 4, 7)
		st.Must(t, d.Close())
		st.WantError(t, d.Settle(), javaerr.IOException, "Directory "+st.RootDir+" is not locked")
	}
}

// TestOpenSegmentRefusals: a reader never gets an unverified file, even if a verified copy replaces the file meanwhile. The error tells a
// removed segment from a failing disk, and no file stays open.
func TestOpenSegmentRefusals(t *testing.T) {
	for _, c := range []struct {
		before string // the operation before which do runs
		do     func(*spiedDir) error
		words  string
	}{
		{"fstat", func(d *spiedDir) error { return errorOfPair(d.Scan(st.OpenSegment)) }, "has not been synced since"},
		{"fstat", func(*spiedDir) error { return syscall.EIO }, syscall.EIO.Error()},
		{"readdir", func(*spiedDir) error { return syscall.EIO }, "Invalid directory or I/O error"},
		{"readdir", func(d *spiedDir) error { return d.SetAside(st.OpenSegment, storage.SuffixStale) }, fs.ErrNotExist.Error()},
	} {
		d := openSpied(t, st.Formatted(t))
		files := d.files
		d.hook = func(op memfs.Op) error {
			if op.Kind != c.before {
				return nil
			}
			d.hook = nil
			return c.do(d)
		}
		if _, err := d.OpenSegment(st.OpenSegment); err == nil || !strings.Contains(err.Error(), c.words) || d.files != files {
			t.Errorf("got %v, want %q; %d files left open", err, c.words, d.files-files)
		}
	}
}

// TestFailedRenameDoesNotClaimTarget: after a failed rename, a file with the target name is treated as manually added, so it must be
// checked before it is used.
func TestFailedRenameDoesNotClaimTarget(t *testing.T) {
	d := spyOnFormatted(t)
	st.Must(t, d.scanOpenSegment())
	d.failPrefix("rename")
	d.wantErr(d.Finalize(st.OpenSegment, 9), errSpied)
	if d.access.Owns(finalizedFrom(7, 9)) {
		t.Error("the node owns a finalized segment that it has not made")
	}
}
