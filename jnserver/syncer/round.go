package syncer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/javaerr"
	"gojn/internal/base/logging"
	"gojn/internal/base/longlock"
	"gojn/jnserver"
	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/peers"
	"gojn/storage"
)

// journalSyncer fetches the segments of one journal.
type journalSyncer struct {
	*Syncer
	journal    *jnserver.Journal
	configured []peers.Journal
	trustPeers bool // an operator's command chose the peers, so they are trusted
	log        *slog.Logger
	limitedLog *logging.Limited
	badCopies  sync.Map // maps a copyID to the time when that copy was rejected
	// installMu serializes the installation of downloads. An installation normally fsyncs the directory without holding
	// the journal's lock, but one that overlapped another would have to fsync under the lock, delaying the NameNode's
	// writes.
	installMu longlock.Mutex
	// toCompare holds the latest manifests until historyTask takes them.
	toCompare atomic.Pointer[peerManifests]
}

func (s *Syncer) newJournalSyncer(j *jnserver.Journal, configured []peers.Journal) *journalSyncer {
	log := s.cfg.Logger.With("jid", j.ID())
	return &journalSyncer{Syncer: s, journal: j, configured: configured, log: log, limitedLog: newLimitedLogger(log)}
}

func (s *journalSyncer) changeStatus(do func(*Status)) { s.updateStatus(s.journal, do) }

// syncTask returns a task that runs a sync round whenever one is due, and removes edits.sync at shutdown.
func (s *journalSyncer) syncTask(ctx context.Context) *task {
	var next schedule
	return &task{run: func() {
		if !next.due(time.Now(), s.journal.Snapshot()) {
			return
		}
		began := time.Now()
		s.changeStatus(func(st *Status) { st.Running = true })
		waitingFor, err := s.round(ctx)
		failed := err != nil
		s.changeStatus(func(st *Status) {
			st.Running = false
			st.LastRound = time.Now()
			st.LastTook = time.Since(began)
			st.LastError = err
			failed = failed || st.Missing > 0
		})
		next.scheduleNext(time.Now(), failed, waitingFor, s.cfg.Interval)
	}, cleanup: func() {
		if err := s.journal.ClearSync(); err != nil {
			s.log.Warn("cannot remove the edits.sync directory; the next download cleans up the leftover files", "error", err)
		}
	}}
}

// manifestTask returns a task that only queries the peers' manifests, for historyTask. It replaces syncTask if nothing is to be
// fetched, so its failures are not worth a message.
func (s *journalSyncer) manifestTask(ctx context.Context) *task {
	s.limitedLog = newLimitedLogger(slog.New(slog.DiscardHandler))
	var next schedule
	return &task{run: func() {
		if next.due(time.Now(), s.journal.Snapshot()) {
			_, err := s.queryManifests(ctx)
			next.scheduleNext(time.Now(), err != nil, storage.InvalidTxID, s.cfg.Interval)
		}
	}}
}

// A source is a peer that has sent its manifest in the current round.
type source struct {
	peer     peers.Peer
	url      string       // base URL of the peer's HTTP server
	failures atomic.Int32 // consecutive failed downloads in this round
}

// round queries all peers once and downloads the missing segments. It returns the last txid of the first segment that
// was skipped because it is not known to be committed, or InvalidTxID if there is no such segment. A failed download
// from a peer is counted in Status and is not returned as an error.
func (s *journalSyncer) round(ctx context.Context) (waitingFor storage.TxID, err error) {
	if err := s.journal.DropMissing(); err != nil {
		s.limitedLog.LogCause(slog.LevelWarn, "listing", err.Error(), "the directory of the segments cannot be read: "+
			"deleted segment files cannot be detected, but other missing segments are still fetched", "error", err,
			"remedy", "check the disk")
	} else {
		s.limitedLog.Forget("listing")
	}
	others, err := s.queryManifests(ctx)
	s.changeStatus(func(st *Status) {
		st.PeersAsked = others.asked
		st.PeersAnswered = len(others.sources)
	})
	if err != nil {
		return storage.InvalidTxID, err
	}
	waitingFor, complete, err := s.fetchOffered(ctx, others)
	if complete {
		// A download may have replaced a local in-progress segment that conflicted with other missing segments, so make
		// a second pass.
		waitingFor, _, err = s.fetchOffered(ctx, others)
	}
	return waitingFor, err
}

