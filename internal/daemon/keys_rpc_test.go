package daemon

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gojn/hadooprpc"
	"gojn/internal/base/logging"
	"gojn/internal/testing/nodetest"
	pb "gojn/qjournalpb"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// testHandlerCountSetting checks that the handler count limits the concurrent calls on a journal, and that further
// calls are queued.
func testHandlerCountSetting(t *testing.T) {
	for _, handlers := range []int{2, 3} {
		const calls = 6
		g := newDiskGate(func(op memfs.Op) bool { return op.Kind == "open" && strings.HasSuffix(op.Path, "/current/VERSION") })
		n := startNodeOn(t, g.wrap(vfs.OS()), nodetest.With(nodetest.Loopback(t.TempDir()), "dfs.journalnode.handler.count", strconv.Itoa(handlers)))
		results := make(chan error, calls)
		for range calls {
			c := nodetest.Dial(t, n.addr(), "j1")
			go func() {
				results <- c.Call("getJournalCTime", &pb.GetJournalCTimeRequestProto{Jid: c.ID()}, &pb.GetJournalCTimeResponseProto{})
			}()
		}
		nodetest.Poll(t, "all calls are read, and the handlers are busy", func() bool {
			s := n.rpc.Stats()
			return s.Running+s.Queued == calls && s.Running >= handlers // a call counts as queued until it gets a handler
		})
		if s := n.rpc.Stats(); s.Running != handlers {
			t.Errorf("%d handlers: %d calls run, %d wait", handlers, s.Running, s.Queued)
		}
		g.release()
		for range calls {
			var remote *hadooprpc.RemoteError // there is no VERSION
			if err := <-results; !errors.As(err, &remote) {
				t.Errorf("%v", err)
			}
		}
	}
}

// testDataLengthSetting checks that an oversized RPC message makes the server close the connection without a response.
func testDataLengthSetting(t *testing.T) {
	for _, c := range []struct {
		limit  string
		closed bool
	}{{"1000", true}, {"100000", false}} {
		n, _ := startNode(t, "ipc.maximum.data.length", c.limit)
		j := nodetest.Dial(t, n.addr(), "j1")
		nodetest.Must(t, j.Format())
		j.NewEpoch()
		nodetest.Must(t, j.StartSegment(1))
		nodetest.Must(t, j.Journal(1, 1, 1, 100))
		err := j.Journal(1, 2, 1, 2000)
		var remote *hadooprpc.RemoteError
		if closed := err != nil && !errors.As(err, &remote); closed != c.closed {
			t.Errorf("limit %s: %v", c.limit, err)
		}
		if logged := len(n.log.Matching("frame length out of range", "limit="+c.limit)) == 1; logged != c.closed {
			t.Errorf("limit %s: logged %t", c.limit, logged)
		}
	}
	n, _ := startNode(t, "ipc.maximum.data.length", "1000")
	raw, err := net.Dial("tcp", n.addr())
	nodetest.Must(t, err)
	defer func() { _ = raw.Close() }()
	_, err = raw.Write([]byte("hrpc\x09\x00\x00" + "\x00\x00\x03\xe9")) // 1001
	nodetest.Must(t, err)
	nodetest.Must(t, raw.SetReadDeadline(time.Now().Add(nodetest.Timeout)))
	if got, err := io.ReadAll(raw); len(got) > 0 || err != nil {
		t.Errorf("the server output %q, %v; want nothing and the end", got, err)
	}
}

func testResponseSizeSetting(t *testing.T) {
	for _, c := range []struct {
		size string
		want bool
	}{{"10", true}, {"0", true}, {"1048576", false}} {
		n, _ := startNode(t, "ipc.server.max.response.size", c.size)
		if _, err := nodetest.Dial(t, n.addr(), "j1").IsFormatted(); err != nil {
			t.Fatal(err)
		}
		n.shutdown() // ensures that the log is complete
		if got := len(n.log.Matching("large response", "isFormatted")) == 1; got != c.want {
			t.Errorf("%s: logged %t", c.size, got)
		}
	}
}

