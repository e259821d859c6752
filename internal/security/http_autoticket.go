package security

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"gojn/internal/security/kerberos"
)

const (
	openEditsWarning = "/getJournal sends edits to every client that writes user.name into the URL, as the Java JournalNode does"
	waiverWarning    = "/getJournal sends edits to the known hosts without a ticket"
	// The node tests its HTTP key every keyTestInterval, and waits at least minKeyTestPause between two tests.
	keyTestInterval = time.Minute
	minKeyTestPause = 2 * time.Second
	// dnsTimeout limits the DNS lookup that qualifies a short host name. Segment downloads block on that lookup at
	// startup.
	dnsTimeout = 15 * time.Second
)

// httpKeys holds the Kerberos keys of the HTTP port.
type httpKeys struct {
	keytab  *kerberos.Keytab
	ownHost string // host of the RPC address, used if the configuration does not say which name NameNodes dial
	// testKey obtains a ticket for HTTP/host from the KDC and checks that this node accepts it.
	testKey func(ctx context.Context, host string) error
}

// An autoTicketPolicy decides whether /getJournal requires a Kerberos ticket when gojn.getjournal.needs-ticket is auto.
// The decision also applies to the admin-only endpoints. The policy is nil if tickets are always required or never
// accepted.
//
// Requiring a ticket that NameNodes cannot obtain would make the next NameNode that becomes active abort, while
// requiring none lets anyone on the known hosts read the edits. As a compromise, a ticket is required if the keytab has a key for the host
// name that NameNodes dial, unless a test against the KDC proves the key unusable. A failed login or an unresponsive
// KDC leaves the decision unchanged.
type autoTicketPolicy struct {
	httpKeys
	log *slog.Logger

	reason       atomic.Pointer[error] // why the ticket is waived; see waiver
	decided      chan struct{}         // closed after the first decision, or when watch returns
	markDecided  func()
	retest       chan struct{}
	keyErr       error // why the last conclusive key test failed, or nil; used only by the watch goroutine
	loggedReason string
}

func newAutoTicketPolicy(own httpKeys, log *slog.Logger) *autoTicketPolicy {
	p := &autoTicketPolicy{httpKeys: own, log: log, decided: make(chan struct{}), retest: make(chan struct{}, 1)}
	p.markDecided = sync.OnceFunc(func() { close(p.decided) })
	return p
}

// isWaived reports whether /getJournal is served without a ticket. At startup it blocks until the first decision, which
// may have to wait for DNS.
func (p *autoTicketPolicy) isWaived(ctx context.Context) bool {
	if p == nil {
		return false
	}
	select {
	case <-p.decided:
	case <-ctx.Done():
	}
	return p.waiver() != nil
}

// waiver returns the reason why the ticket is waived, or nil. It does not block.
func (p *autoTicketPolicy) waiver() error {
	if p == nil || p.reason.Load() == nil {
		return nil
	}
	return *p.reason.Load()
}

// onTicketRejected schedules an early key test if err shows that a client's ticket was rejected for lack of the right
// key. If the keytab is out of date, the test waives the ticket, so that later requests succeed.
func (p *autoTicketPolicy) onTicketRejected(err error) {
	if p != nil && errors.Is(err, kerberos.ErrKeyMismatch) {
		select {
		case p.retest <- struct{}{}:
		default:
		}
	}
}

func (p *autoTicketPolicy) watch(ctx context.Context, dialed func(context.Context) ([]string, bool)) {
	if p == nil {
		return
	}
	defer p.markDecided()
	runPeriodically(ctx, keyTestInterval, p.retest, func() {
		hosts, certain := dialed(ctx)
		p.decide(ctx, hosts, certain)
		select {
		case <-ctx.Done():
		case <-time.After(minKeyTestPause):
		}
	})
}

