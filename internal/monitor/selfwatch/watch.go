// Package selfwatch has the loops in which a node looks at itself, to find what would fail the NameNode's next call before that comes.
//
//	inspect.go    the probe of the disks and of each journal's newest files, every second
//	closed.go     what the directories of closed journals show
//	disks.go      their free space; diskspace.go: when it is too little
//	calls.go      calls that a disk holds up
//	pauses.go     whether the process has stood still
//	scrub.go      damage in finalized segments
//	kept.go       the copies that formats have kept, and their end
package selfwatch

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/monitor/nodemetrics"
	"gojn/jnserver"
	"gojn/storage/vfs"
)

// Config is what a Watch gets from outside. All of it is needed.
type Config struct {
	Node      *jnserver.Node
	Opened    <-chan struct{} // closed when the start has tried to open each journal
	FS        vfs.FS
	EditsDirs []string
	Scrub     hadoopconf.Scrub
	Logger    *slog.Logger
}

// Watch keeps what the loops have found. Its methods may be called from any goroutine.
type Watch struct {
	cfg   Config
	disks *diskWatch
	calls *callWatch

	closed closedWatch

	inspecting singleflight.Group
	inspected  time.Time // only the function of inspecting uses it
}

// New returns a Watch that has found nothing yet.
func New(cfg Config) *Watch {
	return &Watch{cfg: cfg, disks: newDiskWatch(cfg.FS, cfg.EditsDirs, cfg.Logger), calls: newCallWatch(cfg.Node.Journals, cfg.Logger)}
}

// Run runs the loops until ctx ends.
func (w *Watch) Run(ctx context.Context) {
	var loops sync.WaitGroup
	loops.Go(func() { w.inspectAll(ctx) })
	loops.Go(func() { watchPauses(ctx, time.Now, w.calls.look, w.cfg.Logger) })
	loops.Go(func() { tidyKept(ctx, w.cfg.Node.Journals, w.cfg.Logger) })
	if w.cfg.Scrub.Bandwidth > 0 {
		loops.Go(func() { scrub(ctx, w.cfg.Node.Journals, w.cfg.Scrub, w.cfg.Logger) })
	}
	loops.Wait()
}

// Disks returns the disks of the edits directories that have been asked for their space.
func (w *Watch) Disks() []nodemetrics.Disk { return w.disks.metrics() }

// CallLasts is how long the call has been seen that changes a journal, 0 if there is none.
func (w *Watch) CallLasts(jid string) time.Duration { return w.calls.lasts(jid) }
