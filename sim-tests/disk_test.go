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

	"gojn/sim-tests/history"
	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

const (
	jid        = "ns"
	editsDir   = "/edits"
	journalDir = editsDir + "/" + jid
	currentDir = journalDir + "/current/"
)

// A disk is a node's simulated disk, together with its active and pending faults.
type disk struct {
	clockOffset atomic.Int64
	waiting     atomic.Int64 // number of operations blocked by a slow or hung disk

	mu   sync.Mutex
	mem  *memfs.Mem
	rand *rand.Rand
	diskFaults
	// suspect is set if a disk operation has failed, or a step has tampered with the files, since the node last began
	// a segment.
	suspect bool
}

type diskFaults struct {
	// crashIn is the number of modifications until a kill or power cut, or 0 if none is pending.
	crashIn int
	crash   history.Kind
	// failIn is the number of operations until an I/O error, counting only modifications if onlyChanges is set. If the
	// error is persistent, failed is set when it occurs, and all later operations fail too.
	failIn                          int
	onlyChanges, persistent, failed bool
	syncLatency                     time.Duration
	hangs, full                     bool
}

func newDisk(seed uint64) *disk {
	d := &disk{rand: rand.New(rand.NewPCG(seed, 1))}
	d.setContent(memfs.New())
	return d
}

// setContent makes mem the disk's content. The caller must hold d.mu unless the disk is not yet shared.
func (d *disk) setContent(mem *memfs.Mem) {
	d.mem = mem
	mem.SetClock(func() time.Time { return time.Now().Add(time.Duration(d.clockOffset.Load())) })
	var evictions atomic.Int64
	mem.SetEviction(func() bool { return evictions.Add(1)%3 == 0 })
}

func (d *disk) content() *memfs.Mem {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.mem
}

func (d *disk) withLock(do func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	do()
}

// fix clears all active and pending faults.
func (d *disk) fix() {
	d.withLock(func() {
		d.diskFaults = diskFaults{}
		d.mem.SetSpace(0, 0, nil)
	})
}

func (d *disk) fill(blocks int) {
	d.withLock(func() { d.full = true })
	mem := d.content()
	used, _ := mem.Used()
	mem.SetSpace(used+int64(blocks-1)*4096, 1<<20, syscall.ENOSPC)
}

// cutPower simulates a power failure. It keeps none, half, most or all of the unsynced data, or all but the first few
// sectors. Directory changes persist in order, as on journaling file systems.
func (d *disk) cutPower() {
	d.withLock(func() {
		percent, first := []int{0, 50, 50, 80, 100, 100, 100}[d.rand.IntN(7)], d.rand.IntN(5)
		d.setContent(d.mem.CrashClone(func() bool {
			first--
			return d.rand.IntN(100) < percent && (percent < 100 || first < 0)
		}))
	})
}

func (d *disk) wipe() { d.replace(memfs.New()) }

// replace replaces the disk's content with mem and clears its faults.
func (d *disk) replace(mem *memfs.Mem) {
	d.withLock(func() {
		d.diskFaults = diskFaults{}
		d.setContent(mem)
	})
}

// clone returns a copy of the disk's content, including unsynced data.
func (d *disk) clone() *memfs.Mem {
	mem := d.content().CrashClone(func() bool { return true })
	mem.SetSpace(0, 0, nil)
	return mem
}

// mount returns the file system that process p sees, with the disk's faults injected. When a pending kill or power cut
// is due, the file system calls crash in the middle of the operation.
func (d *disk) mount(p *process, crash func(history.Kind), count func(string)) *mountedFS {
	return &mountedFS{FS: memfs.Inject(d.content(), func(op memfs.Op) error {
		if !p.awaitRunnable() {
			return syscall.EIO
		}
		ends, wait, err := d.faultFor(op)
		if ends != 0 {
			count(crashCounter(ends))
			crash(ends)
			return syscall.EIO
		}
		if err != nil {
			count("fault: an operation of the disk fails")
		}
		for until := time.Now().Add(wait); wait > 0 && time.Now().Before(until) && d.stillDelays(wait) && p.awaitRunnable(); {
			d.waiting.Add(1)
			time.Sleep(min(time.Until(until), time.Second))
			d.waiting.Add(-1)
		}
		if wait > 0 && !p.awaitRunnable() {
			return syscall.EIO
		}
		return err
	})}
}

func crashCounter(how history.Kind) string {
	return "fault: " + how.String() + " between two changes of the disk"
}

// A mountedFS is one process's view of a disk. It tracks the lock files that the process opens.
type mountedFS struct {
	vfs.FS
	mu    sync.Mutex
	locks []vfs.File
}

func (m *mountedFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := m.FS.OpenFile(name, flag, perm)
	if err == nil && strings.HasSuffix(name, "/in_use.lock") {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.locks = append(m.locks, f)
	}
	return f, err
}

// unlock releases the process's file locks, as the kernel does when a process exits.
func (m *mountedFS) unlock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, f := range m.locks {
		_ = f.Close()
	}
}

// hangTime is longer than any history.
const hangTime = 24 * time.Hour

// stillDelays reports whether an operation that was delayed by wait must keep waiting because the disk is still hung or
// slow.
func (d *disk) stillDelays(wait time.Duration) bool {
	faults := d.faults()
	return faults.hangs || faults.syncLatency == wait
}

func (d *disk) faults() diskFaults {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.diskFaults
}

func (d *disk) hasHungOperation() bool { return d.waiting.Load() > 0 && d.faults().hangs }

func (d *disk) isHealthy() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return !d.suspect && d.diskFaults == diskFaults{}
}

// readsMayFail reports whether a read fails now, or is about to.
func (f diskFaults) readsMayFail() bool { return f.failed || f.failIn > 0 && !f.onlyChanges }

func (d *disk) markSuspect() { d.withLock(func() { d.suspect = true }) }

// faultFor determines which faults hit op: a crash, a delay, an error, or none.
func (d *disk) faultFor(op memfs.Op) (crash history.Kind, wait time.Duration, err error) {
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
		wait = d.syncLatency
	}
	if changes && d.hangs {
		wait = hangTime
	}
	fails := d.failed
	if d.failIn > 0 && (changes || !d.onlyChanges) {
		d.failIn--
		fails, d.failed = d.failIn == 0, d.failIn == 0 && d.persistent
	}
	d.suspect = d.suspect || fails
	switch r := rand.New(rand.NewPCG(d.rand.Uint64(), 0)); {
	case !fails:
		return 0, wait, nil
	case op.Kind == "sync" || op.Kind == "syncdata":
		return 0, wait, &memfs.Lost{Err: syscall.EIO, Keep: func() bool { return r.IntN(2) == 0 }}
	case op.Kind == "writeat":
		return 0, wait, &memfs.Torn{Err: syscall.EIO, Bytes: r.IntN(600)}
	}
	return 0, wait, syscall.EIO
}

// segments returns the segments in current/ in ascending order.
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

// read returns the contents of the named file in current/, or nil if the file does not exist.
func (d *disk) read(name string) []byte { return readFile(d.content(), currentDir+name) }

func readFile(mem *memfs.Mem, name string) []byte {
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
