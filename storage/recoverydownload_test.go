package storage_test

import (
	"errors"
	"io"
	"io/fs"
	"slices"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

const downloadPath = st.CurrentDir + "/edits_inprogress_0000000000000000007.epoch=5"

// recovery is a test fixture that holds the download of segment 7 during acceptRecovery.
type recovery struct {
	t    *testing.T
	mem  *memfs.Mem
	d    *storage.Dir
	w    *storage.Download
	read int    // the number of read operations
	fail string // the kind of operation that fails
}

// newRecovery creates the download and writes content to it in small chunks, over a longer file left by an earlier attempt.
func newRecovery(t *testing.T, content string) *recovery {
	t.Helper()
	r := &recovery{t: t, mem: st.Formatted(t).Put("current/"+storage.DownloadName(7, 5)+".part", st.SegmentFile(7, 20)).DurableCopy()}
	r.d = st.MustOpen(t, memfs.Inject(r.mem, func(op memfs.Op) error {
		if op.Kind == "readat" {
			r.read++
		}
		if op.Kind == r.fail {
			return &memfs.Torn{Bytes: 2, Err: errInjected}
		}
		return nil
	}))
	var err error
	r.w, err = r.d.CreateDownload(7, 5)
	st.Must(t, err)
	for piece := range slices.Chunk([]byte(content), 9) {
		_, err := r.w.Write(piece)
		st.Must(t, err)
	}
	return r
}

func (r *recovery) scan() {
	_, err := r.w.Scan()
	st.Must(r.t, err)
}

// finish performs every step before Promote: it scans and finishes the download and writes the recovery record.
func (r *recovery) finish() {
	r.scan()
	st.Must(r.t, r.w.Finish())
	st.Must(r.t, r.d.SetPaxos(st.AcceptedRecord))
	r.read = 0
}

// want checks the content of in-progress segment 7, both now and after a power cut.
func (r *recovery) want(segment string) {
	r.t.Helper()
	if s, ok, err := r.d.Find(7); err != nil || !ok || s != st.OpenSegment {
		r.t.Errorf("found %v %v %v", s, ok, err)
	}
	for _, mem := range []*memfs.Mem{r.mem, r.mem.CrashClone(nil)} {
		if got := st.ReadFrom(r.t, mem, st.RootDir+"/"+st.InProgress(7)); got != segment {
			r.t.Errorf("segment of %d bytes, want %d", len(got), len(segment))
		}
	}
}

// TestPromote: an accepted download durably takes the segment's place, without being read again.
func TestPromote(t *testing.T) {
	r := newRecovery(t, st.SegmentFile(7, 8))
	r.finish()
	st.Must(t, r.w.Promote(st.AcceptedRecord))
	if r.read > 0 {
		t.Errorf("got %d reads, want none", r.read)
	}
	r.want(st.SegmentFile(7, 8))
	if err := r.w.Promote(st.AcceptedRecord); !errors.Is(err, fs.ErrClosed) {
		t.Errorf("twice: %v", err)
	}
	st.Must(t, r.w.Abandon())
	r.fail = "syncdir" // The record may be deleted only after the rename is synced.
	if err := r.d.DeletePaxos(7); err == nil {
		t.Error("the record was removed without a sync")
	}
	r.fail = ""
	r.want(st.SegmentFile(7, 8))
}

// TestCompleteAccept: if Promote fails to rename a download, CompleteAccept renames it exactly once, provided that it matches the recovery
// record.
func TestCompleteAccept(t *testing.T) {
	r := newRecovery(t, st.SegmentFile(7, 8))
	r.finish()
	r.fail = "rename"
	if err := r.w.Promote(st.AcceptedRecord); err == nil {
		t.Fatal("Promote succeeded, want an error")
	}
	r.fail = ""
	st.Must(t, r.w.Abandon())
	for _, want := range []bool{true, false} {
		if renamed, err := r.d.CompleteAccept(st.AcceptedRecord); err != nil || renamed != want {
			t.Errorf("renamed %t, %v", renamed, err)
		}
	}
	r.want(st.SegmentFile(7, 8))

	r = newRecovery(t, st.SegmentFile(8, 8))
	r.finish()
	if renamed, err := r.d.CompleteAccept(st.AcceptedRecord); renamed || err != nil {
		t.Errorf("a segment that begins at txid 8: renamed %t, %v", renamed, err)
	}
	r.want(st.SegmentFile(7, 9))
}

// TestPromoteRefusals: a download that was not finished, checked and accepted does not take the segment's place, and is kept.
func TestPromoteRefusals(t *testing.T) {
	const unfinished, other = "The download of segment 7 is not finished and checked", " is not what was accepted: "
	for _, c := range []struct {
		name    string
		content string
		prepare func(r *recovery)
		record  storage.PaxosRecord
		words   string
	}{
		{"not scanned", st.SegmentFile(7, 8), func(r *recovery) { st.Must(t, r.w.Finish()) }, st.AcceptedRecord, unfinished},
		{"not finished", st.SegmentFile(7, 8), (*recovery).scan, st.AcceptedRecord, unfinished},
		{"written to after the scan", st.SegmentFile(7, 8), func(r *recovery) {
			r.scan()
			_, err := r.w.Write([]byte("x"))
			st.Must(t, errors.Join(err, r.w.Finish()))
		}, st.AcceptedRecord, unfinished},
		{"moved away after the scan", st.SegmentFile(7, 8), func(r *recovery) {
			r.scan()
			st.Must(t, errors.Join(r.w.MoveTo(io.Discard), r.w.Finish()))
		}, st.AcceptedRecord, unfinished},
		{"another end", st.SegmentFile(7, 9), (*recovery).finish, st.AcceptedRecord, "The download of segment 7 in epoch 5 up to txid 9" + other},
		{"another epoch", st.SegmentFile(7, 8), (*recovery).finish, storage.PaxosRecord{Start: 7, End: 8, AcceptedIn: 6},
			"The download of segment 7 in epoch 5 up to txid 8" + other},
		{"another segment", st.SegmentFile(7, 8), (*recovery).finish, storage.PaxosRecord{Start: 1, End: 8, AcceptedIn: 5},
			"The download of segment 7 in epoch 5 up to txid 8" + other},
		{"no transactions", st.SegmentFile(7, 6), (*recovery).finish, storage.PaxosRecord{Start: 7, End: 0, AcceptedIn: 5},
			"The download of segment 7 in epoch 5 up to txid 0" + other},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRecovery(t, c.content)
			c.prepare(r)
			st.WantError(t, r.w.Promote(c.record), javaerr.IllegalState, c.words)
			r.want(st.SegmentFile(7, 9))
			if !st.Exists(t, r.mem, downloadPath) && !st.Exists(t, r.mem, downloadPath+".part") {
				t.Error("the download is gone")
			}
		})
	}
	r := newRecovery(t, st.SegmentFile(7, 8))
	r.finish()
	st.Must(t, r.d.Finalize(st.OpenSegment, 9))
	st.WantError(t, r.w.Promote(st.AcceptedRecord), javaerr.IllegalState, "Segment 7 was finalized before")
	r = newRecovery(t, st.SegmentFile(7, 8))
	r.finish()
	st.Must(t, r.d.Close())
	st.WantError(t, r.w.Promote(st.AcceptedRecord), javaerr.IOException, "Directory "+st.RootDir+" is not locked by this journal")
	if st.ReadFrom(t, r.mem, st.RootDir+"/"+st.InProgress(7)) != st.SegmentFile(7, 9) {
		t.Error("the segment was replaced")
	}
}

