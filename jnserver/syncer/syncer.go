// Package syncer downloads missing finalized segments from the other JournalNodes, like the JournalNodeSyncer of Hadoop
// 3.x. It also schedules the repair of corrupt segments (repair.go), and compares the node's history with its peers'
// (history.go). Package fetch decides which segments are missing and whether a download may be installed.
//
// Each journal is synced in rounds (round.go). The first round runs as soon as the journal is open and formatted. Later
// rounds run every dfs.journalnode.sync.interval, or sooner after a failure or when a new gap appears (schedule.go).
//
// A round requests the manifests of all peers concurrently and downloads several segments at a time, each from any peer
// that has an intact copy (fetch.go). By contrast, the Java syncer queries one peer per round and stops at the first
// failed download. The newest segments are downloaded first, because edits that are not yet in an fsimage are needed
// longest, whereas old segments will soon be purged.
//
// Journals share only the bandwidth limits and the queues for transfers (turn.go), in which a journal that is stuck on a hung
// disk or peer loses its turn.
package syncer

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"gojn/internal/base/logging"
	"gojn/jnserver"
	"gojn/jnserver/health"
	"gojn/jnserver/journal"
	"gojn/jnserver/peers"
	"gojn/storage"
)

// Peers is the interface through which a Syncer queries the other JournalNodes. It is implemented by *peers.Peers.
type Peers interface {
	Journals() ([]peers.Journal, []error)
	Of(ctx context.Context, j peers.Journal) (peers.List, error)
	Manifest(ctx context.Context, peer peers.Peer, j peers.Journal, since storage.TxID) (peers.Manifest, error)
	JournalState(ctx context.Context, peer peers.Peer, j peers.Journal) (peers.State, error)
	StorageInfo(ctx context.Context, peer peers.Peer, j peers.Journal) (storage.StorageInfo, error)
}

var _ Peers = (*peers.Peers)(nil)

// A Config configures a Syncer.
type Config struct {
	Node  *jnserver.Node // required by Run, but not by Once
	Peers Peers
	// Fetcher downloads segments. It is responsible for applying dfs.edit.log.transfer.timeout.
	Fetcher journal.SegmentFetcher
	// Interval is the pause between two sync rounds of a journal (dfs.journalnode.sync.interval). It must be positive.
	Interval time.Duration
	// Bandwidth limits the combined rate of all downloads, in bytes per second (dfs.edit.log.transfer.bandwidthPerSec).
	// Zero means no limit.
	Bandwidth int64
	// Format enables formatting a configured but unformatted journal with the storage info of a peer on which the
	// journal is in use (dfs.journalnode.enable.sync.format in Hadoop 3.5).
	Format bool
	// NoFetch disables Format and the download of missing segments (dfs.journalnode.enable.sync is false). Segments are still
	// repaired and compared.
	NoFetch bool
	// Downloads is the number of segments on which a journal's sync round works concurrently. The default is 4.
	Downloads int
	Logger    *slog.Logger
}

const (
	defaultDownloads = 4
	// logRepeatInterval is how often the log message about a persistent problem is repeated.
	logRepeatInterval = time.Hour
	// maxLoggedProblems is the number of distinct problems that a rate-limited logger tracks.
	maxLoggedProblems = 1000
)

// A Syncer downloads the missing segments of a node's journals. Status and Beans may be called from any goroutine at
// any time.
type Syncer struct {
	cfg     Config
	limiter *rate.Limiter
	// All journals' comparisons read through compareQueue, at the pace of compareLimiter.
	compareQueue   queue
	compareLimiter *rate.Limiter

	mu          sync.Mutex                   // guards the maps below and each Status; held only briefly
	status      map[string]*Status           // keyed by journal ID
	journals    map[string]*jnserver.Journal // has the same keys as status
	conflicts   map[string][]health.Conflict // keyed by journal ID
	fetchQueues map[peers.Peer]queue
}

// New returns a Syncer that is idle until Run or Once is called.
func New(cfg Config) *Syncer {
	if cfg.Downloads <= 0 {
		cfg.Downloads = defaultDownloads
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	return &Syncer{
		cfg:            cfg,
		limiter:        newLimiter(cfg.Bandwidth),
		compareQueue:   newQueue(),
		compareLimiter: newLimiter(compareBandwidth),
		fetchQueues:    make(map[peers.Peer]queue),
		status:         make(map[string]*Status),
		journals:       make(map[string]*jnserver.Journal),
		conflicts:      make(map[string][]health.Conflict),
	}
}

// Run syncs and repairs the node's journals until ctx is done. It then waits for its goroutines to exit, which a hung
// disk can delay. Run must be called at most once.
func (s *Syncer) Run(ctx context.Context) {
	configured, errs := s.cfg.Peers.Journals()
	if s.cfg.NoFetch {
		s.runWithoutFetching(ctx, configured)
		return
	}
	for _, err := range errs {
		s.cfg.Logger.Warn(
			"not all other JournalNodes are known: correct the configuration so that missing segments can be fetched from every node",
			"error", err)
	}
	if len(configured) == 0 {
		s.cfg.Logger.Info(
			"no other JournalNodes are configured (dfs.namenode.shared.edits.dir): segments that are missing here are not fetched")
		s.runWithoutFetching(ctx, nil)
		return
	}
	var running sync.WaitGroup
	defer running.Wait()
	if s.cfg.Format {
		for _, c := range configured {
			running.Go(func() { s.formatFromPeers(ctx, c) })
		}
	}
	runTasks(ctx, s.cfg.Node, func(j *jnserver.Journal) []*task {
		js := s.newJournalSyncer(j, configured)
		js.changeStatus(func(st *Status) { st.Started = time.Now() })
		return []*task{js.syncTask(ctx), js.historyTask(ctx), checkTask(ctx, j, js.log),
			repairTask(ctx, j, limitedFetcher{s.cfg.Fetcher, s.limiter})}
	})
}

// runWithoutFetching is Run for a node that does not download missing segments. Its journals do not appear in Status.
func (s *Syncer) runWithoutFetching(ctx context.Context, configured []peers.Journal) {
	runTasks(ctx, s.cfg.Node, func(j *jnserver.Journal) []*task {
		js := s.newJournalSyncer(j, configured)
		tasks := []*task{checkTask(ctx, j, js.log), repairTask(ctx, j, nil)}
		if len(configured) > 0 {
			tasks = append(tasks, js.manifestTask(ctx), js.historyTask(ctx))
		}
		return tasks
	})
}

// Once makes one attempt to repair each bad segment of j and then runs a single sync round. Commands that operate on
// the directory of a stopped node call it instead of Run. Afterwards, Status reports what is still missing.
func (s *Syncer) Once(ctx context.Context, j *jnserver.Journal) error {
	configured, _ := s.cfg.Peers.Journals() // a configuration error that affects j makes the round fail
	for _, bad := range j.Snapshot().Bad {
		if err := j.Repair(ctx, bad.First, limitedFetcher{s.cfg.Fetcher, s.limiter}); err != nil {
			s.cfg.Logger.Error("a damaged segment cannot be repaired", "jid", j.ID(), "name", bad.Name, "error", err)
		}
	}
	js := s.newJournalSyncer(j, configured)
	js.trustPeers = true
	_, err := js.round(ctx)
	return errors.Join(err, j.ClearSync())
}

// newLimitedLogger returns a logger that suppresses repeated messages about the same problem.
func newLimitedLogger(log *slog.Logger) *logging.Limited {
	return logging.NewLimited(log, logRepeatInterval, maxLoggedProblems, time.Now)
}
