package daemon

import (
	"log/slog"
	"os"
	"testing"

	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// A node is a JournalNode that runs in the test process.
type node struct {
	*Daemon
	log     *nodetest.Log
	signals chan os.Signal
	ended   bool
}

// startNodeOn starts a node on fsys with exactly the given configuration keys. The node stops when the test ends.
func startNodeOn(t *testing.T, fsys vfs.FS, keys map[string]string) *node {
	t.Helper()
	settings, conf := configure(t, keys)
	n := &node{log: nodetest.NewLog(), signals: make(chan os.Signal, 2)}
	d, err := testOptions.start(settings, conf, fsys, logging.NewLogger(n.log))
	nodetest.Must(t, err)
	n.Daemon = d
	t.Cleanup(n.shutdown)
	return n
}

// shutdown stops the node and waits until it has stopped. Later calls do nothing.
func (n *node) shutdown() {
	if !n.ended {
		n.ended = true
		n.stop(logging.NewLogger(n.log), n.signals)
	}
}

func (n *node) addr() string { return n.rpcAddr.String() }

// A diskGate simulates a hung disk by blocking the file system operations for which shouldBlock returns true.
type diskGate struct {
	shouldBlock func(memfs.Op) bool
	waiting     chan memfs.Op // receives each blocked operation
	released    chan struct{} // closed to unblock all operations
}

func (g *diskGate) release() { close(g.released) }

func newDiskGate(hold func(memfs.Op) bool) *diskGate {
	return &diskGate{shouldBlock: hold, waiting: make(chan memfs.Op, 1000), released: make(chan struct{})}
}

func (g *diskGate) wrap(fsys vfs.FS) vfs.FS {
	return memfs.Inject(fsys, func(op memfs.Op) error {
		if g.shouldBlock(op) {
			g.waiting <- op
			<-g.released
		}
		return nil
	})
}

// testOptions are the Options for test nodes. Their CheckFileSystem only logs the directory and its file system type.
var testOptions = Options{Version: "under-test", Build: "under-test", CheckFileSystem: func(fsys vfs.FS, dir string, log *slog.Logger) {
	info, _ := fsys.Statfs(dir)
	log.Info("file system checked", "dir", dir, "filesystem", info.Kind)
}}

func configure(t *testing.T, keys map[string]string) (*hadoopconf.JournalNode, *hadoopconf.Configuration) {
	t.Helper()
	o := hadoopconf.Options{Env: func(string) (string, bool) { return "", false }}
	for k, v := range keys {
		o.Defines = append(o.Defines, hadoopconf.KV{Key: k, Value: v})
	}
	conf, err := hadoopconf.Load(o)
	nodetest.Must(t, err)
	settings, _, err := hadoopconf.ReadJournalNode(conf)
	nodetest.Must(t, err)
	return settings, conf
}
