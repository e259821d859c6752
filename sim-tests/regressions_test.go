package simtests

import (
	"os"
	"slices"
	"testing"
	"time"

	. "gojn/sim-tests/history" //nolint:revive,staticcheck // the histories read as sentences
)

const nodeA, nodeB, nodeC = 0, 1, 2

// stepBy returns a step for the given NameNode in which node C responds first.
func stepBy(nameNode int, kind Kind, mishaps ...Mishap) Step {
	return Step{Kind: kind, NameNode: nameNode, N: 1, Pick: 40, Order: [MaxNodes]int{2, 1, 0, 3, 4}, Mishaps: mishaps}
}

func stepOn(node int, kind Kind) Step { return Step{Kind: kind, Node: node} }

func lostFrom(node int, from Call) Mishap {
	return Mishap{Node: node, Call: from, Fate: Lost, Onward: true}
}

// TestRegressionHistories: histories that once exposed bugs still pass. They are written out so that they do not depend on the
// generator.
func TestRegressionHistories(t *testing.T) {
	three := Site{Nodes: 3, ScrubEvery: 10 * time.Second, StaysDown: -1}
	tailing, syncing := three, three
	tailing.Tailing, syncing.SyncEvery = true, 10*time.Second
	catchingUp := tailing
	catchingUp.CatchUpInProgress = true
	for name, h := range map[string]History{
		"a standby read the last batch of a node that had missed the election and then heard the writer": {Site: tailing, Steps: []Step{
			stepBy(0, Activate), stepBy(2, Tail), stepBy(0, Write, lostFrom(nodeA, First), lostFrom(nodeB, First)),
			stepBy(1, Activate, lostFrom(nodeC, First)), stepBy(1, Write), stepBy(2, Tail),
		}},
		"a standby read a stale segment up to the committed txid of the next writer": {Site: tailing, Steps: []Step{
			stepBy(0, Activate), stepBy(0, Write, lostFrom(nodeA, First), lostFrom(nodeB, First)),
			stepBy(1, Activate, lostFrom(nodeC, First)), stepBy(1, Write),
			stepBy(2, Tail),
		}},
		"a wiped node voted as soon as a writer had started an empty segment": {Site: three, Steps: []Step{
			stepBy(0, Activate), stepOn(nodeC, Kill), stepBy(0, Roll), stepBy(0, Write), stepOn(nodeC, Start),
			stepBy(0, Roll, Mishap{Node: nodeA, Call: StartSegment, Fate: Held, Onward: true},
				Mishap{Node: nodeB, Call: StartSegment, Fate: Held, Onward: true},
				lostFrom(nodeC, First)),
			stepOn(nodeA, Wipe), stepOn(nodeA, Start), {Kind: Join, Node: nodeA, N: 1}, stepBy(0, Resume),
			stepOn(nodeA, PowerCut), stepOn(nodeA, Start), stepBy(1, Activate, lostFrom(nodeB, First)),
		}},
		"and a writer began at txid 1 with it and a node that had no segment": {Site: three, Steps: []Step{
			stepOn(nodeC, Kill), stepBy(0, Activate), stepBy(0, Write), stepOn(nodeC, Start),
			stepBy(0, Roll, Mishap{Node: nodeA, Call: StartSegment, Fate: Held, Onward: true},
				Mishap{Node: nodeB, Call: StartSegment, Fate: Held, Onward: true},
				lostFrom(nodeC, First)),
			stepOn(nodeA, Wipe), stepOn(nodeA, Start), {Kind: Join, Node: nodeA, N: 1}, stepBy(0, Resume),
			stepBy(1, Activate, lostFrom(nodeB, First)),
		}},
		"a node that was formatted within a second of being emptied voted": {Site: three, Steps: []Step{
			stepBy(0, Activate), stepBy(0, Roll, lostFrom(nodeC, StartSegment)), stepOn(nodeB, Empty),
			{Kind: Join, Node: nodeB, N: 1}, stepBy(1, Activate, lostFrom(nodeA, First)),
		}},
		"an upgrade after a finalization that had failed left a directory that no start could open": {Site: three, Steps: []Step{
			stepBy(0, Upgrade), stepBy(0, FinalizeUpgrade, Mishap{Node: nodeC, Call: First, Fate: DiskError, Op: 2}), stepBy(0, Upgrade),
		}},
		"a node that had fetched a segment, and was emptied while it ran, could fetch no other": {Site: syncing, Steps: []Step{
			stepBy(0, Activate), stepBy(0, Roll, lostFrom(nodeC, First)), stepBy(0, Roll), stepBy(0, Write),
			{Kind: Sleep, For: 12 * time.Second},
			stepOn(nodeC, Empty), {Kind: Join, Node: nodeC, N: 1},
		}},
		"a repair took the segment of a node that had missed a rollback": {Site: three, Steps: []Step{
			stepBy(0, Upgrade), stepBy(0, Shutdown), {Kind: Rollback, N: 1, Node: nodeA, Order: [MaxNodes]int{0, 1, 2}},
			stepBy(1, Activate),
			stepBy(1, Write), {Kind: WrongPlace, Node: nodeB, Pick: 1}, stepOn(nodeB, Stop), stepOn(nodeB, Start), stepBy(2, Activate),
		}},
		"a sector of the next segment in a finalized one kept that from being repaired": {Site: syncing, Steps: []Step{
			stepBy(0, Activate), stepBy(0, Activate), {Kind: Write, N: 3, Pick: 2227},
			{Kind: WrongPlace, Node: nodeB, N: 1, Pick: 11372217529002443304},
		}},
		"a standby that could not read the last batch took over inside the finalized segment": {Site: tailing, Steps: []Step{
			stepBy(0, Activate), stepBy(0, Write), stepBy(1, Tail), stepBy(0, Write),
			stepBy(1, Activate, Mishap{Node: nodeA, Call: Reads}, Mishap{Node: nodeB, Call: Reads}),
		}},
		"a standby that had read a first transaction from one node took over after it with the others": {Site: tailing, Steps: []Step{
			stepBy(0, Activate), stepBy(0, Roll, lostFrom(nodeA, Begin), lostFrom(nodeB, Begin)),
			stepBy(1, Tail, Mishap{Node: nodeA, Call: JournaledEdits}, Mishap{Node: nodeB, Call: JournaledEdits}),
			stepBy(1, Activate, lostFrom(nodeC, First)),
		}},
		"a node that had missed only the finalization of a recovery withheld the last batch from a standby": {Site: catchingUp, Steps: []Step{
			stepBy(0, Activate, lostFrom(nodeA, First)), stepBy(0, Write), stepBy(1, Tail), stepBy(0, Write),
			stepBy(1, Activate, Mishap{Node: nodeB, Call: Finalize}, Mishap{Node: nodeA, Call: Reads},
				Mishap{Node: nodeC, Call: Reads}), stepBy(1, Tail),
		}},
		"--follow waited for the empty segment of a start that only one node had accepted": {Site: catchingUp, Steps: []Step{
			{Kind: Follow}, stepBy(0, Activate), stepBy(0, Roll, lostFrom(nodeA, Begin), lostFrom(nodeB, Begin)),
			stepBy(2, Tail, Mishap{Node: nodeA, Call: JournaledEdits}, Mishap{Node: nodeB, Call: JournaledEdits}),
			stepBy(2, Activate, Mishap{Node: nodeC, Call: PrepareRecovery}, Mishap{Node: nodeC, Call: AcceptRecovery},
				Mishap{Node: nodeC, Call: Finalize}),
			stepBy(1, Activate, lostFrom(nodeC, First)), {Kind: Sleep, For: 3 * time.Second},
			stepBy(0, Tail), stepBy(0, Tail), stepBy(0, Tail), stepBy(0, Tail), // --follow is awaited only before some steps, chosen at random
		}},
		"a node that had promised more than the writer's epoch fetched nothing": {Site: syncing, Steps: []Step{
			stepBy(0, Activate), stepBy(0, Roll, lostFrom(nodeC, First)), stepBy(0, Write),
			stepBy(1, Activate, lostFrom(nodeA, NewEpoch), lostFrom(nodeB, NewEpoch)),
			stepBy(1, Activate, lostFrom(nodeA, NewEpoch), lostFrom(nodeB, NewEpoch)),
			stepBy(1, Activate, lostFrom(nodeA, NewEpoch), lostFrom(nodeB, NewEpoch)), stepOn(nodeC, Kill),
			stepBy(0, Activate), stepOn(nodeC, Start),
		}},
	} {
		t.Run(name, func(t *testing.T) {
			for h.Seed = range 5 { // what a power cut leaves
				r := run(t, h, nil)
				if *tracing {
					r = run(t, h, os.Stdout)
				}
				if r.Rule != "" {
					t.Fatal(describe(h, r))
				}
			}
		})
	}
}

// TestNodeUnawareOfFailoverOffersDroppedBatch: a node that missed a failover offers its dropped batch to a standby
// until the new writer contacts it. The node cannot know that the batch was dropped, and the simulation tolerates no
// other offer of a dropped edit.
func TestNodeUnawareOfFailoverOffersDroppedBatch(t *testing.T) {
	missed := []Step{stepBy(0, Activate), stepBy(2, Tail), stepBy(0, Write, lostFrom(nodeA, First), lostFrom(nodeB, First)),
		stepBy(1, Activate, lostFrom(nodeC, First))}
	for want, then := range map[int][]Step{1: {stepBy(2, Tail)}, 0: {stepBy(1, Write), stepBy(2, Tail)}} {
		h := History{Nodes: 3, Tailing: true, ScrubEvery: 10 * time.Second, StaysDown: -1, Steps: slices.Concat(missed, then)}
		r := run(t, h, nil)
		if got := r.Counts[cannotKnow+errUnawareNode.Error()]; r.Rule != "" || got != want {
			t.Errorf("excused %d times, want %d\n%s", got, want, describe(h, r))
		}
	}
}
