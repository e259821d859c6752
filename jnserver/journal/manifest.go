package journal

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// Manifest lists the segments that can be read from this node (Java RemoteEditLogManifest).
type Manifest struct {
	Logs []ManifestLog
	// Committed is InvalidTxID if unknown; it is always sent, as NameNodes of 3.x need it.
	Committed storage.TxID
}

// ManifestLog is one readable range of transactions. An in-progress one can be read exactly to Last.
type ManifestLog struct {
	First, Last storage.TxID
	InProgress  bool
	// Stale marks an in-progress segment that a writer has gone on without. It is left out of a NameNode's manifest: the NameNode would
	// read it up to the committed txid, but other edits may have been committed at those txids. Leaving it out is safe, because every
	// majority includes a node that has all committed edits.
	Stale bool
}

func (l ManifestLog) String() string { return fmt.Sprintf("[%d,%d]", l.First, l.Last) }

// Finalized is the manifest of all finalized segments.
func (s *Snapshot) Finalized() (Manifest, error) { return manifest(s, 0, false) }

// manifest is Java's Journal.getEditLogManifest and FileJournalManager.getRemoteEditLogs, applied to a snapshot. It lists the finalized
// segments, even damaged ones, with the ranges in their file names. Of the in-progress segments it lists only the newest, and only if that
// segment follows all finalized ones and holds the highest txid that readers may see. Java lists every in-progress file, fails when two
// overlap, and reports the highest txid as the end of the first such file, whichever file holds that txid.
func manifest(s *Snapshot, since storage.TxID, inProgressOK bool) (Manifest, error) {
	m := Manifest{Committed: s.CommittedTxID()}
	if s.CommittedErr != nil {
		return m, s.CommittedErr
	}
	var newest *storage.Segment
	last := storage.TxID(0)
	for i, seg := range s.Segments {
		if seg.InProgress {
			newest = &s.Segments[i]
			continue
		}
		last = max(last, seg.Last)
		if _, bad := s.notOffered(seg.First); bad {
			continue // OpenSegment would refuse this segment
		}
		if seg.First >= since || since <= seg.Last {
			if m.Logs == nil {
				m.Logs = make([]ManifestLog, 0, len(s.Segments)-i)
			}
			m.Logs = append(m.Logs, ManifestLog{First: seg.First, Last: seg.Last})
		}
	}
	if inProgressOK && newest != nil && newest.First > last && s.HighestIn == newest.First && s.Highest >= newest.First && s.Highest >= since {
		if _, bad := s.notOffered(newest.First); !bad {
			// After a restart it is not known which writer the committed txid is from.
			current := s.IsWriting && s.Writing == newest.First && s.Promised == s.Writer
			stale := s.passed == newest.First || !current && m.Committed > s.Highest
			m.Logs = append(m.Logs, ManifestLog{First: newest.First, Last: s.Highest, InProgress: true, Stale: stale})
		}
	}
	return m, m.checkOverlap()
}

// checkOverlap is Java's RemoteEditLogManifest.checkState.
func (m Manifest) checkOverlap() error {
	slices.SortFunc(m.Logs, func(a, b ManifestLog) int {
		return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(a.Last, b.Last))
	})
	for i := 1; i < len(m.Logs); i++ {
		if prev, log := m.Logs[i-1], m.Logs[i]; log.First <= prev.Last {
			return javaerr.New(javaerr.IllegalState, "Invalid log manifest (log %s overlaps %s)\n%s", log, prev, m)
		}
	}
	return nil
}

// String is Java's RemoteEditLogManifest.toString.
func (m Manifest) String() string {
	logs := make([]string, len(m.Logs))
	for i, l := range m.Logs {
		logs[i] = l.String()
	}
	return fmt.Sprintf("[%s] CommittedTxId: %d", strings.Join(logs, ", "), m.Committed)
}
