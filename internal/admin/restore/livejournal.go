package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/admin/backup"
	"gojn/internal/admin/backup/filestore"
	"gojn/storage"
)

// A JournalUse specifies what happens to the journal on the JournalNodes when the operator runs a restore's steps.
type JournalUse string

// A restore to a txid or a time always replaces the journal. Only a restore to "latest" can result in the other values.
const (
	JournalReplaced JournalUse = "replaced" // the journal is moved aside and initialized from the backup
	JournalKept     JournalUse = "kept"     // the journal continues the backup and stays in use
	JournalUnknown  JournalUse = "unknown"  // the JournalNodes cannot be queried; the steps require them to be empty
)

// LiveJournalFunc is a function that returns the live journal of the cluster being restored, or an error that explains why the
// journal cannot be queried.
type LiveJournalFunc func() (backup.Source, error)

// decideJournalUse queries the JournalNodes and decides whether a restore to the latest transaction keeps or replaces
// their journal. It refuses the restore if neither is safe: the journal may contain edits that continue the backup, but
// it has a gap, cannot be compared with the backup, differs between nodes, or is readable on too few of them.
func (p *Plan) decideJournalUse(ctx context.Context, c catalog, from backup.Source) (use JournalUse, warning string, err error) {
	live := backup.NewLiveCluster(from, p.Identity)
	var seen admin.Quorum
	live.Poll = func() (admin.Quorum, error) {
		q, err := from.Poll()
		seen = admin.Quorum{Nodes: slices.Clone(q.Nodes)} // copy, because PollJournalNodes clears the nodes that it excludes
		return q, err
	}
	err = live.PollJournalNodes(ctx)
	if !live.MajorityResponds() {
		// Try again: a Java JournalNode publishes a journal's metrics only once a request has made it open the journal,
		// as the first poll may have done.
		err = live.PollJournalNodes(ctx)
	}
	replace := func(why error) (JournalUse, string, error) {
		warning := fmt.Sprintf("The journal cannot be used with this backup, so the restore commands move it aside: %v.", why)
		return JournalReplaced, warning, nil
	}
	refuse := func(format string, args ...any) (JournalUse, string, error) {
		return "", "", filestore.Refusef("the journal may have edits after txid %d, but %s. To discard those edits, use --to %[1]d",
			p.TxID, fmt.Sprintf(format, args...))
	}
	empty := seen.Count(func(n admin.Node) bool {
		noSegments := n.Listed && len(n.Segments) == 0 && n.Segment == 0
		return n.Error == "" && (!n.Formatted || noSegments)
	})
	switch {
	case len(seen.Nodes) > 0 && empty == len(seen.Nodes):
		return JournalReplaced, "", nil
	case filestore.Refused(err):
		return replace(err)
	case err != nil:
		return JournalUnknown, p.unknownJournalWarning(firstNodeError(seen, err)), nil
	case !live.MajorityResponds():
		return refuse("fewer than a majority of the nodes respond and have edits: " +
			"start the others, or repair them (journalnode status)")
	}

	end, gap := findEndAndGap(ctx, live, p.Image+1, p.entries[1:])
	proved, err := p.compareWithJournal(ctx, c, live)
	endUnknown := func(n admin.Node) bool { return !n.Listed && n.Last == 0 }
	switch {
	case filestore.Refused(err):
		why := strings.TrimSuffix(err.Error(), "; "+backup.NewTargetAdvice)
		if p.anyNodeMatchesBackup(ctx, c, live) {
			return refuse("the nodes differ from each other (run journalnode fsck): %s", why)
		}
		return replace(errors.New(why))
	case err != nil:
		return refuse("the journal cannot be compared with the backup: %v", err)
	case !live.MajorityResponds():
		return refuse("its edits cannot be read from a majority of the nodes: %v", live.Notes)
	case end < p.TxID && live.Quorum.Count(endUnknown) == 0:
		return replace(fmt.Errorf("the journal ends at txid %d, before the restore point", end))
	case gap > 0:
		return refuse("no node has txid %d, and a NameNode needs all edits after the fsimage at txid %d: "+
			"restore the segments (journalnode fsck)", gap, p.Image)
	}
	if !proved {
		warning = "The journal has the backup's namespace, and its edits appear to follow the backup's. " +
			"This cannot be verified, because the journal and the backup have too few edits in common."
	}
	return JournalKept, warning, nil
}

