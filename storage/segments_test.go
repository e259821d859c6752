package storage_test

import (
	"strings"
	"testing"

	"gojn/storage"
	"gojn/storage/editlog"
	st "gojn/storage/storagetest"
	"gojn/storage/storagetest/frame"
)

// TestLatestSegmentKeepsDamage: a last segment whose first transaction is damaged is not set aside as empty.
func TestLatestSegmentKeepsDamage(t *testing.T) {
	damaged := []byte(st.SegmentFile(99, 101))
	damaged[8+13] ^= 1 // in the body of txid 99
	mem := st.NewDisk(t).RecoveredFixture("3.4.2").Put(st.InProgress(99), string(damaged)).DurableCopy()
	s, scan, ok, err := st.MustOpen(t, mem).LatestSegment()
	if err != nil || !ok || s.First != 99 || scan.Tail != editlog.TailDamaged || scan.HasTxns() {
		t.Errorf("latest %v %+v %v %v", s, scan, ok, err)
	}
	if !st.Exists(t, mem, st.RootDir+"/"+st.InProgress(99)) {
		t.Error("the damaged segment was set aside")
	}
}

// TestLatestSegmentKeepsFinalized: a finalized segment that has lost all transactions is kept, where Java renames it to .empty and
// forgets them.
func TestLatestSegmentKeepsFinalized(t *testing.T) {
	for name, content := range map[string]string{
		"header only":  st.SegmentFile(10, 9),
		"cut to zero":  "",
		"only padding": "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff",
	} {
		t.Run(name, func(t *testing.T) {
			d := st.Formatted(t)
			d.Put(st.Finalized(10, 14), content)
			mem := d.DurableCopy()
			s, scan, ok, err := st.MustOpen(t, mem).LatestSegment()
			st.Must(t, err)
			if !ok || s.First != 10 || s.Last != 14 || scan.HasTxns() {
				t.Errorf("latest %+v, %t, %+v", s, ok, scan)
			}
			if !st.Exists(t, mem, st.RootDir+"/"+st.Finalized(10, 14)) {
				t.Error("the finalized file was set aside")
			}
		})
	}
}

// TestFinalizeRefusesAnExistingTarget: a finalized file is never replaced by finalizing (Java FileJournalManager.finalizeLogSegment).
func TestFinalizeRefusesAnExistingTarget(t *testing.T) {
	mem := st.Formatted(t).Put(st.Finalized(7, 9), "other").DurableCopy()
	d := st.MustOpen(t, mem)
	s := storage.Segment{First: 7, Last: storage.InvalidTxID, InProgress: true, Name: storage.InProgressName(7)}
	st.WantError(t, d.Finalize(s, 9), "java.lang.IllegalStateException", "Can't finalize edits file "+st.CurrentDir+"/"+
		storage.InProgressName(7)+" since finalized file already exists")
	if got := st.ReadFrom(t, mem, st.RootDir+"/"+st.Finalized(7, 9)); got != "other" {
		t.Errorf("the target was replaced by %q", got)
	}
}

// TestStartSegmentReplacesAShortName: a segment with an unpadded name such as edits_inprogress_7, which Java also accepts, is set aside
// when that segment is started again.
func TestStartSegmentReplacesAShortName(t *testing.T) {
	mem := st.Formatted(t).Rename(st.InProgress(7), "current/edits_inprogress_7").DurableCopy()
	d := st.MustOpen(t, mem)
	w, err := d.StartSegment(7, -67)
	st.Must(t, err)
	st.Must(t, w.Abort())
	if s, ok, err := d.Find(7); err != nil || !ok || s.Name != storage.InProgressName(7) {
		t.Errorf("%v %v %v", s, ok, err)
	}
	if !st.Exists(t, mem, st.CurrentDir+"/edits_inprogress_7.trash") {
		t.Error("the old file is gone")
	}
}

