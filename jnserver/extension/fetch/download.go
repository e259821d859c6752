// Package fetch installs segments from other nodes in a journal. These are either finalized segments that the node
// missed (Java JournalNodeSyncer, Journal.moveTmpSegmentToCurrent) or replacements for damaged segments, which package
// repair assembles. Package syncer decides which nodes to query and when. This package never changes the committed
// txid, the epochs, or any other state that a NameNode controls.
//
// Each file is written in edits.sync/ and then moved into current/. Files that a crash leaves in edits.sync/ are never
// reused, because a segment does not identify its namespace and the journal may have been formatted in the meantime.
//
//	plan.go         determines which segments are missing
//	download.go     receives and verifies a segment
//	promotion.go    moves downloads into current/
//	gaps.go         performs those steps on a running journal
//	replacement.go  manages the files of a repair
//
// The tests that need a running journal are in jnserver.
package fetch

import (
	"errors"
	"fmt"
	"io/fs"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/extension/adopt"
	"gojn/storage"
)

// syncDirName is the directory for downloads, next to current/. The Java JournalNode uses the same name
// (JNStorage.getOrCreateTemporaryEditsDir).
const syncDirName = "edits.sync"

// spaceCheckBytes is the number of bytes that a download writes between checks for free space. The file is synced at
// the same interval, so that syncs of new edits on the same disk never wait for an entire segment to be flushed.
const spaceCheckBytes = 8 << 20

// ErrNoRoomToSync indicates that a download would leave too little disk space for new edits.
var ErrNoRoomToSync = errors.New("too little space is left to fetch segments from other nodes")

// Downloads manages the downloads of one journal. Calls to its methods must be serialized with other uses of the
// journal's directory.
type Downloads struct {
	dir    storage.Access
	room   storage.Room
	guard  *adopt.Guard
	active map[string]*Download // by path; nil until this process has emptied edits.sync/
}

// NewDownloads returns a download manager for the directory.
func NewDownloads(d storage.Access, room storage.Room, guard *adopt.Guard) *Downloads {
	return &Downloads{dir: d, room: room, guard: guard}
}

// A Download is a segment that is being fetched from another node. Write and Verify modify only the download's own
// file, so they do not need the journal's lock, but they must not be called concurrently with each other. All other
// operations must be serialized with other uses of the directory.
type Download struct {
	storage.Segment

	manager         *Downloads
	generation      uint64
	draft           *storage.Draft
	urgent          bool  // a recovery is waiting, so the download may use all free space
	sizeAtLastCheck int64 // file size at the last check for free space
	err             error
	replaces        fs.FileInfo // the damaged file that the download replaces, if any
	// compared records the local files that Verify compared with the download. The value is nil for a file that no
	// longer existed. The map is nil if the download belongs to a Replacement.
	compared map[storage.Segment]fs.FileInfo
}

func (m *Downloads) newDownload(s storage.Segment, path string, urgent bool) *Download {
	return &Download{Segment: s, manager: m, draft: storage.NewDraft(m.dir.Data().FS(), path), urgent: urgent}
}

// BeginSync starts a download of the finalized segment with txids first through last. The first download removes any
// files that an earlier process left in edits.sync/.
//
// BeginSync fails with ErrNoRoomToSync if disk space is low, with an IllegalStateException if the journal is not
// formatted, and with ErrSyncSkipped if the segment is already being fetched.
func (m *Downloads) BeginSync(first, last storage.TxID) (*Download, error) {
	name := storage.FinalizedName(first, last)
	if last < first || first < 0 {
		return nil, javaerr.New(javaerr.IllegalState, "There is no segment %s", name)
	}
	return m.beginDownload(storage.Segment{First: first, Last: last, Name: name}, name, false)
}

// beginDownload starts a download into the named file in edits.sync/.
func (m *Downloads) beginDownload(s storage.Segment, name string, urgent bool) (*Download, error) {
	d := m.dir
	if err := d.KeepLock(); err != nil {
		return nil, err
	}
	path := d.Path(syncDirName) + "/" + name
	w := m.newDownload(s, path, urgent)
	w.generation = d.Generation()
	switch {
	case d.State() != storage.Normal:
		return nil, javaerr.New(javaerr.IllegalState, "Journal %s is not formatted", d.Root())
	case m.active[path] != nil:
		return nil, fmt.Errorf("%w: %s is already being downloaded", ErrSyncSkipped, name)
	}
	if err := m.room.BeforeEdits(); err != nil {
		return nil, err
	}
	if err := w.checkFreeSpace(); err != nil {
		return nil, err
	}
	if m.active == nil {
		if err := d.FS().RemoveAll(d.Path(syncDirName)); err != nil {
			return nil, err
		}
		m.active = make(map[string]*Download)
	}
	// An operator may have removed the directory since the last download.
	if err := storage.MkdirForDrafts(d.Data().FS(), d.Path(syncDirName)); err != nil {
		return nil, err
	}
	if err := d.RemoveIfThere(path); err != nil {
		return nil, err
	}
	m.active[path] = w
	return w, nil
}

