package monitor

import (
	"context"
	"log/slog"
	"time"

	"golang.org/x/time/rate"

	"gojn/internal/config/hadoopconf"
	"gojn/jnserver"
)

const (
	// firstScrubDelay delays the first scrub after startup, leaving the disk free for recoveries and downloads of
	// missing segments.
	firstScrubDelay = 10 * time.Minute
	// minReadCost is the minimum number of bytes that a read is charged against the bandwidth limit. A smaller read
	// costs the disk just as much.
	minReadCost = 64 << 10
)

// scrub periodically verifies all finalized segments until ctx is canceled, so that corruption is found while other
// nodes still have good copies. The journal reports a corrupt segment, and the syncer replaces it.
func scrub(ctx context.Context, journals func() []*jnserver.Journal, conf hadoopconf.Scrub, log *slog.Logger) {
	sleep := func(d time.Duration) bool {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
		return ctx.Err() == nil
	}
	limiter := rate.NewLimiter(rate.Limit(conf.Bandwidth), minReadCost)
	pace := func(bytes int) bool {
		for left := max(bytes, minReadCost); left > 0; left -= minReadCost {
			if limiter.WaitN(ctx, min(left, minReadCost)) != nil {
				return false
			}
		}
		return true
	}
	for pause := min(firstScrubDelay, conf.Interval); sleep(pause); pause = conf.Interval {
		for _, j := range journals() {
			began := time.Now()
			for _, segment := range j.Snapshot().Segments {
				err := j.Scrub(segment, pace)
				if ctx.Err() != nil {
					return
				}
				if err != nil {
					log.Warn("a finalized segment is damaged, which cannot be recorded in the journal's state: trying again in the next scrub",
						"jid", j.ID(), "error", err, "remedy", "check the disk")
				}
			}
			log.Info("the scrub has read all finalized segments", "jid", j.ID(), "took_ms", time.Since(began).Milliseconds())
		}
	}
}
