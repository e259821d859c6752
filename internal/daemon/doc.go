// Package daemon is the running JournalNode. Run reads the configuration, starts the node and stops it after a signal.
//
//	daemon.go        starts and stops everything
//	rpc.go, http.go  the two servers; listen.go opens their ports
//	health.go        /health; status.go: the line of systemctl status
//	inquorum.go      /in-quorum, from what internal/monitor/peerwatch says of each journal
//	events.go        the log lines of the journals
//	reload.go        SIGHUP and changed configuration files; reloadsocket.go: journalnode reload
//	check.go         journalnode check, with checkdisk.go, checknet.go and checkmonitoring.go
//	reach.go         whether the node can be reached by its name
//	exporters.go     the ports of jmx_exporter
package daemon
