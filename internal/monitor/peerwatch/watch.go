// Package peerwatch is the loop in which a node asks the other nodes of its journals: whether one that does not vote may again,
// whether there is a writer and whether it writes without this node, how far they are, whether they are of the same cluster, and whether
// segments can be downloaded from them. So /in-quorum, the page and the metrics are answered from memory. What the answers prove is
// decided in package quorum.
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

	"gojn/servlet"

	"gojn/internal/base/loglimit"
	"gojn/internal/cluster/peers"
	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
	"gojn/jnserver"
	"gojn/jnserver/journal"
)

const (
	// tick is how often the journals are checked in memory, and the least time between two looks at the others.
	tick = peers.VoteInterval
	// quietTime is how long no edit must have come before the others are asked whether they got any.
	quietTime = 5 * time.Second
	// The pauses between two looks: if no node has a segment open; if one has; while edits come, for their promises; and if the
	// journal is only on other nodes, or no others are configured.
	idlePause, openPause, busyPause, longPause = 5 * time.Second, 10 * time.Second, time.Minute, 10 * time.Minute
	// scanPause is how often a Java node may have to read the same open segment: as often as a standby rolls the edits.
	scanPause = 2 * time.Minute
	// validity is how long it counts that there was no writer.
	validity = time.Minute
	// rollTime is more than a NameNode needs between the end of one segment and the start of the next.
	rollTime = 10 * time.Second
	// failoverTime is for how long after a promise a node stays in the quorum without the new writer's segment.
	failoverTime = 10 * time.Second
	// atOnce is how many journals are asked about at the same time.
	atOnce = 8
)

// Config is what a Watch gets from outside. All of it is needed.
type Config struct {
	Node    *jnserver.Node
	Peers   *peers.Peers
	Fetcher func(timeout time.Duration) *servlet.Fetcher
	// Look is peers.Peers.Look. For the vote a journal asks its own journal.Peers.
	Look func(ctx context.Context, jid string, since storage.TxID, earlier []quorum.Node) (quorum.Others, error)
	// Glance is peers.Peers.Glance.
	Glance func(ctx context.Context, jid string, limit time.Duration) (quorum.Others, error)
	// Now and Tick are time.Now and time.Tick.
	Now    func() time.Time
	Tick   func(time.Duration) <-chan time.Time
	Logger *slog.Logger
}

// Watch keeps what the other nodes have answered. Its methods may be called from any goroutine, and wait for no disk, and except for Visit
// for no node.
type Watch struct {
	cfg      Config
	slots    chan struct{}
	fetcher  *servlet.Fetcher
	visits   chan visit
	remedies *loglimit.Logger
	receives sync.Map // ids of the journals between TakesPart and TakesNoPart: a roll is no break
	claiming sync.Map // ids of the journals that ask for their vote
	electing sync.Map // the last election by the id of its journal

	mu        sync.Mutex
	byID      map[string]*watched
	downloads map[peers.Peer]servlet.Download
}

// election is a promise that a journal has made while it was in the quorum.
type election struct {
	epoch storage.Epoch
	at    time.Time
}

// watched is what is kept of one journal.
type watched struct {
	findings
	membership
	asking     bool
	next       time.Time
	nextGlance time.Time     // while edits come
	nextScan   time.Time     // when Java's nodes may read their segments again
	earlier    []quorum.Node // the last answers, whatever has happened here since
	glance     glance
	out        int       // how many of the others the last look or glance has shown to take no edits
	outAt      time.Time // zero if there was none
}

// findings is what the others have answered since the journal came into a state. After a change it is of no use: an edit shows that
// the writer is here, a promise that there is a new one.
type findings struct {
	state   state
	at      time.Time // of the last answers; zero if there are none
	others  quorum.Others
	err     error // why the others are not known
	writer  quorum.Writer
	refusal refusal
}

