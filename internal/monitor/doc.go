// Package monitor watches a running node and reports on it. The tests of the complete reports need a running node, and are
// in package daemon.
//
// A [SelfWatch] runs the background checks that find a problem before it causes a NameNode's call to fail:
//
//	selfwatch_inspect.go       probes the disks and the journals' newest files
//	selfwatch_closed.go        scans the directories of journals that are not open
//	selfwatch_disks.go         measures free space
//	selfwatch_diskspace.go     decides when a disk is nearly full
//	selfwatch_calls.go         logs long-running calls
//	selfwatch_pauses.go        logs pauses of the process
//	selfwatch_scrub.go         checks finalized segments for corruption
//	selfwatch_formatcopies.go  logs and expires the saved copies of reformatted journals
//
// A [Reporter] collects the data for the reports:
//
//	health*.go     /health
//	inquorum.go    /in-quorum
//	page*.go       the web UI
//	scrape.go      /metrics
//	statusline.go  the line that systemctl status shows
//
// The other files publish metrics and write the log:
//
//	metrics*.go  the Prometheus metrics, most of which are listed in metrics_tables.go
//	rpc_*.go     Hadoop's beans for the RPC server (Java RpcMetrics and RpcDetailedMetrics), and the log of slow calls
//	eventlog.go  the log of journal events, and the audit log of calls that remove or replace edits
package monitor
