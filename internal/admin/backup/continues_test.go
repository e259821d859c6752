package backup

import (
	"errors"
	"testing"
)

// TestJournalUse: latest, and only that, keeps a journal that continues the backup. One that may have later edits is never replaced.
func TestJournalUse(t *testing.T) {
	all := func(change func(*fakeNode)) func(*world) {
		return func(w *world) {
			for i := range w.nodes {
				change(&w.nodes[i])
			}
		}
	}
	for _, tt := range []struct {
		name, log    string
		change       func(*world)
		prefix, part string
	}{
		{"the same", ".1. .2. ..", nil, "8 kept", "[]"},
		{"longer", ".1. .2. .. .3.", nil, "8 kept", "[]"},
		{"purged up to the image", "___ .2. .. .3.", nil, "8 kept", "[]"},
		{"Java's without lists", ".1. .2. .. .3.", all(func(n *fakeNode) { n.unlisted = true }), "8 kept", "[]"},
		{"one is down", ".1. .2. .. .3.", func(w *world) { w.nodes[0].down = true }, "8 kept", "[]"},
		{"two are down", ".1. .2. .. .3.", func(w *world) { w.nodes[0].down, w.nodes[1].down = true, true }, "refused", "use --to 8"},
		{"all are down", ".1. .2. .. .3.", all(func(n *fakeNode) { n.down = true }), "8 unknown", "jn0: down"},
		{"a gap after the backup", ".1. .2. .. ___ .4.", nil, "refused", "no node has txid 9"},
		{"a gap after the image", "___ ___ .. .3.", nil, "refused", "no node has txid 4"},
		{"a gap, without lists", ".1. .2. .. ___ .4.", all(func(n *fakeNode) { n.unlisted = true }), "refused", "no node has txid 9"},
		{"another history", ".1. .7. .. .3.", nil, "8 replaced", "other transactions in segment 4-6"},
		{"another history on one", ".1. .2. .. .3.", func(w *world) { w.nodes[2].segments[txids(4, 6)] = segment(4, ".7.") }, "refused", "jn2"},
		{"another namespace", ".1. .2. ..", all(func(n *fakeNode) { n.foreign = true }), "8 replaced", "another namespace"},
		{"shorter", ".1. .2.", nil, "8 replaced", "it ends at txid 6"},
		{"empty", "", nil, "8 replaced", "namespace.]"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newWorld(t)
			w.set(3, ".1. .2. ..").wantSave("ok")
			if w.set(3, tt.log); tt.change != nil {
				tt.change(w)
			}
			w.wantPlan("latest", tt.prefix, tt.part)
			w.wantPlan("8", "8 replaced", "namespace.]")
		})
	}
}

func TestJournalUse_NoSiteFiles(t *testing.T) {
	none := func() (Source, error) { return Source{}, errors.New("no site files") }
	p, err := twoImages(t).Plan(t.Context(), "ns1", Point{latest: true}, t.TempDir()+"/name", none, noProgress)
	if err != nil || p.Use != JournalUnknown {
		t.Errorf("%+v, %v", p, err)
	}
}
