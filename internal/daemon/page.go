package daemon

import (
	"slices"

	"gojn/internal/monitor/nodemetrics"
	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/servlet"
)

// page is what the page at / shows, from memory. Where only administrators see /jmx and /conf, it has no more than /health and
// /in-quorum, which are for all.
func (d *Daemon) page(adminsOnly bool) servlet.Page {
	p := servlet.Page{Address: d.info.HostAndPort, Version: d.info.Version, Started: d.began, Health: d.health(), InQuorum: d.inQuorum(),
		DiskFullSoon: slices.ContainsFunc(d.disks.metrics(), func(m nodemetrics.Disk) bool { return m.FullSoon })}
	if adminsOnly {
		return p
	}
	p.Warnings, p.Journals = d.warnings, map[string]servlet.PageJournal{}
	if d.serverTLS != nil {
		p.CertificateEnds = d.serverTLS.NotAfter()
	}
	addresses := map[string]string{}
	for _, h := range d.node.Health() {
		addresses[h.JournalID] = h.Writer
	}
	for _, j := range d.node.Journals() {
		shown := pageJournal(j.Snapshot())
		shown.Writer = addresses[j.ID()]
		shown.Syncs = syncMinutes(d.node.SyncHistory(j.ID()))
		shown.Peers, shown.Nodes = d.watch.Progress(j.ID())
		p.Journals[j.ID()] = shown
	}
	return p
}

// visit has the other nodes asked for the page, if that shows them.
func (d *Daemon) visit(adminsOnly bool) func(jid string) {
	if adminsOnly {
		return nil
	}
	return d.watch.Visit
}

func pageJournal(s *journal.Snapshot) servlet.PageJournal {
	j := servlet.PageJournal{
		Promised: int64(s.Promised), WriterEpoch: int64(s.Writer),
		LastTxID: int64(s.Highest), Lag: jnserver.CurrentLagTxns(s), LastWrite: s.LastWrite, Segments: segmentRanges(s),
	}
	if s.EpochErr != nil {
		j.Promised, j.WriterEpoch = -1, -1
	}
	return j
}

func syncMinutes(history []jnserver.SyncMinute) []servlet.SyncMinute {
	list := make([]servlet.SyncMinute, len(history))
	for i, m := range history {
		list[i] = servlet.SyncMinute{Ends: m.Ends, Median: m.Median, Most: m.Most}
	}
	return list
}
