package servlet

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"time"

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
	pace := &pacer{clock: b.h.conf.Clock, bandwidth: b.h.conf.Bandwidth, due: b.h.conf.Clock.Now()}
	for b.sent < b.size {
		n := min(b.size-b.sent, pace.chunk())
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
		if b.sent < b.size {
			if err := pace.wait(b.ctx, sent); err != nil {
				return err
			}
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

// pacer limits the bandwidth of a response (Java DataTransferThrottler).
type pacer struct {
	clock     Clock
	bandwidth int64 // bytes per second; 0 or less: no limit
	due       time.Time
}

// chunk is how much to send before the next wait: what is due in 100 ms.
func (p *pacer) chunk() int64 {
	if p.bandwidth <= 0 {
		return chunkSize
	}
	return min(max(p.bandwidth/10, 1), chunkSize)
}

// wait waits until n more bytes are due. A slow client does not get a higher bandwidth afterwards.
func (p *pacer) wait(ctx context.Context, n int64) error {
	if p.bandwidth <= 0 {
		return ctx.Err()
	}
	p.due = p.due.Add(time.Duration(float64(n) / float64(p.bandwidth) * float64(time.Second)))
	now := p.clock.Now()
	if d := p.due.Sub(now); d > 0 {
		return p.clock.Sleep(ctx, d)
	}
	p.due = now
	return nil
}
