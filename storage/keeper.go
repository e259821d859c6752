package storage

import (
	"cmp"
	"errors"
	"io/fs"
	"slices"
	"sync/atomic"
	"time"

	"gojn/internal/base/longlock"
	"gojn/storage/vfs"
)

// A copy must cost no write that Java's node, which deletes at once, would have served. So TidyKept deletes copies before a disk
// that is written to is full, and a write that still finds no room deletes a little of one itself and is repeated. A copy goes as
// a whole, its record first; the one with the fewest edits goes first.

const (
	// KeepFor is how long a copy is kept if its space is not needed.
	KeepFor = 7 * 24 * time.Hour
	// maxKept bounds what a client that formats again and again can leave.
	maxKept = 8
	// A write that finds no room waits for so many bytes or files to be deleted, whichever is less work.
	freeStepBytes, freeStepFiles = 4 << 20, 64
	// keptInodes are the fewest inodes that copies leave free.
	keptInodes = 1000
)

// Dropped is a copy that was given up.
type Dropped struct {
	Name, Reason string
}

const forSpace = "its space is needed"

// keeper deletes the copies of one journal. It may be used from any goroutine, beside all that the Dir is used for.
type keeper struct {
	alterer
	fs   vfs.FS
	root string
	kept atomic.Pointer[[]Kept]
	any  atomic.Bool // there is something to delete or to report, now or later

	mu      longlock.Mutex // held for each deletion of one file, and guards what is below
	doomed  []string       // paths to delete, the last one first; a directory is followed by what it had when it was listed
	dropped []Dropped      // not reported yet
}

// Kept returns the copies of what formats and their undos have replaced, the oldest first. It never waits.
func (d *Dir) Kept() []Kept { return d.keeper.list() }

func (k *keeper) list() []Kept {
	if list := k.kept.Load(); list != nil {
		return *list
	}
	return nil
}

// set says what the keeper may delete. That is nothing while the Dir does not hold the lock, or cannot read its directory.
func (k *keeper) set(kept []Kept, garbage []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.kept.Store(&kept)
	k.doomed = nil
	for _, name := range garbage {
		k.doomed = append(k.doomed, k.root+"/"+name)
	}
	k.any.Store(len(kept)+len(garbage)+len(k.dropped) > 0)
}

// FreeKept deletes a few files of a copy, and reports whether there were any. It may be called from any goroutine.
func (d *Dir) FreeKept() bool {
	k := &d.keeper
	if !k.any.Load() {
		return false
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if kept := k.list(); len(k.doomed) == 0 && (len(kept) == 0 || k.drop(leastWorth(kept), forSpace) != nil) {
		return false
	}
	var bytes int64
	files := 0
	for ; len(k.doomed) > 0 && files < freeStepFiles && bytes < freeStepBytes; files++ {
		size, err := k.removeOne()
		if err != nil {
			break
		}
		bytes += size
	}
	_ = k.fs.SyncDir(k.root) // a journaling file system hands the blocks out after a commit
	return files > 0
}

// spare makes room at the cost of a copy, of this journal or of another on its disk.
func (d *Dir) spare() bool { return d.FreeKept() || d.o.FreeKept != nil && d.o.FreeKept() }

// TidyKept deletes the copies that are too old or too many, and, if edits are being written to this disk, those whose space will
// soon be needed. It returns all that were given up since the last call. It takes as long as the disk does, unless goOn ends
// it, and may be called from any goroutine.
func (d *Dir) TidyKept(written bool, goOn func() bool) (dropped []Dropped, err error) {
	k := &d.keeper
	for more := k.any.Load(); more && err == nil && goOn(); {
		k.mu.Lock()
		if len(k.doomed) > 0 {
			if _, err = k.removeOne(); err == nil && len(k.doomed) == 0 {
				err = k.fs.SyncDir(k.root) // before the space is measured again
			}
		} else if copied, reason := k.next(d.o.Now(), written); reason != "" {
			err = k.drop(copied, reason)
		} else {
			more = false
			k.any.Store(len(k.list()) > 0)
		}
		dropped, k.dropped = append(dropped, k.dropped...), nil
		k.mu.Unlock()
	}
	return dropped, err
}

// next returns a copy that has to go, and why; "" if none has.
func (k *keeper) next(now time.Time, written bool) (_ Kept, reason string) {
	kept := k.list()
	if i := slices.IndexFunc(kept, func(c Kept) bool { return now.Sub(c.At) > KeepFor }); i >= 0 {
		return kept[i], "it is a week old"
	}
	if len(kept) > maxKept {
		return leastWorth(kept[:len(kept)-1]), "there are too many"
	}
	if len(kept) > 0 && written {
		info, err := k.fs.Statfs(k.root)
		least := 2 * min(info.TotalBytes/syncRoomShare, syncRoomMost) // so that no download is refused
		if err == nil && (info.FreeBytes < least || info.FreeInodes > 0 && info.FreeInodes < keptInodes) {
			return leastWorth(kept), forSpace
		}
	}
	return Kept{}, ""
}

func leastWorth(kept []Kept) Kept {
	return slices.MinFunc(kept, func(a, b Kept) int { return cmp.Compare(a.Holds.Last, b.Holds.Last) })
}

// drop makes garbage of a copy, durably: what is partly deleted must never be brought back. mu is held.
func (k *keeper) drop(c Kept, reason string) error {
	dir := k.root + "/" + c.Name
	err := k.fs.Remove(dir + "/" + recordName)
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		err = k.fs.SyncDir(dir)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	left := slices.DeleteFunc(slices.Clone(k.list()), func(o Kept) bool { return o.Name == c.Name })
	k.kept.Store(&left)
	k.doomed, k.dropped = append(k.doomed, dir), append(k.dropped, Dropped{c.Name, reason})
	return nil
}

// removeOne deletes one file or empty directory of the garbage, and returns its size. Links are not followed. mu is held.
func (k *keeper) removeOne() (size int64, err error) {
	why := onCall("format, and the copy is given up").asRoutine()
	for {
		name := k.doomed[len(k.doomed)-1]
		info, statErr := k.fs.Stat(name)
		if err = k.alter(why, removing(k.fs, name)); err == nil || errors.Is(err, fs.ErrNotExist) {
			k.doomed = k.doomed[:len(k.doomed)-1]
			if statErr == nil {
				size = info.Size()
			}
			return size, nil
		}
		if !errors.Is(err, fs.ErrExist) { // which is how a directory is not empty
			return 0, err
		}
		entries, listErr := k.fs.ReadDir(name)
		if len(entries) == 0 {
			return 0, cmp.Or(listErr, err)
		}
		for _, e := range entries {
			k.doomed = append(k.doomed, name+"/"+e.Name())
		}
	}
}
