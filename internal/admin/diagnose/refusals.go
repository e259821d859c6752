package diagnose

import (
	"regexp"
	"time"

	"gojn/jnserver/health"
)

// These expressions match the start of the error with which a node refuses to start a segment. The commands of 1.5
// match them too, so the texts must not change.
var (
	gapRefusal       = regexp.MustCompile(`Can't start a log segment at txid \d+: the log ends at txid \d+, and the NameNode has applied [^.]*`)
	overwriteRefusal = regexp.MustCompile(`Can't start a log segment at txid \d+: [^.]*\. The NameNode lacks edits`)
)

// findRefusedGap finds a NameNode that could not become active because it is ahead of the journal.
func findRefusedGap(d Diagnosis) []Finding { return d.findRefusal(gapRefusal, 1) }

// findRefusedAgain finds a NameNode that was refused more than once because it is behind the journal. After the first such refusal, a
// restart normally helps.
func findRefusedAgain(d Diagnosis) []Finding { return d.findRefusal(overwriteRefusal, 2) }

// findRefusal finds a node that has refused startLogSegment at least minCount times with an error that matches reason,
// which explains why no NameNode is active. It ignores the refusal if a majority has accepted a writer of that node's
// promised epoch or later.
func (d Diagnosis) findRefusal(reason *regexp.Regexp, minCount int64) []Finding {
	for _, n := range d.Nodes {
		accepted := d.Count(func(other Node) bool { return other.Writer >= n.Promised })
		refusal := n.lastRefusedStart()
		text := reason.FindString(refusal.Reason)
		if text != "" && refusal.Count >= minCount && accepted < d.Majority {
			return Finding{}.describe("%s refused the NameNode at %s on %s: %s",
				n.Address, refusal.Client, refusal.Last.UTC().Format(time.DateTime+" MST"), text)
		}
	}
	return nil
}

// lastRefusedStart returns the node's latest refusal to start a segment, unless the node has accepted a writer's call since.
func (n Node) lastRefusedStart() health.Refusal {
	var last health.Refusal
	if n.Health == nil {
		return last
	}
	for _, r := range n.Health.Refused {
		outdated := n.Health.LastCall != nil && n.Health.LastCall.At.After(r.Last)
		if r.Call == "startLogSegment" && !outdated && r.Last.After(last.Last) {
			last = r
		}
	}
	return last
}
