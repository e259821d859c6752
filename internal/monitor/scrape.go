package monitor

import (
	"path"
	"slices"

	"gojn/jnserver"
	"gojn/jnserver/health"
	"gojn/jnserver/journal"
	"gojn/servlet"
)

// Metrics returns the node's current state for /metrics. It does not block on a hung disk.
func (r *Reporter) Metrics() Scrape {
	closed := r.SelfWatch.ClosedJournals()
	node := r.health(jnserver.AllJournals, closed)
	inQuorum := r.InQuorum()
	login := r.Access.Login()
	s := Scrape{
		Ready:                   node.Ready,
		InQuorum:                inQuorum.InQuorum,
		Disks:                   r.SelfWatch.Disks(),
		RPC:                     r.RPCStats(),
		ClientCertificateExpiry: r.ClientTLS.NotAfter(),
		TicketExpiry:            login.TGTExpiry,
		Kerberos:                login.Kerberos,
		LoginFails:              node.LoginError != "",
		HTTPKeyIsStale:          node.HTTPKeyError != "",
		FailingDownloads:        len(node.FailedDownloads()),
	}
	s.EditsCacheUsed, s.EditsCacheSize = r.Node.EditsCache()
	if r.ServerTLS != nil {
		s.ServerCertificateExpiry = r.ServerTLS.NotAfter()
	}
	snapshots := map[string]*journal.Snapshot{}
	for _, j := range r.Node.Journals() {
		snapshots[j.ID()] = j.Snapshot()
	}
	for _, h := range node.Journals {
		c, isClosed := closed[h.JournalID]
		// An absolute path is not a journal but an edits directory that has not been listed yet; see markNotOpen.
		if path.IsAbs(h.JournalID) || c.Gone || (h.Unused && !h.RetiredAt.IsZero()) {
			continue
		}
		isClosed = isClosed && snapshots[h.JournalID] == nil
		if isClosed {
			snapshots[h.JournalID] = &c.Snapshot
		}
		// These faults make the journal unhealthy here but not in /health, because an alert, unlike a failed health check,
		// does not restart the node.
		for _, f := range h.NodeFaults() {
			h.Faults = h.Faults.With(f.Kind, f)
		}
		journalInQuorum := slices.ContainsFunc(inQuorum.Journals, func(q servlet.JournalInQuorum) bool {
			return q.JournalID == h.JournalID && q.InQuorum
		})
		s.Journals = append(s.Journals, ScrapedJournal{
			Journal:             h,
			UnavailablePeers:    r.Peers.UnavailablePeers(h.JournalID),
			InQuorum:            journalInQuorum,
			Nodes:               r.Peers.NodeCount(h.JournalID),
			Snapshot:            snapshots[h.JournalID],
			RunningCallDuration: r.SelfWatch.RunningCallDuration(h.JournalID),
			Closed:              isClosed,
			LastTxIDUnknown:     isClosed && !c.EndKnown,
			UsedByNameNode:      r.usedByNameNode(h),
		})
	}
	return s
}

// usedByNameNode reports whether there is evidence that a NameNode uses the journal, so that it is not merely a copy
// that an operator set aside on a few nodes.
func (r *Reporter) usedByNameNode(h health.Journal) bool {
	configured := r.HasConfiguredJournals && !h.Unused
	return configured || h.LastCall != nil || r.Peers.ExistsOnMajority(h.JournalID)
}
