package storage_test

import (
	"errors"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	st "gojn/storage/storagetest"
)

// FuzzPaxosRecord: any recovery record that parses is unchanged after being encoded and parsed again.
func FuzzPaxosRecord(f *testing.F) {
	real, err := os.ReadFile(st.Testdata(f, "hadoop-3.4.2/current/paxos/16"))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(real, int64(16))
	f.Add([]byte{}, int64(1))
	f.Add([]byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01, 0x0a}, int64(1))
	f.Fuzz(func(t *testing.T, data []byte, first int64) {
		r, err := storage.ParsePaxos(data, storage.TxID(first))
		if err != nil {
			return
		}
		if r.Start != storage.TxID(first) {
			t.Fatalf("the record of segment %d was accepted for segment %d", r.Start, first)
		}
		b, err := storage.AppendPaxos(nil, r)
		if err != nil {
			t.Fatal(err)
		}
		if again, err := storage.ParsePaxos(b, storage.TxID(first)); err != nil || again != r {
			t.Fatalf("%+v became %+v %v", r, again, err)
		}
	})
}

// TestPaxosErrors: a corrupt recovery record is rejected with the same exception class as in Java's Journal.getPersistedPaxosData.
func TestPaxosErrors(t *testing.T) {
	good, err := storage.AppendPaxos(nil, storage.PaxosRecord{Start: 16, End: 19, AcceptedIn: 2})
	if err != nil {
		t.Fatal(err)
	}
	tests := []struct {
		name  string
		data  string
		first storage.TxID
		class javaerr.Class
		words string
	}{
		{"empty", "", 16, javaerr.IllegalState, "Bad persisted data for segment 16: null"},
		{"another segment", string(good), 17, javaerr.IllegalState,
			"Bad persisted data for segment 17: segmentState {\n  startTxId: 16\n  endTxId: 19\n  isInProgress: false\n}\n" +
				"acceptedInEpoch: 2\n"},
		{"cut off", string(good[:8]), 16, javaerr.InvalidProtocolBuffer, "While parsing a protocol message"},
		{"length without an end", strings.Repeat("\x80", 20), 16, javaerr.InvalidProtocolBuffer, "While parsing"},
		{"huge length", "\xff\xff\xff\xff\x07abc", 16, javaerr.InvalidProtocolBuffer, "While parsing"},
		{"required field missing", "\x02\x10\x02", 16, javaerr.InvalidProtocolBuffer, "recovery record of segment 16"},
		{"garbage", "\x03\xff\xff\xff", 16, javaerr.InvalidProtocolBuffer, "recovery record of segment 16"},
		{"no message at all", "\x00\n", 16, javaerr.InvalidProtocolBuffer, "recovery record of segment 16"},
	}
	for _, tt := range tests {
		_, err := storage.ParsePaxos([]byte(tt.data), tt.first)
		if err == nil || javaerr.ClassOf(err) != tt.class || !strings.HasPrefix(err.Error(), tt.words) {
			t.Errorf("%s: %s %v, want %s %s", tt.name, javaerr.ClassOf(err), err, tt.class, tt.words)
		}
	}
	if r, err := storage.ParsePaxos(append(good, "whatever"...), 16); err != nil || r.End != 19 {
		t.Errorf("trailing bytes affected the result: %v, %v", r, err)
	}
}

