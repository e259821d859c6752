package backup

import (
	"fmt"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs/memfs"
)

func TestList(t *testing.T) {
	mem := memfs.New()
	appendEntries(t, memTarget(mem), "1-3@0 0@0 4-6@1 7-9@2 6@2 3@2 13-15@3 14@4")
	l, err := memTarget(memfs.Inject(mem, func(op memfs.Op) error {
		if strings.HasSuffix(op.Path, ".zst") && op.Kind != "stat" {
			t.Errorf("it reads data: %v", op)
		}
		return nil
	})).List(t.Context(), "ns1")
	nodetest.Must(t, err)
	var got string
	for _, image := range l.Images {
		got += fmt.Sprintf("%d-%d %d/%d, ", image.TxID, image.Last, image.Saved.Sub(onDay(0))/day, image.Latest.Sub(onDay(0))/day)
	}
	if want := "0-2 0/0, 3-5 2/1, 6-9 2/2, 14-15 4/3, [gap: txids 10-13 cannot be restored]"; got+fmt.Sprint(l.Problems) != want {
		t.Errorf("%s%v\nwant %s", got, l.Problems, want)
	}
	nodetest.Must(t, mem.Remove("/saved/ns1/0000000008/fsimage_0000000000000000014.zst"))
	if l, err := memTarget(mem).List(t.Context(), "ns1"); err != nil || len(l.Images) != 3 || !strings.HasPrefix(l.Problems[0], "entry 8: ") {
		t.Errorf("without the last image: %+v, %v", l, err)
	}
}
