package status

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
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/operator"
	"gojn/internal/admin/remedy"
)

// sharedNodes starts three JournalNodes that are configured for two nameservices, and formats both nameservices.
func sharedNodes(t *testing.T, ctx context.Context, site *hadoop.Site) (ns1, ns2 *operator.Operator) {
	options := hadoop.ClusterOptions{
		Journals: hacluster.JournalKinds(site), Binary: harness.Binary(t), NameNodes: hadoop.Properties{"dfs.ha.log-roll.period": "-1"},
	}
	var all []*operator.Operator
	for _, c := range must(site.Federation(operator.PrepareSite(t, site, options), nil, "ns1", "ns2"))(t) {
		all = append(all, operator.Of(&hacluster.Pair{Cluster: c, T: t, Ctx: ctx}))
	}
	ns1, ns2 = all[0], all[1]
	ns2.Neighbor = ns1
	for _, j := range ns1.Journals {
		check(t, j.Configure(ns2.Properties().With(ns1.Properties(), hadoop.Properties{"dfs.nameservices": "ns1,ns2"})))
	}
	check(t, ns1.StartJournals(ctx))
	for _, o := range all {
		check(t, o.Writer.Format(ctx))
	}
	return ns1, ns2
}

// TestAdvice_SharedNodes: undoing the format of one nameservice does not disturb the NameNode of another one on the
// same nodes.
func TestAdvice_SharedNodes(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		ns1, ns2 := sharedNodes(t, ctx, site)
		for _, o := range []*operator.Operator{ns1, ns2} {
			check(t, o.StartNameNodes(ctx))
			o.Activate(o.Writer)
			o.WriteAcrossRoll()
		}
		ns2.FormatOnStandby()
		var writing sync.WaitGroup
		var done atomic.Bool
		writing.Go(func() {
			for ; !done.Load(); time.Sleep(100 * time.Millisecond) {
				if err := ns1.Write(1); err != nil {
					t.Errorf("the NameNode of ns1 has failed: %v", err)
					return
				}
			}
		})
		defer writing.Wait()
		defer done.Store(true)
		ns2.FollowAdvice()
	})
}

// TestAdvice_SharedNodesNoActive: with two nameservices, the steps that status recommends activate a NameNode of the
// correct nameservice.
func TestAdvice_SharedNodesNoActive(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{CI: "3.4.2", Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		_, ns2 := sharedNodes(t, ctx, site)
		check(t, ns2.Writer.Start(ctx))
		ns2.RunAdviceOnce("no NameNode is active")
		check(t, ns2.Write(1))
	})
}

// TestAdvice_TwoDisksLost: if two nodes lose their disks after a failover, following the advice of status preserves the
// third node's journal.
func TestAdvice_TwoDisksLost(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator.Operator) {
		o.FailOverAndWork()
		o.AwaitAll()
		o.KillNameNodes()
		o.LoseDisks(o.Journals[1:]...)
		o.FollowAdvice()
	})
}

// TestAdvice_LastActive: if two nodes lose their disks while the third is down, the NameNode that was active last takes
// over with all edits.
func TestAdvice_LastActive(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator.Operator) {
		o.FailOverAndWork()
		o.AwaitAll()
		o.Journals[nodeset.NodeA].Kill()
		o.WriteAcrossRoll()
		o.KillNameNodes()
		o.LoseDisks(o.Journals[1:]...)
		o.FollowAdvice()
	})
}

// TestAdvice_RevertedMajority: if two nodes are reverted to a snapshot while the third is down, the NameNode that was
// active last takes over with all edits.
func TestAdvice_RevertedMajority(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator.Operator) {
		o.TakeSnapshot(o.Journals[1:])
		o.FailOverAndWork()
		o.AwaitAll()
		o.Journals[nodeset.NodeA].Kill()
		check(t, o.Write(5))
		o.KillNameNodes()
		o.RevertToSnapshot(o.Journals[1:])
		o.FollowAdvice()
	})
}

