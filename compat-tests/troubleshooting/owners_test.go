package troubleshooting

import (
	"context"
	"os"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/operator"
)

// TestAdvice_RootOwnsFiles: following the advice of status gives a new disk, a segment and a bootstrapped name
// directory back from root to the daemons' user.
func TestAdvice_RootOwnsFiles(t *testing.T) {
	needRoot(t)
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		o.Journals[nodeset.NodeC].Kill()
		check(t, os.RemoveAll(o.Journals[nodeset.NodeC].Edits))
		check(t, os.Mkdir(o.Journals[nodeset.NodeC].Edits, 0o755))
		o.Standby().Kill()
		o.OnNameNode(o.Standby(), "hdfs namenode -bootstrapStandby -force")
		o.Repair()

		o.Journals[nodeset.NodeA].Kill()
		o.Paste(o.Journals[nodeset.NodeA].RPC,
			`journalnode edits cut --output . $JN_DIR/$NS/current/edits_*01-* && mv edits_* $JN_DIR/$NS/current`)
		check(t, o.Journals[nodeset.NodeA].Start(ctx))
		o.RequireOutput(1, "status", "permission denied")
		o.RequireOutput(0, "health --journals")
		o.FollowAdvice()
	})
}

// TestAdvice_FormatAsRoot: the manual's steps undo a format that root has run, and with_node_stopped reports a command
// that has refused.
func TestAdvice_FormatAsRoot(t *testing.T) {
	needRoot(t)
	operator.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator.Operator) {
		o.RanOn = o.Standby()
		o.RanOn.Kill()
		o.OnNameNode(o.RanOn, "hdfs namenode -format -force")
		o.RequireWriterAborts()
		if operator.Succeeded(o.WithNodeStopped(o.Journals[nodeset.NodeA].RPC, o.ManualCommands("undo")+" --copy unknown")) {
			t.Error("with_node_stopped hides the failure")
		}
		o.FollowAdvice()
	})
}

// TestAdvice_AsServiceUser: the steps of status and of the manual also work for the daemons' user, if that user may
// start and stop them.
func TestAdvice_AsServiceUser(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Working(t, ctx, site, operator.NoSync)
		o.IsServiceUser = true
		o.FormatOnStandby()
		o.FollowAdvice()

		o.Standby().Kill()
		o.WriteAcrossRoll()
		o.DeleteSegment(0)
		o.FollowAdvice()
	})
}

func needRoot(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("only root can run the daemons as another user")
	}
}
