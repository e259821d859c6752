package crashtests

import (
	"slices"

	"gojn/storage"
)

// An outcome describes how a call ended.
type outcome int

const (
	callSucceeded   outcome = iota
	callInterrupted         // The call was interrupted, so any prefix of its steps may have taken effect.
	callFailed              // The call returned an error. Steps after the failed one may also have taken effect.
)

// after returns the states that call c can lead to from s. It returns none if the outcome is impossible in s.
func (s state) after(c call, o outcome) []state {
	s = s.clone()
	old := s
	s.recordRequestInfo(c, o)
	switch c.op {
	case opFormat:
		return s.afterFormat(old, c.info, o)
	case opNewEpoch, opHeartbeat, opPrepare:
		s.midUpgrade = s.midUpgrade && c.op == opHeartbeat
		return []state{s}
	case opStart:
		return s.afterStart(c, o)
	case opJournal:
		return s.afterJournal(c, o)
	case opFinalize:
		return s.afterFinalize(c, o)
	case opAccept:
		return s.afterAccept(c, o)
	case opDiscard:
		return s.afterDiscard(c.first, o)
	case opPurge:
		return s.afterPurge(c.first, o)
	case opPreUpgrade:
		next := s.clone()
		next.midUpgrade = true
		return atomicChange(o, s, next)
	case opSync:
		return s.afterSync(c, o)
	case opUpgrade:
		return atomicChange(o, s, s.upgraded(c.info))
	case opFinalizeUpgrade:
		next := s.clone()
		next.previous = nil
		return atomicChange(o, s, next)
	case opRollback:
		return atomicChange(o, s, s.rolledBack())
	}
	panic("unknown call " + c.op)
}

// atomicChange returns only next if the call succeeded, and both old and next otherwise.
func atomicChange(o outcome, old, next state) []state {
	if o == callSucceeded {
		return []state{next}
	}
	return []state{old, next}
}

// recordRequestInfo records the epoch and committed txid of a request, which the journal may store even if the call
// fails.
func (s *state) recordRequestInfo(c call, o outcome) {
	s.maxPromised = max(s.maxPromised, c.epoch)
	if c.committed != 0 {
		s.maxCommitted = max(s.maxCommitted, c.committed)
	}
	if o == callSucceeded {
		s.promised = max(s.promised, c.epoch)
	}
}

// afterFormat returns the possible states after format. During an upgrade, format first undoes doPreUpgrade, so an
// incomplete format may have only that effect.
func (s state) afterFormat(old state, info storage.StorageInfo, o outcome) []state {
	states := atomicChange(o, old, s.formattedAs(info))
	// previous/ stays in place if there is no space to retain a copy of the old journal.
	if s.previous != nil && len(states) > 0 && states[len(states)-1].previous == nil {
		beside := s.formattedAs(info)
		beside.previous = s.previous
		states = append(states, beside)
	}
	if o != callSucceeded && s.midUpgrade {
		undone := old.clone()
		undone.midUpgrade = false
		states = append(states, undone)
	}
	return states
}

func (s state) formattedAs(info storage.StorageInfo) state {
	next := unformatted()
	next.formatted, next.info = true, info // previous/ moves into the retained copy of the old journal.
	return next
}

func (s state) afterStart(c call, o outcome) []state {
	s.midUpgrade = false
	s.maxWriter = max(s.maxWriter, c.epoch)
	next := s.clone()
	next.forgetRecord(c.first)
	unrecorded := next.clone()
	next.segments[c.first] = segment{first: c.first, minEnd: c.first - 1, maxEnd: c.first - 1,
		startEpoch: c.epoch, startAcked: o == callSucceeded}
	next.opened = c.first
	if o == callSucceeded {
		next.writer = max(next.writer, c.epoch)
		return []state{next}
	}
	return []state{s, unrecorded, next}
}

func (s *state) forgetRecord(first storage.TxID) {
	if _, was := s.records[first]; was {
		s.records[first] = recoveryRecord{gone: true}
	}
}

func (s state) afterJournal(c call, o outcome) []state {
	if len(c.records) == 0 {
		return []state{s}
	}
	seg, ok := s.segments[c.segment]
	if !ok {
		seg = segment{first: c.segment, minEnd: c.segment - 1, maxEnd: c.segment - 1}
	}
	switch {
	case seg.final || c.first > seg.maxEnd+1 || c.first <= seg.minEnd:
		if o == callSucceeded {
			return nil
		}
		return []state{s}
	case o == callSucceeded:
		// A batch at or below the committed txid is stored on other nodes, so this node need not sync it.
		seg = seg.withBatch(c.first, c.last, c.records, c.last > s.maxCommitted)
	case c.first == seg.maxEnd+1:
		seg = seg.withBatch(c.first, c.last, c.records, false)
	default:
		return []state{s} // The batch does not continue the segment, so it is rejected.
	}
	s.segments[c.segment] = seg
	return []state{s}
}

func (s state) afterFinalize(c call, o outcome) []state {
	seg, ok := s.segments[c.first]
	if !ok || c.last < seg.minEnd || c.last > seg.maxEnd || c.last < c.first || seg.final && seg.maxEnd != c.last {
		if o == callSucceeded {
			return nil
		}
		return []state{s}
	}
	s.midUpgrade = false
	next := s.clone()
	seg = seg.upTo(c.last)
	seg.final = true
	next.segments[c.first] = seg
	if r, recorded := next.records[c.first]; recorded { // The record may come back for as long as the finalized segment exists.
		r.optional = true
		next.records[c.first] = r
	}
	return atomicChange(o, s, next)
}

