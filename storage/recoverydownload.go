package storage

import (
	"errors"
	"io"
	"io/fs"

	"gojn/storage/editlog"
)

// Download is a segment that acceptRecovery fetches from another node (Journal.syncLog). It keeps a temporary name until the recovery
// record is durable. The file gets its DownloadName only once it is complete and durable; until then its name also has partSuffix. Write
// and Scan touch only that file, so any one goroutine may call them. The other methods belong to the goroutine that uses the Dir.
type Download struct {
	d        *Dir
	first    TxID
	epoch    Epoch
	path     string // the file's path after Finish
	draft    *Draft
	scan     *editlog.Scan // the result of Scan; nil if the file was not scanned since the last write
	finished bool
}

// partSuffix ends the name of an unfinished download. Purge removes a leftover file with this suffix, and so does Java's purge.
const partSuffix = ".part"

// CreateDownload begins a download, which Finish will name edits_inprogress_<first>.epoch=<e>. If an earlier attempt has left a finished
// download of that name, that file stays until Finish, because a recovery record may rely on it.
func (d *Dir) CreateDownload(first TxID, e Epoch) (*Download, error) {
	if err := d.checkLocked(); err != nil {
		return nil, err
	}
	if err := d.add.Room.BeforeEdits(); err != nil {
		return nil, err
	}
	name := d.SegmentPath(DownloadName(first, e))
	f, err := d.add.Room.CreateCopy(name + partSuffix)
	if err != nil {
		return nil, err
	}
	return &Download{d: d, first: first, epoch: e, path: name, draft: &Draft{path: name + partSuffix, file: f}}, nil
}

// Write appends what was received. After an error the download can only be abandoned.
func (w *Download) Write(p []byte) (int, error) {
	if !w.finished {
		w.scan = nil
	}
	return w.draft.Write(p)
}

// Scan returns which transactions were received. It must come before Finish, and Promote relies on it.
func (w *Download) Scan() (editlog.Scan, error) {
	if w.draft.file == nil {
		return editlog.Scan{}, fs.ErrClosed
	}
	scan, err := editlog.ScanSegment(w.draft, w.draft.size)
	if err != nil {
		return editlog.Scan{}, err
	}
	w.scan = &scan
	return scan, nil
}

// MoveTo writes what was received to dst and empties the download.
func (w *Download) MoveTo(dst io.Writer) error {
	if w.draft.file == nil {
		return fs.ErrClosed
	}
	if _, err := io.Copy(dst, io.NewSectionReader(w.draft, 0, w.draft.size)); err != nil {
		return err
	}
	w.scan = nil
	return w.draft.empty()
}

// Finish makes the file and its name durable and closes it. The recovery record may be written then, not before. After an
// error the download can only be abandoned.
func (w *Download) Finish() error {
	if err := w.draft.Finish(); err != nil {
		return err
	}
	// The rename is not reported as an Alteration, because the file is not a segment yet.
	err := FilesOf(w.d.fs, w.d.root).Place(OnCall("acceptRecovery"), w.draft, w.path)
	if err == nil {
		err = w.d.SyncCurrent()
	}
	w.draft.err, w.finished = err, err == nil
	return err
}

// Abandon closes and removes the file. It may be called after Finish, but it keeps a finished download if a recovery record of the same
// epoch exists. In that case SetPaxos has failed only at its last sync, and the record may take effect after a crash.
func (w *Download) Abandon() error {
	err := w.draft.Close()
	if w.finished {
		r, found, paxosErr := w.d.Paxos(w.first)
		if paxosErr != nil || found && r.AcceptedIn == w.epoch {
			return paxosErr
		}
		w.finished = false
		err = errors.Join(err, w.d.RemoveIfThere(w.path))
	}
	return errors.Join(err, w.d.RemoveIfThere(w.path+partSuffix))
}

