package storage_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/prealloc"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

const firstSegment = st.CurrentDir + "/edits_inprogress_0000000000000000001"

// emptyCurrent is a disk with a durable current/ that is empty.
func emptyCurrent(t *testing.T) *memfs.Mem {
	t.Helper()
	return st.NewDisk(t).Mkdir("current").DurableCopy()
}

func createSegment(t testing.TB, fsys vfs.FS, dir string, first storage.TxID, synced bool) *storage.SegmentWriter {
	t.Helper()
	w, err := storage.CreateSegment(fsys, dir, first, -67, synced)
	st.Must(t, err)
	t.Cleanup(func() { _ = w.Abort() })
	return w
}

// header is what each segment begins with.
var header = st.SegmentFile(1, 0)

// TestSegmentPreallocation: before a write, the file is padded with 0xFF in steps until the batch fits, as in Java's
// EditLogFileOutputStream.preallocate. Close truncates the unused padding.
func TestSegmentPreallocation(t *testing.T) {
	const mib, step = 1 << 20, 256 << 10
	m := emptyCurrent(t)
	w := createSegment(t, m, st.CurrentDir, 1, false)
	want := header
	for _, c := range []struct{ batch, size int }{
		{0, mib}, {mib - 8, mib}, {0, mib}, {1, mib + step}, {step - 1, mib + step}, {step + 1, mib + 3*step},
		{mib - 2, 2*mib + 2*step}, {1, 2*mib + 2*step}, {mib, 3*mib + 2*step}, {3*mib + 1, 6*mib + 3*step},
	} {
		batch := strings.Repeat(string(rune(c.batch%100+1)), c.batch)
		want += batch
		st.Must(t, w.Append([]byte(batch)))
		if got := st.ReadFrom(t, m, firstSegment); got != want+strings.Repeat("\xFF", c.size-len(want)) {
			t.Errorf("after %d bytes: size %d, want %d, or other content", len(want), len(got), c.size)
		}
		if w.Offset() != int64(len(want)) {
			t.Errorf("offset %d, want %d", w.Offset(), len(want))
		}
	}
	st.Must(t, w.Close())
	if got := st.ReadFrom(t, m, firstSegment); got != want {
		t.Errorf("closed with %d bytes, want %d", len(got), len(want))
	}
}

// tracer records the operations of a file system and fails those that fail chooses.
type tracer struct {
	ops  []string
	fail func(n int, kind string) error
}

func (r *tracer) hook(op memfs.Op) error {
	r.ops = append(r.ops, op.Kind)
	if r.fail == nil {
		return nil
	}
	return r.fail(op.N, op.Kind)
}

// failAt fails the n-th operation. If that is a write, its first torn bytes still reach the file.
func failAt(n, torn int) func(int, string) error {
	return func(i int, _ string) error {
		if i == n {
			return &memfs.Torn{Bytes: torn, Err: errInjected}
		}
		return nil
	}
}

var errInjected = errors.New("injected")

// TestSegmentOperations: a batch is one write and one fdatasync, or one write alone with O_DSYNC.
func TestSegmentOperations(t *testing.T) {
	for synced, want := range map[bool]string{
		false: "open writeat syncdata syncdir | writeat syncdata | | writeat writeat syncdata | fstat truncate close",
		true:  "open writeat syncdata syncdir | writeat | | writeat writeat | fstat truncate close",
	} {
		r := &tracer{}
		w := createSegment(t, memfs.Inject(emptyCurrent(t), r.hook), st.CurrentDir, 1, synced)
		for _, batch := range [][]byte{[]byte("batch"), nil, make([]byte, 1<<20)} {
			r.ops = append(r.ops, "|")
			st.Must(t, errors.Join(w.Append(batch), w.Sync()))
		}
		r.ops = append(r.ops, "|")
		st.Must(t, w.Close())
		if got := strings.Join(r.ops, " "); got != want {
			t.Errorf("O_DSYNC %v:\n got %s\nwant %s", synced, got, want)
		}
	}
}

