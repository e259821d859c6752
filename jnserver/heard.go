package jnserver

import (
	"sync"
	"time"

	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
	"gojn/jnserver/journal"
)

// heardAfter is how long another node's promise must have been above this one's. In an election that works this node has caught up by
// then, and has answered as Java's does.
const heardAfter = 5 * time.Second

// heardPromises has for each journal the highest promise of another node, in memory only. This node is not bound by it.
type heardPromises struct {
	mu   sync.Mutex
	byID map[string]heardPromise
}

// heardPromise counts until the journal is formatted, which changes its namespace or takes its own promise back.
type heardPromise struct {
	epoch, own storage.Epoch
	info       storage.StorageInfo
	since      time.Time
}

// HearPromise records what another node has promised, so that the next NameNode chooses an epoch which that node accepts.
func (n *Node) HearPromise(jid string, epoch storage.Epoch) {
	j := n.openJournal(jid)
	if j == nil {
		return
	}
	s := j.Snapshot()
	n.heard.mu.Lock()
	defer n.heard.mu.Unlock()
	h := n.heard.byID[jid]
	if !quorum.PassesOn(s.Promised, epoch) {
		return
	}
	if !h.isAbove(s) {
		h = heardPromise{own: s.Promised, info: s.Info, since: n.cfg.Clock.Now()}
	}
	if h.epoch = max(h.epoch, epoch); n.heard.byID == nil {
		n.heard.byID = map[string]heardPromise{}
	}
	n.heard.byID[jid] = h
}

// promiseHeard is the highest promise of another node, if that is above the journal's own; else 0.
func (n *Node) promiseHeard(j *journal.Journal) storage.Epoch {
	n.heard.mu.Lock()
	defer n.heard.mu.Unlock()
	if h := n.heard.byID[j.ID()]; h.isAbove(j.Snapshot()) && n.cfg.Clock.Now().Sub(h.since) >= heardAfter {
		return h.epoch
	}
	return 0
}

func (h heardPromise) isAbove(s *journal.Snapshot) bool {
	return s.Info == h.info && s.Promised >= h.own && s.Promised < h.epoch
}

// Promised is the epoch that a journal has promised last; 0 if it is not open.
func (n *Node) Promised(jid string) storage.Epoch {
	if j := n.openJournal(jid); j != nil {
		return j.Snapshot().Promised
	}
	return 0
}
