package jnserver

import (
	"gojn/hadooprpc"
	"gojn/jnserver/health"
	"gojn/jnserver/journal"
	"gojn/storage"
)

// recordAccepted records a successful call for Health. It is not called for batches of edits, because the journal
// itself records the time of the last write.
func (n *Node) recordAccepted(c *hadooprpc.Call, method string, req any) {
	jid := journalID(req)
	j := n.journalIfOpen(jid)
	if j == nil {
		return
	}
	caller := client{id: string(c.ClientID), host: c.RemoteHost()}
	e := n.writers.recordAccepted(jid, caller, method, req, j.Snapshot())
	if e != nil {
		n.cfg.Events(jid, e)
	}
}

// recordAccepted updates the state of a journal's writer and readers after a successful call. It returns a PurgedAsked
// event if the client needs edits that have been purged, and nil otherwise.
func (w *writerTracker) recordAccepted(jid string, c client, method string, req any, snapshot *journal.Snapshot) journal.Event {
	now := w.clock.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.forJournal(jid)
	if _, ok := req.(writerRequest); ok || method == "newEpoch" {
		s.lastCall = health.WriterCall{Client: c.host, At: now}
	}
	switch method {
	case "newEpoch":
		s.clusterMismatch = nil
	case "purgeLogs":
		s.lastPurge = now
		fallthrough
	case "startLogSegment", "heartbeat":
		// Requests for edits from s.writer are ignored below. Recovery calls do not set s.writer, because a NameNode
		// that is becoming active still reads the last edits after recovery.
		s.writer = c
		s.readers.forget(c)
	case "format", "doRollback", "discardSegments": // these calls can move txids backward
		s.readers = nil
		s.removed = nil
		s.vanished = nil
	case "getEditLogManifest", "getJournaledEdits":
		r, _ := req.(interface{ GetSinceTxId() uint64 })
		from := storage.TxID(r.GetSinceTxId())
		if from <= 0 || c == s.writer {
			return nil
		}
		needsPurged := s.readers.recordRequest(c, from, snapshot, now)
		if needsPurged {
			return journal.PurgedAsked{Client: c.host, From: from, Oldest: oldestTxID(snapshot)}
		}
	}
	return nil
}
