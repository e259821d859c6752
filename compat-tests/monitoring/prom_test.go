package monitoring

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/poll"
)

// TestProm_MatchesJava: after the same calls, gojn's /prom contains each metric of the Java JournalNode, with the same
// type and labels.
func TestProm_MatchesJava(t *testing.T) {
	harness.Run(t, harness.Releases{CI: "3.4.2", Long: "3.4.2 3.5.0"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		keys := hadoop.Properties{"hadoop.prometheus.endpoint.enabled": "true", "dfs.ha.tail-edits.in-progress": "true"}
		ours := must(site.JournalNode("prom-ours", harness.KindUnderTest(), harness.Binary(t), keys))(t)
		java := must(site.JournalNode("prom-java", hadoop.Java, "", keys))(t)
		for _, j := range []*hadoop.JournalNode{ours, java} {
			check(t, j.Start(ctx))
			exerciseNode(t, ctx, j, true)
		}
		got := scrapeProm(t, ctx, ours)
		var want map[string]*dto.MetricFamily
		// While the queue of its sink is full, Java answers with an older snapshot, which may be empty.
		if !poll.Until(ctx, time.Minute, time.Second, func() bool {
			want = scrapeProm(t, ctx, java)
			return len(want) >= 200
		}) {
			t.Fatalf("Java's node shows only %d metrics", len(want))
		}
		for name, java := range want {
			if strings.HasPrefix(name, "jvm_metrics_gc_count_") || strings.HasPrefix(name, "jvm_metrics_gc_time_millis_") {
				continue // These are named after the JVM's garbage collectors.
			}
			if our := got[name]; our == nil || our.GetType() != java.GetType() || !slices.Equal(labelNames(our), labelNames(java)) {
				t.Errorf("ours %v\nJava %v", our, java)
			}
		}
	})
}

// scrapeProm fetches /prom and parses it as Prometheus does.
func scrapeProm(t *testing.T, ctx context.Context, j *hadoop.JournalNode) map[string]*dto.MetricFamily {
	t.Helper()
	parser := expfmt.NewTextParser(model.LegacyValidation)
	return must(parser.TextToMetricFamilies(strings.NewReader(nodeset.MustGetBody(t, ctx, j, "/prom"))))(t)
}

func labelNames(f *dto.MetricFamily) []string {
	var names []string
	for _, l := range f.GetMetric()[0].GetLabel() {
		names = append(names, l.GetName())
	}
	slices.Sort(names)
	return names
}
