package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
)

// wipe stops node i and deletes all of its journal except the VERSION file.
func (q *cluster) wipe(i int) {
	q.t.Helper()
	q.nodes[i].shutdown()
	root := filepath.Join(q.keys[i]["dfs.journalnode.edits.dir"], "ns1")
	version, err := os.ReadFile(filepath.Join(root, "current", "VERSION"))
	nodetest.Must(q.t, err)
	nodetest.Must(q.t, os.RemoveAll(root))
	nodetest.Must(q.t, os.MkdirAll(filepath.Join(root, "current"), 0o700))
	nodetest.Must(q.t, os.WriteFile(filepath.Join(root, "current", "VERSION"), version, 0o600))
}

// startClusterWithPausedWriter returns a cluster whose writer has epoch 1 and has just finalized its first segment.
func startClusterWithPausedWriter(t *testing.T, nodes int) *cluster {
	t.Helper()
	q := newCluster(t, nodes)
	for _, c := range q.clients {
		nodetest.Must(t, c.ForceFormat())
	}
	q.newEpoch()
	q.startSegment(1)
	for _, c := range q.clients {
		nodetest.Must(t, c.Finalize(1, 1))
	}
	return q
}

func wantRefusal(t *testing.T, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Fatalf("%v, want %q", err, part)
		}
	}
}

// TestWipedNodeRejectsFencedWriter: a node that fenced a writer and then lost its data still rejects that writer. It
// does so while the only peer that knows the newer epoch is down, and permanently once that peer has responded.
func TestWipedNodeRejectsFencedWriter(t *testing.T) {
	q := startClusterWithPausedWriter(t, 3)
	q.clients[0].NewEpoch()
	q.clients[2].NewEpoch()
	q.wipe(0)
	down := q.nodes[2].addr()
	q.nodes[2].shutdown()
	q.start(0)
	wantRefusal(t, q.clients[0].StartSegment(2), "cannot rule out that the NameNode of epoch 1 is fenced", "start "+down)
	wantRefusal(t, q.clients[0].Accept(nodetest.SegmentState(1, 1, false), q.nodes[1].webURL+"/getJournal"), "cannot rule out")
	q.start(2)
	wantRefusal(t, q.clients[0].StartSegment(2), "less than the last promised epoch 2")
	q.nodes[2].shutdown()
	q.restart(0)
	wantRefusal(t, q.clients[0].StartSegment(2), "less than the last promised epoch 2")
	q.start(2)
	q.clients[0].Epoch = 2
	nodetest.Must(t, q.clients[0].StartSegment(2))
}

// TestWipedNodesDoNotVouchForEachOther: a node that has lost its data does not trust the promised epoch of another such
// node, until a writer has started a segment on that other node.
func TestWipedNodesDoNotVouchForEachOther(t *testing.T) {
	q := startClusterWithPausedWriter(t, 5)
	for _, c := range q.clients[:3] {
		c.NewEpoch()
	}
	q.wipe(0)
	q.wipe(1)
	q.nodes[2].shutdown()
	q.start(0)
	q.start(1)
	for _, c := range q.clients[:2] {
		wantRefusal(t, c.StartSegment(2), "3 other voting nodes must report their promised epoch, but 2 did", "does not vote")
	}
	q.start(2)
	q.clients[0].Epoch = 2
	nodetest.Must(t, q.clients[0].StartSegment(2))
	q.nodes[2].shutdown()
	wantRefusal(t, q.clients[1].StartSegment(2), "less than the last promised epoch 2")
	q.clients[1].Epoch = 2
	nodetest.Must(t, q.clients[1].StartSegment(2))
}

// TestWipedNodeWithoutPeersAcceptsWriter: a node that has lost its data and has no configured peers accepts the next
// segment, as the Java JournalNode does.
func TestWipedNodeWithoutPeersAcceptsWriter(t *testing.T) {
	q := startClusterWithPausedWriter(t, 1)
	q.wipe(0)
	q.start(0)
	nodetest.Must(t, q.clients[0].StartSegment(2))
	q.wipe(0)
	delete(q.keys[0], "dfs.namenode.shared.edits.dir")
	q.start(0)
	nodetest.Must(t, q.clients[0].StartSegment(3))
}

// TestManuallyFormattedNodesCanVote: if every node's directory contains only a VERSION file, all nodes become able to
// vote, even if the first NameNode's newEpoch reaches one node long before the others.
func TestManuallyFormattedNodesCanVote(t *testing.T) {
	q := startClusterWithPausedWriter(t, 3)
	for i := range q.nodes {
		q.wipe(i)
	}
	for i := range q.nodes {
		q.start(i)
	}
	q.clients[2].NewEpoch()
	for _, n := range q.nodes[:2] {
		nodetest.Poll(t, "the vote", func() bool { return n.reporter.Health("").OK() })
	}
}
