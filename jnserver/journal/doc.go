// Package journal is one journal of a JournalNode (Java org.apache.hadoop.hdfs.qjournal.server.Journal). It accepts edits from one writer,
// the active NameNode, serves them to readers, and takes part in the recovery of a segment when another writer takes over.
//
// # Persist, then answer
//
// What a caller may rely on when a call returns without error:
//
//  1. NewEpoch, and any call that carries a higher epoch: the promise is durable (file and directory synced).
//  2. StartLogSegment: the writer's epoch is durable, then the file exists durably with its header.
//  3. Write: the batch is in the segment file and synced, unless its last transaction was already known to be committed
//     when it arrived; such a batch is written but may not be synced.
//  4. FinalizeLogSegment: every byte of the segment is synced, then the rename is durable.
//  5. PrepareRecovery: the reported part of an in-progress segment is synced, and has every edit that this node acknowledged in it.
//  6. AcceptRecovery: the scanned download, the recovery record and the rename were made durable, in that order.
//
// # Where to find what
//
//	epochs.go                        who may write: NewEpoch, the checks at the start of each request
//	segments.go, write.go            StartLogSegment, Write, FinalizeLogSegment
//	recovery.go, recoverydownload.go PrepareRecovery, AcceptRecovery
//	trust.go                         which segments can be trusted, and so may be served to readers and recoveries
//	read.go, manifest.go, edits.go   what NameNodes read: /getJournal, getEditLogManifest, getJournaledEdits
//	purge.go, discard.go, format.go, upgrade.go, vote.go, missing.go
//	calls.go                         the steps of each call that changes the journal: lock, load the state, run, publish
//	rewrite.go, prepare.go           background work: rewriting the last segment, preparing the next segment's files
//	await.go                         what a NameNode's read-only call waits for
//	snapshot.go, events.go           what readers, health, metrics and the log see
//	extensions.go, access.go          where the journal calls what gojn adds to Java's node, and what those extensions may do to it
//
// # Shape
//
// A Journal is deterministic: it starts no goroutine and reads no clock but the one it is given, and each call runs to completion on its
// caller's goroutine. Only the work of rewrite.go and prepare.go, the deletion of purged files and the search for files that an operator has
// put in run through Env.Background.
//
// Calls that change the journal hold Journal.mu. Read-only calls use the published Snapshot. They wait only for the rewrite of a
// segment or, if a manifest has a gap, for that search. Before a NameNode's read-only call, the server also calls AwaitChanges. The rules
// of the protocol are pure functions, declared next to the calls that apply them.
package journal
