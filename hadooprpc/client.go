package hadooprpc

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc/rpcpb"
)

// ClientConfig configures a Client. A zero field selects the default.
type ClientConfig struct {
	// Protocol is the name of the protocol to call.
	Protocol string
	// Version is the protocol version. The default is 1.
	Version uint64
	// Context is the protocol named in the connection context, which the server uses to authorize the connection. The
	// default is Protocol.
	Context string
	// User is the effective user, or "" for an anonymous connection. The client uses SIMPLE authentication unless the
	// connection was returned by Authenticate, in which case User should be the authenticated name.
	User string
	// ClientID is sent with every call and echoed in the response. By default, each connection uses its own 16 random
	// bytes.
	ClientID []byte
	// RealUser is the proxy user that acts on behalf of User, if any.
	RealUser string
	// PingInterval is how long the client waits for a response to its pending calls before it starts sending pings
	// (ipc.ping.interval). The default is one minute. A negative value disables pings.
	PingInterval time.Duration
	// MaxResponse is the maximum response size in bytes (ipc.maximum.response.length). The default is 128 MiB. A
	// negative value means no limit.
	MaxResponse int
	// Dialer opens the connection. The default is a net.Dialer, which enables TCP_NODELAY and keep-alives.
	Dialer func(ctx context.Context, network, address string) (net.Conn, error)
}

func (c ClientConfig) ensureDefaults() ClientConfig {
	if c.Version == 0 {
		c.Version = 1
	}
	if c.Context == "" {
		c.Context = c.Protocol
	}
	setDefault(&c.PingInterval, time.Minute)
	setDefault(&c.MaxResponse, 128<<20)
	if c.Dialer == nil {
		c.Dialer = (&net.Dialer{}).DialContext
	}
	return c
}

// A Client makes calls over a single connection, like Java's ipc.Client.Connection and its protobuf invoker. It is safe
// for concurrent use. A Client does not reconnect: once the connection is lost, every call fails and the caller must
// dial again.
type Client struct {
	cfg   ClientConfig
	nc    net.Conn
	id    []byte
	tasks sync.WaitGroup // tracks the readLoop and pingLoop goroutines
	quit  chan struct{}  // closed when the connection is lost

	writeLock     chan struct{} // receive to lock, send to unlock; guards writes to nc and handshakeSent
	handshakeSent bool          // whether the preamble and connection context have been sent

	mu           sync.Mutex
	pending      map[int32]*pendingCall
	nextCallID   int32
	err          error     // why the connection was closed; nil while it is usable
	waitingSince time.Time // when the last response arrived or pending became non-empty, whichever is later
}

// A pendingCall is a call that is waiting for its response.
type pendingCall struct {
	resp proto.Message
	done chan error // buffered; receives the call's outcome
}

// Dial connects to addr, which has the form "host:port". Nothing is sent until the first call.
func Dial(ctx context.Context, addr string, cfg ClientConfig) (*Client, error) {
	cfg = cfg.ensureDefaults()
	nc, err := cfg.Dialer(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	c, err := NewClient(nc, cfg)
	if err != nil {
		_ = nc.Close()
		return nil, err
	}
	return c, nil
}

// NewClient returns a Client that uses the existing connection nc and takes ownership of it.
func NewClient(nc net.Conn, cfg ClientConfig) (*Client, error) {
	id := cfg.ClientID
	if len(id) == 0 {
		id = make([]byte, 16)
		if _, err := rand.Read(id); err != nil {
			return nil, err
		}
	}
	c := &Client{
		cfg: cfg.ensureDefaults(), nc: nc, id: id, pending: map[int32]*pendingCall{},
		quit: make(chan struct{}), writeLock: make(chan struct{}, 1),
	}
	if secure, ok := nc.(*saslConn); ok {
		secure.limitPackets(c.cfg.MaxResponse)
	}
	c.writeLock <- struct{}{}
	c.tasks.Go(c.readLoop)
	if c.cfg.PingInterval > 0 {
		c.tasks.Go(c.pingLoop)
	}
	return c, nil
}

// Call invokes method with req and stores the result in resp. An error sent by the server is returned as a
// *RemoteError. If ctx is done first, Call returns the context's error, though the server may still run the call. Other
// errors are encoding, decoding or connection failures. If ctx is canceled while the request is being written, the
// connection is closed, because part of a frame may have been sent.
func (c *Client) Call(ctx context.Context, method string, req, resp proto.Message) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	call := &pendingCall{resp: resp, done: make(chan error, 1)}
	c.mu.Lock()
	if c.err != nil {
		c.mu.Unlock()
		return c.err
	}
	id := c.nextCallID
	c.nextCallID = (c.nextCallID + 1) & 0x7FFFFFFF
	if len(c.pending) == 0 {
		c.waitingSince = time.Now()
	}
	c.pending[id] = call
	c.mu.Unlock()

	b, err := c.encodeRequest(id, method, req)
	if err != nil {
		c.removePending(id)
		return err
	}
	if err := c.write(ctx, b); err != nil {
		if c.removePending(id) {
			return err
		}
		return <-call.done
	}
	select {
	case err := <-call.done:
		return err
	case <-ctx.Done():
		if c.removePending(id) {
			return context.Cause(ctx)
		}
		return <-call.done // readLoop may already be writing to resp, so wait for it
	}
}

