package backup

import "testing"

func TestSave(t *testing.T) {
	damage := func(w *world, nodes int) {
		for _, n := range w.nodes[:nodes] {
			n.segments[txids(4, 6)][30]++
		}
	}
	for name, tt := range map[string]struct {
		change      func(*world)
		want, spans string
	}{
		"plain":                {func(*world) {}, "ok", "[0-9]"},
		"two copies damaged":   {func(w *world) { damage(w, 2) }, "ok", "[0-9]"},
		"all damaged":          {func(w *world) { damage(w, 3) }, "failed: segment 4-6: no node has", "[0-3]"},
		"damaged before image": {func(w *world) { damage(w.set(6, ".1. .2. .3."), 3) }, "gap: txids 4-6", "[0-3 6-9]"},
		"not committed":        {func(w *world) { w.nodes[0].segments[txids(10, 11)] = segment(10, "..") }, "ok", "[0-9]"},
		"nodes contradict":     {func(w *world) { w.nodes[0].segments[txids(5, 6)] = segment(5, "..") }, "failed: the nodes have different", "[0-3]"},
		"purged":               {func(w *world) { w.set(7, "______ .3.") }, "gap: txids 4-6", "[0-3 7-9]"},
		"purged, image ahead":  {func(w *world) { w.set(10, "______ .3.") }, "gap: txids 4-6", "[0-3]"},
		"one node left":        {func(w *world) { w.nodes[0].down, w.nodes[1].down = true, true }, "only 1 of 3", "[0-9]"},
		"one left, with a gap": {func(w *world) { w.set(6, ".1. ___ .3.").nodes[0].down, w.nodes[1].down = true, true }, "failed: cannot continue", "[0-3]"},
		"no NameNode":          {func(w *world) { clear(w.nameNodes[:]) }, "no NameNode can be read", "[0-9]"},
		"one image damaged":    {func(w *world) { w.set(6, ".1. .2.").nameNodes[0].Damaged = true }, "ok", "[0-6]"},
		"only image damaged":   {func(w *world) { w.nameNodes[1].TxID, w.nameNodes[1].Damaged = 6, true }, "failed: saving fsimage", "[0-9]"},
		"formatted again":      {func(w *world) { w.nameNodes[0].BlockPoolID = "BP-2" }, "refused: NameNode a has another namespace", "[0-3]"},
		"upgraded":             {func(w *world) { w.nameNodes[1].TxID, w.nameNodes[1].CTime = 3, 1 }, "refused: NameNode b has cTime 1", "[0-3]"},
		"one foreign node":     {func(w *world) { w.nodes[0].foreign, w.nodes[0].segments[txids(1, 3)] = true, segment(1, "xxx") }, "ok", "[0-9]"},
		"foreign nodes":        {func(w *world) { w.nodes[0].foreign, w.nodes[1].foreign = true, true }, "refused: the JournalNodes have another", "[0-3]"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.set(0, ".1.").wantSave("ok")
			tt.change(w.set(0, ".1. .2. .3."))
			w.wantSave(tt.want)
			w.wantSpans(tt.spans)
		})
	}
}

func TestFirstSave(t *testing.T) {
	w := newWorld(t)
	w.wantSave("failed: no NameNode can be read")
	w.set(0, "").wantSave("no finalized segment")
	w.set(7, "___ .1.").wantSave("txids 4-6 have no image yet")
	w.set(7, "___ .1. ...").wantSave("ok")
	w.wantSpans("[7-9]")
}
