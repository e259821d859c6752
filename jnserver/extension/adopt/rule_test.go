package adopt_test

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"gojn/jnserver/extension/adopt"
	"gojn/jnserver/jnservertest"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

var noBounds = adopt.Bounds{Writing: storage.InvalidTxID, Committed: storage.InvalidTxID}

func addSegmentFile(t *testing.T, mem *memfs.Mem, first, last storage.TxID) {
	st.WriteTo(t, mem, st.RootDir+"/"+st.Finalized(first, last), []byte(st.SegmentFile(first, last)))
}

// TestFilesFoundInOneScan: files found in the same scan are checked against each other as well as against the node's
// segments.
func TestFilesFoundInOneScan(t *testing.T) {
	for _, c := range []struct{ put, adopted []storage.Range }{
		{[]storage.Range{{First: 7, Last: 19}, {First: 8, Last: 19}}, []storage.Range{{First: 8, Last: 19}}},
		{[]storage.Range{{First: 1, Last: 3}, {First: 7, Last: 19}}, []storage.Range{{First: 1, Last: 3}, {First: 7, Last: 19}}},
	} {
		mem := st.Formatted(t).Remove(st.Finalized(1, 3)).Remove(st.InProgress(7)).Put(st.InProgress(20), st.SegmentFile(20, 20)).DurableCopy()
		in := adopt.NewIntake(jnservertest.MustOpen(t, mem).Guard)
		for _, r := range c.put {
			addSegmentFile(t, mem, r.First, r.Last)
		}
		files, _, err := in.Find(nil, true)
		st.Must(t, errors.Join(err, in.Check(files)))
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

// TestFilesChangeDuringAScan: a file that is still growing keeps waiting, even if another file in the same scan has
// disappeared.
func TestFilesChangeDuringAScan(t *testing.T) {
	mem := st.Formatted(t).Remove(st.Finalized(1, 3)).DurableCopy()
	d := jnservertest.MustOpen(t, mem)
	in, damaged := adopt.NewIntake(d.Guard), d.Segments()[:1]
	st.WriteTo(t, mem, st.RootDir+"/"+st.Finalized(1, 3), []byte(st.SegmentFile(1, 2)))
	files, _, err := in.Find(damaged, true)
	st.Must(t, errors.Join(err, mem.Remove(st.RootDir+"/"+st.Finalized(4, 6))))
	_, err = d.DropMissing(damaged)
	st.Must(t, err)
	addSegmentFile(t, mem, 1, 3)
	if done, err := in.Decide(files, noBounds); err != nil || len(files) != 2 || len(done.Waiting) != 1 || done.Waiting[0].First != 1 {
		t.Errorf("%+v, %v", done, err)
	}
}

// TestRejectionThatIsNotDurable: it is an error if the new name of a rejected file cannot be synced.
func TestRejectionThatIsNotDurable(t *testing.T) {
	mem, renamed := st.Formatted(t).DurableCopy(), false
	in := adopt.NewIntake(jnservertest.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) error {
		if renamed = renamed || strings.HasSuffix(op.To, storage.SuffixRejected); renamed && op.Kind == "syncdir" {
			return syscall.EIO
		}
		return nil
	})).Guard)
	addSegmentFile(t, mem, 4, 5)
	files, _, err := in.Find(nil, true)
	st.Must(t, err)
	if _, err := in.Decide(files, noBounds); !errors.Is(err, syscall.EIO) {
		t.Error(err)
	}
}

// TestRejectionAtStartupIsDurable: the rename of a file rejected at startup is synced before any later change relies on
// it.
func TestRejectionAtStartupIsDurable(t *testing.T) {
	mem := st.Formatted(t).Put(st.Finalized(7, 8), st.SegmentFile(7, 8)).DurableCopy()
	st.Must(t, jnservertest.MustOpen(t, mem).DeletePaxos(7))
	if cut := mem.CrashClone(nil); st.Exists(t, cut, st.RootDir+"/"+st.Finalized(7, 8)) {
		t.Errorf("after a power cut there are %q", st.Names(t, cut, st.CurrentDir))
	}
}
