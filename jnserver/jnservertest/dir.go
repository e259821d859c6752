package jnservertest

import (
	"errors"
	"strings"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/extension/fulldisk"
	"gojn/storage"
	"gojn/storage/editlog"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs"
)

// SmallReserve reserves space for metadata such as promised epochs, and none for segments.
var SmallReserve = fulldisk.ReserveSize{Promises: 4 * ReserveChunk}

// SyncDir is where downloads are written.
const SyncDir = st.RootDir + "/edits.sync"

// ReserveChunk is the number of bytes that the reserve releases at a time.
const ReserveChunk = 64 << 10

// Rig runs the shared scenarios of storagetest with all extensions. Scenarios that need a reserve use SmallReserve.
var Rig = st.Rig[*jnserver.Dir]{
	Open: func(o storage.Options, reserved bool) (*jnserver.Dir, error) {
		if reserved {
			return jnserver.OpenDir(o, SmallReserve, nil)
		}
		return jnserver.OpenDir(o, fulldisk.ReserveSize{}, nil)
	},
	Core: func(d *jnserver.Dir) *storage.Dir { return d.Dir },
	WantReserve: func(t *testing.T, what string, d *jnserver.Dir) {
		WantReserveLeft(t, what, d, SmallReserve.Promises, false)
	},
}

// MustOpen opens the directory with all extensions and no reserve. The directory is closed when the test ends.
func MustOpen(t *testing.T, fsys vfs.FS) *jnserver.Dir {
	t.Helper()
	return OpenReserved(t, fsys, fulldisk.ReserveSize{})
}

// Replace replaces the damaged segment with txids first through last by a simulated download.
func Replace(d *jnserver.Dir, first, last storage.TxID) error {
	r, err := BuiltReplacement(d, first, last)
	if err != nil {
		return err
	}
	return errors.Join(r.Install(""), r.End())
}

// BuiltReplacement returns a replacement for the segment with txids first through last that is ready to be installed.
func BuiltReplacement(d *jnserver.Dir, first, last storage.TxID) (*fetch.Replacement, error) {
	r, err := d.Downloads.BeginReplacement(storage.Segment{First: first, Last: last, Name: storage.FinalizedName(first, last)}, false)
	if err != nil {
		return nil, err
	}
	r.Proof = "the test made the copy"
	whole := st.SegmentFile(first, last)
	source, err := editlog.ReadCopy(strings.NewReader(whole), int64(len(whole)), first)
	if err == nil {
		err = r.Build(editlog.Merge{Base: source, First: first}, last)
	}
	if err != nil {
		return nil, errors.Join(err, r.End())
	}
	return r, nil
}

// WantReserveLeft checks the remaining size of the reserve, and whether the reserve is reported as below its full size.
func WantReserveLeft(t *testing.T, what string, d *jnserver.Dir, left int64, short bool) {
	t.Helper()
	if s := d.Room.State(); s.Left != left || s.Short() != short {
		t.Errorf("%s: the reserve is %+v, want %d bytes, short %t", what, s, left, short)
	}
}

// OpenReserved is like MustOpen, but uses a reserve of size r.
func OpenReserved(t *testing.T, fsys vfs.FS, r fulldisk.ReserveSize) *jnserver.Dir {
	t.Helper()
	d, err := jnserver.OpenDir(st.Options(fsys), r, nil)
	st.Must(t, err)
	t.Cleanup(func() { _ = d.Close() })
	return d
}

// UndoToOldest returns an Undo that restores the journal's oldest backup copy.
func UndoToOldest(d *jnserver.Dir) storage.FormatUndo {
	k := d.Copies.Kept()[0]
	return storage.FormatUndo{Of: k.Holds, From: k.Name}
}

// FetchSegment simulates fetching the segment with txids first through last from another node. It does nothing if a
// finalized segment already starts at first.
func FetchSegment(d *jnserver.Dir, first, last storage.TxID) error {
	if s, ok, err := d.Find(first); err != nil || (ok && !s.InProgress) {
		return err
	}
	w, err := VerifiedDownload(d, first, last)
	if err != nil {
		return err
	}
	refused, _, err := d.Downloads.PromoteSynced([]*fetch.Download{w})
	if err == nil {
		err = refused[0]
	}
	return errors.Join(err, d.Downloads.EndSync(w))
}

// VerifiedDownload returns a verified download of the segment with txids first through last.
func VerifiedDownload(d *jnserver.Dir, first, last storage.TxID) (*fetch.Download, error) {
	w, err := d.Downloads.BeginSync(first, last)
	if err != nil {
		return nil, err
	}
	_, err = w.Write([]byte(st.SegmentFile(first, last)))
	if err == nil {
		err = w.Verify()
	}
	if err != nil {
		return nil, errors.Join(err, d.Downloads.EndSync(w))
	}
	return w, nil
}
