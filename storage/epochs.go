package storage

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"strings"

	"gojn/internal/base/javaerr"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// The epochs and the committed txid lie in files beside the segments. An upgrade, a rollback and a format put another directory in
// the place of current/, and must not lose a promise.

// PromisedEpoch is the newest epoch that a writer was promised, 0 if none was. It returns an IOException if the writer's epoch or
// the epoch of a recovery record is higher: those epochs were promised before, so one of the files is damaged.
func (d *Dir) PromisedEpoch() (Epoch, error) {
	afresh := !d.promised.cached
	if afresh {
		d.writer.cached = false // Both epochs are compared as their files have them now.
	}
	promised, err := d.epoch(&d.promised, func(before *epochFiles) int64 { return before.promised })
	if err != nil {
		return 0, err
	}
	if err := d.checkPromise(promised); err != nil {
		d.promised.cached = false // Each call reads the files again until the damaged file is repaired.
		return 0, err
	}
	if afresh && d.vote.Withheld && d.before == nil { // An operator may have brought last-promised-epoch back.
		d.vote, err = d.loadVote()
	}
	return promised, err
}

// SetPromisedEpoch makes the promise durable. An equal value writes nothing. After an error PromisedEpoch is what the file
// says then: the old value, or the new one if only the last sync failed.
func (d *Dir) SetPromisedEpoch(e Epoch) error {
	if err := d.withhold(); err != nil {
		return err
	}
	if err := d.add.PutIn.BeforePromise(e); err != nil {
		return err
	}
	return d.setEpoch(&d.promised, e)
}

// WriterEpoch is the epoch of the writer that last started a segment here, 0 if none did.
func (d *Dir) WriterEpoch() (Epoch, error) {
	return d.epoch(&d.writer, func(before *epochFiles) int64 { return before.writer })
}

func (d *Dir) epoch(f *epochFile, old func(*epochFiles) int64) (Epoch, error) {
	if d.before != nil {
		return Epoch(old(d.before)), nil
	}
	return f.get()
}

// SetWriterEpoch is SetPromisedEpoch for the writer's epoch. It also gives a withheld vote back, because the writer has a majority
// that knows the edits which this journal may have lost. The committed txid, which says how far those edits reach, is made durable first.
func (d *Dir) SetWriterEpoch(e Epoch) error {
	if d.vote.Withheld {
		if err := d.persistCommitted(); err != nil {
			return err
		}
	}
	if err := d.add.PutIn.BeforeWriter(); err != nil {
		return err
	}
	err := d.setEpoch(&d.writer, e)
	if err == nil && e > 0 {
		d.urgent = true
		d.writerCame()
	}
	return err
}

// persistCommitted makes the committed txid durable, with the name of its file.
func (d *Dir) persistCommitted() error {
	if err := d.committed.Persist(); err != nil {
		return err
	}
	return d.SyncCurrent()
}

func (d *Dir) setEpoch(f *epochFile, e Epoch) error {
	if err := d.keepLock(); err != nil {
		return err
	}
	if _, err := d.AbandonUpgrade(); err != nil {
		return err
	}
	return f.set(e)
}

// remembered returns the epoch that is cached for the file PromisedName or WriterName, and false if none is.
func (d *Dir) remembered(name string) (Epoch, bool) {
	f := &d.promised
	if name == WriterName {
		f = &d.writer
	}
	if !f.cached {
		return 0, false
	}
	return f.value, true
}

// lowered reports whether the file of that name has a lower epoch than this process has read or written.
func (d *Dir) lowered(name string) bool {
	own, known := d.remembered(name)
	if !known {
		return false
	}
	there, found, err := smallfile.ReadPersistentLong(d.fs, d.SegmentPath(name))
	return err == nil && found && Epoch(there) < own
}

// writeBack replaces a lowered epoch by the remembered epoch. It avoids epochFile.replace, which forgets the cached value if it fails.
func (d *Dir) writeBack(name string) error {
	if !d.lowered(name) {
		return nil
	}
	own, _ := d.remembered(name)
	_, err := smallfile.Replace(d.fs, d.SegmentPath(name), formatEpoch(own))
	return err
}

