// Package fsck checks and repairs journals. [Nodes] compares the copies on all running nodes, [Directory] checks one
// local directory, and [Repair.Directory] repairs the directory of a stopped node. Each returns a [Report], which is
// defined in fsck.go. See docs/internals/durability.md for why each repair is safe.
//
// A node votes when it takes part in a failover. If a node's epochs or edits are in doubt, a repair revokes its vote,
// which the manual calls marking the node as wiped.
//
// These files compare running nodes:
//
//	nodes.go         downloading all copies, and waiting for nodes to repair themselves
//	compare.go       comparing epochs, namespaces and segments
//	loss.go          detecting lost edits and votes
//	nodedirs.go      inserting each node's directory into suggested commands
//
// These files check a directory:
//
//	directory.go     finding journals and reading their files
//	view.go          polling the journal's nodes for comparison
//
// These files repair a directory:
//
//	repair.go        locking the directory and executing the plan
//	plan.go          the order of the steps, and the steps for epochs and the vote
//	planversion.go   replacing VERSION
//	planhistory.go   detecting and discarding a diverged edit log
//	plankept.go      finding the end of the edit log that is kept
//	plansegments.go  fetching, repairing and finalizing segments
//	plannamenodes.go checking that no ZKFC can activate the wrong NameNode
//	source.go        the sources of segments: directories, nodes and backups
//	copies.go        comparing and merging copies of a segment
//	cutshort.go      segments that were finalized too short
package fsck
