package corruption

import (
	"bytes"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/successor"
	"gojn/compat-tests/internal/wire"
)

// flipBitOnA has A and B acknowledge the batch 11-20 while C is down, kills all processes, and flips a bit in the
// given transaction on A.
func flipBitOnA(c *successor.Cluster, txid int64) (last int64) {
	c.T.Helper()
	c.AwaitWritten(c.Mkdirs(9), nodeset.NodeC)
	c.Kill(nodeset.NodeC)
	last = c.WriteLargeBatch()
	c.KillAll()
	flipBit(c.Set, c.InProgressPath(nodeset.NodeA, 1), txid)
	return last
}

// nextTakesOver activates the next NameNode. Java JournalNodes may finalize a corrupt segment on A and one other node,
// and a NameNode that reads from those two aborts. A Java quorum therefore gets a second attempt without A.
func nextTakesOver(c *successor.Cluster, last int64) {
	c.T.Helper()
	err := c.StartActive(c.Next)
	if err != nil && c.IsAllJava() && c.Nodes[nodeset.NodeC].Running() {
		c.T.Logf("first attempt: %v", err)
		c.AwaitFinalized(1, last)
		c.Next.Kill()
		c.Kill(nodeset.NodeA)
		check(c.T, c.HDFS.Reconfigure(nodeset.SharedEditsAt(c.Addresses()...))) // Bypass the proxy that drops calls.
		err = c.StartActive(c.Next)
	}
	check(c.T, err)
}

// TestCorruption_NameNodeAfterFlippedBit: a NameNode recovers a batch that nodes A and B acknowledged, even if A has a
// flipped bit before the batch and only A and C respond to the recovery. Java JournalNodes lose nothing either.
func TestCorruption_NameNodeAfterFlippedBit(t *testing.T) {
	on := harness.Releases{Long: "2.7.7 3.4.2"}
	successor.Scenario{Control: &hadoop.Hadoop342, Run: func(_ *testing.T, c *successor.Cluster) {
		last := flipBitOnA(c, 5)
		c.Start(c.All()...)
		dropped := c.DropMethod(nodeset.NodeB, "prepareRecovery")
		nextTakesOver(c, last)
		c.Await(func() error { // B may be asked after the others have answered
			if dropped.Load() == 0 {
				return errors.New("B may have answered the recovery: this shows nothing")
			}
			return nil
		})
		c.RequireNextHasDirs(len(c.AckedDirs))
	}}.RunOn(t, on)
}

// TestCorruption_NameNodeAfterFlippedBitWithJavaPeers: with one node down, a flipped bit in the open segment is
// repaired from a Java JournalNode, and a NameNode becomes active with all edits.
func TestCorruption_NameNodeAfterFlippedBitWithJavaPeers(t *testing.T) {
	t.Parallel()
	on := harness.Releases{Long: "all"}
	on.For(t) // Skip the whole test, and not each subtest.
	for name, txid := range map[string]int64{"before the batch": 5, "in the batch": 15} {
		t.Run(name, func(t *testing.T) {
			successor.Scenario{Kinds: successor.OneGojnTwoJava, Run: func(t *testing.T, c *successor.Cluster) {
				last := flipBitOnA(c, txid)
				c.Start(nodeset.NodeA, nodeset.NodeB)
				check(t, c.StartActive(c.Next))
				c.RequireNextHasDirs(len(c.AckedDirs))
				sameAsB(c, 1, last)
			}}.RunOn(t, on)
		})
	}
}

// sameAsB checks that A and B have identical copies of a finalized segment.
func sameAsB(c *successor.Cluster, first, last int64) {
	c.T.Helper()
	onB := must(os.ReadFile(c.FinalizedPath(nodeset.NodeB, first, last)))(c.T)
	check(c.T, checkSegmentFile(c.FinalizedPath(nodeset.NodeA, first, last), onB))
}

// TestCorruption_NameNodeAfterFlippedBitInFinalized: with one node down, a NameNode becomes active even if another node
// has a flipped bit in its last finalized segment, as with Java JournalNodes. An earlier failover stopped after its
// recovery, so a repair that waits for a writer cannot happen first by chance.
func TestCorruption_NameNodeAfterFlippedBitInFinalized(t *testing.T) {
	on := harness.Releases{Long: "2.7.7 3.4.2"}
	successor.Scenario{Control: &hadoop.Hadoop342, Run: func(t *testing.T, c *successor.Cluster) {
		last := c.Mkdirs(18) + 1
		check(t, c.Transition(c.Writer, "Standby"))
		c.AwaitFinalized(1, last)
		c.AbandonedFailover()
		c.KillAll()
		flipBit(c.Set, c.FinalizedPath(nodeset.NodeA, 1, last), 5)
		c.Start(nodeset.NodeA)
		c.Start(nodeset.NodeB)
		check(t, c.StartActive(c.Next))
		c.RequireNextHasDirs(len(c.AckedDirs))
		if !c.IsAllJava() {
			sameAsB(c, 1, last)
		}
	}}.RunOn(t, on)
}

