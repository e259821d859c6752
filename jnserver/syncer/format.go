package syncer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"gojn/jnserver/peers"
	"gojn/storage"
)

// formatFromPeers formats a configured journal with a peer's storage info, unless it is already formatted
// (JournalNodeSyncer.formatWithSyncer, HDFS-16690). It waits until a peer has promised an epoch or has edits, because
// until then a NameNode may still be formatting all nodes. It retries with exponential backoff until the journal is
// formatted or ctx is done. The new journal does not take part in failovers at first; see
// journal.Journal.FormatLikePeer.
func (s *Syncer) formatFromPeers(ctx context.Context, configured peers.Journal) {
	log := s.cfg.Logger.With("jid", configured.ID)
	limited := newLimitedLogger(log)
	for pause := initialRetryDelay; ; pause *= 2 {
		formatted, err := s.tryFormat(ctx, s.journalRef(configured.ID, []peers.Journal{configured}), log)
		if formatted || ctx.Err() != nil {
			return
		}
		if err != nil {
			limited.LogCause(slog.LevelWarn, "format", err.Error(),
				"the journal cannot be formatted like that of another node: trying again", "error", err,
				"remedy", "start the other nodes; if they are Java JournalNodes before 3.5.0, run 'journalnode join'")
		}
		pause = min(pause, s.cfg.Interval)
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// tryFormat makes one attempt to format the journal with a peer's storage info. It reports whether it succeeded or the
// journal was already formatted.
func (s *Syncer) tryFormat(ctx context.Context, ref peers.Journal, log *slog.Logger) (bool, error) {
	j, err := s.cfg.Node.Journal(ref.ID, ref.Nameservice)
	if err != nil {
		return false, err
	}
	snapshot := j.Snapshot()
	if snapshot.Formatted() {
		return true, nil
	}
	if err := cmp.Or(snapshot.Problem, snapshot.Suspicion); err != nil {
		return false, err
	}
	found, err := s.findFormattedPeer(ctx, ref)
	if err != nil || !found.used {
		return false, err
	}
	if err := s.cfg.Node.FormatLikePeer(ref.ID, ref.Nameservice, found.info); err != nil {
		return false, err
	}
	log.Info("the journal was formatted automatically, because this node lacked it and another node has it; "+
		"it has that node's namespace and no edits yet", "peer", found.peer, "namespace", found.info)
	// Adopt the peers' promised epoch immediately, so that the new journal shows that a NameNode has been active.
	// Otherwise, several new nodes that cannot reach an old node would conclude from each other's responses that the
	// journal has never been written.
	j, err = s.cfg.Node.Journal(ref.ID, ref.Nameservice)
	if err != nil {
		return false, err
	}
	err = j.LearnPromise(found.promised)
	return err == nil, err
}

// A formattedPeer describes the state of a journal on one peer.
type formattedPeer struct {
	peer     peers.Peer
	info     storage.StorageInfo // NamespaceID is 0 if the peer's journal is not formatted
	promised storage.Epoch
	used     bool // the peer has promised an epoch or has edits
}

// findFormattedPeer queries all peers and returns one on which the journal is in use, along with the highest epoch that
// any of them has promised. It fails if two formatted peers disagree on the namespace. This applies even to peers whose
// journal is unused, because a NameNode may be in the middle of reformatting the cluster. If no peer has used the
// journal, found.used is false, and the errors of any failed queries are returned.
func (s *Syncer) findFormattedPeer(ctx context.Context, ref peers.Journal) (found formattedPeer, err error) {
	list, err := s.cfg.Peers.Of(ctx, ref)
	if err != nil {
		return found, err
	}
	states := make([]formattedPeer, len(list.Peers))
	errs := make([]error, len(list.Peers))
	var wg sync.WaitGroup
	for i, peer := range list.Peers {
		wg.Go(func() { states[i], errs[i] = s.queryPeerFormat(ctx, peer, ref) })
	}
	wg.Wait()
	for i, a := range states {
		if errors.Is(errs[i], peers.ErrMyself) {
			errs[i] = nil
			continue
		}
		if errs[i] != nil || a.info.NamespaceID == 0 {
			continue
		}
		sameNamespace := a.info.NamespaceID == found.info.NamespaceID && a.info.ClusterID == found.info.ClusterID
		if found.info.NamespaceID != 0 && !sameNamespace {
			return formattedPeer{}, fmt.Errorf("the other nodes disagree on the journal's namespace: %s has %s, but %s has %s",
				found.peer, found.info, a.peer, a.info)
		}
		a.promised = max(a.promised, found.promised)
		if found.used && !a.used {
			a.peer = found.peer
			a.info = found.info
			a.used = true
		}
		found = a
	}
	if !found.used {
		return found, errors.Join(errs...)
	}
	return found, nil
}

func (s *Syncer) queryPeerFormat(ctx context.Context, peer peers.Peer, ref peers.Journal) (formattedPeer, error) {
	found := formattedPeer{peer: peer}
	state, err := s.cfg.Peers.JournalState(ctx, peer, ref)
	if err != nil {
		return found, err
	}
	found.promised = state.LastPromisedEpoch
	found.used = state.LastPromisedEpoch > 0
	if !found.used {
		manifest, err := s.cfg.Peers.Manifest(ctx, peer, ref, 0)
		if err != nil {
			return found, err
		}
		found.used = len(manifest.Segments) > 0
	}
	found.info, err = s.cfg.Peers.StorageInfo(ctx, peer, ref)
	return found, err
}
