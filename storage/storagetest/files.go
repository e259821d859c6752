package storagetest

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"syscall"
	"testing"

	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// WriteTo writes data to the named file, creating its directory if necessary. It does not sync.
func WriteTo(t testing.TB, fsys vfs.FS, name string, data []byte) {
	t.Helper()
	Must(t, fsys.MkdirAll(path.Dir(name), 0o755))
	f, err := fsys.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	Must(t, err)
	if len(data) > 0 {
		_, err = f.WriteAt(data, 0)
		Must(t, err)
	}
	Must(t, f.Close())
}

// ReadFrom returns the content of a file.
func ReadFrom(t testing.TB, fsys vfs.FS, name string) string {
	t.Helper()
	f, err := fsys.OpenFile(name, os.O_RDONLY, 0)
	Must(t, err)
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	Must(t, err)
	data, err := io.ReadAll(io.NewSectionReader(f, 0, info.Size()))
	Must(t, err)
	return string(data)
}

// Tree returns a map from the relative path of each file under dir to its contents. Directories appear with a trailing
// slash and empty contents.
func Tree(t testing.TB, fsys vfs.FS, dir string) map[string]string {
	t.Helper()
	out := map[string]string{}
	var walk func(rel string)
	walk = func(rel string) {
		entries, err := fsys.ReadDir(path.Join(dir, rel))
		Must(t, err)
		for _, e := range entries {
			name := path.Join(rel, e.Name())
			if e.IsDir() {
				out[name+"/"] = ""
				walk(name)
			} else {
				out[name] = ReadFrom(t, fsys, path.Join(dir, name))
			}
		}
	}
	walk("")
	return out
}

// Names returns the names of the entries in dir.
func Names(t testing.TB, fsys vfs.FS, dir string) []string {
	t.Helper()
	entries, err := fsys.ReadDir(dir)
	Must(t, err)
	var out []string
	for _, e := range entries {
		out = append(out, e.Name())
	}
	return out
}

// Exists reports whether the named file or directory exists.
func Exists(t testing.TB, fsys vfs.FS, name string) bool {
	t.Helper()
	_, err := fsys.Stat(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	return err == nil
}

// SegmentFile returns the contents of a segment file with the transactions first to last and no padding.
func SegmentFile(first, last storage.TxID) string {
	return string(append(editlog.AppendHeader(nil, -67), frame.Range(first, last)...))
}

// OtherEdit returns a transaction with the same txid and length as the one in SegmentFile, but a different opcode.
func OtherEdit(tx storage.TxID) string { return string(frame.Encode(4, tx, []byte("body"))) }

// Finalized returns the path of a finalized segment, relative to RootDir.
func Finalized(first, last storage.TxID) string {
	return "current/" + storage.FinalizedName(first, last)
}

// InProgress returns the path of an in-progress segment, relative to RootDir.
func InProgress(first storage.TxID) string { return "current/" + storage.InProgressName(first) }

// CorruptSegment durably overwrites a finalized segment in dir with a SegmentFile that has one bit flipped in its second
// transaction.
func CorruptSegment(t testing.TB, mem *memfs.Mem, dir string, first, last storage.TxID) {
	t.Helper()
	content := []byte(SegmentFile(first, last))
	content[editlog.HeaderLen+frame.Len+15] ^= 1
	f, err := mem.OpenFile(dir+"/"+storage.FinalizedName(first, last), os.O_RDWR, 0)
	Must(t, err)
	_, err = f.WriteAt(content, 0)
	Must(t, errors.Join(err, f.Sync(), f.Close()))
}

// LimitFreeSpace limits the capacity of mem so that only the given numbers of bytes and inodes remain free.
func LimitFreeSpace(mem *memfs.Mem, freeBytes, freeInodes int64) {
	bytes, inodes := mem.Used()
	mem.SetSpace(bytes+freeBytes, inodes+freeInodes, syscall.ENOSPC)
}

// AmpleSpace is more free bytes than any test needs.
const AmpleSpace = 1 << 30

// RemoveSpaceLimit removes the capacity limits from mem.
func RemoveSpaceLimit(mem *memfs.Mem) { mem.SetSpace(0, 0, nil) }

// Testdata returns the path of name in storage/testdata. It works from any package in the module.
func Testdata(t testing.TB, name string) string {
	t.Helper()
	dir, err := os.Getwd()
	Must(t, err)
	for !Exists(t, vfs.OS(), filepath.Join(dir, "go.mod")) {
		if dir == filepath.Dir(dir) {
			t.Fatal("there is no go.mod above the working directory")
		}
		dir = filepath.Dir(dir)
	}
	return filepath.Join(dir, "storage", "testdata", name)
}
