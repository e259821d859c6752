package hadooprpc

import (
	"bufio"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

var (
	errFinished         = errors.New("closed after the last response")
	errPeerClosed       = errors.New("closed by the peer")
	errStalled          = errors.New("closed: the client stalled in the middle of a request")
	errResponsesNotRead = errors.New("closed: the client does not read its responses")
)

// A conn is the server side of a connection. Only one goroutine at a time reads from it; see readCalls.
type conn struct {
	srv    *Server
	nc     net.Conn
	remote net.Addr
	ctx    context.Context // canceled when the connection is closed
	cancel context.CancelFunc

	// These fields are used only by the reading goroutine.
	in                    *bufio.Reader
	unwrapper             *unwrapper // underlying reader of c.in; nil without a SASL security layer
	inFrame               bool       // whether a frame is partially read, so that the stall timeout applies
	deadlineSet           bool       // whether a read deadline has been set for the current frame
	bytesSinceDeadlineSet int
	parallelCallsLeft     int // number of upcoming calls to run on their own goroutines
	lastMethod            cachedMethod
	sasl                  saslState
	handshakeDone         bool // whether the connection context has been read and authorized

	identity       Identity                            // set before the first call and constant afterwards
	restriction    func(protocol, method string) error // the result of Config.Restrict; set with identity
	lastRead       atomic.Int64                        // time at which data last arrived, according to Server.clock
	writerKeyCount atomic.Int64                        // number of keys for which this connection is the writer; see Call.MarkWriter

	mu                sync.Mutex
	changed           sync.Cond // broadcast when a call or a write completes, or the connection closes
	calls             int       // number of calls that have been read but not yet responded to
	closing           bool      // if set, new calls are dropped and the connection closes once calls reaches 0
	finalResponseSent bool      // if set, the final response has been sent and further input is discarded
	closeErr          error     // why the connection was closed; nil while it is open
	writeStart        int64     // start of the current write, according to Server.clock; 0 if not writing
	layer             Layer     // SASL security layer that wraps responses, or nil
}

const (
	// handshakeBufferSize is the size of the read buffer before the first call. It is small because clients may open
	// thousands of connections and send nothing.
	handshakeBufferSize = 16
	// readBufferSize is the size of the read buffer after the first call. Most calls fit, and so need only one system
	// call.
	readBufferSize = 4 << 10
	// firstChunkSize is how many bytes of a large frame must arrive before its full buffer is allocated.
	firstChunkSize = 1 << 20
	// slowCallThreshold is how long a call may run before another goroutine takes over reading from its connection.
	slowCallThreshold = 10 * time.Millisecond
	// parallelCallsAfterPipelining is the number of calls that run on their own goroutines after a client is seen to pipeline
	// requests.
	parallelCallsAfterPipelining = 100
)

func newConn(s *Server, nc net.Conn) *conn {
	c := &conn{srv: s, nc: nc, remote: nc.RemoteAddr()}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.in = bufio.NewReaderSize(connReader{c}, handshakeBufferSize)
	c.changed.L = &c.mu
	c.lastRead.Store(s.clock())
	return c
}

// serve performs the handshake and then starts readCalls on a new goroutine. Switching goroutines discards the large
// stack that the handshake needed, which halves the memory that idle connections use.
func (c *conn) serve() {
	err := c.readPreamble()
	for err == nil && !c.handshakeDone {
		_, err = c.readNextCall()
	}
	if err != nil {
		c.cleanUp(err)
		return
	}
	c.srv.tasks.Add(1)
	go c.readCalls()
}

// readCalls reads calls and runs them inline, because starting a goroutine costs as much as a short call. If a call
// takes longer than slowCallThreshold, another goroutine takes over reading, and this one exits when the call
// completes. If the client pipelines requests, each call gets its own goroutine, so that short calls do not wait for
// slow ones.
func (c *conn) readCalls() {
	tasks := &c.srv.tasks
	defer tasks.Done()
	nextReader := callTimer{onSlow: c.readCalls}
	for {
		k, err := c.readNextCall()
		switch {
		case err != nil:
			c.cleanUp(err)
			return
		case k == nil:
		case c.parallelCallsLeft > 0:
			c.parallelCallsLeft--
			tasks.Go(k.run)
		default:
			tasks.Add(1)
			nextReader.start(k.arrived)
			k.run()
			inTime := nextReader.stop()
			if !inTime { // another goroutine has taken over reading
				return
			}
			tasks.Done()
		}
	}
}

// readNextCall reads and handles one frame. It returns the call to run, or nil if the frame yields none. After an
// error, the caller must close the connection.
func (c *conn) readNextCall() (*call, error) {
	if !c.waitBelowCallLimit() {
		if _, err := io.Copy(io.Discard, c.in); err != nil {
			return nil, err
		}
		return nil, errPeerClosed
	}
	size, err := c.awaitFrame(c.in, c.srv.cfg.MaxFrame)
	if err != nil {
		return nil, err
	}
	return c.readCall(size)
}

// readCall reads and handles a frame whose first byte has arrived. It is a separate function so that its variables are
// not on the stack of an idle connection, which then fits into Go's smallest stack of 2 KiB.
func (c *conn) readCall(size int) (*call, error) {
	first := c.lastRead.Load() // when the frame's first byte arrived
	if c.unwrapper != nil {
		first = c.unwrapper.packetStart
	}
	f, err := c.readFrame(c.in, size, 1)
	if err != nil {
		return nil, err
	}
	if c.handshakeDone && c.in.Size() < readBufferSize && c.in.Buffered() == 0 {
		c.in = bufio.NewReaderSize(connReader{c}, readBufferSize)
	}
	return c.handleFrame(f, time.Duration(c.lastRead.Load()-first)), nil
}

// waitBelowCallLimit waits until fewer than MaxCallsPerConn calls are in progress or the connection is closed. It
// returns false if the final response has been sent, in which case further input must be discarded.
func (c *conn) waitBelowCallLimit() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.calls >= c.srv.cfg.MaxCallsPerConn && c.closeErr == nil {
		c.changed.Wait()
	}
	return !c.finalResponseSent
}

