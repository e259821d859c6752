package diagnose

import (
	"fmt"
	"slices"
	"time"

	"github.com/dustin/go-humanize/english"

	"gojn/internal/admin"
	"gojn/internal/fault"
	"gojn/storage"
)

// This file has the rules and notes for a failover that does not happen, is slow, or would fail. The rules rest on a stalled standby.
// Each age is measured on the clock of the machine that reports it, so the clocks need not agree.

// manyUnreadSegments is more segments than the active NameNode finalizes while a healthy standby sleeps.
const manyUnreadSegments = 10

// findDeadActive finds a NameNode that cannot be reached and has stopped writing. Even an idle NameNode writes whenever a
// standby asks for a roll. It does not in safe mode, which dfsadmin enters on all NameNodes at once.
func findDeadActive(d Diagnosis) []Finding {
	var names []string
	for _, n := range d.NameNodesIn(admin.NameNodeActive, admin.NameNodeUnknown) {
		if !n.Unreachable {
			return nil
		}
		names = append(names, n.Name())
	}
	sameTxID := func(a, b admin.Node) bool { return a.Last == b.Last }
	if len(names) == 0 || d.NoneActive() || d.writerStateChanged() || !slices.EqualFunc(d.Polls.First.Nodes, d.Polls.Now.Nodes, sameTxID) {
		return nil
	}
	if len(d.Nodes)-d.Count(Node.hasClosedSegment) < d.Majority {
		return Finding{}.describe("the active NameNode seems dead, and no standby has taken over: %s cannot be reached, and most nodes "+
			"no longer have its segment open", joinNames(names))
	}
	silence, _ := d.sinceLastCall()
	for _, standby := range d.NameNodes {
		if isStalled(standby) && !standby.SafeMode && standby.Tailer.AsksForRolls && silence > stallLimit(standby.Tailer) {
			return Finding{}.describe("the active NameNode seems dead, and no standby has taken over: %s cannot be reached, and nothing "+
				"has been written for %v although NameNode %s is configured to trigger edit log rolls",
				joinNames(names), silence.Round(time.Second), standby.Name())
		}
	}
	return nil
}

// fencingNote mentions settings with which a ZKFC cannot fence a dead machine, or needs more than a minute for it.
func (d Diagnosis) fencingNote() string {
	for _, n := range d.NameNodes {
		effect := fmt.Sprintf("fencing takes %.0f seconds", n.Fencing.Takes.Seconds())
		if n.Fencing.Fails {
			effect = "THERE IS NO AUTOMATIC FAILOVER, because sshfence cannot log in to it"
		}
		if n.Fencing.Fails || n.Fencing.Takes > time.Minute {
			return fmt.Sprintf("if the active NameNode's machine is dead, %s (by the settings of NameNode %s). The clients have their own "+
				"timeouts, which this command cannot see: see operations.md#fail-over-from-a-dead-machine", effect, n.Name())
		}
	}
	return ""
}

// HasMajorityForFailover reports whether enough nodes would serve a NameNode with a new epoch.
func (d Diagnosis) HasMajorityForFailover() bool {
	return d.Count(func(n Node) bool { return n.isReady() || n.WorstFault().Kind == fault.PromisedMore }) >= d.Majority
}

// NextActive returns the standby that its ZKFC may be about to activate, while no NameNode is seen to be active. A NameNode still
// calls itself a standby while it takes an epoch and recovers the last segment.
func (d Diagnosis) NextActive() (_ admin.NameNode, found bool) {
	const takeover = time.Minute
	silence, known := d.sinceLastCall()
	standbys := d.NameNodesIn(admin.NameNodeStandby)
	callers := slices.DeleteFunc(slices.Clone(standbys), func(n admin.NameNode) bool { return !d.CalledLast(n) })
	hiddenWriter := known && silence < time.Second && len(callers) == 0 // A firewall may hide it.
	if d.SeesActive() || hiddenWriter || d.Has(DeadActive) || d.EndangersEdits() || !d.HasMajorityForFailover() {
		return admin.NameNode{}, false
	}
	for _, n := range append(callers, standbys...) {
		wait := n.Fencing.Session + n.Fencing.Takes
		isRecent := silence < n.Tailer.Period+wait+takeover // An idle NameNode was silent before it died.
		if wait > 0 && !n.Fencing.Fails && n.ZKFC != admin.ZKFCRefuses && isRecent {
			return n, true
		}
	}
	return admin.NameNode{}, false
}

func (d Diagnosis) failoverNote() string {
	n, found := d.NextActive()
	if !found {
		return ""
	}
	return fmt.Sprintf("a failover may be under way: the ZKFC of NameNode %s needs about %.0f seconds if a machine is dead. "+
		"Run this command again before you intervene", n.Name(), (n.Fencing.Session + n.Fencing.Takes).Seconds())
}

