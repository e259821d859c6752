package judge_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/internal/testing/nodetest"
)

func TestVerdicts(t *testing.T) {
	var (
		served      = answer{Served: true}
		lost        = answer{Lost: true, Error: "the call is lost"}
		refused     = answer{Error: "no"}
		silent      = answer{Silent: true}
		javaRefuses = answer{Method: "prepareRecovery", Error: "no"}
		abstains    = answer{Method: "prepareRecovery", Error: "no", Excuse: noVote}
	)
	active := func(txid int64, answers ...answer) outcome {
		return outcome{Action: "activate", State: done, Acknowledged: []edit{{TxID: txid}}, Answers: answers}
	}
	stuck := func(s state, deciding ...answer) outcome {
		return outcome{Action: "activate", State: s, Answers: deciding, Deciding: deciding}
	}
	losing := active(3)
	losing.Loss = "txid 3"
	losingBesideJava := losing
	losingBesideJava.Mixed = true
	unread, destroyed := stuck(failed), stuck(failed)
	unread.Answers, destroyed.Destroyed = []answer{abstains}, true

	for _, c := range []struct {
		name         string
		java, ours   outcome
		alike, apart verdict
	}{
		{"the same writer", active(5), active(5), verdict{}, verdict{}},
		{"no writer", stuck(failed), stuck(failed), verdict{}, verdict{}},
		{"ours lose", active(5), losing, oursLost, oursLost},
		{"ours lose where Java's give no writer", stuck(failed), losing, oursLost, oursLost},
		{"both lose", losing, losing, oursLost, oursLost},
		{"both lose, ours beside a Java node", losing, losingBesideJava, bothLost, oursLost},
		{"Java's lose", losing, active(5), javaLost, verdict{}},
		{"only ours give a writer", stuck(failed), active(5), javaNoWriter, verdict{}},
		{"a refusal", active(5), stuck(failed, served, lost, refused), oursRefused, oursRefused},
		{"a refusal, and a wait for the third node", active(5), stuck(waiting, served, refused), oursRefused, oursRefused},
		{"an excuse", active(5), stuck(failed, served, lost, abstains), excused(noVote), excused(noVote)},
		{"an excuse that has not decided", active(5), stuck(failed, refused, lost, abstains), oursRefused, oursRefused},
		{"an excuse before a read that fails", active(5), unread, oursRefused, oursRefused},
		{"no copy is left", active(5), destroyed, oursRefused, noCopyLeft},
		{"ours recover less", active(5), active(4), oursShorter, verdict{}},
		{"another majority recovers less", active(5), active(4, abstains), excused(noVote), verdict{}},
		{"a refusal where Java's lose", losing, stuck(failed, served, lost, refused), javaLost, verdict{}},
		{"an excuse for what Java's node refuses too", active(5, javaRefuses), stuck(failed, abstains, served, refused), oursRefused, oursRefused},
		{"only our disk hangs in a call", active(5), stuck(failed, silent, served, lost), hungFirst, hungFirst},
		{"both disks hang, and a refusal", active(5, silent), stuck(failed, silent, served, refused), oursRefused, oursRefused},
		{"ours recover more", active(4), active(5), javaShorter, verdict{}},
	} {
		if got := judge(c.java, c.ours); got != c.alike {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.alike)
		}
		if got := judgeDiverged(c.java, c.ours, true); got != c.apart {
			t.Errorf("%s, at the end and apart: %+v, want %+v", c.name, got, c.apart)
		}
	}
}

func TestVerdictsOnReaders(t *testing.T) {
	upTo := func(txid int64, unwell ...int) outcome {
		return outcome{Action: "tail", Position: txid, FaultyNodes: unwell}
	}
	misled, byUnaware, ended := upTo(3), upTo(3), upTo(5)
	misled.Misled, byUnaware.Misled, byUnaware.MaybeStale, ended.Fatal = "txid 4", "txid 4", true, true

	for _, c := range []struct {
		name         string
		java, ours   outcome
		alike, apart verdict
	}{
		{"the same", upTo(5), upTo(5), verdict{}, verdict{}},
		{"ours stall beside one fault", upTo(5), upTo(3, 0), oursStall, verdict{}},
		{"ours stall beside two", upTo(5), upTo(3, 0, 1), oursBehind, verdict{}},
		{"ours end", upTo(5), ended, oursStall, verdict{}},
		{"Java's stall", upTo(3), upTo(5), javaBehind, verdict{}},
		{"ours are misled", upTo(5), misled, oursMisled, oursMisled},
		{"ours are misled by an unaware node, and Java's are not", upTo(5), byUnaware, oursMisled, misledAsJava},
		{"both are misled", misled, misled, oursMisled, oursMisled},
		{"both are misled by an unaware node", misled, byUnaware, bothMisled, misledAsJava},
	} {
		if got := judgeReader(c.java, c.ours); got != c.alike {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.alike)
		}
		if got := judgeReaderDiverged(c.ours); got != c.apart {
			t.Errorf("%s, apart: %+v, want %+v", c.name, got, c.apart)
		}
	}
}

