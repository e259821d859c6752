package lostdisks

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/operator"
	"gojn/internal/admin/remedy"
)

// TestAdvice_TwoDisksLost: if two nodes lose their disks after a failover, following the advice of status preserves the
// third node's journal.
func TestAdvice_TwoDisksLost(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2", Each: true}, nil, func(_ *testing.T, _ context.Context, o *operator.Operator) {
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

// TestAdvice_LastActiveLostToo: if two nodes and the active NameNode lose their disks, the standby takes over with the
// edits that it has read.
func TestAdvice_LastActiveLostToo(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator.Operator) {
		o.Journals[nodeset.NodeA].Kill()
		check(t, o.Write(5))
		o.RollForStandby()
		o.Writer.Kill()
		check(t, os.RemoveAll(o.Writer.Directory()))
		o.LoseDisks(o.Journals[1:]...)
		o.FollowAdvice()
	})
}
