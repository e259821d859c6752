package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"gojn/internal/admin"
	"gojn/storage"
)

// saveSegments appends the new finalized segments to the backup, and reports whether the cluster is known to share the
// backup's history. The caller sets continues if it already knows that.
func (s *saver) saveSegments(ctx context.Context, continues bool, progress func(done, total int)) (bool, error) {
	var dirs []*nameDir
	if s.head == nil {
		dirs = s.findNameDirs()
	} else if len(s.NameDirs) > 0 && !s.nameDirsHandled {
		s.notef("--name-dir applies only to a first backup: to save older fsimages, back up to a new target")
	}
	s.nameDirsHandled = true
	segments, err := s.newSegments(ctx, dirs)
	if err != nil {
		return false, err
	}
	if !continues && s.lastSegment != nil && !s.upToDate(segments) {
		if continues, err = s.sameHistory(ctx); err != nil {
			return false, err
		}
	}
	if len(dirs) > 0 && len(segments) > 0 {
		segments = s.planOlderImages(ctx, dirs, segments)
	}
	defer progress(len(segments), len(segments))
	for i, r := range segments {
		progress(i, len(segments))
		err := s.saveSegment(ctx, r, continues)
		coveredByImage := len(s.live.nameNodes) > 0 && s.live.nameNodes[0].imageTxID >= r.Last
		switch {
		case err == nil:
			continues = true
		case errors.Is(err, ErrNoCopy) && i < len(segments)-1 && coveredByImage:
			// Skip the lost segment, since an image covers it. Saving the next segment reports the gap. Without such an
			// image it is better to fail and wait for a repair.
		default:
			return false, err
		}
	}
	return continues, nil
}

// upToDate reports whether there is no segment or image to append, and some JournalNode still lists the last saved
// segment. In that case nothing suggests that the cluster has diverged.
func (s *saver) upToDate(segments []storage.Range) bool {
	hasImageToSave := func(n *nameNode) bool { return s.hasNewImage(n) && s.isUsefulImage(n.imageTxID) }
	if len(segments) > 0 || slices.ContainsFunc(s.live.nameNodes, hasImageToSave) {
		return false
	}
	return s.live.Quorum.Count(func(n admin.Node) bool { return n.Has(s.lastSegment.Range) }) > 0
}

// newSegments returns the committed, finalized segments that come after the last saved one.
func (s *saver) newSegments(ctx context.Context, dirs []*nameDir) ([]storage.Range, error) {
	next := max(s.live.Quorum.First(), 1)
	if s.lastSegment != nil {
		next = s.lastSegment.Last + 1
		s.live.ProbeSegment(ctx, s.lastSegment.First)
	}
	s.live.ProbeSegmentsFrom(ctx, next)
	for _, n := range s.live.nameNodes {
		if n.imageTxID >= next {
			s.live.ProbeSegmentsFrom(ctx, n.imageTxID+1)
		}
	}
	for _, d := range dirs {
		for _, txid := range d.images {
			s.live.ProbeSegmentsFrom(ctx, txid+1)
		}
	}
	committed := s.live.Quorum.Committed()
	segments := slices.DeleteFunc(s.live.Quorum.Segments(), func(r storage.Range) bool {
		return r.First < next || r.Last > committed
	})
	for _, r := range segments {
		if r.First < next {
			return nil, fmt.Errorf("the JournalNodes have conflicting segments that contain txid %d: run journalnode fsck", r.First)
		}
		next = r.Last + 1
	}
	laterSegmentsKnown := func(n admin.Node) bool { return n.Listed || n.Segment >= next || hasSegmentFrom(n, next) }
	hasLaterEdits := func(n admin.Node) bool { return n.Last >= next }
	if s.live.Quorum.Count(laterSegmentsKnown) == 0 && s.live.Quorum.Count(hasLaterEdits) >= s.live.Quorum.Majority() {
		s.problemf("no segment from txid %d on was found: "+
			"Java JournalNodes list their segments only for a user who can read a JournalNode's keytab", next)
	}
	return segments, nil
}

func hasSegmentFrom(n admin.Node, first storage.TxID) bool {
	at, _ := searchSegments(n.Segments, first)
	return at < len(n.Segments)
}

// saveSegment appends segment r to the backup. If r does not directly follow the last saved segment, or cannot be shown
// to share its history, saveSegment records a gap that no restore can cross.
func (s *saver) saveSegment(ctx context.Context, r storage.Range, continues bool) error {
	save := func(content *io.SectionReader, layout int32) (err error) {
		if s.tail != nil && s.tail.First == r.First {
			if err := s.checkExtendsTail(ctx, content, "segment "+r.String()); err != nil {
				return err
			}
			if s.tailValid && !s.tail.Latest.IsZero() {
				continues = true // a matching operation with a timestamp proves a shared history
			}
		}
		follows := s.lastSegment == nil || r.First == s.lastSegment.Last+1
		leavesGap := s.lastSegment != nil && (!follows || !continues)
		if leavesGap && (!s.live.MajorityResponds() || len(s.live.nameNodes) == 0) {
			return fmt.Errorf("cannot continue the backup after txid %d until a NameNode and a majority of the JournalNodes respond",
				s.lastSegment.Last)
		}
		if !follows && s.tailValid {
			if r.First <= s.tail.Last {
				return divergedErrorf("the JournalNodes' segment %v starts inside the backup's in-progress segment %v", r, s.tail.Range)
			}
			if err := s.appendTailAsSegment(ctx); err != nil {
				return err
			}
		}
		e := &Entry{Range: r, ContiguousFrom: r.First, Layout: layout}
		var gap string
		switch {
		case s.lastSegment == nil:
		case r.First != s.lastSegment.Last+1:
			gap = fmt.Sprintf("txids %d-%d were purged or lost before they were saved", s.lastSegment.Last+1, r.First-1)
		case !follows || !continues:
			gap = fmt.Sprintf("cannot verify that the edits from txid %d on follow those in the backup, because the nodes no longer "+
				"have the earlier edits",
				r.First)
		default:
			e.ContiguousFrom = s.lastSegment.ContiguousFrom
		}
		if e.Latest, err = latestTime(content); err != nil {
			return err
		}
		if err := s.append(ctx, e, fillFrom(content)); err != nil {
			return err
		}
		s.recordSavedSegment(e)
		if gap != "" {
			s.lastImage = nil
			s.minImageTxID = 0
			s.damaged = nil
			s.problemf("gap: %s; a restore cannot cross this gap", gap)
		}
		return nil
	}
	if d := s.localSegments[r]; d != nil {
		return d.withSegment(r, save)
	}
	return s.live.forEachCopy(ctx, r, 1, func(_ admin.Node, c *admin.Copy) error {
		return save(c.SectionReader, c.Scan.LayoutVersion)
	})
}

// recordSavedSegment updates the saver's state after segment e has been appended to the backup.
func (s *saver) recordSavedSegment(e *Entry) {
	s.lastSegment = e
	s.segments = append(s.segments, e)
	s.tailValid = false
	s.result.Segments++
}
