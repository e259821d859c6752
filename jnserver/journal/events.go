package journal

import (
	"time"

	"gojn/storage"
	"gojn/storage/vfs"
)

// Event is something that happened in a journal. Listeners turn events into log lines and metrics, so that the core and its extensions
// depend on neither.
type Event interface{ event() }

// Listener receives events. It is called on the goroutine that caused the event, for most events under the journal's lock, so it must be
// quick and must not call the journal.
type Listener func(jid string, e Event)

type (
	// EditsWritten reports an acknowledged batch. Took is the duration of the write and the sync together, Synced that of the sync.
	EditsWritten struct {
		First   storage.TxID
		Txns    int64
		Bytes   int
		Took    time.Duration
		Synced  time.Duration
		Lagging bool // at or below the committed txid: not synced yet
	}
	// PromiseRaised reports that a new promised epoch is durable.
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
	// SegmentsVanished reports one or more finalized segments whose files were removed while this process ran.
	SegmentsVanished struct{ Segments []storage.Segment }
	// SegmentSetAside is a segment file that was renamed out of the log.
	SegmentSetAside struct{ Name, Suffix string }
	// FileAltered reports that a file with transactions was renamed, truncated or removed, and why. It is emitted without the journal's
	// lock if a purge or a format has left the file to be deleted later.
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
	// SegmentTrusted reports that a segment can be trusted again after SegmentBad: its transactions up to End were read from the disk.
	SegmentTrusted struct{ First, End storage.TxID }
	// RecoveryPrepared is an answer to prepareRecovery.
	RecoveryPrepared struct {
		First  storage.TxID
		Answer RecoveryAnswer
	}
	// RecoveryAccepted reports a successful acceptRecovery. If Downloaded is set, the segment was fetched from the URL From.
	RecoveryAccepted struct {
		State      SegmentState
		Epoch      storage.Epoch
		Downloaded bool
		From       string
	}
	// SourceFailed reports that acceptRecovery could not download the segment from the URL From. Any remaining nodes are tried next.
	SourceFailed struct {
		State SegmentState
		From  string
		Err   error
	}
	// SpaceShort reports that the disk is full, or that the reserve file is incomplete. It is emitted again when the problem changes.
	SpaceShort struct {
		Problem     error
		Free        vfs.FSInfo
		ReserveLeft int64 // bytes
	}
	// SpaceBack reports that the problem of the last SpaceShort is over.
	SpaceBack struct{ Free vfs.FSInfo }
	// EditsCacheLost reports that acknowledged edits are missing from the cache of getJournaledEdits. NameNodes read them by HTTP.
	EditsCacheLost struct{ Reason string }
	// UpgradeAbandoned reports that the effect of doPreUpgrade was undone, because a NameNode went on without calling doUpgrade.
	UpgradeAbandoned struct{ Reason string }
	// VoteWithheld reports that the journal does not know what it has promised, and so does not vote. It is emitted once, when the journal
	// finds that out.
	VoteWithheld struct{}
	// VoteGranted reports that the journal votes again. If an operator allowed that, Note is the operator's note, and the event is repeated
	// at each restart until a writer has come. Note is "" if a writer or the other nodes' answers restored the vote.
	VoteGranted struct{ Note string }
	// RequestRefused reports that a call to change an open journal has failed.
	RequestRefused struct {
		Op  string
		Err error
	}
	// CallRefused reports any RPC call that has failed, including a read-only call and a call for a journal that this node lacks. It is
	// emitted after the call, without the journal's lock.
	CallRefused struct {
		Call   string // the method
		Client string // the caller's address without the port
		Err    error
		// Cause is a short key that is the same for a writer's refusals whose messages differ only in their numbers.
		Cause string
	}
	// TakesPart reports that the node has begun or resumed storing the writer's edits, with segment First. An ordinary roll does not emit
	// it.
	TakesPart struct{ First storage.TxID }
	// TakesNoPart reports that the node has stopped storing the writer's edits.
	TakesNoPart struct{ Reason string }
	// Purged reports which files purgeLogs has removed. It is emitted when the removal has ended, which the call does not wait for.
	Purged struct {
		Min    storage.TxID
		Result storage.PurgeResult
	}
	// PurgedAsked reports that a NameNode has asked for the edits from txid From on, but this node's edits begin at Oldest. It is emitted
	// after the call, without the journal's lock.
	PurgedAsked struct {
		Client       string // the NameNode's address without the port
		From, Oldest storage.TxID
	}
	// SegmentRepaired reports that a segment's file was replaced by one that is intact up to txid Last. Filled is the number of
	// transactions that came from other nodes, and From names those nodes.
	SegmentRepaired struct {
		Name   string
		Last   storage.TxID
		Filled int64
		From   string
	}
	// SegmentCut reports that an in-progress segment was truncated after txid Last. Kept is the name under which the old file is kept.
	SegmentCut struct {
		Name, Kept string
		Last       storage.TxID
		Reason     string
	}
	// RepairFailed reports that an attempt to repair a segment has failed. The segment stays as it is for now.
	RepairFailed struct {
		Name string
		Err  error
	}
	// FileAdopted reports that the journal now uses a finalized segment that an operator has put in, possibly over a damaged file. The new
	// file is intact and durable.
	FileAdopted struct{ Name string }
	// FileRejected is a file that an operator has put in and that was renamed to Name + storage.SuffixRejected.
	FileRejected struct{ Name, Reason string }
	// FileWaits reports a file that an operator has put in and that is ignored until the next restart, or until Reason no longer applies.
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
