package selfwatch

import (
	"context"
	"log/slog"
	"path"
	"slices"
	"time"

	"gojn/jnserver/journal"
)

// keptInterval is how often the copies that formats have kept are looked at. Without any that reads no disk.
const keptInterval = 5 * time.Second

// tidyKept logs the copies that formats have kept, and deletes them in time. Only this goroutine waits for that.
func tidyKept(ctx context.Context, journals func() []*journal.Journal, log *slog.Logger) {
	known, failing := map[string]time.Time{}, map[string]bool{}
	for tick := time.Tick(keptInterval); ; {
		select {
		case <-tick:
		case <-ctx.Done():
			return
		}
		all := journals()
		// While a format keeps HDFS down nothing needs space, and the copy is needed most.
		written := slices.ContainsFunc(all, func(j *journal.Journal) bool { return j.Snapshot().IsWriting })
		for _, j := range all {
			root := j.Snapshot().Root
			for _, k := range j.Kept() {
				if dir := path.Join(root, k.Name); k.Undo == nil && !known[dir].Equal(k.At) {
					known[dir] = k.At
					log.Warn("a journal that was replaced is kept", "jid", j.ID(), "dir", dir, "user", k.User, "client", k.Client, "at", k.At,
						"cluster_id", k.Holds.ClusterID, "last_txid", k.Holds.Last)
				}
			}
			dropped, err := j.TidyKept(ctx, written)
			for _, d := range dropped {
				dir := path.Join(root, d.Name)
				delete(known, dir)
				log.Info("the copy of a replaced journal was deleted", "jid", j.ID(), "dir", dir, "reason", d.Reason)
			}
			if err != nil && !failing[root] {
				log.Warn("the copy of a replaced journal cannot be deleted", "jid", j.ID(), "error", err)
			}
			failing[root] = err != nil
		}
	}
}
