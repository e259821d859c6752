package backup

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"gojn/internal/admin/backup/filestore"
	"gojn/storage"
)

// setAsideMarker follows the number in the name of an entry that rewind has removed from the chain.
const setAsideMarker = ".damaged-"

// rewind removes the entries from s.damagedFrom on from the chain, so that they are saved again, and reports whether it has done so. An
// entry.json cannot be repaired, because the next entry contains its hash. HDFS loses the newest ones if its DataNodes lose power.
//
// The damage may only be a DataNode that is down. So rewind renames the entries instead of deleting them, and does nothing unless the
// target can be written, and the cluster belongs to the backup and still has all their edits.
func (s *saver) rewind(ctx context.Context, t *Target) (bool, error) {
	c := s.chain
	var kept *Entry
	from := s.damagedFrom
	for ; from > c.start.number; from-- {
		var err error
		if kept, err = c.readEntry(from - 1); err == nil {
			break
		} else if !filestore.IsDamage(err) {
			return false, err
		}
	}
	if kept == nil && c.start.number > 1 {
		return false, nil // A chain that was pruned cannot begin again.
	}
	cluster := NewLiveCluster(s.Source, s.live.identity)
	if kept != nil {
		cluster.identity = kept.Identity
	}
	if _, err := cluster.poll(ctx, func(*nameNode) bool { return true }); err != nil {
		return false, err
	}
	if cluster.hasNameNodeAt(t.nameNodes) && kept == nil {
		return false, nil // A new backup would be refused.
	}
	numbers := slices.DeleteFunc(slices.Clone(c.numbers), func(n int) bool { return n < from })
	if complete, err := cluster.hasEditsOf(ctx, c, numbers); !complete || len(cluster.nameNodes) == 0 || len(numbers) == 0 {
		return false, err
	}
	if s.lastSegment != nil {
		// The later entries are intact, and may be the only copy of a history that the cluster has abandoned.
		if _, err := cluster.sameHistory(ctx, c, s.lastSegment, nil); filestore.Refused(err) {
			return false, err
		}
	}
	if err := probe(c.store, c.dir); err != nil {
		return false, err
	}
	t.heads.forget(c.dir)
	// If a second process does the same, its rename fails, because the name exists.
	suffix := fmt.Sprint(setAsideMarker, c.setAside+1)
	for _, number := range slices.Backward(numbers) {
		if err := c.store.RenameDir(c.entryDir(number), c.entryDir(number)+suffix); err != nil {
			return false, err
		}
	}
	s.notef("the backup's entry %d is corrupt, so the entries from %d on are saved again; the old ones were renamed to %s",
		s.damagedFrom, from, path.Join(c.dir, "*"+suffix))
	return true, nil
}

// hasEditsOf reports whether the JournalNodes have each segment of the given entries, judged by the names of their files.
func (l *LiveCluster) hasEditsOf(ctx context.Context, c *chain, numbers []int) (bool, error) {
	for _, number := range numbers {
		names, err := c.store.Files(c.entryDir(number))
		if err != nil && !filestore.IsDamage(err) {
			return false, err
		}
		for _, name := range names {
			segment, isSegment := storage.ParseSegmentName(strings.TrimSuffix(name, ".zst"))
			if !isSegment {
				continue
			}
			l.ProbeSegment(ctx, segment.First)
			if !slices.Contains(l.Quorum.Segments(), storage.Range{First: segment.First, Last: segment.Last}) {
				return false, nil
			}
		}
	}
	return true, nil
}
