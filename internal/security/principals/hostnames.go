package principals

import (
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"gojn/internal/base/dns"
)

// NameOf returns the host name of a server's address, or the address if no name is found (InetAddress.getCanonicalHostName).
func NameOf(ctx context.Context, address netip.Addr) string {
	name, _ := dns.Shared.NameOf(ctx, address, nil) // the caller's next connection asks again
	return name
}

// LocalAddress returns an address of a host that this machine has, and from which it can reach another one.
func LocalAddress(ctx context.Context, host string, to netip.Addr) (netip.Addr, bool) {
	ctx, cancel := context.WithTimeout(ctx, time.Second) // a name that is slow to resolve must not use up a call's time
	defer cancel()
	found, _ := dns.Shared.LookupNetIP(ctx, "ip", host) // without one the kernel chooses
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
// others see it (SecurityUtil.login with InetSocketAddress.getHostName). If DNS does not answer, it returns the error together with the
// name that Java would go on with.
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

// CanonicalName returns the name of a host's address. Without one it returns host, and the error too if DNS does not answer.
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

// WithOwnName replaces _HOST in a principal by the result of OwnName, and returns its error. It asks DNS only if there is a _HOST.
func WithOwnName(ctx context.Context, principal, host string) (string, error) {
	if !NeedsHost(principal) {
		return principal, nil
	}
	name, err := OwnName(ctx, host)
	return WithHost(principal, name), err
}
