package selfwatch

import (
	"log/slog"
	"sync"
	"time"

	"gojn/internal/monitor/nodemetrics"
	"gojn/storage/vfs"
)

// diskPatience is how long a disk may take to tell its space before the log has it.
const diskPatience = 10 * time.Second

// diskWatch measures the space below the edits directories, so that /metrics need not ask a disk, and announces a disk before it is
// full.
type diskWatch struct {
	fsys vfs.FS
	dirs []string
	log  *slog.Logger

	mu    sync.Mutex // held for additions only
	disks map[string]*watchedDisk
}

// watchedDisk is the disk of an edits directory. mu of diskWatch guards it.
type watchedDisk struct {
	diskSpace
	at     time.Time // when it was measured, zero if it was not yet
	asked  time.Time // when the measurement under way began, zero if there is none
	silent bool      // the log has that it does not answer
}

func newDiskWatch(fsys vfs.FS, dirs []string, log *slog.Logger) *diskWatch {
	w := &diskWatch{fsys: fsys, dirs: dirs, log: log, disks: map[string]*watchedDisk{}}
	for _, dir := range dirs {
		w.disks[dir] = &watchedDisk{}
	}
	return w
}

// look gives to start the task that measures a disk, unless that still owes an answer.
func (w *diskWatch) look(dir string, start func(task func())) {
	w.mu.Lock()
	d := w.disks[dir]
	begin, waits := d.asked.IsZero(), time.Since(d.asked)
	report := !begin && waits >= diskPatience && !d.silent
	if begin {
		d.asked = time.Now()
	}
	d.silent = d.silent || report
	w.mu.Unlock() // the log may wait for the same disk, and a scrape must not
	if begin {
		start(func() { w.measure(dir) })
	}
	if report {
		w.log.Error("the disk of an edits directory does not answer", "dir", dir, "waits_ms", waits.Milliseconds())
	}
}

// measure waits for the disk, and logs what has changed.
func (w *diskWatch) measure(dir string) {
	info, err := w.fsys.Statfs(dir)
	before, after := w.answered(dir, info, err)
	if before.silent {
		w.log.Info("the disk of an edits directory answers again", "dir", dir, "waited_ms", time.Since(before.asked).Milliseconds())
	}
	attrs := []any{"dir", dir, "free_bytes", after.FreeBytes, "total_bytes", after.TotalBytes, "free_inodes", after.FreeInodes}
	switch {
	case after.soon && !before.soon:
		if after.fullIn >= 0 {
			attrs = append(attrs, "full_in_hours", int(after.fullIn.Hours()))
		}
		w.log.Warn("the disk will be full soon", attrs...)
	case before.soon && !after.soon:
		w.log.Info("the disk has room again", attrs...)
	}
}

// answered takes a measurement. After an error what was known stays: a directory that does not exist yet has no space.
func (w *diskWatch) answered(dir string, info vfs.FSInfo, err error) (before, after watchedDisk) {
	w.mu.Lock()
	defer w.mu.Unlock()
	d := w.disks[dir]
	before = *d
	d.asked, d.silent = time.Time{}, false
	if err == nil {
		d.at = time.Now()
		d.add(d.at, info)
	}
	return before, *d
}

// metrics returns the disks that have answered.
func (w *diskWatch) metrics() []nodemetrics.Disk {
	w.mu.Lock()
	defer w.mu.Unlock()
	var list []nodemetrics.Disk
	for _, dir := range w.dirs {
		d := w.disks[dir]
		if d.at.IsZero() && d.asked.IsZero() {
			continue
		}
		m := nodemetrics.Disk{Directory: dir, Known: !d.at.IsZero(), FreeBytes: d.FreeBytes, TotalBytes: d.TotalBytes, FreeInodes: d.FreeInodes,
			TotalInodes: d.TotalInodes, FullIn: d.fullIn, FullSoon: d.soon}
		if !d.asked.IsZero() {
			m.Silent = time.Since(d.asked)
		}
		list = append(list, m)
	}
	return list
}
