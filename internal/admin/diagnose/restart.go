package diagnose

import (
	"fmt"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/fault"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// A Restart is one journal's verdict on whether some nodes may be restarted.
type Restart struct {
	Journal string `json:"jid"`
	Safe    bool   `json:"safe"`
	Reason  string `json:"reason"`
	// Needed is set if the restart is unsafe because an active NameNode is known to need the nodes, and not because a fact is missing.
	Needed bool `json:"needed,omitempty"`
	// Nodes are the nodes that would be stopped. If there are none, the verdict is about stopping one arbitrary node.
	Nodes []string `json:"nodes,omitempty"`
	// Faults maps the address of each remaining node that is not dependable to its worst fault.
	Faults map[string]fault.Fault `json:"faults,omitempty"`
}

// SafeToRestart returns the verdict of each journal that has the named node, the unsafe ones first. The name is
// host:port, or a host for all nodes on it. An empty name stands for one arbitrary node, and normally requires all
// nodes to be dependable.
func SafeToRestart(journals []Diagnosis, name string) ([]Restart, error) {
	exactly := func(n Node) bool { return n.IsExactly(name) }
	if slices.ContainsFunc(journals, func(d Diagnosis) bool { return slices.ContainsFunc(d.Nodes, exactly) }) {
		return SafeWithout(journals, name, exactly)
	}
	return SafeWithout(journals, name, func(n Node) bool { return n.Is(name) })
}

// SafeWithout is like SafeToRestart, but the stops predicate selects the nodes. The name argument describes them in the
// error that is returned if none matches. If name is empty, every journal gets a verdict.
func SafeWithout(journals []Diagnosis, name string, stops func(Node) bool) ([]Restart, error) {
	var verdicts []Restart
	var known []string
	for _, d := range journals {
		if name == "" || slices.ContainsFunc(d.Nodes, stops) {
			verdicts = append(verdicts, d.CheckRestart(stops))
		}
		known = append(known, Addresses(d.Nodes)...)
	}
	if len(verdicts) == 0 {
		slices.Sort(known)
		return nil, fmt.Errorf("%s is not one of the JournalNodes in dfs.namenode.shared.edits.dir: %s",
			name, strings.Join(slices.Compact(known), ", "))
	}
	slices.SortStableFunc(verdicts, func(a, b Restart) int { return falseFirst(a.Safe, b.Safe) })
	return verdicts, nil
}

// CheckRestart decides whether the nodes for which stops returns true may be restarted. If there are none, it decides
// whether one arbitrary node may be restarted.
func (d Diagnosis) CheckRestart(stops func(Node) bool) Restart {
	stopping := d.Select(stops)
	staying := slices.DeleteFunc(slices.Clone(d.Nodes), stops)
	r := Restart{Journal: d.Journal, Nodes: Addresses(stopping), Faults: map[string]fault.Fault{}}
	var problems []string
	var dependable []bool
	for _, n := range staying {
		dependable = append(dependable, n.Dependable)
		if !n.Dependable {
			problem := n.Problems[0]
			if n.outBySegments {
				problem = "its list of segments shows that it is not receiving edits; " + problem
			}
			problems = append(problems, n.Address+": "+problem)
			r.Faults[n.Address] = n.WorstFault()
		}
	}
	remaining := len(staying) - len(problems)
	if len(stopping) == 0 {
		remaining = max(remaining-1, 0)
	}
	count := fmt.Sprintf("%d of %d nodes, and needs %d", remaining, len(d.Nodes), d.Majority)
	keepsQuorum := quorum.MayStop(len(d.Nodes), dependable, !d.HasWriter())
	onlyCopies := segmentsOnlyOn(stopping, staying)
	lostMajority := d.lostOwnMajority(stopping, staying)
	closed := findSegmentClosed(d)
	switch {
	case d.Idle && d.Count(func(n Node) bool { return n.InQuorum && n.Formatted }) == 0: // There is no quorum to protect or wait for.
		r.Safe = true
		r.Reason = "no NameNode is writing, and no node is ready to accept edits, so there is no quorum to lose"
	case keepsQuorum && len(onlyCopies) > 0:
		r.Reason = "a NameNode could not start or become active unless it has already read txids " + admin.FormatRanges(onlyCopies) +
			": no other node has them"
	case keepsQuorum && lostMajority != "":
		r.Needed = len(stopping) > 0 && d.HasWriter()
		r.Reason = lostMajority
	case keepsQuorum && closed != nil:
		r.Safe = len(stopping) > 0 // No node can save that NameNode, so a pre-stop hook has nothing to wait for.
		r.Reason = closed[0].Text
	case keepsQuorum && !d.HasWriter():
		r.Safe = true
		r.Reason = "no NameNode is writing"
	case keepsQuorum:
		r.Safe = true
		r.Reason = "the active NameNode would still have " + count
	case remaining >= d.Majority:
		r.Reason = "no node was specified, so a restart counts as safe only if all nodes are in the quorum"
	case !d.HasWriter():
		r.Reason = "no NameNode could become active: it could use only " + count
	case len(stopping) == 0 && len(staying)-len(problems) >= d.Majority:
		r.Reason = "if another node stops, the active NameNode would abort at its next edit or roll: it could use only " + count
	default:
		r.Reason = "the active NameNode would abort at its next edit or roll: it could use only " + count
	}
	if !r.Safe {
		r.Needed = r.Needed || d.knownToNeed(stopping, staying)
		r.Reason = strings.Join(append([]string{r.Reason}, problems...), "; ")
	}
	return r
}

// segmentsOnlyOn returns the segments of the stopping nodes that are known to be missing on all staying nodes. It
// ignores staying nodes that do not respond, and returns nil if none responds.
func segmentsOnlyOn(stopping, staying []Node) []storage.Range {
	responding := slices.DeleteFunc(slices.Clone(staying), func(n Node) bool { return n.Error != "" })
	if len(responding) == 0 {
		return nil
	}
	var segments []storage.Range
	for _, n := range stopping {
		for _, segment := range n.Segments {
			if !slices.ContainsFunc(responding, func(other Node) bool { return !other.lacks(segment) }) {
				segments = append(segments, segment)
			}
		}
	}
	return segments
}

// knownOut reports whether the node or its host has shown that the writer cannot depend on it. A node that merely does not respond to this
// command may still respond to the NameNode.
func (n Node) knownOut() bool {
	return !n.Dependable && (n.Error == "" || n.ConnectionRefused || n.TwoInProgress || n.Broken || n.outBySegments)
}

// MayServeWriter reports whether the writer may be sending edits to the node. Unlike mayBeUsed, it also returns true if
// the node's state is unknown.
func (n Node) MayServeWriter() bool { return n.mayBeUsed() || !n.knownOut() }

// knownToNeed reports whether a writer is working now, and would lose its majority without the stopping nodes. A
// staying node that cannot be reached counts as down. A staying node that responds but cannot be fully examined counts
// as up, unless its segments show that it is out of the quorum.
func (d Diagnosis) knownToNeed(stopping, staying []Node) bool {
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
