package crashtests

import (
	"errors"
	"fmt"
	"iter"
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestRemovalsAreSafeInAnyOrder: a purge, a discard and a rollback violate no guarantee, whichever subset of their
// unsynced changes survives a power cut. Repeating the interrupted discard or rollback completes it.
func TestRemovalsAreSafeInAnyOrder(t *testing.T) {
	same := newCheckCache(nil)
	for _, s := range scenarios() {
		if slices.ContainsFunc(s.steps, removesFiles) {
			t.Run(s.name, func(t *testing.T) { cutPowerDuringRemovals(t, s, same) })
		}
	}
	t.Logf("%d distinct disks", same.distinct())
}

func removesFiles(s step) bool {
	return strings.HasPrefix(s.name, opPurge) || s.name == removePurged().name || rewindsJournal(s)
}

func rewindsJournal(s step) bool {
	return strings.HasPrefix(s.name, opDiscard) || s.name == opRollback
}

// cutPowerDuringRemovals runs a scenario, and checks every disk that a power cut can leave during or just after a step
// that removes files.
func cutPowerDuringRemovals(t *testing.T, s scenario, same *checkCache) {
	mem, w, hook, err := new(explorer).setUp(s)
	if err != nil {
		t.Fatal(err)
	}
	for _, st := range s.steps {
		if err := syncTruncations(mem); err != nil {
			t.Fatal(err)
		}
		limit := math.MaxInt
		if st.name == opRollback {
			limit = 8 // A rollback ends by deleting each file in removed.tmp/, which yields too many subsets.
		}
		cutPower := func(when string) {
			if !removesFiles(st) || t.Failed() {
				return
			}
			for kept, disk := range everyCrash(mem, limit) {
				err := same.check(w.model, disk.CrashClone(nil))
				if err == nil && rewindsJournal(st) {
					err = repeatStep(st, w.model, disk)
				}
				if err != nil {
					t.Errorf("%s, power cut %s, changes kept %v: %v", st.name, when, kept, err)
					return
				}
			}
		}
		*hook = func(op memfs.Op) error {
			cutPower("before " + describe(op))
			return nil
		}
		if err := st.do(w); err != nil {
			t.Fatalf("%s: %v", st.name, err)
		}
		cutPower("after the call")
	}
}

// syncTruncations syncs the finalized segments. Each sector of their removed padding would otherwise double the number of
// disks to check. TestPowerCutAtEachOperation covers those sectors.
func syncTruncations(mem *memfs.Mem) error {
	for _, dir := range []string{journalRoot + "/current/", journalRoot + "/previous/"} {
		entries, _ := mem.ReadDir(dir) // previous/ exists only during an upgrade.
		for _, e := range entries {
			if s, ok := storage.ParseSegmentName(e.Name()); !ok || s.InProgress {
				continue
			}
			f, err := mem.OpenFile(dir+e.Name(), os.O_RDWR, 0)
			if err != nil {
				return err
			}
			if err := errors.Join(f.Sync(), f.Close()); err != nil {
				return err
			}
		}
	}
	return nil
}

// repeatStep restarts the node on disk, repeats the step, and checks that the result survives another power cut.
func repeatStep(st step, before *model, disk *memfs.Mem) error {
	w, err := openWorld(disk, before.afterRestart())
	if err != nil {
		return err
	}
	defer w.fs.die()
	if err := st.do(w); err != nil {
		return fmt.Errorf("the call is repeated: %w", err)
	}
	return annotate("the repeated call is durable", w.model.checkDurable(disk))
}

// everyCrash yields each disk that a power cut can leave now, along with which of the unsynced changes the disk has
// kept. Only the first limit changes vary independently. The later ones share the fate of the last of those.
func everyCrash(mem *memfs.Mem, limit int) iter.Seq2[[]bool, *memfs.Mem] {
	return func(yield func([]bool, *memfs.Mem) bool) {
		var kept []bool
		for {
			asked := 0
			disk := mem.CrashReordered(func() bool {
				asked = min(asked+1, limit)
				if asked > len(kept) {
					kept = append(kept, false)
				}
				return kept[asked-1]
			})
			if !yield(kept, disk) {
				return
			}
			// Count up in binary. Which later changes can survive depends on the earlier choices.
			for len(kept) > 0 && kept[len(kept)-1] {
				kept = kept[:len(kept)-1]
			}
			if len(kept) == 0 {
				return
			}
			kept[len(kept)-1] = true
		}
	}
}