// New returns a Watch that has not asked yet.
func New(cfg Config) *Watch {
	return &Watch{cfg: cfg, slots: make(chan struct{}, atOnce), visits: make(chan visit), fetcher: cfg.Fetcher(downloadTimeout),
		byID: map[string]*watched{}, remedies: loglimit.New(cfg.Logger, 10*time.Minute, 64, cfg.Now)}
}

// Listen must get the events of the node's journals.
func (w *Watch) Listen(jid string, e journal.Event) {
	switch e := e.(type) {
	case journal.TakesPart:
		w.receives.Store(jid, true)
	case journal.TakesNoPart:
		w.receives.Delete(jid)
	case journal.PromiseRaised: // the journal does not show it yet
		if slices.ContainsFunc(w.InQuorum(), func(j Journal) bool { return j.JournalID == jid && j.InQuorum }) {
			w.electing.Store(jid, election{e.New, w.cfg.Now()})
		}
	}
}

// Run asks until ctx ends. A journal whose disk or peers hang does not stop the loop.
func (w *Watch) Run(ctx context.Context) {
	var asking sync.WaitGroup
	defer asking.Wait()
	asking.Go(func() { w.serveVisits(ctx) })
	chores := []*chore{{do: w.checkMembers}, {do: w.checkDownloads, ended: w.cfg.Now(), pause: downloadCheckDelay}}
	for ticks := w.cfg.Tick(tick); ; {
		w.cfg.Node.ReportStopped(rollTime)
		journals := w.journals()
		for _, l := range journals {
			w.logPromise(l)
			if l.health.VoteError == nil {
				continue
			}
			if _, busy := w.claiming.LoadOrStore(l.id, true); !busy {
				asking.Go(func() { w.claimVote(ctx, l) })
			}
		}
		for _, look := range w.due(journals) {
			asking.Go(func() { look(ctx) })
		}
		for _, c := range chores {
			if !c.busy.Load() && w.cfg.Now().Sub(c.ended) >= c.pause-tick/2 { // at the nearest tick
				c.busy.Store(true)
				asking.Go(func() {
					defer c.busy.Store(false)
					c.pause = c.do(ctx, c.pause)
					c.ended = w.cfg.Now()
				})
			}
		}
		select {
		case <-ticks:
		case <-ctx.Done():
			return
		}
	}
}

// chore is a question that is repeated for the whole node. do gets the last pause and returns the next.
type chore struct {
	do    func(context.Context, time.Duration) time.Duration
	busy  atomic.Bool
	ended time.Time
	pause time.Duration
}

// known returns a copy of what is kept of a journal.
func (w *Watch) known(jid string) watched {
	w.mu.Lock()
	defer w.mu.Unlock()
	return *cmp.Or(w.byID[jid], &watched{})
}

func (w *Watch) change(jid string, do func(*watched)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.byID[jid] = cmp.Or(w.byID[jid], &watched{})
	do(w.byID[jid])
}

// claimVote logs what an operator can do if the journal gets no vote, when that changes and every ten minutes.
func (w *Watch) claimVote(ctx context.Context, l local) {
	defer w.claiming.Delete(l.id)
	if l.journal == nil {
		return
	}
	l.journal.ClaimVote(ctx)
	if remedy := l.journal.VoteRemedy(); remedy != "" && ctx.Err() == nil {
		w.remedies.LogCause(slog.LevelWarn, l.id, remedy, "the journal does not vote in elections and recoveries: see remedy",
			"jid", l.id, "remedy", remedy)
	}
}

