package judge_test

import (
	"slices"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/sim-tests/history"
)

// TestEachExcuse runs a history for each excuse, as seeds meet some of them rarely. Where a history can show it, Java's nodes lose the
// edit that the refusal protects.
func TestEachExcuse(t *testing.T) {
	if !long() {
		t.Skip("runs with COMPAT_LONG=1")
	}
	const a, b, c = 0, 1, 2
	type steps = []history.Step
	by := func(nameNode int, kind history.Kind, mishaps ...history.Mishap) history.Step {
		return history.Step{Kind: kind, NameNode: nameNode, N: 1, Pick: 20, Order: [...]int{c, b, a, 3, 4}, Mishaps: mishaps}
	}
	at := func(node int, kind history.Kind) history.Step { return history.Step{Kind: kind, Node: node} }
	hit := func(node int, call history.Call, fate history.Fate) history.Mishap {
		return history.Mishap{Node: node, Call: call, Fate: fate, Op: 1, Onward: fate == history.Lost}
	}
	without := func(node int) history.Mishap { return hit(node, history.First, history.Lost) }
	wipeA := steps{at(a, history.Wipe), at(a, history.Start), at(a, history.Join)}
	overwriteA := steps{at(a, history.Kill), at(a, history.WrongPlace), at(a, history.Start)}

	examples := map[excuse]struct {
		javaLoses bool
		steps     steps
	}{
		noVote: {true, slices.Concat(steps{by(0, history.Write, without(c))}, wipeA, steps{by(1, history.Activate, without(b))})},
		emptied: {true, steps{
			at(a, history.Empty), by(0, history.Write, without(c)), at(a, history.Kill), at(a, history.Start), at(a, history.Join),
			by(1, history.Activate, without(b)),
		}},
		cannotAsk: {false, slices.Concat(wipeA, steps{by(0, history.Roll, hit(c, history.StartSegment, history.Killed))})},
		fencedElsewhere: {false, slices.Concat(wipeA, steps{
			by(0, history.Roll, hit(a, history.StartSegment, history.Held), hit(c, history.StartSegment, history.Lost)),
			by(1, history.Activate, without(a), hit(b, history.NewEpoch, history.Lost)), by(0, history.Resume),
		})},
		damagedCopy: {true, slices.Concat(
			steps{by(0, history.Write, without(c)), at(b, history.Kill)}, overwriteA, steps{by(1, history.Activate)})},
		unknownEnd: {true, slices.Concat(
			steps{by(0, history.Write, without(c), hit(b, history.Journal, history.AnswerHeld))}, overwriteA,
			steps{by(1, history.Activate, without(b)), by(0, history.Resume)})},
		damagedDownload: {false, steps{
			by(0, history.Write, without(c)), by(0, history.Shutdown, hit(b, history.Finalize, history.Killed)),
			{Kind: history.WrongBit, Node: a, Pick: 5}, by(0, history.Activate),
		}},
	}
	court := newCourt(t, hadoop.Hadoop342, newBinaries(t))
	for _, e := range excuses {
		example := examples[e]
		h := history.History{
			Site:  history.Site{Nodes: nodeCount, ScrubEvery: time.Hour, StaysDown: -1},
			Steps: slices.Concat(steps{by(0, history.Activate)}, example.steps),
		}
		tr := court.try(h, allOurs, false)
		lost := tr.figures[historiesJavaLost] > 0
		if !slices.Equal(tr.verdicts, []verdict{excused(e)}) || lost != example.javaLoses {
			t.Errorf("want %q, and a loss on Java's nodes: %v\n%s", e, example.javaLoses, &tr.protocol)
		} else if *show {
			t.Log(&tr.protocol)
		}
	}
}
