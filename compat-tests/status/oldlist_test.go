package status

import (
	"context"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/operator"
)

// TestStatus_OldList: status reports a standby that runs with an old list of JournalNodes, and safe-to-restart refuses
// only the nodes that this standby needs.
func TestStatus_OldList(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{})
		o.Begin(nil)
		a, b, c := o.Journals[nodeset.NodeA].RPC, o.Journals[nodeset.NodeB].RPC, o.Journals[nodeset.NodeC].RPC
		retired := must(site.JournalNode("retired", hadoop.Ours, harness.Binary(t), nil))(t)
		o.Standby().Kill()
		check(t, o.Reconfigure(nodeset.SharedEditsAt(a, b, retired.RPC)))
		check(t, o.Standby().Start(ctx))
		check(t, o.Reconfigure(nodeset.SharedEditsAt(a, b, c)))
		o.WriteAcrossRoll()
		o.AwaitAll()
		o.RequireOutput(1, "safe-to-restart "+a, "NameNode nn2", "only 1 of the nodes in its list, and needs 2")
		o.RequireOutput(0, "safe-to-restart "+c)
		o.RequireStatusAsDocumented("old-list")
		o.FollowAdviceKeepingWriter()
		o.RequireOutput(0, "safe-to-restart "+a)
		o.Journals[nodeset.NodeA].Kill()
		o.Writer.Kill()
		o.Activate(o.Standby())
		o.RequireAllEdits()
	})
}
