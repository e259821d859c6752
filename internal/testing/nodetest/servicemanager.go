package nodetest

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// ServiceManager is the socket of a service manager and what came there.
type ServiceManager struct {
	t    *testing.T
	Path string
	Conn *net.UnixConn
}

// NewServiceManager listens on the socket that NOTIFY_SOCKET names.
func NewServiceManager(t *testing.T) *ServiceManager {
	t.Helper()
	name := filepath.Join(t.TempDir(), "notify")
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Net: "unixgram", Name: name})
	Must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return &ServiceManager{t: t, Path: name, Conn: conn}
}

// Next is the next message within a time; "" if there is none.
func (m *ServiceManager) Next(within time.Duration) string {
	m.t.Helper()
	Must(m.t, m.Conn.SetReadDeadline(time.Now().Add(within)))
	buf := make([]byte, 4096)
	n, err := m.Conn.Read(buf)
	if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
		m.t.Fatal(err)
	}
	return string(buf[:n])
}

// Until reads messages until one has the line, and returns all of them.
func (m *ServiceManager) Until(line string) []string {
	m.t.Helper()
	var all []string
	for end := time.Now().Add(Patience); time.Now().Before(end); {
		message := m.Next(time.Second)
		if message == "" {
			continue
		}
		all = append(all, message)
		if strings.Contains("\n"+message+"\n", "\n"+line+"\n") {
			return all
		}
	}
	m.t.Fatalf("no %s in %q", line, all)
	return nil
}

// Rest are the messages that are waiting.
func (m *ServiceManager) Rest() []string {
	m.t.Helper()
	raw, err := m.Conn.SyscallConn()
	Must(m.t, err)
	var all []string
	Must(m.t, raw.Control(func(fd uintptr) {
		buf := make([]byte, 4096)
		for {
			var n int
			if n, _, err = syscall.Recvfrom(int(fd), buf, syscall.MSG_DONTWAIT); err != nil {
				return
			}
			all = append(all, string(buf[:n]))
		}
	}))
	if !errors.Is(err, syscall.EAGAIN) {
		m.t.Fatal(err)
	}
	return all
}
