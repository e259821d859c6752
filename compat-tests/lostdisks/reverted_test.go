package lostdisks

import (
	"context"
	"testing"

	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/operator"
	"gojn/internal/admin/remedy"
)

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

// revertAllNodes kills the active NameNode, and reverts all nodes. The standby has more edits than they have, but lacks
// the last nine.
func revertAllNodes(o *operator.Operator) {
	o.TakeSnapshot(o.Journals)
	check(o.T, o.Write(9))
	o.RollForStandby()
	check(o.T, o.Write(9))
	o.Writer.Kill()
	o.RevertToSnapshot(o.Journals)
}

// TestAdvice_AllNodesReverted: if all nodes are reverted to a snapshot, the NameNode that was active last takes over
// with the edits that the standby lacks.
func TestAdvice_AllNodesReverted(t *testing.T) {
	operator.Run(t, harness.Releases{CI: "3.4.2", Long: "2.7.7 3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator.Operator) {
		revertAllNodes(o)
		o.FollowAdvice()
		o.RequireAsked(remedy.StandbyAhead)
	})
}

// TestAdvice_OneNodeReverted: the manual's steps bring back a single node that was reverted to a snapshot.
func TestAdvice_OneNodeReverted(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2", Each: true}, nil, func(_ *testing.T, _ context.Context, o *operator.Operator) {
		o.TakeSnapshot(o.Journals[nodeset.NodeC:])
		o.FailOverAndWork()
		o.RevertToSnapshot(o.Journals[nodeset.NodeC:])
		o.BeginRepair()
		o.Cite("troubleshooting.md#journalnodes-were-reverted-to-a-snapshot")
		o.WithNodeStopped(o.Journals[nodeset.NodeC].RPC, `with_node_stopped journalnode fsck --repair --went-back "$JN_DIR/$NS"`)
		o.RequireShown("keep this node out of failovers")
		o.FollowAdviceKeepingWriter()
	})
}

// TestAdvice_Diverged: if a NameNode has written to two reverted nodes, the manual's steps bring back the edit log of
// the third.
func TestAdvice_Diverged(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		o.TakeSnapshot(o.Journals[1:])
		o.WriteAcrossRoll()
		o.AwaitAll()
		o.KillNameNodes()
		o.Journals[nodeset.NodeA].Kill()
		o.RevertToSnapshot(o.Journals[1:])
		o.WriteDoomedEdit(o.Standby())
		check(t, o.Journals[nodeset.NodeA].Start(ctx))
		o.FollowAdvice()
		o.RequireAsked(remedy.Diverged)
	})
}
