package quorum

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gojn/storage"
)

// parseNodeJournals builds a node from the names of its successive journals, oldest first. A format or an undo has
// replaced each journal with the next. The text "-" stands for an unresponsive node. The journals are:
//
//	old      namespace 1, with txids up to 100 from the writer of epoch 7
//	lag      like old, but missed that writer
//	mute     namespace 1, with txids up to 50 but no vote
//	init     namespace 1 again, with edits that a NameNode has copied
//	blank    namespace 1 again, empty
//	new      namespace 2, empty
//	used     namespace 2, with edits from txid 1 on
//	on       namespace 2, with edits from txid 101 on, from the writer of epoch 7
//	again    namespace 2, with edits from txid 100 on, from a new writer
//	begun    namespace 2, with a writer but no edits
//	fetched  namespace 2, with edits but no writer
//	high     namespace 2, with the highest credible epochs
//	bare     edits without a VERSION file
//	undone   old, restored by an undo; written "undone=" if its namespace was reused
//	wiped    like undone, but without edits or a vote
func parseNodeJournals(text string) NodeJournals {
	one, two := storage.Namespace{NamespaceID: 1}, storage.Namespace{NamespaceID: 2}
	journals := map[string]storage.Summary{
		"old":     {Namespace: one, Votes: true, Promised: 7, Writer: 7, First: 1, Last: 100},
		"lag":     {Namespace: one, Votes: true, Promised: 6, Writer: 6, First: 1, Last: 50},
		"mute":    {Namespace: one, Promised: 7, First: 1, Last: 50},
		"new":     {Namespace: two, Votes: true},
		"used":    {Namespace: two, Votes: true, Promised: 9, Writer: 9, First: 1, Last: 5},
		"on":      {Namespace: two, Votes: true, Promised: 7, Writer: 7, First: 101, Last: 105},
		"init":    {Namespace: one, Votes: true, Promised: 1, Writer: 1, First: 40, Last: 90},
		"blank":   {Namespace: one, Votes: true},
		"undone":  {Namespace: one, Votes: true, Promised: 8, Writer: 7, First: 1, Last: 100},
		"wiped":   {Namespace: one, Promised: 8},
		"begun":   {Namespace: two, Votes: true, Promised: 1, Writer: 1},
		"fetched": {Namespace: two, Votes: true, First: 1, Last: 5},
		"again":   {Namespace: two, Votes: true, Promised: 9, Writer: 9, First: 100, Last: 105},
		"high":    {Namespace: two, Votes: true, Promised: storage.MaxLearned, Writer: storage.MaxLearned},
		"bare":    {First: 1, Last: 100},
	}
	n := NodeJournals{Silent: text == "-"}
	for i, word := range strings.Fields(text) {
		word, reused := strings.CutSuffix(word, "=")
		k := storage.KeptCopy{Name: fmt.Sprint("copy", i), At: time.Unix(int64(i), 0), Holds: n.Now, For: journals[word].Namespace}
		if word == "undone" || word == "wiped" {
			k.Undo = &storage.FormatUndo{Of: journals["old"], Reused: reused, Wiped: word == "wiped", Promised: 8}
		}
		if n.Now = journals[word]; i > 0 {
			n.Kept = append(n.Kept, k)
		}
	}
	return n
}

func parseCluster(nodes string) (keepers []NodeJournals) {
	for text := range strings.SplitSeq(nodes, ", ") {
		keepers = append(keepers, parseNodeJournals(text))
	}
	return keepers
}

// TestPlanLikelyUndo: the plan completes an undo that has begun, and undoes a format that reached only a minority. A
// node that merely missed a format is not mistaken for an undo in progress. After several formats, the plan prefers a
// journal that can be restored without discarding edits.
func TestPlanLikelyUndo(t *testing.T) {
	for nodes, want := range map[string]string{ // the journal, its flag, and the nodes that are done and left
		"old, old, old":                            "0  [] []",
		"old new, old new, old new":                "1  [] []",
		"old used, old used, old":                  "1  [] []",
		"old new, old, old":                        "1  [b c] [a]",
		"old new undone, old new, new":             "1  [a] [b c]",
		"new wiped, old new, old new":              "1  [a] [b c]",
		"old new undone, old new, -":               "1  [a] [b]",
		"old new undone, old new undone, new":      "1  [a b] [c]",
		"old new undone, old new undone, old":      "1  [] []",
		"old init undone=, old init, old init":     "1  [a] [b c]",
		"old init undone=, old init undone=, init": "1  [] []",
		"old used new, old used new, old used new": "2 2.9 [] []",
		"old used bare, old used bare, old used":   "1  [] []",
		"old new undone new, old new, old new":     "1  [] []",
	} {
		keepers := parseCluster(nodes)
		for i := range keepers {
			keepers[i].Name = string(rune('a' + i))
		}
		u := PlanLikelyUndo(keepers)
		if got := fmt.Sprint(u.replaced.Of.NamespaceID, " ", u.Copy, " ", u.Done, " ", u.Left); got != want {
			t.Errorf("%s: %s, want %s", nodes, got, want)
		}
	}
}

