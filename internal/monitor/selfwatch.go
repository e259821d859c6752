package monitor

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"gojn/internal/config/hadoopconf"
	"gojn/jnserver"
	"gojn/storage/vfs"
)

// SelfWatchConfig holds the dependencies and settings of a Watch. All fields are required.
type SelfWatchConfig struct {
	Node      *jnserver.Node
	Opened    <-chan struct{} // closed once the node has tried to open every journal at startup
	FS        vfs.FS
	EditsDirs []string
	Scrub     hadoopconf.Scrub
	Logger    *slog.Logger
}

// A SelfWatch runs the background checks and caches their results. Its methods are safe for concurrent use.
type SelfWatch struct {
	cfg   SelfWatchConfig
	disks *diskWatch
	calls *callWatch

	closed closedJournalWatch

	inspecting     singleflight.Group
	lastInspection sync.Map // maps a jnserver.Selection to the time at which its last inspection ended
}

// NewSelfWatch returns a new Watch. Call Run to start the checks.
func NewSelfWatch(cfg SelfWatchConfig) *SelfWatch {
	return &SelfWatch{
		cfg:   cfg,
		disks: newDiskWatch(cfg.FS, cfg.EditsDirs, cfg.Logger),
		calls: newCallWatch(cfg.Node.Journals, cfg.Logger),
	}
}

// Run runs the background checks until ctx is canceled.
func (w *SelfWatch) Run(ctx context.Context) {
	var loops sync.WaitGroup
	loops.Go(func() { w.inspectLoop(ctx) })
	loops.Go(func() { watchPauses(ctx, time.Now, w.calls.check, w.cfg.Logger) })
	loops.Go(func() { expireFormatCopies(ctx, w.cfg.Node.Journals, w.cfg.Logger) })
	if w.cfg.Scrub.Bandwidth > 0 {
		loops.Go(func() { scrub(ctx, w.cfg.Node.Journals, w.cfg.Scrub, w.cfg.Logger) })
	}
	loops.Wait()
}

// Disks returns the state of each edits directory's disk, omitting disks that have neither a completed nor a pending
// measurement.
func (w *SelfWatch) Disks() []DiskState { return w.disks.metrics() }

// RunningCallDuration returns roughly how long the call that is modifying the journal has been running, or 0 if there
// is no such call.
func (w *SelfWatch) RunningCallDuration(jid string) time.Duration { return w.calls.runningTime(jid) }
