package storage_test

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/storage"
	"gojn/storage/prealloc"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// spiedDir is a Dir with small segments whose file operations and extensions a test can see and control.
type spiedDir struct {
	*storage.Dir
	t       *testing.T
	access  storage.Access
	disk    *st.Disk
	options storage.Options
	added   spiedExtensions
	ops     []string             // Each operation is noted here as its opText.
	hook    func(memfs.Op) error // It runs before each file operation, unless it is nil.
	fault   error                // Injected failures return this error.
	files   int                  // This many files are open.
}

var errSpied = errors.New("the spied disk fails")

// spyOnFormatted opens a Formatted disk.
func spyOnFormatted(t *testing.T) *spiedDir { return spyOnDisk(t, st.Formatted(t)) }

// spyOnDisk is like openSpied, but extends segments early and injects errSpied. It fails the test if any file is left open at the end.
func spyOnDisk(t *testing.T, disk *st.Disk) *spiedDir {
	t.Helper()
	d := openSpied(t, disk, func(o *storage.Options) { o.GrowAhead = func() float64 { return 0.5 } })
	d.fault = errSpied
	t.Cleanup(func() {
		d.hook = nil
		if err := d.Close(); err != nil || d.files != 0 {
			t.Errorf("%d files stay open: %v", d.files, err)
		}
	})
	return d
}

// openSpied opens a copy of disk with the given changes to the options. Injected failures return EIO.
func openSpied(t *testing.T, disk *st.Disk, change ...func(*storage.Options)) *spiedDir {
	t.Helper()
	d := &spiedDir{t: t, disk: st.DiskOn(t, disk.DurableCopy()), fault: syscall.EIO}
	d.added.FS = memfs.Inject(spiedFS{d.disk.Mem, &d.files}, func(op memfs.Op) error {
		if op.Kind == "close" {
			d.files--
		}
		if d.ops = append(d.ops, opText(op)); d.hook == nil {
			return nil
		}
		return d.hook(op)
	})
	d.options = st.Options(d.added.FS)
	d.options.Padding = prealloc.SmallBlock
	d.options.Add = func(storage.Access) storage.Extensions {
		return storage.Extensions{Room: &d.added, Copies: &d.added, PutIn: &d.added.putIn}
	}
	for _, c := range change {
		c(&d.options)
	}
	st.Must(t, d.start())
	d.ops = nil
	t.Cleanup(func() { _ = d.Close() })
	return d
}

// opText describes an operation, as in "sync current/VERSION". The root is ".".
func opText(op memfs.Op) string {
	return op.Kind + " " + path.Clean("."+strings.TrimPrefix(op.Path, st.RootDir))
}

// start opens the directory, which must be closed.
func (d *spiedDir) start() error {
	opened, err := storage.Open(d.options)
	if err == nil {
		d.Dir, d.access = opened, storage.AccessOf(opened)
	}
	return err
}

// failIf makes the matching operations fail, until the hook is changed.
func (d *spiedDir) failIf(matches func(memfs.Op) bool) {
	d.hook = func(op memfs.Op) error {
		if matches(op) {
			return d.fault
		}
		return nil
	}
}

// fail makes one kind of operation fail on exactly one name below the root.
func (d *spiedDir) fail(kind, name string) {
	d.failIf(func(op memfs.Op) bool { return op.Kind == kind && op.Path == d.disk.Path(name) })
}

// failPrefix fails every operation whose opText begins with prefix.
func (d *spiedDir) failPrefix(prefix string) {
	d.failIf(func(op memfs.Op) bool { return strings.HasPrefix(opText(op), prefix) })
}

func (d *spiedDir) did(prefix string) bool {
	return slices.ContainsFunc(d.ops, func(op string) bool { return strings.HasPrefix(op, prefix) })
}

func (d *spiedDir) has(name string) bool { return st.Exists(d.t, d.disk.Mem, d.disk.Path(name)) }

