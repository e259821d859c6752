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
//   - finalized segments whose first and last txid are below keep; never one that contains keep;
//   - segments in progress, and what was one (.empty, .trash, .stale, .corrupt, downloads), that begin below keep;
//   - recovery records of segments below keep, with left-over .tmp files.
//
// A segment in progress at or above keep is renamed to .stale if a later one is here. Java renames the last one, too, if this
// process has not opened it; but a writer purges whenever an image was made, and the last one may be its own, left by a restart
// of this node, with transactions that were acknowledged. open is the first txid of the segment that this process has open or
// opened last, InvalidTxID if none; that one stays, even below keep, where Java would delete it under the writer's hands.
// edits_<a>-<b>.trash stays, as in Java.
//
// A file that cannot be deleted or renamed is listed in Failed and the rest goes on. The error is one of listing or
// syncing a directory.
//
// It is BeginPurge, RemoveFiles and EndPurge in one, and takes as long as the disk does for each file.
func (d *Dir) Purge(keep, open TxID) (PurgeResult, error) {
	p, err := d.BeginPurge(keep, open)
	if err != nil {
		return PurgeResult{}, err
	}
	p.RemoveFiles()
	r := d.EndPurge(p)
	return r, errors.Join(p.err, d.Settle())
}

// Purging is a purge whose segments have left the index and whose files are being removed. Until EndPurge no listing brings them
// back. A crash, Close, or whatever replaces current/ cuts it short: what is left is then there, without a hole, for the next
// purge.
type Purging struct {
	// Stale are the segments in progress that were renamed to <name>.stale.
	Stale []string

	d        *Dir
	keep     TxID
	earlier  *Purging  // its files go first; nil if none was under way
	segments []Segment // all that left the index to be removed, sorted
	asides   []string  // files that are no segments any more

	mu     longlock.Mutex // held for each operation in current/, and guards what is below
	over   bool           // nothing is changed in current/ any more
	left   []Segment      // of segments
	stuck  []stuck        // of segments
	result PurgeResult
	err    error // of listing or syncing current/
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
	d.vanished = WithoutFunc(d.vanished, func(s Segment) bool { return s.Last < keep })
	if n := len(d.purges); n > 0 {
		p.earlier = d.purges[n-1]
	}
	d.purges = append(d.purges, p)
	return p, nil
}

// purgeInProgress deletes or renames segments in progress. There are few. What a power cut brings back the next purge takes.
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

// RemoveFiles removes the files of the purged segments, the oldest first, so that a crash leaves no hole. It takes as long as the
// disk does. It may be called from any goroutine, beside all that the Dir is used for.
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

// change does something in current/, unless that is over.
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

// EndPurge returns what became of a purge, after its RemoveFiles. Segments whose files could not be removed are in the index again.
func (d *Dir) EndPurge(p *Purging) PurgeResult {
	p.change(func() {
		d.purges = slices.DeleteFunc(d.purges, func(o *Purging) bool { return o == p })
		var back []Segment
		for _, s := range p.stuck {
			if vfs.NoSpace(s.err) { // with the reserve; on a full disk no writer is kept waiting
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
					continue // since BeginPurge, which has removed the records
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

// finishPurges removes what is left of purged segments that reach to first or beyond, before anything is written there: a crash
// would bring them back beside it.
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
	d.unsynced = true // a journaling file system hands the blocks out after a commit
	return d.settle()
}

// stopPurges cuts short what is under way.
func (d *Dir) stopPurges() {
	for _, p := range d.purges {
		p.change(func() { p.over = true })
	}
	d.purges = nil
}

// purgePaxos deletes old records (JNStorage.purgeMatching with PAXOS_DIR_PURGE_REGEXES). A missing paxos/ has none.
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
	if !touched && !d.paxosUnsynced {
		return nil
	}
	return d.syncPaxos()
}
