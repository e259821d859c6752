package edits

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"gojn/internal/admin"
	"gojn/internal/cluster/peers"
	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
)

// These count rounds.
const (
	// fullRounds is how often all is asked although no node's counters have moved. Those of Java's are up to ten seconds old.
	fullRounds = 30
	// silentRounds is how often a node that has failed is tried again while a majority answers.
	silentRounds = 5
	// gapRounds is how long a majority must lack a segment before it counts as lost. Nodes answer at different times, restart,
	// and fetch what they lack.
	gapRounds = 60
	// longestPause bounds how far a slow round delays the next.
	longestPause = 10
)

// A follower waits for the next transactions of a running log. While nothing happens, each node gets one request a round, which
// it answers from memory.
type follower struct {
	*running
	interval time.Duration
	took     time.Duration // the last round
	round    int
	busy     bool // the last round got something, or failed
	stuck    int  // rounds before a gap
	counters map[string]admin.Counters
	trying   map[string]chan admin.Node // the nodes that have failed and are being asked; no round waits for them
	said     string                     // why it waits
}

// Follow returns the log of OnQuorum that does not end: Dump asks the nodes for more after each interval. With fromNow it begins
// after the last transaction that OnQuorum would have, which is returned too.
func Follow(ctx context.Context, c *admin.Cluster, j peers.Journal, fromNow bool, interval time.Duration) (Log, storage.TxID, error) {
	r, l, err := openRunning(ctx, c, j, All.Last)
	if err != nil {
		return l, 0, err
	}
	f := &follower{running: r, interval: interval, busy: true, counters: map[string]admin.Counters{}, trying: map[string]chan admin.Node{}}
	l.follower, l.open, l.problems = f, f.open, nil // it waits for what is missing at the end
	if fromNow {
		l.segments = nil
	}
	return l, r.done, nil
}

// await gives the cursor its next segments.
func (f *follower) await(c *cursor) error {
	c.covered, c.done = max(c.covered, f.done), f.done >= c.within.Last
	for !c.done {
		start, moved, err := f.look(c.ctx)
		if err != nil {
			return err
		}
		if !moved {
			continue
		}
		segments, err := f.take(c.ctx)
		f.took, f.busy = time.Since(start), err != nil || len(segments) > 0
		if errors.Is(err, admin.ErrOtherHistory) || c.ctx.Err() != nil {
			return errors.Join(err, c.ctx.Err())
		}
		why := ""
		if !f.majorityLists() {
			why = "a majority of the nodes is not reachable: " + f.silent()
		} else if err != nil {
			why = err.Error()
		}
		if why != f.said && why != "" {
			c.add(Problem{File: c.Place, Harmless: true, Reason: fmt.Sprintf("waiting for txid %d: %s", f.done+1, why)})
		}
		if f.said = why; len(segments) > 0 {
			c.segments, c.index = segments, 0
			break
		}
	}
	return nil
}

func (f *follower) take(ctx context.Context) ([]storage.Segment, error) {
	if err := f.checkHistory(ctx); err != nil {
		return nil, err
	}
	overGaps := f.stuck >= gapRounds
	segments := f.takeFinalized(overGaps)
	open, err := f.takeOpen(ctx, overGaps)
	switch segments = append(segments, open...); {
	case len(segments) > 0 || !f.majorityLists():
		f.stuck = 0
	case max(f.openAt()-1, f.q.Committed()) > f.done:
		f.stuck++
	}
	return segments, err
}

