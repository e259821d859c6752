package backup

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"gojn/internal/admin"
	"gojn/internal/core/storage"
)

// askAll asks the NameNodes and the JournalNodes, and returns when the latter were asked. A machine that hangs costs one timeout: both
// kinds are asked at the same time, and from then on only the JournalNodes that have answered.
func (s *saver) askAll(ctx context.Context, t *Target) (asked time.Time, err error) {
	var q admin.Quorum
	var lookErr error
	var looking sync.WaitGroup
	asked = time.Now()
	looking.Go(func() { q, lookErr = s.Look() })
	err = s.checkNameNodes(ctx, t)
	if looking.Wait(); err != nil || lookErr != nil {
		return asked, cmp.Or(err, lookErr)
	}
	if s.again == nil {
		s.again = s.Cluster.LookAgain
	}
	fresh := time.Since(asked) < time.Second
	if !fresh {
		asked = time.Now()
	}
	s.Look = func() (_ admin.Quorum, err error) {
		if !fresh {
			q, err = s.again(ctx, q)
		}
		fresh = false
		return admin.Quorum{Journal: q.Journal, Nodes: slices.Clone(q.Nodes)}, err
	}
	return asked, s.checkNodes(ctx)
}

// javaMetricsAge is how old the numbers can be that Java's node shows by HTTP.
const javaMetricsAge = 11 * time.Second

func (s *saver) metricsAge() time.Duration { return cmp.Or(s.late, javaMetricsAge) }

// acknowledged returns a transaction after which none was acknowledged before a moment. That is when the nodes were asked, unless
// Java's nodes show their last txid late: then a single backup waits for them, and a continuous one knows an earlier moment.
func (s *saver) acknowledged(ctx context.Context, asked time.Time) (last storage.TxID, known bool, before time.Time, err error) {
	prompt, anyLate := admin.Quorum{Nodes: slices.Clone(s.quorum.Nodes)}, false
	for i, n := range s.quorum.Nodes {
		if n.Kind == admin.Java && !n.Listed {
			prompt.Nodes[i], anyLate = admin.Node{}, true
		}
	}
	switch last, known = prompt.MayBeAcknowledged(); {
	case !anyLate || known && s.once():
		return last, known, asked, nil
	case s.once():
		if err = admin.Sleep(ctx, s.metricsAge()); err == nil {
			err = s.checkNodes(ctx)
		}
	default:
		asked = asked.Add(-s.metricsAge())
	}
	last, known = s.quorum.MayBeAcknowledged()
	return last, known, asked, err
}
