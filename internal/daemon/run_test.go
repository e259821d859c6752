package daemon

import (
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"gojn/hadooprpc"
	"gojn/internal/base/logging"
	"gojn/internal/testing/nodetest"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// A blockedNode is a node with one journal call that is blocked while syncing its segment.
type blockedNode struct {
	*node
	gate   *diskGate
	dir    string
	result chan error // receives the result of the blocked call
	code   chan int   // receives the exit code from runUntilSignal
}

// startBlockedNode starts a node through runUntilSignal, writes transactions 1 to 3, and leaves a call for transactions
// 4 to 6 blocked in its sync.
func startBlockedNode(t *testing.T, grace, limit time.Duration) *blockedNode {
	t.Helper()
	dir := t.TempDir()
	armed := make(chan struct{})
	g := newDiskGate(func(op memfs.Op) bool {
		select {
		case <-armed:
			return op.Kind == "syncdata" && strings.Contains(op.Path, "edits_inprogress")
		default:
			return false
		}
	})
	settings, conf := configure(t, nodetest.Loopback(dir))
	h := &blockedNode{node: &node{log: nodetest.NewLog(), signals: make(chan os.Signal, 2), ended: true}, gate: g, dir: dir,
		result: make(chan error, 1), code: make(chan int, 1)}
	up := make(chan *Daemon, 1)
	begin := func() (*Daemon, error) {
		d, err := testOptions.start(settings, conf, g.wrap(vfs.OS()), logging.NewLogger(h.log))
		if d != nil {
			d.stopGrace, d.stopTimeout = grace, limit
		}
		return d, err
	}
	go func() {
		code, err := runUntilSignal(begin, func(d *Daemon) { up <- d }, h.signals, logging.NewLogger(h.log))
		if err != nil {
			t.Error(err)
		}
		h.code <- code
	}()
	select {
	case h.Daemon = <-up:
	case <-h.code:
		t.FailNow()
	}
	c := nodetest.Dial(t, h.addr(), "ns1")
	c.Write(3, 10)
	close(armed)
	go func() { h.result <- c.Journal(1, 4, 3, 10) }()
	<-g.waiting
	return h
}

func (h *blockedNode) segmentEnd(t *testing.T) editlog.TxID {
	t.Helper()
	return nodetest.ScanSegment(t, filepath.Join(h.dir, "edits/ns1/current/edits_inprogress_0000000000000000001")).End
}

// wantExitCode waits for runUntilSignal to return and checks the exit code.
func (h *blockedNode) wantExitCode(t *testing.T, want int) {
	t.Helper()
	select {
	case code := <-h.code:
		if code != want {
			t.Errorf("ended with exit code %d, want %d", code, want)
		}
	case <-time.After(nodetest.Timeout):
		t.Fatalf("it does not end:\n%s", h.log.Text())
	}
}

// TestStopCompletesCallInFlight: a call that finishes within the shutdown grace period is acknowledged, and its edits
// are on disk.
func TestStopCompletesCallInFlight(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	h := startBlockedNode(t, time.Hour, 2*time.Hour)
	h.signals <- syscall.SIGTERM
	h.log.Await(t, nil, 1, "RECEIVED SIGNAL 15")
	nodetest.Poll(t, "the RPC port closes", func() bool {
		c, err := net.Dial("tcp", h.addr())
		if err == nil {
			_ = c.Close()
		}
		return err != nil
	})
	select {
	case err := <-h.result:
		t.Fatalf("answered before it was written: %v", err)
	default:
	}
	if resp, _ := nodetest.Get(t, h.webURL+"/readyz"); resp.StatusCode != 503 {
		t.Errorf("ready while stopping: %s", resp.Status)
	}
	h.gate.release()
	if err := <-h.result; err != nil {
		t.Errorf("the call in flight: %v", err)
	}
	h.wantExitCode(t, 143)
	if end := h.segmentEnd(t); end != 6 {
		t.Errorf("acknowledged up to 6, on disk up to %d", end)
	}
	if len(h.log.Matching("cut off")) > 0 {
		t.Errorf("log:\n%s", h.log.Text())
	}
}

// TestStopAbortsBlockedCall: shutdown abandons a blocked call without a response when the timeout expires or a second
// signal arrives.
func TestStopAbortsBlockedCall(t *testing.T) {
	for _, c := range []struct {
		name         string
		grace, limit time.Duration
		second       bool
		line         string
	}{
		{"the disk hangs", 20 * time.Millisecond, 200 * time.Millisecond, false, "stop: a disk does not respond"},
		{"a second signal", time.Hour, 2 * time.Hour, true, "stop: received a second signal"},
	} {
		t.Run(c.name, func(t *testing.T) {
			defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
			h := startBlockedNode(t, c.grace, c.limit)
			h.signals <- syscall.SIGINT
			if c.second {
				h.log.Await(t, nil, 1, "RECEIVED SIGNAL 2")
				h.signals <- syscall.SIGINT
			}
			h.wantExitCode(t, 130)
			if len(h.log.Matching(c.line)) != 1 {
				t.Errorf("log:\n%s", h.log.Text())
			}
			if !c.second {
				var remote *hadooprpc.RemoteError
				if err := <-h.result; err == nil || errors.As(err, &remote) {
					t.Errorf("a call that was not written was answered: %v", err)
				}
			}
			// A real process would have exited by now. The remaining steps let the goroutines finish.
			h.gate.release()
			if c.second {
				if err := <-h.result; err != nil { // exiting the process would have aborted the call
					t.Logf("cut: %v", err)
				}
			}
			nodetest.Must(t, h.Daemon.node.Close()) // wait for the disk here, since goleak waits only half a second
			h.running.Wait()
		})
	}
}

// TestStopAbortsDownload: shutdown aborts a slow download, and the client sees that the download is incomplete.
func TestStopAbortsDownload(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	n, _ := startNode(t, "dfs.image.transfer.bandwidthPerSec", "64k")
	n.stopGrace = 20 * time.Millisecond
	c := nodetest.Dial(t, n.addr(), "j1")
	c.Write(8, 64<<10)
	nodetest.Must(t, c.Finalize(1, 8))
	resp, err := nodetest.HTTPClient.Get(n.webURL + "/getJournal?jid=j1&segmentTxId=1")
	nodetest.Must(t, err)
	n.shutdown()
	got, err := io.ReadAll(resp.Body)
	if err == nil || int64(len(got)) >= resp.ContentLength {
		t.Errorf("%d bytes of %d, %v", len(got), resp.ContentLength, err)
	}
	nodetest.Must(t, resp.Body.Close())
	c.Close()
	if len(n.log.Matching("HTTP downloads took too long")) != 1 || len(n.log.Matching("a disk does not respond")) > 0 {
		t.Errorf("log:\n%s", n.log.Text())
	}
}

// TestSignalDuringStart: a signal stops the node even while startup is blocked on a disk.
func TestSignalDuringStart(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	for _, comesUp := range []bool{false, true} {
		g := newDiskGate(func(op memfs.Op) bool { return op.Kind == "statfs" })
		settings, conf := configure(t, nodetest.Loopback(t.TempDir()))
		log, signals, code := nodetest.NewLog(), make(chan os.Signal, 2), make(chan int, 1)
		begun := make(chan struct{})
		begin := func() (*Daemon, error) {
			defer close(begun)
			return testOptions.start(settings, conf, g.wrap(vfs.OS()), logging.NewLogger(log))
		}
		go func() {
			n, _ := runUntilSignal(begin, func(*Daemon) { t.Error("up") }, signals, logging.NewLogger(log))
			code <- n
		}()
		<-g.waiting
		signals <- syscall.SIGTERM
		log.Await(t, nil, 1, "RECEIVED SIGNAL 15")
		if comesUp {
			g.release()
		} else {
			signals <- syscall.SIGTERM
		}
		if n := <-code; n != 143 {
			t.Errorf("exit code %d", n)
		}
		if comesUp {
			continue // goleak verifies that the node was stopped
		}
		settings.HTTP.BindHost = "192.0.2.1" // makes the abandoned startup fail, since the test process does not exit
		g.release()
		<-begun
	}
}

// TestStopReleasesResources: shutdown leaks no goroutines, file descriptors, or ports.
func TestStopReleasesResources(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	before := openFiles(t)
	n := startNodeOn(t, vfs.OS(), nodetest.Loopback(t.TempDir()))
	c := nodetest.Dial(t, n.addr(), "ns1")
	c.Write(2, 10)
	nodetest.Get(t, n.webURL+"/jmx")
	silent, err := net.Dial("tcp", strings.TrimPrefix(n.webURL, "http://")) // like a load balancer's TCP probe
	nodetest.Must(t, err)
	nodetest.Get(t, n.webURL+"/jmx") // ensures that the idle connection has been accepted
	n.shutdown()
	nodetest.Must(t, silent.Close())
	if err := c.Journal(1, 3, 1, 10); err == nil {
		t.Error("a call after the stop was answered")
	}
	c.Close()
	if cut := n.log.Matching("cut off"); len(cut) > 0 {
		t.Errorf("nothing was under way: %q", cut)
	}
	nodetest.Poll(t, "all descriptors closed", func() bool { return len(openFiles(t)) <= len(before) })
	for _, addr := range []string{n.addr(), strings.TrimPrefix(n.webURL, "http://")} {
		l, err := net.Listen("tcp", addr)
		if err != nil {
			t.Errorf("%s is still taken: %v", addr, err)
			continue
		}
		_ = l.Close()
	}
}

// TestServerFailureStopsNode: if a server fails, the process exits with code 1 (Java terminate(1)).
func TestServerFailureStopsNode(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	settings, conf := configure(t, nodetest.Loopback(t.TempDir()))
	log, signals := nodetest.NewLog(), make(chan os.Signal, 2)
	code, err := runUntilSignal(func() (*Daemon, error) { return testOptions.start(settings, conf, vfs.OS(), logging.NewLogger(log)) },
		func(d *Daemon) { d.serverErrors <- errors.New("accept: descriptor table on fire") }, signals, logging.NewLogger(log))
	if err != nil || code != 1 {
		t.Errorf("exit code %d, %v", code, err)
	}
	if len(log.Matching("level=ERROR", "server has failed", "on fire")) != 1 {
		t.Errorf("log:\n%s", log.Text())
	}
}

// TestStopClosesJournalsDespiteHungDisk: during shutdown, a journal whose disk hangs does not prevent the other
// journals from being closed.
func TestStopClosesJournalsDespiteHungDisk(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	h := startBlockedNode(t, 20*time.Millisecond, time.Hour)
	others := []string{"a", "b", "c", "d", "e", "f", "g"}
	for _, jid := range others {
		c := nodetest.Dial(t, h.addr(), jid)
		c.Must(c.Format())
	}
	h.signals <- syscall.SIGTERM
	nodetest.Poll(t, "the locks of the others are released", func() bool {
		for _, jid := range others {
			f, err := vfs.OS().OpenFile(filepath.Join(h.dir, "edits", jid, "in_use.lock"), os.O_RDWR, 0)
			nodetest.Must(t, err)
			err = f.Lock()
			nodetest.Must(t, f.Close())
			if err != nil {
				return false
			}
		}
		return true
	})
	h.gate.release()
	t.Logf("the call that hung: %v", <-h.result) // may succeed or fail, depending on timing
	h.wantExitCode(t, 143)
}
