package storage_test

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"path"
	"syscall"
	"testing"

	"gojn/storage"
	"gojn/storage/vfs"
)

// TestCutShort: a longer segment completes a finalized one only if it ends just before the next.
func TestCutShort(t *testing.T) {
	segs := []storage.Segment{{First: 1, Last: 5}, {First: 10, Last: 12}}
	for last := storage.TxID(4); last <= 12; last++ {
		if _, ok := storage.CutShort(segs, storage.Range{First: 1, Last: last}); ok != (last == 9) {
			t.Errorf("1-%d: %t", last, ok)
		}
	}
}

// TestFinalizedBesideInProgress: what a start makes of finalized files beside those in progress, each pair by itself. Segment 7-9 is in
// progress, and 20-22 with a finalized file of the same edits.
func TestFinalizedBesideInProgress(t *testing.T) {
	end := binary.BigEndian.AppendUint64([]byte{23, 0, 0, 0, 12}, 8)
	ended := segmentFile(7, 7) + string(binary.BigEndian.AppendUint32(end, crc32.ChecksumIEEE(end)))
	other := segmentFile(7, 7) + otherEdit(8)
	for name, c := range map[string]struct {
		change     func(*disk)
		unreadable bool   // the file in progress
		want       string // the segments from 7 on, and the number of disputes
	}{
		"shorter, before the next": {change: func(d *disk) {
			d.put(finalized(7, 8), segmentFile(7, 8)).put(finalized(9, 19), segmentFile(9, 19))
		}, want: "[7-8 9-19 20-22] 0"},
		"shorter, and ended": {change: func(d *disk) {
			d.put(inProgress(7), ended+string(edits(9, 9))).put(finalized(7, 8), ended)
		}, want: "[7-8 20-22] 0"},
		"shorter":     {change: func(d *disk) { d.put(finalized(7, 8), segmentFile(7, 8)) }, want: "[7 20-22] 0"},
		"other edits": {change: func(d *disk) { d.put(finalized(7, 8), other) }, want: "[7 7-8 20-22] 1"},
		"other edits in both": {change: func(d *disk) {
			d.put(finalized(7, 8), other).put(finalized(20, 22), segmentFile(20, 21)+otherEdit(22))
		}, want: "[7 7-8 20 20-22] 2"},
		"another first transaction, and no more": {change: func(d *disk) {
			d.put(inProgress(7), segmentFile(7, 6)+otherEdit(7)).put(finalized(7, 9), segmentFile(7, 9))
		}, want: "[7-9 20-22] 0"},
		"nothing can be read here": {change: func(d *disk) { d.put(finalized(7, 9), segmentFile(7, 9)) }, unreadable: true, want: "[7-9 20-22] 0"},
	} {
		files := formatted(t).put(inProgress(20), segmentFile(20, 22)).put(finalized(20, 22), segmentFile(20, 22))
		c.change(files)
		d := mustOpen(t, vfs.Inject(files.settled(), func(op vfs.Op) error {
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

// TestRejectedAtTheStartIsDurable: the rename of a file that a start rejects is synced before anything is built on it.
func TestRejectedAtTheStartIsDurable(t *testing.T) {
	mem := formatted(t).put(finalized(7, 8), segmentFile(7, 8)).settled()
	must(t, mustOpen(t, mem).DeletePaxos(7))
	if cut := mem.CrashClone(nil); has(t, cut, rootDir+"/"+finalized(7, 8)) {
		t.Errorf("after a power cut there are %q", names(t, cut, currentDir))
	}
}