// TestSegmentSynced: a segment survives a power cut up to Synced.
func TestSegmentSynced(t *testing.T) {
	for _, synced := range []bool{false, true} {
		m := emptyCurrent(t)
		w := createSegment(t, m, st.CurrentDir, 1, synced)
		check := func(when string, offset, durable int64) {
			t.Helper()
			if synced {
				durable = offset
			}
			if w.Offset() != offset || w.Synced() != durable {
				t.Errorf("%s (O_DSYNC %v): offset %d, synced %d; want %d, %d", when, synced, w.Offset(), w.Synced(), offset, durable)
			}
			if left := st.ReadFrom(t, m.CrashClone(nil), firstSegment); !strings.HasPrefix(left, st.ReadFrom(t, m, firstSegment)[:durable]) {
				t.Errorf("%s (O_DSYNC %v): a power cut leaves %d bytes, not %d", when, synced, len(left), durable)
			}
		}
		check("created", 8, 8)
		st.Must(t, w.Append([]byte("0123456789")))
		check("appended", 18, 8)
		st.Must(t, w.Append(make([]byte, 1<<20)))
		check("appended more", 18+1<<20, 8)
		st.Must(t, w.Sync())
		check("synced", 18+1<<20, 18+1<<20)
		st.Must(t, w.Append([]byte("lagging")))
		st.Must(t, w.Abort())
		check("aborted", 25+1<<20, 25+1<<20)
	}
}

// TestSegmentReplacesOlderFile: a segment that is started again is a new file: readers and hard links keep the old one.
func TestSegmentReplacesOlderFile(t *testing.T) {
	m := emptyCurrent(t)
	w := createSegment(t, m, st.CurrentDir, 1, false)
	st.Must(t, w.Append([]byte("old")))
	st.Must(t, w.Abort())
	st.Must(t, m.Link(firstSegment, st.RootDir+"/linked"))
	reader, err := m.OpenFile(firstSegment, os.O_RDONLY, 0)
	st.Must(t, err)
	createSegment(t, m, st.CurrentDir, 1, false)
	if got := st.ReadFrom(t, m, firstSegment); len(got) != 1<<20 || !strings.HasPrefix(got, header+"\xFF") {
		t.Errorf("%d bytes, starting %q", len(got), got[:9])
	}
	b := make([]byte, len(header+"old"))
	if _, err := reader.ReadAt(b, 0); err != nil || string(b) != header+"old" {
		t.Errorf("the open reader gets %q, %v", b, err)
	}
	if !strings.HasPrefix(st.ReadFrom(t, m, st.RootDir+"/linked"), header+"old") {
		t.Error("the hard link changed")
	}
}

// writeSegment writes a segment up to the first error, and returns how many batches were acknowledged, that is synced.
func writeSegment(fsys vfs.FS, batches []string) (w *storage.SegmentWriter, acknowledged int, err error) {
	if w, err = storage.CreateSegment(fsys, st.CurrentDir, 1, -67, false); err != nil {
		return nil, 0, err
	}
	for i, b := range batches {
		if err := w.Append([]byte(b)); err != nil {
			return w, i, err
		}
		if err := w.Sync(); err != nil {
			return w, i, err
		}
	}
	return w, len(batches), w.Close()
}

