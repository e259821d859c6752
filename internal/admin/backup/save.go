package backup

import (
	"cmp"
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"gojn/internal/admin"
	"gojn/internal/peers"
	"gojn/storage"
)

// Source is a journal to save.
type Source struct {
	Cluster *admin.Cluster
	Journal peers.Journal
	// Look asks its nodes. Save calls it after reading the target and the NameNodes, so that neither is ahead of the answer.
	Look func() (admin.Quorum, error)
	// Timeout limits each answer that is no download.
	Timeout time.Duration
}

// Saved is what a backup has added, and where the chain ends now.
type Saved struct {
	Journal  string `json:"journal"`
	Segments int    `json:"segments"`
	Images   int    `json:"images"`
	Bytes    int64  `json:"bytes"` // before compression

	Last storage.TxID `json:"lastTxId"`
	// Image is the newest from which Last can be restored, nil if there is none.
	Image *storage.TxID `json:"imageTxId"`
	Hash  string        `json:"hash"` // of the last entry
	// Problems limit what can be restored. Notes do not.
	Problems []string `json:"problems,omitempty"`
	Notes    []string `json:"notes,omitempty"`
}

// saver is one call of Save.
type saver struct {
	Source
	quorum    admin.Quorum
	result    Saved
	chain     *chain
	identity  Identity
	nameNodes []*nameNode // that answer, the one with the newest image first
	// The last entry, and the last of each kind in its stretch. Each may be nil.
	head, segment, image *entry
}

// Save appends the committed segments and the newest image that the target lacks. The result is valid after an error too.
func (t *Target) Save(ctx context.Context, from Source, progress func(done, total int)) (Saved, error) {
	s := &saver{Source: from, result: Saved{Journal: from.Journal.ID}}
	err := s.run(ctx, t, progress)
	if s.segment != nil {
		s.result.Last, s.result.Hash = s.segment.Last, s.head.hash
	}
	if s.image != nil {
		s.result.Image = &s.image.Last
	}
	return s.result, cmp.Or(context.Cause(ctx), err)
}

func (s *saver) notef(format string, args ...any) {
	s.result.Notes = append(s.result.Notes, fmt.Sprintf(format, args...))
}

func (s *saver) problemf(format string, args ...any) {
	s.result.Problems = append(s.result.Problems, fmt.Sprintf(format, args...))
}

func (s *saver) run(ctx context.Context, t *Target, progress func(done, total int)) error {
	if err := s.readEnd(t); err != nil {
		return fmt.Errorf("reading the backup's end: %w; if it is damaged, continue with a new target", err)
	}
	if err := s.checkNameNodes(ctx, t); err != nil {
		return err
	}
	if err := s.checkNodes(ctx); err != nil {
		return err
	}
	segments, err := s.newSegments(ctx)
	if err != nil {
		return err
	}
	continues := false
	if s.segment != nil && !s.upToDate(segments) {
		if continues, err = s.sameHistory(ctx); err != nil {
			return err
		}
	}
	defer progress(len(segments), len(segments))
	for i, r := range segments {
		progress(i, len(segments))
		switch err := s.saveSegment(ctx, r, continues); {
		case err == nil:
			continues = true
		case errors.Is(err, errNoCopy) && i < len(segments)-1 && len(s.nameNodes) > 0 && s.nameNodes[0].image >= r.Last:
			// The next segment reports the gap. Without an image after it, waiting for a repair is better.
		default:
			return err
		}
	}
	if continues {
		if err := s.saveImage(ctx); err != nil {
			return err
		}
	}
	if s.segment == nil {
		s.problemf("no finalized segment was found: run hdfs dfsadmin -rollEdits")
	} else if s.image == nil {
		s.problemf("txids %d-%d have no image yet: it comes after the next checkpoint and roll", s.segment.Stretch, s.segment.Last)
	}
	return nil
}

// upToDate reports whether there is nothing to append, and no sign of another history.
func (s *saver) upToDate(segments []admin.Range) bool {
	return len(segments) == 0 && !slices.ContainsFunc(s.nameNodes, s.hasNewImage) &&
		s.quorum.Count(func(n admin.Node) bool { return n.Has(s.segment.Range) }) > 0
}

func (s *saver) readEnd(t *Target) (err error) {
	if s.chain, err = t.chain(s.result.Journal); err != nil {
		return err
	}
	if s.head, err = s.chain.head(); s.head == nil {
		return err
	}
	s.identity = s.head.Identity
	return s.chain.walkBack(s.head, func(e *entry) bool {
		if e.isImage() {
			s.image = cmp.Or(s.image, e)
		} else {
			s.segment = cmp.Or(s.segment, e)
		}
		return s.image == nil || s.segment == nil
	})
}

func (s *saver) hasNewImage(n *nameNode) bool { return s.image == nil || n.image > s.image.Last }

