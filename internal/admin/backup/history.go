package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"gojn/internal/admin"
	"gojn/internal/admin/backup/filestore"
)

const newTargetAdvice = "this backup cannot be continued, so start a new backup in a new target"

func divergedErrorf(format string, args ...any) error {
	return filestore.Refusef("%s: the cluster was restored or rolled back; %s", fmt.Sprintf(format, args...), newTargetAdvice)
}

// sameHistory reports whether the cluster is known to contain the same transactions as the end of the backup. It
// returns a refusal if the two have diverged. Only the content can reveal that, because restoring a cluster preserves
// the namespace's identity and does not always change the epoch.
//
// Equal segments alone prove nothing, since an idle NameNode writes the same bytes whatever came before. The comparison
// works backward until it reaches something that a diverged cluster would not share: an operation with a timestamp, or
// a saved image that a NameNode still has.
func (s *saver) sameHistory(ctx context.Context) (known bool, err error) {
	mayHaveIt := func(n admin.Node) bool {
		return max(n.Last, n.Segment) >= s.lastSegment.Last || n.MayHaveUnlistedEdits()
	}
	if s.majorityResponds() && s.quorum.Count(mayHaveIt) == 0 {
		return false, divergedErrorf("the journal ends before txid %d, which is already in the backup", s.lastSegment.Last)
	}
	image := s.lastImage
	walkErr := s.chain.walkBack(s.lastSegment, func(e *entry) bool {
		if e.isImage() {
			known = e == s.lastSegment && (e.Last == 0 || s.anyNameNodeHasImage(ctx, e))
			return true
		}
		if err = s.compareSegment(ctx, e); err != nil {
			return false
		}
		// A match is also conclusive if no earlier transaction matters. That is so at txid 1, and at the first segment
		// after a gap if no usable image, which would reflect earlier transactions, has been saved since.
		firstWithoutImage := e.First == e.ContiguousFrom && s.lastImage == nil
		known = !e.Latest.IsZero() || e.First == 1 || firstWithoutImage
		if !known && image != nil && e.First <= image.Last+1 {
			known = s.anyNameNodeHasImage(ctx, image)
			image = nil
		}
		return !known
	})
	if errors.Is(err, errNoCopy) || (err == nil && filestore.IsDamage(walkErr)) {
		return false, nil
	}
	return known, cmp.Or(err, walkErr)
}

func (s *saver) anyNameNodeHasImage(ctx context.Context, image *entry) bool {
	return slices.ContainsFunc(s.nameNodes, func(n *nameNode) bool { return n.hasImage(ctx, image) })
}

// compareSegment checks the saved segment e against the JournalNodes' copies, and returns a refusal if one differs. It
// checks all nodes because the next segment may be downloaded from any of them.
func (s *saver) compareSegment(ctx context.Context, e *entry) error {
	s.probeSegment(ctx, e.First)
	if e.isTail() {
		return s.compareTail(ctx, e)
	}
	for _, n := range s.quorum.Nodes {
		if after, _ := searchSegments(n.Segments, e.Last+1); after > 0 {
			if r := n.Segments[after-1]; r.Last >= e.First && r != e.Range {
				return divergedErrorf("%s has segment %v, but the backup has segment %v", n.Address, r, e.Range)
			}
		}
	}
	return s.forEachCopy(ctx, e.Range, len(s.quorum.Nodes), func(n admin.Node, c *admin.Copy) error {
		sum := newHashingWriter(ctx)
		_, err := io.Copy(sum, c)
		if err == nil && sum.hex() != e.SHA256 {
			return divergedErrorf("%s has transactions in segment %v that differ from those in the backup", n.Address, e.Range)
		}
		return err
	})
}
