// Package simtests runs seeded histories on whole JournalNodes in one process: the product's own code from the ports down, on disks
// and a network in memory, under the clock of testing/synctest. sim-tests/README.md has what it checks and how to use it.
//
//	history/           the histories, as data: what a seed makes, in words, and shrunk
//	main, report       seeds shared among processes; what was reached, and failures
//	world              one history, step by step
//	network, disk      what is simulated
//	node, damage       a JournalNode's process, and what is done to its files
//	channel, writer,   a NameNode, after Hadoop's IPCLoggerChannel, QuorumJournalManager
//	reader               and RedundantEditLogInputStream
//	operator, undo     upgrades, formats and their undo, joins and growth, as the manual has them
//	hands              what operators do against the manual, and the removal of nodes
//	fsck               fsck --repair
//	tool, backup,      the commands that read the open segment
//	follower
//	ledger             safety
//	progress           liveness while faults last
//	settle, probe      liveness after them, and the truth of /in-quorum and safe-to-restart
//	found,             histories in which it has found bugs
//	followerfound
//	planted, faults    faults that it must find
//	sequel             written histories after the end of some seeds, for rules that chance does not reach
//	replay             the model's outcomes, for compat-tests/judge
//	smallworlds/       short histories in every order
package simtests
