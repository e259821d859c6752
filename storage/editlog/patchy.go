package editlog

import (
	"cmp"
	"errors"
	"io"
)

const (
	// unreadablePiece is skipped around a place that cannot be read: a page, which the kernel reads as a whole.
	unreadablePiece = 4 << 10
	// mostUnreadable is how many of these are tried: a disk may take seconds for each.
	mostUnreadable = 1 << 10
)

// patchy reads zeros, which no frame begins with, where a file cannot be read.
type patchy struct {
	r   io.ReaderAt
	bad map[int64]bool // pieces that cannot be read, by number; none is tried twice
	err error          // of the first of them
}

func (p *patchy) ReadAt(b []byte, off int64) (int, error) {
	n, err := 0, error(nil)
	if len(p.bad) == 0 {
		if n, err = p.r.ReadAt(b, off); err == nil || errors.Is(err, io.EOF) {
			return n, err
		}
	}
	for n < len(b) {
		at := off + int64(n)
		piece := at / unreadablePiece
		part := b[n:min(len(b), n+int((piece+1)*unreadablePiece-at))]
		if !p.bad[piece] {
			got, err := p.r.ReadAt(part, at)
			switch {
			case err == nil:
				n += len(part)
				continue
			case errors.Is(err, io.EOF):
				return n + got, err
			case len(p.bad) == mostUnreadable:
				return n, err
			}
			p.bad[piece], p.err = true, cmp.Or(p.err, err)
		}
		clear(part)
		n += len(part)
	}
	return n, nil
}

// failed reports whether a piece between the two offsets could not be read.
func (p *patchy) failed(from, to int64) bool {
	for piece := range p.bad {
		if piece >= from/unreadablePiece && piece*unreadablePiece < to {
			return true
		}
	}
	return false
}
