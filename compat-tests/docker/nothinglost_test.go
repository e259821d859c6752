package docker_test

import (
	"bytes"
	"fmt"
	"os"
	"slices"

	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/workload"
)

// checkNothingLost checks that both NameNodes reflect every acknowledged operation. It then stops the NameNodes and the
// JournalNodes, in that order, and calls checkEdits. The clients must already have stopped.
func (c *cluster) checkNothingLost() {
	active, standby := c.waitPair()
	last := must(c.lastTxID(active))(c.t)
	eventually(c.t, c.ctx, standby+" follows", func() error {
		applied, err := c.lastTxID(standby)
		if err == nil && applied < last {
			err = fmt.Errorf("at %d of %d", applied, last)
		}
		return err
	})
	for i, address := range c.addresses() {
		view := workload.View(address, c.roots)
		found, problems := oracle.CheckNamespace(c.history, view)
		view.Close()
		c.report(fmt.Sprintf("namespace of nn%d", i+1), problems)
		c.t.Logf("nn%d: %d objects found as acknowledged (%d bytes read), %d of unknown outcome", i+1, found.Objects,
			found.Bytes, found.Open)
	}
	for _, name := range []string{"zkfc1", "zkfc2"} { // otherwise they would trigger a failover
		c.service[name].do("kill")
	}
	for _, name := range []string{standby, active, "jn1", "jn2", "jn3"} {
		c.service[name].stop()
	}
	c.checkEdits(last)
}

func (c *cluster) report(what string, problems []string) {
	c.t.Helper()
	if len(problems) > 0 {
		c.t.Errorf("%s: %d problems, the first: %q", what, len(problems), problems[:min(10, len(problems))])
	}
}

// checkEdits checks that each txid up to last is stored identically on at least two JournalNodes, and that Hadoop's
// edits viewer finds each acknowledged operation there.
func (c *cluster) checkEdits(last int64) {
	var copies []oracle.Copy
	for _, node := range []string{"jn1", "jn2", "jn3"} {
		copies = append(copies, must(c.edits(node))(c.t))
	}
	copies = oracle.Live(copies)
	onAll, problems := oracle.CheckQuorum(copies, 1, last)
	c.report("quorum", problems)
	views := c.viewEdits(copies)
	found, problems := oracle.CheckViewer(c.history, copies, views)
	c.report("edits viewer", problems)
	acknowledged, unknown := c.history.Counts()
	c.t.Logf("%d operations acknowledged, %d of them found in the edits of two nodes, %d of unknown outcome; "+
		"txids 1-%d, %d of them on all nodes", acknowledged, found, unknown, last, onAll)
	if acknowledged == 0 || found != acknowledged {
		c.t.Errorf("%d operations found, %d acknowledged", found, acknowledged)
	}

	// As a control, remove a transaction and an operation from two copies. The checks must notice.
	middle := last / 2
	lost := []oracle.Copy{copies[0], copies[1].Without(middle), copies[2].Without(middle)}
	if _, problems := oracle.CheckQuorum(lost, 1, last); len(problems) != 1 {
		c.t.Errorf("control: two nodes lost txid %d, the oracle sees %q", middle, problems)
	}
	acks := c.history.Acks()
	ack := acks[len(acks)/2]
	for _, node := range []string{"jn1", "jn2"} {
		views[node] = slices.DeleteFunc(views[node], func(r oracle.Record) bool {
			return r.OpCode == ack.OpCode && r.Path == ack.Path && r.Target == ack.Target
		})
	}
	if found, _ := oracle.CheckViewer(c.history, copies, views); found >= len(acks) {
		c.t.Errorf("control: two nodes lost %+v and the oracle does not see it", ack)
	}
}

// viewEdits runs Hadoop's edits viewer on every nonempty segment and returns the records by node.
func (c *cluster) viewEdits(copies []oracle.Copy) map[string][]oracle.Record {
	c.t.Helper()
	var files, nodes []string
	for _, copied := range copies {
		for _, s := range copied.Segments {
			if len(s.Frames) > 0 {
				files, nodes = append(files, s.Path), append(nodes, copied.Node)
			}
		}
	}
	views := make(map[string][]oracle.Record)
	for i, output := range must(c.site.ViewEdits(c.ctx, files))(c.t) {
		text := must(os.ReadFile(output))(c.t)
		records := must(oracle.ReadViewer(bytes.NewReader(text)))(c.t)
		views[nodes[i]] = append(views[nodes[i]], records...)
	}
	return views
}
