// Package jps makes the JDK's jps list this process, by the file that a JVM keeps as /tmp/hsperfdata_USER/PID.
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
	removalWait   = 250 * time.Millisecond // the longest that a stop waits for /tmp
	touchInterval = time.Hour              // cleaners of /tmp delete files that have not changed for days
)

// Process is what the JDK's tools show.
type Process struct {
	Command string // the main class and its arguments
	Options string // those of the JVM
	Version string
}

// List writes the file in the background, and calls warn if that fails. remove takes the file away.
func List(p Process, warn func(error)) (remove func()) {
	return inBackground(func(stop <-chan struct{}) {
		name, err := userName()
		if err == nil {
			err = keep("/tmp/hsperfdata_"+name, strconv.Itoa(os.Getpid()), encode(p), stop) // a JVM ignores TMPDIR here
		}
		if err != nil {
			warn(err)
		}
	})
}

// inBackground runs work, which may hang, and returns the function that stops it.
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
		case <-time.After(removalWait):
		}
	}
}

// userName asks the system, as a JVM does. Package osuser may answer with $USER, which can name somebody else.
func userName() (string, error) {
	name, err := exec.Command("id", "-un").Output()
	if err != nil {
		return "", fmt.Errorf("'id -un' finds no name for the user with the id %d: %w", os.Geteuid(), err)
	}
	return strings.TrimSpace(string(name)), nil
}

// keep has a file with this content in the directory at path until stop is closed.
func keep(path, name string, content []byte, stop <-chan struct{}) error {
	dir, err := openOwnDir(path)
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }()
	names, _ := dir.Readdirnames(0) // what cannot be read stays
	for _, other := range names {
		removeStale(dir, other, other == name)
	}
	file, err := openIn(dir, name, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL)
	if err != nil {
		return err
	}
	defer func() {
		_ = unix.Unlinkat(int(dir.Fd()), name, 0) // if the file stays, it is stale as after kill -9
		_ = file.Close()
	}()
	// The lock tells other nodes and newer JVMs that the process lives, even if they cannot see its pid.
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

// openOwnDir makes a directory if it is missing. It checks what it has opened, which nobody can swap as they could a path.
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

// openIn follows no link and waits for no pipe. Only the user may read a new file, as options can hold secrets.
func openIn(dir *os.File, name string, flags int) (*os.File, error) {
	path := dir.Name() + "/" + name
	fd, err := unix.Openat(int(dir.Fd()), name, flags|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return nil, &os.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(fd), path), nil
}

// removeStale removes a file that nobody has locked, if it is a gojn node's or has the pid of this process. Older JVMs lock nothing.
func removeStale(dir *os.File, name string, ownPID bool) {
	file, err := openIn(dir, name, unix.O_RDONLY)
	if err != nil {
		return
	}
	defer func() { _ = file.Close() }()
	first := make([]byte, len(vmName))
	_, _ = file.ReadAt(first, headerSize) // a shorter file is not a node's
	if (ownPID || bytes.Equal(first, vmName)) && unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB) == nil {
		_ = unix.Unlinkat(int(dir.Fd()), name, 0)
	}
}
