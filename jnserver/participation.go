package jnserver

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"gojn/jnserver/health"
	"gojn/jnserver/journal"
	"gojn/storage"
)

// A participation describes whether the active NameNode is writing a journal's edits to this node.
type participation struct {
	// Writing is set if the active NameNode has a segment open on this node and is sending edits to it.
	Writing bool
	// First is the first txid of the open segment, and Since is the time when this node started the segment.
	First storage.TxID
	Since time.Time
	// Reason explains why Writing is false.
	Reason string
}

// writerTracker tracks the active NameNode of each journal, based on journal events and on accepted and refused calls.
type writerTracker struct {
	clock journal.Clock

	mu         sync.Mutex // guards the fields below and each writerState; held only briefly
	byID       map[string]*writerState
	turnedAway TurnedAway
}

// A writerState holds what the node has observed about one journal's NameNodes and directory. It exists only for
// journals that are on disk or in the configuration, because clients can send arbitrary IDs.
type writerState struct {
	participation
	finalizedAt     time.Time // when the writer finalized its segment; reset when it starts another or stops
	reportedWriting bool      // a TakesPart event was emitted, and no TakesNoPart event has followed

	problem, clusterMismatch *writerProblem // sources of health.Journal.WriterError; either may be nil
	inspection               inspection
	removed                  removedSegments
	vanished                 []storage.Segment // from SegmentsVanished events; addTo checks them against a snapshot

	requested  bool              // a NameNode has requested the journal; set only if it is not in Config.Named
	writerHost string            // see health.Journal.Writer
	writer     client            // the last client to start a segment, purge, or send a heartbeat
	lastCall   health.WriterCall // the writer's last successful call, excluding batches of edits
	lastPurge  time.Time
	readers    readers

	refused      []health.Refusal // recent causes of refusals, oldest first
	refusedCalls int64            // number of refusals since startup
}

// forJournal returns the writerState of a journal, creating it if necessary. w.mu must be held.
func (w *writerTracker) forJournal(jid string) *writerState {
	s := w.byID[jid]
	if s == nil {
		s = newWriterState()
		w.byID[jid] = s
	}
	return s
}

func newWriterState() *writerState {
	const reason = "no NameNode has started a segment here since the node started; waiting for the next roll"
	return &writerState{Reason: reason}
}

func (w *writerTracker) forget(jid string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.byID, jid)
}

// addTo adds to h and found what is known about the journal's NameNodes and directory. j is nil if the journal is not open.
func (w *writerTracker) addTo(h *health.Journal, found *problems, j *Journal) {
	w.mu.Lock()
	defer w.mu.Unlock()
	snapshot := &journal.Snapshot{}
	op := ""
	if j != nil {
		op, _ = j.Running()
		snapshot = j.Snapshot()
	}
	s := w.byID[h.JournalID]
	if s == nil {
		s = newWriterState()
	}
	h.Unused = h.Unused && !s.requested
	h.Writing, h.NotWriting = s.Writing, s.Reason
	if s.Writing {
		h.WritingSegment, h.WritingSince = new(s.First), s.Since
	}
	h.Refused = slices.Clone(s.refused)
	slices.Reverse(h.Refused)
	h.RefusedCalls = s.refusedCalls
	h.Writer = s.writerHost
	h.LastPurge = s.lastPurge
	h.AskedForPurged = s.readers.purgedRequests(snapshot, w.clock.Now())
	if snapshot.LastWrite.After(s.lastCall.At) {
		h.LastCall = &health.WriterCall{Client: s.writer.host, At: snapshot.LastWrite}
	} else if !s.lastCall.At.IsZero() {
		h.LastCall = new(s.lastCall)
	}
	for _, p := range []*writerProblem{s.problem, s.clusterMismatch} {
		if p.persists(snapshot, s.writerHost) {
			found.writer = errors.New(p.text)
		}
	}
	s.inspection.addTo(h, found, snapshot, op, w.clock.Now())
	// Leave s.vanished for later if any call but a batch of edits is running. Such a call may have emitted
	// SegmentsVanished without having published the matching snapshot yet.
	if op == "" || op == "journal" {
		s.removed.add(s.vanished, snapshot.Segments)
		s.vanished = nil
	}
	s.removed.addTo(found, snapshot)
}

// handleEvent updates the writer's state from a journal event. It returns a TakesPart or TakesNoPart event if the node
// has started or stopped receiving edits, and nil otherwise. A normal roll produces neither event.
func (w *writerTracker) handleEvent(jid string, e journal.Event) journal.Event {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch e := e.(type) {
	case journal.EditsWritten:
		w.forJournal(jid).recordWrite()
	case journal.SegmentStarted:
		s := w.forJournal(jid)
		s.recordWrite()
		s.participation = participation{Writing: true, First: e.First, Since: w.clock.Now()}
		s.finalizedAt = time.Time{}
		if !s.reportedWriting {
			s.reportedWriting = true
			return journal.TakesPart{First: e.First}
		}
	case journal.SegmentFinalized:
		if s := w.forJournal(jid); s.Writing && s.First == e.First {
			reason := fmt.Sprintf("the active NameNode has finalized segment %d but has not started the next segment on this node", e.First)
			s.participation = participation{Reason: reason}
			s.finalizedAt = w.clock.Now()
		}
	case journal.SegmentsVanished:
		s := w.forJournal(jid)
		s.vanished = append(s.vanished, e.Segments...)
	case journal.SegmentAborted:
		return w.forJournal(jid).markNotWriting(e.Reason)
	}
	return nil
}

// isWriting reports whether the active NameNode has a segment open on this node and is still sending edits to it.
func (w *writerTracker) isWriting(jid string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.byID[jid] != nil && w.byID[jid].Writing
}

// setWriterHost records the address of a journal's active NameNode.
func (w *writerTracker) setWriterHost(jid, address string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.forJournal(jid).writerHost = address
}

// markNotWriting records that the node has stopped receiving edits for the given reason. It returns a TakesNoPart event
// if the node was last reported as receiving edits, and nil otherwise.
func (s *writerState) markNotWriting(reason string) journal.Event {
	if s.Writing || !s.finalizedAt.IsZero() {
		s.participation = participation{Reason: reason}
		s.finalizedAt = time.Time{}
	}
	if !s.reportedWriting {
		return nil
	}
	s.reportedWriting = false
	return journal.TakesNoPart{Reason: reason}
}

// reportNotWriting records and reports that the active NameNode has stopped sending edits to this node in the middle of
// a segment.
func (n *Node) reportNotWriting(jid, reason string) {
	n.writers.mu.Lock()
	var e journal.Event
	if s := n.writers.byID[jid]; s != nil && s.Writing {
		e = s.markNotWriting(reason)
	}
	n.writers.mu.Unlock()
	if e != nil {
		n.cfg.Events(jid, e)
	}
}

// ReportStopped emits a TakesNoPart event for each journal whose active NameNode finalized a segment at least the given
// duration ago and has not started another on this node. Such a NameNode has stopped or is writing without this node.
// ReportStopped should be called periodically.
func (n *Node) ReportStopped(after time.Duration) {
	stopped := make(map[string]journal.Event)
	n.writers.mu.Lock()
	now := n.cfg.Clock.Now()
	for jid, s := range n.writers.byID {
		if s.reportedWriting && !s.finalizedAt.IsZero() && now.Sub(s.finalizedAt) >= after {
			stopped[jid] = s.markNotWriting(s.Reason)
		}
	}
	n.writers.mu.Unlock()
	for _, jid := range sortedKeys(stopped) {
		n.cfg.Events(jid, stopped[jid])
	}
}
