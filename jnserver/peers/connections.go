package peers

import (
	"context"
	"errors"
	"net/netip"
	"slices"

	"gojn/hadooprpc"
	"gojn/internal/base/javaerr"
)

// A route is the key under which a connection is cached. It includes the protocol, because a connection declares one
// protocol when it is opened, and the peer authorizes the connection by that protocol's ACL.
type route struct {
	peer     Peer
	protocol string
}

// A connection is shared by the queries for all journals. It is closed once it is neither cached nor in use.
type connection struct {
	*hadooprpc.Client
	addr  netip.Addr
	users int // guarded by Peers.mu
}

// withConnection runs call on the cached connection for r, provided that the peer's name still resolves to that
// connection's address. Otherwise, or if the connection turns out to be broken, it runs call on a new connection.
// Retrying is safe because queries are idempotent.
func (p *Peers) withConnection(ctx context.Context, r route, call func(*hadooprpc.Client) error) (netip.Addr, error) {
	addrs, err := p.resolve(ctx, r.peer.Host)
	c := p.acquire(r)
	if c != nil && !slices.Contains(addrs, c.addr) {
		p.release(r, c, false)
	} else if c != nil {
		err := call(c.Client)
		reusable := connectionReusable(err)
		p.release(r, c, reusable)
		if reusable || ctx.Err() != nil {
			return c.addr, err
		}
	}
	if err != nil {
		return netip.Addr{}, err
	}
	client, at, err := p.connect(ctx, r, addrs)
	if err != nil {
		return at, err
	}
	c = &connection{Client: client, addr: at, users: 1}
	p.mu.Lock()
	if p.cfg.KeepConnections && p.conns[r] == nil && p.ctx.Err() == nil {
		p.conns[r] = c
	}
	p.mu.Unlock()
	err = call(client)
	p.release(r, c, connectionReusable(err))
	return at, err
}

// connectionReusable reports whether a call that returned err reached another node and left its connection usable. A
// connection is not reused after a timeout, because a machine that has vanished does not close its connections.
func connectionReusable(err error) bool {
	if err == nil {
		return true
	}
	remote, ok := errors.AsType[*hadooprpc.RemoteError](err)
	return ok && !remote.Fatal && remote.Class != string(javaerr.SameNode)
}

// acquire returns the cached connection for r, or nil if there is none. The caller must release the connection.
func (p *Peers) acquire(r route) *connection {
	p.mu.Lock()
	defer p.mu.Unlock()
	c := p.conns[r]
	if c != nil {
		c.users++
	}
	return c
}

func (p *Peers) release(r route, c *connection, keep bool) {
	p.mu.Lock()
	if !keep && p.conns[r] == c {
		delete(p.conns, r)
	}
	c.users--
	last := c.users == 0 && p.conns[r] != c
	p.mu.Unlock()
	if last {
		_ = c.Close()
	}
}

// Close cancels all queries, which then fail with ErrClosed, and closes the connections. It may be called more than
// once.
func (p *Peers) Close() error {
	p.cancel()
	p.mu.Lock()
	kept := p.conns
	p.conns = map[route]*connection{}
	p.mu.Unlock()
	for _, c := range kept {
		_ = c.Close()
	}
	return nil
}
