package storagetest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"syscall"
	"testing"

	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// A View is a comparable summary of a journal directory's state.
type View struct {
	State            storage.State
	Info             storage.StorageInfo
	Promised, Writer storage.Epoch
	Committed        storage.TxID
	Segments         string
	Ends             string // where each segment's transactions end
	Paxos            string
	CanRollBack      string
	Vote             storage.Vote
}

// viewOf returns the View of d. It includes the committed txid only if withCommitted is set, because most operations do
// not make that txid durable.
func viewOf(t *testing.T, d *storage.Dir, withCommitted bool) View {
	t.Helper()
	v := View{State: d.State(), Info: d.Info(), Committed: storage.InvalidTxID, Segments: fmt.Sprint(SegmentNames(d)),
		Vote: d.Vote()}
	var err error
	v.Promised, err = d.PromisedEpoch()
	Must(t, err)
	v.Writer, err = d.WriterEpoch()
	Must(t, err)
	if withCommitted {
		c, known, err := d.Committed()
		Must(t, err)
		if known {
			v.Committed = c
		}
	}
	for _, first := range []storage.TxID{1, 4, 7, 10} {
		r, ok, err := d.Paxos(first)
		Must(t, err)
		if ok {
			v.Paxos += fmt.Sprint(r)
		}
	}
	for _, s := range d.Segments() {
		scan, err := d.Scan(s)
		Must(t, err)
		v.Ends += fmt.Sprint(scan.End, " ")
	}
	if d.State() == storage.Normal {
		ok, err := d.CanRollBack(FixtureInfo.LayoutVersion)
		v.CanRollBack = fmt.Sprint(ok, err)
	}
	return v
}

// A Rig runs the same tests on directories with and without extensions. D is the type of an open directory.
type Rig[D any] struct {
	// Open opens a directory. If reserved is set and D supports it, the directory reserves space for use when the disk
	// is full.
	Open func(o storage.Options, reserved bool) (D, error)
	// Core returns the storage.Dir underlying an open directory.
	Core func(D) *storage.Dir
	// WantReserve checks that the reserved space is fully allocated.
	WantReserve func(t *testing.T, what string, d D)
}

// CoreRig is the Rig for a storage.Dir without extensions.
var CoreRig = Rig[*storage.Dir]{
	Open:        func(o storage.Options, _ bool) (*storage.Dir, error) { return storage.Open(o) },
	Core:        func(d *storage.Dir) *storage.Dir { return d },
	WantReserve: func(*testing.T, string, *storage.Dir) {},
}

// open opens the journal at RootDir and closes it when the test ends.
func (r Rig[D]) open(t *testing.T, fsys vfs.FS, reserved bool) D {
	t.Helper()
	d, err := r.Open(Options(fsys), reserved)
	Must(t, err)
	t.Cleanup(func() { _ = r.Core(d).Close() })
	return d
}

// Scenarios returns the scenarios that need no extension, adapted to D.
func (r Rig[D]) Scenarios() (all []Scenario[D]) {
	for _, s := range coreScenarios() {
		all = append(all, Scenario[D]{Name: s.Name, Before: s.Before, Run: func(d D) error { return s.Run(r.Core(d)) },
			AllowsIntermediate: s.AllowsIntermediate, WithCommitted: s.WithCommitted, MayLagDisk: s.MayLagDisk, Retryable: s.Retryable})
	}
	return all
}

// ViewOnDisk opens the journal on mem, returns its View, and closes it.
func (r Rig[D]) ViewOnDisk(t *testing.T, what string, mem *memfs.Mem, withCommitted bool) View {
	t.Helper()
	d, err := r.Open(Options(mem), false)
	if err != nil {
		t.Fatalf("%s: Open: %v", what, err)
	}
	defer func() { _ = r.Core(d).Close() }()
	return viewOf(t, r.Core(d), withCommitted)
}

// SetUp prepares a journal for scenario s and returns its disk, its directory, and a function that runs s. During that
// run, hook, if not nil, is called before each file operation with the operation's 1-based index. If reserved is set,
// the reserve is allocated first.
func (r Rig[D]) SetUp(t *testing.T, s Scenario[D], reserved bool, hook func(mem *memfs.Mem, n int) error) (
	mem *memfs.Mem, d D, run func() error,
) {
	t.Helper()
	mem = Formatted(t).DurableCopy()
	armed, n := false, 0
	d = r.open(t, memfs.Inject(mem, func(memfs.Op) error {
		if !armed || hook == nil {
			return nil
		}
		n++
		return hook(mem, n)
	}), reserved)
	if reserved {
		w, err := r.Core(d).CreateDownload(1, 1) // Starting a download allocates the reserve.
		Must(t, err)
		Must(t, w.Abandon())
		r.WantReserve(t, "at first", d)
	}
	if s.Before != nil {
		s.Before(t, mem, r.Core(d))
	}
	if reserved {
		Must(t, mem.SyncDir(RootDir))
		Must(t, mem.SyncDir(CurrentDir))
	}
	return mem, d, func() error {
		armed = true
		defer func() { armed = false }()
		return s.Run(d)
	}
}

// States returns the durable state before and after scenario s, as seen by reopening the journal after a power cut.
func (r Rig[D]) States(t *testing.T, s Scenario[D]) (old, new View) {
	t.Helper()
	mem, _, run := r.SetUp(t, s, false, nil)
	old = r.ViewOnDisk(t, "before", mem.CrashClone(nil), s.WithCommitted)
	Must(t, run())
	return old, r.ViewOnDisk(t, "after", mem.CrashClone(nil), s.WithCommitted)
}

