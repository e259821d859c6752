package adopt

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"sync/atomic"

	"gojn/internal/fault"
	"gojn/storage"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// An operator may copy an entire directory, file by file, over the directory of a running node. The Java JournalNode
// then uses all of the files. gojn ignores some of them until it restarts, and renames those that conflict with its own
// segments. While it uses only part of the copy, the node must not vote, that is, take part in a failover.

// RefusedName is the name of a marker file in current/ that stores the node's own writer epoch. The marker is written
// when a file is first rejected, or when last-writer-epoch is overwritten with an older epoch. If last-writer-epoch
// later differs from the marker, an operator must have overwritten last-writer-epoch.
//
// The marker is removed when the next segment starts, or at startup if neither a rejected file nor an older epoch
// remains.
const RefusedName = "gojn.refused"

// unknownEpoch stands in for the epoch of an unreadable marker. It differs from every real epoch.
const unknownEpoch = -1

// A refusal holds the epoch in the marker file and the reason for the marker. The zero value means that there is no
// marker.
type refusal struct {
	name   string // the rejected file including its suffix, or storage.WriterName
	writer storage.Epoch
}

// A Guard prevents manually added files from causing the loss of edits in a failover or after a restart. It implements
// storage.PutIn. Except for Waiting, calls to its methods must be serialized with other uses of the directory.
type Guard struct {
	dir     storage.Access
	refused refusal
	waiting atomic.Pointer[[]storage.Segment]
}

// NewGuard returns a Guard for a directory that is being opened.
func NewGuard(d storage.Access) *Guard { return &Guard{dir: d} }

// Unload clears the Guard's in-memory state.
func (g *Guard) Unload() {
	g.refused = refusal{}
	g.setWaiting(nil)
}

// Objection returns an error if the journal must not take part in a failover because manually added files may contain
// acknowledged edits that it is not using. The error tells the operator what to do.
func (g *Guard) Objection() error {
	d := g.dir
	if waiting := g.Waiting(); len(waiting) > 0 {
		newest := waiting[len(waiting)-1]
		segs := d.Segments()
		if len(segs) == 0 || newest.First > segs[len(segs)-1].First {
			return fault.FileWaits.Errorf("%s was put in while this node runs, and is newer than its segments",
				d.SegmentPath(newest.Name)).WithRemedy(d.Root())
		}
	}
	if g.refused == (refusal{storage.WriterName, unknownEpoch}) {
		return fault.FileWaits.Errorf("%s is unreadable, so %s may have been overwritten with an older epoch: %s",
			d.SegmentPath(RefusedName), storage.WriterName, fault.Roll)
	}
	if g.writerEpochOverwritten() {
		if g.refused.name == storage.WriterName {
			return fault.EpochAddedManually.Errorf("%s was put in over the node's own epoch %d",
				d.SegmentPath(storage.WriterName), g.refused.writer).WithRemedy(d.Root())
		}
		return fault.FileRejected.Errorf("the epoch files were copied in by hand together with %s, which the node has rejected",
			d.SegmentPath(g.refused.name)).WithRemedy(d.Root())
	}
	return nil
}

// Waiting returns the manually added segment files that have been neither adopted nor rejected.
func (g *Guard) Waiting() []storage.Segment {
	if p := g.waiting.Load(); p != nil {
		return *p
	}
	return nil
}

func (g *Guard) setWaiting(segs []storage.Segment) { g.waiting.Store(&segs) }

// RemoveWaiting removes s from the waiting files after its file has been renamed or replaced.
func (g *Guard) RemoveWaiting(s storage.Segment) {
	g.setWaiting(storage.Without(g.Waiting(), []storage.Segment{s}))
}

func (g *Guard) writerEpochOverwritten() bool {
	if g.refused.name == "" {
		return false
	}
	writer, err := g.dir.WriterEpoch()
	return err == nil && writer != g.refused.writer
}

// BeforeClose calls HandleLoweredEpochs. It ignores errors because the node is shutting down regardless.
func (g *Guard) BeforeClose() { _ = g.HandleLoweredEpochs() }

// HandleLoweredEpochs detects epoch files that were overwritten with lower epochs, so that the node does not trust them
// after a restart. It restores last-promised-epoch. For last-writer-epoch it only writes the marker file, because that
// epoch identifies the writer of the newest segment, and the operator may also be overwriting that segment with an
// earlier writer's version.
func (g *Guard) HandleLoweredEpochs() error {
	d := g.dir
	if !d.Steady() {
		return nil
	}
	if !d.Lowered(storage.WriterName) && !d.Lowered(storage.PromisedName) {
		return nil
	}
	if info, err := d.ReadVersion(); err != nil || info != d.Info() {
		return nil //nolint:nilerr // the epoch files may belong to another journal
	}
	if err := d.CheckLocked(); err != nil {
		return err
	}
	if d.Lowered(storage.WriterName) {
		if err := g.recordRefusal(storage.WriterName); err != nil {
			return err
		}
	}
	return d.WriteBack(storage.PromisedName)
}

