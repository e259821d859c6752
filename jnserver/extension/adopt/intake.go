// Package adopt handles files that an operator copies into the directory of a running node. The Java JournalNode lists
// the directory on every call and trusts every file name. gojn keeps an in-memory index of segments instead, and adopts
// a new file into that index only if doing so cannot lose acknowledged edits.
//
//	watcher.go  decides when to scan the directory
//	intake.go   finds and verifies new files
//	rule.go     decides which files become segments
//	vote.go     keeps a node out of failovers while it uses only part of a copied directory
//
// The tests that need a running journal are in jnserver.
package adopt

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"sync"
	"time"

	"gojn/storage"
	"gojn/storage/vfs"
)

const (
	// ownChangeRelistDelay is how long a listing of current/ is postponed after this process has changed the directory.
	// The listing is still needed because an operator may have added a file at the same moment.
	ownChangeRelistDelay = 10 * time.Minute
)

// An Intake finds the files that an operator adds to current/ while the directory is open. It adopts each file, rejects
// it, or leaves it waiting, according to the rules in rule.go.
//
// A scan calls Find, Decide, Check, and Decide again. Only one scan may run at a time. Calls to Decide and OwnChange
// must be serialized with other uses of the storage.Dir. Find and Check, which do the slow I/O, may run concurrently
// with those uses.
type Intake struct {
	dir   storage.Access
	guard *Guard
	files map[storage.Segment]*Newcomer // found by the last scan

	mu      sync.Mutex // guards current; never held during I/O
	current statCache
}

// NewIntake returns an Intake for the directory that g guards.
func NewIntake(g *Guard) *Intake { return &Intake{dir: g.dir, guard: g} }

// A statCache holds the latest Stat result for a file or directory, and tracks whether its contents need to be read
// again.
type statCache struct {
	info     fs.FileInfo
	since    time.Time // when info was first seen
	upToDate bool      // no read is needed until info changes; see markRead
	nextRead time.Time // when the next read is due, if one is needed
}

func (s *statCache) matches(fsys vfs.FS, info fs.FileInfo) bool {
	return s.info != nil && fsys.SameFile(s.info, info) &&
		s.info.Size() == info.Size() && s.info.ModTime().Equal(info.ModTime())
}

// readDue reports whether the contents should be read now. If eager is true, a pending read is due even before
// s.nextRead.
func (s *statCache) readDue(now time.Time, eager bool) bool {
	return !s.upToDate && (eager || !now.Before(s.nextRead))
}

// markRead records a read that began at now. Modification times are coarse, so a second change soon after the first may
// leave the Stat result unchanged. A read that closely follows a change must therefore be repeated later.
func (s *statCache) markRead(now time.Time) {
	s.nextRead = s.since.Add(storage.TimeGrain)
	s.upToDate = !now.Before(s.nextRead) && !s.info.ModTime().IsZero()
}

// A Newcomer is a segment file that is not in the index, or that an operator may have copied over a damaged segment.
type Newcomer struct {
	storage.Segment
	statCache
	replacesDamaged bool  // the file has the name of a damaged segment in the index
	needsRead       bool  // the file is due to be read in the current scan
	verified        bool  // the file is intact, and it and its directory entry are synced
	hasEndOp        bool  // the file ends with OP_END_LOG_SEGMENT
	verifyErr       error // why the file failed verification
	syncFailed      bool  // fsync failed, so a later successful fsync would prove nothing
	reported        bool  // the file has been reported in Decided.Left
}

// Find returns the files that need a decision, newest first, and reports whether the file of a finalized segment has
// disappeared. The damaged argument lists the indexed segments whose files an operator may replace.
//
// Find calls Stat on current/ and on each candidate file, but lists the directory only after it has changed. Unless
// eager is true, finding a file may be delayed by up to storage.TimeGrain or ownChangeRelistDelay.
func (in *Intake) Find(damaged []storage.Segment, eager bool) (files []*Newcomer, missing bool, err error) {
	d := in.dir
	now := d.Now()
	unindexed, missing, err := in.findUnindexed(now, eager)
	if err != nil {
		return nil, false, err
	}
	known := in.files
	in.files = make(map[storage.Segment]*Newcomer)
	for _, s := range slices.Backward(storage.With(unindexed, damaged...)) {
		f := known[s]
		if f == nil {
			f = &Newcomer{Segment: s}
		}
		info, statErr := d.Data().FS().Stat(d.SegmentPath(s.Name))
		if errors.Is(statErr, fs.ErrNotExist) {
			continue
		}
		in.files[s] = f
		if statErr != nil {
			err = statErr
			continue
		}
		replaces := slices.Contains(damaged, s)
		if !f.matches(d.Data().FS(), info) || f.replacesDamaged != replaces {
			*f = Newcomer{Segment: s, info: info, since: now, replacesDamaged: replaces}
		}
		f.needsRead = f.readDue(now, eager) && !f.syncFailed
		if f.needsRead || f.verified || !f.replacesDamaged {
			files = append(files, f)
		}
	}
	for _, s := range in.guard.Waiting() {
		if in.files[s] == nil { // the file is gone; Decide removes it from the waiting list
			files = append(files, &Newcomer{Segment: s})
		}
	}
	return files, missing, err
}

