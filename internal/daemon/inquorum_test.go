package daemon

import (
	"os"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
)

// startClusterWithSecondJournal starts three nodes with an active writer for ns1 and an unformatted journal ns2. It
// also returns an ns2 client for each node.
func startClusterWithSecondJournal(t *testing.T) (q *cluster, second []*nodetest.Client) {
	q = newThreeNodeCluster(t)
	for i, keys := range q.keys {
		const key = "dfs.namenode.shared.edits.dir"
		q.clients[i].Close()
		q.nodes[i].shutdown()
		keys["dfs.nameservices"], keys[key+".ns1"], keys[key+".ns2"] = "ns1,ns2", keys[key], strings.TrimSuffix(keys[key], "ns1")+"ns2"
		delete(keys, key)
		q.start(i)
		second = append(second, nodetest.Dial(t, q.nodes[i].addr(), "ns2"))
	}
	for _, c := range q.clients {
		nodetest.Must(t, c.ForceFormat())
	}
	q.newEpoch()
	q.startSegment(1)
	return q, second
}

// TestInQuorum_UnformattedSecondJournal: a journal that is not formatted on any node is ignored. Once its peers have
// formatted the journal, a node that lacks it is out of the quorum.
func TestInQuorum_UnformattedSecondJournal(t *testing.T) {
	q, second := startClusterWithSecondJournal(t)
	for _, c := range second {
		if _, err := c.State(); err == nil {
			t.Fatal("it has a state")
		}
	}
	for i := range q.nodes {
		q.awaitInQuorum(i, "ns2: this journal is left out")
	}
	for _, c := range second[1:] {
		nodetest.Must(t, c.ForceFormat())
	}
	nodetest.Poll(t, "that the first node is out of ns2", func() bool {
		yes, reason := getInQuorum(t, q.nodes[0].webURL)
		return !yes && strings.HasPrefix(reason, "ns2: the getJournalState call")
	})
}

// TestInQuorum_IgnoresJournalCorruptOnAllNodes: a journal that no node can open does not take any node out of the
// quorum.
func TestInQuorum_IgnoresJournalCorruptOnAllNodes(t *testing.T) {
	q, second := startClusterWithSecondJournal(t)
	for i, c := range second {
		nodetest.Must(t, c.ForceFormat())
		c.Close()
		q.clients[i].Close()
		q.nodes[i].shutdown()
		nodetest.Must(t, os.WriteFile(q.keys[i]["dfs.journalnode.edits.dir"]+"/ns2/current/VERSION", []byte("damaged"), 0o644))
		q.start(i)
	}
	q.startSegment(2)
	for i := range q.nodes {
		q.awaitInQuorum(i, "ns2: this journal is left out")
	}
}
