package storage

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"gojn/internal/base/javaerr"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// Segments that other nodes have finalized and this one missed are fetched into edits.sync/ and then moved into current/
// (Java JournalNodeSyncer, Journal.moveTmpSegmentToCurrent). Nothing of current/ counts before that, so that what a crash
// leaves in edits.sync/ is garbage. It is never used again: a segment does not say which namespace it is of, and the journal
// may have been formatted since.

// syncDirName is beside current/; Java uses the same (JNStorage.getOrCreateTemporaryEditsDir).
const syncDirName = "edits.sync"

const (
	// syncRoomShare and syncRoomMost are what downloads leave free of a file system: a twentieth of it, 1 GiB at most, for
	// those edits that only a writer can bring.
	syncRoomShare = 20
	syncRoomMost  = 1 << 30
	// syncRoomStep is after how many bytes a download looks again.
	syncRoomStep = 8 << 20
)

// ErrNoRoomToSync is wrapped by the error of a download that would leave too little space.
var ErrNoRoomToSync = errors.New("too little space is left to fetch segments from other nodes")

// SyncDownload is one finalized segment on its way here. Write and Verify touch nothing but its file, so that any one
// goroutine may do them; everything else belongs to the one that uses the Dir.
type SyncDownload struct {
	Segment
	d          *Dir
	generation uint64
	path       string   // in edits.sync/
	urgent     bool     // it may take the space that is left to writers: none can begin without it
	file       vfs.File // nil before the first Write, and once it is verified or ended
	off        int64
	looked     int64 // off, when it was looked for room last
	err        error
	verified   bool
	replaces   fs.FileInfo // of the damaged file that it was compared with, see damaged.go
	// compared are the files here of the same first transaction, as Verify has found them; nil for a Repair, which compares itself.
	compared map[Segment]fs.FileInfo
}

// BeginSync begins to fetch the finalized segment first to last. The first one removes what an earlier process has left in
// edits.sync/. It is refused where little space is left (ErrNoRoomToSync), with an IllegalStateException if the journal is
// not formatted, and if that segment is being fetched already (ErrSyncSkipped).
func (d *Dir) BeginSync(first, last TxID) (*SyncDownload, error) {
	name := FinalizedName(first, last)
	if last < first || first < 0 {
		return nil, illegalState("There is no segment %s", name)
	}
	return d.beginDownload(Segment{First: first, Last: last, Name: name}, name, false)
}

// beginDownload begins a download into the file of that name in edits.sync/.
func (d *Dir) beginDownload(s Segment, name string, urgent bool) (*SyncDownload, error) {
	if err := d.keepLock(); err != nil {
		return nil, err
	}
	w := &SyncDownload{Segment: s, d: d, generation: d.generation, path: d.path(syncDirName) + "/" + name, urgent: urgent}
	switch {
	case d.state != Normal:
		return nil, illegalState("Journal %s is not formatted", d.o.Root)
	case d.syncing[w.path] != nil:
		return nil, fmt.Errorf("%w: %s is being fetched already", ErrSyncSkipped, name)
	}
	if err := d.reserve.FillForPromises(); err != nil {
		return nil, err
	}
	if err := w.checkRoom(); err != nil {
		return nil, err
	}
	if d.syncing == nil {
		if err := d.fs.RemoveAll(d.path(syncDirName)); err != nil {
			return nil, err
		}
		d.syncing = make(map[string]*SyncDownload)
	}
	// An operator may have removed it since the last download.
	if err := d.data.Mkdir(d.path(syncDirName), 0o777); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	if err := d.removeIfThere(w.path); err != nil {
		return nil, err
	}
	d.syncing[w.path] = w
	return w, nil
}

// checkRoom may be called from any goroutine.
func (w *SyncDownload) checkRoom() error {
	if w.urgent {
		return nil
	}
	d := w.d
	info, err := d.data.Statfs(d.o.Root)
	if err != nil {
		return err
	}
	if least := min(info.TotalBytes/syncRoomShare, syncRoomMost); info.FreeBytes < least {
		return javaerr.New(javaerr.IOException, "%w: %d bytes are free on the file system of %s, and %d are left to the writer",
			ErrNoRoomToSync, info.FreeBytes, d.o.Root, least)
	}
	return nil
}

