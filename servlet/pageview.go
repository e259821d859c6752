package servlet

import (
	"cmp"
	"fmt"
	"html/template"
	"slices"
	"strconv"
	"strings"
	"time"

	"gojn/jnserver/health"

	"github.com/dustin/go-humanize"
)

const (
	// maxSections is the maximum number of journals shown in detail on one page. If there are more, the page shows a
	// table with links instead.
	maxSections = 3
	// maxRows is the maximum number of rows in the table of journals.
	maxRows = 500
	// peerLagTolerance is the number of transactions by which a peer may differ from this node without being
	// highlighted. Small differences are normal, because nodes receive a batch at different times.
	peerLagTolerance = 100
	notKnown         = "not known"
)

// pageView is the data for the status page's template, which takes care of HTML escaping.
type pageView struct {
	Address         string
	Verdict, Reason string
	Alarm           bool // highlight the verdict
	Degraded        string
	Facts           []fact
	Rows            []journalRow  // table of journals, used if there are more than maxSections
	OmittedRows     int           // number of journals omitted from Rows
	Journals        []journalView // journals shown in detail
	UnknownJournal  string        // ID of the selected journal, if it does not exist
	TotalJournals   int           // total number of journals; set only if a journal is selected
	Warnings        []string
	Links           []string
	Now             string
	Style           template.CSS
	Script          template.JS
}

// A fact is a labeled value on the status page. If Alarm is set, the value is highlighted.
type fact struct {
	Name, Value, Note string
	Alarm             bool
}

// journalRow is a row in the table of journals.
type journalRow struct {
	ID, Name, State            string
	Alarm                      bool
	LastTxID, Lag, Epoch, Sync string
}

// journalView is the section of the status page that shows one journal in detail.
type journalView struct {
	Name, State string
	Alarm       bool
	Problems    []string
	Facts       []fact
	Strip       *stripView
	Chart       *chartView
	Peers       []peerRow
}

type peerRow struct {
	Node, LastTxID, State, Asked string
	Alarm                        bool
}

// newPageView converts p to the template's data. jid selects a single journal to show; if it is empty, all are shown.
func newPageView(p Page, jid string, now time.Time) pageView {
	v := pageView{Address: displayText(p.Address), Facts: nodeFacts(p, now), Now: now.UTC().Format("15:04:05 UTC")}
	v.Verdict, v.Reason, v.Alarm = verdict(p)
	for _, w := range p.Warnings {
		v.Warnings = append(v.Warnings, displayText(w))
	}
	degraded := 0
	states := make([]journalState, 0, len(p.Health.Journals))
	for _, h := range p.Health.Journals {
		s := newJournalState(p, h)
		if !h.Unused && !h.OK() {
			degraded++
		}
		states = append(states, s)
	}
	switch {
	case degraded > 0 && len(states) == 1:
		v.Degraded = "Degraded: " + p.Health.Journals[0].Summary()
	case degraded > 0:
		v.Degraded = fmt.Sprintf("Degraded: %d of %d journals", degraded, len(states))
	}
	if problems := p.Health.Problems(); len(problems) > 0 {
		v.Degraded = cmp.Or(v.Degraded, "Degraded") + "; " + displayText(problems[0])
	}
	slices.SortStableFunc(states, func(a, b journalState) int {
		return cmp.Or(cmp.Compare(b.severity, a.severity), cmp.Compare(a.health.JournalID, b.health.JournalID))
	})
	showAll := jid == "" && len(states) <= maxSections
	for _, s := range states {
		if showAll || s.health.JournalID == jid {
			v.Journals = append(v.Journals, s.view(len(states) == 1, now))
		}
	}
	if jid != "" {
		v.TotalJournals = len(states)
	}
	if jid != "" && len(v.Journals) == 0 {
		v.UnknownJournal = displayText(jid)
	}
	if jid == "" && len(states) > maxSections {
		v.OmittedRows = max(len(states)-maxRows, 0)
		for _, s := range states[:min(len(states), maxRows)] {
			v.Rows = append(v.Rows, s.row())
		}
	}
	return v
}

