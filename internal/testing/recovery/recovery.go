// Package recovery is the rule by which a NameNode chooses among the copies of a segment, for the tests that play one. It imports
// nothing of the product, so that it can judge the product's answers.
package recovery

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// The reasons for which a NameNode gives a recovery up.
var (
	ErrFinalizedApart = errors.New("finalized copies end differently")
	ErrCommittedLost  = errors.New("the best copy lacks committed transactions")
)

// Copy is a node's answer to prepareRecovery.
type Copy struct {
	Last       int64 // 0: the node lacks the segment
	InProgress bool

	AcceptedIn, WriterEpoch int64
	Committed               int64 // 0 or less: the node knows of none
}

// Message has the getters of PrepareRecoveryResponseProto.
type Message[S State] interface {
	GetSegmentState() S
	GetAcceptedInEpoch() uint64
	GetLastWriterEpoch() uint64
	GetLastCommittedTxId() uint64
}

// State has the getters of SegmentStateProto.
type State interface {
	GetEndTxId() uint64
	GetIsInProgress() bool
}

// CopyOf reads an answer that the generated code has decoded.
func CopyOf[S State](m Message[S]) Copy {
	state := m.GetSegmentState()
	return Copy{
		Last: int64(state.GetEndTxId()), InProgress: state.GetIsInProgress(),
		AcceptedIn: int64(m.GetAcceptedInEpoch()), WriterEpoch: int64(m.GetLastWriterEpoch()), Committed: int64(m.GetLastCommittedTxId()),
	}
}

func (c Copy) finalized() bool { return c.Last != 0 && !c.InProgress }

// Compare is SegmentRecoveryComparator: any copy beats none, and a finalized one beats one in progress. Between two in progress the
// later epoch decides, and only then the length.
func Compare(a, b Copy) int {
	if order := cmp.Compare(a.rank(), b.rank()); order != 0 || a.Last == 0 || a.finalized() {
		return order
	}
	return cmp.Or(cmp.Compare(max(a.AcceptedIn, a.WriterEpoch), max(b.AcceptedIn, b.WriterEpoch)), cmp.Compare(a.Last, b.Last))
}

func (c Copy) rank() int {
	switch {
	case c.Last == 0:
		return 0
	case c.InProgress:
		return 1
	}
	return 2
}

// Choose returns the index of the best copy, the first of equal ones, and what [Check] says of it. There must be at least one answer.
func Choose(copies []Copy) (best int, err error) {
	best = slices.Index(copies, slices.MaxFunc(copies, Compare))
	return best, Check(copies[best], copies...)
}

// Check returns each reason for which a NameNode with these answers would not go on with the best one. If no node has the segment there
// is nothing to recover, and Java looks no further.
func Check(best Copy, copies ...Copy) (err error) {
	if best.Last == 0 {
		return nil
	}
	for _, c := range copies {
		if c.finalized() && c.Last != best.Last {
			err = errors.Join(err, fmt.Errorf("%w: at txids %d and %d", ErrFinalizedApart, best.Last, c.Last))
		}
		if c.Committed > best.Last {
			err = errors.Join(err, fmt.Errorf("txid %d is committed, and %w: it ends at %d", c.Committed, ErrCommittedLost, best.Last))
		}
	}
	return err
}
