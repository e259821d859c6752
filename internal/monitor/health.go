package monitor

import (
	"errors"
	"slices"

	"gojn/internal/fault"
	"gojn/jnserver"
	"gojn/jnserver/extension/inspect"
	"gojn/jnserver/syncer"
	"gojn/servlet"
	"gojn/storage"
)

// Health returns the response for /health. It first inspects the disks, and falls back on earlier results for a disk
// that does not respond promptly.
func (r *Reporter) Health() servlet.Health { return r.health(r.SelfWatch.ClosedJournals()) }

func (r *Reporter) health(closed map[string]inspect.ClosedJournal) servlet.Health {
	r.SelfWatch.Inspect()
	h := servlet.Health{
		Ready:      !r.Stopping(),
		Release:    r.Release.String(),
		Asked:      r.Node.Asked(),
		Downloads:  r.Peers.Downloads(),
		LoginError: errorText(r.Access.Login().Problem),
	}
	for _, j := range r.Peers.Health() {
		c, isClosed := closed[j.JournalID]
		if isClosed {
			addClosedJournalScan(&j, c)
		}
		entry := journalHealth(j)
		entry.RetiredAt = r.Peers.RetiredAt(j).UTC()
		addFormatCopies(&entry, c.Kept)
		h.Journals = append(h.Journals, entry)
	}
	for _, j := range r.Node.Journals() {
		if i := journalIndex(h, j.ID()); i >= 0 {
			s := j.Snapshot()
			h.Journals[i].Locked = s.State != storage.NonExistent
			h.Journals[i].Discarded = s.Discarded
			h.Journals[i].Overlap = storage.FindOverlap(s.Segments, s.HighestIn)
			addFormatCopies(&h.Journals[i], j.Kept())
		}
	}
	for _, name := range r.Startup.Overdue() {
		markNotOpen(&h, name)
	}
	if r.Syncer != nil {
		for _, status := range r.Syncer.Status() {
			if i := journalIndex(h, status.JournalID); i >= 0 {
				h.Journals[i].Sync = syncHealth(status)
			}
		}
	}
	return h
}

// addFormatCopies records in h the backup copies that were saved before the journal was reformatted. It also sets
// h.Replaced to describe the format whose copy [formatcopy.LongestReplaced] selects, if there is one.
func addFormatCopies(h *servlet.JournalHealth, kept []storage.KeptCopy) {
	h.Kept = kept
	if k, ok := storage.LongestReplaced(h.Kept); ok {
		h.Replaced = &servlet.Format{
			User:      k.User,
			Client:    k.Client,
			At:        k.At,
			ClusterID: k.Holds.ClusterID,
			LastTxID:  int64(k.Holds.Last),
		}
	}
}

func journalHealth(j jnserver.JournalHealth) servlet.JournalHealth {
	h := servlet.JournalHealth{
		JournalID: j.JournalID, Formatted: j.Formatted, Unused: j.Unused, Faults: j.Faults,
		OpenError: errorText(j.OpenError), VoteError: errorText(j.VoteError),
		SpaceError: errorText(j.Space.Problem), WriterError: errorText(j.WriterError),
		DiskError: errorText(j.DiskError), PurgeOverdue: j.PurgeOverdue,
		OldestTxID: int64(j.OldestTxID), LastPurge: j.LastPurge.UTC(),
	}
	if f, ok := j.Faults.Find(fault.PromisedMore); ok {
		h.PromiseError = f.Text
	}
	if c := j.LastCall; !c.At.IsZero() {
		h.LastCall = &servlet.WriterCall{Client: c.Client, At: c.At.UTC()}
	}
	for _, r := range j.AskedForPurged {
		h.AskedForPurged = append(h.AskedForPurged, servlet.PurgedRequest{Client: r.Client, From: int64(r.From), At: r.At.UTC()})
	}
	if p := j.Participation; p.Writing {
		first := int64(p.First)
		h.Writing = true
		h.WritingSegment = &first
		h.WritingSince = p.Since.UTC()
	} else {
		h.NotWriting = p.Reason
	}
	for _, r := range slices.Backward(j.Refused) { // newest first
		h.Refused = append(h.Refused, servlet.Refusal{
			Call:   r.Call,
			Reason: r.Reason,
			Client: r.Client,
			Count:  r.Count,
			Last:   r.Last.UTC(),
		})
	}
	if !j.Space.AsOf.IsZero() {
		h.Space = &servlet.Space{
			FreeBytes:    j.Space.Free.FreeBytes,
			TotalBytes:   j.Space.Free.TotalBytes,
			FreeInodes:   j.Space.Free.FreeInodes,
			TotalInodes:  j.Space.Free.TotalInodes,
			ReserveBytes: j.Space.Reserve.Left,
			AsOf:         j.Space.AsOf.UTC(),
		}
	}
	for _, b := range j.Bad {
		h.DamagedSegments = append(h.DamagedSegments, servlet.DamagedSegment{
			Name:         b.Name,
			Reason:       b.Why(),
			RepairFailed: b.NotRepaired != nil,
		})
	}
	return h
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// markNotOpen records in h that the named journal or edits directory is not open, because startup is still waiting for
// its disk. An edits directory is listed as if it were a journal, with its path as the ID.
func markNotOpen(h *servlet.Health, name string) {
	const reason = "not open yet: its disk does not answer"
	i := journalIndex(*h, name)
	if i < 0 {
		i = len(h.Journals)
		h.Journals = append(h.Journals, servlet.JournalHealth{JournalID: name})
	}
	j := &h.Journals[i]
	served := j.Formatted && (j.Locked || j.Unused)
	if !served && j.OpenError == "" {
		j.OpenError = reason
		j.NotWriting = reason
		j.Faults = j.Faults.With(fault.DiskFails, errors.New(reason))
	}
}

func journalIndex(h servlet.Health, jid string) int {
	return slices.IndexFunc(h.Journals, func(j servlet.JournalHealth) bool { return j.JournalID == jid })
}

func syncHealth(s syncer.Status) *servlet.Sync {
	h := &servlet.Sync{
		MissingSegments: s.Missing, WaitingSegments: s.Waiting, DisputedSegments: s.Disputed,
		PeersAnswered: s.PeersAnswered, PeersAsked: s.PeersAsked, LastError: errorText(s.LastError),
	}
	if !s.LastRound.IsZero() {
		at := s.LastRound.UTC()
		h.LastRound = &at
	}
	return h
}
