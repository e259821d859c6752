package monitor

import (
	"math"

	"github.com/prometheus/client_golang/prometheus"

	"gojn/jnserver/journal"
)

func gauge[T any](name, help string, value func(*T) float64, labels ...string) metric[T] {
	return metric[T]{prometheus.NewDesc(name, help, labels, nil), prometheus.GaugeValue, value}
}

func counter[T any](name, help string, value func(*T) float64, labels ...string) metric[T] {
	return metric[T]{prometheus.NewDesc(name, help, labels, nil), prometheus.CounterValue, value}
}

var nodeMetrics = []metric[Scrape]{
	gauge("gojn_ready",
		"1 if the node accepts RPC calls.",
		func(s *Scrape) float64 { return boolValue(s.Ready) }),
	gauge("gojn_in_quorum",
		"1 if /in-quorum reports that this JournalNode is in the quorum.",
		func(s *Scrape) float64 { return boolValue(s.InQuorum) }),
	gauge("gojn_rpc_connections",
		"Open RPC connections.",
		func(s *Scrape) float64 { return float64(s.RPC.Connections) }),
	counter("gojn_rpc_connections_refused_total",
		"RPC connections that were refused because too many were open.",
		func(s *Scrape) float64 { return float64(s.RPC.Refused) }),
	gauge("gojn_rpc_queued_calls",
		"Number of RPC calls that have been received but have not started.",
		func(s *Scrape) float64 { return float64(s.RPC.Queued) }),
	gauge("gojn_rpc_running_calls",
		"Number of RPC calls being processed.",
		func(s *Scrape) float64 { return float64(s.RPC.Running) }),
	gauge("gojn_rpc_request_bytes",
		"Memory reserved for RPC requests.",
		func(s *Scrape) float64 { return float64(s.RPC.RequestBytes) }),
	gauge("gojn_rpc_answer_bytes",
		"Size of the RPC responses waiting to be sent.",
		func(s *Scrape) float64 { return float64(s.RPC.AnswerBytes) }),
	gauge("gojn_edits_cache_bytes",
		"Memory used by the cache of recent edits, which standby NameNodes read over RPC.",
		func(s *Scrape) float64 { return float64(s.EditsCacheUsed) }),
	gauge("gojn_edits_cache_limit_bytes",
		"Capacity of the edits cache; 0 if dfs.ha.tail-edits.in-progress is off.",
		func(s *Scrape) float64 { return float64(s.EditsCacheSize) }),
	certificateExpiry("server", func(s *Scrape) float64 { return timestampValue(s.ServerCertificateExpiry) }),
	certificateExpiry("client", func(s *Scrape) float64 { return timestampValue(s.ClientCertificateExpiry) }),
	gauge("gojn_ticket_end_timestamp_seconds",
		"When the node's own Kerberos ticket expires, as Unix time.",
		func(s *Scrape) float64 { return timestampValue(s.TicketExpiry) }),
	gauge("gojn_login_failing",
		"1 if the KDC rejects the node's login, or is unreachable while the node has no ticket. Requires Kerberos.",
		func(s *Scrape) float64 {
			if !s.Kerberos {
				return unknown
			}
			return boolValue(s.LoginFails)
		}),
	gauge("gojn_http_key_stale",
		"1 if the KDC has replaced the key in the HTTP keytab, so that known hosts get the edits without a ticket.",
		func(s *Scrape) float64 { return boolValue(s.HTTPKeyIsStale) }),
	gauge("gojn_downloads_failing",
		"Number of reachable JournalNodes from which this node cannot download segments.",
		func(s *Scrape) float64 { return float64(s.FailingDownloads) }),
}

// certificateExpiry defines the expiry metric for one of the node's certificates. The use label is "server" for the
// HTTPS port's certificate, or "client" for the certificate presented to other nodes.
func certificateExpiry(use string, value func(*Scrape) float64) metric[Scrape] {
	desc := prometheus.NewDesc("gojn_certificate_end_timestamp_seconds", "When this node's certificate expires.",
		nil, prometheus.Labels{"use": use})
	return metric[Scrape]{desc, prometheus.GaugeValue, value}
}

// ifFormatted wraps value so that the metric is omitted if the journal is unreadable or unformatted.
func ifFormatted(value func(*journal.Snapshot) float64) func(*ScrapedJournal) float64 {
	return func(j *ScrapedJournal) float64 {
		if j.Snapshot == nil || !j.Snapshot.Formatted() {
			return unknown
		}
		return value(j.Snapshot)
	}
}

