// Package journal is one journal of a JournalNode (Java org.apache.hadoop.hdfs.qjournal.server.Journal): it accepts edits from one
// writer, gives them to readers, and takes part in the recovery of a segment when another writer takes over.
//
// # Persist, then answer
//
// What a caller may rely on when a call returns without error:
//
//  1. NewEpoch, and any call that carries a higher epoch: the promise is durable (file and directory synced).
//  2. StartLogSegment: the writer's epoch is durable, then the file exists durably with its header.
//  3. Write: the batch is in the segment file and synced, unless its last transaction was already known to be committed
//     when it arrived; then it may be only written.
//  4. FinalizeLogSegment: every byte of the segment is synced, then the rename is durable.
//  5. PrepareRecovery: what it reports of a segment in progress is synced, and covers all that may have been acknowledged.
//  6. AcceptRecovery: the downloaded copy is complete, scanned and durable, then the recovery record, then the rename.
//
// # Where to find what
//
//	epochs.go                        who may write: NewEpoch, the checks at the start of each request
//	segments.go, write.go            StartLogSegment, Write, FinalizeLogSegment
//	recovery.go, recoverydownload.go PrepareRecovery, AcceptRecovery
//	trust.go                         can this segment be trusted? Everything that gives edits away asks here
//	read.go, manifest.go, edits.go   what NameNodes read: /getJournal, getEditLogManifest, getJournaledEdits
//	purge.go, discard.go, format.go, upgrade.go, vote.go, missing.go
//	calls.go                         how a changing call runs: under the lock, with the directory in order, published at its end
//	verify.go, prepare.go            what is done beside the lock: the last segment's rewrite, the next segment's files
//	await.go                         what a NameNode's question waits for
//	snapshot.go, events.go           what readers, health, metrics and the log see
//	additions.go, access.go          where the journal calls what gojn adds to Java's node, and what those additions may do to it
//
// # Shape
//
// A Journal is deterministic: it starts no goroutine and reads no clock but the one it is given, and each call runs to completion
// on its caller's goroutine. Only the work of verify.go and prepare.go, the deletion of purged files and a look for files that were put
// in go to Env.Background. Calls that change something hold Journal.mu. Those that only ask load a published Snapshot, and wait only for
// a verification or, if a manifest has a gap, for a look; AwaitChanges comes before a NameNode's. The rules are functions on values,
// beside the calls that apply them.
package journal
