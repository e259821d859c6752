// Package quorum contains the rules that involve several JournalNodes of a journal. Each rule is a pure function of
// the nodes' responses: the package uses no network, disk or clock. The daemon, the commands, the web UI and the
// metrics all use these rules, and docs/internals/durability.md explains why they are safe.
//
// The writer is the active NameNode. A node votes if it takes part in a failover, by promising the new epoch and
// joining the recovery. A wiped node has lost the record of its promises, and so must not vote.
//
// The files are:
//
//   - quorum.go, node.go: verdicts, and the responses that the rules evaluate
//   - writer.go: whether there is a writer, which nodes are in its quorum, and which may be stopped
//   - edits.go, settled.go: which transactions are committed, or will survive any recovery
//   - vote.go: when a wiped node may vote or accept a writer
//   - help.go: how an operator can restore a wiped node's vote
//   - promise.go: nodes that have promised a higher epoch than the writer's
//   - lost.go: detection of a majority that has lost edits or promises
//   - namespace.go: comparison of the nodes' VERSION files
//   - copies.go, cut.go: when a corrupt segment may be repaired, replaced or truncated
//   - repair.go: the plan for repairing a stopped node
//   - undo.go: the plan for undoing a format
package quorum
