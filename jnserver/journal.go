package jnserver

import (
	"context"
	"io/fs"
	"time"

	"gojn/jnserver/editscache"
	"gojn/jnserver/extension/adopt"
	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/extension/formatcopy"
	"gojn/jnserver/extension/fulldisk"
	"gojn/jnserver/extension/inspect"
	"gojn/jnserver/extension/repair"
	"gojn/jnserver/journal"
	"gojn/jnserver/quorum"
	"gojn/storage"
	"gojn/storage/vfs"
)

// Env holds the dependencies and settings of a journal. FS, Clock, Fetcher, and LockOwner are required.
type Env struct {
	FS      vfs.FS
	Clock   journal.Clock
	Fetcher journal.SegmentFetcher
	// Peers provides access to the other nodes. If nil, no other nodes are known.
	Peers journal.Peers
	// Holders queries the other nodes for their copies of a segment. If nil, repairs are disabled.
	Holders repair.Holders
	// Within applies timeouts, mainly to requests to other nodes. It is normally context.WithTimeout. If nil, no
	// timeouts apply.
	Within func(context.Context, time.Duration) (context.Context, context.CancelFunc)
	Events journal.Listener
	// CurrentPerm is the mode that a format gives to current/ (dfs.journalnode.edits.dir.perm). If zero, only the umask
	// applies.
	CurrentPerm fs.FileMode
	// LockOwner is the text written to in_use.lock, in the form pid@host.
	LockOwner string
	// SyncedWrites causes segments to be opened with O_DSYNC instead of being synced after each write
	// (dfs.namenode.edits.noeditlogchannelflush).
	SyncedWrites bool
	// Background runs a task in a new goroutine. If nil, tasks run synchronously and no files are prepared in advance
	// for the next segment.
	Background func(task func())
	// Reserve is the space that each journal reserves for writes that must succeed on a full disk. The zero value
	// reserves nothing.
	Reserve fulldisk.ReserveSize
	// Padding is the number of bytes preallocated for a new segment. If zero, it is 1 MiB, as in the Java JournalNode.
	Padding int
	// GrowAhead returns a fraction in [0, 1). The journal's in-progress segment is extended when its remaining padding
	// falls below that fraction of one preallocation step. GrowAhead must not block. If nil, the fraction is 0.
	GrowAhead func(jid string) float64
	// FreeKept, if not nil, frees space by calling Journal.FreeKept on the other journals on this disk.
	FreeKept func() bool
	// WatchFiles enables the detection of files that an operator adds while the journal is open; see
	// Journal.CheckFiles. If false, such files are used only after the journal is reopened.
	WatchFiles bool
	// Edits is the cache for getJournaledEdits, shared by all journals in the process. If nil, that RPC is refused.
	Edits *editscache.Cache
}

// A Journal is the edit log of one namespace on this node. It is safe for concurrent use. The methods for the
// NameNode's RPCs come from the embedded core journal. The methods declared here delegate to the extensions, which
// document them in full.
type Journal struct {
	*coreJournal
	dir       *storage.Dir
	copies    *formatcopy.Copies
	gaps      *fetch.Gaps
	repairer  *repair.Repairer
	watcher   *adopt.Watcher // nil without Env.WatchFiles
	inspector *inspect.Inspector
	scrubber  *inspect.Scrubber

	view      storage.View
	endAtOpen storage.TxID
}

type coreJournal = journal.Journal

// OpenJournal opens the journal in root, cleaning up after any interrupted upgrade, rollback, or recovery. If root does
// not exist, OpenJournal returns an unformatted journal and creates nothing.
func OpenJournal(env Env, jid, root string) (*Journal, error) {
	o := storage.Options{
		FS:           env.FS,
		Root:         root,
		CurrentPerm:  env.CurrentPerm,
		LockOwner:    env.LockOwner,
		Now:          env.Clock.Now,
		SyncedWrites: env.SyncedWrites,
		Padding:      env.Padding,
	}
	if env.Events != nil {
		o.Altered = func(a storage.Alteration) { env.Events(jid, journal.FileAltered(a)) }
	}
	if env.GrowAhead != nil {
		o.GrowAhead = func() float64 { return env.GrowAhead(jid) }
	}
	dir, err := OpenDir(o, env.Reserve, env.FreeKept)
	if err != nil {
		return nil, err
	}
	j := &Journal{dir: dir.Dir, copies: dir.Copies}
	coreEnv := journal.Env{
		Clock:      env.Clock,
		Fetcher:    env.Fetcher,
		Peers:      env.Peers,
		Within:     env.Within,
		Events:     env.Events,
		Background: env.Background,
		Edits:      env.Edits,
		Add:        func(a journal.Access) journal.Extensions { return j.addExtensions(a, dir, env) },
	}
	j.coreJournal, err = journal.Open(coreEnv, jid, dir.Dir)
	if err != nil {
		return nil, err
	}
	j.view = storage.ViewOf(env.FS, root)
	for _, s := range j.Snapshot().Segments {
		if !s.InProgress {
			j.endAtOpen = max(j.endAtOpen, s.Last)
		}
	}
	return j, nil
}

// View gives access to the files of the journal's directory.
func (j *Journal) View() storage.View { return j.view }

// EndAtOpen returns the last txid of the finalized segments that the journal had when it was opened, or 0 if it had none.
func (j *Journal) EndAtOpen() storage.TxID { return j.endAtOpen }

