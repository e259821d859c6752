package servlet

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"time"

	"golang.org/x/time/rate"

	"gojn/storage/vfs"
)

// chunkSize is how many bytes are sent between two extensions of the write deadline: a client must take as many within each
// StallTimeout.
const chunkSize = 256 << 10

// body sends exactly size bytes: those of the file up to visible, then 0xFF. If the file is truncated while it is sent, 0xFF
// takes the place of what is missing, as only padding is ever cut off a segment. What is appended meanwhile is not sent.
type body struct {
	h       *handler
	w       http.ResponseWriter
	ctx     context.Context
	file    vfs.File
	visible int64 // at most size
	size    int64
	buffer  []byte // nil: sendfile(2) where possible

	sent int64 // the offset of the next byte
	cut  int64 // bytes that were truncated meanwhile
}

func (b *body) send() error {
	if f := b.file.OS(); f != nil && 0 < b.sent && b.sent < b.visible {
		if _, err := f.Seek(b.sent, io.SeekStart); err != nil {
			return err
		}
	}
	clock := b.h.conf.Clock
	limiter := newLimiter(b.h.conf.Bandwidth, clock.Now())
	for b.sent < b.size {
		n := min(b.size-b.sent, int64(limiter.Burst()))
		if b.sent < b.visible {
			n = min(n, b.visible-b.sent)
		}
		b.h.extendDeadline(b.w)
		sent, err := b.copy(b.source(n))
		b.sent += sent
		if err != nil {
			return fmt.Errorf("at offset %d: %w", b.sent, err)
		}
		if sent < n { // the file ends here
			b.cut, b.visible = b.visible-b.sent, b.sent
		}
		if b.sent == b.size {
			break
		}
		now := clock.Now()
		if wait := limiter.ReserveN(now, int(sent)).DelayFrom(now); wait > 0 {
			err = clock.Sleep(b.ctx, wait)
		}
		if err := cmp.Or(err, b.ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

// source reads the next n bytes. A real file must be a bare *os.File inside an *io.LimitedReader: package net hands no other
// reader to sendfile(2).
func (b *body) source(n int64) io.Reader {
	if b.sent >= b.visible {
		return io.LimitReader(padding{}, n)
	}
	if f := b.file.OS(); f != nil {
		return &io.LimitedReader{R: f, N: n}
	}
	return io.NewSectionReader(b.file, b.sent, n)
}

func (b *body) copy(src io.Reader) (int64, error) {
	if b.buffer == nil {
		return io.Copy(b.w, src)
	}
	return io.CopyBuffer(struct{ io.Writer }{b.w}, src, b.buffer) // hides ReadFrom, which would use sendfile
}

// padding is an endless reader of 0xFF.
type padding struct{}

func (padding) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = 0xFF
	}
	return len(p), nil
}

// newLimiter limits a response to a bandwidth in bytes a second, if that is positive (Java DataTransferThrottler). Its burst is how
// much to send before the next wait: what is due in 100 ms. It begins empty.
func newLimiter(bandwidth int64, now time.Time) *rate.Limiter {
	if bandwidth <= 0 {
		return rate.NewLimiter(rate.Inf, chunkSize)
	}
	l := rate.NewLimiter(rate.Limit(bandwidth), int(min(max(bandwidth/10, 1), chunkSize)))
	l.ReserveN(now, l.Burst())
	return l
}
