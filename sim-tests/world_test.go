package simtests

import (
	"context"
	"fmt"
	"hash/fnv"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"gojn/sim-tests/history"
)

// A world is the simulated cluster on which one history runs. Steps run sequentially, except that a blocked NameNode
// step continues in the background during later steps.
type world struct {
	history.Site
	ctx   context.Context
	tasks sync.WaitGroup
	began time.Time

	net         *network
	base        int    // host number of the first JournalNode
	origin      *world // cluster from which this one was cloned, or nil
	operator    *process
	size        int // number of JournalNodes that the NameNodes are configured with
	nodes       [history.MaxNodes]*node
	nameNodes   [history.NameNodes]*nameNode
	writers     []*writer // every NameNode process started so far
	ledger      *ledger
	corruptions []corruption
	blocked     *node // if not nil, nodes started from now on deny this node by service authorization
	// restarting is set if the NameNode that takes over has just been restarted, and so has read the finalized segments
	// in full during startup.
	restarting bool
	// disaster is set once most nodes may lose edits. It then replaces the ledger as the judge.
	disaster *disaster
	// siteFiles, if not nil, has the list of nodes in each host's site files, while the set of nodes changes.
	siteFiles map[int][]int
	// overhear, if not nil, receives the warnings in the nodes' logs.
	overhear func(node int, text string)
	administration
	followers

	traces io.Writer // receives a trace of all events; may be nil
	mu     sync.Mutex
	plans  []*plan
	result
}

// A result describes one run of a history.
type result struct {
	// Rule is the first rule that was violated, or "" if none was. Why gives the details.
	Rule, Why string
	// Outcomes holds the outcome of each step that ran, followed by the outcome of the final recovery.
	Outcomes []string
	Counts   map[string]int
	// Edits holds the txids that NameNodes read and wrote during each step.
	Edits []history.Outcome `json:"-"`
}

// digest returns a hash of the violated rule and the outcomes, for comparing two runs.
func (r result) digest() uint64 {
	h := fnv.New64a()
	fmt.Fprint(h, r.Rule, r.Outcomes)
	return h.Sum64()
}

// run runs a history, then stops the faults and checks that the cluster recovers. If traces is not nil, it receives a
// trace of all events.
func run(t *testing.T, h history.History, traces io.Writer) (r result) {
	synctest.Test(t, func(*testing.T) {
		ctx, cancel := context.WithCancel(context.Background())
		if h.Seed >= firstChangeSeed {
			h = forChange(h)
		} else if h.Seed >= firstOutageSeed && h.Seed%3 == 1 {
			h = forPair(h)
		}
		w := newWorld(ctx, h, traces)
		for i := 0; i < len(h.Steps) && !w.failed(); i++ {
			w.trace("%d. %s", i+1, h.Steps[i])
			w.Edits = append(w.Edits, history.Outcome{})
			w.Outcomes = append(w.Outcomes, w.step(h.Steps[i]))
			w.checkFiles()
		}
		if !w.failed() {
			w.trace("the faults stop")
			w.Edits = append(w.Edits, history.Outcome{})
			if h.Seed >= firstChangeSeed {
				w.Outcomes = append(w.Outcomes, w.runChange(h.Seed))
			} else if h.Seed >= firstOutageSeed {
				w.Outcomes = append(w.Outcomes, w.runOutage(h.Seed))
			} else if w.Outcomes = append(w.Outcomes, w.settle()); w.Outcomes[len(h.Steps)] == done {
				w.playScript(h.Seed)
			}
		}
		w.traces = nil
		w.mu.Lock()
		r, w.result = w.result, result{Counts: map[string]int{}}
		w.mu.Unlock()
		r.Counts["seconds"] = int(time.Since(w.began).Seconds())
		cancel()
		w.end()
		time.Sleep(time.Minute) // Let the product's remaining goroutines time out.
	})
	return r
}

func newWorld(ctx context.Context, h history.History, traces io.Writer) *world {
	w := &world{Site: h.Site, ctx: ctx, began: time.Now(), net: newNetwork(h.Seed, h.PeerDelay), size: h.Nodes, traces: traces}
	w.build(w.fail)
	for _, n := range w.nodes[:w.size] {
		n.start()
	}
	if outcome := w.administer(plainStep(history.Format)); outcome != done {
		w.fail(ruleActive, "the first format: %s", outcome)
	}
	return w
}

