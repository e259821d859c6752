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

	"gojn/storage/vfs"
)

// Disk is a starting disk under construction: a Mem whose small named builders each add one thing below RootDir.
type Disk struct {
	t   testing.TB
	Mem *vfs.Mem
}

// NewDisk is a disk with an empty RootDir.
func NewDisk(t testing.TB) *Disk { return DiskOn(t, vfs.NewMem()).Mkdir("") }

// DiskOn goes on building on mem.
func DiskOn(t testing.TB, mem *vfs.Mem) *Disk { return &Disk{t: t, Mem: mem} }

// Path is the whole path of a name below RootDir.
func (d *Disk) Path(name string) string { return path.Clean(RootDir + "/" + name) }

// Read returns the content of a file.
func (d *Disk) Read(name string) string {
	d.t.Helper()
	return ReadFrom(d.t, d.Mem, d.Path(name))
}

// Mkdir makes a directory and those above it.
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

// Remove removes a file, or a directory with all in it.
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

// CopyDir copies a directory with all in it.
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

// Served is the directory from which the start-up states were made: the capture of release after its recovery, segments
// 1-3, 4-8, 9-15, 16-19 finalized, promised epoch 3, committed 18.
func (d *Disk) Served(release string) *Disk {
	d.t.Helper()
	d.Fixture(release)
	d.Rename("current/edits_inprogress_0000000000000000016", "current/edits_0000000000000000016-0000000000000000019")
	return d.Remove("current/paxos/16").Put("current/last-promised-epoch", "3\n").Put("current/last-writer-epoch", "3\n")
}

// Fixture copies the capture of release, with segment 16 open and a recovery record for it.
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
		if strings.HasSuffix(name, ".gz") {
			name = strings.TrimSuffix(name, ".gz")
			data = gunzip(d.t, data)
		}
		d.Put("current/"+name, string(data))
		return nil
	})
	Must(d.t, err)
	return d
}

// Settled is the disk with everything durable and nothing locked.
func (d *Disk) Settled() *vfs.Mem { return Everything(d.Mem) }

// Formatted is a journal that Format made, with finalized segments 1-3, 4-6 and 7-9 in progress.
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

// Everything is a copy of m in which all is durable and nothing is locked.
func Everything(m *vfs.Mem) *vfs.Mem { return m.CrashClone(func() bool { return true }) }

func gunzip(t testing.TB, data []byte) []byte {
	t.Helper()
	r, err := gzip.NewReader(bytes.NewReader(data))
	Must(t, err)
	out, err := io.ReadAll(r)
	Must(t, err)
	return out
}