// Committed is the newest txid known to be committed; false if none is (no file, an empty one, or Java's -12345 in it).
// It does not create the file. After a power cut it may be older than it was.
func (d *Dir) Committed() (TxID, bool, error) {
	n, err := d.committed.Get()
	if d.before != nil {
		n = max(n, d.before.committed)
	}
	return TxID(n), err == nil && TxID(n) != InvalidTxID, err
}

// SetCommitted overwrites the committed txid in place. It is not synced: the value is a lower bound, and may go back after
// a power cut.
func (d *Dir) SetCommitted(t TxID) error {
	if err := d.checkLocked(); err != nil {
		return err
	}
	return d.committed.Set(int64(t))
}

// committedBytes is the content of committed-txid.
func committedBytes(t TxID) []byte { return binary.BigEndian.AppendUint64(nil, uint64(t)) }

// epochFiles is the content of a directory's last-promised-epoch, last-writer-epoch and committed-txid.
type epochFiles struct {
	promised, writer int64
	committed        int64 // InvalidTxID if it is not known
}

// resetNumbers drops the cached epochs and the cached committed txid.
func (d *Dir) resetNumbers() {
	d.promised = epochFile{fs: d.fs, path: d.SegmentPath(PromisedName)}
	d.writer = epochFile{fs: withPrepared{d.fs, d.nextWriter}, path: d.SegmentPath(WriterName)}
	d.committed = smallfile.BestEffortLong{FS: withPrepared{d.fs, d.nextCommitted}, Path: d.CurrentDir() + "/" + CommittedName, Missing: int64(InvalidTxID)}
}

func readEpochFiles(fsys vfs.FS, dir string) (e epochFiles, err error) {
	if e.promised, _, err = smallfile.ReadPersistentLong(fsys, dir+"/"+PromisedName); err != nil {
		return epochFiles{}, err
	}
	if e.writer, _, err = smallfile.ReadPersistentLong(fsys, dir+"/"+WriterName); err != nil {
		return epochFiles{}, err
	}
	e.committed, err = smallfile.ReadBestEffortLong(fsys, dir+"/"+CommittedName, int64(InvalidTxID))
	return e, err
}

// writeEpochFiles writes both epochs and the committed txid into a directory that is not in use yet. The caller syncs the directory.
func writeEpochFiles(fsys vfs.FS, dir string, e epochFiles) error {
	if err := smallfile.WriteBestEffortLong(fsys, dir+"/"+CommittedName, e.committed); err != nil {
		return err
	}
	if err := smallfile.ReplaceUnsynced(fsys, dir+"/"+WriterName, smallfile.FormatLong(e.writer)); err != nil {
		return err
	}
	return smallfile.ReplaceUnsynced(fsys, dir+"/"+PromisedName, smallfile.FormatLong(e.promised))
}

// checkPromise returns an error if the writer's epoch, or that of a recovery record, is above the promised one. Records that cannot
// be read are left out: they fail the recovery of their segment.
func (d *Dir) checkPromise(promised Epoch) error {
	writer, err := d.WriterEpoch()
	if err != nil {
		return err
	}
	return d.checkAbove(promised, writer)
}

func (v View) checkAbove(promised, writer Epoch) error {
	promisedPath := v.SegmentPath(PromisedName)
	if writer > promised {
		return javaerr.New(javaerr.IOException,
			"%s has %d but %s has %d, which must have been promised: one of them is damaged", promisedPath, promised, v.SegmentPath(WriterName), writer)
	}
	records, err := v.ListRecords()
	if err != nil {
		return err
	}
	for _, first := range records {
		if r, found, err := v.ReadRecord(first); err == nil && found && r.AcceptedIn > promised {
			return javaerr.New(javaerr.IOException, "%s has %d but %s was accepted in epoch %d, "+
				"which must have been promised: one of them is damaged", promisedPath, promised, v.PaxosPath(first), r.AcceptedIn)
		}
	}
	return nil
}

