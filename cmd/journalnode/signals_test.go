package main

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gojn/hadooprpc"
	"gojn/internal/config/keystore"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver"
)

// stopTimeout is the time within which a node must stop. It is the default HADOOP_STOP_TIMEOUT, after which Hadoop's
// scripts kill the process.
const stopTimeout = 5 * time.Second

// attachTerminal gives cmd a new pseudo-terminal as its controlling terminal, and returns a function that hangs it up.
func attachTerminal(t *testing.T, cmd *exec.Cmd) (hangUp func()) {
	t.Helper()
	master, tty := openTerminal(t)
	cmd.Stdin = tty
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	return func() { nodetest.Must(t, master.Close()) }
}

func openTerminal(t *testing.T) (master, tty *os.File) {
	t.Helper()
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	nodetest.Must(t, err)
	number, err := unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN)
	nodetest.Must(t, err)
	nodetest.Must(t, unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0))
	tty, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|syscall.O_NOCTTY, 0)
	nodetest.Must(t, err)
	t.Cleanup(func() {
		_ = tty.Close()
		_ = master.Close()
	})
	return master, tty
}

// TestSignals: a signal stops the node within five seconds with the exit code of a JVM, whatever connections are open.
func TestSignals(t *testing.T) {
	for sig, want := range map[syscall.Signal]struct {
		code int
		name string
	}{
		syscall.SIGTERM: {143, "RECEIVED SIGNAL 15: SIGTERM"},
		syscall.SIGINT:  {130, "RECEIVED SIGNAL 2: SIGINT"},
		syscall.SIGHUP:  {129, "RECEIVED SIGNAL 1: SIGHUP"},
	} {
		t.Run(want.name, func(t *testing.T) {
			dir := t.TempDir()
			cmd := exec.Command(executable, nodetest.Defines(nodetest.Loopback(dir))...)
			hangUp := attachTerminal(t, cmd)
			p := launchCmd(t, nil, cmd).awaitReady()
			c := nodetest.Dial(t, p.rpc, "ns1")
			c.Write(3, 10)
			web, err := net.Dial("tcp", strings.TrimPrefix(p.web, "http://"))
			nodetest.Must(t, err)
			defer func() { _ = web.Close() }()
			_, err = io.WriteString(web, "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n")
			nodetest.Must(t, err)
			if line, err := bufio.NewReader(web).ReadString('\n'); err != nil || !strings.Contains(line, "200") {
				t.Fatalf("%q %v", line, err)
			}

			began := time.Now()
			if sig == syscall.SIGHUP {
				hangUp()
			} else {
				nodetest.Must(t, p.cmd.Process.Signal(sig))
			}
			code := p.awaitExit()
			took := time.Since(began)
			t.Logf("stopped in %v", took)
			if code != want.code || took > stopTimeout {
				t.Errorf("exit code %d after %v, want %d", code, took, want.code)
			}
			if len(p.log.Matching(want.name)) != 1 || len(p.log.Matching("SHUTDOWN_MSG")) != 1 {
				t.Errorf("log:\n%s", p.log.Text())
			}
			if len(p.nonLogLines()) > 0 {
				t.Errorf("besides log lines: %q", p.nonLogLines())
			}
			// The segment stays as it is, for the next writer to recover.
			if scan := nodetest.ScanSegment(t, filepath.Join(dir, "edits/ns1/current/edits_inprogress_0000000000000000001")); scan.End != 3 {
				t.Errorf("the segment ends at %d", scan.End)
			}
		})
	}
}

// TestNohup: a signal that was ignored when the process started stays ignored.
func TestNohup(t *testing.T) {
	args := append([]string{"-c", `trap "" HUP; exec "$0" "$@"`, executable}, nodetest.Defines(nodetest.Loopback(t.TempDir()))...)
	p := launchCmd(t, nil, exec.Command("/bin/sh", args...)).awaitReady()
	nodetest.Must(t, p.cmd.Process.Signal(syscall.SIGHUP))
	if resp, _ := nodetest.Get(t, p.web+"/livez"); resp.StatusCode != 200 {
		t.Error(resp.Status)
	}
	nodetest.Must(t, p.cmd.Process.Signal(syscall.SIGTERM))
	if code := p.awaitExit(); code != 143 || len(p.log.Matching("RECEIVED SIGNAL")) != 1 {
		t.Errorf("exit code %d:\n%s", code, p.log.Text())
	}
}

// TestDaemonOutlivesTerminal: SIGHUP does not stop a node that was started in a terminal with its standard streams
// redirected.
func TestDaemonOutlivesTerminal(t *testing.T) {
	args := append([]string{"-c", `exec "$0" "$@" </dev/null`, executable}, nodetest.Defines(nodetest.Loopback(t.TempDir()))...)
	cmd := exec.Command("/bin/sh", args...)
	hangUp := attachTerminal(t, cmd)
	p := launchCmd(t, nil, cmd).awaitReady()
	hangUp()
	if p.log.Await(t, p.done, 1, "SIGHUP: ", "up to date") == nil {
		t.Errorf("it ended:\n%s", p.log.Text())
	}
}

