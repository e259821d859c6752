package editlog

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
)

// A DamageError is a stretch of a segment that is neither frames nor final padding.
type DamageError struct {
	Tail   Tail // TailTorn or TailDamaged
	Offset int64
	Reason string
	// Garbled is as in a Scan.
	Garbled bool
}

func (e *DamageError) Error() string { return fmt.Sprintf("at offset %d: %s", e.Offset, e.Reason) }

// A Reader returns the good frames of a segment by the rules of [ScanSegment], but continues after damage. What the disk
// cannot read counts as damage, and so does a header that is not supported. The segment may be appended to meanwhile.
// A Reader holds 512 KiB of the file and its longest frame.
type Reader struct {
	disk  patchy
	w     *window
	run   Scan // of the frames since the last damage
	ended bool
	long  []byte // for frames that are longer than the window
}

// NewReader reads the header of a segment of size bytes.
func NewReader(file io.ReaderAt, size int64) (*Reader, error) {
	r := &Reader{disk: patchy{r: file, bad: make(map[int64]bool)}}
	r.w = newWindow(&r.disk, size)
	var err error
	if r.run, err = scanHeader(r.w); errors.Is(err, ErrFeatureFlags) || errors.Is(err, ErrOldLayout) {
		r.run = Scan{CorruptHeader: true, Reason: cmp.Or(otherFile(r.w), "header: "+err.Error())}
	} else if err != nil {
		return nil, err
	}
	return r, nil
}

// LayoutVersion returns the layout version in the header, or 0 if the header is damaged.
func (r *Reader) LayoutVersion() int32 { return r.run.LayoutVersion }

// Offset returns where the next frame is expected.
func (r *Reader) Offset() int64 { return r.run.EndOffset }

// Next returns the next frame and its bytes, which are valid until the next call. The error is io.EOF at the end.
// After a [*DamageError] the next call returns what follows the damage; any other error is final.
func (r *Reader) Next() (Frame, []byte, error) {
	switch {
	case r.ended:
		return Frame{}, nil, io.EOF
	case r.run.CorruptHeader:
		return Frame{}, nil, r.skip(searchTail(r.w, r.run, HeaderLen))
	}
	// Most frames are good and in the window already.
	if at := r.run.EndOffset - r.w.off; at >= 0 && at < int64(r.w.n) {
		b := r.w.buf[at:r.w.n]
		if f, bad := ParseFrame(b); bad == nil && r.run.add(f) == nil {
			return f, b[:f.Length], nil
		}
	}
	f, b, bad, err := r.frame()
	if bad == nil {
		return f, b, err
	}
	r.run.BadOffset, r.run.Reason = r.run.EndOffset, bad.Error()
	tail, next, err := searchTail(r.w, r.run, r.run.EndOffset+1)
	if err == nil && tail.Tail != TailClean {
		// A writer that has overtaken the search looks like damage. It has filled this place by now.
		r.w.n = 0
		if f, b, bad, err := r.frame(); bad == nil {
			return f, b, err
		}
	}
	return Frame{}, nil, r.skip(tail, next, err)
}

// frame reads the frame at the end of the run and adds it. bad and err are as for frameAt.
func (r *Reader) frame() (f Frame, b []byte, bad, err error) {
	off := r.run.EndOffset
	if f, bad, err = frameAt(r.w, off); bad != nil || err != nil {
		return Frame{}, nil, bad, err
	}
	if bad = r.run.add(f); bad != nil {
		return Frame{}, nil, bad, nil
	}
	if f.Length <= len(r.w.buf) {
		b, err = r.w.at(off, f.Length)
		return f, b, nil, err
	}
	r.long = append(r.long[:0], make([]byte, f.Length)...)
	n, err := r.disk.ReadAt(r.long, off)
	if _, changed := ParseFrame(r.long[:n]); changed != nil {
		return Frame{}, nil, nil, fmt.Errorf("reading the frame at offset %d again: %w", off, errors.Join(changed, err))
	}
	return f, r.long, nil, nil
}

// skip takes the results of searchTail, moves to the frame that it has found, and returns the error for Next.
func (r *Reader) skip(tail Scan, next int64, err error) error {
	if err != nil {
		return err
	}
	r.ended = next == 0
	if r.disk.failed(tail.EndOffset, cmp.Or(next, math.MaxInt64)) {
		tail.Tail, tail.BadOffset, tail.Reason = TailDamaged, tail.EndOffset, "the disk cannot read this place"
	}
	if !r.ended {
		r.run = Scan{LayoutVersion: tail.LayoutVersion, EndOffset: next}
	}
	if tail.Tail == TailClean {
		return io.EOF
	}
	return &DamageError{Tail: tail.Tail, Offset: tail.BadOffset, Reason: tail.Reason, Garbled: tail.Garbled}
}
