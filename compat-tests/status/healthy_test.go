package status

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/operator"
)

// TestStatus_StaysGreen: status finds nothing wrong with a cluster that is idle or busy, through rolls, checkpoints,
// purges and failovers.
func TestStatus_StaysGreen(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{NameNodes: hadoop.Properties{
			"dfs.namenode.checkpoint.txns":          "300",
			"dfs.namenode.checkpoint.check.period":  "1",
			"dfs.namenode.num.extra.edits.retained": "0",
			"dfs.ha.log-roll.period":                "2",
			// A NameNode takes its directory for failed if a failover interrupts the end of a checkpoint.
			"dfs.namenode.name.dir.restore": "true",
		}})
		for _, j := range p.Journals {
			check(t, j.Configure(p.Properties()))
		}
		p.StartManualHA()
		p.Roll()
		o, looks := &operator.Operator{Pair: p}, 0
		during := func(what string, do func() error) {
			done := make(chan error, 1)
			go func() { done <- do() }()
			for ; len(done) == 0; looks++ {
				if text, ok := o.Status(); !ok {
					t.Errorf("%s:\n%s", what, text)
				}
				time.Sleep(100 * time.Millisecond)
			}
			check(t, <-done)
		}
		failovers := func() (err error) {
			for i := 0; i < 4 && err == nil; i++ {
				time.Sleep(3 * time.Second)
				_, err = p.HAAdmin(ctx, "-failover", p.NameNodes[i%2].ID, p.NameNodes[1-i%2].ID)
			}
			return err
		}
		during("idle", failovers)
		p.StartLoad(hacluster.GentlePause, p.Addresses()...)
		during("busy", failovers)
		during("up to a purge", func() error { // each failover may have cancelled a checkpoint
			for end := time.Now().Add(2 * time.Minute); time.Now().Before(end); time.Sleep(time.Second) {
				pattern := filepath.Join(p.Journals[0].Edits, hadoop.JournalID, "current", "edits_0000000000000000001-*")
				if oldest, _ := filepath.Glob(pattern); len(oldest) == 0 {
					break
				}
			}
			return nil
		})
		p.StopLoad()
		text, _ := o.Status()
		if t.Logf("%d looks; the last:\n%s", looks, text); strings.Contains(text, "the oldest retained edit is txid 1;") {
			t.Error("nothing was purged")
		}
	})
}