// TestAbandon: an abandoned download can no longer be used, and is removed unless a recovery record of the same epoch exists.
func TestAbandon(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(r *recovery)
		kept    bool
	}{
		"written":  {func(*recovery) {}, false},
		"finished": {func(r *recovery) { st.Must(t, r.w.Finish()) }, false},
		"recorded": {(*recovery).finish, true},
		"after an earlier recovery": {func(r *recovery) {
			st.Must(t, errors.Join(r.w.Finish(), r.d.SetPaxos(storage.PaxosRecord{Start: 7, End: 9, InProgress: true, AcceptedIn: 4})))
		}, false},
		"not synced": {func(r *recovery) {
			if r.fail = "sync"; r.w.Finish() == nil {
				t.Error("Finish succeeded despite the failed sync")
			}
			r.fail = ""
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRecovery(t, st.SegmentFile(7, 8))
			c.prepare(r)
			st.Must(t, errors.Join(r.w.Abandon(), r.w.Abandon()))
			if st.Exists(t, r.mem, downloadPath) != c.kept || st.Exists(t, r.mem, downloadPath+".part") {
				t.Errorf("unexpected files after Abandon: %q", st.Names(t, r.mem, st.CurrentDir))
			}
			_, err := r.w.Write([]byte("x"))
			for _, err := range []error{err, r.w.Finish(), r.w.Promote(st.AcceptedRecord)} {
				if !errors.Is(err, fs.ErrClosed) {
					t.Errorf("after Abandon: %v", err)
				}
			}
			r.want(st.SegmentFile(7, 9))
		})
	}
}

