package compat_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/internal/admin/remedy"
)

// withOperator runs a scenario on a pair whose first NameNode has written two segments.
func withOperator(t *testing.T, on releases, properties hadoop.Properties, scenario func(*testing.T, context.Context, *operator)) {
	t.Helper()
	onRecoverySites(t, on, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		scenario(t, ctx, workingOperator(t, ctx, site, properties))
	})
}

func workingOperator(t *testing.T, ctx context.Context, site *hadoop.Site, properties hadoop.Properties) *operator {
	o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{NameNodes: keepEdits.With(properties)})
	o.begin(nil)
	o.writeAcrossRoll()
	o.awaitAll()
	return o
}

// sharedNodes starts three JournalNodes that are configured for two nameservices, and formats both nameservices.
func sharedNodes(t *testing.T, ctx context.Context, site *hadoop.Site) (ns1, ns2 *operator) {
	options := hadoop.ClusterOptions{Journals: journalKinds(site), Binary: journalnode(t), NameNodes: hadoop.Properties{"dfs.ha.log-roll.period": "-1"}}
	var all []*operator
	for _, c := range must(site.Federation(prepareSite(t, site, options), nil, "ns1", "ns2"))(t) {
		all = append(all, operatorOf(&pair{Cluster: c, t: t, ctx: ctx}))
	}
	ns1, ns2 = all[0], all[1]
	ns2.neighbor = ns1
	for _, j := range ns1.Journals {
		check(t, j.Configure(ns2.Properties().With(ns1.Properties(), hadoop.Properties{"dfs.nameservices": "ns1,ns2"})))
	}
	check(t, ns1.StartJournals(ctx))
	for _, o := range all {
		check(t, o.writer.Format(ctx))
	}
	return ns1, ns2
}

func (o *operator) killNameNodes() {
	for _, n := range o.NameNodes {
		n.Kill()
	}
}

func (o *operator) loseDisks(nodes ...*hadoop.JournalNode) {
	o.whileStopped(nodes, func(current string) { check(o.t, os.RemoveAll(filepath.Dir(current))) })
}

func (o *operator) takeSnapshot(nodes []*hadoop.JournalNode) {
	for _, j := range nodes {
		run(o.t, "cp", "-a", j.Current(hadoop.JournalID), j.Edits+".snapshot")
	}
}

// revertToSnapshot restarts the nodes with current/ replaced by the copy that takeSnapshot has made.
func (o *operator) revertToSnapshot(nodes []*hadoop.JournalNode) {
	o.whileStopped(nodes, func(current string) {
		check(o.t, os.RemoveAll(current))
		check(o.t, os.Rename(filepath.Dir(filepath.Dir(current))+".snapshot", current))
	})
}

func (o *operator) failOverAndWork() {
	check(o.t, o.writer.TransitionTo(o.ctx, "Standby"))
	o.activate(o.standby())
	o.writeAcrossRoll()
}

// deleteSegment deletes the finalized segment with the given index from one node at a time, so that the NameNode keeps
// its quorum.
func (o *operator) deleteSegment(index int) {
	for _, j := range o.Journals {
		o.awaitAll()
		o.whileStopped([]*hadoop.JournalNode{j}, func(current string) {
			check(o.t, os.Remove(must(filepath.Glob(filepath.Join(current, "edits_0*")))(o.t)[index]))
		})
		check(o.t, o.writer.RollEdits(o.ctx))
	}
	o.awaitAll()
}

// runAdviceOnce runs journalnode status, checks that the output contains text, and runs the recommended steps.
func (o *operator) runAdviceOnce(text string) {
	o.t.Helper()
	output, _ := o.status()
	if !strings.Contains(output, text) {
		o.t.Errorf("status does not print %q", text)
	}
	o.pasteSteps(output)
}

func (o *operator) requireAsked(section remedy.Section) {
	o.t.Helper()
	if !slices.Contains(o.asked, string(section)) {
		o.t.Errorf("status has only asked about %q", o.asked)
	}
}

// noSync keeps the nodes from fetching a deleted segment from each other.
var noSync = hadoop.Properties{"dfs.journalnode.enable.sync": "false"}

// TestAdvice_SharedNodes: undoing the format of one nameservice does not disturb the NameNode of another one on the
// same nodes.
func TestAdvice_SharedNodes(t *testing.T) {
	onRecoverySites(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		ns1, ns2 := sharedNodes(t, ctx, site)
		for _, o := range []*operator{ns1, ns2} {
			check(t, o.StartNameNodes(ctx))
			o.activate(o.writer)
			o.writeAcrossRoll()
		}
		ns2.formatOnStandby()
		var writing sync.WaitGroup
		var done atomic.Bool
		writing.Go(func() {
			for ; !done.Load(); time.Sleep(100 * time.Millisecond) {
				if err := ns1.write(1); err != nil {
					t.Errorf("the NameNode of ns1 has failed: %v", err)
					return
				}
			}
		})
		defer writing.Wait()
		defer done.Store(true)
		ns2.followAdvice()
	})
}

