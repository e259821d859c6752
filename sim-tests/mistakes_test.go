package simtests

import (
	"bytes"
	"maps"
	"math"
	"os"
	"path"
	"slices"
	"strconv"
	"time"

	"gojn/sim-tests/history"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// snapshot is a copy of a node's disk.
type snapshot struct {
	content *memfs.Mem
	// replaced and size are the values of the world's fields of the same names when the snapshot was taken.
	replaced, size int
}

func (w *world) takeSnapshot(n *node) {
	if n.snapshot = nil; n.retainsState() && w.unfinished == nil {
		n.snapshot = &snapshot{n.disk.clone(), w.replaced, w.size}
	}
}

// revert restores n's snapshot and reports whether it did. No node can detect a restored snapshot, so revert does
// nothing if an edit could be lost.
func (w *world) revert(n *node) bool {
	s := n.snapshot
	if s == nil || s.replaced != w.replaced || s.size != w.size || !w.canLoseState(n) || !w.othersCover(n) {
		return false
	}
	n.crash(history.Kill)
	n.disk.replace(s.content)
	n.disk.markSuspect()
	n.snapshot = nil
	n.start()
	return true
}

// othersCover reports whether the other nodes can make up for anything that n forgets. All of them must have
// promised at least n's epoch, every majority must retain n's decided edits, and no recovery may be half done.
func (w *world) othersCover(n *node) bool {
	for _, other := range w.nodes[:w.size] {
		records, _ := other.disk.content().ReadDir(currentDir + "paxos")
		if !other.retainsState() || other.promised() < n.promised() || len(records) > 0 || other.mutatingCalls.Load() > 0 {
			return false
		}
	}
	var frames []history.Frame
	for _, s := range n.disk.segments() {
		if frames = append(frames, history.Frames(n.disk.read(s.Name))...); !s.InProgress && !w.finalizedElsewhere(n, s) {
			return false
		}
	}
	return w.canLoseFrames(n, frames)
}

// promised returns the epoch in the node's last-promised-epoch file.
func (n *node) promised() uint64 {
	epoch, _ := strconv.ParseUint(string(bytes.TrimSpace(n.disk.read("last-promised-epoch"))), 10, 64) // a wiped node has promised nothing
	return epoch
}

// copyIn runs a CopyIn step and reports whether the step was applied.
func (w *world) copyIn(n *node, s history.Step) bool {
	if n.missedRollback || !w.canLoseState(n) {
		return false
	}
	w.abortUnsafeTakeovers()
	n.crash(history.Kill)
	old := n.disk.clone()
	n.loseDisk()
	n.start()
	time.Sleep(s.For)
	copyTree(old, n.disk.content(), editsDir, s.For)
	n.disk.markSuspect()
	if s.N == 1 {
		n.crash(history.Stop)
		n.start()
	}
	return true
}

// copyTree copies and syncs dir recursively, pausing after each file. Like cp -r, it continues after errors.
func copyTree(from, to *memfs.Mem, dir string, pause time.Duration) {
	_ = to.MkdirAll(dir, 0o700)
	entries, _ := from.ReadDir(dir)
	for _, e := range entries {
		name := path.Join(dir, e.Name())
		if e.IsDir() {
			copyTree(from, to, name, pause)
			continue
		}
		copyFile(to, name, readFile(from, name))
		time.Sleep(pause)
	}
	_, _ = to.SyncDir(dir), to.SyncDir(path.Dir(dir))
}

func copyFile(to *memfs.Mem, name string, content []byte) {
	if f, err := to.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600); err == nil {
		_, _ = f.WriteAt(content, 0)
		_, _ = f.Sync(), f.Close()
	}
}

// emptyJournalDir deletes everything in n's journal directory, if the cluster can tolerate that, and reports whether it did.
func (w *world) emptyJournalDir(n *node) bool {
	if !w.canLoseState(n) || !n.peerListIsSafe() || n.missedRollback {
		return false
	}
	w.abortUnsafeTakeovers()
	mem := n.disk.content()
	entries, _ := mem.ReadDir(journalDir)
	for _, e := range entries {
		_ = mem.RemoveAll(path.Join(journalDir, e.Name())) // Direct access to mem bypasses the injected faults.
	}
	_ = mem.SyncDir(journalDir)
	n.disk.markSuspect()
	return true
}

// peerListIsSafe reports whether the node's list of JournalNodes would keep it from accepting a fenced writer after a
// wipe. That is the case if the node would query all its peers, or would refuse every writer because a listed host is
// unreachable.
func (n *node) peerListIsSafe() bool {
	lacks := func(host int) bool { return host != n.host() && !slices.Contains(n.outdatedList, host) }
	return n.outdatedList == nil || slices.Contains(n.outdatedList, goneHost) || !slices.ContainsFunc(n.world.nodeHosts(), lacks)
}

