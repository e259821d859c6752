package quorum

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gojn/storage"
)

// parseStoppedNode returns a healthy stopped node in a cluster of three, modified by the options in words. By default
// the node has promised epoch 4 and stores segment 1-10, followed by txids 11 to 15 from the writer of epoch 3. Its
// committed txid is 12. Its peers vote and have promised the same epoch. The options include:
//
//	others=v-w         the peers: v votes, w was wiped, - is down, ? votes but is unreadable, ! cannot open the journal
//	copies=15,17!,19+  the last txid of each copy of the last segment: ! is beyond repair, + comes from a NameNode
//	theirs=N, knows=N  the promised epoch and the committed txid of the first peer
func parseStoppedNode(t *testing.T, words string) StoppedNode {
	bad := errors.New("bad")
	s := StoppedNode{Nodes: 3, Identified: true, Tail: Tail{First: 11},
		Promised: 4, HasPromise: true, Writer: 3, Committed: 12,
		Segments: []storage.Segment{{First: 1, Last: 10}, {First: 11, Last: storage.InvalidTxID, InProgress: true, Name: "open"}}}
	record := func(r storage.PaxosRecord, err error) {
		s.Records = append(s.Records, storage.RecordFile{PaxosRecord: r, Err: err})
	}
	number := func(text string) int64 {
		n, err := strconv.ParseInt(strings.TrimRight(text, "!+"), 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	for word := range strings.FieldsSeq("others=vv copies=15 " + words) {
		switch key, value, _ := strings.Cut(word, "="); key {
		case "others":
			s.Nodes, s.Others = len(value)+1, nil
			for i, kind := range value {
				n := Neighbor{Name: fmt.Sprint("jn", i+2), Promised: 4, Votes: kind == 'v' || kind == '?', Down: kind == '-'}
				if kind != 'v' && kind != 'w' {
					n.Error = "silent"
				}
				s.Others = append(s.Others, n)
			}
		case "copies":
			s.Tail.Copies = nil
			for _, end := range strings.FieldsFunc(value, func(r rune) bool { return r == ',' }) {
				c := TailCopy{Last: storage.TxID(number(end)), Outside: strings.Contains(end, "+")}
				if strings.Contains(end, "!") {
					c.Damage = errors.New("hole")
				}
				s.Tail.Copies = append(s.Tail.Copies, c)
			}
		case "theirs":
			s.Others[0].Promised = storage.Epoch(number(value))
		case "knows":
			s.Others[0].Committed = storage.TxID(number(value))
		case "writer":
			s.Writer = storage.Epoch(number(value))
		case "committed":
			s.Committed = storage.TxID(number(value))
		case "segments":
			s.Segments = s.Segments[:number(value)]
		case "accepted":
			record(storage.PaxosRecord{Start: 11, AcceptedIn: storage.Epoch(number(value))}, nil)
		case "badRecord":
			record(storage.PaxosRecord{Start: storage.TxID(number(value))}, bad)
		case "repaired":
			s.Writer, s.Withheld, s.Marked, s.Forgot, s.ForgotAt = 0, true, true, true, storage.Epoch(number(value))
		default:
			map[string]func(){
				"badPromise":   func() { s.Promised, s.PromisedErr = 0, bad },
				"noPromise":    func() { s.Promised, s.HasPromise, s.Withheld = 0, false, true },
				"badWriter":    func() { s.Writer, s.WriterErr = 0, bad },
				"badCommitted": func() { s.Committed, s.CommittedErr = 0, bad },
				"joined":       func() { s.Writer, s.Withheld, s.Marked, s.Segments = 0, true, true, s.Segments[:1] },
				"granted":      func() { s.Writer, s.Marked = 0, true },
				"aside":        func() { s.Aside = true },
				"foreign":      func() { s.Foreign = "it is foreign" },
				"dropped":      func() { s.Dropped = true },
				"wentBack":     func() { s.WentBack = true },
				"lost":         func() { s.Lost = true },
				"unfilled":     func() { s.TailUnrepairable = true },
				"incomplete":   func() { s.Incomplete = true },
				"alone":        func() { s.Nodes, s.Others, s.Identified = 0, nil, false },
				"unplaced":     func() { s.Identified = false },
				"unread":       func() { s.Tail.ReadErr = errors.New("unread") },
				"disputed":     func() { s.Tail.Dispute = errors.New("two histories") },
				"acceptLoss":   func() { s.AcceptLoss = true },
			}[key]()
		}
	}
	return s
}

// TestPlanRepair_Wiped: a stopped node whose epochs, recovery records or acknowledged edits are in doubt is treated as
// wiped, and promises the highest known epoch. A promise is never lowered, and a committed txid is lowered only if it
// is unusable or the operator accepts the loss.
func TestPlanRepair_Wiped(t *testing.T) {
	const promise, writer, gone = "last-promised-epoch is corrupt", "last-writer-epoch is corrupt", "epoch or segment files are missing"
	const contradict = "the node's epochs contradict each other"
	for words, want := range map[string]string{ // why it is wiped, whether a repair has taken its vote, and its promise
		"":                                 " false 4",
		"theirs=9":                         " false 4",
		"writer=4 accepted=4":              " false 4",
		"badPromise":                       promise + " true 4",
		"badPromise theirs=9":              promise + " true 9",
		"badPromise others=-v theirs=9":    promise + " true 4",
		"badPromise alone":                 promise + " true 3",
		"badPromise alone accepted=7":      promise + " true 7",
		"badPromise alone badWriter":       promise + " true 1",
		"badPromise alone repaired=8":      promise + " true 8",
		"badPromise granted segments=1":    promise + " true 4",
		"badPromise joined":                promise + " false 4",
		"badWriter":                        writer + " true 4",
		"badWriter noPromise segments=1":   writer + " true 4",
		"badWriter theirs=281474976710656": writer + " true 281474976710656",
		"badWriter theirs=281474976710657": writer + " true 4",
		"writer=5":                         contradict + " true 4",
		"writer=5 alone":                   contradict + " true 4",
		"writer=5 others=vw":               contradict + " true 5",
		"accepted=5":                       contradict + " true 4",
		"badRecord=11":                     "a recovery record is corrupt true 4",
		"badRecord=1":                      " false 4",

		"noPromise alone": contradict + " true 3",
		"noPromise writer=1 segments=1 committed=0":     contradict + " true 4",
		"noPromise writer=0":                            gone + " true 4",
		"noPromise writer=0 segments=1 repaired=2":      gone + " true 4",
		"noPromise writer=0 segments=0 committed=1":     gone + " false 4",
		"noPromise writer=0 segments=0 committed=0":     " false 4",
		"noPromise joined segments=0 committed=0 alone": " false 0",
		"writer=0":            gone + " true 4",
		"writer=0 accepted=4": " false 4",
		"writer=0 segments=1": " false 4",
		"granted":             " false 4",
		"segments=0 writer=1": gone + " true 4",
		"segments=0 aside":    " false 4",

		"foreign":                  "it is foreign true 4",
		"wentBack":                 "the directory was reverted to an older state true 4",
		"lost":                     "the node has lost committed edits or a promised epoch true 4",
		"joined wentBack theirs=9": " false 9",
		"repaired=2 lost":          " true 4",
		"unfilled":                 " false 4",
		"unfilled acceptLoss":      "open is corrupt true 4",

		"badCommitted":                          " false 4, committed 10",
		"badCommitted writer=0 segments=0":      " false 4, committed 0",
		"foreign dropped segments=1":            "it is foreign true 4, committed 0",
		"foreign dropped committed=10":          "it is foreign true 4",
		"committed=16":                          " false 4",
		"committed=15 acceptLoss":               " false 4",
		"committed=17 acceptLoss":               "the node has lost edits true 4, committed 10 without 16-17",
		"committed=17 acceptLoss copies=15,17+": " false 4",
	} {
		p := PlanRepair(parseStoppedNode(t, words))
		got := fmt.Sprint(p.WipeReason, " ", p.VoteWithdrawn, " ", p.Promise)
		if p.Committed != storage.InvalidTxID {
			got += fmt.Sprint(", committed ", p.Committed)
		}
		if p.GivenUp != (storage.Range{}) {
			got += fmt.Sprint(" without ", p.GivenUp)
		}
		if got != want {
			t.Errorf("%s: %q, want %q", words, got, want)
		}
	}
}

// TestPlanRepair_Vote: a repair restores a vote only if a repair withdrew it, the other nodes cannot elect a writer,
// all of them have responded, and the node obtains every edit that may have been acknowledged. The node then promises
// an epoch one above the highest known.
func TestPlanRepair_Vote(t *testing.T) {
	const hit, unheard = "badWriter others=vw ", "unheard: jn3 may have more edits, and cannot be queried (silent)"
	names := []string{"votes", "by a writer", "not taken", "unheard", "disputed", "end unknown", "incomplete", "returns"}
	for words, want := range map[string]string{
		"others=ww":                          "votes",
		"badWriter":                          "by a writer",
		"badWriter alone":                    "by a writer",
		"badWriter others=v-":                "by a writer",
		"badWriter others=?? acceptLoss":     "by a writer",
		"badWriter others=vvvw":              "by a writer",
		"joined":                             "by a writer",
		"joined others=vw acceptLoss":        "not taken",
		"badWriter others=w-":                unheard,
		"badWriter others=v!":                unheard,
		hit + "unplaced acceptLoss":          "unheard: cannot tell which JournalNode this directory belongs to: run the command with that node's site files",
		"badWriter others=v- acceptLoss":     "returns 15 5",
		"badWriter others=":                  "returns 15 5",
		"badWriter others=ww":                "returns 15 5",
		"badWriter others=vvww":              "returns 15 5",
		"repaired=2 others=vw":               "returns 15 5",
		hit + "theirs=9":                     "returns 15 10",
		hit + "copies=13,17,15":              "returns 17 5",
		hit + "copies= committed=10":         "returns 10 5",
		hit + "copies=15,19!+":               "returns 15 5",
		hit + "copies=15,19+ acceptLoss":     "returns 19 5",
		hit + "disputed":                     "disputed: two histories",
		hit + "disputed acceptLoss":          "disputed: two histories",
		hit + "knows=15":                     "returns 15 5",
		hit + "knows=17":                     "end unknown: txids 16-17 were committed, but no node has them",
		hit + "copies=":                      "end unknown: txids 11-12 were committed, but no node has them",
		hit + "knows=17 acceptLoss":          "returns 15 5: txids 16-17 were committed, but no node has them",
		hit + "committed=17 acceptLoss":      "returns 15 5",
		hit + "copies=15,13!":                "end unknown: hole",
		hit + "copies=15,13! acceptLoss":     "returns 15 5: hole",
		hit + "unread":                       "end unknown: unread",
		hit + "incomplete":                   "incomplete",
		hit + "incomplete unread acceptLoss": "incomplete",
	} {
		p := PlanRepair(parseStoppedNode(t, words))
		got := names[p.Vote]
		if p.Fence > 0 {
			got += fmt.Sprint(" ", p.End, " ", p.Fence)
		}
		if p.Why != nil {
			got += ": " + p.Why.Error()
		}
		if got != want || p.Vote.DependsOnRepair() == slices.Contains([]string{"votes", "by a writer", "not taken"}, want) {
			t.Errorf("%s: %q, needed: %t; want %q", words, got, p.Vote.DependsOnRepair(), want)
		}
	}
}

// TestMayLackEdits: a node whose log ends at txid 15 may have lost edits if its segments are in doubt, but not if only its metadata is.
// After an earlier repair, it must have the last edits in an in-progress segment.
func TestMayLackEdits(t *testing.T) {
	for words, want := range map[string]bool{
		"":                      false,
		"badPromise badWriter":  false,
		"committed=15":          false,
		"copies=17":             false,
		"segments=1":            false,
		"repaired=4":            false,
		"repaired=4 copies=17":  true,
		"repaired=4 segments=1": true,
		"wentBack":              true,
		"lost":                  true,
		"dropped":               true,
		"unfilled":              true,
		"committed=16":          true,
		"segments=0":            true,
	} {
		if got := parseStoppedNode(t, words).MayLackEdits(15); got != want {
			t.Errorf("%q: %t, want %t", words, got, want)
		}
	}
}