// TestAdvice_MissedFailover: if the only node that keeps its disk has missed a failover, following the advice of status
// recovers the edits of both NameNodes.
func TestAdvice_MissedFailover(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator.Operator) {
		o.Journals[nodeset.NodeA].Kill()
		check(t, o.Write(3))
		o.FailOverAndWork()
		o.KillNameNodes()
		o.LoseDisks(o.Journals[1:]...)
		o.FollowAdvice()
	})
}

// TestAdvice_RestartedSurvivor: if the only node that keeps its disk was restarted during the last segment, following
// the advice of status recovers all edits.
func TestAdvice_RestartedSurvivor(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator.Operator) {
		o.WhileStopped(o.Journals[:1], func(string) {})
		for range 3 { // A heartbeat tells the restarted node the committed txid, at most once a second.
			check(t, o.Write(3))
			time.Sleep(1100 * time.Millisecond)
		}
		o.KillNameNodes()
		o.LoseDisks(o.Journals[1:]...)
		o.FollowAdvice()
		o.RequireAsked(remedy.LastEdits)
	})
}

// TestAdvice_NoNodeVotes: if one node is not formatted and the others have nothing but finalized segments, following the
// advice of status recovers all edits.
func TestAdvice_NoNodeVotes(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator.Operator) {
		o.FailOverAndWork()
		o.KillNameNodes()
		o.LoseDisks(o.Journals[nodeset.NodeA])
		o.WhileStopped(o.Journals[1:], func(current string) {
			harness.Exec(t, "find", filepath.Dir(current), "-type", "f", "!", "-name", "VERSION", "!", "-name", "edits_0*", "-delete")
		})
		o.FollowAdvice()
		o.RequireAsked(remedy.LostDisks)
	})
}

// TestAdvice_InitializeAgain: if all disks are lost after a failover, the manual's procedure for reinitializing the
// journal preserves all edits.
func TestAdvice_InitializeAgain(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator.Operator) {
		o.FailOverAndWork()
		o.KillNameNodes()
		o.LoseDisks(o.Journals...)
		o.FollowAdvice()
		o.RequireAsked(remedy.Reinitialize)
	})
}

// TestAdvice_OnlyCopy: steps that are pasted with their placeholders unfilled do not erase a standby that has the only
// copy of some edits.
func TestAdvice_OnlyCopy(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		snapshots := []string{o.Writer.Directory()}
		for _, j := range o.Journals {
			snapshots = append(snapshots, j.Edits)
		}
		for _, dir := range snapshots {
			harness.Exec(t, "cp", "-a", dir, dir+".snapshot")
		}
		o.WriteAcrossRoll()
		o.RollForStandby()
		o.Writer.Kill()
		for _, j := range o.Journals {
			j.Kill()
		}
		for _, dir := range snapshots {
			check(t, os.RemoveAll(dir))
			check(t, os.Rename(dir+".snapshot", dir))
		}
		check(t, o.StartJournals(ctx))
		check(t, o.Writer.Start(ctx))
		o.Activate(o.Writer)

		o.KeepPlaceholders = true
		o.RunAdviceOnce("may have the only copy")
		o.Paste(o.Standby().RPC, o.ManualCommands("as-owner")+"\n"+o.ManualCommands("bootstrap"))
		hacluster.RequirePaths(t, ctx, o.Standby(), o.Acknowledged)
		o.KeepPlaceholders = false
		o.FollowAdvice()
	})
}

