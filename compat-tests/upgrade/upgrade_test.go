package upgrade

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/colinmarc/hdfs/v2"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/workload"
)

// TestUpgrade_RollbackAndFinalize: -upgrade, -rollback, and -finalizeUpgrade leave the same directories on gojn as on the Java
// JournalNode. Real NameNodes run the procedure on a mixed quorum. From 2.7.7 to 3.x, the layout
// version changes from -63 to -67.
func TestUpgrade_RollbackAndFinalize(t *testing.T) {
	all := harness.Releases{Long: "all", Each: true}.WithRepeats(t)
	t.Parallel()
	const from27To34 = 1
	for i, way := range harness.Variants(from27To34, upgradePaths(all)...) {
		second := []hadoop.Kind{harness.KindUnderTest(), hadoop.Java}[i%2]
		t.Run(way[0].Version+"-"+way[1].Version+"/"+string(second), func(t *testing.T) {
			t.Parallel()
			runUpgradeCycle(newUpgrade(t, way, harness.KindUnderTest(), second, hadoop.Java))
		})
	}
}

// newUpgrade configures a site and a cluster for an upgrade from way[0] to way[1]. The JournalNodes run the newer
// release from the start, because they are upgraded first. The third node is the reference for the other two.
func newUpgrade(
	t *testing.T, way [2]hadoop.Release, journals ...hadoop.Kind,
) (u *upgradePair, before, after *hadoop.Installation) {
	t.Helper()
	ctx := harness.Context(t)
	site := harness.NewSite(t, ctx, way[1])
	before, after = must(hadoop.Provision(ctx, way[0]))(t), site.Install
	// Disable automatic rolls. The test restarts all three JournalNodes under an active NameNode, and an interrupted
	// roll can leave a segment on one node that keeps the next NameNode from starting, even with only Java
	// JournalNodes.
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{
		Journals: journals, NameNodes: hadoop.Properties{"dfs.ha.log-roll.period": "-1"},
	})
	return &upgradePair{Pair: p, want: make(map[string]bool)}, before, after
}

// runUpgradeCycle upgrades, rolls back, upgrades again, and finalizes, comparing the nodes' directories along the way.
func runUpgradeCycle(u *upgradePair, before, after *hadoop.Installation) {
	t, ctx := u.T, u.Ctx
	t.Helper()
	nn1, nn2 := u.NameNodes[0], u.NameNodes[1]

	u.UseRelease(before)
	for _, j := range u.Journals {
		check(t, j.Configure(harness.SameRelease(after)))
	}
	check(t, u.StartJournals(ctx))
	check(t, nn1.Format(ctx))
	u.awaitTreesMatchJava("format", false)
	u.begin(nn1)
	u.write("old")
	u.awaitTreesMatchJava("writes", false)
	u.stop()
	old := maps.Clone(u.want)

	u.UseRelease(after)
	u.upgrade(nn1)
	u.write("upgraded")
	u.Rebootstrap(nn2)
	u.write("joined")
	u.awaitTreesMatchJava("the other NameNode joined", false)
	must(u.HAAdmin(ctx, "-failover", "nn1", "nn2"))(t)
	u.write("failed-over")
	u.awaitTreesMatchJava("failover", false)
	u.stop()
	u.awaitTreesMatchJava("NameNodes stopped", false)

	u.UseRelease(before)
	must(nn1.Rollback(ctx))(t)
	u.want = old
	u.awaitTreesMatchJava("-rollback", true)
	u.restartJournals() // A 2.7 Java node needs a restart after a rollback.
	u.awaitTreesMatchJava("JournalNodes restarted", true)
	resume := u.forceGojnIntoQuorum()
	u.begin(nn1)
	resume()
	u.write("rolled-back")
	u.awaitTreesMatchJava("writes after the rollback", false)
	u.stop()

	u.UseRelease(after)
	u.upgrade(nn1)
	u.Rebootstrap(nn2)
	u.write("again")
	must(u.DFSAdmin(ctx, "-finalizeUpgrade"))(t)
	u.requirePrevious(false)
	u.awaitTreesMatchJava("-finalizeUpgrade", false)
	u.restartJournals()
	must(u.HAAdmin(ctx, "-failover", "nn1", "nn2"))(t)
	u.write("finalized")
	u.awaitTreesMatchJava("the end", false)
	u.stop()
}

// An upgradePair is a cluster for upgrade tests. It creates only directories, so it needs no DataNode, which would
// require its own upgrade.
type upgradePair struct {
	*hacluster.Pair
	want map[string]bool // the top-level directories that must exist
}

// begin starts a NameNode of a formatted pair as the active one.
func (u *upgradePair) begin(n *hadoop.NameNode) {
	u.T.Helper()
	check(u.T, n.Start(u.Ctx))
	must(u.HAAdmin(u.Ctx, "-transitionToActive", "--forceactive", n.ID))(u.T)
	check(u.T, n.WaitState(u.Ctx, "active"))
}

// upgrade starts a NameNode with -upgrade, which makes it active.
func (u *upgradePair) upgrade(n *hadoop.NameNode) {
	u.T.Helper()
	check(u.T, n.Start(u.Ctx, "-upgrade"))
	check(u.T, n.WaitState(u.Ctx, "active"))
	u.requirePrevious(true)
	u.awaitTreesMatchJava("-upgrade", false)
}

