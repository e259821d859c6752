// Package status does the work of the commands status and safe-to-restart. It polls the nodes until package diagnose has a stable result,
// collects the facts that package remedy needs, and asks for rolls.
package status

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/remedy"
	"gojn/jnserver/peers"
)

// Status is the diagnosis of a journal together with the advice for it.
type Status struct {
	diagnose.Diagnosis
	remedy.Advice
}

// Report returns the status of all journals, the faulty ones first. To avoid false alarms, it waits up to the cluster's timeout for a
// failover or a purge that may be in progress. Unlike DiagnoseAll, it compares the whole VERSION of each node.
func Report(ctx context.Context, c *admin.Cluster) ([]Status, error) {
	journals, err := diagnoseEach(c.Journals, func(j peers.Journal) (diagnose.Diagnosis, error) { return diagnoseSettled(ctx, c, j) })
	if err != nil {
		return nil, err
	}
	var shared remedy.Facts
	if !journals[0].OK() {
		shared = examineAllJournals(ctx, c, journals)
	}
	noteOtherNodeLists(ctx, c, journals)
	report := make([]Status, len(journals))
	var group errgroup.Group
	group.SetLimit(maxConcurrentJournals)
	for i, d := range journals {
		group.Go(func() error {
			report[i] = Status{d, advise(ctx, c, d, shared)}
			return context.Cause(ctx)
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	postponeConflicts(report)
	return report, nil
}

// noteOtherNodeLists adds a note to each journal in which a node runs with another list than the site files have. That is no fault,
// because the node still serves the NameNodes.
func noteOtherNodeLists(ctx context.Context, c *admin.Cluster, journals []diagnose.Diagnosis) {
	var responding []diagnose.Node
	for _, d := range journals {
		responding = append(responding, d.Select(func(n diagnose.Node) bool { return n.Error == "" && n.Formatted })...)
	}
	lists := byAddress(responding, func(n diagnose.Node) admin.RunningLists {
		lists, _ := c.QueryLists(ctx, n.Node) // Only administrators may be allowed to read /conf.
		return lists
	})
	for i, d := range journals {
		keys, uri := c.ListKeys(d.Polls.Now.Journal)
		if len(keys) == 0 || len(d.WithOtherLists()) > 0 {
			continue
		}
		differing := d.Select(func(n diagnose.Node) bool {
			running := lists[n.Address].NodesOf(d.Journal, keys[0])
			return running != nil && !c.SameNodes(ctx, running, peers.NodesOf(uri))
		})
		if len(differing) > 0 {
			journals[i].Notes = append(d.Notes, fmt.Sprintf("the list of JournalNodes in the site files is not that of %s. %s",
				strings.Join(diagnose.Addresses(differing), ", "), diagnose.ChangeNodesNote))
		}
	}
}

// examineAllJournals returns the facts that the advice for all journals shares. Facts.Others contains the diagnosis of
// every journal in use on the nodes, including those that --journal has excluded.
func examineAllJournals(ctx context.Context, c *admin.Cluster, known []diagnose.Diagnosis) remedy.Facts {
	c, configErr := c.WithAllJournals(ctx)
	if len(unlistedNodes(c, known)) > 0 {
		c.FindJournalsOnAllNodes(ctx)
	}
	c.Journals = slices.DeleteFunc(c.Journals, func(j peers.Journal) bool {
		return slices.ContainsFunc(known, func(d diagnose.Diagnosis) bool { return d.Journal == j.ID })
	})
	rest, pollErr := DiagnoseAll(ctx, c)
	facts := remedy.Facts{Others: slices.Concat(known, rest)}
	if err := cmp.Or(configErr, pollErr); err != nil {
		facts.OthersError = fmt.Errorf("another journal could not be examined (%w)", err)
	}
	if unlisted := unlistedNodes(c, known); len(unlisted) > 0 {
		facts.OthersError = fmt.Errorf("the journals of %s could not be listed", strings.Join(unlisted, ", "))
	}
	var reachable []diagnose.Node
	for _, d := range facts.Others {
		reachable = append(reachable, d.Select(func(n diagnose.Node) bool { return n.Reachable })...)
	}
	facts.Resolved = byAddress(reachable, func(n diagnose.Node) []netip.AddrPort { return c.Resolve(ctx, n.Peer) })
	return facts
}

// advise adds the facts of one journal to the shared ones, and returns the advice.
func advise(ctx context.Context, c *admin.Cluster, d diagnose.Diagnosis, facts remedy.Facts) remedy.Advice {
	facts.Others = slices.DeleteFunc(slices.Clone(facts.Others), func(other diagnose.Diagnosis) bool { return other.Journal == d.Journal })
	facts.InPod = inPod()
	if len(d.Causes) > 0 { // Advice for the faults of single nodes never stops a NameNode, so it does not need this query.
		facts.RollingUpgrade = c.InRollingUpgrade(ctx, d.NameNodes)
	}
	if advice := remedy.Advise(d, facts); !advice.NeedsDirs() {
		return advice
	}
	facts.Dirs = byAddress(d.Nodes, func(n diagnose.Node) string { return c.JournalDir(ctx, n.Node, d.Polls.Now.Journal) })
	return remedy.Advise(d, facts)
}

// postponeConflicts finds the first journal whose steps stop a node, and postpones the advice for all other faulty journals.
func postponeConflicts(report []Status) {
	first := slices.IndexFunc(report, func(s Status) bool { return s.StopsNode })
	if first < 0 {
		return
	}
	for i, s := range report {
		if i != first && !s.OK() {
			report[i].Advice = remedy.Postponed(s.Journal, report[first].Journal)
		}
	}
}

// byAddress calls query concurrently, once for each distinct address of the nodes.
func byAddress[T any](nodes []diagnose.Node, query func(diagnose.Node) T) map[string]T {
	distinct := map[string]diagnose.Node{}
	for _, n := range nodes {
		distinct[n.Address] = n
	}
	var mu sync.Mutex
	var wg sync.WaitGroup
	results := map[string]T{}
	for address, n := range distinct {
		wg.Go(func() {
			result := query(n)
			mu.Lock()
			defer mu.Unlock()
			results[address] = result
		})
	}
	wg.Wait()
	return results
}

// inPod reports whether the command runs in a Kubernetes pod.
func inPod() bool { return os.Getenv("KUBERNETES_SERVICE_HOST") != "" }
