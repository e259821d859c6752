// Package jps makes this process visible to the JDK's jps tool by writing /tmp/hsperfdata_USER/PID, as a JVM does.
package jps

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const (
	removalTimeout = 250 * time.Millisecond // how long shutdown waits for the file to be removed
	touchInterval  = time.Hour              // how often the file is touched, so that /tmp cleaners keep it
)

// A Process describes this process to the JDK's tools.
type Process struct {
	Command string // the main class and its arguments
	Options string // the JVM options
	Version string
}

// Register makes jps list this process as p. It writes the hsperfdata file in the background and calls warn if that fails.
// The returned function removes the file.
func Register(p Process, warn func(error)) (remove func()) {
	return inBackground(func(stop <-chan struct{}) {
		name, err := userName()
		if err != nil {
			warn(err)
			return
		}
		// A JVM always uses /tmp for this file, regardless of TMPDIR.
		err = publishFile("/tmp/hsperfdata_"+name, strconv.Itoa(os.Getpid()), encode(p), stop)
		if err != nil {
			warn(err)
		}
	})
}

// inBackground runs work in a new goroutine and returns a function that stops it. Because work may hang, that function
// waits at most removalTimeout for it to finish.
func inBackground(work func(stop <-chan struct{})) func() {
	stop, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		work(stop)
	}()
	return func() {
		close(stop)
		select {
		case <-done:
		case <-time.After(removalTimeout):
		}
	}
}

// userName looks up the effective user's name in the system's user database, as a JVM does. It avoids package osuser,
// which may fall back on $USER and so return another user's name.
func userName() (string, error) {
	name, err := exec.Command("id", "-un").Output()
	if err != nil {
		return "", fmt.Errorf("'id -un' cannot find a user name for UID %d: %w", os.Geteuid(), err)
	}
	return strings.TrimSpace(string(name)), nil
}

// publishFile removes stale files from the directory at path, then creates, locks, and writes the named file. It blocks
// until stop is closed and deletes the file before returning.
func publishFile(path, name string, content []byte, stop <-chan struct{}) error {
	dir, err := openOwnDir(path)
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }()
	names, _ := dir.Readdirnames(0) // Removing stale files is best effort.
	for _, other := range names {
		removeStale(dir, other, other == name)
	}
	file, err := openIn(dir, name, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL)
	if err != nil {
		return err
	}
	defer func() {
		_ = unix.Unlinkat(int(dir.Fd()), name, 0) // On failure, the next start removes the stale file.
		_ = file.Close()
	}()
	// The lock shows other gojn nodes and newer JVMs that this process is alive, even if they cannot see its pid.
	if err := unix.Flock(int(file.Fd()), unix.LOCK_EX); err != nil {
		return &os.PathError{Op: "lock", Path: file.Name(), Err: err}
	}
	if _, err := file.Write(content); err != nil {
		return err
	}
	for {
		select {
		case <-stop:
			return nil
		case <-time.After(touchInterval):
			_ = unix.Futimes(int(file.Fd()), nil)
		}
	}
}

// openOwnDir opens the directory at path, creating it if necessary, and verifies that the current user owns it and that
// no one else may write to it. It checks the open descriptor, because the path could be replaced after a check.
func openOwnDir(path string) (*os.File, error) {
	if err := os.Mkdir(path, 0o755); err != nil && !os.IsExist(err) {
		return nil, err
	}
	dir, err := os.OpenFile(path, os.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW, 0)
	if err != nil {
		return nil, err
	}
	var stat unix.Stat_t
	if unix.Fstat(int(dir.Fd()), &stat) != nil || int(stat.Uid) != os.Geteuid() || stat.Mode&0o022 != 0 {
		_ = dir.Close()
		return nil, fmt.Errorf("%s belongs to another user, or others may write to it", path)
	}
	return dir, nil
}

// openIn opens the named file in dir without following a symlink or blocking on a pipe. A new file is readable only by
// its owner, because JVM options may contain secrets.
func openIn(dir *os.File, name string, flags int) (*os.File, error) {
	path := dir.Name() + "/" + name
	fd, err := unix.Openat(int(dir.Fd()), name, flags|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return nil, &os.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(fd), path), nil
}

// removeStale removes the named file if it is unlocked and either was written by gojn or is named after this process's
// pid. Other unlocked files may still be in use, because older JVMs do not lock theirs.
func removeStale(dir *os.File, name string, ownPID bool) {
	file, err := openIn(dir, name, unix.O_RDONLY)
	if err != nil {
		return
	}
	defer func() { _ = file.Close() }()
	first := make([]byte, len(vmNameEntry))
	_, _ = file.ReadAt(first, headerSize) // A short read fails the comparison below.
	if !ownPID && !bytes.Equal(first, vmNameEntry) {
		return
	}
	if err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		return
	}
	_ = unix.Unlinkat(int(dir.Fd()), name, 0)
}
