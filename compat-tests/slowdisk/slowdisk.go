// Package slowdisk mounts a file system on a device whose speed a test sets. The device is a loop device over a file that FUSE serves from
// memory, so each sync costs the flushes that the real file system makes for it, and waits behind other writes as on a real disk.
// The device can also record its writes and flushes, from which a test builds the disk as a power cut would have left it.
//
// The server is a second process of the same program. A process that served its own disk could not be killed while one of its threads
// waits for that disk, and nobody would unmount the disk after a crash.
package slowdisk

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// ErrUnsupported says that this user or this kernel cannot make a disk.
var ErrUnsupported = errors.New("a slow disk needs root, FUSE and loop devices")

// Speed says how slow a device is. With the zero value it is as fast as it can be.
type Speed struct {
	Flush          time.Duration // ext4 makes two flushes for a sync that commits its journal, and one for other syncs
	BytesPerSecond int64         // of reads and writes together
}

// Disk is a mounted file system. It ends with Close, or with the process that mounted it.
type Disk struct {
	Dir string

	server    *exec.Cmd
	speeds    io.WriteCloser
	confirmed io.Reader // has a byte for each speed that is in force
	complaint bytes.Buffer
}

// Layout says how a disk is made.
type Layout struct {
	Size         int64
	Mkfs         []string // the command, without the device
	MountOptions string
	Recording    string // the file for [ReadRecording]; "" for none
}

// Ext4 returns the command that makes an ext4 without lazy initialization, so that the kernel does not write tables of inodes beside the test.
func Ext4(more ...string) []string {
	return append([]string{"mkfs.ext4", "-q", "-F", "-b", "4096", "-N", "8192", "-E", "nodiscard,lazy_itable_init=0,lazy_journal_init=1"}, more...)
}

// Mount is [Layout.Mount] for an ext4 of 2 GiB.
func Mount(dir string) (*Disk, error) { return Layout{Size: 2 << 30, Mkfs: Ext4()}.Mount(dir) }

// Mount mounts a new disk, at full speed, on an empty directory. The program must call [ServeIfAsked] when it starts.
// If a program is not installed, the error is [exec.ErrNotFound].
func (l Layout) Mount(dir string) (*Disk, error) {
	layout, err := json.Marshal(l)
	if err := errors.Join(err, available(l.Mkfs[0])); err != nil {
		return nil, err
	}
	d := &Disk{Dir: dir, server: exec.Command("/proc/self/exe", serverFlag, dir, string(layout))}
	d.server.Stderr = &d.complaint
	d.server.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // The server must outlive a Ctrl-C, to unmount.
	if d.speeds, err = d.server.StdinPipe(); err != nil {
		return nil, err
	}
	if d.confirmed, err = d.server.StdoutPipe(); err != nil {
		return nil, err
	}
	if err := d.server.Start(); err != nil {
		return nil, err
	}
	if err := d.SetSpeed(Speed{}); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

func available(mkfs string) error {
	if os.Geteuid() != 0 {
		return ErrUnsupported
	}
	for _, name := range []string{"/dev/fuse", "/dev/loop-control"} {
		file, err := os.OpenFile(name, os.O_RDWR, 0)
		if err != nil {
			return fmt.Errorf("%w: %w", ErrUnsupported, err)
		}
		_ = file.Close() // Nothing was written.
	}
	_, err := exec.LookPath(mkfs)
	return err
}

// SetSpeed sets the speed of all requests that the device begins from now on.
func (d *Disk) SetSpeed(speed Speed) error {
	err := json.NewEncoder(d.speeds).Encode(speed)
	if err == nil {
		_, err = d.confirmed.Read(make([]byte, 1))
	}
	if err != nil {
		return fmt.Errorf("the server of the slow disk %s does not answer: %w", d.Dir, err)
	}
	return nil
}

// Close unmounts the disk and waits for the end of its server. End the processes that use the disk first.
func (d *Disk) Close() error {
	if err := errors.Join(d.speeds.Close(), d.server.Wait()); err != nil {
		return fmt.Errorf("the server of the slow disk %s has failed: %w: %s", d.Dir, err, &d.complaint)
	}
	return nil
}
