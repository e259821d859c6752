package syncing

import (
	"context"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/scenarios"
)

// TestSync_OtherHistory: a node that returns with other edits under the same names finds that out from Java peers, and still knows it
// after later segments and a second restart. It keeps accepting edits.
func TestSync_OtherHistory(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "2.7.7 3.4.2", Each: true}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		s := scenarios.NewSyncCluster(t, ctx, site, harness.SameRelease(site.Install), hadoop.Java, hadoop.Java, hadoop.Ours)
		node := s.LaggingNode()
		s.Write(3, true)
		s.AwaitGapsFilled(node)
		s.Halt()
		s.Kill(nodeset.NodeC)
		for _, name := range s.Finalized(node) {
			replaceLastOperation(s, node, name)
		}
		for range 2 {
			s.Start(nodeset.NodeC)
			s.Write(3, true)
			s.AwaitGapsFilled(node)
			s.Halt()
			s.Await("both conflicts are reported", func() string {
				_, health := httpGet(s, node, "/health")
				if strings.Count(string(health), `"there":`) != 2 || !strings.Contains(string(health), `"kind": "diverged"`) {
					return string(health)
				}
				return ""
			})
			s.Kill(nodeset.NodeC)
		}
	})
}
