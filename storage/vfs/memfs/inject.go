package memfs

import (
	"errors"
	"io/fs"
	"os"
	"sync/atomic"

	"gojn/storage/vfs"
)

// An Op describes an operation that a file system returned by [Inject] is about to perform.
type Op struct {
	// Kind names the operation. For an FS it is open, mkdir, mkdirall, rename, remove, removeall, link, chmod, stat,
	// readdir, syncdir, statfs or access. For a File it is readat, writeat, close, fstat, truncate, sync, syncdata or
	// lock.
	Kind string
	Path string // file name; for rename and link, the old name
	To   string // for rename and link, the new name
	N    int    // sequence number among all operations of this FS, starting at 1
}

// Torn is an error that an [Inject] hook can return to simulate a partial write. WriteAt writes the given number of
// bytes and then fails with Err.
type Torn struct {
	Bytes int
	Err   error
}

func (t *Torn) Error() string { return t.Err.Error() }
func (t *Torn) Unwrap() error { return t.Err }

// Lost is an error that an [Inject] hook can return to make Sync or SyncData fail with Err and lose data, as happens on
// ext4 and other file systems when the disk rejects a write. Keep is called for each dirty block and reports whether
// the block reaches the disk; if Keep is nil, none does. All the blocks are then marked clean, so the next sync
// succeeds without writing them, and reads return the lost data until it is evicted (see [Mem.SetEviction]).
//
// Only a [Mem] simulates the loss. On other file systems the sync fails without being performed.
type Lost struct {
	Err  error
	Keep func() bool
}

func (l *Lost) Error() string { return l.Err.Error() }
func (l *Lost) Unwrap() error { return l.Err }

// Inject wraps fsys so that hook is called before each operation, on the calling goroutine. If hook returns an error,
// the operation is skipped and fails with that error, wrapped with the operation's name and path. The exceptions are
// Close, which closes the file anyway, and the errors [Torn] and [Lost]. The hook is not called for SameFile, File.Name
// or File.OS.
func Inject(fsys vfs.FS, hook func(Op) error) vfs.FS { return &injectFS{inner: fsys, hook: hook} }

type injectFS struct {
	inner   vfs.FS
	hook    func(Op) error
	opCount atomic.Int64
}

func (i *injectFS) callHook(kind, path string) error {
	if err := i.hook(Op{Kind: kind, Path: path, N: int(i.opCount.Add(1))}); err != nil {
		return &fs.PathError{Op: kind, Path: path, Err: err}
	}
	return nil
}

// do calls the hook and then, unless the hook returned an error, runs operation.
func (i *injectFS) do(kind, path string, operation func() error) error {
	if err := i.callHook(kind, path); err != nil {
		return err
	}
	return operation()
}

// doTwoPaths is like do, but for Rename and Link, which take two paths.
func (i *injectFS) doTwoPaths(kind, path, to string, operation func(from, to string) error) error {
	if err := i.hook(Op{Kind: kind, Path: path, To: to, N: int(i.opCount.Add(1))}); err != nil {
		return &os.LinkError{Op: kind, Old: path, New: to, Err: err}
	}
	return operation(path, to)
}

func (i *injectFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if err := i.callHook("open", name); err != nil {
		return nil, err
	}
	f, err := i.inner.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return &injectFile{File: f, fs: i}, nil
}

func (i *injectFS) Mkdir(name string, perm fs.FileMode) error {
	return i.do("mkdir", name, func() error { return i.inner.Mkdir(name, perm) })
}

func (i *injectFS) MkdirAll(name string, perm fs.FileMode) error {
	return i.do("mkdirall", name, func() error { return i.inner.MkdirAll(name, perm) })
}

func (i *injectFS) Rename(from, to string) error {
	return i.doTwoPaths("rename", from, to, i.inner.Rename)
}
func (i *injectFS) Link(from, to string) error { return i.doTwoPaths("link", from, to, i.inner.Link) }

func (i *injectFS) Remove(name string) error {
	return i.do("remove", name, func() error { return i.inner.Remove(name) })
}

func (i *injectFS) RemoveAll(name string) error {
	return i.do("removeall", name, func() error { return i.inner.RemoveAll(name) })
}

func (i *injectFS) Chmod(name string, mode fs.FileMode) error {
	return i.do("chmod", name, func() error { return i.inner.Chmod(name, mode) })
}

func (i *injectFS) Stat(name string) (info fs.FileInfo, err error) {
	err = i.do("stat", name, func() (err error) {
		info, err = i.inner.Stat(name)
		return err
	})
	return info, err
}

func (i *injectFS) SameFile(a, b fs.FileInfo) bool { return i.inner.SameFile(a, b) }

func (i *injectFS) ReadDir(name string) (list []fs.DirEntry, err error) {
	err = i.do("readdir", name, func() (err error) {
		list, err = i.inner.ReadDir(name)
		return err
	})
	return list, err
}

func (i *injectFS) SyncDir(name string) error {
	return i.do("syncdir", name, func() error { return i.inner.SyncDir(name) })
}

func (i *injectFS) Statfs(name string) (info vfs.FSInfo, err error) {
	err = i.do("statfs", name, func() (err error) {
		info, err = i.inner.Statfs(name)
		return err
	})
	return info, err
}

func (i *injectFS) Access(name string) error {
	return i.do("access", name, func() error { return i.inner.Access(name) })
}

// An injectFile calls the hook before every File method except Name and OS.
type injectFile struct {
	vfs.File
	fs *injectFS
}

func (f *injectFile) ReadAt(b []byte, off int64) (int, error) {
	if err := f.fs.callHook("readat", f.Name()); err != nil {
		return 0, err
	}
	return f.File.ReadAt(b, off)
}

func (f *injectFile) WriteAt(b []byte, off int64) (int, error) {
	err := f.fs.callHook("writeat", f.Name())
	if err == nil {
		return f.File.WriteAt(b, off)
	}
	var torn *Torn
	if !errors.As(err, &torn) {
		return 0, err
	}
	n, writeErr := f.File.WriteAt(b[:min(max(torn.Bytes, 0), len(b))], off)
	return n, errors.Join(err, writeErr)
}

// Close closes the file even if the hook returns an error, just as a failing close(2) releases the descriptor.
func (f *injectFile) Close() error {
	return errors.Join(f.fs.callHook("close", f.Name()), f.File.Close())
}

func (f *injectFile) Stat() (info fs.FileInfo, err error) {
	err = f.fs.do("fstat", f.Name(), func() (err error) {
		info, err = f.File.Stat()
		return err
	})
	return info, err
}

func (f *injectFile) Truncate(size int64) error {
	return f.fs.do("truncate", f.Name(), func() error { return f.File.Truncate(size) })
}

func (f *injectFile) Lock() error     { return f.fs.do("lock", f.Name(), f.File.Lock) }
func (f *injectFile) Sync() error     { return f.sync("sync", f.File.Sync) }
func (f *injectFile) SyncData() error { return f.sync("syncdata", f.File.SyncData) }

func (f *injectFile) sync(kind string, sync func() error) error {
	err := f.fs.callHook(kind, f.Name())
	if err == nil {
		return sync()
	}
	if lost, ok := errors.AsType[*Lost](err); ok {
		f.loseUnsynced(lost.Keep)
	}
	return err
}

// loseUnsynced forwards a simulated sync failure (see Lost) through nested wrappers to the underlying memFile, if any.
func (f *injectFile) loseUnsynced(keep func() bool) {
	if l, ok := f.File.(interface{ loseUnsynced(keep func() bool) }); ok {
		l.loseUnsynced(keep)
	}
}
