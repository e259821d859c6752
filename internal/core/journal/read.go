package journal

import (
	"context"
	"fmt"
	"io/fs"

	"gojn/internal/base/javaerr"
	"gojn/internal/core/storage"
)

// LastPromisedEpoch is Java's Journal.getLastPromisedEpoch after checkFormatted, from the snapshot. It waits until a start has found
// the log's end, which other nodes and commands get in the same answer.
func (j *Journal) LastPromisedEpoch() (storage.Epoch, error) {
	s, err := j.readable(endUnknown)
	if err != nil {
		return 0, err
	}
	return s.Promised, s.EpochErr
}

// EditLogManifest is what can be read here from since on (Java Journal.getEditLogManifest), from the snapshot. Only if that has
// a gap is the directory looked at first, for a file that an operator has put in. With inProgressOK it waits until a start has
// found the log's end.
func (j *Journal) EditLogManifest(since storage.TxID, inProgressOK bool) (Manifest, error) {
	j.add.Intake.LookForGap(since)
	s, err := j.readable(func(s *Snapshot) bool { return inProgressOK && endUnknown(s) })
	if err != nil {
		return Manifest{}, err
	}
	return manifest(s, since, inProgressOK)
}

// readable is the snapshot for a question. Only while a small file of the journal could not be read does it look at the
// disk again, so that a repaired file is believed without a restart.
func (j *Journal) readable(waits func(*Snapshot) bool) (*Snapshot, error) {
	s, err := j.waitWhile(context.Background(), waits)
	if err != nil {
		return nil, err
	}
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
	s, err := j.waitWhile(context.Background(), func(s *Snapshot) bool {
		return inProgressOK && s.verifying.covers(first) && storage.InProgressAt(s.Segments, first).Name != ""
	})
	if err != nil {
		return nil, err
	}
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
		j.add.Served(first)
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
