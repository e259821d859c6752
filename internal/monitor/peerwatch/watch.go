// Package peerwatch polls a node's peers, the other JournalNodes of its journals, and caches the results so that
// /in-quorum, the web UI and the metrics can be served from memory. It finds out:
//
//   - whether a journal that has no record of its promises, as after a disk replacement, may vote in failovers again
//   - whether a NameNode is writing, and if so, whether it is writing to this node
//   - how far each peer has written
//   - whether the peers belong to the same cluster as this node
//   - whether segments can be downloaded from the peers
//
// There are two kinds of poll. A quick poll is one RPC per peer, which the peer serves from memory. A full poll also
// lists the segments of peers that omit their progress from that RPC's response, such as Java JournalNodes. Package
// quorum contains the rules that interpret the responses.
package peerwatch

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"gojn/internal/base/logging"
	"gojn/jnserver"
	"gojn/jnserver/health"
	"gojn/jnserver/journal"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/servlet"
	"gojn/storage"
	"gojn/storage/vfs"
)

const (
	// tickInterval is how often Run checks the journals' in-memory state. It is also the shortest interval between two full
	// polls.
	tickInterval = peers.VoteInterval
	// pollDelayAfterEdit is how long a journal must go without edits before the peers are polled to see whether they
	// received any.
	pollDelayAfterEdit = 5 * time.Second
	// idlePollInterval is the time between full polls while no node is known to have a segment open.
	idlePollInterval = 5 * time.Second
	// openSegmentPollInterval is the time between full polls while some node may have a segment open.
	openSegmentPollInterval = 10 * time.Second
	// busyPollInterval is the time between the quick polls that replace full polls while edits are arriving.
	busyPollInterval = time.Minute
	// slowPollInterval is the time between full polls if the journal is hosted only on other nodes or has no configured
	// peers.
	slowPollInterval = 10 * time.Minute
	// rescanInterval is how often polling may make a Java JournalNode reread the same open segment. It matches the
	// default interval at which a standby NameNode rolls the edit log.
	rescanInterval = 2 * time.Minute
	// findingsTTL is how long InQuorum relies on a poll's finding that no NameNode is writing.
	findingsTTL = time.Minute
	// rollGracePeriod is the time allowed for a NameNode to start the next segment after finalizing one.
	rollGracePeriod = 10 * time.Second
	// failoverGracePeriod is how long a node stays in the quorum after promising a new epoch, while it waits for the
	// new active NameNode to start a segment.
	failoverGracePeriod = 10 * time.Second
	// maxConcurrentPolls limits the number of concurrent scheduled polls, and the number of journals polled for one
	// view of the web UI.
	maxConcurrentPolls = 8
)

// Config holds the dependencies of a Watch. All fields are required.
type Config struct {
	Node    *jnserver.Node
	FS      vfs.FS // the file system of the journals
	Peers   *peers.Peers
	Fetcher func(timeout time.Duration) *servlet.Fetcher
	// FullPoll performs a full poll of a journal's peers; see [peers.Peers.Poll] for the arguments. A journal that is
	// trying to regain its right to vote queries the peers through journal.Peers instead.
	FullPoll func(ctx context.Context, jid string, since storage.TxID, earlier []quorum.Node) (quorum.Others, error)
	// QuickPoll performs a quick poll of a journal's peers, with limit as the timeout.
	QuickPoll func(ctx context.Context, jid string, limit time.Duration) (quorum.Others, error)
	// Now and Tick are time.Now and time.Tick, unless a test replaces them.
	Now    func() time.Time
	Tick   func(time.Duration) <-chan time.Time
	Logger *slog.Logger
}