func TestExcuseNeedsMoreThanErrorMessage(t *testing.T) {
	hurt := [nodeCount]bool{true}
	for _, c := range []struct {
		method, words string
		at, without   circumstances
		want          excuse
	}{
		{"newEpoch", "takes no part in elections and recoveries", circumstances{forgot: true}, circumstances{}, noVote},
		{"startLogSegment", "Can't start a log segment", circumstances{misplaced: true}, circumstances{}, wrongTxID},
		{
			"startLogSegment", "cannot rule out that the NameNode",
			circumstances{forgot: true, otherSilent: true}, circumstances{forgot: true}, cannotAsk,
		},
		{
			"startLogSegment", "is less than the last promised epoch",
			circumstances{forgot: true, fenced: true}, circumstances{fenced: true}, fencedElsewhere,
		},
		{
			"prepareRecovery", "takes no part in the recovery",
			circumstances{beyondRepair: hurt}, circumstances{beyondRepair: [nodeCount]bool{1: true}}, damagedCopy,
		},
		{
			"prepareRecovery", "no copy of the same history has txid",
			circumstances{overwritten: true, otherInDoubt: true}, circumstances{overwritten: true}, unknownEnd,
		},
		{"acceptRecovery", "cannot be used where txids", circumstances{beyondRepair: hurt}, circumstances{}, damagedDownload},
		{"journal", "JournalOutOfSyncException", circumstances{leftOut: cannotAsk}, circumstances{forgot: true}, cannotAsk},
	} {
		refusal := call{Method: c.method, Error: c.words}
		if got := excuseOf(refusal, c.at); got != c.want {
			t.Errorf("%s: %q, want %q", c.words, got, c.want)
		}
		for _, got := range []excuse{
			excuseOf(refusal, c.without),
			excuseOf(call{Method: c.method, Error: "something else"}, c.at),
			excuseOf(call{Method: "getEditLogManifest", Error: c.words}, c.at),
		} {
			if got != "" {
				t.Errorf("%s: %q excuses too much", c.words, got)
			}
		}
	}
}

func TestLedgerFindsLosses(t *testing.T) {
	l := newLedger()
	edits, other := []edit{{TxID: 1, Op: "first"}, {TxID: 2, Op: "second"}}, []edit{{TxID: 2, Op: "another"}}
	for nameNode := range 2 {
		if loss, misled := l.recordWriter(nameNode, edits); loss+misled+l.checkOverwrite(3, 2)+l.recordStandby(2, edits) != "" {
			t.Errorf("nothing is lost, but: %s%s", loss, misled)
		}
	}
	if l.recordStandby(2, other) == "" {
		t.Error("a standby has read another edit, and is not misled")
	}
	l.recordStandby(2, []edit{{TxID: 3, Op: "dropped"}})
	if loss, misled := l.recordWriter(0, []edit{{TxID: 3, Op: "third"}}); loss != "" || misled == "" {
		t.Errorf("an edit that a standby has read was dropped: loss %q, misled %q", loss, misled)
	}
	if loss, _ := l.recordWriter(0, other); loss == "" {
		t.Error("an edit was replaced, and that is no loss")
	}
	if l.checkOverwrite(2, 2) == "" {
		t.Error("a writer begins below the end of the log, and that is no loss")
	}
}

func TestExcusesAreListed(t *testing.T) {
	root, err := hadoop.RepositoryRoot()
	nodetest.Must(t, err)
	page, err := os.ReadFile(filepath.Join(root, "docs", "internals", "differences.md"))
	nodetest.Must(t, err)
	_, section, _ := strings.Cut(string(page), "\n## Refusals that prevent a loss\n")
	section, _, _ = strings.Cut(section, "\n## ")
	_, rows, _ := strings.Cut(section, "--- |\n")
	var listed []excuse
	for row := range strings.Lines(rows) {
		if cells := strings.Split(row, "|"); len(cells) > 1 {
			listed = append(listed, excuse(strings.TrimSpace(cells[1])))
		}
	}
	if !slices.Equal(listed, excuses) {
		t.Errorf("differences.md lists %q, and the judge excuses %q", listed, excuses)
	}
}