// TestAdvice_SharedNodesNoActive: with two nameservices, the steps that status recommends activate a NameNode of the
// correct nameservice.
func TestAdvice_SharedNodesNoActive(t *testing.T) {
	onGojnOnly(t, releases{CI: "3.4.2", Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		_, ns2 := sharedNodes(t, ctx, site)
		check(t, ns2.writer.Start(ctx))
		ns2.runAdviceOnce("no NameNode is active")
		check(t, ns2.write(1))
	})
}

// TestAdvice_TwoDisksLost: if two nodes lose their disks after a failover, following the advice of status preserves the
// third node's journal.
func TestAdvice_TwoDisksLost(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator) {
		o.failOverAndWork()
		o.awaitAll()
		o.killNameNodes()
		o.loseDisks(o.Journals[1:]...)
		o.followAdvice()
	})
}

// TestAdvice_LastActive: if two nodes lose their disks while the third is down, the NameNode that was active last takes
// over with all edits.
func TestAdvice_LastActive(t *testing.T) {
	withOperator(t, releases{Long: "2.7.7 3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator) {
		o.failOverAndWork()
		o.awaitAll()
		o.Journals[nodeA].Kill()
		o.writeAcrossRoll()
		o.killNameNodes()
		o.loseDisks(o.Journals[1:]...)
		o.followAdvice()
	})
}

// TestAdvice_RevertedMajority: if two nodes are reverted to a snapshot while the third is down, the NameNode that was
// active last takes over with all edits.
func TestAdvice_RevertedMajority(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator) {
		o.takeSnapshot(o.Journals[1:])
		o.failOverAndWork()
		o.awaitAll()
		o.Journals[nodeA].Kill()
		check(t, o.write(5))
		o.killNameNodes()
		o.revertToSnapshot(o.Journals[1:])
		o.followAdvice()
	})
}

// TestAdvice_MissedFailover: if the only node that keeps its disk has missed a failover, following the advice of status
// recovers the edits of both NameNodes.
func TestAdvice_MissedFailover(t *testing.T) {
	withOperator(t, releases{Long: "2.7.7 3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator) {
		o.Journals[nodeA].Kill()
		check(t, o.write(3))
		o.failOverAndWork()
		o.killNameNodes()
		o.loseDisks(o.Journals[1:]...)
		o.followAdvice()
	})
}

// TestAdvice_RestartedSurvivor: if the only node that keeps its disk was restarted during the last segment, following
// the advice of status recovers all edits.
func TestAdvice_RestartedSurvivor(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator) {
		o.whileStopped(o.Journals[:1], func(string) {})
		for range 3 { // A heartbeat tells the restarted node the committed txid, at most once a second.
			check(t, o.write(3))
			time.Sleep(1100 * time.Millisecond)
		}
		o.killNameNodes()
		o.loseDisks(o.Journals[1:]...)
		o.followAdvice()
		o.requireAsked(remedy.LastEdits)
	})
}

// TestAdvice_InitializeAgain: if all disks are lost after a failover, the manual's procedure for reinitializing the
// journal preserves all edits.
func TestAdvice_InitializeAgain(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator) {
		o.failOverAndWork()
		o.killNameNodes()
		o.loseDisks(o.Journals...)
		o.followAdvice()
		o.requireAsked(remedy.Reinitialize)
	})
}

// TestAdvice_OnlyCopy: steps that are pasted with their placeholders unfilled do not erase a standby that has the only
// copy of some edits.
func TestAdvice_OnlyCopy(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator) {
		snapshots := []string{o.writer.Directory()}
		for _, j := range o.Journals {
			snapshots = append(snapshots, j.Edits)
		}
		for _, dir := range snapshots {
			run(t, "cp", "-a", dir, dir+".snapshot")
		}
		o.writeAcrossRoll()
		o.rollForStandby()
		o.writer.Kill()
		for _, j := range o.Journals {
			j.Kill()
		}
		for _, dir := range snapshots {
			check(t, os.RemoveAll(dir))
			check(t, os.Rename(dir+".snapshot", dir))
		}
		check(t, o.StartJournals(ctx))
		check(t, o.writer.Start(ctx))
		o.activate(o.writer)

		o.keepPlaceholders = true
		o.runAdviceOnce("may have the only copy")
		o.paste(o.standby().RPC, o.manualCommands("as-owner")+"\n"+o.manualCommands("bootstrap"))
		requirePaths(t, ctx, o.standby(), o.acknowledged)
		o.keepPlaceholders = false
		o.followAdvice()
	})
}

