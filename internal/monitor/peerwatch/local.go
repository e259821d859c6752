package peerwatch

import (
	"cmp"

	"gojn/internal/cluster/quorum"
	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/storage"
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
		_, rolls := w.receives.Load(h.JournalID)
		if n := len(h.Refused); rolls && n > 0 && h.Refused[n-1].Call == "startLogSegment" {
			rolls = w.cfg.Now().Sub(h.Refused[n-1].Last) > rollTime // else the roll has failed here
		}
		l := local{id: h.JournalID, health: h, journal: open[h.JournalID], receives: rolls || h.Participation.Writing}
		l.snapshot = l.now()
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
	n := quorum.Node{Promised: s.Promised, Writer: s.Writer, Writing: quorum.Is(l.receives), Last: max(s.Highest, h.Participation.First-1)}
	if err := cmp.Or(h.DiskError, h.OpenError, h.WriterError, h.VoteError); err != nil {
		n.Unfit = err.Error()
	} else if h.Space.Full() {
		n.Unfit = h.Space.Problem.Error()
	}
	return n
}

// with returns the answers of all nodes. Between two segments this one has none open, as the others say of themselves.
func (l local) with(others quorum.Others) []quorum.Node {
	self := l.node()
	self.Writing = quorum.Is(l.health.Participation.Writing)
	return append([]quorum.Node{self}, others.Answers...)
}
