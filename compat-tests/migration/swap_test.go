package migration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/wire"
)

// TestSwap_InPlace: a directory in any state can pass from a Java JournalNode to gojn and back, with the same results
// as under Java alone. One node creates a journal in each of swapStates and is killed. A second node takes over the
// directory, responds to queries, writes, and is killed. The first implementation then takes the directory back. All
// responses and directory trees must match the all-Java run, except for the listed differences, and no acknowledged
// transaction may be missing.
func TestSwap_InPlace(t *testing.T) {
	on := harness.Releases{CI: "2.7.7", Long: "all", Each: true}
	if harness.IsSoakRun() {
		on = harness.Releases{Long: "all 2.10.2 3.1.4 3.3.6 3.4.3"} // With Each, make soak would take these for done.
	}
	harness.Run(t, on, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		s := &swap{t: t, ctx: ctx, site: site, states: swapStates(site.Install.Release)}
		java := s.build("java-made", hadoop.Java)
		ours := s.build("ours-made", harness.KindUnderTest())
		ways := []*swapRun{
			java.forkFor("java-java", hadoop.Java), java.forkFor("java-ours", harness.KindUnderTest()),
			ours.forkFor("ours-java", hadoop.Java), ours.forkFor("ours-ours", harness.KindUnderTest()),
		}
		if !harness.IsLongRun() {
			ways[3].states = slices.DeleteFunc(slices.Clone(s.states), func(s swapState) bool { return !s.nondeterministic })
		}
		for _, w := range ways {
			w.handOver()
		}
		for i, w := range ways {
			for _, state := range w.states {
				model := ways[0]
				if state.nondeterministic {
					model = ways[i|1] // the run in which gojn takes over the same directory
				}
				w.compare(state, model)
			}
		}
	})
}

// concurrentJournals is the number of journals processed concurrently. The work mostly waits for the disk.
const concurrentJournals = 8

// A swap holds the site and the states to test on one release.
type swap struct {
	t      *testing.T
	ctx    context.Context
	site   *hadoop.Site
	states []swapState
}

// A swapRun passes an edits directory from the implementation that created it (the maker) to a second one (the taker)
// and back.
type swapRun struct {
	swap
	name         string // <maker>-<taker>
	maker, taker hadoop.Kind
	edits        string
	journals     map[string]*swapJournal // by state

	mu      sync.Mutex
	answers map[string][]queryResult // by state; the taker's responses, then the maker's
	trees   map[string]oracle.Tree
}

// node configures a node that uses the run's edits directory.
func (w *swapRun) node(kind hadoop.Kind, name string) *hadoop.JournalNode {
	w.t.Helper()
	node := must(w.site.JournalNode(name, kind, harness.Binary(w.t), nil))(w.t)
	node.Edits, node.Heap = w.edits, "512m"
	check(w.t, node.Configure(harness.SameRelease(w.site.Install)))
	return node
}

// forEachJournal calls do for every journal, several at a time, each with its own connection to node.
func (w *swapRun) forEachJournal(node *hadoop.JournalNode, do func(n *swapNode, state swapState, j *swapJournal) error) {
	w.t.Helper()
	var all sync.WaitGroup
	errs := make([]error, len(w.states))
	places := make(chan struct{}, concurrentJournals)
	for i, state := range w.states {
		all.Go(func() {
			places <- struct{}{}
			defer func() { <-places }()
			conn, err := wire.Dial(w.ctx, node.RPC, wire.QJournalProtocol, "hdfs")
			if err == nil {
				err = errors.Join(do(&swapNode{node, conn}, state, w.journals[state.name]), conn.Close())
			}
			if err != nil {
				errs[i] = fmt.Errorf("%s on %s: %w", state.name, node.Name, err)
			}
		})
	}
	all.Wait()
	check(w.t, errors.Join(errs...))
}

// build creates all states with a node of the given kind and kills the node. It then edits the directories to simulate
// crashes that a real kill cannot be timed to produce.
func (s *swap) build(name string, maker hadoop.Kind) *swapRun {
	s.t.Helper()
	begin := time.Now()
	w := &swapRun{
		swap: *s, maker: maker, edits: filepath.Join(s.site.Dir, name), journals: make(map[string]*swapJournal),
	}
	for _, state := range s.states {
		w.journals[state.name] = &swapJournal{
			ctx: s.ctx, jid: state.name, newest: state.newest, ns: state.namespace(s.site.Install.Release),
		}
	}
	node := w.node(maker, name)
	check(s.t, node.Start(s.ctx))
	makeSome := func(source bool) func(*swapNode, swapState, *swapJournal) error {
		return func(n *swapNode, state swapState, j *swapJournal) error {
			if (state.name == swapSource) != source {
				return nil
			}
			return j.do(n, state.build)
		}
	}
	w.forEachJournal(node, makeSome(true))
	w.forEachJournal(node, makeSome(false))
	endLoad := w.load(node)
	node.Kill()
	endLoad()
	for _, state := range s.states {
		if state.edit == nil {
			continue
		}
		if err := state.edit(filepath.Join(w.edits, state.name), w.journals[state.name]); err != nil {
			s.t.Fatalf("%s: %v", state.name, err)
		}
	}
	s.t.Logf("%s: %d states in %v", name, len(s.states), time.Since(begin).Round(time.Millisecond))
	return w
}