// build creates the world's ledger and machines without starting any node.
func (w *world) build(fail func(rule, format string, args ...any)) {
	w.operator, w.ledger, w.Counts = &process{net: w.net, host: w.base + operatorHost}, newLedger(fail), map[string]int{}
	for id := range w.nameNodes {
		w.nameNodes[id] = &nameNode{world: w, id: id, directory: map[int64]ownEdit{}}
	}
	for id := range w.nodes {
		w.nodes[id] = &node{world: w, id: id, disk: newDisk(w.net.seed + uint64(id))}
	}
}

// end kills the nodes and waits for the world's goroutines. w.ctx must already be canceled.
func (w *world) end() {
	if w.origin != nil {
		w.origin.end()
	}
	for _, n := range w.nodes {
		n.crash(history.Kill)
	}
	w.tasks.Wait()
}

// record adds the txids that a NameNode has read or written to the current step's outcome.
func (w *world) record(read, acknowledged []history.Frame) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.Edits) == 0 {
		return
	}
	o := &w.Edits[len(w.Edits)-1]
	for _, f := range read {
		o.Read = append(o.Read, f.TxID)
	}
	for _, f := range acknowledged {
		o.Acknowledged = append(o.Acknowledged, f.TxID)
	}
}

// fail records a rule violation, unless one has already been recorded.
func (w *world) fail(rule, format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.Rule == "" {
		w.Rule, w.Why = rule, fmt.Sprintf(format, args...)
	}
}

func (w *world) failed() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.Rule != ""
}

func (w *world) count(what string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.Counts[what]++
}

func (w *world) trace(format string, args ...any) {
	if to := w.traces; to != nil {
		if w.base > 0 {
			format = " (origin)" + format
		}
		fmt.Fprintf(to, "%9.4f %s\n", time.Since(w.began).Seconds(), fmt.Sprintf(format, args...))
	}
}

// checkFiles checks the nodes' finalized segments against the ledger. It skips a node that missed a rollback, and does
// nothing while a rollback, discard or format is unfinished.
func (w *world) checkFiles() {
	for _, n := range w.nodes[:w.size] {
		if w.unfinished == nil && !n.missedRollback {
			w.ledger.checkFiles(n)
		}
	}
}

// The outcomes of a step. Any other outcome is an error message.
const done, skipped, waits = "", "skipped", "waits"

func doneIf(did bool) string {
	if did {
		return done
	}
	return skipped
}

// plainStep returns a step for the first NameNode with default parameters and no mishaps.
func plainStep(kind history.Kind) history.Step {
	return history.Step{Kind: kind, N: 1, Pick: 30, Order: [history.MaxNodes]int{0, 1, 2, 3, 4}}
}

// step runs s and returns its outcome.
func (w *world) step(s history.Step) (outcome string) {
	w.paceFollowers(s)
	switch {
	case s.Kind >= history.Upgrade && s.Kind.ByNameNode():
		outcome = w.administer(s)
	case s.Kind.ByNameNode():
		outcome = w.stepAndCheckProgress(s)
	case s.Node < w.size || s.Kind >= history.Cut:
		outcome = w.fault(s)
	default:
		outcome = skipped
	}
	if outcome != skipped {
		w.count("step: " + s.Kind.String())
	}
	return outcome
}

func (w *world) nameNodeStep(s history.Step) string {
	n, p := w.nameNodes[s.NameNode], w.newPlan(s)
	switch s.Kind {
	case history.Activate:
		if !w.finishAdministration() {
			return skipped
		}
		if n.die(); s.N == 0 {
			n.applied = 0
		}
		w.activations++
		n.writer = n.newWriter()
		return w.launchStep(n, n.writer, func(a *writer) error { return a.activate(p, func() error { return nil }) })
	case history.Die:
		return doneIf(n.die())
	case history.Resume:
		if !n.release(true) {
			return skipped
		}
		w.waitForStep(n)
		return done
	case history.Tail:
		if n.isBusy() || w.unfinished != nil {
			return skipped
		}
		n.die() // a standby writes nothing
		n.writer = n.newWriter()
		return w.launchStep(n, n.writer, func(a *writer) error {
			defer time.AfterFunc(10*time.Millisecond, a.end)
			_, err := a.tail(p, w.Tailing)
			return err
		})
	}
	if n.active() == nil {
		return skipped
	}
	return w.launchStep(n, n.writer, func(a *writer) error {
		switch s.Kind {
		case history.Write:
			return a.write(p, opMkdir, s.N, int(s.Pick))
		case history.Roll:
			return a.roll(p)
		case history.Shutdown:
			defer time.AfterFunc(10*time.Millisecond, a.end)
			return a.endSegment(p)
		}
		if _, last, ok := w.ledger.segmentBefore(a.segment, s.N); ok {
			w.ledger.takeImage(last)
			a.purge(p, last+1)
		}
		return nil
	})
}

