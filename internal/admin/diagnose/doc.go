// Package diagnose determines what is wrong with a journal from a snapshot of its JournalNodes and NameNodes. It performs no I/O and
// gives no advice; package remedy turns its findings into steps.
//
// The files, in reading order:
//
//   - diagnosis.go has the result and the entry point, Journal.
//   - nodes.go compares each node with the others.
//   - rules.go has the ordered table of rules. The rules themselves are in format.go, editlog.go, lastedits.go, namenodes.go,
//     failover.go, nodes.go, refusals.go, ownlist.go and restore.go.
//   - notes.go reports facts that are not faults.
//   - roll.go decides whether a NameNode may roll.
//   - preconditions.go checks what allow-vote, allow-gap and fsck --repair must know about the NameNodes.
package diagnose
