package fetch

import (
	"errors"
	"fmt"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	"gojn/storage"
)

// Gaps fills gaps in a running journal with segments from other nodes. It is safe for concurrent use.
type Gaps struct {
	journal            journal.Access
	downloads          *Downloads
	namespaceAmbiguous func(writer storage.Epoch) bool
}

// NewGaps returns a Gaps for the journal. Offers from other nodes are ignored while namespaceAmbiguous returns true;
// see formatcopy.Copies.NamespaceAmbiguous.
func NewGaps(j journal.Access, downloads *Downloads, namespaceAmbiguous func(writer storage.Epoch) bool) *Gaps {
	return &Gaps{j, downloads, namespaceAmbiguous}
}

// ErrNotCommitted indicates that a segment was not installed because it is not known to be stored on a quorum.
var ErrNotCommitted = errors.New("the segment is not known to be committed")

// A SyncBase identifies the state of the journal at the time when other nodes were queried for their segments. A
// format, upgrade, or rollback invalidates it, because the offered segments may then belong to another namespace or
// contain edits that were rolled back.
type SyncBase struct {
	// Info identifies the namespace in requests to other nodes.
	Info       storage.StorageInfo
	generation uint64
}

// SyncBase returns the journal's current SyncBase. Call it before querying other nodes. It blocks while the last
// segment is being verified, because the result determines which edits are missing. It returns a
// JournalNotFormattedException if the journal is not formatted.
func (g *Gaps) SyncBase() (SyncBase, error) {
	s, err := g.journal.Verified()
	if err != nil {
		return SyncBase{}, err
	}
	return SyncBase{Info: s.Info, generation: s.Generation}, s.CheckFormatted(g.journal.ID())
}

// PlanSync determines which of the offered segments the journal currently lacks. An empty
// in-progress segment that starts inside a missing segment is set aside rather than treated as a conflict. PlanSync
// returns a JournalNotFormattedException if the journal is not formatted.
func (g *Gaps) PlanSync(offers []SyncOffer) (SyncPlan, error) {
	s := g.journal.Published()
	if err := s.CheckFormatted(g.journal.ID()); err != nil {
		return SyncPlan{}, err
	}
	if g.namespaceAmbiguous(s.Writer) {
		offers = nil
	}
	plan := planSync(s, offers)
	if len(plan.Disputed) == 0 {
		return plan, nil
	}
	for _, m := range plan.Disputed {
		if err := g.journal.Change(func() error { return g.journal.SetEmptyAside(m.SegmentRange) }); err != nil {
			return SyncPlan{}, err
		}
	}
	return planSync(g.journal.Published(), offers), nil
}

// BeginSync calls Downloads.BeginSync under the journal's lock. It fails with ErrSyncSkipped if the journal has been
// formatted, upgraded, or rolled back since base was obtained. On success, the caller must call EndSync.
func (g *Gaps) BeginSync(base SyncBase, r storage.Range) (w *Download, err error) {
	err = g.journal.Change(func() (err error) {
		s := g.journal.State()
		if err := s.CheckFormatted(g.journal.ID()); err != nil {
			return err
		}
		if s.Generation != base.generation {
			return fmt.Errorf("%w: the journal was formatted, upgraded or rolled back before the download began", ErrSyncSkipped)
		}
		w, err = g.downloads.BeginSync(r.First, r.Last)
		return err
	})
	return w, err
}

// EndSync calls Downloads.EndSync under the journal's lock.
func (g *Gaps) EndSync(w *Download) (err error) {
	g.journal.Hold(func() { err = g.downloads.EndSync(w) })
	return err
}

// ClearSync calls Downloads.ClearSync under the journal's lock.
func (g *Gaps) ClearSync() (err error) {
	g.journal.Hold(func() { err = g.downloads.ClearSync() })
	return err
}

// PromoteSynced moves verified downloads into current/ with a single directory sync, during which it does not hold the
// journal's lock. (Java's Journal.moveTmpSegmentToCurrent moves one segment at a time.)
//
// The peersCommitted argument is the highest committed txid that other nodes reported, or InvalidTxID. It is used only
// by a wiped node that has no committed txid of its own.
//
// If downloads[i] was durably installed, refused[i] is nil. Otherwise it gives the reason, such as ErrNotCommitted or
// ErrSyncSkipped. A non-nil err means that the promotion as a whole failed.
func (g *Gaps) PromoteSynced(downloads []*Download, peersCommitted storage.TxID) (refused []error, err error) {
	var eligible []*Download
	var indexes []int
	var promotion *Promotion
	err = g.journal.Change(func() error {
		if err := g.journal.CheckUsable(); err != nil {
			return err
		}
		s := g.journal.State()
		refused = make([]error, len(downloads))
		eligible, indexes = nil, nil // Change may run this function twice
		for i, w := range downloads {
			refused[i] = checkPromotable(s, w, peersCommitted)
			if refused[i] == nil {
				eligible = append(eligible, w)
				indexes = append(indexes, i)
			}
		}
		if len(eligible) == 0 {
			return nil
		}
		var err error
		promotion, err = g.downloads.BeginPromotion(eligible)
		if err != nil {
			return g.recordPromoted(eligible, nil, err)
		}
		return nil
	})
	if err == nil && promotion != nil {
		promotion.MakeDurable()
		err = g.journal.Change(func() error {
			results, aside, err := g.downloads.EndPromotion(promotion)
			g.journal.Superseded(aside)
			if err == nil {
				for n, i := range indexes {
					refused[i] = results[n]
				}
			}
			return g.recordPromoted(eligible, results, err)
		})
	}
	if err != nil {
		for _, i := range indexes {
			refused[i] = err
		}
	}
	return refused, err
}

// checkPromotable returns an error if the journal's state does not allow w to be promoted. It repeats the txid checks
// of planSync, this time under the journal's lock.
func checkPromotable(s journal.State, w *Download, peersCommitted storage.TxID) error {
	switch committed := knownCommitted(s, peersCommitted); {
	case w.Last > committed:
		return fmt.Errorf("%s: %w: the highest known committed txid is %s", w.Name, ErrNotCommitted, committed)
	case w.Last < s.KeepFrom:
		return fmt.Errorf("%s: %w: the edits before txid %d were purged", w.Name, ErrSyncSkipped, s.KeepFrom)
	case insideInProgress(s, w.First):
		return fmt.Errorf("%s: %w: it starts inside the local in-progress segment %d", w.Name, ErrSyncSkipped, s.HighestIn)
	case s.IsWriting && w.Last >= s.Writing:
		return fmt.Errorf("%s: %w: a NameNode has segment %d open", w.Name, ErrSyncSkipped, s.Writing)
	}
	return nil
}

// recordPromoted informs the journal of the downloads that are now in the index, even if the promotion failed. It
// returns err with added context.
func (g *Gaps) recordPromoted(downloads []*Download, refused []error, err error) error {
	for i, w := range downloads {
		indexed, _, _ := g.downloads.dir.Find(w.First)
		wasRefused := refused != nil && refused[i] != nil
		if indexed != w.Segment || wasRefused {
			continue
		}
		g.journal.Arrived(w.First, w.Last)
		if err == nil {
			g.journal.Emit(journal.SegmentSynced{First: w.First, Last: w.Last, Bytes: w.Size()})
		}
	}
	if err != nil {
		err = javaerr.New(javaerr.ClassOf(err), "moving downloaded segments into %s: %w", g.downloads.dir.CurrentDir(), err)
	}
	return err
}