// A Watch polls the peers and caches their responses. Its methods are safe for concurrent use. The methods that return
// cached results never wait for a disk or a peer.
type Watch struct {
	cfg            Config
	pollSlots      chan struct{} // semaphore that limits concurrent scheduled polls
	fetcher        *servlet.Fetcher
	pageViews      chan pageView
	remedyLog      *logging.Limited
	receivingEdits sync.Map // set of IDs of the journals that are receiving edits, even if in the middle of a roll
	claimingVote   sync.Map // set of IDs of the journals for which claimVote is running
	elections      sync.Map // maps a journal ID to the journal's latest election

	mu        sync.Mutex
	byID      map[string]*cacheEntry
	downloads map[peers.Peer]health.Download
}

// An election records that a journal promised a new epoch during a failover, at a time when this node was in the
// journal's quorum.
type election struct {
	epoch storage.Epoch
	at    time.Time
}

// cacheEntry holds the polling schedule and the cached results for one journal.
type cacheEntry struct {
	findings
	membership
	polling          bool          // whether a full poll is in progress
	nextFullPoll     time.Time     // when the next full poll is due
	nextQuickPoll    time.Time     // when the next quick poll is due, unless a full poll comes first
	nextRescan       time.Time     // when a poll may next make Java JournalNodes reread their open segments
	lastResponses    []quorum.Node // responses to the last full poll, retained even if the local state changes
	lastQuickPoll    quickPollResult
	unavailablePeers int       // number of peers that were unreachable or not accepting edits at the last poll
	countedAt        time.Time // when the peers were last counted; zero if never
	retiredAt        time.Time // see storage.RetiredSince
}

// findings holds the results of the full polls since the local journal last changed state. A state change invalidates
// the results: a new edit shows that the active NameNode is writing to this node, and a new promise shows that another
// NameNode is taking over.
type findings struct {
	state    localState
	polledAt time.Time // time of the last full poll; zero if there was none
	others   quorum.Others
	err      error // error from the last full poll
	writer   quorum.Writer
	conflict epochConflict
}

// New returns a new Watch. Call Run to start polling.
func New(cfg Config) *Watch {
	return &Watch{
		cfg:       cfg,
		pollSlots: make(chan struct{}, maxConcurrentPolls),
		pageViews: make(chan pageView),
		fetcher:   cfg.Fetcher(downloadTimeout),
		byID:      map[string]*cacheEntry{},
		remedyLog: logging.NewLimited(cfg.Logger, 10*time.Minute, 64, cfg.Now),
	}
}

// Listen is a journal.Listener. It must be called with every event from the node's journals.
func (w *Watch) Listen(jid string, e journal.Event) {
	switch e := e.(type) {
	case journal.TakesPart:
		w.receivingEdits.Store(jid, true)
	case journal.TakesNoPart:
		w.receivingEdits.Delete(jid)
	case journal.PromiseRaised:
		// The journal has not published the new promise yet, so InQuorum still reports the previous state.
		if slices.ContainsFunc(w.InQuorum(), func(j Journal) bool { return j.JournalID == jid && j.InQuorum }) {
			w.elections.Store(jid, election{e.New, w.cfg.Now()})
		}
	}
}

// Run polls the peers until ctx is canceled. All I/O for a journal runs in separate goroutines, so a hung disk or peer
// does not block the loop.
func (w *Watch) Run(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { w.servePageViews(ctx) })
	checks := []*periodicCheck{
		{run: w.checkMembership},
		{run: w.checkRetired},
		{run: w.checkDownloads, lastFinished: w.cfg.Now(), interval: downloadCheckDelay},
	}
	for ticks := w.cfg.Tick(tickInterval); ; {
		w.cfg.Node.ReportStopped(rollGracePeriod)
		journals := w.localJournals()
		for _, l := range journals {
			w.logEpochConflict(l)
			if l.health.VoteError == "" {
				continue
			}
			if _, busy := w.claimingVote.LoadOrStore(l.id, true); !busy {
				wg.Go(func() { w.claimVote(ctx, l) })
			}
		}
		for _, poll := range w.duePolls(journals) {
			wg.Go(func() { poll(ctx) })
		}
		for _, c := range checks {
			if c.running.Load() {
				continue
			}
			if w.cfg.Now().Sub(c.lastFinished) < c.interval-tickInterval/2 { // Round to the nearest tick.
				continue
			}
			c.running.Store(true)
			wg.Go(func() {
				defer c.running.Store(false)
				c.interval = c.run(ctx, c.interval)
				c.lastFinished = w.cfg.Now()
			})
		}
		select {
		case <-ticks:
		case <-ctx.Done():
			return
		}
	}
}

