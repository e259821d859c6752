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

// NewTargetAdvice ends the refusal to continue a backup that does not match the cluster.
const NewTargetAdvice = "this backup cannot be continued, so start a new backup in a new target"

func divergedErrorf(format string, args ...any) error {
	return filestore.Refusef("%s: the cluster was restored or rolled back; %s", fmt.Sprintf(format, args...), NewTargetAdvice)
}

// sameHistory reports whether the cluster is known to contain the same transactions as chain c up to lastSegment.
// The chain's newest usable image is lastImage, which may be nil. sameHistory returns a refusal if the two have diverged.
// Only the content can reveal that, because restoring a cluster preserves the namespace's identity and does not always
// change the epoch.
//
// Equal segments alone prove nothing, since an idle NameNode writes the same bytes whatever came before. The comparison
// works backward until it reaches something that a diverged cluster would not share: an operation with a timestamp, or
// a saved image that a NameNode still has.
func (l *LiveCluster) sameHistory(ctx context.Context, c *chain, lastSegment, lastImage *Entry) (known bool, err error) {
	mayHaveIt := func(n admin.Node) bool {
		return max(n.Last, n.Segment) >= lastSegment.Last || n.MayHaveUnlistedEdits()
	}
	if l.MajorityResponds() && l.Quorum.Count(mayHaveIt) == 0 {
		return false, divergedErrorf("the journal ends before txid %d, which is already in the backup", lastSegment.Last)
	}
	image := lastImage
	walkErr := c.walkBack(lastSegment, func(e *Entry) bool {
		if e.IsImage() {
			known = e == lastSegment && (e.Last == 0 || l.anyNameNodeHasImage(ctx, e))
			return true
		}
		if err = l.CompareSegment(ctx, e); err != nil {
			return false
		}
		// A match is also conclusive if no earlier transaction matters. That is so at txid 1, and at the first segment
		// after a gap if no usable image, which would reflect earlier transactions, has been saved since.
		firstWithoutImage := e.First == e.ContiguousFrom && lastImage == nil
		known = !e.Latest.IsZero() || e.First == 1 || firstWithoutImage
		if !known && image != nil && e.First <= image.Last+1 {
			known = l.anyNameNodeHasImage(ctx, image)
			image = nil
		}
		return !known
	})
	if errors.Is(err, ErrNoCopy) || (err == nil && filestore.IsDamage(walkErr)) {
		return false, nil
	}
	return known, cmp.Or(err, walkErr)
}

func (l *LiveCluster) anyNameNodeHasImage(ctx context.Context, image *Entry) bool {
	return slices.ContainsFunc(l.nameNodes, func(n *nameNode) bool { return n.hasImage(ctx, image) })
}

// CompareSegment checks the saved segment e against the JournalNodes' copies, and returns a refusal if one differs. It
// checks all nodes because the next segment may be downloaded from any of them.
func (l *LiveCluster) CompareSegment(ctx context.Context, e *Entry) error {
	l.ProbeSegment(ctx, e.First)
	if e.IsTail() {
		return l.compareTail(ctx, e)
	}
	for _, n := range l.Quorum.Nodes {
		if after, _ := searchSegments(n.Segments, e.Last+1); after > 0 {
			if r := n.Segments[after-1]; r.Last >= e.First && r != e.Range {
				return divergedErrorf("%s has segment %v, but the backup has segment %v", n.Address, r, e.Range)
			}
		}
	}
	return l.forEachCopy(ctx, e.Range, len(l.Quorum.Nodes), func(n admin.Node, c *admin.Copy) error {
		sum := newHashingWriter(ctx)
		_, err := io.Copy(sum, c)
		if err == nil && sum.hex() != e.SHA256 {
			return divergedErrorf("%s has transactions in segment %v that differ from those in the backup", n.Address, e.Range)
		}
		return err
	})
}

func (l *LiveCluster) compareTail(ctx context.Context, e *Entry) error {
	checkPrefix := func(r io.Reader) error {
		same, err := e.isPrefixOf(ctx, r)
		if err == nil && !same {
			return divergedErrorf("the JournalNodes' segment starting at txid %d differs from the backup in txids %v", e.First, e.Range)
		}
		return err
	}
	segments := l.Quorum.Segments()
	if at, found := searchSegments(segments, e.First); found {
		return l.forEachCopy(ctx, segments[at], len(l.Quorum.Nodes), func(_ admin.Node, c *admin.Copy) error {
			return checkPrefix(c)
		})
	}
	o, err := l.newInProgressSegment(e.First)
	if err != nil {
		return err
	}
	defer o.file.Close()
	if err := o.Read(ctx, l.Quorum, o.file); err != nil || o.Last < e.Last {
		return cmp.Or(context.Cause(ctx), ErrNoCopy)
	}
	return checkPrefix(o.content())
}