// afterPowerCut returns a scenario in which a power failure leaves the last batch in the given state on each node, and
// the nodes in up restart. A NameNode must become active, and must have the batch if it is intact on one of those
// nodes.
func afterPowerCut(states [3]batchState, up ...int) func(t *testing.T, c *successor.Cluster) {
	return func(t *testing.T, c *successor.Cluster) {
		first := c.Mkdirs(9) + 1
		want := len(c.AckedDirs)
		last := c.WriteLargeBatch()
		c.AwaitWritten(last, c.All()...)
		c.KillAll()
		for n, state := range states {
			cutPower(c.Set, c.InProgressPath(n, 1), first, state)
			// A lagging node may have been told that the batch is committed, which is impossible for a batch that is
			// torn on all nodes.
			check(t, os.Truncate(filepath.Join(c.Nodes[n].Current(hadoop.JournalID), "committed-txid"), 0))
			if state == batchWhole && slices.Contains(up, n) {
				want = len(c.AckedDirs)
			}
		}
		c.Start(up...)
		nextTakesOver(c, last)
		c.RequireNextHasDirs(want)
	}
}

// TestCorruption_NameNodeAfterTornBatch: a NameNode recovers a batch that is partly written on one node and intact on
// another while the third is down, as with Java JournalNodes.
func TestCorruption_NameNodeAfterTornBatch(t *testing.T) {
	on := harness.Releases{Long: "2.7.7 3.4.2"}
	successor.Scenario{
		Control: &hadoop.Hadoop342, Run: afterPowerCut([3]batchState{batchTorn, batchWhole, batchWhole}, nodeset.NodeA, nodeset.NodeB),
	}.RunOn(t, on)
}

// TestCorruption_NameNodeAfterTornBatchWithJavaPeers: with one node down, a partly written batch is repaired from a
// Java JournalNode, and a NameNode becomes active with that batch.
func TestCorruption_NameNodeAfterTornBatchWithJavaPeers(t *testing.T) {
	on := harness.Releases{Long: "2.7.7 3.4.2"}
	successor.Scenario{
		Kinds: successor.OneGojnTwoJava, Run: afterPowerCut([3]batchState{batchTorn, batchWhole, batchWhole}, nodeset.NodeA, nodeset.NodeB),
	}.RunOn(t, on)
}

// TestCorruption_NameNodeAfterBatchTornTwice: a NameNode recovers a batch that is partly written on two nodes and
// intact on the third.
func TestCorruption_NameNodeAfterBatchTornTwice(t *testing.T) {
	on := harness.Releases{Long: "3.4.2"}
	successor.Scenario{
		Control: &hadoop.Hadoop342,
		Run:     afterPowerCut([3]batchState{batchTorn, batchTorn, batchWhole}, nodeset.NodeA, nodeset.NodeB, nodeset.NodeC),
	}.RunOn(t, on)
}

// TestCorruption_NameNodeAfterBatchTornOnAll: if the last batch is only partly written on every node, a NameNode
// becomes active without it.
func TestCorruption_NameNodeAfterBatchTornOnAll(t *testing.T) {
	on := harness.Releases{Long: "3.4.2"}
	run := afterPowerCut([3]batchState{batchTorn, batchTorn, batchTorn}, nodeset.NodeA, nodeset.NodeB, nodeset.NodeC)
	successor.Scenario{Run: run}.RunOn(t, on)
}

// TestCorruption_NameNodeRecover: if a transaction in a finalized segment has a flipped bit on every node, namenode
// -recover loses only that transaction, as with Java JournalNodes.
func TestCorruption_NameNodeRecover(t *testing.T) {
	on := harness.Releases{Long: "2.7.7 3.4.2"}
	successor.Scenario{Control: &hadoop.Hadoop342, Run: recoverByForce}.RunOn(t, on)
}

// TestCorruption_NameNodeRecoverOneNode: if a transaction in a finalized segment of the only node has a flipped bit,
// namenode -recover loses only that transaction, as with the Java JournalNode.
func TestCorruption_NameNodeRecoverOneNode(t *testing.T) {
	on := harness.Releases{Long: "3.4.2"}
	successor.Scenario{Kinds: []hadoop.Kind{hadoop.Ours}, Control: &hadoop.Hadoop342, Run: recoverByForce}.RunOn(t, on)
}

