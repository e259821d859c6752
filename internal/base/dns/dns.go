// Package dns looks up host names and addresses, and answers from memory while DNS is slow or down.
//
// An outage of DNS hits all JournalNodes at once. A JVM gets through it with the help of nscd or SSSD, which a static binary bypasses. No
// look-up here has a timeout of its own: resolv.conf decides how long each server gets.
package dns

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// Cache asks /etc/hosts and DNS at each use, and returns the last answer if the new one is late or fails. Only another answer, or the
// answer that there is no such name, replaces the last one. The zero value is ready, and may be used from any goroutine.
type Cache struct {
	addresses memory[question, []netip.Addr]
	names     memory[netip.Addr, string]
}

type question struct{ network, host string }

func (q question) String() string { return q.host }

// Shared is the cache for this machine's name and for the servers that this process calls.
var Shared = new(Cache)

// Failed reports whether err is a look-up that got no answer, as opposed to the answer that there is no such name.
func Failed(err error) bool {
	lookup, ok := errors.AsType[*net.DNSError](err)
	return ok && !lookup.IsNotFound
}

// LookupNetIP is the method of net.Resolver. The caller must not change the result.
func (c *Cache) LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error) {
	if address, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{address}, nil
	}
	resolver := net.DefaultResolver
	return c.addresses.get(ctx, question{network, host}, nil, func(ctx context.Context) ([]netip.Addr, error) {
		found, err := resolver.LookupNetIP(ctx, network, host)
		if err == nil || Failed(err) {
			return found, err
		}
		// Go also reports "no such host" if only the bare name was denied, and a domain of the search list got no answer. StrictErrors
		// tells the two apart. It is not for the first try, where it would discard the A records if the question for AAAA fails.
		return (&net.Resolver{StrictErrors: true, PreferGo: resolver.PreferGo, Dial: resolver.Dial}).LookupNetIP(ctx, network, host)
	})
}

// NameOf returns the host name of an address. Without one it returns the address as text, as Java's InetAddress.getCanonicalHostName
// does, and the error too if the look-up has failed.
//
// If expected is not nil, an address enters the cache only with a name that it accepts. A cached name that it does not accept is not
// returned: the address may belong to another machine by now.
func (c *Cache) NameOf(ctx context.Context, address netip.Addr, expected func(name string) bool) (string, error) {
	address = address.Unmap()
	name, err := c.names.get(ctx, address, expected, func(ctx context.Context) (string, error) {
		names, err := net.DefaultResolver.LookupAddr(ctx, address.String())
		if len(names) > 0 { // err may then be about another record
			return strings.TrimSuffix(names[0], "."), nil
		}
		return "", cmp.Or[error](err, &net.DNSError{IsNotFound: true})
	})
	if !Failed(err) {
		err = nil
	}
	return cmp.Or(name, address.String()), err
}

// Dial connects to host:port. As in Java, the timeout begins after the look-up, and IPv4 comes first; 0 means no timeout. The addresses
// of the host share the time.
func (c *Cache) Dial(ctx context.Context, network, address string, timeout time.Duration) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	found, err := c.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return nil, err
	}
	if timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	found = slices.SortedStableFunc(slices.Values(found), func(a, b netip.Addr) int { return a.Unmap().BitLen() - b.Unmap().BitLen() })
	var firstErr error
	for i, to := range found {
		var dialer net.Dialer
		if deadline, ok := ctx.Deadline(); ok {
			dialer.Timeout = time.Until(deadline) / time.Duration(len(found)-i)
		}
		conn, err := dialer.DialContext(ctx, network, net.JoinHostPort(to.Unmap().String(), port))
		if err == nil {
			return conn, nil
		}
		firstErr = cmp.Or(firstErr, err)
	}
	return nil, firstErr
}
