// Package history has what happens to a quorum of JournalNodes, as data that follows from a seed. The simulation runs it on nodes in
// memory, and compat-tests/judge on processes under Hadoop's client.
//
// A history is made before it runs, so a step may find nothing to do, as a write by a NameNode that is not active. It is then
// skipped. That is why any part of a history is one too.
package history

import "time"

const (
	// NameNodes is how many NameNodes a history has. They count from 0, as the JournalNodes do.
	NameNodes = 3
	// MaxNodes is how many JournalNodes it has at most.
	MaxNodes = 5
)

// History begins with JournalNodes that run and were just formatted by a NameNode. None is active.
type History struct {
	Seed uint64
	Site
	Steps []Step
}

// Site is the configuration.
type Site struct {
	// Nodes is 1, 3 or 5, until a Grow.
	Nodes int
	// SyncEvery is dfs.journalnode.sync.interval; 0: dfs.journalnode.enable.sync is false.
	SyncEvery time.Duration
	// SyncFormat is dfs.journalnode.enable.sync.format, Tailing dfs.ha.tail-edits.in-progress, SyncedWrites
	// dfs.namenode.edits.noeditlogchannelflush.
	SyncFormat, Tailing, SyncedWrites bool
	// CatchUpInProgress: with Tailing, the NameNodes are those of 2.10. One that takes over reads as a standby does, and by a manifest
	// neither reads beyond a node's committed txid. One of 3.4 takes over by the finalized segments, and reads those whole.
	CatchUpInProgress bool
	// ScrubEvery is the pause between two scrubs.
	ScrubEvery time.Duration
	// PeerDelay is how much longer than to a NameNode a packet takes between JournalNodes, so that what they do by themselves
	// overlaps with the steps.
	PeerDelay time.Duration
	// FullSize: segments are padded and space is reserved as in production. Otherwise both are small, which is much faster.
	FullSize bool
	// StaysDown is a node that is not started again when the faults stop, -1 if none is.
	StaysDown int
	// BusyJournal: the nodes have a second journal, which gets far more edits. Only ForJudge sets it; the simulation has one journal.
	BusyJournal bool
}

// Step is one thing that happens. Its Kind says which fields count.
type Step struct {
	Kind     Kind
	NameNode int
	Node     int
	N        int
	For      time.Duration
	// Pick decides what is left to chance, as which bit or which sectors.
	Pick uint64

	// Of a NameNode's step: the answers to each call come in this Order of nodes, and it goes on with the first majority, or with
	// all that answer soon if it is Patient.
	Order   [MaxNodes]int
	Patient bool
	Mishaps []Mishap
}

// Kind is what a step does.
type Kind int

