// Package compat is the root of the tests that run gojn with real Hadoop processes. The comment of each test states the rule that it
// verifies. CONTRIBUTING.md explains how to add one.
//
// A site ([gojn/compat-tests/hadoop.Site]) is the directory, ports, and processes of one test. A node is a JournalNode,
// and "ours" in identifiers means gojn, as opposed to the Java JournalNode. The writer is the active NameNode or a
// client that takes its place.
//
// Most directories are a topic, such as failover or backup, which make compat-failover or make compat-backup runs.
// The other directories are:
//
//	internal            the fixtures that several topics share; begin with internal/harness
//	hadoop              downloads Hadoop releases and starts their processes, also for the tests of the Helm chart
//	suites              runs Hadoop's own tests
//	bench, demo, fetch  implement make bench-java, make demo, and make docker-prepare
//
// These environment variables control the tests:
//
//	COMPAT=required   fail instead of skipping when a required program is missing
//	COMPAT_LONG=1     run every test, most of them on one release and one mix of nodes (a "long run")
//	COMPAT_LONG=all   run every test on all its releases and mixes, and with its Java control (a "soak run")
//	COMPAT_LONG=rest  the same, but without the releases that COMPAT_LONG=1 takes, except for their controls
//	CONTROL=java      test the Java JournalNode instead of gojn (a "control run")
//	GOJN_JOURNALNODE  test this binary instead of building one
//	COMPAT_KEEP       keep configurations and logs in this directory
package compat