func (d *spiedDir) existsAfterPowerCut(name string) bool {
	return st.Exists(d.t, d.disk.Mem.CrashClone(nil), d.disk.Path(name))
}

func (d *spiedDir) wantEIO(err error) {
	d.t.Helper()
	if !errors.Is(err, syscall.EIO) {
		d.t.Fatalf("got %v, want the disk's error", err)
	}
}

// wantIndex checks the first txids of the segments in the index.
func (d *spiedDir) wantIndex(want ...storage.TxID) {
	d.t.Helper()
	if !slices.EqualFunc(d.Segments(), want, func(s storage.Segment, first storage.TxID) bool { return s.First == first }) {
		d.t.Fatalf("the index has %v, want segments at %v", st.SegmentNames(d.Dir), want)
	}
}

func (d *spiedDir) wantErr(err, want error) {
	d.t.Helper()
	if !errors.Is(err, want) {
		d.t.Errorf("got %v, want %v", err, want)
	}
}

func (d *spiedDir) wantVerified(s storage.Segment, want bool) {
	d.t.Helper()
	if d.Verified(s) != want {
		d.t.Errorf("Verified(%s) = %t, want the opposite", s.Name, !want)
	}
}

// wantSegmentAt checks the segment that begins at first. The zero value stands for no segment.
func (d *spiedDir) wantSegmentAt(first storage.TxID, want storage.Segment) {
	d.t.Helper()
	if s, _, err := d.Find(first); err != nil || s != want {
		d.t.Errorf("found %v, %v; want %v", s, err, want)
	}
}

func (d *spiedDir) scanOpenSegment() error { _, err := d.Scan(st.OpenSegment); return err }
func (d *spiedDir) rollBack() error        { return st.Rollback(d.Dir) }
func (d *spiedDir) upgrade() error         { return errors.Join(d.PreUpgrade(), d.Upgrade(st.UpgradedInfo)) }

// moveIn gives the directory a finalized segment, as a fetch does.
func (d *spiedDir) moveIn(first, last storage.TxID) error {
	return d.access.MoveIn(storage.OnCall("a test"), finalizedFrom(first, last), d.draft(d.FS(), "draft", first, last))
}

// fetch simulates fetching a finalized segment from another node. Unlike moveIn, it bypasses the hook while writing the draft. The segment
// is not in the index yet.
func (d *spiedDir) fetch(first, last storage.TxID) storage.Segment {
	d.t.Helper()
	s := finalizedFrom(first, last)
	st.Must(d.t, d.access.MoveIn(storage.OnProof("it was fetched"), s, d.draft(d.disk.Mem, "fetched", first, last)))
	return s
}

// draft writes a finished draft of a segment through fsys.
func (d *spiedDir) draft(fsys vfs.FS, name string, first, last storage.TxID) *storage.Draft {
	w := storage.NewDraft(fsys, d.Path(name))
	_, err := w.Write([]byte(st.SegmentFile(first, last)))
	st.Must(d.t, errors.Join(err, w.Finish()))
	return w
}

// failChange tries to set aside a nonexistent segment. The failure makes the Dir list current/ again.
func (d *spiedDir) failChange() {
	if d.SetAside(finalizedFrom(99, 99), storage.SuffixStale) == nil {
		d.t.Fatal("a segment without a file was set aside")
	}
}

func finalizedFrom(first, last storage.TxID) storage.Segment {
	return storage.Range{First: first, Last: last}.Segment()
}

func errorOfPair[T any](_ T, err error) error { return err }

// failEachOp fails each file operation of run in turn, on a new directory, and gives check that operation and the result of run.
func failEachOp(t *testing.T, open func() *spiedDir, run func(*spiedDir) error, check func(*spiedDir, memfs.Op, error)) {
	t.Helper()
	for n := 1; ; n++ {
		d, left, failed := open(), n, memfs.Op{}
		d.ops = nil
		d.failIf(func(op memfs.Op) bool {
			if left--; left == 0 {
				failed = op
			}
			return left == 0
		})
		err := run(d)
		if d.hook = nil; left > 0 {
			st.Must(t, err)
			return
		}
		check(d, failed, err)
	}
}