// What a NameNode does. It dies of a call that no majority answers, as a real one does.
const (
	// Activate ends the NameNode's process, if it has one, and lets a new one become active: an epoch, the recovery, the log read
	// from the last image (N is 0) or from where this NameNode had read it (N is 1), a segment and its first transaction.
	Activate Kind = iota
	// Write writes one batch of N transactions, of which each has a body of Pick bytes.
	Write
	// Roll writes the segment's last transaction, finalizes it and begins the next one.
	Roll
	// Purge takes an image at the end of the finalized segment that has N more after it, and purges the log up to there.
	Purge
	// Shutdown is the first half of Roll, and the end of the process.
	Shutdown
	// Die ends the process. A call that is Held is on its way already, and still arrives at the next Resume.
	Die
	// Resume lets the calls and answers go on that are held.
	Resume
	// Tail reads what is new, as a standby does. It needs no active NameNode. A NameNode that writes is ended first.
	Tail

	// What an administrator does through a NameNode, when all others are ended and none of their calls is on its way. These
	// calls need every node. A Rollback, Discard or Format that fails is repeated before a NameNode becomes active again.

	// Upgrade is Activate with doPreUpgrade and doUpgrade before the segment.
	Upgrade
	// FinalizeUpgrade is doFinalize.
	FinalizeUpgrade
	// Rollback is doRollback, if all nodes say that they can. If N is 1, Node misses it: the administrator has taken it off the
	// NameNode's list for the rollback. A NameNode that hears it again may read what was rolled back, from Java's node too.
	Rollback
	// Discard is an epoch, the recovery, and discardSegments from the segment on that has N more after it.
	Discard
	// Format formats all nodes by force for a new namespace.
	Format
	// Initialize is namenode -initializeSharedEdits -force: a format for the same namespace, an epoch, and the NameNode's own
	// segments after its image, each in one batch. It is repeated like a Format.
	Initialize

	// What happens to a Node.

	// Stop is SIGTERM.
	Stop
	// Kill is SIGKILL: at once if N is 0, else before the Nth change on its disk from now on.
	Kill
	// PowerCut is Kill that also loses what was not synced, in whole or in part.
	PowerCut
	// Start starts it, if it does not run.
	Start
	// Pause stops the process For a time, in which the next steps go on.
	Pause
	// Wipe kills it and gives it an empty disk. It is skipped if a majority would then have forgotten its promises. A NameNode
	// that waits for its epoch dies: see "One history is left" in docs/internals/durability.md.
	Wipe
	// Join formats a wiped node like the others: by the command (N is 0), by a NameNode's format without force (1), or by a copy of
	// VERSION (2).
	Join
	// Grow adds two nodes, by the steps in docs/operations.md.
	Grow

	// What an operator's hands do to a Node.

	// Remove takes the last two of five nodes out, by the steps in docs/operations.md.
	Remove
	// Snapshot takes a copy of its directory, as the disk has it now.
	Snapshot
	// Revert kills it, puts the snapshot back, and starts it. Nothing can detect that, so it is skipped unless each majority
	// has, without this node, all that the node forgets.
	Revert
	// CopyIn gives it a new disk and starts it, and then copies its old directory there, file by file in the order of the names,
	// For so long each. If N is 1 it is restarted afterwards.
	CopyIn
	// Empty removes all files of its journal while it runs, on the conditions of a Wipe. It needs a Join as after one.
	Empty
	// Mislist restarts it with an outdated list of nodes: one that lacks the next node (N is 0), has a node that is gone in its
	// place (1), or lacks this node itself (2). It keeps that list until the faults stop.
	Mislist
	// Clone stops the cluster, and starts a cold copy of it on other hosts beside it. The copy's NameNodes have the right list,
	// but its nodes still have the origin's. The history goes on with the copy. The origin gets a NameNode too, which writes N
	// segments. Only a cluster of three nodes is cloned, and only once.
	Clone
	// Repair stops it, runs fsck --repair, and starts it. If N is above 0, the power is cut before the command's Nth change.
	Repair

	// What happens to a Node's disk. N is which segment is hit, counted from the newest, see Spoil.

	// WrongBit changes one bit, mostly of a transaction.
	WrongBit
	// WrongPlace is a write to the wrong place: it replaces a sector by other transactions.
	WrongPlace
	// LostWrite makes a sector padding again. That may be undetectable, so it is skipped unless each majority has a good copy.
	LostWrite
	// LostFile removes a finalized segment, on the same condition.
	LostFile
	// FailDisk lets the Nth operation from now on fail, and if Pick is odd all after it, until FixDisk. A failed sync loses pages.
	FailDisk
	// SlowDisk lets each sync take For so long, until FixDisk.
	SlowDisk
	// HangDisk lets each change of the disk hang, until FixDisk.
	HangDisk
	// FillDisk leaves N blocks of 4 KiB free, until FixDisk.
	FillDisk
	// FixDisk ends those four.
	FixDisk
	// JumpClock sets the clock by which files are dated For so much forward, or back if N is 1.
	JumpClock

	// Cut loses what host Node sends to host N, until Heal: without a word if Pick is odd, else connections are refused. Hosts
	// from MaxNodes on are NameNodes.
	Cut
	// Far lets the answers of Node to NameNodes take For so much longer, until Heal.
	Far
	// Heal ends all cuts, and brings all nodes near.
	Heal
	// Sleep lets time pass.
	Sleep
	// Probe ends the faults of disks and network, and checks /in-quorum, and safe-to-restart of Node, against the writer.
	Probe
	// UndoFormat is a format by mistake, beside the running NameNodes, and its undo: for a new namespace (N is 0) or for the same
	// (1). Pick decides which nodes it reaches, what is written after it, and which node loses its copy. It ends all faults. An
	// operator whose undo is refused formats again.
	UndoFormat
	// Backup is one run of the command backup, which also saves the beginning of the open segment. It is held at the request that
	// Pick says, for N more steps.
	Backup
	// Follow starts edits dump --follow, which goes on beside the next steps. It is held like a Backup.
	Follow

	// Kinds is the number of kinds.
	Kinds
)

