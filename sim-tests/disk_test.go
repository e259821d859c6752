package simtests

import (
	"io/fs"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"gojn/internal/core/storage"
	"gojn/sim-tests/history"
	"gojn/storage/vfs"
)

const (
	jid        = "ns"
	editsDir   = "/edits"
	journalDir = editsDir + "/" + jid
	currentDir = journalDir + "/current/"
)

// disk is a node's disk, with the faults that it has or is about to have.
type disk struct {
	clockOffset atomic.Int64
	waiting     atomic.Int64 // operations that are slow or hang

	mu   sync.Mutex
	mem  *vfs.Mem
	rand *rand.Rand
	diskFaults
	// doubtful: since the last segment began here, an operation has failed or the history has done harm.
	doubtful bool
}

type diskFaults struct {
	// crashIn counts changes down to a kill or power cut.
	crashIn int
	crash   history.Kind
	// failIn counts operations, or only changes, down to an error. If that lasts, failing is true from then on.
	failIn                     int
	onlyChanges, lasts, failed bool
	syncTakes                  time.Duration
	hangs, full                bool
}

func newDisk(seed uint64) *disk {
	d := &disk{rand: rand.New(rand.NewPCG(seed, 1))}
	d.insert(vfs.NewMem())
	return d
}

// insert makes mem the disk's content. mu is held, or the disk is new.
func (d *disk) insert(mem *vfs.Mem) {
	d.mem = mem
	mem.SetClock(func() time.Time { return time.Now().Add(time.Duration(d.clockOffset.Load())) })
	var evictions atomic.Int64
	mem.SetEviction(func() bool { return evictions.Add(1)%3 == 0 })
}

func (d *disk) content() *vfs.Mem {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.mem
}

func (d *disk) change(do func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	do()
}

// fix ends all faults, and calls off those that have not happened yet.
func (d *disk) fix() {
	d.change(func() {
		d.diskFaults = diskFaults{}
		d.mem.SetSpace(0, 0, nil)
	})
}

func (d *disk) fill(blocks int) {
	d.change(func() { d.full = true })
	mem := d.content()
	used, _ := mem.Used()
	mem.SetSpace(used+int64(blocks-1)*4096, 1<<20, syscall.ENOSPC)
}

// cutPower keeps none, half, most or all of what was not synced, or all but the first sectors. Directories change in order, as on
// journaling file systems.
func (d *disk) cutPower() {
	d.change(func() {
		percent, first := []int{0, 50, 50, 80, 100, 100, 100}[d.rand.IntN(7)], d.rand.IntN(5)
		d.insert(d.mem.CrashClone(func() bool {
			first--
			return d.rand.IntN(100) < percent && (percent < 100 || first < 0)
		}))
	})
}

func (d *disk) wipe() { d.exchange(vfs.NewMem()) }

// exchange puts in a disk without faults that has this content.
func (d *disk) exchange(mem *vfs.Mem) {
	d.change(func() {
		d.diskFaults = diskFaults{}
		d.insert(mem)
	})
}

// clone is a copy of all that the disk has, synced or not.
func (d *disk) clone() *vfs.Mem {
	mem := d.content().CrashClone(func() bool { return true })
	mem.SetSpace(0, 0, nil)
	return mem
}

// mount is the disk as a process has it. crash ends that process in the middle of what it does.
func (d *disk) mount(p *process, crash func(history.Kind), count func(string)) *mounted {
	return &mounted{FS: vfs.Inject(d.content(), func(op vfs.Op) error {
		if !p.runs() {
			return syscall.EIO
		}
		ends, wait, err := d.before(op)
		if ends != 0 {
			count(crashedWithin(ends))
			crash(ends)
			return syscall.EIO
		}
		if err != nil {
			count("fault: an operation of the disk fails")
		}
		for until := time.Now().Add(wait); wait > 0 && time.Now().Before(until) && d.stillKeeps(wait) && p.runs(); {
			d.waiting.Add(1)
			time.Sleep(min(time.Until(until), time.Second))
			d.waiting.Add(-1)
		}
		if wait > 0 && !p.runs() {
			return syscall.EIO
		}
		return err
	})}
}