// restartWithWrongList runs a Mislist step and reports whether the step was applied.
func (w *world) restartWithWrongList(n *node, way int) bool {
	if w.size == 1 || !n.retainsState() || w.unfinished != nil {
		return false
	}
	list, next := w.nodeHosts(), (n.id+1)%w.size
	switch way {
	case 0:
		list = slices.Delete(list, next, next+1)
	case 1:
		list[next] = goneHost
	default:
		list = slices.Delete(list, n.id, n.id+1)
	}
	n.outdatedList = list
	n.crash(history.Stop)
	n.start()
	return true
}

// copyCluster turns w into a clone of a second cluster, w.origin, and reports whether it did. The clone keeps w's
// hosts, and the origin runs on new hosts.
func (w *world) copyCluster() bool {
	nodes := w.nodes[:w.size]
	if w.origin != nil || w.size != 3 || w.unfinished != nil ||
		slices.ContainsFunc(nodes, func(n *node) bool { return !n.retainsState() }) {
		return false
	}
	w.killNameNodes()
	o := &world{Site: w.Site, ctx: w.ctx, began: w.began, net: w.net, base: originHost, size: w.size, traces: w.traces,
		corruptions: w.corruptions}
	o.build(func(rule, format string, args ...any) { w.fail(rule, "in the origin: "+format, args...) })
	o.formats, o.cTime, w.origin = w.formats, w.cTime, o
	o.ledger.replace(w.ledger.before(math.MaxInt64))
	o.ledger.corrupted, o.ledger.sent = maps.Clone(w.ledger.corrupted), maps.Clone(w.ledger.sent)
	for _, n := range nodes {
		n.crash(history.Stop)
	}
	for id, n := range nodes {
		o.nodes[id].disk.replace(n.disk.clone())
		o.nodes[id].start()
	}
	for _, n := range nodes {
		n.outdatedList = o.nodeHosts()
		n.start()
	}
	return true
}

// clone runs a Clone step and reports whether the step was applied.
func (w *world) clone(segments int) bool {
	if !w.copyCluster() {
		return false
	}
	o, first := w.origin, plainStep(history.Activate)
	first.N = 0
	for _, each := range []*world{w, o} {
		each.nameNodeStep(first)
		for range 1 + each.net.seed>>each.base%5 { // Either cluster may end up ahead.
			each.nameNodeStep(plainStep(history.Write))
		}
	}
	for range segments {
		o.nameNodeStep(plainStep(history.Roll))
		o.nameNodeStep(plainStep(history.Write))
	}
	o.checkFiles()
	return true
}

// removeNodes takes two of five nodes out while no NameNode runs, once the others have all segments. Those keep the old list of
// JournalNodes until their next start.
func (w *world) removeNodes() string {
	a := w.newestWriter()
	if w.size != history.MaxNodes || a == nil || w.unfinished != nil {
		return skipped
	}
	stay, leave := w.nodes[:w.size-2], w.nodes[w.size-2:w.size]
	for _, n := range leave {
		n.crash(history.Stop)
	}
	roll := plainStep(history.Roll)
	roll.NameNode = a.nameNode.id
	outcome := w.finish(roll)
	if w.checkFiles(); outcome == done && !w.allHaveAllSegments(stay) {
		outcome = "fsck finds that a node lacks a segment"
	}
	if outcome != done {
		for _, n := range leave {
			n.start()
		}
		return outcome
	}
	w.killNameNodes()
	for _, n := range leave {
		n.loseDisk()
		n.outdatedList = nil
	}
	w.size, w.beforeUpgrade = len(stay), nil
	if w.StaysDown >= w.size {
		w.StaysDown = -1
	}
	return done
}

func (w *world) allHaveAllSegments(nodes []*node) bool {
	log := w.ledger.before(math.MaxInt64)
	for first, last := range log.segments {
		if first > log.image && slices.ContainsFunc(nodes, func(n *node) bool { return !n.hasIntactSegment(first, last) }) {
			return false
		}
	}
	return true
}

// hasIntactSegment reports whether the node has an intact copy of the finalized segment from first to last.
func (n *node) hasIntactSegment(first, last int64) bool {
	s := storage.Segment{First: storage.TxID(first), Last: storage.TxID(last)}
	return isIntact(n.disk.read(storage.FinalizedName(s.First, s.Last)), s)
}
