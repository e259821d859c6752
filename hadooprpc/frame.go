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

// A frame holds the raw bytes of a request and the memory reserved for them.
type frame struct {
	buf   *[]byte
	lease lease
}

func (f frame) release() {
	putBuffer(f.buf)
	f.lease.release()
}

// awaitFrame reads the length of the next frame and waits for the first byte of its body. Waiting ensures that no
// memory is reserved for a client that sends only a length.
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
	c.srv.logClient(c.remote, slog.LevelWarn, "connection closed: frame length out of range", "length", size, "limit", limit,
		"remedy", "if the client is a NameNode, raise ipc.maximum.data.length to its value")
	return fmt.Errorf("%w: %d", errFrameLength, size)
}

// readFrame reserves memory for the given number of copies of a size-byte frame, and then reads the frame. The full
// buffer of a large frame is allocated only after firstChunkSize bytes have arrived, so a client must send data to
// cause a large allocation. The rest of the frame is read directly into the full buffer.
func (c *conn) readFrame(in *bufio.Reader, size, copies int) (f frame, err error) {
	if f.lease, err = c.reserveMemory(size, copies); err != nil {
		return frame{}, err
	}
	if !c.inFrame { // already set when reading a SASL packet that continues a frame
		c.inFrame = true
		defer func() {
			c.inFrame = false
			c.deadlineSet = false
		}()
	}
	f.buf = getBuffer(min(size, firstChunkSize))
	err = fill(in, f.buf, min(size, firstChunkSize))
	if err == nil && size > firstChunkSize {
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

// fill appends data from in to *b until its length is size. The buffer must have enough capacity.
func fill(in io.Reader, b *[]byte, size int) error {
	have := len(*b)
	*b = (*b)[:size]
	_, err := io.ReadFull(in, (*b)[have:])
	return err
}

// reserveMemory reserves memory for a frame, waiting if necessary. It prefers memory that is already reserved for the
// current SASL packet.
func (c *conn) reserveMemory(size, copies int) (lease, error) {
	if c.unwrapper != nil {
		l := c.unwrapper.frameMemory.split(size)
		if l.bytes > 0 {
			return l, nil
		}
	}
	return c.srv.memory.acquire(c.ctx, size, copies, c.writerKeyCount.Load() > 0)
}

// stallResetBytes is how much of a frame a client must send to restart the stall timeout.
const stallResetBytes = 64 << 10

// stallTimeout returns the stall timeout for this connection, or 0 for no timeout. The active NameNode gets more time
// because it may be paused for garbage collection, and it would lose its quorum if all JournalNodes disconnected it.
func (c *conn) stallTimeout() time.Duration {
	cfg := &c.srv.cfg
	switch {
	case cfg.StallTimeout <= 0:
		return 0
	case c.writerKeyCount.Load() == 0:
		return cfg.StallTimeout
	case cfg.PurgeInterval < 0:
		return 0
	}
	return max(cfg.StallTimeout, cfg.PurgeInterval)
}

// setReadTimeout sets the read deadline to limit from now. A limit of 0 clears the deadline.
func (c *conn) setReadTimeout(limit time.Duration) {
	var end time.Time
	if limit > 0 {
		end = time.Now().Add(limit)
	}
	_ = c.nc.SetReadDeadline(end)
}

// connReader reads from the client's socket. It records when data arrives and enforces the stall timeout within a
// frame.
type connReader struct{ *conn }

func (c connReader) Read(p []byte) (int, error) {
	if c.inFrame && (!c.deadlineSet || c.bytesSinceDeadlineSet >= stallResetBytes) {
		c.bytesSinceDeadlineSet = 0
		c.deadlineSet = true
		c.setReadTimeout(c.stallTimeout())
	}
	n, err := c.nc.Read(p)
	// If the previous frame's deadline has expired, clear it and retry. Deadlines are left in place between frames
	// because extending one is cheap, whereas setting a new one may wake a thread.
	if n == 0 && !c.inFrame && errors.Is(err, os.ErrDeadlineExceeded) {
		c.setReadTimeout(0)
		n, err = c.nc.Read(p)
	}
	c.bytesSinceDeadlineSet += n
	if n > 0 {
		c.srv.cfg.Observer.Received(n)
		c.lastRead.Store(c.srv.clock())
	}
	return n, err
}