// Mishap is what happens to one call of a NameNode's step on its way to one node.
type Mishap struct {
	Node int
	// Call is which one. The first such call of the step is meant.
	Call Call
	Fate Fate
	// Op is before which change of the disk the node is hit, from 1 on, for Killed, PowerOff and DiskError.
	Op int
	// Onward: all later calls of the step to that node are Lost.
	Onward bool
}

// Call is a method of QJournalProtocol, or one of the names below.
type Call string

// The calls that mishaps name.
const (
	// First is the first call of the step, whichever that is.
	First           Call = "the first call"
	NewEpoch        Call = "newEpoch"
	PrepareRecovery Call = "prepareRecovery"
	AcceptRecovery  Call = "acceptRecovery"
	Finalize        Call = "finalizeLogSegment"
	Manifest        Call = "getEditLogManifest"
	JournaledEdits  Call = "getJournaledEdits"
	StartSegment    Call = "startLogSegment"
	// Reads is every Manifest and JournaledEdits of the step. They can only be Lost.
	Reads Call = "reads"
	// Begin is the journal call with the first transaction of a segment, Journal any other.
	Begin      Call = "the segment's first batch"
	Journal    Call = "journal"
	PreUpgrade Call = "doPreUpgrade"
	DoUpgrade  Call = "doUpgrade"
	DoRollback Call = "doRollback"
	DoDiscard  Call = "discardSegments"
)

// Fate is what becomes of a call.
type Fate int

const (
	// Lost does not arrive, and fails at once.
	Lost Fate = iota
	// AnswerLost arrives, and fails.
	AnswerLost
	// Held arrives after the NameNode's next Resume, and its later calls to that node wait behind it. A NameNode that needs the
	// answer waits as long, as in a garbage collection, while the history goes on; its other steps are skipped meanwhile.
	Held
	// AnswerHeld is the same for the answer of a call that has arrived.
	AnswerHeld
	// Killed is a Kill in the middle of the call.
	Killed
	// PowerOff is a PowerCut there.
	PowerOff
	// DiskError is a FailDisk there.
	DiskError

	// Fates is the number of fates.
	Fates
)

// ByNameNode reports whether NameNode, Order, Patient and Mishaps count for a step of this kind.
func (k Kind) ByNameNode() bool { return k <= Initialize }

// FailsForGood reports whether the step lets a disk fail until FixDisk.
func (s Step) FailsForGood() bool { return s.Kind == FailDisk && s.Pick%2 == 1 }

// Majority is how many of so many nodes a writer needs.
func Majority(nodes int) int { return nodes/2 + 1 }

// Outcome is what came of a step, as far as Hadoop's client and the model of it must agree.
type Outcome struct {
	// State is done, failed, skipped or waits.
	State string
	// Error is for people.
	Error string
	// Read and Acknowledged are the txids that NameNodes have read and written meanwhile.
	Read, Acknowledged []int64
}
