package syncer

import (
	"errors"
	"maps"
	"slices"
	"time"

	"gojn/internal/base/jmx"
	"gojn/jnserver"
	"gojn/jnserver/health"
	"gojn/storage"
)

// Status describes how many segments a journal lacks and the progress of downloading them.
type Status struct {
	JournalID string
	// These fields count segments as of the last round in which a peer responded. Missing segments are committed and
	// have not been downloaded yet. Waiting segments are not yet known to be committed. Disputed segments are peers'
	// segments that conflict with each other or with a local file.
	Missing, Waiting, Disputed int
	Fetching                   int // number of downloads in progress
	// Synced and SyncedBytes count the segments and bytes installed since startup. Failed counts how often no peer
	// supplied a valid copy of a segment.
	Synced, SyncedBytes, Failed int64
	// PeersAsked is the number of peers queried in the last round, and PeersAnswered is the number that sent a
	// manifest.
	PeersAsked, PeersAnswered int
	Running                   bool          // whether a round is in progress
	Started                   time.Time     // when the node began to sync the journal
	LastRound                 time.Time     // when the last round ended; zero before the first has ended
	LastTook                  time.Duration // duration of the last round
	LastError                 error         // error of the last round, or nil
}

// updateStatus applies a change to the Status of j while holding s.mu. It creates the Status if necessary.
func (s *Syncer) updateStatus(j *jnserver.Journal, do func(*Status)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.status[j.ID()] == nil {
		s.status[j.ID()] = &Status{JournalID: j.ID()}
	}
	s.journals[j.ID()] = j
	do(s.status[j.ID()])
}

// Status returns the Status of each journal that is being synced, sorted by ID. It never blocks on disk or network I/O.
func (s *Syncer) Status() []Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := make([]Status, 0, len(s.status))
	for _, jid := range slices.Sorted(maps.Keys(s.status)) {
		st := *s.status[jid]
		snapshot := s.journals[jid].Snapshot()
		st.Disputed += len(snapshot.Disputes) + len(s.conflicts[jid])
		for _, bad := range snapshot.Bad {
			if errors.Is(bad.NotRepaired, storage.ErrDisputed) {
				st.Disputed++
			}
		}
		list = append(list, st)
	}
	return list
}

// Conflicts returns the peers whose history contradicted that of a journal in the last round. It never blocks on I/O.
func (s *Syncer) Conflicts(jid string) []health.Conflict {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.conflicts[jid]
}

// Beans returns a bean Hadoop:service=JournalNode,name=JournalNodeSync-<jid> for each journal. The Java JournalNode has
// no such beans. NumEditLogsSynced is in the Journal-<jid> bean, as it is in Java.
func (s *Syncer) Beans() []jmx.Bean {
	var beans []jmx.Bean
	for _, st := range s.Status() {
		var last int64
		var problem string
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
