package slowdisk

import (
	"encoding/binary"
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

const largestWrite = 1 << 20

// These constants and the offsets below come from version 7.31 of the protocol in linux/fuse.h.
const (
	opForget      = 2
	opGetattr     = 3
	opOpen        = 14
	opRead        = 15
	opWrite       = 16
	opStatfs      = 17
	opRelease     = 18
	opFsync       = 20
	opFlush       = 25 // Sent when the file is closed. A flush of the loop device arrives as opFsync.
	opInit        = 26
	opInterrupt   = 36
	opBatchForget = 42

	inHeaderSize, outHeaderSize, writeInSize = 40, 16, 40

	flagBigWrites, flagMaxPages = 1 << 5, 1 << 22
	openDirectIO                = 1
)

var native = binary.NativeEndian

// A device is a FUSE file system whose root is a regular file. It handles one request at a time.
type device struct {
	fuse         int
	image        []byte       // Only the pages that were written take memory.
	recording    *gob.Encoder // nil if not recording
	speed        atomic.Pointer[Speed]
	pendingDelay time.Duration // accumulated delay of transfers too short to sleep for
}

// newDevice creates the file and mounts a device on it.
func newDevice(file string, l Layout) (d *device, err error) {
	d = new(device)
	d.speed.Store(new(Speed))
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		return nil, err
	}
	if l.Recording != "" {
		to, err := os.Create(l.Recording) // The file stays open until the process exits.
		if err != nil {
			return nil, err
		}
		d.recording = gob.NewEncoder(to)
	}
	if d.image, err = unix.Mmap(-1, 0, int(l.Size), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON|unix.MAP_NORESERVE); err != nil {
		return nil, fmt.Errorf("map the device's memory: %w", err)
	}
	if d.fuse, err = unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0); err != nil {
		return nil, fmt.Errorf("open /dev/fuse: %w", err)
	}
	if err := unix.Mount("slowdisk", file, "fuse", 0, fmt.Sprintf("fd=%d,rootmode=%o,user_id=0,group_id=0", d.fuse, unix.S_IFREG)); err != nil {
		return nil, fmt.Errorf("mount FUSE on %s: %w", file, err)
	}
	return d, nil
}

// serve handles requests until the file is unmounted and no longer in use.
func (d *device) serve() error {
	defer func() { _ = unix.Close(d.fuse) }() // After a failure, users get errors and do not hang.
	buffer := make([]byte, 2*largestWrite)
	for {
		switch err := d.serveOne(buffer); {
		case err == nil, errors.Is(err, unix.EINTR), errors.Is(err, unix.ENOENT): // ENOENT means that the request was canceled.
		case errors.Is(err, unix.ENODEV), errors.Is(err, unix.ECONNABORTED): // ECONNABORTED means an unmount during the read.
			return nil
		default:
			return fmt.Errorf("serve FUSE: %w", err)
		}
	}
}

func (d *device) serveOne(buffer []byte) error {
	n, err := unix.Read(d.fuse, buffer)
	if err != nil {
		return err
	}
	op, id := native.Uint32(buffer[4:]), native.Uint64(buffer[8:])
	if op == opForget || op == opBatchForget || op == opInterrupt { // These requests need no response.
		return nil
	}
	body, errno := d.handle(op, buffer[inHeaderSize:n])
	header := native.AppendUint64(words(uint32(outHeaderSize+len(body)), -uint32(errno)), id)
	_, err = unix.Writev(d.fuse, [][]byte{header, body})
	return err
}

func (d *device) handle(op uint32, request []byte) ([]byte, unix.Errno) {
	switch op {
	case opInit: // fuse_init_out
		out := words(7, 31, 0, flagBigWrites|flagMaxPages, 0, largestWrite, 1)
		return append(native.AppendUint16(out, uint16(largestWrite/os.Getpagesize())), make([]byte, 34)...), 0
	case opGetattr: // fuse_attr_out
		const validSeconds, inode, size, modeAndLinks = 0, 16, 24, 76
		out := make([]byte, 104)
		native.PutUint64(out[validSeconds:], 3600)
		native.PutUint64(out[inode:], 1)
		native.PutUint64(out[size:], uint64(len(d.image)))
		copy(out[modeAndLinks:], words(unix.S_IFREG|0o600, 1))
		return out, 0
	case opOpen: // fuse_open_out
		return words(0, 0, openDirectIO, 0), 0
	case opRead:
		return d.transfer(request), 0
	case opWrite: // fuse_write_out
		data := request[writeInSize:]
		if errno := d.record(event{Offset: int64(native.Uint64(request[8:])), Data: data}); errno != 0 {
			return nil, errno
		}
		return words(uint32(copy(d.transfer(request), data)), 0), 0
	case opFsync:
		time.Sleep(d.speed.Load().Flush)
		return nil, d.record(event{})
	case opStatfs: // fuse_statfs_out
		return make([]byte, 80), 0
	case opRelease, opFlush:
		return nil, 0
	}
	return nil, unix.ENOSYS
}

// transfer simulates the duration of a read or write request, and returns the part of the image that it addresses.
func (d *device) transfer(request []byte) []byte {
	offset, size := native.Uint64(request[8:]), uint64(native.Uint32(request[16:]))
	if rate := d.speed.Load().BytesPerSecond; rate > 0 {
		d.pendingDelay += time.Duration(size) * time.Second / time.Duration(rate)
	}
	// Some kernels send one page at a time, and a sleep for each would take several times too long.
	if d.pendingDelay > time.Millisecond {
		began := time.Now()
		time.Sleep(d.pendingDelay)
		d.pendingDelay -= time.Since(began)
	}
	end := uint64(len(d.image))
	return d.image[min(offset, end):min(offset+size, end)]
}

func words(values ...uint32) (out []byte) {
	for _, v := range values {
		out = native.AppendUint32(out, v)
	}
	return out
}