// TestAdvice_DeletedSegments: if a standby needs deleted segments that are newer than the last fsimage, the active
// NameNode saves its namespace before the bootstrap.
func TestAdvice_DeletedSegments(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, operator.NoSync, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		o.Standby().Kill()
		o.WriteAcrossRoll()
		o.DeleteSegment(0)
		if o.Standby().Start(ctx) == nil {
			t.Fatal("the standby starts without the deleted edits")
		}
		o.RunAdviceOnce("Do not restart the active NameNode")
		o.KeepPlaceholders = true
		o.RunAdviceOnce("-bootstrapStandby")
		if images, _ := o.Standby().Images(); !slices.Equal(images, []int64{0}) {
			t.Fatalf("without a copy of its directory, the standby's fsimages have become %v", images)
		}
		o.KeepPlaceholders = false
		o.RunAdviceOnce("-bootstrapStandby")
		o.RequireOwners()
		o.FollowAdvice()
	})
}

// TestAdvice_SavingNamespace: status does not recommend restarting a NameNode that is saving its namespace just after a
// node has joined.
func TestAdvice_SavingNamespace(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		// The NameNode blocks when it opens this pipe, between the end of one segment and the start of the next.
		name := fmt.Sprintf("fsimage.ckpt_%019d", must(o.Writer.LastTxID())(t)+1)
		harness.Exec(t, "mkfifo", "-m", "666", filepath.Join(o.Writer.Directory(), "current", name))
		open := o.OwnEdits(o.Writer)[1]
		o.LoseDisks(o.Journals[nodeset.NodeC])
		o.RunAdviceOnce("journalnode join")
		check(t, o.Writer.SetSafeMode(ctx, true))
		process := o.Writer.Process
		var saving sync.WaitGroup
		saving.Go(func() { _, _ = o.Writer.Call(ctx, "saveNamespace", nil) }) // fails when the test kills the NameNode
		defer saving.Wait()
		defer process.Kill()
		o.Await("the NameNode ends its segment", func() bool { return strings.Contains(process.FullLog(), "Finalizing edits file "+open) })
		o.RunAdviceOnce("saving its namespace")
		if !process.Running() {
			t.Error("the steps have stopped the NameNode")
		}
	})
}

// TestAdvice_StartupSafeMode: the steps that status recommends save the namespace of a NameNode that is waiting for its
// DataNodes, and leave it in safe mode.
func TestAdvice_StartupSafeMode(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, operator.NoSync, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		o.WriteAcrossRoll()
		o.KillNameNodes()
		check(t, o.Reconfigure(hadoop.Properties{"dfs.namenode.safemode.min.datanodes": "1"}))
		check(t, o.Writer.Start(ctx))
		o.WhileStopped(o.Journals, func(current string) {
			check(t, os.Remove(must(filepath.Glob(filepath.Join(current, "edits_0*")))(t)[1]))
		})
		o.Activate(o.Writer)
		o.RunAdviceOnce("-saveNamespace")
		if images := must(o.Writer.Images())(t); slices.Max(images) == 0 {
			t.Error("the NameNode has not saved its namespace")
		}
		if mode := must(o.DFSAdmin(ctx, "-fs", "hdfs://"+o.Writer.RPC, "-safemode", "get"))(t); !strings.Contains(mode, "is ON") {
			t.Errorf("before any DataNode has reported: %s", mode)
		}
		check(t, o.StartDataNode(ctx, o.Writer))
		check(t, o.Writer.WaitState(ctx, "active"))
		o.FollowAdviceKeepingWriter()
	})
}

// TestAdvice_RefusedStart: status shows why the nodes have refused a NameNode whose own edits are one txid ahead, and
// the manual's steps make it active.
func TestAdvice_RefusedStart(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		check(t, o.Writer.RollEdits(ctx))
		o.AwaitAll()
		o.KillNameNodes()
		o.WhileStopped(o.Journals, func(current string) {
			check(t, os.Remove(must(filepath.Glob(filepath.Join(current, "edits_inprogress_*")))(t)[0]))
		})
		check(t, o.Writer.Start(ctx))
		_ = o.Writer.TransitionTo(ctx, "Active") // The NameNode aborts.
		o.AwaitAbort(o.Writer)
		o.RequireStatusAsDocumented("refused")
		if t.Failed() {
			return
		}
		o.FollowAdvice()
	})
}

