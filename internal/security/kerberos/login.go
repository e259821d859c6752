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
	// refusedRetryDelay is the minimum time before a rejected login is retried with the same keys (like Hadoop's
	// hadoop.kerberos.min.seconds.before.relogin). unreachableRetryDelay applies to other failures, such as an
	// unresponsive KDC. During that delay, a caller without a valid ticket makes a brief attempt.
	refusedRetryDelay     = time.Minute
	unreachableRetryDelay = 5 * time.Second
	// briefTimeout limits that attempt, and the wait for a new ticket while the old ticket is still valid. After a
	// replacement fails, valid tickets are not replaced for replaceRetryDelay.
	briefTimeout      = 3 * time.Second
	replaceRetryDelay = 30 * time.Second
	// expiryMargin is how long before its expiry a cached service ticket stops being used.
	expiryMargin = 2 * time.Second
)

// A Login obtains and caches tickets for a principal (UserGroupInformation.loginUserFromKeytab). It logs in when the
// first ticket is needed, when its ticket-granting ticket (TGT) is due for renewal, and when the keytab has changed.
// While no KDC responds, it uses its tickets until they expire. It is safe for concurrent use.
type Login struct {
	// Observe, if not nil, is called after each login attempt; renewal reports whether an earlier login has succeeded.
	// Observe must be set before the first attempt.
	Observe func(took time.Duration, renewal bool, err error)

	principal principalName
	keytab    *Keytab
	cachePath string  // path of a ticket cache to use instead of keytab; see LoginFromCache
	cachedTGT *ticket // what that cache held when the Login was created
	kdcs      *kdcClient
	loginSem  chan struct{} // semaphore that serializes logins

	mu              sync.Mutex // never held during a request to a KDC
	last            loginAttempt
	tickets         map[string]cachedTicket // keyed by the service name that the caller passed
	replaceFailedAt time.Time               // when replacing a valid ticket last failed
}

// A loginAttempt records the outcome of the most recent login.
type loginAttempt struct {
	tgt  *ticket // from the last successful login
	keys *keyring
	at   time.Time
	err  error
}

type cachedTicket struct {
	*ticket
	stale bool
}

// NewLogin returns a Login for principal that uses keytab. It does not contact the KDC.
func NewLogin(principal string, keytab *Keytab, conf *krb5conf.Config) *Login {
	l := newLogin(parseName(principal), conf)
	l.keytab = keytab
	return l
}

func newLogin(principal principalName, conf *krb5conf.Config) *Login {
	return &Login{
		principal: principal,
		kdcs:      &kdcClient{conf: conf},
		loginSem:  make(chan struct{}, 1),
		tickets:   map[string]cachedTicket{},
	}
}

// Principal returns the principal that logs in.
func (l *Login) Principal() string { return l.principal.String() }

func (l *Login) lastAttempt() loginAttempt {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last
}

// TGTExpiry returns when the ticket-granting ticket expires, or the zero time before the first successful login. It
// does not wait for a login in progress.
func (l *Login) TGTExpiry() time.Time {
	if tgt := l.lastAttempt().tgt; tgt != nil {
		return tgt.expires
	}
	return time.Time{}
}

// Problem returns the error of the last login, if any. An unresponsive KDC is not reported as long as the current
// ticket-granting ticket is valid. Problem does not wait for a login in progress.
func (l *Login) Problem() error {
	if last := l.lastAttempt(); last.wasRefused() || !last.tgt.validFor(0) {
		return last.err
	}
	return nil
}

func (a loginAttempt) wasRefused() bool {
	return refusedWith(a.err) || errors.Is(a.err, ErrKeyMismatch)
}

// isDue reports whether it is time to log in again, given the keytab's current keys. The rejected argument is nil or a
// TGT that the KDC has just refused. If it is the current TGT, a login is due refusedRetryDelay after the last one.
func (a loginAttempt) isDue(keys *keyring, rejected *ticket) bool {
	since := time.Since(a.at)
	switch {
	case a.keys != keys:
		return true
	case a.wasRefused():
		return since >= refusedRetryDelay
	case a.err != nil:
		return since >= unreachableRetryDelay
	}
	return a.tgt.needsRenewal() || (a.tgt == rejected && since >= refusedRetryDelay)
}

// Renew logs in under the same conditions as a request for a ticket, and returns the error of the most recent attempt.
func (l *Login) Renew(ctx context.Context) error {
	_, err := l.getTGT(ctx, nil)
	return cmp.Or(err, l.lastAttempt().err)
}

