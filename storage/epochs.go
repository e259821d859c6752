package storage

import (
	"errors"
	"io/fs"
	"strings"

	"gojn/internal/base/javaerr"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// The epochs and the committed txid lie in files beside the segments. An upgrade, a rollback and a format put another directory in
// the place of current/, and must not lose a promise.

// epochFiles is the content of the three files of a directory.
type epochFiles struct {
	promised, writer int64
	committed        int64 // InvalidTxID: unknown
}

// resetNumbers drops what is cached of the three files of current/.
func (d *Dir) resetNumbers() {
	d.promised = smallfile.PersistentLong{FS: d.fs, Path: d.CurrentDir() + "/" + promisedName}
	d.writer = smallfile.PersistentLong{FS: d.fs, Path: d.CurrentDir() + "/" + writerName}
	d.committed = smallfile.BestEffortLong{FS: d.fs, Path: d.CurrentDir() + "/" + committedName, Missing: int64(InvalidTxID)}
}

func readEpochFiles(fsys vfs.FS, dir string) (e epochFiles, err error) {
	if e.promised, _, err = smallfile.ReadPersistentLong(fsys, dir+"/"+promisedName); err != nil {
		return epochFiles{}, err
	}
	if e.writer, _, err = smallfile.ReadPersistentLong(fsys, dir+"/"+writerName); err != nil {
		return epochFiles{}, err
	}
	e.committed, err = smallfile.ReadBestEffortLong(fsys, dir+"/"+committedName, int64(InvalidTxID))
	return e, err
}

// writeEpochFiles writes all three files into a directory that is not in use yet. The caller syncs the directory.
func writeEpochFiles(fsys vfs.FS, dir string, e epochFiles) error {
	if err := smallfile.WriteBestEffortLong(fsys, dir+"/"+committedName, e.committed); err != nil {
		return err
	}
	if err := smallfile.ReplaceUnsynced(fsys, dir+"/"+writerName, smallfile.FormatLong(e.writer)); err != nil {
		return err
	}
	return smallfile.ReplaceUnsynced(fsys, dir+"/"+promisedName, smallfile.FormatLong(e.promised))
}

// checkPromise returns an error if the writer's epoch, or that of a recovery record, is above the promised one. Records that cannot
// be read are left out: they fail the recovery of their segment.
func (d *Dir) checkPromise(promised Epoch) error {
	writer, err := d.WriterEpoch()
	if err != nil {
		return err
	}
	if writer > promised {
		return javaerr.New(javaerr.IOException,
			"%s has %d but %s has %d, which must have been promised: one of them is damaged", d.promised.Path, promised, d.writer.Path, writer)
	}
	records, err := d.paxosTxIDs()
	if err != nil {
		return err
	}
	for _, first := range records {
		if r, found, err := d.Paxos(first); err == nil && found && r.AcceptedIn > promised {
			return javaerr.New(javaerr.IOException, "%s has %d but %s was accepted in epoch %d, "+
				"which must have been promised: one of them is damaged", d.promised.Path, promised, d.paxosPath(first), r.AcceptedIn)
		}
	}
	return nil
}

// raisePromise raises the promised epoch of the directory to, durably, to that of from. It writes an equal value too: an earlier
// attempt may have ended before its sync.
func (d *Dir) raisePromise(from, to string) error {
	made, _, err := smallfile.ReadPersistentLong(d.fs, from+"/"+promisedName)
	if err != nil {
		return err
	}
	f := smallfile.PersistentLong{FS: d.fs, Path: to + "/" + promisedName}
	old, found, err := smallfile.ReadPersistentLong(d.fs, f.Path)
	if err != nil || !found && made == 0 {
		return err
	}
	if !found { // which edits were acknowledged there is not known
		if err := d.markWithheld(); err != nil {
			return err
		}
	}
	return f.Write(max(old, made))
}

// completeEpochs completes an upgrade in which a Java node died: Journal.doUpgrade copies the promised epoch, the writer's epoch
// and the committed txid, in this order, after VERSION and previous/ are in place. The copy is incomplete if the promise is
// missing, or if it is still the old one and a later file is missing. If previous/ has another namespace the journal was formatted
// since. A file that is there but cannot be read is left to the calls that need it.
func (d *Dir) completeEpochs() error {
	from := d.path(previousName)
	if there, err := exists(d.fs, from); err != nil || !there {
		return err
	}
	promise, writer, committed, err := d.missingEpochFiles()
	if err != nil || !promise && !writer && !committed {
		return err
	}
	if !promise {
		now, _, nowErr := smallfile.ReadPersistentLong(d.fs, d.CurrentDir()+"/"+promisedName)
		old, _, oldErr := smallfile.ReadPersistentLong(d.fs, from+"/"+promisedName)
		if nowErr != nil || oldErr != nil || now != old {
			return nil //nolint:nilerr // this is no incomplete copy
		}
	}
	before, err := readVersion(d.fs, d.o.Root, from)
	if err != nil {
		return err
	}
	after, err := readVersion(d.fs, d.o.Root, d.CurrentDir())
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
	if !linked { // current/ was emptied since
		return d.raisePromise(from, d.CurrentDir())
	}
	if committed {
		err = smallfile.WriteBestEffortLong(d.fs, d.CurrentDir()+"/"+committedName, old.committed)
	}
	if err == nil && writer {
		_, err = smallfile.Replace(d.fs, d.CurrentDir()+"/"+writerName, smallfile.FormatLong(old.writer))
	}
	if err != nil || !promise {
		return err
	}
	if there, err := exists(d.fs, from+"/"+promisedName); err != nil || !there {
		return err // see vote.go
	}
	_, err = smallfile.Replace(d.fs, d.CurrentDir()+"/"+promisedName, smallfile.FormatLong(old.promised))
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
		if there, err := exists(d.fs, d.CurrentDir()+"/"+e.Name()); err != nil || !there {
			return false, err
		}
	}
	return true, nil
}

// missingEpochFiles reports which of the three files current/ lacks. An empty committed-txid counts as missing: Java creates one
// by reading.
func (d *Dir) missingEpochFiles() (promise, writer, committed bool, err error) {
	var sizes [3]int64
	for i, name := range []string{promisedName, writerName, committedName} {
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