// ifLastTxIDKnown wraps value so that the metric is omitted if the journal's last txid is unknown.
func ifLastTxIDKnown(value func(*ScrapedJournal) float64) func(*ScrapedJournal) float64 {
	return func(j *ScrapedJournal) float64 {
		if j.LastTxIDUnknown {
			return unknown
		}
		return value(j)
	}
}

// omitZero converts n to a metric value, treating 0 as unknown so that the metric is omitted.
func omitZero(n int64) float64 {
	if n == 0 {
		return unknown
	}
	return float64(n)
}

func ifEpochsKnown(value func(*journal.Snapshot) float64) func(*ScrapedJournal) float64 {
	return ifFormatted(func(s *journal.Snapshot) float64 {
		if s.EpochErr != nil {
			return unknown
		}
		return value(s)
	})
}

func ifCommittedKnown(value func(*journal.Snapshot) float64) func(*ScrapedJournal) float64 {
	return ifFormatted(func(s *journal.Snapshot) float64 {
		if s.CommittedErr != nil || !s.CommittedKnown {
			return unknown
		}
		return value(s)
	})
}

var journalMetrics = []metric[ScrapedJournal]{
	gauge("gojn_journal_healthy",
		"1 if the journal is healthy on this node.",
		func(j *ScrapedJournal) float64 { return boolValue(len(j.Faults) == 0) }, "journal"),
	gauge("gojn_journal_in_quorum",
		"1 if the journal receives the active NameNode's edits, or if no NameNode is writing.",
		func(j *ScrapedJournal) float64 { return boolValue(j.InQuorum) }, "journal"),
	gauge("gojn_journal_writing",
		"1 if the active NameNode has a log segment open on this node.",
		func(j *ScrapedJournal) float64 { return boolValue(j.Writing) }, "journal"),
	gauge("gojn_journal_needed",
		"1 if the journal is configured, has received a NameNode's call, or is known to exist on a majority of nodes.",
		func(j *ScrapedJournal) float64 { return boolValue(j.UsedByNameNode) }, "journal"),
	gauge("gojn_journal_configured_nodes",
		"Number of JournalNodes that dfs.namenode.shared.edits.dir lists for the journal.",
		func(j *ScrapedJournal) float64 { return omitZero(int64(j.Nodes)) }, "journal"),
	gauge("gojn_journal_other_nodes_out",
		"Number of other JournalNodes that are unreachable from this node or known not to accept edits.",
		func(j *ScrapedJournal) float64 {
			if j.UnavailablePeers < 0 {
				return unknown
			}
			return float64(j.UnavailablePeers)
		}, "journal"),
	gauge("gojn_journal_disk_failing",
		"1 if the journal's disk is hung, frozen or read-only, or the node lacks write permission.",
		func(j *ScrapedJournal) float64 { return boolValue(j.DiskError != "") }, "journal"),
	gauge("gojn_journal_oldest_txid",
		"ID of the oldest transaction stored on this node.",
		func(j *ScrapedJournal) float64 { return omitZero(int64(j.OldestTxID)) }, "journal"),
	gauge("gojn_journal_last_purge_timestamp_seconds",
		"When a NameNode last asked this process for a purge, as Unix time.",
		func(j *ScrapedJournal) float64 { return timestampValue(j.LastPurge) }, "journal"),
	gauge("gojn_journal_purge_overdue",
		"1 if, for two days, the journal has held more edits than NameNodes retain and has not been purged.",
		func(j *ScrapedJournal) float64 { return boolValue(j.PurgeOverdue) }, "journal"),
	gauge("gojn_journal_asked_for_purged",
		"Number of NameNodes that need edits that have already been purged.",
		func(j *ScrapedJournal) float64 { return float64(len(j.AskedForPurged)) }, "journal"),
	gauge("gojn_journal_votes",
		"1 if the node takes part in failovers and recoveries.",
		ifFormatted(func(s *journal.Snapshot) float64 { return boolValue(s.Votes()) }), "journal"),
	gauge("gojn_journal_last_written_txid",
		"ID of the last transaction stored durably on this node.",
		ifLastTxIDKnown(ifFormatted(func(s *journal.Snapshot) float64 { return float64(s.Highest) })), "journal"),
	gauge("gojn_journal_committed_txid",
		"ID of the last transaction known to be stored on a majority of the nodes.",
		ifCommittedKnown(func(s *journal.Snapshot) float64 { return float64(s.Committed) }), "journal"),
	gauge("gojn_journal_lag_transactions",
		"Number of committed transactions by which this node is behind.",
		ifLastTxIDKnown(ifCommittedKnown(func(s *journal.Snapshot) float64 { return float64(s.Lag()) })), "journal"),
	gauge("gojn_journal_promised_epoch",
		"Highest epoch that this node has promised. NameNodes with a lower epoch are rejected.",
		ifEpochsKnown(func(s *journal.Snapshot) float64 { return float64(s.Promised) }), "journal"),
	gauge("gojn_journal_writer_epoch",
		"Epoch of the last NameNode that wrote to this node.",
		ifEpochsKnown(func(s *journal.Snapshot) float64 { return float64(s.Writer) }), "journal"),
	gauge("gojn_journal_reserve_bytes",
		"Disk space that the journal holds in reserve in case the disk fills up.",
		ifFormatted(func(s *journal.Snapshot) float64 { return float64(s.Space.Reserve.Left) }), "journal"),
	gauge("gojn_journal_running_call_seconds",
		"Duration of the call that is changing the journal; 0 if there is none.",
		func(j *ScrapedJournal) float64 { return j.RunningCallDuration.Seconds() }, "journal"),
	counter("gojn_journal_fetched_segments_total",
		"Segments that were fetched from other nodes.",
		func(j *ScrapedJournal) float64 { return float64(j.sync().Fetched) }, "journal"),
	counter("gojn_journal_fetch_failures_total",
		"Number of times that no other node could supply a valid copy of a segment.",
		func(j *ScrapedJournal) float64 { return float64(j.sync().Failures) }, "journal"),
}

