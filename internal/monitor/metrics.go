package monitor

import (
	"path"
	"slices"

	"gojn/internal/fault"
	"gojn/jnserver/journal"
	"gojn/jnserver/syncer"
	"gojn/servlet"
)

// Metrics returns the node's current state for /metrics. It does not block on a hung disk.
func (r *Reporter) Metrics() State {
	closed := r.SelfWatch.ClosedJournals()
	health := r.health(closed)
	inQuorum := r.InQuorum()
	login := r.Access.Login()
	s := State{
		Ready:                   health.Ready,
		InQuorum:                inQuorum.InQuorum,
		Disks:                   r.SelfWatch.Disks(),
		RPC:                     r.RPCStats(),
		ClientCertificateExpiry: r.ClientTLS.NotAfter(),
		TicketExpiry:            login.TGTExpiry,
		Kerberos:                login.Kerberos,
		LoginFails:              health.LoginError != "",
		FailingDownloads:        len(health.FailedDownloads()),
	}
	s.EditsCacheUsed, s.EditsCacheSize = r.Node.EditsCache()
	if r.ServerTLS != nil {
		s.ServerCertificateExpiry = r.ServerTLS.NotAfter()
	}
	snapshots := map[string]*journal.Snapshot{}
	for _, j := range r.Node.Journals() {
		snapshots[j.ID()] = j.Snapshot()
	}
	syncStatuses := map[string]syncer.Status{}
	if r.Syncer != nil {
		for _, status := range r.Syncer.Status() {
			syncStatuses[status.JournalID] = status
		}
	}
	for _, h := range health.Journals {
		c, isClosed := closed[h.JournalID]
		// An absolute path is not a journal but an edits directory that has not been listed yet; see markNotOpen.
		if path.IsAbs(h.JournalID) || c.Gone || !h.RetiredAt.IsZero() {
			continue
		}
		isClosed = isClosed && snapshots[h.JournalID] == nil
		if isClosed {
			snapshots[h.JournalID] = &c.Snapshot
		}
		// Overlapping and unreadable segments make the journal unhealthy here but not in /health, because an alert, unlike
		// a failed health check, does not restart the node.
		if h.Overlap != nil {
			h.Faults = h.Faults.With(fault.Overlap, fault.Overlap.Errorf("%s", h.Overlap))
		}
		journalInQuorum := slices.ContainsFunc(inQuorum.Journals, func(q servlet.JournalInQuorum) bool {
			return q.JournalID == h.JournalID && q.InQuorum
		})
		sync := syncStatuses[h.JournalID]
		s.Journals = append(s.Journals, Journal{
			ID:                  h.JournalID,
			Healthy:             len(h.AllFaults()) == 0,
			Writing:             h.Writing,
			Faults:              h.Faults,
			UnavailablePeers:    r.Peers.UnavailablePeers(h.JournalID),
			InQuorum:            journalInQuorum,
			Nodes:               r.Peers.NodeCount(h.JournalID),
			DiskFails:           h.DiskError != "",
			AskedForPurged:      len(h.AskedForPurged),
			OldestTxID:          h.OldestTxID,
			LastPurge:           h.LastPurge,
			PurgeOverdue:        h.PurgeOverdue,
			Snapshot:            snapshots[h.JournalID],
			RunningCallDuration: r.SelfWatch.RunningCallDuration(h.JournalID),
			Closed:              isClosed,
			LastTxIDUnknown:     isClosed && !c.EndKnown,
			Unformatted:         !h.Formatted && h.OpenError == "",
			UsedByNameNode:      r.usedByNameNode(h),
			MissingSegments:     sync.Missing,
			WaitingSegments:     sync.Waiting,
			DisputedSegments:    sync.Disputed,
			FetchedSegments:     sync.Synced,
			FetchFailures:       sync.Failed,
		})
	}
	return s
}

// usedByNameNode reports whether there is evidence that a NameNode uses the journal, so that it is not merely a copy
// that an operator set aside on a few nodes.
func (r *Reporter) usedByNameNode(h servlet.JournalHealth) bool {
	configured := r.HasConfiguredJournals && !h.Unused
	return configured || h.LastCall != nil || r.Peers.ExistsOnMajority(h.JournalID)
}
