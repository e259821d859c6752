package servlet

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"time"

	"golang.org/x/time/rate"

	"gojn/storage"
	"gojn/storage/vfs"
)

// chunkSize is the maximum number of bytes of a segment that are sent under one write deadline. A client must be able
// to read this much within StallTimeout.
const chunkSize = 256 << 10

// segmentBody writes a segment as the body of a /getJournal response. It sends the file's bytes up to offset visible,
// followed by 0xFF padding up to offset size. If the file is truncated during the transfer, the missing bytes are also
// sent as 0xFF, because truncation only removes padding. Bytes appended during the transfer are not sent.
type segmentBody struct {
	handler   *handler
	response  http.ResponseWriter
	ctx       context.Context
	file      vfs.File
	visible   int64 // at most size
	size      int64
	bandwidth int64  // see Config.Bandwidth
	buffer    []byte // if nil, sendfile(2) is used where possible

	offset    int64 // offset of the next byte to send
	truncated int64 // number of bytes truncated from the file during the transfer
}

func (b *segmentBody) send() error {
	if f := b.file.OS(); f != nil && 0 < b.offset && b.offset < b.visible {
		if _, err := f.Seek(b.offset, io.SeekStart); err != nil {
			return err
		}
	}
	clock := b.handler.conf.Clock
	limiter := newLimiter(b.bandwidth, clock.Now())
	for b.offset < b.size {
		n := min(b.size-b.offset, int64(limiter.Burst()))
		if b.offset < b.visible {
			n = min(n, b.visible-b.offset)
		}
		b.handler.extendDeadline(b.response)
		sent, err := b.copy(b.source(n))
		b.offset += sent
		if err != nil {
			return fmt.Errorf("at offset %d: %w", b.offset, err)
		}
		if sent < n { // the file was truncated
			b.truncated = b.visible - b.offset
			b.visible = b.offset
		}
		if b.offset == b.size {
			break
		}
		now := clock.Now()
		wait := limiter.ReserveN(now, int(sent)).DelayFrom(now)
		if wait > 0 {
			if err := clock.Sleep(b.ctx, wait); err != nil {
				return err
			}
		}
		if err := b.ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

// source returns a reader for the next n bytes. An OS file is returned as a bare *os.File inside an *io.LimitedReader,
// because further wrapping would prevent package net from using sendfile(2).
func (b *segmentBody) source(n int64) io.Reader {
	if b.offset >= b.visible {
		return io.LimitReader(padding{}, n)
	}
	if f := b.file.OS(); f != nil {
		return &io.LimitedReader{R: f, N: n}
	}
	return io.NewSectionReader(b.file, b.offset, n)
}

func (b *segmentBody) copy(src io.Reader) (int64, error) {
	if b.buffer == nil {
		return io.Copy(b.response, src)
	}
	return io.CopyBuffer(struct{ io.Writer }{b.response}, src, b.buffer) // hides ReadFrom, which would use sendfile
}

// padding is a reader that returns an endless stream of 0xFF bytes.
type padding struct{}

func (padding) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = 0xFF
	}
	return len(p), nil
}

// newLimiter returns a limiter for bandwidth bytes per second, like Java's DataTransferThrottler. If bandwidth is not
// positive, there is no limit. The burst size, which is the amount to send between waits, is 100 ms worth of data but
// at most chunkSize. The token bucket starts empty.
func newLimiter(bandwidth int64, now time.Time) *rate.Limiter {
	if bandwidth <= 0 {
		return rate.NewLimiter(rate.Inf, chunkSize)
	}
	burst := min(max(bandwidth/10, 1), chunkSize)
	l := rate.NewLimiter(rate.Limit(bandwidth), int(burst))
	l.ReserveN(now, l.Burst())
	return l
}

// sendSegment sends segment s, starting at offset, and closes its file.
func (h *handler) sendSegment(w http.ResponseWriter, r *http.Request, jid string, s *storage.SegmentReader, offset int64) {
	defer func() { _ = s.File.Close() }() // opened for reading only
	h.extendDeadline(w)
	header := w.Header()
	header.Set("Content-Type", plainText)
	header.Set("Content-Length", strconv.FormatInt(s.Size-offset, 10))
	header.Set("Content-Disposition", "attachment; filename="+s.Name)
	header.Set("X-Image-Edits-Name", s.Name)
	w.WriteHeader(http.StatusOK)
	if r.Method == http.MethodHead {
		return
	}
	start := h.conf.Clock.Now()
	b := segmentBody{handler: h, response: w, ctx: r.Context(), file: s.File, visible: s.Visible, size: s.Size, offset: offset}
	if !s.Urgent || !h.conf.UnlimitedIfUrgent {
		b.bandwidth = h.conf.Bandwidth
	}
	// TLS cannot use sendfile. For a client on this machine, a buffer is faster than sendfile: this process brings the
	// data into the CPU cache while the client, on another processor, copies it out. With sendfile, the client would do
	// both.
	if r.TLS != nil || (h.conf.CopyToLocal && isLocal(r)) {
		b.buffer = make([]byte, min(max(s.Size, 1), h.downloads.bufferSize()))
	}
	err := b.send()
	elapsed := h.conf.Clock.Now().Sub(start)
	key := jid + "/" + s.Name
	args := []any{"jid", jid, "segment", s.Name, "bytes", b.offset - offset, "size", s.Size, "took", elapsed}
	if err != nil {
		// net/http closes the connection if a response is shorter than its Content-Length, so the client will notice
		// the failure.
		h.logDownload(r, slog.LevelWarn, "failed "+key, "a client's download of a segment ended before it was complete",
			append(args, "err", err)...)
		return
	}
	if b.truncated > 0 {
		args = append(args, "cut", b.truncated) // the segment was finalized during the transfer
	}
	h.logDownload(r, slog.LevelInfo, key, "segment sent", args...)
}

// isLocal reports whether the client is on this machine: both ends of the connection have the same address.
func isLocal(r *http.Request) bool {
	localAddr, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	if !ok {
		return false
	}
	localHost, _, err := net.SplitHostPort(localAddr.String())
	if err != nil {
		return false
	}
	remoteHost, _, err := net.SplitHostPort(r.RemoteAddr)
	return err == nil && localHost == remoteHost
}
