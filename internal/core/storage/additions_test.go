package storage_test

import (
	"cmp"
	"errors"
	"io/fs"
	"slices"
	"syscall"
	"testing"

	"gojn/internal/core/storage"
	st "gojn/internal/core/storage/storagetest"
	"gojn/storage/vfs"
)

// hookedDir is an open directory whose file operations and additions the test controls.
type hookedDir struct {
	*storage.Dir
	t       *testing.T
	access  storage.Access
	disk    *st.Disk
	options storage.Options
	hook    func(vfs.Op) error // runs before each file operation, unless it is nil
	files   int                // how many files are open
	added   scriptedAdditions
}

func openHooked(t *testing.T, disk *st.Disk, change ...func(*storage.Options)) *hookedDir {
	t.Helper()
	d := &hookedDir{t: t, disk: st.DiskOn(t, disk.Settled())}
	d.added.fs = vfs.Inject(openCounter{d.disk.Mem, &d.files}, func(op vfs.Op) error {
		if op.Kind == "close" {
			d.files--
		}
		if d.hook == nil {
			return nil
		}
		return d.hook(op)
	})
	d.options = st.Options(d.added.fs)
	d.options.Padding = storage.SmallBlock
	d.options.Add = func(storage.Access) storage.Additions {
		return storage.Additions{Room: &d.added, Copies: &d.added, PutIn: scriptedPutIn{&d.added}}
	}
	for _, c := range change {
		c(&d.options)
	}
	var err error
	d.Dir, err = storage.Open(d.options)
	st.Must(t, err)
	d.access = storage.AccessOf(d.Dir)
	t.Cleanup(func() { _ = d.Close() })
	return d
}

type openCounter struct {
	vfs.FS
	files *int
}

func (c openCounter) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := c.FS.OpenFile(name, flag, perm)
	if err == nil {
		*c.files++
	}
	return f, err
}

// fail makes one kind of operation on a name below the root fail with EIO, until the hook is changed.
func (d *hookedDir) fail(kind, name string) {
	d.hook = func(op vfs.Op) error {
		if op.Kind == kind && op.Path == d.disk.Path(name) {
			return syscall.EIO
		}
		return nil
	}
}

func (d *hookedDir) wantEIO(err error) {
	d.t.Helper()
	if !errors.Is(err, syscall.EIO) {
		d.t.Fatalf("got %v, want the disk's error", err)
	}
}

// wantIndex checks the first txids of the segments in the index.
func (d *hookedDir) wantIndex(want ...storage.TxID) {
	d.t.Helper()
	if !slices.EqualFunc(d.Segments(), want, func(s storage.Segment, first storage.TxID) bool { return s.First == first }) {
		d.t.Fatalf("the index has %v, want segments at %v", st.SegmentNames(d.Dir), want)
	}
}

func (d *hookedDir) has(name string) bool { return st.Has(d.t, d.disk.Mem, d.disk.Path(name)) }

func (d *hookedDir) hasAfterCut(name string) bool {
	return st.Has(d.t, d.disk.Mem.CrashClone(nil), d.disk.Path(name))
}

// moveIn gives the directory a finalized segment, as a fetch does.
func (d *hookedDir) moveIn(first, last storage.TxID) error {
	return d.access.MoveIn(storage.OnCall("a test"), finalizedFrom(first, last), d.draft(first, last))
}

func (d *hookedDir) draft(first, last storage.TxID) *storage.Draft {
	w := storage.NewDraft(d.FS(), d.Path("draft"))
	_, err := w.Write([]byte(st.SegmentFile(first, last)))
	st.Must(d.t, errors.Join(err, w.Finish()))
	return w
}

// failChange makes a change fail, after which current/ is listed again.
func (d *hookedDir) failChange() {
	if d.SetAside(finalizedFrom(99, 99), storage.SuffixStale) == nil {
		d.t.Fatal("a segment without a file was set aside")
	}
}

func finalizedFrom(first, last storage.TxID) storage.Segment {
	return storage.Range{First: first, Last: last}.Segment()
}

func errorOfPair[T any](_ T, err error) error { return err }

// failEachHooked fails each file operation of run in turn, on a new directory, and gives check that operation and the result of run.
func failEachHooked(t *testing.T, open func() *hookedDir, run func(*hookedDir) error, check func(*hookedDir, vfs.Op, error)) {
	t.Helper()
	for n := 1; ; n++ {
		d, left, failed := open(), n, vfs.Op{}
		d.hook = func(op vfs.Op) error {
			if left--; left != 0 {
				return nil
			}
			failed = op
			return syscall.EIO
		}
		err := run(d)
		if d.hook = nil; left > 0 {
			st.Must(t, err)
			return
		}
		check(d, failed, err)
	}
}

// scriptedAdditions is a Room and a Copies that does only what its fields say.
type scriptedAdditions struct {
	fs            vfs.FS
	measured      int
	firstBlock    int   // the size of a new segment, unless it is 0
	refusal       error // of Keep and BeforeWriter
	beforeSegment func(urgent bool, finishPurges func() error) error
}

func (a *scriptedAdditions) ForPromises() vfs.FS               { return a.fs }
func (a *scriptedAdditions) Measure()                          { a.measured++ }
func (*scriptedAdditions) BeforeEdits() error                  { return nil }
func (*scriptedAdditions) CreateCopy(string) (vfs.File, error) { return nil, errors.ErrUnsupported }
func (*scriptedAdditions) Spare() bool                         { return false }
func (*scriptedAdditions) NearlyFull() bool                    { return false }
func (*scriptedAdditions) Complete() (bool, error)             { return false, nil }
func (*scriptedAdditions) Load()                               {}
func (*scriptedAdditions) Unload()                             {}

func (a *scriptedAdditions) BeforeSegment(urgent bool, finishPurges func() error) error {
	if a.beforeSegment == nil {
		return nil
	}
	return a.beforeSegment(urgent, finishPurges)
}

func (a *scriptedAdditions) CreateSegment(_ bool, size int, create func(int) error) error {
	return create(cmp.Or(a.firstBlock, size))
}

func (a *scriptedAdditions) Keep(storage.StorageInfo, storage.Origin, storage.TxID) (func() error, error) {
	return nil, a.refusal
}

type scriptedPutIn struct{ *scriptedAdditions }

func (scriptedPutIn) Load([]fs.DirEntry) error          { return nil }
func (scriptedPutIn) Waiting() []storage.Segment        { return nil }
func (scriptedPutIn) Objection() error                  { return nil }
func (scriptedPutIn) SetAside(storage.Segment) bool     { return false }
func (scriptedPutIn) BeforePromise(storage.Epoch) error { return nil }
func (p scriptedPutIn) BeforeWriter() error             { return p.refusal }
func (scriptedPutIn) BeforeClose()                      {}

// TestAdditionsRefuse: an addition's error stops a writer's epoch or a format before the journal changes.
func TestAdditionsRefuse(t *testing.T) {
	d := openHooked(t, st.Formatted(t))
	d.added.refusal = syscall.EIO
	d.wantEIO(d.SetWriterEpoch(5))
	d.wantEIO(d.Format(st.FixtureInfo, true))
	d.wantIndex(1, 4, 7)
	if got := d.disk.Read("current/last-writer-epoch"); got != "4\n" {
		t.Errorf("the writer's epoch is %q", got)
	}
}
