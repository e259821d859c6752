package journal

import (
	"time"

	"gojn/internal/core/storage"
	"gojn/storage/vfs"
)

// Event is something that happened in a journal, typed, for logs and metrics. The core and its additions emit events and know neither.
type Event interface{ event() }

// Listener takes events. It is called on the goroutine of the call that caused the event, under the journal's lock: it must
// be quick and must not call the journal.
type Listener func(jid string, e Event)

type (
	// EditsWritten is one acknowledged batch. Took is write and sync together, Synced the sync alone.
	EditsWritten struct {
		First   storage.TxID
		Txns    int64
		Bytes   int
		Took    time.Duration
		Synced  time.Duration
		Lagging bool // at or below the committed txid: not synced yet
	}
	// PromiseRaised is a new promised epoch, durable.
	PromiseRaised struct {
		Old, New storage.Epoch
		Client   string
	}
	// SegmentStarted is a new open segment. Client is the address of the NameNode that writes it.
	SegmentStarted struct {
		First         storage.TxID
		LayoutVersion int32
		Epoch         storage.Epoch
		Client        string
	}
	// SegmentFinalized is a segment that got its final name.
	SegmentFinalized struct{ First, Last storage.TxID }
	// SegmentAborted is an open segment that was closed without being finalized; the next writer recovers it.
	SegmentAborted struct {
		First, Last storage.TxID
		Reason      string
	}
	// SegmentsVanished are finalized segments, one or more, whose files were removed while this process ran.
	SegmentsVanished struct{ Segments []storage.Segment }
	// SegmentSetAside is a segment file that was renamed out of the log.
	SegmentSetAside struct{ Name, Suffix string }
	// FileAltered is a rename, cut or removal of what has transactions, with its reason. It comes without the journal's lock if a
	// purge or a format has left the file to be deleted later.
	FileAltered storage.Alteration
	// SegmentSynced is a finalized segment that was fetched from another node and is durable here.
	SegmentSynced struct {
		First, Last storage.TxID
		Bytes       int64
	}
	// SegmentBad is a segment whose bytes here cannot be trusted.
	SegmentBad struct {
		First  storage.TxID
		Reason string
	}
	// SegmentTrusted is a SegmentBad no more: everything that was acknowledged of it up to End was found on the disk.
	SegmentTrusted struct{ First, End storage.TxID }
	// RecoveryPrepared is an answer to prepareRecovery.
	RecoveryPrepared struct {
		First  storage.TxID
		Answer RecoveryAnswer
	}
	// RecoveryAccepted is an accepted segment state; Downloaded: a copy was fetched from From.
	RecoveryAccepted struct {
		State      SegmentState
		Epoch      storage.Epoch
		Downloaded bool
		From       string
	}
	// SourceFailed is a node from which an accepted segment could not be downloaded; others are tried.
	SourceFailed struct {
		State SegmentState
		From  string
		Err   error
	}
	// SpaceShort is a disk that is full, or a reserve for it that is not whole; emitted again when that changes.
	SpaceShort struct {
		Problem     error
		Free        vfs.FSInfo
		ReserveLeft int64 // bytes
	}
	// SpaceBack is the end of SpaceShort.
	SpaceBack struct{ Free vfs.FSInfo }
	// EditsCacheLost is what getJournaledEdits cannot answer from any more although it was acknowledged here: NameNodes read it
	// by HTTP.
	EditsCacheLost struct{ Reason string }
	// UpgradeAbandoned is an upgrade of which only the first half was done when a new writer began: the state before it is
	// back.
	UpgradeAbandoned struct{ Reason string }
	// VoteWithheld is a journal that does not know what it has promised, emitted once when that is found.
	VoteWithheld struct{}
	// VoteGranted is the end of VoteWithheld; Note is that of the operator who decided so, emitted at each start until a writer has
	// come, and "" if it was a writer or the other nodes.
	VoteGranted struct{ Note string }
	// RequestRefused is a change of an open journal that ended with an error.
	RequestRefused struct {
		Op  string
		Err error
	}
	// CallRefused is an RPC that ended with an error, also one that was answered from memory or for a journal that is not here.
	// It comes after the call, without the journal's lock.
	CallRefused struct {
		Call   string // the method
		Client string // its address without port
		Err    error
		// Cause is the same for refusals of one writer whose words differ in their numbers only, and not long.
		Cause string
	}
	// TakesPart is a journal in which the writer's segment is open now and was not. It does not come with a roll.
	TakesPart struct{ First storage.TxID }
	// TakesNoPart is the end of TakesPart.
	TakesNoPart struct{ Reason string }
	// Purged is what purgeLogs removed. It comes when that has ended, after the answer.
	Purged struct {
		Min    storage.TxID
		Result storage.PurgeResult
	}
	// PurgedAsked is a NameNode that needs the edits from From on, while those here begin at Oldest. The event comes after the call,
	// without the journal's lock.
	PurgedAsked struct {
		Client       string // its address without port
		From, Oldest storage.TxID
	}
	// SegmentRepaired is a segment whose file was replaced by one that is whole up to Last. Filled transactions came from the nodes
	// From.
	SegmentRepaired struct {
		Name   string
		Last   storage.TxID
		Filled int64
		From   string
	}
	// SegmentCut is a segment in progress that has lost what it had after Last, for Reason. Kept is the name of the old file.
	SegmentCut struct {
		Name, Kept string
		Last       storage.TxID
		Reason     string
	}
	// RepairFailed is a segment that stays as it is for now.
	RepairFailed struct {
		Name string
		Err  error
	}
	// FileAdopted is a finalized segment that an operator has put in, or over a damaged one. It is whole and durable.
	FileAdopted struct{ Name string }
	// FileRejected is a file that an operator has put in and that was renamed to Name + storage.SuffixRejected.
	FileRejected struct{ Name, Reason string }
	// FileWaits is a file that an operator has put in and that does not count before the next start, unless Reason ends.
	FileWaits struct{ Name, Reason string }
)

func (EditsWritten) event()     {}
func (PromiseRaised) event()    {}
func (SegmentStarted) event()   {}
func (SegmentFinalized) event() {}
func (SegmentAborted) event()   {}
func (SegmentsVanished) event() {}
func (SegmentSetAside) event()  {}
func (FileAltered) event()      {}
func (SegmentSynced) event()    {}
func (SegmentBad) event()       {}
func (SegmentTrusted) event()   {}
func (RecoveryPrepared) event() {}
func (RecoveryAccepted) event() {}
func (SourceFailed) event()     {}
func (SpaceShort) event()       {}
func (SpaceBack) event()        {}
func (UpgradeAbandoned) event() {}
func (EditsCacheLost) event()   {}
func (VoteWithheld) event()     {}
func (VoteGranted) event()      {}
func (RequestRefused) event()   {}
func (CallRefused) event()      {}
func (TakesPart) event()        {}
func (TakesNoPart) event()      {}
func (Purged) event()           {}
func (PurgedAsked) event()      {}
func (SegmentRepaired) event()  {}
func (SegmentCut) event()       {}
func (RepairFailed) event()     {}
func (FileAdopted) event()      {}
func (FileRejected) event()     {}
func (FileWaits) event()        {}
