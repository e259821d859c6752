package compat_test

import (
	"maps"
	"math"
	"slices"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/workload"
)

// maxShown bounds how many problems of one check are printed.
const maxShown = 10

// report fails the test if there are any problems, and prints the first few.
func report(t *testing.T, what string, problems []string) {
	t.Helper()
	if len(problems) > 0 {
		t.Errorf("%s: %d problems, the first: %q", what, len(problems), problems[:min(maxShown, len(problems))])
	}
}

// findings collects the problems that the consistency checks have found.
type findings struct {
	problems []string
	lost     int // number of missing operations or transactions, summed over all checks
}

// add records the problems of one check.
func (v *findings) add(what string, lost int, problems ...string) {
	v.lost += lost
	for _, problem := range problems {
		v.problems = append(v.problems, what+": "+problem)
	}
}

// report fails the test if anything was found.
func (v *findings) report(t *testing.T) {
	t.Helper()
	if v.lost > 0 {
		t.Errorf("%d acknowledged operations or transactions are missing", v.lost)
	}
	report(t, "oracle", v.problems)
}

// checkNothingLost verifies a cluster whose clients have stopped. Both NameNodes must show every acknowledged
// operation, every acknowledged txid must be on two nodes, the nodes must agree byte for byte, and Hadoop's edits
// viewer must read the same operations. Negative controls confirm that the checks would detect a loss. The NameNodes
// are stopped before the directories are read, so that no roll interferes.
func (p *pair) checkNothingLost() {
	p.t.Helper()
	last := p.rollAndAwaitStandby()
	p.checkNamespaces()
	for _, n := range p.NameNodes {
		check(p.t, n.Stop())
	}
	p.checkEdits(last)
}

// checkNamespaces compares what both NameNodes show with what was acknowledged.
func (p *pair) checkNamespaces() {
	p.t.Helper()
	var v findings
	for _, n := range p.NameNodes {
		p.examineNamespace(&v, n)
	}
	v.report(p.t)
}

// examineNamespace compares the namespace of n with the acknowledged operations, and records the problems in v.
func (p *pair) examineNamespace(v *findings, n *hadoop.NameNode) {
	p.t.Helper()
	view := workload.View(n.RPC, p.roots)
	view.Login = p.login
	defer view.Close()
	found, problems := oracle.CheckNamespace(p.history, view)
	v.add("namespace of "+n.ID, found.Lost, problems...)
	p.t.Logf("%s: %d objects found as acknowledged (%d bytes read), %d of unknown outcome, %d missing", n.ID, found.Objects,
		found.Bytes, found.Open, found.Lost)
	if len(problems) == 0 {
		p.controlNamespace(must(view.List())(p.t))
	}
}

// controlNamespace is a negative control. It hides one acknowledged path and checks that the oracle notices.
func (p *pair) controlNamespace(all map[string]oracle.Node) {
	p.t.Helper()
	var dirs oracle.History // Use only directories, which have no contents to read.
	for _, o := range p.history.Objects() {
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
		p.t.Errorf("control: the oracle objects to directories as they are: %q", problems[0])
	}
	delete(shown, victim)
	if _, problems := oracle.CheckNamespace(&dirs, shown); len(problems) != 1 {
		p.t.Errorf("control: without %s the oracle sees problems %q", victim, problems)
	}
}

// A fakeNamespace is an in-memory namespace that contains only directories.
type fakeNamespace map[string]oracle.Node

func (r fakeNamespace) List() (map[string]oracle.Node, error) { return maps.Clone(r), nil }

func (r fakeNamespace) Read(string) ([]byte, error) { return nil, nil }

// checkEdits calls examineEdits and fails the test on any problem.
func (p *pair) checkEdits(last int64) {
	p.t.Helper()
	var v findings
	p.examineEdits(&v, last)
	v.report(p.t)
}

// examineEdits checks the nodes' directories against each other and the clients' history, and records the problems in
// v. The txids up to last were acknowledged.
func (p *pair) examineEdits(v *findings, last int64) {
	p.t.Helper()
	copies := p.copies()
	first := p.purged
	if first == 0 {
		first = firstOnAny(copies)
	}
	onAll, quorum := oracle.CheckQuorum(copies, first, last)
	v.add("quorum", 0, quorum...)
	views := p.viewEdits(copies)
	found, purged, viewer := p.checkViewer(copies, views)
	acknowledged, unknown := p.history.Counts()
	v.add("edits viewer", acknowledged-purged-found, viewer...)
	p.t.Logf("%d operations acknowledged, %d of them found in the edits of two nodes, %d purged, %d of unknown outcome; "+
		"txids %d-%d, %d of them on all nodes", acknowledged, found, purged, unknown, first, last, onAll)
	if acknowledged == purged {
		p.t.Error("no operation was acknowledged that must be there: this shows nothing")
	}
	if len(quorum)+len(viewer) == 0 {
		p.controlEdits(copies, views, first, last)
	}
}

// checkViewer searches the edits viewer's output for the acknowledged operations. It counts those found and those that
// are missing but may have been purged.
func (p *pair) checkViewer(
	copies []oracle.Copy, views map[string][]oracle.Record,
) (found, purged int, problems []string) {
	if p.purged > 0 {
		return oracle.CheckViewerFrom(p.history, copies, views, p.purged)
	}
	found, problems = oracle.CheckViewer(p.history, copies, views)
	return found, 0, problems
}

// firstOnAny returns the lowest txid on any node. Without a purge, every txid from there on must be on two nodes, even
// if one node missed the first segments.
func firstOnAny(copies []oracle.Copy) int64 {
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
func (p *pair) controlEdits(copies []oracle.Copy, views map[string][]oracle.Record, first, last int64) {
	p.t.Helper()
	middle := (first + last) / 2
	lost := []oracle.Copy{copies[0], copies[1].Without(middle), copies[2].Without(middle)}
	if _, problems := oracle.CheckQuorum(lost, first, last); len(problems) != 1 {
		p.t.Errorf("control: two nodes lost txid %d, the oracle sees %q", middle, problems)
	}
	found, _, _ := p.checkViewer(copies, views)
	acks := p.history.Acks()
	ack := acks[len(acks)-1-found/2] // Skip the purged operations, which come first.
	fewer := maps.Clone(views)
	for _, c := range copies[1:] {
		fewer[c.Node] = slices.DeleteFunc(slices.Clone(views[c.Node]), func(r oracle.Record) bool {
			return r.OpCode == ack.OpCode && r.Path == ack.Path && r.Target == ack.Target
		})
	}
	if found, purged, _ := p.checkViewer(copies, fewer); found+purged >= len(acks) {
		p.t.Errorf("control: two nodes lost %+v and the oracle does not see it", ack)
	}
}