func (p *Plan) unknownJournalWarning(why error) string {
	return fmt.Sprintf("The JournalNodes cannot be queried for edits after txid %d: %v. "+
		"The restore commands work only if the JournalNodes have no journal. "+
		"If they still have the journal, start them and run restore again; to discard their later edits, use --to %[1]d.", p.TxID, why)
}

func firstNodeError(q admin.Quorum, err error) error {
	for _, n := range q.Nodes {
		if n.Error != "" {
			return fmt.Errorf("%s: %s", n.Address, n.Error)
		}
	}
	return err
}

// findEndAndGap follows the live journal's segments from txid next onward, and returns the journal's last txid. The
// result gap is the first txid that no JournalNode has although later ones exist, or 0 if there is no such txid. The
// saved segments suggest where to probe on nodes that cannot list theirs.
func findEndAndGap(ctx context.Context, live *backup.LiveCluster, next storage.TxID, saved []*backup.Entry) (end, gap storage.TxID) {
	for _, e := range saved {
		live.ProbeSegment(ctx, e.First)
		live.ProbeSegment(ctx, e.Last+1)
	}
	for probed := storage.InvalidTxID; probed != next; { // A probe may find the segments that follow those known so far.
		probed = next
		live.ProbeSegmentsFrom(ctx, next)
		for _, r := range live.Quorum.Segments() {
			if r.First <= next {
				next = max(next, r.Last+1)
			}
		}
	}
	var newest storage.TxID // first txid of the newest segment
	for _, n := range live.Quorum.Nodes {
		end = max(end, n.Last, n.Segment)
		newest = max(newest, n.Segment)
		if len(n.Segments) > 0 {
			last := n.Segments[len(n.Segments)-1]
			end = max(end, last.Last)
			newest = max(newest, last.First)
		}
	}
	if newest > next || (end >= next && !live.HasInProgressSegmentAt(next)) {
		gap = next
	}
	return end, gap
}

// compareWithJournal compares the saved segments with the copies on all JournalNodes, and reports whether they are
// proved to share a history. Like a backup, it works backward until a segment is conclusive. It returns a refusal if
// a copy differs.
func (p *Plan) compareWithJournal(ctx context.Context, c catalog, live *backup.LiveCluster) (proved bool, err error) {
	tailCompared := true
	for _, run := range c.Runs {
		if !slices.Contains(run, p.entries[0]) {
			continue
		}
		for _, e := range slices.Backward(run) {
			if e.IsImage() {
				continue
			}
			listsSegment := func(n admin.Node) bool { return n.Has(e.Range) }
			err := live.CompareSegment(ctx, e)
			switch {
			case errors.Is(err, backup.ErrNoCopy) && e.IsTail():
				// This happens after an interrupted failover, when only a recovery can decide where the segment ends.
				tailCompared = false
			case errors.Is(err, backup.ErrNoCopy) && e.Last > p.Image && live.Quorum.Count(listsSegment) > 0:
				return false, err // every copy is corrupt
			case errors.Is(err, backup.ErrNoCopy):
			case err != nil:
				return false, err
			case !e.Latest.IsZero() || e.First == 1:
				return tailCompared, nil
			}
		}
	}
	return false, nil
}

// anyNodeMatchesBackup reports whether at least one JournalNode matches the backup's history and has reached its last
// txid.
func (p *Plan) anyNodeMatchesBackup(ctx context.Context, c catalog, live *backup.LiveCluster) bool {
	return slices.ContainsFunc(live.Quorum.Nodes, func(n admin.Node) bool {
		proved, _ := p.compareWithJournal(ctx, c, live.OnlyNode(n))
		return proved && n.Last >= p.TxID
	})
}
