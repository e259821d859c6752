package peers

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/internal/base/javaerr"
)

const (
	qJournal      = "org.apache.hadoop.hdfs.qjournal.protocol.QJournalProtocol"
	interQJournal = "org.apache.hadoop.hdfs.qjournal.protocol.InterQJournalProtocol"
)

// call makes an RPC call and returns the address at which it reached the peer. Its errors name the peer and wrap a
// *hadooprpc.RemoteError, ErrMyself, ErrClosed, the context's cause, or a connection error.
func (p *Peers) call(ctx context.Context, peer Peer, protocol, method string, req, resp proto.Message) (netip.Addr, error) {
	r := route{peer, protocol}
	if err := p.recentRefusal(r); err != nil {
		return netip.Addr{}, err
	}
	at, err := p.withConnection(ctx, r, func(c *hadooprpc.Client) error {
		proto.Reset(resp)
		return c.Call(ctx, method, req, resp)
	})
	var remote *hadooprpc.RemoteError
	switch cause := context.Cause(ctx); {
	case err == nil:
		return at, nil
	case errors.As(err, &remote) && remote.Class == string(javaerr.SameNode):
		p.addOwnAddress(peer, at)
		err = ErrMyself
	case remote != nil:
		err = withoutStack(remote)
	case p.ctx.Err() != nil:
		err = ErrClosed
	case cause != nil && !errors.Is(err, cause):
		err = fmt.Errorf("%w (%w)", cause, err)
	}
	err = fmt.Errorf("JournalNode %s: %s: %w", peer, method, err)
	p.noteFailure(peer, err)
	return at, err
}

func (p *Peers) connect(ctx context.Context, r route, addrs []netip.Addr) (*hadooprpc.Client, netip.Addr, error) {
	nc, at, err := p.dial(ctx, r.peer, addrs)
	if err != nil {
		return nil, at, err
	}
	conf := hadooprpc.ClientConfig{
		Protocol: r.protocol, User: p.cfg.User, ClientID: p.cfg.Process, MaxResponse: p.cfg.MaxResponseSize,
	}
	if p.cfg.Secure != nil {
		conf.Context = interQJournal
		secured, err := p.cfg.Secure(ctx, nc, r.peer.Host)
		if err != nil {
			_ = nc.Close()
			return nil, at, err
		}
		nc = secured
	}
	c, err := hadooprpc.NewClient(nc, conf)
	if err != nil {
		_ = nc.Close()
	}
	return c, at, err
}

// dial tries the peer's addresses in order, giving each an equal share of the remaining time.
func (p *Peers) dial(ctx context.Context, peer Peer, addrs []netip.Addr) (net.Conn, netip.Addr, error) {
	deadline, _ := ctx.Deadline() // every query has a deadline
	var errs []error
	for i, addr := range addrs {
		share := time.Until(deadline) / time.Duration(len(addrs)-i)
		dialing, cancel := context.WithTimeout(ctx, share)
		nc, err := p.cfg.Dial(dialing, "tcp", net.JoinHostPort(addr.String(), strconv.Itoa(peer.Port)))
		cancel()
		if err == nil {
			return nc, addr, nil
		}
		errs = append(errs, err)
	}
	return nil, netip.Addr{}, errors.Join(errs...)
}

// withoutStack returns a copy of e without the Java stack trace, and with its class and message truncated to 500 bytes.
func withoutStack(e *hadooprpc.RemoteError) error {
	const maxLen = 500
	clip := func(s string) string {
		s, _, _ = strings.Cut(s, "\n")
		if len(s) > maxLen {
			s = strings.ToValidUTF8(s[:maxLen], "") + "..."
		}
		return strings.TrimSpace(s)
	}
	clipped := &hadooprpc.RemoteError{Class: clip(e.Class), Message: clip(e.Message), Code: e.Code, Fatal: e.Fatal}
	if !e.Fatal && !strings.Contains(e.Message, "\n") {
		return gojnError{clipped}
	}
	return clipped
}

// A gojnError marks a remote exception that arrived without a stack trace.
type gojnError struct{ error }

func (e gojnError) Unwrap() error { return e.error }

// ThrownByGojn reports whether err wraps a remote exception from a gojn node. Such an exception has no stack trace,
// whereas the methods of the Java JournalNode always send one.
func ThrownByGojn(err error) bool { return errors.As(err, new(gojnError)) }

// withTimeout returns a child of ctx that is also canceled when limit elapses or p is closed.
func (p *Peers) withTimeout(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancelCause := context.WithCancelCause(ctx)
	stop := context.AfterFunc(p.ctx, func() { cancelCause(ErrClosed) })
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("no answer within %v", limit))
	return ctx, func() {
		stop()
		cancel()
		cancelCause(nil)
	}
}
