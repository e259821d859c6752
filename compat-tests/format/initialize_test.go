package format

import (
	"context"
	"testing"

	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/operator"
	"gojn/internal/admin/remedy"
)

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

// initializeOnStandby stops the NameNodes after a failover, and initializes the journal from the one that is behind.
func initializeOnStandby(o *operator.Operator) {
	o.FailOverAndWork()
	o.StopNameNodes()
	o.RanOn = o.Standby()
	must(o.RanOn.Run(o.Ctx, "-initializeSharedEdits", "-force"))(o.T)
}

// TestAdvice_InitializedFromBehind: after an initialization on the NameNode that is behind, status asks before it
// activates one of two standbys, and no edit is lost.
func TestAdvice_InitializedFromBehind(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		initializeOnStandby(o)
		for _, n := range o.NameNodes {
			check(t, n.Start(ctx))
		}
		o.FollowAdvice()
		o.RequireAsked(remedy.AfterInitialize)
	})
}

// TestAdvice_InitializationUndone: the manual's steps undo an initialization after which the NameNode that was behind
// has written.
func TestAdvice_InitializationUndone(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator.Operator) {
		initializeOnStandby(o)
		o.WriteDoomedEdit(o.RanOn)
		o.FollowAdvice()
		o.RequireAsked(remedy.AfterInitialize)
	})
}