// getTGT returns the ticket-granting ticket, logging in first if a login is due, or if there is no valid ticket and the
// KDC has not refused the last login. If rejected is not nil, it is a ticket-granting ticket that the KDC has just
// refused.
func (l *Login) getTGT(ctx context.Context, rejected *ticket) (*ticket, error) {
	if l.cachePath != "" {
		return l.rereadCache()
	}
	asked := time.Now()
	select {
	case l.loginSem <- struct{}{}:
		defer func() { <-l.loginSem }()
	case <-ctx.Done():
		return nil, fmt.Errorf("%s is still waiting for the KDC: %w", l.principal, context.Cause(ctx))
	}
	keys := l.keytab.read()
	switch last := l.lastAttempt(); {
	case last.isDue(keys, rejected):
		if err := l.attempt(ctx, keys); err != nil {
			return nil, err
		}
	case !last.tgt.validFor(0) && !last.wasRefused() && last.at.Before(asked):
		// The KDC may be back, and a NameNode aborts if the download for its recovery fails.
		brief, cancel := context.WithTimeout(ctx, briefTimeout)
		defer cancel()
		_ = l.attempt(brief, keys) // after a timeout, the last error still applies
	}
	last := l.lastAttempt()
	if last.err != nil && !last.tgt.validFor(0) {
		return nil, last.err
	}
	return last.tgt, nil
}

// attempt logs in and records the outcome. If ctx ends first, it returns the error instead of recording it, since a
// caller with more time might succeed. The caller must hold loginSem.
func (l *Login) attempt(ctx context.Context, keys *keyring) error {
	began, previous := time.Now(), l.lastAttempt().tgt
	tgt, err := l.kdcs.logIn(ctx, l.principal, l.keytab)
	if err != nil {
		err = fmt.Errorf("%s cannot log in with %s: %w", l.principal, l.keytab.path, err)
		if ctx.Err() != nil {
			return err
		}
	}
	if l.Observe != nil {
		l.Observe(time.Since(began), previous != nil, err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last = loginAttempt{tgt: cmp.Or(tgt, previous), keys: keys, at: time.Now(), err: err}
	return nil
}

// MarkStale marks the cached ticket for service as stale, so that Initiate tries to replace it. Call it when the
// service's key may have changed, which would make the service reject the cached ticket.
func (l *Login) MarkStale(service string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if held, ok := l.tickets[service]; ok {
		l.tickets[service] = cachedTicket{held.ticket, true}
	}
}

// Initiate obtains a ticket for a service such as jn/host@REALM or HTTP/host, and builds the initial token of a
// security context (GSS_Init_sec_context). Canceling ctx interrupts the wait for the KDC.
func (l *Login) Initiate(ctx context.Context, service string) (i *Initiation, err error) {
	defer recoverAsError(&err)
	t, err := l.serviceTicket(ctx, service)
	if err != nil {
		return nil, err
	}
	return NewInitiation(t.client.toWire(), t.client.realm, service, t.sealed, t.key)
}

func (l *Login) serviceTicket(ctx context.Context, service string) (*ticket, error) {
	l.mu.Lock()
	held := l.tickets[service]
	failedAt := l.replaceFailedAt
	l.mu.Unlock()
	valid := held.validFor(expiryMargin)
	fresh := !held.stale && !held.needsRenewal()
	backingOff := time.Since(failedAt) < replaceRetryDelay
	if valid && (fresh || backingOff) {
		return held.ticket, nil
	}
	if valid {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, briefTimeout)
		defer cancel()
	}
	t, err := l.newTicket(ctx, parseName(service))
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case err == nil:
		l.tickets[service] = cachedTicket{ticket: t}
	case IsUnknownService(err):
		delete(l.tickets, service)
	case valid:
		l.replaceFailedAt = time.Now()
		return held.ticket, nil
	}
	return t, err
}

func (l *Login) newTicket(ctx context.Context, service principalName) (*ticket, error) {
	tgt, err := l.getTGT(ctx, nil)
	if err != nil {
		return nil, err
	}
	deduced := service.realm == ""
	if deduced {
		host := service.parts[len(service.parts)-1]
		service.realm = cmp.Or(l.kdcs.conf.RealmOf(host), l.principal.realm)
	}
	t, err := l.kdcs.ticketFor(ctx, service, tgt)
	if refusedWith(err) && !IsUnknownService(err) { // the KDC's own key may have changed, invalidating the TGT
		fresh, _ := l.getTGT(ctx, tgt)
		if fresh != nil && fresh != tgt {
			tgt = fresh
			t, err = l.kdcs.ticketFor(ctx, service, tgt)
		}
	}
	if refusedWith(err) && deduced && service.realm != l.principal.realm { // [domain_realm] may map the host to the wrong realm
		if own, failed := l.kdcs.ticketFor(ctx, principalName{service.parts, l.principal.realm}, tgt); failed == nil {
			return own, nil
		}
	}
	if err != nil {
		return nil, fmt.Errorf("%s cannot get a ticket for %s: %w", l.principal, service, err)
	}
	return t, nil
}
