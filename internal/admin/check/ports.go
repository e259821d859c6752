package check

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"gojn/internal/admin/javanode"
	"gojn/internal/config/hadoopconf"
)

// resolve returns where a node would listen; an address that is not valid if the host is unknown or the system chooses the port.
func resolve(ctx context.Context, a hadoopconf.SocketAddress) netip.AddrPort {
	if a.Port == 0 {
		return netip.AddrPort{}
	}
	if a.Host == "" {
		return netip.AddrPortFrom(netip.IPv6Unspecified(), uint16(a.Port))
	}
	found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", a.Host) // the line of the addresses has the error
	if len(found) == 0 {
		return netip.AddrPort{}
	}
	first := max(0, slices.IndexFunc(found, func(ip netip.Addr) bool { return ip.Unmap().Is4() })) // as net.Listen chooses
	return netip.AddrPortFrom(found[first].Unmap(), uint16(a.Port))
}

// overlap reports whether only one of two addresses can be listened on.
func overlap(a, b netip.AddrPort) bool {
	return a.IsValid() && b.IsValid() && a.Port() == b.Port() && (a.Addr() == b.Addr() || a.Addr().IsUnspecified() || b.Addr().IsUnspecified())
}

func overlapsAny(a netip.AddrPort, others []netip.AddrPort) bool {
	return slices.ContainsFunc(others, func(b netip.AddrPort) bool { return overlap(a, b) })
}

// listenerAt returns the socket that has an address.
func (r *running) listenerAt(a netip.AddrPort) (javanode.Listener, bool) {
	if i := slices.IndexFunc(r.listeners, func(l javanode.Listener) bool { return overlap(l.Address, a) }); i >= 0 {
		return r.listeners[i], true
	}
	return javanode.Listener{}, false
}

// examinePort adds a line if a port would not be free once the running node has stopped, or if this user may not have it.
func (r *running) examinePort(ctx context.Context, s *subject, v Verdict, a hadoopconf.SocketAddress) {
	if forbidden(a.Port) {
		s.addf(v, "this user may not listen on port %d: set a port above 1023, or give the process CAP_NET_BIND_SERVICE", a.Port)
	}
	wanted, p := resolve(ctx, a), r.process
	if r.noListeners != nil && wanted.IsValid() {
		s.unexaminedf("it is not known whether port %d is free (%v): list the ports as root with ss -ltnp", a.Port, r.noListeners)
	}
	for _, l := range r.listeners {
		switch {
		case r.gojn, !overlap(l.Address, wanted), l.Address == r.answered:
		case p == nil || p.Hidden != nil:
			s.unexaminedf("it is not known which program listens on %s: make sure with ss -ltnp that it is the node that gojn replaces", l.Address)
		case !slices.Contains(p.Listens, l.Address):
			s.addf(v, "a program other than the Java JournalNode listens on %s: stop it, or set another port", l.Address)
		}
	}
}

// forbidden binds a port below 1024 without listening, which keeps no other process from it.
func forbidden(port int) bool {
	if port == 0 || port >= 1024 {
		return false
	}
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return false // opening the port 0 has failed too
	}
	defer func() { _ = unix.Close(fd) }()
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1)
	return errors.Is(unix.Bind(fd, &unix.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}}), unix.EACCES)
}