// TestDownloadAgain: an unfinished second download does not affect the finished first one. After a failed write, the second download can be
// neither written to nor finished.
func TestDownloadAgain(t *testing.T) {
	r := newRecovery(t, st.SegmentFile(7, 8))
	r.finish()
	again, err := r.d.CreateDownload(7, 5)
	st.Must(t, err)
	r.fail = "writeat"
	for range 2 { // the second time without a fault
		if _, err := again.Write([]byte("abcd")); !errors.Is(err, errInjected) {
			t.Errorf("write: %v", err)
		}
		r.fail = ""
	}
	if err := again.Finish(); !errors.Is(err, errInjected) {
		t.Errorf("finish: %v", err)
	}
	st.Must(t, again.Abandon())
	if got := st.ReadFrom(t, r.mem, downloadPath); got != st.SegmentFile(7, 8) {
		t.Errorf("the finished download changed to %d bytes", len(got))
	}
}

// download returns a scanned and finished download for a recovery record.
func (d *spiedDir) download(r storage.PaxosRecord) *storage.Download {
	d.t.Helper()
	w, err := d.CreateDownload(r.Start, r.AcceptedIn)
	st.Must(d.t, err)
	_, writeErr := w.Write([]byte(st.SegmentFile(r.Start, r.End)))
	_, err = w.Scan()
	st.Must(d.t, errors.Join(writeErr, err, w.Finish()))
	return w
}

// TestAcceptedCopyIsVerified: an accepted download is verified without a rewrite. After a failed rename the segment is unverified, because
// its name may refer to either the old or the new file.
func TestAcceptedCopyIsVerified(t *testing.T) {
	d := spyOnFormatted(t)
	st.Must(t, d.download(st.AcceptedRecord).Promote(st.AcceptedRecord))
	d.wantVerified(st.OpenSegment, true)
	w := d.download(st.AcceptedRecord)
	d.failPrefix("rename")
	d.wantErr(w.Promote(st.AcceptedRecord), errSpied)
	d.wantVerified(st.OpenSegment, false)
	d.hook = nil
	_, err := d.CompleteAccept(st.AcceptedRecord)
	st.Must(t, err)
	d.wantVerified(st.OpenSegment, true)
}

// TestAcceptedCopyCreatesNoDuplicateSegment: an accepted download never ends up alongside a finalized file with the same first txid,
// whether that file was just fetched or is waiting to be purged.
func TestAcceptedCopyCreatesNoDuplicateSegment(t *testing.T) {
	d := spyOnFormatted(t)
	w, fetched := d.download(st.AcceptedRecord), d.fetch(7, 9)
	st.WantError(t, w.Promote(st.AcceptedRecord), javaerr.IllegalState, "Segment 7 was finalized before")

	d = spyOnFormatted(t)
	d.download(st.AcceptedRecord)
	d.fetch(7, 9)
	_, err := d.CompleteAccept(st.AcceptedRecord)
	st.Must(t, err)
	d.wantSegmentAt(7, fetched)

	_, err = d.BeginPurge(7, 7)
	old := storage.PaxosRecord{Start: 4, End: 5, InProgress: true, AcceptedIn: 5}
	st.Must(t, errors.Join(err, d.download(old).Promote(old)))
	if d.has(st.Finalized(4, 6)) {
		t.Error("the purged file is still there")
	}
}

// TestAbandonedDownloadStaysClosed: an abandoned download cannot be read, even if it is empty. Abandoning it again does not remove a later,
// finished download.
func TestAbandonedDownloadStaysClosed(t *testing.T) {
	d := spyOnFormatted(t)
	w, err := d.CreateDownload(7, 5)
	st.Must(t, err)
	st.Must(t, errors.Join(w.Finish(), w.Abandon()))
	_, err = w.Scan()
	d.wantErr(err, fs.ErrClosed)
	d.wantErr(w.MoveTo(io.Discard), fs.ErrClosed)
	later := d.download(st.AcceptedRecord)
	st.Must(t, errors.Join(w.Abandon(), later.Promote(st.AcceptedRecord)))
}
