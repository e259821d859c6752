// Package jnserver is the JournalNode: the journals of a process, and the RPC methods, health and metrics over them. The rules of
// one journal, and what is durable when which call returns, are in package journal; the newest edits in memory in package
// editscache.
//
// # Where to look
//
//   - methods.go: the tables of RPC methods, and how a call finds its journal. The methods themselves are in methods_read.go,
//     methods_write.go and methods_admin.go.
//   - node.go, open.go, editsdirs.go: the configuration, opening a journal, the directory that it is in.
//   - unnamed.go: journals that the configuration does not name.
//   - health.go: what health checks see. participation.go and refusals.go: what the node knows of each journal's writer.
//   - metrics.go, quantiles.go, info.go: the MBeans.
package jnserver
