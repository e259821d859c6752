package troubleshooting

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/operator"
	"gojn/internal/admin/remedy"
)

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

// TestAdvice_DeadHost: beside a host that never returns, status leads to an active NameNode after another node's restart has aborted
// the previous one.
func TestAdvice_DeadHost(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		o.AwaitAll()
		killHost(t, o.Journals[nodeset.NodeC])
		o.WhileStopped(o.Journals[1:2], func(string) {})
		o.RequireWriterAborts()
		o.BeginRepair()
		o.RunAdviceOnce("no NameNode is active")
		o.Await("a NameNode is active", func() bool { return o.Active() != nil })
		o.Writer = o.Active()
		check(t, o.Write(2))
		o.RequireAllEdits()
		o.RunAdviceOnce("systemctl start " + operator.NameNodeService)
		check(t, o.Standby().WaitState(ctx, "standby"))
	})
}

// TestAdvice_DeadHostAndFormat: beside a dead host, status has a format undone on the other nodes.
func TestAdvice_DeadHostAndFormat(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator.Operator) {
		o.AwaitAll()
		o.FormatOnStandby()
		recoverBesideDeadHost(t, o)
	})
}

// TestAdvice_DeadHostAndLostVersion: beside a dead host, status has the VERSION file of another node repaired.
func TestAdvice_DeadHostAndLostVersion(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator.Operator) {
		o.AwaitAll()
		o.Writer.Kill()
		o.WhileStopped(o.Journals[1:2], func(current string) { check(t, os.Remove(filepath.Join(current, "VERSION"))) })
		recoverBesideDeadHost(t, o)
	})
}

// recoverBesideDeadHost requires that status leads to an active NameNode while the third node's host is dead, and to a healthy
// cluster when that host is back.
func recoverBesideDeadHost(t *testing.T, o *operator.Operator) {
	revive := killHost(t, o.Journals[nodeset.NodeC])
	o.RepairUntil(func() bool { return o.Active() != nil })
	o.Writer = o.Active()
	check(t, o.Write(2))
	o.RequireAllEdits()
	revive()
	o.FollowAdvice()
}

// TestAdvice_DeadHostAndLostDisk: if only a dead host could give a node its vote back, status asks whether that host is lost. The manual's
// answer recovers all edits.
func TestAdvice_DeadHostAndLostDisk(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		o.AwaitAll()
		o.KillNameNodes()
		o.LoseDisks(o.Journals[nodeset.NodeB])
		lost := o.Journals[nodeset.NodeC]
		revive := killHost(t, lost)
		o.FixManually = func() {
			check(t, os.RemoveAll(filepath.Dir(lost.Current(hadoop.JournalID))))
			revive()
			check(t, lost.Start(ctx))
		}
		o.FollowAdvice()
		o.RequireAsked(remedy.LostHost)
	})
}

// killHost kills a node, and makes its RPC port stay silent until revive is called.
func killHost(t *testing.T, node *hadoop.JournalNode) (revive func()) {
	node.Kill()
	silent := must(net.Listen("tcp", node.RPC))(t)
	revive = func() { _ = silent.Close() } // It may be closed already.
	t.Cleanup(revive)
	return revive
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
		o.Cite("troubleshooting.md#stop-a-node")
		o.Journals[nodeset.NodeC].Kind = hadoop.Ours
		o.FollowAdvice()
	})
}
