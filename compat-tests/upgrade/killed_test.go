package upgrade

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/wire"
)

// killPoints lists the file operations before which the third node is killed, in the syntax of faultfs.KillBefore. All
// entries of a group leave the cluster in the same state.
var killPoints = map[string][]string{
	// The node dies in doPreUpgrade: before its first change, between changes, or just before it responds.
	"pre-upgrade": {"rename /previous.tmp", "mkdir /current", "link ", "syncdir /current"},
	// The node dies after doPreUpgrade has returned, and before doUpgrade has installed the new VERSION.
	"before-upgrade": {"rename /current/VERSION", "open /previous.tmp/VERSION"},
	// The node dies after the new VERSION has taken effect, and before it responds.
	"upgraded": {"rename /previous; open /current/VERSION", "rename /previous"},
	// The rollback has changed nothing yet, or has not yet moved the old state into place.
	"before-rollback": {"rename /removed.tmp", "rename /removed.tmp; rename /current"},
	// The rollback has moved the old state into place.
	"rolled-back": {"removeall /removed.tmp"},
	"finalize":    {"rename /finalized.tmp", "removeall /finalized.tmp"},
}

// TestUpgrade_NodeKilled: a node that is killed at any step of an upgrade, rollback, or finalization recovers its
// directory as the Java JournalNode does. A real NameNode issues the command, which fails because all nodes must
// respond. The operator continues with the usual commands, and no acknowledged edit is missing afterwards.
func TestUpgrade_NodeKilled(t *testing.T) {
	if harness.IsControlRun() {
		t.Skip("Java's nodes cannot be killed between two operations on files; their recovery is compared with ours here")
	}
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{})
		k := &upgradeKills{
			upgradePair: &upgradePair{Pair: p, want: make(map[string]bool)}, plan: filepath.Join(site.Dir, "kill-before"),
			victim: p.Journals[2], recovered: make(map[string]oracle.Tree),
		}
		k.model = must(site.JournalNode("model", hadoop.Java, "", harness.SameRelease(site.Install)))(t)
		for _, j := range p.Journals {
			check(t, j.Configure(harness.SameRelease(site.Install)))
		}
		k.victim.Use(harness.FaultyBinary(t, site, "kill-before="+k.plan))
		check(t, k.StartJournals(ctx))
		nn1 := k.NameNodes[0]
		check(t, nn1.Format(ctx))
		k.begin(nn1)
		k.write("first")
		k.stop()

		k.forEachKillPoint("pre-upgrade", k.inPreUpgrade)
		k.forEachKillPoint("upgraded", k.inUpgrade)
		k.forEachKillPoint("rolled-back", k.inRollback)
		k.forEachKillPoint("finalize", k.inFinalize)
		k.forEachKillPoint("before-rollback", k.beforeRollback)
		k.forEachKillPoint("before-upgrade", k.beforeUpgrade)
		k.compareWithJava()
	})
}

// upgradeKills is a cluster in which one node, the victim, kills itself at the point named in a plan file.
type upgradeKills struct {
	*upgradePair
	victim *hadoop.JournalNode
	plan   string // the file for faultfs.KillBefore

	model     *hadoop.JournalNode    // a Java node with a copy of each directory that the victim left
	recovered map[string]oracle.Tree // the same directories after the victim recovered them
	copies    int
}

// forEachKillPoint writes each kill point of the group to the plan file in turn, and calls do.
func (k *upgradeKills) forEachKillPoint(group string, do func()) {
	k.T.Helper()
	for _, cut := range killPoints[group] {
		check(k.T, os.WriteFile(k.plan, []byte(cut), 0o644))
		do()
		k.T.Logf("%s: killed before %q", group, cut)
	}
}

