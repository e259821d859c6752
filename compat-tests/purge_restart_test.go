package compat_test

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/internal/testing/nodetest"
)

// After a restart the Java JournalNode no longer knows which segment is the current one, so the next purge renames that segment to .stale
// (FileJournalManager.isStaleInProgressLog). No disk fails in these tests.

// TestPurgeAfterRestart: a purge keeps the open segment of a node that was restarted within it. If that node has one of only two copies of
// the last batch, the next NameNode over Java's nodes becomes active without that batch.
func TestPurgeAfterRestart(t *testing.T) {
	withQuickPurge(t, func(t *testing.T, c *damagedCluster, open int64) {
		onAll := len(c.made)
		c.kill(nodeC)
		c.oneBatch()
		c.restartAndPurge(open, nodeB)
		c.writer.Kill()
		c.start(nodeC)
		c.kill(nodeA)
		check(t, c.transition(c.next, "Active"))
		if c.java() {
			c.nextHas(onAll)
		} else {
			c.nextHas(len(c.made))
		}
	})
}

// TestPurgeAfterRestart_AllNodes: a NameNode takes over with all edits after all nodes were restarted within one segment and purged. Over
// Java's nodes it aborts.
func TestPurgeAfterRestart_AllNodes(t *testing.T) {
	withQuickPurge(t, func(t *testing.T, c *damagedCluster, open int64) {
		c.restartAndPurge(open, c.all()...)
		c.writer.Kill()
		err := c.transition(c.next, "Active")
		if c.java() {
			if !strings.Contains(fmt.Sprint(err), "Decided to synchronize log") {
				t.Errorf("the takeover ends with %v", err)
			}
			return
		}
		check(t, err)
		c.nextHas(len(c.made))
	})
}

// withQuickPurge runs a test on a cluster whose standby will cause a purge as soon as it starts. open is the first txid of the open segment.
func withQuickPurge(t *testing.T, test func(t *testing.T, c *damagedCluster, open int64)) {
	keys := hadoop.Properties{
		"dfs.namenode.checkpoint.period":        "1",
		"dfs.namenode.num.extra.edits.retained": "0", // otherwise purges begin only after a million edits
		"ipc.client.connection.maxidletime":     fmt.Sprint(maxIdle.Milliseconds()),
	}
	nameNodeHistory{control: &hadoop.Hadoop342, keys: keys, run: func(t *testing.T, c *damagedCluster) {
		open := c.mkdirs(5) + 2
		c.roll()
		c.written(c.mkdirs(5), c.all()...)
		test(t, c, open)
	}}.on(t, releases(t))
}

// restartAndPurge restarts nodes in turn, starts the standby, and waits until the purge after its checkpoint has reached those nodes.
func (c *damagedCluster) restartAndPurge(open int64, nodes ...int) {
	c.t.Helper()
	for _, n := range nodes {
		check(c.t, c.nodes[n].Stop())
		c.start(n)
	}
	check(c.t, c.next.Start(c.ctx))
	for _, n := range nodes {
		nodetest.Poll(c.t, "the checkpoint leads to a purge", func() bool {
			if c.java() {
				_, err := os.Stat(c.openFile(n, open) + ".stale")
				return err == nil
			}
			_, health, _ := c.get(n, "/health") // after an error it is asked again
			return bytes.Contains(health, []byte(`"lastPurge"`))
		})
	}
}
