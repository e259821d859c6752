package fetch

import (
	"cmp"
	"errors"
	"fmt"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// PromoteSynced moves verified downloads into current/ with a single directory sync. It combines BeginPromotion,
// MakeDurable, and EndPromotion. The caller must ensure that the segments are committed and not open for writing, and
// must still end each download.
//
// If downloads[i] was durably installed, refused[i] is nil. Otherwise it gives the reason. A download is refused with
// ErrSyncSkipped if it overlaps a finalized segment, if an in-progress segment starts inside it, or if the directory
// has been replaced since the download began.
//
// An in-progress segment with the same first txid as a download is obsolete, because other nodes have finalized it.
// After the sync it is renamed with the suffix .stale, its recovery record is removed, and it is returned in aside.
// After a crash, these steps are completed at startup. A shorter finalized file that awaits adoption or is incomplete
// (see storage.CutShort) is renamed with the suffix .rejected before the download is moved.
//
// If err is not nil, some downloads may still have been installed. The directory's Segments method shows which.
func (m *Downloads) PromoteSynced(downloads []*Download) (refused []error, aside []storage.Segment, err error) {
	p, err := m.BeginPromotion(downloads)
	if err != nil {
		return nil, nil, err
	}
	p.MakeDurable()
	return m.EndPromotion(p)
}

// A Promotion is a set of downloads that have been renamed into current/. They enter the index once the directory has
// been synced.
type Promotion struct {
	dir        storage.Access
	moved      []storage.Segment
	generation uint64
	downloads  []*Download
	refused    []error
	syncErr    error // result of the directory sync
}

// BeginPromotion performs the first step of PromoteSynced: it renames the downloads into current/ without syncing the
// new names. The caller must then call MakeDurable and EndPromotion. An operation that needs the index in the meantime
// syncs the directory itself instead of waiting.
func (m *Downloads) BeginPromotion(downloads []*Download) (*Promotion, error) {
	d := m.dir
	if err := m.checkReady(); err != nil {
		return nil, err
	}
	p := &Promotion{dir: d, generation: d.Generation(), downloads: downloads, refused: make([]error, len(downloads))}
	local := d.Segments()
	var accepted []storage.Segment
	for i, w := range downloads {
		p.refused[i] = cmp.Or(w.checkFits(local), w.checkFits(accepted), w.checkLocalUnchanged())
		if p.refused[i] == nil {
			accepted = storage.With(accepted, w.Segment)
		}
	}
	if len(accepted) == 0 {
		return p, nil
	}
	if err := d.FinishPurges(accepted[0].First); err != nil {
		return nil, err
	}
	for i, w := range downloads {
		if p.refused[i] == nil {
			p.refused[i] = m.setShorterAside(w)
		}
	}
	why := storage.OnProof("another node has finalized the segment, and no local file conflicts with it").AsRoutine()
	for i, w := range downloads {
		if p.refused[i] != nil {
			continue
		}
		if err := d.MoveIn(why, w.Segment, w.draft); err != nil {
			return nil, err
		}
		m.guard.RemoveWaiting(w.Segment)
		p.moved = append(p.moved, w.Segment)
	}
	return p, nil
}

// checkReady returns an error if files cannot be moved into current/, for example because the directory's lock is lost
// or an upgrade is in progress.
func (m *Downloads) checkReady() error {
	if err := errors.Join(m.dir.KeepLock(), m.dir.Settle()); err != nil {
		return err
	}
	if m.dir.Steady() {
		return nil
	}
	return javaerr.New(javaerr.IllegalState, "Journal %s is not formatted, or in the middle of an upgrade", m.dir.Root())
}

// setShorterAside durably renames the finalized files that are shorter versions of w. If a crash left both versions in
// place, their overlap would make getEditLogManifest fail.
func (m *Downloads) setShorterAside(w *Download) error {
	d := m.dir
	for _, s := range w.localVersions() {
		if s.InProgress || s.Last >= w.Last || w.compared[s] == nil {
			continue
		}
		why := storage.OnProof("%s from another node is a longer version of this segment", w.Name)
		if err := d.SetAsideFor(why, s, storage.SuffixRejected); err != nil {
			return err
		}
		m.guard.RemoveWaiting(s)
	}
	return nil
}

// MakeDurable syncs current/. It may be called concurrently with any other use of the directory.
func (p *Promotion) MakeDurable() { p.syncErr = p.dir.Data().FS().SyncDir(p.dir.CurrentDir()) }

// EndPromotion adds the segments of p to the index. It must be called after MakeDurable. Its results are the same as
// those of PromoteSynced.
func (m *Downloads) EndPromotion(p *Promotion) (refused []error, aside []storage.Segment, err error) {
	d := m.dir
	if err := d.CheckLocked(); err != nil {
		return nil, nil, err
	}
	if p.generation != d.Generation() {
		for i, w := range p.downloads {
			p.refused[i] = cmp.Or(p.refused[i], w.checkGeneration())
		}
		return p.refused, nil, nil
	}
	aside, err = d.ShowMovedIn(p.moved, p.syncErr)
	if p.syncErr != nil {
		return nil, nil, err
	}
	return p.refused, aside, err
}

// checkGeneration returns ErrSyncSkipped if the directory has been replaced, or segments have been discarded, since the
// download began.
func (w *Download) checkGeneration() error {
	if w.generation == w.manager.dir.Generation() {
		return nil
	}
	return fmt.Errorf("%w: %s was downloaded before the journal changed", ErrSyncSkipped, w.Name)
}

// checkFits returns an error if the download is unverified, is outdated, or conflicts with one of segs.
func (w *Download) checkFits(segs []storage.Segment) error {
	if err := cmp.Or(w.checkVerified(), w.checkGeneration()); err != nil {
		return err
	}
	short, ok := storage.CutShort(segs, storage.Range{First: w.First, Last: w.Last})
	if ok && w.compared[short] != nil {
		segs = storage.Without(segs, []storage.Segment{short})
	}
	s, overlaps := storage.Overlapping(segs, w.Segment)
	switch {
	case overlaps && s.InProgress:
		return fmt.Errorf("%w: %s contains the first txid of the local segment %s", ErrSyncSkipped, w.Name, s.Name)
	case overlaps:
		return fmt.Errorf("%w: %s overlaps the local segment %s", ErrSyncSkipped, w.Name, s.Name)
	}
	return nil
}