// TestReturnedRecordIsDurable: a recovery record whose last sync failed is not returned before it is durable, also after an abandoned
// upgrade.
func TestReturnedRecordIsDurable(t *testing.T) {
	change := map[string]func(d *storage.Dir) error{
		"written":   func(d *storage.Dir) error { return d.SetPaxos(storage.PaxosRecord{Start: 1, End: 6, AcceptedIn: 6}) },
		"replaced":  func(d *storage.Dir) error { return d.SetPaxos(storage.PaxosRecord{Start: 7, End: 9, AcceptedIn: 6}) },
		"removed":   func(d *storage.Dir) error { return d.DeletePaxos(7) },
		"purged":    func(d *storage.Dir) error { _, err := d.Purge(10, 7); return err },
		"discarded": func(d *storage.Dir) error { _, err := d.Discard(7); return err },
		"written, and an upgrade abandoned": func(d *storage.Dir) error {
			return d.SetPaxos(storage.PaxosRecord{Start: 1, End: 6, AcceptedIn: 6})
		},
	}
	for name, do := range change {
		t.Run(name, func(t *testing.T) {
			mem := st.Formatted(t).DurableCopy()
			fsys, failing := st.FailingAt(mem, "syncdir", "paxos")
			d := st.MustOpen(t, fsys)
			st.Must(t, d.SetPaxos(st.AcceptedRecord))
			*failing = true
			if err := do(d); !errors.Is(err, syscall.EIO) {
				t.Fatalf("changing the record returned %v, want EIO", err)
			}
			for _, first := range []storage.TxID{1, 7} {
				if r, ok, err := d.Paxos(first); !errors.Is(err, syscall.EIO) {
					t.Errorf("while the disk fails: %+v %v %v", r, ok, err)
				}
			}
			*failing = false
			if strings.Contains(name, "upgrade") {
				st.Must(t, d.PreUpgrade())
				_, err := d.AbandonUpgrade()
				st.Must(t, err)
			}
			for _, first := range []storage.TxID{1, 7} {
				r, ok, err := d.Paxos(first)
				st.Must(t, err)
				left, leftOK, err := st.MustOpen(t, mem.CrashClone(nil)).Paxos(first)
				st.Must(t, err)
				if r != left || ok != leftOK {
					t.Errorf("returned %+v %v, a power cut leaves %+v %v", r, ok, left, leftOK)
				}
			}
		})
	}
}

// TestRecordInNewPaxosDir: if the sync after creating paxos/ fails, the next SetPaxos retries it, so that the record survives a power cut.
func TestRecordInNewPaxosDir(t *testing.T) {
	mem := st.Formatted(t).Remove("current/paxos").DurableCopy()
	fsys, failing := st.FailingAt(mem, "syncdir", "current")
	d := st.MustOpen(t, fsys)
	*failing = true
	if err := d.SetPaxos(st.AcceptedRecord); !errors.Is(err, syscall.EIO) {
		t.Fatalf("SetPaxos = %v, want EIO", err)
	}
	*failing = false
	st.Must(t, d.SetPaxos(st.AcceptedRecord))
	if r, ok, err := st.MustOpen(t, mem.CrashClone(nil)).Paxos(7); err != nil || !ok || r != st.AcceptedRecord {
		t.Errorf("a power cut leaves %+v %v %v", r, ok, err)
	}
}

// TestTruncatedPaxosRecord: a record that is truncated inside its length prefix, or one byte before the end of its message, fails with
// Java's error message.
func TestTruncatedPaxosRecord(t *testing.T) {
	whole, err := storage.AppendPaxos(nil, st.AcceptedRecord)
	st.Must(t, err)
	for _, data := range [][]byte{{0x80}, whole[:whole[0]]} {
		_, err := storage.ParsePaxos(data, 7)
		st.WantError(t, err, javaerr.InvalidProtocolBuffer, "While parsing a protocol message, the input ended unexpectedly")
	}
}

// TestListRecords: ListRecords ignores directories and any file whose name is not exactly a txid without leading zeros.
func TestListRecords(t *testing.T) {
	mem := st.Formatted(t).Put("current/paxos/7", "").Put("current/paxos/08", "").Put("current/paxos/9.tmp", "").Mkdir("current/paxos/10").DurableCopy()
	if got, err := storage.ViewOf(mem, st.RootDir).ListRecords(); err != nil || !slices.Equal(got, []storage.TxID{7}) {
		t.Errorf("%v, %v", got, err)
	}
}

// TestReadAccepted: ReadAccepted, which serves other nodes, returns a recovery record only after the accepted download has replaced the
// segment.
func TestReadAccepted(t *testing.T) {
	record := storage.PaxosRecord{Start: 16, End: 19, AcceptedIn: 2}
	data, err := storage.AppendPaxos(nil, record)
	st.Must(t, err)
	mem := st.Formatted(t).Put("current/paxos/16", string(data)).DurableCopy()
	view := storage.ViewOf(mem, st.RootDir)
	if got, found, err := view.ReadAccepted(16); got != record || !found || err != nil {
		t.Errorf("%+v, %v, %v", got, found, err)
	}
	st.WriteTo(t, mem, st.CurrentDir+"/"+storage.DownloadName(16, 2), nil)
	if _, found, err := view.ReadAccepted(16); found || err == nil {
		t.Errorf("ReadAccepted while the download exists = %v, %v; want an error", found, err)
	}
}

