package compat_test

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/wire"
	"gojn/compat-tests/internal/workload"
)

// slowNodeDelay is a response delay long enough that the other two nodes respond first, even on a busy machine.
const slowNodeDelay = 300 * time.Millisecond

// droppedDir is the directory created by a transaction that reaches only one node.
const droppedDir = "/dropped"

// calmTailing makes a standby tail the open segment, with a pause between requests to limit the load on the machine.
var calmTailing = tailKeys.With(hadoop.Properties{"dfs.ha.tail-edits.period": "100ms"})

// addProxyForB routes all calls to node B through a proxy that can delay the responses.
func addProxyForB(c *damagedCluster) {
	c.t.Helper()
	c.front = must(c.nodes[nodeB].Front())(c.t)
	c.t.Cleanup(func() { check(c.t, c.front.Close()) })
}

// addProxyForBAndDiskForC puts node B behind a proxy and gives node C its own file system, which can be frozen.
func addProxyForBAndDiskForC(c *damagedCluster) {
	c.t.Helper()
	addProxyForB(c)
	c.disk = newSmallDisk(c.t, "ext4")
	c.nodes[nodeC].Edits = filepath.Join(c.disk.dir, "edits")
}

// freeze blocks all writes to the disk until thaw is called or the test ends. A process that is blocked in such a write
// cannot be killed.
func (d *smallDisk) freeze() (thaw func()) {
	d.t.Helper()
	if out, err := exec.Command("fsfreeze", "--freeze", d.dir).CombinedOutput(); err != nil {
		if hadoop.Required() {
			d.t.Fatalf("no file system can be frozen here: %v: %s", err, out)
		}
		d.t.Skipf("no file system can be frozen here: %v: %s", err, out)
	}
	thaw = sync.OnceFunc(func() { run(d.t, "fsfreeze", "--unfreeze", d.dir) })
	d.t.Cleanup(thaw)
	return thaw
}

// writeToCOnly makes the writer send the transaction that creates droppedDir, and returns its txid. It kills A, B,
// and the writer after C has stored the transaction and before A and B have read it.
func (c *damagedCluster) writeToCOnly() int64 {
	c.t.Helper()
	last := must(c.writer.LastTxID())(c.t)
	c.awaitWritten(last, c.all()...)
	client := must(workload.Connect(c.writer.RPC))(c.t)
	defer client.Close()
	check(c.t, c.nodes[nodeA].Pause(c.ctx))
	check(c.t, c.nodes[nodeB].Pause(c.ctx))
	answer := make(chan error, 1)
	go func() { answer <- client.Mkdir(droppedDir, 0o755) }()
	c.awaitWritten(last+1, nodeC)
	c.writer.Kill()
	c.kill(nodeA, nodeB)
	if <-answer == nil {
		c.t.Fatal("a transaction of one node was acknowledged: this shows nothing")
	}
	return last + 1
}

// TestCareful_HungPromise: a node whose disk hangs while it stores a promise does not offer the new NameNode a batch
// that the recovery has dropped. The NameNode becomes active with the other two nodes, as it does with Java
// JournalNodes. Only C has the batch, and B responds slowly.
func TestCareful_HungPromise(t *testing.T) {
	on := releases{Long: "2.7.7 3.4.2"}
	nameNodeScenario{prepare: addProxyForBAndDiskForC, run: func(t *testing.T, c *damagedCluster) {
		c.mkdirs(6)
		c.writeToCOnly()
		c.start(nodeA, nodeB)
		c.disk.freeze()
		check(t, c.next.Start(c.ctx))
		check(t, c.next.WaitState(c.ctx, "standby"))
		c.front.Delay(slowNodeDelay)
		check(t, c.transition(c.next, "Active"))
		c.mkdir(c.next, "/afterwards")
		c.checkDirs(c.next, c.ackedDirs, droppedDir)
	}}.runOnBothKinds(t, on)
}

