package simtests

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"gojn/jnserver/health"
	"gojn/sim-tests/history"
	"gojn/storage"
)

// The liveness rules that apply once the faults have stopped.
const (
	ruleActive        = "a NameNode becomes active when the faults stop"
	ruleSlowNodeStays = "a node that is only slow stays with the writer"
	ruleRejoinsAtRoll = "a roll brings each node back that has not promised more than the writer's epoch"
	ruleSynced        = "with sync on, every node ends with every segment"
)

// stopFaults clears all disk faults, pauses and pending mishaps, and restores all links except those for which keep
// returns true. It then waits for the running NameNode steps to finish.
func (w *world) stopFaults(keep func(from int, c linkState) bool) {
	w.cancelMishaps()
	w.net.heal(keep)
	for _, n := range w.nodes {
		n.disk.fix()
		n.extraLatency.Store(0)
		if p := n.running(); p != nil {
			p.setPaused(false)
		}
	}
	for _, n := range w.nameNodes {
		for n.release(true) || n.isBusy() {
			w.waitForStep(n)
		}
	}
	time.Sleep(20 * time.Millisecond)
}

// settle stops all faults and checks that the cluster recovers with little help. The operator only starts the nodes
// with the correct list of JournalNodes, wipes any node that missed a rollback, retries an unfinished administrative
// operation, and joins wiped nodes.
func (w *world) settle() string {
	w.stopFaults(nil)
	nodes := w.nodes[:w.size]
	for _, n := range nodes {
		if n.fixPeerList(); n.missedRollback {
			n.loseDisk()
		}
		n.start()
	}
	w.finishAdministration()
	for _, n := range nodes {
		w.join(n, 0)
	}
	if !w.finishAdministration() {
		w.fail(ruleActive, "a rollback, discard or format cannot be finished")
		return "unfinished"
	}
	if w.StaysDown >= 0 {
		nodes[w.StaysDown].crash(history.Kill)
	}
	outcome := w.becomeActive()
	if outcome != done {
		return outcome
	}
	if w.StaysDown >= 0 {
		nodes[w.StaysDown].start()
	}
	for _, n := range nodes {
		w.join(n, 0)
	}
	if outcome := w.rollWithSlowNode(); outcome != done {
		w.fail(ruleActive, "the NameNode has become active, but then: %s", outcome)
		return outcome
	}
	w.checkFollowers()
	if w.SyncEvery > 0 {
		w.awaitSync()
	}
	w.checkFiles()
	return done
}

// rollWithSlowNode writes, rolls and writes again while a slow disk keeps the last node several calls behind. It
// checks that no node drops out, and that the roll brings back the nodes that were out of sync.
func (w *world) rollWithSlowNode() string {
	outcome := w.finish(plainStep(history.Write))
	if outcome != done {
		return outcome
	}
	a, slow := w.nameNodes[0].writer, w.nodes[w.size-1]
	used := slices.DeleteFunc(slices.Clone(a.channels), func(c *channel) bool { return !c.ackedLastBatch() })
	slow.disk.withLock(func() { slow.disk.syncLatency = 20 * time.Millisecond })
	if outcome = w.finish(plainStep(history.Roll)); outcome == done {
		outcome = w.finish(plainStep(history.Write))
	}
	for range 100 {
		if a.calls.Load() > 0 {
			time.Sleep(30 * time.Millisecond)
		}
	}
	slow.disk.fix()
	for _, c := range a.channels {
		switch {
		case outcome != done || c.ackedLastBatch():
		case slices.Contains(used, c):
			w.fail(ruleSlowNodeStays, "%s has dropped out in a roll", history.Host(c.node.id))
		case c.node.formatted() && c.node.promised() <= a.epoch.Load():
			w.fail(ruleRejoinsAtRoll, "%s is left out", history.Host(c.node.id))
		}
	}
	return outcome
}

// finish runs a NameNode step to completion, releasing held calls if necessary, and returns its outcome.
func (w *world) finish(s history.Step) string {
	outcome := w.nameNodeStep(s)
	if n := w.nameNodes[s.NameNode]; outcome == waits {
		for !n.endsWithin(time.Minute) {
			n.release(true)
		}
		if n.active() != nil {
			return done
		}
		return "it has failed after a long wait"
	}
	return outcome
}

// becomeActive starts a NameNode from the fsimage and retries on failure, as systemd would. It records a violation if
// the NameNode never becomes active and needsOperator finds no reason for that.
func (w *world) becomeActive() (outcome string) {
	s := plainStep(history.Activate)
	s.N = 0
	defer func() { w.restarting = false }()
	for attempt, pause := range []time.Duration{0, 2 * time.Second, 7 * time.Second, 30 * time.Second, 3 * time.Minute, 6 * time.Minute} {
		time.Sleep(pause)
		w.restarting = attempt > 0
		s.Patient = attempt > 3 // Without sync, a segment's only copy may be outside the first majority to respond.
		if outcome = w.finish(s); outcome == done {
			w.count(fmt.Sprintf("end: active at attempt %d", attempt+1))
			return done
		}
		w.checkFiles()
		if why := w.needsOperator(); why != "" && attempt > 0 || w.failed() {
			w.count("end: not active, as " + why)
			return "not active, as " + why
		}
		s.Order = [history.MaxNodes]int(append(s.Order[1:], s.Order[0]))
	}
	w.fail(ruleActive, "%s", outcome)
	return outcome
}

// health returns the journal's entry in n's /health response, or nil if there is none.
func (w *world) health(n *node) *health.Journal {
	var h health.Node
	if body, _ := get(w.ctx, w.operator, n.id, "/health"); json.Unmarshal(body, &h) != nil || len(h.Journals) != 1 {
		return nil
	}
	return &h.Journals[0]
}

