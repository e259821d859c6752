package backup

import (
	"fmt"
	"io"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/admin/backup/filestore"
	"gojn/internal/testing/nodetest"
)

// loseEntries empties all files of the entries from the given number on, and of the tail, as a power failure of a DataNode does.
func (w *fixture) loseEntries(from int) {
	c, err := w.openChain("ns1")
	nodetest.Must(w.T, err)
	last, _, _ := c.listTails()
	dirs := []string{c.tailDir(last)}
	for _, number := range c.numbers[from-1:] {
		dirs = append(dirs, c.entryDir(number))
	}
	for _, dir := range dirs {
		names, err := w.store.Files(dir)
		nodetest.Must(w.T, err)
		for _, name := range names {
			w.damage(dir+"/"+name, "cut")
		}
	}
}

// TestLostEntriesAreSavedAgain: wherever the lost entries begin, and however often they are lost, the next backup makes everything
// restorable again. It deletes none of them.
func TestLostEntriesAreSavedAgain(t *testing.T) {
	for from := 1; from <= 4; from++ {
		w := newFixture(t)
		w.heads = new(knownHeads)
		w.setCluster(0, ".1. .2.").wantSave("ok")
		w.setCluster(0, ".1. .2. .3. .4+").wantSave("ok")
		for range 2 {
			w.loseEntries(from)
			w.wantSave("ok")
			if c := verify(t, w.Target); fmt.Sprint(c.Spans, c.Problems) != "[0-11] []" {
				t.Errorf("from entry %d on: %v, %q", from, c.Spans, c.Problems)
			}
		}
		if c, err := w.openChain("ns1"); err != nil || len(c.setAside) != 2*(5-from) {
			t.Errorf("from entry %d on: %d entries are set aside: %v", from, len(c.setAside), err)
		}
	}
}

type unwritableStore struct{ filestore.Store }

func (unwritableStore) Write(string, func(io.Writer) error) error { return syscall.ENOSPC }

// TestNothingIsSetAsideInDoubt: entries that cannot be read stay where they are, unless they can be replaced.
func TestNothingIsSetAsideInDoubt(t *testing.T) {
	for name, change := range map[string]func(*fixture){
		"an edit is purged":            func(w *fixture) { w.setCluster(6, "___ ___ .3. .4+") },
		"the cluster was restored":     func(w *fixture) { w.setCluster(0, ".1. .2. .8. .9+") },
		"the cluster was formatted":    func(w *fixture) { w.NameNodes[0].BlockPoolID = "BP-2" },
		"no NameNode has an fsimage":   func(w *fixture) { w.NameNodes[0].BlockPoolID, w.NameNodes[1].BlockPoolID = "", "" },
		"the target cannot be written": func(w *fixture) { w.store = unwritableStore{w.store} },
	} {
		w := newFixture(t)
		w.setCluster(0, ".1.").wantSave("ok")
		w.setCluster(0, ".1. .2. .3. .4+").wantSave("ok")
		w.damage("/saved/ns1/0000000003/entry.json", "cut")
		change(w)
		w.save()
		if names, _ := w.store.List("/saved/ns1"); strings.Contains(fmt.Sprint(names), setAsideMarker) {
			t.Errorf("%s: %v", name, names)
		}
	}
}
