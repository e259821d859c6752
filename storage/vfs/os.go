package vfs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// ODSync is a flag for FS.OpenFile: each write is durable when it returns (O_DSYNC; Java's RandomAccessFile mode "rwd").
const ODSync = unix.O_DSYNC

// OS is the operating system's file system (Linux). It repeats calls that a signal interrupted. Its SyncDir is that of
// OptionalDirSync.
func OS() FS { return OptionalDirSync(osFS{}, nil) }

type osFS struct{}

func (osFS) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	if processLocks.has(name) {
		return nil, &fs.PathError{Op: "open", Path: name, Err: ErrLocked}
	}
	f, err := openWithoutAtime(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return osFile{File: f, synced: flag&ODSync == ODSync}, nil
}

// openWithoutAtime opens a file whose reads leave its access time alone. A new access time is a change of metadata: the read may wait
// for the file system's journal, and the next sync has a commit to make. Linux allows O_NOATIME only to the file's owner.
func openWithoutAtime(name string, flag int, perm fs.FileMode) (*os.File, error) {
	f, err := os.OpenFile(name, flag|unix.O_NOATIME, perm)
	if errors.Is(err, unix.EPERM) {
		// With O_EXCL the file did not exist. It may now: Linux creates it first, and some file systems give it another owner.
		return os.OpenFile(name, flag&^os.O_EXCL, perm)
	}
	return f, err
}

func (osFS) Mkdir(name string, perm fs.FileMode) error    { return os.Mkdir(name, perm) }
func (osFS) MkdirAll(name string, perm fs.FileMode) error { return os.MkdirAll(name, perm) }
func (osFS) Rename(oldName, newName string) error         { return os.Rename(oldName, newName) }
func (osFS) Remove(name string) error                     { return os.Remove(name) }
func (osFS) RemoveAll(name string) error                  { return os.RemoveAll(name) }
func (osFS) Link(oldName, newName string) error           { return os.Link(oldName, newName) }
func (osFS) Chmod(name string, mode fs.FileMode) error    { return os.Chmod(name, mode) }
func (osFS) Stat(name string) (fs.FileInfo, error)        { return os.Stat(name) }
func (osFS) SameFile(a, b fs.FileInfo) bool               { return os.SameFile(a, b) }

func (osFS) ReadDir(name string) ([]fs.DirEntry, error) {
	d, err := openWithoutAtime(name, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = d.Close() }() // opened for reading only
	entries, err := d.ReadDir(-1)
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return entries, err
}

