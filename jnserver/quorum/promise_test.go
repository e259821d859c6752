package quorum

import (
	"math"
	"strings"
	"testing"

	"gojn/storage"
)

// TestHigherPromiseIsRelayed: a node relays a peer's higher promise to NameNodes, unless it has never promised an epoch
// itself or the value is implausible.
func TestHigherPromiseIsRelayed(t *testing.T) {
	for _, c := range []struct {
		own, heard storage.Epoch
		want       bool
	}{
		{3, 4, true}, {3, 1003, true}, {3, 3 + maxPromiseLead, true}, {3, 4 + maxPromiseLead, false}, {3, 3, false}, {3, 2, false}, {0, 7, false},
		{3, -1, false}, {3, math.MinInt64, false}, {3, math.MaxInt64, false}, {storage.MaxLearned - 1, storage.MaxLearned, false},
	} {
		if got := ShouldRelayPromise(c.own, c.heard); got != c.want {
			t.Errorf("%+v", c)
		}
	}
}

// TestPromisedTooMuch: a node's promise is too high only if a majority may have a segment open for one writer with a
// lower epoch, and not if that writer is fenced.
func TestPromisedTooMuch(t *testing.T) {
	open, java, closed := Node{Promised: 3, Writing: Yes}, Node{Promised: 3, Java: true}, Node{Promised: 3, Writing: No}
	silent, promised := Node{Error: "down"}, Node{Promised: 9, Writing: No}
	for name, c := range map[string]struct {
		others []Node
		want   Verdict
	}{
		"the others serve a writer": {[]Node{open, open}, Yes},
		"Java's do":                 {[]Node{java, java}, Yes},
		"three of five do":          {[]Node{open, java, promised, open}, Yes},
		"a roll":                    {[]Node{open, closed}, Unknown},
		"one is silent":             {[]Node{open, silent}, Unknown},
		"two writers' segments":     {[]Node{open, {Promised: 2, Writing: Yes}}, Unknown},
		"the writer is fenced":      {[]Node{open, promised}, No},
		"this node is behind":       {[]Node{{Promised: 10, Writing: Yes}, {Promised: 10, Writing: Yes}}, No},
		"they serve its writer":     {[]Node{{Promised: 9, Writing: Yes}, {Promised: 9, Writing: Yes}}, No},
		"Java's have had no writer": {[]Node{{Java: true}, {Java: true}}, Unknown},
		"no others":                 {nil, No},
	} {
		got, writer := PromisedAboveWriter(9, Others{Nodes: len(c.others) + 1, Answers: c.others})
		if got != c.want || (writer == 3) != (got == Yes) {
			t.Errorf("%s: %v, epoch %d", name, got, writer)
		}
	}
}

// TestPromiseRemedy: the advice says that one failover is enough only if every majority includes a node that reports
// the promise.
func TestPromiseRemedy(t *testing.T) {
	names, java := Node{ReportedPromise: 9}, Node{ReportedPromise: 3}
	for _, c := range []struct {
		promised storage.Epoch
		others   []Node
		want     string
	}{
		{9, []Node{names, java}, "but a failover does"},
		{9, []Node{java, java}, "among the first to answer"},
		{9, []Node{names, names, java, java}, "but a failover does"},
		{9, []Node{names, java, java, java}, "among the first to answer"},
		{math.MaxInt64, []Node{java, java}, "too high to come from a NameNode"},
	} {
		if got := PromiseRemedy(c.promised, 3, Others{Nodes: len(c.others) + 1, Answers: c.others}); !strings.Contains(got, c.want) {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
