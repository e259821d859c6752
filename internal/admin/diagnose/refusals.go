package diagnose

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"gojn/jnserver/health"
	"gojn/storage"
)

// findRefusedGap finds a NameNode that could not become active because it is ahead of the journal.
func findRefusedGap(d Diagnosis) []Finding { return d.findRefusal(health.WriterAhead, 1) }

// findRefusedAgain finds a NameNode that was refused more than once because it is behind the journal. After the first such refusal, a
// restart normally helps.
func findRefusedAgain(d Diagnosis) []Finding { return d.findRefusal(health.WriterBehind, 2) }

// findRefusal finds a node that has refused startLogSegment at least minCount times with a refusal of this kind,
// which explains why no NameNode is active. It ignores the refusal if a majority has accepted a writer of that node's
// promised epoch or later.
func (d Diagnosis) findRefusal(kind health.RefusalKind, minCount int64) []Finding {
	for _, n := range d.Nodes {
		accepted := d.Count(func(other Node) bool { return other.Writer >= n.Promised })
		refusal := n.lastRefusedStart()
		if refusal.Kind == kind && refusal.Count >= minCount && accepted < d.Majority {
			text, _, _ := strings.Cut(refusal.Reason, ". ") // The later sentences give advice without regard to the other nodes.
			if kind == health.WriterBehind {
				text += ". The NameNode lacks edits"
			}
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
	if last.Kind == "" {
		return classifyByText(last)
	}
	return last
}

var startRefusal = regexp.MustCompile(`Can't start a log segment at txid (\d+): (.*)`)

// classifyByText adds the kind and the segment to a refusal by a node of 2.0, which reports neither. It is needed as long as a quorum can be
// upgraded from 2.0.
func classifyByText(r health.Refusal) health.Refusal {
	match := startRefusal.FindStringSubmatch(r.Reason)
	if match == nil {
		return r
	}
	first, _ := strconv.ParseInt(match[1], 10, 64) // A number that is too large matches no segment.
	r.Segment = storage.TxID(first)
	switch {
	case strings.Contains(match[2], ", and the NameNode has applied "):
		r.Kind = health.WriterAhead
	case strings.Contains(match[2], ". The NameNode lacks edits"):
		r.Kind = health.WriterBehind
	}
	return r
}
