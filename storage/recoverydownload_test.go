package storage_test

import (
	"errors"
	"io/fs"
	"slices"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	"gojn/storage/vfs"
)

const downloadPath = currentDir + "/edits_inprogress_0000000000000000007.epoch=5"

// accepted is the recovery record of segment 7-8; segment 7-9 is there before.
var accepted = storage.PaxosRecord{Start: 7, End: 8, InProgress: true, AcceptedIn: 5}

// recovery is a download for the accept of segment 7.
type recovery struct {
	t    *testing.T
	mem  *vfs.Mem
	d    *storage.Dir
	w    *storage.Download
	read int    // operations
	fail string // the kind of operation that fails
}

// newRecovery writes content in pieces, where an earlier attempt has left a longer file.
func newRecovery(t *testing.T, content string) *recovery {
	t.Helper()
	r := &recovery{t: t, mem: formatted(t).put("current/"+storage.DownloadName(7, 5)+".part", segmentFile(7, 20)).settled()}
	r.d = mustOpen(t, vfs.Inject(r.mem, func(op vfs.Op) error {
		if op.Kind == "readat" {
			r.read++
		}
		if op.Kind == r.fail {
			return &vfs.Torn{Bytes: 2, Err: errInjected}
		}
		return nil
	}))
	var err error
	r.w, err = r.d.CreateDownload(7, 5)
	must(t, err)
	for piece := range slices.Chunk([]byte(content), 9) {
		_, err := r.w.Write(piece)
		must(t, err)
	}
	return r
}

func (r *recovery) scan() {
	_, err := r.w.Scan()
	must(r.t, err)
}

// finish does all that comes before the rename.
func (r *recovery) finish() {
	r.scan()
	must(r.t, r.w.Finish())
	must(r.t, r.d.SetPaxos(accepted))
	r.read = 0
}

// want checks the segment, now and after a power cut.
func (r *recovery) want(segment string) {
	r.t.Helper()
	if s, ok, err := r.d.Find(7); err != nil || !ok || s != openSegment {
		r.t.Errorf("found %v %v %v", s, ok, err)
	}
	for _, mem := range []*vfs.Mem{r.mem, r.mem.CrashClone(nil)} {
		if got := readFrom(r.t, mem, rootDir+"/"+inProgress(7)); got != segment {
			r.t.Errorf("segment of %d bytes, want %d", len(got), len(segment))
		}
	}
}

// TestPromote: an accepted download durably takes the segment's place, without being read again.
func TestPromote(t *testing.T) {
	r := newRecovery(t, segmentFile(7, 8))
	r.finish()
	must(t, r.w.Promote(accepted))
	if r.read > 0 {
		t.Errorf("%d reads", r.read)
	}
	r.want(segmentFile(7, 8))
	if err := r.w.Promote(accepted); !errors.Is(err, fs.ErrClosed) {
		t.Errorf("twice: %v", err)
	}
	must(t, r.w.Abandon())
	r.fail = "syncdir" // the record goes only after a sync of the rename
	if err := r.d.DeletePaxos(7); err == nil {
		t.Error("the record was removed without a sync")
	}
	r.fail = ""
	r.want(segmentFile(7, 8))
}

