package corruption

import (
	"slices"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/wire"
	"gojn/compat-tests/internal/workload"
)

// runOnBothKinds runs the scenario in parallel subtests for each of the test's releases: on three gojn nodes, on each
// of the mixed quorums, and, in a long run, on three Java JournalNodes. A control run uses only the Java nodes.
func (h nameNodeScenario) runOnBothKinds(t *testing.T, on harness.Releases, mixes ...[]hadoop.Kind) {
	t.Helper()
	t.Parallel()
	for _, release := range on.For(t) {
		runWith := func(name string, kinds []hadoop.Kind) {
			harness.ParallelCase(t, release.Version+" "+name, func(t *testing.T) { h.run(t, h.start(t, release, kinds)) })
		}
		if !harness.IsControlRun() {
			runWith("ours", slices.Repeat([]hadoop.Kind{hadoop.Ours}, 3))
			for _, kinds := range mixes {
				runWith("mixed", kinds)
			}
		}
		if harness.IsLongRun() || harness.IsControlRun() {
			runWith("Java", slices.Repeat([]hadoop.Kind{hadoop.Java}, 3))
		}
	}
}

// checkDirs checks that NameNode n, which may be a standby, has every directory in all and no directory in none.
func (c *damagedCluster) checkDirs(n *hadoop.NameNode, all []string, none ...string) {
	c.T.Helper()
	view := workload.View(n.RPC, nil) // An ordinary client gives up on a standby after a second.
	defer view.Close()
	has := func(dir string) bool { return must(view.Has(dir))(c.T) }
	if lost := slices.DeleteFunc(slices.Clone(all), has); len(lost) > 0 {
		c.T.Errorf("%s lacks %d of %d acknowledged directories: %v", n.ID, len(lost), len(all), lost)
	}
	for _, dir := range none {
		if has(dir) {
			c.T.Errorf("%s has %s, which its cluster has never acknowledged", n.ID, dir)
		}
	}
}

// mkdir creates directories through n, one batch each, and returns the last txid.
func (c *damagedCluster) mkdir(n *hadoop.NameNode, dirs ...string) int64 {
	c.T.Helper()
	client := must(workload.Connect(n.RPC))(c.T)
	defer client.Close()
	for _, dir := range dirs {
		check(c.T, client.Mkdir(dir, 0o755))
		c.ackedDirs = append(c.ackedDirs, dir)
	}
	return must(n.LastTxID())(c.T)
}

// callNode sends one RPC to a node on a new connection.
func callNode(s nodeset.Set, node int, method string, request wire.Message) ([]byte, error) {
	conn, err := wire.Dial(s.Ctx, s.Nodes[node].RPC, wire.QJournalProtocol, harness.Superuser(s.T))
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.Call(method, request)
}
