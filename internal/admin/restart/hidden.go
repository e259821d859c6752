package restart

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/jnserver/quorum"
)

// withHiddenWriter diagnoses the journal again if its writer may only seem to be down, because a firewall that rejects connections
// looks the same as a stopped NameNode. That is the case if the writer's segment is open, and its last call is more recent than
// the longest silence of an idle NameNode. The text explains the assumption, or what could not be checked.
func withHiddenWriter(d diagnose.Diagnosis) (_ diagnose.Diagnosis, doubt string) {
	first, now := d.Polls.First, d.Polls.Now
	isClosed := quorum.FindWriter(len(now.Nodes), first.QuorumNodes(), now.QuorumNodes()).None
	down := d.NameNodesIn(admin.NameNodeDown)
	if !d.Idle || isClosed || len(down) == 0 {
		return d, ""
	}
	reportsCall := func(n admin.Node) bool { return n.Health != nil && n.Health.LastCall != nil }
	for _, n := range now.Nodes {
		if !reportsCall(n) {
			continue
		}
		silence := max(n.Since(n.Health.LastCall.At), 0)
		remaining := cmp.Or(down[0].LongestSilence, admin.DefaultLongestSilence) - silence
		mayBeCaller := func(c admin.NameNode) bool { return c.State == admin.NameNodeDown && c.IsAt(n.Health.LastCall.Client) }
		callers := slices.DeleteFunc(slices.Clone(down), func(c admin.NameNode) bool { return !mayBeCaller(c) })
		if remaining <= 0 || len(callers) == 0 {
			continue
		}
		nameNodes := slices.Clone(d.NameNodes)
		for i := range nameNodes {
			if mayBeCaller(nameNodes[i]) {
				nameNodes[i].State = admin.NameNodeUnknown
			}
		}
		return diagnose.Journal(admin.Snapshot{Polls: d.Polls, NameNodes: nameNodes}), fmt.Sprintf(
			"the NameNode on %s refuses connections, but has called %s %v ago, so it counts as active behind a firewall for another %v",
			n.Health.LastCall.Client, n.Address, silence.Round(time.Second), remaining.Round(time.Second))
	}
	if now.Count(func(n admin.Node) bool { return n.Writing == admin.WritingYes && reportsCall(n) }) == 0 {
		return d, "not checked: whether a NameNode is active behind a firewall, because no node reports its last call"
	}
	return d, ""
}

// IsAbandoned reports whether a journal whose NameNodes are not known has no writer left to wait for, as in a Kubernetes namespace that
// is being deleted. The nodes that respond must have gone without a call for longer than a standby's rolls would allow. While they are a
// majority, the others must be stopped and not silent, because the standby may have died with a silent host. A minority does not wait for
// that, since a Service without a pod refuses only some connections.
func IsAbandoned(d diagnose.Diagnosis) bool {
	stopped := d.Count(func(n diagnose.Node) bool { return n.ConnectionRefused || n.NoSuchHost })
	reachable := d.Count(func(n diagnose.Node) bool { return n.Reachable })
	mayHaveWriter := func(n diagnose.Node) bool {
		return n.Reachable && (n.Health == nil || n.Health.LastCall != nil && n.Since(n.Health.LastCall.At) < admin.DefaultLongestSilence)
	}
	if len(d.NameNodes) > 0 || reachable == 0 || d.Count(mayHaveWriter) > 0 {
		return false
	}
	return reachable < d.Majority || stopped > 0 && stopped+reachable == len(d.Nodes)
}
