package diagnose

import (
	"slices"

	"gojn/internal/admin"
	"gojn/internal/fault"
	"gojn/jnserver/peers"
)

// OutBySegments reports whether only the node's list of segments shows that it is not receiving edits.
func (n Node) OutBySegments() bool { return n.outBySegments }

// knownOut reports whether the node or its host has shown that the writer cannot depend on it. A node that merely does not respond to this
// command may still respond to the NameNode.
func (n Node) knownOut() bool {
	return !n.Dependable && (n.Error == "" || n.ConnectionRefused || n.TwoInProgress || n.Broken || n.outBySegments)
}

// MayServeWriter reports whether the writer may be sending edits to the node. Unlike mayBeUsed, it also returns true if
// the node's state is unknown.
func (n Node) MayServeWriter() bool { return n.mayBeUsed() || !n.knownOut() }

// KnownToNeed reports whether a writer is working now, and would lose its majority without the stopping nodes. A
// staying node that cannot be reached counts as down. A staying node that responds but cannot be fully examined counts
// as up, unless its segments show that it is out of the quorum.
func (d Diagnosis) KnownToNeed(stopping, staying []Node) bool {
	isOut := func(n Node) bool { return n.knownOut() || (!n.Reachable && !n.Forbidden) }
	remaining := len(slices.DeleteFunc(slices.Clone(staying), isOut))
	mayWork := d.Count(Node.MayServeWriter) >= d.Majority
	return d.HasWriter() && mayWork && remaining < d.Majority && slices.ContainsFunc(stopping, d.isUsed)
}

// isUsed reports whether there is evidence that a writer sends its edits to the node. If a Java node's metrics cannot
// be read, it is unknown whether its in-progress segment is open for writing. The node then counts as used if it is not
// behind, and either the segment grew between the polls or a NameNode is running.
func (d Diagnosis) isUsed(n Node) bool {
	upToDate := n.OnlyByRPC() && n.Writing == admin.WritingUnknown && !n.outBySegments
	return n.mayBeUsed() || (upToDate && (n.growing || slices.ContainsFunc(d.NameNodes, admin.NameNode.IsRunning)))
}

// Unexamined returns the fault of each node that responds, but not fully enough to tell whether it receives the writer's edits.
func (d Diagnosis) Unexamined() map[peers.Peer]fault.Fault {
	faults := map[peers.Peer]fault.Fault{}
	for _, n := range d.Select(func(n Node) bool { return n.Reachable && n.HasFaultKind(fault.Silent) }) {
		faults[n.Peer] = n.WorstFault()
	}
	return faults
}

// LeftOut returns the worst fault of each node that is known not to be dependable, or nil if no NameNode is writing. It
// omits a Java node that seems to be behind only according to its metrics, which may be ten seconds old.
func (d Diagnosis) LeftOut() map[peers.Peer]fault.Fault {
	if !d.HasWriter() || d.Count(func(n Node) bool { return n.Writing == admin.WritingYes }) == 0 {
		return nil
	}
	faults := map[peers.Peer]fault.Fault{}
	for _, n := range d.Select(Node.knownOut) {
		onlyByMetrics := n.Kind == admin.Java && !n.Listed && n.Writing == admin.WritingYes
		if !onlyByMetrics {
			faults[n.Peer] = n.WorstFault()
		}
	}
	return faults
}
