package syncer

import (
	"context"
	"io"
	"log/slog"
	"time"

	"golang.org/x/time/rate"

	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/storage"
)

// A failed repair is retried with exponential backoff between these limits, because each attempt may download every
// peer's copy. A repair during a NameNode's segment recovery is not subject to the backoff.
const (
	minRepairBackoff = time.Second
	maxRepairBackoff = 5 * time.Minute
)

// checkTask returns a task that detects files added to j manually and verifies the segments that j has recently served.
func checkTask(ctx context.Context, j *jnserver.Journal, log *slog.Logger) *task {
	limited := newLimitedLogger(log)
	return &task{run: func() {
		if err := j.CheckFiles(ctx); err != nil {
			limited.LogCause(slog.LevelWarn, "files", err.Error(),
				"cannot check the directory for files that were put in: trying again", "error", err,
				"remedy", "if a file cannot be renamed, remove it before the node's next start")
		}
		if err := j.CheckServed(ctx); err != nil && ctx.Err() == nil {
			limited.LogCause(slog.LevelWarn, "checking", err.Error(),
				"a finalized segment is damaged, which cannot be recorded in the journal's state: trying again the next time the segment is read", "error", err,
				"remedy", "check the disk")
		}
	}}
}

// repairTask returns a task that repairs the segments of j whose files are corrupt or have disappeared. Segments that
// are marked journal.Unverified after a failed write or sync are left to the next recovery, so that health checks keep
// reporting the disk failure until then.
func repairTask(ctx context.Context, j *jnserver.Journal, fetcher journal.SegmentFetcher) *task {
	type retry struct {
		at    time.Time
		pause time.Duration
	}
	failed := make(map[storage.TxID]retry)
	return &task{run: func() {
		bad := j.Snapshot().Bad
		before := failed
		if len(bad) == 0 && len(failed) == 0 {
			return
		}
		failed = make(map[storage.TxID]retry)
		for i := len(bad) - 1; i >= 0 && ctx.Err() == nil; i-- {
			first := bad[i].First
			r := before[first]
			if bad[i].Trust != journal.Unverified && !time.Now().Before(r.at) {
				_ = j.Repair(ctx, first, fetcher) // the journal itself reports a failed repair
				r.pause = min(max(2*r.pause, minRepairBackoff), maxRepairBackoff)
				r.at = time.Now().Add(r.pause)
			}
			failed[first] = r
		}
	}}
}

// limitedFetcher downloads no faster than the limiter allows.
type limitedFetcher struct {
	journal.SegmentFetcher
	limiter *rate.Limiter
}

func (f limitedFetcher) Fetch(ctx context.Context, url string, dst io.Writer) (int64, error) {
	return f.SegmentFetcher.Fetch(ctx, url, &limitedWriter{ctx: ctx, w: dst, limiter: f.limiter})
}
