package journal

import (
	"slices"

	"gojn/internal/core/storage"
)

// PurgeLogsOlderThan removes what is wholly below min (Java Journal.purgeLogsOlderThan, RPC purgeLogs); storage.Dir.BeginPurge
// decides which files that are. When it returns readers do not see the purged segments. Their files are removed in the background,
// as a writer sends nothing to this node before it has the answer; the event comes after that. What could not be removed is in the
// event and is no error, as in Java.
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

// endPurge removes the files of a purge. Only its end takes the lock.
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
