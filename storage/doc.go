// Package storage keeps the directory of one journal: the layout and files of Hadoop's
// org.apache.hadoop.hdfs.qjournal.server.JNStorage, so that a Java JournalNode can take the directory over and hand it back.
//
//	on disk                                                         handled by
//	in_use.lock                                                     lock.go
//	current/VERSION                                                 versionfile.go
//	current/last-promised-epoch, last-writer-epoch, committed-txid  epochs.go, package smallfile
//	current/edits_*                                                 index.go, segments.go, segmentwriter.go, package editlog
//	current/edits_inprogress_N.epoch=E                              recoverydownload.go
//	current/edits_*, put in by an operator; edits_*.rejected        intake.go, intakerule.go
//	current/gojn.refused                                            putin.go
//	current/paxos/                                                  paxos.go
//	previous/, previous.tmp/, finalized.tmp/                        upgrade.go
//	removed.tmp/                                                    rollback.go
//	formatted.tmp/, current.tmp/                                    formatjournal.go
//	gojn.replaced.N/                                                kept.go, exchange.go, keeper.go
//	edits.sync/                                                     peerfetch.go, repair.go
//	gojn.vote                                                       vote.go
//	gojn.reserve                                                    fulldisk.go, package reserve
//
// startup.go completes or undoes what a crash interrupted. supersede.go decides between two files of one segment. Each rename, cut and
// removal of what has transactions goes through alter.go.
//
// The package does no networking and no logging, starts no goroutine, and uses only the clock and the file system (package vfs)
// that it is given.
package storage