func crashedWithin(how history.Kind) string {
	return "fault: " + how.String() + " between two changes of the disk"
}

// mounted remembers the files by which a process locks.
type mounted struct {
	vfs.FS
	mu    sync.Mutex
	locks []vfs.File
}

func (m *mounted) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := m.FS.OpenFile(name, flag, perm)
	if err == nil && strings.HasSuffix(name, "/in_use.lock") {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.locks = append(m.locks, f)
	}
	return f, err
}

// unlock is what the kernel does for a process that has ended.
func (m *mounted) unlock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, f := range m.locks {
		_ = f.Close()
	}
}

// hangTime is longer than any history.
const hangTime = 24 * time.Hour

// stillKeeps reports whether the fault lasts that has made an operation wait so long.
func (d *disk) stillKeeps(wait time.Duration) bool {
	faults := d.faults()
	return faults.hangs || faults.syncTakes == wait
}

func (d *disk) faults() diskFaults {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.diskFaults
}

func (d *disk) keepsWaiting() bool { return d.waiting.Load() > 0 && d.faults().hangs }

func (d *disk) isSound() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return !d.doubtful && d.diskFaults == diskFaults{}
}

// failReads reports whether a read fails now, or is about to.
func (f diskFaults) failReads() bool { return f.failed || f.failIn > 0 && !f.onlyChanges }

func (d *disk) doubt() { d.change(func() { d.doubtful = true }) }

// before decides what becomes of an operation.
func (d *disk) before(op vfs.Op) (crash history.Kind, wait time.Duration, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.diskFaults == (diskFaults{}) {
		return 0, 0, nil
	}
	syncs := strings.HasPrefix(op.Kind, "sync")
	changes := syncs || strings.Contains(" writeat truncate rename remove removeall link mkdir ", " "+op.Kind+" ")
	if changes && d.crashIn > 0 {
		if d.crashIn--; d.crashIn == 0 {
			return d.crash, 0, nil
		}
	}
	if syncs {
		wait = d.syncTakes
	}
	if changes && d.hangs {
		wait = hangTime
	}
	fails := d.failed
	if d.failIn > 0 && (changes || !d.onlyChanges) {
		d.failIn--
		fails, d.failed = d.failIn == 0, d.failIn == 0 && d.lasts
	}
	d.doubtful = d.doubtful || fails
	switch r := rand.New(rand.NewPCG(d.rand.Uint64(), 0)); {
	case !fails:
		return 0, wait, nil
	case op.Kind == "sync" || op.Kind == "syncdata":
		return 0, wait, &vfs.Lost{Err: syscall.EIO, Keep: func() bool { return r.IntN(2) == 0 }}
	case op.Kind == "writeat":
		return 0, wait, &vfs.Torn{Err: syscall.EIO, Bytes: r.IntN(600)}
	}
	return 0, wait, syscall.EIO
}

// segments lists the segments in current/, ascending.
func (d *disk) segments() (list []storage.Segment) {
	entries, _ := d.content().ReadDir(currentDir) // a wiped disk has none
	for _, e := range entries {
		if s, ok := storage.ParseSegmentName(e.Name()); ok {
			list = append(list, s)
		}
	}
	sortSegments(list)
	return list
}

// read returns a file in current/, nil if it is not there.
func (d *disk) read(name string) []byte { return readFile(d.content(), currentDir+name) }

func readFile(mem *vfs.Mem, name string) []byte {
	f, err := mem.OpenFile(name, os.O_RDONLY, 0)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()
	info, _ := f.Stat()
	file := make([]byte, info.Size())
	n, _ := f.ReadAt(file, 0)
	return file[:n]
}

func (d *disk) has(name string) bool {
	_, err := d.content().Stat(name)
	return err == nil
}
