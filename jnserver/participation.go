package jnserver

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"gojn/internal/core/storage"
	"gojn/jnserver/journal"
)

// Participation is whether this node takes part in what a journal's writer writes.
type Participation struct {
	// Writing: the writer's segment is open in this process, and the writer sends its edits here.
	Writing bool
	// First is the first transaction of that segment, Since when it was started here.
	First storage.TxID
	Since time.Time
	// Reason is why not, unless Writing.
	Reason string
}

// writers keeps what a node has seen of the writers of its journals: by the journals' events, and by the calls that it refused.
type writers struct {
	clock journal.Clock

	mu         sync.Mutex // held for a few comparisons only
	byID       map[string]*writerState
	turnedAway TurnedAway
}

// writerState is kept for journals that are on this node's disk or that its configuration names. Clients choose all other ids.
type writerState struct {
	Participation
	finalized time.Time // when the writer finalized its last segment; zero after it has started another one
	reported  bool      // the last event about it was TakesPart

	problem, foreign *writerProblem // see JournalHealth.WriterError; nil if there is none
	inspection       inspection
	removed          removed
	vanished         []storage.Segment // not in removed yet: the event has no snapshot

	calledFor bool       // by a NameNode; kept for unnamed journals only
	address   string     // see JournalHealth.Writer
	writer    client     // that has started a segment, purged or sent a heartbeat last
	lastCall  WriterCall // other than a batch of edits
	lastPurge time.Time
	readers   readers

	refused      []Refusal // the latest causes
	refusedCalls int64     // all since the start
}

// of returns the state of a journal's writer; mu is held.
func (w *writers) of(jid string) *writerState {
	s := w.byID[jid]
	if s == nil {
		s = newWriterState()
		w.byID[jid] = s
	}
	return s
}

func newWriterState() *writerState {
	const reason = "no NameNode has started a segment here since the node started; the next roll does"
	return &writerState{Participation: Participation{Reason: reason}}
}

func (w *writers) forget(jid string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.byID, jid)
}

// addTo adds to the health of a journal what is known of its writer and its directory. j is nil if it is not open.
func (w *writers) addTo(h *JournalHealth, j *journal.Journal) {
	w.mu.Lock()
	defer w.mu.Unlock()
	snapshot, op := &journal.Snapshot{}, ""
	if j != nil {
		op, _ = j.Running()
		snapshot = j.Snapshot()
	}
	s := w.byID[h.JournalID]
	if s == nil {
		s = newWriterState()
	}
	h.Unused = h.Unused && !s.calledFor
	h.Participation, h.Refused, h.RefusedCalls, h.Writer = s.Participation, slices.Clone(s.refused), s.refusedCalls, s.address
	h.LastCall, h.LastPurge, h.AskedForPurged = s.lastCall, s.lastPurge, s.readers.askedForPurged(snapshot, w.clock.Now())
	if snapshot.LastWrite.After(h.LastCall.At) {
		h.LastCall = WriterCall{Client: s.writer.host, At: snapshot.LastWrite}
	}
	for _, p := range []*writerProblem{s.problem, s.foreign} {
		if p.lasts(snapshot, s.address) {
			h.WriterError = errors.New(p.text)
		}
	}
	s.inspection.addTo(h, snapshot, op, w.clock.Now())
	if op == "" || op == "journal" { // another call may have sent the event, and not published its snapshot yet
		s.removed.add(s.vanished, snapshot.Segments)
		s.vanished = nil
	}
	s.removed.addTo(h, snapshot)
}

// listen follows a journal's events. It returns TakesPart or TakesNoPart if that has changed, nil otherwise: a roll changes
// nothing.
func (w *writers) listen(jid string, e journal.Event) journal.Event {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch e := e.(type) {
	case journal.EditsWritten:
		w.of(jid).written()
	case journal.SegmentStarted:
		s := w.of(jid)
		s.written()
		s.Participation = Participation{Writing: true, First: e.First, Since: w.clock.Now()}
		s.finalized = time.Time{}
		if !s.reported {
			s.reported = true
			return journal.TakesPart{First: e.First}
		}
	case journal.SegmentFinalized:
		if s := w.of(jid); s.Writing && s.First == e.First {
			s.Participation = Participation{Reason: fmt.Sprintf("the active NameNode has finalized segment %d and not started another one here", e.First)}
			s.finalized = w.clock.Now()
		}
	case journal.SegmentsVanished:
		s := w.of(jid)
		s.vanished = append(s.vanished, e.Segments...)
	case journal.SegmentAborted:
		return w.of(jid).leave(e.Reason)
	}
	return nil
}

// takesPart reports whether the writer's segment is open here, and the writer has not given this node up.
func (w *writers) takesPart(jid string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.byID[jid] != nil && w.byID[jid].Writing
}

// cameFrom records where a journal's writer is.
func (w *writers) cameFrom(jid, address string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.of(jid).address = address
}

// leave ends the participation for a reason.
func (s *writerState) leave(reason string) journal.Event {
	if s.Writing || !s.finalized.IsZero() {
		s.Participation = Participation{Reason: reason}
		s.finalized = time.Time{}
	}
	if !s.reported {
		return nil
	}
	s.reported = false
	return journal.TakesNoPart{Reason: reason}
}

// writerLeft records that the writer sends its edits here no more although its segment is open.
func (n *Node) writerLeft(jid, reason string) {
	n.writers.mu.Lock()
	var e journal.Event
	if s := n.writers.byID[jid]; s != nil && s.Writing {
		e = s.leave(reason)
	}
	n.writers.mu.Unlock()
	if e != nil {
		n.cfg.Events(jid, e)
	}
}

// ReportStopped reports, as the event TakesNoPart, the journals whose writer finalized its segment at least so long ago and has
// started no other one here: it has stopped, or writes without this node. It is to be called now and then.
func (n *Node) ReportStopped(after time.Duration) {
	stopped := make(map[string]journal.Event)
	n.writers.mu.Lock()
	now := n.cfg.Clock.Now()
	for jid, s := range n.writers.byID {
		if s.reported && !s.finalized.IsZero() && now.Sub(s.finalized) >= after {
			stopped[jid] = s.leave(s.Reason)
		}
	}
	n.writers.mu.Unlock()
	for _, jid := range sortedKeys(stopped) {
		n.cfg.Events(jid, stopped[jid])
	}
}
