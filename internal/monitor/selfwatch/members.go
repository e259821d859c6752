package selfwatch

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"gojn/internal/cluster/peers"
	"gojn/internal/cluster/quorum"
	"gojn/internal/fault"
	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/storage"
)

// The other nodes are asked for their namespace a second after the start, and then after pauses that double up to memberInterval.
const memberInterval = time.Minute

// members is what is known of the nodes that the configuration names for each journal.
type members struct {
	mu   sync.Mutex
	byID map[string]membership
}

type membership struct {
	// nodes is the most that there have been since the start: a name for all of them loses the addresses of those that are gone.
	nodes int
	// foreign is why the journal, while its namespace is own, is not of the others' cluster; nil if it is, or if that is not known.
	foreign error
	own     storage.StorageInfo
}

func (m *members) of(jid string) membership {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.byID[jid]
}

func (m *members) set(jid string, to membership) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.byID == nil {
		m.byID = map[string]membership{}
	}
	m.byID[jid] = to
}

// checkMembers counts the nodes and compares namespaces until ctx ends. A NameNode names its cluster only when it becomes active, so
// that after a restart the other nodes alone can tell that this one has another cluster's directory.
func (w *Watch) checkMembers(ctx context.Context) {
	configured, _ := w.cfg.Peers.Journals() // the syncer logs what is wrong with the keys
	for pause := time.Second; ; pause = min(2*pause, memberInterval) {
		for _, j := range configured {
			if list, err := w.cfg.Peers.Of(ctx, j); err == nil {
				m := w.members.of(j.ID)
				m.nodes = max(m.nodes, list.Nodes)
				w.members.set(j.ID, m)
			}
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
		for _, j := range w.cfg.Node.Journals() {
			if w.CompareNamespace(ctx, j) {
				pause = min(pause, 2*time.Second) // it may be a format that has not reached all nodes yet
			}
		}
	}
}

// CompareNamespace asks the other nodes, and reports whether the journal is of another cluster than theirs. That ends when one of them
// agrees with it, not when they fall silent.
func (w *Watch) CompareNamespace(ctx context.Context, j *journal.Journal) bool {
	s, asked := j.Snapshot(), peers.Journal{ID: j.ID(), Nameservice: w.cfg.Node.Nameservice(j.ID())}
	configured, _ := w.cfg.Peers.Journals()
	for _, c := range configured {
		if c.ID == asked.ID && asked.Nameservice == "" {
			asked = c // a Java node finds the directory by the nameservice
		}
	}
	list, err := w.cfg.Peers.Of(ctx, asked)
	if err != nil || !s.Formatted() {
		return false
	}
	others := make([]storage.StorageInfo, len(list.Peers))
	var asking sync.WaitGroup
	for i, peer := range list.Peers {
		asking.Go(func() { others[i], _ = w.cfg.Peers.StorageInfo(ctx, peer, asked) }) // Java before 3.5 has no such call
	}
	asking.Wait()
	m := w.members.of(j.ID())
	theirs, foreign := quorum.OtherNamespace(s.Info, others, list.Nodes)
	if foreign {
		was := m.foreign
		if m.own, m.foreign = s.Info, otherNamespace(s, j.Kept(), theirs); was == nil || m.foreign.Error() != was.Error() {
			w.cfg.Logger.Error("the journal is of another cluster than that of the other nodes", "jid", j.ID(), "error", m.foreign)
		}
	} else if m.own != s.Info || slices.ContainsFunc(others, func(o storage.StorageInfo) bool { return o.Namespace() == s.Info.Namespace() }) {
		m.foreign = nil
	}
	w.members.set(j.ID(), m)
	return m.foreign != nil
}

// otherNamespace is the fault of a journal beside a majority with another namespace. If this node has a copy of that one, a format
// or its undo has come between them.
func otherNamespace(s *journal.Snapshot, kept []storage.Kept, theirs storage.StorageInfo) error {
	for _, k := range slices.Backward(kept) {
		switch {
		case k.Holds.Namespace != theirs.Namespace():
		case k.Undo != nil:
			return fault.HalfUndone.Errorf("a format is undone here, and not yet on most other nodes: 'journalnode status' names those that are left")
		default:
			return fault.HalfUndone.Errorf("most nodes have the journal that a format has replaced here, and this node is left").WithRemedy(s.Root)
		}
	}
	return fault.OtherCluster.Errorf("this node can never vote: %s is of namespace %d of cluster %s, and most nodes have namespace %d "+
		"of cluster %s; correct this node's edits directory, or do as 'journalnode status' says",
		s.Root, s.Info.NamespaceID, s.Info.ClusterID, theirs.NamespaceID, theirs.ClusterID)
}

// Health is that of the node, with the journals that are not of the other nodes' cluster.
func (w *Watch) Health() []jnserver.JournalHealth {
	list := w.cfg.Node.Health()
	for _, j := range w.cfg.Node.Journals() {
		known := w.members.of(j.ID())
		i := slices.IndexFunc(list, func(h jnserver.JournalHealth) bool { return h.JournalID == j.ID() })
		if i >= 0 && known.own == j.Snapshot().Info {
			list[i].WriterError, list[i].Faults = cmp.Or(list[i].WriterError, known.foreign), list[i].Faults.With(fault.OtherCluster, known.foreign)
		}
	}
	return list
}

// Nodes is how many nodes the configuration names for a journal, 0 if that is not known.
func (w *Watch) Nodes(jid string) int { return w.members.of(jid).nodes }
