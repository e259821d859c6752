package crashtests

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/storage"
)

// The RPCs that change state, named as in QJournalProtocol.
const (
	opFormat          = "format"
	opNewEpoch        = "newEpoch"
	opStart           = "startLogSegment"
	opJournal         = "journal"
	opHeartbeat       = "heartbeat"
	opFinalize        = "finalizeLogSegment"
	opPrepare         = "prepareRecovery"
	opAccept          = "acceptRecovery"
	opDiscard         = "discardSegments"
	opPurge           = "purgeLogs"
	opPreUpgrade      = "doPreUpgrade"
	opUpgrade         = "doUpgrade"
	opFinalizeUpgrade = "doFinalize"
	opRollback        = "doRollback"
)

// A call holds the name and arguments of one RPC.
type call struct {
	op          string
	epoch       storage.Epoch
	committed   storage.TxID // 0 if the request carries no committed txid
	segment     storage.TxID
	first, last storage.TxID
	inProgress  bool
	records     []byte
	info        storage.StorageInfo
	group       []peerSegment // the segments that an opSync downloads
}

var errPurgedInPart = errors.New("purgeLogs could not remove everything")

// A model is the test oracle. It derives the journal's permitted states from requests and responses, independently of
// the implementation. Several states are possible when a call has failed or was interrupted.
type model struct {
	states    []state
	pending   *call // the call awaiting its response, if any
	violation error // the first response or observation that contradicted every state
	faulted   bool  // a call has failed in this process, so the journal may withhold segments it distrusts
	// lostPages is set if failed syncs can lose data. A committed txid that never became durable may then read as 0,
	// which is treated as unknown.
	lostPages bool
}

func newModel() *model { return &model{states: []state{unformatted()}} }

// recordRequest records the start of a call, which may take effect at any time from now on.
func (l *model) recordRequest(c call) { l.pending = &c }

// recordResponse records the response to the pending call. If err is not nil, the call may have taken effect fully,
// partly or not at all.
func (l *model) recordResponse(err error) {
	c := *l.pending
	l.pending = nil
	if err != nil {
		l.faulted = true
		l.states = l.statesAfter(c, callFailed)
		return
	}
	if next := l.statesAfter(c, callSucceeded); len(next) > 0 {
		l.states = next
	} else {
		l.recordViolation("%s of segment %d, txids %d to %d, was acknowledged, which is impossible for %s",
			c.op, max(c.segment, c.first), c.first, c.last, l.describe(c.first))
	}
}

// recordEarlyResponse records that the pending call was acknowledged while its work continues in the background.
func (l *model) recordEarlyResponse() {
	l.states, l.pending = l.statesAfter(*l.pending, callInterrupted), nil
}

func (l *model) statesAfter(c call, o outcome) []state {
	var next []state
	for _, s := range l.states {
		next = append(next, s.after(c, o)...)
	}
	return next
}

func (l *model) recordViolation(format string, args ...any) {
	if l.violation == nil {
		l.violation = fmt.Errorf(format, args...)
	}
}

