package disks

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/poll"
	"gojn/compat-tests/internal/smalldisk"
	"gojn/compat-tests/internal/successor"
	"gojn/compat-tests/internal/wire"
	"gojn/compat-tests/internal/workload"
)

// slowNodeDelay is a response delay long enough that the other two nodes respond first, even on a busy machine.
const slowNodeDelay = 300 * time.Millisecond

// droppedDir is the directory created by a transaction that reaches only one node.
const droppedDir = "/dropped"

// addProxyForB routes all calls to node B through a proxy that can delay the responses.
func addProxyForB(c *successor.Cluster) {
	c.T.Helper()
	c.Front = must(c.Nodes[nodeset.NodeB].Front())(c.T)
	c.T.Cleanup(func() { check(c.T, c.Front.Close()) })
}

// addProxyForBAndDiskForC puts node B behind a proxy and gives node C its own file system, which can be frozen.
func addProxyForBAndDiskForC(c *successor.Cluster) {
	c.T.Helper()
	addProxyForB(c)
	c.Disk = smalldisk.New(c.T, "ext4")
	c.Nodes[nodeset.NodeC].Edits = filepath.Join(c.Disk.Dir, "edits")
}

// writeToCOnly makes the writer send the transaction that creates droppedDir, and returns its txid. It kills A, B,
// and the writer after C has stored the transaction and before A and B have read it.
func writeToCOnly(c *successor.Cluster) int64 {
	c.T.Helper()
	last := must(c.Writer.LastTxID())(c.T)
	c.AwaitWritten(last, c.All()...)
	client := must(workload.Connect(c.Writer.RPC))(c.T)
	defer client.Close()
	check(c.T, c.Nodes[nodeset.NodeA].Pause(c.Ctx))
	check(c.T, c.Nodes[nodeset.NodeB].Pause(c.Ctx))
	answer := make(chan error, 1)
	go func() { answer <- client.Mkdir(droppedDir, 0o755) }()
	c.AwaitWritten(last+1, nodeset.NodeC)
	c.Writer.Kill()
	c.Kill(nodeset.NodeA, nodeset.NodeB)
	if <-answer == nil {
		c.T.Fatal("a transaction of one node was acknowledged: this shows nothing")
	}
	return last + 1
}

// TestDiskHangsDuringPromise: a node whose disk hangs while it stores a promise does not offer the new NameNode a batch
// that the recovery has dropped. The NameNode becomes active with the other two nodes, as it does with Java
// JournalNodes. Only C has the batch, and B responds slowly.
func TestDiskHangsDuringPromise(t *testing.T) {
	on := harness.Releases{Long: "2.7.7 3.4.2"}
	successor.Scenario{Prepare: addProxyForBAndDiskForC, Run: func(t *testing.T, c *successor.Cluster) {
		c.Mkdirs(6)
		writeToCOnly(c)
		c.Start(nodeset.NodeA, nodeset.NodeB)
		c.Disk.Freeze()
		check(t, c.Next.Start(c.Ctx))
		check(t, c.Next.WaitState(c.Ctx, "standby"))
		c.Front.Delay(slowNodeDelay)
		check(t, c.Transition(c.Next, "Active"))
		c.Mkdir(c.Next, "/afterwards")
		c.CheckDirs(c.Next, c.AckedDirs, droppedDir)
	}}.RunOnBothKinds(t, on)
}

