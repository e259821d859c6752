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

// ODSync is a flag for FS.OpenFile that makes each write durable before it returns. It corresponds to O_DSYNC, and to
// mode "rwd" of Java's RandomAccessFile.
const ODSync = unix.O_DSYNC

// OS returns the operating system's (Linux) file system, wrapped with [OptionalDirSync]. System calls interrupted by a
// signal are retried.
func OS() FS { return OptionalDirSync(osFS{}, nil) }

type osFS struct{}

func (osFS) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	if processLocks.isLocked(name) {
		return nil, &fs.PathError{Op: "open", Path: name, Err: ErrLocked}
	}
	f, err := openWithoutAtime(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return osFile{File: f, dsync: flag&ODSync == ODSync}, nil
}

// openWithoutAtime opens a file so that reads do not update its access time. Such an update changes metadata, so the
// read may wait for the file system's journal and the next sync must commit it. Linux allows O_NOATIME only for the
// file's owner, so other files are opened normally.
func openWithoutAtime(name string, flag int, perm fs.FileMode) (*os.File, error) {
	f, err := os.OpenFile(name, flag|unix.O_NOATIME, perm)
	if errors.Is(err, unix.EPERM) {
		// Retry without O_EXCL, because the first attempt may have created the file. Linux creates it before checking
		// ownership, and some file systems assign it to a different owner.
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
	return errors.Join(osFile{File: d}.Sync(), d.Close())
}

func (osFS) Statfs(name string) (FSInfo, error) {
	var st unix.Statfs_t
	if err := ignoringEINTR(func() error { return unix.Statfs(name, &st) }); err != nil {
		return FSInfo{}, &fs.PathError{Op: "statfs", Path: name, Err: err}
	}
	unit := uint64(max(st.Frsize, 0))
	if unit == 0 {
		unit = uint64(max(st.Bsize, 0))
	}
	return FSInfo{
		Kind:        fsTypeName(uint32(st.Type)),
		FreeBytes:   st.Bavail * unit,
		TotalBytes:  st.Blocks * unit,
		FreeInodes:  st.Ffree,
		TotalInodes: st.Files,
	}, nil
}

// Access checks the permissions of the effective user if the kernel supports that. Otherwise it checks those of the
// real user, as Java's File.canWrite does.
func (osFS) Access(name string) error {
	dir := name + "/" // makes the check fail with ENOTDIR for a regular file
	if name == "" {
		dir = name
	}
	err := ignoringEINTR(func() error {
		const rights = unix.R_OK | unix.W_OK | unix.X_OK
		err := unix.Faccessat2(unix.AT_FDCWD, dir, rights, unix.AT_EACCESS)
		if errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.EPERM) { // the kernel or seccomp filter predates Linux 5.8
			return unix.Access(dir, rights) // unix.Faccessat would check only the mode bits and ignore ACLs
		}
		return err
	})
	if err != nil {
		return &fs.PathError{Op: "access", Path: name, Err: err}
	}
	return nil
}

// osFile implements File on top of os.File, which already retries interrupted calls and completes short reads and
// writes.
type osFile struct {
	*os.File
	dsync bool // opened with ODSync
}

func (f osFile) OS() *os.File { return f.File }

func (f osFile) Close() error { return processLocks.close(f.File) }

func (f osFile) Sync() error {
	return f.control("sync", func(fd int) error { return callSync(unix.SYS_FSYNC, fd) })
}

func (f osFile) SyncData() error {
	return f.control("fdatasync", func(fd int) error { return callSync(unix.SYS_FDATASYNC, fd) })
}

func (f osFile) Lock() error {
	return f.control("lock", func(fd int) error {
		err := setLock(fd, ofdLockCommand)
		if errors.Is(err, unix.EINVAL) {
			return processLocks.lock(f.File, fd)
		}
		return err
	})
}

// control calls op with the file's descriptor, and prevents the descriptor from being closed and reused during the
// call.
func (f osFile) control(name string, op func(fd int) error) error {
	conn, err := f.SyscallConn()
	if err != nil {
		return &fs.PathError{Op: name, Path: f.Name(), Err: err}
	}
	var opErr error
	err = conn.Control(func(fd uintptr) {
		opErr = ignoringEINTR(func() error { return op(int(fd)) })
	})
	if err != nil { // Control fails only for a closed file, but does not return os.ErrClosed
		opErr = os.ErrClosed
	}
	if opErr != nil {
		return &fs.PathError{Op: name, Path: f.Name(), Err: opErr}
	}
	return nil
}

func ignoringEINTR(call func() error) error {
	for {
		if err := call(); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

// fsTypeName returns the name of the file system type with the given magic number (see statfs(2) and linux/magic.h).
func fsTypeName(magic uint32) string {
	if kind, known := fsTypeNames[magic]; known {
		return kind
	}
	return fmt.Sprintf("0x%x", magic)
}

var fsTypeNames = map[uint32]string{
	unix.EXT4_SUPER_MAGIC:      "ext4", // also ext2 and ext3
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

// Preallocate is like f.WriteAt, but is meant for padding that smaller writes will overwrite. For a file opened by [OS]
// without ODSync, it writes 64 KiB at a time. The size matters because Linux caches data in units (folios) as large as
// the write that created them. Larger units would slow down later small writes, and smaller units would slow down large
// writes.
func Preallocate(f File, b []byte, off int64) (n int, err error) {
	const piece = 64 << 10
	if real, ok := f.(osFile); !ok || real.dsync { // with ODSync each piece would wait for the disk
		return f.WriteAt(b, off)
	}
	for n < len(b) && err == nil {
		var wrote int
		wrote, err = f.WriteAt(b[n:min(len(b), n+piece)], off+int64(n))
		n += wrote
	}
	return n, err
}

// DropCache asks the kernel to evict the file's clean pages, so that the next read goes to the disk. It is only a hint,
// and callers must not rely on it.
func DropCache(f File) {
	if real, ok := f.(osFile); ok {
		_ = real.control("fadvise", func(fd int) error { return unix.Fadvise(fd, 0, 0, unix.FADV_DONTNEED) })
	}
}
