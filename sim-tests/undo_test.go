package simtests

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"gojn/internal/admin/undo"
	"gojn/jnserver/extension/formatcopy"
	pb "gojn/qjournalpb"
	"gojn/sim-tests/history"
	"gojn/storage"
)

const ruleUndone = "a format that has reached all nodes can be undone"

// mistakenFormat runs an UndoFormat step. The ledger is not informed of the format, so the undo must restore every
// acknowledged edit.
func (w *world) mistakenFormat(s history.Step) string {
	if w.unfinished != nil || w.oneMissedRollback() {
		return skipped
	}
	w.replaced++
	random, nodes := rand.New(rand.NewPCG(s.Pick, 0)), w.nodes[:w.size]
	for _, n := range w.nameNodes {
		if n.isBusy() { // Recovery calls carry no namespace, so a reformatted node would accept them.
			n.die()
			n.release(false)
		}
	}
	var old storage.Summary // what the operator knows about the original journal
	wrong, whole := w.namespace(), true
	old.NamespaceID = int32(wrong.GetStorageInfo().GetNamespceID())
	for _, n := range nodes {
		here, _ := storage.ViewOf(n.disk.content(), journalDir).Summarize()
		space, _ := n.disk.content().Statfs("/")
		old.Writer, whole = max(old.Writer, here.Writer), whole && here.Votes && here.Last > 0 && space.FreeBytes > 1<<20
		// If the format fails to read a node's epochs, the copy that it saves is treated as that of a non-voting node.
		n.disk.withLock(func() { whole = whole && (n.disk.failIn == 0 || n.disk.onlyChanges) })
	}
	if s.N == 0 {
		wrong.StorageInfo.NamespceID = new(1000 + random.Uint32N(1<<30))
	}
	reached, touched := w.formatSome(wrong, random)
	newWriter := reached == w.size && random.IntN(3) == 0
	if newWriter {
		w.writeAfterFormat(wrong)
	} else {
		for range random.IntN(4) { // The old writer continues as far as it can.
			next := plainStep([]history.Kind{history.Roll, history.Write}[random.IntN(2)])
			next.Order = [history.MaxNodes]int(random.Perm(history.MaxNodes))
			next.Mishaps = []history.Mishap{{Node: random.IntN(2 * w.size), Call: history.First, Onward: true}}
			for next.NameNode = range history.NameNodes {
				w.nameNodeStep(next)
			}
		}
	}
	if random.IntN(4) == 0 {
		w.formatSome(wrong, random)
	}
	w.killNameNodes()
	w.stopFaults(nil)
	if n := nodes[random.IntN(w.size)]; random.IntN(3) == 0 && touched[n.id] { // Delete the saved copies, as if to free space.
		whole = false
		n.crash(history.Stop)
		kept, _ := formatcopy.Read(n.disk.content(), journalDir)
		for _, k := range kept {
			_ = n.disk.content().RemoveAll(journalDir + "/" + k.Name)
		}
		_ = n.disk.content().SyncDir(journalDir)
	}
	for _, n := range nodes {
		n.fixPeerList()
		n.start()
	}
	time.Sleep(time.Duration(random.IntN(4000)) * time.Millisecond) // nodes ask each other for votes and segments
	refusal := w.undoOnAll(old, newWriter, random)
	if refusal == "" {
		w.count("undo: done")
		return done
	}
	if w.count("undo: refused"); whole && reached == w.size && s.N == 0 {
		w.fail(ruleUndone, "%s", refusal)
	}
	w.unfinished = w.format
	w.finishAdministration()
	return refusal
}

