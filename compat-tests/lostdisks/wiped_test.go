package lostdisks

import (
	"context"
	"os"
	"path/filepath"
	"testing"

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
