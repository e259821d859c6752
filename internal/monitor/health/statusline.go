package health

import (
	"fmt"
	"strings"

	"gojn/jnserver"
)

// maxListed is how many journals a status names.
const maxListed = 8

// StatusLine is what systemctl status shows before the addresses.
func (r *Reporter) StatusLine() string {
	text := journalsText(r.Peers.Health())
	if names := r.Start.WaitingFor(); len(names) > 0 {
		text += "; waiting for the disk of " + shorten(names)
	}
	if r.Access.Login().Problem != nil {
		text += "; no Kerberos ticket"
	}
	return text
}

// journalsText names the journals, first those that are not in order, and then those that receive no edits.
func journalsText(health []jnserver.JournalHealth) string {
	if len(health) == 0 {
		return "no journals yet"
	}
	var bad, good, notWriting []string
	for _, j := range health {
		switch problems := journalHealth(j).Summary(); {
		case problems != "":
			bad = append(bad, j.JournalID+" ("+problems+")")
		case !j.Formatted:
			good = append(good, j.JournalID+" (not formatted)")
		default:
			good = append(good, j.JournalID)
		}
		if j.Formatted && !j.Participation.Writing {
			notWriting = append(notWriting, j.JournalID)
		}
	}
	text := fmt.Sprintf("%d journals", len(health))
	if len(health) == 1 {
		text = "1 journal"
	}
	if len(bad) > 0 {
		text += fmt.Sprintf(", %d of them not in order", len(bad))
	}
	text += ": " + shorten(append(bad, good...))
	if len(notWriting) > 0 {
		text += "; outside the active NameNode's segment: " + shorten(notWriting)
	}
	return text
}

func shorten(names []string) string {
	more := ""
	if len(names) > maxListed {
		names, more = names[:maxListed], ", ..."
	}
	return strings.Join(names, ", ") + more
}
