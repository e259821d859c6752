package backup

import "testing"

func TestNodesWithoutLists(t *testing.T) {
	w := newWorld(t)
	for i := range w.nodes {
		w.nodes[i].unlisted = true
	}
	w.set(4, "___ .1. .2.").wantSave("no segment from txid 1 on was found")
	w.set(3, "___ .1. .2.").wantSave("ok")
	w.set(3, "___ .1. .2. .3. .4.")
	delete(w.nodes[0].segments, txids(10, 12))
	w.wantSave("ok")
	w.set(3, "___ .1. .2. .3. .5. ..").wantSave("refused")
	w.set(18, "__________________ .6.").wantSave("gap: txids 16-18")
	w.wantSpans("[3-15 18-21]")
}
