// Package daemon starts, wires and stops a JournalNode. Run reads the configuration, starts the node and stops it after a signal.
// What a running node watches and reports is below internal/monitor.
//
//	run.go           the process: Run; signals.go, log.go and systemd.go have its ties to the outside
//	daemon.go        start and stop, and which part gets which
//	journals.go      the configuration of the journals; editsdirs.go checks their directories, openjournals.go opens them
//	otherdirs.go     the refusal to start beside the directory in which another release keeps the journals
//	rpc.go, http.go  that of the two servers; beans.go, conf.go and segments.go feed pages; exporters.go serves jmx_exporter's ports
//	descriptors.go   how the limit of open files is shared
//	reload.go        SIGHUP and changed configuration files; reloadsocket.go: journalnode reload
package daemon
