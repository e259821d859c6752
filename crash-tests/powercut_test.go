package crashtests

import (
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestPowerCutAtEachOperation: a power cut before any disk operation violates no guarantee.
func TestPowerCutAtEachOperation(t *testing.T) {
	var mu sync.Mutex
	var all report
	same := newCheckCache(nil)
	t.Run("in", func(t *testing.T) {
		for _, s := range scenarios() {
			t.Run(s.name, func(t *testing.T) {
				t.Parallel()
				r, err := (&explorer{cache: same, randomSubsets: 3, kills: true, sampleKills: true}).run(s)
				if err != nil {
					t.Errorf("%v\nreplay: %s", err, replayCommand(t))
				}
				mu.Lock()
				defer mu.Unlock()
				all.add(r)
			})
		}
	})
	t.Logf("%s, %d of them distinct", all, same.distinct())
}

// report counts what an exploration did.
type report struct {
	Scenarios int
	Points    int // points at which a power cut was simulated
	Kills     int // points at which the process was killed and restarted
	Disks     int // disk images checked, including those found in the checkCache
}

func (r *report) add(o report) {
	r.Scenarios += o.Scenarios
	r.Points += o.Points
	r.Kills += o.Kills
	r.Disks += o.Disks
}

func (r report) String() string {
	return fmt.Sprintf("%d scenarios, %d power cuts, %d kills, %d disks checked", r.Scenarios, r.Points, r.Kills, r.Disks)
}

// An explorer runs scenarios and simulates power cuts in them.
type explorer struct {
	wrap          func(vfs.FS) vfs.FS // optional wrapper for the running node's file system
	cache         *checkCache         // checks what a power cut leaves
	stopAtFirst   bool
	randomSubsets int  // number of random subsets of the unsynced changes to try at each point
	kills         bool // also kill the process at each operation, and cut the power during its restart
	sampleKills   bool // with -short, kill only at a sample of the operations
	random        *rand.Rand
	report        report
	errs          []error
}

// run simulates a power cut before each mutating operation and after each step of the scenario. It returns all
// violations joined into one error, or only the first if stopAtFirst is set.
func (e *explorer) run(s scenario) (report, error) {
	e.report.Scenarios++
	e.random = rand.New(rand.NewPCG(1, seedOf(s.name)+*crashSeed))
	e.cutPowerAtEach(s)
	if e.kills {
		e.killAtEach(s)
	}
	return e.report, errors.Join(e.errs...)
}

func (e *explorer) stopped() bool { return e.stopAtFirst && len(e.errs) > 0 }

func (e *explorer) recordViolation(s scenario, where string, err error) {
	e.errs = append(e.errs, fmt.Errorf("%s: %s: %w", s.name, where, err))
}

func seedOf(name string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(name))
	return h.Sum64()
}

// isMutating reports whether op modifies the disk or the page cache. It excludes open, because a newly created file is
// covered by the power cut before the next operation.
func isMutating(op memfs.Op) bool {
	return slices.Contains([]string{"writeat", "truncate", "sync", "syncdata", "syncdir", "rename", "remove", "removeall",
		"link", "mkdir", "mkdirall", "chmod"}, op.Kind)
}

// setUp creates a world and runs the scenario's setup in it. The caller can set *hook to intercept later mutating
// operations.
func (e *explorer) setUp(s scenario) (mem *memfs.Mem, w *world, hook *func(memfs.Op) error, err error) {
	mem = memfs.New()
	hook = new(func(memfs.Op) error)
	disk := vfs.FS(mem)
	if e.wrap != nil {
		disk = e.wrap(mem)
	}
	w, err = newWorld(memfs.Inject(disk, func(op memfs.Op) error {
		if *hook != nil && isMutating(op) {
			return (*hook)(op)
		}
		return nil
	}))
	if err == nil {
		err = w.run(s.setup)
		// Sync gojn.next/, if it exists, because checkPowerCut drops only the first few unsynced changes individually.
		_ = mem.SyncDir(journalRoot + "/gojn.next")
	}
	if err != nil {
		err = fmt.Errorf("setup: %w", err)
	}
	return mem, w, hook, err
}

// cutPowerAtEach runs a scenario once and checks the disks that a power cut would leave at each point of it.
func (e *explorer) cutPowerAtEach(s scenario) {
	mem, w, hook, err := e.setUp(s)
	if err != nil {
		e.recordViolation(s, "without any fault", err)
		return
	}
	where := ""
	*hook = func(op memfs.Op) error {
		if !e.stopped() {
			e.checkPowerCut(s, fmt.Sprintf("%s, power cut before operation %d, %s", where, op.N, describe(op)), mem, w)
		}
		return nil
	}
	for i, st := range s.steps {
		where = fmt.Sprintf("step %d, %s", i+1, st.name)
		if err := st.do(w); err != nil {
			e.recordViolation(s, where+" without any fault", err)
			return
		}
		if e.stopped() {
			return
		}
		e.checkPowerCut(s, where+", power cut behind it", mem, w)
	}
}

func describe(op memfs.Op) string {
	text := op.Kind + " " + op.Path
	if op.To != "" {
		text += " to " + op.To
	}
	return text
}

