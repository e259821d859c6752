package syncer

import (
	"errors"
	"maps"
	"slices"
	"time"

	"gojn/internal/base/jmx"
	"gojn/internal/core/storage"
	"gojn/jnserver/journal"
)

// Status is which segments a journal lacks, and how fetching them goes.
type Status struct {
	JournalID string
	// Missing segments are known to be committed, Waiting ones are not, and Disputed ones contradict each other, or what can still
	// be read of a file here: as of the last round that another node answered in, less what has come since.
	Missing, Waiting, Disputed int
	Fetching                   int // downloads under way
	// Synced and SyncedBytes are what was fetched since the start. Failed counts each time that no node gave a good copy of a
	// segment.
	Synced, SyncedBytes, Failed int64
	// PeersAsked are the other nodes as of the last round, PeersAnswered those of them that answered.
	PeersAsked, PeersAnswered int
	// Running: a round is under way. LastRound is when the last one ended, zero if none has, and LastTook how long it took;
	// LastError is what ended it early.
	Running   bool
	LastRound time.Time
	LastTook  time.Duration
	LastError error
}

// updateStatus changes the Status of a journal.
func (s *Syncer) updateStatus(j *journal.Journal, do func(*Status)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.status[j.ID()] == nil {
		s.status[j.ID()] = &Status{JournalID: j.ID()}
	}
	s.journals[j.ID()] = j
	do(s.status[j.ID()])
}

// Status returns the Status of each open journal, by id. It waits for no disk and no node.
func (s *Syncer) Status() []Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := make([]Status, 0, len(s.status))
	for _, jid := range slices.Sorted(maps.Keys(s.status)) {
		list = append(list, *s.status[jid])
		snapshot := s.journals[jid].Snapshot()
		list[len(list)-1].Disputed += len(snapshot.Disputes)
		for _, bad := range snapshot.Bad {
			if errors.Is(bad.NotRepaired, storage.ErrDisputed) {
				list[len(list)-1].Disputed++
			}
		}
	}
	return list
}

// Beans are one Hadoop:service=JournalNode,name=JournalNodeSync-<jid> for each journal. Java has none; its NumEditLogsSynced is
// in the bean Journal-<jid>, here too.
func (s *Syncer) Beans() []jmx.Bean {
	var beans []jmx.Bean
	for _, st := range s.Status() {
		last, problem := int64(0), ""
		if !st.LastRound.IsZero() {
			last = st.LastRound.UnixMilli()
		}
		if st.LastError != nil {
			problem = st.LastError.Error()
		}
		name := "JournalNodeSync-" + st.JournalID
		beans = append(beans, jmx.Bean{
			Name: "Hadoop:service=JournalNode,name=" + name, ModelerType: name,
			Attrs: []jmx.Attr{
				{Name: "SegmentsMissing", Value: int64(st.Missing)},
				{Name: "SegmentsWaiting", Value: int64(st.Waiting)},
				{Name: "SegmentsDisputed", Value: int64(st.Disputed)},
				{Name: "SegmentsFetching", Value: int64(st.Fetching)},
				{Name: "SegmentsSynced", Value: st.Synced},
				{Name: "BytesSynced", Value: st.SyncedBytes},
				{Name: "SegmentsFailed", Value: st.Failed},
				{Name: "PeersAsked", Value: int64(st.PeersAsked)},
				{Name: "PeersAnswered", Value: int64(st.PeersAnswered)},
				{Name: "RoundUnderWay", Value: st.Running},
				{Name: "LastRoundTimestamp", Value: last},
				{Name: "LastRoundMillis", Value: st.LastTook.Milliseconds()},
				{Name: "LastProblem", Value: problem},
			},
		})
	}
	return beans
}
