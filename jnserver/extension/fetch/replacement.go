package fetch

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strconv"

	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// A Replacement manages the files used to repair one segment. The new file is assembled in edits.sync/ from the
// readable parts of the damaged file and from other nodes' copies, and then atomically replaces the damaged file. The
// Java JournalNode has no equivalent.
//
// Calls to BeginReplacement, Install, and End must be serialized with other uses of the directory. The other methods do
// not need the journal's lock, but must not be called concurrently with each other.
type Replacement struct {
	// Proof explains why the new file lacks no acknowledged transaction. It is reported in a storage.Alteration, and
	// must be set before Install is called.
	Proof string

	result    *Download
	downloads []*Download
	segment   storage.Segment
	damaged   vfs.File // nil if the segment's file is missing
}

// BeginReplacement starts the repair of a segment that is not being written. The segment's file may be missing, and
// several repairs of one segment may run concurrently. If urgent is true, a recovery is waiting and the repair may use
// all free space. On success, the caller must call End.
func (m *Downloads) BeginReplacement(s storage.Segment, urgent bool) (*Replacement, error) {
	d := m.dir
	r := &Replacement{segment: s}
	var err error
	// Try numbered file names until one is not in use by another repair.
	for n := 0; n == 0 || errors.Is(err, ErrSyncSkipped); n++ {
		r.result, err = m.beginDownload(s, s.Name+".repair"+strconv.Itoa(n), urgent)
	}
	if err != nil {
		return nil, err
	}
	r.damaged, r.result.replaces, err = d.OpenToRead(d.SegmentPath(s.Name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, errors.Join(err, r.End())
	}
	return r, nil
}

// Damaged parses the readable parts of the damaged local file.
func (r *Replacement) Damaged() (*editlog.Copy, error) {
	if r.damaged == nil {
		return editlog.ReadCopy(nil, 0, r.segment.First)
	}
	return editlog.ReadCopy(r.damaged, r.result.replaces.Size(), r.segment.First)
}

// Receive stores the output of fetch in a temporary file and parses it, even if it is incomplete. End removes the file.
// An error either comes from the local disk or wraps editlog.ErrUnclear.
func (r *Replacement) Receive(fetch func(io.Writer)) (*editlog.Copy, error) {
	path := r.result.draft.Path() + "." + strconv.Itoa(len(r.downloads))
	w := r.result.manager.newDownload(storage.Segment{}, path, r.result.urgent)
	r.downloads = append(r.downloads, w)
	fetch(w)
	if w.err != nil {
		return nil, w.err
	}
	return editlog.ReadCopy(w.draft, w.draft.Size(), r.segment.First)
}

// Build writes the new file from m, verifies that it is intact up to txid last, and syncs it. It must be called only
// once.
func (r *Replacement) Build(m editlog.Merge, last storage.TxID) error {
	w := r.result
	m.Last = last
	if last < m.First { // no transactions remain; the journal sets the empty file aside later
		return w.draft.Finish()
	}
	if _, err := m.To(w); err != nil {
		return err
	}
	w.Last = last
	defer func() { w.Last = r.segment.Last }()
	return w.verifyAndSync()
}

// Install durably replaces the damaged file with the new file. If keep is not empty, the damaged file is retained with
// keep as a suffix. Readers that have the damaged file open continue to read it.
//
// The error wraps ErrSyncSkipped if the damaged file has changed since BeginReplacement. After an error, the segment's
// name refers to either the old file or the new file.
func (r *Replacement) Install(keep string) error {
	return r.result.replace(storage.OnProof("%s", r.Proof), keep)
}

// AsFinalized returns the new file as a finalized segment that ends at txid last, to be passed to PromoteSynced. Use it
// instead of Install if other nodes have finalized a segment that is still in progress locally, or if the local
// finalized file is missing.
func (r *Replacement) AsFinalized(last storage.TxID) *Download {
	first := r.segment.First
	r.result.Segment = storage.Segment{First: first, Last: last, Name: storage.FinalizedName(first, last)}
	return r.result
}

// End closes the repair's files and removes those that remain in edits.sync/.
func (r *Replacement) End() error {
	var errs []error
	if r.damaged != nil {
		errs = append(errs, r.damaged.Close())
	}
	for _, w := range append(r.downloads, r.result) {
		errs = append(errs, w.manager.EndSync(w))
	}
	return errors.Join(errs...)
}

// replace renames a verified download over the file w.replaces, or to the name of a missing file. Until an upgrade is
// finalized, previous/ may contain a hard link to the damaged file. That link is replaced first, so that a crash
// between the two steps leaves the damage in current/, where it will be detected again.
func (w *Download) replace(why storage.Reason, keep string) error {
	d := w.manager.dir
	name := d.SegmentPath(w.Name)
	if err := w.manager.checkReady(); err != nil {
		return err
	}
	if err := w.checkVerified(); err != nil {
		return err
	}
	if err := checkUnchanged(d, w.Segment, w.replaces); err != nil {
		return err
	}
	var err error
	if w.replaces == nil {
		err = w.checkGeneration() // the file may be missing because the journal has been formatted
	} else {
		backupErr := linkBackup(d, why, name, keep)
		previousErr := replaceInPrevious(d, why, w.First, w.replaces, w.draft)
		err = errors.Join(backupErr, previousErr)
	}
	if err != nil {
		return err
	}
	return d.Install(why, w.Segment, w.draft)
}

// ReplaceOffline replaces or creates the file of segment s with the output of write, which it does not verify. The
// directory must be locked and must not be in use by a running node. The caller must sync current/.
func ReplaceOffline(d storage.Files, why storage.Reason, s storage.Segment, write func(io.Writer) error) (err error) {
	dir := d.Path(syncDirName)
	name := d.SegmentPath(s.Name)
	if err := errors.Join(d.FS().RemoveAll(dir), storage.MkdirForDrafts(d.FS(), dir)); err != nil {
		return err
	}
	draft := storage.NewDraft(d.FS(), dir+"/"+s.Name+".repair")
	defer func() { err = errors.Join(err, draft.Close(), d.FS().RemoveAll(dir)) }()
	old, err := d.FS().Stat(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := write(draft); err != nil {
		return err
	}
	if err := draft.Finish(); err != nil {
		return err
	}
	if err := checkUnchanged(d, s, old); err != nil {
		return err
	}
	if old != nil {
		if err := replaceInPrevious(d, why, s.First, old, draft); err != nil {
			return err
		}
	}
	return d.Place(why, draft, name)
}

// directory is implemented by storage.Access for a running node and by storage.Files for a stopped node.
type directory interface {
	FS() vfs.FS
	Path(name string) string
	IsFile(name string, info fs.FileInfo) (bool, error)
	Present(s storage.Segment) error
	Move(why storage.Reason, from, to string) error
	Delete(why storage.Reason, path string) error
	RemoveIfThere(path string) error
	SyncCurrent() error
}

// checkUnchanged returns ErrSyncSkipped unless the file of s still matches old. If old is nil, the file must still be
// missing.
func checkUnchanged(d directory, s storage.Segment, old fs.FileInfo) error {
	var same bool
	var err error
	if old != nil {
		same, err = d.IsFile(s.Name, old)
	} else {
		err = d.Present(s)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
	}
	if err == nil && !same {
		err = fmt.Errorf("%w: the damaged file %s was removed or changed", ErrSyncSkipped, s.Name)
	}
	return err
}

// linkBackup durably creates a hard link to path named path+suffix. It does nothing if suffix is empty.
func linkBackup(d directory, why storage.Reason, path, suffix string) error {
	if suffix == "" {
		return nil
	}
	if err := d.Delete(why, path+suffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := d.FS().Link(path, path+suffix); err != nil {
		return err
	}
	return d.SyncCurrent()
}

// replaceInPrevious replaces the segment's hard links to the damaged file in previous/ with links to draft. In
// previous/ the segment may still have its in-progress name.
//
// The directory is not synced. A journaling file system commits the change together with the rename that follows, and
// if the change were lost, the damage would be detected again after a rollback.
func replaceInPrevious(d directory, why storage.Reason, first storage.TxID, damaged fs.FileInfo, draft *storage.Draft) error {
	previous := d.Path(storage.PreviousName)
	entries, err := d.FS().ReadDir(previous)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, e := range entries {
		if s, ok := storage.ParseSegmentName(e.Name()); !ok || s.First != first || e.IsDir() {
			continue
		}
		name := previous + "/" + e.Name()
		info, err := d.FS().Stat(name)
		if err != nil {
			return err
		}
		if !d.FS().SameFile(info, damaged) {
			continue
		}
		link := draft.Path() + linkSuffix // outside previous/, where nothing cleans up after a crash
		if err := errors.Join(d.RemoveIfThere(link), d.FS().Link(draft.Path(), link)); err != nil {
			return err
		}
		if err := d.Move(why, link, name); err != nil {
			return errors.Join(err, d.RemoveIfThere(link))
		}
	}
	return nil
}

// linkSuffix is the suffix of the temporary hard link that replaceInPrevious creates in edits.sync/.
const linkSuffix = ".previous"