// TestSegmentFailsAtEachOperation: after a failed operation the writer does nothing but close the file, and what was acknowledged
// survives a power cut.
func TestSegmentFailsAtEachOperation(t *testing.T) {
	batches := []string{"first", strings.Repeat("\x00", 1<<20), "third"}
	whole := &tracer{}
	_, _, err := writeSegment(memfs.Inject(emptyCurrent(t), whole.hook), batches)
	st.Must(t, err)
	for n, kind := range whole.ops {
		for _, torn := range []int{0, 3} {
			t.Run(fmt.Sprintf("%d-%s-torn%d", n+1, kind, torn), func(t *testing.T) {
				m := emptyCurrent(t)
				r := &tracer{fail: failAt(n+1, torn)}
				w, acknowledged, err := writeSegment(memfs.Inject(m, r.hook), batches)
				if !errors.Is(err, errInjected) {
					t.Fatalf("got %v", err)
				}
				if w == nil {
					if st.Exists(t, m, firstSegment) || kind != "open" && !slices.Contains(r.ops[n+1:], "close") {
						t.Error("a segment that could not be created was left, or not closed")
					}
					return
				}
				want := header + strings.Join(batches[:acknowledged], "")
				if w.Synced() < int64(len(want)) || w.Offset() < w.Synced() {
					t.Errorf("offset %d, synced %d, acknowledged %d", w.Offset(), w.Synced(), len(want))
				}
				if left := st.ReadFrom(t, m.CrashClone(nil), firstSegment); !strings.HasPrefix(left, want) {
					t.Errorf("a power cut leaves %d bytes without what was acknowledged", len(left))
				}
				if kind == "fstat" || kind == "truncate" || kind == "sync" || kind == "close" {
					return // The failure was in Close, so the file is already closed.
				}
				before, did := st.ReadFrom(t, m, firstSegment), len(r.ops)
				for _, err := range []error{w.Append([]byte("more")), w.Sync(), w.Close()} {
					if !errors.Is(err, storage.ErrSegmentFailed) || !errors.Is(err, errInjected) {
						t.Errorf("later: %v", err)
					}
				}
				if got := r.ops[did:]; !slices.Equal(got, []string{"close"}) || st.ReadFrom(t, m, firstSegment) != before {
					t.Errorf("after the failure, the writer performed %v (want only close) or changed the file", got)
				}
				st.Must(t, w.Abort())
			})
		}
	}
}

// TestSegmentAbort: Abort keeps the padding, closes the writer, and reports a failed sync.
func TestSegmentAbort(t *testing.T) {
	m := emptyCurrent(t)
	w := createSegment(t, m, st.CurrentDir, 1, false)
	st.Must(t, errors.Join(w.Append([]byte("x")), w.Abort(), w.Abort()))
	for _, err := range []error{w.Append([]byte("y")), w.Sync(), w.Close()} {
		if !errors.Is(err, fs.ErrClosed) {
			t.Errorf("after Abort: %v", err)
		}
	}
	if got := len(st.ReadFrom(t, m, firstSegment)); got != 1<<20 {
		t.Errorf("%d bytes are left", got)
	}
	r := &tracer{fail: failAt(6, 0)} // the sync of Abort
	w = createSegment(t, memfs.Inject(m, r.hook), st.CurrentDir, 5, false)
	st.Must(t, w.Append([]byte("x")))
	if err := w.Abort(); !errors.Is(err, storage.ErrSyncFailed) || w.Synced() != 8 {
		t.Errorf("%v, synced %d after %v", err, w.Synced(), r.ops)
	}
}

