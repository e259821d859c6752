package edits

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"gojn/internal/admin"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// These constants are measured in polling rounds.
const (
	// fullPollRounds is the interval at which the nodes' full state is queried even if their JMX counters have not
	// changed. A Java JournalNode's counters can be up to ten seconds old.
	fullPollRounds = 30
	// retryRounds is the interval at which a failed node is retried while a majority is responding.
	retryRounds = 5
	// maxGapRounds is how long a segment must be unavailable, while a majority is responding, before it is considered
	// lost. The delay allows for nodes that respond at different times, restart, or are still fetching the segment.
	maxGapRounds = 60
	// maxPauseRounds limits the delay after a slow round.
	maxPauseRounds = 10
)

// A follower polls the running nodes for new transactions. While the journal is idle, most rounds send each node a
// single request for its JMX counters, which the node serves from memory.
type follower struct {
	*quorumReader
	interval      time.Duration
	lastRoundTime time.Duration
	round         int
	busy          bool // the last round found new transactions or failed
	roundsAtGap   int  // number of rounds spent waiting for a gap to be filled
	counters      map[string]admin.Counters
	retries       map[string]chan admin.Node // background retries of failed nodes, by address
	waitReason    string                     // last reported reason for waiting
}

// Follow is like [OnQuorum], but returns a log that does not end: Dump polls the nodes for new transactions at the
// given interval. Follow also returns the last txid that is available now. If fromNow is set, the log starts after that
// txid.
func Follow(ctx context.Context, c *admin.Cluster, j peers.Journal, fromNow bool, interval time.Duration) (Log, storage.TxID, error) {
	r, l, err := openQuorum(ctx, c, j, All.Last)
	if err != nil {
		return l, 0, err
	}
	f := &follower{
		quorumReader: r,
		interval:     interval,
		busy:         true,
		counters:     map[string]admin.Counters{},
		retries:      map[string]chan admin.Node{},
	}
	l.follower = f
	l.open = f.open
	l.problems = nil // the follower waits for missing transactions instead of reporting them
	if fromNow {
		l.segments = nil
	}
	return l, r.lastTxID, nil
}

// awaitSegments blocks until new transactions are committed, and then replaces the cursor's segments with the new ones.
// It returns immediately if the end of the cursor's range has been reached.
func (f *follower) awaitSegments(c *cursor) error {
	c.coveredThrough = max(c.coveredThrough, f.lastTxID)
	c.done = f.lastTxID >= c.within.Last
	for !c.done {
		start, changed, err := f.poll(c.ctx)
		if err != nil {
			return err
		}
		if !changed {
			continue
		}
		segments, err := f.nextSegments(c.ctx)
		f.lastRoundTime = time.Since(start)
		f.busy = err != nil || len(segments) > 0
		if errors.Is(err, admin.ErrOtherHistory) || c.ctx.Err() != nil {
			return errors.Join(err, c.ctx.Err())
		}
		why := ""
		if !f.majorityAvailable() {
			why = "a majority of the nodes is not reachable: " + f.describeUnavailable()
		} else if err != nil {
			why = err.Error()
		}
		if why != f.waitReason && why != "" {
			c.add(Problem{File: c.Place, Harmless: true, Reason: fmt.Sprintf("waiting for txid %d: %s", f.lastTxID+1, why)})
		}
		f.waitReason = why
		if len(segments) > 0 {
			c.segments = segments
			c.index = 0
			break
		}
	}
	return nil
}

// nextSegments returns the segments with newly committed transactions. It skips a gap only after waiting for
// maxGapRounds.
func (f *follower) nextSegments(ctx context.Context) ([]storage.Segment, error) {
	if err := f.checkHistory(ctx); err != nil {
		return nil, err
	}
	skipGaps := f.roundsAtGap >= maxGapRounds
	segments := f.nextFinalized(skipGaps)
	open, err := f.readInProgress(ctx, skipGaps)
	segments = append(segments, open...)
	switch {
	case len(segments) > 0 || !f.majorityAvailable():
		f.roundsAtGap = 0
	case max(f.inProgressStart()-1, f.lastPoll.Committed()) > f.lastTxID:
		f.roundsAtGap++
	}
	return segments, err
}

