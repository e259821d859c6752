package syncer_test

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"gojn/internal/testing/errtest"
	"gojn/jnserver"
	"gojn/jnserver/syncer"
	"gojn/storage"
	"gojn/storage/vfs"
)

// BenchmarkManySegments reports the cost of one segment when an empty journal on disk fetches all segments, as in join,
// and when that journal then opens them for downloads. The peer is in memory.
func BenchmarkManySegments(b *testing.B) {
	for _, count := range []storage.TxID{10_000, 100_000} {
		cluster := new(fakeCluster)
		cluster.addPeer(3 * count).addMany(count)
		env := jnserver.Env{FS: vfs.OS(), Clock: realClock{}, Fetcher: cluster, CurrentPerm: 0o700, LockOwner: "1@here"}
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			var fetching, opening time.Duration
			for b.Loop() {
				j := errtest.Value(jnserver.OpenJournal(env, "ns1", filepath.Join(b.TempDir(), "ns1")))(b)
				errtest.Must(b, j.FormatLikePeer(info))
				s := syncer.New(syncer.Config{Peers: cluster, Fetcher: cluster, Logger: slog.New(slog.DiscardHandler)})
				began := time.Now()
				errtest.Must(b, s.Once(b.Context(), j))
				fetching += time.Since(began)

				began = time.Now()
				for i := range count {
					segment := errtest.Value(j.OpenSegment(1+3*i, false))(b)
					errtest.Must(b, segment.File.Close())
				}
				opening += time.Since(began)
				errtest.Must(b, j.Close())
			}
			segments := float64(b.N) * float64(count)
			b.ReportMetric(float64(fetching.Microseconds())/segments, "µs/fetch")
			b.ReportMetric(float64(opening.Microseconds())/segments, "µs/open")
		})
	}
}
