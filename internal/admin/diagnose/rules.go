package diagnose

import (
	"fmt"
	"slices"

	"gojn/internal/admin"
	"gojn/internal/fault"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// A Cause is the name of a rule, and of the fault that the rule finds.
type Cause string

// The causes. The comments name the fields of Finding that are set.
const (
	MovedAside        Cause = "a restore has moved the journal aside" // Nodes
	ListedTwice       Cause = "a node is listed twice"
	UnknownHost       Cause = "the name of a node does not resolve"   // Nodes
	Formatted         Cause = "the journal was formatted"             // Undo
	ForeignNameNode   Cause = "a NameNode belongs to another cluster" // NameNode
	AllWiped          Cause = "all nodes were wiped"
	StraySegment      Cause = "a minority has an overlapping segment"      // Nodes, Overlap
	Overlap           Cause = "two segments of the edit log overlap"       // Nodes, Overlap
	LostEdits         Cause = "a majority has lost edits or epochs"        // Nodes, Loss
	MissedRollback    Cause = "a standby has missed a rollback"            // NameNode
	StandbyAhead      Cause = "a standby is ahead of the journal"          // NameNode; Nodes and Loss if the nodes are suspected
	ActiveAhead       Cause = "an active NameNode is ahead of the journal" // NameNode
	Diverged          Cause = "the edit logs have diverged"
	MayLackEdits      Cause = "most nodes may have lost edits"     // Nodes
	Hole              Cause = "no node has some txids"             // Range, which is the last hole
	Deposed           Cause = "a deposed NameNode is still active" // NameNode
	DeadActive        Cause = "the active NameNode seems dead"
	UndependableNodes Cause = "a NameNode cannot depend on some nodes" // Nodes
	DeniedSegments    Cause = "some nodes may not read a segment"      // Nodes
	NamespaceConflict Cause = "the nodes have different namespaces"
	SegmentClosed     Cause = "the active NameNode's segment is closed" // NameNode
	Purged            Cause = "a NameNode needs purged edits"           // NameNode, Range
	OtherList         Cause = "a NameNode has another list of nodes"    // NameNode
	ScarceSegment     Cause = "most nodes lack a segment"               // Nodes
	RefusedGap        Cause = "a NameNode was refused for a gap"
	RefusedAgain      Cause = "a NameNode keeps missing edits"
	UnknownWriter     Cause = "an unknown NameNode is writing"
	NoActive          Cause = "no NameNode is active"
	StandbyCannotRead Cause = "a standby cannot read" // NameNode
	NoStandby         Cause = "no standby is running"
	DegradedNodes     Cause = "some nodes have minor faults" // Nodes
)

// A Finding is a fault that a rule has found, with the facts that its remedy needs.
type Finding struct {
	Cause Cause
	// Text describes the fault. It is empty for the faults of single nodes.
	Text string

	Nodes    []Node
	NameNode admin.NameNode
	Range    storage.Range
	Overlap  storage.Overlap
	Loss     quorum.Loss
	Undo     quorum.LikelyUndo
	// EndangersEdits is set if acknowledged edits may be lost when the wrong NameNode becomes active.
	EndangersEdits bool

	transient bool // see Diagnosis.Transient
}

// describe sets the finding's text, and returns the finding as the result of a rule.
func (f Finding) describe(format string, args ...any) []Finding {
	f.Text = fmt.Sprintf(format, args...)
	return []Finding{f}
}

type rule struct {
	cause Cause
	find  func(Diagnosis) []Finding
	// unless, if not nil, disables the rule when it returns true.
	unless func(Diagnosis) bool
	// endangers is copied to Finding.EndangersEdits.
	endangers bool
	// severe is set if a finding ends the diagnosis. The faults that later rules would find may be mere consequences of
	// that finding, and their remedies could do harm. Unless the finding endangers edits itself, the rules for those
	// that do are still applied.
	severe bool
	// always is set if the rule is applied even after the diagnosis has ended.
	always bool
}

// rules lists the rules in the order in which an operator should resolve their findings. The rule for UndependableNodes appears
// twice, because some repairs must not hold up the NameNodes.
var rules = []rule{
	{cause: MovedAside, find: findMovedAside, unless: Diagnosis.IsInUse, endangers: true, severe: true},
	{cause: UnknownHost, find: findUnknownHosts},
	{cause: ListedTwice, find: findListedTwice, severe: true},
	{cause: Formatted, find: findFormat, endangers: true, severe: true},
	{cause: ForeignNameNode, find: findForeignNameNode, severe: true},
	{cause: AllWiped, find: findAllWiped, endangers: true, severe: true},
	{cause: StraySegment, find: findStraySegment, severe: true},
	{cause: Overlap, find: findOverlap, severe: true},
	{cause: LostEdits, find: findLostEdits, unless: awaitsCopiedFiles, endangers: true, severe: true},
	{cause: MissedRollback, find: findMissedRollback, unless: awaitsCopiedFiles, endangers: true, severe: true},
	{cause: StandbyAhead, find: findStandbyAhead, unless: awaitsCopiedFiles, endangers: true, severe: true},
	{cause: ActiveAhead, find: findActiveAhead, unless: awaitsCopiedFiles, endangers: true, severe: true},
	{cause: RefusedGap, find: findRefusedGap, unless: Diagnosis.HasWriter, endangers: true, always: true},
	{cause: MayLackEdits, find: findMayLackEdits, endangers: true},
	{cause: Diverged, find: findConflict, severe: true},
	// Without a later fsimage, the edits of a hole may exist only in the active NameNode's memory.
	{cause: Hole, find: findHole, unless: func(d Diagnosis) bool { return awaitsCopiedFiles(d) || d.hasImageAfterHoles() }, severe: true},

	{cause: Deposed, find: findDeposed},
	{cause: DeadActive, find: findDeadActive, unless: lacksMajority}, // A JournalNode has often died with the same machine.
	{cause: UndependableNodes, find: findNodes(func(d Diagnosis, n Node) bool { return !n.Dependable && !d.RepairCanWait(n) })},
	// Unlike other minor faults, a segment that a node may not read can keep a NameNode from starting.
	{cause: DeniedSegments, find: findNodes(func(_ Diagnosis, n Node) bool { return n.HasFaultKind(fault.SegmentDenied) })},
	{cause: NamespaceConflict, find: findNamespaceConflict},
	{cause: SegmentClosed, find: FindSegmentClosed},
	{cause: Purged, find: findPurged},
	{cause: OtherList, find: findOtherLists},
	{cause: ScarceSegment, find: findScarceSegment, unless: lacksMajority},
	{cause: RefusedAgain, find: findRefusedAgain, unless: Diagnosis.HasWriter},
	{cause: UnknownWriter, find: findUnknownWriter, unless: lacksMajority},
	{cause: NoActive, find: findNoActive, unless: lacksMajority},
	{cause: Hole, find: findHole, unless: func(d Diagnosis) bool { return lacksMajority(d) || !d.hasImageAfterHoles() }},
	{cause: StandbyCannotRead, find: findStandbyCannotRead, unless: lacksMajority},
	{cause: NoStandby, find: findNoStandby, unless: lacksMajority},
	{cause: UndependableNodes, find: findNodes(func(d Diagnosis, n Node) bool { return !n.Dependable && d.RepairCanWait(n) })},
	{cause: DegradedNodes, find: findNodes(func(_ Diagnosis, n Node) bool { return n.Dependable && n.hasFault() })},
}

func applyRules(d Diagnosis) []Finding {
	var findings []Finding
	var endedBy *rule
	for _, r := range rules {
		applies := endedBy == nil || r.always || (r.endangers && !endedBy.endangers)
		if !applies || (r.unless != nil && r.unless(d)) {
			continue
		}
		for _, f := range r.find(d) {
			f.Cause = r.cause
			f.EndangersEdits = r.endangers
			findings = append(findings, f)
			if r.severe {
				endedBy = &r
			}
		}
	}
	return findings
}

// awaitsCopiedFiles reports whether no NameNode can become active until a node adopts files that were copied into its directory. Those
// files may contain the edits that seem lost.
func awaitsCopiedFiles(d Diagnosis) bool {
	return slices.ContainsFunc(d.Nodes, func(n Node) bool {
		return n.HasFaultKind(fault.FileWaits, fault.FileRejected, fault.EpochAddedManually) && d.VoteRemedyFor(n) != quorum.RollEdits
	})
}

// lacksMajority reports whether too few nodes are ready, which by itself explains why no NameNode is active.
func lacksMajority(d Diagnosis) bool { return d.Ready() < d.Majority }