// TestTailDuringHungWrite: a node whose disk hangs in a write does not tell a standby that there are no new
// edits. As with Java JournalNodes, the standby tails the other two nodes, even across a roll, and takes over in a
// graceful failover. C hangs, and B responds slowly.
func TestTailDuringHungWrite(t *testing.T) {
	on := harness.Releases{Long: "2.10.2 3.4.2"}
	successor.Scenario{Keys: hacluster.ThrottledTailing, Prepare: addProxyForBAndDiskForC, Run: func(t *testing.T, c *successor.Cluster) {
		check(t, c.Next.Start(c.Ctx))
		last := c.Mkdirs(3)
		c.AwaitWritten(last, c.All()...)
		check(t, c.Next.WaitTxID(c.Ctx, last, hacluster.TailTimeout))

		c.Front.Delay(slowNodeDelay)
		c.Disk.Freeze()
		if err := c.Next.WaitTxID(c.Ctx, c.Mkdirs(2), hacluster.TailTimeout); err != nil {
			t.Errorf("in the open segment: %v", err)
		}
		c.Roll()
		if err := c.Next.WaitTxID(c.Ctx, c.Mkdirs(2), hacluster.TailTimeout); err != nil {
			t.Errorf("after a roll: %v", err)
		}
		check(t, c.Transition(c.Writer, "Standby"))
		check(t, c.Transition(c.Next, "Active"))
		c.RequireNextHasDirs(len(c.AckedDirs))
		if open := must(oracle.ReadSegment(c.InProgressPath(nodeset.NodeC, 1)))(t); open.Last != last {
			t.Errorf("C has gone on from txid %d to %d: this shows nothing", last, open.Last)
		}
	}}.RunOnBothKinds(t, on)
}

// TestStandbySkipsDroppedEdit: a starting standby follows the new writer and never applies an edit that a
// recovery has dropped but one node still stores. The test runs on gojn, on Java, and on one gojn node with two Java
// nodes. Only C received the edit, and C was down during the failover. Segment sync is off, and B responds slowly.
func TestStandbySkipsDroppedEdit(t *testing.T) {
	on := harness.Releases{Long: "3.4.2"}
	keys := hacluster.ThrottledTailing.With(hadoop.Properties{"dfs.journalnode.enable.sync": "false"})
	successor.Scenario{Keys: keys, Prepare: addProxyForB, Run: func(t *testing.T, c *successor.Cluster) {
		c.Mkdirs(5)
		dropped := writeToCOnly(c)
		c.Kill(nodeset.NodeC)
		c.Start(nodeset.NodeA, nodeset.NodeB)
		check(t, c.StartActive(c.Next))
		// Each call of the recovery is retried for ten seconds. If C came back sooner, one of them would start the new segment there.
		hasGivenUp := func() bool {
			return strings.Contains(c.Next.FullLog(), c.Nodes[nodeset.NodeC].RPC+" failed to write txns")
		}
		if !poll.Until(c.Ctx, 3*time.Minute, time.Second, hasGivenUp) {
			t.Fatal("the new writer has not given up on C")
		}
		c.Start(nodeset.NodeC)
		c.Await(func() error { // C learns of the new writer from a heartbeat, which only a write triggers.
			c.Mkdir(c.Next, fmt.Sprint("/next", len(c.AckedDirs)))
			if committed := committed(c, nodeset.NodeC); committed <= dropped {
				return fmt.Errorf("C knows txid %d to be committed", committed)
			}
			return nil
		})

		c.Front.Delay(slowNodeDelay)
		standby := c.Writer
		err := standby.Start(c.Ctx)
		if err == nil {
			err = standby.WaitTxID(c.Ctx, c.Mkdir(c.Next, "/last"), hacluster.TailTimeout)
		}
		if err != nil {
			t.Errorf("%s does not follow: %v; %s", standby.ID, err, successor.LastError(standby.Process))
		}
		if standby.Running() {
			c.CheckDirs(standby, c.AckedDirs, droppedDir)
		}
	}}.RunOnBothKinds(t, on, successor.OneGojnTwoJava)
}

// committed returns the committed txid in a node's manifest of finalized segments.
func committed(c *successor.Cluster, node int) int64 {
	c.T.Helper()
	request := wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)).Int(2, 1)
	answer := must(wire.Parse(must(successor.CallNode(c.Set, node, "getEditLogManifest", request))(c.T)))(c.T)
	txid, _ := must(wire.Parse([]byte(answer.Text(1))))(c.T).Int(2)
	return txid
}
