// Package restart decides whether JournalNodes may be stopped, for safe-to-restart and for the steps of other commands. It performs no I/O.
package restart

import (
	"fmt"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/fault"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// A Verdict is one journal's verdict on whether some nodes may be restarted.
type Verdict struct {
	Journal string `json:"jid"`
	Safe    bool   `json:"safe"`
	Reason  string `json:"reason"`
	// Needed is set if the restart is unsafe, and a NameNode that works may be writing to the nodes.
	Needed bool `json:"needed,omitempty"`
	// Nodes are the nodes that would be stopped. If there are none, the verdict is about stopping one arbitrary node.
	Nodes []string `json:"nodes,omitempty"`
	// Faults maps the address of each remaining node that is not dependable to its worst fault.
	Faults map[string]fault.Fault `json:"faults,omitempty"`
}

// CheckNamed returns the verdict of each journal that has the named node, the unsafe ones first. The name is
// host:port, or a host for all nodes on it. An empty name stands for one arbitrary node, and normally requires all
// nodes to be dependable.
func CheckNamed(journals []diagnose.Diagnosis, name string) ([]Verdict, error) {
	exactly := func(n diagnose.Node) bool { return n.IsExactly(name) }
	if slices.ContainsFunc(journals, func(d diagnose.Diagnosis) bool { return slices.ContainsFunc(d.Nodes, exactly) }) {
		return CheckSelected(journals, name, exactly)
	}
	return CheckSelected(journals, name, func(n diagnose.Node) bool { return n.Is(name) })
}

// CheckSelected is like CheckNamed, but the stops predicate selects the nodes. The name argument describes them in the
// error that is returned if none matches. If name is empty, every journal gets a verdict.
func CheckSelected(journals []diagnose.Diagnosis, name string, stops func(diagnose.Node) bool) ([]Verdict, error) {
	return checkEach(journals, name, stops, Check)
}

// CheckAfterStart is like CheckNamed without a name, for a node that waits for a roll after its start. It does not wait for
// a NameNode that refuses connections, which cannot be asked to roll.
func CheckAfterStart(journals []diagnose.Diagnosis) ([]Verdict, error) {
	return checkEach(journals, "", func(diagnose.Node) bool { return false }, CheckAsDiagnosed)
}

func checkEach(
	journals []diagnose.Diagnosis, name string, stops func(diagnose.Node) bool,
	check func(diagnose.Diagnosis, func(diagnose.Node) bool) Verdict,
) ([]Verdict, error) {
	var safe, unsafe []Verdict
	var known []string
	for _, d := range journals {
		if name == "" || slices.ContainsFunc(d.Nodes, stops) {
			if verdict := check(d, stops); verdict.Safe {
				safe = append(safe, verdict)
			} else {
				unsafe = append(unsafe, verdict)
			}
		}
		known = append(known, diagnose.Addresses(d.Nodes)...)
	}
	if len(safe)+len(unsafe) == 0 {
		slices.Sort(known)
		return nil, fmt.Errorf("%s is not one of the JournalNodes in dfs.namenode.shared.edits.dir: %s",
			name, strings.Join(slices.Compact(known), ", "))
	}
	return append(unsafe, safe...), nil
}

// Check decides whether the nodes for which stops returns true may be restarted. If there are none, it decides
// whether one arbitrary node may be restarted. It does not take a refused connection for proof that the last writer is gone.
func Check(d diagnose.Diagnosis, stops func(diagnose.Node) bool) Verdict {
	d, doubt := withHiddenWriter(d)
	verdict := CheckAsDiagnosed(d, stops)
	if doubt != "" && (verdict.Safe || !d.Idle) { // What was not checked cannot have caused a no.
		verdict.Reason += "; " + doubt
	}
	return verdict
}

// CheckAsDiagnosed is like Check, but takes a NameNode for stopped if its ports refuse connections. It is for callers that
// must not wait after a crash.
func CheckAsDiagnosed(d diagnose.Diagnosis, stops func(diagnose.Node) bool) Verdict {
	stopping := d.Select(stops)
	staying := slices.DeleteFunc(slices.Clone(d.Nodes), stops)
	r := Verdict{Journal: d.Journal, Nodes: diagnose.Addresses(stopping), Faults: map[string]fault.Fault{}}
	var problems []string
	var dependable []bool
	for _, n := range staying {
		dependable = append(dependable, n.Dependable)
		if !n.Dependable {
			problems = append(problems, n.Address+": "+n.Problems[0])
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
	lostMajority := d.LostOwnMajority(stopping, staying)
	closed := diagnose.FindSegmentClosed(d)
	switch {
	case d.Idle && d.Count(func(n diagnose.Node) bool { return n.InQuorum && n.Formatted }) == 0: // There is no quorum to protect or wait for.
		r.Safe = true
		r.Reason = "no NameNode is writing, and no node is ready to accept edits, so there is no quorum to lose"
	case keepsQuorum && len(onlyCopies) > 0:
		r.Reason = "a NameNode could not start or become active unless it has already read txids " + admin.FormatRanges(onlyCopies) +
			": no other node has them"
	case keepsQuorum && lostMajority != "":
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
		isWorking := d.HasWorkingWriter() || (lostMajority != "" && d.HasWriter())
		r.Needed = isWorking && slices.ContainsFunc(stopping, diagnose.Node.MayServeWriter)
		r.Reason = strings.Join(append([]string{r.Reason}, problems...), "; ")
	}
	return r
}

// segmentsOnlyOn returns the segments of the stopping nodes that are known to be missing on all staying nodes. It
// ignores staying nodes that do not respond, and returns nil if none responds.
func segmentsOnlyOn(stopping, staying []diagnose.Node) []storage.Range {
	responding := slices.DeleteFunc(slices.Clone(staying), func(n diagnose.Node) bool { return n.Error != "" })
	if len(responding) == 0 {
		return nil
	}
	var segments []storage.Range
	for _, n := range stopping {
		for _, segment := range n.Segments {
			if !slices.ContainsFunc(responding, func(other diagnose.Node) bool { return !other.Lacks(segment) }) {
				segments = append(segments, segment)
			}
		}
	}
	return segments
}
