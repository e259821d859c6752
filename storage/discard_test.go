package storage_test

import (
	"errors"
	"path"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// TestDiscardSyncsCommittedTxIDAfterTornWrite: a discard makes the committed txid durable, even if a torn write in an earlier attempt left
// the file empty.
func TestDiscardSyncsCommittedTxIDAfterTornWrite(t *testing.T) {
	mem := st.Formatted(t).DurableCopy()
	failing := false
	d := st.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
		if failing && op.Kind == "writeat" && path.Base(op.Path) == "committed-txid" {
			return &memfs.Torn{Bytes: 4, Err: syscall.EIO}
		}
		return nil
	}))
	if c, ok, err := d.Committed(); err != nil || !ok {
		t.Fatal(c, ok, err)
	}
	failing = true
	if _, err := d.Discard(7); !errors.Is(err, syscall.EIO) {
		t.Fatalf("discard: %v", err)
	}
	failing = false
	_, err := d.Discard(7)
	st.Must(t, err)
	crashed := st.MustOpen(t, mem.CrashClone(nil))
	c, ok, err := crashed.Committed()
	st.Must(t, err)
	segs := crashed.Segments()
	if ok && (len(segs) == 0 || segs[len(segs)-1].Last < c) {
		t.Errorf("after a power cut committed is %d, segments %v", c, segs)
	}
}

// TestDiscard: a discard sets aside all segments from a txid on, and refuses to cut one in two (Java FileJournalManager.discardSegments).
func TestDiscard(t *testing.T) {
	start := func(t *testing.T) *st.Disk {
		d := st.Formatted(t) // 1-3, 4-6, 7 in progress; committed 8
		d.Put(st.Finalized(10, 12), st.SegmentFile(10, 12)).Put(st.Finalized(10, 12)+".trash", "an older one")
		d.Put("current/paxos/4", "").Put("current/paxos/10", "").Put("current/"+storage.DownloadName(10, 3), "")
		return d
	}
	tests := []struct {
		name      string
		from      storage.TxID
		trash     []string
		left      []string
		committed storage.TxID
		words     string
	}{
		{"all", 1, []string{storage.FinalizedName(1, 3), storage.FinalizedName(4, 6), storage.InProgressName(7),
			storage.FinalizedName(10, 12)}, nil, 0, ""},
		{"from a boundary", 4, []string{storage.FinalizedName(4, 6), storage.InProgressName(7), storage.FinalizedName(10, 12)},
			[]string{storage.FinalizedName(1, 3)}, 3, ""},
		{"an earlier in-progress segment is ignored", 9, []string{storage.FinalizedName(10, 12)},
			[]string{storage.FinalizedName(1, 3), storage.FinalizedName(4, 6), storage.InProgressName(7)}, 8, ""},
		{"nothing to discard, committed txid rises", 20, nil, []string{storage.FinalizedName(1, 3), storage.FinalizedName(4, 6),
			storage.InProgressName(7), storage.FinalizedName(10, 12)}, 19, ""},
		{"inside a segment", 5, nil, nil, 8, "Cannot discard from txid 5 on: EditLogFile(file=" + st.CurrentDir + "/" + storage.FinalizedName(4, 6)},
		{"the last txid of a segment", 12, nil, nil, 8, "Cannot discard from txid 12 on: "},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			mem := start(t).DurableCopy()
			before := st.Tree(t, mem, st.CurrentDir)
			d := st.MustOpen(t, mem)
			aside, err := d.Discard(tt.from)
			if tt.words != "" {
				st.WantError(t, err, "java.lang.IllegalStateException", tt.words)
				st.WantCommitted(t, d, tt.committed)
				if after := st.Tree(t, mem, st.CurrentDir); len(after) != len(before) {
					t.Errorf("a refused discard changed %v", st.Names(t, mem, st.CurrentDir))
				}
				return
			}
			st.Must(t, err)
			st.WantSet(t, "aside", aside, tt.trash)
			st.WantSet(t, "segments", st.SegmentNames(d), tt.left)
			st.WantCommitted(t, d, tt.committed)
			for _, name := range tt.trash {
				if got := st.ReadFrom(t, mem, st.CurrentDir+"/"+name+".trash"); got != before[name] {
					t.Errorf("%s.trash is not what was discarded", name)
				}
			}
			for name := range st.Tree(t, mem, st.CurrentDir) {
				first, isRecord := storage.ParsePaxosName(strings.TrimPrefix(name, "paxos/"))
				download, _, isDownload := storage.ParseDownloadName(name)
				if isRecord && first >= tt.from || isDownload && download >= tt.from {
					t.Errorf("%s could bring a segment back", name)
				}
			}
			again := st.MustOpen(t, mem.CrashClone(nil))
			st.WantSet(t, "segments after a power cut", st.SegmentNames(again), tt.left)
			if c, known, err := again.Committed(); err != nil || known && c > tt.committed {
				t.Errorf("committed after a power cut: %v %v %v", c, known, err)
			}
		})
	}
	d := st.MustOpen(t, start(t).Remove("current/VERSION").DurableCopy())
	_, err := d.Discard(4)
	st.WantError(t, err, "java.io.IOException", "Invalid directory or I/O error occurred for dir: "+st.CurrentDir)
}