// spiedCall is a call that must return the error of each of its file operations.
type spiedCall struct {
	disk        *st.Disk // defaults to st.Formatted
	before, run func(*spiedDir) error
	harmless    string // a regular expression for the operations whose errors the call may ignore
	after       func(d *spiedDir, failed string, err error)
}

// failEach fails each operation of the call in turn.
func (c spiedCall) failEach(t *testing.T) {
	t.Helper()
	if c.disk == nil {
		c.disk = st.Formatted(t)
	}
	harmless := regexp.MustCompile("^(" + c.harmless + ")$")
	n := 0
	failEachOp(t, func() *spiedDir {
		n++
		d := spyOnDisk(t, c.disk)
		if c.before != nil {
			st.Must(t, c.before(d))
		}
		return d
	}, c.run, func(d *spiedDir, op memfs.Op, err error) {
		t.Helper()
		failed := opText(op)
		if !errors.Is(err, errSpied) && (err != nil || !harmless.MatchString(failed)) {
			t.Errorf("operation %d, %s, has failed, and the call returns %v", n, failed, err)
		}
		if c.after != nil {
			c.after(d, failed, err)
		}
	})
}

type spiedFS struct {
	vfs.FS
	files *int
}

func (s spiedFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := s.FS.OpenFile(name, flag, perm)
	if err == nil {
		*s.files++
	}
	return f, err
}

// spiedExtensions implements storage.Room and storage.Copies without reserving space or retaining old journals.
type spiedExtensions struct {
	FS                         vfs.FS
	nearlyFull, spared, loaded bool
	measured                   int
	firstBlock                 int // A new segment has this size, unless it is 0.
	beforeSegment              func(urgent bool, finishPurges func() error) error
	keepErr, completeErr       error
	putIn                      spiedPutIn
}

func (a *spiedExtensions) ForPromises() vfs.FS     { return a.FS }
func (a *spiedExtensions) Measure()                { a.measured++ }
func (*spiedExtensions) BeforeEdits() error        { return nil }
func (a *spiedExtensions) Spare() bool             { a.spared = true; return false }
func (a *spiedExtensions) NearlyFull() bool        { return a.nearlyFull }
func (a *spiedExtensions) Complete() (bool, error) { return false, a.completeErr }
func (a *spiedExtensions) Load()                   { a.loaded = true }
func (a *spiedExtensions) Unload()                 { a.loaded = false }

func (a *spiedExtensions) BeforeSegment(urgent bool, finishPurges func() error) error {
	if a.beforeSegment == nil {
		return nil
	}
	return a.beforeSegment(urgent, finishPurges)
}

func (a *spiedExtensions) CreateSegment(_ bool, size int, create func(int) error) error {
	return create(cmp.Or(a.firstBlock, size))
}

func (a *spiedExtensions) Keep(storage.StorageInfo, storage.Origin, storage.TxID) (func() error, error) {
	return nil, a.keepErr
}

func (a *spiedExtensions) CreateCopy(name string) (vfs.File, error) {
	return a.FS.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o666)
}

type spiedPutIn struct {
	loaded    bool
	writerErr error
}

func (p *spiedPutIn) Load([]fs.DirEntry) error        { p.loaded = true; return nil }
func (p *spiedPutIn) Unload()                         { p.loaded = false }
func (*spiedPutIn) Waiting() []storage.Segment        { return nil }
func (*spiedPutIn) Objection() error                  { return nil }
func (*spiedPutIn) SetAside(storage.Segment) bool     { return false }
func (*spiedPutIn) BeforePromise(storage.Epoch) error { return nil }
func (p *spiedPutIn) BeforeWriter() error             { return p.writerErr }
func (*spiedPutIn) BeforeClose()                      {}