// A periodicCheck is a recurring check that covers all of the node's journals.
type periodicCheck struct {
	// run performs the check. It takes the previous interval and returns the interval until the next run.
	run          func(context.Context, time.Duration) time.Duration
	running      atomic.Bool
	lastFinished time.Time
	interval     time.Duration
}

// cached returns a copy of the cache entry for journal jid, or the zero value if there is none.
func (w *Watch) cached(jid string) cacheEntry {
	w.mu.Lock()
	defer w.mu.Unlock()
	return *cmp.Or(w.byID[jid], &cacheEntry{})
}

// updateEntry applies a function to the cache entry for journal jid while holding w.mu. It creates the entry if
// necessary.
func (w *Watch) updateEntry(jid string, do func(*cacheEntry)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.byID[jid] = cmp.Or(w.byID[jid], &cacheEntry{})
	do(w.byID[jid])
}

// claimVote tries to restore the journal's right to vote in failovers. If that fails, it logs advice for the operator,
// repeating unchanged advice every ten minutes.
func (w *Watch) claimVote(ctx context.Context, l localJournal) {
	defer w.claimingVote.Delete(l.id)
	if l.journal == nil {
		return
	}
	l.journal.ClaimVote(ctx)
	if remedy := l.journal.VoteRemedy(); remedy != "" && ctx.Err() == nil {
		w.remedyLog.LogCause(slog.LevelWarn, l.id, remedy, "the journal does not vote in elections and recoveries: see remedy",
			"jid", l.id, "remedy", remedy)
	}
}

// duePolls returns a function for each poll that is now due. It also discards stale findings, and the cache entries of
// journals that no longer exist.
func (w *Watch) duePolls(journals []localJournal) (polls []func(context.Context)) {
	now := w.cfg.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	byID := make(map[string]*cacheEntry, len(journals))
	for _, l := range journals {
		j := cmp.Or(w.byID[l.id], &cacheEntry{})
		byID[l.id] = j
		if j.state.formatted != l.health.Formatted {
			j.nextQuickPoll, j.nextRescan = now, now
		}
		if j.state != l.state() {
			j.findings = findings{state: l.state()}
			j.nextFullPoll = now
			if l.receivingEdits {
				j.nextFullPoll = now.Add(pollDelayAfterEdit)
			}
		}
		if j.polling {
			continue
		}
		if now.Before(j.nextFullPoll) {
			if l.health.Formatted && !now.Before(j.nextQuickPoll) {
				j.nextQuickPoll = now.Add(busyPollInterval)
				polls = append(polls, func(ctx context.Context) { w.withPollSlot(ctx, func() { w.quickPoll(ctx, l) }) })
			}
			continue
		}
		earlier := j.lastResponses
		if !now.Before(j.nextRescan) {
			earlier = nil
			j.nextRescan = now.Add(rescanInterval)
		}
		j.polling = true
		polls = append(polls, func(ctx context.Context) { w.withPollSlot(ctx, func() { w.fullPoll(ctx, j, l, earlier) }) })
	}
	w.byID = byID
	return polls
}

// withPollSlot waits until fewer than maxConcurrentPolls scheduled polls are running and then runs the given poll. It
// gives up if ctx is canceled.
func (w *Watch) withPollSlot(ctx context.Context, poll func()) {
	select {
	case w.pollSlots <- struct{}{}:
		defer func() { <-w.pollSlots }()
		poll()
	case <-ctx.Done():
	}
}

