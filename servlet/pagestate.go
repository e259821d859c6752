package servlet

import (
	"slices"
	"strings"
	"time"

	"gojn/jnserver/health"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// journalState holds the data from which the status page builds a journal's table row or detailed section.
type journalState struct {
	health  health.Journal
	details PageJournal
	open    bool // the journal is open and formatted, so details is valid
	// summary describes the state in a few words. reason is the longer explanation from /in-quorum.
	summary, reason string
	// severity determines the order of the journals on the page and whether the state is highlighted.
	severity int
}

// These are the severities of a journal's state, in increasing order.
const (
	severityHealthy  = iota
	severityNotice   // edits are missing, or an unused journal has a fault
	severityAlarm    // the node is out of the quorum, too many peers are down, or the journal was just reformatted
	severityDegraded // the journal has a fault that needs repair
)

func newJournalState(p Page, h health.Journal) journalState {
	s := journalState{health: h, reason: h.NotWriting}
	s.details, s.open = p.Journals[h.JournalID]
	s.open = s.open && h.Formatted
	takesPart := true
	for _, q := range p.InQuorum.Journals {
		if q.JournalID == h.JournalID {
			takesPart = q.InQuorum
			s.reason = q.Reason
			break
		}
	}
	missing := slices.ContainsFunc(s.details.Segments, func(r SegmentRange) bool { return r.State == Missing })
	problems := h.Faults
	switch {
	case len(problems) > 0 && h.Unused && takesPart:
		s.summary = "not in use: " + problems[0].Kind.Summary()
		s.severity = severityNotice
	case len(problems) > 0:
		s.summary = "degraded: " + problems[0].Kind.Summary()
		s.severity = severityDegraded
	case justFormatted(h):
		s.summary = "was formatted"
		s.severity = severityAlarm
	case !takesPart:
		s.summary = "not in the quorum"
		s.severity = severityAlarm
	case s.details.quorumWarning() != "":
		s.summary = s.details.quorumWarning()
		s.severity = severityAlarm
	case s.details.hasLastingGap(h):
		s.summary = "segments are missing"
		s.severity = severityAlarm
	case missing:
		s.summary = "segments are missing"
		s.severity = severityNotice
	case s.details.Lag > 0:
		s.summary = "lagging"
		s.severity = severityNotice
	case h.Writing:
		s.summary = "in the quorum"
	case !h.Formatted:
		s.summary = "not formatted"
	default:
		s.summary = "no NameNode is writing"
	}
	return s
}

// hasLastingGap reports whether edits are missing before the newest segment, and the node is not about to download them. That is
// the case if no node has them, or if downloads are disabled.
func (j PageJournal) hasLastingGap(h health.Journal) bool {
	gap := slices.IndexFunc(j.Segments, func(r SegmentRange) bool { return r.State == Missing })
	newest := len(j.Segments) - 1
	if gap < 0 || gap == newest {
		return false
	}
	if h.Sync == nil {
		return true
	}
	precedesOpen := gap == newest-1 && j.Segments[newest].State == InProgress
	return h.Sync.MissingSegments+h.Sync.WaitingSegments == 0 && !h.RoundIsPending(precedesOpen, time.Now())
}

// quorumWarning returns a warning if so many peers are unavailable that the journal has no node to spare or has lost
// its majority. It returns "" otherwise, or if the number of nodes is unknown.
func (j PageJournal) quorumWarning() string {
	out := 0
	for _, p := range j.Peers {
		unavailable := p.Error != "" || !p.Formatted || p.Abstains || p.Out != ""
		if unavailable && !p.Asked.IsZero() {
			out++
		}
	}
	spare := j.Nodes - out - quorum.Majority(j.Nodes)
	switch {
	case out == 0 || j.Nodes == 0 || spare > 0:
		return ""
	case spare == 0:
		return "none to spare"
	}
	return noMajorityWarning
}

const noMajorityWarning = "too few healthy peers"

// problemMessages returns the journal's problems as sentences for the status page.
func problemMessages(h health.Journal) (list []string) {
	if justFormatted(h) {
		list = append(list, displayText(h.Replaced.String())+
			". If that was a mistake, run 'journalnode status' for the steps to undo it")
	}
	faults := h.Faults
	for _, f := range faults[:min(len(faults), maxProblems)] {
		name, reason, _ := strings.Cut(f.Text, ": ")
		switch {
		case f.Text == h.OpenError, f.Text == h.VoteError: // these messages do not state their consequence
			f.Text = f.Kind.Summary() + ": " + f.Text
		case strings.Contains(reason, name): // avoid repeating the segment's name
			f.Text = reason
		}
		list = append(list, displaySentence(f.Text))
	}
	return list
}

// justFormatted reports whether formatting replaced the journal's edits and no NameNode has written to it since.
func justFormatted(h health.Journal) bool {
	return h.Replaced != nil && !h.Writing && h.OldestTxID == 0
}

// maxProblems is the maximum number of faults that the status page lists per journal. /health lists them all.
const maxProblems = 10

func (s journalState) row() journalRow {
	r := journalRow{
		ID:    s.health.JournalID,
		Name:  displayText(s.health.JournalID),
		State: s.summary,
		Alarm: s.severity >= severityAlarm,
	}
	if !s.open {
		return r
	}
	r.LastTxID = formatNumber(s.details.LastTxID)
	r.Lag = formatNumber(s.details.Lag)
	r.Epoch = formatNumber(s.details.Promised)
	if n := len(s.details.Syncs); n > 0 {
		r.Sync = formatLatency(s.details.Syncs[n-1].Most)
	}
	return r
}

// view returns the journal's detailed section. If this is the node's only journal, the section omits the quorum state,
// which is already at the top of the page.
func (s journalState) view(onlyJournal bool, now time.Time) journalView {
	v := journalView{Name: displayText(s.health.JournalID)}
	if !onlyJournal {
		v.State = displaySentence(s.reason)
		v.Alarm = s.severity == severityAlarm
	}
	if onlyJournal && !s.health.Formatted && s.health.OpenError == "" {
		v.State = displaySentence(s.health.NotWriting)
	}
	v.Problems = problemMessages(s.health)
	if s.open {
		v.Facts = journalFacts(s.details, now)
		if k, ok := storage.LongestReplaced(s.health.Kept); ok {
			saved := fact{Name: "Saved copy", Value: displayText(k.Name), Note: "of the journal before the last format"}
			v.Facts = append(v.Facts, saved)
		}
		v.Strip = newStripView(s.details.Segments, s.health.Sync)
		v.Chart = newChartView(s.details.Syncs, now)
		v.Peers = peerRows(s.details, now)
	}
	return v
}
