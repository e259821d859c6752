package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"gojn/internal/admin"
	"gojn/internal/admin/backup/filestore"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// segmentAt returns the name of the segment on node n that starts at txid first, or "" if there is none.
func (s *saver) segmentAt(ctx context.Context, n admin.Node, first storage.TxID) (string, error) {
	info := s.identity.storageInfo(0)
	download := peers.SegmentRequest{JournalID: s.Journal.ID, First: first, StorageInfo: &info}
	p, err := httpGet(ctx, s.Cluster, s.Timeout, n.URL, download.Path())
	switch p.status {
	case http.StatusOK, http.StatusNotFound:
		return p.header.Get("X-Image-Edits-Name"), nil
	case http.StatusForbidden:
		if other, err := s.Cluster.Namespace(ctx, n, s.Journal); err == nil && other != s.identity.Namespace {
			return "", filestore.Refusef("the node belongs to %v, but the backup expects %v", other, s.identity.Namespace)
		}
		err = errors.New("/getJournal is forbidden: " + admin.WhoMayReadEdits)
	}
	return "", cmp.Or(err, fmt.Errorf("/getJournal returned HTTP %d %.200s", p.status, p.message))
}

// excludeNode adds a note about JournalNode n and clears its state, so that the node is not used until the next poll.
func (s *saver) excludeNode(n *admin.Node, why error) {
	s.notef("%s is skipped: %v", n.Address, why)
	*n = admin.Node{Address: n.Address, Error: why.Error()}
}

// pollJournalNodes polls the JournalNodes and excludes those that cannot serve the edits of the backup's namespace.
func (s *saver) pollJournalNodes(ctx context.Context) (err error) {
	if s.quorum, err = s.Poll(); err != nil {
		return err
	}
	foreign := 0
	for i, n := range s.quorum.Nodes {
		err := errors.New(cmp.Or(n.Error, "not formatted"))
		if n.Error == "" && n.Formatted {
			_, err = s.segmentAt(ctx, n, 0)
		}
		if err != nil {
			s.excludeNode(&s.quorum.Nodes[i], err)
		}
		if filestore.Refused(err) {
			foreign++
		}
	}
	switch readable := s.quorum.Count(func(n admin.Node) bool { return n.Formatted }); {
	case foreign >= s.quorum.Majority():
		return filestore.Refusef("the JournalNodes have a different namespace: the backup expects %v", s.identity.Namespace)
	case readable == 0:
		return errors.New("cannot read edits from any JournalNode")
	}
	return nil
}

// probeSegment looks for the segment that starts at txid first on each node whose segments could not be listed, and
// records what it finds in s.quorum. This is needed for Java JournalNodes that cannot be queried by RPC.
func (s *saver) probeSegment(ctx context.Context, first storage.TxID) {
	for i := range s.quorum.Nodes {
		n := &s.quorum.Nodes[i]
		at, known := searchSegments(n.Segments, first)
		if n.Listed || !n.Formatted || known {
			continue
		}
		name, err := s.segmentAt(ctx, *n, first)
		switch seg, ok := storage.ParseSegmentName(name); {
		case err != nil:
			s.excludeNode(n, err)
		case ok && seg.InProgress:
			n.Segment = max(n.Segment, first)
		case ok && seg.First == first && seg.Last >= first:
			n.Segments = slices.Insert(n.Segments, at, storage.Range{First: first, Last: seg.Last})
			n.Last = max(n.Last, seg.Last)
		}
	}
}

func searchSegments(segments []storage.Range, first storage.TxID) (int, bool) {
	return slices.BinarySearchFunc(segments, first, func(r storage.Range, first storage.TxID) int {
		return cmp.Compare(r.First, first)
	})
}

// probeSegmentsFrom probes for consecutive segments, starting at txid next, until it finds no further finalized
// segment.
func (s *saver) probeSegmentsFrom(ctx context.Context, next storage.TxID) {
	for first := storage.TxID(0); next > first; {
		first = next
		s.probeSegment(ctx, first)
		for _, n := range s.quorum.Nodes {
			if at, found := searchSegments(n.Segments, first); found {
				next = n.Segments[at].Last + 1
			}
		}
	}
}

// majorityResponds reports whether a majority of the JournalNodes respond, have been written to, and may vote (a gojn
// node abstains if it has no record of its promised epoch). Without that majority, a transaction that was not found may
// still be part of the journal.
func (s *saver) majorityResponds() bool {
	return s.quorum.Count(func(n admin.Node) bool { return n.VotingState() == quorum.VotesWithEdits }) >= s.quorum.Majority()
}

// errNoCopy indicates that the JournalNodes have lost a segment, as opposed to a failed download that may succeed
// later.
var errNoCopy = errors.New("no node has an intact copy")

// forEachCopy downloads up to limit intact copies of segment r from the JournalNodes, and calls use for each. It
// returns an error if it gets no copy.
func (s *saver) forEachCopy(ctx context.Context, r storage.Range, limit int, use func(admin.Node, *admin.Copy) error) error {
	failed := errNoCopy
	used := 0
	for _, n := range s.quorum.Nodes {
		if !n.Has(r) || used == limit {
			continue
		}
		c, err := s.Cluster.Download(ctx, n, s.Journal.ID, r)
		if err != nil {
			s.notef("%s: %v", n.Address, err)
			if !errors.Is(err, storage.ErrNotTheSegment) {
				failed = err
			}
			continue
		}
		useErr := use(n, c)
		closeErr := c.Close()
		if err := cmp.Or(useErr, closeErr); err != nil {
			return err
		}
		used++
	}
	if used == 0 {
		return fmt.Errorf("segment %v: %w", r, failed)
	}
	return nil
}
