package format

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/operator"
	"gojn/internal/admin/remedy"
)

// TestAdvice_NewCluster: the steps that status prints for nodes that were never formatted lead to a working cluster.
func TestAdvice_NewCluster(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{})
		for _, j := range o.Journals {
			check(t, j.Configure(o.Properties()))
		}
		check(t, o.StartJournals(ctx))
		for _, n := range o.NameNodes {
			check(t, os.MkdirAll(n.Directory(), 0o700))
			check(t, o.GiveToDaemons(n.Directory()))
		}
		o.RunAdviceOnce("as in a new cluster")
		o.FollowAdvice()
	})
}

// TestAdvice_IntendedFormat: after an intended format, the manual's steps start both NameNodes with the new namespace.
func TestAdvice_IntendedFormat(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator.Operator) {
		o.FormatOnStandby()
		o.Intended = true
		o.Acknowledged = nil
		o.FollowAdvice()
	})
}

// TestAdvice_FormatWithLaterEdits: the manual's steps undo a format after which a NameNode has written.
func TestAdvice_FormatWithLaterEdits(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(_ *testing.T, _ context.Context, o *operator.Operator) {
		o.StopNameNodes()
		o.RanOn = o.Standby()
		must(o.RanOn.Run(o.Ctx, "-format", "-force"))(o.T)
		o.WriteDoomedEdit(o.RanOn)
		o.BeginRepair()
		o.AnswerFormat(true) // The other NameNode's error leads to that section.
		o.FollowAdvice()
	})
}

// TestAdvice_ForeignNameNode: a NameNode whose directory belongs to another cluster is bootstrapped.
func TestAdvice_ForeignNameNode(t *testing.T) {
	operator.Run(t, harness.Releases{Long: "3.4.2"}, nil, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		o.RanOn = o.Standby()
		o.RanOn.Kill()
		harness.Exec(t, "sed", "-i", "s/^clusterID=.*/clusterID=other/", filepath.Join(o.RanOn.Directory(), "current", "VERSION"))
		_ = o.RanOn.Start(ctx) // It may abort when it reads the first segment.
		o.BeginRepair()
		o.Answer(remedy.OtherCluster, "", "")
		o.FollowAdviceKeepingWriter()
	})
}
