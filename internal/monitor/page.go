package monitor

import (
	"net"
	"os"
	"slices"
	"time"

	"gojn/internal/security/ssl"
	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/servlet"
)

// Page returns the data for the web UI. If adminsOnly is set, meaning that only administrators may read /jmx and /conf,
// Page omits the configuration warnings, the certificate's expiry, and the journal details that the public /health and
// /in-quorum endpoints do not reveal.
func (r *Reporter) Page(adminsOnly bool) servlet.Page {
	p := servlet.Page{
		Address:      withHostName(r.Info.HostAndPort),
		Version:      r.Info.Version,
		Started:      r.StartTime,
		Health:       r.Health(jnserver.AllJournals),
		InQuorum:     r.InQuorum(),
		DiskFullSoon: slices.ContainsFunc(r.SelfWatch.Disks(), func(m DiskState) bool { return m.FullSoon }),
	}
	if adminsOnly {
		return p
	}
	p.Warnings = r.Warnings
	p.Journals = map[string]servlet.PageJournal{}
	if r.ServerTLS != nil {
		p.CertificateEnds = r.ServerTLS.NotAfter()
		p.CertificateSoon = ssl.ExpiresSoon(p.CertificateEnds, time.Now())
	}
	addresses := map[string]string{}
	for _, h := range r.Node.Health() {
		addresses[h.JournalID] = h.Writer
	}
	for _, j := range r.Node.Journals() {
		shown := pageJournal(j.Snapshot())
		shown.Writer = addresses[j.ID()]
		shown.Syncs = syncMinutes(r.Node.SyncHistory(j.ID()))
		shown.Peers, shown.Nodes = r.Peers.Progress(j.ID())
		p.Journals[j.ID()] = shown
	}
	return p
}

// withHostName replaces a wildcard in the address with the machine's name, so that the page shows which node it belongs to.
func withHostName(address string) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil || (host != "" && !net.ParseIP(host).IsUnspecified()) {
		return address
	}
	name, err := os.Hostname()
	if err != nil {
		return address
	}
	return net.JoinHostPort(name, port)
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