// checkPowerCut checks the disks that a power cut could leave now, keeping none, all, and various subsets of the
// unsynced changes.
func (e *explorer) checkPowerCut(s scenario, where string, mem *memfs.Mem, w *world) {
	e.report.Points++
	if err := w.recordVisible(); err != nil {
		e.recordViolation(s, where, err)
		return
	}
	luck := []func() bool{nil, func() bool { return true }}
	for lost := 1; lost <= 5; lost++ { // Two of the changes may be the creation of gojn.next/ and of its file.
		luck = append(luck, allBut(lost))
	}
	for range e.randomSubsets {
		luck = append(luck, func() bool { return e.random.IntN(2) == 0 })
	}
	for i, keep := range luck {
		asked, kept := 0, 0
		clone := mem.CrashClone
		if i%2 == 0 {
			clone = mem.CrashReordered
		}
		left := clone(func() bool {
			asked++
			k := keep != nil && keep()
			if k {
				kept++
			}
			return k
		})
		e.report.Disks++
		if err := e.cache.check(w.model, left); err != nil {
			e.recordViolation(s, fmt.Sprintf("%s, %d of %d unsynced pieces kept", where, kept, asked), err)
			return
		}
		if asked <= i {
			return // With so few unsynced changes, more subsets would add little.
		}
	}
}

// allBut returns a keep function that preserves every unsynced change except the one at the 1-based index lost. This
// imitates the effect of a single missing sync.
func allBut(lost int) func() bool {
	asked := 0
	return func() bool {
		asked++
		return asked != lost
	}
}

// recordVisible records in the model what readers currently see, and returns any violation.
func (w *world) recordVisible() error {
	snapshot := w.j.Snapshot()
	if !snapshot.Formatted() {
		return nil
	}
	// Omit in-progress segments if listing them would block until the startup rewrite finishes.
	m, err := w.j.EditLogManifest(0, !w.rewritePending || snapshot.Highest > 0)
	if err != nil {
		return fmt.Errorf("getEditLogManifest: %w", err)
	}
	w.model.recordVisible(snapshot, m)
	return w.model.violation
}

var errDead = errors.New("the process was killed")

// killAtEach kills the process before each mutating operation of the scenario in turn, leaving its unsynced writes in
// the page cache. It then restarts the process and simulates power cuts during and after the restart.
func (e *explorer) killAtEach(s scenario) {
	first, step := 1, 1
	if e.sampleKills {
		first, step = sample(s.name, 7)
	}
	for n := first; !e.stopped(); n += step {
		mem, w, hook, err := e.setUp(s)
		if err != nil {
			return // The run without kills has already reported this error.
		}
		count, dead := 0, false
		*hook = func(memfs.Op) error {
			if count++; count >= n {
				dead = true
				return errDead
			}
			return nil
		}
		err = w.run(s.steps)
		*hook = nil
		if !dead {
			return
		}
		if err == nil {
			w.model.faulted = false // The kill hit only nonessential work, such as removing leftover files.
		}
		e.report.Kills++
		where := fmt.Sprintf("killed before operation %d", n)
		if err := e.restartAndCheck(s, where, mem, w, hook); err != nil {
			e.recordViolation(s, where, err)
		}
	}
}

func (e *explorer) restartAndCheck(s scenario, where string, mem *memfs.Mem, w *world, hook *func(memfs.Op) error) error {
	opening := true
	*hook = func(op memfs.Op) error {
		if opening && !e.stopped() {
			e.checkPowerCutDuringOpen(s, fmt.Sprintf("%s, power cut while it starts again, before %s", where, describe(op)), mem, w)
		}
		return nil
	}
	err := w.kill()
	opening = false
	if err != nil || e.stopped() {
		return err
	}
	v, err := observe(w.j, mem)
	if err != nil {
		return fmt.Errorf("it answers when it was started again: %w", err)
	}
	if err := w.model.narrowToView(v, false); err != nil {
		return err
	}
	w.model.recordVisible(v.Snapshot, v.manifest)
	if err := e.cache.check(w.model, mem.CrashClone(nil)); err != nil {
		return fmt.Errorf("power cut when it was started again: %w", err)
	}
	e.report.Disks++
	if err := w.takeOverAfterRestart(v); err != nil {
		return fmt.Errorf("it goes on when it was started again: %w", err)
	}
	if err := e.cache.check(w.model, mem.CrashClone(nil)); err != nil {
		return fmt.Errorf("power cut after a new writer came: %w", err)
	}
	e.report.Disks++
	return nil
}

// checkPowerCutDuringOpen is like checkPowerCut for a journal that is still opening and cannot be queried. It checks
// fewer disks.
func (e *explorer) checkPowerCutDuringOpen(s scenario, where string, mem *memfs.Mem, w *world) {
	e.report.Points++
	for _, keep := range []func() bool{nil, allBut(1), allBut(2)} {
		left := mem.CrashReordered(keep)
		e.report.Disks++
		if err := e.cache.check(w.model, left); err != nil {
			e.recordViolation(s, where, err)
			return
		}
	}
}