// Write appends what was received. After an error the download can only be ended.
func (w *SyncDownload) Write(p []byte) (int, error) {
	if w.err != nil {
		return 0, w.err
	}
	n, err := w.write(p)
	w.err = err
	return n, err
}

func (w *SyncDownload) write(p []byte) (n int, err error) {
	switch {
	case w.verified:
		return 0, fs.ErrClosed
	case w.file == nil: // a new file: none that is there is written to
		if w.file, err = w.d.data.OpenFile(w.path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o666); err != nil {
			return 0, err
		}
	case w.off-w.looked >= syncRoomStep:
		if err := w.checkRoom(); err != nil {
			return 0, err
		}
		w.looked = w.off
	}
	n, err = w.file.WriteAt(p, w.off)
	w.off += int64(n)
	return n, err
}

// ErrNotTheSegment is wrapped by the error of Verify if what was received is not the segment, whole and good.
var ErrNotTheSegment = errors.New("what was received is not the segment")

// Verify reads what was received from front to end, with every checksum, and makes it durable. It must be the segment from
// its first transaction to its last, without damage; what follows the last may be torn, as where a writer died
// (ErrNotTheSegment). It must not contradict a file here that it would replace (ErrDisputed). After an error the download can only
// be ended.
func (w *SyncDownload) Verify() error {
	if err := w.verifyWhole(); err != nil {
		return err
	}
	w.compared = make(map[Segment]fs.FileInfo)
	for _, own := range w.twins() {
		switch c, err := w.d.compare(own, w.Segment, w.path); {
		case err == nil:
			w.compared[own] = c.info
		case errors.Is(err, fs.ErrNotExist):
			w.compared[own] = nil
		default:
			w.err = err
			return err
		}
	}
	return nil
}

// twins are the files here with the download's first transaction, except a segment of its name, which it never replaces.
func (w *SyncDownload) twins() []Segment {
	return with(without(segmentsAt(w.d.Segments(), w.First), []Segment{w.Segment}), segmentsAt(w.d.waitingFiles(), w.First)...)
}

// checkCompared returns ErrSyncSkipped unless the twins are as Verify has found them.
func (w *SyncDownload) checkCompared() error {
	if w.compared == nil {
		return nil
	}
	for _, own := range w.twins() {
		info, same := w.compared[own]
		if same && info != nil {
			var err error
			if same, err = w.d.isFile(own.Name, info); err != nil {
				return err
			}
		}
		if !same {
			return fmt.Errorf("%w: %s has changed since it was compared with %s", ErrSyncSkipped, own.Name, w.Name)
		}
	}
	return nil
}

func (w *SyncDownload) verifyWhole() error {
	switch {
	case w.err != nil:
		return w.err
	case w.verified:
		return nil
	case w.file == nil:
		return fmt.Errorf("%w %s: it is empty", ErrNotTheSegment, w.Name)
	}
	_, err := CheckFinalized(w.Segment, w.file, w.off)
	if err == nil {
		err = w.file.Sync()
	}
	if err == nil {
		err = w.file.Close()
		w.file = nil
	}
	w.err, w.verified = err, err == nil
	return err
}

// CheckFinalized scans a copy of a finalized segment. The error is that of reading, or wraps ErrNotTheSegment unless the copy has
// each transaction of s once.
func CheckFinalized(s Segment, r io.ReaderAt, size int64) (editlog.Scan, error) {
	scan, err := editlog.ScanSegment(r, size)
	switch {
	case errors.Is(err, editlog.ErrFeatureFlags), errors.Is(err, editlog.ErrOldLayout):
	case err != nil:
		return scan, err
	default:
		if err = scan.Holds(s.First, s.Last); err == nil {
			return scan, nil
		}
	}
	return scan, &BadCopyError{Name: s.Name, Reason: err}
}

// BadCopyError is ErrNotTheSegment with what CheckFinalized has found.
type BadCopyError struct {
	Name   string
	Reason error
}

func (e *BadCopyError) Error() string {
	return fmt.Sprintf("%v %s: %v", ErrNotTheSegment, e.Name, e.Reason)
}
func (e *BadCopyError) Unwrap() []error { return []error{ErrNotTheSegment, e.Reason} }