// CalledLast reports whether the latest call of a writer came from n's host.
func (d Diagnosis) CalledLast(n admin.NameNode) bool {
	return d.LastCall != nil && n.IsAt(d.LastCall.Client)
}

// sinceLastCall returns the time since a writer last called a node, or 0 if that is unknown. It ignores the nodes that are
// behind, which the writer may be unable to reach.
func (d Diagnosis) sinceLastCall() (_ time.Duration, known bool) {
	var ages []time.Duration
	for _, n := range d.Nodes {
		if n.Health != nil && n.Health.LastCall != nil && n.Lag == 0 {
			ages = append(ages, n.Since(n.Health.LastCall.At))
		}
	}
	if len(ages) == 0 {
		return 0, false
	}
	return slices.Min(ages), true
}

// findStandbyCannotRead finds the standbys that do not read finalized segments. A healthy standby reads none while it saves a
// checkpoint, which may take very long. But it begins no checkpoint unless it has applied an edit since the last one.
func findStandbyCannotRead(d Diagnosis) []Finding {
	if findDeadActive(d) != nil { // A standby also reads nothing while it waits for that NameNode to roll.
		return nil
	}
	var findings []Finding
	for _, n := range d.StuckStandbys() {
		t := n.Tailer
		mayBeSaving := n.LastTxID != n.CheckpointTxID || t.SinceCheckpoint <= stallLimit(t) || t.SavesLegacyImage
		// The open segment must follow an unread one. Its age is then the least time for which that one has been readable.
		hasOldSegment := func(node Node) bool {
			return node.Health != nil && node.Segment > n.LastTxID+1 && node.Since(node.Health.WritingSince) > stallLimit(t)
		}
		hadTime := slices.ContainsFunc(d.Nodes, hasOldSegment) || (t.AsksForRolls && d.unreadSegments(n) >= manyUnreadSegments)
		if hadTime && !mayBeSaving {
			findings = append(findings, Finding{NameNode: n}.describe(
				"NameNode %s cannot read the edit log, and may abort in a failover: it %s", n.Name(), d.describeStall(n))...)
		}
	}
	return findings
}

// StuckStandbys returns the stalled standbys that have finalized segments to read. They may be unable to take over. It omits
// those that need edits which the journal lacks, because other rules report them.
func (d Diagnosis) StuckStandbys() []admin.NameNode {
	return slices.DeleteFunc(slices.Clone(d.NameNodes), func(n admin.NameNode) bool {
		return !isStalled(n) || d.unreadSegments(n) == 0 || !d.HasAllEditsAfter(n.LastTxID)
	})
}

// isStalled reports whether a standby has applied nothing for longer than its settings explain. That alone is no fault: it
// may be saving a checkpoint, or have nothing to read.
func isStalled(n admin.NameNode) bool {
	return n.State == admin.NameNodeStandby && n.HasReported() && n.Tailer.SinceLoad > stallLimit(n.Tailer)
}

// stallLimit returns how long a healthy standby may go without applying an edit.
func stallLimit(t admin.Tailer) time.Duration {
	// The margin allows for the time that a roll and a read take, and for the ten seconds for which Hadoop caches metrics.
	const margin = 20 * time.Second
	return 2*t.Period + margin
}

func (d Diagnosis) unreadSegments(n admin.NameNode) int {
	return len(slices.DeleteFunc(d.Polls.Now.Segments(), func(r storage.Range) bool { return r.Last <= n.LastTxID }))
}

func (d Diagnosis) describeStall(n admin.NameNode) string {
	return fmt.Sprintf("has applied no edits for %v, and has not read %s",
		n.Tailer.SinceLoad.Round(time.Second), english.Plural(d.unreadSegments(n), "finalized segment", ""))
}

// stuckStandbyNotes mentions each stuck standby until there is enough evidence for a finding.
func (d Diagnosis) stuckStandbyNotes() []string {
	advice := "It may be saving a checkpoint, but do not fail over to it yet"
	if d.Has(DeadActive) {
		advice = "It may only be waiting for a roll, but check its log before you make it active"
	}
	var notes []string
	for _, n := range d.StuckStandbys() {
		if !slices.ContainsFunc(d.Findings, func(f Finding) bool { return f.Cause == StandbyCannotRead && f.NameNode == n }) {
			notes = append(notes, fmt.Sprintf("NameNode %s %s. %s: see troubleshooting.md#a-standby-cannot-read",
				n.Name(), d.describeStall(n), advice))
		}
	}
	return notes
}