// launchStep runs do in the background as n's current step, and returns its outcome, or waits if the step is blocked.
// If do fails, the NameNode exits after a short delay, during which its pending calls continue.
func (w *world) launchStep(n *nameNode, a *writer, do func(*writer) error) string {
	busy := make(chan struct{})
	n.busy = busy
	var err error
	w.tasks.Go(func() {
		defer close(busy)
		if n.failure = do(a); n.failure != nil {
			err = n.failure
			w.trace(" %s fails: %v", n.name(), err)
			time.Sleep(10 * time.Millisecond)
			a.end()
		}
	})
	switch {
	case !w.waitForStep(n):
		return waits
	case err != nil:
		return err.Error()
	}
	return done
}

// waitForStep waits for n's current step and reports whether it finished. It waits longer than a node in a recovery
// waits for its peers' promises, but gives up quickly if calls are held.
func (w *world) waitForStep(n *nameNode) bool {
	for pause, waited := 20*time.Millisecond, time.Duration(0); n.isBusy(); pause, waited = min(2*pause, time.Second), waited+pause {
		if waited > 6*time.Second || waited > 100*time.Millisecond && n.isHeld() {
			return false
		}
		select {
		case <-n.busy:
		case <-time.After(pause):
		}
	}
	for range 10 { // Give the nodes outside the majority time to respond.
		if time.Sleep(4 * time.Millisecond); n.writer == nil || n.writer.calls.Load() == 0 {
			break
		}
	}
	return true
}

// fault runs any step that is not performed by a NameNode, and returns its outcome.
func (w *world) fault(s history.Step) string {
	n := w.nodes[s.Node%history.MaxNodes]
	d := n.disk
	switch s.Kind {
	case history.Stop, history.Kill, history.PowerCut:
		if s.N == 0 {
			return doneIf(n.crash(s.Kind))
		}
		d.withLock(func() { d.crashIn, d.crash = s.N, s.Kind })
	case history.Start:
		return doneIf(n.start())
	case history.Pause:
		p := n.running()
		if p == nil {
			return skipped
		}
		p.setPaused(true)
		time.AfterFunc(s.For, func() { p.setPaused(false) })
	case history.Wipe:
		return doneIf(w.wipe(n))
	case history.Join:
		return w.join(n, s.N)
	case history.Grow:
		return w.grow()
	case history.WrongBit, history.WrongPlace, history.LostWrite, history.LostFile:
		return doneIf(w.damage(s))
	case history.FailDisk:
		d.withLock(func() { d.failIn, d.onlyChanges, d.persistent = s.N, false, s.Pick%2 == 1 })
	case history.SlowDisk:
		d.withLock(func() { d.syncLatency = s.For })
	case history.HangDisk:
		d.withLock(func() { d.hangs = true })
	case history.FillDisk:
		d.fill(s.N)
	case history.FixDisk:
		d.fix()
	case history.JumpClock:
		d.clockOffset.Add(int64(s.For) * int64(1-2*s.N))
	case history.Cut:
		w.net.setCut(s.Node, s.N, refused+linkState(s.Pick%2))
	case history.Far:
		n.extraLatency.Store(int64(s.For))
	case history.Heal:
		w.net.heal(nil)
		for _, n := range w.nodes {
			n.extraLatency.Store(0)
		}
	case history.Sleep:
		time.Sleep(s.For)
	case history.Probe:
		return w.probe(s)
	case history.UndoFormat:
		return w.mistakenFormat(s)
	case history.Repair:
		return w.repair(s)
	case history.Backup:
		return w.backUp(s)
	case history.Follow:
		return w.follow(s)
	case history.Remove:
		return w.removeNodes()
	case history.Snapshot:
		w.takeSnapshot(n)
	case history.Revert:
		return doneIf(w.revert(n))
	case history.CopyIn:
		return doneIf(w.copyIn(n, s))
	case history.Empty:
		return doneIf(w.emptyJournalDir(n))
	case history.Mislist:
		return doneIf(w.restartWithWrongList(n, s.N))
	case history.Clone:
		return doneIf(w.clone(s.N))
	default:
		panic(fmt.Sprint("no such step: ", s.Kind))
	}
	return done
}