// admitCall registers a new call. It returns false if the connection or the server is closing; the client then gets no
// response to the call.
func (c *conn) admitCall() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closing || c.srv.acceptCtx.Err() != nil {
		return false
	}
	c.calls++
	if c.calls > 1 || c.in.Buffered() > 0 {
		c.parallelCallsLeft = parallelCallsAfterPipelining
	}
	return true
}

// finishCall unregisters an admitted call. If that was the last call on a closing connection, it closes the connection.
func (c *conn) finishCall() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.calls--
	c.changed.Broadcast()
	if c.closing && c.calls == 0 {
		c.closeGracefully(c.srv.cfg.LingerTimeout)
	}
}

// drain stops admitting calls and arranges for the connection to close once all outstanding responses are sent.
func (c *conn) drain() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closing = true
	if c.calls == 0 {
		c.closeGracefully(min(c.srv.cfg.LingerTimeout, idleLinger))
	}
}

// idleLinger caps LingerTimeout for connections that are idle at shutdown. Waiting longer is pointless, because a Java
// client without pending calls does not read and so never notices the half-close.
const idleLinger = 100 * time.Millisecond

// closeGracefully half-closes the connection after the final response. The reading goroutine then discards input until
// the client disconnects or linger elapses. Closing fully while input is unread would reset the connection, and the
// client could lose the response. The caller must hold c.mu.
func (c *conn) closeGracefully(linger time.Duration) {
	if c.finalResponseSent || c.closeErr != nil {
		return
	}
	c.closing = true
	c.finalResponseSent = true
	c.changed.Broadcast()
	time.AfterFunc(linger, func() { c.abort(errFinished) })
	w, ok := c.nc.(interface{ CloseWrite() error })
	if !ok {
		c.abortLocked(errFinished)
		return
	}
	if err := w.CloseWrite(); err != nil {
		c.abortLocked(errFinished)
	}
}

// abort closes the connection immediately, which makes its reading goroutine exit. Running calls complete, but queued
// calls are dropped.
func (c *conn) abort(cause error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.abortLocked(cause)
}

func (c *conn) abortLocked(cause error) {
	if c.closeErr != nil {
		return
	}
	c.closing = true
	c.closeErr = cause
	c.cancel()
	_ = c.nc.Close()
	c.changed.Broadcast()
}

// cleanUp closes the connection and releases its resources. The reading goroutine calls it just before exiting.
func (c *conn) cleanUp(err error) {
	c.mu.Lock()
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		err = errStalled
	case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		err = errPeerClosed
	}
	c.abortLocked(err)
	cause := c.closeErr
	c.mu.Unlock()
	c.sasl.dispose()
	if c.unwrapper != nil {
		c.unwrapper.release()
	}
	c.srv.scheduler.disconnect(c)
	if errors.Is(cause, errStalled) || errors.Is(cause, errResponsesNotRead) {
		c.srv.logClient(c.remote, slog.LevelWarn, "connection closed", "cause", cause)
	} else {
		c.srv.cfg.Logger.Debug("connection closed", "remote", c.remote, "cause", cause)
	}
	c.srv.cfg.Observer.ConnClosed(c.remote, cause)
	c.srv.removeConn(c)
}