// recordRefusal writes the node's own writer epoch to the marker file, unless the marker already exists. The name
// argument is the file that the node refuses to use.
func (g *Guard) recordRefusal(name string) error {
	d := g.dir
	if g.refused.name != "" {
		return nil
	}
	writer, err := d.WriterEpoch()
	if err != nil {
		return err
	}
	renamed, err := smallfile.Replace(d.FS(), d.SegmentPath(RefusedName), smallfile.FormatLong(int64(writer)))
	if renamed {
		g.refused = refusal{name, writer}
	}
	return err
}

// Load reads the marker file if it appears in entries, the listing of current/, and removes the marker if it is obsolete.
func (g *Guard) Load(entries []fs.DirEntry) error {
	d := g.dir
	refused, obsolete := readRefusal(d.FS(), d.CurrentDir(), entries)
	if obsolete {
		return d.RemoveIfThere(d.SegmentPath(RefusedName))
	}
	if refused.name != "" {
		g.refused = refused
	}
	return nil
}

// readRefusal reads the marker file in the directory current, whose listing is entries. It returns the zero value if there is
// no marker, or if the marker is obsolete. An unreadable marker is never considered obsolete.
func readRefusal(fsys vfs.FS, current string, entries []fs.DirEntry) (_ refusal, obsolete bool) {
	found := false
	rejected := ""
	for _, e := range entries {
		if e.Name() == RefusedName {
			found = true
		}
		if strings.HasSuffix(e.Name(), storage.SuffixRejected) {
			rejected = max(rejected, e.Name())
		}
	}
	if !found {
		return refusal{}, false
	}
	writer, _, err := smallfile.ReadPersistentLong(fsys, current+"/"+RefusedName)
	if err != nil {
		writer = unknownEpoch
	}
	if rejected == "" {
		onDisk, _, err := smallfile.ReadPersistentLong(fsys, current+"/"+storage.WriterName)
		if err == nil && writer != unknownEpoch && onDisk >= writer {
			return refusal{}, true
		}
		rejected = storage.WriterName
	}
	return refusal{rejected, storage.Epoch(writer)}, false
}

// ObjectsAfterStart reports whether a Guard would object to voting after the node has started with the directory current as
// the journal's current/. It changes nothing.
func ObjectsAfterStart(fsys vfs.FS, current string) (bool, error) {
	entries, err := fsys.ReadDir(current)
	refused, _ := readRefusal(fsys, current, entries)
	if err != nil || refused.name == "" {
		return false, err
	}
	writer, _, err := smallfile.ReadPersistentLong(fsys, current+"/"+storage.WriterName)
	return storage.Epoch(writer) != refused.writer, err
}

// BeforeWriter is called before the journal records a writer epoch or starts a segment, which may let the journal take
// part in failovers again. It removes the marker file, if there is one. If there is a marker or an objection to voting,
// it first syncs the committed txid, so that the node can still tell after a crash that it lacks committed edits.
func (g *Guard) BeforeWriter() error {
	d := g.dir
	if g.refused.name == "" && g.Objection() == nil {
		return nil
	}
	if err := errors.Join(d.CheckLocked(), d.PersistCommitted()); err != nil {
		return err
	}
	if g.refused.name == "" { // a file is waiting, but there is no marker to remove
		return nil
	}
	if err := d.WriteBack(storage.WriterName); err != nil {
		return err
	}
	if err := errors.Join(d.RemoveIfThere(d.SegmentPath(RefusedName)), d.SyncCurrent()); err != nil {
		return err
	}
	g.refused = refusal{}
	return nil
}

// BeforePromise returns an error if the journal is wiped and an operator has copied in a last-promised-epoch higher
// than e. The node trusts that file after a restart, so its epoch must not be lowered.
func (g *Guard) BeforePromise(e storage.Epoch) error {
	d := g.dir
	if !d.Vote().Withheld {
		return nil
	}
	path := d.SegmentPath(storage.PromisedName)
	onDisk, _, err := smallfile.ReadPersistentLong(d.FS(), path)
	if err == nil && storage.Epoch(onDisk) > e {
		return fmt.Errorf("%s was copied in by hand, and its epoch %d is above the NameNode's epoch %d: restart this node",
			path, onDisk, e)
	}
	return nil
}
