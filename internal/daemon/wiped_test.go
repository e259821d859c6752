package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
)

// wipe stops a node and leaves only its VERSION.
func (q *cluster) wipe(i int) {
	q.t.Helper()
	q.nodes[i].end()
	root := filepath.Join(q.keys[i]["dfs.journalnode.edits.dir"], "ns1")
	version, err := os.ReadFile(filepath.Join(root, "current", "VERSION"))
	nodetest.Must(q.t, err)
	nodetest.Must(q.t, os.RemoveAll(root))
	nodetest.Must(q.t, os.MkdirAll(filepath.Join(root, "current"), 0o700))
	nodetest.Must(q.t, os.WriteFile(filepath.Join(root, "current", "VERSION"), version, 0o600))
}

// pausedWriter is a cluster whose writer of epoch 1 has finalized its first segment.
func pausedWriter(t *testing.T, nodes int) *cluster {
	t.Helper()
	q := newCluster(t, nodes)
	for _, c := range q.names {
		nodetest.Must(t, c.FormatNew())
	}
	q.writer()
	q.segment(1)
	for _, c := range q.names {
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

// TestWiped_FencedWriter: a writer that a wiped node has helped to fence does not get in while the node that remembers is down, nor
// after it has answered once.
func TestWiped_FencedWriter(t *testing.T) {
	q := pausedWriter(t, 3)
	q.names[0].NewEpoch()
	q.names[2].NewEpoch()
	q.wipe(0)
	down := q.nodes[2].addr()
	q.nodes[2].end()
	q.start(0)
	wantRefusal(t, q.names[0].StartSegment(2), "cannot rule out that the NameNode of epoch 1 is fenced", "start "+down)
	wantRefusal(t, q.names[0].Accept(nodetest.SegmentState(1, 1, false), q.nodes[1].webURL+"/getJournal"), "cannot rule out")
	q.start(2)
	wantRefusal(t, q.names[0].StartSegment(2), "less than the last promised epoch 2")
	q.nodes[2].end()
	q.restart(0)
	wantRefusal(t, q.names[0].StartSegment(2), "less than the last promised epoch 2")
	q.start(2)
	q.names[0].Epoch = 2
	nodetest.Must(t, q.names[0].StartSegment(2))
}

// TestWiped_TwoOfFive: wiped nodes are no witnesses for each other; one that a writer has reached since is.
func TestWiped_TwoOfFive(t *testing.T) {
	q := pausedWriter(t, 5)
	for _, c := range q.names[:3] {
		c.NewEpoch()
	}
	q.wipe(0)
	q.wipe(1)
	q.nodes[2].end()
	q.start(0)
	q.start(1)
	for _, c := range q.names[:2] {
		wantRefusal(t, c.StartSegment(2), "3 others that vote must say what they have promised, 2 did", "does not vote")
	}
	q.start(2)
	q.names[0].Epoch = 2
	nodetest.Must(t, q.names[0].StartSegment(2))
	q.nodes[2].end()
	wantRefusal(t, q.names[1].StartSegment(2), "less than the last promised epoch 2")
	q.names[1].Epoch = 2
	nodetest.Must(t, q.names[1].StartSegment(2))
}

// TestWiped_NobodyToAsk: the only node, and one without a list of the others, accept the next segment as Java's.
func TestWiped_NobodyToAsk(t *testing.T) {
	q := pausedWriter(t, 1)
	q.wipe(0)
	q.start(0)
	nodetest.Must(t, q.names[0].StartSegment(2))
	q.wipe(0)
	delete(q.keys[0], "dfs.namenode.shared.edits.dir")
	q.start(0)
	nodetest.Must(t, q.names[0].StartSegment(3))
}

// TestNewClusterByHand: nodes whose directories have only a VERSION all vote for the first NameNode, also if its call reaches one of
// them long before the others.
func TestNewClusterByHand(t *testing.T) {
	q := pausedWriter(t, 3)
	for i := range q.nodes {
		q.wipe(i)
	}
	for i := range q.nodes {
		q.start(i)
	}
	q.names[2].NewEpoch()
	for _, n := range q.nodes[:2] {
		nodetest.Poll(t, "the vote", func() bool { return n.report.Health().OK() })
	}
}
