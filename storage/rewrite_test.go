package storage_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"gojn/storage"
	st "gojn/storage/storagetest"
)

// TestRewriteReplacesLeftoverCopy: a temporary copy left by an earlier rewrite does not prevent the next rewrite from creating its own.
func TestRewriteReplacesLeftoverCopy(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	d := st.MustOpen(t, mem)
	left, err := mem.OpenFile(d.SegmentPath("gojn.renewed"), os.O_RDWR|os.O_CREATE, 0o666)
	st.Must(t, err)
	st.Must(t, left.Close())
	s := d.Segments()[0]
	before, err := mem.Stat(d.SegmentPath(s.Name))
	st.Must(t, err)
	_, err = d.Scan(s)
	st.Must(t, err)
	after, err := mem.Stat(d.SegmentPath(s.Name))
	st.Must(t, err)
	if there, _ := storage.Exists(mem, left.Name()); there || mem.SameFile(before, after) {
		t.Errorf("no new copy has replaced the segment; the old copy is there: %t", there)
	}
}

const rewriteTempFile = "current/gojn.renewed"

// TestRewriteReportsEachFailure: a rewrite, whether by copying or in place, returns every disk error and leaves no temporary copy or open
// file.
func TestRewriteReportsEachFailure(t *testing.T) {
	for _, free := range []int64{st.AmpleSpace, 0} {
		spiedCall{
			before: func(d *spiedDir) error { st.LimitFreeSpace(d.disk.Mem, free, 100); return nil },
			run:    (*spiedDir).scanOpenSegment, harmless: "statfs .|close current/edits.*|remove " + rewriteTempFile,
			after: func(d *spiedDir, failed string, err error) {
				if d.wantVerified(st.OpenSegment, err == nil); d.has(rewriteTempFile) {
					t.Errorf("%s failed, and the temporary copy was not removed", failed)
				}
			},
		}.failEach(t)
	}
}

// TestRewriteRunsOutOfSpace: a copy that fills the disk gives its space back at once, and the segment is rewritten in place.
func TestRewriteRunsOutOfSpace(t *testing.T) {
	d := spyOnDisk(t, st.Formatted(t).Put(st.InProgress(7), st.SegmentFile(7, 500)))
	d.disk.Mem.SetClock(st.FixedNow) // The rewrite changes the file's modification time.
	r := d.BeginRewrite(st.OpenSegment)
	defer r.Close()
	st.LimitFreeSpace(d.disk.Mem, 4096, 100)
	r.Run()
	if n := len(d.disk.Read(rewriteTempFile)); n > 0 {
		t.Errorf("the temporary copy still occupies %d bytes", n)
	}
	if _, err := d.EndRewrite(r); err != nil || d.disk.Read(st.InProgress(7)) != st.SegmentFile(7, 500) {
		t.Errorf("the rewrite failed or changed the segment: %v", err)
	}
}

// TestRewriteKeepsADamagedFile: a damaged finalized file is neither trusted nor replaced, so a repair still finds its link in previous/.
func TestRewriteKeepsADamagedFile(t *testing.T) {
	d := spyOnFormatted(t)
	st.CorruptSegment(t, d.disk.Mem, st.CurrentDir, 4, 6)
	if _, err := d.Scan(d.Segments()[1]); err != nil || d.did("rename") {
		t.Errorf("Scan = %v with operations %q, want no error and no rename", err, d.ops)
	}
	d.wantVerified(d.Segments()[1], false)
}

// TestLaterRewriteStopsTheEarlier: once another rewrite has begun, a rewrite writes and installs nothing, and does not disturb the other.
func TestLaterRewriteStopsTheEarlier(t *testing.T) {
	d := spyOnFormatted(t)
	earlier, later := d.BeginRewrite(d.Segments()[0]), d.BeginRewrite(d.Segments()[1])
	defer earlier.Close()
	defer later.Close()
	if earlier.Run(); d.did("writeat") {
		t.Error("the stopped rewrite writes")
	}
	_, err := d.EndRewrite(earlier)
	d.wantErr(err, storage.ErrRewriteStopped)
	later.Run()
	_, err = d.EndRewrite(later)
	st.Must(t, err)

	last := d.BeginRewrite(d.Segments()[0])
	defer last.Close()
	last.Run()
	d.access.Forget(d.fetch(7, 9)) // EndRewrite itself has to rewrite this file first.
	_, err = d.EndRewrite(last)
	d.wantErr(err, storage.ErrRewriteStopped)
}

// TestRewriteTerminatesSegment: zeros after the last transaction get a terminator, and no other byte changes.
func TestRewriteTerminatesSegment(t *testing.T) {
	for _, name := range []string{st.InProgress(7), st.Finalized(7, 9)} {
		for tail, want := range map[string]string{"\x00\x00\xff": "\xff\x00\xff", "\xff\x00": "\xff\x00", "\x00\x07": "\x00\x07", "": ""} {
			disk := st.Formatted(t).Remove(st.InProgress(7)).Put(name, st.SegmentFile(7, 9)+tail)
			mem := disk.DurableCopy()
			_, _, _, err := st.MustOpen(t, mem).LatestSegment()
			if got := st.ReadFrom(t, mem, disk.Path(name)); err != nil || got != st.SegmentFile(7, 9)+want {
				t.Errorf("%s with the tail %q ends in %q: %v", name, tail, got[len(got)-len(tail):], err)
			}
		}
	}
}

// TestTerminatorIsWrittenOnce: only a segment that lacks the terminator gets another write. Neither is read again at its next use.
func TestTerminatorIsWrittenOnce(t *testing.T) {
	for tail, want := range map[string]int{"\xff\xff": 1, "\x00\x00": 2} {
		d := spyOnDisk(t, st.Formatted(t).Put(st.InProgress(7), st.SegmentFile(7, 9)+tail))
		d.disk.Mem.SetClock(func() time.Time { return time.Unix(int64(len(d.ops)), 0) }) // Each write changes the modification time.
		st.Must(t, d.scanOpenSegment())
		if got := strings.Count(strings.Join(d.ops, "\n"), "writeat "); got != want {
			t.Errorf("the tail %q costs %d writes, want %d", tail, got, want)
		}
		d.ops = nil
		if st.Must(t, d.scanOpenSegment()); d.did("readat") {
			t.Errorf("with the tail %q, the segment is read again: %q", tail, d.ops)
		}
	}
}

// TestFailedTermination: a segment that lacks its terminator is not used if any operation of its rewrite fails.
func TestFailedTermination(t *testing.T) {
	spiedCall{
		disk:     st.Formatted(t).Put(st.InProgress(7), st.SegmentFile(7, 9)+"\x00\x00"),
		run:      (*spiedDir).scanOpenSegment,
		harmless: "statfs .*|close " + st.InProgress(7),
	}.failEach(t)
}
