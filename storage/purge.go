package storage

import (
	"errors"
	"io/fs"
	"slices"
	"strings"

	"gojn/internal/base/javaerr"
	"gojn/internal/base/longlock"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// PurgeResult is what Purge did. Names are file names inside current/, or paxos/<name>.
type PurgeResult struct {
	Deleted []string
	Stale   []string // renamed to <name>.stale
	Failed  []PurgeFailure
}

// PurgeFailure is a file that could not be deleted or renamed, or current/ if it could not be listed or synced.
type PurgeFailure struct {
	Name string
	Err  error
}

// Purge deletes what is not needed to replay the log from keep on (Java 3.x FileJournalManager.purgeLogsOlderThan and
// JNStorage.purgeDataOlderThan; keep is minTxIdToKeep):
//
//   - finalized segments whose first and last txid are below keep, so never the segment that contains keep;
//   - in-progress segments that begin below keep, including those set aside (.empty, .trash, .stale, .corrupt) and downloads;
//   - recovery records of segments below keep, with left-over .tmp files.
//
// An in-progress segment at or above keep is renamed to .stale if a later segment exists. Java also renames the last segment, unless the
// process has opened it. But a NameNode purges after every checkpoint, and after a restart of this node the last segment may be the
// NameNode's current segment, with acknowledged transactions.
//
// open is the first txid of the segment that this process has open or opened last, or InvalidTxID. While that segment is in progress it
// stays, even below keep, where Java would delete the file that is being written. edits_<a>-<b>.trash stays, as in Java.
//
// A file that cannot be deleted or renamed is listed in Failed, and the purge continues. Purge returns an error only if the lock is not
// held, or a directory cannot be listed or synced.
//
// Purge calls BeginPurge, RemoveFiles and EndPurge, so it waits until all files are deleted.
func (d *Dir) Purge(keep, open TxID) (PurgeResult, error) {
	p, err := d.BeginPurge(keep, open)
	if err != nil {
		return PurgeResult{}, err
	}
	p.RemoveFiles()
	r := d.EndPurge(p)
	return r, errors.Join(p.err, d.Settle())
}

// Purging is a purge whose segments have left the index and whose files are being removed. Until EndPurge, no listing of current/ brings
// those segments back into the index. A crash, Close, or a replacement of current/ stops the purge early. The next purge deletes the
// remaining segments. After a power cut there may be gaps between them, because not every file system keeps removals in order.
type Purging struct {
	// Stale are the segments in progress that were renamed to <name>.stale.
	Stale []string

	d        *Dir
	keep     TxID
	earlier  *Purging  // the purge that was already under way, or nil; its files are removed first
	segments []Segment // the segments that this purge has taken out of the index, sorted
	asides   []string  // names of the set-aside files and downloads that EndPurge removes
	takesAll bool      // the purge leaves no finalized segment

	mu     longlock.Mutex // held for each operation in current/; guards the fields below
	over   bool           // the purge was stopped, and must not change current/ any more
	left   []Segment      // the segments whose files are still to be removed
	stuck  []stuck        // the segments whose files could not be removed
	result PurgeResult
	err    error // the errors of listing or syncing current/
}

// stuck is a segment whose file could not be removed.
type stuck struct {
	Segment
	err error
}

// BeginPurge is the quick part of Purge: it decides which segments go and takes them out of the index. RemoveFiles, which deletes
// their files, and EndPurge must follow.
func (d *Dir) BeginPurge(keep, open TxID) (*Purging, error) {
	if err := errors.Join(d.checkLocked(), d.settle()); err != nil {
		return nil, err
	}
	if segs := d.Segments(); len(segs) > 0 && !segs[len(segs)-1].InProgress { // saveNamespace purges between two segments
		d.urgent = true
	}
	p := &Purging{d: d, keep: keep}
	d.purgeInProgress(p, open)
	if err := d.purgePaxos(&p.result, keep); err != nil {
		return nil, err
	}
	d.publish(WithoutFunc(d.Segments(), func(s Segment) bool {
		purged := !s.InProgress && s.First < keep && s.Last < keep
		if purged {
			p.segments = append(p.segments, s)
		}
		return purged
	}))
	p.left = p.segments
	p.takesAll = !slices.ContainsFunc(d.Segments(), func(s Segment) bool { return !s.InProgress })
	d.vanished = WithoutFunc(d.vanished, func(s Segment) bool { return s.Last < keep })
	if n := len(d.purges); n > 0 {
		p.earlier = d.purges[n-1]
	}
	d.purges = append(d.purges, p)
	return p, nil
}

// purgeInProgress deletes or renames in-progress segments. It does so at once, because there are few of them. It does not sync: if a power
// cut brings a file back, the next purge handles the file again.
func (d *Dir) purgeInProgress(p *Purging, open TxID) {
	segs := d.Segments()
	d.publish(WithoutFunc(segs, func(s Segment) bool {
		newest := s.First == segs[len(segs)-1].First
		if !s.InProgress || s.First == open || s.First >= p.keep && newest {
			return false
		}
		err, path := error(nil), d.SegmentPath(s.Name)
		if s.First < p.keep {
			err = p.remove(d.fs, s.Name)
		} else if err = d.alter(OnCall("purgeLogs"), renaming(d.fs, path, path+SuffixStale)); err == nil {
			p.Stale = append(p.Stale, s.Name)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			p.result.Failed = append(p.result.Failed, PurgeFailure{Name: s.Name, Err: err})
			return false
		}
		return true
	}))
}

// RemoveFiles removes the files of the purged segments, the oldest first, so that a kill leaves no gap in the log. It can take long, and
// may be called from any goroutine, concurrently with any use of the Dir.
func (p *Purging) RemoveFiles() {
	p.removeAll()
	p.change(func() { p.failed(p.d.data.SyncDir(p.d.CurrentDir())) })
	entries, err := p.d.data.ReadDir(p.d.CurrentDir())
	for _, e := range entries {
		if first, _, ok := ParseAsideName(e.Name()); ok && first < p.keep && !e.IsDir() {
			p.asides = append(p.asides, e.Name())
		}
	}
	p.change(func() { p.failed(err) })
}

// change calls do with mu held, unless the purge was stopped.
func (p *Purging) change(do func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.over {
		do()
	}
}

func (p *Purging) removeAll() {
	if p.earlier != nil {
		p.earlier.removeAll()
	}
	for more := true; more; {
		more = false
		p.change(func() {
			if len(p.left) == 0 {
				return
			}
			if p.takesAll && len(p.left) == 1 {
				// Otherwise a power cut could leave an older segment as the end of the log. A NameNode would try to recover that
				// segment, and abort because it ends below the committed txid.
				p.failed(p.d.data.SyncDir(p.d.CurrentDir()))
			}
			s := p.left[0]
			p.left, more = p.left[1:], true
			if err := p.remove(p.d.data, s.Name); err != nil {
				p.stuck = append(p.stuck, stuck{s, err})
			}
		})
	}
}

func (p *Purging) remove(fsys vfs.FS, name string) error {
	err := p.d.alter(OnCall("purgeLogs").AsRoutine(), removing(fsys, p.d.SegmentPath(name)))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	p.result.Deleted = append(p.result.Deleted, name)
	return nil
}

func (p *Purging) failed(err error) {
	if err != nil {
		p.err = errors.Join(p.err, err)
		p.result.Failed = append(p.result.Failed, PurgeFailure{Name: CurrentName, Err: err})
	}
}

// EndPurge completes a purge after RemoveFiles, and returns its result. It removes the old set-aside files and downloads, and puts segments
// whose files could not be removed back into the index.
func (d *Dir) EndPurge(p *Purging) PurgeResult {
	p.change(func() {
		d.purges = slices.DeleteFunc(d.purges, func(o *Purging) bool { return o == p })
		var back []Segment
		for _, s := range p.stuck {
			// Try again on d.fs, which may use the reserve. That delays no writer, because a full disk takes no edits anyway.
			if vfs.NoSpace(s.err) {
				s.err = p.remove(d.fs, s.Name)
				d.unsynced = true
			}
			if s.err != nil {
				back = append(back, s.Segment)
				p.result.Failed = append(p.result.Failed, PurgeFailure{Name: s.Name, Err: s.err})
			}
		}
		if len(back) > 0 {
			d.publish(With(d.Segments(), back...))
		}
		d.unsettled = d.unsettled || p.err != nil
		for _, name := range p.asides {
			if first, _, ok := ParseDownloadName(name); ok {
				if accepted, err := Exists(d.fs, d.PaxosPath(first)); accepted || err != nil {
					continue // BeginPurge has removed the old records, so a recovery has accepted this segment since
				}
			}
			if err := p.remove(d.fs, name); err != nil {
				p.result.Failed = append(p.result.Failed, PurgeFailure{Name: name, Err: err})
			}
		}
	})
	p.result.Stale = p.Stale
	return p.result
}

// finishPurges removes the remaining files of each purge that has a segment ending at or after first. It is called before a segment is
// written at that txid: otherwise a crash would bring the purged segments back beside the new segment.
func (d *Dir) finishPurges(first TxID) error {
	for _, p := range d.purges {
		if !slices.ContainsFunc(p.segments, func(s Segment) bool { return s.Last >= first }) {
			continue
		}
		p.removeAll()
		for _, s := range p.stuck {
			if s.Last >= first {
				return javaerr.New(javaerr.IOException, "%s was purged and cannot be removed: %w", d.SegmentPath(s.Name), s.err)
			}
		}
	}
	return nil
}

// freePurged removes the files of all purges that are under way, for a segment that needs their space.
func (d *Dir) freePurged() error {
	d.purges[len(d.purges)-1].removeAll()
	d.unsynced = true // a journaling file system reuses freed blocks only after a commit, which the sync forces
	return d.settle()
}

// stopPurges stops all purges that are under way, and leaves their remaining files.
func (d *Dir) stopPurges() {
	for _, p := range d.purges {
		p.change(func() { p.over = true })
	}
	d.purges = nil
}

// purgePaxos deletes the recovery records below keep (JNStorage.purgeMatching with PAXOS_DIR_PURGE_REGEXES). paxos/ may be missing.
func (d *Dir) purgePaxos(r *PurgeResult, keep TxID) error {
	entries, err := d.fs.ReadDir(d.paxosDir())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return invalidDir(d.paxosDir(), err)
	}
	touched := false
	for _, e := range entries {
		first, ok := ParsePaxosName(strings.TrimSuffix(e.Name(), smallfile.TmpSuffix))
		if !ok || first >= keep || e.IsDir() {
			continue
		}
		touched = true
		name := PaxosDirName + "/" + e.Name()
		if err := d.fs.Remove(d.SegmentPath(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			r.Failed = append(r.Failed, PurgeFailure{Name: name, Err: err})
			continue
		}
		r.Deleted = append(r.Deleted, name)
	}
	if !touched && d.paxosSynced() {
		return nil
	}
	return d.syncPaxos()
}
