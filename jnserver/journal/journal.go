package journal

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync/atomic"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/internal/base/longlock"
	"gojn/jnserver/editscache"
	"gojn/storage"
)

// Clock is the only clock that a journal reads.
type Clock interface{ Now() time.Time }

// SegmentFetcher downloads a segment from a peer for acceptRecovery. Its errors carry the class of the exception that Java would throw.
type SegmentFetcher interface {
	// CheckURL refuses an address that Fetch could never use (java.net.MalformedURLException).
	CheckURL(url string) error
	// Fetch writes the whole body to dst and returns its length; a body that is not as long as announced is an error. If
	// the node has no such segment, the error wraps fs.ErrNotExist.
	Fetch(ctx context.Context, url string, dst io.Writer) (int64, error)
}

// Env holds a journal's dependencies. Clock and Fetcher are required.
type Env struct {
	Clock   Clock
	Fetcher SegmentFetcher
	// Peers asks the other nodes. It is nil if none are known.
	Peers Peers
	// Within sets a timeout, as context.WithTimeout does, for example on requests to other nodes. If it is nil, no timeout is set.
	Within func(context.Context, time.Duration) (context.Context, context.CancelFunc)
	Events Listener
	// Background runs a task on a new goroutine. If it is nil, tasks run on the caller's goroutine, and no files are prepared for the next
	// segment.
	Background func(task func())
	// Edits is the cache for getJournaledEdits, which all journals of the process share. If it is nil, that call is refused.
	Edits *editscache.Cache
	// Add, if set, is called once, before the journal is loaded.
	Add func(Access) Extensions
}

// ErrClosed is the error of calls on a closed journal.
var ErrClosed = errors.New("the journal is closed: the JournalNode is stopping")

// Journal is one namespace's log on this node (Java org.apache.hadoop.hdfs.qjournal.server.Journal). Its methods may be called by many
// goroutines at once. Methods that change the journal run one at a time, under mu. The methods of a Snapshot never wait.
type Journal struct {
	jid   string
	env   Env
	add   Extensions
	edits *editscache.Journal // nil if the cache is disabled; changed with mu held

	snapshot atomic.Pointer[Snapshot]
	closed   atomic.Bool           // set with mu held
	noClaim  atomic.Pointer[error] // see NoClaim
	running  running               // see Running
	arrivals arrivals              // see AwaitChanges

	mu     longlock.Mutex // guards all fields below
	loaded bool           // the fields below were loaded from dir; false while the directory cannot be served
	dir    *storage.Dir
	fence  fence
	// epochErr and committedErr are the errors of reading the epoch files and committed-txid. A call that needs the value reads the file
	// again, and fails if the error persists, as in Java.
	epochErr, committedErr error
	open                   *openSegment // nil: no segment open
	// lastOpened is the first txid of the segment that this process opened last; purge must not set it aside as stale.
	lastOpened storage.TxID
	// highest is the last txid that readers may see; highestIn is the first txid of the segment that holds it.
	highest, highestIn storage.TxID
	// passed is the first txid of an in-progress segment whose recovery this node has missed, InvalidTxID if none is known. See noteWriter.
	passed storage.TxID
	trust  segmentTrust
	// keepFrom is the highest minTxIdToKeep that a writer has purged up to.
	keepFrom  storage.TxID
	lastWrite time.Time
	toldVote  storage.Vote // the vote as tellVote last reported it

	// These decide where a new writer may begin; see continuity.go.
	recovered    recoveredEnd
	electedCTime int64               // the cTime in the newEpoch of the promised epoch, 0 if unknown
	undone       undoneUpgrade       // zero if there is none; unlike the other fields, it survives a reload
	gapAllowed   storage.TxID        // InvalidTxID unless an operator has called AllowGap
	discarded    []storage.Discarded // replaced, never changed in place: snapshots share it

	rewrite     *storage.Rewrite // the rewrite that is running; nil if there is none
	layout      int32            // the layout version of the last segment, 0 if unknown
	preparedFor preparation
	afterUnlock []func() // tasks that unlock gives to Env.Background
}

// openSegment is the segment that this process is writing.
type openSegment struct {
	first, next storage.TxID
	layout      int32
	w           *storage.SegmentWriter
}