// Size is how many bytes were received.
func (w *SyncDownload) Size() int64 { return w.off }

// EndSync ends a download that will not be promoted, or that was: its file in edits.sync/ is removed, if it is still there.
// The goroutine that writes to it has ended.
func (d *Dir) EndSync(w *SyncDownload) error {
	if d.syncing[w.path] == w {
		delete(d.syncing, w.path)
	}
	d.noteDispute(w.err, "another node's")
	var err error
	if w.file != nil {
		err = w.file.Close()
		w.file = nil
	}
	w.err = fs.ErrClosed
	if d.checkLocked() != nil {
		return err
	}
	return errors.Join(err, d.removeIfThere(w.path))
}

// ClearSync removes edits.sync/ if nothing is being fetched (Java JournalNodeSyncer.stopSync).
func (d *Dir) ClearSync() error {
	if len(d.syncing) > 0 || d.lock == nil {
		return nil
	}
	d.syncing = nil
	return d.fs.RemoveAll(d.path(syncDirName))
}

// ErrSyncSkipped is wrapped by the answer of PromoteSynced for a segment that does not fit to what is here any more.
var ErrSyncSkipped = errors.New("the segment is not needed here")

// PromoteSynced moves verified downloads into current/, with one sync of the directory for all of them. refused has the same
// length and has for each why it was not moved, nil if it was: then the segment is durable here. One that overlaps a finalized
// segment, or that begins inside one in progress, is left out (ErrSyncSkipped), and so is one that was begun before the
// directory was replaced. Whether the transactions are committed, and that the segment is not open for writing, is the caller's
// knowledge.
//
// A segment in progress that begins with the same transaction is renamed to .stale after the sync, and its recovery record
// removed: what it held was decided elsewhere. After a crash in between, see supersedeFound. aside names those. A shorter finalized
// file that waits or is CutShort is renamed to .rejected before.
//
// err is why nothing, or not all that refused says, was moved; what was is in Segments then. No download is ended.
//
// It is BeginPromotion, MakeDurable and EndPromotion in one.
func (d *Dir) PromoteSynced(downloads []*SyncDownload) (refused []error, aside []Segment, err error) {
	p, err := d.BeginPromotion(downloads)
	if err != nil {
		return nil, nil, err
	}
	p.MakeDurable()
	return d.EndPromotion(p)
}

// Promotion is a PromoteSynced whose segments have their names in current/, and are in the index as soon as those are durable.
type Promotion struct {
	d          *Dir
	generation uint64
	downloads  []*SyncDownload
	refused    []error
	err        error // of the sync
}

// BeginPromotion does of PromoteSynced what waits for no disk. MakeDurable and EndPromotion must follow. Whatever needs the list
// of segments before that does not wait for them: it syncs the directory itself.
func (d *Dir) BeginPromotion(downloads []*SyncDownload) (*Promotion, error) {
	if err := errors.Join(d.keepLock(), d.settle()); err != nil {
		return nil, err
	}
	if d.state != Normal || d.before != nil {
		return nil, illegalState("Journal %s is not formatted, or in the middle of an upgrade", d.o.Root)
	}
	p := &Promotion{d: d, generation: d.generation, downloads: downloads, refused: make([]error, len(downloads))}
	here := d.Segments()
	var fit []Segment
	for i, w := range downloads {
		if p.refused[i] = cmp.Or(d.fitsIn(here, w), d.fitsIn(fit, w), w.checkCompared()); p.refused[i] == nil {
			fit = with(fit, w.Segment)
		}
	}
	if len(fit) == 0 {
		return p, nil
	}
	if err := d.finishPurges(fit[0].First); err != nil {
		return nil, err
	}
	for i, w := range downloads {
		if p.refused[i] == nil {
			p.refused[i] = d.setShorterAside(w)
		}
	}
	var moved []Segment
	for i, w := range downloads {
		if p.refused[i] != nil {
			continue
		}
		why := onProof("another node has finalized it, and nothing here contradicts it").asRoutine()
		if err := d.alter(why, renaming(d.data, w.path, d.segmentPath(w.Name))); err != nil {
			d.arrived = moved
			d.unsettled = true
			_ = d.settle() // tried again before the next use
			return nil, err
		}
		d.setWaiting(without(d.waitingFiles(), []Segment{w.Segment}))
		if len(segmentsAt(here, w.First)) > 0 { // what supersedes one in progress was verified just now
			d.setVerified(w.Name)
		}
		moved = with(moved, w.Segment)
	}
	d.arrived = moved
	return p, nil
}

