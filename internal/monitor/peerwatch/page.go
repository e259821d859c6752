package peerwatch

import (
	"context"
	"slices"
	"sync"
	"time"

	"gojn/jnserver/quorum"
	"gojn/servlet"
	"gojn/storage"
)

// These constants govern the quick polls that supply the web UI with the peers' progress.
const (
	// quickPollInterval is the minimum interval between the rounds of quick polls that page views trigger. It is also
	// the timeout of a quick poll.
	quickPollInterval = 1500 * time.Millisecond
	// quickPollTTL is how long the web UI shows the result of a quick poll, measured from the start of the poll.
	quickPollTTL = 5 * time.Second
	// pageViewTimeout is how long a page view waits for the peers. It is short because monitoring systems use the page
	// as a liveness check, which must pass even if a peer hangs.
	pageViewTimeout = 250 * time.Millisecond
)

// A quickPollResult holds the peers' responses to a quick poll, and the local journal's state just before the poll.
type quickPollResult struct {
	at              time.Time
	localGeneration generation
	lastTxID        storage.TxID
	others          quorum.Others
	progress        []servlet.PeerProgress
}

// A generation identifies a journal's namespace and promised epoch. When either changes locally, it has probably
// changed on the peers too, so earlier quick polls are stale.
type generation struct {
	formatted bool
	info      storage.StorageInfo
	promised  storage.Epoch
}

func (l localJournal) generation() generation {
	return generation{l.health.Formatted, l.snapshot.Info, l.snapshot.Promised}
}

// RefreshForPage requests a round of quick polls when a user loads the web UI, and waits up to pageViewTimeout for the
// results. Its argument is the ID of the journal that the user selected, if any.
func (w *Watch) RefreshForPage(chosen string) {
	done := make(chan struct{})
	timeout := time.NewTimer(pageViewTimeout)
	defer timeout.Stop()
	select {
	case w.pageViews <- pageView{chosen, done}:
	case <-timeout.C:
		return
	}
	select {
	case <-done:
	case <-timeout.C:
	}
}

type pageView struct {
	selectedJournal string
	done            chan struct{}
}

// servePageViews handles requests from RefreshForPage one at a time until ctx is canceled. It starts at most one round
// of quick polls per quickPollInterval.
func (w *Watch) servePageViews(ctx context.Context) {
	var next time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case v := <-w.pageViews:
			if now := w.cfg.Now(); !now.Before(next) {
				next = now.Add(quickPollInterval)
				w.pollForPageView(ctx, v.selectedJournal)
			}
			close(v.done)
		}
	}
}

// pollForPageView runs quick polls for up to maxConcurrentPolls formatted journals. The chosen journal has priority,
// followed by the journals with the oldest results.
func (w *Watch) pollForPageView(ctx context.Context, chosen string) {
	journals := slices.DeleteFunc(w.localJournals(), func(l localJournal) bool { return !l.health.Formatted })
	sortKey := func(l localJournal) time.Time {
		if l.id == chosen {
			return time.Time{}
		}
		// Add a nanosecond so that the chosen journal also precedes journals that have never been polled.
		return w.cached(l.id).lastQuickPoll.at.Add(1)
	}
	slices.SortStableFunc(journals, func(a, b localJournal) int { return sortKey(a).Compare(sortKey(b)) })
	var wg sync.WaitGroup
	for _, l := range journals[:min(len(journals), maxConcurrentPolls)] {
		wg.Go(func() { w.quickPoll(ctx, l) })
	}
	wg.Wait()
}

