package crashtests

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

var histories = flag.Int("crash.histories", 5000,
	"how many random histories TestRandomHistories runs, from -crash.seed on or from 1")

// TestRandomHistories: random sequences of calls, restarts, kills and power cuts violate no guarantee. Each sequence is
// generated from a seed.
func TestRandomHistories(t *testing.T) {
	first, count := uint64(1), *histories
	if *crashSeed != 0 {
		first = *crashSeed
	}
	if testing.Short() {
		count = min(count, 500)
	}
	var mu sync.Mutex
	var all historyCounts
	seeds := make([]uint64, count)
	for i := range seeds {
		seeds[i] = first + uint64(i)
	}
	forEachParallel(seeds, func(seed uint64) {
		if t.Failed() {
			return
		}
		h := newHistory(seed)
		err := h.run()
		mu.Lock()
		defer mu.Unlock()
		all.add(h.counts)
		if err != nil {
			t.Errorf("seed %d: %v\nthe calls:\n%s\nreplay: %s", seed, err, strings.Join(h.trail, "\n"),
				replayCommand(t, fmt.Sprintf("-crash.seed=%d -crash.histories=1", seed)))
		}
	})
	if t.Failed() {
		return
	}
	t.Logf("%d histories from seed %d: %d calls, %d refused, %d restarts, %d kills, %d power cuts, %d disks checked",
		count, first, all.calls, all.refused, all.restarts, all.kills, all.cuts, all.disks)
	if count >= 500 && (all.cuts < count || all.kills < count/4 || all.refused < count || all.refused*2 > all.calls) {
		t.Error("the histories test too little")
	}
}

type historyCounts struct{ calls, refused, restarts, kills, cuts, disks int }

func (c *historyCounts) add(o historyCounts) {
	c.calls += o.calls
	c.refused += o.refused
	c.restarts += o.restarts
	c.kills += o.kills
	c.cuts += o.cuts
	c.disks += o.disks
}

// A history generates and runs one random sequence of calls and crashes.
type history struct {
	r             *rand.Rand
	mem           *memfs.Mem
	wrap          func(vfs.FS) vfs.FS // optional wrapper for the node's file system
	w             *world
	opsUntilCrash int // mutating operations until the process dies, or negative if no crash is scheduled
	trail         []string
	counts        historyCounts
	// open is the first txid of the writer's current segment, or 0 if there is none. next is the next txid to write.
	open, next storage.TxID
	epoch      storage.Epoch
}

const historyLength = 30

func newHistory(seed uint64) *history {
	return &history{r: rand.New(rand.NewPCG(seed, 3)), opsUntilCrash: -1, next: 1}
}

func (h *history) run() error {
	h.mem = memfs.New()
	w, err := newWorld(h.disk())
	if err != nil {
		return err
	}
	h.w = w
	if err := h.w.run([]step{format()}); err != nil {
		return err
	}
	if err := h.takeOver(); err != nil {
		return err
	}
	for range historyLength {
		if err := h.step(); err != nil {
			return err
		}
		if err := h.w.model.violation; err != nil {
			return err
		}
	}
	h.counts.disks++
	return h.w.model.check(h.mem.CrashClone(func() bool { return h.r.IntN(2) == 0 }))
}

// disk returns the file system for one process. When the countdown to a crash reaches zero, all operations fail with
// errDead.
func (h *history) disk() vfs.FS {
	disk := vfs.FS(h.mem)
	if h.wrap != nil {
		disk = h.wrap(h.mem)
	}
	return memfs.Inject(disk, func(op memfs.Op) error {
		if h.opsUntilCrash == 0 {
			return errDead
		}
		if h.opsUntilCrash > 0 && isMutating(op) {
			h.opsUntilCrash--
			if h.opsUntilCrash == 0 {
				return errDead
			}
		}
		return nil
	})
}

func (h *history) note(format string, args ...any) {
	h.trail = append(h.trail, fmt.Sprintf(format, args...))
}

