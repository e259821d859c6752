package vfs

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"sync"

	"golang.org/x/sys/unix"
)

// Linux before 3.15 has only record locks that belong to a process, as Java's do. A process gets such a lock twice, and loses it
// when it closes any descriptor of the file. processLocks makes them behave like those of an open file: a file that is locked is
// not opened again, and one that was open before is closed together with the lock.
var processLocks lockTable

type lockTable struct {
	mu   sync.Mutex // not held while a disk is used
	held []*processLock
}

type processLock struct {
	file   *os.File
	info   fs.FileInfo
	others []*os.File // of the same file, which their users have closed or will close
}

func (t *lockTable) find(info fs.FileInfo) *processLock {
	if i := slices.IndexFunc(t.held, func(l *processLock) bool { return os.SameFile(l.info, info) }); i >= 0 {
		return t.held[i]
	}
	return nil
}

// has reports whether this process has locked the file of a name.
func (t *lockTable) has(name string) bool {
	t.mu.Lock()
	none := len(t.held) == 0
	t.mu.Unlock()
	if none {
		return false
	}
	info, err := os.Stat(name)
	t.mu.Lock()
	defer t.mu.Unlock()
	return err == nil && t.find(info) != nil
}

func (t *lockTable) lock(f *os.File, fd int) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	t.mu.Lock()
	l := t.find(info)
	if l == nil {
		t.held = append(t.held, &processLock{file: f, info: info})
	} else if l.file != f {
		l.others = append(l.others, f)
	}
	t.mu.Unlock()
	if l != nil && l.file != f {
		return ErrLocked
	}
	return setLock(fd, unix.F_SETLK) // if it fails, the entry lasts until the file is closed
}

func (t *lockTable) close(f *os.File) error {
	t.mu.Lock()
	i := slices.IndexFunc(t.held, func(l *processLock) bool { return l.file == f || slices.Contains(l.others, f) })
	if i < 0 {
		t.mu.Unlock()
		return f.Close()
	}
	l := t.held[i]
	t.mu.Unlock()
	if l.file != f {
		return nil
	}
	for err, files := error(nil), []*os.File{f}; ; { // the entry goes last, or a close would end the next one's lock
		for _, file := range files {
			err = errors.Join(err, file.Close())
		}
		t.mu.Lock()
		if files, l.others = l.others, nil; len(files) == 0 {
			t.held = slices.DeleteFunc(t.held, func(other *processLock) bool { return other == l })
			t.mu.Unlock()
			return err
		}
		t.mu.Unlock()
	}
}

// setLock locks the whole file, however long it gets.
func setLock(fd, command int) error {
	err := unix.FcntlFlock(uintptr(fd), command, &unix.Flock_t{Type: unix.F_WRLCK})
	if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EACCES) {
		return ErrLocked
	}
	return err
}

// fileLock is the command for a lock of an open file. Tests put one in its place that the kernel does not know.
var fileLock = unix.F_OFD_SETLK
