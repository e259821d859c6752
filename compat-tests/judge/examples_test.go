package judge_test

import (
	"slices"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/sim-tests/history"
)

const a, b, c = 0, 1, 2

type steps = []history.Step

// by returns a step by a NameNode that receives node C's responses first.
func by(nameNode int, kind history.Kind, mishaps ...history.Mishap) history.Step {
	return history.Step{Kind: kind, NameNode: nameNode, N: 1, Pick: 20, Order: [...]int{c, b, a, 3, 4}, Mishaps: mishaps}
}

func at(node int, kind history.Kind) history.Step { return history.Step{Kind: kind, Node: node} }

func hit(node int, call history.Call, fate history.Fate) history.Mishap {
	return history.Mishap{Node: node, Call: call, Fate: fate, Op: 1, Onward: fate == history.Lost}
}

func without(node int) history.Mishap { return hit(node, history.First, history.Lost) }

// example returns a history that activates a NameNode and then runs the steps in rest.
func example(tailing bool, rest steps) history.History {
	return history.History{
		Nodes: nodeCount, Tailing: tailing, ScrubEvery: time.Hour, StaysDown: -1,
		Steps: slices.Concat(steps{by(0, history.Activate)}, rest),
	}
}

// TestRareDifferences runs handwritten histories for the rows of docs/internals/differences.md that random histories do
// not reach, and in which gojn could do worse than the Java JournalNode, or once did.
func TestRareDifferences(t *testing.T) {
	if !long() {
		t.Skip("runs with COMPAT_LONG=1")
	}
	write := func(count int, size uint64, mishaps ...history.Mishap) history.Step {
		s := by(0, history.Write, mishaps...)
		s.N, s.Pick = count, size
		return s
	}
	lost := func(call history.Call, nodes ...int) (mishaps []history.Mishap) {
		for _, node := range nodes {
			mishaps = append(mishaps, history.Mishap{Node: node, Call: call})
		}
		return mishaps
	}
	onlyC, hearsCLast, tail := by(1, history.Activate, lost(history.NewEpoch, a, b)...), by(2, history.Activate), by(1, history.Tail)
	hearsCLast.Order = [...]int{a, b, c, 3, 4}
	court := newClusterPair(t, hadoop.Hadoop342, newBinaries(t))
	for _, row := range []struct {
		name  string
		conf  hadoop.Properties
		steps steps
		want  []verdict
	}{
		{"a standby gets 9 MB in one answer", nil, steps{write(150, 20_000), write(150, 20_000), write(150, 20_000), tail}, nil},
		{
			"a standby lags by more than the cache", hadoop.Properties{"dfs.journalnode.edit-cache-size.bytes": "25000"},
			steps{write(10, 1000), write(10, 1000), write(10, 1000), write(10, 1000), tail, tail}, nil,
		},
		{
			"a recovery's source sends 12 KiB a second",
			hadoop.Properties{"dfs.image.transfer.bandwidthPerSec": "12288", "dfs.image.transfer.timeout": "3500"},
			steps{
				write(12, 20_000, without(c)), by(0, history.Shutdown, without(c)), by(0, history.Activate, without(b)),
				{Kind: history.Purge, Order: tail.Order}, by(0, history.Shutdown),
			}, nil,
		},
		{
			"a node that missed the election has an empty segment", nil,
			steps{by(0, history.Roll, lost(history.Begin, a, b, c)...), by(1, history.Activate, slices.Concat(
				lost(history.NewEpoch, c), lost(history.PrepareRecovery, c), lost(history.JournaledEdits, a, b))...)},
			[]verdict{javaNoWriter},
		},
		{
			"a node has promised more than the others", nil,
			steps{onlyC, onlyC, {Kind: history.Sleep, For: speedup * 10 * time.Second}, hearsCLast, by(2, history.Write, without(a))},
			[]verdict{javaRefused},
		},
		{
			"a NameNode takes over in the middle of the log", nil,
			steps{write(1, 20), tail, write(1, 20), write(1, 20), by(1, history.Activate, lost(history.Reads, a, b)...)}, []verdict{excused(wrongTxID)},
		},
		{
			"a NameNode takes over after a first transaction that one node has", nil,
			steps{
				by(0, history.Roll, lost(history.Begin, a, b)...), by(1, history.Tail, lost(history.JournaledEdits, a, b)...),
				by(1, history.Activate, without(c)),
			}, []verdict{excused(wrongTxID)},
		},
	} {
		court.java.extra, court.ours.extra = row.conf, row.conf
		if tr := court.runTrial(example(true, row.steps), allOurs, fastTiming); !slices.Equal(tr.verdicts, row.want) {
			t.Errorf("%s: want %v\n%s", row.name, row.want, &tr.transcript)
		} else if *show {
			t.Log(&tr.transcript)
		}
	}
}

// TestEachExcuse runs a handwritten history for each excuse, since random histories rarely reach some of them. Where
// possible, the history shows that Java JournalNodes lose the edit that gojn's refusal protects.
func TestEachExcuse(t *testing.T) {
	if !long() {
		t.Skip("runs with COMPAT_LONG=1")
	}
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
		wrongTxID: {true, steps{
			by(0, history.Write), by(1, history.Tail), by(0, history.Write),
			by(1, history.Activate, history.Mishap{Node: a, Call: history.Reads}, history.Mishap{Node: b, Call: history.Reads}),
		}},
		damagedDownload: {false, steps{
			by(0, history.Write, without(c)), by(0, history.Shutdown, hit(b, history.Finalize, history.Killed)),
			{Kind: history.WrongBit, Node: a, Pick: 5}, by(0, history.Activate),
		}},
	}
	court := newClusterPair(t, hadoop.Hadoop342, newBinaries(t))
	for _, e := range excuses {
		tr := court.runTrial(example(e == wrongTxID, examples[e].steps), allOurs, fastTiming)
		lost := tr.counters[historiesJavaLost] > 0
		if !slices.Equal(tr.verdicts, []verdict{excused(e)}) || lost != examples[e].javaLoses {
			t.Errorf("want %q, and a loss on Java's nodes: %v\n%s", e, examples[e].javaLoses, &tr.transcript)
		} else if *show {
			t.Log(&tr.transcript)
		}
	}
}
