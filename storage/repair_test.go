package storage_test

import (
	"errors"
	"syscall"
	"testing"

	"gojn/storage"
	"gojn/storage/editlog"
)

// cutAfter installs what segment 7 has up to last, and keeps the old file.
func cutAfter(t *testing.T, d *storage.Dir, last storage.TxID) error {
	t.Helper()
	r, err := storage.NewRepair(d, openSegment, true)
	must(t, err)
	own, err := r.Damaged()
	must(t, err)
	must(t, r.Build(editlog.Merge{Base: own, First: 7}, last))
	return errors.Join(r.Install(storage.SuffixTorn), r.End())
}

// TestCutKeepsTheOldFile: a segment may be cut to its first transaction, or to nothing. The old file takes the place of one that an
// earlier cut has kept, and without that second name nothing is cut.
func TestCutKeepsTheOldFile(t *testing.T) {
	file := rootDir + "/" + inProgress(7)
	for last, want := range map[storage.TxID]string{7: segmentFile(7, 7), 6: ""} {
		mem := formatted(t).put(inProgress(7)+storage.SuffixTorn, "earlier").settled()
		d, failing := failingAt(t, mem, "link", openSegment.Name)
		*failing = true
		if err := cutAfter(t, d, last); !errors.Is(err, syscall.EIO) || readFrom(t, mem, file) != segmentFile(7, 9) {
			t.Errorf("without a second name: %v", err)
		}
		*failing = false
		must(t, cutAfter(t, d, last))
		if readFrom(t, mem, file) != want || readFrom(t, mem, file+storage.SuffixTorn) != segmentFile(7, 9) || !d.Sound(openSegment) {
			t.Errorf("after txid %d: %q; sound: %t", last, readFrom(t, mem, file), d.Sound(openSegment))
		}
	}
}

// TestReplace_EachLink: in previous/ each link to the damaged file is replaced that has the name of that segment, and nothing else.
// Only the last finalized segment is remembered as sound.
func TestReplace_EachLink(t *testing.T) {
	mem := formatted(t).settled()
	d := mustOpen(t, mem)
	must(t, errors.Join(d.PreUpgrade(), d.Upgrade(upgradedInfo)))
	previous := func(name string) string { return rootDir + "/previous/" + name }
	writeTo(t, mem, previous(storage.FinalizedName(4, 5)), []byte(segmentFile(4, 5)))
	for _, name := range []string{storage.InProgressName(4), storage.FinalizedName(10, 12)} {
		must(t, mem.Link(rootDir+"/"+finalized(4, 6), previous(name)))
	}
	hurt(t, mem, currentDir, 1, 3)
	hurt(t, mem, currentDir, 4, 6)
	must(t, errors.Join(replace(d, 4, 6), replace(d, 1, 3)))
	for name, want := range map[string]bool{
		storage.FinalizedName(4, 5): false, storage.FinalizedName(4, 6): true, storage.InProgressName(4): true, storage.FinalizedName(10, 12): false,
	} {
		if got := readFrom(t, mem, previous(name)) == segmentFile(4, 6); got != want {
			t.Errorf("%s is replaced: %t", name, got)
		}
	}
	if segs := d.Segments(); d.Sound(segs[0]) || !d.Sound(segs[1]) {
		t.Errorf("sound: %t, %t", d.Sound(segs[0]), d.Sound(segs[1]))
	}
}
