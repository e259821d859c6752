package journal

import (
	"context"

	"gojn/storage"
)

// Extensions are the interfaces through which a journal calls the features that Java's node lacks (jnserver). Each field may be
// nil. A journal without extensions still serves all calls of a NameNode, but it takes no part in the recovery of a damaged segment, and
// files that an operator puts in count from the next start on.
type Extensions struct {
	Repairs Repairs
	Intake  Intake
	Space   SpaceWatch
	// Served is told of each finalized segment that a reader is given. It must be quick.
	Served func(first storage.TxID)
	// ReplacedUpTo returns the highest txid of a namespace that a format is known to have replaced, or 0. It must not wait.
	ReplacedUpTo func(storage.Namespace) storage.TxID
}

// Repairs repairs segments from the copies of other nodes.
type Repairs interface {
	// ForRecovery tries to repair a segment that cannot be trusted, while the recovery of that epoch waits. The journal's lock is not
	// held.
	ForRecovery(ctx context.Context, first storage.TxID, epoch storage.Epoch)
	// Refill replaces the damaged transactions of a download from url by those of other nodes. The journal's lock is held.
	Refill(ctx context.Context, d *storage.Download, accept SegmentState, url string) error
	// NeededToFinalize reports whether the other nodes' answers show that a writer may be waiting for this node to finalize the segment.
	// The journal's lock is not held.
	NeededToFinalize(ctx context.Context, first storage.TxID) bool
}

// Intake looks for files that an operator has put in. Only OwnChange is called with the journal's lock held.
type Intake interface {
	// Look is called before a NameNode's call that must know of all segments.
	Look()
	// LookForGap is called before a manifest is made of the segments from the txid since on.
	LookForGap(since storage.TxID)
	BeforeClose()
	// OwnChange is called before a segment is started or finalized, and done is called afterwards.
	OwnChange() (done func())
}

// SpaceWatch provides Snapshot.Space. It is called with the journal's lock held.
type SpaceWatch interface {
	// AfterCall is told the result of each call that changes something. begins is set if the call has opened or formatted the journal,
	// or has started a segment.
	AfterCall(op string, begins bool, err error)
	Space() Space
}

func (a *Extensions) fillIn() {
	if a.Intake == nil {
		a.Intake = none{}
	}
	if a.Space == nil {
		a.Space = none{}
	}
	if a.Served == nil {
		a.Served = func(storage.TxID) {}
	}
	if a.ReplacedUpTo == nil {
		a.ReplacedUpTo = func(storage.Namespace) storage.TxID { return 0 }
	}
}

type none struct{}

func (none) Look()                         {}
func (none) LookForGap(storage.TxID)       {}
func (none) BeforeClose()                  {}
func (none) OwnChange() func()             { return func() {} }
func (none) AfterCall(string, bool, error) {}
func (none) Space() Space                  { return Space{} }
