package quorum

import (
	"cmp"
	"fmt"
	"slices"

	"gojn/storage"
)

// This file contains the rules for undoing a format. When gojn formats a journal, it keeps a backup copy of the old
// one; see package formatcopy. Every acknowledged edit is stored on a majority, so no edit is lost if a majority gets
// all of its edits and promises back, and no other node votes.

// NodeJournals describes one node's current journal and its backup copies of earlier journals.
type NodeJournals struct {
	Name   string
	Silent bool
	Now    storage.Summary
	Kept   []storage.KeptCopy // oldest first
}

// Replaced describes a journal that a format has replaced. The journal is identified by its contents and never by a
// time, because different formats may have replaced it on different nodes.
type Replaced struct {
	// Of summarizes the longest copy of the journal.
	Of storage.Summary `json:"journal"`
	// Reused is set if a format has created another journal with the same namespace (namenode -initializeSharedEdits
	// -force). Copies are then matched by writer epoch as well, and a node without a copy could have either journal.
	Reused bool `json:"namespaceReused"`
	// Format is the record of the longest copy. It is zero if that copy has already been restored.
	Format storage.KeptCopy `json:"format,omitzero"`
}

// ID returns an identifier for the journal that is the same on all nodes.
func (r Replaced) ID() string {
	if r.Reused {
		return fmt.Sprintf("%d.%d", r.Of.NamespaceID, r.Of.Writer)
	}
	return fmt.Sprint(r.Of.NamespaceID)
}

func (r Replaced) matches(s storage.Summary) bool {
	return s.Namespace == r.Of.Namespace && (!r.Reused || s.Writer == r.Of.Writer)
}

// namespaceReused reports whether a format has created a later journal with the same namespace as n.Kept[i].
func (n NodeJournals) namespaceReused(i int) bool {
	namespace := n.Kept[i].Holds.Namespace
	for _, k := range n.Kept[i:] {
		if k.Undo != nil {
			return false
		}
		if k.For == namespace {
			return true
		}
	}
	return n.Now.Namespace == namespace
}

// newestCopy returns the node's newest copy with the given namespace, and reports whether a format has reused that
// namespace for a later journal.
func (n NodeJournals) newestCopy(namespace storage.Namespace) (storage.Summary, bool) {
	for i, k := range slices.Backward(n.Kept) {
		if k.Undo == nil && k.Holds.Namespace == namespace {
			return k.Holds, n.namespaceReused(i)
		}
	}
	return storage.Summary{}, false
}

// AllReplaced returns the non-empty journals that some node has retained a copy of or has already restored, in
// descending order of their last txid.
func AllReplaced(nodes []NodeJournals) (all []Replaced) {
	var found []Replaced
	for _, n := range nodes {
		for i, k := range n.Kept {
			if k.Undo != nil {
				found = append(found, Replaced{Of: k.Undo.Of, Reused: k.Undo.Reused})
			} else if k.Holds.Last > 0 && k.Holds.NamespaceID != 0 {
				found = append(found, Replaced{Of: k.Holds, Reused: n.namespaceReused(i), Format: k})
			}
		}
	}
	slices.SortStableFunc(found, func(a, b Replaced) int {
		return cmp.Or(
			cmp.Compare(b.Of.Last, a.Of.Last),
			cmp.Compare(b.Of.Writer, a.Of.Writer),
			b.Format.At.Compare(a.Format.At),
		)
	})
	for _, r := range found {
		for _, n := range nodes { // some nodes may have missed the format that reused the namespace
			old, reused := n.newestCopy(r.Of.Namespace)
			undone := slices.ContainsFunc(n.Kept, func(k storage.KeptCopy) bool {
				return k.Undo != nil && k.Undo.Reused && k.Undo.Of == r.Of
			})
			if undone || (reused && old.Writer == r.Of.Writer) {
				r.Reused = true
			}
		}
		if !slices.ContainsFunc(all, func(o Replaced) bool { return o.Reused == r.Reused && o.matches(r.Of) }) {
			all = append(all, r)
		}
	}
	return all
}

// UndoState classifies a node by what it can contribute to undoing a format.
type UndoState string

