package jnserver

import (
	"sync"
	"time"

	"gojn/jnserver/journal"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// peerPromiseDelay is how long a peer's promised epoch must exceed this node's before the node reports it to NameNodes.
// In a normal failover this node catches up sooner, so it responds exactly as the Java JournalNode does.
const peerPromiseDelay = 5 * time.Second

// peerPromises records, for each journal, the highest epoch that a peer is known to have promised. The epochs are kept
// in memory only, and this node does not enforce them.
type peerPromises struct {
	mu   sync.Mutex
	byID map[string]peerPromise
}

// A peerPromise is an epoch that a peer has promised. It also stores this node's promised epoch and storage info at the
// time of recording, in order to detect a later format. A format lowers the local epoch or changes the storage info,
// and either change invalidates the record.
type peerPromise struct {
	epoch, localEpoch storage.Epoch
	info              storage.StorageInfo
	since             time.Time
}

// HearPromise records that a peer has promised the given epoch, so that the next active NameNode can choose an epoch
// that the peer will accept.
func (n *Node) HearPromise(jid string, epoch storage.Epoch) {
	j := n.journalIfOpen(jid)
	if j == nil {
		return
	}
	s := j.Snapshot()
	n.peerPromises.mu.Lock()
	defer n.peerPromises.mu.Unlock()
	h := n.peerPromises.byID[jid]
	if !quorum.ShouldRelayPromise(s.Promised, epoch) {
		return
	}
	if !h.isAheadOf(s) {
		h = peerPromise{localEpoch: s.Promised, info: s.Info, since: n.cfg.Clock.Now()}
	}
	h.epoch = max(h.epoch, epoch)
	if n.peerPromises.byID == nil {
		n.peerPromises.byID = map[string]peerPromise{}
	}
	n.peerPromises.byID[jid] = h
}

// higherPeerEpoch returns the highest epoch that a peer has promised, provided that peers have been ahead of j for at
// least peerPromiseDelay. Otherwise it returns 0.
func (n *Node) higherPeerEpoch(j *Journal) storage.Epoch {
	n.peerPromises.mu.Lock()
	defer n.peerPromises.mu.Unlock()
	h := n.peerPromises.byID[j.ID()]
	if h.isAheadOf(j.Snapshot()) && n.cfg.Clock.Now().Sub(h.since) >= peerPromiseDelay {
		return h.epoch
	}
	return 0
}

// isAheadOf reports whether the peer's epoch exceeds the promised epoch in s and no format has invalidated the record.
func (h peerPromise) isAheadOf(s *journal.Snapshot) bool {
	return s.Info == h.info && s.Promised >= h.localEpoch && s.Promised < h.epoch
}

// Promised returns the last promised epoch of a journal, or 0 if the journal is not open.
func (n *Node) Promised(jid string) storage.Epoch {
	if j := n.journalIfOpen(jid); j != nil {
		return j.Snapshot().Promised
	}
	return 0
}
