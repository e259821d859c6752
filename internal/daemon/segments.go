package daemon

import (
	"context"
	"slices"

	"gojn/jnserver"
	"gojn/jnserver/health"
	"gojn/servlet"
	"gojn/storage"
)

// segmentSource gives the HTTP handlers access to the journals' segments, so that packages servlet and jnserver need
// not import each other.
type segmentSource struct{ node *jnserver.Node }

func (s segmentSource) Identity(_ context.Context, jid string) (storage.StorageInfo, error) {
	journal, err := s.node.Journal(jid, "")
	if err != nil {
		return storage.StorageInfo{}, err
	}
	return journal.Snapshot().Info, nil
}

func (s segmentSource) OpenSegment(
	_ context.Context, jid string, first storage.TxID, inProgressOK bool,
) (*storage.SegmentReader, error) {
	journal, err := s.node.Journal(jid, "")
	if err != nil {
		return nil, err
	}
	return journal.OpenSegment(first, inProgressOK)
}

func (s segmentSource) OpenCopy(_ context.Context, jid string, first storage.TxID) (*storage.SegmentReader, error) {
	journal, err := s.node.Journal(jid, "")
	if err != nil {
		return nil, err
	}
	return journal.OpenCopy(first)
}

// list returns the response for /segments. It opens the journal if startup skipped it because the configuration lists
// only other journals. A journal that is closed for any other reason stays closed, because its disk may be hung.
func (s segmentSource) list(jid string) (servlet.Segments, bool) {
	isUnused := func(h health.Journal) bool { return h.JournalID == jid && h.Unused }
	if slices.ContainsFunc(s.node.Health(), isUnused) {
		_, _ = s.node.Journal(jid, "") // /health reports the error
	}
	for _, j := range s.node.Journals() {
		snapshot := j.Snapshot()
		if j.ID() != jid || !snapshot.Formatted() {
			continue
		}
		m, err := snapshot.Finalized()
		list := servlet.Segments{Committed: m.Committed, Finalized: make([][2]storage.TxID, len(m.Logs))}
		for i, l := range m.Logs {
			list.Finalized[i] = [2]storage.TxID{l.First, l.Last}
		}
		return list, err == nil
	}
	return servlet.Segments{}, false
}
