package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver"
)

// TestReload: reload returns once the node has applied the new ACLs, and fails if the node rejects them.
func TestReload(t *testing.T) {
	conf := nodetest.ConfDir(t, nodetest.With(nodetest.Loopback(t.TempDir()), "hadoop.security.authorization", "true"))
	policy := func(keys map[string]string) {
		nodetest.WriteFile(t, filepath.Join(conf, "hadoop-policy.xml"), nodetest.SiteXML(keys))
	}
	policy(map[string]string{nodetest.QJournalACL: "hdfs"})
	p := launch(t, nil, "--config", conf).awaitReady()
	reload := func(cmd *exec.Cmd, pid, code int, text, admitted string) {
		t.Helper()
		cmd.Env = []string{fmt.Sprint("MAINPID=", pid)}
		if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), text) {
			t.Errorf("%v, want %d and %q: %s", cmd.ProcessState, code, text, out)
		}
		for _, user := range []string{"hdfs", "nn"} {
			if _, may := nodetest.MayConnect(t, p.rpc, hadooprpc.ClientConfig{Protocol: jnserver.QJournalProtocol, User: user}); may != (user == admitted) {
				t.Errorf("%s may connect: %t", user, may)
			}
		}
	}
	pid := p.cmd.Process.Pid
	policy(map[string]string{nodetest.QJournalACL: "nn"})
	reload(exec.Command(executable, "reload"), pid, 0, "up to date", "nn")
	policy(map[string]string{nodetest.QJournalACL: "hdfs", "security.qjournal.service.protocol.hosts": "10.0.0.0/99"})
	reload(exec.Command(executable, "reload"), pid, 1, "10.0.0.0/99", "nn")
	reload(exec.Command(executable, "reload"), os.Getpid(), 2, "no control socket", "nn") // a SIGHUP would kill this test

	if os.Geteuid() == 0 {
		other := exec.Command("/proc/self/fd/3", "reload") // the other user cannot access the binary's directory
		program, err := os.Open(executable)
		nodetest.Must(t, err)
		defer func() { _ = program.Close() }()
		other.ExtraFiles, other.SysProcAttr = []*os.File{program}, &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
		reload(other, pid, 1, "only root and the JournalNode's user", "nn")
	}
}

// TestReloadDuringStartup: the command waits for a node that has no socket yet, and sends it no signal.
func TestReloadDuringStartup(t *testing.T) {
	p := launch(t, nil, "--config", nodetest.ConfDir(t, nodetest.Loopback(t.TempDir())))
	nodetest.Must(t, p.cmd.Process.Signal(syscall.SIGSTOP))
	defer time.AfterFunc(500*time.Millisecond, func() { _ = p.cmd.Process.Signal(syscall.SIGCONT) }).Stop()
	out, err := exec.Command(executable, "reload", "--pid", fmt.Sprint(p.cmd.Process.Pid)).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "up to date") {
		t.Errorf("%v: %s", err, out)
	}
}
