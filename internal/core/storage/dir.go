package storage

import (
	"errors"
	"io/fs"
	"sync"
	"sync/atomic"
	"time"

	"gojn/storage/editlog"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// Options are where a journal is and what it may use.
type Options struct {
	FS   vfs.FS
	Root string // absolute path of the journal's directory, <edits.dir>/<jid>
	// CurrentPerm is set on current/ by Format (dfs.journalnode.edits.dir.perm); 0 leaves it to the umask, as 2.7 does.
	CurrentPerm fs.FileMode
	LockOwner   string           // "pid@host", written into in_use.lock for people
	Now         func() time.Time // dates the comment line of VERSION
	// SyncedWrites opens segments so that each write is durable (dfs.namenode.edits.noeditlogchannelflush).
	SyncedWrites bool
	// Padding is the size with which a segment begins, and a bound on the steps by which it grows. 0 or more than Java's 1 MiB means
	// that; the simulation takes less, to be fast.
	Padding int
	// GrowAhead is asked for each segment: it grows when less than that part of a step, from 0 to below 1, is left of its padding.
	// The nodes of a journal should differ in it. nil: 0.
	GrowAhead func() float64
	// Altered, if set, is told each Alteration. It must be quick, and may be called from any goroutine.
	Altered func(Alteration)
	// Add, if set, is called once, before the directory is looked at.
	Add func(Access) Additions
}

func (o Options) padding() int {
	if o.Padding <= 0 {
		return editlog.PreallocateSize
	}
	return min(max(o.Padding, SmallBlock), editlog.PreallocateSize)
}

// State is what a journal's directory is to this process (Java Storage.StorageState, after recovery).
type State int

const (
	// NonExistent means that the root is missing, no directory or not to be used, and not locked; see Dir.Problem.
	NonExistent State = iota
	// NotFormatted means that the root is locked and has no VERSION, whatever else there is; see Dir.Problem.
	NotFormatted
	// Normal means that the root is locked and VERSION was read.
	Normal
)

func (s State) String() string {
	switch s {
	case NonExistent:
		return "NON_EXISTENT"
	case NotFormatted:
		return "NOT_FORMATTED"
	case Normal:
		return "NORMAL"
	}
	return "UNKNOWN"
}

// Dir is one journal's directory, locked for this process (Java JNStorage, with the files that Journal keeps beside it).
// Except for the methods of View, ReadCTime, CanRollBack, Statfs and those that say so, it
// is used by one goroutine at a time. What a method changed is durable when it returns nil, except where it says otherwise; after an
// error the disk holds the old or the new state, and so does the Dir. What changes the directory is refused with an IOException
// while this Dir does not hold its lock: before Format has made or taken over a root that was not there at Open, while the lock is
// lost, and after Close.
type Dir struct {
	Files        // on Room.ForPromises, for all but the edits' own bytes
	data  vfs.FS // for those bytes, and for other goroutines: Options.FS
	o     Options
	add   Additions
	lock  vfs.File // in_use.lock; nil while the root does not exist, while it is lost, and after Close
	state State
	// problem is why the state is not what the disk may hold: an unusable root, or a change that failed half way.
	problem  error
	lostLock error // see keepLock
	// suspicion is why a directory that is not formatted may be a damaged one.
	suspicion  error
	emptied    error // see NoticeEmptied
	info       StorageInfo
	vote       Vote
	generation uint64
	// before is what the old state in previous.tmp/ says, between PreUpgrade and Upgrade; current/ says nothing yet.
	before *epochFiles

	promised  smallfile.PersistentLong // last-promised-epoch
	writer    smallfile.PersistentLong // last-writer-epoch
	committed smallfile.BestEffortLong // committed-txid

	segments  atomic.Pointer[[]Segment] // see index.go
	unsettled bool                      // current/ may have changed in a way that segments does not show, or not durably
	unsynced  bool                      // segments is right, but a rename in current/ may not last
	arrived   []Segment                 // files of current/ that are no part of segments before their names are durable, see Access.MoveIn
	unlisted  []Segment                 // not in segments, but this process's if they have a file, see relist
	vanished  []Segment                 // finalized ones that left segments as their files were removed, see Access.Had
	disputes  []Damage                  // see supersede.go
	statuses  sync.Map                  // file name in current/ to *fileStatus, see durable.go
	lastFinal string                    // the finalized segment that has one
	// paxosUnsynced: a record was written or removed, but the sync of paxos/ failed.
	paxosUnsynced bool
	purges        []*Purging // under way, the earliest first
	urgent        bool       // the next segment is needed for a NameNode to become active, see Room
	rewriting     *Rewrite   // under way; nil if none is

	nextSegment, nextWriter *preparedFile // see prepared.go
}

// Open opens the journal at o.Root for this process alone. In this order it decides whether there is anything to open,
// takes in_use.lock, completes or undoes an upgrade, rollback or finalize that a crash interrupted, reads VERSION, lists
// the segments and completes accepted recoveries whose segment was not yet renamed. A root that does not exist is no
// error, is not locked, and nothing is created.
//
// Where Java serves a recovered directory only after a second restart (JNStorage.analyzeAndRecoverStorage does not look
// again), Open serves it at once. After an error nothing stays locked, and the error is the real reason; Java leaks the
// lock and complains of that from then on.
func Open(o Options) (*Dir, error) {
	d := &Dir{Files: Files{ViewOf(o.FS, o.Root), o.Altered}, data: o.FS, o: o}
	d.nextSegment, d.nextWriter = d.preparedFile("segment"), d.preparedFile("epoch")
	if d.add = (Additions{none{o.FS}, none{}, nothingPutIn{}}); o.Add != nil {
		d.add = o.Add(Access{&d.View, d})
	}
	d.fs = d.add.Room.ForPromises()
	d.resetNumbers()
	if usable, why := d.rootUsable(); !usable {
		d.problem = why
		return d, nil
	}
	lock, err := d.Lock(o.LockOwner)
	if err != nil {
		return nil, err
	}
	d.lock = lock
	if left, _ := Exists(d.data, d.Path(preparedDirName)); left {
		d.removePrepared()
	}
	d.add.Room.Measure()
	if err := d.load(); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

// Close closes all files and thereby releases the lock. It does not remove in_use.lock: see Files.Lock. A second Close does
// nothing.
func (d *Dir) Close() error {
	d.add.Copies.Unload()
	d.add.PutIn.BeforeClose()
	d.closePrepared()
	err := d.leaveCurrent()
	if d.lock != nil {
		err = errors.Join(err, d.lock.Close())
		d.lock = nil
	}
	return err
}

// State returns whether the journal is formatted. It changes only by Format and by a failed upgrade step or rollback.
func (d *Dir) State() State { return d.state }

// Problem returns why a journal with something on disk is not served: its root is no directory or may not be read, written
// and searched, or a change failed half way and could not be undone. nil otherwise.
func (d *Dir) Problem() error { return d.problem }

// Suspicion returns why a journal that is not formatted may have lost its VERSION: there are segments, or this process has read one.
// nil otherwise.
func (d *Dir) Suspicion() error { return d.suspicion }

// Info is what VERSION says; the zero value unless the state is Normal.
func (d *Dir) Info() StorageInfo { return d.info }

// MidUpgrade reports whether PreUpgrade was done and Upgrade was not.
func (d *Dir) MidUpgrade() bool { return d.before != nil }

// steady reports whether the directory is formatted and current/ is the state that counts.
func (d *Dir) steady() bool { return d.state == Normal && d.before == nil }

// Generation changes whenever all that the Dir knows was read from disk again, because the directory was or may have been
// replaced: by Format, Upgrade, AbandonUpgrade and Rollback, by a PreUpgrade that failed, also by those of them that failed
// after they had begun, and when one of them, FinalizeUpgrade or Reopen first has to repair or lock what was not usable until
// then; and by Discard. A call that was refused, a failed one that had changed nothing yet, and a PreUpgrade that went well
// leave it.
// Whoever keeps something of this journal in memory compares it: equal values mean that nothing was replaced in between.
// The value itself says nothing; it is not kept on disk.
func (d *Dir) Generation() uint64 { return d.generation }

// Statfs returns the space left where the journal is.
func (d *Dir) Statfs() (vfs.FSInfo, error) { return d.fs.Statfs(d.root) }
