package monitor

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"gojn/internal/config/hadoopconf"
	"gojn/jnserver"
	"gojn/jnserver/jnservertest"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// TestScrub: the next scrub finds corruption, reading at the configured rate. A scrub does not block writes, and
// canceling a scrub does not mark a segment as corrupt.
func TestScrub(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := memfs.New()
		j, writer := jnservertest.Written(t, jnservertest.NewEnv(disk, jt.NoFetch))
		start := func() context.CancelFunc {
			ctx, stop := context.WithCancel(t.Context())
			conf := hadoopconf.Scrub{Bandwidth: minReadCost / 64, Interval: time.Hour} // 64 s between two reads
			go scrub(ctx, func() []*jnserver.Journal { return []*jnserver.Journal{j} }, conf, slog.New(slog.DiscardHandler))
			return stop
		}
		after := func(d time.Duration, damaged int) {
			t.Helper()
			time.Sleep(d)
			if bad := j.Snapshot().Bad; len(bad) != damaged {
				t.Fatalf("damaged: %v, want %d", bad, damaged)
			}
		}
		stop := start()
		after(firstScrubDelay+time.Second, 0)
		jt.Must(t, j.Write(writer.Info(), jt.Writes(4, 9, 9)))
		jt.Must(t, j.FinalizeLogSegment(writer.Info(), 4, 9))
		stop()
		after(time.Hour, 0)

		defer start()()
		after(firstScrubDelay+65*time.Second, 0)
		jt.Flip(t, disk, j.Snapshot().Root+"/current/"+storage.FinalizedName(4, 9), 20)
		after(time.Hour+time.Minute, 0)
		after(5*time.Minute, 1)
	})
}
