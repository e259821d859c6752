// Package compat tests gojn against real Hadoop processes. It contains only tests. The generated file rules.md lists
// what each test verifies and on which Hadoop releases it runs.
//
// A site ([gojn/compat-tests/hadoop.Site]) is the directory, ports, and processes of one test. A node is a JournalNode,
// and "ours" in identifiers means gojn, as opposed to the Java JournalNode. The writer is the active NameNode or a
// client that takes its place.
//
// The files, named here without _test.go, cover these topics:
//
//	test selection for CI and make long       releases; rules generates rules.md
//	shared fixtures and checks                main, cluster, journalset, nothinglost, purging, fencing, consumers,
//	                                          journalclient, smalldisk
//	failovers, kills, and resizing a quorum   ha_*, mixed (with Java nodes), lostwrites (the negative control)
//	a one-hour soak test                      life*
//	two nameservices on the same nodes        ha_nameservices
//	tailing the in-progress segment           tail_*, ha_tailing
//	RPCs, compared with Java                  matrix*, editscache, stream
//	HTTP and metrics, compared with Java      http, https, loglevel, beans*, prom, exporter, sinks
//	logging and JDK tools                     log4j, properties, jps
//	switching between Java and gojn           swap*, reserve, rolling* (under load, following the manual)
//	upgrades and rollbacks                    upgrade_stream, ha_upgrade*
//	recoveries and their downloads            recovery*, ha_recovery
//	gaps and overlaps in the edit log         continuity*
//	kill -9 at random moments                 kill*
//	missing segments and lost disks           sync*, wiped, purge_restart
//	corrupt files                             damage (one node), quorumdamage_* (three nodes), putback
//	safety of a node's automatic actions      careful_*
//	full disks                                diskfull, fullnight
//	slow and failing disks                    disks_*
//	slow clients; DNS, LDAP, and KDC outages  limits_*
//	Kerberos and group mappings               secure*, samba, groups
//	the journalnode commands                  commands, check, backup*, restore*, edits*, fsck, readme, status_dirs
//	recovering from outages with status       troubleshooting*, advice*, ha_gap
//	docs/internals/performance.md             figures_journals, *_bench, tail_latency
//
// The subdirectories contain helpers and further tests:
//
//	hadoop              downloads Hadoop releases and starts their processes
//	workload            runs HDFS clients that generate load
//	oracle              checks that no acknowledged edit is lost
//	wire                builds and sends raw RPCs
//	slowdisk            mounts a real file system on a slow device
//	java                contains clients that use Hadoop's classes
//	judge               runs the same scenarios on Java JournalNodes and on gojn
//	jdk                 compares the handling of krb5.conf, keytabs, and tickets with the JDK's
//	earlier             tests against earlier versions of gojn
//	power               tests power failures on real file systems
//	suites              runs Hadoop's own tests
//	docker              tests the container image
//	bench, demo, fetch  implement make bench-java, make demo, and make docker-prepare
//
// These environment variables control the tests:
//
//	COMPAT=required   fail instead of skipping when a required program is missing
//	COMPAT_LONG=1     run every test on all its releases (a "long run"; see releaseTable)
//	CONTROL=java      test the Java JournalNode instead of gojn (a "control run")
//	GOJN_JOURNALNODE  test this binary instead of building one
//	COMPAT_KEEP       keep configurations and logs in this directory
package compat
