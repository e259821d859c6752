package status

import (
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/jnserver/peers"
)

const (
	// metricsAge is how old the metrics in a Hadoop daemon's /jmx may be.
	metricsAge = 11 * time.Second
	// maxConcurrentJournals limits how many journals are polled at the same time.
	maxConcurrentJournals = 16
)

// Diagnose polls the nodes and NameNodes of a journal and returns the diagnosis. Nodes respond at different moments, so
// if a node seems to be behind, Diagnose polls again; the node must then have reached the txid that the others had at
// the first poll. A fault of the whole journal, or the lack of a writer, is also confirmed by a second poll.
func Diagnose(ctx context.Context, c *admin.Cluster, j peers.Journal) (diagnose.Diagnosis, error) {
	return diagnoseWith(ctx, c, j, c.Poll)
}

// DiagnoseAll is like Diagnose for all journals. The faulty ones come first.
func DiagnoseAll(ctx context.Context, c *admin.Cluster) ([]diagnose.Diagnosis, error) {
	return diagnoseEach(c.Journals, func(j peers.Journal) (diagnose.Diagnosis, error) {
		return Diagnose(ctx, c, j)
	})
}

// diagnoseEach calls diagnoseOne for the journals concurrently, and returns the faulty journals first.
func diagnoseEach(journals []peers.Journal, diagnoseOne func(peers.Journal) (diagnose.Diagnosis, error)) ([]diagnose.Diagnosis, error) {
	all := make([]diagnose.Diagnosis, len(journals))
	var group errgroup.Group
	group.SetLimit(maxConcurrentJournals)
	for i, j := range journals {
		group.Go(func() (err error) {
			all[i], err = diagnoseOne(j)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	faulty := slices.DeleteFunc(slices.Clone(all), diagnose.Diagnosis.OK)
	healthy := slices.DeleteFunc(all, func(d diagnose.Diagnosis) bool { return !d.OK() })
	return append(faulty, healthy...), nil
}

func diagnoseWith(ctx context.Context, c *admin.Cluster, j peers.Journal, poll admin.Poller) (diagnose.Diagnosis, error) {
	nameNodes := make(chan []admin.NameNode, 1)
	go func() { nameNodes <- c.PollNameNodes(ctx, j) }()
	first, err := poll(ctx, j)
	snapshot := admin.Snapshot{First: first, Now: first, NameNodes: <-nameNodes, At: time.Now()}
	if err != nil {
		return diagnose.Diagnosis{}, err
	}
	if len(snapshot.NameNodes) == 0 {
		_, snapshot.NameNodesErr = c.ConfiguredNameNodes(ctx, j)
	}
	d := diagnose.Journal(snapshot)
	unconfirmed := d.Idle || len(d.Causes) > 0
	for unconfirmed || mayCatchUp(d, time.Since(snapshot.At)) {
		if err := admin.Sleep(ctx, admin.PollInterval); err != nil {
			return d, err
		}
		if d.NoneActive() { // Confirm this, because safe-to-restart may rely on it.
			snapshot.NameNodes = c.PollNameNodes(ctx, j)
		}
		snapshot.Now, err = poll(ctx, j)
		if err != nil {
			return d, err
		}
		d = diagnose.Journal(snapshot)
		unconfirmed = false
	}
	return d, nil
}

// mayCatchUp reports whether it is too early to conclude that some node is out of the quorum.
func mayCatchUp(d diagnose.Diagnosis, waited time.Duration) bool {
	return slices.ContainsFunc(d.Nodes, func(n diagnose.Node) bool {
		timeout := admin.PollInterval
		if n.Kind == admin.Java && (!n.Listed || n.Lag == 0) { // Only its metrics suggest that it is out of the quorum.
			timeout = metricsAge
		}
		return !n.InQuorum && n.Error == "" && n.Votes && waited < timeout
	})
}

// diagnoseSettled diagnoses a journal, and retries until the cluster's timeout while a failover in progress could
// explain the faults. It retries once for a gap, which a purge or a download may be about to end.
//
// A standby that has just finished a long checkpoint seems unable to read until its metrics are refreshed, so that finding
// must last longer than they do.
func diagnoseSettled(ctx context.Context, c *admin.Cluster, j peers.Journal) (diagnose.Diagnosis, error) {
	poll := c.VersionPoller()
	began := time.Now()
	metricsAreFresh := false
	hasGaps := func(n diagnose.Node) bool { return len(n.Gaps) > 0 }
	for attempt := 1; ; attempt++ {
		d, err := diagnoseWith(ctx, c, j, poll)
		if err != nil {
			return d, err
		}
		pause := admin.PollInterval / 2
		mayResolve := d.Transient || (attempt == 1 && slices.ContainsFunc(d.Nodes, hasGaps))
		switch {
		case d.Has(diagnose.StandbyCannotRead) && !metricsAreFresh:
			pause = metricsAge - admin.PollInterval // The second poll has taken the rest of that time.
			metricsAreFresh = true
		case d.OK() || !mayResolve || time.Since(began) > c.Timeout():
			return d, nil
		}
		if err := admin.Sleep(ctx, pause); err != nil {
			return d, err
		}
	}
}