// failOperation runs s with operation number fail returning fault, and checks the result. If sticky is set, all later
// operations fail too. It returns false if s has fewer operations.
func (r Rig[D]) failOperation(t *testing.T, s Scenario[D], fail int, sticky bool, fault error, old, new View) bool {
	t.Helper()
	reserved, fired := vfs.NoSpace(fault), false
	mem, d, run := r.SetUp(t, s, reserved, func(_ *memfs.Mem, n int) error {
		if n == fail || sticky && n > fail {
			fired = true
			return fault
		}
		return nil
	})
	err := run()
	if !fired {
		Must(t, err)
		return false
	}
	r.checkFailed(t, s, fail, sticky, mem, d, err, old, new)
	if r.Core(d).Reopen(); reserved && r.Core(d).State() == storage.Normal {
		r.checkCanStartSegment(t, d, fail)
	}
	return true
}

// PowerCuts simulates power cuts before each file operation of each scenario, and checks that the scenario allows the
// resulting states.
func (r Rig[D]) PowerCuts(t *testing.T, scenarios []Scenario[D]) {
	for _, s := range scenarios {
		t.Run(s.Name, func(t *testing.T) {
			old, new := r.States(t, s)
			if old == new && s.Name != "PreUpgrade" && s.Name != "CompleteAccept" {
				t.Fatalf("the scenario changes nothing: %+v", old)
			}
			random := rand.New(rand.NewPCG(1, 2))
			var cuts []*memfs.Mem
			_, _, run := r.SetUp(t, s, false, func(mem *memfs.Mem, n int) error {
				cuts = append(cuts, mem.CrashClone(nil), DurableCopy(mem))
				for range 3 {
					cuts = append(cuts, mem.CrashClone(func() bool { return random.IntN(2) == 0 }))
				}
				return nil
			})
			Must(t, run())
			for i, cut := range cuts {
				what := fmt.Sprintf("power cut %d before operation %d", i%5, i/5+1)
				if v := r.ViewOnDisk(t, what, cut, s.WithCommitted); !s.Allows(old, new, v) {
					t.Fatalf("%s:\n%+v\nis neither\n%+v\nnor\n%+v", what, v, old, new)
				}
			}
		})
	}
}

// FailingOperations fails each file operation of each scenario in turn, with a single EIO and with a persistent ENOSPC,
// and checks the resulting state.
func (r Rig[D]) FailingOperations(t *testing.T, scenarios []Scenario[D]) {
	for _, s := range scenarios {
		for fault, sticky := range map[error]bool{syscall.EIO: false, syscall.ENOSPC: true} {
			t.Run(fmt.Sprintf("%s/%v", s.Name, fault), func(t *testing.T) {
				old, new := r.States(t, s)
				for fail := 1; r.failOperation(t, s, fail, sticky, fault, old, new); fail += Sampled {
				}
			})
		}
	}
}

func (r Rig[D]) checkFailed(
	t *testing.T, s Scenario[D], fail int, sticky bool, mem *memfs.Mem, opened D, err error, old, new View,
) {
	t.Helper()
	d, what := r.Core(opened), fmt.Sprintf("operation %d failed", fail)
	disk := r.ViewOnDisk(t, what, DurableCopy(mem), s.WithCommitted)
	if !s.Allows(old, new, disk) {
		t.Fatalf("%s: %v: the disk\n%+v\nis neither\n%+v\nnor\n%+v", what, err, disk, old, new)
	}
	if err == nil {
		if durable := r.ViewOnDisk(t, what, mem.CrashClone(nil), s.WithCommitted); durable != new {
			t.Fatalf("%s but the call succeeded, and a power cut leaves\n%+v\nwant\n%+v", what, durable, new)
		}
		return
	}
	if d.Problem() == nil {
		_, _, findErr := d.Find(1) // Find refreshes a stale segment index.
		Must(t, findErr)
		v := viewOf(t, d, s.WithCommitted)
		if s.MayLagDisk {
			v.CanRollBack, v.Ends = disk.CanRollBack, disk.Ends
			if v.Vote.Withheld { // The vote stays withheld until the call is retried.
				v.Vote = disk.Vote
			}
			if sticky && v.Info == old.Info {
				v.Info = disk.Info
			}
		}
		if errors.Is(err, storage.ErrSyncFailed) { // The Dir now trusts the disk over the page cache; see TestScanMakesDurable.
			v.Ends = disk.Ends
		}
		if v != disk {
			t.Fatalf("%s: %v: memory\n%+v\ndisk\n%+v", what, err, v, disk)
		}
	} else if d.State() == storage.Normal {
		t.Fatalf("%s: the state is Normal despite the problem %v", what, d.Problem())
	}
	if !s.Retryable || errors.Is(err, storage.ErrSyncFailed) {
		return
	}
	if err := s.Run(opened); err != nil {
		t.Fatalf("%s, then the second try: %v", what, err)
	}
	if v := r.ViewOnDisk(t, what, mem.CrashClone(nil), s.WithCommitted); v != new {
		t.Fatalf("%s, and the second try left\n%+v\nnot\n%+v", what, v, new)
	}
}

// checkCanStartSegment checks that a segment can be started after a failure, and that the reserve is then fully
// allocated.
func (r Rig[D]) checkCanStartSegment(t *testing.T, opened D, fail int) {
	t.Helper()
	d := r.Core(opened)
	if _, err := d.AbandonUpgrade(); err != nil {
		t.Fatalf("operation %d: %v", fail, err)
	}
	w, err := d.StartSegment(100, -67)
	if err != nil {
		t.Fatalf("operation %d failed, and so did a later call: %v", fail, err)
	}
	Must(t, w.Abort())
	r.WantReserve(t, fmt.Sprintf("after recovering from failed operation %d", fail), opened)
}
