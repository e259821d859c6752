package monitor

import (
	"context"
	"log/slog"
	"path"
	"slices"
	"time"

	"gojn/jnserver"
)

// formatCopyCheckInterval is how often the saved copies of reformatted journals are checked. The check does no I/O if
// there are no copies.
const formatCopyCheckInterval = 5 * time.Second

// expireFormatCopies manages the copies that are saved when a journal is reformatted, until ctx is canceled. It logs
// each new copy, and deletes copies that are too old, too numerous, or occupying needed space. A slow deletion blocks
// only this goroutine.
func expireFormatCopies(ctx context.Context, journals func() []*jnserver.Journal, log *slog.Logger) {
	known := map[string]time.Time{}
	failing := map[string]bool{}
	for tick := time.Tick(formatCopyCheckInterval); ; {
		select {
		case <-tick:
		case <-ctx.Done():
			return
		}
		all := journals()
		// Delete copies to free space only while edits are being written. If an accidental format has brought HDFS
		// down, nothing needs the space, and the copy is essential.
		anyWriting := slices.ContainsFunc(all, func(j *jnserver.Journal) bool { return j.Snapshot().IsWriting })
		for _, j := range all {
			root := j.Snapshot().Root
			for _, k := range j.Kept() {
				if dir := path.Join(root, k.Name); k.Undo == nil && !known[dir].Equal(k.At) {
					known[dir] = k.At
					log.Warn("a journal that was replaced is kept",
						"jid", j.ID(), "dir", dir, "user", k.User, "client", k.Client, "at", k.At,
						"cluster_id", k.Holds.ClusterID, "last_txid", k.Holds.Last)
				}
			}
			dropped, err := j.TidyKept(ctx, anyWriting)
			for _, d := range dropped {
				dir := path.Join(root, d.Name)
				delete(known, dir)
				log.Info("deleted the saved copy of a journal that a format or undo-format replaced",
					"jid", j.ID(), "dir", dir, "reason", d.Reason)
			}
			if err != nil && !failing[root] {
				log.Warn("cannot delete the saved copy of a journal that a format or undo-format replaced", "jid", j.ID(), "error", err)
			}
			failing[root] = err != nil
		}
	}
}