// TestLatestSegmentSeesAFetchedOne: LatestSegment, which newEpoch uses, includes a segment that was just fetched from another node.
func TestLatestSegmentSeesAFetchedOne(t *testing.T) {
	d := spyOnFormatted(t)
	fetched := d.fetch(10, 12)
	if s, _, _, err := d.LatestSegment(); err != nil || s != fetched {
		t.Errorf("latest %v, %v", s, err)
	}
}

// TestEmptySegmentOfAWipedNode: a wiped node sets an empty segment aside only after it has promised an epoch, because until then an
// operator may still be copying the file. A later file with the same name is unverified.
func TestEmptySegmentOfAWipedNode(t *testing.T) {
	d := spyOnDisk(t, diskWithoutEpochs(t).Put(st.InProgress(7), st.SegmentFile(7, 6)))
	for _, promised := range []bool{false, true} {
		if _, _, _, err := d.LatestSegment(); err != nil || d.has(st.InProgress(7)+".empty") != promised {
			t.Errorf("promised %t: %v, %v", promised, st.SegmentNames(d.Dir), err)
		}
		st.Must(t, d.SetPromisedEpoch(6))
	}
	d.wantVerified(st.OpenSegment, false)
}

// TestFinalizeTruncatesOnlyPadding: on a nearly full disk, finalizing frees whole blocks of padding, and only under the directory's lock.
// It does not read a segment that its writer has closed.
func TestFinalizeTruncatesOnlyPadding(t *testing.T) {
	padded := st.SegmentFile(7, 9) + strings.Repeat("\xff", 8192)
	fullBlock := st.SegmentFile(7, 8)
	fullBlock += string(frame.Encode(4, 9, make([]byte, 4096-len(fullBlock)-len(frame.Encode(4, 9, nil)))))
	for name, c := range map[string]struct {
		content     string
		closed, cut bool
	}{
		"padding":              {content: padded, cut: true},
		"after a full block":   {content: fullBlock + strings.Repeat("\xff", 4096), cut: true},
		"one block":            {content: padded[:4096]},
		"an edit after a hole": {content: padded + st.OtherEdit(20)},
		"no lock":              {content: padded, closed: true},
	} {
		d := spyOnDisk(t, st.Formatted(t).Put(st.InProgress(7), c.content))
		d.added.nearlyFull = true
		if st.Must(t, d.scanOpenSegment()); c.closed {
			st.Must(t, d.Close())
		}
		if err := d.Finalize(st.OpenSegment, 9); (err != nil) != c.closed || d.did("truncate") != c.cut {
			t.Errorf("%s: Finalize = %v with operations %q", name, err, d.ops)
		}
	}
	d := spyOnFormatted(t)
	d.added.nearlyFull = true
	st.Write(t, d.Dir, 10, 12)
	if st.Finalize(t, d.Dir, 10, 12); d.did("readat") {
		t.Error("a roll reads its segment")
	}
}

// TestFinalizeReportsEachFailure: Finalize returns every disk error except those from truncating the padding. A later file with the
// in-progress name is unverified.
func TestFinalizeReportsEachFailure(t *testing.T) {
	spiedCall{
		before:   func(d *spiedDir) error { d.added.nearlyFull = true; return d.scanOpenSegment() },
		run:      func(d *spiedDir) error { return d.Finalize(st.OpenSegment, 9) },
		harmless: "(open|fstat|close) " + st.InProgress(7),
		after: func(d *spiedDir, _ string, err error) {
			if err == nil {
				d.wantVerified(st.OpenSegment, false)
			}
		},
	}.failEach(t)
}

// TestStartSegmentFailsIfOldFileRemains: StartSegment fails if an older file with the same first txid cannot be removed or set aside. A
// prepared file does not silently replace the older file.
func TestStartSegmentFailsIfOldFileRemains(t *testing.T) {
	for op, name := range map[string]string{"remove ": st.InProgress(7), "rename ": "current/edits_inprogress_7"} {
		d := spyOnDisk(t, st.Formatted(t).Remove(st.InProgress(7)).Put(name, st.SegmentFile(7, 7)))
		d.PrepareSegment(-67)
		d.failPrefix(op + name)
		_, err := d.StartSegment(7, -67)
		d.wantErr(err, errSpied)
	}
}
