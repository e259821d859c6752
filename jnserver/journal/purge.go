package journal

import (
	"slices"

	"gojn/storage"
)

// PurgeLogsOlderThan removes the segments that lie wholly below txid min (Java Journal.purgeLogsOlderThan, RPC purgeLogs);
// storage.Dir.BeginPurge chooses the files. When it returns, readers no longer see the purged segments. Their files are removed in the
// background, because the writer sends nothing to this node until it has the answer. The Purged event follows the removal. A file that
// could not be removed is reported in that event and does not fail the call, as in Java.
func (j *Journal) PurgeLogsOlderThan(r RequestInfo, min storage.TxID) error {
	var purge *storage.Purging
	err := j.withLock("purgeLogs", never, func() (err error) {
		if err := j.begin(r); err != nil {
			return err
		}
		j.keepFrom = max(j.keepFrom, min)
		if purge, err = j.dir.BeginPurge(min, j.lastOpened); err != nil {
			return err
		}
		j.forgetRemoved(func(first storage.TxID, had written) bool {
			if had.finalized {
				return had.last < min
			}
			return first < min || slices.Contains(purge.Stale, storage.InProgressName(first))
		})
		return nil
	})
	if purge != nil {
		j.background(func() { j.endPurge(purge, min) })
	}
	return err
}

// endPurge removes the files of a purge without holding mu, and then takes mu to record the result.
func (j *Journal) endPurge(purge *storage.Purging, min storage.TxID) {
	purge.RemoveFiles()
	j.mu.Lock()
	defer j.mu.Unlock()
	result := j.dir.EndPurge(purge)
	if !j.closed.Load() {
		j.publish()
	}
	j.emit(Purged{Min: min, Result: result})
}
