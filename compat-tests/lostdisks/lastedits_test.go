package lostdisks

import (
	"context"
	"regexp"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/operator"
	"gojn/internal/admin/remedy"
)

// writeWithoutA fails over, and then writes nine edits while node A is down. It leaves all nodes running.
func writeWithoutA(o *operator.Operator) {
	o.FailOverAndWork()
	o.AwaitAll()
	o.Journals[nodeset.NodeA].Kill()
	check(o.T, o.Write(9))
	o.Writer.Kill()
	check(o.T, o.Journals[nodeset.NodeA].Start(o.Ctx))
}

// saysStartNameNode matches the advice to start a NameNode, but not the warning against it.
var saysStartNameNode = regexp.MustCompile(`(?i)(, |or )start a NameNode`)

// obey does what a text says, as an operator would who has not run status. If it names no NameNode, the wrong one is chosen.
func obey(o *operator.Operator, text string) {
	if saysStartNameNode.MatchString(text) {
		o.ActivatePerManual(o.Standby())
	}
	if !strings.Contains(text, "journalnode status") {
		o.T.Errorf("this text does not refer to status:\n%s", text)
	}
}

// rejectingFirewall returns a command with options that make it look for the ZKFCs at a port that refuses connections.
func rejectingFirewall(o *operator.Operator, command ...string) []string {
	for _, n := range o.NameNodes {
		command = append(command, "-Ddfs.ha.zkfc.port."+hadoop.NameService+"."+n.ID+"=1")
	}
	return command
}

// TestAdvice_AllowVoteBesideZKFC: after two nodes have lost their disks, join does not advise allow-vote, and that command
// refuses while the ZKFCs run, even if they seem stopped. status has them stopped, and no edit is lost.
func TestAdvice_AllowVoteBesideZKFC(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{CI: "3.4.2", Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{AutomaticFailover: true, NameNodes: operator.KeepEdits})
		o.Begin(nil)
		writeWithoutA(o)
		o.LoseDisks(o.Journals[1:]...)
		o.LeaveZKFCsRunning()
		for _, j := range o.Journals[1:] {
			if text, _ := o.Run(j, "join", "--no-wait"); strings.Contains(text, "allow-vote") {
				t.Errorf("join advises allow-vote:\n%s", text)
			}
		}
		text, code := o.Run(o.Journals[nodeset.NodeC], "allow-vote", "--reason", "join said so", o.JournalID())
		if code != 1 || !strings.Contains(text, "Stop the ZKFC of nn1 and nn2") || strings.Contains(text, "--accept-loss") {
			t.Errorf("allow-vote ends with %d:\n%s", code, text)
		}
		if code != 0 {
			text, code = o.Run(o.Journals[nodeset.NodeC], append(rejectingFirewall(o, "allow-vote"), "--reason", "test", o.JournalID())...)
			if code != 1 || !strings.Contains(text, "--zkfcs-stopped") {
				t.Errorf("behind a firewall, allow-vote ends with %d:\n%s", code, text)
			}
		}
		if code == 0 { // Show what that costs.
			_ = o.Standby().Start(ctx)
			check(t, o.Standby().WaitState(ctx, "active"))
		}
		o.FollowAdvice()
	})
}

// TestAdvice_RepairOfRevertedNodes: the repair that gives two reverted nodes a majority again refuses while the ZKFCs run, and does
// not advise starting a NameNode.
func TestAdvice_RepairOfRevertedNodes(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator.Operator) {
		o.TakeSnapshot(o.Journals[1:])
		writeWithoutA(o)
		o.KillNameNodes()
		o.RevertToSnapshot(o.Journals[1:])
		repair := func(node int) string {
			return o.WithNodeStopped(o.Journals[node].RPC, `with_node_stopped journalnode fsck --repair --zkfcs-stopped "$JN_DIR/$NS"`)
		}
		repair(nodeset.NodeB)
		if o.AutomaticFailover() {
			o.LeaveZKFCsRunning()
			if text, _ := o.Status(rejectingFirewall(o)...); !strings.Contains(text, "systemctl stop "+remedy.ZKFCUnit) {
				t.Errorf("behind a firewall, status takes the ZKFCs for stopped:\n%s", text)
			}
			if text := repair(nodeset.NodeC); !strings.Contains(text, "Stop the ZKFC of nn1 and nn2") || strings.Contains(text, "The plan") {
				t.Error("the repair has not refused")
			}
			o.StopZKFCs()
		}
		obey(o, repair(nodeset.NodeC))
		o.FollowAdvice()
	})
}

// TestAdvice_RevertedUnderIdleNameNode: if all nodes are reverted under an idle NameNode, that NameNode becomes active again.
func TestAdvice_RevertedUnderIdleNameNode(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator.Operator) {
		o.FailOverAndWork()
		o.AwaitAll()
		o.TakeSnapshot(o.Journals)
		check(t, o.Write(9))
		o.RevertToSnapshot(o.Journals)
		o.RequireStatusAsDocumented("active-ahead")
		o.FollowAdvice()
	})
}
