package storage_test

import (
	"testing"

	"gojn/internal/core/storage"
	st "gojn/internal/core/storage/storagetest"
	"gojn/storage/editlog"
)

// TestLatestSegmentKeepsDamage: a last segment whose first transaction is damaged is not set aside as empty.
func TestLatestSegmentKeepsDamage(t *testing.T) {
	damaged := []byte(st.SegmentFile(99, 101))
	damaged[8+13] ^= 1 // in the body of txid 99
	mem := st.NewDisk(t).Served("3.4.2").Put(st.InProgress(99), string(damaged)).Settled()
	s, scan, ok, err := st.MustOpen(t, mem).LatestSegment()
	if err != nil || !ok || s.First != 99 || scan.Tail != editlog.TailDamaged || scan.HasTxns() {
		t.Errorf("latest %v %+v %v %v", s, scan, ok, err)
	}
	if !st.Has(t, mem, st.RootDir+"/"+st.InProgress(99)) {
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
			mem := d.Settled()
			s, scan, ok, err := st.MustOpen(t, mem).LatestSegment()
			st.Must(t, err)
			if !ok || s.First != 10 || s.Last != 14 || scan.HasTxns() {
				t.Errorf("latest %+v, %t, %+v", s, ok, scan)
			}
			if !st.Has(t, mem, st.RootDir+"/"+st.Finalized(10, 14)) {
				t.Error("the finalized file was set aside")
			}
		})
	}
}

// TestFinalizeRefusesAnExistingTarget: a finalized file is never replaced by finalizing (Java FileJournalManager.finalizeLogSegment).
func TestFinalizeRefusesAnExistingTarget(t *testing.T) {
	mem := st.Formatted(t).Put(st.Finalized(7, 9), "other").Settled()
	d := st.MustOpen(t, mem)
	s := storage.Segment{First: 7, Last: storage.InvalidTxID, InProgress: true, Name: storage.InProgressName(7)}
	st.WantError(t, d.Finalize(s, 9), "java.lang.IllegalStateException", "Can't finalize edits file "+st.CurrentDir+"/"+
		storage.InProgressName(7)+" since finalized file already exists")
	if got := st.ReadFrom(t, mem, st.RootDir+"/"+st.Finalized(7, 9)); got != "other" {
		t.Errorf("the target was replaced by %q", got)
	}
}

// TestStartSegmentReplacesAShortName: a segment with a name like edits_inprogress_7, which Java takes too, is set aside when that segment
// is started again.
func TestStartSegmentReplacesAShortName(t *testing.T) {
	mem := st.Formatted(t).Rename(st.InProgress(7), "current/edits_inprogress_7").Settled()
	d := st.MustOpen(t, mem)
	w, err := d.StartSegment(7, -67)
	st.Must(t, err)
	st.Must(t, w.Abort())
	if s, ok, err := d.Find(7); err != nil || !ok || s.Name != storage.InProgressName(7) {
		t.Errorf("%v %v %v", s, ok, err)
	}
	if !st.Has(t, mem, st.CurrentDir+"/edits_inprogress_7.trash") {
		t.Error("the old file is gone")
	}
}