var faultDesc = prometheus.NewDesc("gojn_journal_fault",
	"1 for each kind of fault that the journal has on this node.",
	[]string{"journal", "kind"}, nil)

var gapDesc = prometheus.NewDesc("gojn_journal_gap_transactions",
	"Number of transactions in each of the newest gaps between this node's log segments, by the gap's first txid.",
	[]string{"journal", "first"}, nil)

var segmentsDesc = prometheus.NewDesc("gojn_journal_segments",
	"Number of log segments by state. Local states are finalized, in_progress and damaged. "+
		"Segments that only other nodes have are missing, waiting (not yet known to be committed) or disputed.",
	[]string{"journal", "state"}, nil)

// ifMeasured wraps value so that the metric is omitted until the disk has been measured.
func ifMeasured(value func(*DiskState) float64) func(*DiskState) float64 {
	return func(d *DiskState) float64 {
		if !d.Measured {
			return unknown
		}
		return value(d)
	}
}

var diskMetrics = []metric[DiskState]{
	gauge("gojn_disk_free_bytes",
		"Free space on the edits directory's file system.",
		ifMeasured(func(d *DiskState) float64 { return float64(d.FreeBytes) }), "directory"),
	gauge("gojn_disk_size_bytes",
		"Total size of the edits directory's file system.",
		ifMeasured(func(d *DiskState) float64 { return float64(d.TotalBytes) }), "directory"),
	gauge("gojn_disk_free_inodes",
		"Free inodes on the edits directory's file system; 0 if it reports no inode counts.",
		ifMeasured(func(d *DiskState) float64 { return float64(d.FreeInodes) }), "directory"),
	gauge("gojn_disk_size_inodes",
		"Total inodes on the edits directory's file system; 0 if it reports no inode counts.",
		ifMeasured(func(d *DiskState) float64 { return float64(d.TotalInodes) }), "directory"),
	gauge("gojn_disk_full_in_seconds",
		"Estimated time until the disk is full at the recent rate; +Inf if unknown or not filling up.",
		ifMeasured(func(d *DiskState) float64 {
			if d.FullIn < 0 {
				return math.Inf(1)
			}
			return d.FullIn.Seconds()
		}), "directory"),
	gauge("gojn_disk_full_soon",
		"1 if the disk is low on space or inodes, or is expected to fill up soon.",
		ifMeasured(func(d *DiskState) float64 { return boolValue(d.FullSoon) }), "directory"),
	gauge("gojn_disk_silent_seconds",
		"How long the disk has been unresponsive; 0 if it is responding.",
		func(d *DiskState) float64 { return d.UnresponsiveFor.Seconds() }, "directory"),
}