// TestCareful_TailDuringHungWrite: a node whose disk hangs in a write does not tell a standby that there are no new
// edits. As with Java JournalNodes, the standby tails the other two nodes, even across a roll, and takes over in a
// graceful failover. C hangs, and B responds slowly.
func TestCareful_TailDuringHungWrite(t *testing.T) {
	on := releases{Long: "2.10.2 3.4.2"}
	nameNodeScenario{keys: calmTailing, prepare: addProxyForBAndDiskForC, run: func(t *testing.T, c *damagedCluster) {
		check(t, c.next.Start(c.ctx))
		last := c.mkdirs(3)
		c.awaitWritten(last, c.all()...)
		check(t, c.next.WaitTxID(c.ctx, last, tailTimeout))

		c.front.Delay(slowNodeDelay)
		c.disk.freeze()
		if err := c.next.WaitTxID(c.ctx, c.mkdirs(2), tailTimeout); err != nil {
			t.Errorf("in the open segment: %v", err)
		}
		c.roll()
		if err := c.next.WaitTxID(c.ctx, c.mkdirs(2), tailTimeout); err != nil {
			t.Errorf("after a roll: %v", err)
		}
		check(t, c.transition(c.writer, "Standby"))
		check(t, c.transition(c.next, "Active"))
		c.requireNextHasDirs(len(c.ackedDirs))
		if open := must(oracle.ReadSegment(c.inProgressPath(nodeC, 1)))(t); open.Last != last {
			t.Errorf("C has gone on from txid %d to %d: this shows nothing", last, open.Last)
		}
	}}.runOnBothKinds(t, on)
}

// TestCareful_TailBesideDroppedEdit: a starting standby follows the new writer and never applies an edit that a
// recovery has dropped but one node still stores. The test runs on gojn, on Java, and on one gojn node with two Java
// nodes. Only C received the edit, and C was down during the failover. Segment sync is off, and B responds slowly.
func TestCareful_TailBesideDroppedEdit(t *testing.T) {
	on := releases{Long: "3.4.2"}
	keys := calmTailing.With(hadoop.Properties{"dfs.journalnode.enable.sync": "false"})
	nameNodeScenario{keys: keys, prepare: addProxyForB, run: func(t *testing.T, c *damagedCluster) {
		c.mkdirs(5)
		dropped := c.writeToCOnly()
		c.kill(nodeC)
		c.start(nodeA, nodeB)
		check(t, c.startActive(c.next))
		c.await(func() error { // Otherwise a retried call would start the new segment on C.
			if !strings.Contains(c.next.FullLog(), c.nodes[nodeC].RPC+" failed to write txns") {
				return errors.New("the new writer has not given up on C")
			}
			return nil
		})
		c.start(nodeC)
		c.await(func() error { // C learns of the new writer from a heartbeat, which only a write triggers.
			c.mkdir(c.next, fmt.Sprint("/next", len(c.ackedDirs)))
			if committed := c.committed(nodeC); committed <= dropped {
				return fmt.Errorf("C knows txid %d to be committed", committed)
			}
			return nil
		})

		c.front.Delay(slowNodeDelay)
		standby := c.writer
		err := standby.Start(c.ctx)
		if err == nil {
			err = standby.WaitTxID(c.ctx, c.mkdir(c.next, "/last"), tailTimeout)
		}
		if err != nil {
			t.Errorf("%s does not follow: %v; %s", standby.ID, err, lastError(standby.Process))
		}
		if standby.Running() {
			c.checkDirs(standby, c.ackedDirs, droppedDir)
		}
	}}.runOnBothKinds(t, on, oneGojnTwoJava)
}

// committed returns the committed txid in a node's manifest of finalized segments.
func (c *damagedCluster) committed(node int) int64 {
	c.t.Helper()
	request := wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)).Int(2, 1)
	answer := must(wire.Parse(must(c.callNode(node, "getEditLogManifest", request))(c.t)))(c.t)
	txid, _ := must(wire.Parse([]byte(answer.Text(1))))(c.t).Int(2)
	return txid
}
