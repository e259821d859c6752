package restore

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"gojn/internal/admin"
	"gojn/internal/admin/backup"
	"gojn/internal/testing/backuptest"
	"gojn/internal/testing/nodetest"
)

// TestJournalUse: only a restore to "latest" keeps a journal that continues the backup, and it never replaces a journal
// that may contain later edits of the same history.
func TestJournalUse(t *testing.T) {
	all := func(change func(*backuptest.JournalNode)) func(*fixture) {
		return func(w *fixture) {
			for i := range w.Nodes {
				change(&w.Nodes[i])
			}
		}
	}
	unlisted := all(func(n *backuptest.JournalNode) { n.Unlisted = true })
	endHidden := func(w *fixture) {
		unlisted(w)
		w.changePoll = func(q admin.Quorum) (admin.Quorum, error) {
			for i := range q.Nodes {
				q.Nodes[i].Last = 0
			}
			return q, nil
		}
	}
	for _, tt := range []struct {
		name, log    string
		change       func(*fixture)
		prefix, part string
	}{
		{"the same", ".1. .2. ..", nil, "8 kept", "[]"},
		{"longer", ".1. .2. .. .3.", nil, "8 kept", "[]"},
		{"purged up to the fsimage", "___ .2. .. .3.", nil, "8 kept", "[]"},
		{"Java's without lists", ".1. .2. .. .3.", unlisted, "8 kept", "[]"},
		{"one is down", ".1. .2. .. .3.", func(w *fixture) { w.Nodes[0].Down = true }, "8 kept", "[]"},
		{"two are down", ".1. .2. .. .3.", func(w *fixture) { w.Nodes[0].Down, w.Nodes[1].Down = true, true }, "refused", "use --to 8"},
		{"all are down", ".1. .2. .. .3.", all(func(n *backuptest.JournalNode) { n.Down = true }), "8 unknown", "jn0: down"},
		{"a gap after the backup", ".1. .2. .. ___ .4.", nil, "refused", "no node has txid 9"},
		{"a gap after the fsimage", "___ ___ .. .3.", nil, "refused", "no node has txid 4"},
		{"a gap, without lists", ".1. .2. .. ___ .4.", unlisted, "refused", "no node has txid 9"},
		{"another history", ".1. .7. .. .3.", nil, "8 replaced", "transactions in segment 4-6"},
		{"another history on one", ".1. .2. .. .3.",
			func(w *fixture) { w.Nodes[2].Segments[txids(4, 6)] = backuptest.EncodeSegment(4, ".7.") },
			"refused", "jn2"},
		{"a different namespace", ".1. .2. ..", all(func(n *backuptest.JournalNode) { n.Foreign = true }),
			"8 replaced", "a different namespace"},
		{"shorter", ".1. .2.", nil, "8 replaced", "the journal ends at txid 6"},
		{"shorter, without lists", ".1. .2.", unlisted, "8 replaced", "the journal ends at txid 6"},
		{"its end is not known", "___ ___ __ ___ .4.", endHidden, "8 kept", ""},
		{"a gap that only a probe shows", "___ ___ __ .3.", endHidden, "refused", "no node has txid 4"},
		{"the last edit is not served", ".1. .2. .. .+", all(func(n *backuptest.JournalNode) { n.Unlisted, n.OpenContent = true, nil }),
			"refused", "no node has txid 9"},
		{"another history on one, and no more edits", ".1. .2. ..",
			func(w *fixture) { w.Nodes[2].Segments[txids(4, 6)] = backuptest.EncodeSegment(4, ".7.") }, "refused", "jn2"},
		{"corrupt on all", ".1. .2. ..", all(func(n *backuptest.JournalNode) { n.Segments[txids(7, 8)] = []byte("?") }),
			"refused", "cannot be compared"},
		{"no poll works", ".1. .2. ..", func(w *fixture) {
			w.changePoll = func(admin.Quorum) (admin.Quorum, error) { return admin.Quorum{}, errors.New("no ticket") }
		}, "8 unknown", "no ticket"},
		{"empty", "", nil, "8 replaced", "namespace.]"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newFixture(t)
			w.setCluster(3, ".1. .2. ..").wantSave("ok")
			if w.setCluster(3, tt.log); tt.change != nil {
				tt.change(w)
			}
			w.wantPlan("latest", tt.prefix, tt.part)
			w.wantPlan("8", "8 replaced", "namespace.]")
		})
	}
}

