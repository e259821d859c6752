package slowdisk

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// serverFlag makes a program act as the disk server. A program that does not call ServeIfAsked rejects the flag,
	// and so cannot spawn itself endlessly.
	serverFlag = "-serve-slow-disk"
	// drainTimeout is how long the server keeps serving processes that still use the disk after it was unmounted.
	drainTimeout = 10 * time.Second
)

// ServeIfAsked serves a disk and exits if this process was started by [Mount]. Otherwise it does nothing.
func ServeIfAsked() {
	if len(os.Args) != 4 || os.Args[1] != serverFlag {
		return
	}
	signal.Ignore(unix.SIGPIPE) // The parent may die before it reads a confirmation.
	if err := serve(os.Args[2], os.Args[3]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// serve keeps a disk mounted until standard input is closed. Operations that block on the device run in child
// processes.
func serve(dir, layout string) error {
	var l Layout
	if err := json.Unmarshal([]byte(layout), &l); err != nil {
		return err
	}
	scratch, err := os.MkdirTemp("", "gojn-slowdisk-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(scratch) }() // It holds one empty file.
	file := filepath.Join(scratch, "device")
	d, err := newDevice(file, l)
	if err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- d.serve() }()
	err = run(l.Mkfs[0], append(l.Mkfs[1:], file)...)
	if err == nil {
		err = run("mount", "-o", "loop,"+l.MountOptions, file, dir)
	}
	// From here on only the loop device holds the file, and only the file system holds the loop device.
	detached := unix.Unmount(file, unix.MNT_DETACH)
	if err != nil {
		return errors.Join(err, detached)
	}
	followSpeeds(d)
	d.speed.Store(new(Speed))
	unmounted := run("umount", "--lazy", dir)
	select {
	case err = <-ended:
	case <-time.After(drainTimeout):
	}
	return errors.Join(err, detached, unmounted)
}

// followSpeeds applies and confirms each Speed read from standard input, until the parent closes the disk or dies.
func followSpeeds(d *device) {
	for speeds := json.NewDecoder(os.Stdin); ; {
		var speed Speed
		if speeds.Decode(&speed) != nil {
			return
		}
		d.speed.Store(&speed)
		fmt.Println()
	}
}

func run(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, out)
	}
	return nil
}