// due returns the looks that are to be taken now, and forgets journals that are gone.
func (w *Watch) due(journals []local) (looks []func(context.Context)) {
	now := w.cfg.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	byID := make(map[string]*watched, len(journals))
	for _, l := range journals {
		j := cmp.Or(w.byID[l.id], &watched{})
		if byID[l.id] = j; j.state.formatted != l.health.Formatted {
			j.nextGlance, j.nextScan = now, now
		}
		if j.state != l.state() {
			j.findings, j.next = findings{state: l.state()}, now
			if l.receives {
				j.next = now.Add(quietTime)
			}
		}
		if j.asking {
			continue
		}
		if now.Before(j.next) {
			if l.health.Formatted && !now.Before(j.nextGlance) {
				j.nextGlance = now.Add(busyPause)
				looks = append(looks, func(ctx context.Context) { w.inSlot(ctx, func() { w.glanceAt(ctx, l) }) })
			}
			continue
		}
		earlier := j.earlier
		if !now.Before(j.nextScan) {
			earlier, j.nextScan = nil, now.Add(scanPause)
		}
		j.asking = true
		looks = append(looks, func(ctx context.Context) { w.inSlot(ctx, func() { w.look(ctx, j, l, earlier) }) })
	}
	w.byID = byID
	return looks
}

// inSlot asks when fewer than atOnce questions are under way.
func (w *Watch) inSlot(ctx context.Context, ask func()) {
	select {
	case w.slots <- struct{}{}:
		defer func() { <-w.slots }()
		ask()
	case <-ctx.Done():
	}
}

// look asks the other nodes of a journal.
func (w *Watch) look(ctx context.Context, j *watched, l local, earlier []quorum.Node) {
	before, since := l.now(), storage.TxID(0)
	if n := len(before.Segments); n > 0 {
		since = max(before.Segments[n-1].First-1, 0) // in the last finalized segment, if this one is open
	}
	others, err := w.cfg.Look(ctx, l.id, since, earlier)
	now := w.cfg.Now()
	w.hear(l.id, others)

	w.mu.Lock()
	defer w.mu.Unlock()
	j.asking, j.earlier, j.nextGlance = false, others.Answers, now.Add(busyPause)
	if j.state == l.state() && ctx.Err() == nil {
		if err == nil {
			j.out, j.outAt = quorum.KnownOut(l.with(others)[0], others), now
		}
		j.next = now.Add(j.add(l, others, err, now))
	}
}

// add records a look, and returns the pause before the next one.
func (f *findings) add(l local, others quorum.Others, err error, now time.Time) time.Duration {
	if err != nil {
		f.at, f.others, f.err, f.writer.None = now, others, err, false
		if f.lasts() {
			return longPause
		}
		return idlePause
	}
	var first []quorum.Node
	if !f.at.IsZero() && f.err == nil {
		first = l.with(f.others)
	}
	all, proved := l.with(others), f.writer
	f.at, f.others, f.err, f.writer = now, others, nil, quorum.FindWriter(others.Nodes, first, all)
	if others.Elsewhere && l.receives { // they may be another cluster's: what they have says nothing of the writer that is here
		f.writer = quorum.Writer{None: f.writer.None}
		return openPause
	}
	// That the writer went on stays true when the nodes that proved it fall silent.
	f.writer.Epoch, f.writer.Last = max(f.writer.Epoch, proved.Epoch), max(f.writer.Last, proved.Last)
	f.writer.Promised = max(f.writer.Promised, proved.Promised)

	f.refusal.add(l.health.Promised, others, f.writer.None, now)

	known, _ := f.writer.InQuorum(l.node())
	likely, _ := quorum.FindWriter(others.Nodes, all, all).InQuorum(l.node())
	switch {
	case f.lasts():
		return longPause
	case known == quorum.Yes && likely == quorum.No, !f.writer.None && quorum.NoWriter(others.Nodes, all) == quorum.Yes:
		return tick // a second look will decide it
	case slices.ContainsFunc(all, mayWrite):
		return openPause
	}
	return idlePause
}

// lasts reports whether the answer does not change soon.
func (f *findings) lasts() bool { return errors.Is(f.err, peers.ErrNotConfigured) || f.elsewhere() }

// elsewhere reports whether the journal is only on other nodes, although the configuration of this one names it.
func (f *findings) elsewhere() bool { return f.others.Elsewhere && !f.state.formatted }

func mayWrite(n quorum.Node) bool {
	return n.Writing == quorum.Yes || n.Writing == quorum.Unknown && n.Error == ""
}