// testMaxConnectionsSetting checks that a connection beyond the limit is accepted and then closed.
func testMaxConnectionsSetting(t *testing.T) {
	n, _ := startNode(t, "ipc.server.max.connections", "2")
	a, b := nodetest.Dial(t, n.addr(), "j1"), nodetest.Dial(t, n.addr(), "j1")
	for _, c := range []*nodetest.Client{a, b} {
		if _, err := c.IsFormatted(); err != nil {
			t.Fatal(err)
		}
	}
	var remote *hadooprpc.RemoteError
	if _, err := nodetest.Dial(t, n.addr(), "j1").IsFormatted(); err == nil || errors.As(err, &remote) {
		t.Errorf("the third connection: %v", err)
	}
	b.Close()
	nodetest.Poll(t, "there is room again", func() bool { return n.rpc.Stats().Connections < 2 })
	if _, err := nodetest.Dial(t, n.addr(), "j1").IsFormatted(); err != nil {
		t.Errorf("after one has gone: %v", err)
	}
}

// testIdleSetting checks that each scan closes up to ipc.client.kill.max idle connections, provided that at least
// ipc.client.idlethreshold connections are open.
func testIdleSetting(t *testing.T) {
	for _, c := range []struct {
		threshold, kill string
		open, left      int
	}{
		{"4", "1", 5, 3},  // two scans
		{"3", "0", 12, 0}, // one scan, because Hadoop effectively treats a kill.max of 0 as no limit
		{"0", "10", 2, 0},
	} {
		t.Run(fmt.Sprintf("threshold %s, kill %s", c.threshold, c.kill), func(t *testing.T) {
			t.Parallel()
			n, _ := startNode(t, "ipc.client.idlethreshold", c.threshold, "ipc.client.kill.max", c.kill,
				"ipc.client.connection.maxidletime", "1", "ipc.client.connection.idle-scan-interval.ms", "5000")
			for range c.open {
				if _, err := nodetest.Dial(t, n.addr(), "j1").IsFormatted(); err != nil {
					t.Fatal(err)
				}
			}
			nodetest.Poll(t, "so many are left", func() bool { return n.rpc.Stats().Connections == c.left })
		})
	}
	t.Run("no connection is idle yet", func(t *testing.T) {
		settings, _ := configure(t, nodetest.With(nodetest.Loopback(t.TempDir()), "ipc.client.connection.maxidletime", "70000",
			"ipc.client.connection.idle-scan-interval.ms", "80000"))
		n, _ := startNode(t)
		server := newRPCServer(settings, n.node, n.rpcMetrics, logging.NewLogger(io.Discard))
		if server.MaxIdleTime != 70*time.Second || server.IdleScanInterval != 80*time.Second {
			t.Errorf("%v, %v", server.MaxIdleTime, server.IdleScanInterval)
		}
	})
}

// testPurgeIntervalSetting checks only that the interval reaches the RPC server, since its minimum of one minute is too
// long to wait for. Package hadooprpc tests the behavior.
func testPurgeIntervalSetting(t *testing.T) {
	n, _ := startNode(t)
	for value, want := range map[string]time.Duration{"": 15 * time.Minute, "1": time.Minute, "40": 40 * time.Minute} {
		keys := nodetest.Loopback(t.TempDir())
		if value != "" {
			keys["ipc.server.purge.interval"] = value
		}
		settings, _ := configure(t, keys)
		if got := newRPCServer(settings, n.node, n.rpcMetrics, logging.NewLogger(io.Discard)).PurgeInterval; got != want {
			t.Errorf("%q: %v, want %v", value, got, want)
		}
	}
}

// testListenQueuesSetting checks the backlog of the RPC and HTTP listeners, which the kernel reports in tcpi_sacked.
func testListenQueuesSetting(t *testing.T) {
	n, _ := startNode(t, "ipc.server.listen.queue.size", "7", "hadoop.http.socket.backlog.size", "9")
	for addr, want := range map[string]uint32{n.addr(): 7, strings.TrimPrefix(n.webURL, "http://"): 9} {
		_, port, err := net.SplitHostPort(addr)
		nodetest.Must(t, err)
		found := false
		entries, err := os.ReadDir("/proc/self/fd")
		nodetest.Must(t, err)
		for _, e := range entries {
			fd, err := strconv.Atoi(e.Name())
			nodetest.Must(t, err)
			name, err := unix.Getsockname(fd)
			if err != nil {
				continue
			}
			in4, ok := name.(*unix.SockaddrInet4)
			if !ok || strconv.Itoa(in4.Port) != port {
				continue
			}
			if listening, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ACCEPTCONN); err != nil || listening == 0 {
				continue
			}
			info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
			nodetest.Must(t, err)
			found = true
			if info.Sacked != want {
				t.Errorf("the queue of %s has %d places, want %d", addr, info.Sacked, want)
			}
		}
		if !found {
			t.Errorf("there is no listener on %s", addr)
		}
	}
}