func (j *Journal) addExtensions(a journal.Access, dir *Dir, env Env) journal.Extensions {
	space := fulldisk.NewWatch(a, dir.Room)
	j.gaps = fetch.NewGaps(a, dir.Downloads, dir.Copies.NamespaceAmbiguous)
	j.repairer = repair.New(a, dir.Access, dir.Downloads, dir.Copies, env.Holders)
	j.inspector = inspect.New(a, dir.Disk, space)
	j.scrubber = inspect.NewScrubber(a, dir.Access)
	extensions := journal.Extensions{Space: space, Served: j.scrubber.Served}
	extensions.ReplacedUpTo = func(ns storage.Namespace) storage.TxID {
		return storage.ReplacedUpTo(dir.Copies.Kept(), ns)
	}
	if env.Holders != nil {
		extensions.Repairs = j.repairer
	}
	if env.WatchFiles {
		j.watcher = adopt.NewWatcher(a, dir.Guard)
		extensions.Intake = j.watcher
	}
	return extensions
}

// SyncBase returns a token that lets BeginSync detect an intervening format or rollback. Call it before querying other
// nodes for their segments.
func (j *Journal) SyncBase() (fetch.SyncBase, error) { return j.gaps.SyncBase() }

// PlanSync determines which of the segments that other nodes offer are missing locally.
func (j *Journal) PlanSync(offers []fetch.SyncOffer) (fetch.SyncPlan, error) {
	return j.gaps.PlanSync(offers)
}

// BeginSync starts the download of a segment. On success, the caller must call EndSync.
func (j *Journal) BeginSync(base fetch.SyncBase, r storage.Range) (*fetch.Download, error) {
	return j.gaps.BeginSync(base, r)
}

// PromoteSynced moves verified downloads into current/. The peersCommitted argument is the highest committed txid that
// other nodes reported, or InvalidTxID. A non-nil err means that the operation as a whole failed. Otherwise refused[i]
// is the reason why downloads[i] was not installed, or nil if it was.
func (j *Journal) PromoteSynced(downloads []*fetch.Download, peersCommitted storage.TxID) (refused []error, err error) {
	return j.gaps.PromoteSynced(downloads, peersCommitted)
}

// EndSync closes a download, whether or not it was promoted.
func (j *Journal) EndSync(w *fetch.Download) error { return j.gaps.EndSync(w) }

// ClearSync removes edits.sync/ if no download is in progress (Java JournalNodeSyncer.stopSync).
func (j *Journal) ClearSync() error { return j.gaps.ClearSync() }

// Repair makes one attempt to repair a segment, identified by its first txid, using other nodes' copies. If fetcher is
// nil, Env.Fetcher is used.
func (j *Journal) Repair(ctx context.Context, first storage.TxID, fetcher journal.SegmentFetcher) error {
	return j.repairer.Repair(ctx, first, fetcher)
}

// Holder describes the local copy of the segment that starts at txid first, for a node that is repairing its own copy.
func (j *Journal) Holder(first storage.TxID) quorum.Holder { return j.repairer.Holder(first) }

// OpenCopy opens a segment for another node that is repairing its own copy. Unlike OpenSegment, it also serves an
// in-progress segment that is damaged or unverified.
func (j *Journal) OpenCopy(first storage.TxID) (*storage.SegmentReader, error) {
	return j.repairer.OpenCopy(first)
}

// CheckFiles scans the directory for files that an operator has added or removed. It does nothing unless Env.WatchFiles
// is set.
func (j *Journal) CheckFiles(ctx context.Context) error {
	if j.watcher == nil {
		return nil
	}
	return j.watcher.CheckFiles(ctx)
}

// Inspect checks for problems that would cause the next write, roll, or recovery to fail. It calls answered once the
// disk has responded to the initial probe.
func (j *Journal) Inspect(trial inspect.Trial, answered func()) inspect.Findings {
	return j.inspector.Inspect(trial, answered)
}

// CheckServed verifies the finalized segments that were served to readers since the previous call, and records any
// damage.
func (j *Journal) CheckServed(ctx context.Context) error { return j.scrubber.CheckServed(ctx) }

// Scrub verifies a finalized segment on the disk and records any damage. It calls pace with the size of each read, and
// stops if pace returns false.
func (j *Journal) Scrub(seg storage.Segment, pace func(bytes int) bool) error {
	return j.scrubber.Scrub(seg, pace)
}

// Kept lists the backup copies of the journal, oldest first. gojn keeps such a copy when a format or the undo-format
// command replaces the journal's contents. Kept never blocks.
func (j *Journal) Kept() []storage.KeptCopy { return j.copies.Kept() }

// FreeKept frees disk space by deleting a file prepared for the next segment, or a few files of a copy listed by Kept.
// It reports whether it deleted anything.
func (j *Journal) FreeKept() bool { return j.dir.FreePrepared() || j.copies.Free() }

// TidyKept deletes expired and excess copies among those listed by Kept. The written argument indicates that edits are
// being written to this disk, in which case TidyKept also deletes copies when space is low.
func (j *Journal) TidyKept(ctx context.Context, written bool) ([]formatcopy.Dropped, error) {
	return j.copies.Tidy(written, func() bool { return ctx.Err() == nil })
}
