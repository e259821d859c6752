package storage_test

import (
	"fmt"
	"testing"
	"time"

	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

func TestReadDiscarded(t *testing.T) {
	disk, now := st.Formatted(t), time.Unix(0, 0)
	disk.Mem.SetClock(func() time.Time { return now })
	for _, file := range [][2]string{
		{"edits_3-9.trash"}, {"edits_5-6.trash"}, {"edits_inprogress_10.trash", st.SegmentFile(10, 12)}, {"edits_14-14.trash"},
		{"edits_inprogress_15.trash"}, {"edits_20-30"}, {"notes.trash"},
	} {
		now = now.Add(time.Second)
		disk.Put("current/"+file[0], file[1])
	}
	ops := map[string]int{}
	runs, err := storage.ViewOf(memfs.Inject(disk.Mem, func(op memfs.Op) error { ops[op.Kind]++; return nil }), st.RootDir).ReadDiscarded()
	if err != nil || fmt.Sprint(runs) != "[3-12 14-14]" || runs[0].Written.Unix() != 3 || ops["open"] != ops["close"] {
		t.Fatalf("%v, %v, %v", runs, err, ops)
	}
	for txid, want := range map[storage.TxID]bool{2: false, 3: true, 12: true, 13: false, 14: true} {
		if _, found := storage.DiscardOf(runs, txid); found != want {
			t.Errorf("DiscardOf(%d): found = %t, want the opposite", txid, found)
		}
	}
}