// quickPoll performs a quick poll of a journal's peers and caches the result, unless a newer result is already cached.
func (w *Watch) quickPoll(ctx context.Context, l localJournal) {
	l.snapshot = l.latestSnapshot()
	poll := quickPollResult{at: w.cfg.Now(), localGeneration: l.generation(), lastTxID: l.snapshot.Highest}
	others, err := w.cfg.QuickPoll(ctx, l.id, quickPollInterval)
	if err != nil || ctx.Err() != nil {
		return
	}
	w.recordPeerPromises(l.id, others)
	after := l.latestSnapshot()
	w.mu.Lock()
	defer w.mu.Unlock()
	j := w.byID[l.id]
	if j == nil || poll.at.Before(j.lastQuickPoll.at) {
		return
	}
	poll.others = others
	poll.progress = peerProgress(others, poll.at, poll.lastTxID, after.Highest)
	// The poll can prove that the NameNode is not writing to a peer only if that NameNode was writing to this node both
	// before and after the poll.
	if l.health.Writing && after.IsWriting && after.Promised == poll.localGeneration.promised {
		for i, n := range others.Answers {
			poll.progress[i].Out = poll.leftOutReason(n, j.lastQuickPoll, l.health.WritingSince)
		}
	}
	j.lastQuickPoll = poll
	j.unavailablePeers = quorum.CountOutOfQuorum(l.withPeers(others)[0], others)
	j.countedAt = poll.at
}

// leftOutReason returns the reason why peer n is not receiving edits, or "" if polls r and earlier do not prove that
// the active NameNode has stopped writing to it. The since argument is when that NameNode opened its current segment on
// this node.
//
// Nodes process rolls and edits at slightly different times, so a momentary difference proves nothing. Either the
// peer's response must be the same in both polls, or the peer must be behind and have no segment open despite having
// had time to open one.
func (r quickPollResult) leftOutReason(n quorum.Node, earlier quickPollResult, since time.Time) string {
	if n.Error != "" {
		return ""
	}
	sameResponse := func(e quorum.Node) bool {
		return e.Name == n.Name && e.Error == "" && e.Writing == n.Writing && e.Promised == n.Promised && e.Last == n.Last
	}
	canCompare := earlier.at.After(since) && r.at.Sub(earlier.at) >= tickInterval
	unchanged := canCompare && slices.ContainsFunc(earlier.others.Answers, sameResponse)
	behind := !n.LacksProgress && n.Last < r.lastTxID
	hadTimeToOpen := r.at.Sub(since) >= quickPollInterval
	switch {
	case n.Promised > r.localGeneration.promised && unchanged:
		return "has promised a higher epoch than this node"
	case n.Writing == quorum.No && (unchanged || (behind && hadTimeToOpen)):
		return "has no segment open"
	case n.Writing == quorum.Yes && !n.LacksProgress && n.Last < earlier.lastTxID && unchanged:
		return "receives no edits"
	}
	return ""
}

// Progress returns the progress of the journal's peers in configuration order, and the total number of nodes. If the
// last quick poll is stale, Progress returns only the peers' names and a count of 0.
func (w *Watch) Progress(jid string) (list []servlet.PeerProgress, nodes int) {
	var self generation
	for _, j := range w.cfg.Node.Journals() {
		if s := j.Snapshot(); j.ID() == jid {
			self = generation{s.Formatted(), s.Info, s.Promised}
		}
	}
	j := w.cached(jid)
	if j.lastQuickPoll.localGeneration == self && w.cfg.Now().Sub(j.lastQuickPoll.at) <= quickPollTTL {
		return j.lastQuickPoll.progress, j.lastQuickPoll.others.Nodes // The slice is never modified, so it is safe to share.
	}
	names := j.lastQuickPoll.others.Answers
	if names == nil {
		names = j.lastResponses
	}
	for _, n := range names {
		list = append(list, servlet.PeerProgress{Node: n.Name})
	}
	return list, 0
}

// peerProgress computes how far each peer is behind this node. The before and after arguments are this node's last txid
// at the start and the end of the poll. A peer within that range is neither behind nor ahead.
func peerProgress(others quorum.Others, now time.Time, before, after storage.TxID) (list []servlet.PeerProgress) {
	for _, n := range others.Answers {
		p := servlet.PeerProgress{
			Node:      n.Name,
			Asked:     now,
			Formatted: n.Error == "",
			Abstains:  n.VotingState == quorum.Abstains,
			LastTxID:  int64(n.Last),
			Behind:    int64(min(max(n.Last, before), after) - n.Last),
		}
		if n.LacksProgress {
			p.LastTxID = -1
			p.Behind = 0
		}
		if !n.Unformatted {
			p.Error = n.Error
		}
		list = append(list, p)
	}
	return list
}
