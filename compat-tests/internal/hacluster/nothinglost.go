package hacluster

import (
	"maps"
	"math"
	"slices"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/workload"
)

// Findings collects the problems that the consistency checks have found.
type Findings struct {
	Problems []string
	Lost     int // number of missing operations or transactions, summed over all checks
}

// Add records the problems of one check.
func (v *Findings) Add(what string, lost int, problems ...string) {
	v.Lost += lost
	for _, problem := range problems {
		v.Problems = append(v.Problems, what+": "+problem)
	}
}

// Report fails the test if anything was found.
func (v *Findings) Report(t *testing.T) {
	t.Helper()
	if v.Lost > 0 {
		t.Errorf("%d acknowledged operations or transactions are missing", v.Lost)
	}
	harness.Report(t, "oracle", v.Problems)
}

// CheckNothingLost verifies a cluster whose clients have stopped. Both NameNodes must show every acknowledged
// operation, every acknowledged txid must be on two nodes, the nodes must agree byte for byte, and Hadoop's edits
// viewer must read the same operations. Negative controls confirm that the checks would detect a loss. The NameNodes
// are stopped before the directories are read, so that no roll interferes.
func (p *Pair) CheckNothingLost() {
	p.T.Helper()
	last := p.RollAndAwaitStandby()
	p.CheckNamespaces()
	for _, n := range p.NameNodes {
		check(p.T, n.Stop())
	}
	p.checkEdits(last)
}

// CheckNamespaces compares what both NameNodes show with what was acknowledged.
func (p *Pair) CheckNamespaces() {
	p.T.Helper()
	var v Findings
	for _, n := range p.NameNodes {
		p.ExamineNamespace(&v, n)
	}
	v.Report(p.T)
}

// ExamineNamespace compares the namespace of n with the acknowledged operations, and records the problems in v.
func (p *Pair) ExamineNamespace(v *Findings, n *hadoop.NameNode) {
	p.T.Helper()
	view := workload.View(n.RPC, p.Roots)
	view.Login = p.Login
	defer view.Close()
	found, problems := oracle.CheckNamespace(p.History, view)
	v.Add("namespace of "+n.ID, found.Lost, problems...)
	p.T.Logf("%s: %d objects found as acknowledged (%d bytes read), %d of unknown outcome, %d missing", n.ID, found.Objects,
		found.Bytes, found.Open, found.Lost)
	if len(problems) == 0 {
		p.controlNamespace(must(view.List())(p.T))
	}
}

// controlNamespace is a negative control. It hides one acknowledged path and checks that the oracle notices.
func (p *Pair) controlNamespace(all map[string]oracle.Node) {
	p.T.Helper()
	var dirs oracle.History // Use only directories, which have no contents to read.
	for _, o := range p.History.Objects() {
		if o.Dir {
			dirs.Add(o)
		}
	}
	shown := fakeNamespace{}
	var victim string
	for _, o := range dirs.Objects() {
		for _, s := range o.States {
			if node, ok := all[s.Path]; ok {
				shown[s.Path] = node
			}
		}
		if s, ok := o.Certain(); ok && !s.Gone {
			victim = s.Path
		}
	}
	if _, problems := oracle.CheckNamespace(&dirs, shown); len(problems) != 0 {
		p.T.Errorf("control: the oracle objects to directories as they are: %q", problems[0])
	}
	delete(shown, victim)
	if _, problems := oracle.CheckNamespace(&dirs, shown); len(problems) != 1 {
		p.T.Errorf("control: without %s the oracle sees problems %q", victim, problems)
	}
}

// A fakeNamespace is an in-memory namespace that contains only directories.
type fakeNamespace map[string]oracle.Node

func (r fakeNamespace) List() (map[string]oracle.Node, error) { return maps.Clone(r), nil }

func (r fakeNamespace) Read(string) ([]byte, error) { return nil, nil }

// checkEdits calls ExamineEdits and fails the test on any problem.
func (p *Pair) checkEdits(last int64) {
	p.T.Helper()
	var v Findings
	p.ExamineEdits(&v, last)
	v.Report(p.T)
}

// ExamineEdits checks the nodes' directories against each other and the clients' history, and records the problems in
// v. The txids up to last were acknowledged.
func (p *Pair) ExamineEdits(v *Findings, last int64) {
	p.T.Helper()
	copies := p.Copies()
	first := p.Purged
	if first == 0 {
		first = FirstOnAny(copies)
	}
	onAll, quorum := oracle.CheckQuorum(copies, first, last)
	v.Add("quorum", 0, quorum...)
	views := p.viewEdits(copies)
	found, purged, viewer := p.checkViewer(copies, views)
	acknowledged, unknown := p.History.Counts()
	v.Add("edits viewer", acknowledged-purged-found, viewer...)
	p.T.Logf("%d operations acknowledged, %d of them found in the edits of two nodes, %d purged, %d of unknown outcome; "+
		"txids %d-%d, %d of them on all nodes", acknowledged, found, purged, unknown, first, last, onAll)
	if acknowledged == purged {
		p.T.Error("no operation was acknowledged that must be there: this shows nothing")
	}
	if len(quorum)+len(viewer) == 0 {
		p.controlEdits(copies, views, first, last)
	}
}

// checkViewer searches the edits viewer's output for the acknowledged operations. It counts those found and those that
// are missing but may have been purged.
func (p *Pair) checkViewer(
	copies []oracle.Copy, views map[string][]oracle.Record,
) (found, purged int, problems []string) {
	if p.Purged > 0 {
		return oracle.CheckViewerFrom(p.History, copies, views, p.Purged)
	}
	found, problems = oracle.CheckViewer(p.History, copies, views)
	return found, 0, problems
}

// FirstOnAny returns the lowest txid on any node. Without a purge, every txid from there on must be on two nodes, even
// if one node missed the first segments.
func FirstOnAny(copies []oracle.Copy) int64 {
	first := int64(math.MaxInt64)
	for _, c := range copies {
		if len(c.Segments) > 0 {
			first = min(first, c.Segments[0].First)
		}
	}
	return first
}

// controlEdits is a negative control. It hides a transaction and an acknowledged operation, and checks that the oracle
// notices.
func (p *Pair) controlEdits(copies []oracle.Copy, views map[string][]oracle.Record, first, last int64) {
	p.T.Helper()
	middle := (first + last) / 2
	lost := []oracle.Copy{copies[0], copies[1].Without(middle), copies[2].Without(middle)}
	if _, problems := oracle.CheckQuorum(lost, first, last); len(problems) != 1 {
		p.T.Errorf("control: two nodes lost txid %d, the oracle sees %q", middle, problems)
	}
	found, _, _ := p.checkViewer(copies, views)
	acks := p.History.Acks()
	ack := acks[len(acks)-1-found/2] // Skip the purged operations, which come first.
	fewer := maps.Clone(views)
	for _, c := range copies[1:] {
		fewer[c.Node] = slices.DeleteFunc(slices.Clone(views[c.Node]), func(r oracle.Record) bool {
			return r.OpCode == ack.OpCode && r.Path == ack.Path && r.Target == ack.Target
		})
	}
	if found, purged, _ := p.checkViewer(copies, fewer); found+purged >= len(acks) {
		p.T.Errorf("control: two nodes lost %+v and the oracle does not see it", ack)
	}
}
