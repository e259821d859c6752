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
	errFinished   = errors.New("closed after the last answer")
	errPeerClosed = errors.New("closed by the peer")
	errStalled    = errors.New("cut: sent part of a frame and stalled")
	errUnread     = errors.New("cut: does not read its answers")
)

// conn is one connection. One goroutine at a time reads its frames; see readCalls.
type conn struct {
	srv    *Server
	nc     net.Conn
	remote net.Addr
	ctx    context.Context // ends when the connection is cut
	cancel context.CancelFunc

	// Used by the reading goroutine only.
	in        *bufio.Reader
	unwrapper *unwrapper // what in reads from; nil without a security layer
	inFrame   bool       // a frame has begun: the client must go on sending
	limited   bool       // the read deadline is that of this frame
	gained    int        // bytes that have come since
	parallel  int        // that many calls more get a goroutine each
	last      target
	sasl      saslState
	greeted   bool // the connection context has been read

	identity Identity     // fixed before the first call
	lastRead atomic.Int64 // by Server.clock
	writes   atomic.Int64 // the number of keys of which it is the writer

	mu        sync.Mutex
	changed   sync.Cond // calls has fallen, an answer is written, or the connection is closed
	calls     int       // read and not answered yet
	closing   bool      // no further call is taken; the connection finishes when calls is 0
	finished  bool      // the last answer is written; what still comes is thrown away
	cause     error     // why the connection is closed, nil while it is open
	writeFrom int64     // since when an answer is being written, by Server.clock; 0: none is
	layer     Layer     // that answers go through, nil: none
}

const (
	// readFirst is the read buffer until the first call: clients may open thousands of connections and send nothing.
	readFirst = 16
	// readAhead is the buffer after that: most calls fit in and take one system call.
	readAhead = 4 << 10
	// firstPart is how much of a frame must arrive before its whole buffer is allocated.
	firstPart = 1 << 20
	// longCall is how long a call may take before the next frames of its connection are read.
	longCall = 10 * time.Millisecond
	// parallelCalls is how many calls get a goroutine each once a client has sent one without waiting for the answer to another.
	parallelCalls = 100
)

func newConn(s *Server, nc net.Conn) *conn {
	c := &conn{srv: s, nc: nc, remote: nc.RemoteAddr()}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.in = bufio.NewReaderSize(counted{c}, readFirst)
	c.changed.L = &c.mu
	c.lastRead.Store(s.clock())
	return c
}

// serve reads what comes before the first call. A new goroutine reads the calls: its stack has not grown, which halves what
// thousands of idle connections cost.
func (c *conn) serve() {
	err := c.readPreamble()
	for err == nil && !c.greeted {
		_, err = c.next()
	}
	if err != nil {
		c.end(err)
		return
	}
	c.srv.tasks.Add(1)
	go c.readCalls()
}

// readCalls reads calls and runs them itself: starting a goroutine for each would cost as much as a short call does. If a call
// takes longer than longCall, another goroutine reads on, and this one ends with the call. Calls of a client that does not wait for
// answers get a goroutine each, so that short ones do not wait for others.
func (c *conn) readCalls() {
	tasks := &c.srv.tasks
	defer tasks.Done()
	nextReader := callTimer{late: c.readCalls}
	for {
		k, err := c.next()
		switch {
		case err != nil:
			c.end(err)
			return
		case k == nil:
		case c.parallel > 0:
			c.parallel--
			tasks.Go(k.run)
		default:
			tasks.Add(1)
			nextReader.start(k.arrived)
			k.run()
			if !nextReader.stop() { // it reads
				return
			}
			tasks.Done()
		}
	}
}

// next waits for a frame, reads and handles it. It returns the call in it, nil if there is none. Its error is the end of the
// connection.
func (c *conn) next() (*call, error) {
	if !c.awaitRoom() {
		if _, err := io.Copy(io.Discard, c.in); err != nil {
			return nil, err
		}
		return nil, errPeerClosed
	}
	size, err := c.awaitFrame(c.in, c.srv.cfg.MaxFrame)
	if err != nil {
		return nil, err
	}
	first := c.lastRead.Load() // when the first byte came
	if c.unwrapper != nil {
		first = c.unwrapper.first
	}
	f, err := c.readFrame(c.in, size, 1)
	if err != nil {
		return nil, err
	}
	if c.greeted && c.in.Size() < readAhead && c.in.Buffered() == 0 {
		c.in = bufio.NewReaderSize(counted{c}, readAhead)
	}
	return c.handle(f, time.Duration(c.lastRead.Load()-first)), nil
}

// awaitRoom waits until the connection has fewer calls under way than MaxCallsPerConn. It reports false after the last answer, when
// what comes is to be thrown away.
func (c *conn) awaitRoom() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.calls >= c.srv.cfg.MaxCallsPerConn && c.cause == nil {
		c.changed.Wait()
	}
	return !c.finished
}

// admit counts a call. It reports false if no further call is taken; the client then sees the connection close without an answer.
func (c *conn) admit() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closing || c.srv.admission.Err() != nil {
		return false
	}
	c.calls++
	if c.calls > 1 || c.in.Buffered() > 0 {
		c.parallel = parallelCalls
	}
	return true
}

// done ends a call that was admitted.
func (c *conn) done() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.calls--
	c.changed.Broadcast()
	if c.closing && c.calls == 0 {
		c.finish(c.srv.cfg.LingerTimeout)
	}
}

// drain lets the connection finish after the answers that it owes.
func (c *conn) drain() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closing = true
	if c.calls == 0 {
		c.finish(min(c.srv.cfg.LingerTimeout, idleLinger))
	}
}

// idleLinger is LingerTimeout for a connection without calls at a stop. A Java client that waits for no answer reads nothing, and
// does not see that our side is shut.
const idleLinger = 100 * time.Millisecond

// finish shuts our side after the last answer. The client must see that answer, and closing with unread input would reset the
// connection: the reader throws away what comes until the client closes or linger is over. c.mu is held.
func (c *conn) finish(linger time.Duration) {
	if c.finished || c.cause != nil {
		return
	}
	c.closing, c.finished = true, true
	c.changed.Broadcast()
	time.AfterFunc(linger, func() { c.cut(errFinished) })
	if w, ok := c.nc.(interface{ CloseWrite() error }); !ok || w.CloseWrite() != nil {
		c.cutLocked(errFinished)
	}
}

// cut closes the connection at once; its reader then ends. Calls that run complete, the others do not begin.
func (c *conn) cut(cause error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cutLocked(cause)
}

func (c *conn) cutLocked(cause error) {
	if c.cause != nil {
		return
	}
	c.closing, c.cause = true, cause
	c.cancel()
	_ = c.nc.Close()
	c.changed.Broadcast()
}

// end closes the connection and gives back what it holds. The reader calls it last.
func (c *conn) end(err error) {
	c.mu.Lock()
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		err = errStalled
	case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		err = errPeerClosed
	}
	c.cutLocked(err)
	cause := c.cause
	c.mu.Unlock()
	c.sasl.dispose()
	if c.unwrapper != nil {
		c.unwrapper.release()
	}
	c.srv.queues.disconnect(c)
	if errors.Is(cause, errStalled) || errors.Is(cause, errUnread) {
		c.srv.logClient(c.remote, slog.LevelWarn, "connection closed", "cause", cause)
	} else {
		c.srv.cfg.Logger.Debug("connection closed", "remote", c.remote, "cause", cause)
	}
	c.srv.cfg.Observer.ConnClosed(c.remote, cause)
	c.srv.forget(c)
}