// recoverByForce writes three segments of 100 directories each, corrupts one transaction of the second on every node,
// and checks that namenode -recover keeps the other 299 directories.
func recoverByForce(t *testing.T, c *successor.Cluster) {
	first := c.Mkdirs(100) + 2
	c.Roll()
	last := c.Mkdirs(100) + 1
	c.Roll()
	end := c.Mkdirs(100) + 1
	check(t, c.Transition(c.Writer, "Standby"))
	c.AwaitFinalized(last+1, end)
	c.KillAll()
	for _, n := range c.All() {
		flipBit(c.Set, c.FinalizedPath(n, first, last), first+50)
	}
	c.Start(c.All()...)
	if err := c.Next.Start(c.Ctx); err == nil || c.Next.Running() {
		t.Fatalf("%s has not ended over the damaged segment: %v", c.Next.ID, err)
	}
	if !c.IsAllJava() { // a node may take a second to check what it has sent
		for _, n := range c.All() {
			c.Await(func() error { return c.Health(n, http.StatusServiceUnavailable) })
		}
	}
	must(c.Next.Recover(c.Ctx))(t)
	check(t, c.StartActive(c.Next))
	c.RequireNextHasDirs(299)
}

// TestCorruption_NameNodeLargeOperation: with dfs.namenode.max.op.size raised, a NameNode takes over after a 53 MB
// operation and a roll, as with Java JournalNodes. The gojn nodes have scrubbed the segment by then.
func TestCorruption_NameNodeLargeOperation(t *testing.T) {
	on := harness.Releases{Long: "2.7.7"}
	keys := hadoop.Properties{
		"dfs.namenode.max.op.size": "62914560", "dfs.namenode.fs-limits.max-xattr-size": "0", // no limit, in 2.7
		"gojn.scrub.interval": "1000", "gojn.scrub.bandwidthPerSec": "1073741824",
	}
	successor.Scenario{Control: &hadoop.Hadoop277, Keys: keys, Heap: "1500m", Run: func(t *testing.T, c *successor.Cluster) {
		const userNamespace, create = 0, 1
		value := bytes.Repeat([]byte("0123456789"), largeOperation/10)
		name := wire.Message{}.Int(1, userNamespace).String(2, "large")
		c.Mkdirs(1)
		request := wire.Message{}.String(1, c.AckedDirs[0]).Bytes(2, slices.Clone(name).Bytes(3, value)).Int(3, create)
		must(c.Writer.Call(c.Ctx, "setXAttr", request))(t)
		last := c.Mkdirs(1) + 1
		c.Roll()
		c.AwaitFinalized(1, last)
		c.Mkdirs(1)
		c.Writer.Kill()
		if !c.IsAllJava() {
			c.AwaitScrub()
		}
		check(t, c.StartActive(c.Next))
		c.RequireNextHasDirs(len(c.AckedDirs))
		answer := must(c.Next.Call(c.Ctx, "getXAttrs", wire.Message{}.String(1, c.AckedDirs[0]).Bytes(2, name)))(t)
		if !bytes.Contains(answer, value) {
			t.Errorf("%s answers with %d bytes that lack the value", c.Next.ID, len(answer))
		}
	}}.RunOn(t, on)
}

// TestCorruption_NameNodeAfterManualRepair: if a transaction in the open segment is corrupt on every node, no
// NameNode becomes active, and a manual repair loses only that transaction. The repair puts a finalized copy on each
// node and runs namenode -recover.
func TestCorruption_NameNodeAfterManualRepair(t *testing.T) {
	on := harness.Releases{Long: "2.7.7 3.4.2"}
	successor.Scenario{Run: func(t *testing.T, c *successor.Cluster) {
		last := c.Mkdirs(19)
		c.AwaitWritten(last, c.All()...)
		c.KillAll()
		for _, n := range c.All() {
			flipBit(c.Set, c.InProgressPath(n, 1), 5)
		}
		c.Start(c.All()...)
		if c.StartActive(c.Next) == nil {
			t.Fatalf("%s is active without txid 5", c.Next.ID)
		}
		c.Next.Kill()
		c.KillAll()
		longest := must(os.ReadFile(c.InProgressPath(nodeset.NodeA, 1)))(t)
		for _, n := range c.All() {
			check(t, os.Remove(c.InProgressPath(n, 1)))
			check(t, os.WriteFile(c.FinalizedPath(n, 1, last), longest, 0o644))
		}
		c.Start(c.All()...)
		must(c.Next.Recover(c.Ctx))(t)
		check(t, c.StartActive(c.Next))
		c.RequireNextHasDirs(18)
	}}.RunOn(t, on)
}
