// Package restore writes a NameNode's storage directory from a backup, and generates the steps that bring up the cluster from it. It
// changes neither the backup nor the cluster.
//
// # Files
//
//	plan.go         planning a restore
//	point.go        resolving a restore point to a txid
//	boundary.go     the operations on either side of that txid
//	dropped.go      the warnings about freed blocks and the trash
//	later.go        refusing a backup that an earlier restore has abandoned
//	livejournal.go  deciding whether a restore keeps the live journal
//	first.go        choosing the NameNode that gets the restored directory
//	directory.go    writing that directory
//	counters.go     the segment that raises the block IDs and generation stamps
//	steps.go        the order of the steps that the operator runs, and of those that undo them
//	script.go       writing the script, from the files in script/
//
// The script's functions:
//
//	main.sh         listing the steps, and running one
//	steps.sh        what each step does
//	site.sh         the host's site files, and its roles
//	directories.sh  renaming and filling the daemons' directories
//	daemons.sh      starting, stopping and querying the host's daemons
//	datanodes.sh    waiting for the DataNodes, and writing a block
//	owner.sh        acting as a daemon's user
//	rehearse.sh     the rehearsal
package restore
