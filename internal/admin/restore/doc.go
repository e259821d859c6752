// Package restore writes a NameNode's storage directory from a backup, and generates the steps that bring up the cluster from it. It
// changes neither the backup nor the cluster.
//
// # Files
//
//	restore.go      planning a restore and writing the directory
//	point.go        resolving a restore point to a txid
//	boundary.go     the operations on either side of that txid
//	livejournal.go  deciding whether a restore keeps the live journal
//	steps.go        the commands that the operator runs after a restore
//	script.go       the script that runs them, from functions.sh, script.sh and rehearse.sh
package restore
