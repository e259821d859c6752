package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/testing/nodetest"
)

// TestNotifiesSystemd: the node sends READY to systemd once it is serving and its journals are open, then WATCHDOG
// periodically, and STOPPING as its last message when shutdown begins.
func TestNotifiesSystemd(t *testing.T) {
	dir := t.TempDir()
	before := launch(t, nil, nodetest.Defines(nodetest.Loopback(dir))...).awaitReady() // leaves a journal for the next start
	nodetest.Dial(t, before.rpc, "ns1").Write(3, 10)
	stopNode(t, before)

	m := nodetest.NewServiceManager(t)
	p := launch(t, []string{"NOTIFY_SOCKET=" + m.Path, "WATCHDOG_USEC=800000"}, nodetest.Defines(nodetest.Loopback(dir))...)
	sent := m.ReadUntil("READY=1")
	ready := sent[len(sent)-1]
	p.awaitReady()
	status := fmt.Sprintf("READY=1\nSTATUS=1 journal: ns1; not receiving edits: ns1; RPC %s, HTTP %s", p.rpc, strings.TrimPrefix(p.web, "http://"))
	if ready != "EXTEND_TIMEOUT_USEC=35000000\n"+status {
		t.Errorf("%q, want %q", ready, status)
	}
	// The kernel accepts connections even before the node serves them, so only a response proves readiness.
	if resp, body := nodetest.Get(t, p.web+"/health"); resp.StatusCode != 200 || !strings.Contains(body, `"ns1"`) {
		t.Errorf("ready, and %s %s", resp.Status, body)
	}
	if ok, err := nodetest.Dial(t, p.rpc, "ns1").IsFormatted(); !ok || err != nil {
		t.Errorf("ready, and the journal: %t, %v", ok, err)
	}
	for range 3 {
		m.ReadUntil("WATCHDOG=1")
	}
	nodetest.Must(t, nodetest.Dial(t, p.rpc, "ns2\nMAINPID=1").Format())
	news := strings.NewReplacer("READY=1\n", "", "1 journal: ns1", "2 journals: ns1, ns2 MAINPID=1", "edits: ns1", "edits: ns1, ns2 MAINPID=1").Replace(status)
	for _, message := range m.ReadUntil(news) {
		if strings.Contains(message, "\nMAINPID") {
			t.Errorf("a stranger's words: %q", message)
		}
	}

	waiting := m.Drain()
	nodetest.Must(t, p.cmd.Process.Signal(syscall.SIGTERM))
	stop := m.ReadUntil("STOPPING=1")
	if code := p.awaitExit(); code != 143 {
		t.Errorf("exit code %d:\n%s", code, p.log.Text())
	}
	if last := stop[len(stop)-1]; last != "STOPPING=1\nSTATUS=stopping" {
		t.Errorf("%q", last)
	}
	if after := m.Drain(); len(after) > 0 {
		t.Errorf("after the stop began: %q", after)
	}
	for _, message := range append(append(sent[:len(sent)-1], waiting...), stop[:len(stop)-1]...) {
		if strings.Contains(message, "READY") || strings.Contains(message, "STOPPING") {
			t.Errorf("out of order: %q", message)
		}
	}
	if warned := p.log.Matching("level=WARN", "service manager"); len(warned) > 0 {
		t.Errorf("%q", warned)
	}
}

