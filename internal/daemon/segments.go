package daemon

import (
	"context"
	"slices"

	"gojn/internal/core/storage"
	"gojn/jnserver"
	"gojn/servlet"
)

// segments gives /getJournal the segments of the journals. Packages servlet and jnserver do not know each other.
type segments struct{ node *jnserver.Node }

func (s segments) Identity(_ context.Context, jid string) (storage.StorageInfo, error) {
	journal, err := s.node.Journal(jid, "")
	if err != nil {
		return storage.StorageInfo{}, err
	}
	return journal.Snapshot().Info, nil
}

func (s segments) OpenSegment(_ context.Context, jid string, first storage.TxID, inProgressOK bool) (*storage.SegmentReader, error) {
	journal, err := s.node.Journal(jid, "")
	if err != nil {
		return nil, err
	}
	return journal.OpenSegment(first, inProgressOK)
}

func (s segments) OpenCopy(_ context.Context, jid string, first storage.TxID) (*storage.SegmentReader, error) {
	journal, err := s.node.Journal(jid, "")
	if err != nil {
		return nil, err
	}
	return journal.OpenCopy(first)
}

// list is the answer of /segments. It opens only a journal that waits for its first call: any other might wait for a disk that hangs.
func (s segments) list(jid string) (servlet.Segments, bool) {
	if slices.ContainsFunc(s.node.Health(), func(h jnserver.JournalHealth) bool { return h.JournalID == jid && h.Unused }) {
		_, _ = s.node.Journal(jid, "") // /health has the error
	}
	for _, j := range s.node.Journals() {
		if snapshot := j.Snapshot(); j.ID() == jid && snapshot.Formatted() {
			m, err := snapshot.Finalized()
			list := servlet.Segments{Committed: m.Committed, Finalized: make([][2]storage.TxID, len(m.Logs))}
			for i, l := range m.Logs {
				list.Finalized[i] = [2]storage.TxID{l.First, l.Last}
			}
			return list, err == nil
		}
	}
	return servlet.Segments{}, false
}
