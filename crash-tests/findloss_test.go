package crashtests

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"gojn/storage/vfs/memfs"
)

// These constants limit the search for a violation caused by a skipped sync.
const (
	failedSyncCostLimit    = 40 // scenarios with this many operations or more are not run with failing syncs
	maxScenarios           = 12
	fewScenarios           = 2  // replaces maxScenarios for a sync in knownHarmless
	maxFailedSyncScenarios = 2  // scenarios from each list that are run with failing syncs
	fewFailedSyncScenarios = 1  // replaces maxFailedSyncScenarios for a sync in knownHarmless
	maxErrorPathScenarios  = 24 // replaces maxFailedSyncScenarios for a sync that runs only after a failed sync
	maxKillScenarios       = 24 // scenarios run with a kill at each operation, to test the syncs made at startup
	maxCutsAfterSkip       = 12 // operations after a skipped sync before which the power is cut
	maxHistories           = 300
	fewHistories           = 10 // replaces maxHistories for a sync in knownHarmless
)

var errNeverRan = errors.New("the sync never ran")

// lossSearch holds the state of a search for a guarantee that is violated when one sync is skipped.
type lossSearch struct {
	skip                 site
	skipped              int
	violation, searchErr error
}

// findLoss runs scenarios and random histories without the given sync and returns the first violated guarantee, or nil.
// Setting few shortens the search, for a sync that is known to be harmless.
func findLoss(skip site, p siteScenarios, few bool, same *checkCache) (broken, err error) {
	scenarios, troubled, histories := maxScenarios, maxFailedSyncScenarios, maxHistories
	if few {
		scenarios, troubled, histories = fewScenarios, fewFailedSyncScenarios, fewHistories
	}
	if len(p.steps)+len(p.opening) == 0 {
		troubled = maxErrorPathScenarios
	}
	a := &lossSearch{skip: skip}
	for _, sc := range cheapest(p.steps, scenarios) {
		a.try(func(mu *syncSkipper) error { return cutPowerAfterSkips(sc.scenario, mu, same) })
	}
	if len(p.steps) == 0 {
		for _, sc := range cheapest(p.opening, scenarios) {
			a.try(func(mu *syncSkipper) error {
				e := &explorer{wrap: mu.wrap, cache: newCheckCache(mu.wrap), stopAtFirst: true, randomSubsets: 1}
				_, err := e.run(sc.scenario)
				return err
			})
		}
	}
	tried := map[*tracedScenario]bool{}
	for _, sc := range slices.Concat(
		cheapest(p.afterFailedSync, troubled), cheapest(p.steps, troubled), cheapest(p.opening, troubled),
	) {
		if tried[sc] || sc.cost >= failedSyncCostLimit {
			continue
		}
		tried[sc] = true
		a.try(func(mu *syncSkipper) error {
			_, err := exploreFailedSyncs(sc.scenario, mu, same)
			return err
		})
	}
	if !few && strings.HasSuffix(skip.functions(), "Dir.load") {
		for _, sc := range cheapest(p.opening, maxKillScenarios) {
			a.try(func(mu *syncSkipper) error {
				e := &explorer{wrap: mu.wrap, cache: newCheckCache(mu.wrap), stopAtFirst: true}
				e.random = rand.New(rand.NewPCG(1, seedOf(sc.name)))
				e.killAtEach(sc.scenario)
				return errors.Join(e.errs...)
			})
		}
	}
	for seed := range uint64(histories) {
		a.try(func(mu *syncSkipper) error {
			h := newHistory(seed + 1)
			h.wrap = mu.wrap
			return annotate(fmt.Sprintf("history %d", seed+1), h.run())
		})
	}
	if a.skipped == 0 && a.searchErr == nil {
		return nil, fmt.Errorf("%w: %s", errNeverRan, skip)
	}
	return a.violation, a.searchErr
}

// try runs do with the sync skipped, unless the search already has a result.
func (a *lossSearch) try(do func(*syncSkipper) error) {
	if a.violation != nil || a.searchErr != nil {
		return
	}
	mu := newSyncSkipper(a.skip)
	err := do(mu)
	a.skipped += mu.count()
	if err != nil && mu.count() == 0 {
		a.searchErr = fmt.Errorf("a promise was broken before a sync was skipped: %w", err)
		return
	}
	a.violation = err
}

// cutPowerAfterSkips runs a scenario with one sync skipped. It simulates power cuts before the operations that follow
// each skip, and after every step from the first skip on. Earlier power cuts cannot be affected by the skip.
func cutPowerAfterSkips(sc scenario, mu *syncSkipper, same *checkCache) error {
	e := &explorer{wrap: mu.wrap, cache: same, stopAtFirst: true, randomSubsets: 2} // The restarted node skips no syncs.
	e.random = rand.New(rand.NewPCG(1, seedOf(sc.name)))
	mem, w, hook, err := e.setUp(sc)
	if err != nil {
		return err
	}
	seen := mu.count()
	before, left, where := seen, 0, ""
	*hook = func(op memfs.Op) error {
		if n := mu.count(); n > seen {
			seen, left = n, maxCutsAfterSkip
		}
		if (left > 0 || seen > before && op.Kind == "syncdir") && !e.stopped() { // The skip may matter much later.
			left--
			e.checkPowerCut(sc, fmt.Sprintf("%s, power cut before %s", where, describe(op)), mem, w)
		}
		return nil
	}
	for i, st := range sc.steps {
		where = fmt.Sprintf("step %d, %s", i+1, st.name)
		if err := st.do(w); err != nil {
			return fmt.Errorf("%s: %s, without the sync: %w", sc.name, where, err)
		}
		if n := mu.count(); n > before && !e.stopped() {
			e.checkPowerCut(sc, where+", power cut after it", mem, w)
		}
		if e.stopped() {
			break
		}
	}
	return errors.Join(e.errs...)
}
