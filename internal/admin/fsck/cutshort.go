package fsck

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"gojn/internal/admin"
	"gojn/storage"
)

// This file handles segments that were finalized too short. If two nodes lose their disks while the third is lagging,
// recovery finalizes the segment without its last edits. A NameNode that has those edits in its own directory continues
// after them, which leaves a gap on the nodes. If the common bytes match, the NameNode's longer file belongs to the
// same history and can replace the short file. A repair installs it on one node, and sync copies it to the others.

// longerVersion returns the range of a longer version of s that closes the gap before the next segment (see
// storage.CutShort). It searches known, which must be sorted.
func longerVersion(known []storage.Segment, s storage.Segment) (storage.Range, bool) {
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

// withoutShortVersions returns known without the segments that a longer version replaces.
func withoutShortVersions(known []storage.Segment) []storage.Segment {
	return storage.WithoutFunc(known, func(s storage.Segment) bool {
		_, short := longerVersion(known, s)
		return short
	})
}

// segmentsOf returns the finalized and in-progress segments of the nodes, sorted and without duplicates.
func segmentsOf(nodes ...admin.Node) (known []storage.Segment) {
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

// checkCanReplace returns an error if the copies in long must not replace the shorter files in short. The error wraps
// editlog.ErrDiffers if their edits conflict.
func checkCanReplace(ctx context.Context, long copies, short []sourceFile) error {
	shorter, errs := openCopies(ctx, short)
	defer shorter.close()
	if len(shorter) == 0 {
		return errors.Join(errs...)
	}
	for _, s := range shorter {
		for _, l := range long {
			if _, err := s.Compare(l.Copy, s.segment.First); err != nil {
				return fmt.Errorf("%s from %s cannot replace the shorter %s from %s: %w", l.segment.Name, l, s.segment.Name, s, err)
			}
		}
	}
	return nil
}
