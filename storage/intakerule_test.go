package storage_test

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"gojn/storage"
	"gojn/storage/vfs"
)

var noBounds = storage.Bounds{Writing: storage.InvalidTxID, Committed: storage.InvalidTxID}

func putIn(t *testing.T, mem *vfs.Mem, first, last storage.TxID) {
	writeTo(t, mem, rootDir+"/"+finalized(first, last), []byte(segmentFile(first, last)))
}

// TestFilesOfOneLook: files that come together are held against each other as well as against the node's segments.
func TestFilesOfOneLook(t *testing.T) {
	for _, c := range []struct{ put, adopted []storage.Range }{
		{[]storage.Range{{First: 7, Last: 19}, {First: 8, Last: 19}}, []storage.Range{{First: 8, Last: 19}}},
		{[]storage.Range{{First: 1, Last: 3}, {First: 7, Last: 19}}, []storage.Range{{First: 1, Last: 3}, {First: 7, Last: 19}}},
	} {
		mem := formatted(t).remove(finalized(1, 3)).remove(inProgress(7)).put(inProgress(20), segmentFile(20, 20)).settled()
		in := storage.NewIntake(mustOpen(t, mem))
		for _, r := range c.put {
			putIn(t, mem, r.First, r.Last)
		}
		files, _, err := in.Find(nil, true)
		must(t, errors.Join(err, in.Check(files)))
		done, err := in.Decide(files, noBounds)
		var adopted []storage.Range
		for _, s := range done.Adopted {
			adopted = append(adopted, storage.Range{First: s.First, Last: s.Last})
		}
		if err != nil || fmt.Sprint(adopted) != fmt.Sprint(c.adopted) {
			t.Errorf("of %v: %v, %v", c.put, adopted, err)
		}
	}
}

// TestFilesChangeDuringALook: a file that still grows goes on waiting, also after one that needs no decision any more.
func TestFilesChangeDuringALook(t *testing.T) {
	mem := formatted(t).remove(finalized(1, 3)).settled()
	d := mustOpen(t, mem)
	in, damaged := storage.NewIntake(d), d.Segments()[:1]
	writeTo(t, mem, rootDir+"/"+finalized(1, 3), []byte(segmentFile(1, 2)))
	files, _, err := in.Find(damaged, true)
	must(t, errors.Join(err, mem.Remove(rootDir+"/"+finalized(4, 6))))
	_, err = d.DropMissing(damaged)
	must(t, err)
	putIn(t, mem, 1, 3)
	if done, err := in.Decide(files, noBounds); err != nil || len(files) != 2 || len(done.Waiting) != 1 || done.Waiting[0].First != 1 {
		t.Errorf("%+v, %v", done, err)
	}
}

// TestRejectionThatIsNotDurable: it is an error if the new name of a rejected file cannot be synced.
func TestRejectionThatIsNotDurable(t *testing.T) {
	mem, renamed := formatted(t).settled(), false
	in := storage.NewIntake(mustOpen(t, vfs.Inject(mem, func(op vfs.Op) error {
		if renamed = renamed || strings.HasSuffix(op.To, storage.SuffixRejected); renamed && op.Kind == "syncdir" {
			return syscall.EIO
		}
		return nil
	})))
	putIn(t, mem, 4, 5)
	files, _, err := in.Find(nil, true)
	must(t, err)
	if _, err := in.Decide(files, noBounds); !errors.Is(err, syscall.EIO) {
		t.Error(err)
	}
}
