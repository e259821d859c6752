package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"golang.org/x/sync/errgroup"

	"gojn/internal/testing/nodetest"
)

// asUnusedUser returns a command that runs under a uid that belongs to this test process alone.
func asUnusedUser(name string, args ...string) *exec.Cmd {
	id := uint32(1<<30 + os.Getpid())
	cmd := exec.Command(name, args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: id, Gid: id}}
	return cmd
}

// launchWithThreadLimit starts a node under `ulimit -u limit`, as on a machine with the given number of CPUs.
func launchWithThreadLimit(t *testing.T, limit, cpus int) *process {
	t.Helper()
	if err := asUnusedUser("true").Run(); err != nil {
		t.Skipf("cannot switch to another user: %v", err)
	}
	dir := t.TempDir()
	nodetest.Must(t, os.Chmod(dir, 0o777))
	nodetest.Must(t, os.Chmod(filepath.Dir(dir), 0o755))
	nodetest.Must(t, os.Chmod(filepath.Dir(executable), 0o755))
	args := []string{fmt.Sprintf("--nproc=%d", limit), executable}
	args = append(args, nodetest.Defines(nodetest.Loopback(dir))...)
	env := []string{"USER=hdfs", fmt.Sprintf("GOMAXPROCS=%d", cpus)}
	return launchCmd(t, env, asUnusedUser("prlimit", args...)).awaitReady()
}

// occupyThreads starts n idle processes of the node's user.
func occupyThreads(t *testing.T, n int) {
	t.Helper()
	for range n {
		cmd := asUnusedUser("cat")
		stdin, err := cmd.StdinPipe()
		nodetest.Must(t, err)
		if err := cmd.Start(); err != nil {
			t.Skipf("cannot start a process of another user: %v", err)
		}
		t.Cleanup(func() {
			_ = stdin.Close()
			_ = cmd.Wait()
		})
	}
}

// TestServesAtThreadLimit: a node keeps serving after other processes of its user have exhausted `ulimit -u`.
func TestServesAtThreadLimit(t *testing.T) {
	const limit, journals, batches = 20, 12, 20
	for _, cpus := range []int{2, 64} {
		t.Run(fmt.Sprint(cpus, " CPUs"), func(t *testing.T) {
			// The limit starts high, because in a container the node counts all of the host's threads against it.
			p := launchWithThreadLimit(t, 8192, cpus)
			nodetest.Must(t, asUnusedUser("prlimit", fmt.Sprint("--nproc=", limit), fmt.Sprint("--pid=", p.cmd.Process.Pid)).Run())
			occupyThreads(t, limit)
			defer func() { t.Log(p.log.Matching("thread")) }()
			var writers []*nodetest.Client
			for i := range journals {
				writer := nodetest.Dial(t, p.rpc, fmt.Sprint("ns", i))
				writer.Write(1, 100)
				writers = append(writers, writer)
			}
			var writing errgroup.Group
			for _, writer := range writers {
				writing.Go(func() error {
					for txid := uint64(2); txid <= batches; txid++ {
						if err := writer.Journal(1, txid, 1, 100<<10); err != nil {
							return err
						}
					}
					return writer.Finalize(1, batches)
				})
			}
			nodetest.Must(t, writing.Wait())
			nodetest.Must(t, p.cmd.Process.Signal(syscall.SIGTERM))
			if code := p.awaitExit(); code != 143 {
				t.Errorf("stopped with code %d:\n%s", code, p.log.Text())
			}
		})
	}
}

// TestStartsNearThreadLimit: if spare threads would exceed `ulimit -u`, a node starts without them and logs a warning.
func TestStartsNearThreadLimit(t *testing.T) {
	occupyThreads(t, 170)
	p := launchWithThreadLimit(t, 200, 2)
	nodetest.Dial(t, p.rpc, "ns1").Write(3, 100)
	if len(p.log.Matching("level=WARN", "no spare threads", "ulimit -u")) != 1 {
		t.Errorf("the warning is missing:\n%s", p.log.Text())
	}
}

// TestSpareThreadsFitInAPod: on a machine with 96 CPUs a node stays below 100 threads, a limit that it could not see
// from inside a pod.
func TestSpareThreadsFitInAPod(t *testing.T) {
	p := launchWithThreadLimit(t, 8192, 96)
	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", p.cmd.Process.Pid))
	nodetest.Must(t, err)
	if len(threads) >= 100 {
		t.Errorf("the node has %d threads", len(threads))
	}
}
