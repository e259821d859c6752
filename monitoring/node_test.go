//go:build !race

package monitoring

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/daemon"
	"gojn/internal/testing/nodetest"
	pb "gojn/qjournalpb"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// nodeDirEnv names an environment variable. If it is set to a directory, the test binary runs a JournalNode there
// instead of running the tests.
const nodeDirEnv = "GOJN_MONITORING_TEST_NODE"

func TestMain(m *testing.M) {
	if dir := os.Getenv(nodeDirEnv); dir != "" {
		os.Exit(runNode(dir))
	}
	os.Exit(m.Run())
}

// addresses holds the listening addresses that a node's process reports to the test.
type addresses struct{ RPC, Web string }

// runNode runs a JournalNode in dir and returns its exit code. Syncs are delayed by slowSync while dir contains a file
// named "slow", and block while it contains a file named "hang".
func runNode(dir string) int {
	there := func(name string) bool {
		_, err := os.Stat(filepath.Join(dir, name))
		return err == nil
	}
	conf := hadoopconf.Options{Env: func(string) (string, bool) { return "", false }}
	for key, value := range nodetest.Loopback(dir) {
		conf.Defines = append(conf.Defines, hadoopconf.KV{Key: key, Value: value})
	}
	code, err := daemon.Run(daemon.Options{
		Conf: conf, Version: "test", Build: "test",
		OpenFileSystem: func(*slog.Logger) (vfs.FS, error) {
			return memfs.Inject(asIfOnDisk{vfs.OS()}, func(op memfs.Op) error {
				if op.Kind == "syncdata" && there("slow") {
					time.Sleep(slowSync)
				}
				for op.Kind == "syncdata" && there("hang") {
					time.Sleep(10 * time.Millisecond)
				}
				return nil
			}), nil
		},
		CheckFileSystem: func(vfs.FS, string, *slog.Logger) {},
		Started: func(rpc net.Addr, web string) {
			_ = json.NewEncoder(os.Stdout).Encode(addresses{rpc.String(), web})
		},
	}, os.Stderr)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}

// asIfOnDisk hides that the tests' small disk is a tmpfs, which would make the node degraded.
type asIfOnDisk struct{ vfs.FS }

func (d asIfOnDisk) Statfs(path string) (vfs.FSInfo, error) {
	info, err := d.FS.Statfs(path)
	info.Kind = "ext4"
	return info, err
}

const slowSync = 600 * time.Millisecond

// A node is a JournalNode running in a child process, together with a client that writes edits to it.
type node struct {
	addresses
	dir        string
	log        *nodetest.Log
	cmd        *exec.Cmd
	stopWriter func() // stops the client that writes edits
}

func startNode(t *testing.T, dir string) *node {
	t.Helper()
	n := &node{dir: dir, log: nodetest.NewLog(), cmd: exec.Command(os.Args[0])}
	n.cmd.Env, n.cmd.Stderr = append(os.Environ(), nodeDirEnv+"="+dir), n.log
	out, err := n.cmd.StdoutPipe()
	nodetest.Must(t, err)
	nodetest.Must(t, n.cmd.Start())
	t.Cleanup(n.terminate)
	if err := json.NewDecoder(out).Decode(&n.addresses); err != nil {
		t.Fatalf("the node has not started: %v\n%s", err, n.log.Text())
	}
	n.startWriter(t)
	return n
}

// terminate stops the node's process, after unblocking any hung sync.
func (n *node) terminate() {
	if n.cmd.ProcessState == nil {
		n.clearFault("hang")
		_ = n.cmd.Process.Signal(syscall.SIGTERM)
		_ = n.cmd.Wait() // SIGTERM causes a nonzero exit code
	}
}

func (n *node) injectFault(t *testing.T, how string) {
	nodetest.WriteFile(t, filepath.Join(n.dir, how), "")
}
func (n *node) clearFault(how string) { _ = os.Remove(filepath.Join(n.dir, how)) }

// startWriter starts a goroutine that sends one edit at a time until stopWriter is called, an RPC fails, or the test
// ends.
func (n *node) startWriter(t *testing.T) {
	t.Helper()
	c := nodetest.Dial(t, n.RPC, "ns1")
	c.Write(1, 100)
	ended, running := make(chan struct{}), sync.WaitGroup{}
	n.stopWriter = sync.OnceFunc(func() {
		close(ended)
		c.Close()
		running.Wait()
	})
	t.Cleanup(n.stopWriter)
	running.Go(func() {
		for next := uint64(2); ; next++ {
			info := c.NextRequestInfo()
			info.CommittedTxId = new(next - 1)
			err := c.Call("journal", &pb.JournalRequestProto{ReqInfo: info, FirstTxnId: &next, NumTxns: proto.Uint32(1),
				Records: nodetest.Frames(next, 1, 100), SegmentTxnId: proto.Uint64(1)}, &pb.JournalResponseProto{})
			select {
			case <-ended:
				return
			case <-time.After(20 * time.Millisecond):
			}
			if err != nil {
				return // the node has stopped
			}
		}
	})
}