// write creates ten directories through the active NameNode, and checks that the root contains exactly the expected
// directories.
func (u *upgradePair) write(name string) {
	u.T.Helper()
	active, _ := u.Roles()
	client := must(workload.Connect(active.RPC))(u.T)
	defer client.Close()
	for i := range 10 {
		dir := fmt.Sprintf("%s-%d", name, i)
		check(u.T, u.mkdir(client, "/"+dir))
		u.want[dir] = true
	}
	shown := make(map[string]bool)
	for _, info := range must(client.ReadDir("/"))(u.T) {
		shown[info.Name()] = true
	}
	if !maps.Equal(shown, u.want) {
		u.T.Errorf("%s: the NameNode shows %v, want %v", name, slices.Sorted(maps.Keys(shown)),
			slices.Sorted(maps.Keys(u.want)))
	}
}

// mkdir creates a directory. It retries, because an active NameNode may briefly respond that it has "still not
// started".
func (u *upgradePair) mkdir(client *hdfs.Client, dir string) error {
	for end := time.Now().Add(30 * time.Second); ; time.Sleep(50 * time.Millisecond) {
		err := client.Mkdir(dir, 0o755)
		if err == nil || !strings.Contains(err.Error(), "RetriableException") || time.Now().After(end) || u.Ctx.Err() != nil {
			return err
		}
	}
}

// stop stops both NameNodes.
func (u *upgradePair) stop() {
	u.T.Helper()
	for _, n := range u.NameNodes {
		if n.Process != nil {
			check(u.T, n.Stop())
		}
	}
}

func (u *upgradePair) restartJournals() {
	u.T.Helper()
	for _, j := range u.Journals {
		j.Kill()
	}
	check(u.T, u.StartJournals(u.Ctx))
}

// forceGojnIntoQuorum ensures that the first NameNode after a rollback sees the promise that gojn has retained. Java
// JournalNodes forget their promises, so a quorum of them would make the NameNode choose an epoch that gojn must reject
// until a later failover. If there are two Java nodes, one is paused until resume is called.
func (u *upgradePair) forceGojnIntoQuorum() (resume func()) {
	u.T.Helper()
	if u.Journals[1].Kind != hadoop.Java {
		return func() {}
	}
	check(u.T, u.Journals[1].Pause(u.Ctx))
	return u.Journals[1].Resume
}

// requirePrevious checks that previous/VERSION exists on every node or, if want is false, on none.
func (u *upgradePair) requirePrevious(want bool) {
	u.T.Helper()
	for _, j := range u.Journals {
		_, err := os.Stat(filepath.Join(j.Edits, hadoop.JournalID, "previous", "VERSION"))
		if (err == nil) != want {
			u.T.Errorf("%s: previous/VERSION: %v", j.Name, err)
		}
	}
}

// awaitEqualTrees waits until all nodes have the same directory tree.
func (u *upgradePair) awaitEqualTrees(what string) {
	u.T.Helper()
	for end := time.Now().Add(20 * time.Second); ; time.Sleep(20 * time.Millisecond) {
		var all []string
		for _, j := range u.Journals[1:] {
			kept, problems, err := compareNodes(j, u.Journals[0], hadoop.JournalID)
			if err != nil {
				problems = append(problems, err.Error())
			}
			all = append(append(all, problems...), kept...)
		}
		if len(all) == 0 {
			return
		}
		if time.Now().After(end) || u.Ctx.Err() != nil {
			u.T.Fatalf("%s: the nodes differ: %q", what, all)
		}
	}
}

// awaitTreesMatchJava waits until the directory trees of the first two nodes equal that of the third. If kept is set,
// the gojn nodes must differ by retaining a promise that Java's rollback forgets.
func (u *upgradePair) awaitTreesMatchJava(what string, kept bool) {
	u.T.Helper()
	model := u.Journals[2]
	for end := time.Now().Add(20 * time.Second); ; time.Sleep(20 * time.Millisecond) {
		var all []string
		for _, j := range u.Journals[:2] {
			k, problems, err := compareNodes(j, model, hadoop.JournalID)
			if err != nil {
				problems = append(problems, err.Error())
			}
			if wantKept := kept && j.Kind == hadoop.Ours; wantKept != (len(k) > 0) {
				problems = append(problems, fmt.Sprintf("kept: %q", k))
			}
			for _, p := range problems {
				all = append(all, j.Name+": "+p)
			}
		}
		if len(all) == 0 {
			break
		}
		if time.Now().After(end) || u.Ctx.Err() != nil {
			u.T.Fatalf("%s: %q", what, all)
		}
	}
	tree := must(oracle.ReadTree(filepath.Join(model.Edits, hadoop.JournalID)))(u.T)
	u.T.Logf("%s: the three trees are the same, %d names", what, len(tree))
}

// upgradePaths returns the pairs of old and new releases for TestUpgrade_RollbackAndFinalize.
// The layout version does not change within a release or from 3.4.2 to 3.5.0.
func upgradePaths(all []hadoop.Release) [][2]hadoop.Release {
	var ways [][2]hadoop.Release
	for i, before := range all {
		for _, after := range all[i:] {
			ways = append(ways, [2]hadoop.Release{before, after})
		}
	}
	return ways
}
