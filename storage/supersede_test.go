package storage_test

import (
	"errors"
	"fmt"
	"os"
	"path"
	"strings"
	"syscall"
	"testing"

	"gojn/storage"
	"gojn/storage/editlog"
	st "gojn/storage/storagetest"
	"gojn/storage/storagetest/frame"
	"gojn/storage/vfs/memfs"
)

// TestCutShort: a finalized segment is a truncated version of a longer range only if that range ends just before the next segment.
func TestCutShort(t *testing.T) {
	segs := []storage.Segment{{First: 1, Last: 5}, {First: 10, Last: 12}}
	for last := storage.TxID(4); last <= 12; last++ {
		if _, ok := storage.CutShort(segs, storage.Range{First: 1, Last: last}); ok != (last == 9) {
			t.Errorf("1-%d: %t", last, ok)
		}
	}
}

// TestOpenResolvesDuplicateSegments: Open resolves each pair of a finalized and an in-progress file with the same first txid independently.
// Each case starts with txids 7-9 in progress, and with identical files of both kinds for txids 20-22.
func TestOpenResolvesDuplicateSegments(t *testing.T) {
	ended := st.SegmentFile(7, 7) + string(frame.Encode(23, 8, nil))
	other := st.SegmentFile(7, 7) + st.OtherEdit(8)
	for name, c := range map[string]struct {
		change     func(*st.Disk)
		unreadable bool   // whether reads of in-progress segment 7 fail
		want       string // the segments from 7 on, and the number of disputes
	}{
		"shorter, reaches the next segment": {change: func(d *st.Disk) {
			d.Put(st.Finalized(7, 8), st.SegmentFile(7, 8)).Put(st.Finalized(9, 19), st.SegmentFile(9, 19))
		}, want: "[7-8 9-19 20-22] 0"},
		"shorter, with an end op": {change: func(d *st.Disk) {
			d.Put(st.InProgress(7), ended+string(frame.Range(9, 9))).Put(st.Finalized(7, 8), ended)
		}, want: "[7-8 20-22] 0"},
		"shorter, end unproven": {change: func(d *st.Disk) { d.Put(st.Finalized(7, 8), st.SegmentFile(7, 8)) }, want: "[7 20-22] 0"},
		"different edits":       {change: func(d *st.Disk) { d.Put(st.Finalized(7, 8), other) }, want: "[7 7-8 20-22] 1"},
		"different edits in two segments": {change: func(d *st.Disk) {
			d.Put(st.Finalized(7, 8), other).Put(st.Finalized(20, 22), st.SegmentFile(20, 21)+st.OtherEdit(22))
		}, want: "[7 7-8 20 20-22] 2"},
		"the only transaction differs": {change: func(d *st.Disk) {
			d.Put(st.InProgress(7), st.SegmentFile(7, 6)+st.OtherEdit(7)).Put(st.Finalized(7, 9), st.SegmentFile(7, 9))
		}, want: "[7-9 20-22] 0"},
		"unreadable local file": {change: func(d *st.Disk) { d.Put(st.Finalized(7, 9), st.SegmentFile(7, 9)) },
			unreadable: true, want: "[7-9 20-22] 0"},
	} {
		files := st.Formatted(t).Put(st.InProgress(20), st.SegmentFile(20, 22)).Put(st.Finalized(20, 22), st.SegmentFile(20, 22))
		c.change(files)
		d := st.MustOpen(t, memfs.Inject(files.DurableCopy(), func(op memfs.Op) error {
			if c.unreadable && op.Kind == "readat" && path.Base(op.Path) == storage.InProgressName(7) {
				return syscall.EIO
			}
			return nil
		}))
		var got []string
		for _, s := range d.Segments()[2:] {
			if s.InProgress {
				got = append(got, s.First.String())
			} else {
				got = append(got, storage.Range{First: s.First, Last: s.Last}.String())
			}
		}
		if fmt.Sprint(got, len(d.Disputes())) != c.want {
			t.Errorf("%s: %v, %d disputes; want %s", name, got, len(d.Disputes()), c.want)
		}
	}
}

// TestRepairedSegmentSupersedesInProgress: once a corrupt finalized file is repaired, it supersedes the in-progress file with the same
// first txid.
func TestRepairedSegmentSupersedesInProgress(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	files := st.DiskOn(t, mem)
	whole := st.ReadFrom(t, mem, files.Path(st.Finalized(4, 6)))
	files.Put("current/"+storage.InProgressName(4), whole).Put(st.Finalized(4, 6), whole[:len(whole)-1])
	d := st.MustOpen(t, mem)
	if _, _, err := d.Find(4); err == nil {
		t.Fatal("Find succeeded although two conflicting segments start at txid 4")
	}
	files.Put(st.Finalized(4, 6), whole)
	_, err := d.Discard(7)
	st.Must(t, err)
	if s, ok, err := d.Find(4); err != nil || !ok || s.InProgress || d.Present(s) != nil {
		t.Errorf("Find after the repair = %v, %t, %v; want the finalized segment", s, ok, err)
	}
}

