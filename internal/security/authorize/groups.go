package authorize

import (
	"context"
	"errors"
	"maps"
	"math"
	"sync"
	"time"

	"gojn/internal/config/hadoopconf"
)

const (
	// lookups is how many run at the same time: each is a process or a connection, and clients may send any name.
	lookups = 8
	// maxUsers is how many users without groups are remembered.
	maxUsers = 10000
	// staleFactor: groups that cannot be looked up again hold for this many times the cache time (Java Groups, expireAfterWrite).
	staleFactor = 10
	// maxName is the length of the longest user name in bytes (LOGIN_NAME_MAX of Linux, and the limit of Active Directory).
	maxName = 256
)

var (
	errBusy     = errors.New("too many users are being looked up")
	errLongName = errors.New("the user's name is too long")
)

// Lookup returns a user's groups, none for an unknown user. With an error it returns the groups that it has found, and the user may
// have more. It may block until ctx ends.
type Lookup func(ctx context.Context, user string) ([]string, error)

// Groups looks up users' groups and remembers them (Java Groups). Its methods may be called from any goroutine.
type Groups struct {
	conf   hadoopconf.GroupMapping
	look   Lookup
	now    func() time.Time
	failed func(user string, err error)
	slots  chan struct{}

	mu    sync.Mutex
	users map[string]*membership
}

// membership is what is known about a user, guarded by Groups.mu.
type membership struct {
	groups []string
	at     time.Time // when groups were found; zero: there are none, or not all were found
	none   time.Time // until then such a user is not looked up again
	asking *answer   // the look-up that is running; nil: none

	failure error // why not all groups were found; nil: there are none
}

type answer struct {
	done   chan struct{} // closed when the other fields are set
	groups []string
	err    error
}

// NewGroups returns an empty Groups. failed is called for each look-up that fails, unless its ctx has ended.
func NewGroups(
	conf hadoopconf.GroupMapping, look Lookup, now func() time.Time, failed func(user string, err error),
) *Groups {
	conf.CacheTime = min(conf.CacheTime, math.MaxInt64/staleFactor)
	return &Groups{conf: conf, look: look, now: now, failed: failed, slots: make(chan struct{}, lookups),
		users: map[string]*membership{}}
}

// Of returns a user's groups, as a Lookup does. Concurrent calls for one user share one look-up; meanwhile earlier groups are
// returned.
func (g *Groups) Of(ctx context.Context, user string) ([]string, error) {
	if groups, ok := g.conf.Static[user]; ok {
		return groups, nil
	}
	if len(user) > maxName {
		return nil, errLongName
	}
	g.mu.Lock()
	now := g.now()
	m := g.users[user]
	if m == nil {
		if len(g.users) >= maxUsers { // clients can invent names
			maps.DeleteFunc(g.users, func(_ string, m *membership) bool { return m.asking == nil && !g.usable(m, now) })
		}
		m = &membership{}
		g.users[user] = m
	}
	usable := g.usable(m, now)
	switch {
	case now.Before(m.none):
		defer g.mu.Unlock()
		return m.groups, m.failure
	case usable && (now.Sub(m.at) < g.conf.CacheTime || m.asking != nil):
		defer g.mu.Unlock()
		return m.groups, nil
	case m.asking != nil:
		asking := m.asking
		g.mu.Unlock()
		select {
		case <-asking.done:
			return asking.groups, asking.err
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
	asking := &answer{done: make(chan struct{})}
	m.asking = asking
	g.mu.Unlock()
	groups, err := g.ask(ctx, user)
	if err != nil && ctx.Err() == nil {
		g.failed(user, err)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	switch now = g.now(); {
	case err == nil && len(groups) > 0:
		m.groups, m.at = groups, now
	case usable && len(groups) == 0:
		// The next call looks again. An unknown user is treated in the same way: id reports that for all users of a directory that
		// is down.
		groups, err = m.groups, nil
	default:
		m.groups, m.at = groups, time.Time{}
		if ctx.Err() == nil && !errors.Is(err, errBusy) {
			m.none, m.failure = now.Add(g.conf.NegativeCacheTime), err
		}
	}
	asking.groups, asking.err = groups, err
	m.asking = nil
	close(asking.done)
	return groups, err
}

// usable reports whether a user's groups may still be used. g.mu is held.
func (g *Groups) usable(m *membership, now time.Time) bool {
	return !m.at.IsZero() && now.Sub(m.at) < staleFactor*g.conf.CacheTime
}

// ask looks up a user. The time that it waits for other look-ups does not count.
func (g *Groups) ask(ctx context.Context, user string) ([]string, error) {
	wait := time.NewTimer(g.conf.Timeout)
	defer wait.Stop()
	select {
	case g.slots <- struct{}{}:
	case <-wait.C:
		return nil, errBusy
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	defer func() { <-g.slots }()
	ctx, cancel := context.WithTimeout(ctx, g.conf.Timeout)
	defer cancel()
	return g.look(ctx, user)
}
