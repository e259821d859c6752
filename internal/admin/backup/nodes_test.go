package backup

import "testing"

func TestSaveWithoutSegmentListings(t *testing.T) {
	w := newFixture(t)
	for i := range w.Nodes {
		w.Nodes[i].Unlisted = true
	}
	w.setCluster(4, "___ .1. .2.").wantSave("no segment from txid 1 on was found")
	w.setCluster(3, "___ .1. .2.").wantSave("ok")
	w.setCluster(3, "___ .1. .2. .3. .4.")
	delete(w.Nodes[0].Segments, txids(10, 12))
	w.wantSave("ok")
	w.setCluster(3, "___ .1. .2. .3. .5. ..").wantSave("refused")
	w.setCluster(18, "__________________ .6.").wantSave("gap: txids 16-18")
	w.wantSpans("[3-15 18-21]")
}
