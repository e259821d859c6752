package backup

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/backup/filestore"
	"gojn/storage"
)

// poll queries the NameNodes and the JournalNodes concurrently, and returns the time at which the JournalNodes
// were polled. It also replaces l.Poll with a function that queries only the JournalNodes that responded. A hung
// machine thus costs only one timeout.
func (l *LiveCluster) poll(ctx context.Context, needsVersion func(*nameNode) bool) (polledAt time.Time, err error) {
	var q admin.Quorum
	var pollErr error
	var wg sync.WaitGroup
	polledAt = time.Now()
	wg.Go(func() { q, pollErr = l.Poll() })
	err = l.pollNameNodes(ctx, needsVersion)
	wg.Wait()
	if err != nil || pollErr != nil {
		return polledAt, cmp.Or(err, pollErr)
	}
	if l.PollAgain == nil {
		l.PollAgain = l.Cluster.PollAgain
	}
	fresh := time.Since(polledAt) < time.Second
	if !fresh {
		polledAt = time.Now()
	}
	l.Poll = func() (_ admin.Quorum, err error) {
		if !fresh {
			q, err = l.PollAgain(ctx, q)
		}
		fresh = false
		return admin.Quorum{Journal: q.Journal, Nodes: slices.Clone(q.Nodes)}, err
	}
	return polledAt, l.PollJournalNodes(ctx)
}

// pollNameNodes queries the NameNodes, checks that they belong to the backup's namespace, and stores those that respond
// in l.nameNodes. It discovers the VERSION of those for which needsVersion returns true. Only the first backup, which
// does not know the namespace yet, requires a NameNode: saving the latest segments matters most when all NameNodes are lost.
func (l *LiveCluster) pollNameNodes(ctx context.Context, needsVersion func(*nameNode) bool) error {
	all, err := configuredNameNodes(ctx, l.Cluster, l.Journal)
	if err != nil {
		return err
	}
	l.configured = all
	errs := make([]error, len(all))
	var wg sync.WaitGroup
	for i, n := range all {
		n.timeout = l.Timeout
		n.identity = l.identity
		wg.Go(func() {
			errs[i] = n.queryJMX(ctx)
			if errs[i] == nil && needsVersion(n) {
				errs[i] = l.discoverVersionCached(ctx, n)
			}
		})
	}
	wg.Wait()
	for i, n := range all {
		if err := errs[i]; err != nil {
			l.notef("NameNode %s is skipped: %v", n.ID, err)
			continue
		}
		l.identity = cmp.Or(l.identity, n.identity)
		switch {
		case n.identity.BlockPoolID != l.identity.BlockPoolID || n.identity.Namespace != l.identity.Namespace:
			return filestore.Refusef("NameNode %s has a different namespace: the backup expects %v with block pool %s; %s",
				n.ID, l.identity.Namespace, l.identity.BlockPoolID, NewTargetAdvice)
		case n.identity.CTime != l.identity.CTime:
			return filestore.Refusef("NameNode %s has cTime %d, not %d: the cluster was upgraded or rolled back; %s",
				n.ID, n.identity.CTime, l.identity.CTime, NewTargetAdvice)
		}
		l.nameNodes = append(l.nameNodes, n)
	}
	slices.SortStableFunc(l.nameNodes, func(a, b *nameNode) int { return cmp.Compare(b.imageTxID, a.imageTxID) })
	if len(l.nameNodes) == 0 {
		if l.identity == (Identity{}) {
			return errors.New("no NameNode can be queried, and the first backup needs an fsimage")
		}
		l.nameNodesDown = true
	}
	return nil
}

// hasNameNodeAt reports whether one of the cluster's NameNodes has one of the given RPC addresses.
func (l *LiveCluster) hasNameNodeAt(addresses []string) bool {
	return slices.ContainsFunc(l.configured, func(n *nameNode) bool { return slices.Contains(addresses, n.rpcAddress) })
}

// javaMetricsAge is the maximum age of the metrics that a Java JournalNode serves over HTTP.
const javaMetricsAge = 11 * time.Second

func (l *LiveCluster) metricsAge() time.Duration { return cmp.Or(l.metricsDelay, javaMetricsAge) }

// lastAcknowledged returns an upper bound, if one is known, on the txids that had been acknowledged at the time asOf.
// Normally asOf is the time of the poll. Java JournalNodes that can be queried only over HTTP report their last txid
// with a delay. A one-time backup waits out that delay if necessary, while a continuous backup returns an earlier time.
func (l *LiveCluster) lastAcknowledged(
	ctx context.Context, polledAt time.Time,
) (last storage.TxID, known bool, asOf time.Time, err error) {
	current := admin.Quorum{Nodes: slices.Clone(l.Quorum.Nodes)}
	anyDelayed := false
	for i, n := range l.Quorum.Nodes {
		if n.Kind == admin.Java && !n.Listed {
			current.Nodes[i] = admin.Node{}
			anyDelayed = true
		}
	}
	last, known = current.MayBeAcknowledged()
	switch {
	case !anyDelayed || (known && l.isOneTime()):
		return last, known, polledAt, nil
	case l.isOneTime():
		err = admin.Sleep(ctx, l.metricsAge())
		if err == nil {
			err = l.PollJournalNodes(ctx)
		}
	default:
		polledAt = polledAt.Add(-l.metricsAge())
	}
	last, known = l.Quorum.MayBeAcknowledged()
	return last, known, polledAt, err
}
