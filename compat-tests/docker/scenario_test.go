package docker_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestCluster: a cluster of containers loses no acknowledged edit when NameNodes and JournalNodes are killed, stopped,
// paused or disconnected. The cluster formats itself, and each fault happens under load.
func TestCluster(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	c.step("format, bootstrapStandby, the controllers choose", func() { c.waitPair() })
	c.step("the manual's question", func() {
		if state := must(runManualBlock(c.ctx, "state", "NAMENODE="+c.service["nn1"].id))(t); state != "active" && state != "standby" {
			t.Errorf("nn1 is %q", state)
		}
		if listing := must(runManualBlock(c.ctx, "list", "NAMENODE="+c.service["nn1"].id))(t); !strings.Contains(listing, " supergroup ") {
			t.Errorf("the root directory is %q", listing)
		}
	})
	c.step("JournalNodes are confined", c.checkHardening)
	c.step("files are written", func() {
		c.startLoad()
		c.waitOperations(200)
		for _, node := range []string{"jn1", "jn2", "jn3"} {
			c.waitSegment(node, 0)
		}
		c.stopLoad()
	})
	c.step("jn1 is stopped", c.checkGracefulStop)
	c.step("the active is killed", c.killActive)
	c.step("jn2 is paused", func() {
		c.checkOutage("jn2", func() { c.service["jn2"].do("pause") }, func() { c.service["jn2"].do("unpause") })
	})
	c.step("jn3 is cut off", func() {
		network, _, err := c.service["jn3"].network()
		check(t, err)
		c.checkOutage("jn3", func() { c.service["jn3"].do("network", "disconnect", network) }, func() {
			// The other nodes know it by the name that compose gave it.
			c.service["jn3"].do("network", "connect", "--alias", "jn3", network)
		})
	})
	c.step("nothing lost", c.checkNothingLost)
}

// checkHardening checks with Docker and in /proc that the JournalNodes run with the Compose file's restrictions.
func (c *cluster) checkHardening() {
	for _, name := range []string{"jn1", "jn2", "jn3"} {
		d := c.service[name].inspect()
		if h := d.HostConfig; !h.ReadonlyRootfs || !slices.Equal(h.CapDrop, []string{"ALL"}) || len(h.SecurityOpt) == 0 {
			c.t.Errorf("%s: %+v", name, h)
		}
		text := must(os.ReadFile(fmt.Sprintf("/proc/%d/status", d.State.Pid)))(c.t)
		for _, want := range []string{`Uid:\t8485\t8485\t8485\t8485`, `Gid:\t8485\t8485\t8485\t8485`, `CapPrm:\t0+`, `CapEff:\t0+`,
			`CapBnd:\t0+`, `NoNewPrivs:\t1`} {
			if !regexp.MustCompile(`(?m)^` + want + `$`).Match(text) {
				c.t.Errorf("%s: no %s in\n%s", name, want, text)
			}
		}
	}
}

// checkGracefulStop stops a JournalNode with the manual's commands, and checks that this causes neither a failed
// operation nor a failover.
func (c *cluster) checkGracefulStop() {
	node := c.service["jn1"]
	active, _ := c.waitPair()
	doneBefore, failedBefore := c.history.Counts()
	c.checkOutage("jn1", func() {
		must(runManualBlock(c.ctx, "stop", "CONTAINER="+node.id, "NODE=jn1"))(c.t)
		node.wantStopped()
	}, func() { node.do("start") })
	done, failed := c.history.Counts()
	c.t.Logf("%d edits acknowledged meanwhile", done-doneBefore)
	if now, _ := c.waitPair(); failed != failedBefore || now != active {
		c.t.Errorf("%d operations failed; %s is active, was %s", failed-failedBefore, now, active)
	}
}

// killActive kills the active NameNode's container under load and waits for the standby to take over and serve the
// clients. It then restarts the killed NameNode as the standby.
func (c *cluster) killActive() {
	active, standby := c.waitPair()
	c.startLoad()
	c.waitOperations(50)
	c.service[active].do("kill")
	c.waitActive(standby)
	c.waitOperations(100)
	c.stopLoad()
	c.service[active].do("start")
	controller := c.service["zkfc"+strings.TrimPrefix(active, "nn")]
	controller.do("restart", "-t", "1") // it shared the killed container's network
	c.waitState(active, "standby")
}

// waitActive waits until the NameNode is active. Unlike waitState, it does not require a live DataNode.
func (c *cluster) waitActive(nameNode string) {
	c.t.Helper()
	eventually(c.t, c.ctx, nameNode+" takes over", func() error {
		if state, err := c.state(nameNode); state != "active" {
			return fmt.Errorf("is %q: %w", state, err)
		}
		return nil
	})
}

// checkOutage calls away to make a JournalNode unavailable under load, and checks that writes continue across at least
// one roll. It then calls back and waits until the node is healthy and writes to a new segment.
func (c *cluster) checkOutage(node string, away, back func()) {
	c.t.Helper()
	witness := map[string]string{"jn1": "jn2", "jn2": "jn3", "jn3": "jn1"}[node]
	c.startLoad()
	c.waitOperations(50)
	away()
	var seen int64 // first txid of the other nodes' in-progress segment
	eventually(c.t, c.ctx, "the edits of "+witness, func() (err error) {
		seen, _, err = c.lastSegment(witness)
		return err
	})
	c.waitOperations(100)
	c.waitSegment(witness, seen)
	eventually(c.t, c.ctx, node+" is behind", func() error {
		first, _, err := c.lastSegment(node)
		if err == nil && first > seen {
			c.t.Fatalf("%s has a segment at %d: it was not away", node, first)
		}
		return err
	})
	var missed int64
	eventually(c.t, c.ctx, "the edits of "+witness, func() (err error) {
		missed, _, err = c.lastSegment(witness)
		return err
	})
	back()
	c.service[node].waitHealth("healthy")
	c.waitSegment(node, missed)
	c.waitOperations(50)
	c.stopLoad()
}
