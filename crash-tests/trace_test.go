package crashtests

import (
	"cmp"
	"go/ast"
	"go/token"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"gojn/storage/vfs/memfs"
)

// A trace records which scenarios reach each sync site when no sync is skipped.
type trace struct {
	sites map[site]siteScenarios
	lines map[string]bool
}

// siteScenarios lists the scenarios that reach a sync site: during their steps, while the journal is reopened after a
// power cut, and after a failed sync.
type siteScenarios struct{ steps, opening, afterFailedSync []*tracedScenario }

type tracedScenario struct {
	scenario
	cost int // number of mutating disk operations in the scenario's steps
}

// cheapest returns up to the given number of scenarios from list, in order of increasing cost.
func cheapest(list []*tracedScenario, most int) []*tracedScenario {
	list = slices.Clone(list)
	slices.SortFunc(list, func(a, b *tracedScenario) int {
		return cmp.Or(cmp.Compare(a.cost, b.cost), cmp.Compare(a.name, b.name))
	})
	return list[:min(len(list), most)]
}

// traceSyncs runs each scenario without skipping any sync and returns the sites reached. It also reopens the journal
// after each simulated power cut, and reruns the short scenarios with failing syncs.
func traceSyncs(t *testing.T, scs []scenario, same *checkCache) trace {
	t.Helper()
	tr := trace{sites: map[site]siteScenarios{}, lines: map[string]bool{}}
	var mu sync.Mutex
	forEachParallel(scs, func(sc scenario) {
		r := newRecorder(sc)
		err := r.record(same)
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			t.Errorf("%s, with all syncs: %v", sc.name, err)
			return
		}
		at := &tracedScenario{sc, r.cost}
		for _, m := range []*syncSkipper{r.steps, r.opening, r.afterFailedSync} {
			for s := range m.sites {
				p := tr.sites[s]
				*r.listOf(&p, m) = append(*r.listOf(&p, m), at)
				tr.sites[s] = p
			}
			maps.Copy(tr.lines, m.lines)
		}
	})
	return tr
}

// A recorder collects the sync sites that one scenario reaches.
type recorder struct {
	sc                              scenario
	steps, opening, afterFailedSync *syncSkipper
	cost                            int
}

func newRecorder(sc scenario) *recorder {
	return &recorder{sc: sc, steps: newSyncSkipper(site{}), opening: newSyncSkipper(site{}), afterFailedSync: newSyncSkipper(site{})}
}

func (r *recorder) listOf(p *siteScenarios, m *syncSkipper) *[]*tracedScenario {
	switch m {
	case r.steps:
		return &p.steps
	case r.opening:
		return &p.opening
	}
	return &p.afterFailedSync
}

func (r *recorder) record(same *checkCache) error {
	mem := memfs.New()
	running := false
	w, err := newWorld(memfs.Inject(r.steps.wrap(mem), func(op memfs.Op) error {
		if !running || !isMutating(op) {
			return nil
		}
		r.cost++
		for _, kept := range []bool{false, true} {
			after := newModel()
			if again, err := openWorld(r.opening.wrap(mem.CrashClone(func() bool { return kept })), after); err == nil {
				again.fs.die() // TestPowerCutAtEachOperation checks the result of the reopening.
			}
		}
		return nil
	}))
	if err == nil {
		err = w.run(r.sc.setup)
	}
	if err != nil {
		return err
	}
	r.steps.clearSites()
	running = true
	if err := w.run(r.sc.steps); err != nil || r.cost >= failedSyncCostLimit {
		return err
	}
	_, err = exploreFailedSyncs(r.sc, r.afterFailedSync, same)
	return err
}

// syncCalls returns the file:line of each sync call in package storage, its helper packages and the extensions.
func syncCalls() (lines []string) {
	eachProductFile(func(where string, fset *token.FileSet, file *ast.File) {
		if strings.HasPrefix(where, "jnserver/journal/") {
			return // Package journal syncs only through storage.SegmentWriter.
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if call, ok := n.(*ast.CallExpr); ok {
				sel, ok := call.Fun.(*ast.SelectorExpr)
				if ok && slices.Contains([]string{"Sync", "SyncData", "SyncDir"}, sel.Sel.Name) {
					lines = append(lines, lineOf(where, fset.Position(sel.Sel.Pos()).Line))
				}
			}
			return true
		})
	})
	return lines
}
