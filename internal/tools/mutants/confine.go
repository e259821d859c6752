package main

import (
	"fmt"
	"os/exec"
	"runtime"

	"golang.org/x/sys/unix"
)

// runConfined is like cmd.CombinedOutput, but all files except the writable paths are read-only for the command. Mutants of code that
// deletes files or changes their owners run as root.
func runConfined(cmd *exec.Cmd, writable []string) (out []byte, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		// The command inherits this thread's mounts. The thread is never unlocked, so it ends with the goroutine.
		runtime.LockOSThread()
		if err = confineThread(writable); err != nil {
			err = fmt.Errorf("cannot make the files read-only for a test, which needs root: %w", err)
			return
		}
		out, err = cmd.CombinedOutput()
	}()
	<-done
	return out, err
}

func confineThread(writable []string) error {
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return err
	}
	readOnly := &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY, Propagation: unix.MS_PRIVATE}
	if err := unix.MountSetattr(unix.AT_FDCWD, "/", unix.AT_RECURSIVE, readOnly); err != nil {
		return err
	}
	for _, path := range writable {
		if err := unix.Mount(path, path, "", unix.MS_BIND, ""); err != nil {
			return err
		}
		if err := unix.MountSetattr(unix.AT_FDCWD, path, 0, &unix.MountAttr{Attr_clr: unix.MOUNT_ATTR_RDONLY}); err != nil {
			return err
		}
	}
	return nil
}