// TestAdvice_DeletedSegments: if a standby needs deleted segments that are newer than the last fsimage, the active
// NameNode saves its namespace before the bootstrap.
func TestAdvice_DeletedSegments(t *testing.T) {
	withOperator(t, releases{Long: "2.7.7 3.4.2"}, noSync, func(t *testing.T, ctx context.Context, o *operator) {
		o.standby().Kill()
		o.writeAcrossRoll()
		o.deleteSegment(0)
		if o.standby().Start(ctx) == nil {
			t.Fatal("the standby starts without the deleted edits")
		}
		o.runAdviceOnce("Do not restart the active NameNode")
		o.keepPlaceholders = true
		o.runAdviceOnce("-bootstrapStandby")
		if images, _ := o.standby().Images(); !slices.Equal(images, []int64{0}) {
			t.Fatalf("without a copy of its directory, the standby's fsimages have become %v", images)
		}
		o.keepPlaceholders = false
		o.runAdviceOnce("-bootstrapStandby")
		o.requireOwners()
		o.followAdvice()
	})
}

// TestAdvice_SavingNamespace: status does not recommend restarting a NameNode that is saving its namespace just after a
// node has joined.
func TestAdvice_SavingNamespace(t *testing.T) {
	withOperator(t, releases{Long: "2.7.7 3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator) {
		// The NameNode blocks when it opens this pipe, between the end of one segment and the start of the next.
		name := fmt.Sprintf("fsimage.ckpt_%019d", must(o.writer.LastTxID())(t)+1)
		run(t, "mkfifo", "-m", "666", filepath.Join(o.writer.Directory(), "current", name))
		open := o.ownEdits(o.writer)[1]
		o.loseDisks(o.Journals[nodeC])
		o.runAdviceOnce("journalnode join")
		check(t, o.writer.SetSafeMode(ctx, true))
		process := o.writer.Process
		var saving sync.WaitGroup
		saving.Go(func() { _, _ = o.writer.Call(ctx, "saveNamespace", nil) }) // fails when the test kills the NameNode
		defer saving.Wait()
		defer process.Kill()
		o.await("the NameNode ends its segment", func() bool { return strings.Contains(process.FullLog(), "Finalizing edits file "+open) })
		o.runAdviceOnce("saving its namespace")
		if !process.Running() {
			t.Error("the steps have stopped the NameNode")
		}
	})
}

// TestAdvice_StartupSafeMode: the steps that status recommends save the namespace of a NameNode that is waiting for its
// DataNodes, and leave it in safe mode.
func TestAdvice_StartupSafeMode(t *testing.T) {
	withOperator(t, releases{Long: "2.7.7 3.4.2"}, noSync, func(t *testing.T, ctx context.Context, o *operator) {
		o.writeAcrossRoll()
		o.killNameNodes()
		check(t, o.Reconfigure(hadoop.Properties{"dfs.namenode.safemode.min.datanodes": "1"}))
		check(t, o.writer.Start(ctx))
		o.whileStopped(o.Journals, func(current string) {
			check(t, os.Remove(must(filepath.Glob(filepath.Join(current, "edits_0*")))(t)[1]))
		})
		o.activate(o.writer)
		o.runAdviceOnce("-saveNamespace")
		if images := must(o.writer.Images())(t); slices.Max(images) == 0 {
			t.Error("the NameNode has not saved its namespace")
		}
		if mode := must(o.DFSAdmin(ctx, "-fs", "hdfs://"+o.writer.RPC, "-safemode", "get"))(t); !strings.Contains(mode, "is ON") {
			t.Errorf("before any DataNode has reported: %s", mode)
		}
		check(t, o.StartDataNode(ctx, o.writer))
		check(t, o.writer.WaitState(ctx, "active"))
		o.followAdviceKeepingWriter()
	})
}

// TestAdvice_RefusedStart: status shows why the nodes have refused a NameNode whose own edits are one txid ahead, and
// the manual's steps make it active.
func TestAdvice_RefusedStart(t *testing.T) {
	withOperator(t, releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator) {
		check(t, o.writer.RollEdits(ctx))
		o.awaitAll()
		o.killNameNodes()
		o.whileStopped(o.Journals, func(current string) {
			check(t, os.Remove(must(filepath.Glob(filepath.Join(current, "edits_inprogress_*")))(t)[0]))
		})
		check(t, o.writer.Start(ctx))
		_ = o.writer.TransitionTo(ctx, "Active") // The NameNode aborts.
		o.awaitAbort(o.writer)
		o.requireStatusAsDocumented("refused")
		if t.Failed() {
			return
		}
		o.followAdvice()
	})
}