// TestCompleteAccept: an accept whose rename failed is completed later, once, if the download is what was accepted.
func TestCompleteAccept(t *testing.T) {
	r := newRecovery(t, segmentFile(7, 8))
	r.finish()
	r.fail = "rename"
	if err := r.w.Promote(accepted); err == nil {
		t.Fatal("no error")
	}
	r.fail = ""
	must(t, r.w.Abandon())
	for _, want := range []bool{true, false} {
		if renamed, err := r.d.CompleteAccept(accepted); err != nil || renamed != want {
			t.Errorf("renamed %t, %v", renamed, err)
		}
	}
	r.want(segmentFile(7, 8))

	r = newRecovery(t, segmentFile(8, 8))
	r.finish()
	if renamed, err := r.d.CompleteAccept(accepted); renamed || err != nil {
		t.Errorf("a segment that begins at txid 8: renamed %t, %v", renamed, err)
	}
	r.want(segmentFile(7, 9))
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
		{"not scanned", segmentFile(7, 8), func(r *recovery) { must(t, r.w.Finish()) }, accepted, unfinished},
		{"not finished", segmentFile(7, 8), (*recovery).scan, accepted, unfinished},
		{"written to after the scan", segmentFile(7, 8), func(r *recovery) {
			r.scan()
			_, err := r.w.Write([]byte("x"))
			must(t, errors.Join(err, r.w.Finish()))
		}, accepted, unfinished},
		{"another end", segmentFile(7, 9), (*recovery).finish, accepted, "The download of segment 7 in epoch 5 up to txid 9" + other},
		{"another epoch", segmentFile(7, 8), (*recovery).finish, storage.PaxosRecord{Start: 7, End: 8, AcceptedIn: 6},
			"The download of segment 7 in epoch 5 up to txid 8" + other},
		{"another segment", segmentFile(7, 8), (*recovery).finish, storage.PaxosRecord{Start: 1, End: 8, AcceptedIn: 5},
			"The download of segment 7 in epoch 5 up to txid 8" + other},
		{"no transactions", segmentFile(7, 6), (*recovery).finish, storage.PaxosRecord{Start: 7, End: 0, AcceptedIn: 5},
			"The download of segment 7 in epoch 5 up to txid 0" + other},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRecovery(t, c.content)
			c.prepare(r)
			wantError(t, r.w.Promote(c.record), javaerr.IllegalState, c.words)
			r.want(segmentFile(7, 9))
			if !has(t, r.mem, downloadPath) && !has(t, r.mem, downloadPath+".part") {
				t.Error("the download is gone")
			}
		})
	}
	r := newRecovery(t, segmentFile(7, 8))
	r.finish()
	must(t, r.d.Finalize(openSegment, 9))
	wantError(t, r.w.Promote(accepted), javaerr.IllegalState, "Segment 7 was finalized before")
	r = newRecovery(t, segmentFile(7, 8))
	r.finish()
	must(t, r.d.Close())
	wantError(t, r.w.Promote(accepted), javaerr.IOException, "Directory "+rootDir+" is not locked by this journal")
	if readFrom(t, r.mem, rootDir+"/"+inProgress(7)) != segmentFile(7, 9) {
		t.Error("the segment was replaced")
	}
}

// TestAbandon: an abandoned download is removed unless its record may count, and cannot be used any further.
func TestAbandon(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(r *recovery)
		kept    bool
	}{
		"written":  {func(*recovery) {}, false},
		"finished": {func(r *recovery) { must(t, r.w.Finish()) }, false},
		"recorded": {(*recovery).finish, true},
		"after an earlier recovery": {func(r *recovery) {
			must(t, errors.Join(r.w.Finish(), r.d.SetPaxos(storage.PaxosRecord{Start: 7, End: 9, InProgress: true, AcceptedIn: 4})))
		}, false},
		"not synced": {func(r *recovery) {
			if r.fail = "sync"; r.w.Finish() == nil {
				t.Error("it is finished")
			}
			r.fail = ""
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRecovery(t, segmentFile(7, 8))
			c.prepare(r)
			must(t, errors.Join(r.w.Abandon(), r.w.Abandon()))
			if has(t, r.mem, downloadPath) != c.kept || has(t, r.mem, downloadPath+".part") {
				t.Errorf("left are %q", names(t, r.mem, currentDir))
			}
			_, err := r.w.Write([]byte("x"))
			for _, err := range []error{err, r.w.Finish(), r.w.Promote(accepted)} {
				if !errors.Is(err, fs.ErrClosed) {
					t.Errorf("after Abandon: %v", err)
				}
			}
			r.want(segmentFile(7, 9))
		})
	}
}

// TestDownloadAgain: a second download leaves a finished one alone until it is finished itself, and a failed write ends it.
func TestDownloadAgain(t *testing.T) {
	r := newRecovery(t, segmentFile(7, 8))
	r.finish()
	again, err := r.d.CreateDownload(7, 5)
	must(t, err)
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
	must(t, again.Abandon())
	if got := readFrom(t, r.mem, downloadPath); got != segmentFile(7, 8) {
		t.Errorf("the finished one has %d bytes", len(got))
	}
}
