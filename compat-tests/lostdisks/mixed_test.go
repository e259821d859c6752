package lostdisks

import (
	"context"
	"testing"

	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/operator"
)

// TestAdvice_KeptNodeHasBothLogs: if the node whose edit log is kept has since accepted segments of the other log, the manual's steps
// bring back all of its own edits, and none of the others.
func TestAdvice_KeptNodeHasBothLogs(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		kept, reverted := o.Journals[nodeset.NodeA], o.Journals[1:]
		o.TakeSnapshot(reverted)
		o.WriteAcrossRoll()
		o.AwaitAll()
		o.KillNameNodes()
		kept.Kill()
		o.RevertToSnapshot(reverted)
		acknowledged := o.Acknowledged
		o.WriteDoomedEdit(o.Standby())
		check(t, o.Write(30))
		check(t, kept.Start(ctx))
		o.WriteAcrossRoll()
		o.WriteAcrossRoll()
		o.AwaitAll()
		discarded := o.Acknowledged[len(o.Acknowledged)-1]

		o.Acknowledged = acknowledged
		o.DiscardEditLogOf(reverted)
		o.RequireShown("proposes --last-txid")
		o.FollowAdvice()
		o.RequireOutput(0, "fsck")
		if missing, err := o.Writer.Missing(ctx, "/discarded", discarded); len(missing) != 2 || err != nil {
			t.Errorf("of two edits of the discarded log, only %q are gone: %v", missing, err)
		}
	})
}
