package backup

import (
	"fmt"
	"io"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
)

func TestAppendRace(t *testing.T) {
	target := &Target{store: localStore{vfs.OS()}, root: t.TempDir()}
	a, err := target.chain("ns1")
	nodetest.Must(t, err)
	b, winner := *a, &entry{Range: txids(1, 2)}
	err = a.append(t.Context(), nil, &entry{Range: txids(1, 3)}, func(io.Writer) error {
		return b.append(t.Context(), nil, winner, func(io.Writer) error { return nil })
	})
	if names, _ := a.list(a.dir); !Refused(err) || len(names) != 1 || verify(t, target).Hash != winner.hash {
		t.Errorf("%v; the target has %v", err, names)
	}
}

// After a power cut or a failure at any operation, the next backup completes the chain and removes what was left.
func TestAppendSurvivesFaults(t *testing.T) {
	w := newWorld(t).set(0, ".1. .2.")
	for at := 1; ; at++ {
		mem := vfs.NewMem()
		disks := []*vfs.Mem{mem}
		count := 0
		w.Target = inMemory(vfs.Inject(mem, func(vfs.Op) error {
			if count++; count != at {
				return nil
			}
			keep := false
			disks = append(disks, mem.CrashClone(nil), mem.CrashReordered(func() bool { keep = !keep; return keep }))
			return syscall.EIO
		}))
		if got := w.save(); at > count {
			w.Target = inMemory(mem.CrashClone(nil))
			w.wantSpans("[0-6]")
			return
		} else if strings.HasPrefix(got, "refused") {
			t.Errorf("operation %d: %s", at, got)
		}
		for _, disk := range disks {
			w.Target = inMemory(disk)
			w.wantSave("ok")
			w.wantSpans("[0-6]")
			if names, _ := w.list("/saved/ns1"); fmt.Sprint(names) != "[0000000001 0000000002 0000000003]" {
				t.Fatalf("operation %d: %v", at, names)
			}
		}
	}
}
