package jnserver

import (
	"slices"
	"time"

	"gojn/jnserver/health"
	"gojn/jnserver/journal"
	"gojn/storage"
)

// This file detects NameNodes that need purged edits. A NameNode whose image is older than the oldest edits requests
// them once and exits with "There appears to be a gap in the edit log". A healthy NameNode may also request purged
// edits after a checkpoint, to see what it can purge (NNStorageRetentionManager). The difference is that the healthy
// NameNode is either active or has already requested later edits.

const (
	maxReaders = 32 // number of recent readers that are tracked per journal
	// purgedRequestTTL is how long Health reports a request for purged edits. The report has to expire, because a
	// NameNode that has exited sends no further request that would clear it.
	purgedRequestTTL = 24 * time.Hour
)

// A client identifies a calling process by its RPC client ID and its address without the port.
type client struct{ id, host string }

// A reader is a NameNode process that has requested edits.
type reader struct {
	client
	from            storage.TxID // the highest starting txid that the reader has requested
	purgedRequestAt time.Time    // the time of the request if the edits had been purged; otherwise zero
}

// readers lists the readers of one journal, least recent first.
type readers []reader

// recordRequest records a request for the edits starting at txid from, and reports whether the client needs edits that
// have been purged.
func (rs *readers) recordRequest(c client, from storage.TxID, s *journal.Snapshot, now time.Time) bool {
	r := reader{client: c}
	known := false
	if i := slices.IndexFunc(*rs, func(o reader) bool { return o.client == c }); i >= 0 {
		r = (*rs)[i]
		known = true
		if from < r.from {
			return false
		}
		*rs = slices.Delete(*rs, i, i+1)
	} else if len(*rs) == maxReaders {
		*rs = slices.Delete(*rs, 0, 1)
	}
	// Absent edits were not necessarily purged, since a node that lost its disk lacks old edits too. KeepFrom normally
	// shows what was purged, but it is 0 until the first purge after the journal is loaded. In the meantime, assume a
	// purge if this is the client's first request or the client has already been reported.
	newOrAlreadyReported := !known || !r.purgedRequestAt.IsZero()
	assumePurged := s.KeepFrom == 0 && newOrAlreadyReported
	purged := from < oldestTxID(s) && (from < s.KeepFrom || assumePurged)
	r.from = from
	r.purgedRequestAt = now
	*rs = append(*rs, r)
	for i := range *rs {
		// A host's report is cleared when it requests available edits or when its NameNode restarts with a new client
		// ID.
		o := &(*rs)[i]
		if o.host == c.host && (!purged || o.id != c.id) {
			o.purgedRequestAt = time.Time{}
		}
	}
	return purged
}

// forget drops a client that has turned out to be the writer.
func (rs *readers) forget(c client) {
	*rs = slices.DeleteFunc(*rs, func(r reader) bool { return r.client == c })
}

func (rs *readers) purgedRequests(s *journal.Snapshot, now time.Time) (list []health.PurgedRequest) {
	for _, r := range *rs {
		if !r.purgedRequestAt.IsZero() && now.Sub(r.purgedRequestAt) < purgedRequestTTL && r.from < oldestTxID(s) {
			list = append(list, health.PurgedRequest{Client: r.host, From: r.from, At: r.purgedRequestAt})
		}
	}
	return list
}

// oldestTxID returns the first txid of the journal's oldest segment, or 0 if there are no segments.
func oldestTxID(s *journal.Snapshot) storage.TxID {
	if len(s.Segments) == 0 {
		return 0
	}
	return s.Segments[0].First
}