func (c *Client) encodeRequest(id int32, method string, req proto.Message) ([]byte, error) {
	param, err := proto.Marshal(req)
	if err != nil {
		return nil, err
	}
	header, err := proto.Marshal(&rpcpb.RequestHeaderProto{
		MethodName: &method, DeclaringClassProtocolName: &c.cfg.Protocol, ClientProtocolVersion: &c.cfg.Version,
	})
	if err != nil {
		return nil, err
	}
	return appendRequest(nil, newRequestHeader(id, 0, c.id), header, param)
}

// encodeHandshake returns the preamble followed by the connection context. It omits the preamble if Authenticate has
// already sent it.
func (c *Client) encodeHandshake() ([]byte, error) {
	m := &rpcpb.IpcConnectionContextProto{Protocol: &c.cfg.Context}
	if c.cfg.User != "" {
		m.UserInfo = &rpcpb.UserInformationProto{EffectiveUser: &c.cfg.User}
		if c.cfg.RealUser != "" {
			m.UserInfo.RealUser = &c.cfg.RealUser
		}
	}
	b, err := proto.Marshal(m)
	if err != nil {
		return nil, err
	}
	var out []byte
	if _, done := c.nc.(*saslConn); !done {
		out = append([]byte(magic), ipcVersion, 0, byte(authNone))
	}
	return appendRequest(out, newRequestHeader(callIDContext, -1, c.id), b)
}

// write sends a frame. Like the Java client, it sends the handshake and the first frame in a single write. If the write
// fails or is canceled partway, the connection is closed.
func (c *Client) write(ctx context.Context, frame []byte) error {
	select {
	case <-c.writeLock:
	case <-c.quit:
		return c.Err()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	defer func() { c.writeLock <- struct{}{} }()
	if !c.handshakeSent {
		hello, err := c.encodeHandshake()
		if err != nil {
			return err
		}
		frame = append(hello, frame...)
		c.handshakeSent = true
	}
	stop := context.AfterFunc(ctx, func() { c.closeWithError(fmt.Errorf("canceled while writing a request: %w", context.Cause(ctx))) })
	defer stop()
	if _, err := c.nc.Write(frame); err != nil {
		c.closeWithError(err)
		return c.Err()
	}
	return nil
}

// removePending removes a call from c.pending and reports whether it was present.
func (c *Client) removePending(id int32) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, ok := c.pending[id]
	delete(c.pending, id)
	return ok
}

// closeWithError closes the connection and fails all pending calls with cause.
func (c *Client) closeWithError(cause error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		return
	}
	if !errors.Is(cause, ErrClientClosed) {
		cause = fmt.Errorf("connection to %s lost: %w", c.nc.RemoteAddr(), cause)
	}
	c.err = cause
	for id, call := range c.pending {
		delete(c.pending, id)
		call.done <- cause
	}
	close(c.quit)
	_ = c.nc.Close()
}

