package slowdisk

import (
	"bytes"
	"encoding/gob"
	"errors"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// A Moment is a reading of the monotonic clock, which all processes share.
type Moment int64

// Now returns the present Moment.
func Now() Moment {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // That clock always exists.
	return Moment(now.Nano())
}

// An event is a write, or a flush if Data is nil. The time At is taken before the device responds.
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

// blockSize is the unit in which a power cut keeps or loses data.
const blockSize = 4096

// A Recording holds the writes and flushes that a device received, starting with mkfs.
type Recording struct {
	size   int64
	events []event // Writes are split at block boundaries.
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
			if block := e.Offset / blockSize; used[block] || !bytes.Equal(e.Data[:n], zeros[:n]) { // skip mkfs's zeroing of unused blocks
				r.events, used[block] = append(r.events, event{e.At, e.Offset, e.Data[:n]}), true
			}
			e.Offset, e.Data = e.Offset+n, e.Data[n:]
		}
	}
}

// Flushes returns the moment just before each flush completed, when a power cut can lose the most data.
func (r *Recording) Flushes() (all []Moment) {
	for _, e := range r.events {
		if e.Data == nil {
			all = append(all, e.At)
		}
	}
	return all
}

// Cut writes to the named file the disk image that a power cut at the given moment would leave. The image contains all
// flushed data, plus each unflushed block for which survives returns true.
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