// checkHistory returns an error that wraps admin.ErrOtherHistory if the nodes' edits no longer continue the
// transactions already read, for example because the nodes were reformatted or restored from a backup.
func (f *follower) checkHistory(ctx context.Context) error {
	excluded := f.excludeOtherNamespaces()
	if excluded >= f.lastPoll.Majority() {
		return fmt.Errorf("%w: %s", admin.ErrOtherHistory, f.describeUnavailable())
	}
	if o := f.inProgress; o != nil && o.Last > f.lastFinalized {
		for _, s := range f.lastPoll.Segments() {
			overlaps := s.First <= o.Last && s.Last >= o.First
			continues := s.First == o.First && s.Last >= o.Last
			if overlaps && !continues && s.Last <= f.lastPoll.Committed() {
				return fmt.Errorf("%w: the in-progress segment %d-%d that was read earlier conflicts with the nodes' segment %s",
					admin.ErrOtherHistory, o.First, o.Last, s)
			}
		}
	}
	for _, s := range f.lastPoll.Segments() {
		if s.First <= f.lastFinalized && f.lastFinalized < s.Last && s.Last <= f.lastPoll.Committed() {
			return fmt.Errorf("%w: a segment that was read earlier ended at txid %d, which is now in the middle of the nodes' segment %s",
				admin.ErrOtherHistory, f.lastFinalized, s)
		}
	}
	// hasAll reports whether n reaches the last txid read. If its in-progress segment starts among txids already seen
	// in finalized segments, that segment is stale or belongs to a diverged log, and its txids do not count.
	hasAll := func(n admin.Node) bool {
		return n.Last >= f.lastTxID && (n.Segment == 0 || n.Segment > f.lastFinalized || n.Last == f.lastFinalized)
	}
	reportsReliably := func(n admin.Node) bool {
		return listsSegments(n) && n.VotingState() == quorum.VotesWithEdits && !n.MayHaveUnlistedEdits()
	}
	wentBack := func(q admin.Quorum) bool {
		return q.Count(reportsReliably) >= q.Majority() && q.Count(hasAll) == 0
	}
	if !wentBack(f.lastPoll) {
		return nil
	}
	q, err := f.cluster.PollAgain(ctx, f.lastPoll) // the last poll may predate the transactions already read
	if err == nil && wentBack(q) {
		err = fmt.Errorf("%w: their edit log no longer reaches txid %d", admin.ErrOtherHistory, f.lastTxID)
	}
	return err
}

// poll sleeps until the next round, and then refreshes the nodes' state if it may have changed. It returns the start
// time of the round and whether it refreshed the state.
//
// It sleeps longer after a slow round, aiming to spend at most a fifth of the time on requests, because a Java
// JournalNode reads and sends its entire in-progress segment every time.
func (f *follower) poll(ctx context.Context) (start time.Time, changed bool, err error) {
	pause := min(max(f.interval, 4*f.lastRoundTime), maxPauseRounds*f.interval)
	if err := admin.Sleep(ctx, pause); err != nil {
		return start, false, err
	}
	start = time.Now()
	f.lastRoundTime = 0
	f.round++
	recovered := f.retryFailedNodes(ctx)
	changed = recovered || f.busy || f.roundsAtGap > 0 || f.round%fullPollRounds == 0
	if !changed {
		changed = f.pollCounters(ctx)
	}
	if changed {
		f.lastPoll, err = f.cluster.PollAgain(ctx, f.lastPoll)
	}
	return start, changed, err
}

// retryFailedNodes retries failed nodes in the background and collects the results of earlier retries, without
// blocking. It reports whether a node has recovered.
func (f *follower) retryFailedNodes(ctx context.Context) (recovered bool) {
	for i, n := range f.lastPoll.Nodes {
		select {
		case f.lastPoll.Nodes[i] = <-f.retries[n.Address]:
			delete(f.retries, n.Address)
			if f.lastPoll.Nodes[i].Error == "" && !f.lastPoll.Nodes[i].HasOtherNamespace(f.namespace) {
				recovered = true
			}
			continue
		default:
		}
		if n.Error != "" && f.retries[n.Address] == nil && (f.round%retryRounds == 0 || !f.majorityAvailable()) {
			result := make(chan admin.Node, 1)
			f.retries[n.Address] = result
			one := admin.Quorum{Journal: f.lastPoll.Journal, Nodes: []admin.Node{{Peer: n.Peer}}}
			go func() {
				if q, err := f.cluster.PollAgain(ctx, one); err == nil {
					n = q.Nodes[0]
				}
				result <- n
			}()
		}
	}
	f.excludeOtherNamespaces()
	return recovered
}

// pollCounters polls the nodes' counters and reports whether any have changed or could not be read. It marks an
// unresponsive node as failed, so that the round does not wait for that node a second time.
func (f *follower) pollCounters(ctx context.Context) (changed bool) {
	now := make([]admin.Counters, len(f.lastPoll.Nodes))
	errs := make([]error, len(f.lastPoll.Nodes))
	var wg sync.WaitGroup
	for i, n := range f.lastPoll.Nodes {
		if n.Error == "" && n.URL != "" {
			wg.Go(func() { now[i], errs[i] = f.cluster.Counters(ctx, n, f.lastPoll.Journal.ID) })
		}
	}
	wg.Wait()
	for i, n := range f.lastPoll.Nodes {
		if errs[i] != nil {
			f.lastPoll.Nodes[i] = admin.Node{Peer: n.Peer, Address: n.Address, Error: errs[i].Error()}
		}
		changed = changed || errs[i] != nil || now[i] != f.counters[n.Address]
		f.counters[n.Address] = now[i]
	}
	return changed
}

// open opens segment s, and retries while no node can supply it. It gives up after maxGapRounds rounds in which a
// majority responded.
func (f *follower) open(ctx context.Context, s storage.Segment) (*segmentFile, error) {
	for tries := 0; ; {
		got, err := f.quorumReader.open(ctx, s)
		if !errors.Is(err, errUnreadable) || tries == maxGapRounds {
			return got, err
		}
		f.busy = true
		if _, _, err := f.poll(ctx); err != nil {
			return nil, err
		}
		excluded := f.excludeOtherNamespaces()
		if excluded >= f.lastPoll.Majority() {
			return nil, admin.ErrOtherHistory
		}
		if f.majorityAvailable() {
			tries++
		}
	}
}