// TestAdvice_ReplacedPods: after a checkpoint, the manual's steps bring back a cluster whose nodes have kept only their
// VERSION files.
func TestAdvice_ReplacedPods(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator.Operator) {
		o.SaveNamespace(o.Writer)
		o.AwaitAll()
		o.StopNameNodes()
		finalized := func(j *hadoop.JournalNode) int {
			return len(must(filepath.Glob(j.Current(hadoop.JournalID) + "/edits_0*-*[0-9]"))(t))
		}
		for _, j := range o.Journals {
			before := finalized(j)
			o.WhileStopped([]*hadoop.JournalNode{j}, func(current string) {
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
		o.FollowAdvice()
		if !operator.IsProduction(o.Site) { // With Kerberos the NameNode is several txids ahead, which the nodes accept.
			o.RequireAsked(remedy.RefusedStart)
		}
	})
}

// TestAdvice_Forbidden: if /jmx denies the caller, fsck and status report the missing permission, and stop no node.
func TestAdvice_Forbidden(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Working(t, ctx, site, nil)
		for _, j := range o.Journals {
			check(t, j.Configure(o.Properties().With(hadoop.Properties{
				"hadoop.security.authorization": "true", "hadoop.security.instrumentation.requires.admin": "true",
				"dfs.cluster.administrators": must(site.Superuser())(t),
			})))
			j.Kill()
			check(t, j.Launch())
			check(t, j.WaitListening(o.Ctx))
			o.WriteAcrossRoll()
		}
		for command, cause := range map[string]string{"fsck": "permission", "status": "denies this user or host access"} {
			output := o.Paste(o.Journals[0].RPC, "HADOOP_USER_NAME=guest journalnode "+command)
			if !strings.Contains(output, "403") || !strings.Contains(output, cause) || strings.Contains(output, "--repair") {
				t.Errorf("%s does not report the missing permission", command)
			}
			o.PasteSteps(output)
		}
		check(t, o.Write(1))
	})
}

// TestAdvice_RollingUpgrade: during a rolling upgrade, status leaves the restart of a NameNode to the operator.
func TestAdvice_RollingUpgrade(t *testing.T) {
	checkOften := hadoop.Properties{"dfs.namenode.checkpoint.check.period": "1"}
	operator.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, checkOften, func(t *testing.T, _ context.Context, o *operator.Operator) {
		o.PrepareRollingUpgrade()
		o.AwaitAll()
		o.WhileStopped(o.Journals, func(string) {})
		process := o.Writer.Process
		o.RunAdviceOnce("a rolling upgrade may be in progress")
		if !process.Running() {
			t.Error("the steps have stopped the NameNode")
		}
		o.FollowAdvice()
	})
}

// TestAdvice_JavaStaysStopped: the steps that status recommends do not start a Java JournalNode on a directory that a
// repair has marked as wiped.
func TestAdvice_JavaStaysStopped(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Ours, hadoop.Ours, hadoop.Java}})
		o.Begin(nil)
		o.WriteAcrossRoll()
		o.WhileStopped(o.Journals[nodeset.NodeC:], func(current string) {
			check(t, os.Truncate(filepath.Join(current, "last-promised-epoch"), 0))
		})
		o.RunAdviceOnce("fsck --repair")
		o.RequireShown("keep this node out of failovers")
		if o.Journals[nodeset.NodeC].Running() {
			t.Error("the Java JournalNode is running")
		}
		check(t, o.Write(1))
		o.Cite("After a repair that has failed or has marked the node as wiped, start gojn in its place.")
		o.Journals[nodeset.NodeC].Kind = hadoop.Ours
		o.FollowAdvice()
	})
}

// TestAdvice_AutomaticFailover: with automatic failover, the steps that status recommends start a ZKFC.
func TestAdvice_AutomaticFailover(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{AutomaticFailover: true})
		o.StartStandbys(nil)
		o.FollowAdvice()
		check(t, o.Write(1))
	})
}
