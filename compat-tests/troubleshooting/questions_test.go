package troubleshooting

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/operator"
	"gojn/internal/admin/remedy"
)

// The tests in this file cover the answers to the questions of status that the other outages do not need.

// TestAdvice_StandbyHasDiscardedEdits: a standby that is ahead because it has missed -rollback is bootstrapped.
func TestAdvice_StandbyHasDiscardedEdits(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.RolledBackUpgrade(t, ctx, site)
		check(t, o.Standby().Start(ctx))
		o.FollowAdvice()
		o.RequireAsked(remedy.StandbyAhead)
	})
}

// TestAdvice_NoCopy: if no copy of a segment exists, the manual's steps lose only the edits in that segment.
func TestAdvice_NoCopy(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		check(t, o.Writer.RollEdits(ctx))
		o.Acknowledged = o.Acknowledged[:10]
		o.WriteAcrossRoll()
		o.AwaitAll()
		o.KillNameNodes()
		lost := o.OwnEdits(o.Writer)[1]
		check(t, os.Remove(lost))
		o.WhileStopped(o.Journals, func(current string) { check(t, os.Remove(filepath.Join(current, filepath.Base(lost)))) })
		o.FollowAdvice()
	})
}

// TestAdvice_RepairNeedsDowntime: status asks for downtime before it repairs one of two nodes.
func TestAdvice_RepairNeedsDowntime(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Ours, hadoop.Ours}})
		o.Begin(nil)
		o.WriteAcrossRoll()
		check(t, os.Truncate(filepath.Join(o.Journals[nodeset.NodeB].Current(hadoop.JournalID), "last-promised-epoch"), 0))
		o.Await("status reports the file", func() bool { _, ok := o.Status(); return !ok })
		o.FollowAdvice()
		o.RequireAsked(remedy.StopNode)
	})
}

// TestAdvice_ForgottenSafeMode: if a node waits for a roll while the operator has left the NameNode in safe mode,
// status asks why.
func TestAdvice_ForgottenSafeMode(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2", Each: true}, nil, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		check(t, o.Writer.SetSafeMode(ctx, true))
		o.WhileStopped(o.Journals[nodeset.NodeC:], func(string) {})
		o.FollowAdviceKeepingWriter()
		o.RequireAsked(remedy.SaveNamespace)
	})
}

// TestAdvice_ActiveHasOldList: an active NameNode with an old list of JournalNodes is restarted only after a failover.
func TestAdvice_ActiveHasOldList(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, _ context.Context, o *operator.Operator) {
		o.Writer.Kill()
		check(t, o.ListJournals(2))
		o.ResumeWriting()
		check(t, o.ListJournals(3))
		o.FollowAdvice()
		o.RequireAsked(remedy.OldList)
	})
}

// TestAdvice_HighPromiseAmongJava: the manual's steps bring back a node whose high epoch the Java JournalNodes do not pass
// on.
func TestAdvice_HighPromiseAmongJava(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		site.Journals = []hadoop.Kind{hadoop.Ours, hadoop.Java, hadoop.Java}
		o := operator.Working(t, ctx, site, nil)
		o.WhileStopped(o.Journals[:1], func(current string) {
			check(t, os.WriteFile(filepath.Join(current, "last-promised-epoch"), []byte("9\n"), 0o644))
		})
		o.WriteAcrossRoll()
		o.FollowAdvice()
		o.RequireAsked(remedy.HighPromise)
	})
}
