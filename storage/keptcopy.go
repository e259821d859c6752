package storage

import (
	"slices"
	"time"
)

// A KeptCopy describes a retained copy of a journal.
type KeptCopy struct {
	// Name is the name of the copy's directory.
	Name string `json:"name"`
	Origin
	At    time.Time `json:"at"`
	Holds Summary   `json:"holds"`
	// For is the namespace of the journal that replaced the copied journal.
	For Namespace `json:"for"`
	// FormatUndo describes the undo that created the copy. It is nil if a format created the copy.
	Undo *FormatUndo `json:"undo,omitempty"`
}

// An FormatUndo describes how a format is undone on one node.
type FormatUndo struct {
	// Of describes the journal that is being restored on all nodes.
	Of Summary `json:"of"`
	// Reused is set if a format gave the same namespace to a new journal, so that the namespace cannot distinguish the
	// two journals.
	Reused bool `json:"reused"`
	// From is the Name of the local copy to restore, or "" if this node has none.
	From string `json:"from"`
	// Wiped is set if the restored journal must stay out of failovers, like a node that has lost its disk. An empty
	// From implies Wiped.
	Wiped bool `json:"wiped"`
	// Promised is the minimum promised epoch of the restored journal.
	Promised Epoch `json:"promisedEpoch"`
}

// LongestReplaced returns the copy with the highest last txid among those that formats have created since the last undo.
// Choosing by txid keeps a repeated format from hiding the original journal. If none of those copies contains edits,
// found is false.
func LongestReplaced(kept []KeptCopy) (most KeptCopy, found bool) {
	for _, k := range slices.Backward(kept) {
		if k.Undo != nil {
			break
		}
		if k.Holds.Last > most.Holds.Last {
			most, found = k, true
		}
	}
	return most, found
}

// ReplacedUpTo returns the highest txid of a namespace in the copies that formats have made since the last undo, or 0
// if there is none.
func ReplacedUpTo(kept []KeptCopy, namespace Namespace) TxID {
	isForeign := func(r KeptCopy) bool { return r.Undo == nil && r.Holds.Namespace != namespace }
	longest, _ := LongestReplaced(slices.DeleteFunc(slices.Clone(kept), isForeign))
	return longest.Holds.Last
}
