package journaltest

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// WantAbstains starts epoch 2 and checks that the journal reports segment 4 as its last segment but refuses to recover,
// restart, finalize or serve it. The segment must be marked bad with the given trust. WantAbstains returns the new
// writer.
func WantAbstains(t *testing.T, j Journal, trust journal.Trust) *Writer {
	t.Helper()
	if last, ok, err := j.NewEpoch(Info, 2, "10.0.0.1"); err != nil || !ok || last != 4 {
		t.Errorf("newEpoch returned segment %d, %t, %v; want 4, which this node wrote", last, ok, err)
	}
	w := &Writer{Epoch: 2}
	for range 2 {
		_, err := j.PrepareRecovery(w.Info(), 4)
		WantError(t, err, javaerr.IOException, "takes no part in the recovery")
	}
	if bad := j.Snapshot().Bad; len(bad) != 1 || bad[0].First != 4 || bad[0].Trust != trust {
		t.Errorf("bad segments %+v, want 4, which is %s", bad, trust)
	}
	if err := j.StartLogSegment(w.Info(), 4, Layout); err == nil {
		t.Error("startLogSegment overwrote the untrusted segment")
	}
	for end := storage.TxID(4); end < 8; end++ {
		if err := j.FinalizeLogSegment(w.Info(), 4, end); err == nil {
			t.Errorf("the untrusted segment was finalized at txid %d", end)
		}
	}
	if m, err := j.EditLogManifest(4, true); err != nil || len(m.Logs) > 0 {
		t.Errorf("manifest = %v, %v; want no segments", m, err)
	}
	if _, err := ReadSegment(t, j, 4); err == nil {
		t.Error("the untrusted segment was served to a reader")
	}
	return w
}

// WantPrepared checks that prepareRecovery reports segment 4 in the state want, that readers see the same last txid,
// and that no segment is marked bad.
func WantPrepared(t *testing.T, j Journal, w *Writer, want journal.SegmentState) {
	t.Helper()
	answer, err := j.PrepareRecovery(w.Info(), 4)
	if err != nil || answer.Segment == nil || *answer.Segment != want {
		t.Fatalf("prepareRecovery = %v, %v; want %v", answer.Segment, err, want)
	}
	if scan, err := ReadSegment(t, j, 4); err != nil || scan.End != want.End {
		t.Errorf("readers get up to %d, %v, want %v", scan.End, err, want)
	}
	m, err := j.EditLogManifest(4, true)
	Must(t, err)
	segments := j.Snapshot().Segments
	if last := segments[len(segments)-1]; last.First == 4 && (len(m.Logs) != 1 || m.Logs[0].Last != want.End) {
		t.Errorf("the manifest is %s, want %v", m, want)
	}
	if bad := j.Snapshot().Bad; len(bad) > 0 {
		t.Errorf("bad segments = %+v, want none", bad)
	}
}

// WantBad checks that the file at path name is the only segment marked bad, and that it has the given trust.
func WantBad(t *testing.T, j Journal, name string, trust journal.Trust) {
	t.Helper()
	if bad := j.Snapshot().Bad; len(bad) != 1 || CurrentDir+bad[0].Name != name || bad[0].Trust != trust {
		t.Fatalf("bad segments = %+v, want %s %s", bad, name, trust)
	}
}

// WantEdits checks that JournaledEdits(since, most) returns exactly the transactions from since to last.
func WantEdits(t *testing.T, j Journal, since storage.TxID, most int32, last storage.TxID) {
	t.Helper()
	e, err := j.JournaledEdits(since, most)
	if err != nil {
		t.Errorf("JournaledEdits(%d, %d): %v", since, most, err)
		return
	}
	if want := SegmentFile(since, last); !bytes.Equal(bytes.Join(e.Parts, nil), want) || e.Count != int64(last-since)+1 {
		t.Errorf("JournaledEdits(%d, %d) returned %d transactions, want those up to txid %d", since, most, e.Count, last)
	}
}

// CheckAgainstDisk compares the journal's snapshot with its files and with a journal newly opened on a copy of mem. The
// new journal may have higher epochs, because a write that failed at its last step can still take effect.
func CheckAgainstDisk(t *testing.T, what string, j Journal, mem *memfs.Mem, open Opener) {
	t.Helper()
	s, d := j.Snapshot(), open(t, Everything(mem), NoFetch).Snapshot()
	if s.State != d.State || s.Info != d.Info || s.Promised > d.Promised || s.Writer > d.Writer {
		t.Errorf("%sthe journal is %v %v, promised %d, writer %d; for a new process %v %v, promised %d, writer %d", what,
			s.State, s.Info, s.Promised, s.Writer, d.State, d.Info, d.Promised, d.Writer)
	}
	var onDisk, shown []string
	for _, name := range Names(t, mem, Root+"/current") {
		if _, ok := storage.ParseSegmentName(name); ok {
			onDisk = append(onDisk, name)
		}
	}
	for _, seg := range s.Segments {
		shown = append(shown, seg.Name)
	}
	if slices.Sort(shown); s.Formatted() && !slices.Equal(onDisk, shown) {
		t.Errorf("%sthe journal lists %v, but the disk has %v", what, shown, onDisk)
	}
	CheckReadable(t, what, j)
}

// CheckReadable checks that each in-progress segment in the manifest can be read up to its listed last txid.
func CheckReadable(t *testing.T, what string, j Journal) {
	t.Helper()
	m, err := j.EditLogManifest(0, true)
	if err != nil {
		return
	}
	for _, log := range m.Logs {
		if !log.InProgress {
			continue
		}
		scan, err := ReadSegment(t, j, log.First)
		if err != nil || !scan.HasTxns() || scan.End < log.Last {
			t.Errorf("%sthe manifest lists %s, but the file has txids %d-%d, %v", what, log, scan.First, scan.End, err)
		}
	}
}

// WantWithheld checks that the journal's Vote.Withheld equals want. If want is true, it also checks that newEpoch is
// rejected and leaves the promised epoch unchanged.
func WantWithheld(t testing.TB, j Journal, want bool) {
	t.Helper()
	s := j.Snapshot()
	if s.Vote.Withheld != want {
		t.Fatalf("vote %+v, want withheld: %t", s.Vote, want)
	}
	if !want {
		return
	}
	before := s.Promised
	if _, _, err := j.NewEpoch(s.Info, before+1, "10.0.0.1"); err == nil || !strings.Contains(err.Error(), "does not know what it has promised") {
		t.Fatalf("newEpoch: %v", err)
	}
	if after := j.Snapshot().Promised; after != before {
		t.Fatalf("the refused newEpoch changed the promised epoch to %d", after)
	}
}

// WantNoEdits checks that JournaledEdits fails with an error of the given class whose message contains part.
func WantNoEdits(t *testing.T, j Journal, since storage.TxID, class javaerr.Class, part string) {
	t.Helper()
	e, err := j.JournaledEdits(since, 100)
	if err == nil {
		t.Errorf("JournaledEdits(%d) returned %d transactions, want %s: ..%s..", since, e.Count, class, part)
	} else if javaerr.ClassOf(err) != class || !strings.Contains(err.Error(), part) {
		t.Errorf("JournaledEdits(%d): got %s: %v, want %s: ..%s..", since, javaerr.ClassOf(err), err, class, part)
	}
}
