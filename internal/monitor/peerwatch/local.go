package peerwatch

import (
	"cmp"

	"gojn/internal/fault"
	"gojn/jnserver"
	"gojn/jnserver/health"
	"gojn/jnserver/journal"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// A localJournal is a point-in-time view of one journal on this node.
type localJournal struct {
	id             string
	health         health.Journal
	journal        *jnserver.Journal // nil if the journal is not open
	snapshot       *journal.Snapshot
	receivingEdits bool // whether the active NameNode has a segment open here or is in the middle of a roll
}

// localState is the part of a local journal's state that the findings of a full poll depend on.
type localState struct {
	formatted, writing bool
	promised           storage.Epoch
	lastTxID           storage.TxID // set only while writing, so that downloading a segment is not a state change
}

func (w *Watch) localJournals() []localJournal { return w.localJournalsOf(jnserver.AllJournals) }

func (w *Watch) localJournalsOf(only jnserver.Selection) []localJournal {
	open := map[string]*jnserver.Journal{}
	for _, j := range w.cfg.Node.JournalsOf(only) {
		open[j.ID()] = j
	}
	var list []localJournal
	for _, h := range w.cfg.Node.HealthOf(only) {
		l := localJournal{id: h.JournalID, health: h, journal: open[h.JournalID]}
		// Take the snapshot before reading w.receivingEdits. A journal emits the event that updates w.receivingEdits
		// before it publishes a snapshot with the new segment, so the value read below is at least as recent as the
		// snapshot.
		l.snapshot = l.latestSnapshot()
		if m := w.cached(l.id); m.comparedInfo == l.snapshot.Info {
			mismatch := l.health.AddFault(fault.OtherCluster, m.namespaceErr)
			l.health.WriterError = cmp.Or(h.WriterError, mismatch)
		}
		_, participating := w.receivingEdits.Load(h.JournalID)
		if participating && len(h.Refused) > 0 && h.Refused[0].Call == "startLogSegment" {
			// A recently rejected startLogSegment call means that the roll failed on this node.
			participating = w.cfg.Now().Sub(h.Refused[0].Last) > rollGracePeriod
		}
		l.receivingEdits = participating || h.Writing
		list = append(list, l)
	}
	return list
}

// latestSnapshot returns the journal's latest snapshot, or an empty snapshot if the journal is not open.
func (l localJournal) latestSnapshot() *journal.Snapshot {
	if l.journal == nil {
		return &journal.Snapshot{}
	}
	return l.journal.Snapshot()
}

func (l localJournal) state() localState {
	s := localState{formatted: l.health.Formatted, writing: l.health.Writing, promised: l.health.Promised}
	if s.writing {
		s.lastTxID = l.quorumNode().Last
	}
	return s
}

// quorumNode describes the local journal in the form that package quorum expects.
func (l localJournal) quorumNode() quorum.Node {
	h := l.health
	s := l.snapshot
	return quorum.Node{
		Faults:      h.Faults,
		Unformatted: !h.Formatted,
		Promised:    s.Promised,
		Writer:      s.Writer,
		Writing:     quorum.VerdictOf(l.receivingEdits),
		Last:        max(s.Highest, h.OpenSegment()-1),
	}
}

// withPeers returns this node's state followed by the peers' responses. During a roll, this node is described as having
// no open segment, which matches how the peers describe themselves.
func (l localJournal) withPeers(others quorum.Others) []quorum.Node {
	self := l.quorumNode()
	self.Writing = quorum.VerdictOf(l.health.Writing)
	return append([]quorum.Node{self}, others.Answers...)
}