// findUnindexed returns the segment files in current/ that are not in the index, and reports whether the file of a
// finalized segment has disappeared. During a concurrent change, the result may include the node's own files.
func (in *Intake) findUnindexed(now time.Time, eager bool) (_ []storage.Segment, missing bool, _ error) {
	d := in.dir
	info, err := d.Data().FS().Stat(d.CurrentDir())
	if err != nil {
		return nil, false, err
	}
	in.mu.Lock()
	if !in.current.matches(d.Data().FS(), info) {
		in.current = statCache{info: info, since: now}
	}
	due := in.current.readDue(now, eager)
	in.mu.Unlock()
	if !due {
		pending := slices.SortedFunc(maps.Keys(in.files), storage.CompareSegments)
		indexed := func(s storage.Segment) bool { return storage.Contains(d.Segments(), s) }
		return storage.WithoutFunc(pending, indexed), false, nil
	}
	before := d.Segments()
	listed, err := d.ListSegments()
	if err != nil {
		return nil, false, err
	}
	in.mu.Lock()
	in.current.markRead(now)
	in.mu.Unlock()
	missing = len(storage.FinalizedNotIn(before, listed)) > 0
	return storage.Without(listed, d.Segments()), missing, nil
}

// OwnChange prevents a change that this process makes to current/ from triggering a directory listing. Call OwnChange
// before the change and done after it. A file that an operator adds in between is found once ownChangeRelistDelay has
// elapsed, or by an eager Find.
func (in *Intake) OwnChange() (done func()) {
	d := in.dir
	before, errBefore := d.Data().FS().Stat(d.CurrentDir())
	return func() {
		after, err := d.Data().FS().Stat(d.CurrentDir())
		now := d.Now()
		in.mu.Lock()
		defer in.mu.Unlock()
		c := &in.current
		if errBefore == nil && err == nil && c.matches(d.Data().FS(), before) {
			if c.upToDate {
				c.nextRead = now.Add(ownChangeRelistDelay)
			}
			c.info = after
			c.since = now
			c.upToDate = false
		}
	}
}

// Check verifies the finalized files that are due to be read. It syncs the intact files and their directory.
func (in *Intake) Check(files []*Newcomer) (err error) {
	var intact []*Newcomer
	for _, f := range files {
		if !f.needsRead || f.verified || f.InProgress {
			continue
		}
		now := in.dir.Now()
		readErr := in.verifyFile(f)
		switch {
		case errors.Is(readErr, fs.ErrPermission): // retried on every scan, since chown does not change the mtime
			f.verifyErr = readErr
		case errors.Is(readErr, fs.ErrNotExist):
		case readErr != nil: // not the file's fault; for example, too many open files
			err = readErr
		case f.verifyErr != nil:
			f.markRead(now)
		default:
			intact = append(intact, f)
		}
	}
	if len(intact) == 0 {
		return err
	}
	if err := in.dir.Data().FS().SyncDir(in.dir.CurrentDir()); err != nil {
		return err
	}
	for _, f := range intact {
		f.verified = true
	}
	return err
}

// verifyFile verifies the file and syncs it if it is intact. A defect or a failed sync is recorded in f.verifyErr. The
// returned error means that the file could not be opened, or could not be compared with the in-progress segment that it
// would replace.
func (in *Intake) verifyFile(f *Newcomer) error {
	f.verifyErr = nil
	if !f.info.Mode().IsRegular() { // opening a named pipe would block forever
		f.verifyErr = errors.New("the file is not a regular file")
		return nil
	}
	file, info, err := in.dir.OpenToRead(in.dir.SegmentPath(f.Name))
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	if !f.matches(in.dir.Data().FS(), info) {
		f.verifyErr = errors.New("the file is still being written")
		return nil
	}
	vfs.DropCache(file) // cached pages could hide damage on the disk
	scan, err := storage.CheckFinalized(f.Segment, file, info.Size())
	if bad, ok := errors.AsType[*storage.BadCopyError](err); ok {
		err = bad.Reason
	}
	f.verifyErr = err
	if err != nil {
		return nil
	}
	f.hasEndOp = storage.EndsSegment(file, scan)
	inProgress := storage.InProgressAt(in.dir.Segments(), f.First)
	if inProgress.Name != "" && !f.replacesDamaged {
		_, err := in.dir.Compare(inProgress, f.Segment, file.Name())
		if errors.Is(err, storage.ErrDisputed) {
			f.verifyErr = err
			return nil
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := file.Sync(); err != nil {
		f.verifyErr = fmt.Errorf("the file cannot be synced to disk: %w", err)
		f.syncFailed = true
	}
	return nil
}
