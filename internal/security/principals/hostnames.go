package principals

import (
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"
)

const lookupTimeout = 5 * time.Second

// NameOf is the host name of an address, the address if it has none (InetAddress.getCanonicalHostName).
func NameOf(ctx context.Context, address netip.Addr) string {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	address = address.Unmap()
	if names, err := net.DefaultResolver.LookupAddr(ctx, address.String()); err == nil && len(names) > 0 {
		return strings.TrimSuffix(names[0], ".")
	}
	return address.String()
}

// LocalAddress returns an address of a host that this machine has, and from which it can reach another one.
func LocalAddress(ctx context.Context, host string, to netip.Addr) (netip.Addr, bool) {
	ctx, cancel := context.WithTimeout(ctx, time.Second) // a name that is slow to resolve must not use up a call's time
	defer cancel()
	found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host) // without one the kernel chooses
	local, _ := net.InterfaceAddrs()
	for _, a := range found {
		a = a.Unmap()
		isOwn := func(l net.Addr) bool { n, ok := l.(*net.IPNet); return ok && n.IP.Equal(a.AsSlice()) }
		if a.Is4() == to.Is4() && (a.IsLoopback() && to.IsLoopback() || !a.IsLoopback() && slices.ContainsFunc(local, isOwn)) {
			return a, true
		}
	}
	return netip.Addr{}, false
}

// OwnName is what _HOST means in this node's principals: the configured host of its address, or the name of this machine as
// others see it (SecurityUtil.login with InetSocketAddress.getHostName).
func OwnName(host string) string {
	ctx := context.Background()
	address, err := netip.ParseAddr(host)
	switch {
	case host != "" && err != nil:
		return host
	case err == nil && !address.IsUnspecified():
		return NameOf(ctx, address)
	}
	own, err := os.Hostname()
	if err != nil {
		own = "localhost"
	}
	lookup, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	if found, err := net.DefaultResolver.LookupNetIP(lookup, "ip", own); err == nil && len(found) > 0 {
		if name := NameOf(ctx, found[0]); !strings.Contains(name, ":") && net.ParseIP(name) == nil {
			return name
		}
	}
	return own
}
