package formatcopy

import (
	"cmp"
	"errors"
	"io/fs"
	"slices"
	"sync/atomic"
	"time"

	"gojn/internal/base/longlock"
	"gojn/storage"
)

// A backup copy must not cause a write to fail that would succeed on the Java JournalNode, whose format deletes the old
// journal immediately. So if the disk is receiving edits, Tidy deletes copies before it fills up. A write that still
// runs out of space calls Free to delete some files of a copy, and is then retried. The copy's record is deleted first,
// which discards the entire copy; the remaining files are deleted later. When space is low, the copy with the lowest
// last txid is discarded first.

const (
	// KeepFor is how long a copy is kept if its space is not needed.
	KeepFor = 7 * 24 * time.Hour
	// maxCopies limits the number of copies, in case a client formats the journal repeatedly.
	maxCopies = 8
	// A call to Free stops once it has deleted this many bytes or files, because a write is waiting for it.
	freeStepBytes = 4 << 20
	freeStepFiles = 64
	// minFreeInodes is the number of free inodes below which Tidy deletes copies.
	minFreeInodes = 1000
)

// Dropped identifies a discarded copy and the reason for discarding it.
type Dropped struct {
	Name, Reason string
}

const reasonLowSpace = "disk space is low"

// Copies manages the backup copies that are made of one journal when it is formatted or a format is undone. It
// implements storage.Copies. Kept, Free, and Tidy may be called concurrently with any other use of the directory.
type Copies struct {
	dir     storage.Access
	kept    atomic.Pointer[[]storage.KeptCopy]
	hasWork atomic.Bool // false if there are no copies and nothing to delete or report

	mu       longlock.Mutex // guards the fields below; held while a file is deleted
	toDelete []string       // stack of paths to delete; a directory's entries are pushed on top of it
	dropped  []Dropped      // not yet returned by Tidy
}

// New returns a Copies for a directory that is being opened.
func New(d storage.Access) *Copies { return &Copies{dir: d} }

// Load reads the records of the copies. It ignores errors because the journal works without its copies, which then
// merely remain on disk.
func (k *Copies) Load() {
	if kept, garbage, err := readCopies(k.dir.FS(), k.dir.Root()); err == nil {
		k.set(kept, garbage)
	}
}

// Unload clears the list of copies, so that none is deleted before the next Load.
func (k *Copies) Unload() { k.set(nil, nil) }

// NamespaceAmbiguous reports whether other nodes may still hold a different journal with the same namespace, whose
// segments would be indistinguishable from this journal's. That is the case after the undo of a format that reused the
// namespace, until a NameNode writes again. The writer argument is the journal's last-writer-epoch.
func (k *Copies) NamespaceAmbiguous(writer storage.Epoch) bool {
	kept := k.Kept()
	if len(kept) == 0 {
		return false
	}
	undo := kept[len(kept)-1].Undo
	return undo != nil && undo.Reused && writer < undo.Promised
}

// Kept returns the copies, oldest first. It never blocks.
func (k *Copies) Kept() []storage.KeptCopy {
	if list := k.kept.Load(); list != nil {
		return *list
	}
	return nil
}

// set replaces the lists of copies and of garbage directories. Both must be empty while the directory is unlocked or
// unreadable, so that nothing is deleted.
func (k *Copies) set(kept []storage.KeptCopy, garbage []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.kept.Store(&kept)
	k.toDelete = nil
	for _, name := range garbage {
		k.toDelete = append(k.toDelete, k.dir.Root()+"/"+name)
	}
	k.hasWork.Store(len(kept)+len(garbage)+len(k.dropped) > 0)
}

// Free makes space by deleting a few files of a copy, and reports whether it deleted any.
func (k *Copies) Free() bool {
	if !k.hasWork.Load() {
		return false
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.toDelete) == 0 {
		kept := k.Kept()
		if len(kept) == 0 {
			return false
		}
		if err := k.drop(leastValuable(kept), reasonLowSpace); err != nil {
			return false
		}
	}
	var bytes int64
	files := 0
	for len(k.toDelete) > 0 && files < freeStepFiles && bytes < freeStepBytes {
		size, err := k.removeOne()
		if err != nil {
			break
		}
		files++
		bytes += size
	}
	_ = k.dir.Data().FS().SyncDir(k.dir.Root()) // a journaling file system reuses freed blocks only after a commit
	return files > 0
}

