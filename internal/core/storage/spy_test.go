package storage_test

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gojn/internal/core/storage"
	st "gojn/internal/core/storage/storagetest"
	"gojn/storage/vfs"
)

// spiedDir is a Dir with small segments whose file operations a test can see and fail. It must have closed all files when the test ends.
type spiedDir struct {
	*storage.Dir
	t     *testing.T
	disk  *st.Disk
	added spiedAdditions
	ops   []string // such as "sync current/VERSION"; the root is "."
	hook  func(op string) error
	files int // how many are open
}

var errSpied = errors.New("the spied disk fails")

// spyOnFormatted opens a Formatted disk.
func spyOnFormatted(t *testing.T) *spiedDir { return spyOnDisk(t, st.Formatted(t)) }

func spyOnDisk(t *testing.T, disk *st.Disk) *spiedDir {
	t.Helper()
	d := &spiedDir{t: t, disk: st.DiskOn(t, disk.Settled())}
	d.added.FS = spiedFS{vfs.Inject(d.disk.Mem, func(op vfs.Op) error {
		if op.Kind == "close" {
			d.files--
		}
		text := op.Kind + " " + path.Clean("."+strings.TrimPrefix(op.Path, st.RootDir))
		if d.ops = append(d.ops, text); d.hook == nil {
			return nil
		}
		return d.hook(text)
	}), &d.files}
	st.Must(t, d.start())
	d.ops = nil
	t.Cleanup(func() {
		d.hook = nil
		if err := d.Close(); err != nil || d.files != 0 {
			t.Errorf("%d files stay open: %v", d.files, err)
		}
	})
	return d
}

// start opens the directory, which must be closed.
func (d *spiedDir) start() error {
	o := st.Options(d.added.FS)
	o.Padding, o.GrowAhead = storage.SmallBlock, func() float64 { return 0.5 }
	o.Add = func(storage.Access) storage.Additions {
		return storage.Additions{Room: &d.added, Copies: &d.added, PutIn: &d.added.putIn}
	}
	opened, err := storage.Open(o)
	if err == nil {
		d.Dir = opened
	}
	return err
}

// fail makes the operations fail that begin with prefix.
func (d *spiedDir) fail(prefix string) {
	d.hook = func(op string) error {
		if strings.HasPrefix(op, prefix) {
			return errSpied
		}
		return nil
	}
}

func (d *spiedDir) did(prefix string) bool {
	return slices.ContainsFunc(d.ops, func(op string) bool { return strings.HasPrefix(op, prefix) })
}

func (d *spiedDir) has(name string) bool { return st.Has(d.t, d.disk.Mem, d.disk.Path(name)) }

func (d *spiedDir) wantErr(err, want error) {
	d.t.Helper()
	if !errors.Is(err, want) {
		d.t.Errorf("got %v, want %v", err, want)
	}
}

func (d *spiedDir) wantSound(s storage.Segment, want bool) {
	d.t.Helper()
	if d.Sound(s) != want {
		d.t.Errorf("%s is sound: %t", s.Name, !want)
	}
}

// wantAt checks the segment that begins at first. The zero value stands for no segment.
func (d *spiedDir) wantAt(first storage.TxID, want storage.Segment) {
	d.t.Helper()
	if s, _, err := d.Find(first); err != nil || s != want {
		d.t.Errorf("found %v, %v; want %v", s, err, want)
	}
}

func (d *spiedDir) scanOpenSegment() error { _, err := d.Scan(st.OpenSegment); return err }
func (d *spiedDir) rollBack() error        { return st.Rollback(d.Dir) }
func (d *spiedDir) upgrade() error         { return errors.Join(d.PreUpgrade(), d.Upgrade(st.UpgradedInfo)) }

// moveIn gives current/ a fetched segment that is not in the index yet.
func (d *spiedDir) moveIn(first, last storage.TxID) storage.Segment {
	d.t.Helper()
	s, draft := storage.Range{First: first, Last: last}.Segment(), storage.NewDraft(d.disk.Mem, d.Path("fetched"))
	_, err := draft.Write([]byte(st.SegmentFile(first, last)))
	st.Must(d.t, errors.Join(err, draft.Finish(), storage.AccessOf(d.Dir).MoveIn(storage.OnProof("it was fetched"), s, draft)))
	return s
}

// spiedCall is a call that must return the error of each of its file operations.
type spiedCall struct {
	disk        *st.Disk // nil: Formatted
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
	for n := 1; ; n++ {
		d := spyOnDisk(t, c.disk)
		if c.before != nil {
			st.Must(t, c.before(d))
		}
		d.ops, d.hook = nil, func(string) error {
			if len(d.ops) == n {
				return errSpied
			}
			return nil
		}
		err := c.run(d)
		if d.hook = nil; len(d.ops) < n {
			st.Must(t, err)
			return
		}
		failed := d.ops[n-1]
		if !errors.Is(err, errSpied) && (err != nil || !harmless.MatchString(failed)) {
			t.Errorf("operation %d, %s, has failed, and the call returns %v", n, failed, err)
		}
		if c.after != nil {
			c.after(d, failed, err)
		}
	}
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

// spiedAdditions is a Room and a Copies that keep no space and no copy.
type spiedAdditions struct {
	FS                         vfs.FS
	nearlyFull, spared, loaded bool
	completeErr                error
	putIn                      spiedPutIn
}

func (a *spiedAdditions) ForPromises() vfs.FS                  { return a.FS }
func (*spiedAdditions) Measure()                               {}
func (*spiedAdditions) BeforeEdits() error                     { return nil }
func (*spiedAdditions) BeforeSegment(bool, func() error) error { return nil }
func (a *spiedAdditions) Spare() bool                          { a.spared = true; return false }
func (a *spiedAdditions) NearlyFull() bool                     { return a.nearlyFull }
func (a *spiedAdditions) Complete() (bool, error)              { return false, a.completeErr }
func (a *spiedAdditions) Load()                                { a.loaded = true }
func (a *spiedAdditions) Unload()                              { a.loaded = false }

func (*spiedAdditions) CreateSegment(_ bool, n int, create func(int) error) error { return create(n) }

func (*spiedAdditions) Keep(storage.StorageInfo, storage.Origin, storage.TxID) (func() error, error) {
	return nil, nil
}

func (a *spiedAdditions) CreateCopy(name string) (vfs.File, error) {
	return a.FS.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o666)
}

type spiedPutIn struct{ loaded bool }

func (p *spiedPutIn) Load([]fs.DirEntry) error        { p.loaded = true; return nil }
func (p *spiedPutIn) Unload()                         { p.loaded = false }
func (*spiedPutIn) Waiting() []storage.Segment        { return nil }
func (*spiedPutIn) Objection() error                  { return nil }
func (*spiedPutIn) SetAside(storage.Segment) bool     { return false }
func (*spiedPutIn) BeforePromise(storage.Epoch) error { return nil }
func (*spiedPutIn) BeforeWriter() error               { return nil }
func (*spiedPutIn) BeforeClose()                      {}
