package daemon

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"google.golang.org/protobuf/proto"

	"gojn/internal/fault"
	"gojn/internal/testing/nodetest"
	pb "gojn/qjournalpb"
	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// awaitProblem waits until the problems reported for the node's first journal contain all the given words. With no
// words, it waits until there are no problems.
func (n *node) awaitProblem(t *testing.T, words ...string) {
	t.Helper()
	nodetest.Poll(t, fmt.Sprintf("the problems are %q", words), func() bool {
		text := strings.Join(n.journalHealth().Problems(), "\n")
		for _, word := range words {
			if !strings.Contains(text, word) {
				return false
			}
		}
		return text == "" || len(words) > 0
	})
}

func (n *node) currentDir() string { return n.node.Journals()[0].Snapshot().Root + "/current" }

// TestHealthReportsFullDiskWhileIdle: running out of space or inodes degrades even an idle journal and takes it out of
// the quorum. Freeing space restores its health without a roll, even after a call was rejected.
func TestHealthReportsFullDiskWhileIdle(t *testing.T) {
	mem := memfs.New()
	n := startNodeOn(t, mem, nodetest.Loopback("/data"))
	c := writeSegments(t, n)
	for words, space := range map[string][2]int64{"not enough free space": {1 << 20, 1000}, "no inode is free": {1 << 30, 1}} {
		mem.SetSpace(space[0], space[1], syscall.ENOSPC)
		n.awaitProblem(t, "the disk is full", words)
		if yes, reason := getInQuorum(t, n.webURL); yes || !strings.Contains(reason, words) {
			t.Error(reason)
		}
		mem.SetSpace(1<<30, 1000, syscall.ENOSPC)
		n.awaitProblem(t)
	}
	c.Must(c.Finalize(31, 31))
	mem.SetSpace(1<<20, 1000, syscall.ENOSPC)
	if c.StartSegment(32) == nil && c.StartSegment(33) == nil { // the first segment's file may be preallocated
		t.Fatal("a segment was started")
	}
	n.awaitProblem(t, "startLogSegment call was refused")
	mem.SetSpace(1<<30, 1000, syscall.ENOSPC)
	n.awaitProblem(t)
}

// TestHealthReportsExternallyChangedFiles: even an idle journal is degraded while one of its files is removed,
// replaced, or truncated.
func TestHealthReportsExternallyChangedFiles(t *testing.T) {
	n := startNodeOn(t, vfs.OS(), nodetest.Loopback(t.TempDir()))
	writeSegments(t, n)
	open := storage.InProgressName(31)
	for _, c := range []struct{ name, content, words string }{
		{open, "-", open + ": the segment file was removed"},
		{open, "another", "replaced"},
		{"VERSION", "", "is empty"},
		{"last-promised-epoch", "-", "last-promised-epoch is missing; " + fault.StopSafely + " and run 'journalnode fsck --repair "},
		{"last-promised-epoch", "1001\n", "contains epoch 1001"},
		{"last-writer-epoch", "", "last-writer-epoch is empty"},
	} {
		path, away := filepath.Join(n.currentDir(), c.name), filepath.Join(n.currentDir(), "..", "away")
		nodetest.Must(t, os.Rename(path, away))
		if c.content != "-" {
			nodetest.WriteFile(t, path, c.content)
		}
		n.awaitProblem(t, c.words)
		nodetest.Must(t, os.Rename(away, path))
		n.awaitProblem(t)
	}
	nodetest.Must(t, os.Truncate(filepath.Join(n.currentDir(), open), 0))
	n.awaitProblem(t, "has 0 bytes on disk")
}

// TestHealthReportsMissingCurrentDir: a journal is degraded and unformatted while its current directory is missing, and
// recovers when the directory is restored.
func TestHealthReportsMissingCurrentDir(t *testing.T) {
	n := startNodeOn(t, vfs.OS(), nodetest.Loopback(t.TempDir()))
	writeSegments(t, n)
	j, current, away := n.node.Journals()[0], n.currentDir(), filepath.Join(t.TempDir(), "away")
	nodetest.Must(t, os.Rename(current, away))
	n.awaitProblem(t, "VERSION is gone")
	nodetest.Poll(t, "the journal is not formatted", func() bool { return !j.Snapshot().Formatted() })
	nodetest.Must(t, os.Rename(away, current))
	n.awaitProblem(t)
	if s := j.Snapshot(); !s.Formatted() || !s.Votes() || s.Highest != 31 {
		t.Errorf("%+v", s)
	}
}

