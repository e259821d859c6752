// Package status does the work of the commands status and safe-to-restart. It polls the nodes until package diagnose has a stable result,
// collects the facts that package remedy needs, and asks for rolls.
package status

import (
	"context"
	"sync"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/remedy"
	"gojn/internal/cluster/peers"
)

// Status is the diagnosis of a journal together with the advice for it.
type Status struct {
	diagnose.Diagnosis
	// Next resolves the first cause, or else the faults of the worst nodes.
	Next []remedy.Step `json:"next"`
}

// Report returns the status of all journals, the faulty ones first. To avoid false alarms, it waits up to the cluster's timeout for a
// failover or a purge that may be in progress. Unlike DiagnoseAll, it compares the whole VERSION of each node.
func Report(ctx context.Context, c *admin.Cluster) ([]Status, error) {
	journals, err := diagnoseEach(c.Journals, func(j peers.Journal) (diagnose.Diagnosis, error) { return diagnoseSettled(ctx, c, j) })
	if err != nil {
		return nil, err
	}
	var report []Status
	for _, d := range journals {
		next := remedy.Steps(d, nil)
		if remedy.NeedsDirs(next) {
			next = remedy.Steps(d, journalDirs(ctx, c, d))
		}
		report = append(report, Status{d, next})
	}
	return report, nil
}

// journalDirs maps each node's address to the journal's directory there, which is "" if the node does not report it.
func journalDirs(ctx context.Context, c *admin.Cluster, d diagnose.Diagnosis) map[string]string {
	var mu sync.Mutex
	var wg sync.WaitGroup
	dirs := map[string]string{}
	for _, n := range d.Nodes {
		wg.Go(func() {
			dir := c.JournalDir(ctx, n.Node, d.Polls.Now.Journal)
			mu.Lock()
			defer mu.Unlock()
			dirs[n.Address] = dir
		})
	}
	wg.Wait()
	return dirs
}
