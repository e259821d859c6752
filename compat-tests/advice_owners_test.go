package compat_test

import (
	"context"
	"os"
	"testing"

	"gojn/compat-tests/hadoop"
)

// TestAdvice_RootOwnsFiles: following the advice of status gives a new disk, a segment and a bootstrapped name
// directory back from root to the daemons' user.
func TestAdvice_RootOwnsFiles(t *testing.T) {
	needRoot(t)
	withOperator(t, releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator) {
		o.Journals[nodeC].Kill()
		check(t, os.RemoveAll(o.Journals[nodeC].Edits))
		check(t, os.Mkdir(o.Journals[nodeC].Edits, 0o755))
		o.standby().Kill()
		o.onNameNode(o.standby(), "hdfs namenode -bootstrapStandby -force")
		o.repair()

		o.Journals[nodeA].Kill()
		o.paste(o.Journals[nodeA].RPC, `journalnode edits cut --output . $JN_DIR/$NS/current/edits_*01-* && mv edits_* $JN_DIR/$NS/current`)
		check(t, o.Journals[nodeA].Start(ctx))
		o.requireOutput(1, "status", "permission denied")
		o.requireOutput(0, "health --journals")
		o.followAdvice()
	})
}

// TestAdvice_FormatAsRoot: the manual's steps undo a format that root has run, and with_node_stopped reports a command
// that has refused.
func TestAdvice_FormatAsRoot(t *testing.T) {
	needRoot(t)
	withOperator(t, releases{Long: "2.7.7 3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator) {
		o.ranOn = o.standby()
		o.ranOn.Kill()
		o.onNameNode(o.ranOn, "hdfs namenode -format -force")
		o.requireWriterAborts()
		if succeeded(o.withNodeStopped(o.Journals[nodeA].RPC, o.manualCommands("undo")+" --copy unknown")) {
			t.Error("with_node_stopped hides the failure")
		}
		o.followAdvice()
	})
}

// TestAdvice_AsServiceUser: the steps of status and of the manual also work for the daemons' user, if that user may
// start and stop them.
func TestAdvice_AsServiceUser(t *testing.T) {
	onGojnOnly(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := workingOperator(t, ctx, site, noSync)
		o.isServiceUser = true
		o.formatOnStandby()
		o.followAdvice()

		o.standby().Kill()
		o.writeAcrossRoll()
		o.deleteSegment(0)
		o.followAdvice()
	})
}