// TestRecordsOnAFailingDisk: a disk error is not mistaken for a missing, corrupt or deleted recovery record. A failed sync of paxos/ no
// longer matters once that directory is gone.
func TestRecordsOnAFailingDisk(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	st.Must(t, d.SetPaxos(st.AcceptedRecord))
	d.fail("readat", "current/paxos/7")
	_, _, err := d.ReadAccepted(7)
	d.wantEIO(err)
	d.fail("stat", "current/paxos")
	d.wantEIO(d.SetPaxos(st.AcceptedRecord))
	d.fail("readdir", "current/paxos")
	d.wantEIO(errorOfPair(d.Purge(4, 7)))
	d.fail("remove", "current/paxos/7")
	d.wantEIO(d.DeletePaxos(7))
	d.fail("syncdir", "current/paxos")
	d.wantEIO(d.DeletePaxos(7))
	d.hook = nil
	d.disk.Remove("current/paxos")
	st.Must(t, d.DeletePaxos(7))
}

// TestDroppedRecordStaysAway: the removal of a finalized segment's record costs no sync. It is durable before the segment can go, and
// before another segment starts at or below its txid.
func TestDroppedRecordStaysAway(t *testing.T) {
	for name, tc := range map[string]struct {
		next      func(*storage.Dir) error
		comesBack bool
	}{
		"a later segment":    {func(d *storage.Dir) error { return d.DeletePaxos(10) }, true},
		"the same segment":   {func(d *storage.Dir) error { return d.DeletePaxos(7) }, false},
		"an earlier segment": {func(d *storage.Dir) error { return d.DeletePaxos(4) }, false},
		"a discard":          {func(d *storage.Dir) error { return errorOfPair(d.Discard(7)) }, false},
		"a purge":            {func(d *storage.Dir) error { return errorOfPair(d.Purge(10, storage.InvalidTxID)) }, false},
	} {
		mem := st.Formatted(t).DurableCopy()
		d := st.MustOpen(t, mem)
		st.Must(t, d.SetPaxos(storage.PaxosRecord{Start: 7, End: 9, InProgress: true, AcceptedIn: 1}))
		st.Finalize(t, d, 7, 9)
		st.Must(t, errors.Join(d.DropObsoletePaxos(7), tc.next(d)))
		if back := st.Exists(t, mem.CrashClone(nil), d.PaxosPath(7)); back != tc.comesBack || st.Exists(t, mem, d.PaxosPath(7)) {
			t.Errorf("%s: the record is back after a power cut: %t", name, back)
		}
	}
}

// TestRecordOutlastsUnsyncedSegment: a recovery record is not dropped until the finalized segment's name is durable.
func TestRecordOutlastsUnsyncedSegment(t *testing.T) {
	d := spyOnFormatted(t)
	st.Must(t, d.SetPaxos(storage.PaxosRecord{Start: 7, End: 9, InProgress: true, AcceptedIn: 1}))
	st.Must(t, d.scanOpenSegment())
	d.fail("syncdir", "current")
	d.wantErr(d.Finalize(st.OpenSegment, 9), errSpied)
	if d.wantErr(d.DropObsoletePaxos(7), errSpied); !d.has("current/paxos/7") {
		t.Error("the record is gone")
	}
	d.hook = nil
	if st.Must(t, d.DropObsoletePaxos(7)); !d.existsAfterPowerCut(st.Finalized(7, 9)) {
		t.Error("the segment's name is not durable")
	}
}

// TestDiscardNeedsDroppedRecordSynced: a discard leaves a segment in place as long as its dropped record could come back.
func TestDiscardNeedsDroppedRecordSynced(t *testing.T) {
	d := spyOnFormatted(t)
	st.Must(t, d.SetPaxos(storage.PaxosRecord{Start: 7, End: 9, InProgress: true, AcceptedIn: 1}))
	st.Finalize(t, d.Dir, 7, 9)
	st.Must(t, d.DropObsoletePaxos(7))
	d.fail("syncdir", "current/paxos")
	d.wantErr(errorOfPair(d.Discard(7)), errSpied)
	d.wantIndex(1, 4, 7)
}