// TestDiscardRemovesEmptySegments: a discard removes the .empty files in the discarded range. They could otherwise be mistaken for segments
// that a writer started after the discard.
func TestDiscardRemovesEmptySegments(t *testing.T) {
	name := func(first storage.TxID) string {
		return "current/" + storage.InProgressName(first) + storage.SuffixEmpty
	}
	mem := st.Formatted(t).Put(name(4), "").Put(name(7), "").Put(name(9), "").DurableCopy()
	_, err := st.MustOpen(t, mem).Discard(7)
	st.Must(t, err)
	for first, want := range map[storage.TxID]bool{4: true, 7: false, 9: false} {
		if got := st.Exists(t, mem, st.RootDir+"/"+name(first)); got != want {
			t.Errorf("%s is there: %t, want %t", name(first), got, want)
		}
	}
}

// TestDiscardReportsEachError: a discard fails if any of its operations does, and then has not raised the committed txid. After a second
// attempt no power cut brings a segment or a recovery record back.
func TestDiscardReportsEachError(t *testing.T) {
	disk := st.Formatted(t).Put(st.InProgress(10), st.SegmentFile(10, 11)).Put("current/paxos/10", "")
	discard := func(d *spiedDir) error { return errorOfPair(d.Discard(10)) }
	failEachOp(t, func() *spiedDir { return openSpied(t, disk) }, discard, func(d *spiedDir, op memfs.Op, err error) {
		d.wantEIO(err)
		st.WantCommitted(t, d.Dir, 8)
		if err := discard(d); err != nil || d.existsAfterPowerCut(st.InProgress(10)) || d.existsAfterPowerCut("current/paxos/10") {
			t.Errorf("%v has failed, and the second attempt leaves a file: %v", op, err)
		}
	})
}

// TestDiscardOutsideTheIndex: a discard also covers segments that are being fetched or purged, and manually added files. The manually added
// files are durably discarded before any indexed segment, so that a crash leaves no gap.
func TestDiscardOutsideTheIndex(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	st.Must(t, d.moveIn(10, 12))
	st.WantError(t, errorOfPair(d.Discard(11)), javaerr.IllegalState, "Cannot discard from txid 11")

	d.disk.Put(st.Finalized(10, 11), "").Put(st.Finalized(13, 15), "")
	st.Must(t, d.SyncCurrent())
	d.hook = func(op memfs.Op) error {
		if op.Path == d.Path(st.Finalized(10, 12)) &&
			(d.existsAfterPowerCut(st.Finalized(10, 11)) || d.existsAfterPowerCut(st.Finalized(13, 15))) {
			return errors.New("a manually added file is still on the disk")
		}
		return nil
	}
	st.Must(t, errorOfPair(d.Discard(10)))

	st.Must(t, errors.Join(errorOfPair(d.BeginPurge(7, 7)), errorOfPair(d.Discard(5))))
	if d.existsAfterPowerCut(st.Finalized(4, 6)) {
		t.Error("a purged segment brings discarded transactions back")
	}
}
