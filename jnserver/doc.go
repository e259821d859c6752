// Package jnserver implements the JournalNode. A [Node] manages the journals of one process, serves the RPC methods on
// them, and reports their health and metrics.
//
// A [Journal] consists of the core and the extensions. The core is package journal, which implements what a NameNode's call
// does, and package storage below it. The packages below extension add what the Java JournalNode lacks:
//
//	adopt       handles files that an operator copies into a running node's directory
//	fetch       installs missing segments from other nodes
//	formatcopy  keeps a copy of the journal that a format replaces
//	fulldisk    rations the last free space on a disk
//	inspect     detects disk and file problems before they cause an RPC to fail
//	offline     modifies the directory of a stopped node
//	repair      repairs corrupt segments from other nodes' copies
//
// The core imports no extension. It calls them through storage.Extensions and journal.Extensions, and they call the core
// through storage.Access and journal.Access.
//
// The other packages below jnserver are health, which declares what a node reports about itself; editscache, which keeps recent
// edits in memory; and peers, quorum and syncer, which query the other nodes, interpret their responses, and fetch segments.
//
// In this package, the "writer" is the active NameNode, and a "gojn process" is a gojn JournalNode or one of gojn's
// administrative commands. A journal is "named" if it appears in dfs.namenode.shared.edits.dir.
//
// # Files
//
// The node and its journals:
//
//   - node.go defines Config and Node.
//   - journal.go and dir.go connect the core to the extensions.
//   - editsdirs.go finds journals in the edits directories, and open.go opens them.
//   - unnamed.go handles journals that the configuration does not name.
//   - freespace.go frees disk space for one journal by deleting expendable files of any journal.
//
// RPC:
//
//   - methods.go contains the method tables and routes each call to its journal.
//   - methods_read.go, methods_write.go and methods_admin.go contain the handlers.
//   - journalstate.go extends getJournalState for gojn processes.
//   - peerpromises.go tracks the epochs that other nodes have promised.
//   - audit.go reports destructive calls.
//
// Health:
//
//   - health.go assembles the health of each journal, and inspect.go adds the results of disk checks.
//   - participation.go tracks whether the writer is sending its edits to this node.
//   - accepted.go records successful calls. refusals.go and writerproblem.go record failed calls.
//   - readers.go detects NameNodes that need purged edits.
//
// Metrics:
//
//   - metrics.go and info.go build the MBeans.
//   - quantiles.go and history.go record sync latencies.
//   - cacheuse.go reports the size of the edits cache.
package jnserver
