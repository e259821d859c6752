package corruption

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
)

// TestLostSegmentCopiedBack: a finalized segment that all nodes have lost can be copied back from the NameNode that
// wrote it while the nodes run. The other NameNode, which needs the segment, can then become active immediately.
func TestLostSegmentCopiedBack(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, segmentCopiedBack)
}

func segmentCopiedBack(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{})
	writer, next := p.NameNodes[0], p.NameNodes[1]
	check(t, p.StartJournals(ctx))
	check(t, writer.Format(ctx))
	check(t, writer.Start(ctx))
	must(p.HAAdmin(ctx, "-transitionToActive", "--forceactive", writer.ID))(t)
	must(next.Run(ctx, "-bootstrapStandby", "-nonInteractive"))(t)
	for i := range 3 {
		check(t, writer.Mkdirs(p.Ctx, fmt.Sprint("/d", i)))
		must(p.DFSAdmin(ctx, "-fs", "hdfs://"+writer.RPC, "-rollEdits"))(t)
	}
	acknowledged := must(writer.LastTxID())(t)
	writer.Kill()

	own := must(filepath.Glob(filepath.Join(writer.Directory(), "current", "edits_0*")))(t)[1]
	lost := func(j *hadoop.JournalNode) string {
		return filepath.Join(j.Current(hadoop.JournalID), filepath.Base(own))
	}
	for _, j := range p.Journals {
		check(t, j.Stop())
		check(t, os.Remove(lost(j)))
		check(t, j.Start(ctx))
	}
	activate := func() error {
		if err := next.Start(ctx); err != nil {
			return err
		}
		_, err := p.HAAdmin(ctx, "-transitionToActive", "--forceactive", next.ID)
		return err
	}
	if activate() == nil {
		t.Fatal("it is active without the segment")
	}
	next.Kill()
	for _, j := range p.Journals {
		check(t, os.WriteFile(lost(j), must(os.ReadFile(own))(t), 0o644))
	}
	check(t, activate())
	if last := must(next.LastTxID())(t); last <= acknowledged {
		t.Errorf("it goes on after txid %d, acknowledged was %d", last, acknowledged)
	}
}
