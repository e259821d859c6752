package daemon

import (
	"errors"
	"log/slog"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"gojn/internal/base/logging"
	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// startWithSystemd starts a node on fsys that sends its notifications to m.
func startWithSystemd(t *testing.T, m *nodetest.ServiceManager, fsys vfs.FS, watchdog, dir string, openTimeout time.Duration) (n *node, stop func()) {
	t.Helper()
	t.Setenv("NOTIFY_SOCKET", m.Path)
	t.Setenv("WATCHDOG_USEC", watchdog)
	settings, conf := configure(t, nodetest.Loopback(dir))
	log := nodetest.NewLog()
	notifier := newSystemd(logging.NewLogger(log))
	notifier.openTimeout, notifier.interval = openTimeout, time.Millisecond
	d, err := testOptions.start(settings, conf, fsys, logging.NewLogger(log))
	nodetest.Must(t, err)
	notifier.startReporting(d)
	return &node{Daemon: d, log: log}, func() { d.stop(logging.NewLogger(log), nil) }
}

// TestNotReadyWhileOpening: the node serves requests while it opens its journals, but reports readiness to systemd only
// afterward.
func TestNotReadyWhileOpening(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	dir := t.TempDir()
	before := startNodeOn(t, vfs.OS(), nodetest.Loopback(dir))
	c := nodetest.Dial(t, before.addr(), "ns1")
	c.Write(3, 10)
	c.Close()
	before.shutdown()

	g := newDiskGate(func(op memfs.Op) bool { return op.Kind == "open" && strings.Contains(op.Path, "edits_inprogress") })
	m := nodetest.NewServiceManager(t)
	d, stop := startWithSystemd(t, m, g.wrap(vfs.OS()), "", dir, time.Hour)
	<-g.waiting
	if resp, _ := nodetest.Get(t, d.webURL+"/livez"); resp.StatusCode != 200 {
		t.Error(resp.Status)
	}
	if sent := m.Drain(); len(sent) != 1 || !strings.HasPrefix(sent[0], "STATUS=opening journals; RPC ") {
		t.Errorf("while a journal opens: %q", sent)
	}
	g.release()
	m.ReadUntil("READY=1")
	stop()
	m.ReadUntil("STOPPING=1")
}

// TestReadyWhileADiskHangs: if a disk hangs, the node reports readiness after a timeout, and its status lists the
// affected journals.
func TestReadyWhileADiskHangs(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	dir := t.TempDir()
	before := startNodeOn(t, vfs.OS(), nodetest.Loopback(dir))
	nodetest.Must(t, nodetest.Dial(t, before.addr(), "ns0").Format())
	c := nodetest.Dial(t, before.addr(), "ns1")
	c.Write(3, 10)
	c.Close()
	before.shutdown()

	g := newDiskGate(func(op memfs.Op) bool { return op.Kind == "open" && strings.Contains(op.Path, "edits_inprogress") })
	m := nodetest.NewServiceManager(t)
	d, stop := startWithSystemd(t, m, g.wrap(vfs.OS()), "", dir, time.Millisecond)
	d.opener.timeout = time.Hour
	<-g.waiting
	m.ReadUntil("READY=1")
	addresses := "; RPC " + d.rpcAddr.String() + ", HTTP " + strings.TrimPrefix(d.webURL, "http://")
	other := nodetest.Dial(t, d.rpcAddr.String(), "ns0")
	if ok, err := other.IsFormatted(); !ok || err != nil {
		t.Errorf("another journal: %t, %v", ok, err)
	}
	other.Close()
	nodetest.Must(t, nodetest.Dial(t, d.rpcAddr.String(), "ns2").Format()) // forces a status change even if ns0 was already open
	m.ReadUntil("STATUS=2 journals: ns0, ns2; not receiving edits: ns0, ns2; waiting for the disk of ns1" + addresses)
	if resp, body := nodetest.Get(t, d.webURL+"/health"); resp.StatusCode != 200 {
		t.Errorf("health of a start that is young: %s %s", resp.Status, body)
	}
	d.opener.timeout = 0
	if resp, body := nodetest.Get(t, d.webURL+"/health"); resp.StatusCode != 503 || strings.Count(body, `"ns1"`) != 1 ||
		!strings.Contains(body, "its disk does not answer") {
		t.Errorf("health while ns1 does not open: %s %s", resp.Status, body)
	}
	g.release()
	m.ReadUntil("STATUS=3 journals: ns0, ns1, ns2; not receiving edits: ns0, ns1, ns2" + addresses)
	if resp, body := nodetest.Get(t, d.webURL+"/health"); resp.StatusCode != 200 {
		t.Errorf("health when all are open: %s %s", resp.Status, body)
	}
	for _, message := range m.Drain() {
		if strings.Contains(message, "READY") {
			t.Errorf("once more: %q", message)
		}
	}
	stop()
	m.ReadUntil("STOPPING=1")
}

// startBlockedInOpen starts a node that blocks while opening its only journal, until g is released.
func startBlockedInOpen(t *testing.T) (m *nodetest.ServiceManager, g *diskGate, d *node, stop func()) {
	t.Helper()
	dir := t.TempDir()
	before := startNodeOn(t, vfs.OS(), nodetest.Loopback(dir))
	nodetest.Dial(t, before.addr(), "ns1").Write(3, 10)
	before.shutdown()
	g = newDiskGate(func(op memfs.Op) bool { return op.Kind == "open" && strings.Contains(op.Path, "edits_inprogress") })
	m = nodetest.NewServiceManager(t)
	d, stop = startWithSystemd(t, m, g.wrap(vfs.OS()), "", dir, time.Hour)
	<-g.waiting
	return m, g, d, stop
}

// TestReadyNotificationIsRetried: a failed readiness notification is retried.
func TestReadyNotificationIsRetried(t *testing.T) {
	m, g, d, stop := startBlockedInOpen(t)
	nodetest.Must(t, m.Conn.Close())
	nodetest.Must(t, os.RemoveAll(m.Path))
	g.release()
	d.log.Await(t, nil, 1, "cannot report to the service manager", "READY=1")
	var err error
	m.Conn, err = net.ListenUnixgram("unixgram", &net.UnixAddr{Net: "unixgram", Name: m.Path})
	nodetest.Must(t, err)
	m.ReadUntil("READY=1")
	stop()
	m.ReadUntil("STOPPING=1")
}

// TestStopWhileOpening: a node that is stopped while opening its journals never reports readiness.
func TestStopWhileOpening(t *testing.T) {
	m, g, d, stop := startBlockedInOpen(t)
	d.stopTimeout = 50 * time.Millisecond
	stop()
	g.release()
	d.running.Wait()
	sent := m.Drain()
	if len(sent) != 2 || sent[1] != "STOPPING=1\nSTATUS=stopping" {
		t.Errorf("%q", sent)
	}
}

// TestWatchdog: the node keeps notifying the watchdog while a disk hangs, but not while its RPC server is unresponsive.
func TestWatchdog(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	armed := make(chan struct{})
	g := newDiskGate(func(op memfs.Op) bool {
		select {
		case <-armed:
			return op.Kind == "syncdata"
		default:
			return false
		}
	})
	m := nodetest.NewServiceManager(t)
	d, stop := startWithSystemd(t, m, g.wrap(vfs.OS()), "400000", t.TempDir(), time.Hour)
	m.ReadUntil("WATCHDOG=1")
	c := nodetest.Dial(t, d.rpcAddr.String(), "ns1")
	c.Write(3, 10)
	close(armed)
	result := make(chan error, 1)
	go func() { result <- c.Journal(1, 4, 3, 10) }()
	<-g.waiting
	m.Drain()
	for range 3 {
		m.ReadUntil("WATCHDOG=1")
	}
	g.release()
	nodetest.Must(t, <-result)
	c.Close()

	listener, err := net.Listen("tcp", "127.0.0.1:0") // never accepts, to simulate a hung server
	nodetest.Must(t, err)
	defer func() { _ = listener.Close() }()
	hung := &Daemon{node: d.node, rpcAddr: listener.Addr(), webURL: d.webURL}
	sent := nodetest.NewServiceManager(t)
	t.Setenv("NOTIFY_SOCKET", sent.Path)
	output := nodetest.NewLog()
	s := newSystemd(logging.NewLogger(output))
	s.ping(hung, 20*time.Millisecond)
	if all := sent.Drain(); len(all) > 0 {
		t.Errorf("it does not answer, and sent %q", all)
	}
	if len(output.Matching("level=ERROR", "does not answer a call to its own RPC port")) != 1 {
		t.Errorf("log:\n%s", output.Text())
	}
	stop()
	m.ReadUntil("STOPPING=1")
}

// TestLocalAddresses: a node that listens on all addresses is reached over the loopback.
func TestLocalAddresses(t *testing.T) {
	for addr, want := range map[string]string{
		"0.0.0.0:8485": "127.0.0.1:8485", "[::]:8485": "127.0.0.1:8485 [::1]:8485",
		"192.0.2.7:1": "192.0.2.7:1", "[2001:db8::1]:2": "[2001:db8::1]:2",
	} {
		a, err := net.ResolveTCPAddr("tcp", addr)
		nodetest.Must(t, err)
		if got := strings.Join(localAddresses(a), " "); got != want {
			t.Errorf("%s: %s, want %s", addr, got, want)
		}
	}
}

// TestPingWithoutIPv6: a node on [::] is alive if one of the two loopback addresses reaches it.
func TestPingWithoutIPv6(t *testing.T) {
	for _, only := range []string{"127.0.0.1:0", "[::1]:0"} {
		t.Run(only, func(t *testing.T) {
			l, err := net.Listen("tcp", only)
			if err != nil {
				t.Skip(err) // this machine lacks the address family
			}
			nodetest.Must(t, l.Close())
			keys := nodetest.Loopback(t.TempDir())
			keys["dfs.journalnode.rpc-address"] = only
			n := startNodeOn(t, vfs.OS(), keys)
			m := nodetest.NewServiceManager(t)
			t.Setenv("NOTIFY_SOCKET", m.Path)
			everywhere := &net.TCPAddr{IP: net.IPv6unspecified, Port: n.rpcAddr.(*net.TCPAddr).Port}
			s := newSystemd(logging.NewLogger(n.log))
			s.ping(&Daemon{rpcAddr: everywhere, webURL: n.webURL, reporter: n.reporter}, nodetest.Timeout)
			if sent := m.Drain(); len(sent) != 1 || !strings.HasPrefix(sent[0], "WATCHDOG=1\n") {
				t.Errorf("%q\n%s", sent, n.log.Text())
			}
		})
	}
}

// TestNoServiceManager: without a service manager nothing is sent.
func TestNoServiceManager(t *testing.T) {
	s := newSystemd(slog.New(slog.DiscardHandler))
	d := &Daemon{}
	s.startReporting(d)
	s.notifyStartFailure(errors.New("x"))
	s.notifyStopping()
	(*systemd)(nil).notifyStopping()
	if d.systemd != nil || s.manager.Send(Ready) != nil {
		t.Error("it has a manager")
	}
}