// TestEndsSegment: a file ends with OP_END_LOG_SEGMENT only if its last bytes have both that opcode and the last txid, so neither similar
// bytes inside a transaction nor another operation without a body matches.
func TestEndsSegment(t *testing.T) {
	const end, start = 23, 24
	for name, c := range map[string]struct {
		last []byte
		want bool
	}{
		"end op": {frame.Encode(end, 5, nil), true}, "start op": {frame.Encode(start, 5, nil), false},
		"end op with the wrong txid": {frame.Encode(end, 4, nil), false},
	} {
		mem := st.NewDisk(t).Put("file", string(c.last)).DurableCopy()
		file, err := mem.OpenFile(st.RootDir+"/file", os.O_RDONLY, 0)
		st.Must(t, err)
		if got := storage.EndsSegment(file, editlog.Scan{End: 5, EndOffset: int64(len(c.last))}); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
		st.Must(t, file.Close())
	}
}

// TestFailedSyncAfterSuperseding: if the directory sync fails after a superseded segment is set aside, it is retried before the next
// change, so that a power cut cannot bring the segment back.
func TestFailedSyncAfterSuperseding(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	fsys, failing := st.FailingAt(mem, "syncdir", "current")
	d, whole := st.MustOpen(t, fsys), storage.Range{First: 7, Last: 9}.Segment()
	st.WriteTo(t, mem, st.CurrentDir+"/"+whole.Name, []byte(st.SegmentFile(7, 9)))
	*failing = true
	if aside, err := storage.AccessOf(d).Adopt([]storage.Segment{whole}); len(aside) != 1 || err == nil {
		t.Fatalf("Adopt = %v, %v; want one segment set aside and an error", aside, err)
	}
	record := storage.PaxosRecord{Start: 10, End: 11, AcceptedIn: 1}
	if d.SetPaxos(record) == nil {
		t.Error("a record is written while the sync still fails")
	}
	*failing = false
	st.Must(t, d.SetPaxos(record))
	if st.Exists(t, mem.CrashClone(nil), st.RootDir+"/"+st.InProgress(7)) {
		t.Error("the segment in progress comes back after a power cut")
	}
}

// TestFailedSupersedingIsRepeated: if deleting the recovery record or renaming the superseded in-progress segment fails, the next lookup
// retries it.
func TestFailedSupersedingIsRepeated(t *testing.T) {
	for _, op := range []string{"remove current/paxos/7", "rename"} {
		d := spyOnFormatted(t)
		st.Must(t, errors.Join(d.scanOpenSegment(), d.SetPaxos(st.AcceptedRecord)))
		fetched := d.fetch(7, 9)
		d.failPrefix(op)
		d.wantErr(d.Settle(), errSpied)
		d.hook = nil
		d.wantSegmentAt(7, fetched)
		if d.wantVerified(st.OpenSegment, false); d.has("current/paxos/7") {
			t.Errorf("%s: the recovery record was not removed", op)
		}
	}
}

// TestSupersedingWithDiskErrorAtStartup: if Open succeeds despite a failed operation, it serves either the finalized or the in-progress
// file of a segment. A finalized file that could not be rewritten is not mistaken for a manually added one.
func TestSupersedingWithDiskErrorAtStartup(t *testing.T) {
	ended, final := st.SegmentFile(7, 7)+string(frame.Encode(23, 8, nil)), storage.Range{First: 7, Last: 8}.Segment()
	spiedCall{
		before: func(d *spiedDir) error {
			d.disk.Put(st.InProgress(7), ended+string(frame.Range(9, 9))).Put(st.Finalized(7, 8), ended)
			return d.Close()
		},
		run: (*spiedDir).start, harmless: ".*",
		after: func(d *spiedDir, failed string, err error) {
			if err != nil || d.Problem() != nil {
				return
			}
			if _, ok, err := d.Find(7); !ok || failed == "sync "+rewriteTempFile && !d.access.Owns(final) {
				t.Errorf("%s has failed: found %t, %v", failed, ok, err)
			}
		},
	}.failEach(t)
}

// TestCompareWithHeavilyCorruptFile: Compare returns ErrUnclear if either file is corrupt in too many places. The error is also ErrDisputed
// only if the corrupt file is the local one.
func TestCompareWithHeavilyCorruptFile(t *testing.T) {
	final := storage.Range{First: 7, Last: 9}.Segment()
	for name, disputed := range map[string]bool{st.InProgress(7): true, "fetched": false} {
		d := spyOnFormatted(t)
		d.disk.Put("fetched", st.SegmentFile(7, 9)).Put(name, st.SegmentFile(7, 7)+strings.Repeat(st.OtherEdit(7), 5000))
		_, err := d.Compare(st.OpenSegment, final, d.Path("fetched"))
		d.wantErr(err, editlog.ErrUnclear)
		if errors.Is(err, storage.ErrDisputed) != disputed || strings.Contains(fmt.Sprint(err), "cannot be compared") != disputed {
			t.Errorf("%s: %v", name, err)
		}
	}
}
