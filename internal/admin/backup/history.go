package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"gojn/internal/admin"
)

const useNewTarget = "this backup stays as it is; continue with a new target"

func diverged(format string, args ...any) error {
	return refusef("%s: the cluster was restored or rolled back; %s", fmt.Sprintf(format, args...), useNewTarget)
}

// sameHistory reports whether the cluster is known to have the transactions that the chain ends with. It refuses a cluster that
// has others. A restore changes neither the namespace's identity nor, for certain, the epoch: only content shows it.
//
// Equal segments alone prove nothing, as those of an idle NameNode are the same in every history. So the comparison goes back to an
// operation with a time, or to an image that a NameNode still has.
func (s *saver) sameHistory(ctx context.Context) (known bool, err error) {
	mayHaveIt := func(n admin.Node) bool { return max(n.Last, n.Segment) >= s.segment.Last || n.HidesEnd() }
	if s.majorityAnswers() && s.quorum.Count(mayHaveIt) == 0 {
		return false, diverged("the journal ends before txid %d, which is saved", s.segment.Last)
	}
	image := s.image
	walkErr := s.chain.walkBack(s.segment, func(e *entry) bool {
		if e.isImage() {
			known = e == s.segment && (e.Last == 0 || s.nameNodeHas(ctx, e))
			return true
		}
		if err = s.compare(ctx, e); err != nil {
			return false
		}
		// Nothing precedes txid 1, and a stretch without an image depends on nothing earlier.
		known = !e.Latest.IsZero() || e.First == 1 || e.First == e.Stretch && s.image == nil
		if !known && image != nil && e.First <= image.Last+1 {
			known = s.nameNodeHas(ctx, image)
			image = nil
		}
		return !known
	})
	if errors.Is(err, errNoCopy) || err == nil && isDamage(walkErr) {
		return false, nil
	}
	return known, cmp.Or(err, walkErr)
}

func (s *saver) nameNodeHas(ctx context.Context, image *entry) bool {
	return slices.ContainsFunc(s.nameNodes, func(n *nameNode) bool { return n.has(ctx, image) })
}

// compare checks a saved segment against all nodes, since the next one may come from any of them.
func (s *saver) compare(ctx context.Context, e *entry) error {
	if s.probe(ctx, e.First); e.isTail() {
		return s.compareTail(ctx, e)
	}
	for _, n := range s.quorum.Nodes {
		if after, _ := search(n.Segments, e.Last+1); after > 0 {
			if r := n.Segments[after-1]; r.Last >= e.First && r != e.Range {
				return diverged("%s has segment %v where %v is saved", n.Address, r, e.Range)
			}
		}
	}
	return s.copies(ctx, e.Range, len(s.quorum.Nodes), func(n admin.Node, c *admin.Copy) error {
		sum := newSummer(ctx)
		_, err := io.Copy(sum, c)
		if err == nil && sum.hex() != e.SHA256 {
			return diverged("%s has transactions in segment %v that differ from the saved ones", n.Address, e.Range)
		}
		return err
	})
}
