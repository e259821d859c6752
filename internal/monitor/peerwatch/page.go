package peerwatch

import (
	"context"
	"slices"
	"sync"
	"time"

	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
	"gojn/servlet"
)

// A glance is one question to each other node, which it answers from memory. It is taken when somebody looks at the page.
const (
	// glancePause is the least time between two rounds of glances, however many visitors there are, and the most that one takes.
	glancePause = 1500 * time.Millisecond
	// glanceAge is for how long after its question an answer is shown.
	glanceAge = 5 * time.Second
	// visitWait is how long the page waits for the answers: monitoring takes it for a sign of life, whatever the others do.
	visitWait = 250 * time.Millisecond
)

// glance is the answers of the other nodes, and this journal just before they were asked.
type glance struct {
	at       time.Time
	self     standing
	last     storage.TxID
	others   quorum.Others
	progress []servlet.PeerProgress
}

// standing is what makes answers worthless when it changes: the others are then likely to have changed too.
type standing struct {
	formatted bool
	info      storage.StorageInfo
	promised  storage.Epoch
}

func (l local) standing() standing {
	return standing{l.health.Formatted, l.snapshot.Info, l.snapshot.Promised}
}

// Visit has the others asked for the page, and waits a moment for them. chosen is the journal that the visitor wants to see, if any.
func (w *Watch) Visit(chosen string) {
	done := make(chan struct{})
	limit := time.NewTimer(visitWait)
	defer limit.Stop()
	select {
	case w.visits <- visit{chosen, done}:
	case <-limit.C:
		return
	}
	select {
	case <-done:
	case <-limit.C:
	}
}

type visit struct {
	chosen string
	done   chan struct{}
}

// serveVisits takes one round of glances at a time: at the chosen journal, and at those whose answers are oldest.
func (w *Watch) serveVisits(ctx context.Context) {
	var next time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case v := <-w.visits:
			if now := w.cfg.Now(); !now.Before(next) {
				next = now.Add(glancePause)
				w.glanceAtSome(ctx, v.chosen)
			}
			close(v.done)
		}
	}
}

func (w *Watch) glanceAtSome(ctx context.Context, chosen string) {
	journals := slices.DeleteFunc(w.journals(), func(l local) bool { return !l.health.Formatted })
	asked := func(l local) time.Time {
		if l.id == chosen {
			return time.Time{}
		}
		return w.known(l.id).glance.at.Add(1)
	}
	slices.SortStableFunc(journals, func(a, b local) int { return asked(a).Compare(asked(b)) })
	var asking sync.WaitGroup
	for _, l := range journals[:min(len(journals), atOnce)] {
		asking.Go(func() { w.glanceAt(ctx, l) })
	}
	asking.Wait()
}

func (w *Watch) glanceAt(ctx context.Context, l local) {
	l.snapshot = l.now()
	g := glance{at: w.cfg.Now(), self: l.standing(), last: l.snapshot.Highest}
	others, err := w.cfg.Glance(ctx, l.id, glancePause)
	if err != nil || ctx.Err() != nil {
		return
	}
	w.hear(l.id, others)
	after := l.now()
	w.mu.Lock()
	defer w.mu.Unlock()
	j := w.byID[l.id]
	if j == nil || g.at.Before(j.glance.at) {
		return
	}
	g.others, g.progress = others, progress(others, g.at, g.last, after.Highest)
	// Only while one segment stays open here can it be said that the writer leaves another node out.
	if p := l.health.Participation; p.Writing && after.IsWriting && after.Promised == g.self.promised {
		for i, n := range others.Answers {
			g.progress[i].Out = g.leftOut(n, j.glance, p.Since)
		}
	}
	j.glance, j.out, j.outAt = g, quorum.KnownOut(l.with(others)[0], others), g.at
}

// leftOut is why a node gets no edits from the writer whose segment has been open here since then; "" if that is not proved. Each
// node begins and ends a segment, and takes a batch, in its own time: it is out if it stays as it is, or has had time enough.
func (g glance) leftOut(n quorum.Node, earlier glance, since time.Time) string {
	stays := earlier.at.After(since) && g.at.Sub(earlier.at) >= tick && slices.ContainsFunc(earlier.others.Answers, func(e quorum.Node) bool {
		return e.Name == n.Name && e.Error == "" && e.Writing == n.Writing && e.Promised == n.Promised && e.Last == n.Last
	})
	switch {
	case n.Error != "":
	case n.Promised > g.self.promised && stays:
		return "has promised a higher epoch"
	case n.Writing == quorum.No && (stays || !n.Terse && n.Last < g.last && g.at.Sub(since) >= glancePause):
		return "has no segment open"
	case n.Writing == quorum.Yes && !n.Terse && n.Last < earlier.last && stays:
		return "gets no edits"
	}
	return ""
}

// Progress returns how far the other nodes of a journal are, in the order of the configuration, and how many nodes it has. Of old
// answers only the names are left.
func (w *Watch) Progress(jid string) (list []servlet.PeerProgress, nodes int) {
	var self standing
	for _, j := range w.cfg.Node.Journals() {
		if s := j.Snapshot(); j.ID() == jid {
			self = standing{s.Formatted(), s.Info, s.Promised}
		}
	}
	j := w.known(jid)
	if j.glance.self == self && w.cfg.Now().Sub(j.glance.at) <= glanceAge {
		return j.glance.progress, j.glance.others.Nodes // replaced, never changed in place
	}
	names := j.glance.others.Answers
	if names == nil {
		names = j.earlier
	}
	for _, n := range names {
		list = append(list, servlet.PeerProgress{Node: n.Name})
	}
	return list, 0
}

// progress compares the others with this node, which went on from before to after while they were asked.
func progress(others quorum.Others, now time.Time, before, after storage.TxID) (list []servlet.PeerProgress) {
	for _, n := range others.Answers {
		p := servlet.PeerProgress{Node: n.Name, Asked: now, Formatted: n.Error == "", Abstains: n.Standing == quorum.Abstains,
			LastTxID: int64(n.Last), Behind: int64(min(max(n.Last, before), after) - n.Last)}
		if n.Terse {
			p.LastTxID, p.Behind = -1, 0
		}
		if !n.Unformatted {
			p.Error = n.Error
		}
		list = append(list, p)
	}
	return list
}
