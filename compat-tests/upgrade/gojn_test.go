package upgrade

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
)

// TestGojnUpgradeAndBack: a quorum goes from gojn's last release to this version and back, one node at a time, while clients
// write. No restart fails an operation, and a failover with both versions in the quorum loses no edit.
func TestGojnUpgradeAndBack(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		earlier := filepath.Join(t.TempDir(), "journalnode")
		check(t, hadoop.BuildEarlier(ctx, must(hadoop.ReleasedCommits(ctx))(t)[0], earlier))
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{})
		for _, j := range p.Journals {
			j.Use(earlier)
		}
		p.ConfigurePeers(nil)
		p.StartManualHA()
		p.StartLoad(hacluster.GentlePause, p.Addresses()...)
		for _, binary := range []string{harness.Binary(t), earlier} {
			for i, j := range p.Journals {
				p.RequireUndisturbed("the restart of "+j.Name, func() { restartWith(p, j, binary) })
				if i == 0 {
					p.KillActive(func(_, next *hadoop.NameNode) {
						must(p.HAAdmin(ctx, "-transitionToActive", "--forceactive", next.ID))(t)
					})
					p.MarkFailoverDone()
				}
			}
		}
		p.StopLoad()
		p.CheckNothingLost()
	})
}

// restartWith restarts j as the manual says. The commands are those of the new binary, which is installed first.
func restartWith(p *hacluster.Pair, j *hadoop.JournalNode, binary string) {
	p.T.Helper()
	ask := fmt.Sprintf("%s safe-to-restart --wait --roll --max-wait 1m %s", binary, p.URLFlags())
	p.RunScript(p.NameNodes[0], ask+" "+j.RPC)
	check(p.T, j.Stop())
	j.Use(binary)
	check(p.T, j.Start(p.Ctx))
	p.RunScript(p.NameNodes[0], ask)
}
