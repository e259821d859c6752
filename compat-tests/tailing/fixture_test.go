package tailing

import (
	"context"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
)

// A NameNode logs the first message when it tails over HTTP because the RPC failed. It logs the second when it cannot
// parse a response; it then uses another node's response, so the message is the only symptom.
const (
	fallbackMessage  = "via RPC; falling back to streaming"
	readErrorMessage = "Got error reading edit log input stream"
)

// newTailCluster configures a cluster without starting it. The nodes argument holds additional properties for the
// JournalNodes.
func newTailCluster(t *testing.T, ctx context.Context, site *hadoop.Site, observer bool, nodes hadoop.Properties) *hacluster.TailCluster {
	t.Helper()
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{Observer: observer, NameNodes: hacluster.TailKeys.With(hadoop.Properties{
		"dfs.namenode.fs-limits.max-component-length": "0", // allows the long names in checkCacheOverflow
	})})
	for _, j := range p.Journals {
		check(t, j.Configure(cacheKeys(nodes)))
	}
	return &hacluster.TailCluster{Pair: p}
}

// cacheKeys returns the configuration of a JournalNode with an edits cache, plus the properties in more.
func cacheKeys(more hadoop.Properties) hadoop.Properties {
	return hadoop.Properties{"dfs.ha.tail-edits.in-progress": "true"}.With(more)
}

// endPhase checks that during the phase the edit log was not rolled, no NameNode fell back to HTTP or failed to parse a
// response, and the given nodes served transactions by RPC.
func endPhase(p *hacluster.Phase, nodes ...*hadoop.JournalNode) {
	c := p.C
	c.T.Helper()
	if now := c.OpenSegment(); p.Open == 0 || now != p.Open {
		c.T.Errorf("%s: the edits were rolled (open segment %d, then %d): this shows nothing", p.What, p.Open, now)
	}
	for n, from := range p.Logs {
		log := n.LogSince(from)
		if times := strings.Count(log, fallbackMessage); times > 0 {
			c.T.Errorf("%s: %s fell back to HTTP %d times: %s", p.What, n.ID, times, logExcerpt(log, fallbackMessage))
		}
		if times := strings.Count(log, readErrorMessage); times > 0 {
			c.T.Errorf("%s: %s could not read %d answers: %s", p.What, n.ID, times, logExcerpt(log, readErrorMessage))
		}
	}
	for _, j := range nodes {
		c.Await(p.What+": "+j.Name+" answers transactions by RPC", func() bool { // Java's metrics lag
			return c.Metrics(j).TxnsServedViaRPC > p.Served[j]
		})
	}
}

// logExcerpt returns the part of log around the first occurrence of text.
func logExcerpt(log, text string) string {
	const before, after = 300, 4000
	at := strings.Index(log, text)
	return log[max(0, at-before):min(len(log), at+after)]
}