// TestFailedSegmentKeepsUnsyncedBatches: after a failed write, Abort and Close still sync the earlier batches that were acknowledged
// without a sync. A failed sync is never retried and is reported as ErrSyncFailed.
func TestFailedSegmentKeepsUnsyncedBatches(t *testing.T) {
	const created, next = 4, 6 // Operations 1-4 create the segment, and operation 6 follows the acknowledged batch.
	for _, end := range []string{"Abort", "Close"} {
		for _, c := range []struct {
			name       string
			fail       []int
			ops        string
			syncFailed bool
		}{
			{"append", []int{next}, "writeat writeat syncdata close", false},
			{"append and the sync after it", []int{next, next + 1}, "writeat writeat syncdata close", true},
			{"sync", []int{next}, "writeat syncdata close", true},
		} {
			t.Run(end+" after a failed "+c.name, func(t *testing.T) {
				m := emptyCurrent(t)
				r := &tracer{fail: func(n int, _ string) error {
					if slices.Contains(c.fail, n) {
						return &memfs.Torn{Bytes: 3, Err: errInjected}
					}
					return nil
				}}
				w := createSegment(t, memfs.Inject(m, r.hook), st.CurrentDir, 1, false)
				st.Must(t, w.Append([]byte("acknowledged")))
				fail := func() error { return w.Append([]byte("refused")) }
				if c.name == "sync" {
					fail = w.Sync
				}
				if failed := fail(); !errors.Is(failed, errInjected) || errors.Is(failed, storage.ErrSyncFailed) != (c.name == "sync") {
					t.Errorf("failed with %v", failed)
				}
				if end == "Abort" {
					if err := w.Abort(); errors.Is(err, storage.ErrSyncFailed) != (len(c.fail) == 2) {
						t.Errorf("Abort: %v", err)
					}
				} else if err := w.Close(); !errors.Is(err, storage.ErrSegmentFailed) || errors.Is(err, storage.ErrSyncFailed) != c.syncFailed {
					t.Errorf("Close: %v", err)
				}
				if got := strings.Join(r.ops[created:], " "); got != c.ops {
					t.Errorf("operations = %s, want %s", got, c.ops)
				}
				if w.Offset() != int64(len(header+"acknowledged")) || (w.Synced() == w.Offset()) == c.syncFailed {
					t.Errorf("offset %d, synced %d", w.Offset(), w.Synced())
				}
				if left := st.ReadFrom(t, m.CrashClone(nil), firstSegment); !c.syncFailed && !strings.HasPrefix(left, header+"acknowledged") {
					t.Error("a power cut lost acknowledged data")
				}
			})
		}
	}
}

// TestSegmentCloseThatCannotTruncate: a Close that cannot cut off the padding makes the batches durable all the same.
func TestSegmentCloseThatCannotTruncate(t *testing.T) {
	m := emptyCurrent(t)
	r := &tracer{fail: func(_ int, kind string) error {
		if kind == "truncate" {
			return errInjected
		}
		return nil
	}}
	w := createSegment(t, memfs.Inject(m, r.hook), st.CurrentDir, 1, false)
	st.Must(t, w.Append([]byte("acknowledged")))
	if err := w.Close(); !errors.Is(err, errInjected) || errors.Is(err, storage.ErrSyncFailed) || w.Synced() != w.Offset() {
		t.Errorf("Close: %v, offset %d, synced %d", err, w.Offset(), w.Synced())
	}
	if !strings.HasPrefix(st.ReadFrom(t, m.CrashClone(nil), firstSegment), header+"acknowledged") {
		t.Error("a power cut lost acknowledged data")
	}
}

func BenchmarkSegment(b *testing.B) {
	batch := []byte(st.SegmentFile(1, 5)[editlog.HeaderLen:])
	for _, sync := range []bool{false, true} {
		b.Run(fmt.Sprintf("sync=%t", sync), func(b *testing.B) {
			w := createSegment(b, vfs.OS(), b.TempDir(), 1, false)
			b.ReportAllocs()
			b.SetBytes(int64(len(batch)))
			for b.Loop() {
				st.Must(b, w.Append(batch))
				if sync {
					st.Must(b, w.Sync())
				}
			}
		})
	}
}

// TestBatchThatFillsTheFile: a batch that exactly fills the file extends it only if GrowAhead is positive. Close succeeds either way.
func TestBatchThatFillsTheFile(t *testing.T) {
	const size = 300 << 10
	for ahead, want := range map[float64]int64{0: size, 0.001: 512 << 10} {
		mem := st.Formatted(t).DurableCopy()
		o := st.Options(mem)
		o.Padding, o.GrowAhead = size, func() float64 { return ahead }
		d, err := storage.Open(o)
		st.Must(t, err)
		w := st.StartSegment(t, d, 10)
		st.Must(t, w.Append(make([]byte, size-w.Offset())))
		if info, err := mem.Stat(st.RootDir + "/" + st.InProgress(10)); err != nil || info.Size() != want {
			t.Errorf("preallocating %v ahead: Stat = %+v, %v", ahead, info, err)
		}
		st.Must(t, errors.Join(w.Close(), d.Close()))
	}
}

