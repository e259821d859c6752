// Package daemon assembles a JournalNode from its components and manages its life cycle. [Run] reads the configuration,
// starts the node, and stops it when a signal arrives. Health checks and metrics are implemented in
// package monitor.
//
// These files manage the process:
//
//	run.go           the entry points Run and Start
//	daemon.go        startup, shutdown, and the wiring of the components
//	signals.go       signal handling and thread dumps
//	systemd.go       readiness, status, and watchdog notifications
//	sdnotify.go      the protocol of those notifications
//	threads*.go      spare threads, and the limits that make them necessary
//	log.go           the log configuration
//	descriptors.go   how the open file limit is divided
//	reload.go        reloading ACLs and keystores
//	sitefiles.go     detecting changes to the configuration files
//	localsocket.go   the Unix sockets through which commands reach a running node
//
// These files set up the journals:
//
//	journals.go      the configuration of the journals, the peer client, and the syncer
//	editsdirs.go     startup checks of the edits directories
//	otherdirs.go     detecting journals in directories that other Hadoop releases use
//	openjournals.go  opening existing journals in the background
//
// These files set up the servers and supply their data:
//
//	listen*.go       opening the ports and checking that clients can reach them, also for "journalnode check"
//	rpc.go           the RPC server
//	http.go          the HTTP and HTTPS server
//	beans.go         /jmx and /prom
//	conf.go          /conf
//	segments.go      /getJournal and /segments
//	exporters.go     the servers that replace the jmx_exporter Java agent
//	sinks.go         the sinks configured in hadoop-metrics2.properties
package daemon
