package peerwatch

import (
	"context"
	"slices"
	"sync"
	"time"

	"gojn/internal/fault"
	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// maxMembershipInterval is the longest interval between namespace comparisons. The first comparison runs a second after
// startup, and the interval then doubles up to this limit.
const maxMembershipInterval = time.Minute

// membership records how many nodes a journal has, and whether this node belongs to the same cluster as its peers.
type membership struct {
	// nodes is the highest node count seen since startup. The current count may be too low, because a DNS name that
	// covers all nodes may stop listing those that are down.
	nodes int
	// listedElsewhere is the result of [peers.Peers.ListedOnlyElsewhere]. Unlike a poll, it needs no response from the
	// journal's nodes.
	listedElsewhere bool
	// namespaceErr describes how the local namespace differs from that of the majority. It is nil if no mismatch is
	// known.
	namespaceErr error
	// comparedInfo is the local storage info at the last namespace comparison. namespaceErr applies only while the
	// journal still has this info.
	comparedInfo storage.StorageInfo
}

// checkMembership counts each journal's nodes and, except on the first run, compares the local namespace with the
// peers'. Given the last interval, it returns the interval until the next check.
//
// A NameNode identifies its cluster only when it becomes active. If this node restarts with another cluster's
// directory, only the peers can reveal the mistake.
func (w *Watch) checkMembership(ctx context.Context, last time.Duration) time.Duration {
	configured, _ := w.cfg.Peers.Journals() // The syncer logs configuration errors.
	for _, c := range configured {
		if list, err := w.cfg.Peers.Of(ctx, c); err == nil {
			elsewhere := w.cfg.Peers.ListedOnlyElsewhere(ctx, c.ID)
			w.updateEntry(c.ID, func(j *cacheEntry) {
				j.nodes = max(j.nodes, list.Nodes)
				j.listedElsewhere = elsewhere
			})
		}
	}
	if last == 0 {
		return time.Second
	}
	for _, j := range w.cfg.Node.Journals() {
		if w.CompareNamespace(ctx, j) {
			last = min(last, 2*time.Second) // Check again soon, since a format may still be in progress.
		}
	}
	return min(2*last, maxMembershipInterval)
}

// CompareNamespace queries the peers and reports whether a majority of the nodes has a different namespace from journal
// j. It records and logs a mismatch. The mismatch persists if the peers stop responding, until a peer agrees with j or
// the storage info of j changes.
func (w *Watch) CompareNamespace(ctx context.Context, j *jnserver.Journal) bool {
	s := j.Snapshot()
	target := peers.Journal{ID: j.ID(), Nameservice: w.cfg.Node.Nameservice(j.ID())}
	configured, _ := w.cfg.Peers.Journals()
	for _, c := range configured {
		if c.ID == target.ID && target.Nameservice == "" {
			target = c // A Java JournalNode needs the nameservice to find the directory.
		}
	}
	list, err := w.cfg.Peers.Of(ctx, target)
	if err != nil || !s.Formatted() {
		return false
	}
	others := make([]storage.StorageInfo, len(list.Peers))
	var wg sync.WaitGroup
	for i, peer := range list.Peers {
		// Ignore errors, since Java JournalNodes before Hadoop 3.5 do not implement this RPC.
		wg.Go(func() { others[i], _ = w.cfg.Peers.StorageInfo(ctx, peer, target) })
	}
	wg.Wait()
	var previous, mismatch error
	if theirs, foreign := quorum.OtherNamespace(s.Info, others, list.Nodes); foreign {
		mismatch = namespaceMismatchFault(s, j.Kept(), theirs)
	}
	agrees := slices.ContainsFunc(others, func(o storage.StorageInfo) bool { return o.Namespace() == s.Info.Namespace() })
	w.updateEntry(j.ID(), func(m *cacheEntry) {
		previous = m.namespaceErr
		if mismatch == nil && m.comparedInfo == s.Info && !agrees {
			mismatch = previous
		}
		m.comparedInfo = s.Info
		m.namespaceErr = mismatch
	})
	if mismatch != nil && (previous == nil || mismatch.Error() != previous.Error()) {
		w.cfg.Logger.Error("the journal is of another cluster than that of the other nodes", "jid", j.ID(), "error", mismatch)
	}
	return mismatch != nil
}

// namespaceMismatchFault returns the fault for a journal whose namespace differs from theirs, that of the majority. The
// kept argument lists the backup copies that this node saved when the journal was reformatted or a format was undone.
// If one of them has the majority's namespace, then that format or undo reached only some of the nodes.
func namespaceMismatchFault(s *journal.Snapshot, kept []storage.KeptCopy, theirs storage.StorageInfo) error {
	for _, k := range slices.Backward(kept) {
		if k.Holds.Namespace != theirs.Namespace() {
			continue
		}
		if k.Undo != nil {
			return fault.HalfUndone.Errorf(
				"a format is undone here, and not yet on most other nodes: 'journalnode status' lists the remaining nodes")
		}
		return fault.HalfUndone.Errorf(
			"the journal was reformatted here, but most nodes have the old journal: the format must still be undone on this node",
		).WithRemedy(s.Root)
	}
	return fault.OtherCluster.Errorf("this node can never take part in a failover: %s belongs to namespace %d of cluster %s, "+
		"but most nodes have namespace %d of cluster %s; "+
		"correct this node's edits directory, or follow the steps from 'journalnode status'",
		s.Root, s.Info.NamespaceID, s.Info.ClusterID, theirs.NamespaceID, theirs.ClusterID)
}

// belongsElsewhere reports whether l is a journal of other nodes, which this node's configuration merely names.
func (w *Watch) belongsElsewhere(l localJournal) bool {
	j := w.cached(l.id)
	return !l.health.Formatted && (j.listedElsewhere || j.hostedElsewhere())
}

// NodeCount returns the number of JournalNodes configured for the journal, or 0 if the number is unknown.
func (w *Watch) NodeCount(jid string) int { return w.cached(jid).nodes }
