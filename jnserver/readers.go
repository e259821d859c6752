package jnserver

import (
	"slices"
	"time"

	"gojn/internal/core/storage"
	"gojn/jnserver/journal"
)

// A NameNode whose image is older than the oldest edits asks for them once and ends: "There appears to be a gap in the edit log".
// After a checkpoint a healthy one may ask for purged edits too, to see what it can purge (NNStorageRetentionManager). But then it is
// the writer, or it has read further before.

const (
	maxReaders = 32 // processes that are remembered of a journal, the latest ones
	// purgedAskedFor is how long a request is shown: nothing more is heard of a NameNode that has ended.
	purgedAskedFor = 24 * time.Hour
)

// PurgedRequest is the last request of a NameNode for the edits from From on, which are purged.
type PurgedRequest struct {
	Client string // its address without port
	From   storage.TxID
	At     time.Time
}

// client is a process that calls: its RPC client id, and its address without port.
type client struct{ id, host string }

// reader is a NameNode's process.
type reader struct {
	client
	from   storage.TxID // the highest that it has asked from
	purged time.Time    // when it did, if that was purged; else zero
}

// readers lists the readers of one journal, the latest last.
type readers []reader

// asked notes a request for the edits from a txid on, and reports whether it is one for purged edits that the client needs.
func (rs *readers) asked(c client, from storage.TxID, s *journal.Snapshot, now time.Time) bool {
	r, known := reader{client: c}, false
	if i := slices.IndexFunc(*rs, func(o reader) bool { return o.client == c }); i >= 0 {
		if r, known = (*rs)[i], true; from < r.from {
			return false
		}
		*rs = slices.Delete(*rs, i, i+1)
	} else if len(*rs) == maxReaders {
		*rs = slices.Delete(*rs, 0, 1)
	}
	// A node that was wiped lacks old edits too. Only for a purge before its start does it go by their absence alone.
	purged := from < oldestTxID(s) && (from < s.KeepFrom || s.KeepFrom == 0 && (!known || !r.purged.IsZero()))
	r.from, r.purged = from, now
	*rs = append(*rs, r)
	for i := range *rs {
		if o := &(*rs)[i]; o.host == c.host && (!purged || o.id != c.id) { // the same NameNode, started again
			o.purged = time.Time{}
		}
	}
	return purged
}

// forget drops a client that has turned out to be the writer.
func (rs *readers) forget(c client) {
	*rs = slices.DeleteFunc(*rs, func(r reader) bool { return r.client == c })
}

func (rs *readers) askedForPurged(s *journal.Snapshot, now time.Time) (list []PurgedRequest) {
	for _, r := range *rs {
		if !r.purged.IsZero() && now.Sub(r.purged) < purgedAskedFor && r.from < oldestTxID(s) {
			list = append(list, PurgedRequest{Client: r.host, From: r.from, At: r.purged})
		}
	}
	return list
}

// oldestTxID is where a journal's edits begin, 0 if it has none.
func oldestTxID(s *journal.Snapshot) storage.TxID {
	if len(s.Segments) == 0 {
		return 0
	}
	return s.Segments[0].First
}