// TestJournalUse_OtherBackups: the edits after a gap in the backup are compared too. A corrupt segment up to the fsimage does not matter.
func TestJournalUse_OtherBackups(t *testing.T) {
	w := newFixture(t)
	w.setCluster(0, ".1.").wantSave("ok")
	w.setCluster(6, "______ .3.").wantSave("gap")
	w.setCluster(6, "______ .7.").wantPlan("latest", "9 replaced", "transactions in segment 7-9")

	w = newFixture(t)
	w.setCluster(6, ".1. .2.").wantSave("ok")
	for _, n := range w.Nodes {
		n.Segments[txids(4, 6)] = []byte("?")
	}
	w.wantPlan("latest", "6 kept", "")
}

func TestJournalUse_NoSiteFiles(t *testing.T) {
	none := func() (backup.Source, error) { return backup.Source{}, errors.New("no site files") }
	p, err := NewPlan(t.Context(), twoImages(t).Target, "ns1", Point{latest: true}, t.TempDir()+"/name", none, noProgress)
	if err != nil || p.Use != JournalUnknown {
		t.Errorf("%+v, %v", p, err)
	}
}

// TestJournalUse_Tail: a restore includes the saved in-progress segment, unless it keeps the journal, whose copy of
// that segment may be longer.
func TestJournalUse_Tail(t *testing.T) {
	for _, tt := range []struct {
		log          string
		fenced       bool
		prefix, part string
	}{
		{".1. .23+", false, "6 kept", "[]"},
		{".1. .234+", false, "6 kept", "[]"},
		{".1. .234. .+", false, "6 kept", "[]"},
		{".1. .234+", true, "6 kept", "too few edits in common"},
		{".1. .274+", false, "6 replaced", "differs from the backup"},
		{".1. .2+", false, "6 replaced", "the journal ends at txid 5"},
		{"", false, "6 replaced", ""},
	} {
		w := newFixture(t)
		w.setCluster(0, ".1. .23+").wantSave("ok")
		for i := range w.setCluster(0, tt.log).Nodes {
			w.Nodes[i].Fenced = tt.fenced
		}
		w.wantPlan("latest", tt.prefix, tt.part)
		p, err := w.plan("latest")
		nodetest.Must(t, err)
		nodetest.Must(t, p.Write(t.Context(), noProgress))
		for _, file := range []string{p.Script, p.Dir + "/current/VERSION"} {
			if text, err := os.ReadFile(file); len(text) == 0 {
				t.Errorf("%q: %s is empty: %v", tt.log, file, err)
			}
		}
		wantEqual(t, len(p.entries)-1, p.Segments)
		got, _ := os.ReadFile(p.Dir + "/current/" + txids(4, 6).Segment().Name)
		if (string(got) == string(backuptest.EncodeSegment(4, ".23"))) == (p.Use == JournalKept) {
			t.Errorf("%q: the journal is %s, and the tail is %q", tt.log, p.Use, got)
		}
		got, _ = os.ReadFile(p.Dir + "/" + rehearsalDir + "/" + txids(4, 6).Segment().Name)
		if (string(got) == string(backuptest.EncodeSegment(4, ".23"))) != (p.Use == JournalKept) {
			t.Errorf("%q: the journal is %s, and the rehearsal gets %q", tt.log, p.Use, got)
		}
		w.wantPlan("1970-01-01T00:00:02Z", "5 replaced", "")
	}
}

// TestJournalUse_WithoutARoll: a backup that consists of an image and an in-progress segment can be restored, and the journal is kept.
func TestJournalUse_WithoutARoll(t *testing.T) {
	for _, image := range []int64{0, 3} {
		for _, unlisted := range []bool{false, true} {
			w := newFixture(t)
			for i := range w.Nodes {
				w.Nodes[i].Unlisted = unlisted
			}
			w.setCluster(image, strings.Repeat("_", int(image))+" .12+").wantSave("ok")
			p, err := w.plan(fmt.Sprint(image + 2))
			nodetest.Must(t, err)
			nodetest.Must(t, p.Write(t.Context(), noProgress))
			w.wantPlan("latest", fmt.Sprint(image+3, " kept"), "")
		}
	}
}
