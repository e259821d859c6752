package monitor

import (
	"fmt"
	"strings"

	"gojn/jnserver/health"
)

// maxListedNames is the maximum number of names in each list of a status message.
const maxListedNames = 8

// StatusLine returns the summary that systemctl status shows before the node's addresses.
func (r *Reporter) StatusLine() string {
	text := summarizeJournals(r.Peers.Health())
	if names := r.Startup.WaitingFor(); len(names) > 0 {
		text += "; waiting for the disk of " + joinTruncated(names)
	}
	if r.Access.Login().Problem != nil {
		text += "; no Kerberos ticket"
	}
	return text
}

// summarizeJournals lists the journals, unhealthy ones first. It appends a second list of the formatted journals that
// are not receiving edits.
func summarizeJournals(journals []health.Journal) string {
	if len(journals) == 0 {
		return "no journals yet"
	}
	var bad, good, notWriting []string
	for _, j := range journals {
		switch problems := j.Summary(); {
		case problems != "":
			bad = append(bad, j.JournalID+" ("+problems+")")
		case !j.Formatted:
			good = append(good, j.JournalID+" (not formatted)")
		default:
			good = append(good, j.JournalID)
		}
		if j.Formatted && !j.Writing {
			notWriting = append(notWriting, j.JournalID)
		}
	}
	text := fmt.Sprintf("%d journals", len(journals))
	if len(journals) == 1 {
		text = "1 journal"
	}
	if len(bad) > 0 {
		text += fmt.Sprintf(", %d of them unhealthy", len(bad))
	}
	text += ": " + joinTruncated(append(bad, good...))
	if len(notWriting) > 0 {
		text += "; not receiving edits: " + joinTruncated(notWriting)
	}
	return text
}

func joinTruncated(names []string) string {
	more := ""
	if len(names) > maxListedNames {
		names = names[:maxListedNames]
		more = ", ..."
	}
	return strings.Join(names, ", ") + more
}