// takeOver acts as a new writer: it starts a new epoch, recovers the in-progress segments and starts a new
// segment.
func (h *history) takeOver() error {
	for _, s := range h.w.model.states {
		h.epoch = max(h.epoch, s.maxPromised)
	}
	h.open = 0
	h.note("a new writer of epoch %d", h.epoch+1)
	if err := h.w.newEpoch(h.epoch + 1); err != nil {
		return h.handleError("newEpoch", err)
	}
	if err := h.w.recoverAll(); err != nil {
		return h.handleError("its recovery", err)
	}
	h.next = h.nextFreeTxID()
	return h.startNext()
}

// nextFreeTxID returns the first txid above all that may be stored or committed.
func (h *history) nextFreeTxID() storage.TxID {
	next := storage.TxID(1)
	for _, s := range h.w.model.states {
		for _, seg := range s.segments {
			next = max(next, seg.maxEnd+1, seg.first+1)
		}
		next = max(next, s.maxCommitted+1) // The committed transactions may all have been purged.
	}
	return next
}

func (h *history) startNext() error {
	if h.w.committed == 0 && h.next <= h.w.j.Snapshot().CommittedTxID() { // A new writer has read all committed edits.
		h.next = h.nextFreeTxID()
	}
	h.note("startLogSegment %d", h.next)
	if err := h.w.start(h.next); err != nil {
		return h.handleError("startLogSegment", err)
	}
	h.open = h.next
	return nil
}

// handleError handles an error from a valid call. It returns nil if a scheduled crash explains the error, and the
// wrapped error otherwise.
func (h *history) handleError(what string, err error) error {
	h.open = 0
	if h.opsUntilCrash == 0 {
		return nil
	}
	return fmt.Errorf("%s: %w", what, err)
}

// step performs one random action. It sometimes schedules a crash, and restarts the node if the crash has occurred.
func (h *history) step() error {
	if h.r.IntN(8) == 0 {
		h.opsUntilCrash = 1 + h.r.IntN(12)
		h.note("it dies %d operations from now", h.opsUntilCrash)
	}
	h.counts.calls++
	err := h.randomAction()
	if h.opsUntilCrash != 0 {
		if err != nil {
			return err
		}
		if h.opsUntilCrash < 0 {
			return h.w.recordVisible()
		}
		return nil
	}
	h.w.model.faulted = true
	return h.crashAndRestart(h.r.IntN(3) > 0)
}

// crashAndRestart kills the process, cuts the power if power is set, and restarts and checks the node. It sometimes
// cuts the power during the restart as well.
func (h *history) crashAndRestart(power bool) error {
	h.opsUntilCrash, h.open = -1, 0
	h.w.fs.die()
	h.counts.kills++
	if power {
		h.counts.kills--
		h.counts.cuts++
		luck := h.r.IntN(3)
		h.mem = h.mem.CrashClone(func() bool { return luck == 2 || luck == 1 && h.r.IntN(2) == 0 })
	}
	h.note("the end, power cut: %t", power)
	h.w.model.restarted()
	if h.r.IntN(4) == 0 {
		h.opsUntilCrash = 1 + h.r.IntN(6)
		if _, err := openWorld(h.disk(), h.w.model.clone()); err != nil && h.opsUntilCrash != 0 {
			return fmt.Errorf("open: %w", err)
		}
		h.note("the power goes while it starts again")
		h.opsUntilCrash = -1
		h.mem = h.mem.CrashClone(func() bool { return h.r.IntN(2) == 0 })
		h.counts.cuts++
	}
	w, err := openWorld(h.disk(), h.w.model)
	if err != nil {
		return err
	}
	h.w = w
	v, err := observe(w.j, h.mem)
	if err != nil {
		return err
	}
	h.counts.disks++
	if err := w.model.narrowToView(v, false); err != nil {
		return err
	}
	w.model.recordVisible(v.Snapshot, v.manifest)
	if !v.Formatted() {
		if err := w.format(); err != nil {
			return err
		}
	}
	return h.takeOver()
}
