package backup

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/colinmarc/hdfs/v2"
)

const (
	// The limits of each read and write of a connection. A DataNode gives up on the next of a pipeline after 65 s.
	nameNodeTimeout = time.Minute
	dataNodeTimeout = 75 * time.Second
	// connectTimeout limits the search for the active NameNode, of which each has headStart before the next is asked too.
	connectTimeout = 20 * time.Second
	headStart      = 300 * time.Millisecond
)

// session is a client of the library with its connections. After a failure it is not used again: the library goes on with a
// connection that has timed out or ended.
type session struct {
	*hdfs.Client
	end   context.CancelFunc // closes all connections, which the library does not
	owner *hdfs.FileStatus   // of the target, or of the directory in which it will be
}

// catch turns a panic into an error: the library trusts the lengths and optional fields of an answer.
func catch(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("the HDFS client has failed: %v", p)
	}
}

// connect returns the first session that gets an answer, of one that begins with each NameNode. The library leaves a standby, but
// waits for one that is frozen.
func connect(ctx context.Context, o hdfs.ClientOptions, root string) (*session, error) {
	type result struct {
		*session
		err error
	}
	search, stop := context.WithTimeoutCause(ctx, connectTimeout, fmt.Errorf("no active NameNode of %v answers", o.Addresses))
	defer stop()
	results := make(chan result)
	for i := range o.Addresses {
		own := o
		own.Addresses = slices.Concat(o.Addresses[i:], o.Addresses[:i])
		go func() {
			select {
			case <-time.After(time.Duration(i) * headStart):
			case <-search.Done():
				return
			}
			life, end := context.WithCancel(ctx)
			keep := context.AfterFunc(search, end)
			s := &session{end: end}
			err := s.open(life, own, root)
			keep()
			select {
			case results <- result{s, err}:
				if err == nil {
					return
				}
			case <-search.Done():
			}
			s.close()
		}()
	}
	var err error
	for range o.Addresses {
		select {
		case r := <-results:
			if err = r.err; !transient(err) {
				return r.session, err
			}
		case <-search.Done():
			return nil, context.Cause(search)
		}
	}
	return nil, err
}

func (s *session) open(life context.Context, o hdfs.ClientOptions, root string) (err error) {
	defer catch(&err)
	var left sync.Map // the library would go round for ever between NameNodes that take seconds to fail
	o.NamenodeDialFunc = func(_ context.Context, _, address string) (net.Conn, error) {
		if cause, again := left.LoadOrStore(address, fmt.Errorf("%s is not the active NameNode", address)); again {
			return nil, cause.(error)
		}
		conn, err := dial(life, address, nameNodeTimeout)
		if err != nil {
			left.Store(address, err)
			return nil, err
		}
		return excludingConn{conn}, nil
	}
	o.DatanodeDialFunc = func(_ context.Context, _, address string) (net.Conn, error) {
		return dial(life, address, dataNodeTimeout)
	}
	if s.Client, err = hdfs.NewClient(o); err != nil {
		return err
	}
	if s.owner, err = s.ownerOf(root); err == nil {
		_, err = s.ServerDefaults() // the library keeps them, without a lock
	}
	return err
}

func (s *session) close() {
	if s.end(); s.Client != nil {
		_ = s.Close()
	}
}

func dial(life context.Context, address string, timeout time.Duration) (net.Conn, error) {
	conn, err := (&net.Dialer{Timeout: 10 * time.Second}).DialContext(life, "tcp", address)
	if err != nil {
		return nil, err
	}
	return &boundedConn{conn, bufio.NewReaderSize(conn, 64<<10), timeout, context.AfterFunc(life, func() { _ = conn.Close() })}, nil
}

// boundedConn ends at its first failure, so that one wait is not followed by another.
type boundedConn struct {
	net.Conn
	in      *bufio.Reader
	timeout time.Duration
	release func() bool
}

func (c *boundedConn) Read(p []byte) (int, error) {
	if c.in.Buffered() == 0 {
		_ = c.SetReadDeadline(time.Now().Add(c.timeout)) // fails only if Read does
	}
	n, err := c.in.Read(p)
	if errors.Is(err, io.EOF) { // the library takes that for the block's end, and asks the same DataNode again for ever
		err = &net.OpError{Op: "read", Net: "tcp", Addr: c.RemoteAddr(), Err: errors.New("the connection has ended")}
	}
	return n, c.closeAfter(err)
}

func (c *boundedConn) Write(p []byte) (int, error) {
	_ = c.SetWriteDeadline(time.Now().Add(c.timeout))
	n, err := c.Conn.Write(p)
	return n, c.closeAfter(err)
}

func (c *boundedConn) closeAfter(err error) error {
	if err != nil {
		_ = c.Close()
	}
	return err
}

func (c *boundedConn) Close() error {
	c.release()
	return c.Conn.Close()
}
