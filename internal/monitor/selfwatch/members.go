package selfwatch

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"gojn/internal/cluster/peers"
	"gojn/internal/cluster/quorum"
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
	// foreign is why the journal, while its namespace is own, is not of the others' cluster; "" if it is, or if that is not known.
	foreign string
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
		m.own, m.foreign = s.Info, fmt.Sprintf("this node can never vote: %s is of namespace %d of cluster %s, and most nodes have namespace %d "+
			"of cluster %s; correct this node's edits directory, or restore it as one that has lost its disk",
			s.Root, s.Info.NamespaceID, s.Info.ClusterID, theirs.NamespaceID, theirs.ClusterID)
		if m.foreign != was {
			w.cfg.Logger.Error("the journal is of another cluster than that of the other nodes", "jid", j.ID(), "error", m.foreign)
		}
	} else if m.own != s.Info || slices.ContainsFunc(others, func(o storage.StorageInfo) bool { return o.Namespace() == s.Info.Namespace() }) {
		m.foreign = ""
	}
	w.members.set(j.ID(), m)
	return foreign
}

// Foreign is why a journal is not of the other nodes' cluster, "" if nothing says so.
func (w *Watch) Foreign(j *journal.Journal) string {
	if known := w.members.of(j.ID()); known.own == j.Snapshot().Info {
		return known.foreign
	}
	return ""
}

// Nodes is how many nodes the configuration names for a journal, 0 if that is not known.
func (w *Watch) Nodes(jid string) int { return w.members.of(jid).nodes }
