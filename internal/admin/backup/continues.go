package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/core/storage"
)

// JournalUse is what the steps of a restore do with the journal.
type JournalUse string

// Only a restore to the latest transaction keeps the journal, or needs to know it.
const (
	JournalReplaced JournalUse = "replaced" // moved aside, and filled from the backup
	JournalKept     JournalUse = "kept"     // it continues the backup
	JournalUnknown  JournalUse = "unknown"  // the nodes cannot be asked: the steps work only if they are empty
)

// Live opens the journal that a restore is for. An error is why it cannot be asked.
type Live func() (Source, error)

// askJournal decides what a restore to the latest transaction does with the journal. It refuses one that may have later edits of this
// history, but with which a NameNode would not start.
func (p *Plan) askJournal(ctx context.Context, c *catalog, from Source) (use JournalUse, warning string, err error) {
	s := &saver{Source: from, chain: c.chain, identity: p.Identity}
	var seen admin.Quorum
	s.Look = func() (admin.Quorum, error) {
		q, err := from.Look()
		seen = admin.Quorum{Nodes: slices.Clone(q.Nodes)} // checkNodes forgets why it leaves a node out
		return q, err
	}
	if err = s.checkNodes(ctx); !s.majorityAnswers() { // a Java node reports on a journal only once it was asked for its edits
		err = s.checkNodes(ctx)
	}
	replace := func(why error) (JournalUse, string, error) {
		return JournalReplaced, fmt.Sprintf("The journal does not continue the backup, and the steps move it aside: %v.", why), nil
	}
	refuse := func(format string, args ...any) (JournalUse, string, error) {
		return "", "", refusef("the journal may have edits after txid %d, but %s. To discard those edits, use --to %[1]d",
			p.TxID, fmt.Sprintf(format, args...))
	}
	empty := seen.Count(func(n admin.Node) bool {
		return n.Error == "" && (!n.Formatted || n.Listed && len(n.Segments) == 0 && n.Segment == 0)
	})
	switch {
	case len(seen.Nodes) > 0 && empty == len(seen.Nodes):
		return JournalReplaced, "", nil
	case Refused(err):
		return replace(err)
	case err != nil:
		return JournalUnknown, p.unknownJournal(whyUnread(seen, err)), nil
	case !s.majorityAnswers():
		return refuse("fewer than a majority of the nodes respond and have edits: start the others, or repair them (journalnode status)")
	}

	end, gap := s.followFrom(ctx, p.Image+1, p.entries[1:])
	proved, err := p.sameEdits(ctx, c, s)
	switch {
	case Refused(err):
		why := strings.TrimSuffix(err.Error(), "; "+useNewTarget)
		if p.oneHasHistory(ctx, c, s) {
			return refuse("the nodes differ, run journalnode fsck: %s", why)
		}
		return replace(errors.New(why))
	case err != nil:
		return refuse("it cannot be compared with the backup: %v", err)
	case !s.majorityAnswers():
		return refuse("its edits cannot be read from a majority of the nodes: %v", s.result.Notes)
	case end < p.TxID && s.quorum.Count(func(n admin.Node) bool { return !n.Listed && n.Last == 0 }) == 0:
		return replace(fmt.Errorf("it ends at txid %d", end))
	case gap > 0:
		return refuse("no node has txid %d, and a NameNode needs all edits after the fsimage at txid %d: restore the segments (journalnode fsck)",
			gap, p.Image)
	}
	if !proved {
		warning = "The journal has the backup's namespace and follows it, but the two overlap too little to rule out that they have diverged."
	}
	return JournalKept, warning, nil
}

func (p *Plan) unknownJournal(why error) string {
	return fmt.Sprintf("The JournalNodes cannot be queried for edits after txid %d: %v. The steps work only if they have no journal. If "+
		"they have one, start them and restore again; to discard those edits, use --to %[1]d.", p.TxID, why)
}

func whyUnread(q admin.Quorum, err error) error {
	for _, n := range q.Nodes {
		if n.Error != "" {
			return fmt.Errorf("%s: %s", n.Address, n.Error)
		}
	}
	return err
}

// followFrom returns the journal's last transaction, and the first from next on that no node has although one has a later; else 0.
func (s *saver) followFrom(ctx context.Context, next storage.TxID, saved []*entry) (end, gap storage.TxID) {
	for _, e := range saved {
		s.probe(ctx, e.First)
		s.probe(ctx, e.Last+1)
	}
	s.probeFrom(ctx, next)
	for _, r := range s.quorum.Segments() {
		if r.First <= next {
			next = max(next, r.Last+1)
			s.probeFrom(ctx, next)
		}
	}
	for _, r := range s.quorum.Segments() { // with those just found
		if r.First <= next {
			next = max(next, r.Last+1)
		}
	}
	var newest storage.TxID // the first transaction of the last segment
	for _, n := range s.quorum.Nodes {
		end, newest = max(end, n.Last, n.Segment), max(newest, n.Segment)
		if len(n.Segments) > 0 {
			end, newest = max(end, n.Segments[len(n.Segments)-1].Last), max(newest, n.Segments[len(n.Segments)-1].First)
		}
	}
	if newest > next || end >= next && !s.openAt(next) {
		gap = next
	}
	return end, gap
}

func (s *saver) openAt(first storage.TxID) bool {
	return s.quorum.Count(func(n admin.Node) bool { return n.Segment == first }) > 0
}

// sameEdits compares the saved segments with those of all nodes, back to one that proves the history, as sameHistory does. A refusal
// says that they differ.
func (p *Plan) sameEdits(ctx context.Context, c *catalog, s *saver) (proved bool, err error) {
	whole := true
	for _, run := range c.runs {
		if !slices.Contains(run, p.entries[0]) {
			continue
		}
		for _, e := range slices.Backward(run) {
			if e.isImage() {
				continue
			}
			switch err := s.compare(ctx, e); {
			case errors.Is(err, errNoCopy) && e.isTail(): // as after an election that has stopped: only a recovery settles it
				whole = false
			case errors.Is(err, errNoCopy) && e.Last > p.Image && s.quorum.Count(func(n admin.Node) bool { return n.Has(e.Range) }) > 0:
				return false, err // damaged everywhere
			case errors.Is(err, errNoCopy):
			case err != nil:
				return false, err
			case !e.Latest.IsZero() || e.First == 1:
				return whole, nil
			}
		}
	}
	return false, nil
}

// oneHasHistory reports whether a node, taken by itself, has the saved history to its end.
func (p *Plan) oneHasHistory(ctx context.Context, c *catalog, s *saver) bool {
	return slices.ContainsFunc(s.quorum.Nodes, func(n admin.Node) bool {
		one := &saver{Source: s.Source, chain: s.chain, identity: s.identity, quorum: admin.Quorum{Nodes: []admin.Node{n}}}
		proved, _ := p.sameEdits(ctx, c, one)
		return proved && n.Last >= p.TxID
	})
}