// TestAdvice_ReplacedPods: after a checkpoint, the manual's steps bring back a cluster whose nodes have kept only their
// VERSION files.
func TestAdvice_ReplacedPods(t *testing.T) {
	withOperator(t, releases{Long: "2.7.7 3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator) {
		o.saveNamespace(o.writer)
		o.awaitAll()
		o.stopNameNodes()
		finalized := func(j *hadoop.JournalNode) int {
			return len(must(filepath.Glob(j.Current(hadoop.JournalID) + "/edits_0*-*[0-9]"))(t))
		}
		for _, j := range o.Journals {
			before := finalized(j)
			o.whileStopped([]*hadoop.JournalNode{j}, func(current string) {
				version := must(os.ReadFile(filepath.Join(current, "VERSION")))(t)
				check(t, os.RemoveAll(filepath.Dir(current)))
				check(t, os.MkdirAll(current, 0o755))
				check(t, os.WriteFile(filepath.Join(current, "VERSION"), version, 0o644))
			})
			// The last pod may fetch no segments, because by then all other nodes count as wiped.
			for end := time.Now().Add(15 * time.Second); finalized(j) < before && time.Now().Before(end); {
				time.Sleep(100 * time.Millisecond)
			}
		}
		o.followAdvice()
		if !isProduction(o.Site) { // With Kerberos the NameNode is several txids ahead, which the nodes accept.
			o.requireAsked(remedy.RefusedStart)
		}
	})
}

// TestAdvice_Forbidden: if /jmx denies the caller, fsck and status report the missing permission, and stop no node.
func TestAdvice_Forbidden(t *testing.T) {
	onGojnOnly(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := workingOperator(t, ctx, site, nil)
		for _, j := range o.Journals {
			check(t, j.Configure(o.Properties().With(hadoop.Properties{
				"hadoop.security.authorization": "true", "hadoop.security.instrumentation.requires.admin": "true",
				"dfs.cluster.administrators": must(site.Superuser())(t),
			})))
			j.Kill()
			check(t, j.Launch())
			check(t, j.WaitListening(o.ctx))
			o.writeAcrossRoll()
		}
		for _, command := range []string{"fsck", "status"} {
			output := o.paste(o.Journals[0].RPC, "HADOOP_USER_NAME=guest journalnode "+command)
			if !strings.Contains(output, "403") || !strings.Contains(output, "permission") || strings.Contains(output, "--repair") {
				t.Errorf("%s does not report the missing permission", command)
			}
			o.pasteSteps(output)
		}
		check(t, o.write(1))
	})
}

// TestAdvice_RollingUpgrade: during a rolling upgrade, status leaves the restart of a NameNode to the operator.
func TestAdvice_RollingUpgrade(t *testing.T) {
	withOperator(t, releases{Long: "2.7.7 3.4.2"}, hadoop.Properties{"dfs.namenode.checkpoint.check.period": "1"}, func(t *testing.T, _ context.Context, o *operator) {
		o.prepareRollingUpgrade()
		o.awaitAll()
		o.whileStopped(o.Journals, func(string) {})
		process := o.writer.Process
		o.runAdviceOnce("a rolling upgrade may be in progress")
		if !process.Running() {
			t.Error("the steps have stopped the NameNode")
		}
		o.followAdvice()
	})
}

// TestAdvice_JavaStaysStopped: the steps that status recommends do not start a Java JournalNode on a directory that a
// repair has marked as wiped.
func TestAdvice_JavaStaysStopped(t *testing.T) {
	onRecoverySites(t, releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Ours, hadoop.Ours, hadoop.Java}})
		o.begin(nil)
		o.writeAcrossRoll()
		o.whileStopped(o.Journals[nodeC:], func(current string) { check(t, os.Truncate(filepath.Join(current, "last-promised-epoch"), 0)) })
		o.runAdviceOnce("fsck --repair")
		o.requireShown("keep this node out of failovers")
		if o.Journals[nodeC].Running() {
			t.Error("the Java JournalNode is running")
		}
		check(t, o.write(1))
		o.cite("After a repair that has failed or has marked the node as wiped, start gojn in its place.")
		o.Journals[nodeC].Kind = hadoop.Ours
		o.followAdvice()
	})
}

// TestAdvice_AutomaticFailover: with automatic failover, the steps that status recommends start a ZKFC.
func TestAdvice_AutomaticFailover(t *testing.T) {
	onGojnOnly(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{AutomaticFailover: true})
		o.startStandbys(nil)
		o.followAdvice()
		check(t, o.write(1))
	})
}
