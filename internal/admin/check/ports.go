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

// resolve converts a configured address to the IP address and port on which the node would listen. It returns the zero
// AddrPort if the host does not resolve or the port is 0.
func resolve(ctx context.Context, a hadoopconf.SocketAddress) netip.AddrPort {
	if a.Port == 0 {
		return netip.AddrPort{}
	}
	if a.Host == "" {
		return netip.AddrPortFrom(netip.IPv6Unspecified(), uint16(a.Port))
	}
	found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", a.Host) // the "addresses" check reports this error
	if len(found) == 0 {
		return netip.AddrPort{}
	}
	first := max(0, slices.IndexFunc(found, func(ip netip.Addr) bool { return ip.Unmap().Is4() })) // prefer IPv4, like net.Listen
	return netip.AddrPortFrom(found[first].Unmap(), uint16(a.Port))
}

// overlap reports whether two listen addresses conflict, so that only one of them can be bound.
func overlap(a, b netip.AddrPort) bool {
	if !a.IsValid() || !b.IsValid() || a.Port() != b.Port() {
		return false
	}
	return a.Addr() == b.Addr() || a.Addr().IsUnspecified() || b.Addr().IsUnspecified()
}

func overlapsAny(a netip.AddrPort, others []netip.AddrPort) bool {
	return slices.ContainsFunc(others, func(b netip.AddrPort) bool { return overlap(a, b) })
}

// listenerAt returns the first listening socket that occupies the given address, if any.
func (r *runningNode) listenerAt(a netip.AddrPort) (javanode.Listener, bool) {
	if i := slices.IndexFunc(r.listeners, func(l javanode.Listener) bool { return overlap(l.Address, a) }); i >= 0 {
		return r.listeners[i], true
	}
	return javanode.Listener{}, false
}

// checkPort records a finding with verdict v if the current user may not listen on the address, or if the port would
// still be in use after the running node has stopped. It records a warning if it cannot tell.
func (r *runningNode) checkPort(ctx context.Context, s *subject, v Verdict, a hadoopconf.SocketAddress) {
	if bindForbidden(a.Port) {
		s.addf(v, "this user may not listen on port %d: "+
			"set a port above 1023, or give the process CAP_NET_BIND_SERVICE", a.Port)
	}
	wanted := resolve(ctx, a)
	p := r.process
	if r.searchErr != nil && wanted.IsValid() {
		s.unexaminedf("cannot determine whether port %d is free (%v): list the ports as root with ss -ltnp",
			a.Port, r.searchErr)
	}
	for _, l := range r.listeners {
		switch {
		case r.isGojn, !overlap(l.Address, wanted), l.Address == r.httpAddr:
		case p == nil || p.InspectErr != nil:
			s.unexaminedf("cannot determine which program listens on %s: "+
				"run ss -ltnp to confirm that the program is the node that gojn replaces", l.Address)
		case !slices.Contains(p.ListenAddrs, l.Address):
			s.addf(v, "a program other than the Java JournalNode listens on %s: stop that program, or configure another port", l.Address)
		}
	}
}

// bindForbidden reports whether port is a privileged port that this process may not bind. The probe binds without
// listening, so it does not keep another process from using the port.
func bindForbidden(port int) bool {
	if port == 0 || port >= 1024 {
		return false
	}
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return false // checkAddresses reports this error when it listens on port 0
	}
	defer func() { _ = unix.Close(fd) }()
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1)
	err = unix.Bind(fd, &unix.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}})
	return errors.Is(err, unix.EACCES)
}
