package editlog

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
)

// A DamageError describes a region of a segment that holds neither valid frames nor trailing padding.
type DamageError struct {
	Tail   Tail // TailTorn or TailDamaged
	Offset int64
	Reason string
	// Garbled has the same meaning as Scan.Garbled.
	Garbled bool
}

func (e *DamageError) Error() string { return fmt.Sprintf("at offset %d: %s", e.Offset, e.Reason) }

// A Reader iterates over the valid frames of a segment. It follows the rules of [ScanSegment], but continues after
// damage, and treats unreadable pages and an unsupported header as damage too. The segment may be appended to while it
// is read. A Reader buffers up to 512 KiB of the file, plus the longest frame.
type Reader struct {
	disk          tolerantReader
	window        *window
	scan          Scan // summarizes the frames read since the last damage
	ended         bool
	largeFrameBuf []byte // buffer for frames that do not fit in the window
}

// NewReader reads the header of a segment file of the given size and returns a Reader for its frames.
func NewReader(file io.ReaderAt, size int64) (*Reader, error) {
	r := &Reader{disk: tolerantReader{file: file, badPages: make(map[int64]bool)}}
	r.window = newWindow(&r.disk, size)
	var err error
	r.scan, err = scanHeader(r.window)
	if errors.Is(err, ErrFeatureFlags) || errors.Is(err, ErrOldLayout) {
		r.scan = Scan{CorruptHeader: true, Reason: cmp.Or(describeFileType(r.window), "header: "+err.Error())}
	} else if err != nil {
		return nil, err
	}
	return r, nil
}

// LayoutVersion returns the layout version in the header, or 0 if the header is damaged.
func (r *Reader) LayoutVersion() int32 { return r.scan.LayoutVersion }

// Offset returns the file offset at which the next frame is expected.
func (r *Reader) Offset() int64 { return r.scan.EndOffset }

// Next returns the next frame and its bytes, which are valid until the next call. At the end of the segment it returns
// io.EOF. If the error is a [*DamageError], the next call resumes after the damage; any other error is final.
func (r *Reader) Next() (Frame, []byte, error) {
	switch {
	case r.ended:
		return Frame{}, nil, io.EOF
	case r.scan.CorruptHeader:
		return Frame{}, nil, r.skipDamage(searchTail(r.window, r.scan, HeaderLen))
	}
	// Most frames are valid and already buffered, so try the buffer first.
	if at := r.scan.EndOffset - r.window.off; at >= 0 && at < int64(r.window.buffered) {
		b := r.window.buf[at:r.window.buffered]
		f, bad := ParseFrame(b)
		if bad == nil {
			bad = r.scan.add(f)
		}
		if bad == nil {
			return f, b[:f.Length], nil
		}
	}
	f, b, bad, err := r.readFrame()
	if bad == nil {
		return f, b, err
	}
	r.scan.BadOffset, r.scan.Reason = r.scan.EndOffset, bad.Error()
	tail, next, err := searchTail(r.window, r.scan, r.scan.EndOffset+1)
	if err == nil && tail.Tail != TailClean {
		// The damage may be an illusion. If a writer appended frames after the padding at r.Offset was buffered, the
		// search saw stale padding followed by new frames. Discard the buffer and try again.
		r.window.buffered = 0
		if f, b, bad, err := r.readFrame(); bad == nil {
			return f, b, err
		}
	}
	return Frame{}, nil, r.skipDamage(tail, next, err)
}

// readFrame reads the frame at r.Offset and advances past it. The results bad and err have the same meaning as in
// frameAt.
func (r *Reader) readFrame() (f Frame, b []byte, bad, err error) {
	off := r.scan.EndOffset
	f, bad, err = frameAt(r.window, off)
	if bad != nil || err != nil {
		return Frame{}, nil, bad, err
	}
	if bad = r.scan.add(f); bad != nil {
		return Frame{}, nil, bad, nil
	}
	if f.Length <= len(r.window.buf) {
		b, err = r.window.bytesAt(off, f.Length)
		return f, b, nil, err
	}
	r.largeFrameBuf = append(r.largeFrameBuf[:0], make([]byte, f.Length)...)
	n, err := r.disk.ReadAt(r.largeFrameBuf, off)
	if _, changed := ParseFrame(r.largeFrameBuf[:n]); changed != nil {
		return Frame{}, nil, nil, fmt.Errorf("reading the frame at offset %d again: %w", off, errors.Join(changed, err))
	}
	return f, r.largeFrameBuf, nil, nil
}

// skipDamage moves to the frame that searchTail found, if any, and returns the error that Next should report. Its
// arguments are the results of searchTail.
func (r *Reader) skipDamage(tail Scan, next int64, err error) error {
	if err != nil {
		return err
	}
	r.ended = next == 0
	if r.disk.hasBadPage(tail.EndOffset, cmp.Or(next, math.MaxInt64)) {
		tail.Tail = TailDamaged
		tail.BadOffset = tail.EndOffset
		tail.Reason = "this part of the file cannot be read from the disk"
	}
	if !r.ended {
		r.scan = Scan{LayoutVersion: tail.LayoutVersion, EndOffset: next}
	}
	if tail.Tail == TailClean {
		return io.EOF
	}
	return &DamageError{Tail: tail.Tail, Offset: tail.BadOffset, Reason: tail.Reason, Garbled: tail.Garbled}
}