func (p *autoTicketPolicy) decide(ctx context.Context, dialed []string, certain bool) {
	hosts, errMissing := p.hostsWithKeys(ctx, dialed, certain)
	if ctx.Err() != nil {
		return
	}
	if errMissing != nil {
		p.setWaiver(errMissing)
		return
	}
	p.setWaiver(p.keyErr)
	for _, host := range hosts {
		err := p.testKey(ctx, host)
		switch {
		case errors.Is(err, errHTTPKeyMismatch) || kerberos.IsUnknownService(err):
			p.keyErr = err
			p.setWaiver(err)
			return
		case err != nil: // inconclusive; identity.watch logs login failures
			return
		}
	}
	p.keyErr = nil
	p.setWaiver(nil)
}

// errHTTPKeyMismatch means that the HTTP keytab cannot decrypt a ticket from the KDC. kerberos.ErrKeyMismatch alone would be
// ambiguous, because a failed login can wrap it too.
var errHTTPKeyMismatch = errors.New("this node's HTTP keytab cannot decrypt a ticket from the KDC")

// setWaiver waives the ticket for /getJournal if reason is not nil, and requires the ticket otherwise. It logs each
// change.
func (p *autoTicketPolicy) setWaiver(reason error) {
	p.reason.Store(&reason)
	p.markDecided()
	if text := fmt.Sprint(reason); text != p.loggedReason {
		p.loggedReason = text
		if reason != nil {
			p.log.Warn(waiverWarning+": NameNodes cannot authenticate to the HTTP port with Kerberos", "error", reason)
		} else {
			p.log.Info("/getJournal requires a Kerberos ticket, although hadoop.http.authentication.type is simple; " +
				"gojn.getjournal.needs-ticket=false disables this requirement")
		}
	}
}

// hostsWithKeys returns the dialed hosts for which the keytab has an HTTP key, under the names that NameNodes send to
// the KDC. If dialed is empty, it checks the node's own name. The error describes the first host without a key. If
// certain is false, one host with a key is enough to succeed.
func (k httpKeys) hostsWithKeys(ctx context.Context, dialed []string, certain bool) (hosts []string, errMissing error) {
	if len(dialed) == 0 {
		own, _ := kerberos.OwnName(ctx, k.ownHost) // may be a short name if DNS is down; canonicalHost qualifies it
		dialed = []string{own}
	}
	for _, host := range dialed {
		if !k.hasKeyFor(host) {
			host = k.canonicalHost(ctx, host)
		}
		if k.hasKeyFor(host) {
			hosts = append(hosts, strings.ToLower(host))
		} else if errMissing == nil {
			errMissing = fmt.Errorf("%s has no key for HTTP/%s, the name that NameNodes connect to", k.keytab.Path(), strings.ToLower(host))
		}
	}
	if !certain && len(hosts) > 0 {
		return hosts, nil
	}
	return hosts, errMissing
}

func (k httpKeys) hasKeyFor(host string) bool {
	for _, principal := range k.keytab.Principals() {
		if name, _, _ := strings.Cut(principal, "@"); strings.EqualFold(name, "HTTP/"+host) {
			return true
		}
	}
	return false
}

// canonicalHost converts an IP address or a short host name to a fully qualified name, as a JVM does
// (sun.security.krb5.PrincipalName). While DNS is down, the keytab supplies the domain of a short name, so that the
// outage does not open /getJournal to clients without a ticket.
func (k httpKeys) canonicalHost(ctx context.Context, host string) string {
	if address, err := netip.ParseAddr(host); err == nil {
		return kerberos.NameOf(ctx, address)
	}
	inKeytab := qualifiedHost(k.keytab, "HTTP/"+host)
	if inKeytab == "" {
		return host // skip DNS, since the keytab has no key for any qualified form of host
	}
	ctx, cancel := context.WithTimeout(ctx, dnsTimeout)
	defer cancel()
	long, err := kerberos.CanonicalName(ctx, host)
	switch {
	case err != nil:
		return inKeytab
	case strings.HasPrefix(strings.ToLower(long), strings.ToLower(host)+"."):
		return long
	}
	return host
}
