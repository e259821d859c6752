package access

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
	"gojn/internal/security/principals"
)

const (
	openEdits = "/getJournal sends edits to every client that writes user.name into the URL, as Java's node does"
	// proofInterval is how often the node tries its own HTTP key, and proofPause the least time between two tries.
	proofInterval, proofPause = time.Minute, 2 * time.Second
	// nameWait is how long a decision waits for DNS to complete a short name. Downloads wait for the first decision.
	nameWait = 15 * time.Second
)

// ownKeys has the Kerberos keys of the HTTP port.
type ownKeys struct {
	keytab  *kerberos.Keytab
	ownHost string // of the RPC address; it gives the node's name where no list of nodes has one
	// try gets a ticket for HTTP/host, and accepts it.
	try func(ctx context.Context, host string) error
}

// ticketNeed is gojn.getjournal.needs-ticket=auto. A ticket that NameNodes cannot get would end the next one that becomes active,
// and no ticket lets everybody in. So one is needed if the keytab has a key for the name that they dial, unless the KDC shows that
// key to be of no use. A failed login or a silent KDC changes nothing. Nil is for the other values of the key.
type ticketNeed struct {
	ownKeys
	log *slog.Logger

	open     atomic.Bool
	known    chan struct{} // closed when open was first set
	setKnown func()
	sooner   chan struct{}
	unusable error // what the KDC has last shown; only watch uses it
	said     string
}

func newTicketNeed(own ownKeys, log *slog.Logger) *ticketNeed {
	n := &ticketNeed{ownKeys: own, log: log, known: make(chan struct{}), sooner: make(chan struct{}, 1)}
	n.setKnown = sync.OnceFunc(func() { close(n.known) })
	return n
}

// isOpen reports whether no ticket is needed. Just after the start it waits for the name servers.
func (n *ticketNeed) isOpen(ctx context.Context) bool {
	if n == nil {
		return false
	}
	select {
	case <-n.known:
	case <-ctx.Done():
	}
	return n.open.Load()
}

// refused takes the reason why a client's ticket was refused. If the KDC has a new key, the next request should not fail too.
func (n *ticketNeed) refused(err error) {
	if n != nil && errors.Is(err, kerberos.ErrKey) {
		select {
		case n.sooner <- struct{}{}:
		default:
		}
	}
}

func (n *ticketNeed) watch(ctx context.Context, dialed func(context.Context) ([]string, bool)) {
	if n == nil {
		return
	}
	defer n.setKnown()
	every(ctx, proofInterval, n.sooner, func() {
		hosts, certain := dialed(ctx)
		n.decide(ctx, hosts, certain)
		select {
		case <-ctx.Done():
		case <-time.After(proofPause):
		}
	})
}

func (n *ticketNeed) decide(ctx context.Context, dialed []string, certain bool) {
	hosts, lacks := n.keyed(ctx, dialed, certain)
	if ctx.Err() != nil {
		return
	}
	if lacks != nil {
		n.set(lacks)
		return
	}
	n.set(n.unusable)
	for _, host := range hosts {
		switch err := n.try(ctx, host); {
		case errors.Is(err, errOwnKey) || kerberos.IsUnknown(err):
			n.unusable = err
			n.set(err)
			return
		case err != nil: // identity logs what is wrong with the login
			return
		}
	}
	n.unusable = nil
	n.set(nil)
}

// errOwnKey tells a key that does not open a ticket from one that fails in the login.
var errOwnKey = errors.New("a ticket from the KDC is refused here")

// set opens /getJournal for a reason, or closes it.
func (n *ticketNeed) set(reason error) {
	n.open.Store(reason != nil)
	n.setKnown()
	if text := fmt.Sprint(reason); text != n.said {
		if n.said = text; reason != nil {
			n.log.Warn(openEdits+": NameNodes cannot show a ticket", "error", reason)
		} else {
			n.log.Info("/getJournal asks for a ticket, although hadoop.http.authentication.type is simple; " +
				"gojn.getjournal.needs-ticket=false switches that off")
		}
	}
}

// keyed returns the hosts for which NameNodes ask the KDC, or why the keytab lacks their keys.
func (n ownKeys) keyed(ctx context.Context, dialed []string, certain bool) (hosts []string, lacks error) {
	if len(dialed) == 0 {
		own, _ := principals.OwnName(ctx, n.ownHost) // without DNS it may be the short name, which longName completes
		dialed = []string{own}
	}
	for _, host := range dialed {
		if !n.has(host) {
			host = n.longName(ctx, host)
		}
		if n.has(host) {
			hosts = append(hosts, strings.ToLower(host))
		} else if lacks == nil {
			lacks = fmt.Errorf("%s has no key of HTTP/%s, the name that they dial", n.keytab.Path(), strings.ToLower(host))
		}
	}
	if !certain && len(hosts) > 0 {
		return hosts, nil
	}
	return hosts, lacks
}

func (n ownKeys) has(host string) bool {
	for _, principal := range n.keytab.Principals() {
		if name, _, _ := strings.Cut(principal, "@"); strings.EqualFold(name, "HTTP/"+host) {
			return true
		}
	}
	return false
}

// longName is the name of an address, or a short name with its domain, as a JVM finds them (sun.security.krb5.PrincipalName).
// While DNS is down the keytab supplies the domain, so that an outage does not open /getJournal.
func (n ownKeys) longName(ctx context.Context, host string) string {
	if address, err := netip.ParseAddr(host); err == nil {
		return principals.NameOf(ctx, address)
	}
	inKeytab := qualifiedHost(n.keytab, "HTTP/"+host)
	if inKeytab == "" {
		return host // no answer of DNS would lead to a key
	}
	ctx, cancel := context.WithTimeout(ctx, nameWait)
	defer cancel()
	switch long, err := principals.CanonicalName(ctx, host); {
	case err != nil:
		return inKeytab
	case strings.HasPrefix(strings.ToLower(long), strings.ToLower(host)+"."):
		return long
	}
	return host
}