// Promote does the last step of acceptRecovery (Journal.completeHalfDoneAcceptRecovery): it renames the download over
// edits_inprogress_<start>, without reading the file again. The download must have been scanned and finished, and r must be its recovery
// record, which SetPaxos has made durable.
//
// If Promote returns nil, the download has become the segment. If a power cut undoes the rename, the next Open repeats it, since the record
// and the download are durable. After an error CompleteAccept tries again with the files on disk, at the latest in the next Open.
func (w *Download) Promote(r PaxosRecord) error {
	d := w.d
	if err := errors.Join(d.checkLocked(), d.settle()); err != nil {
		return err
	}
	switch {
	case w.draft.err != nil:
		return w.draft.err
	case !w.finished || w.scan == nil:
		return illegalState("The download of segment %d is not finished and checked", w.first)
	case r.Start != w.first || r.AcceptedIn != w.epoch || !holds(*w.scan, r):
		return illegalState("The download of segment %d in epoch %d up to txid %d is not what was accepted: %s",
			w.first, w.epoch, w.scan.End, r.text())
	case finalizedAt(d.Segments(), r.Start):
		return illegalState("Segment %d was finalized before its accepted copy could take its place", r.Start)
	}
	if err := d.promote(r, w.path); err != nil {
		return err
	}
	d.setVerified(InProgressName(r.Start))
	w.finished, w.draft.err = false, fs.ErrClosed
	return nil
}

// CompleteAccept is like Promote, but for a download that is found on disk: an earlier call or process has written the recovery record r
// and stopped before the rename. It reports whether the download has now become the segment.
//
// Java renames whatever file it finds. CompleteAccept first rewrites and scans the file, and does not use it unless it ends at r.End,
// because an interrupted attempt of Java's node can leave an incomplete file. If the segment has been finalized meanwhile, CompleteAccept
// removes the record and the download, where Java would be left with two segments at one txid.
func (d *Dir) CompleteAccept(r PaxosRecord) (renamed bool, err error) {
	if err := errors.Join(d.checkLocked(), d.settle()); err != nil {
		return false, err
	}
	tmp := d.SegmentPath(DownloadName(r.Start, r.AcceptedIn))
	there, err := Exists(d.fs, tmp)
	if err != nil || !there {
		return false, err
	}
	if finalizedAt(d.Segments(), r.Start) {
		if err := d.alter(OnProof("the download is obsolete because the segment has been finalized"), removing(d.fs, tmp)); err != nil {
			return false, err
		}
		return false, d.DeletePaxos(r.Start)
	}
	found, err := d.rewriteInPlace(tmp, nil) // another process may have written the file without syncing it
	if err != nil || !holds(found.Scan, r) {
		return false, err
	}
	if err := d.promote(r, tmp); err != nil {
		return false, err
	}
	d.setVerified(InProgressName(r.Start))
	return true, nil
}

// holds reports whether a scanned download has exactly the transactions that the recovery record names.
func holds(scan editlog.Scan, r PaxosRecord) bool { return scan.Holds(r.Start, r.End) == nil }

// promote makes the download at tmp the in-progress segment at r.Start. It leaves the sync of the rename to the next settle: as long as the
// recovery record exists, a start can repeat the rename after a crash.
func (d *Dir) promote(r PaxosRecord, tmp string) error {
	name, why := InProgressName(r.Start), OnCall("acceptRecovery")
	if err := d.finishPurges(r.Start); err != nil {
		return err
	}
	if err := d.setAsideOthers(why, r.Start, name); err != nil {
		return err
	}
	d.statusOf(name).failed() // the segment is unverified until it is known which file has its name
	if err := narrowTo(d.fs, tmp, d.SegmentPath(name)); err != nil {
		return err
	}
	rename := func() error { return d.alter(why, renaming(d.fs, tmp, d.SegmentPath(name))) }
	err := d.changeSynced(rename, func(segs []Segment) []Segment {
		return With(segs, Segment{First: r.Start, Last: InvalidTxID, InProgress: true, Name: name})
	})
	d.unsynced = true
	return err
}

// completeAccepts calls CompleteAccept for each download in a listing of current/ that has a recovery record, which means that a crash came
// between writing the record and renaming the download. Java leaves the rename to the next prepareRecovery, and serves the old segment
// until then. Downloads without a record are garbage that a purge removes. An error does not keep the journal from opening: the next
// recovery of that segment tries again and gets the error.
func (d *Dir) completeAccepts(entries []fs.DirEntry) {
	for _, e := range entries {
		first, epoch, ok := ParseDownloadName(e.Name())
		if !ok || e.Name() != DownloadName(first, epoch) {
			continue
		}
		if r, found, err := d.Paxos(first); err == nil && found && r.AcceptedIn == epoch {
			_, _ = d.CompleteAccept(r)
		}
	}
}
