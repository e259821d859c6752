package syncer

import (
	"context"
	"io"
	"log/slog"
	"time"

	"golang.org/x/time/rate"

	"gojn/internal/core/storage"
	"gojn/jnserver"
	"gojn/jnserver/journal"
)

// A repair that has failed is tried again after a pause that doubles between these two: it may download each node's copy. A
// recovery does not wait for the pause.
const firstRepairPause, lastRepairPause = time.Second, 5 * time.Minute

// Watch is Run for a node that does not fetch what it lacks. Until ctx ends it looks for damage where a reader was given a
// finalized segment, and repairs what is damaged.
func Watch(ctx context.Context, node *jnserver.Node, log *slog.Logger) {
	everySecond(ctx, node, func(j *journal.Journal) []*task {
		return []*task{checks(ctx, j, log.With("jid", j.ID())), repairs(ctx, j, nil)}
	})
}

// checks finds the files that were put into a journal, and damage in those that it has served.
func checks(ctx context.Context, j *journal.Journal, log *slog.Logger) *task {
	limited := repeated(log)
	return &task{do: func() {
		if err := j.CheckFiles(ctx); err != nil {
			limited.LogCause(slog.LevelWarn, "files", err.Error(),
				"cannot check the directory for files that were put in: trying again", "error", err)
		}
		if err := j.CheckServed(ctx); err != nil && ctx.Err() == nil {
			limited.LogCause(slog.LevelWarn, "checking", err.Error(),
				"a finalized segment is damaged, which cannot be recorded: trying again when it is read next", "error", err)
		}
	}}
}

// repairs repairs the damaged and missing segments of a journal. One that is only unverified is left to its recovery:
// until then it shows that the disk has refused a write.
func repairs(ctx context.Context, j *journal.Journal, fetcher journal.SegmentFetcher) *task {
	type retry struct {
		at    time.Time
		pause time.Duration
	}
	failed := make(map[storage.TxID]retry)
	return &task{do: func() {
		bad, before := j.Snapshot().Bad, failed
		if len(bad) == 0 && len(failed) == 0 {
			return
		}
		failed = make(map[storage.TxID]retry)
		for i := len(bad) - 1; i >= 0 && ctx.Err() == nil; i-- {
			first := bad[i].First
			r := before[first]
			if bad[i].Trust != journal.Unverified && !time.Now().Before(r.at) {
				_ = j.Repair(ctx, first, fetcher) // the journal reports it
				r.pause = min(max(2*r.pause, firstRepairPause), lastRepairPause)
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
