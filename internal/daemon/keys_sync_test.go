package daemon

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver"
	pb "gojn/qjournalpb"
	"gojn/servlet"
)

const firstSegment = "edits_0000000000000000001-0000000000000000004"

// startLaggingNode starts a node that has only the committed transactions 5 to 8, and one peer at the given RPC
// address. It returns the node and the journal's current directory.
func startLaggingNode(t *testing.T, peer string, keys ...string) (*node, string) {
	t.Helper()
	self := nodetest.FreePort(t)
	n, dir := startNode(t, append([]string{"dfs.journalnode.rpc-address", self,
		"dfs.namenode.shared.edits.dir", "qjournal://" + self + ";" + peer + "/j1"}, keys...)...)
	writeAfterGap(t, n)
	return n, filepath.Join(dir, "j1", "current")
}

// writeAfterGap formats j1 on n and commits transactions 5 to 8, so that transactions 1 to 4 are missing.
func writeAfterGap(t *testing.T, n *node) {
	t.Helper()
	c := nodetest.Dial(t, n.addr(), "j1")
	nodetest.Must(t, c.ForceFormat())
	c.NewEpoch()
	nodetest.Must(t, c.StartSegment(5))
	nodetest.Must(t, c.Journal(5, 5, 4, 10))
	nodetest.Must(t, c.Finalize(5, 8))
	info := c.NextRequestInfo()
	info.CommittedTxId = proto.Uint64(8)
	nodetest.Must(t, c.Call("heartbeat", &pb.HeartbeatRequestProto{ReqInfo: info}, &pb.HeartbeatResponseProto{}))
}

// startNodeWithSegment starts a node with a finalized segment of transactions 1 to 4, each of the given size.
func startNodeWithSegment(t *testing.T, size int) *node {
	t.Helper()
	n, _ := startNode(t)
	c := nodetest.Dial(t, n.addr(), "j1")
	c.Write(4, size)
	nodetest.Must(t, c.Finalize(1, 4))
	return n
}

func existsFunc(path string) func() bool {
	return func() bool {
		_, err := os.Stat(path)
		return err == nil
	}
}

// TestKey_EnableSync: the syncer downloads missing segments from peers. By default it is enabled for Hadoop 3 but not
// for 2.7.
func TestKey_EnableSync(t *testing.T) {
	full := startNodeWithSegment(t, 10)
	for _, keys := range [][]string{nil, {"gojn.compat.release", "2.7", "dfs.journalnode.enable.sync", "true"}} {
		n, current := startLaggingNode(t, full.addr(), keys...)
		nodetest.Poll(t, "the segment is fetched", existsFunc(filepath.Join(current, firstSegment)))
		nodetest.Poll(t, "it is reported", func() bool {
			_, health := nodetest.Get(t, n.webURL+"/health")
			return strings.Contains(health, `"missingSegments": 0`) && nodetest.Bean(t, n.webURL, "Hadoop:service=JournalNode,name=JournalNodeSync-j1")["SegmentsSynced"] == 1.0
		})
	}
	for _, keys := range [][]string{{"dfs.journalnode.enable.sync", "false"}, {"gojn.compat.release", "2.7"}} {
		n, current := startLaggingNode(t, full.addr(), keys...)
		time.Sleep(1500 * time.Millisecond) // The syncer finds a new journal within a second.
		if n.journalHealth().Sync != nil || existsFunc(filepath.Join(current, firstSegment))() {
			t.Errorf("%q: the syncer is on", keys)
		}
	}
}

// TestKey_EnableSyncFormat: the syncer formats a missing journal to match a peer's. The node then rejects newEpoch,
// because its earlier promises are unknown.
func TestKey_EnableSyncFormat(t *testing.T) {
	full := startNodeWithSegment(t, 10)
	n, dir := startNode(t, "dfs.namenode.shared.edits.dir", "qjournal://127.0.0.1:1;"+full.addr()+"/j1",
		"dfs.journalnode.enable.sync.format", "true", "dfs.journalnode.sync.interval", "50")
	nodetest.Poll(t, "the journal is formatted", existsFunc(filepath.Join(dir, "j1", "current", "VERSION")))
	c := nodetest.Dial(t, n.addr(), "j1")
	nodetest.Poll(t, "it is served", func() bool {
		formatted, err := c.IsFormatted()
		return err == nil && formatted
	})
	err := c.Call("newEpoch", &pb.NewEpochRequestProto{Jid: c.ID(), NsInfo: nodetest.Namespace(), Epoch: proto.Uint64(9)}, &pb.NewEpochResponseProto{})
	if err == nil || !strings.Contains(err.Error(), "does not know what it has promised") {
		t.Errorf("newEpoch: %v", err)
	}
}

