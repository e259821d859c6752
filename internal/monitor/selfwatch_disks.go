package monitor

import (
	"log/slog"
	"sync"
	"time"

	"gojn/storage/vfs"
)

// statfsTimeout is how long a statfs call may take before the disk is logged as unresponsive.
const statfsTimeout = 10 * time.Second

// A diskWatch measures the free space for each edits directory and logs a warning before a disk fills up. It caches the
// measurements so that /metrics does not have to wait for a disk.
type diskWatch struct {
	fsys vfs.FS
	dirs []string
	log  *slog.Logger

	mu    sync.Mutex // never held during I/O or logging
	disks map[string]*watchedDisk
}

// A watchedDisk holds the state of the disk that contains one edits directory. It is guarded by diskWatch.mu.
type watchedDisk struct {
	diskSpace
	measuredAt   time.Time // time of the last successful measurement; zero if there was none
	pendingSince time.Time // when the pending measurement started; zero if none is pending
	unresponsive bool      // whether the disk has been logged as unresponsive
}

func newDiskWatch(fsys vfs.FS, dirs []string, log *slog.Logger) *diskWatch {
	w := &diskWatch{fsys: fsys, dirs: dirs, log: log, disks: map[string]*watchedDisk{}}
	for _, dir := range dirs {
		w.disks[dir] = &watchedDisk{}
	}
	return w
}

// startMeasurement calls start with a task that measures dir's disk, unless a measurement is already pending. It logs
// one error if the pending measurement has exceeded statfsTimeout.
func (w *diskWatch) startMeasurement(dir string, start func(task func())) {
	w.mu.Lock()
	d := w.disks[dir]
	begin := d.pendingSince.IsZero()
	waits := time.Since(d.pendingSince)
	report := !begin && waits >= statfsTimeout && !d.unresponsive
	if begin {
		d.pendingSince = time.Now()
	}
	d.unresponsive = d.unresponsive || report
	w.mu.Unlock() // Unlock first: logging may hang on the same disk, and /metrics needs the lock.
	if begin {
		start(func() { w.measure(dir) })
	}
	if report {
		w.log.Error("the disk of an edits directory does not answer", "dir", dir, "waits_ms", waits.Milliseconds())
	}
}

// measure reads the free space of dir's disk and logs any change in the disk's condition. It blocks if the disk hangs.
func (w *diskWatch) measure(dir string) {
	info, err := w.fsys.Statfs(dir)
	before, after := w.recordMeasurement(dir, info, err)
	if before.unresponsive {
		w.log.Info("the disk of an edits directory is responding again", "dir", dir,
			"waited_ms", time.Since(before.pendingSince).Milliseconds())
	}
	attrs := []any{"dir", dir, "free_bytes", after.FreeBytes, "total_bytes", after.TotalBytes, "free_inodes", after.FreeInodes}
	switch {
	case after.nearlyFull && !before.nearlyFull:
		if after.fullIn >= 0 {
			attrs = append(attrs, "full_in_hours", int(after.fullIn.Hours()))
		}
		w.log.Warn("the disk will be full soon", attrs...)
	case before.nearlyFull && !after.nearlyFull:
		w.log.Info("the disk has enough free space again", attrs...)
	}
}

// recordMeasurement records the result of a statfs call and returns the disk's old and new state. If the call failed,
// for example because the directory does not exist yet, the previous measurement is retained.
func (w *diskWatch) recordMeasurement(dir string, info vfs.FSInfo, err error) (before, after watchedDisk) {
	w.mu.Lock()
	defer w.mu.Unlock()
	d := w.disks[dir]
	before = *d
	d.pendingSince = time.Time{}
	d.unresponsive = false
	if err == nil {
		d.measuredAt = time.Now()
		d.add(d.measuredAt, info)
	}
	return before, *d
}

// metrics returns the state of each disk that has been measured or has a measurement pending.
func (w *diskWatch) metrics() []DiskState {
	w.mu.Lock()
	defer w.mu.Unlock()
	var list []DiskState
	for _, dir := range w.dirs {
		d := w.disks[dir]
		if d.measuredAt.IsZero() && d.pendingSince.IsZero() {
			continue
		}
		m := DiskState{
			Directory:   dir,
			Measured:    !d.measuredAt.IsZero(),
			FreeBytes:   d.FreeBytes,
			TotalBytes:  d.TotalBytes,
			FreeInodes:  d.FreeInodes,
			TotalInodes: d.TotalInodes,
			FullIn:      d.fullIn,
			FullSoon:    d.nearlyFull,
		}
		if !d.pendingSince.IsZero() {
			m.UnresponsiveFor = time.Since(d.pendingSince)
		}
		list = append(list, m)
	}
	return list
}