// describe lists the possible states of a segment, for use in error messages.
func (l *model) describe(first storage.TxID) string {
	var texts []string
	for _, s := range l.states {
		text := fmt.Sprintf("no segment %d", first)
		if seg, ok := s.segments[first]; ok {
			text = seg.String()
		}
		if r, ok := s.records[first]; ok && !r.gone {
			text += fmt.Sprintf(", accepted up to %d in epoch %d", r.end, r.epoch)
		}
		if !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	return strings.Join(texts, "; or ")
}

// restarted clears the parts of the model that do not survive a process restart.
func (l *model) restarted() {
	l.faulted = false
	l.states = slices.Clone(l.states)
	for i := range l.states {
		l.states[i].opened, l.states[i].midUpgrade = 0, false
	}
}

// clone returns a copy of the model in which the pending call, if any, was interrupted.
func (l *model) clone() *model {
	c := *l
	if l.pending != nil {
		c.states, c.pending = l.statesAfter(*l.pending, callInterrupted), nil
	}
	return &c
}

// recordVisible narrows the model to match what readers currently see. Readers may see only durable or committed
// transactions, so a visible transaction that is not known to be committed must survive from now on.
func (l *model) recordVisible(s *journal.Snapshot, m journal.Manifest) {
	l.narrow(func(st state) (state, bool) {
		if st.formatted != s.Formatted() {
			return st, false
		}
		for _, log := range m.Logs {
			seg, ok := st.segments[log.First]
			if !ok || seg.maxEnd < log.Last {
				return st, false
			}
			if log.InProgress && log.Last > st.maxCommitted && seg.minEnd < log.Last {
				st = st.clone()
				seg.minEnd = log.Last
				st.segments[log.First] = seg
			}
		}
		return st, true
	}, func() { l.recordViolation("readers see %s, which was never written", m) })
}

// narrow replaces each state with the result of keep, dropping those for which keep returns false. If no state would
// remain, it calls impossible instead.
func (l *model) narrow(keep func(state) (state, bool), impossible func()) {
	var next []state
	for _, s := range l.states {
		if s, ok := keep(s); ok {
			next = append(next, s)
		}
	}
	if len(next) == 0 {
		impossible()
		return
	}
	l.states = next
}

// checkPrepareResponse checks a prepareRecovery response against the model. The reported segment and writer's epoch
// must survive from then on.
func (l *model) checkPrepareResponse(first storage.TxID, a journal.RecoveryAnswer) error {
	if l.lostPages && a.Committed == 0 {
		a.HasCommitted = false
	}
	l.narrow(func(s state) (state, bool) {
		seg := s.segments[first]
		seg.first = first
		r, recorded := s.records[first]
		recorded = recorded && !r.gone && !seg.final
		if a.LastWriter < s.writer || a.LastWriter > s.maxWriter || a.HasCommitted && a.Committed > s.maxCommitted {
			return s, false
		}
		s.writer = a.LastWriter
		switch {
		case a.Segment == nil:
			ok := (!recorded || r.optional) && !a.HasAccepted && (seg.optional || !seg.final && seg.minEnd < first)
			if ok {
				s = s.clone()
				delete(s.segments, first)
			}
			return s, ok
		case a.Segment.Start != first || a.Segment.End < max(seg.minEnd, first) || a.Segment.End > seg.maxEnd:
			return s, false
		case recorded && !r.optional && !a.HasAccepted:
			return s, false
		case a.HasAccepted && (!recorded || a.AcceptedIn != r.epoch ||
			a.Segment.End != r.end || a.Segment.InProgress != r.inProgress):
			return s, false
		case !a.HasAccepted && a.Segment.InProgress == seg.final:
			return s, false
		}
		s = s.clone()
		s.segments[first] = seg.recoveredTo(a.Segment.End)
		return s, true
	}, func() {
		text := "nothing"
		if a.Segment != nil {
			text = a.Segment.String()
		}
		l.recordViolation("prepareRecovery of segment %d answers %s (accepted %t in epoch %d, writer %d, committed %d), "+
			"promised is: %s",
			first, text, a.HasAccepted, a.AcceptedIn, a.LastWriter, a.Committed, l.describe(first))
	})
	return l.violation
}

// narrowToView drops the states that contradict v, and returns an error if all do. If tolerant is set, the journal may
// refuse to serve finalized segments.
func (l *model) narrowToView(v view, tolerant bool) error {
	if l.lostPages && v.Committed == 0 {
		s := *v.Snapshot
		s.CommittedKnown = false
		v.Snapshot = &s
	}
	var why []error
	l.narrow(func(s state) (state, bool) {
		err := s.checkView(v, tolerant)
		why = append(why, err)
		return s, err == nil
	}, func() { l.recordViolation("%w", joinDistinct(why)) })
	return l.violation
}

func joinDistinct(errs []error) error {
	seen := make(map[string]bool)
	var distinct []error
	for _, err := range errs {
		if err != nil && !seen[err.Error()] {
			seen[err.Error()] = true
			distinct = append(distinct, err)
		}
	}
	return errors.Join(distinct...)
}

// checkJournal checks a running journal, as readers see it, against the model. It does not modify the model.
func (l *model) checkJournal(j *jnserver.Journal) error {
	if l.violation != nil {
		return l.violation
	}
	v, err := observe(j, nil)
	if err != nil {
		return err
	}
	return l.clone().narrowToView(v, l.faulted)
}

// narrowToJournal resolves the uncertainty left by failed calls, by narrowing the model to the journal's visible state.
// It returns an error if that state violates a guarantee.
func (l *model) narrowToJournal(j *jnserver.Journal) error {
	v, err := observe(j, nil)
	if err != nil {
		return err
	}
	if err := l.narrowToView(v, l.faulted); err != nil {
		return err
	}
	l.recordVisible(v.Snapshot, v.manifest)
	return l.violation
}

// nextFreeTxID returns the first txid above all that may be stored or committed. A new writer starts there.
func (l *model) nextFreeTxID() storage.TxID {
	next := storage.TxID(1)
	for _, s := range l.states {
		next = max(next, s.maxCommitted+1)
		for _, seg := range s.segments {
			next = max(next, seg.maxEnd+1, seg.first+1)
		}
	}
	return next
}
