package status

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/restart"
	"gojn/jnserver/peers"
)

// SafeToRestartNamed is like restart.CheckNamed, but resolves a name that no node has. If one DNS name stands for all nodes, they are
// known only by their IP addresses.
func SafeToRestartNamed(ctx context.Context, c *admin.Cluster, journals []diagnose.Diagnosis, name string) ([]restart.Verdict, error) {
	verdicts, err := restart.CheckNamed(journals, name)
	if err == nil {
		return verdicts, nil
	}
	host, port, err := net.SplitHostPort(name)
	if err != nil {
		host = name
	}
	addresses := c.Resolve(ctx, peers.Peer{Host: host})
	return restart.CheckSelected(journals, name, func(n diagnose.Node) bool {
		isNode := func(a netip.AddrPort) bool { return a.Addr().String() == n.Peer.Host }
		return slices.ContainsFunc(addresses, isNode) && (port == "" || port == strconv.Itoa(n.Peer.Port))
	})
}

// SafeToRestartSelf is like restart.CheckNamed for this machine's node.
func SafeToRestartSelf(ctx context.Context, c *admin.Cluster, journals []diagnose.Diagnosis) ([]restart.Verdict, error) {
	var local []admin.Node
	for _, d := range journals {
		self, err := c.Self(ctx, d.Polls.Now)
		if err != nil {
			return nil, err
		}
		local = append(local, self...)
	}
	name := fmt.Sprintf("this node, %s,", c.Settings.RPC.Address)
	verdicts, err := restart.CheckSelected(journals, name, func(n diagnose.Node) bool {
		return slices.ContainsFunc(local, func(self admin.Node) bool { return self.Peer == n.Peer })
	})
	if reason := reasonNotToWait(journals); reason != "" {
		for i := range verdicts {
			verdicts[i].Safe, verdicts[i].Needed, verdicts[i].Reason = true, false, reason
		}
	}
	return verdicts, err
}

// reasonNotToWait says why a preStop hook has no quorum left to wait for, or returns "". Silence is no proof, so it counts only in a pod,
// whose deletion a no cannot prevent. On a host, gojn-switch and the playbooks stop the node only after a yes.
func reasonNotToWait(journals []diagnose.Diagnosis) string {
	switch {
	case allHostsRemoved(journals):
		return "none of the nodes' host names exists in DNS any more"
	case inPod() && !slices.ContainsFunc(journals, func(d diagnose.Diagnosis) bool { return !restart.IsAbandoned(d) }):
		return "a node is down, and no NameNode calls the others any more"
	}
	return ""
}

// allHostsRemoved reports whether none of the nodes' host names exists in DNS, as when their Kubernetes Services are
// deleted together with the pods. There is then no quorum left to wait for.
func allHostsRemoved(journals []diagnose.Diagnosis) bool {
	return !slices.ContainsFunc(journals, func(d diagnose.Diagnosis) bool {
		return slices.ContainsFunc(d.Nodes, func(n diagnose.Node) bool { return !n.NoSuchHost })
	})
}

// DecideRestart diagnoses all journals and passes them to decide, which must return the unsafe verdicts first. It
// overrides a safe verdict if a responding node that is to keep running has not listed its journals. That node may be
// the only one to reveal an active journal that is missing from the site files.
func DecideRestart(
	ctx context.Context, c *admin.Cluster, decide func([]diagnose.Diagnosis) ([]restart.Verdict, error),
) ([]diagnose.Diagnosis, []restart.Verdict, error) {
	for attempt := 1; ; attempt++ {
		journals, err := DiagnoseAll(ctx, c)
		if err != nil {
			return nil, nil, err
		}
		verdicts, err := decide(journals)
		if err != nil || !verdicts[0].Safe {
			return journals, verdicts, err
		}
		unlisted := unlistedNodes(c, journals)
		if len(unlisted) > 0 && attempt == 1 {
			c.FindJournalsOnAllNodes(ctx)
			continue
		}
		unlisted = slices.DeleteFunc(unlisted, func(node string) bool {
			return slices.ContainsFunc(verdicts, func(r restart.Verdict) bool { return slices.Contains(r.Nodes, node) })
		})
		if len(unlisted) > 0 {
			verdicts[0].Safe = false
			verdicts[0].Reason = "the journals of " + strings.Join(unlisted, ", ") + " could not be listed, so a restart may break the " +
				"quorum of a journal that is not in the site files; raise --timeout, or name all journals with --journal"
		}
		return journals, verdicts, nil
	}
}

// unlistedNodes returns the addresses of the nodes that respond now, but did not list their journals in the last search.
func unlistedNodes(c *admin.Cluster, journals []diagnose.Diagnosis) []string {
	var addresses []string
	for _, d := range journals {
		missed := d.Select(func(n diagnose.Node) bool { return c.MissedBySearch(n.Peer) && n.Error == "" && n.Formatted })
		addresses = append(addresses, diagnose.Addresses(missed)...)
	}
	slices.Sort(addresses)
	return slices.Compact(addresses)
}