// Nodes in the states HasJournal and HasCopy count toward the majority that an undo needs. Nodes in the state
// WrittenSinceFormat also count if the edits written since the format are discarded.
const (
	// HasJournal means that the node has the journal and votes, because the format was undone there or never reached
	// it.
	HasJournal UndoState = "has the journal"
	// HasCopy means that the node has a copy, could vote at the time of the format, and has acknowledged no edit since.
	HasCopy UndoState = "has a copy"
	// WrittenSinceFormat is like HasCopy, except that the node has had a writer or received edits since the format.
	WrittenSinceFormat UndoState = "has a copy, and edits from after the format"
	// ContinuedAfterFormat means that the node has received edits that continue the old journal, because its NameNode kept running
	// after the format.
	ContinuedAfterFormat UndoState = "has a copy, and later edits of the same NameNode"
	// HasNoVote means that the node has a copy but could not vote at the time of the format.
	HasNoVote UndoState = "has a copy, but could not vote"
	// HasAmbiguousCopies means that the node has copies of two journals with the same ID. Other nodes may have either journal, so
	// neither copy is restored.
	HasAmbiguousCopies UndoState = "has two copies that cannot be told apart"
	// HasNoCopy means that the node has no copy and is not known to have the journal, although it may vote.
	HasNoCopy UndoState = "has no copy"
	// IsWiped means that the node has the journal's namespace but does not vote.
	IsWiped UndoState = "counts as wiped"
	// IsSilent means that the node has not responded.
	IsSilent UndoState = "does not answer"
)

// Done reports whether the node needs no undo.
func (p UndoState) Done() bool { return p == HasJournal || p == IsWiped }

// copyOf returns the index in n.Kept of the node's copy of r, or -1 if there is none. It also reports whether several
// copies match and cannot be told apart.
func (n NodeJournals) copyOf(r Replaced) (found int, ambiguous bool) {
	found = -1
	for i, k := range n.Kept {
		switch {
		case k.Undo != nil && r.matches(k.Undo.Of):
			found, ambiguous = -1, false
		case k.Undo == nil && r.matches(k.Holds) && (r.Reused || !n.namespaceReused(i)):
			if r.Reused && found >= 0 {
				ambiguous = true
			}
			found = i
		}
	}
	return found, ambiguous
}

// journalsAfter returns the journals that followed n.Kept[i] on the node, including the current one.
func (n NodeJournals) journalsAfter(i int) (later []storage.Summary) {
	for _, k := range n.Kept[i+1:] {
		later = append(later, k.Holds)
	}
	return append(later, n.Now)
}

// undoState classifies the node for the undo of r. If sharedNamespace is set, some nodes may have a different
// journal with the same namespace as r.
func (n NodeJournals) undoState(r Replaced, sharedNamespace bool) UndoState {
	i, ambiguous := n.copyOf(r)
	switch {
	case n.Silent:
		return IsSilent
	case ambiguous:
		return HasAmbiguousCopies
	case i < 0:
		return n.undoStateWithoutCopy(r, sharedNamespace)
	case !n.Kept[i].Holds.Votes:
		return HasNoVote
	}
	old := n.Kept[i].Holds
	part := HasCopy
	for _, s := range n.journalsAfter(i) {
		if s.First > max(old.Last, 1) && s.Writer >= old.Promised { // the old writer can continue, as only newEpoch checks the namespace
			return ContinuedAfterFormat
		}
		if s.Writer > 0 || s.Last > 0 {
			part = WrittenSinceFormat
		}
	}
	return part
}

func (n NodeJournals) undoStateWithoutCopy(r Replaced, sharedNamespace bool) UndoState {
	var undo *storage.FormatUndo // the last undo, unless a format has replaced this namespace since
	formatted := false
	for _, k := range n.Kept {
		if k.Undo != nil {
			undo, formatted = k.Undo, false
		} else if k.Holds.Namespace == r.Of.Namespace {
			undo, formatted = nil, true
		}
	}
	undone := undo != nil && r.matches(undo.Of) && n.Now.Promised >= undo.Promised
	switch {
	case n.Now.Namespace != r.Of.Namespace, formatted, sharedNamespace && !undone:
		return HasNoCopy
	case !n.Now.Votes:
		return IsWiped
	case n.Now.Writer > 0, undone && !undo.Wiped:
		return HasJournal
	}
	return HasNoCopy // the node may vote only because it mistook the formatted nodes for a new cluster
}

// An UndoPlan describes whether and how a journal can be restored after a format.
type UndoPlan struct {
	// States holds the state of each node, in the order in which the nodes were passed to PlanUndo.
	States []UndoState
	// MajorityRestored is set if a majority already has the journal, so a NameNode may be writing to it.
	MajorityRestored bool
	// Possible indicates whether a majority has the journal or can restore it. It is Unknown if that depends on
	// unresponsive nodes.
	Possible Verdict
	// DiscardsEdits is set if the undo needs nodes that were written to after the format. Their newer edits are set aside,
	// although they may have been acknowledged.
	DiscardsEdits bool

	nodes    []NodeJournals
	replaced Replaced
}