// fetchOffered downloads the missing segments that the peers' manifests list. The complete result reports whether there
// was at least one segment to download and all were installed. See round for the meaning of waitingFor.
func (s *journalSyncer) fetchOffered(ctx context.Context, others peerManifests) (waitingFor storage.TxID, complete bool, err error) {
	plan, err := s.journal.PlanSync(others.offers)
	if err != nil {
		return storage.InvalidTxID, false, err
	}
	s.changeStatus(func(st *Status) {
		st.Missing = len(plan.Fetch)
		st.Waiting = len(plan.Waiting)
		st.Disputed = len(plan.Disputed)
	})
	s.logUnfetched(plan, others.sources)
	waitingFor = storage.InvalidTxID
	if len(plan.Waiting) > 0 {
		waitingFor = plan.Waiting[0].Last
	}
	var unlisted error
	if !others.trusted {
		plan.Fetch, unlisted = s.withoutReplacements(plan.Fetch)
	}
	fetched, err := s.fetchAll(ctx, others.base, plan, others.sources)
	complete = err == nil && fetched > 0 && fetched == len(plan.Fetch)
	return waitingFor, complete, cmp.Or(err, unlisted)
}

// withoutReplacements returns the missing segments except those that would replace a local file, which only trusted
// peers may do. If it omits any, it also returns peers.ErrNotListed.
func (s *journalSyncer) withoutReplacements(missing []fetch.MissingSegment) (_ []fetch.MissingSegment, err error) {
	local := s.journal.Snapshot().Segments
	missing = slices.DeleteFunc(missing, func(m fetch.MissingSegment) bool {
		_, replaces := slices.BinarySearchFunc(local, m.First, func(s storage.Segment, tx storage.TxID) int {
			return cmp.Compare(s.First, tx)
		})
		if replaces {
			err = peers.ErrNotListed
		}
		return replaces
	})
	if err != nil {
		s.limitedLog.Log(slog.LevelWarn, "unlisted", "a segment of other nodes is not fetched", "error", err,
			"remedy", "correct dfs.namenode.shared.edits.dir, and restart the node")
	}
	return missing, err
}

// peerManifests holds the manifests that the peers have sent in one round.
type peerManifests struct {
	base    fetch.SyncBase // taken before the peers were queried
	asked   int            // the number of peers
	sources []*source
	offers  []fetch.SyncOffer // offers[i] is the manifest of sources[i]
	// trusted is set if the peers are known to belong to this node's cluster, because this node appears in the same
	// list of JournalNodes or because an operator chose them.
	trusted bool
}

// errOtherCluster indicates that the configured JournalNodes do not include this node, and so belong to another
// cluster.
var errOtherCluster = errors.New("this node is not among the JournalNodes in dfs.namenode.shared.edits.dir: " +
	"correct the key and restart the node")