func (osFS) SyncDir(name string) error {
	d, err := os.OpenFile(name, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

func (osFS) Statfs(name string) (FSInfo, error) {
	var st unix.Statfs_t
	if err := uninterrupted(func() error { return unix.Statfs(name, &st) }); err != nil {
		return FSInfo{}, &fs.PathError{Op: "statfs", Path: name, Err: err}
	}
	unit := uint64(max(st.Frsize, 0))
	if unit == 0 {
		unit = uint64(max(st.Bsize, 0))
	}
	return FSInfo{
		Kind:        kindOf(uint32(st.Type)),
		FreeBytes:   st.Bavail * unit,
		TotalBytes:  st.Blocks * unit,
		FreeInodes:  st.Ffree,
		TotalInodes: st.Files,
	}, nil
}

// Access checks the rights of the effective user where the kernel can, else those of the real one, as Java's File.canWrite does.
func (osFS) Access(name string) error {
	dir := name + "/" // so that a file gives ENOTDIR
	if name == "" {
		dir = name
	}
	err := uninterrupted(func() error {
		const rights = unix.R_OK | unix.W_OK | unix.X_OK
		err := unix.Faccessat2(unix.AT_FDCWD, dir, rights, unix.AT_EACCESS)
		if errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.EPERM) { // before Linux 5.8, or under a filter from then
			return unix.Access(dir, rights) // unix.Faccessat would go by the mode, and miss an ACL
		}
		return err
	})
	if err != nil {
		return &fs.PathError{Op: "access", Path: name, Err: err}
	}
	return nil
}

// osFile adds to os.File what it lacks. os.File itself repeats interrupted and continues short reads and writes.
type osFile struct {
	*os.File
	synced bool // open with ODSync
}

func (f osFile) OS() *os.File { return f.File }

func (f osFile) Close() error { return processLocks.close(f.File) }

func (f osFile) SyncData() error {
	return f.control("fdatasync", fdatasync)
}

func (f osFile) Lock() error {
	return f.control("lock", func(fd int) error {
		err := setLock(fd, fileLock)
		if errors.Is(err, unix.EINVAL) {
			return processLocks.lock(f.File, fd)
		}
		return err
	})
}

// control runs op on the descriptor, which cannot be closed and given to another file meanwhile.
func (f osFile) control(name string, op func(fd int) error) error {
	conn, err := f.SyscallConn()
	if err != nil {
		return &fs.PathError{Op: name, Path: f.Name(), Err: err}
	}
	var opErr error
	err = conn.Control(func(fd uintptr) {
		opErr = uninterrupted(func() error { return op(int(fd)) })
	})
	if err != nil { // it fails only for a closed file, but not with os.ErrClosed
		opErr = os.ErrClosed
	}
	if opErr != nil {
		return &fs.PathError{Op: name, Path: f.Name(), Err: opErr}
	}
	return nil
}

func uninterrupted(call func() error) error {
	for {
		if err := call(); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

// kindOf names a file system by its magic number (statfs(2), linux/magic.h).
func kindOf(magic uint32) string {
	if kind, known := kinds[magic]; known {
		return kind
	}
	return fmt.Sprintf("0x%x", magic)
}

var kinds = map[uint32]string{
	unix.EXT4_SUPER_MAGIC:      "ext4", // and ext2, ext3
	unix.XFS_SUPER_MAGIC:       "xfs",
	unix.BTRFS_SUPER_MAGIC:     "btrfs",
	0x2fc12fc1:                 "zfs",
	unix.F2FS_SUPER_MAGIC:      "f2fs",
	0xca451a4e:                 "bcachefs",
	unix.REISERFS_SUPER_MAGIC:  "reiserfs",
	0x3153464a:                 "jfs",
	unix.TMPFS_MAGIC:           "tmpfs",
	unix.RAMFS_MAGIC:           "ramfs",
	unix.OVERLAYFS_SUPER_MAGIC: "overlay",
	0x61756673:                 "aufs",
	unix.NFS_SUPER_MAGIC:       "nfs",
	0xff534d42:                 "cifs",
	0xfe534d42:                 "cifs",
	unix.SMB_SUPER_MAGIC:       "smb",
	unix.FUSE_SUPER_MAGIC:      "fuse",
	unix.V9FS_MAGIC:            "9p",
	0x00c36400:                 "ceph",
	0x01161970:                 "gfs2",
	0x7461636f:                 "ocfs2",
	0x0bd00bd0:                 "lustre",
	0x47504653:                 "gpfs",
	unix.AFS_FS_MAGIC:          "afs",
	unix.AFS_SUPER_MAGIC:       "afs",
	unix.MSDOS_SUPER_MAGIC:     "vfat",
	0x2011bab0:                 "exfat",
	0x5346544e:                 "ntfs",
	0x7366746e:                 "ntfs",
	unix.ECRYPTFS_SUPER_MAGIC:  "ecryptfs",
	unix.SQUASHFS_MAGIC:        "squashfs",
	0x786f4256:                 "vboxsf",
}

// Preallocate writes b at off like f.WriteAt, for content that smaller writes will replace. To files of OS it writes in pieces of
// 64 KiB: Linux caches a write in blocks of up to its size, and each later change of a few bytes costs more the larger its block
// is, while large changes cost more the smaller the blocks are.
func Preallocate(f File, b []byte, off int64) (n int, err error) {
	const piece = 64 << 10
	if real, ok := f.(osFile); !ok || real.synced { // with ODSync each piece would wait for the disk
		return f.WriteAt(b, off)
	}
	for n < len(b) && err == nil {
		var wrote int
		wrote, err = f.WriteAt(b[n:min(len(b), n+piece)], off+int64(n))
		n += wrote
	}
	return n, err
}

// DropCache asks the kernel to forget the clean pages of a file, so that the next read goes to the disk. Nothing may rely on it.
func DropCache(f File) {
	if real, ok := f.(osFile); ok {
		_ = real.control("fadvise", func(fd int) error { return unix.Fadvise(fd, 0, 0, unix.FADV_DONTNEED) })
	}
}