// setShorterAside rejects the finalized files that a download completes, durably: with both a manifest would fail after a crash.
func (d *Dir) setShorterAside(w *SyncDownload) error {
	for _, s := range w.twins() {
		if s.InProgress || s.Last >= w.Last || w.compared[s] == nil {
			continue
		}
		if err := d.setAside(onProof("%s of another node has all its edits, and more", w.Name), s, SuffixRejected, d.change); err != nil {
			return err
		}
		d.setWaiting(without(d.waitingFiles(), []Segment{s}))
	}
	return nil
}

// MakeDurable syncs the names. It may be called from any goroutine, beside all that the Dir is used for.
func (p *Promotion) MakeDurable() { p.err = p.d.data.SyncDir(p.d.CurrentDir()) }

// EndPromotion shows the segments, after MakeDurable, and returns what PromoteSynced does.
func (d *Dir) EndPromotion(p *Promotion) (refused []error, aside []Segment, err error) {
	if err := d.checkLocked(); err != nil {
		return nil, nil, err
	}
	if p.generation != d.generation {
		for i, w := range p.downloads {
			p.refused[i] = cmp.Or(p.refused[i], d.fetchedBefore(w))
		}
		return p.refused, nil, nil
	}
	if p.err != nil {
		d.unsettled = true
		_ = d.settle()
		return nil, nil, p.err
	}
	if aside, err = d.showArrived(); err != nil {
		d.unsettled = true
		_ = d.settle() // tries again, now or before the next use
	} else if d.unsynced { // a settle since BeginPromotion may have shown them, and failed to sync its renames
		err = d.settle()
	}
	last := lastFinalized(d.Segments())
	for i, w := range p.downloads {
		if p.refused[i] == nil && w.Segment == last {
			d.setFinal(w.Name)
		}
	}
	return p.refused, aside, err
}

// showArrived puts segments into the index whose names are durable now.
func (d *Dir) showArrived() (aside []Segment, err error) {
	twins := beside(d.arrived, d.Segments())
	d.publish(with(d.Segments(), without(d.arrived, twins)...))
	d.arrived = nil
	if aside, err = d.supersede(twins); err != nil {
		d.arrived = without(twins, d.Segments())
	}
	if len(aside) > 0 { // a start could not always tell that it may repeat the renames
		syncErr := d.syncCurrent()
		d.unsynced, err = syncErr != nil, errors.Join(err, syncErr)
	}
	return aside, err
}

// fetchedBefore is nil if the download was begun since the directory was replaced, or its end discarded.
func (d *Dir) fetchedBefore(w *SyncDownload) error {
	if w.generation == d.generation {
		return nil
	}
	return fmt.Errorf("%w: %s was fetched for what was here before", ErrSyncSkipped, w.Name)
}

// fitsIn returns why a download does not fit between other segments; nil if it does.
func (d *Dir) fitsIn(segs []Segment, w *SyncDownload) error {
	switch {
	case w.err != nil:
		return w.err
	case !w.verified:
		return illegalState("The download of %s is not whole and checked", w.Name)
	}
	if err := d.fetchedBefore(w); err != nil {
		return err
	}
	if short, ok := CutShort(segs, Range{w.First, w.Last}); ok && w.compared[short] != nil {
		segs = without(segs, []Segment{short})
	}
	s, overlaps := overlapping(segs, w.Segment)
	switch {
	case overlaps && s.InProgress:
		return fmt.Errorf("%w: %s has the beginning of %s in it", ErrSyncSkipped, w.Name, s.Name)
	case overlaps:
		return fmt.Errorf("%w: %s is here, and %s overlaps it", ErrSyncSkipped, s.Name, w.Name)
	}
	return nil
}
