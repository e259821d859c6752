// Package slowdisk mounts a file system on a device whose speed a test controls. The device is a loop device backed by
// an in-memory FUSE file, so each sync pays for the flushes that the real file system issues, and queues behind other
// writes as on a real disk. The device can also record its writes and flushes, from which a test can reconstruct the
// disk as a power cut would have left it.
//
// The FUSE server is a second process of the same program. A process that served its own disk could not be killed while
// one of its threads was waiting for that disk, and nothing would unmount the disk after a crash.
package slowdisk

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// ErrUnsupported indicates that the user lacks the privileges, or the kernel the features, to create a disk.
var ErrUnsupported = errors.New("a slow disk needs root, FUSE and loop devices")

// Speed sets the flush latency and throughput of a device. The zero value adds no delay.
type Speed struct {
	Flush          time.Duration // ext4 makes two flushes for a sync that commits its journal, and one for other syncs
	BytesPerSecond int64         // shared by reads and writes
}

// A Disk is a mounted file system. It is unmounted by Close, or when the process that mounted it exits.
type Disk struct {
	Dir string

	server    *exec.Cmd
	speeds    io.WriteCloser
	confirmed io.Reader // yields one byte for each speed that the server has applied
	stderr    bytes.Buffer
}

// A Layout describes how to create and mount a disk.
type Layout struct {
	Size         int64
	Mkfs         []string // the command, without the device
	MountOptions string
	Recording    string // the file for [ReadRecording]; "" for none
}

// Ext4 returns a mkfs.ext4 command with the given additional arguments. It disables lazy initialization of inode
// tables, so that the kernel does not write them during the test.
func Ext4(more ...string) []string {
	return append([]string{"mkfs.ext4", "-q", "-F", "-b", "4096", "-N", "8192", "-E", "nodiscard,lazy_itable_init=0,lazy_journal_init=1"}, more...)
}

// Mount mounts a new 2 GiB ext4 disk on dir. See [Layout.Mount].
func Mount(dir string) (*Disk, error) { return Layout{Size: 2 << 30, Mkfs: Ext4()}.Mount(dir) }

// Mount mounts a new disk, at full speed, on an empty directory. The program must call [ServeIfAsked] at startup. If
// the mkfs command is not installed, the error wraps [exec.ErrNotFound].
func (l Layout) Mount(dir string) (*Disk, error) {
	layout, err := json.Marshal(l)
	if err := errors.Join(err, available(l.Mkfs[0])); err != nil {
		return nil, err
	}
	d := &Disk{Dir: dir, server: exec.Command("/proc/self/exe", serverFlag, dir, string(layout))}
	d.server.Stderr = &d.stderr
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

// SetSpeed sets the speed of all subsequent requests.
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

// Flushes returns the number of flushes that the device has completed, as the kernel counts them.
func (d *Disk) Flushes() (int64, error) {
	var info unix.Stat_t
	if err := unix.Stat(d.Dir, &info); err != nil {
		return 0, err
	}
	name := fmt.Sprintf("/sys/dev/block/%d:%d/stat", unix.Major(info.Dev), unix.Minor(info.Dev))
	text, err := os.ReadFile(name)
	if err != nil {
		return 0, err
	}
	const flushField = 15
	fields := strings.Fields(string(text))
	if len(fields) <= flushField {
		return 0, fmt.Errorf("%s has no count of flushes, which needs Linux 5.5", name)
	}
	return strconv.ParseInt(fields[flushField], 10, 64)
}

// Close unmounts the disk and waits for its server to exit. Stop the processes that use the disk first.
func (d *Disk) Close() error {
	if err := errors.Join(d.speeds.Close(), d.server.Wait()); err != nil {
		return fmt.Errorf("the server of the slow disk %s has failed: %w: %s", d.Dir, err, &d.stderr)
	}
	return nil
}