// Open loads the journal in dir (Java Journal constructor). The journal owns dir: Close closes it, and so does Open if it fails. No segment
// is opened for appending: after a restart an in-progress segment is never continued, and the writer has to roll.
func Open(env Env, jid string, dir *storage.Dir) (*Journal, error) {
	j := &Journal{jid: jid, env: env, dir: dir, edits: env.Edits.Journal()}
	if env.Add != nil {
		j.add = env.Add(Access{j})
	}
	j.add.fillIn()
	j.mu.Lock()
	defer j.unlock()
	if err := j.reload(); err != nil {
		j.closed.Store(true)
		_ = dir.Close() // the reason why the journal cannot be used is err
		return nil, err
	}
	j.add.Space.AfterCall("open", true, nil)
	j.publish()
	return j, nil
}

// ID is the journal's id.
func (j *Journal) ID() string { return j.jid }

// Snapshot is the journal's published state. It never waits.
func (j *Journal) Snapshot() *Snapshot { return j.snapshot.Load() }

// Close waits for the running call, aborts the open segment and releases the directory's lock. Later calls that would change the directory
// are refused, because another process may own it by then. A second Close does nothing.
func (j *Journal) Close() error {
	j.add.Intake.BeforeClose()
	j.mu.Lock()
	defer j.mu.Unlock()
	j.closed.Store(true)
	j.abortSegment("the node is stopping")
	j.edits.Clear()
	if s := *j.Snapshot(); s.outdated != nil {
		j.show(&s) // wakes the calls that wait for a rewrite
	}
	return j.dir.Close()
}

// reload drops the in-memory state and loads it from the directory, as a restart would. It runs in Open, after a format or a rollback, and
// after the directory was reopened.
func (j *Journal) reload() error {
	j.abortSegment("the journal directory is being reloaded")
	j.edits.Clear()
	j.fence = fence{serial: -1}
	j.lastOpened = storage.InvalidTxID
	j.highest, j.highestIn = 0, storage.InvalidTxID
	j.trust = segmentTrust{written: make(map[storage.TxID]written)}
	j.keepFrom, j.passed = 0, storage.InvalidTxID
	j.lastWrite = time.Time{}
	j.rewrite, j.layout, j.preparedFor = nil, 0, preparation{}
	j.endTakeover()
	j.gapAllowed = storage.InvalidTxID
	j.loaded, j.discarded = false, nil
	j.readFence()
	if j.dir.State() != storage.Normal {
		return nil
	}
	if err := j.showLast(); err != nil {
		return err
	}
	if err := j.recallWriter(); err != nil {
		return err
	}
	if err := j.recallRecovery(); err != nil {
		return err
	}
	if err := j.readDiscarded(); err != nil {
		return err
	}
	j.loaded = true
	return nil
}

// setHighest makes last, in the segment that starts at first, the highest transaction.
func (j *Journal) setHighest(first, last storage.TxID) { j.highest, j.highestIn = last, first }

// unlock releases mu, and starts the tasks that were planned while it was held. They take mu themselves.
func (j *Journal) unlock() {
	tasks := j.afterUnlock
	j.afterUnlock = nil
	j.mu.Unlock()
	for _, task := range tasks {
		j.background(task)
	}
}

func (j *Journal) background(task func()) {
	if j.env.Background == nil {
		task()
		return
	}
	j.env.Background(task)
}

// within is Env.Within.
func (j *Journal) within(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	if j.env.Within == nil {
		return context.WithCancel(ctx)
	}
	return j.env.Within(ctx, limit)
}

func (j *Journal) emit(e Event) {
	if j.env.Events != nil {
		j.env.Events(j.jid, e)
	}
}

// CheckJournalID is Java's QuorumJournalManager.checkJournalId, which every JournalNode entry point applies. Unlike Java it also refuses a
// NUL byte, which no file name can hold.
func CheckJournalID(jid string) error {
	if jid == "" || strings.ContainsAny(jid, "/\x00") || jid[0] == '.' {
		return javaerr.New(javaerr.IllegalArgument, "bad journal id: %s", jid)
	}
	return nil
}