// testSlowRPCSetting checks that a call is logged if it takes much longer than its method's mean and exceeds the
// threshold, but only once there are enough samples (Server.logSlowRpcCalls in Java).
func testSlowRPCSetting(t *testing.T) {
	for _, c := range []struct {
		keys []string
		want bool
	}{
		{[]string{"ipc.server.log.slow.rpc", "true"}, true},
		{[]string{"ipc.server.log.slow.rpc", "true", "ipc.server.log.slow.rpc.threshold.ms", "90"}, true},
		{[]string{"ipc.server.log.slow.rpc", "true", "ipc.server.log.slow.rpc.threshold.ms", "100"}, false},
		{nil, false},
	} {
		n, _ := startNode(t, c.keys...)
		settings, _ := configure(t, nodetest.With(nodetest.Loopback(t.TempDir()), c.keys...))
		log := nodetest.NewLog()
		done := newRPCServer(settings, n.node, n.rpcMetrics, logging.NewLogger(log)).Observer.CallDone
		call := func(method string, took time.Duration) {
			done(hadooprpc.CallInfo{Resolved: true, Method: method, Key: "j1", Processing: took, Remote: &net.TCPAddr{}})
		}
		call("journal", 100*time.Millisecond) // not logged, because there is no mean yet
		for i := range 1024 {
			call("journal", time.Duration(1+i%2)*time.Millisecond)
		}
		if len(log.Lines()) > 0 {
			t.Errorf("%q: too early: %q", c.keys, log.Lines())
		}
		call("heartbeat", 100*time.Millisecond) // another method has a mean of its own
		call("journal", 3*time.Millisecond)
		call("journal", 100*time.Millisecond)
		if got := len(log.Matching("slow RPC", "method=journal", "jid=j1", "took_ms=100")) == 1; got != c.want || len(log.Lines()) > 1 {
			t.Errorf("%q: logged %q", c.keys, log.Lines())
		}
		counted := map[bool]float64{true: 1}[c.want]
		activity, _ := rpcBeansOf(t, n)
		wantCounts(t, activity, map[string]float64{"RpcSlowCalls": counted})
	}
}

func wantDir(t *testing.T, dir string, want bool) {
	t.Helper()
	info, err := os.Stat(dir)
	if got := err == nil && info.IsDir(); got != want {
		t.Errorf("%s is there: %t, want %t", filepath.Base(dir), got, want)
	}
}

func permOf(t *testing.T, dir string) int {
	t.Helper()
	info, err := os.Stat(dir)
	nodetest.Must(t, err)
	return int(info.Mode().Perm())
}

// isOpenWithDSync reports whether this process has the file open for synchronous writes.
func isOpenWithDSync(t *testing.T, name string) bool {
	t.Helper()
	entries, err := os.ReadDir("/proc/self/fd")
	nodetest.Must(t, err)
	for _, e := range entries {
		if target, err := os.Readlink("/proc/self/fd/" + e.Name()); err == nil && target == name {
			return readProcField(t, "/proc/self/fdinfo/"+e.Name(), "flags:", 8)&unix.O_DSYNC != 0
		}
	}
	t.Fatalf("%s is not open", name)
	return false
}

// readProcField returns the number that follows label in a /proc file.
func readProcField(t *testing.T, file, label string, base int) int64 {
	t.Helper()
	text, err := os.ReadFile(file)
	nodetest.Must(t, err)
	for line := range strings.Lines(string(text)) {
		if rest, ok := strings.CutPrefix(line, label); ok {
			n, err := strconv.ParseInt(strings.Fields(rest)[0], base, 64)
			nodetest.Must(t, err)
			return n
		}
	}
	t.Fatalf("no %s in %s", label, file)
	return 0
}
