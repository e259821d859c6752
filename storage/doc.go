// Package storage keeps the directory of one journal: the layout and files of Hadoop's
// org.apache.hadoop.hdfs.qjournal.server.JNStorage, so that a Java JournalNode can take the directory over and hand it back.
//
//	on disk                                                         handled by
//	in_use.lock                                                     lock.go
//	current/VERSION                                                 versionfile.go
//	current/last-promised-epoch, last-writer-epoch, committed-txid  epochs.go, epochfile.go, package smallfile
//	current/edits_*                                                 index.go, segments.go, segmentwriter.go, package editlog
//	current/edits_inprogress_N.epoch=E                              recoverydownload.go, draft.go
//	current/gojn.renewed                                            rewrite.go
//	current/paxos/                                                  paxos.go
//	previous/, previous.tmp/, finalized.tmp/                        upgrade.go
//	removed.tmp/                                                    rollback.go
//	formatted.tmp/, current.tmp/                                    format.go
//	gojn.next/                                                      prepared.go
//	gojn.vote                                                       vote.go
//	gojn.retired                                                    retired.go
//	gojn.uncompared                                                 uncompared.go
//	before-restore-TIME/                                            view.go
//
// A View reads a directory, Files changes it, and a Dir does both for the process that holds the directory's lock. startup.go completes or
// undoes an operation that a crash interrupted. supersede.go decides between two files of one segment. A file or directory that holds
// transactions is renamed, truncated or removed only through alter.go. extensions.go and access.go connect this package to the features that
// gojn adds to Java's node. The packages below jnserver/extension describe the files of those features. keptcopy.go declares the record of
// a format's copy, which is also part of a journal's health.
//
// The package does no networking and no logging, starts no goroutine, and uses only the clock and the file system (package vfs)
// that it is given.
package storage
