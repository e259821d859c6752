package fsck

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"gojn/internal/admin"
	"gojn/internal/core/storage"
)

// If two nodes lose their disks while the third is behind, a recovery finalizes the segment without its last edits. A NameNode that has
// those in its own directory goes on after them, and leaves a gap on the nodes. Its longer file is of the same history as theirs, if the
// bytes agree, and replaces it: by a repair on one node, and from there by sync.

// completion returns the segment of known, which is sorted, that completes s by the rule of storage.CutShort.
func completion(known []storage.Segment, s storage.Segment) (storage.Range, bool) {
	for _, long := range storage.SegmentsAt(known, s.First) {
		if long.InProgress || long.Last <= s.Last {
			continue
		}
		alone := storage.WithoutFunc(known, func(o storage.Segment) bool { return o.First == s.First && o != s })
		if _, ok := storage.CutShort(alone, rangeOf(long)); ok {
			return rangeOf(long), true
		}
	}
	return storage.Range{}, false
}

// withoutCutShort leaves out the segments that another one completes.
func withoutCutShort(known []storage.Segment) []storage.Segment {
	return storage.WithoutFunc(known, func(s storage.Segment) bool {
		_, short := completion(known, s)
		return short
	})
}

// listedBy returns the segments of the nodes, sorted, each once.
func listedBy(nodes ...admin.Node) (known []storage.Segment) {
	for _, n := range nodes {
		for _, r := range n.Segments {
			known = append(known, r.Segment())
		}
		if n.Segment > 0 {
			known = append(known, inProgress(n.Segment))
		}
	}
	sortSegments(known)
	return slices.Compact(known)
}

// checkCompletes returns why the copies in long must not replace those in short. It wraps editlog.ErrDiffers for other edits.
func checkCompletes(ctx context.Context, long copies, short []offer) error {
	shorter, errs := holdAll(ctx, short)
	defer shorter.close()
	if len(shorter) == 0 {
		return errors.Join(errs...)
	}
	for _, s := range shorter {
		for _, l := range long {
			if _, err := s.Compare(l.Copy, s.segment.First); err != nil {
				return fmt.Errorf("%s of %s does not complete %s of %s: %w", l.segment.Name, l, s.segment.Name, s, err)
			}
		}
	}
	return nil
}