// raisePromise durably raises the promised epoch in the directory "to" to the promised epoch in the directory "from". It writes an equal
// value too: an earlier attempt may have ended before its sync.
func (d *Dir) raisePromise(from, to string) error {
	made, _, err := smallfile.ReadPersistentLong(d.fs, from+"/"+PromisedName)
	if err != nil {
		return err
	}
	name := to + "/" + PromisedName
	old, found, err := smallfile.ReadPersistentLong(d.fs, name)
	if err != nil || !found && made == 0 {
		return err
	}
	if !found { // A directory that has lost its promise may also have lost acknowledged edits.
		if err := d.markWithheld(); err != nil {
			return err
		}
	}
	_, err = smallfile.Replace(d.fs, name, smallfile.FormatLong(max(old, made)))
	return err
}

// completeEpochs completes an upgrade in which a Java node died: Journal.doUpgrade copies the promised epoch, the writer's epoch
// and the committed txid, in this order, after VERSION and previous/ are in place. The copy is incomplete if the promise is
// missing, or if it equals the promise in previous/ and one of the two later files is missing. If previous/ has another namespace, the
// journal was formatted since. A file that is there but cannot be read is left to the calls that need it.
func (d *Dir) completeEpochs() error {
	from := d.Path(PreviousName)
	if there, err := Exists(d.fs, from); err != nil || !there {
		return err
	}
	promise, writer, committed, err := d.missingEpochFiles()
	if err != nil || !promise && !writer && !committed {
		return err
	}
	if !promise {
		now, _, nowErr := smallfile.ReadPersistentLong(d.fs, d.CurrentDir()+"/"+PromisedName)
		old, _, oldErr := smallfile.ReadPersistentLong(d.fs, from+"/"+PromisedName)
		if nowErr != nil || oldErr != nil || now != old {
			return nil //nolint:nilerr // this is no incomplete copy
		}
	}
	before, err := readVersion(d.fs, d.root, from)
	if err != nil {
		return err
	}
	after, err := d.ReadVersion()
	if err != nil {
		return err
	}
	if before.NamespaceID != after.NamespaceID || before.ClusterID != after.ClusterID {
		return nil
	}
	old, err := readEpochFiles(d.fs, from)
	if err != nil {
		return err
	}
	linked, err := d.hasAllEdits(from)
	if err != nil {
		return err
	}
	if !linked { // current/ was emptied after the upgrade.
		return d.raisePromise(from, d.CurrentDir())
	}
	if committed {
		err = smallfile.ReplaceUnsynced(d.fs, d.CurrentDir()+"/"+CommittedName, committedBytes(TxID(old.committed)))
	}
	if err == nil && writer {
		_, err = smallfile.Replace(d.fs, d.CurrentDir()+"/"+WriterName, smallfile.FormatLong(old.writer))
	}
	if err != nil || !promise {
		return err
	}
	if there, err := Exists(d.fs, from+"/"+PromisedName); err != nil || !there {
		return err // A journal without a promise must not get one here, as it would then vote. See vote.go.
	}
	_, err = smallfile.Replace(d.fs, d.CurrentDir()+"/"+PromisedName, smallfile.FormatLong(old.promised))
	return err
}

// hasAllEdits reports whether current/ has all files of edits of the directory from. doPreUpgrade links them first, and none is
// purged before the epochs are there.
func (d *Dir) hasAllEdits(from string) (bool, error) {
	entries, err := d.fs.ReadDir(from)
	if err != nil {
		return false, err
	}
	for _, e := range entries {
		if !e.Type().IsRegular() || !strings.HasPrefix(e.Name(), "edits") {
			continue
		}
		if there, err := Exists(d.fs, d.CurrentDir()+"/"+e.Name()); err != nil || !there {
			return false, err
		}
	}
	return true, nil
}

// missingEpochFiles reports which of the epochFiles current/ lacks. An empty committed-txid counts as missing, because Java's node creates
// the empty file when it reads the value.
func (d *Dir) missingEpochFiles() (promise, writer, committed bool, err error) {
	var sizes [3]int64
	for i, name := range []string{PromisedName, WriterName, CommittedName} {
		info, err := d.fs.Stat(d.CurrentDir() + "/" + name)
		switch {
		case err == nil:
			sizes[i] = info.Size()
		case errors.Is(err, fs.ErrNotExist):
			sizes[i] = -1
		default:
			return false, false, false, err
		}
	}
	return sizes[0] < 0, sizes[1] < 0, sizes[2] <= 0, nil
}
