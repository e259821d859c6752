package simtests

import (
	"slices"
	"testing"
	"time"

	. "gojn/sim-tests/history" //nolint:revive,staticcheck // the histories read as sentences
)

// TestBackupAndFollowRegressions: histories that once exposed bugs in backup or edits dump --follow still pass.
func TestBackupAndFollowRegressions(t *testing.T) {
	activate, write, roll, discard, backUp := stepBy(0, Activate), stepBy(0, Write), stepBy(0, Roll), stepBy(0, Discard), Step{Kind: Backup}
	discard.N = 0 // the last segment
	// With this Pick the follower begins at txid 1, is slow to download, and the history first waits for it after six
	// more steps.
	follow, slow := Step{Kind: Follow, Pick: 4}, Step{Kind: Follow, Pick: 4, N: 5}
	// B then does not list its last segment.
	hide := []Step{{Kind: WrongPlace, Node: nodeB, Pick: 1}, stepOn(nodeB, Stop), stepOn(nodeB, Start)}
	for name, steps := range map[string][]Step{
		"a backup succeeded without a segment that one node had missed and one did not list, as it was damaged": slices.Concat(
			[]Step{activate, stepBy(0, Roll, lostFrom(nodeA, First))}, hide, []Step{backUp}),
		"a follower took those two nodes for restored": slices.Concat(
			[]Step{activate, stepBy(0, Roll, lostFrom(nodeA, First)), follow, stepOn(nodeC, Kill)}, hide, []Step{follow, follow}),
		"a backup that was slow beside a discard went on with the new log": {
			activate, roll, write, activate, write, {Kind: Backup, Pick: 4, N: 6}, stepBy(0, Discard), activate, roll, roll, write, roll,
		},
		"a follower downloaded from nodes that were formatted after it had asked them": {
			activate, write, roll, follow, write, slow, stepBy(0, Format), activate, write, roll, write, follow,
		},
		"a follower went on in a segment that was discarded and written again": {
			activate, roll, write, follow, discard, activate, write, write, roll,
		},
		"and in one that had been finalized with an earlier end": {
			activate, roll, write, stepBy(0, Shutdown), follow, discard, activate, write, write, write, roll,
		},
		"and waited for the next segment while that one was open": {
			activate, roll, write, stepBy(0, Shutdown), follow, discard, activate, write, write, write, write, write,
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := History{Nodes: 3, ScrubEvery: 10 * time.Second, StaysDown: -1, Steps: steps}
			if r := run(t, h, nil); r.Rule != "" {
				t.Error(describe(h, r))
			}
		})
	}
}

// TestBackupDuringRepair: a backup does not succeed without a segment that a node repaired between the backup's
// manifest request and its health request.
func TestBackupDuringRepair(t *testing.T) {
	torn := stepBy(0, Write, Mishap{Node: nodeB, Call: Journal, Fate: PowerOff, Op: 3})
	torn.N, torn.Pick = 5, 184
	// The seed tears the batch, and the Pick holds the backup after the manifests.
	h := History{Seed: 11085, Nodes: 5, ScrubEvery: time.Minute, StaysDown: -1, Steps: []Step{
		stepBy(1, Activate), stepBy(0, Activate, lostFrom(nodeA, First), lostFrom(nodeC, First)), torn, stepOn(nodeB, Start),
		{Kind: Backup, N: 2, Pick: 0x4a80f86bb5aa2f7b},
	}}
	if r := run(t, h, nil); r.Rule != "" {
		t.Error(describe(h, r))
	}
}