// Close closes the connection. Pending calls fail with ErrClientClosed. Close may be called more than once.
func (c *Client) Close() error {
	c.closeWithError(ErrClientClosed)
	c.tasks.Wait()
	return nil
}

// Done returns a channel that is closed when the connection is lost or closed. Err then returns the cause.
func (c *Client) Done() <-chan struct{} { return c.quit }

// Err returns the reason why the connection was closed, or nil if it is still usable.
func (c *Client) Err() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

func (c *Client) readLoop() {
	r := bufio.NewReader(c.nc)
	for {
		b, err := readResponse(r, c.cfg.MaxResponse)
		if err == nil {
			err = c.deliverResponse(b)
		}
		if err != nil {
			c.closeWithError(err)
			return
		}
	}
}

// pingLoop keeps the connection alive while calls are pending, as Java's PingInputStream does.
func (c *Client) pingLoop() {
	tick := time.NewTicker(c.cfg.PingInterval)
	defer tick.Stop()
	for {
		select {
		case <-c.quit:
			return
		case now := <-tick.C:
			c.mu.Lock()
			due := len(c.pending) > 0 && now.Sub(c.waitingSince) >= c.cfg.PingInterval
			c.mu.Unlock()
			if !due {
				continue
			}
			b, err := appendRequest(nil, newRequestHeader(callIDPing, -1, c.id))
			if err == nil {
				err = c.write(context.Background(), b)
			}
			if err != nil {
				c.closeWithError(err)
				return
			}
		}
	}
}

// deliverResponse delivers a response frame to its pending call. If it returns an error, the caller must close the
// connection.
func (c *Client) deliverResponse(frame []byte) error {
	h, result, err := splitResponse(frame)
	if err != nil {
		return err
	}
	if len(h.GetClientId()) > 0 && !bytes.Equal(h.GetClientId(), c.id) {
		return fmt.Errorf("%w: client ID does not match", errBadResponse)
	}
	id := int32(h.GetCallId())
	c.mu.Lock()
	c.waitingSince = time.Now()
	call := c.pending[id]
	delete(c.pending, id)
	known := id >= 0 && (id < c.nextCallID || call != nil)
	c.mu.Unlock()

	var callErr error
	if h.GetStatus() != rpcpb.RpcResponseHeaderProto_SUCCESS {
		callErr = remoteError(h)
	} else if !known {
		err = fmt.Errorf("%w: call %d was never made", errBadResponse, id)
	} else if call != nil {
		if callErr = unmarshal(result, call.resp); callErr != nil {
			callErr = fmt.Errorf("%w: result: %w", errBadResponse, callErr)
		}
	}
	if call != nil {
		call.done <- callErr
	}
	if h.GetStatus() == rpcpb.RpcResponseHeaderProto_FATAL {
		return callErr // a FATAL response also fails all other pending calls
	}
	return err
}

// Ping checks that the server at addr ("host:port") is responsive. It opens a new connection and calls
// getProtocolVersions, which every Hadoop RPC server handles without disk I/O. Any reaction counts as success,
// including an error response or the server closing the connection because too many are open. Ping returns an error if
// it cannot connect, or if ctx is done before the server reacts.
func Ping(ctx context.Context, addr string) error {
	nc, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err != nil {
		return fmt.Errorf("cannot connect: %w", err)
	}
	c, err := NewClient(nc, ClientConfig{Protocol: MetaProtocol, PingInterval: -1})
	if err != nil {
		_ = nc.Close()
		return err
	}
	defer func() { _ = c.Close() }()
	req := &rpcpb.GetProtocolVersionsRequestProto{Protocol: new(MetaProtocol)}
	_ = c.Call(ctx, "getProtocolVersions", req, &rpcpb.GetProtocolVersionsResponseProto{}) // an error also shows that the server is alive
	if ctx.Err() != nil {
		return fmt.Errorf("no response: %w", context.Cause(ctx))
	}
	return nil
}