// afterAccept returns the possible states after acceptRecovery. The model does not know whether a copy was downloaded,
// so it also allows the local segment to remain if that segment can end at the accepted txid.
func (s state) afterAccept(c call, o outcome) []state {
	s.midUpgrade = false
	var nexts []state
	seg, here := s.segments[c.first]
	kept := here && !seg.empty() && seg.minEnd <= c.last && c.last <= seg.maxEnd
	if kept {
		next := s.clone()
		next.segments[c.first] = seg.recoveredTo(c.last)
		nexts = append(nexts, next)
	}
	if !here || !seg.final {
		next := s.clone()
		next.segments[c.first] = segment{first: c.first, frames: c.records, minEnd: c.last, maxEnd: c.last}
		nexts = append(nexts, next)
	}
	for _, n := range nexts {
		n.records[c.first] = recoveryRecord{end: c.last, inProgress: c.inProgress, epoch: c.epoch}
	}
	if o == callSucceeded {
		return nexts
	}
	return append([]state{s}, nexts...)
}

// recoveredTo returns the segment as a recovery retains it: ending at last, and still finalized if it was before.
func (s segment) recoveredTo(last storage.TxID) segment {
	final := s.final
	s = s.upTo(last)
	s.final = final
	return s
}

// afterDiscard returns the possible states after discardSegments, which removes the recovery records first and then the
// segments. A power cut may undo any subset of the renames.
func (s state) afterDiscard(start storage.TxID, o outcome) []state {
	s.midUpgrade = false
	states := []state{s}
	next := s.clone()
	for first := range next.records {
		if first >= start {
			next.forgetRecord(first)
		}
	}
	if o != callSucceeded {
		for first, r := range s.records { // The records are removed one at a time, in any order.
			if first >= start && !r.gone {
				r.optional = true
				s.records[first] = r
			}
		}
	}
	states = append(states, next.clone())
	next.maxCommitted = min(next.maxCommitted, start-1)
	partial := next.clone()
	for _, first := range slices.Backward(next.segmentStarts()) {
		if first >= start {
			partial.mayLose(first)
			delete(next.segments, first)
			states = append(states, next.clone())
		}
	}
	if o == callSucceeded {
		if next.maxCommitted < start-1 {
			next.maxCommitted = start - 1
		}
		return []state{next}
	}
	last := states[len(states)-1].clone()
	last.maxCommitted = start - 1
	return append(states, last, partial)
}

// mayLose allows the segment at first to be absent.
func (s *state) mayLose(first storage.TxID) {
	seg := s.segments[first]
	seg.optional = true
	s.segments[first] = seg
}

// newestFinalized returns the first txid of the newest finalized segment, or InvalidTxID if there is none.
func (s state) newestFinalized() storage.TxID {
	for _, first := range slices.Backward(s.segmentStarts()) {
		if s.segments[first].final {
			return first
		}
	}
	return storage.InvalidTxID
}

// afterPurge returns the possible states after purgeLogs, which removes finalized segments and recovery records. A
// power cut may undo any subset of the removals, except that no older segment may outlive the newest finalized one,
// because a NameNode would try to recover the older segment.
//
// Any in-progress segment may disappear, except the one most recently opened, and the journal's last segment if it
// starts at or above keep.
func (s state) afterPurge(keep storage.TxID, o outcome) []state {
	next := s.clone()
	newest := storage.InvalidTxID
	for _, first := range s.segmentStarts() {
		newest = max(newest, first)
	}
	for _, first := range s.segmentStarts() {
		if seg := s.segments[first]; !seg.final && first != s.opened && (first < keep || first != newest) {
			seg.optional = true
			s.segments[first], next.segments[first] = seg, seg
		}
	}
	for _, first := range s.segmentStarts() {
		if seg := s.segments[first]; seg.final && seg.maxEnd < keep {
			delete(next.segments, first)
			if first != s.newestFinalized() {
				s.mayLose(first)
			}
		}
	}
	states := []state{s, next.clone()}
	if o == callFailed { // The purge continues past files that it cannot remove.
		for _, first := range s.segmentStarts() {
			if seg := s.segments[first]; seg.final && seg.maxEnd < keep {
				seg.optional = true
				s.segments[first] = seg
			}
		}
		states = []state{s}
	}
	for _, n := range append(states, next) {
		for first, r := range n.records {
			if first < keep && !r.gone {
				r.optional = true
				n.records[first] = r
			}
		}
	}
	if o != callSucceeded {
		return states
	}
	for first := range next.records {
		if first < keep {
			next.forgetRecord(first)
		}
	}
	return []state{next}
}

func (s state) upgraded(info storage.StorageInfo) state {
	old := s.clone()
	old.midUpgrade, old.previous = false, nil
	next := s.clone()
	next.midUpgrade, next.previous = false, &old
	next.info.LayoutVersion, next.info.CTime = info.LayoutVersion, info.CTime
	for first := range next.records { // A NameNode recovers all segments before it upgrades.
		next.forgetRecord(first)
	}
	return next
}

// rolledBack returns the state before the upgrade, except that the promised epoch never decreases.
func (s state) rolledBack() state {
	if s.previous == nil {
		return s
	}
	next := s.previous.clone()
	next.promised = max(next.promised, s.promised)
	next.maxPromised = max(next.maxPromised, s.maxPromised)
	return next
}