// checkHistory fails if the nodes were formatted or have gone back, as for a restore.
func (f *follower) checkHistory(ctx context.Context) error {
	if f.dropForeign() >= f.q.Majority() {
		return fmt.Errorf("%w: %s", admin.ErrOtherHistory, f.silent())
	}
	if o := f.reading; o != nil && o.Last > f.finalized {
		for _, s := range f.q.Segments() {
			if s.First <= o.Last && s.Last >= o.First && (s.First != o.First || s.Last < o.Last) && s.Last <= f.q.Committed() {
				return fmt.Errorf("%w: txids %d-%d were in one segment, and now there is %s", admin.ErrOtherHistory, o.First, o.Last, s)
			}
		}
	}
	for _, s := range f.q.Segments() {
		if s.First <= f.finalized && f.finalized < s.Last && s.Last <= f.q.Committed() {
			return fmt.Errorf("%w: a segment ended with txid %d, and now there is %s", admin.ErrOtherHistory, f.finalized, s)
		}
	}
	// A segment in progress that begins among the finalized ones is stale or of another history, however far it reaches.
	hasAll := func(n admin.Node) bool {
		return n.Last >= f.done && (n.Segment == 0 || n.Segment > f.finalized || n.Last == f.finalized)
	}
	wentBack := func(q admin.Quorum) bool {
		return q.Count(func(n admin.Node) bool { return lists(n) && n.Standing() == quorum.Informed && !n.HidesEnd() }) >= q.Majority() &&
			q.Count(hasAll) == 0
	}
	if !wentBack(f.q) {
		return nil
	}
	q, err := f.cluster.LookAgain(ctx, f.q) // the answers may be older than what was read
	if err == nil && wentBack(q) {
		err = fmt.Errorf("%w: they no longer lead to txid %d", admin.ErrOtherHistory, f.done)
	}
	return err
}

// look pauses, and asks the nodes again if that may show something. A round takes at most a fifth of the time: Java's node reads and
// sends its whole segment in progress for each.
func (f *follower) look(ctx context.Context) (start time.Time, moved bool, err error) {
	if err := admin.Sleep(ctx, min(max(f.interval, 4*f.took), longestPause*f.interval)); err != nil {
		return start, false, err
	}
	start, f.took, f.round = time.Now(), 0, f.round+1
	back := f.trySilent(ctx)
	if moved = back || f.busy || f.stuck > 0 || f.round%fullRounds == 0 || f.countersMoved(ctx); moved {
		f.q, err = f.cluster.LookAgain(ctx, f.q)
	}
	return start, moved, err
}

// trySilent asks the nodes that have failed in the background, and reports whether one is back.
func (f *follower) trySilent(ctx context.Context) (back bool) {
	for i, n := range f.q.Nodes {
		select {
		case f.q.Nodes[i] = <-f.trying[n.Address]:
			delete(f.trying, n.Address)
			back = back || f.q.Nodes[i].Error == "" && !f.q.Nodes[i].Foreign(f.namespace)
			continue
		default:
		}
		if n.Error != "" && f.trying[n.Address] == nil && (f.round%silentRounds == 0 || !f.majorityLists()) {
			answer := make(chan admin.Node, 1)
			f.trying[n.Address] = answer
			one := admin.Quorum{Journal: f.q.Journal, Nodes: []admin.Node{{Peer: n.Peer}}}
			go func() {
				if q, err := f.cluster.LookAgain(ctx, one); err == nil {
					n = q.Nodes[0]
				}
				answer <- n
			}()
		}
	}
	f.dropForeign()
	return back
}

// countersMoved marks a node that does not answer as failed, so that it is not waited for twice.
func (f *follower) countersMoved(ctx context.Context) (moved bool) {
	now, errs := make([]admin.Counters, len(f.q.Nodes)), make([]error, len(f.q.Nodes))
	var asking sync.WaitGroup
	for i, n := range f.q.Nodes {
		if n.Error == "" && n.URL != "" {
			asking.Go(func() { now[i], errs[i] = f.cluster.Counters(ctx, n, f.q.Journal.ID) })
		}
	}
	asking.Wait()
	for i, n := range f.q.Nodes {
		if errs[i] != nil {
			f.q.Nodes[i] = admin.Node{Peer: n.Peer, Address: n.Address, Error: errs[i].Error()}
		}
		moved = moved || errs[i] != nil || now[i] != f.counters[n.Address]
		f.counters[n.Address] = now[i]
	}
	return moved
}

// open waits for a node that has the segment.
func (f *follower) open(ctx context.Context, s storage.Segment) (*file, error) {
	for tries := 0; ; {
		got, err := f.running.open(ctx, s)
		if !errors.Is(err, errUnreadable) || tries == gapRounds {
			return got, err
		}
		f.busy = true
		if _, _, err := f.look(ctx); err != nil {
			return nil, err
		}
		if f.dropForeign() >= f.q.Majority() {
			return nil, admin.ErrOtherHistory
		}
		if f.majorityLists() {
			tries++
		}
	}
}