// Tidy deletes expired and excess copies. If written is true, meaning that the disk receives edits, it also deletes
// copies when space is low. It stops early if shouldContinue returns false. Tidy returns all copies discarded since the
// previous call, including those that Free discarded.
func (k *Copies) Tidy(written bool, shouldContinue func() bool) (dropped []Dropped, err error) {
	more := k.hasWork.Load()
	for more && err == nil && shouldContinue() {
		k.mu.Lock()
		if len(k.toDelete) > 0 {
			_, err = k.removeOne()
			if err == nil && len(k.toDelete) == 0 {
				err = k.dir.Data().FS().SyncDir(k.dir.Root()) // so that the next Statfs sees the freed space
			}
		} else if copied, reason := k.nextToDrop(k.dir.Now(), written); reason != "" {
			err = k.drop(copied, reason)
		} else {
			more = false
			k.hasWork.Store(len(k.Kept()) > 0)
		}
		dropped = append(dropped, k.dropped...)
		k.dropped = nil
		k.mu.Unlock()
	}
	return dropped, err
}

// nextToDrop returns the next copy to discard and the reason. The reason is empty if all copies can stay.
func (k *Copies) nextToDrop(now time.Time, written bool) (_ storage.KeptCopy, reason string) {
	kept := k.Kept()
	if i := slices.IndexFunc(kept, func(c storage.KeptCopy) bool { return now.Sub(c.At) > KeepFor }); i >= 0 {
		return kept[i], "the copy is more than a week old"
	}
	if len(kept) > maxCopies {
		return leastValuable(kept[:len(kept)-1]), "the journal has too many saved copies"
	}
	if len(kept) > 0 && written {
		info, err := k.dir.Data().FS().Statfs(k.dir.Root())
		minFreeBytes := 2 * storage.LeftToWriters(info) // well above the level at which downloads are refused
		fewInodes := info.FreeInodes > 0 && info.FreeInodes < minFreeInodes
		if err == nil && (info.FreeBytes < minFreeBytes || fewInodes) {
			return leastValuable(kept), reasonLowSpace
		}
	}
	return storage.KeptCopy{}, ""
}

func leastValuable(kept []storage.KeptCopy) storage.KeptCopy {
	return slices.MinFunc(kept, func(a, b storage.KeptCopy) int { return cmp.Compare(a.Holds.Last, b.Holds.Last) })
}

// drop durably removes the record of a copy and queues its files for deletion. Removing the record first ensures that a
// partly deleted copy is never restored. The caller must hold mu.
func (k *Copies) drop(c storage.KeptCopy, reason string) error {
	dir := k.dir.Root() + "/" + c.Name
	err := k.dir.Data().FS().Remove(dir + "/" + recordName)
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		err = k.dir.Data().FS().SyncDir(dir)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	left := slices.DeleteFunc(slices.Clone(k.Kept()), func(o storage.KeptCopy) bool { return o.Name == c.Name })
	k.kept.Store(&left)
	k.toDelete = append(k.toDelete, dir)
	k.dropped = append(k.dropped, Dropped{c.Name, reason})
	return nil
}

// removeOne deletes one queued file or empty directory and returns its size. It does not descend into symbolic links.
// The caller must hold mu.
func (k *Copies) removeOne() (size int64, err error) {
	why := storage.OnCall("format, and the saved copy of the old journal is no longer retained").AsRoutine()
	for {
		name := k.toDelete[len(k.toDelete)-1]
		info, statErr := k.dir.Data().FS().Stat(name)
		err = k.dir.DeleteData(why, name)
		if err == nil || errors.Is(err, fs.ErrNotExist) {
			k.toDelete = k.toDelete[:len(k.toDelete)-1]
			if statErr == nil {
				size = info.Size()
			}
			return size, nil
		}
		if !errors.Is(err, fs.ErrExist) { // ErrExist means that the directory is not empty
			return 0, err
		}
		entries, listErr := k.dir.Data().FS().ReadDir(name)
		if len(entries) == 0 {
			return 0, cmp.Or(listErr, err)
		}
		for _, e := range entries {
			k.toDelete = append(k.toDelete, name+"/"+e.Name())
		}
	}
}