// TestPlanUndo: a format is undone only if a majority recovers every edit that it has acknowledged. All other nodes are
// treated as wiped, and no promise is lowered.
func TestPlanUndo(t *testing.T) {
	for nodes, want := range map[string]string{ // the copy's id, the verdict, who votes, and what the first node does
		"old new, old new, old new":             "1 yes +++ copy1 8",
		"old new":                               "1 yes + copy1 8",
		"old new, old new, -":                   "1 yes ++- copy1 8",
		"old new, lag new, new":                 "1 yes ++- copy1 8",
		"old new, -, new":                       "1 not known yet +-- copy1 8",
		"old new, new, new":                     "1 no +-- copy1 8",
		"old new, mute new, new":                "1 no +-- copy1 8",
		"mute new, old new, old new":            "1 yes -++ copy1 8",
		"old new, old new, new, new, new":       "1 no ++--- copy1 8",
		"old new, old, new":                     "1 yes ++- copy1 8",
		"old new, blank, new":                   "1 no +-- copy1 8",
		"old new, mute, -":                      "1 not known yet +-- copy1 8",
		"old new, old, old":                     "1 yes back +++ copy1 7",
		"old new, new undone, new":              "1 yes ++- copy1 8",
		"new, new undone, new undone":           "1 yes back -++  8",
		"new, new undone, new wiped":            "1 no -+-  8",
		"old used, old used, old used":          "1 yes gives up +++ copy1 10",
		"old used, old new, old new":            "1 yes -++ copy1 10",
		"old used new, old used new, -":         "1 yes gives up ++- copy1 10",
		"old on, old, old":                      "1 yes back -++ copy1 7",
		"old on, old new, old":                  "1 yes -++ copy1 8",
		"old on, old on, old":                   "1 no --+ copy1 8",
		"old on, old on, old on":                "1 no --- copy1 8",
		"old blank, old blank, blank":           "1.7 yes ++- copy1 8",
		"old init, old init, init":              "1.7 yes gives up ++- copy1 8",
		"old init, init, init":                  "1.7 no --- copy1 8",
		"old blank, old, old":                   "1.7 no +-- copy1 8",
		"old blank, lag blank, blank":           "1.7 no +-- copy1 8",
		"old init init, init init, -":           "1.7 not known yet --- copy1 8",
		"old init init, old init, -":            "1.7 yes gives up ++- copy1 8",
		"old new init, old new, init":           "1.7 yes gives up ++- copy1 8",
		"old new, lag new init, init":           "1 no +-- copy1 8",
		"old init, init undone=, init":          "1.7 yes gives up ++- copy1 8",
		"init, init undone=, init undone=":      "1.7 yes back -++  8",
		"old old new, old old new, -":           "1 yes ++- copy2 8",
		"old blank, old blank, old old blank":   "1.7 no ++- copy1 8",
		"lag old new, lag old new, -":           "1 yes ++- copy2 8",
		"new undone new, new undone new, blank": "1 yes ++- copy2 8",
		"old begun":                             "1 yes gives up + copy1 8",
		"old fetched":                           "1 yes gives up + copy1 8",
		"old again":                             "1 yes gives up + copy1 10",
		"old high":                              fmt.Sprint("1 yes gives up + copy1 ", storage.MaxLearned),
		"old new, new old, new":                 "1 yes ++- copy1 8",
		"old new, lag old new, new":             "1 yes ++- copy1 8",
	} {
		keepers := parseCluster(nodes)
		r := AllReplaced(keepers)[0]
		p := PlanUndo(keepers, r)
		got := fmt.Sprint(r.ID(), " ", p.Possible, map[bool]string{true: " back"}[p.MajorityRestored], map[bool]string{true: " gives up"}[p.DiscardsEdits], " ")
		for i := range keepers {
			got += map[bool]string{true: "+", false: "-"}[p.Votes(i)]
		}
		if u := p.UndoFor(0); fmt.Sprint(got, " ", u.From, " ", u.Promised) != want || u.Wiped == p.Votes(0) {
			t.Errorf("%s: %s %+v, want %s; %q", nodes, got, u, want, p.States)
		}
	}
}

// TestAllReplaced: each journal with edits and a namespace is listed once, longest first. If one node shows that a
// namespace was reused, that applies to the copies on all nodes.
func TestAllReplaced(t *testing.T) {
	for nodes, want := range map[string]string{
		"old new, old new":        "[1]",
		"used blank, old new":     "[1 2]",
		"new old, bare new":       "[]",
		"old init new":            "[1.7 1]",
		"old new, old init":       "[1.7]",
		"old new, new undone=":    "[1.7]",
		"used new, new undone=":   "[1.7 2.9]",
		"used blank, new undone=": "[1.7 2]",
	} {
		var ids []string
		for _, r := range AllReplaced(parseCluster(nodes)) {
			ids = append(ids, r.ID())
		}
		if got := fmt.Sprint(ids); got != want {
			t.Errorf("%s: %s, want %s", nodes, got, want)
		}
	}
}

// TestNodesThatNeedNoUndo: a node needs no undo if it has the journal, with or without a vote.
func TestNodesThatNeedNoUndo(t *testing.T) {
	keepers := parseCluster("old new, new undone, new wiped, new, -")
	for i, part := range PlanUndo(keepers, AllReplaced(keepers)[0]).States {
		if want := i == 1 || i == 2; part.Done() != want {
			t.Errorf("node %d %s: done is %t", i, part, !want)
		}
	}
}