// TestHealthReportsDeletedFinalizedSegments: deleting finalized segments other than the oldest degrades a journal until
// their txids are purged.
func TestHealthReportsDeletedFinalizedSegments(t *testing.T) {
	n := startNodeOn(t, vfs.OS(), nodetest.Loopback(t.TempDir()))
	c := writeSegments(t, n)
	remove := func(first storage.TxID) {
		nodetest.Must(t, os.Remove(filepath.Join(n.currentDir(), storage.FinalizedName(first, first+9))))
		nodetest.Must(t, n.node.Journals()[0].DropMissing())
	}
	remove(1)
	n.awaitProblem(t)
	remove(21)
	remove(11)
	n.awaitProblem(t, "the segment file was removed", "also missing: 1")
	c.Must(c.Purge(31))
	n.awaitProblem(t)
}

// TestHealthReportsReadOnlyDisk: even an idle journal is degraded while its disk is read-only or one of its directories
// is not writable. It recovers once the cause is fixed, even if a call was rejected in the meantime.
func TestHealthReportsReadOnlyDisk(t *testing.T) {
	var readOnly, denied atomic.Bool
	n := startNodeOn(t, memfs.Inject(vfs.OS(), func(op memfs.Op) error {
		if readOnly.Load() && (op.Kind == "remove" || op.Kind == "rename") {
			return syscall.EROFS
		}
		if denied.Load() && op.Kind == "access" && strings.HasSuffix(op.Path, "/paxos") {
			return syscall.EACCES
		}
		return nil
	}), nodetest.Loopback(t.TempDir()))
	c := writeSegments(t, n)
	denied.Store(true)
	n.awaitProblem(t, "paxos: permission denied")
	denied.Store(false)
	readOnly.Store(true)
	n.awaitProblem(t, "ns1 cannot be written: read-only file system")
	if c.Finalize(31, 31) == nil {
		t.Fatal("a segment was finalized")
	}
	n.awaitProblem(t, "finalizeLogSegment call from 127.0.0.1 was refused")
	readOnly.Store(false)
	n.awaitProblem(t)
}