// TestSIGQUITDumpsStacks: SIGQUIT writes the stacks of all goroutines to the log, and the node runs on.
func TestSIGQUITDumpsStacks(t *testing.T) {
	p := launch(t, nil, nodetest.Defines(nodetest.Loopback(t.TempDir()))...).awaitReady()
	nodetest.Get(t, p.web+"/livez")
	nodetest.Must(t, nodetest.Dial(t, p.rpc, "ns0").Format()) // both servers are now running
	for n := 1; n <= 2; n++ {
		nodetest.Must(t, p.cmd.Process.Signal(syscall.SIGQUIT))
		p.log.Await(t, p.done, n, "Full thread dump gojn journalnode under-test (go1.")
		p.log.Await(t, p.done, n, "gojn/hadooprpc.(*Server).Serve(") // each on a goroutine of its own
		p.log.Await(t, p.done, n, "gojn/servlet.(*Server).Serve(")
	}
	if resp, _ := nodetest.Get(t, p.web+"/livez"); resp.StatusCode != 200 {
		t.Error(resp.Status)
	}
	c := nodetest.Dial(t, p.rpc, "ns1")
	c.Write(3, 10)
}

// TestSIGABRTDumpsStacksAndExits: SIGABRT, which systemd's watchdog sends, ends the node with the stacks of all
// goroutines in the log.
func TestSIGABRTDumpsStacksAndExits(t *testing.T) {
	p := launch(t, nil, nodetest.Defines(nodetest.Loopback(t.TempDir()))...).awaitReady()
	nodetest.Must(t, p.cmd.Process.Signal(syscall.SIGABRT))
	if code := p.awaitExit(); code != 2 {
		t.Errorf("exit code %d", code)
	}
	stacks := 0
	for _, line := range p.log.Lines() {
		if strings.HasPrefix(line, "goroutine ") {
			stacks++
		}
	}
	if len(p.log.Matching("SIGABRT: abort")) != 1 || stacks < 8 { // by default, a crash prints only one stack
		t.Errorf("%d stacks:\n%s", stacks, p.log.Text())
	}
}

// TestHangupReloads: SIGHUP reloads the ACLs and keystores. If one of them is invalid, the node keeps its old version
// and still applies the others.
func TestHangupReloads(t *testing.T) {
	oldKeys, _ := nodetest.IssueStores(t, x509.ExtKeyUsageServerAuth)
	newKeys, _ := nodetest.IssueStores(t, x509.ExtKeyUsageServerAuth)
	store := func(keys string) map[string]string {
		return map[string]string{"ssl.server.keystore.location": keys, "ssl.server.keystore.password": "storepass"}
	}
	conf := nodetest.SSLDir(t, nodetest.SecureSite(t, "hadoop.security.authorization", "true"), store(oldKeys), nodetest.ClientKeys(t))
	write := func(file string, keys map[string]string) {
		nodetest.WriteFile(t, filepath.Join(conf, file), nodetest.SiteXML(keys))
	}
	write("hadoop-policy.xml", map[string]string{nodetest.QJournalACL: "hdfs"})
	cmd := exec.Command(executable, "--config", conf)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	p := launchCmd(t, nil, cmd).awaitReady()
	check := func(keys, user, other string) {
		t.Helper()
		data, err := os.ReadFile(keys)
		nodetest.Must(t, err)
		want, err := keystore.ReadKeys(data, "storepass", "")
		nodetest.Must(t, err)
		answer := nodetest.MustGetTLS(t, p.web+"/livez", &tls.Config{InsecureSkipVerify: true})
		if !answer.TLS.PeerCertificates[0].Equal(want[0].Leaf) {
			t.Errorf("another certificate than that of %s", keys)
		}
		for name, want := range map[string]bool{user: true, other: false} {
			if text, may := nodetest.MayConnect(t, p.rpc, hadooprpc.ClientConfig{Protocol: jnserver.QJournalProtocol, User: name}); may != want {
				t.Errorf("%s may: %t, %s", name, may, text)
			}
		}
	}
	check(oldKeys, "hdfs", "nn")
	hangUp := func(n int, parts ...string) {
		t.Helper()
		nodetest.Must(t, p.cmd.Process.Signal(syscall.SIGHUP))
		if p.log.Await(t, p.done, n, parts...) == nil {
			t.Fatalf("it ended:\n%s", p.log.Text())
		}
	}

	write("hadoop-policy.xml", map[string]string{nodetest.QJournalACL: "nn"})
	write("ssl-server.xml", store(newKeys))
	hangUp(1, "SIGHUP: access lists, the server's key stores, the client's key stores are up to date")
	check(newKeys, "nn", "hdfs")

	write("hadoop-policy.xml", map[string]string{nodetest.QJournalACL: "*", "security.qjournal.service.protocol.hosts": "10.0.0.0/99"})
	write("ssl-server.xml", store(oldKeys))
	hangUp(1, "SIGHUP: the server's key stores, the client's key stores are up to date")
	check(oldKeys, "nn", "hdfs")

	write("hadoop-policy.xml", map[string]string{nodetest.QJournalACL: "hdfs"})
	write("ssl-server.xml", store("/not/there"))
	hangUp(1, "SIGHUP: access lists, the client's key stores are up to date")
	check(oldKeys, "hdfs", "nn")

	nodetest.WriteFile(t, filepath.Join(conf, "hadoop-policy.xml"), "<configuration><property")
	hangUp(1, "level=ERROR", "SIGHUP: the configuration cannot be used", "hadoop-policy.xml")
	check(oldKeys, "hdfs", "nn")
	if got := p.log.Matching("level=ERROR", "stay as they were"); len(got) != 3 ||
		!strings.Contains(got[0], "10.0.0.0/99") || !strings.Contains(got[1], "/not/there") {
		t.Errorf("%q", got)
	}
}
