package storagetest

import (
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"gojn/storage/vfs/memfs"
)

// A Disk builds a test's initial files in memory. Its methods take names relative to RootDir, and most can be chained.
type Disk struct {
	t   testing.TB
	Mem *memfs.Mem
}

// NewDisk returns a Disk with an empty RootDir.
func NewDisk(t testing.TB) *Disk { return DiskOn(t, memfs.New()).Mkdir("") }

// DiskOn returns a Disk that modifies mem.
func DiskOn(t testing.TB, mem *memfs.Mem) *Disk { return &Disk{t: t, Mem: mem} }

// Path returns the absolute path of name, which is relative to RootDir.
func (d *Disk) Path(name string) string { return path.Clean(RootDir + "/" + name) }

// Read returns the content of a file.
func (d *Disk) Read(name string) string {
	d.t.Helper()
	return ReadFrom(d.t, d.Mem, d.Path(name))
}

// Mkdir creates a directory and any missing parents.
func (d *Disk) Mkdir(name string) *Disk {
	d.t.Helper()
	Must(d.t, d.Mem.MkdirAll(d.Path(name), 0o755))
	return d
}

// Put writes a file.
func (d *Disk) Put(name, content string) *Disk {
	d.t.Helper()
	WriteTo(d.t, d.Mem, d.Path(name), []byte(content))
	return d
}

// Remove removes a file or a directory tree.
func (d *Disk) Remove(name string) *Disk {
	d.t.Helper()
	Must(d.t, d.Mem.RemoveAll(d.Path(name)))
	return d
}

// Rename renames a file or a directory.
func (d *Disk) Rename(from, to string) *Disk {
	d.t.Helper()
	Must(d.t, d.Mem.Rename(d.Path(from), d.Path(to)))
	return d
}

// CopyDir copies a directory tree.
func (d *Disk) CopyDir(from, to string) *Disk {
	d.t.Helper()
	for name, content := range Tree(d.t, d.Mem, d.Path(from)) {
		if strings.HasSuffix(name, "/") {
			d.Mkdir(to + "/" + name)
		} else {
			d.Put(to+"/"+name, content)
		}
	}
	return d.Mkdir(to)
}

// RecoveredFixture is like Fixture, but with the recovery completed. Segments 1-3, 4-8, 9-15 and 16-19 are finalized, the
// promised epoch is 3, and the committed txid is 18. The startup tests derive their directories from this state.
func (d *Disk) RecoveredFixture(release string) *Disk {
	d.t.Helper()
	d.Fixture(release)
	d.Rename("current/edits_inprogress_0000000000000000016", "current/edits_0000000000000000016-0000000000000000019")
	return d.Remove("current/paxos/16").Put("current/last-promised-epoch", "3\n").Put("current/last-writer-epoch", "3\n")
}

// Fixture copies in the journal directory captured from the given Hadoop release. Its segment 16 is in progress and has
// a recovery record.
func (d *Disk) Fixture(release string) *Disk {
	d.t.Helper()
	top := Testdata(d.t, "hadoop-"+release+"/current")
	d.Mkdir("current/paxos")
	err := filepath.WalkDir(top, func(p string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		data, err := os.ReadFile(p)
		if err != nil {
			return err
		}
		name, _ := filepath.Rel(top, p)
		if unpacked, ok := strings.CutSuffix(name, ".gz"); ok {
			name = unpacked
			data = gunzip(d.t, data)
		}
		d.Put("current/"+name, string(data))
		return nil
	})
	Must(d.t, err)
	return d
}

// DurableCopy returns a copy of the disk in which all changes are durable and no file is locked.
func (d *Disk) DurableCopy() *memfs.Mem { return DurableCopy(d.Mem) }

// Formatted returns a Disk with a formatted journal that contains the finalized segments 1-3 and 4-6 and the
// in-progress segment 7-9. The promised epoch is 5, the writer epoch 4, and the committed txid 8.
func Formatted(t testing.TB) *Disk {
	t.Helper()
	d := NewDisk(t)
	dir := MustOpen(t, d.Mem)
	Must(t, dir.Format(FixtureInfo, false))
	Must(t, dir.SetPromisedEpoch(5))
	Must(t, dir.SetWriterEpoch(4))
	Must(t, dir.SetCommitted(8))
	Must(t, dir.Close())
	return d.Put(Finalized(1, 3), SegmentFile(1, 3)).Put(Finalized(4, 6), SegmentFile(4, 6)).
		Put(InProgress(7), SegmentFile(7, 9))
}

// DurableCopy returns a copy of m in which all changes are durable and no file is locked.
func DurableCopy(m *memfs.Mem) *memfs.Mem { return m.CrashClone(func() bool { return true }) }

func gunzip(t testing.TB, data []byte) []byte {
	t.Helper()
	r, err := gzip.NewReader(bytes.NewReader(data))
	Must(t, err)
	out, err := io.ReadAll(r)
	Must(t, err)
	return out
}