// TestStartLogsEmptyMetadataFiles: startup logs an empty epoch or VERSION file along with the repair command. For an
// empty epoch file, the NameNode receives the same error as from the Java JournalNode.
func TestStartLogsEmptyMetadataFiles(t *testing.T) {
	for _, name := range []string{"last-promised-epoch", "last-writer-epoch", "VERSION"} {
		keys := nodetest.Loopback(t.TempDir())
		n := startNodeOn(t, vfs.OS(), keys)
		writeSegments(t, n)
		current := n.currentDir()
		n.shutdown()
		nodetest.WriteFile(t, filepath.Join(current, name), "")
		n = startNodeOn(t, vfs.OS(), keys)
		n.log.Await(t, nil, 1, "level=ERROR", name+" is empty", "journalnode fsck --repair "+filepath.Dir(current)+"'")
		if _, err := nodetest.Dial(t, n.addr(), "ns1").State(); name != "VERSION" && !strings.Contains(fmt.Sprint(err), "Cannot parse null string") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestHealthReportsMismatchedClusterID: a node with another cluster's VERSION file accepts the writer's segments but
// stays degraded, even across a restart, until it is formatted for the right cluster.
func TestHealthReportsMismatchedClusterID(t *testing.T) {
	q := newThreeNodeCluster(t)
	other := nodetest.Namespace()
	other.StorageInfo.ClusterID = new("CID-other")
	format := func(c *nodetest.Client, as *pb.NamespaceInfoProto) {
		c.Must(c.Call("format", &pb.FormatRequestProto{Jid: c.ID(), NsInfo: as, Force: new(true)}, &pb.FormatResponseProto{}))
	}
	c := q.clients[0]
	format(c, other)
	for _, right := range q.clients[1:] {
		format(right, nodetest.Namespace())
		right.NewEpoch()
	}
	propose := &pb.NewEpochRequestProto{Jid: c.ID(), NsInfo: nodetest.Namespace(), Epoch: proto.Uint64(1)}
	if c.Call("newEpoch", propose, &pb.NewEpochResponseProto{}) == nil {
		t.Fatal("promised to another cluster")
	}
	c.Epoch = 1
	q.startSegment(1)
	if j := q.nodes[0].journalHealth(); !j.Writing || !strings.Contains(j.WriterError, "Incompatible clusterID") {
		t.Errorf("%+v", j)
	}
	q.restart(0)
	<-q.nodes[0].opener.done
	for _, n := range q.nodes {
		n.peerWatch.CompareNamespace(t.Context(), n.node.Journals()[0])
	}
	q.nodes[0].awaitProblem(t, "can never take part", "CID-other")
	q.nodes[1].awaitProblem(t)
	if _, page := nodetest.Get(t, q.nodes[1].webURL+"/metrics"); !strings.Contains(page, `gojn_journal_configured_nodes{journal="ns1"} 3`) {
		t.Error(page)
	}
	format(q.clients[0], nodetest.Namespace())
	if j := q.nodes[0].journalHealth(); j.WriterError != "" {
		t.Error(j.WriterError)
	}
}

// TestHealthRaisesNoFalseAlarms: health checks report no problems during writes, rolls, purges, failovers, upgrades,
// and formats.
func TestHealthRaisesNoFalseAlarms(t *testing.T) {
	n := startNodeOn(t, memfs.New(), nodetest.Loopback("/data"))
	c := writeSegments(t, n)
	ctx, cancel := context.WithCancel(t.Context())
	var looking sync.WaitGroup
	defer looking.Wait()
	defer cancel()
	looking.Go(func() {
		for ctx.Err() == nil {
			if j := n.journalHealth(); !j.OK() && j.DiskError == "" { // DiskError depends on timing
				t.Errorf("%q", j.Problems())
				return
			}
		}
	})
	for tx := uint64(31); tx < 60; tx++ {
		if tx%3 == 0 {
			c.NewEpoch()
			recovery, err := c.Prepare(tx)
			c.Must(err)
			c.Must(c.Accept(recovery.GetSegmentState(), n.webURL))
		}
		c.Must(c.Finalize(tx, tx))
		if tx%7 == 0 {
			c.Must(c.UpgradeAndRollBack())
		}
		c.Must(c.StartSegment(tx + 1))
		c.Must(c.Journal(tx+1, tx+1, 1, 10))
		c.Must(c.Purge(tx - 2))
	}
	c.Must(c.Call("format", &pb.FormatRequestProto{Jid: c.ID(), NsInfo: nodetest.Namespace(), Force: new(true)}, &pb.FormatResponseProto{}))
}

// TestNodeRecoversAfterAllSegmentsAreDeleted: if all segments of a running node are deleted, the node is degraded.
// After a roll it recovers them from its peers.
func TestNodeRecoversAfterAllSegmentsAreDeleted(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for the syncer")
	}
	q := newThreeNodeCluster(t)
	for _, c := range q.clients {
		c.Must(c.Format())
	}
	q.newEpoch()
	q.startSegment(1)
	roll := func(tx uint64) {
		for _, c := range q.clients {
			_ = c.Finalize(tx, tx) // a NameNode needs only a majority to succeed
		}
		q.startSegment(tx + 1)
	}
	roll(1)
	n := q.nodes[0]
	files, _ := filepath.Glob(n.currentDir() + "/edits_*")
	for _, name := range files {
		nodetest.Must(t, os.Remove(name))
	}
	n.awaitProblem(t, storage.InProgressName(2))
	if yes, reason := getInQuorum(t, n.webURL); yes {
		t.Error(reason)
	}
	roll(2)
	q.clients[0].Must(q.clients[0].JournalCommitted(3, 4, 1, 10))
	n.awaitProblem(t)
	nodetest.Poll(t, "both segments are back", func() bool {
		files, _ := filepath.Glob(n.currentDir() + "/edits_0*")
		return len(files) == 2
	})
}
