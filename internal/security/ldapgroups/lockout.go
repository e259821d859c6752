package ldapgroups

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"gojn/internal/config/hadoopconf"
)

// A directory locks an account after a few failed binds, and the NameNodes usually share the node's account. The Java
// JournalNode makes no bind while its connection works, so an outdated password does no harm there. This file keeps
// gojn from repeating a refused bind in that situation.

// bindTurnWait limits how long a lookup waits for the result of another lookup's bind, so that the timeouts of a hung
// server do not add up.
const bindTurnWait = time.Second

// A bindGuard records which binds the servers have refused. It belongs to a Directory, so a reload resets it.
type bindGuard struct {
	mu      sync.Mutex
	records map[bindTarget]*bindRecord
}

type bindTarget struct {
	server hadoopconf.LDAPServer
	user   hadoopconf.LDAPUser
}

type bindRecord struct {
	turn    chan struct{} // a semaphore, so that concurrent lookups do not each fail a bind
	refusal atomic.Pointer[earlierRefusal]
}

// An earlierRefusal wraps the error of a refused bind that was not repeated.
type earlierRefusal struct{ error }

func (e earlierRefusal) Unwrap() error { return e.error }

func (g *bindGuard) recordOf(target bindTarget) *bindRecord {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.records == nil {
		g.records = map[bindTarget]*bindRecord{}
	}
	if g.records[target] == nil {
		g.records[target] = &bindRecord{turn: make(chan struct{}, 1)}
	}
	return g.records[target]
}

// connectUnlessRefused is like connect, but returns an earlierRefusal if the server has refused this user's last bind
// and the session still has a connection to fall back on.
func (d *Directory) connectUnlessRefused(ctx context.Context, server hadoopconf.LDAPServer, user hadoopconf.LDAPUser) (*connection, error) {
	record := d.binds.recordOf(bindTarget{server, user})
	if d.session.hasOpenFallback() {
		select {
		case record.turn <- struct{}{}:
			defer func() { <-record.turn }()
		case <-time.After(bindTurnWait):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		if refusal := record.refusal.Load(); refusal != nil {
			return nil, *refusal
		}
	}
	c, err := d.connect(ctx, server, user)
	switch {
	case err == nil:
		record.refusal.Store(nil)
	case isRefusedBind(err):
		record.refusal.Store(&earlierRefusal{err})
	}
	return c, err
}
