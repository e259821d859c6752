package diagnose

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"gojn/internal/admin"
	"gojn/jnserver/health"
	"gojn/storage"
)

// History lists the latest events of a journal. Only gojn nodes report these events, and they forget LastPurge and
// LastCall when they restart.
type History struct {
	// OldestTxID is the first txid of the finalized segments, or 0 if there are none.
	OldestTxID storage.TxID       `json:"oldestTxId"`
	LastPurge  time.Time          `json:"lastPurge,omitzero"`
	LastCall   *health.WriterCall `json:"lastCall,omitempty"`
	// Replaced describes a format, for as long as a node keeps its backup copy of the journal from before that format.
	Replaced *health.Format `json:"replaced,omitempty"`
}

func latestHistory(q admin.Quorum) History {
	latest := History{OldestTxID: q.First()}
	for _, n := range q.Nodes {
		h := n.Health
		if h == nil {
			continue
		}
		if h.LastPurge.After(latest.LastPurge) {
			latest.LastPurge = h.LastPurge
		}
		if h.LastCall != nil && (latest.LastCall == nil || h.LastCall.At.After(latest.LastCall.At)) {
			latest.LastCall = h.LastCall
		}
		if h.Replaced != nil && (latest.Replaced == nil || h.Replaced.At.After(latest.Replaced.At)) {
			latest.Replaced = h.Replaced
		}
	}
	return latest
}

func (d Diagnosis) notes(s admin.Snapshot) []string {
	now := s.At
	notes := append([]string{DescribeUnknownNameNodes(s.NameNodesErr), d.nameNodesNote(), d.zkfcNote(), d.failoverNote(),
		d.fencingNote()}, d.stuckStandbyNotes()...)
	notes = append(notes, d.lastCallNote(now), d.checkpointNote(now), d.rollbackNote(now))
	notes = append(notes, d.versionNotes()...)
	notes = append(notes, d.formatNote(), d.holesNote(), d.otherListNote())
	return slices.DeleteFunc(notes, func(note string) bool { return note == "" })
}

// DescribeUnknownNameNodes returns the consequences of an error from admin.Cluster.ConfiguredNameNodes, or "" if err is nil.
func DescribeUnknownNameNodes(err error) string {
	if err == nil {
		return ""
	}
	return "the NameNodes are unknown, so they are not checked, and neither --roll nor the systemd unit can roll the edit log: " + err.Error()
}

func (d Diagnosis) nameNodesNote() string {
	var states []string
	for _, n := range d.NameNodes {
		states = append(states, describeState(n))
	}
	return strings.Join(states, "; ")
}

// zkfcNote mentions the ZKFCs that seem to be stopped. That is no fault, because a firewall can refuse connections too. During
// a repair they are stopped on purpose, and could activate an outdated NameNode.
func (d Diagnosis) zkfcNote() string {
	stopped := admin.WithZKFC(d.NameNodesIn(admin.NameNodeActive, admin.NameNodeStandby), admin.ZKFCRefuses)
	if len(stopped) == 0 || !stopped[0].AutomaticFailover {
		return ""
	}
	note := "the ZKFC of " + admin.Names(stopped) + " refuses connections"
	if !slices.ContainsFunc(d.Findings, func(f Finding) bool { return f.Text != "" }) {
		note += ", so THERE MAY BE NO AUTOMATIC FAILOVER: see troubleshooting.md#stop-and-start-the-zkfcs"
	}
	return note
}

func describeState(n admin.NameNode) string {
	if n.State == admin.NameNodeUnknown {
		return fmt.Sprintf("the state of NameNode %s is not known (%s)", n.Name(), n.Error)
	}
	text := fmt.Sprintf("NameNode %s is %s", n.Name(), n.State)
	if n.SafeMode {
		text += " in safe mode"
	}
	if n.LastTxID > 0 {
		text += fmt.Sprintf(" at txid %d", n.LastTxID)
	}
	if n.State == admin.NameNodeStandby && !n.HasReported() { // Hadoop 2.7 reports no metrics while a download hangs.
		text += fmt.Sprintf(", but it is not known whether it is tailing edits (%s)", n.Error)
	}
	return text
}

func (d Diagnosis) lastCallNote(now time.Time) string {
	if d.LastCall == nil {
		return ""
	}
	return fmt.Sprintf("the active NameNode's last call came from %s %s", d.LastCall.Client, ago(d.LastCall.At, now))
}

func (d Diagnosis) checkpointNote(now time.Time) string {
	var checkpoint time.Time
	for _, n := range d.NameNodes {
		if n.LastCheckpoint.After(checkpoint) {
			checkpoint = n.LastCheckpoint
		}
	}
	var parts []string
	if d.OldestTxID > 0 {
		parts = append(parts, fmt.Sprintf("the oldest retained edit is txid %d", d.OldestTxID))
	}
	if !checkpoint.IsZero() {
		parts = append(parts, "last checkpoint "+ago(checkpoint, now))
	}
	if !d.LastPurge.IsZero() {
		parts = append(parts, "last purge "+ago(d.LastPurge, now))
	}
	if d.mostReport(func(h *health.Journal) bool { return h.PurgeOverdue }) {
		parts = append(parts, "NOTHING HAS BEEN PURGED FOR DAYS: is the standby creating checkpoints?")
	}
	return strings.Join(parts, "; ")
}

// rollbackNote mentions a rollback until its discarded edits are a week old and the edit log has passed their txids.
func (d Diagnosis) rollbackNote(now time.Time) string {
	all := d.discarded()
	if len(all) == 0 {
		return ""
	}
	latest := all[0]
	passed := slices.ContainsFunc(d.Nodes, func(n Node) bool { return n.Last > latest.Last })
	if passed && now.Sub(latest.Written) >= 7*24*time.Hour {
		return ""
	}
	return fmt.Sprintf("a rollback has discarded txids %s (last written %s); make sure that every NameNode except the one that ran the "+
		"rollback has been bootstrapped since then", latest.Range, ago(latest.Written, now))
}

// versionNotes names each node whose VERSION is not fully known, and the first two nodes that differ in a field that an upgrade changes.
func (d Diagnosis) versionNotes() []string {
	var notes []string
	driftFound := false
	for i, n := range d.Polls.Now.Nodes {
		if n.StorageError != "" {
			notes = append(notes, fmt.Sprintf("the VERSION file of %s could not be fully compared: %s", n.Address, n.StorageError))
		}
		for _, other := range d.Polls.Now.Nodes[:i] {
			drift := n.Storage.Drift(other.Storage)
			if drift != "" && !driftFound {
				notes = append(notes,
					fmt.Sprintf("the VERSION files on %s and %s differ (%s): %s", n.Address, other.Address, drift, admin.DriftRemedy))
				driftFound = true
			}
		}
	}
	return notes
}

// formatNote mentions a format that is no longer a fault.
func (d Diagnosis) formatNote() string {
	if d.Replaced == nil || findFormat(d) != nil {
		return ""
	}
	return d.Replaced.String() + "; 'journalnode undo-format --dry-run' shows whether those edits can be restored"
}

func (d Diagnosis) holesNote() string {
	holes := d.harmlessHoles()
	if len(holes) == 0 {
		return ""
	}
	return "no node has txids " + admin.FormatRanges(holes) + ", but each NameNode has a later fsimage"
}

// ago describes a time relative to now. The time comes from another machine, whose clock may be ahead.
func ago(t, now time.Time) string {
	if now.Sub(t) < time.Second {
		return "just now"
	}
	return humanize.RelTime(t, now, "ago", "")
}