// checkNameNodes finds those that answer. Only the first backup needs one: the last segments matter most when all are lost.
func (s *saver) checkNameNodes(ctx context.Context, t *Target) error {
	all, err := configuredNameNodes(s.Cluster, s.Journal)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(all, func(n *nameNode) bool { return slices.Contains(t.nameNodes, n.rpc) }) {
		s.notef("the target is in the namespace that it saves, and is lost with it")
	}
	for _, n := range all {
		n.timeout, n.identity = s.Timeout, s.identity
		err := n.look(ctx)
		if err == nil && s.hasNewImage(n) {
			err = n.askVersion(ctx)
		}
		if err != nil {
			s.notef("NameNode %s is left out: %v", n.ID, err)
			continue
		}
		switch s.identity = cmp.Or(s.identity, n.identity); {
		case n.identity.BlockPoolID != s.identity.BlockPoolID || n.identity.Namespace != s.identity.Namespace:
			return refusef("NameNode %s has another namespace than %v with block pool %s; %s",
				n.ID, s.identity.Namespace, s.identity.BlockPoolID, useNewTarget)
		case n.identity.CTime != s.identity.CTime:
			return refusef("NameNode %s has cTime %d, not %d: the cluster was upgraded or rolled back; %s",
				n.ID, n.identity.CTime, s.identity.CTime, useNewTarget)
		}
		s.nameNodes = append(s.nameNodes, n)
	}
	slices.SortStableFunc(s.nameNodes, func(a, b *nameNode) int { return cmp.Compare(b.image, a.image) })
	if len(s.nameNodes) == 0 && s.head == nil {
		return errors.New("no NameNode can be read, and the first backup needs an image")
	} else if len(s.nameNodes) == 0 {
		s.problemf("no NameNode can be read: only segments are saved")
	}
	return nil
}

// newSegments returns the committed segments after the chain's end.
func (s *saver) newSegments(ctx context.Context) ([]admin.Range, error) {
	next := max(s.quorum.First(), 1)
	if s.segment != nil {
		next = s.segment.Last + 1
		s.probe(ctx, s.segment.First)
	}
	s.probeFrom(ctx, next)
	for _, n := range s.nameNodes {
		if n.image >= next {
			s.probeFrom(ctx, n.image+1)
		}
	}
	committed := s.quorum.Committed()
	segments := slices.DeleteFunc(s.quorum.Segments(), func(r admin.Range) bool { return r.First < next || r.Last > committed })
	for _, r := range segments {
		if r.First < next {
			return nil, fmt.Errorf("the nodes have different segments with txid %d: run journalnode fsck", r.First)
		}
		next = r.Last + 1
	}
	if s.quorum.Count(func(n admin.Node) bool { return n.Listed || n.Segment >= next || hasFrom(n, next) }) == 0 &&
		s.quorum.Count(func(n admin.Node) bool { return n.Last >= next }) >= s.quorum.Majority() {
		s.problemf("no segment from txid %d on was found: Java's nodes list theirs only for a user who can read a JournalNode's keytab", next)
	}
	return segments, nil
}

func hasFrom(n admin.Node, first storage.TxID) bool {
	at, _ := search(n.Segments, first)
	return at < len(n.Segments)
}

// saveSegment begins a new stretch unless the cluster continues the chain's history, and r its last segment.
func (s *saver) saveSegment(ctx context.Context, r admin.Range, continues bool) error {
	e := &entry{Range: r, Stretch: r.First}
	var gap string
	switch {
	case s.segment == nil:
	case r.First != s.segment.Last+1:
		gap = fmt.Sprintf("txids %d-%d were purged or lost before they were saved", s.segment.Last+1, r.First-1)
	case !continues:
		gap = fmt.Sprintf("the nodes no longer have what would show that txid %d continues the saved history", r.First)
	default:
		e.Stretch = s.segment.Stretch
	}
	if gap != "" && (!s.majorityAnswers() || len(s.nameNodes) == 0) {
		return fmt.Errorf("cannot continue after txid %d until a NameNode and a majority of the JournalNodes answer", s.segment.Last)
	}
	err := s.copies(ctx, r, 1, func(_ admin.Node, c *admin.Copy) (err error) {
		e.Layout = c.Scan.LayoutVersion
		if e.Latest, err = latestTime(c.SectionReader); err != nil {
			return err
		}
		return s.append(ctx, e, func(w io.Writer) error {
			_, err := io.Copy(w, c)
			return err
		})
	})
	if err != nil {
		return err
	}
	s.segment = e
	s.result.Segments++
	if gap != "" {
		s.image = nil
		s.problemf("gap: %s; no restore crosses it", gap)
	}
	return nil
}

// saveImage saves none that is ahead of the segments: sameHistory could not check the transactions in between.
func (s *saver) saveImage(ctx context.Context) (err error) {
	for _, n := range s.nameNodes {
		if n.layout == 0 || n.image < s.segment.Stretch-1 || n.image > s.segment.Last {
			continue
		}
		if err != nil {
			s.notef("%v", err)
		}
		e := &entry{Range: admin.Range{First: n.image, Last: n.image}, Stretch: s.segment.Stretch, Layout: n.layout, Origin: &n.Origin}
		var fetchErr error
		err = s.append(ctx, e, func(w io.Writer) error {
			digest := md5.New()
			_, fetchErr = s.Cluster.Fetcher().Fetch(ctx, n.url+imagePage(n.image)+storageInfo(n.layout, s.identity), io.MultiWriter(w, digest))
			e.MD5 = fmt.Sprintf("%x", digest.Sum(nil))
			return fetchErr
		})
		if err == nil {
			s.image = e
			s.result.Images++
		}
		if fetchErr == nil || Refused(err) {
			break
		}
	}
	return err
}

func (s *saver) append(ctx context.Context, e *entry, fill func(io.Writer) error) error {
	e.Identity = s.identity
	if err := s.chain.append(ctx, s.head, e, fill); err != nil {
		return err
	}
	s.head = e
	s.result.Bytes += e.Size
	return nil
}