// restartKilledVictim checks that the command failed and that the victim is dead. It copies the victim's directory for
// the Java node and restarts the victim.
func (k *upgradeKills) restartKilledVictim(command string, err error) {
	k.T.Helper()
	if err == nil {
		k.T.Fatalf("%s: done although %s is dead", command, k.victim.Name)
	}
	if k.victim.Running() {
		k.T.Fatalf("%s: %s was not killed: %v", command, k.victim.Name, err)
	}
	check(k.T, os.Remove(k.plan))
	k.copies++
	jid := fmt.Sprintf("copy-%d", k.copies)
	root := filepath.Join(k.victim.Edits, hadoop.JournalID)
	check(k.T, harness.CopyTree(filepath.Join(k.model.Edits, jid), root))
	check(k.T, k.victim.Start(k.Ctx))
	if !isFormatted(k.T, k.Ctx, k.victim, hadoop.JournalID) {
		k.T.Fatalf("%s: %s does not serve its journal", command, k.victim.Name)
	}
	k.recovered[jid] = must(oracle.ReadTree(root))(k.T)
}

// compareWithJava has the Java JournalNode recover each directory that the victim left, and compares the results with
// the victim's own.
func (k *upgradeKills) compareWithJava() {
	k.T.Helper()
	for range 2 { // The first start completes or undoes the operation; only the second can serve.
		check(k.T, k.model.Start(k.Ctx))
		for jid := range k.recovered {
			isFormatted(k.T, k.Ctx, k.model, jid)
			nodeset.AwaitDeletions(k.T, k.Ctx, k.model, jid)
		}
		k.model.Kill()
	}
	check(k.T, k.model.Start(k.Ctx))
	for jid, tree := range k.recovered {
		if !isFormatted(k.T, k.Ctx, k.model, jid) {
			k.T.Errorf("%s: Java's node does not serve it", jid)
		}
		kept, problems := oracle.CompareTrees(tree, must(oracle.ReadTree(filepath.Join(k.model.Edits, jid)))(k.T))
		harness.Report(k.T, "recovery of "+jid+", ours beside Java's", append(problems, kept...))
	}
	k.T.Logf("%d directories of a killed node, recovered by ours and by Java's node", len(k.recovered))
}

// inPreUpgrade tests a kill during doPreUpgrade. The victim reverts to its previous state, the other nodes are between
// doPreUpgrade and doUpgrade, and -upgrade can be repeated immediately.
func (k *upgradeKills) inPreUpgrade() {
	k.T.Helper()
	k.restartKilledVictim("-upgrade", k.NameNodes[0].Start(k.Ctx, "-upgrade"))
	k.upgradeAndFinalize()
}

// inUpgrade tests a kill at the end of doUpgrade. All nodes are upgraded, but the NameNode is not and refuses a second
// attempt, so the operator must roll back first.
func (k *upgradeKills) inUpgrade() {
	k.T.Helper()
	nn1 := k.NameNodes[0]
	k.restartKilledVictim("-upgrade", nn1.Start(k.Ctx, "-upgrade"))
	k.awaitEqualTrees("-upgrade with a node killed at its end")
	k.requirePrevious(true)
	if err := nn1.Start(k.Ctx, "-upgrade"); err == nil {
		k.T.Fatal("the NameNode upgraded upgraded nodes once more")
	}
	must(nn1.Rollback(k.Ctx))(k.T)
	k.requirePrevious(false)
	k.awaitEqualTrees("-rollback of the nodes alone")
}

// inRollback tests a kill at the end of doRollback, which leaves all nodes and the NameNode rolled back.
func (k *upgradeKills) inRollback() {
	k.T.Helper()
	k.upgradeAndForget()
	_, err := k.NameNodes[0].Rollback(k.Ctx)
	k.restartKilledVictim("-rollback", err)
	k.requirePrevious(false)
	k.checkUsable()
}

// inFinalize tests a kill during doFinalize, after which the command can be repeated.
func (k *upgradeKills) inFinalize() {
	k.T.Helper()
	k.upgradeAlone()
	k.restartKilledVictim("-finalizeUpgrade", k.finalizeUpgrade())
	check(k.T, k.finalizeUpgrade())
	k.requirePrevious(false)
	k.write(fmt.Sprintf("finalized-%d", k.copies)) // This reaches two nodes; the victim rejoins at the next segment.
	k.stop()
	k.checkUsable()
}

