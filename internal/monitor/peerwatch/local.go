package peerwatch

import (
	"cmp"

	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
	"gojn/internal/fault"
	"gojn/jnserver"
	"gojn/jnserver/journal"
)

// local is a journal on this node at one moment.
type local struct {
	id       string
	health   jnserver.JournalHealth
	journal  *journal.Journal // nil if it is not open
	snapshot *journal.Snapshot
	receives bool // the writer's segment is open here, or the writer is in a roll
}

// state is what answers of the other nodes are compared with.
type state struct {
	formatted, writing bool
	promised           storage.Epoch
	last               storage.TxID // if writing: else it grows by downloads
}

func (w *Watch) journals() []local {
	open := map[string]*journal.Journal{}
	for _, j := range w.cfg.Node.Journals() {
		open[j.ID()] = j
	}
	var list []local
	for _, h := range w.cfg.Node.Health() {
		l := local{id: h.JournalID, health: h, journal: open[h.JournalID]}
		l.snapshot = l.now() // first, as a segment's event comes before the snapshot that shows it
		if m := w.known(l.id); m.own == l.snapshot.Info {
			l.health.WriterError, l.health.Faults = cmp.Or(h.WriterError, m.foreign), h.Faults.With(fault.OtherCluster, m.foreign)
		}
		_, rolls := w.receives.Load(h.JournalID)
		if n := len(h.Refused); rolls && n > 0 && h.Refused[n-1].Call == "startLogSegment" {
			rolls = w.cfg.Now().Sub(h.Refused[n-1].Last) > rollTime // else the roll has failed here
		}
		l.receives = rolls || h.Participation.Writing
		list = append(list, l)
	}
	return list
}

// now is the journal's newest snapshot.
func (l local) now() *journal.Snapshot {
	if l.journal == nil {
		return &journal.Snapshot{}
	}
	return l.journal.Snapshot()
}

func (l local) state() state {
	s := state{formatted: l.health.Formatted, writing: l.health.Participation.Writing, promised: l.health.Promised}
	if s.writing {
		s.last = l.node().Last
	}
	return s
}

// node is this node as the rules take it.
func (l local) node() quorum.Node {
	h, s := l.health, l.snapshot
	return quorum.Node{Faults: h.Faults, Unformatted: !h.Formatted, Promised: s.Promised, Writer: s.Writer, Writing: quorum.Is(l.receives),
		Last: max(s.Highest, h.Participation.First-1)}
}

// with returns the answers of all nodes. Between two segments this one has none open, as the others say of themselves.
func (l local) with(others quorum.Others) []quorum.Node {
	self := l.node()
	self.Writing = quorum.Is(l.health.Participation.Writing)
	return append([]quorum.Node{self}, others.Answers...)
}
