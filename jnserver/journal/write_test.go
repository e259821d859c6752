package journal

import (
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// TestCheckBatch: a batch must directly follow the previous batch of the open segment, and a batch for another segment aborts the open one
// (Java Journal.journal).
func TestCheckBatch(t *testing.T) {
	at := position{open: true, first: 10, next: 15}
	for _, c := range []struct {
		name  string
		p     position
		b     batch
		abort bool
		class javaerr.Class
		text  string
	}{
		{"next", at, batch{10, 15, 3}, false, "", ""},
		{"none open", position{}, batch{10, 15, 3}, false, oos, "Can't write, no segment open"},
		{"other segment", at, batch{4, 15, 3}, true, oos, "Writer out of sync: it thinks it is writing segment 4 but current segment is 10"},
		{"gap", at, batch{10, 16, 3}, false, oos, "Can't write txid 16 expecting nextTxId=15"},
		{"repeat", at, batch{10, 14, 1}, false, oos, "Can't write txid 14 expecting nextTxId=15"},
	} {
		t.Run(c.name, func(t *testing.T) {
			abort, err := checkBatch(c.p, c.b)
			wantErr(t, err, c.class, c.text)
			if abort != c.abort {
				t.Errorf("abort = %t, want %t", abort, c.abort)
			}
		})
	}
}

// TestMustSync: a batch is acknowledged without a sync only if all of it is known to be committed (Java Journal.journal, HDFS-3885).
func TestMustSync(t *testing.T) {
	b := batch{segment: 1, first: 5, count: 3} // 5..7
	for committed, want := range map[storage.TxID]bool{storage.InvalidTxID: true, 6: true, 7: false, 8: false} {
		if got := mustSync(committed, b); got != want {
			t.Errorf("mustSync(committed %d, 5-7) = %t, want %t", committed, got, want)
		}
	}
}
