package vfs

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
	"time"
)

// lockTimeout is how long LockShared waits. A writer holds the lock for a single write.
const lockTimeout = 2 * time.Second

// WhileLocked calls write with an exclusive flock on f. It does not wait: if it cannot get the lock, it returns an error and does not call
// write. If f is nil, as in a simulated file system, it only calls write.
func WhileLocked(f *os.File, write func() error) error {
	if f == nil {
		return write()
	}
	if err := flock(f, syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return err
	}
	return errors.Join(write(), flock(f, syscall.LOCK_UN))
}

// LockShared keeps WhileLocked from writing to the file until f is closed. It does nothing if f is nil, or if the file system has no
// such locks, because WhileLocked then fails.
func LockShared(f *os.File) error {
	if f == nil {
		return nil
	}
	for deadline := time.Now().Add(lockTimeout); ; time.Sleep(time.Millisecond) {
		err := flock(f, syscall.LOCK_SH|syscall.LOCK_NB)
		if !errors.Is(err, syscall.EWOULDBLOCK) {
			return nil
		}
		if time.Now().After(deadline) {
			return err
		}
	}
}

func flock(f *os.File, how int) error {
	if err := syscall.Flock(int(f.Fd()), how); err != nil {
		return &fs.PathError{Op: "flock", Path: f.Name(), Err: err}
	}
	return nil
}