// PlanUndo decides whether the journal r can be restored. The nodes slice must cover the entire cluster.
func PlanUndo(nodes []NodeJournals, r Replaced) UndoPlan {
	p := UndoPlan{nodes: nodes, replaced: r}
	have := map[UndoState]int{}
	sharedNamespace := r.Reused || slices.ContainsFunc(nodes, func(n NodeJournals) bool {
		_, reused := n.newestCopy(r.Of.Namespace)
		return reused
	})
	for _, n := range nodes {
		part := n.undoState(r, sharedNamespace)
		p.States = append(p.States, part)
		have[part]++
	}
	need := Majority(len(nodes))
	intact := have[HasJournal] + have[HasCopy]
	p.MajorityRestored = have[HasJournal] >= need
	switch {
	case have[HasAmbiguousCopies] > 0 && !p.MajorityRestored:
		p.Possible = No
	case intact >= need: // so no majority has acknowledged an edit since the format
		p.Possible = Yes
	case intact+have[WrittenSinceFormat] >= need:
		p.Possible = Yes
		p.DiscardsEdits = true
	case intact+have[WrittenSinceFormat]+have[IsSilent] < need:
		p.Possible = No
	}
	return p
}

// LikelyUndo describes the undo that an operator most likely wants.
type LikelyUndo struct {
	UndoPlan
	// Copy is the ID of the journal to restore. It is empty for the default, the journal with the highest last txid.
	Copy string
	// Done names the nodes that need no undo, and Left the responding nodes that still do. Both are set only if the
	// undo has begun or the format reached only a minority.
	Done, Left []string
}

// PlanLikelyUndo plans the undo that an operator most likely wants. It prefers a journal whose undo has begun, or that
// a format has replaced on only a minority. Otherwise it chooses the journal with the highest last txid among those
// that can be restored without discarding edits, since a format that was followed by edits may have been intentional.
// Failing that, it chooses the journal with the highest last txid. It returns the zero value if there is no journal to
// restore.
func PlanLikelyUndo(nodes []NodeJournals) (likely LikelyUndo) {
	for i, r := range AllReplaced(nodes) {
		u := LikelyUndo{UndoPlan: PlanUndo(nodes, r)}
		begun := map[storage.Namespace]bool{} // the namespaces that an undo of r has replaced on some node
		for _, n := range nodes {
			if last := len(n.Kept) - 1; last >= 0 && n.Kept[last].Undo != nil && r.matches(n.Kept[last].Undo.Of) {
				begun[n.Kept[last].Holds.Namespace] = true
			}
		}
		unfinished := false
		for k, n := range nodes {
			if part := u.States[k]; part.Done() {
				u.Done = append(u.Done, n.Name)
			} else if part != IsSilent {
				u.Left = append(u.Left, n.Name)
				hasCopy := part != HasNoCopy
				inFormattedMinority := u.MajorityRestored && hasCopy
				awaitsUndo := begun[n.Now.Namespace] && (!r.Reused || hasCopy)
				if inFormattedMinority || awaitsUndo {
					unfinished = true
				}
			}
		}
		if i > 0 {
			u.Copy = r.ID()
		}
		if unfinished {
			return u
		}
		if i == 0 || (!likely.possibleWithoutLoss() && u.possibleWithoutLoss()) {
			likely = LikelyUndo{UndoPlan: u.UndoPlan, Copy: u.Copy}
		}
	}
	return likely
}

func (p UndoPlan) possibleWithoutLoss() bool { return p.Possible == Yes && !p.DiscardsEdits }

// Votes reports whether the node with the given index votes after the undo. The undo on a non-voting node must wait
// until a majority has restored the journal, or that node would mistake the newly formatted nodes for a new cluster and
// vote.
func (p UndoPlan) Votes(node int) bool {
	state := p.States[node]
	return state == HasJournal || state == HasCopy || (state == WrittenSinceFormat && p.DiscardsEdits)
}

// UndoFor returns the undo to perform on the node with the given index. The node promises the highest epoch that any node
// has promised, before or after the format. Until a majority has restored the journal, the promise also exceeds every
// writer's epoch, in order to fence any NameNode that was left running. Epochs that would raise the promise above
// storage.MaxLearned are ignored.
func (p UndoPlan) UndoFor(node int) storage.FormatUndo {
	u := storage.FormatUndo{Of: p.replaced.Of, Reused: p.replaced.Reused, Wiped: !p.Votes(node)}
	for at, n := range p.nodes {
		journals := []storage.Summary{n.Now}
		if i, ambiguous := n.copyOf(p.replaced); i >= 0 {
			journals = append(n.journalsAfter(i), n.Kept[i].Holds)
			if at == node && !ambiguous {
				u.From = n.Kept[i].Name
			}
		}
		for _, s := range journals {
			if !p.MajorityRestored && s.Writer < storage.MaxLearned {
				u.Promised = max(u.Promised, s.Writer+1)
			}
			if s.Promised <= storage.MaxLearned {
				u.Promised = max(u.Promised, s.Promised)
			}
		}
	}
	return u
}
