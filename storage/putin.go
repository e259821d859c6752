package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"gojn/internal/fault"
	"gojn/storage/smallfile"
)

// An operator may copy a whole directory over that of a running node, file by file. Java's node then has all of it. This one counts
// some of the files only from its next start on, and renames those that conflict with its own. It must not vote on the rest.

// refusedName is a file of current/ with the node's own writer's epoch, written when a file is first rejected or an older
// last-writer-epoch is put in. Another last-writer-epoch beside it was put in. It lasts until the next segment is started, or a start
// finds neither.
const refusedName = "gojn.refused"

// refusal is what that file says; the zero value if there is none.
type refusal struct {
	name   string // of a rejected file, with its suffix, or writerName
	writer Epoch
}

// PutIn returns why the journal must not vote although it has its epochs, and what to do: files that an operator has put in may have
// acknowledged edits that it does not count. It is nil if there are none.
func (d *Dir) PutIn() error {
	if waiting, segs := d.waitingFiles(), d.Segments(); len(waiting) > 0 {
		if newest := waiting[len(waiting)-1]; len(segs) == 0 || newest.First > segs[len(segs)-1].First {
			return fault.FileWaits.Errorf("%s was put in while this node runs, and is newer than its segments",
				d.segmentPath(newest.Name)).WithRemedy(d.o.Root)
		}
	}
	if d.epochsWerePutIn() {
		if d.refused.name == writerName {
			return fault.EpochPutIn.Errorf("%s was put in over the node's own epoch %d", d.writer.Path, d.refused.writer).WithRemedy(d.o.Root)
		}
		f := fault.FileRejected.Errorf("its epochs were put in beside %s, which does not count", d.segmentPath(d.refused.name))
		f.File = strings.TrimSuffix(d.refused.name, SuffixRejected)
		return f.WithRemedy(d.o.Root)
	}
	return nil
}

// waitingFiles are those that were put in and do not count. It may be called from any goroutine.
func (d *Dir) waitingFiles() []Segment {
	if p := d.waiting.Load(); p != nil {
		return *p
	}
	return nil
}

func (d *Dir) setWaiting(segs []Segment) { d.waiting.Store(&segs) }

func (d *Dir) epochsWerePutIn() bool {
	if d.refused.name == "" {
		return false
	}
	writer, err := d.WriterEpoch()
	return err == nil && writer != d.refused.writer
}

// noticeOlderEpochs keeps the next start from believing epochs that were put in over higher ones. The promise is written back. The
// writer's epoch is not: it vouches for the newest segment, and the same copy may replace that by an earlier writer's.
func (d *Dir) noticeOlderEpochs() error {
	if d.state != Normal || d.before != nil || !d.lowered(&d.writer) && !d.lowered(&d.promised) {
		return nil
	}
	if info, err := readVersion(d.data, d.o.Root, d.CurrentDir()); err != nil || info != d.info {
		return nil //nolint:nilerr // this process knows nothing of another journal's epochs
	}
	if err := d.checkLocked(); err != nil {
		return err
	}
	if d.lowered(&d.writer) {
		if err := d.noteRefusal(writerName); err != nil {
			return err
		}
	}
	return d.writeBack(&d.promised)
}

// lowered reports whether the file has a lower epoch than this process has read or written.
func (d *Dir) lowered(f *smallfile.PersistentLong) bool {
	if !f.Cached() {
		return false
	}
	own, _ := f.Get() // from memory
	there, found, err := smallfile.ReadPersistentLong(d.data, f.Path)
	return err == nil && found && there < own
}

// writeBack keeps the value in memory if it fails, which PersistentLong.Write does not.
func (d *Dir) writeBack(f *smallfile.PersistentLong) error {
	if !d.lowered(f) {
		return nil
	}
	own, _ := f.Get() // from memory
	_, err := smallfile.Replace(d.fs, f.Path, smallfile.FormatLong(own))
	return err
}

// noteRefusal records the node's own epoch. name is the file that does not count.
func (d *Dir) noteRefusal(name string) error {
	if d.refused.name != "" {
		return nil
	}
	writer, err := d.WriterEpoch()
	if err != nil {
		return err
	}
	renamed, err := smallfile.Replace(d.fs, d.segmentPath(refusedName), smallfile.FormatLong(int64(writer)))
	if renamed {
		d.refused = refusal{name, writer}
	}
	return err
}

// loadRefusal reads the file if a listing of current/ has it. One that cannot be read fits no epoch.
func (d *Dir) loadRefusal(entries []fs.DirEntry) error {
	found, rejected := false, ""
	for _, e := range entries {
		if found = found || e.Name() == refusedName; strings.HasSuffix(e.Name(), SuffixRejected) {
			rejected = max(rejected, e.Name())
		}
	}
	if !found {
		return nil
	}
	writer, _, err := smallfile.ReadPersistentLong(d.fs, d.segmentPath(refusedName))
	if err != nil {
		writer = -1
	}
	if rejected == "" {
		if there, _, err := smallfile.ReadPersistentLong(d.fs, d.writer.Path); err == nil && there >= writer {
			return d.removeIfThere(d.segmentPath(refusedName))
		}
		rejected = writerName
	}
	d.refused = refusal{rejected, Epoch(writer)}
	return nil
}

// endRefusal comes before a writer's epoch or segment. As for a wiped journal, the committed txid must show what may be missing here
// before the journal votes again.
func (d *Dir) endRefusal() error {
	if d.refused.name == "" {
		return nil
	}
	if err := errors.Join(d.checkLocked(), d.persistCommitted()); err != nil {
		return err
	}
	if err := d.writeBack(&d.writer); err != nil {
		return err
	}
	if err := errors.Join(d.removeIfThere(d.segmentPath(refusedName)), d.syncCurrent()); err != nil {
		return err
	}
	d.refused = refusal{}
	return nil
}

// keepPutInPromise refuses a promise below the one that was put in beside a journal that does not vote: the next start believes the file.
func (d *Dir) keepPutInPromise(e Epoch) error {
	if !d.vote.Withheld {
		return nil
	}
	if there, _, err := smallfile.ReadPersistentLong(d.fs, d.promised.Path); err == nil && Epoch(there) > e {
		return fmt.Errorf("%s was put in with epoch %d, which is above %d: restart this node", d.promised.Path, there, e)
	}
	return nil
}

// NoticeEmptied reports whether an operator has emptied the directory of a formatted journal, or has put its VERSION back since. After
// Reopen the Dir shows what a start would find. Until the journal is back or formatted, Suspicion says what has happened.
func (d *Dir) NoticeEmptied() bool {
	if d.state == NotFormatted && d.emptied != nil {
		back, _ := exists(d.data, d.segmentPath(versionName)) // the next look tries again
		return back
	}
	if d.state != Normal || d.before != nil {
		return false
	}
	for _, name := range []string{versionName, promisedName} {
		if there, err := exists(d.data, d.segmentPath(name)); there || err != nil {
			return false
		}
	}
	d.emptied = fault.Emptied.Errorf("%s is gone: the directory was emptied while the node runs", d.segmentPath(versionName))
	if d.keepLock() == nil || d.state == Normal { // else it has unloaded the Dir
		d.unload(d.emptied)
	}
	return true
}
