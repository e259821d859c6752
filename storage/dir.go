package storage

import (
	"errors"
	"io/fs"
	"sync"
	"sync/atomic"
	"time"

	"gojn/storage/editlog"
	"gojn/storage/reserve"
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
	// Reserve is the space to keep for what must be written to a full disk. It is made with the first segment.
	Reserve reserve.Size
	// Padding is the size with which a segment begins, and a bound on the steps by which it grows. 0 or more than Java's 1 MiB means
	// that; the simulation takes less, to be fast.
	Padding int
	// GrowAhead is asked for each segment: it grows when less than that part of a step, from 0 to below 1, is left of its padding.
	// The nodes of a journal should differ in it. nil: 0.
	GrowAhead func() float64
	// FreeKept is Dir.FreeKept of the other journals on this disk; nil: there are none.
	FreeKept func() bool
	// Altered, if set, is told each Alteration. It must be quick, and may be called from any goroutine.
	Altered func(Alteration)
}

func (o Options) padding() int {
	if o.Padding <= 0 {
		return editlog.PreallocateSize
	}
	return min(max(o.Padding, smallBlock), editlog.PreallocateSize)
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
// Except for Root, CurrentDir, Segments, Missing, OpenSegment, Sound, ReadCTime, CanRollBack, Statfs and what is for kept copies it
// is used by one goroutine at a time. What a method changed is durable when it returns nil, except where it says otherwise; after an
// error the disk holds the old or the new state, and so does the Dir. What changes the directory is refused with an IOException
// while this Dir does not hold its lock: before Format has made or taken over a root that was not there at Open, while the lock is
// lost, and after Close.
type Dir struct {
	o       Options
	fs      vfs.FS // for all but the edits' own bytes: may draw on the reserve
	data    vfs.FS // for those: never from the reserve by itself
	reserve reserve.File
	keeper  keeper
	lock    vfs.File // in_use.lock; nil while the root does not exist, while it is lost, and after Close
	state   State
	// problem is why the state is not what the disk may hold: an unusable root, or a change that failed half way.
	problem  error
	lostLock error // see keepLock
	// suspicion is why a directory that is not formatted may be a damaged one.
	suspicion  error
	emptied    error      // see NoticeEmptied
	refused    refusal    // see putin.go
	inOrder    fileStamps // of the small files when CheckSmallFiles has last read them and found no fault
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
	arrived   []Segment                 // files of current/ that are no part of segments before their names are durable, see peerfetch.go
	unlisted  []Segment                 // not in segments, but this process's if they have a file, see relist
	vanished  []Segment                 // finalized ones that left segments as their files were removed, see intakerule.go
	waiting   atomic.Pointer[[]Segment] // files that were put in and are not in segments, see intakerule.go
	disputes  []Damage                  // see supersede.go
	statuses  sync.Map                  // file name in current/ to *fileStatus, see durable.go
	lastFinal string                    // the finalized segment that has one
	// paxosUnsynced: a record was written or removed, but the sync of paxos/ failed.
	paxosUnsynced bool
	syncing       map[string]*SyncDownload // by path; nil until this process has emptied edits.sync/
	purges        []*Purging               // under way, the earliest first
	urgent        bool                     // the next segment may use the reserve, see fulldisk.go
}

// Names in a journal's directory besides those of current/'s segments (names.go).
const (
	currentName       = "current"
	promisedName      = "last-promised-epoch"
	writerName        = "last-writer-epoch"
	committedName     = "committed-txid"
	currentTmpName    = "current.tmp"   // a current/ on its way to deletion
	formattedTmpName  = "formatted.tmp" // what Format will put in the place of current/; Java does not know the name
	previousName      = "previous"
	previousTmpName   = "previous.tmp"
	removedTmpName    = "removed.tmp"
	finalizedTmpName  = "finalized.tmp"
	finalizedTmp2Name = "finalized.tmp.tmp" // a finalized.tmp on its way to deletion by Java 3.x
	checkpointTmpName = "lastcheckpoint.tmp"
)

// Open opens the journal at o.Root for this process alone. In this order it decides whether there is anything to open,
// takes in_use.lock, completes or undoes an upgrade, rollback or finalize that a crash interrupted, reads VERSION, lists
// the segments and completes accepted recoveries whose segment was not yet renamed. A root that does not exist is no
// error, is not locked, and nothing is created.
//
// Where Java serves a recovered directory only after a second restart (JNStorage.analyzeAndRecoverStorage does not look
// again), Open serves it at once. After an error nothing stays locked, and the error is the real reason; Java leaks the
// lock and complains of that from then on.
func Open(o Options) (*Dir, error) {
	d := &Dir{o: o, data: o.FS}
	d.reserve = reserve.File{FS: o.FS, Path: d.path(reserve.FileName), Size: o.Reserve, Locked: func() bool { return d.lock != nil }}
	d.reserve.Spare, d.keeper.fs, d.keeper.root, d.keeper.alterer = d.spare, o.FS, o.Root, o.Altered
	d.fs = reserve.FS{FS: o.FS, File: &d.reserve}
	d.resetNumbers()
	if usable, why := d.rootUsable(); !usable {
		d.problem = why
		return d, nil
	}
	lock, err := lockDir(d.fs, o.Root, o.LockOwner)
	if err != nil {
		return nil, err
	}
	d.lock = lock
	d.reserve.Stat()
	if err := d.load(); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

// Close closes all files and thereby releases the lock. It does not remove in_use.lock: see lockDir. A second Close does
// nothing.
func (d *Dir) Close() error {
	d.keeper.set(nil, nil)
	_ = d.noticeOlderEpochs() // the node stops all the same
	err := d.leaveCurrent()
	if d.lock != nil {
		err = errors.Join(err, d.lock.Close())
		d.lock = nil
	}
	return err
}

// Root is the journal's directory.
func (d *Dir) Root() string { return d.o.Root }

// CurrentDir is the directory of segments and VERSION below the root.
func (d *Dir) CurrentDir() string { return d.path(currentName) }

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

// Generation changes whenever all that the Dir knows was read from disk again, because the directory was or may have been
// replaced: by Format, Upgrade, AbandonUpgrade and Rollback, by a PreUpgrade that failed, also by those of them that failed
// after they had begun, and when one of them, FinalizeUpgrade or Mend first has to repair or lock what was not usable until
// then; and by Discard. A call that was refused, a failed one that had changed nothing yet, and a PreUpgrade that went well
// leave it.
// Whoever keeps something of this journal in memory compares it: equal values mean that nothing was replaced in between.
// The value itself says nothing; it is not kept on disk.
func (d *Dir) Generation() uint64 { return d.generation }

// Statfs returns the space left where the journal is.
func (d *Dir) Statfs() (vfs.FSInfo, error) { return d.fs.Statfs(d.o.Root) }

// Reserve returns what is left of the space that is kept.
func (d *Dir) Reserve() reserve.State { return d.reserve.State() }

// PromisedEpoch is the newest epoch that a writer was promised, 0 if none was. It is an IOException if a higher one is known
// here as the writer's, or from a recovery record: each of these was promised before, so one of the files is damaged.
func (d *Dir) PromisedEpoch() (Epoch, error) {
	afresh := !d.promised.Cached()
	if afresh {
		d.writer.Uncache() // the two are compared as they are now
	}
	promised, err := d.epoch(&d.promised, func(before *epochFiles) int64 { return before.promised })
	if err != nil {
		return 0, err
	}
	if err := d.checkPromise(promised); err != nil {
		d.promised.Uncache() // until one of them is repaired
		return 0, err
	}
	if afresh && d.vote.Withheld && d.before == nil { // the file may have been brought back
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
	if err := d.keepPutInPromise(e); err != nil {
		return err
	}
	return d.setEpoch(&d.promised, e)
}

// WriterEpoch is the epoch of the writer that last started a segment here, 0 if none did.
func (d *Dir) WriterEpoch() (Epoch, error) {
	return d.epoch(&d.writer, func(before *epochFiles) int64 { return before.writer })
}

func (d *Dir) epoch(f *smallfile.PersistentLong, old func(*epochFiles) int64) (Epoch, error) {
	if d.before != nil {
		return Epoch(old(d.before)), nil
	}
	n, err := f.Get()
	return Epoch(n), err
}

// SetWriterEpoch is SetPromisedEpoch for the writer's epoch. A withheld vote is given back with it: the writer has a majority
// that knows what this journal may have lost. The committed txid, which says how much that is, is made durable before.
func (d *Dir) SetWriterEpoch(e Epoch) error {
	if d.vote.Withheld {
		if err := d.persistCommitted(); err != nil {
			return err
		}
	}
	if err := d.endRefusal(); err != nil {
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
	return d.syncCurrent()
}

func (d *Dir) setEpoch(f *smallfile.PersistentLong, e Epoch) error {
	if err := d.keepLock(); err != nil {
		return err
	}
	if _, err := d.AbandonUpgrade(); err != nil {
		return err
	}
	return f.Set(int64(e))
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

func (d *Dir) path(name string) string { return d.o.Root + "/" + name }
func (d *Dir) syncRoot() error         { return d.fs.SyncDir(d.o.Root) }
