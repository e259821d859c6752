package journal

import (
	"context"
	"fmt"
	"io/fs"
	"sync"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// LastPromisedEpoch is Java's Journal.getLastPromisedEpoch after checkFormatted, from the snapshot.
func (j *Journal) LastPromisedEpoch() (storage.Epoch, error) {
	s, err := j.readable()
	if err != nil {
		return 0, err
	}
	return s.Promised, s.EpochErr
}

// EditLogManifest is what can be read here from since on (Java Journal.getEditLogManifest), from the snapshot. Only if that has
// a gap is the directory looked at first, for a file that an operator has put in.
func (j *Journal) EditLogManifest(since storage.TxID, inProgressOK bool) (Manifest, error) {
	j.lookForGap(since)
	s, err := j.readable()
	if err != nil {
		return Manifest{}, err
	}
	return manifest(s, since, inProgressOK)
}

// readable is the snapshot for a question. Only while a small file of the journal could not be read does it look at the
// disk again, so that a repaired file is believed without a restart.
func (j *Journal) readable() (*Snapshot, error) {
	s := j.Snapshot()
	if err := s.checkFormatted(j.jid); err != nil {
		return nil, err
	}
	if s.EpochErr == nil && s.CommittedErr == nil {
		return s, nil
	}
	if !j.mu.TryLock() {
		return s, nil // a question waits for no writer: the error of before is the answer
	}
	defer j.mu.Unlock()
	if j.closed.Load() {
		return nil, ErrClosed
	}
	j.readFence()
	j.publish()
	return j.Snapshot(), nil
}

// OpenSegment opens the segment that begins exactly at first, for /getJournal. The error is fs.ErrNotExist if there is
// none, or only one in progress and inProgressOK is false. One in progress that cannot be trusted is no source.
func (j *Journal) OpenSegment(first storage.TxID, inProgressOK bool) (*storage.SegmentReader, error) {
	s := j.Snapshot()
	if !s.Formatted() {
		return nil, javaerr.New(javaerr.IOException, "Invalid directory or I/O error occurred for dir: %s/current", s.Root)
	}
	match, ok := s.segmentAt(first, inProgressOK)
	if !ok {
		return nil, fmt.Errorf("no edit log found starting at txid %d: %w", first, fs.ErrNotExist)
	}
	if reason, bad := s.notOffered(first); bad {
		return nil, javaerr.New(javaerr.IOException, "log segment %s cannot be trusted here: %s", match.Name, reason)
	}
	r, err := j.dir.OpenSegment(match)
	if err == nil && !match.InProgress {
		j.served.add(first)
	}
	return r, err
}

// segmentAt is the segment that begins at first. A finalized one beats one in progress.
func (s *Snapshot) segmentAt(first storage.TxID, inProgressOK bool) (match storage.Segment, ok bool) {
	for _, seg := range s.Segments {
		if seg.First == first && (!seg.InProgress || inProgressOK && !ok) {
			match, ok = seg, true
		}
	}
	return match, ok
}

// CheckServed reads the finalized segments again that readers were given since the last call, so that damage is known here as
// soon as a NameNode has met it. They are in memory mostly. No call of a writer waits for that.
func (j *Journal) CheckServed(ctx context.Context) error {
	firsts := j.served.take()
	if len(firsts) == 0 || j.closed.Load() {
		return nil
	}
	s := j.Snapshot()
	var found []*storage.Damage
	for _, seg := range s.Segments {
		if s.isDamaged(seg.First) || seg.InProgress || !firsts[seg.First] {
			continue
		}
		if ctx.Err() != nil {
			return nil //nolint:nilerr // the node stops
		}
		if damage := j.dir.Inspect(seg); damage != nil {
			found = append(found, damage)
		}
	}
	if len(found) == 0 {
		return nil
	}
	return j.markDamaged(found...)
}

// Scrub reads a finalized segment from the disk, see storage.Dir.Scrub, and records damage. No call waits for the reading.
func (j *Journal) Scrub(seg storage.Segment, pace func(bytes int) bool) error {
	if j.Snapshot().isDamaged(seg.First) || seg.InProgress {
		return nil
	}
	if damage := j.dir.Scrub(seg, pace); damage != nil {
		return j.markDamaged(damage)
	}
	return nil
}

func (j *Journal) markDamaged(found ...*storage.Damage) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.runLocked(opSync, func() error {
		for _, damage := range found {
			if j.dir.Stands(damage) {
				j.mark(damage.First, Damaged, damage.Reason)
			}
		}
		return nil
	})
}

// served are finalized segments that readers were given, by their first transactions, until CheckServed looks at them.
type served struct {
	mu     sync.Mutex // held for a look into memory
	firsts map[storage.TxID]bool
}

// mostServed bounds what is remembered if CheckServed is not called.
const mostServed = 4096

func (s *served) add(first storage.TxID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.firsts == nil {
		s.firsts = make(map[storage.TxID]bool)
	}
	if len(s.firsts) < mostServed {
		s.firsts[first] = true
	}
}

func (s *served) take() map[storage.TxID]bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	firsts := s.firsts
	s.firsts = nil
	return firsts
}