// TestUnusableNotifySocket: if NOTIFY_SOCKET is unusable, the node warns about it once and keeps running.
func TestUnusableNotifySocket(t *testing.T) {
	m := nodetest.NewServiceManager(t)
	nodetest.Must(t, m.Conn.Close())
	nodetest.Must(t, os.RemoveAll(m.Path))
	for _, env := range [][]string{
		{"NOTIFY_SOCKET=" + m.Path, "WATCHDOG_USEC=80000"}, {"NOTIFY_SOCKET=nonsense"},
		{"NOTIFY_SOCKET=" + m.Path, "WATCHDOG_USEC=x"},
	} {
		p := launch(t, env, nodetest.Defines(nodetest.Loopback(t.TempDir()))...).awaitReady()
		for range 5 {
			if resp, _ := nodetest.Get(t, p.web+"/readyz"); resp.StatusCode != 200 {
				t.Error(resp.Status)
			}
		}
		want := 1
		if strings.Contains(strings.Join(env, " "), "=x") {
			want = 2 // one warning for WATCHDOG_USEC and one for the socket
		}
		p.log.Await(t, nil, want, "level=WARN", "service manager")
		nodetest.Must(t, p.cmd.Process.Signal(syscall.SIGTERM))
		code := p.awaitExit()
		warned := p.log.Matching("level=WARN", "service manager")
		if code != 143 || len(warned) != want {
			t.Errorf("%q: exit code %d, %q", env, code, warned)
		}
	}
}

// TestNotifyFailedStart: systemctl status shows why a start failed.
func TestNotifyFailedStart(t *testing.T) {
	m := nodetest.NewServiceManager(t)
	for arg, want := range map[string]string{
		"-Ddfs.journalnode.rpc-address=127.0.0.1:no": "dfs.journalnode.rpc-address",
		"--config=/not/there":                        "--config /not/there",
	} {
		p := launch(t, []string{"NOTIFY_SOCKET=" + m.Path}, arg)
		if code := p.awaitExit(); code != exitStartFailed {
			t.Errorf("%s: exit code %d", arg, code)
		}
		if sent := m.Drain(); len(sent) != 1 || !strings.HasPrefix(sent[0], "STATUS=failed to start: ") || !strings.Contains(sent[0], want) {
			t.Errorf("%s: %q", arg, sent)
		}
	}
}

// TestOpensAllJournalsAtStartup: the node opens all journals on disk at startup. A journal that cannot be opened is
// reported in the log, in /health and to systemd, and does not affect the other journals.
func TestOpensAllJournalsAtStartup(t *testing.T) {
	dir := t.TempDir()
	before := launch(t, nil, nodetest.Defines(nodetest.Loopback(dir))...).awaitReady()
	ids := []string{"a", "b", "c", "d", "e", "f", "g", "h", "i", "j"}
	for _, jid := range ids {
		nodetest.Must(t, nodetest.Dial(t, before.rpc, jid).Format())
	}
	stopNode(t, before)
	nodetest.Must(t, os.WriteFile(filepath.Join(dir, "edits", "c", "current", "VERSION"), []byte("no version"), 0o644))

	m := nodetest.NewServiceManager(t)
	p := launch(t, []string{"NOTIFY_SOCKET=" + m.Path}, nodetest.Defines(nodetest.Loopback(dir))...).awaitReady()
	sent := m.ReadUntil("READY=1")
	const want = "EXTEND_TIMEOUT_USEC=35000000\nREADY=1\nSTATUS=10 journals, 1 of them unhealthy: c (cannot be read), a, b, d, e, f, g, h, ...; not receiving edits: a, b, d, e, f, g, h, i, ...; RPC "
	if ready := sent[len(sent)-1]; !strings.HasPrefix(ready, want) {
		t.Errorf("%q", ready)
	}
	if got := p.log.Await(t, p.done, 1, "level=ERROR", "a journal on disk cannot be opened", "jid=c"); len(got) != 1 {
		t.Errorf("log:\n%s", p.log.Text())
	}
	resp, body := nodetest.Get(t, p.web+"/health")
	if resp.StatusCode != 503 || strings.Count(body, `"status": "ok"`) != len(ids)-1 {
		t.Errorf("%s %s", resp.Status, body)
	}
	if ok, err := nodetest.Dial(t, p.rpc, "j").IsFormatted(); !ok || err != nil {
		t.Errorf("another journal: %t, %v", ok, err)
	}
	nodetest.Must(t, p.cmd.Process.Signal(syscall.SIGTERM))
	if code := p.awaitExit(); code != 143 {
		t.Error(code)
	}
}
