package hadooprpc

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"time"
)

var errFrameLength = errors.New("frame length out of range")

// frame is a request as it came, with the memory that it holds.
type frame struct {
	buf   *[]byte
	lease lease
}

func (f frame) release() {
	putBuffer(f.buf)
	f.lease.release()
}

// awaitFrame returns the length of the next frame when its first byte is there: a client that is silent holds no memory, even if it
// has announced a frame.
func (c *conn) awaitFrame(in *bufio.Reader, limit int) (int, error) {
	head, err := in.Peek(4)
	if err != nil {
		return 0, err
	}
	size := int(int32(binary.BigEndian.Uint32(head)))
	_, _ = in.Discard(4)
	if size < 0 || size > limit {
		return 0, c.refuseLength(size, limit)
	}
	if size > 0 {
		_, err = in.Peek(1)
	}
	return size, err
}

func (c *conn) refuseLength(size, limit int) error {
	c.srv.logClient(c.remote, slog.LevelWarn, "connection closed: frame length out of range", "length", size, "limit", limit)
	return fmt.Errorf("%w: %d", errFrameLength, size)
}

// readFrame reads a frame of size bytes. The buffer of one above firstPart begins with that and becomes whole when it is full:
// clients tie up memory only as they send, and at most the first part is copied. The memory is that of as many frames as copies
// says.
func (c *conn) readFrame(in *bufio.Reader, size, copies int) (f frame, err error) {
	if f.lease, err = c.lease(size, copies); err != nil {
		return frame{}, err
	}
	if !c.inFrame { // else this is a packet with a part of a frame
		c.inFrame = true
		defer func() { c.inFrame, c.limited = false, false }()
	}
	f.buf = getBuffer(min(size, firstPart))
	if err = fill(in, f.buf, min(size, firstPart)); err == nil && size > firstPart {
		whole := getBuffer(size)
		*whole = append(*whole, *f.buf...)
		putBuffer(f.buf)
		f.buf = whole
		err = fill(in, f.buf, size)
	}
	if err != nil {
		f.release()
		return frame{}, err
	}
	return f, nil
}

// fill reads until b has size bytes.
func fill(in io.Reader, b *[]byte, size int) error {
	have := len(*b)
	*b = (*b)[:size]
	_, err := io.ReadFull(in, (*b)[have:])
	return err
}

// lease waits for the memory of a frame.
func (c *conn) lease(size, copies int) (lease, error) {
	if c.unwrapper != nil {
		if l := c.unwrapper.frames.split(size); l.bytes > 0 {
			return l, nil
		}
	}
	return c.srv.memory.acquire(c.ctx, size, copies, c.writes.Load() > 0)
}

// progressBytes is what a client must send of its frame, or the rest of it, in each stallLimit.
const progressBytes = 64 << 10

// stallLimit is StallTimeout for this connection, 0 for ever. The NameNode that writes a journal has longer: it may be in
// a garbage collection, and would lose its quorum if all nodes cut it.
func (c *conn) stallLimit() time.Duration {
	limit, purge := c.srv.cfg.StallTimeout, c.srv.cfg.PurgeInterval
	if limit > 0 && c.writes.Load() > 0 {
		limit = max(limit, purge)
		if purge < 0 {
			limit = 0
		}
	}
	return max(limit, 0)
}

// setDeadline limits the wait for the next bytes, 0 for ever.
func (c *conn) setDeadline(limit time.Duration) {
	var end time.Time
	if limit > 0 {
		end = time.Now().Add(limit)
	}
	_ = c.nc.SetReadDeadline(end)
}

// counted reads from the client, notes when something came, and sees to it that a frame makes progress.
type counted struct{ *conn }

func (c counted) Read(p []byte) (int, error) {
	if c.inFrame && (!c.limited || c.gained >= progressBytes) {
		c.gained, c.limited = 0, true
		c.setDeadline(c.stallLimit())
	}
	n, err := c.nc.Read(p)
	// The last frame has left its deadline: moving one is cheap, while setting a new one may wake a thread.
	if n == 0 && !c.inFrame && errors.Is(err, os.ErrDeadlineExceeded) {
		c.setDeadline(0)
		n, err = c.nc.Read(p)
	}
	c.gained += n
	if n > 0 {
		c.srv.cfg.Observer.Received(n)
		c.lastRead.Store(c.srv.clock())
	}
	return n, err
}
