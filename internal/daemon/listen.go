package daemon

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"

	"gojn/internal/config/hadoopconf"
)

// Hadoop's messages for a port that cannot be opened: HttpServer2.constructBindException, and for RPC NetUtils.wrapException.
const (
	bindProblem = "java.net.BindException: Problem binding to [%s] java.net.BindException: "
	httpInUse   = "java.net.BindException: Port in use: %s"
	rpcInUse    = bindProblem + "Address already in use"
)

// listen opens a port. keys are the configuration keys of its address, for errors, and inUse is Hadoop's message if it is taken.
// 0.0.0.0 is IPv4 only, as under Hadoop's java.net.preferIPv4Stack: Go would also listen on IPv6, where firewall rules for IPv4
// do not hold.
func (o Options) listen(a hadoopconf.SocketAddress, backlog int, keys, inUse string) (net.Listener, error) {
	network := "tcp"
	if ip, err := netip.ParseAddr(a.Host); err == nil && ip.Is4() {
		network = "tcp4"
	}
	if o.Listen != nil {
		return o.Listen(network, a.String())
	}
	l, err := net.Listen(network, a.String())
	switch {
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
	if backlog > 0 {
		if err := setBacklog(l, backlog); err != nil {
			return nil, errors.Join(fmt.Errorf("listen queue of %s: %w", a, err), l.Close())
		}
	}
	return l, nil
}

// setBacklog sets the length of the listen queue: a second listen(2) on a listening socket changes it.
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

// addressKeys names the keys that the address of a port comes from.
func addressKeys(server, bindHost string) string {
	key := "dfs.journalnode." + server + "-address"
	if bindHost != "" {
		key += " with dfs.journalnode." + server + "-bind-host"
	}
	return key
}

func portOf(a net.Addr) string {
	_, port, err := net.SplitHostPort(a.String())
	if err != nil {
		return "0"
	}
	return port
}
