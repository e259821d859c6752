package crashtests

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"gojn/jnserver/journal"
	"gojn/storage"
)

// watch restarts the node as one that looks for files that are put in.
func watch() step {
	return step{"watch", func(w *world) error {
		w.watch = true
		return w.restart()
	}}
}

func putInCall(first, last storage.TxID) call {
	return call{op: opSync, group: []synced{{first, last, frames(first, last, 30)}}}
}

// putIn is an operator who copies a finalized segment in and does not sync the directory. A start may find it from now on.
func putIn(first, last storage.TxID) step {
	return step{fmt.Sprintf("%d-%d is put in", first, last), func(w *world) error {
		c := putInCall(first, last)
		w.model.ask(c)
		w.model.answeredEarly()
		f, err := w.fs.OpenFile(journalRoot+"/current/"+storage.FinalizedName(first, last), os.O_RDWR|os.O_CREATE, 0o644)
		if err != nil {
			return err
		}
		_, err = f.WriteAt(append(header(layout), c.group[0].frames...), 0)
		return errors.Join(err, f.Sync(), f.Close())
	}}
}

// checkFiles lets the node decide on what putIn has copied. What it reports is promised.
func checkFiles(first, last storage.TxID) step {
	return step{fmt.Sprintf("%s of the file %d-%d", opSync, first, last), func(w *world) error {
		w.decided = nil
		if err := w.j.CheckFiles(context.Background()); err != nil {
			w.model.faulted = true
			return err
		}
		switch w.decided.(type) {
		case journal.FileAdopted:
			return w.call(putInCall(first, last), func() error { return nil })
		case journal.FileRejected:
			w.model.states = slices.DeleteFunc(slices.Clone(w.model.states), func(s state) bool { return s.segments[first].final })
		}
		return nil
	}}
}

func takingIn() []scenario {
	// Segment 4 was left open with 4-6 when the node was away; 20 is open.
	away := steps([]step{watch()}, oneFinal(), []step{tell(19), start(20), write(20, 20, 21, small)})
	return []scenario{
		{"a file that fills a gap", steps(away, []step{putIn(13, 19)}), []step{checkFiles(13, 19)}},
		{"a file for what was left in progress", steps(away, []step{putIn(4, 12)}), []step{checkFiles(4, 12)}},
		{"a file beside the open segment", steps([]step{watch()}, oneFinal(), []step{putIn(4, 5)}), []step{checkFiles(4, 5)}},
	}
}