// TestKey_SyncInterval: the syncer polls the peers every dfs.journalnode.sync.interval.
func TestKey_SyncInterval(t *testing.T) {
	asked := make(chan struct{}, 1000)
	peer := fakePeer(t, func() *pb.GetEditLogManifestResponseProto {
		asked <- struct{}{}
		return &pb.GetEditLogManifestResponseProto{Manifest: &pb.RemoteEditLogManifestProto{}, HttpPort: proto.Uint32(1)}
	})
	startLaggingNode(t, peer, "dfs.journalnode.sync.interval", "20")
	nodetest.Poll(t, "three rounds", func() bool { return len(asked) >= 3 })
}

// TestKey_EditLogTransferTimeout: a download from an unresponsive peer fails after dfs.edit.log.transfer.timeout.
func TestKey_EditLogTransferTimeout(t *testing.T) {
	silent := nodetest.Listen(t)
	peer := fakePeer(t, func() *pb.GetEditLogManifestResponseProto {
		return &pb.GetEditLogManifestResponseProto{HttpPort: new(uint32(silent.Addr().(*net.TCPAddr).Port)),
			Manifest: &pb.RemoteEditLogManifestProto{Logs: []*pb.RemoteEditLogProto{{StartTxId: proto.Uint64(1), EndTxId: proto.Uint64(4)}}}}
	})
	n, _ := startLaggingNode(t, peer, "dfs.edit.log.transfer.timeout", "50")
	n.log.Await(t, nil, 1, "a segment cannot be fetched", "i/o timeout")
	for value, want := range map[string]time.Duration{"50": 50 * time.Millisecond, "0": hadoopconf.Forever, "-1": hadoopconf.Forever} {
		settings, _ := configure(t, nodetest.With(nodetest.Loopback(t.TempDir()), "dfs.edit.log.transfer.timeout", value))
		f, ok := syncerConfig(settings, n.node, n.peers, &security.Fetchers{}, logging.NewLogger(n.log)).Fetcher.(*servlet.Fetcher)
		if !ok || f.ConnectTimeout != want || f.ReadTimeout != want {
			t.Errorf("%s: %+v", value, f)
		}
	}
}

// TestKey_EditLogTransferBandwidth: downloads are no faster than dfs.edit.log.transfer.bandwidthPerSec.
func TestKey_EditLogTransferBandwidth(t *testing.T) {
	full := startNodeWithSegment(t, 64<<10)
	n, current := startLaggingNode(t, full.addr(), "dfs.edit.log.transfer.bandwidthPerSec", "256k")
	line := n.log.Await(t, nil, 1, "gaps are filled", "jid=j1")[0]
	_, after, _ := strings.Cut(line, "took_ms=") // use the logged duration, since the sync may start a second late
	took, err := strconv.Atoi(after)
	nodetest.Must(t, err)
	if took < 500 { // three quarters of a second for 192 KiB
		t.Errorf("256 KiB took %d ms at 256 KiB a second", took)
	}
	if !existsFunc(filepath.Join(current, firstSegment))() {
		t.Error("the segment is not there")
	}
}

// fakePeer starts an RPC server that responds to getEditLogManifestFromJournal with the result of manifest.
func fakePeer(t *testing.T, manifest func() *pb.GetEditLogManifestResponseProto) (addr string) {
	t.Helper()
	s := &hadooprpc.Server{}
	s.Register(&hadooprpc.Protocol{Name: jnserver.InterQJournalProtocol, Version: 1, Methods: map[string]hadooprpc.Method{
		"getEditLogManifestFromJournal": hadooprpc.Unary(func(context.Context, *hadooprpc.Call, *pb.GetEditLogManifestRequestProto) (
			*pb.GetEditLogManifestResponseProto, error) {
			return manifest(), nil
		}, nil),
	}})
	l := nodetest.Listen(t)
	served := make(chan error, 1)
	go func() { served <- s.Serve(l) }()
	t.Cleanup(func() {
		s.Close()
		if err := <-served; !errors.Is(err, hadooprpc.ErrServerClosed) {
			t.Error(err)
		}
	})
	return l.Addr().String()
}
