// Package backup saves a journal's segments and its NameNodes' fsimages. Package restore reads them through a
// [Catalog].
//
// A backup is stored in a target, which is a local or HDFS directory. For each journal the target contains a chain of
// numbered entries. Each entry stores one segment or fsimage, and the hash of the previous entry. The committed prefix
// of the in-progress segment is stored separately, and is called the tail:
//
//	ns1/0000000007/entry.json
//	ns1/0000000007/edits_0000000000000000101-0000000000000000180.zst
//	ns1/tail/0000000000000000195/     the same two files for the tail
//
// The content of an entry never changes. An entry is a directory because neither a local file system nor HDFS renames a
// directory onto a non-empty one. So if two processes append the same entry number, one of them fails, and no lock is
// needed that a crash could leave behind.
//
// A chain is divided into contiguous ranges ("stretch" in entry.json). Within such a range the segments follow each
// other without a gap, and all segments and images are known to belong to the same history: the cluster was not
// restored or rolled back between them. The boundary between two ranges is called a gap, even if no txid is missing
// there. A restore never crosses a gap.
//
// # Files
//
// The stored format:
//
//	entry.go        the metadata of an entry
//	chain.go        listing, appending and reading entries
//	tail.go         storing and replacing the tail
//	prune.go        removing old entries
//
// Making a backup:
//
//	save.go         Target.Save: the order of the steps, and the result
//	savesegment.go  saving finalized segments
//	saveimage.go    saving fsimages
//	savetail.go     saving the in-progress segment
//	session.go      the state that lasts from one Save to the next
//	repair.go       loading, checking and repairing the newest entries
//	readback.go     reading back the files that a restore of the latest transaction needs
//	rewind.go       replacing the entries from a damaged entry.json on
//	rebuild.go      writing their replacements, from the JournalNodes and the old entries
//	namedir.go      reading older fsimages from local NameNode directories
//	metrics.go      the metrics file for Prometheus
//
// Querying the cluster:
//
//	live.go         Source and LiveCluster
//	history.go      detecting a cluster that has diverged from the backup
//	poll.go         polling the NameNodes and JournalNodes, and finding the last acknowledged txid
//	nodes.go        finding and downloading segments on the JournalNodes
//	namenode.go     querying a NameNode over HTTP
//	version.go      discovering the fields of a NameNode's VERSION file
//
// Reading a backup:
//
//	catalog.go      Catalog, the index of a chain, and Target.Verify
//	list.go         Target.List
//	segments.go     access to saved segments for other commands
//	operations.go   iterating over the operations in a segment
//
// Targets and errors:
//
//	target.go       Target
//	place.go        opening a target by name
//	hdfs.go         opening a target in HDFS
//	newtarget.go    rejecting unsuitable locations for a new backup
//	later.go        finding the target that is used since a restore
//	owner.go        preserving the owner of a local target
//
// The package filestore has the interface of a target's file system and implements it for a local directory, and
// hdfsstore implements it for HDFS. The fake cluster of the tests is in internal/testing/backuptest.
package backup
