package peers

import (
	"context"
	"errors"
	"net/netip"
	"slices"

	"gojn/hadooprpc"
	"gojn/internal/base/javaerr"
)

// route is what a connection is kept for. A node authorizes a connection for one protocol.
type route struct {
	peer     Peer
	protocol string
}

// connection carries the questions for all journals. It is closed when it is no longer kept and the last of them has ended.
type connection struct {
	*hadooprpc.Client
	at    netip.Addr
	users int // mu of Peers guards it
}

// ask makes a call over the connection that is kept, if the peer's name still has its address. Otherwise, and if that connection turns
// out to be lost, it makes a new one: a question changes nothing, and may be repeated.
func (p *Peers) ask(ctx context.Context, r route, call func(*hadooprpc.Client) error) (netip.Addr, error) {
	addrs, err := p.resolve(ctx, r.peer.Host)
	if c := p.use(r); c != nil && !slices.Contains(addrs, c.at) {
		p.release(r, c, false)
	} else if c != nil {
		err := call(c.Client)
		if p.release(r, c, answered(err)); answered(err) || ctx.Err() != nil {
			return c.at, err
		}
	}
	if err != nil {
		return netip.Addr{}, err
	}
	client, at, err := p.connect(ctx, r, addrs)
	if err != nil {
		return at, err
	}
	c := &connection{Client: client, at: at, users: 1}
	p.mu.Lock()
	if p.cfg.KeepConnections && p.kept[r] == nil && p.ctx.Err() == nil {
		p.kept[r] = c
	}
	p.mu.Unlock()
	err = call(client)
	p.release(r, c, answered(err))
	return at, err
}

// answered reports whether a call has shown that its connection leads to another node, and is of further use. After a silence it is
// not: a machine that has vanished closes nothing.
func answered(err error) bool {
	remote, ok := errors.AsType[*hadooprpc.RemoteError](err)
	return err == nil || ok && !remote.Fatal && remote.Class != string(javaerr.SameNode)
}

// use returns the connection that is kept, which must be released; nil if there is none.
func (p *Peers) use(r route) *connection {
	p.mu.Lock()
	defer p.mu.Unlock()
	c := p.kept[r]
	if c != nil {
		c.users++
	}
	return c
}

func (p *Peers) release(r route, c *connection, keep bool) {
	p.mu.Lock()
	if !keep && p.kept[r] == c {
		delete(p.kept, r)
	}
	c.users--
	last := c.users == 0 && p.kept[r] != c
	p.mu.Unlock()
	if last {
		_ = c.Close()
	}
}

// Close ends all questions, which then fail with ErrClosed, and the connections. It may be called more than once.
func (p *Peers) Close() error {
	p.cancel()
	p.mu.Lock()
	kept := p.kept
	p.kept = map[route]*connection{}
	p.mu.Unlock()
	for _, c := range kept {
		_ = c.Close()
	}
	return nil
}
