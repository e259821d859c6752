// Package syncer fetches finalized segments that this node's journals lack from the other JournalNodes, as Java's
// JournalNodeSyncer does in 3.x, and has damaged ones repaired (repair.go). What is missing and what may be moved in is decided in jnserver.
//
// Each journal makes rounds (round.go): one as soon as the journal is formatted and open, then one every
// dfs.journalnode.sync.interval, and sooner after a failure or when something new is missing (schedule.go). A round asks all other
// nodes at the same time what they have and fetches a few segments at once, newest first, each from any node whose copy is
// good (fetch.go). Java asks one node a round, and ends the round at the first segment that fails. Newest first: what no image
// contains yet is needed longest, and old segments are purged soon.
//
// Journals share nothing but the bandwidth, so that a disk or a node that hangs holds up no other journal.
package syncer

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"gojn/internal/base/loglimit"
	"gojn/internal/cluster/peers"
	"gojn/internal/core/storage"
	"gojn/jnserver"
	"gojn/jnserver/journal"
)

// Peers asks the other nodes; *peers.Peers does.
type Peers interface {
	Journals() ([]peers.Journal, []error)
	Of(ctx context.Context, j peers.Journal) (peers.List, error)
	Manifest(ctx context.Context, peer peers.Peer, j peers.Journal, since storage.TxID) (peers.Manifest, error)
	JournalState(ctx context.Context, peer peers.Peer, j peers.Journal) (peers.State, error)
	StorageInfo(ctx context.Context, peer peers.Peer, j peers.Journal) (storage.StorageInfo, error)
}

var _ Peers = (*peers.Peers)(nil)

// Config is what a Syncer works with.
type Config struct {
	Node  *jnserver.Node // Once needs none
	Peers Peers
	// Fetcher downloads; its timeouts are dfs.edit.log.transfer.timeout.
	Fetcher journal.SegmentFetcher
	// Interval is the pause between two rounds of a journal (dfs.journalnode.sync.interval), more than 0.
	Interval time.Duration
	// Bandwidth limits all downloads together, bytes a second (dfs.edit.log.transfer.bandwidthPerSec); 0: no limit.
	Bandwidth int64
	// Format: a configured journal that is not formatted here is formatted like that of a node that has edits of it
	// (dfs.journalnode.enable.sync.format, 3.5).
	Format bool
	// Downloads is how many segments each journal fetches at once, default 4.
	Downloads int
	Logger    *slog.Logger
}

const (
	defaultDownloads = 4
	// repeatInterval is how often a line about a problem that lasts is logged.
	repeatInterval = time.Hour
	// maxRepeated is how many such problems each journal keeps apart.
	maxRepeated = 1000
)

// Syncer fetches segments while Run runs. Its other methods may be called from any goroutine, at any time.
type Syncer struct {
	cfg     Config
	limiter *rate.Limiter

	mu       sync.Mutex                  // held for a few additions only
	status   map[string]*Status          // by journal id
	journals map[string]*journal.Journal // of these
}

// New returns a Syncer that does nothing before Run.
func New(cfg Config) *Syncer {
	if cfg.Downloads <= 0 {
		cfg.Downloads = defaultDownloads
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	return &Syncer{cfg: cfg, limiter: newLimiter(cfg.Bandwidth), status: make(map[string]*Status), journals: make(map[string]*journal.Journal)}
}

// Run fetches segments until ctx ends, and returns when all that it started has ended: a disk that hangs delays it. It is called
// once.
func (s *Syncer) Run(ctx context.Context) {
	configured, errs := s.cfg.Peers.Journals()
	for _, err := range errs {
		s.cfg.Logger.Warn("not all other JournalNodes are known: correct the key, else segments that are missing here are not fetched from them",
			"error", err)
	}
	if len(configured) == 0 {
		s.cfg.Logger.Info("no other JournalNodes are configured (dfs.namenode.shared.edits.dir): segments that are missing here are not fetched")
		Watch(ctx, s.cfg.Node, s.cfg.Logger)
		return
	}
	var running sync.WaitGroup
	defer running.Wait()
	if s.cfg.Format {
		for _, c := range configured {
			running.Go(func() { s.formatMissing(ctx, c) })
		}
	}
	everySecond(ctx, s.cfg.Node, func(j *journal.Journal) []*task {
		js := s.newJournal(j, configured)
		return []*task{js.rounds(ctx), checks(ctx, j, js.log), repairs(ctx, j, limitedFetcher{s.cfg.Fetcher, s.limiter})}
	})
}

// Once makes one attempt at each repair and one round for a journal, in place of Run, for a command that works while the node is stopped. Status has what is left.
func (s *Syncer) Once(ctx context.Context, j *journal.Journal) error {
	configured, _ := s.cfg.Peers.Journals() // the round fails if the key of this journal is wrong
	for _, bad := range j.Snapshot().Bad {
		if err := j.Repair(ctx, bad.First, limitedFetcher{s.cfg.Fetcher, s.limiter}); err != nil {
			s.cfg.Logger.Error("a damaged segment cannot be repaired", "jid", j.ID(), "name", bad.Name, "error", err)
		}
	}
	js := s.newJournal(j, configured)
	js.ordered = true
	_, err := js.round(ctx)
	return errors.Join(err, j.ClearSync())
}

// repeated returns a logger for problems that last.
func repeated(log *slog.Logger) *loglimit.Logger {
	return loglimit.New(log, repeatInterval, maxRepeated, time.Now)
}
