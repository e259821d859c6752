package simtests

import (
	"bytes"
	"errors"
	"math"
	"slices"
	"time"

	"gojn/sim-tests/history"
)

// The rules of progress while faults last. Each holds at the first try, unless Java's nodes would stop the NameNode too.
const (
	ruleWrites    = "while a majority is well, a writer goes on"
	ruleReads     = "while a majority is well, a standby goes on"
	ruleTakesOver = "while a majority is well, a NameNode takes over"
)

// causedBy is an error of a NameNode that has relied on one node, as the source of a recovery or of a stream. If that node is not
// well, Java's would fail the NameNode too.
type causedBy struct {
	node int
	error
}

func (c causedBy) Unwrap() error { return c.error }

// errLagging ends a takeover that has read from a node before the recovery had reached that node, or that ends where the NameNode does.
var errLagging = errors.New("a node that lags has misled a takeover")

// wellNodes are the processes of the nodes that are well, and nil for the others.
type wellNodes [history.MaxNodes]*process

func (well wellNodes) count() int {
	return len(slices.DeleteFunc(well[:], func(p *process) bool { return p == nil }))
}

// well returns the nodes that have no fault, and will have none in a step. One that is far, or behind the others, is well.
func (w *world) well(s history.Step) (well wellNodes) {
	for _, n := range w.nodes[:w.size] {
		unlucky := slices.ContainsFunc(s.Mishaps, func(m history.Mishap) bool { return m.Node == n.id })
		if n.disk.isSound() && !unlucky && !n.paused() && !w.net.isCut(n.id) && n.changing.Load() == 0 && n.remembers() && !n.isTorn() {
			well[n.id] = n.running()
		}
	}
	return well
}

// isTorn reports whether anything but padding follows the transactions of the node's newest segment.
func (n *node) isTorn() bool {
	segments := n.disk.segments()
	if len(segments) == 0 || !segments[len(segments)-1].InProgress {
		return false
	}
	file, at := n.disk.read(segments[len(segments)-1].Name), headerLen
	for f, ok := history.FrameAt(file, at); ok; f, ok = history.FrameAt(file, at) {
		at += len(f.Bytes)
	}
	return len(file) > at && bytes.Count(file[at:], []byte{0xFF}) < len(file)-at
}

// withProgress does a step of a NameNode, and checks that it succeeds if the nodes owe it that.
func (w *world) withProgress(s history.Step) string {
	n, well := w.nameNodes[s.NameNode], w.well(s)
	rule, from := w.owed(s, &well), max(n.applied, w.ledger.imageTxID())
	outcome := w.nameNodeStep(s)
	if rule == "" || outcome == skipped {
		return outcome
	}
	// Far nodes make a takeover slow, but no timeout of Hadoop's is as short as this. A NameNode that has a cache miss and a silent
	// node waits for its timeout.
	if !n.endsWithin(10*time.Second) && n.writer.missesInJava.Load() {
		w.count("as with Java's nodes: a cache miss beside a silent node costs a timeout")
		if n.isHeld() { // the model takes that for a pause of the NameNode, in which no timeout runs
			return outcome
		}
		n.endsWithin(2 * time.Minute)
	}
	for id, p := range well { // a mishap of an earlier step may have been on its way
		if n := w.nodes[id]; n.running() != p || !n.disk.isSound() {
			well[id] = nil
		}
	}
	if well.count() < history.Majority(w.size) {
		return outcome
	}
	var cause causedBy
	why := ""
	switch source := n.writer.source.Load() - 1; {
	case n.isBusy() && (source < 0 || well[source] != nil):
		why = "it still waits"
	case errors.Is(n.failure, errSkips), errors.Is(n.failure, errEndUnknown) && n.writer.next > w.ledger.next():
		w.count("refused: " + errSkips.Error())
		return outcome
	case errors.Is(n.failure, errLagging), rule == ruleTakesOver && n.failure != nil && n.writer.heldBack:
		w.count("as with Java's nodes: " + errLagging.Error())
		return outcome
	case n.isBusy(), errors.Is(n.failure, errUnawareNode), errors.As(n.failure, &cause) && well[cause.node] == nil:
		w.count("as with Java's nodes: a NameNode has relied on the node that is not well")
		return outcome
	case rule == ruleReads && n.applied > from:
	case n.failure != nil:
		why = n.failure.Error()
	case rule == ruleReads:
		why = "it has read nothing"
	}
	if why != "" {
		w.fail(rule, "%s: %s", s, why)
	}
	if w.count("progress: " + rule); well.count() < w.size {
		w.count("progress: " + rule + ", and a node is not well")
	}
	return outcome
}

