package daemon

import (
	"net/http"
	"path"
	"slices"

	"gojn/internal/monitor/nodemetrics"
	"gojn/jnserver/journal"
	"gojn/servlet"
	"gojn/syncer"
)

// monitoring is what /metrics shows besides what the other parts of the node know.
type monitoring struct {
	nodeMetrics *nodemetrics.Metrics
	disks       *diskWatch
	calls       *callWatch
	members     members
}

// metricsPage answers /metrics.
func (d *Daemon) metricsPage() http.Handler { return d.nodeMetrics.Handler() }

// countEvents makes the metrics, and returns a listener that counts what another one logs.
func (d *Daemon) countEvents(version string, log journal.Listener) journal.Listener {
	d.nodeMetrics = nodemetrics.New(version, d.metricsState)
	return func(jid string, e journal.Event) {
		d.nodeMetrics.Listen(jid, e)
		log(jid, e)
	}
}

// metricsState is what /metrics shows besides what was counted. It waits for no disk that hangs.
func (d *Daemon) metricsState() nodemetrics.State {
	health, inQuorum, login := d.health(), d.inQuorum(), d.access.Login()
	s := nodemetrics.State{
		Ready: health.Ready, InQuorum: inQuorum.InQuorum, Disks: d.disks.metrics(), RPC: d.rpc.Stats(),
		ClientCertificateEnd: d.clientTLS.NotAfter(), TicketEnd: login.TicketEnd,
		Kerberos: login.Kerberos, LoginFails: health.LoginError != "", DownloadsFail: len(health.FailedDownloads()),
	}
	s.EditsCacheUsed, s.EditsCacheSize = d.node.EditsCache()
	if d.serverTLS != nil {
		s.ServerCertificateEnd = d.serverTLS.NotAfter()
	}
	open := map[string]*journal.Snapshot{}
	for _, j := range d.node.Journals() {
		open[j.ID()] = j.Snapshot()
	}
	synced := map[string]syncer.Status{}
	if d.syncer != nil {
		for _, status := range d.syncer.Status() {
			synced[status.JournalID] = status
		}
	}
	for _, h := range health.Journals {
		if path.IsAbs(h.JournalID) {
			continue // an edits directory that is not listed yet: see notOpen
		}
		sync := synced[h.JournalID]
		s.Journals = append(s.Journals, nodemetrics.Journal{
			ID: h.JournalID, Healthy: h.OK(), Writing: h.Writing,
			InQuorum: slices.ContainsFunc(inQuorum.Journals, func(q servlet.JournalInQuorum) bool { return q.JournalID == h.JournalID && q.InQuorum }),
			Nodes:    d.members.of(h.JournalID).nodes, DiskFails: h.DiskError != "", AskedForPurged: len(h.AskedForPurged),
			OldestTxID: h.OldestTxID, LastPurge: h.LastPurge, PurgeOverdue: h.PurgeOverdue,
			Snapshot: open[h.JournalID], Running: d.calls.lasts(h.JournalID),
			Missing: sync.Missing, Waiting: sync.Waiting, Disputed: sync.Disputed, Fetched: sync.Synced, FetchFailed: sync.Failed,
		})
	}
	return s
}
