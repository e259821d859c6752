package kerberos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"gojn/internal/config/krb5conf"
)

const (
	// refusedPause is the least time between two logins that the KDC refuses with the same keys
	// (hadoop.kerberos.min.seconds.before.relogin), and silentPause that between two that none answers.
	refusedPause, silentPause = time.Minute, 5 * time.Second
	// replaceWithin is how long a caller waits for a new ticket while the old one is still valid. If that fails, nobody waits again
	// for replacePause.
	replaceWithin, replacePause = 3 * time.Second, 30 * time.Second
	// lastUse is how long before its end a ticket is no longer used.
	lastUse = 2 * time.Second
)

// Login gets tickets for a principal with its keytab (UserGroupInformation.loginUserFromKeytab). It logs in when the first ticket
// is needed, when that is old, and when the keytab has changed. While no KDC answers, its tickets are used until they end. Its
// methods may be called from any goroutine.
type Login struct {
	// Observe is called after each attempt to log in. renewal: there was a login before. It must be set before the first one.
	Observe func(took time.Duration, renewal bool, err error)

	principal name
	keytab    *Keytab
	cache     string // in place of a keytab, see LoginFromCache
	kdcs      *kdcs
	turn      chan struct{} // held while it logs in

	mu      sync.Mutex // never held while a KDC is asked
	last    attempt
	tickets map[string]heldTicket // by service, as callers name it
	failed  time.Time             // when a ticket could not be replaced
}

// attempt is the last login.
type attempt struct {
	tgt  *ticket // of the last one that has succeeded
	keys *keyring
	at   time.Time
	err  error
}

type heldTicket struct {
	*ticket
	stale bool
}

// NewLogin returns a Login. It does not contact the KDC yet.
func NewLogin(principal string, keytab *Keytab, conf *krb5conf.Config) *Login {
	l := newLogin(parseName(principal), conf)
	l.keytab = keytab
	return l
}

func newLogin(principal name, conf *krb5conf.Config) *Login {
	return &Login{principal: principal, kdcs: &kdcs{conf: conf}, turn: make(chan struct{}, 1), tickets: map[string]heldTicket{}}
}

// Principal returns the principal that logs in.
func (l *Login) Principal() string { return l.principal.String() }

func (l *Login) lastAttempt() attempt {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last
}

// TicketEnd returns when the ticket ends with which this principal gets others; the zero time before the first login. It does not
// wait for a login under way.
func (l *Login) TicketEnd() time.Time {
	if tgt := l.lastAttempt().tgt; tgt != nil {
		return tgt.end
	}
	return time.Time{}
}

// Problem returns why the last login has failed; nil if it has not, or if only no KDC has answered while the ticket is still
// valid. It does not wait for a login under way.
func (l *Login) Problem() error {
	if last := l.lastAttempt(); last.wasRefused() || !last.tgt.lastsLonger(0) {
		return last.err
	}
	return nil
}

func (a attempt) wasRefused() bool { return refusedWith(a.err) || errors.Is(a.err, ErrKey) }

// isDue reports whether to log in with these keys. A ticket that the KDC has rejected counts as old.
func (a attempt) isDue(keys *keyring, rejected *ticket) bool {
	since := time.Since(a.at)
	switch {
	case a.keys != keys:
		return true
	case a.wasRefused():
		return since >= refusedPause
	case a.err != nil:
		return since >= silentPause
	}
	return a.tgt.isOld() || a.tgt == rejected && since >= refusedPause
}

// Renew logs in if that is due, and returns why the last login has failed.
func (l *Login) Renew(ctx context.Context) error {
	_, err := l.granting(ctx, nil)
	return cmp.Or(err, l.lastAttempt().err)
}

// granting returns the ticket that gets others.
func (l *Login) granting(ctx context.Context, rejected *ticket) (*ticket, error) {
	if l.cache != "" {
		return readCache(l.cache)
	}
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
	case <-ctx.Done():
		return nil, fmt.Errorf("%s still waits for the KDC: %w", l.principal, context.Cause(ctx))
	}
	last := l.lastAttempt()
	if keys := l.keytab.read(); last.isDue(keys, rejected) {
		began := time.Now()
		tgt, err := l.kdcs.logIn(ctx, l.principal, l.keytab)
		if err != nil {
			if err = fmt.Errorf("%s cannot log in with %s: %w", l.principal, l.keytab.path, err); ctx.Err() != nil {
				return nil, err // which says nothing of a caller with more time
			}
		}
		if l.Observe != nil {
			l.Observe(time.Since(began), last.tgt != nil, err)
		}
		last = attempt{tgt: cmp.Or(tgt, last.tgt), keys: keys, at: time.Now(), err: err}
		l.mu.Lock()
		l.last = last
		l.mu.Unlock()
	}
	if last.err != nil && !last.tgt.lastsLonger(0) {
		return nil, last.err
	}
	return last.tgt, nil
}

// Refresh makes the next Initiate for a service ask the KDC again: a service that has a new key refuses the previous ticket.
func (l *Login) Refresh(service string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if held, ok := l.tickets[service]; ok {
		l.tickets[service] = heldTicket{held.ticket, true}
	}
}

// Initiate gets a ticket for a service such as jn/host@REALM or HTTP/host, and makes the first token of a context
// (GSS_Init_sec_context). It returns when ctx ends, also if the KDC does not answer.
func (l *Login) Initiate(ctx context.Context, service string) (i *Initiation, err error) {
	defer guard(&err)
	t, err := l.ticket(ctx, service)
	if err != nil {
		return nil, err
	}
	return NewInitiation(t.client.wire(), t.client.realm, service, t.sealed, t.key)
}

func (l *Login) ticket(ctx context.Context, service string) (*ticket, error) {
	l.mu.Lock()
	held, failed := l.tickets[service], l.failed
	l.mu.Unlock()
	valid := held.lastsLonger(lastUse)
	if valid && (!held.stale && !held.isOld() || time.Since(failed) < replacePause) {
		return held.ticket, nil
	}
	if valid {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, replaceWithin)
		defer cancel()
	}
	t, err := l.newTicket(ctx, parseName(service))
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case err == nil:
		l.tickets[service] = heldTicket{ticket: t}
	case IsUnknown(err):
		delete(l.tickets, service)
	case valid:
		l.failed, t, err = time.Now(), held.ticket, nil
	}
	return t, err
}

func (l *Login) newTicket(ctx context.Context, service name) (*ticket, error) {
	tgt, err := l.granting(ctx, nil)
	if err != nil {
		return nil, err
	}
	deduced := service.realm == ""
	if deduced {
		service.realm = cmp.Or(l.kdcs.conf.RealmOf(service.parts[len(service.parts)-1]), l.principal.realm)
	}
	t, err := l.kdcs.ticketFor(ctx, service, tgt)
	if refusedWith(err) && !IsUnknown(err) { // the KDC may have a new key of its own
		if fresh, _ := l.granting(ctx, tgt); fresh != nil && fresh != tgt {
			t, err = l.kdcs.ticketFor(ctx, service, fresh)
		}
	}
	if refusedWith(err) && deduced && service.realm != l.principal.realm { // domain_realm may lack the cluster
		if own, failed := l.kdcs.ticketFor(ctx, name{service.parts, l.principal.realm}, tgt); failed == nil {
			return own, nil
		}
	}
	if err != nil {
		return nil, fmt.Errorf("%s gets no ticket for %s: %w", l.principal, service, err)
	}
	return t, nil
}
