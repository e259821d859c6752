package health

import (
	"path"
	"slices"

	"gojn/internal/monitor/nodemetrics"
	"gojn/jnserver/journal"
	"gojn/servlet"
	"gojn/syncer"
)

// Metrics is what /metrics shows besides what was counted. It waits for no disk that hangs.
func (r *Reporter) Metrics() nodemetrics.State {
	health, inQuorum, login := r.Health(), r.InQuorum(), r.Access.Login()
	s := nodemetrics.State{
		Ready: health.Ready, InQuorum: inQuorum.InQuorum, Disks: r.Self.Disks(), RPC: r.RPC(),
		ClientCertificateEnd: r.ClientTLS.NotAfter(), TicketEnd: login.TicketEnd,
		Kerberos: login.Kerberos, LoginFails: health.LoginError != "", DownloadsFail: len(health.FailedDownloads()),
	}
	s.EditsCacheUsed, s.EditsCacheSize = r.Node.EditsCache()
	if r.ServerTLS != nil {
		s.ServerCertificateEnd = r.ServerTLS.NotAfter()
	}
	open := map[string]*journal.Snapshot{}
	for _, j := range r.Node.Journals() {
		open[j.ID()] = j.Snapshot()
	}
	synced := map[string]syncer.Status{}
	if r.Syncer != nil {
		for _, status := range r.Syncer.Status() {
			synced[status.JournalID] = status
		}
	}
	for _, h := range health.Journals {
		if path.IsAbs(h.JournalID) {
			continue // an edits directory that is not listed yet: see notOpen
		}
		sync := synced[h.JournalID]
		s.Journals = append(s.Journals, nodemetrics.Journal{
			ID: h.JournalID, Healthy: h.OK(), Writing: h.Writing, Faults: h.Faults, OthersOut: r.Peers.OthersOut(h.JournalID),
			InQuorum: slices.ContainsFunc(inQuorum.Journals, func(q servlet.JournalInQuorum) bool { return q.JournalID == h.JournalID && q.InQuorum }),
			Nodes:    r.Peers.Nodes(h.JournalID), DiskFails: h.DiskError != "", AskedForPurged: len(h.AskedForPurged),
			OldestTxID: h.OldestTxID, LastPurge: h.LastPurge, PurgeOverdue: h.PurgeOverdue,
			Snapshot: open[h.JournalID], Running: r.Self.CallLasts(h.JournalID),
			Missing: sync.Missing, Waiting: sync.Waiting, Disputed: sync.Disputed, Fetched: sync.Synced, FetchFailed: sync.Failed,
		})
	}
	return s
}