// beforeRollback tests a kill that leaves only the victim upgraded. As with Java JournalNodes, -rollback cannot be
// repeated, because the nodes' responses differ. The remedy is to send doRollback to all nodes, which is a no-op on the
// other two.
func (k *upgradeKills) beforeRollback() {
	k.T.Helper()
	k.upgradeAndForget()
	_, err := k.NameNodes[0].Rollback(k.Ctx)
	k.restartKilledVictim("-rollback", err)
	if _, err := k.NameNodes[0].Rollback(k.Ctx); err == nil {
		k.T.Fatal("-rollback was done although the nodes differ")
	}
	for _, j := range k.Journals {
		client := must(wire.Dial(k.Ctx, j.RPC, wire.QJournalProtocol, harness.Superuser(k.T)))(k.T)
		_, err := client.Call("doRollback", wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)))
		check(k.T, errors.Join(err, client.Close()))
	}
	k.requirePrevious(false)
	k.checkUsable()
}

// beforeUpgrade tests a kill that leaves two nodes upgraded, but not the victim or the NameNode. As with Java
// JournalNodes, both -upgrade and -rollback then fail, because the nodes' responses differ. The NameNode still starts,
// all three nodes accept its edits, and -finalizeUpgrade cleans up. The operator must fix VERSION on the two nodes
// before the next upgrade.
func (k *upgradeKills) beforeUpgrade() {
	k.T.Helper()
	nn1 := k.NameNodes[0]
	k.restartKilledVictim("-upgrade", nn1.Start(k.Ctx, "-upgrade"))
	// Try -upgrade first. A -rollback now would corrupt the NameNode's own directory, which is also half upgraded.
	if err := nn1.Start(k.Ctx, "-upgrade"); err == nil {
		k.T.Fatal("-upgrade was done although the nodes differ")
	}
	if _, err := nn1.Rollback(k.Ctx); err == nil {
		k.T.Fatal("-rollback was done although the nodes differ")
	}
	k.begin(nn1)
	k.write(fmt.Sprintf("after-kill-%d", k.copies))
	check(k.T, k.finalizeUpgrade())
	k.requirePrevious(false)
	k.stop()
	version := must(os.ReadFile(filepath.Join(k.victim.Current(hadoop.JournalID), "VERSION")))(k.T)
	for _, j := range k.Journals[:2] {
		j.Kill()
		check(k.T, os.WriteFile(filepath.Join(j.Current(hadoop.JournalID), "VERSION"), version, 0o644))
		check(k.T, j.Start(k.Ctx))
	}
	k.upgradeAndFinalize()
}

// upgradeAndFinalize performs a complete upgrade without any kill.
func (k *upgradeKills) upgradeAndFinalize() {
	k.T.Helper()
	k.upgradeAlone()
	k.write(fmt.Sprintf("upgraded-%d", k.copies))
	check(k.T, k.finalizeUpgrade())
	k.requirePrevious(false)
	k.awaitEqualTrees("upgraded and finalized")
	k.stop()
}

// finalizeUpgrade sends -finalizeUpgrade to the only running NameNode. Using the nameservice would send it to both.
func (k *upgradeKills) finalizeUpgrade() error {
	_, err := k.DFSAdmin(k.Ctx, "-fs", "hdfs://"+k.NameNodes[0].RPC, "-finalizeUpgrade")
	return err
}

// upgradeAlone starts the first NameNode with -upgrade, which must succeed.
func (k *upgradeKills) upgradeAlone() {
	k.T.Helper()
	check(k.T, k.NameNodes[0].Start(k.Ctx, "-upgrade"))
	check(k.T, k.NameNodes[0].WaitState(k.Ctx, "active"))
	k.requirePrevious(true)
}

// upgradeAndForget upgrades the cluster and writes edits that a rollback is expected to discard.
func (k *upgradeKills) upgradeAndForget() {
	k.T.Helper()
	k.upgradeAlone()
	before := maps.Clone(k.want)
	k.write("taken-away")
	k.stop()
	k.want = before
}

// checkUsable starts the NameNode after a failed command, checks that it has the expected namespace and writes to all
// nodes, and stops it.
func (k *upgradeKills) checkUsable() {
	k.T.Helper()
	k.begin(k.NameNodes[0])
	k.write(fmt.Sprintf("after-kill-%d", k.copies))
	k.awaitEqualTrees("a failed command")
	k.stop()
}