// verdict returns the page's headline, which says whether the node takes part in the quorum, along with an explanation
// and whether to highlight the headline.
func verdict(p Page) (headline, reason string, alarm bool) {
	journals := p.Health.Journals
	reason = displaySentence(p.InQuorum.Reason)
	if len(journals) == 1 && len(p.InQuorum.Journals) == 1 {
		reason = displaySentence(p.InQuorum.Journals[0].Reason)
	}
	writing := slices.ContainsFunc(journals, func(j health.Journal) bool { return j.Writing })
	out := 0
	for _, q := range p.InQuorum.Journals {
		if !q.InQuorum {
			out++
		}
	}
	switch {
	case !p.Health.Ready:
		return "Stopping", reason, true
	case slices.ContainsFunc(journals, justFormatted):
		return "A format has replaced the edits", reason, true
	case out > 0 && out < len(p.InQuorum.Journals):
		return fmt.Sprintf("Not in the quorum for %d of %d journals", out, len(p.InQuorum.Journals)), reason, true
	case !p.InQuorum.InQuorum:
		return "Does not take part in the quorum", reason, true
	case len(journals) == 0:
		return "No journals yet", reason, false
	case writing:
		headline = "Takes part in the quorum"
	default:
		headline = "Ready for a NameNode"
	}
	warning := ""
	for _, j := range p.Journals {
		if warning != noMajorityWarning {
			warning = cmp.Or(j.quorumWarning(), warning)
		}
	}
	if warning != "" {
		headline += ", " + warning
	}
	if slices.ContainsFunc(journals, func(h health.Journal) bool { return !h.Unused && p.Journals[h.JournalID].hasLastingGap(h) }) {
		return headline + ", but edits are missing",
			"This node is not downloading them, and the other nodes may lack them too. Run 'journalnode status'.", true
	}
	return headline, reason, warning != ""
}

func nodeFacts(p Page, now time.Time) []fact {
	var facts []fact
	var least *health.Space
	for _, j := range p.Health.Journals {
		if j.Space != nil && (least == nil || j.Space.FreeBytes < least.FreeBytes) {
			least = j.Space
		}
	}
	if least != nil {
		facts = append(facts, fact{
			Name:  "Disk free",
			Value: humanize.IBytes(least.FreeBytes),
			Note:  "of " + humanize.IBytes(least.TotalBytes),
			Alarm: p.DiskFullSoon,
		})
	}
	if expiry := p.CertificateEnds; !expiry.IsZero() {
		cert := fact{
			Name:  "Certificate expires",
			Value: expiry.UTC().Format(time.DateOnly),
			Note:  "in " + formatDuration(expiry.Sub(now)),
			Alarm: p.CertificateSoon,
		}
		if expiry.Before(now) {
			cert.Note = "already expired"
			cert.Alarm = true
		}
		facts = append(facts, cert)
	}
	if !p.Started.IsZero() {
		facts = append(facts, fact{Name: "Running for", Value: formatDuration(now.Sub(p.Started))})
	}
	if p.Version != "" {
		facts = append(facts, fact{Name: "Version", Value: displayText(p.Version)})
	}
	return facts
}

// journalFacts returns the labeled values that the status page shows for an open journal.
func journalFacts(j PageJournal, now time.Time) []fact {
	lastTxID := fact{Name: "Last txid", Value: formatNumber(j.LastTxID)}
	if !j.LastWrite.IsZero() {
		lastTxID.Note = "written " + formatDuration(now.Sub(j.LastWrite)) + " ago"
	}
	lag := fact{Name: "Lag", Value: formatNumber(j.Lag)}
	if j.Lag > 0 {
		lag.Note = "committed edits missing"
		lag.Alarm = true
	}
	epoch := fact{Name: "Epoch", Value: formatNumber(j.Promised)}
	if j.WriterEpoch != j.Promised {
		epoch.Note = "last segment from epoch " + formatNumber(j.WriterEpoch)
	}
	writer := fact{Name: "Writer", Value: cmp.Or(displayText(j.Writer), "not seen yet")}
	return []fact{lastTxID, lag, epoch, writer}
}

func peerRows(j PageJournal, now time.Time) []peerRow {
	rows := make([]peerRow, len(j.Peers))
	for i, p := range j.Peers {
		row := peerRow{Node: displayText(p.Node), Asked: formatDuration(now.Sub(p.Asked)) + " ago"}
		switch {
		case p.Asked.IsZero():
			row.State = notKnown
			row.Asked = ""
		case p.Error != "":
			row.State = "no response: " + displayText(strings.TrimPrefix(p.Error, "JournalNode "+p.Node+": "))
			row.Alarm = true
		case !p.Formatted:
			row.State = "not formatted"
			row.Alarm = true
		case p.Abstains:
			row.State = "does not vote"
			row.Alarm = true
		case p.Out != "":
			row.State = p.Out
			row.Alarm = true
		case p.LastTxID < 0:
			row.State = "reachable; 'journalnode status' shows its progress"
		case p.Behind > 0:
			row.State = formatNumber(p.Behind) + " behind"
			row.Alarm = p.Behind > peerLagTolerance
		case p.Behind < 0:
			row.State = formatNumber(-p.Behind) + " ahead"
			row.Alarm = -p.Behind > peerLagTolerance
		case p.LastTxID < j.LastTxID: // this node has received edits since the poll
			row.State = "up to date when polled"
		default:
			row.State = "up to date"
		}
		if p.Error == "" && p.Formatted {
			row.LastTxID = formatNumber(p.LastTxID)
		}
		rows[i] = row
	}
	return rows
}

// formatNumber formats n without thousands separators, to match logs and file names. A negative n means "not known".
func formatNumber(n int64) string {
	if n < 0 {
		return notKnown
	}
	return strconv.FormatInt(n, 10)
}
