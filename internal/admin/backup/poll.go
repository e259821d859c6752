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

// pollCluster queries the NameNodes and the JournalNodes concurrently, and returns the time at which the JournalNodes
// were polled. It also replaces s.Poll with a function that queries only the JournalNodes that responded. A hung
// machine thus costs only one timeout.
func (s *saver) pollCluster(ctx context.Context, t *Target) (polledAt time.Time, err error) {
	var q admin.Quorum
	var pollErr error
	var wg sync.WaitGroup
	polledAt = time.Now()
	wg.Go(func() { q, pollErr = s.Poll() })
	err = s.pollNameNodes(ctx, t)
	wg.Wait()
	if err != nil || pollErr != nil {
		return polledAt, cmp.Or(err, pollErr)
	}
	if s.pollAgain == nil {
		s.pollAgain = s.Cluster.PollAgain
	}
	fresh := time.Since(polledAt) < time.Second
	if !fresh {
		polledAt = time.Now()
	}
	s.Poll = func() (_ admin.Quorum, err error) {
		if !fresh {
			q, err = s.pollAgain(ctx, q)
		}
		fresh = false
		return admin.Quorum{Journal: q.Journal, Nodes: slices.Clone(q.Nodes)}, err
	}
	return polledAt, s.pollJournalNodes(ctx)
}

// pollNameNodes queries the NameNodes, checks that they belong to the backup's namespace, and stores those that respond
// in s.nameNodes. Only the first backup requires a NameNode, because saving the latest segments matters most when all
// NameNodes are lost.
func (s *saver) pollNameNodes(ctx context.Context, t *Target) error {
	all, err := configuredNameNodes(ctx, s.Cluster, s.Journal)
	if err != nil {
		return err
	}
	s.ownNamespace = slices.ContainsFunc(all, func(n *nameNode) bool { return slices.Contains(t.nameNodes, n.rpcAddress) })
	errs := make([]error, len(all))
	var wg sync.WaitGroup
	for i, n := range all {
		n.timeout = s.Timeout
		n.identity = s.identity
		wg.Go(func() {
			errs[i] = n.queryJMX(ctx)
			if errs[i] == nil && s.hasNewImage(n) {
				errs[i] = s.discoverVersionCached(ctx, n)
			}
		})
	}
	wg.Wait()
	for i, n := range all {
		if err := errs[i]; err != nil {
			s.notef("NameNode %s is skipped: %v", n.ID, err)
			continue
		}
		s.identity = cmp.Or(s.identity, n.identity)
		switch {
		case n.identity.BlockPoolID != s.identity.BlockPoolID || n.identity.Namespace != s.identity.Namespace:
			return filestore.Refusef("NameNode %s has a different namespace: the backup expects %v with block pool %s; %s",
				n.ID, s.identity.Namespace, s.identity.BlockPoolID, newTargetAdvice)
		case n.identity.CTime != s.identity.CTime:
			return filestore.Refusef("NameNode %s has cTime %d, not %d: the cluster was upgraded or rolled back; %s",
				n.ID, n.identity.CTime, s.identity.CTime, newTargetAdvice)
		}
		s.nameNodes = append(s.nameNodes, n)
	}
	slices.SortStableFunc(s.nameNodes, func(a, b *nameNode) int { return cmp.Compare(b.imageTxID, a.imageTxID) })
	if len(s.nameNodes) == 0 {
		if s.head == nil {
			return errors.New("no NameNode can be queried, and the first backup needs an fsimage")
		}
		s.problemf("no NameNode can be queried: only segments are saved")
	}
	return nil
}

// javaMetricsAge is the maximum age of the metrics that a Java JournalNode serves over HTTP.
const javaMetricsAge = 11 * time.Second

func (s *saver) metricsAge() time.Duration { return cmp.Or(s.metricsDelay, javaMetricsAge) }

// lastAcknowledged returns an upper bound, if one is known, on the txids that had been acknowledged at the time asOf.
// Normally asOf is the time of the poll. Java JournalNodes that can be queried only over HTTP report their last txid
// with a delay. A one-time backup waits out that delay if necessary, while a continuous backup returns an earlier time.
func (s *saver) lastAcknowledged(
	ctx context.Context, polledAt time.Time,
) (last storage.TxID, known bool, asOf time.Time, err error) {
	current := admin.Quorum{Nodes: slices.Clone(s.quorum.Nodes)}
	anyDelayed := false
	for i, n := range s.quorum.Nodes {
		if n.Kind == admin.Java && !n.Listed {
			current.Nodes[i] = admin.Node{}
			anyDelayed = true
		}
	}
	last, known = current.MayBeAcknowledged()
	switch {
	case !anyDelayed || (known && s.isOneTime()):
		return last, known, polledAt, nil
	case s.isOneTime():
		err = admin.Sleep(ctx, s.metricsAge())
		if err == nil {
			err = s.pollJournalNodes(ctx)
		}
	default:
		polledAt = polledAt.Add(-s.metricsAge())
	}
	last, known = s.quorum.MayBeAcknowledged()
	return last, known, polledAt, err
}
