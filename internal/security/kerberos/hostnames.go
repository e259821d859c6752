package kerberos

import (
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"gojn/internal/base/dns"
)

// NameOf returns the host name of a server's address, or the address if no name is found
// (InetAddress.getCanonicalHostName).
func NameOf(ctx context.Context, address netip.Addr) string {
	name, _ := dns.Shared.NameOf(ctx, address, nil) // a failed lookup is retried for the next connection
	return name
}

// LocalAddress returns an address of host that belongs to this machine and can serve as the source of a connection to
// dest. It reports false if there is none.
func LocalAddress(ctx context.Context, host string, dest netip.Addr) (netip.Addr, bool) {
	ctx, cancel := context.WithTimeout(ctx, time.Second) // slow DNS must not use up the caller's timeout
	defer cancel()
	found, _ := dns.Shared.LookupNetIP(ctx, "ip", host) // on failure, the kernel chooses the source address
	local, _ := net.InterfaceAddrs()
	for _, a := range found {
		a = a.Unmap()
		isOwn := func(l net.Addr) bool {
			n, ok := l.(*net.IPNet)
			return ok && n.IP.Equal(a.AsSlice())
		}
		bothLoopback := a.IsLoopback() && dest.IsLoopback()
		onInterface := !a.IsLoopback() && slices.ContainsFunc(local, isOwn)
		if a.Is4() == dest.Is4() && (bothLoopback || onInterface) {
			return a, true
		}
	}
	return netip.Addr{}, false
}

// OwnName returns the name that replaces _HOST in this node's principals, given the host of its configured address
// (SecurityUtil.login with InetSocketAddress.getHostName). A host name is used as is, an IP address is
// reverse-resolved, and an empty or wildcard host yields the machine's canonical name. If DNS fails, OwnName returns
// the error along with the name that Java would fall back to.
func OwnName(ctx context.Context, host string) (string, error) {
	address, _ := netip.ParseAddr(host)
	switch {
	case host != "" && !address.IsValid():
		return host, nil
	case address.IsValid() && !address.IsUnspecified():
		return dns.Shared.NameOf(ctx, address, nil)
	}
	own, err := os.Hostname()
	if err != nil {
		own = "localhost"
	}
	return CanonicalName(ctx, own)
}

// CanonicalName resolves host and returns the reverse DNS name of its first address. If there is no such name it
// returns host, along with an error if DNS is failing.
func CanonicalName(ctx context.Context, host string) (string, error) {
	found, err := dns.Shared.LookupNetIP(ctx, "ip", host)
	if dns.Failed(err) {
		return host, err
	}
	if len(found) == 0 {
		return host, nil
	}
	name, err := dns.Shared.NameOf(ctx, found[0], nil)
	if name == found[0].Unmap().String() {
		return host, err
	}
	return name, nil
}

// WithOwnName replaces _HOST in principal with OwnName(ctx, host), and passes on any error from OwnName. A principal
// that is not of the form service/_HOST@REALM is returned unchanged, without a DNS query.
func WithOwnName(ctx context.Context, principal, host string) (string, error) {
	if !NeedsHost(principal) {
		return principal, nil
	}
	name, err := OwnName(ctx, host)
	return WithHost(principal, name), err
}