// needsOperator returns the reason why docs/internals/durability.md does not guarantee an active NameNode in the
// current state, or "" if the guarantee applies.
func (w *world) needsOperator() string {
	var voters []*node
	good, finalized := map[int64][][]byte{}, map[int64]bool{}
	for _, n := range w.nodes[:w.size] {
		if n.running() == nil {
			continue
		}
		if h := w.health(n); h != nil && h.Formatted && h.VoteError == "" {
			voters = append(voters, n)
		}
		for txid, frames := range n.goodFrames() {
			good[txid] = append(good[txid], frames...)
		}
		for _, s := range n.disk.segments() {
			finalized[int64(s.First)] = finalized[int64(s.First)] || !s.InProgress
		}
	}
	if len(voters) < history.Majority(w.size) {
		return "no majority of voting nodes is up"
	}
	log := w.ledger.before(math.MaxInt64)
	for txid, e := range log.entries {
		if txid > log.image && !hasFrame(good, history.Frame{TxID: txid, Bytes: e.bytes}) {
			return "no node that is up has a good copy of a transaction"
		}
	}
	for first, last := range log.segments {
		if later := slices.Max(append(slices.Collect(maps.Keys(finalized)), 0)) > last; first > log.image && later && !finalized[first] {
			return "no node that is up has finalized an older segment"
		}
	}
	if w.halfUpgraded() && slices.ContainsFunc(voters, func(n *node) bool { return len(w.health(n).DamagedSegments) > 0 }) {
		return "a damaged node takes nothing from one that an upgrade has reached before it"
	}
	if w.hasUnprovableRepair() {
		return "no proof is left that a good copy is of the same history"
	}
	// An unreadable transaction may have been acknowledged, unless all nodes show that it was never completely written.
	damaged := slices.DeleteFunc(slices.Clone(voters), func(n *node) bool { return len(w.health(n).DamagedSegments) == 0 })
	w.mu.Lock()
	torn := w.Counts[crashCounter(history.PowerCut)] > 0
	w.mu.Unlock()
	unclear := len(voters) < w.size || slices.ContainsFunc(damaged, (*node).endsInChecksum) ||
		slices.ContainsFunc(w.corruptions, func(s corruption) bool {
			return slices.Contains(damaged, s.node) &&
				(s.hidesEnd || slices.ContainsFunc(s.frames, func(f history.Frame) bool {
					return !hasFrame(good, f) || torn && !w.ledger.has(f)
				}))
		})
	if unclear && len(voters)-len(damaged) < history.Majority(w.size) {
		return "what is damaged may have been acknowledged"
	}
	return ""
}

// hasUnprovableRepair reports whether an overwritten finalized segment could be repaired only from an in-progress copy
// with which it shares no intact OP_MKDIR. Nothing then proves that both copies came from the same writer.
func (w *world) hasUnprovableRepair() bool {
	if !slices.ContainsFunc(w.corruptions, func(s corruption) bool { return s.overwritten }) {
		return false
	}
	log := w.ledger.before(math.MaxInt64)
	for first, last := range log.segments {
		inFinalized, inProgress := map[int64][][]byte{}, map[int64][][]byte{}
		for _, n := range w.nodes[:w.size] {
			if n.running() != nil {
				addFrames(inFinalized, n.disk.read(storage.FinalizedName(storage.TxID(first), storage.TxID(last))))
				addFrames(inProgress, n.disk.read(storage.InProgressName(storage.TxID(first))))
			}
		}
		lacks, proved := false, false
		for txid := first; txid <= last; txid++ {
			f := history.Frame{TxID: txid, Bytes: log.entries[txid].bytes}
			lacks = lacks || !hasFrame(inFinalized, f)
			proved = proved || hasFrame(inFinalized, f) && hasFrame(inProgress, f) && f.Bytes[0] == opMkdir
		}
		if first > log.image && lacks && !proved {
			return true
		}
	}
	return false
}

// awaitSync waits until each finalized segment after the fsimage that is intact on some node is intact on all nodes.
func (w *world) awaitSync() {
	log, nodes := w.ledger.before(math.MaxInt64), slices.Clone(w.nodes[:w.size])
	if w.halfUpgraded() { // Joins and repairs are refused in this state; the manual says to repeat the upgrade.
		nodes = slices.DeleteFunc(nodes, func(n *node) bool {
			return !n.formatted() || slices.ContainsFunc(w.corruptions, func(s corruption) bool { return s.node == n })
		})
	}
	lacks := func() string {
		for _, first := range slices.Sorted(maps.Keys(log.segments)) {
			s := storage.Segment{First: storage.TxID(first), Last: storage.TxID(log.segments[first])}
			name := storage.FinalizedName(s.First, s.Last)
			lacking := slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool { return isIntact(n.disk.read(name), s) })
			if first > log.image && len(lacking) > 0 && len(lacking) < len(nodes) {
				return fmt.Sprintf("%s lacks %s, or has it damaged", history.Host(lacking[0].id), name)
			}
		}
		return ""
	}
	// Allow more than an hour, which is how long a node waits before it fetches a corrupt copy again.
	for pause, waited := time.Second, time.Duration(0); lacks() != ""; pause, waited = min(pause+pause/4, 5*time.Minute), waited+pause {
		if waited > 75*time.Minute {
			w.fail(ruleSynced, "%s", lacks())
			return
		}
		time.Sleep(pause)
	}
	w.count("end: all nodes have all segments")
}

// halfUpgraded reports whether an upgrade has changed the cTime of only some nodes.
func (w *world) halfUpgraded() bool {
	cTimes := map[int64]bool{}
	for _, n := range w.nodes[:w.size] {
		if n.formatted() {
			cTimes[n.contents().Info.CTime] = true
		}
	}
	return len(cTimes) > 1
}
