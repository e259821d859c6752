// Package admin queries a journal's JournalNodes, whether they run gojn or Java, and its NameNodes. It works on any
// machine that has the Hadoop configuration (the site files). Its subpackages implement the operator commands and
// return their results as values, which cmd/journalnode prints.
//
// [Open] returns a [Cluster]. Polling one of its journals yields a [Quorum], with one [Node] for each JournalNode.
//
// A node's segments are queried by RPC, and the rest of its state by HTTP. A secure cluster allows RPC only to
// NameNodes and JournalNodes, so without a JournalNode's keytab all queries use HTTP. The Java JournalNode cannot list
// its segments that way.
//
// These files set up a Cluster:
//
//	cluster.go       Cluster and its options
//	login.go         Kerberos credentials
//	discover.go      discovery of journals that are missing from the configuration
//	lists.go         other lists of nodes than the configured one, and the list that each daemon runs with
//	retire.go        the check that a journal has no NameNode any more
//
// These files query JournalNodes:
//
//	node.go          the state of one node
//	querynode.go     the RPC and HTTP queries for that state
//	quorum.go        polls of all nodes of a journal
//	snapshot.go      the input for diagnosing a journal
//	counters.go      a cheap test for new edits
//	namespace.go     namespace IDs and cluster IDs
//	version.go       the contents of VERSION files
//	journaldir.go    the path of a journal on its node
//
// These files handle segments:
//
//	download.go      downloads of finalized segments
//	opensegment.go   incremental reads of the in-progress segment
//	local.go         downloads into a journal on this machine
//	ranges.go        helpers for txid ranges
//
// These files deal with NameNodes:
//
//	site.go          their configured addresses
//	nameservice.go   which nameservice writes a journal
//	namenodes.go     their state
//	tailer.go        how a standby follows the edit log
//	fencing.go       how long its ZKFC would wait for a dead machine
//	ownlist.go       the JournalNodes that they actually use
//	caller.go        authenticated connections
//	rolledits.go     rolling the edit log, and querying the last synced txid
package admin