// formatSome sends a forced format to all nodes, with random mishaps. It returns how many nodes, and which ones,
// reported success.
func (w *world) formatSome(namespace *pb.NamespaceInfoProto, random *rand.Rand) (reached int, touched [history.MaxNodes]bool) {
	s := plainStep(history.Format)
	for _, node := range random.Perm(w.size)[:[]int{0, 0, 1, w.size / 2, w.size - 1, w.size - 1}[random.IntN(6)]] {
		fate := []history.Fate{history.Lost, history.Lost, history.Lost, history.Killed, history.PowerOff,
			history.DiskError}[random.IntN(6)]
		s.Mishaps = append(s.Mishaps, history.Mishap{Node: node, Call: history.First, Fate: fate, Op: 1 + random.IntN(32)})
	}
	a, p := (&nameNode{world: w}).newWriter(), w.newPlan(s)
	defer a.end()
	defer time.AfterFunc(20*time.Minute, a.end).Stop()
	var calls sync.WaitGroup
	for _, c := range a.channels {
		calls.Go(func() {
			req := &pb.FormatRequestProto{Jid: journalID, NsInfo: namespace, Force: new(true)}
			touched[c.node.id] = c.call(p, "format", req, &pb.FormatResponseProto{}) == nil
		})
	}
	calls.Wait()
	for _, did := range touched {
		if did {
			reached++
		}
	}
	return reached, touched
}

// writeAfterFormat makes a NameNode write to the newly formatted journal, then restores the ledger to its previous
// state.
func (w *world) writeAfterFormat(namespace *pb.NamespaceInfoProto) {
	w.killNameNodes()
	log, writers, formats := w.ledger.before(math.MaxInt64), maps.Clone(w.ledger.writers), w.formats
	w.ledger.replace(decidedLog{})
	w.formats = int(namespace.GetStorageInfo().GetNamespceID())
	first := plainStep(history.Activate)
	first.N = 0
	for _, s := range []history.Step{first, plainStep(history.Write), plainStep(history.Roll)} {
		w.nameNodeStep(s)
	}
	w.killNameNodes()
	w.ledger.replace(log)
	w.ledger.writers, w.formats, w.nameNodes[0].applied = writers, formats, 0
}

// undoOnAll runs undo-format on all nodes in random order, and repeats until a pass changes nothing. It returns the
// last refusal of the final pass, or "" if there was none.
func (w *world) undoOnAll(old storage.Summary, acceptLoss bool, random *rand.Rand) (refusal string) {
	o := undo.Options{AcceptLoss: acceptLoss}
	for changed := true; changed; {
		changed, refusal = false, ""
		for _, id := range random.Perm(w.size) {
			n := w.nodes[id]
			n.crash(history.Stop)
			r, err := w.runUndo(n, old, o)
			if random.IntN(2) == 0 {
				n.crash(history.PowerCut)
			}
			n.start()
			time.Sleep(time.Duration(50+random.IntN(2)*random.IntN(4000)) * time.Millisecond)
			w.trace(" undo-format on %s: %v %+v", history.Host(id), err, r)
			switch {
			case err != nil:
				refusal = err.Error()
			case r.Refused != "":
				refusal = r.Refused
			case r.Undo != nil:
				changed = true
				w.count(fmt.Sprintf("undo: a node that %s, as wiped: %t", r.Nodes[id].State, r.Undo.Wiped))
			}
		}
	}
	return refusal
}

// runUndo runs the equivalent of journalnode undo-format on n. It selects the copy that matches old, as --copy does,
// because other formats may have left copies with more edits.
func (w *world) runUndo(n *node, old storage.Summary, o undo.Options) (undo.Result, error) {
	if err := n.disk.content().MkdirAll(editsDir, 0o700); err != nil {
		return undo.Result{}, err
	}
	c, err := w.openCluster(n)
	if err != nil {
		return undo.Result{}, err
	}
	results, err := undo.Run(w.ctx, c, undo.Options{DryRun: true})
	if err != nil {
		return undo.Result{}, err
	}
	if r := results[0]; r.Replaced != nil {
		for _, found := range slices.Backward(append([]undo.Replaced{*r.Replaced}, r.Others...)) {
			if found.Of.NamespaceID == old.NamespaceID && (!found.Reused || found.Of.Writer == old.Writer) {
				o.Copy = found.Copy
			}
		}
	}
	if o.Copy == "" {
		return undo.Result{Refused: "there is no copy with edits"}, nil
	}
	if results, err = undo.Run(w.ctx, c, o); err != nil {
		return undo.Result{}, err
	}
	return results[0], nil
}