// owed returns the rule by which a step must succeed, "" if there is none. It takes the nodes out of well that cannot serve the step.
func (w *world) owed(s history.Step, well *wellNodes) string {
	n := w.nameNodes[s.NameNode]
	if w.unfinished != nil || slices.ContainsFunc(w.nameNodes[:], (*nameNode).isBusy) {
		return ""
	}
	from := max(n.applied, w.ledger.imageTxID()) + 1
	switch majority := history.Majority(w.size); {
	case s.Kind == history.Write, s.Kind == history.Roll, s.Kind == history.Shutdown:
		if a := n.active(); a != nil && w.servingNodes(a, well) >= majority {
			return ruleWrites
		}
	case well.count() < majority:
	case s.Kind == history.Tail:
		if w.standbyGetsMore(from, *well) {
			return ruleReads
		}
	case s.Kind == history.Activate:
		if s.N == 0 {
			from = w.ledger.imageTxID() + 1
		}
		if w.eachMajorityHas(from, math.MaxInt64, *well) && w.epochWillDo(*well) {
			return ruleTakesOver
		}
	}
	return ""
}

// servingNodes takes the nodes out of well that a writer has left or that have fenced it, and counts the rest.
func (w *world) servingNodes(a *writer, well *wellNodes) int {
	for id, c := range a.channels {
		if p := well[id]; p != nil && (!c.isUsed() || c.outOfSync || c.queued.Load() > 0 || p.cachedTo != a.next-1 || c.node.promised() > a.epoch.Load()) {
			well[id] = nil
		}
	}
	return well.count()
}

// epochWillDo reports whether no majority can make a NameNode choose an epoch that a well node has promised already.
func (w *world) epochWillDo(well wellNodes) bool {
	highest, below := uint64(0), 0
	for id, p := range well {
		if p != nil {
			highest = max(highest, w.nodes[id].promised())
		}
	}
	for _, n := range w.nodes[:w.size] {
		if n.running() != nil && n.promised() < highest {
			below++
		}
	}
	return below < history.Majority(w.size)
}

// eachMajorityHas reports whether each majority that can answer has a copy of the segments from one txid to another that a majority
// has finalized. The nodes that are not well may lose theirs at any moment.
func (w *world) eachMajorityHas(from, to int64, well wellNodes) bool {
	log := w.ledger.before(math.MaxInt64)
	for first, last := range log.segments {
		if last < from || first > to || last > log.closed {
			continue
		}
		lacking := 0
		for _, n := range w.nodes[:w.size] {
			if n.running() != nil && (!n.hasWhole(first, last) || well[n.id] == nil && !n.remembers() || n.disk.faults().failReads()) {
				lacking++
			}
		}
		if lacking >= history.Majority(w.size) {
			return false
		}
	}
	return true
}

// standbyGetsMore reports whether Java's nodes would give a standby a transaction, in whichever order they answered.
func (w *world) standbyGetsMore(next int64, well wellNodes) bool {
	cached, hung := 0, w.hung()
	for _, n := range w.nodes[:w.size] {
		// A node that is just as far as the standby says that nothing is new, and Hadoop's client believes the least of a majority.
		if w.Tailing && n.running() != nil && !hung[n.id] && (n.mayEndAt(next-1) || n.changing.Load()+n.disk.waiting.Load() > 0 && n.lastTxID() < next) {
			return false
		}
		if p := well[n.id]; p != nil && p.hasCached(next) {
			cached++
		}
	}
	log := w.ledger.before(math.MaxInt64)
	if w.Tailing && cached >= history.Majority(w.size) && log.entries[next].segment > 0 {
		return true
	}
	return !w.CatchUpInProgress && next <= log.closed && w.eachMajorityHas(next, next, well)
}

// mayEndAt reports whether a transaction may be the last one that the node knows of.
func (n *node) mayEndAt(txid int64) bool {
	p := n.running()
	spoiled := slices.ContainsFunc(n.world.spoiled, func(s spoiled) bool {
		return s.node == n && slices.ContainsFunc(s.frames, func(f history.Frame) bool { return f.TxID == txid })
	})
	return p != nil && p.cachedTo == txid && txid > 0 || n.lastTxID() == txid || spoiled
}

func (n *node) lastTxID() int64 {
	for _, s := range slices.Backward(n.disk.segments()) {
		if !s.InProgress {
			return int64(s.Last)
		}
		if frames := history.Frames(n.disk.read(s.Name)); len(frames) > 0 {
			return frames[len(frames)-1].TxID
		}
	}
	return 0
}

// javaServes reports whether Java's node in its place would send from memory all that it has from a transaction on.
func (n *node) javaServes(from int64) bool {
	p, last := n.running(), n.lastTxID()
	return p != nil && (from == last+1 || p.hasCached(from) && p.cachedTo == last)
}

func (p *process) hasCached(txid int64) bool { return p.cachedFrom <= txid && txid <= p.cachedTo }
