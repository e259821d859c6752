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
func (l *LiveCluster) segmentAt(ctx context.Context, n admin.Node, first storage.TxID) (string, error) {
	info := l.identity.storageInfo(0)
	download := peers.SegmentRequest{JournalID: l.Journal.ID, First: first, StorageInfo: &info}
	p, err := httpGet(ctx, l.Cluster, l.Timeout, n.URL, download.Path())
	switch p.status {
	case http.StatusOK, http.StatusNotFound:
		return p.header.Get("X-Image-Edits-Name"), nil
	case http.StatusForbidden:
		if other, err := l.Cluster.Namespace(ctx, n, l.Journal); err == nil && other != l.identity.Namespace {
			return "", filestore.Refusef("the node belongs to %v, but the backup expects %v", other, l.identity.Namespace)
		}
		err = errors.New("/getJournal is forbidden: " + admin.WhoMayReadEdits)
	}
	return "", cmp.Or(err, fmt.Errorf("/getJournal returned HTTP %d %.200s", p.status, p.message))
}

// excludeNode adds a note about JournalNode n and clears its state, so that the node is not used until the next poll.
func (l *LiveCluster) excludeNode(n *admin.Node, why error) {
	l.notef("%s is skipped: %v", n.Address, why)
	*n = admin.Node{Address: n.Address, Error: why.Error()}
}

// PollJournalNodes polls the JournalNodes and excludes those that cannot serve the edits of the backup's namespace.
func (l *LiveCluster) PollJournalNodes(ctx context.Context) (err error) {
	if l.Quorum, err = l.Poll(); err != nil {
		return err
	}
	foreign := 0
	for i, n := range l.Quorum.Nodes {
		err := errors.New(cmp.Or(n.Error, "not formatted"))
		if n.Error == "" && n.Formatted {
			_, err = l.segmentAt(ctx, n, 0)
		}
		if err != nil {
			l.excludeNode(&l.Quorum.Nodes[i], err)
		}
		if filestore.Refused(err) {
			foreign++
		}
	}
	switch readable := l.Quorum.Count(func(n admin.Node) bool { return n.Formatted }); {
	case foreign >= l.Quorum.Majority():
		return filestore.Refusef("the JournalNodes have a different namespace: the backup expects %v", l.identity.Namespace)
	case readable == 0:
		return errors.New("cannot read edits from any JournalNode")
	}
	return nil
}

// ProbeSegment looks for the segment that starts at txid first on each node whose segments could not be listed, and
// records what it finds in l.Quorum. This is needed for Java JournalNodes that cannot be queried by RPC.
func (l *LiveCluster) ProbeSegment(ctx context.Context, first storage.TxID) {
	for i := range l.Quorum.Nodes {
		n := &l.Quorum.Nodes[i]
		at, known := searchSegments(n.Segments, first)
		if n.Listed || !n.Formatted || known {
			continue
		}
		name, err := l.segmentAt(ctx, *n, first)
		switch seg, ok := storage.ParseSegmentName(name); {
		case err != nil:
			l.excludeNode(n, err)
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

// ProbeSegmentsFrom probes for consecutive segments, starting at txid next, until it finds no further finalized
// segment.
func (l *LiveCluster) ProbeSegmentsFrom(ctx context.Context, next storage.TxID) {
	for first := storage.TxID(0); next > first; {
		first = next
		l.ProbeSegment(ctx, first)
		for _, n := range l.Quorum.Nodes {
			if at, found := searchSegments(n.Segments, first); found {
				next = n.Segments[at].Last + 1
			}
		}
	}
}

// MajorityResponds reports whether a majority of the JournalNodes respond, have been written to, and may vote (a gojn
// node abstains if it has no record of its promised epoch). Without that majority, a transaction that was not found may
// still be part of the journal.
func (l *LiveCluster) MajorityResponds() bool {
	return l.Quorum.Count(func(n admin.Node) bool { return n.VotingState() == quorum.VotesWithEdits }) >= l.Quorum.Majority()
}

// ErrNoCopy indicates that the JournalNodes have lost a segment, as opposed to a failed download that may succeed
// later.
var ErrNoCopy = errors.New("no node has an intact copy")

// forEachCopy downloads up to limit intact copies of segment r from the JournalNodes, and calls use for each. It
// returns an error if it gets no copy.
func (l *LiveCluster) forEachCopy(ctx context.Context, r storage.Range, limit int, use func(admin.Node, *admin.Copy) error) error {
	failed := ErrNoCopy
	used := 0
	for _, n := range l.Quorum.Nodes {
		if !n.Has(r) || used == limit {
			continue
		}
		c, err := l.Cluster.Download(ctx, n, l.Journal.ID, r)
		if err != nil {
			l.notef("%s: %v", n.Address, err)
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

// HasInProgressSegmentAt reports whether some JournalNode has an in-progress segment that starts at txid first.
func (l *LiveCluster) HasInProgressSegmentAt(first storage.TxID) bool {
	return l.Quorum.Count(func(n admin.Node) bool { return n.Segment == first }) > 0
}

func (l *LiveCluster) newInProgressSegment(first storage.TxID) (*inProgressSegment, error) {
	file, err := admin.TempFile()
	if err != nil {
		return nil, err
	}
	return &inProgressSegment{Cluster: l.Cluster, First: first, Again: l.PollAgain, file: file}, nil
}