// queryManifests requests the manifests of all peers concurrently. It returns an error if the peers are unknown, if all
// of them fail, or if they turn out to belong to another cluster.
func (s *journalSyncer) queryManifests(ctx context.Context) (a peerManifests, err error) {
	if a.base, err = s.journal.SyncBase(); err != nil {
		return a, err
	}
	defer func() { s.toCompare.Store(new(a)) }()
	ref := s.journalRef(s.journal.ID(), s.configured)
	list, err := s.cfg.Peers.Of(ctx, ref)
	if err != nil {
		s.limitedLog.LogCause(slog.LevelWarn, "nodes", err.Error(),
			"the other JournalNodes are not known: segments that are missing here are not fetched", "error", err,
			"remedy", "set dfs.namenode.shared.edits.dir as the NameNodes have it")
		return a, err
	}
	if s.limitedLog.Forget("nodes") {
		s.log.Info("the addresses of the other JournalNodes are known again")
	}
	manifests := make([]peers.Manifest, len(list.Peers))
	errs := make([]error, len(list.Peers))
	var wg sync.WaitGroup
	for i, peer := range list.Peers {
		wg.Go(func() { manifests[i], errs[i] = s.cfg.Peers.Manifest(ctx, peer, ref, 0) })
	}
	wg.Wait()
	if ctx.Err() != nil {
		return a, ctx.Err()
	}
	for i, peer := range list.Peers {
		if errors.Is(errs[i], peers.ErrMyself) {
			continue
		}
		a.asked++
		key := "asking " + peer.String()
		if errs[i] != nil {
			s.limitedLog.LogCause(slog.LevelWarn, key, string(javaerr.ClassOf(errs[i])),
				"cannot list the segments of another JournalNode: trying again in each sync round", "peer", peer, "error", errs[i])
			continue
		}
		if s.limitedLog.Forget(key) {
			s.log.Info("a JournalNode is responding again", "peer", peer)
		}
		offer := fetch.SyncOffer{Segments: manifests[i].Segments, Committed: manifests[i].Committed}
		a.sources = append(a.sources, &source{peer: peer, url: manifests[i].URL})
		a.offers = append(a.offers, offer)
	}
	a.trusted = s.trustPeers || list.HasSelf(errs)
	switch {
	case a.asked > 0 && len(a.sources) == 0:
		return a, errors.New("no other JournalNode has returned its list of segments")
	case !a.trusted && !slices.ContainsFunc(errs, mayBeSelf):
		s.limitedLog.Log(slog.LevelWarn, "elsewhere", "segments that are missing here are not fetched", "error", errOtherCluster,
			"remedy", "correct dfs.namenode.shared.edits.dir, and restart the node")
		return a, errOtherCluster
	}
	return a, nil
}

// mayBeSelf reports whether the peer whose query returned err might be this node under another address. Success or a
// JournalNotFormattedException rules that out, because this node rejects its own calls with a different error.
func mayBeSelf(err error) bool {
	remote, answered := errors.AsType[*hadooprpc.RemoteError](err)
	return err != nil && (!answered || remote.Class != string(javaerr.JournalNotFormatted))
}

// journalRef returns the journal ID and nameservice to use in queries to peers. It prefers the nameservice that clients
// have specified to the configured one.
func (s *Syncer) journalRef(jid string, configured []peers.Journal) peers.Journal {
	j := peers.Journal{ID: jid}
	if s.cfg.Node != nil {
		j.Nameservice = s.cfg.Node.Nameservice(jid)
	}
	for _, c := range configured {
		if c.ID == jid && j.Nameservice == "" {
			j.Nameservice = c.Nameservice
		}
	}
	return j
}

// logUnfetched logs the segments that plan skips because they conflict or are not known to be committed.
func (s *journalSyncer) logUnfetched(plan fetch.SyncPlan, sources []*source) {
	if len(plan.Waiting) > 0 {
		first := plan.Waiting[0]
		s.limitedLog.Log(slog.LevelInfo, "waiting",
			"missing segments will be fetched once the active NameNode reports that they are committed",
			"segments", len(plan.Waiting), "first", first.First, "last", first.Last, "committed", plan.Committed)
	} else {
		s.limitedLog.Forget("waiting")
	}
	if len(plan.Disputed) == 0 {
		if s.limitedLog.Forget("disputed") {
			s.log.Info("the nodes' segments no longer conflict")
		}
		return
	}
	m := plan.Disputed[0]
	var from []string
	for _, i := range m.From {
		from = append(from, sources[i].peer.String())
	}
	s.limitedLog.LogCause(slog.LevelError, "disputed", fmt.Sprint(m.SegmentRange),
		"segments of other nodes contradict each other or a local in-progress or damaged segment, "+
			"and are not fetched: compare the nodes' files",
		"segments", len(plan.Disputed), "first", m.First, "last", m.Last, "peers", from)
}
