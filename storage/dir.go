package storage

import (
	"errors"
	"io/fs"
	"sync"
	"sync/atomic"
	"time"

	"gojn/storage/editlog"
	"gojn/storage/prealloc"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// Options configures a Dir.
type Options struct {
	FS   vfs.FS
	Root string // absolute path of the journal's directory, <edits.dir>/<jid>
	// CurrentPerm is set on current/ by Format (dfs.journalnode.edits.dir.perm); 0 leaves it to the umask.
	CurrentPerm fs.FileMode
	LockOwner   string           // "pid@host", written into in_use.lock for operators to read
	Now         func() time.Time // dates the comment line of VERSION
	// SyncedWrites opens segments so that each write is durable (dfs.namenode.edits.noeditlogchannelflush).
	SyncedWrites bool
	// Padding is the initial size of a segment's file, and the largest step by which the file grows. If it is 0 or above Java's 1 MiB, 1
	// MiB is used. The simulation sets a smaller value in order to run fast.
	Padding int
	// GrowAhead is called once for each new segment, and returns a fraction in [0, 1). The file grows when its remaining padding is less
	// than that fraction of a step. The nodes of a journal should use different fractions; see package prealloc. If GrowAhead is nil, the
	// fraction is 0.
	GrowAhead func() float64
	// Altered, if set, is called after each Alteration. It must be quick, and may be called from any goroutine.
	Altered func(Alteration)
	// Add, if set, creates the Dir's extensions. Open calls it once, before it reads the directory.
	Add func(Access) Extensions
}

func (o Options) padding() int {
	if o.Padding <= 0 {
		return editlog.PreallocateSize
	}
	return min(max(o.Padding, prealloc.SmallBlock), editlog.PreallocateSize)
}

// State is the state of a journal's directory as this process sees it (Java Storage.StorageState, after recovery).
type State int

const (
	// NonExistent means that the root is missing, is not a directory or is not accessible. The root is not locked. See Dir.Problem.
	NonExistent State = iota
	// NotFormatted means that current/ has no VERSION, whatever other files it has. It is also the state after the directory could not be
	// read again or its lock was lost. See Dir.Problem.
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
//
// Only one goroutine at a time may use a Dir. The exceptions are the methods of View, ReadCTime, CanRollBack, Statfs, and methods whose
// comment says so. Unless a method says otherwise, its changes are durable when it returns nil. After an error the disk holds the old or
// the new state, and so does the Dir.
//
// Methods that change the directory fail with an IOException while the Dir does not hold the lock: before Format has created or taken over
// a root that was missing at Open, while the lock is lost, and after Close.
type Dir struct {
	Files        // uses Room.ForPromises; for everything except writing edits
	data  vfs.FS // Options.FS; for writing edits, and for use by other goroutines
	o     Options
	add   Extensions
	lock  vfs.File // in_use.lock; nil while the root does not exist, while the lock is lost, and after Close
	state State
	// problem is why the directory is not served although it may hold a journal; see Problem.
	problem  error
	lostLock error // see keepLock
	// suspicion is the evidence that an unformatted directory is really a damaged journal; see Suspicion.
	suspicion  error
	emptied    error // see NoticeEmptied
	info       StorageInfo
	vote       Vote
	generation uint64
	// before holds the epochs and the committed txid of previous.tmp/ between PreUpgrade and Upgrade, while the new current/ does not have
	// them yet. It is nil at all other times.
	before *epochFiles

	promised  epochFile                // last-promised-epoch
	writer    epochFile                // last-writer-epoch
	committed smallfile.BestEffortLong // committed-txid

	segments  atomic.Pointer[[]Segment] // the index; see index.go
	unsettled bool                      // current/ may have changes that are not in the index, or are not durable
	unsynced  bool                      // the index is right, but a change in current/ may not be durable
	arrived   []Segment                 // new segments that join the index once their names are durable; see Access.MoveIn
	unlisted  []Segment                 // segments outside the index whose files, if any, this process owns; see relist
	vanished  []Segment                 // finalized segments that left the index because their files were gone; see Access.Had
	disputes  []Damage                  // see supersede.go
	statuses  sync.Map                  // file name in current/ to *fileStatus, see durable.go
	lastFinal string                    // name of the latest finalized segment in statuses; see setFinal
	// paxosUnsynced is true if a recovery record was written or removed, but the sync of paxos/ failed.
	paxosUnsynced bool
	// droppedBelow is above the txid of each record that DropObsoletePaxos has removed since paxos/ was last synced, or 0.
	droppedBelow TxID
	purges       []*Purging // the purges under way, the earliest first
	urgent       bool       // the next segment is needed for a NameNode to become active, see Room
	rewriting    *Rewrite   // the Rewrite under way, or nil

	nextSegment, nextWriter, nextCommitted *preparedFile // see prepared.go
}

// Open opens the journal at o.Root for this process alone. It checks that the root is usable, takes in_use.lock, completes or undoes a
// format, upgrade, rollback or finalize that a crash interrupted, reads VERSION, lists the segments, and completes accepted recoveries
// whose download was not yet renamed, in this order. If the root does not exist, Open succeeds without locking or creating anything.
//
// Open serves a recovered directory at once. Java needs a second restart, because JNStorage.analyzeAndRecoverStorage does not analyze the
// directory again. If Open fails it releases the lock, so each attempt reports the real cause. Java leaks the lock, and from then on
// reports that the directory is already locked.
func Open(o Options) (*Dir, error) {
	d := &Dir{Files: Files{ViewOf(o.FS, o.Root), o.Altered}, data: o.FS, o: o}
	d.nextSegment, d.nextWriter, d.nextCommitted = d.preparedFile("segment"), d.preparedFile("epoch"), d.preparedFile("committed")
	if d.add = (Extensions{none{o.FS}, none{}, nothingPutIn{}}); o.Add != nil {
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

// State returns the state of the directory. It can change when the directory is read again (see Generation), when the lock is lost, and in
// NoticeEmptied.
func (d *Dir) State() State { return d.state }

// Problem returns why the journal is not served although its root exists, or nil. For example, the root is not an accessible directory, the
// lock was lost, or a change failed half way and could not be undone.
func (d *Dir) Problem() error { return d.problem }

// Suspicion returns an error if an unformatted journal seems to have lost its VERSION: current/ has segments, or this process has read a
// VERSION there earlier. Otherwise it returns nil.
func (d *Dir) Suspicion() error { return d.suspicion }

// Info returns the content of VERSION, or the zero value if the state is not Normal.
func (d *Dir) Info() StorageInfo { return d.info }

// MidUpgrade reports whether PreUpgrade was done and Upgrade was not.
func (d *Dir) MidUpgrade() bool { return d.before != nil }

// steady reports whether the directory is formatted and is not between PreUpgrade and Upgrade.
func (d *Dir) steady() bool { return d.state == Normal && d.before == nil }

// Generation returns a number that changes whenever the journal's content may have been replaced. A caller that keeps state of the journal
// in memory compares two values: if they are equal, nothing was replaced in between. The number has no other meaning, and is not kept on
// disk.
//
// The number changes in Discard, and each time the Dir reads the whole directory again. Format, Upgrade, AbandonUpgrade, Rollback and
// Access.Exchange do that, even if they fail while they exchange directories, and so does a PreUpgrade that fails half way. These methods,
// FinalizeUpgrade and Reopen may also have to repair or lock an unusable directory first, and then read it again. The number stays the same
// after a refused call, a call that failed before it changed anything, and a successful PreUpgrade.
func (d *Dir) Generation() uint64 { return d.generation }

// Statfs returns the size and the free space of the journal's file system.
func (d *Dir) Statfs() (vfs.FSInfo, error) { return d.fs.Statfs(d.root) }