// forkFor returns a new run with the given taker, on a copy of the directory.
func (w *swapRun) forkFor(name string, taker hadoop.Kind) *swapRun {
	w.t.Helper()
	other := &swapRun{
		swap: w.swap, name: name, maker: w.maker, taker: taker, edits: filepath.Join(w.site.Dir, name),
		journals: make(map[string]*swapJournal), answers: make(map[string][]queryResult), trees: make(map[string]oracle.Tree),
	}
	check(w.t, harness.CopyTree(other.edits, w.edits))
	for name, j := range w.journals {
		own := *j
		other.journals[name] = &own
	}
	return other
}

// handOver has the taker and then the maker serve the directory, killing each afterwards. It records the resulting
// trees and checks that no acknowledged transaction is missing.
func (w *swapRun) handOver() {
	w.t.Helper()
	begin := time.Now()
	w.turn("taken", w.taker, func(state swapState) string { return state.work })
	w.turn("back", w.maker, func(swapState) string { return recoverAndWrite })
	for _, state := range w.states {
		root := filepath.Join(w.edits, state.name)
		tree, err := oracle.ReadTree(root)
		if err != nil {
			w.t.Errorf("%s: %s: %v", w.name, state.name, err)
		}
		for name := range tree {
			if isLeftover(name) {
				delete(tree, name)
			}
		}
		w.trees[state.name] = tree
		harness.Report(w.t, w.name+" "+state.name, w.journals[state.name].missing(filepath.Join(root, "current")))
	}
	check(w.t, os.RemoveAll(w.edits))
	w.t.Logf("%s: %d states in %v", w.name, len(w.states), time.Since(begin).Round(time.Millisecond))
}

// turn starts a node on the directory, queries and writes its journals, and kills it.
func (w *swapRun) turn(name string, kind hadoop.Kind, work func(swapState) string) {
	w.t.Helper()
	node := w.takeOver(w.node(kind, w.name+"-"+name))
	w.queryAll(name, node, work)
	node.Kill()
}

// queryAll queries node about every journal, and runs the work script on each journal that the node serves.
func (w *swapRun) queryAll(name string, node *hadoop.JournalNode, work func(swapState) string) {
	w.t.Helper()
	w.forEachJournal(node, func(n *swapNode, state swapState, j *swapJournal) error {
		answers, err := j.runQueries(n)
		if err != nil {
			return err
		}
		for _, a := range answers {
			w.add(state.name, queryResult{name + " " + a.label, a.text})
		}
		j.newest = 0
		if !usable(answers) {
			return nil // compare decides whether this is expected.
		}
		err = j.do(n, work(state))
		if _, ok := errors.AsType[*wire.RemoteError](err); ok {
			w.add(state.name, queryResult{name + " work", "FAIL " + err.Error()})
			return nil // compare decides whether this is expected.
		}
		return err
	})
}

func (w *swapRun) add(state string, a queryResult) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.answers[state] = append(w.answers[state], a)
}

// usable reports whether the responses show a formatted journal whose last call succeeded.
func usable(answers []queryResult) bool {
	return len(answers) > 2 && !strings.HasPrefix(answers[len(answers)-1].text, "FAIL")
}

// takeOver starts node and makes it ready to serve every journal. A Java JournalNode that completes or undoes an
// interrupted operation needs another restart, because JNStorage does not analyze the directory again. gojn serves
// immediately.
func (w *swapRun) takeOver(node *hadoop.JournalNode) *hadoop.JournalNode {
	w.t.Helper()
	check(w.t, node.Start(w.ctx))
	if node.Kind == hadoop.Ours {
		return node
	}
	var again []string
	w.forEachJournal(node, func(n *swapNode, state swapState, j *swapJournal) error {
		data, err := n.conn.Call("isFormatted", j.id())
		if err != nil {
			return nil //nolint:nilerr // the later queries record the same error
		}
		fields, err := wire.Parse(data)
		if yes, _ := fields.Int(1); yes == 0 && state.refused == javaServes {
			w.mu.Lock()
			defer w.mu.Unlock()
			again = append(again, state.name)
		}
		return err
	})
	if len(again) == 0 {
		return node
	}
	for _, jid := range again {
		if root := filepath.Join(node.Edits, jid); !hasLeftovers(root) { // Java does not delete the test's own leftovers.
			nodeset.AwaitDeletions(w.t, w.ctx, node, jid)
		}
	}
	node.Kill()
	check(w.t, node.Start(w.ctx))
	return node
}
