package journal

import (
	"context"
	"fmt"
	"io/fs"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// LastPromisedEpoch returns the promised epoch from the snapshot (Java Journal.getLastPromisedEpoch after checkFormatted). After a restart
// it waits until the last txid is known, because getJournalState also reports that txid to other nodes and to commands.
func (j *Journal) LastPromisedEpoch() (storage.Epoch, error) {
	s, err := j.readable(endUnknown)
	if err != nil {
		return 0, err
	}
	return s.Promised, s.EpochErr
}

// EditLogManifest lists the readable segments from txid since on (Java Journal.getEditLogManifest). It answers from the snapshot. Only if
// the segments have a gap does it first search the directory for a file that an operator has put in. With inProgressOK, it waits after a
// restart until the last txid is known.
func (j *Journal) EditLogManifest(since storage.TxID, inProgressOK bool) (Manifest, error) {
	j.add.Intake.LookForGap(since)
	s, err := j.readable(func(s *Snapshot) bool { return inProgressOK && endUnknown(s) })
	if err != nil {
		return Manifest{}, err
	}
	return manifest(s, since, inProgressOK)
}

// readable returns the snapshot for a read-only call. It goes to the disk only if an epoch file or committed-txid was unreadable, so that a
// repaired file takes effect without a restart.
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
		return s, nil // a read-only call does not wait for mu, so it reports the earlier error
	}
	defer j.mu.Unlock()
	if j.closed.Load() {
		return nil, ErrClosed
	}
	j.readFence()
	j.publish()
	return j.Snapshot(), nil
}

// OpenSegment opens the segment that begins exactly at first, for /getJournal. The error wraps fs.ErrNotExist if there is no such segment,
// or if it is in progress and inProgressOK is false. An in-progress segment that cannot be trusted is refused.
func (j *Journal) OpenSegment(first storage.TxID, inProgressOK bool) (*storage.SegmentReader, error) {
	s, err := j.waitWhile(context.Background(), func(s *Snapshot) bool {
		return inProgressOK && s.rewriting.covers(first) && storage.InProgressAt(s.Segments, first).Name != ""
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
	if err != nil {
		return nil, err
	}
	if !match.InProgress {
		j.add.Served(first)
	}
	r.Urgent = s.Promised > s.Writer
	return r, nil
}

// segmentAt returns the segment that begins at first. It prefers a finalized segment to one in progress.
func (s *Snapshot) segmentAt(first storage.TxID, inProgressOK bool) (match storage.Segment, ok bool) {
	for _, seg := range storage.SegmentsAt(s.Segments, first) {
		if !seg.InProgress || inProgressOK && !ok {
			match, ok = seg, true
		}
	}
	return match, ok
}