// TestSegmentWithoutRoomToGrow: on a full disk, Append fails without a retry if the batch would not fit in a smaller preallocation.
func TestSegmentWithoutRoomToGrow(t *testing.T) {
	full, attempts := false, 0
	w := createSegment(t, memfs.Inject(emptyCurrent(t), func(op memfs.Op) error {
		if full && op.Kind == "writeat" {
			attempts++
			return syscall.ENOSPC
		}
		return nil
	}), st.CurrentDir, 1, false)
	full = true
	if err := w.Append(make([]byte, editlog.PreallocateSize)); !errors.Is(err, syscall.ENOSPC) || attempts != 1 {
		t.Errorf("%d attempts: %v", attempts, err)
	}
}

// TestSegmentGrowsIntoFreedSpace: on a full disk, Append succeeds if the spare callback can free some space.
func TestSegmentGrowsIntoFreedSpace(t *testing.T) {
	full := false
	w := createSegment(t, memfs.Inject(emptyCurrent(t), func(op memfs.Op) error {
		if full && op.Kind == "writeat" {
			return syscall.ENOSPC
		}
		return nil
	}), st.CurrentDir, 1, false)
	full = true
	w.SetSpare(func() bool { full = false; return true })
	st.Must(t, w.Append(make([]byte, editlog.PreallocateSize)))
}

// TestClosedSegmentWriter: closing a segment makes all batches durable. Later calls fail without touching the file.
func TestClosedSegmentWriter(t *testing.T) {
	d := spyOnFormatted(t)
	w := st.StartSegment(t, d.Dir, 10)
	st.Must(t, errors.Join(w.Append([]byte("batch")), w.Close()))
	d.ops = nil
	for _, err := range []error{w.Close(), w.Sync(), w.Append([]byte("batch"))} {
		d.wantErr(err, fs.ErrClosed)
	}
	if w.Synced() != w.Offset() || len(d.ops) > 0 {
		t.Errorf("%d of %d bytes are synced; the later calls did %q", w.Synced(), w.Offset(), d.ops)
	}
}

// TestSegmentIsUnverifiedAfterAFailure: after a failed write or close, a segment must be rewritten before the node reports it.
func TestSegmentIsUnverifiedAfterAFailure(t *testing.T) {
	for _, op := range []string{"writeat", "close"} {
		d := spyOnFormatted(t)
		w := st.StartSegment(t, d.Dir, 7)
		d.failPrefix(op)
		d.wantErr(errors.Join(w.Append([]byte("batch")), w.Abort()), errSpied)
		d.wantVerified(st.OpenSegment, false)
	}
}

// TestSegmentStopsGrowingAhead: once extending a segment early has failed for lack of space, later batches do not retry it.
func TestSegmentStopsGrowingAhead(t *testing.T) {
	d := spyOnFormatted(t)
	w := st.StartSegment(t, d.Dir, 10)
	st.LimitFreeSpace(d.disk.Mem, 0, 100)
	st.Must(t, w.Append(make([]byte, prealloc.SmallBlock*3/4)))
	st.RemoveSpaceLimit(d.disk.Mem)
	st.Must(t, errors.Join(w.Append([]byte("batch")), w.Abort()))
	if n := len(d.disk.Read(st.InProgress(10))); n != prealloc.SmallBlock {
		t.Errorf("the file has grown to %d bytes", n)
	}
}

// TestUnopenablePreparedSegmentIsRemoved: if a prepared file cannot be opened after it is renamed, StartSegment fails and leaves no segment
// behind.
func TestUnopenablePreparedSegmentIsRemoved(t *testing.T) {
	d := spyOnFormatted(t)
	d.PrepareSegment(-67)
	d.failPrefix("open " + st.InProgress(10))
	_, err := d.StartSegment(10, -67)
	d.wantErr(err, errSpied)
	d.wantSegmentAt(10, storage.Segment{})
}