// checkFreeSpace returns ErrNoRoomToSync if disk space is low, unless the download is urgent. It may be called from any
// goroutine.
func (w *Download) checkFreeSpace() error {
	if w.urgent {
		return nil
	}
	d := w.manager.dir
	info, err := d.Data().FS().Statfs(d.Root())
	if err != nil {
		return err
	}
	if least := storage.LeftToWriters(info); info.FreeBytes < least {
		return javaerr.New(javaerr.IOException,
			"%w: %d bytes are free on the file system of %s, and %d are left to the active NameNode",
			ErrNoRoomToSync, info.FreeBytes, d.Root(), least)
	}
	return nil
}

// Write appends p to the download. After an error, the only valid operation is EndSync.
func (w *Download) Write(p []byte) (int, error) {
	if w.err != nil {
		return 0, w.err
	}
	if w.draft.Size()-w.sizeAtLastCheck >= spaceCheckBytes {
		w.err = w.checkFreeSpace()
		if w.err == nil && !w.urgent {
			w.err = w.draft.Flush()
		}
		if w.err != nil {
			return 0, w.err
		}
		w.sizeAtLastCheck = w.draft.Size()
	}
	n, err := w.draft.Write(p)
	w.err = err
	return n, err
}

// Verify reads the entire download, validates every checksum, and syncs the file.
//
// It fails with storage.ErrNotTheSegment unless the file contains exactly the segment's transactions, all intact. A
// partial write after the last transaction, as left by a crashed NameNode, is allowed. It fails with
// storage.ErrDisputed if the download contradicts a local file that it would replace. After an error, the only valid
// operation is EndSync.
func (w *Download) Verify() error {
	if err := w.verifyAndSync(); err != nil {
		return err
	}
	w.compared = make(map[storage.Segment]fs.FileInfo)
	for _, own := range w.localVersions() {
		c, err := w.manager.dir.Compare(own, w.Segment, w.draft.Path())
		switch {
		case err == nil:
			w.compared[own] = c.Info
		case errors.Is(err, fs.ErrNotExist):
			w.compared[own] = nil
		default:
			w.err = err
			return err
		}
	}
	return nil
}

// localVersions returns the local files, indexed or awaiting adoption, that start at the same txid as the download. It
// omits an indexed segment with the download's own name, which a promotion never replaces.
func (w *Download) localVersions() []storage.Segment {
	others := storage.Without(storage.SegmentsAt(w.manager.dir.Segments(), w.First), []storage.Segment{w.Segment})
	return storage.With(others, storage.SegmentsAt(w.manager.guard.Waiting(), w.First)...)
}

// checkLocalUnchanged returns ErrSyncSkipped if a local file with the download's first txid has appeared or changed
// since Verify.
func (w *Download) checkLocalUnchanged() error {
	if w.compared == nil {
		return nil
	}
	for _, own := range w.localVersions() {
		info, same := w.compared[own]
		if same && info != nil {
			var err error
			same, err = w.manager.dir.IsFile(own.Name, info)
			if err != nil {
				return err
			}
		}
		if !same {
			return fmt.Errorf("%w: %s has changed since it was compared with %s", ErrSyncSkipped, own.Name, w.Name)
		}
	}
	return nil
}

func (w *Download) verifyAndSync() error {
	switch {
	case w.err != nil:
		return w.err
	case w.draft.Finished():
		return nil
	case w.draft.Size() == 0:
		return fmt.Errorf("%w %s: it is empty", storage.ErrNotTheSegment, w.Name)
	}
	_, w.err = storage.CheckFinalized(w.Segment, w.draft, w.draft.Size())
	if w.err != nil {
		return w.err
	}
	w.err = w.draft.Finish()
	return w.err
}

// checkVerified returns an error unless the download has been verified and synced.
func (w *Download) checkVerified() error {
	if w.err == nil && !w.draft.Finished() {
		return javaerr.New(javaerr.IllegalState, "The download of %s is incomplete or has not been verified", w.Name)
	}
	return w.err
}

// Size returns the number of bytes received.
func (w *Download) Size() int64 { return w.draft.Size() }

// EndSync closes a download, whether or not it was promoted, and removes its file from edits.sync/ if it is still
// there. No goroutine may still be writing to w.
func (m *Downloads) EndSync(w *Download) error {
	d := m.dir
	if m.active[w.draft.Path()] == w {
		delete(m.active, w.draft.Path())
	}
	d.NoteDispute(w.err, "on another node")
	err := w.draft.Close()
	w.err = fs.ErrClosed
	if d.CheckLocked() != nil {
		return err
	}
	return errors.Join(err, d.RemoveIfThere(w.draft.Path()))
}

// ClearSync removes edits.sync/ if nothing is being fetched (Java JournalNodeSyncer.stopSync).
func (m *Downloads) ClearSync() error {
	d := m.dir
	if len(m.active) > 0 || d.CheckLocked() != nil {
		return nil //nolint:nilerr // another process may own the directory
	}
	m.active = nil
	return d.FS().RemoveAll(d.Path(syncDirName))
}

// ErrSyncSkipped indicates that a segment was skipped because it is no longer needed or conflicts with the current
// local state.
var ErrSyncSkipped = errors.New("the segment is not needed here")
