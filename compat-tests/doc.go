// Package compat runs real Hadoop processes against our JournalNode; it has no code except its tests. rules.md lists what
// each test shows, and on which releases. The files, without _test.go:
//
//	about                                                  files
//	what runs in CI and what in make long                  releases; rules writes rules.md
//	what tests share                                       main, cluster, journalset, nothinglost, purging, consumers, journalclient, smalldisk
//	a pair of NameNodes: failovers, kills, more nodes      ha_*, mixed (with Java's nodes); lostwrites is the control
//	one cluster for an hour                                life*
//	two pairs on the same nodes                            ha_nameservices
//	a standby or observer that reads the open segment      tail_*, ha_tailing
//	the answers to calls, beside a Java node's             matrix*, editscache, stream, fencing
//	HTTP and metrics, beside a Java node's                 http, https, loglevel, beans*, prom, exporter, sinks
//	a directory that goes from one kind to the other       swap*, reserve; rolling* under load, by the manual's commands
//	upgrade and rollback, also rolling                     upgrade_stream, ha_upgrade*
//	recoveries and their downloads                         recovery*, ha_recovery
//	kill -9 at any moment                                  kill*
//	missing segments, lost disks                           sync*, wiped
//	damaged files                                          damage (one node), quorumdamage_* (three), putback
//	what a node does on its own harms no NameNode          careful_*
//	full disks                                             diskfull, fullnight
//	slow disks, and disks that fail                        disks_*
//	Kerberos                                               secure*
//	the commands of journalnode                            commands, backup*, restore, edits*, fsck, readme
//	HDFS is down: status and the manual's way back         troubleshooting*, ha_gap
//	figures for docs/internals/performance.md              figures_journals, *_bench, tail_latency
//
// The directories:
//
//	hadoop     fetches releases and starts their processes
//	workload   clients that write
//	oracle     checks that nothing is lost
//	wire       makes calls by hand
//	slowdisk   a real file system on a slow device
//	java       clients that use Hadoop's classes
//	judge      the same histories on Java's nodes and on ours
//	jdk        krb5.conf, keytabs and tickets beside the JDK's
//	earlier    earlier versions of gojn
//	suites     Hadoop's own tests
//	docker     the image
//	bench, demo, fetch   the commands of make bench-java, make demo and make docker-prepare
//
// Environment: COMPAT=required makes a missing program a failure; COMPAT_LONG=1 runs all tests on all their releases (releaseTable);
// CONTROL=java runs the same tests on Java's JournalNodes; GOJN_JOURNALNODE names a binary to test instead of building one; COMPAT_KEEP names
// a directory that keeps configurations and logs.
package compat
