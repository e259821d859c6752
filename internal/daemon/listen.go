package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"

	"gojn/internal/base/dns"
	"gojn/internal/config/hadoopconf"
)

// These formats match Hadoop's bind errors, from HttpServer2.constructBindException for HTTP and from
// NetUtils.wrapException for RPC.
const (
	bindProblem = "java.net.BindException: Problem binding to [%s] java.net.BindException: "
	httpInUse   = "java.net.BindException: Port in use: %s"
	rpcInUse    = bindProblem + "Address already in use"
)

// A Port describes a TCP port on which a node listens.
type Port struct {
	Server     string // "rpc", "http", or "https", as in the configuration keys; empty for a JMX exporter
	Address    hadoopconf.SocketAddress
	Backlog    int    // length of the listen queue; if not positive, the system default applies
	configKeys string // the configuration keys that set Address, for error messages
}

func newPort(server string, a hadoopconf.SocketAddress, bindHost string, backlog int) Port {
	keys := "dfs.journalnode." + server + "-address"
	if bindHost != "" {
		keys += " with dfs.journalnode." + server + "-bind-host"
	}
	return Port{Server: server, Address: a, Backlog: backlog, configKeys: keys}
}

// RPCPort returns the node's RPC port.
func RPCPort(s *hadoopconf.JournalNode) Port {
	return newPort("rpc", s.RPC.Listen(), s.RPC.BindHost, s.RPC.ListenQueue)
}

// HTTPPort returns the node's plain HTTP port.
func HTTPPort(s *hadoopconf.JournalNode) Port {
	return newPort("http", s.HTTP.Listen(), s.HTTP.BindHost, s.HTTP.SocketBacklog)
}

// HTTPSPort returns the node's HTTPS port.
func HTTPSPort(s *hadoopconf.JournalNode) Port {
	return newPort("https", s.HTTPS.Listen(), s.HTTPS.BindHost, s.HTTP.SocketBacklog)
}

// Ports returns the RPC port, followed by the HTTP and HTTPS ports that dfs.http.policy enables.
func Ports(s *hadoopconf.JournalNode) []Port {
	ports := []Port{RPCPort(s)}
	if s.HTTPPolicy.HTTP() {
		ports = append(ports, HTTPPort(s))
	}
	if s.HTTPPolicy.HTTPS() {
		ports = append(ports, HTTPSPort(s))
	}
	return ports
}

// A Network replaces net.Listen, for example in simulations. A nil Network uses the host's network.
type Network func(network, address string) (net.Listener, error)

// Open listens on the port. The address 0.0.0.0 accepts only IPv4, as it does in Hadoop with java.net.preferIPv4Stack.
// By default Go would also accept IPv6 connections, which bypass IPv4 firewall rules.
func (p Port) Open(listen Network) (net.Listener, error) {
	a := p.Address
	keys := p.configKeys
	inUse := httpInUse
	if p.Server == "rpc" {
		inUse = rpcInUse
	}
	network := "tcp"
	if ip, err := netip.ParseAddr(a.Host); err == nil && ip.Is4() {
		network = "tcp4"
	}
	if listen != nil {
		return listen(network, a.String())
	}
	l, err := listenTCP(network, a.String())
	if lookup, ok := errors.AsType[*net.DNSError](err); ok && lookup.IsNotFound {
		// Package net can report a DNS outage as "no such host", so repeat the lookup to tell them apart.
		_, errAgain := dns.Shared.LookupNetIP(context.Background(), "ip", a.Host)
		err = cmp.Or(errAgain, err)
	}
	switch {
	case dns.Failed(err):
		return nil, fmt.Errorf("cannot listen on %s (%s): %w; repair DNS, or add this name to /etc/hosts", a, keys, err)
	case errors.Is(err, syscall.EADDRINUSE):
		return nil, fmt.Errorf(inUse+" (%s): %w; stop the other process or set another port", a, keys, err)
	case errors.Is(err, syscall.EACCES):
		return nil, fmt.Errorf(bindProblem+"Permission denied (%s): %w; "+
			"set a port above 1023 or give the process CAP_NET_BIND_SERVICE", a, keys, err)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return nil, fmt.Errorf(bindProblem+"Cannot assign requested address (%s): %w; set an address of this machine",
			a, keys, err)
	case err != nil:
		return nil, fmt.Errorf("cannot listen on %s (%s): %w; set an address of this machine", a, keys, err)
	}
	if p.Backlog > 0 {
		if err := setBacklog(l, p.Backlog); err != nil {
			return nil, errors.Join(fmt.Errorf("cannot set the listen backlog of %s: %w", a, err), l.Close())
		}
	}
	return l, nil
}

// listenTCP listens with the socket options of Hadoop's RPC server: no Multipath TCP, and keep-alive with the kernel's
// settings. Go's default keep-alive settings would reset the connections of a NameNode whose machine pauses for 150 s.
// All JournalNodes would do so at the same time, so the NameNode would lose its quorum and abort.
func listenTCP(network, address string) (net.Listener, error) {
	config := net.ListenConfig{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: -1, Interval: -1, Count: -1}}
	config.SetMultipathTCP(false)
	return config.Listen(context.Background(), network, address)
}

// setBacklog sets the length of the listen queue by calling listen(2) again on the listening socket.
func setBacklog(l net.Listener, n int) error {
	tcp, ok := l.(*net.TCPListener)
	if !ok {
		return nil
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return err
	}
	var lerr error
	if err := raw.Control(func(fd uintptr) { lerr = unix.Listen(int(fd), n) }); err != nil {
		return err
	}
	return lerr
}
