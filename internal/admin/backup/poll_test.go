package backup

import (
	"context"
	"testing"
	"time"

	"gojn/internal/admin"
)

// TestSaveAllowsForDelayedMetrics: a backup does not mistake the delayed HTTP metrics of Java JournalNodes for their
// current state.
func TestSaveAllowsForDelayedMetrics(t *testing.T) {
	for name, tt := range map[string]struct {
		stale func(*admin.Node)
		every bool
		spans string
	}{
		"the last txid":             {func(n *admin.Node) { n.Listed, n.Segments, n.Last = false, nil, 4 }, false, "[0-6]"},
		"the last txid, continuous": {func(n *admin.Node) { n.Listed, n.Segments, n.Last = false, nil, 4 }, true, "[0-4]"},
		"the writer's epoch":        {func(n *admin.Node) { n.Promised++ }, false, "[0-6]"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			w.setCluster(0, ".1. .+").wantSave("ok")
			from := w.setCluster(0, ".1. .23+").source()
			from.metricsDelay = 100 * time.Millisecond
			if tt.every {
				from.Session = &Session{OpenTarget: func(context.Context) (*Target, error) { return w.Target, nil }}
				defer from.Close()
			}
			from.Poll = func() (admin.Quorum, error) {
				q, err := w.Poll()
				for i := range q.Nodes {
					q.Nodes[i].Kind = admin.Java
					tt.stale(&q.Nodes[i])
				}
				return q, err
			}
			if tt.every {
				from.PollAgain = func(_ context.Context, q admin.Quorum) (admin.Quorum, error) { return q, nil }
			}
			w.Unlock()
			saved, err := w.Save(t.Context(), from, noProgress)
			w.Lock()
			if err != nil || len(saved.Problems) > 0 || saved.UpTo.IsZero() || tt.every && time.Since(saved.UpTo) < from.metricsDelay {
				t.Errorf("%+v, %v", saved, err)
			}
			w.wantSpans(tt.spans)
		})
	}
}
