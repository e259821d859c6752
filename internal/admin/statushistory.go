package admin

import (
	"fmt"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"gojn/internal/core/storage"
	"gojn/servlet"
)

// History is the latest of what has happened to a journal. Only gojn's nodes tell the times, and only those since their start.
type History struct {
	// OldestTxID is where the finalized segments begin, 0 if there are none.
	OldestTxID storage.TxID        `json:"oldestTxId"`
	LastPurge  time.Time           `json:"lastPurge,omitzero"`
	LastCall   *servlet.WriterCall `json:"lastCall,omitempty"`
	// Replaced is a format of which the nodes still keep what it has replaced.
	Replaced *servlet.Format `json:"replaced,omitempty"`
}

func (v sight) history() History {
	all := History{OldestTxID: v.now.First()}
	for _, n := range v.now.Nodes {
		h := n.Health
		if h == nil {
			continue
		}
		if h.LastPurge.After(all.LastPurge) {
			all.LastPurge = h.LastPurge
		}
		if h.LastCall != nil && (all.LastCall == nil || h.LastCall.At.After(all.LastCall.At)) {
			all.LastCall = h.LastCall
		}
		if h.Replaced != nil && (all.Replaced == nil || h.Replaced.At.After(all.Replaced.At)) {
			all.Replaced = h.Replaced
		}
	}
	return all
}

// notes say in words what the NameNodes do, and the History.
func (v sight) notes(h History) []string {
	notes := []string{}
	add := func(parts []string) {
		if len(parts) > 0 {
			notes = append(notes, strings.Join(parts, "; "))
		}
	}
	var states, past []string
	var checkpoint time.Time
	for _, n := range v.nameNodes {
		states = append(states, n.describe())
		if n.LastCheckpoint.After(checkpoint) {
			checkpoint = n.LastCheckpoint
		}
	}
	add(states)
	if h.LastCall != nil {
		add([]string{fmt.Sprintf("the active NameNode's last call came from %s %s", h.LastCall.Client, v.ago(h.LastCall.At))})
	}
	if h.OldestTxID > 0 {
		past = append(past, fmt.Sprintf("the edits begin at txid %d", h.OldestTxID))
	}
	if !checkpoint.IsZero() {
		past = append(past, "last checkpoint "+v.ago(checkpoint))
	}
	if !h.LastPurge.IsZero() {
		past = append(past, "last purge "+v.ago(h.LastPurge))
	}
	if v.mostSay(func(h *servlet.JournalHealth) bool { return h.PurgeOverdue }) {
		past = append(past, "NOTHING HAS BEEN PURGED FOR DAYS: is the standby creating checkpoints?")
	}
	add(past)
	if all := v.discarded(); len(all) > 0 && v.isRecent(all[0]) {
		add([]string{fmt.Sprintf("a rollback has discarded txids %s, the last of them written %s", all[0].Range, v.ago(all[0].Written)),
			"every NameNode except the one that rolled back must have been bootstrapped since"})
	}
	return notes
}

// isRecent reports whether discarded edits are less than a week old, or the log has not passed their txids yet.
func (v sight) isRecent(d storage.Discarded) bool {
	return v.at.Sub(d.Written) < 7*24*time.Hour || v.now.Count(func(n Node) bool { return n.Last > d.Last }) == 0
}

func (n NameNode) describe() string {
	text := fmt.Sprintf("NameNode %s is %s", n.Name(), n.State)
	if n.State == NameNodeUnknown {
		return fmt.Sprintf("the state of NameNode %s is not known (%s)", n.Name(), n.Error)
	}
	if n.SafeMode {
		text += " in safe mode"
	}
	if n.LastTxID > 0 {
		text += fmt.Sprintf(" at txid %d", n.LastTxID)
	}
	return text
}

// ago takes a time of another machine, whose clock may be ahead.
func (v sight) ago(t time.Time) string {
	if v.at.Sub(t) < time.Second {
		return "just now"
	}
	return humanize.RelTime(t, v.at, "ago", "")
}
