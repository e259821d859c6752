package jnserver

import (
	"time"

	"gojn/hadooprpc"
	"gojn/internal/core/storage"
	"gojn/jnserver/journal"
)

// WriterCall is a call of a writer, or of a NameNode that is about to be one.
type WriterCall struct {
	Client string // its address without port
	At     time.Time
}

// accepted notes a call that has succeeded. Batches of edits do not come here: the journal has their time.
func (n *Node) accepted(c *hadooprpc.Call, method string, req any) {
	jid := journalID(req)
	j := n.openJournal(jid)
	if j == nil {
		return
	}
	if e := n.writers.accept(jid, client{string(c.ClientID), c.RemoteHost()}, method, req, j.Snapshot()); e != nil {
		n.cfg.Events(jid, e)
	}
}

// accept returns the event PurgedAsked, or nil.
func (w *writers) accept(jid string, c client, method string, req any, snapshot *journal.Snapshot) journal.Event {
	now := w.clock.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.of(jid)
	if _, ok := req.(writerRequest); ok || method == "newEpoch" {
		s.lastCall = WriterCall{Client: c.host, At: now}
	}
	switch method {
	case "newEpoch":
		s.foreign = nil
	case "purgeLogs":
		s.lastPurge = now
		fallthrough
	case "startLogSegment", "heartbeat": // not the calls of a recovery: a NameNode reads the last edits after those
		s.writer = c
		s.readers.forget(c)
	case "format", "doRollback", "discardSegments": // txids go back
		s.readers, s.removed, s.vanished = nil, nil, nil
	case "getEditLogManifest", "getJournaledEdits":
		r, _ := req.(interface{ GetSinceTxId() uint64 })
		if from := storage.TxID(r.GetSinceTxId()); from > 0 && c != s.writer && s.readers.asked(c, from, snapshot, now) {
			return journal.PurgedAsked{Client: c.host, From: from, Oldest: oldestTxID(snapshot)}
		}
	}
	return nil
}
