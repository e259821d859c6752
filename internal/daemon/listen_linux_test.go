package daemon

import (
	"net"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
)

func socketOption(t *testing.T, socket any, level, option int) (value int) {
	t.Helper()
	raw, err := socket.(syscall.Conn).SyscallConn()
	nodetest.Must(t, err)
	nodetest.Must(t, raw.Control(func(fd uintptr) { value, err = unix.GetsockoptInt(int(fd), level, option) }))
	nodetest.Must(t, err)
	return value
}

// TestSocketOptions: a port uses plain TCP, and its connections have keep-alive with the kernel's settings.
func TestSocketOptions(t *testing.T) {
	l, err := Port{Address: hadoopconf.SocketAddress{Host: "127.0.0.1"}}.Open(nil)
	nodetest.Must(t, err)
	defer func() { _ = l.Close() }()
	dialer := net.Dialer{KeepAlive: -1} // the client's socket shows the kernel's settings
	client, err := dialer.Dial("tcp", l.Addr().String())
	nodetest.Must(t, err)
	defer func() { _ = client.Close() }()
	accepted, err := l.Accept()
	nodetest.Must(t, err)
	defer func() { _ = accepted.Close() }()

	if got := socketOption(t, l, unix.SOL_SOCKET, unix.SO_PROTOCOL); got != unix.IPPROTO_TCP {
		t.Errorf("the listener's protocol is %d, want TCP", got)
	}
	if socketOption(t, accepted, unix.SOL_SOCKET, unix.SO_KEEPALIVE) == 0 {
		t.Error("keep-alive is off")
	}
	for name, option := range map[string]int{"time": unix.TCP_KEEPIDLE, "intvl": unix.TCP_KEEPINTVL, "probes": unix.TCP_KEEPCNT} {
		got := socketOption(t, accepted, unix.IPPROTO_TCP, option)
		want := socketOption(t, client, unix.IPPROTO_TCP, option)
		if got != want {
			t.Errorf("tcp_keepalive_%s is %d, want %d", name, got, want)
		}
	}
}
