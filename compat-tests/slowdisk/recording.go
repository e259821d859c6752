package slowdisk

import (
	"bytes"
	"encoding/gob"
	"errors"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// Moment is a time of the monotonic clock, which all processes share.
type Moment int64

// Now returns the present Moment.
func Now() Moment {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // That clock always exists.
	return Moment(now.Nano())
}

// event is a write, or a flush if it has no data. At is before the device's answer.
type event struct {
	At     Moment
	Offset int64
	Data   []byte
}

func (d *device) record(e event) unix.Errno {
	e.At = Now()
	if d.recording != nil && d.recording.Encode(e) != nil {
		return unix.EIO
	}
	return 0
}

// blockSize is how much a power cut keeps or loses as a whole.
const blockSize = 4096

// Recording is all that a device has got, from mkfs on.
type Recording struct {
	size   int64
	events []event // No write crosses the end of a block.
}

// ReadRecording reads the recording of a disk that was closed.
func ReadRecording(l Layout) (*Recording, error) {
	file, err := os.Open(l.Recording)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	r, used, zeros := &Recording{size: l.Size}, map[int64]bool{}, make([]byte, blockSize)
	for events := gob.NewDecoder(file); ; {
		var e event
		if err := events.Decode(&e); errors.Is(err, io.EOF) {
			return r, nil
		} else if err != nil {
			return nil, err
		}
		if e.Data == nil {
			r.events = append(r.events, e)
		}
		for len(e.Data) > 0 {
			n := min(int64(len(e.Data)), blockSize-e.Offset%blockSize)
			if block := e.Offset / blockSize; used[block] || !bytes.Equal(e.Data[:n], zeros[:n]) { // mkfs writes much that changes nothing
				r.events, used[block] = append(r.events, event{e.At, e.Offset, e.Data[:n]}), true
			}
			e.Offset, e.Data = e.Offset+n, e.Data[n:]
		}
	}
}

// Flushes returns the moments just before each flush has ended. The most is at stake then.
func (r *Recording) Flushes() (all []Moment) {
	for _, e := range r.events {
		if e.Data == nil {
			all = append(all, e.At)
		}
	}
	return all
}

// Cut writes the disk's image after a power cut to a file: all that was flushed before that moment, and those of the blocks written
// since for which survives returns true.
func (r *Recording) Cut(at Moment, survives func() bool, name string) error {
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	flushed := 0
	for i, e := range r.events {
		if e.Data == nil && e.At < at {
			flushed = i
		}
	}
	err = file.Truncate(r.size)
	for i, e := range r.events {
		if err == nil && (i < flushed || e.At < at && survives()) {
			_, err = file.WriteAt(e.Data, e.Offset)
		}
	}
	return errors.Join(err, file.Close())
}