// fullPoll performs a full poll of a journal's peers. Unless the journal's state has changed in the meantime, it
// updates the findings in j and schedules the next poll.
func (w *Watch) fullPoll(ctx context.Context, j *cacheEntry, l localJournal, earlier []quorum.Node) {
	before := l.latestSnapshot()
	since := storage.TxID(0)
	if n := len(before.Segments); n > 0 {
		// List the peers' segments from just before the newest local one, which may be in progress, so that the last
		// finalized segment is included.
		since = max(before.Segments[n-1].First-1, 0)
	}
	others, err := w.cfg.FullPoll(ctx, l.id, since, earlier)
	now := w.cfg.Now()
	w.recordPeerPromises(l.id, others)

	w.mu.Lock()
	defer w.mu.Unlock()
	j.polling = false
	j.lastResponses = others.Answers
	j.nextQuickPoll = now.Add(busyPollInterval)
	if j.state == l.state() && ctx.Err() == nil {
		if err == nil {
			j.unavailablePeers = quorum.CountOutOfQuorum(l.withPeers(others)[0], others)
			j.countedAt = now
		}
		j.nextFullPoll = now.Add(j.recordPoll(l, others, err, now))
	}
}

// recordPoll records the result of a full poll and returns the interval until the next one.
func (f *findings) recordPoll(l localJournal, others quorum.Others, err error, now time.Time) time.Duration {
	if err != nil {
		f.polledAt = now
		f.others = others
		f.err = err
		f.writer.None = false
		if f.isLongLived() {
			return slowPollInterval
		}
		return idlePollInterval
	}
	var first []quorum.Node
	if !f.polledAt.IsZero() && f.err == nil {
		first = l.withPeers(f.others)
	}
	all := l.withPeers(others)
	proved := f.writer
	f.polledAt = now
	f.others = others
	f.err = nil
	f.writer = quorum.FindWriter(others.Nodes, first, all)
	if others.SelfNotListed && l.receivingEdits {
		// This node is receiving edits but is not among the configured nodes. Those nodes may belong to another
		// cluster, so their progress says nothing about the NameNode that is writing here.
		f.writer = quorum.Writer{None: f.writer.None}
		return openSegmentPollInterval
	}
	// Evidence of the writer's progress remains valid even if the peers that supplied it stop responding.
	f.writer.Epoch = max(f.writer.Epoch, proved.Epoch)
	f.writer.Last = max(f.writer.Last, proved.Last)
	f.writer.Promised = max(f.writer.Promised, proved.Promised)

	f.conflict.update(l.health.Promised, others, f.writer.None, now)

	known, _ := f.writer.InQuorum(l.quorumNode())
	likely, _ := quorum.FindWriter(others.Nodes, all, all).InQuorum(l.quorumNode())
	mayHaveLeftQuorum := known == quorum.Yes && likely == quorum.No
	writerMayHaveStopped := !f.writer.None && quorum.NoWriter(others.Nodes, all) == quorum.Yes
	switch {
	case f.isLongLived():
		return slowPollInterval
	case mayHaveLeftQuorum || writerMayHaveStopped:
		return tickInterval // A second poll is needed to confirm the change.
	case slices.ContainsFunc(all, mayHaveOpenSegment):
		return openSegmentPollInterval
	}
	return idlePollInterval
}

// isLongLived reports whether the findings follow from the configuration, and so are unlikely to change soon.
func (f *findings) isLongLived() bool {
	return errors.Is(f.err, peers.ErrNotConfigured) || f.hostedElsewhere()
}

// hostedElsewhere reports whether the journal is hosted only on other nodes, even though this node's configuration
// names it.
func (f *findings) hostedElsewhere() bool { return f.others.SelfNotListed && !f.state.formatted }

func mayHaveOpenSegment(n quorum.Node) bool {
	return n.Writing == quorum.Yes || (n.Writing == quorum.Unknown && n.Error == "")
}
