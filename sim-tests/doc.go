// Package simtests runs seeded histories of operations and faults on a cluster of complete JournalNodes in one process.
// The nodes run the product's own code, with in-memory disks, an in-memory network and the fake clock of
// testing/synctest. See sim-tests/README.md for what the simulation checks and how to use it.
//
// The subdirectories and files, without the suffix _test.go, are:
//
//	history/           generating, printing and shrinking histories
//	main, report       distributing seeds among processes; reporting coverage and failures
//	world              running one history step by step
//	network, disk      the simulated network and disks
//	node, damage       JournalNode processes and the corruption of their files
//	channel, writer,   the NameNode, modeled on Hadoop's IPCLoggerChannel, QuorumJournalManager
//	reader               and RedundantEditLogInputStream
//	operator, undo     documented procedures: upgrades, formats, undo-format, joining and adding nodes
//	mistakes           operator mistakes, and removing nodes
//	fsck               fsck --repair
//	diverged           fsck --repair --history-of
//	firewall           safe-to-restart for a NameNode that refuses connections
//	commands, backup,  the commands that read the open segment
//	follower
//	ledger             safety checks
//	progress           liveness checks during faults
//	afterfaults        liveness checks after the faults stop
//	inquorum           the accuracy of /in-quorum and safe-to-restart
//	outage, advice,    an on-call operator who follows the advice of the status command
//	answers
//	hearsay            the same operator, following any other text that gojn has shown
//	daemons            the NameNodes' directories, their ZKFCs and systemd during an outage
//	disaster           outages in which most nodes lose edits, and what counts as a loss in them
//	change             an operator who changes the set of nodes with change-nodes
//	changefaults       what happens to the cluster between that operator's steps
//	regressions*       histories for bugs that the simulation has found
//	planted*           deliberate bugs that the simulation must detect
//	scripted           fixed scenarios for rules that random histories do not exercise
//	replay             running histories on behalf of compat-tests/judge
//	smallworlds/       an exhaustive search of short histories
package simtests
