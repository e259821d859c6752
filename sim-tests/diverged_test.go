package simtests

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"gojn/internal/admin/fsck"
	"gojn/sim-tests/history"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

const (
	ruleNotJoined = "a repair never joins two edit logs"
	ruleKeptLog   = "the manual's steps restore the chosen edit log on all nodes"
	rulePromise   = "a repair never lowers a promise"
)

var scenarios = flag.Int("sim.scenarios", 6, "how many seeds TestDivergedLogs and TestRestartsBehindFirewall run")

// runScenarios runs play on a new cluster of three nodes for each seed.
func runScenarios(t *testing.T, play func(*world, *rand.Rand)) {
	counts := map[string]int{}
	for seed := *firstSeed; seed < *firstSeed+uint64(*scenarios); seed++ {
		synctest.Test(t, func(*testing.T) {
			ctx, cancel := context.WithCancel(context.Background())
			h := history.Generate(seed)
			h.Nodes, h.FullSize = 3, false
			w := newWorld(ctx, h, nil)
			if *tracing {
				w.traces = os.Stdout
			}
			play(w, rand.New(rand.NewPCG(seed, 7)))
			if w.failed() {
				t.Errorf("-sim.trace -sim.scenarios=1 -sim.seed=%d: %s: %s", seed, w.Rule, w.Why)
			}
			cancel()
			w.end()
			time.Sleep(time.Minute) // Let the product's remaining goroutines time out.
			for name, count := range w.Counts {
				counts[name] += count
			}
		})
	}
	t.Log(counts)
}

// TestDivergedLogs: two nodes are reverted and get a new writer, whose segments the third node may accept or download later. An
// operator who keeps the third node's edit log gets all of it and nothing else, even if repairs are interrupted or nodes are left out.
func TestDivergedLogs(t *testing.T) {
	runScenarios(t, func(w *world, random *rand.Rand) {
		w.ledger.fail = func(string, string, ...any) {} // The ledger knows only one edit log.
		order := random.Perm(w.size)
		d := &divergence{world: w, random: random, kept: w.nodes[order[0]], reverted: []*node{w.nodes[order[1]], w.nodes[order[2]]}}
		if d.cause() {
			d.resolve()
		}
	})
}

// A divergence is a cluster in which the first NameNode has written the edit log to keep, and the second the other one.
type divergence struct {
	*world
	random   *rand.Rand
	kept     *node
	reverted []*node
	end      storage.TxID // where the first NameNode's log ends on the kept node
}

// cause makes the logs diverge, and leaves the NameNodes stopped. It reports whether the logs contradict each other.
func (d *divergence) cause() bool {
	work := func() (kinds []history.Kind) {
		for range 1 + d.random.IntN(6) {
			kinds = append(kinds, []history.Kind{history.Write, history.Roll}[d.random.IntN(2)])
		}
		return append(kinds, history.Write)
	}
	perform := func(nameNode int, kinds ...history.Kind) {
		for _, kind := range kinds {
			d.finishOn(nameNode, kind)
		}
	}
	equalLengths := d.random.IntN(2) == 0
	first, second := work(), work()
	perform(0, history.Activate, history.Write, history.Roll, history.Write)
	if equalLengths {
		perform(0, history.Shutdown)
		first = slices.Insert(first, 0, history.Activate)
		second = append(slices.Clone(first[1:]), history.Roll, history.Write)
	}
	common := d.nameNodes[0].applied
	snapshots := []*memfs.Mem{d.reverted[0].disk.clone(), d.reverted[1].disk.clone()}
	if perform(0, first...); d.random.IntN(2) == 0 {
		perform(0, history.Shutdown)
	}
	d.killNameNodes()
	d.kept.crash(history.Stop)
	for i, n := range d.reverted {
		n.crash(history.Stop)
		n.disk.replace(snapshots[i])
		n.start()
	}
	perform(1, history.Activate, second[0])
	if !equalLengths {
		perform(1, history.Write)
	}
	perform(1, second[1:]...)
	d.kept.start()
	if d.random.IntN(3) == 0 { // This node then shows less of the second log.
		d.reverted[0].crash(history.Stop)
	}
	if time.Sleep(time.Duration(d.random.IntN(20)) * time.Second); d.random.IntN(4) > 0 {
		perform(1, work()...)
	}
	d.killNameNodes()
	time.Sleep(time.Duration(d.random.IntN(2)) * time.Minute)
	d.stopReverted()
	for _, s := range d.kept.disk.segments() {
		frames := history.Frames(d.kept.disk.read(s.Name))
		if s.First == d.end+1 && len(frames) > 0 && !slices.ContainsFunc(frames, d.isNotKept) {
			d.end = storage.TxID(frames[len(frames)-1].TxID)
		}
	}
	if d.hasOtherLog(d.kept) {
		d.count("diverged: the kept node has both logs")
	}
	if !findEdit(d.kept, func(f history.Frame) bool { return f.TxID > common && !d.isNotKept(f) }) {
		d.count("diverged: a download has set aside the kept node's only own segment")
		return false
	}
	return d.hasOtherLog(d.reverted[0]) && d.hasOtherLog(d.reverted[1])
}

func (d *divergence) stopReverted() {
	for _, n := range d.reverted {
		n.crash(history.Stop)
	}
}

func (d *divergence) isNotKept(f history.Frame) bool {
	return !bytes.Equal(d.nameNodes[0].directory[f.TxID].bytes, f.Bytes)
}

// findEdit reports whether n has an operation, other than the start or end of a segment, for which match returns true.
func findEdit(n *node, match func(history.Frame) bool) bool {
	return slices.ContainsFunc(n.disk.segments(), func(s storage.Segment) bool {
		return slices.ContainsFunc(history.Frames(n.disk.read(s.Name)), func(f history.Frame) bool { return f.Bytes[0] == opMkdir && match(f) })
	})
}

func (d *divergence) hasOtherLog(n *node) bool { return findEdit(n, d.isNotKept) }

var proposedTxID = regexp.MustCompile(`proposes --last-txid (\d+)`)

// resolve follows "Diverged edit logs" in docs/fsck.md. At first the operator may leave out nodes, and start all of them in between.
func (d *divergence) resolve() {
	var proposals []storage.TxID
	for _, n := range d.reverted {
		for _, found := range proposedTxID.FindAllStringSubmatch(d.repair(n, 0), 1) {
			txid, _ := strconv.ParseInt(found[1], 10, 64)
			proposals = append(proposals, storage.TxID(txid))
		}
	}
	if len(proposals) > 0 {
		d.repairWithTxID(slices.Min(proposals))
	} else {
		d.count("diverged: no txid is needed")
	}
	for _, n := range d.nodes[:d.size] {
		n.start()
	}
	time.Sleep(time.Minute)
	d.nameNodes[1].applied = 0
	d.restarting = true
	outcome := d.finishOn(1, history.Activate)
	if outcome != done || storage.TxID(d.nameNodes[1].applied) <= d.end {
		d.fail(ruleKeptLog, "the NameNode is at txid %d of %d: %s", d.nameNodes[1].applied, d.end, outcome)
	}
	for _, n := range d.nodes[:d.size] {
		if d.hasOtherLog(n) {
			d.fail(ruleKeptLog, "%s has edits of the other log", history.Host(n.id))
		}
	}
}

func (d *divergence) repairWithTxID(txid storage.TxID) {
	d.count("diverged: a txid is proposed")
	if txid < d.end { // The operator finds later txids in the NameNode's directory.
		d.count("diverged: the proposal is too low")
		txid = d.end
	}
	if d.random.IntN(2) == 0 {
		d.count("diverged: the operator leaves out nodes")
		for _, id := range d.random.Perm(d.size)[:1+d.random.IntN(2)] {
			d.repair(d.nodes[id], []storage.TxID{0, txid, txid}[d.random.IntN(3)])
		}
		for _, n := range d.reverted {
			n.start()
		}
		time.Sleep(time.Minute)
		d.stopReverted()
	}
	for _, n := range append([]*node{d.kept}, d.reverted...) {
		if refusal := d.repair(n, txid); refusal != done {
			d.fail(ruleKeptLog, "%s: %s", history.Host(n.id), refusal)
		}
	}
}

// repair runs fsck --repair --history-of on n until no power cut interrupts it, and returns its refusals. Only the kept node runs
// afterwards.
func (d *divergence) repair(n *node, lastTxID storage.TxID) (refusal string) {
	n.crash(history.Stop)
	defer d.kept.start()
	for cutAt := d.random.IntN(80); ; cutAt = 0 {
		promised, hadOther := n.contents().Promised, d.hasOtherLog(n)
		report, err := d.runFsck(n, lastTxID, cutAt)
		d.trace("fsck --last-txid %d on %s: %v %+v", lastTxID, history.Host(n.id), err, report)
		if n.contents().Promised < promised {
			d.fail(rulePromise, "%s had promised epoch %d", history.Host(n.id), promised)
		}
		if errors.Is(err, errPowerCut) {
			d.count("diverged: the power is cut in a repair")
			continue
		}
		if err != nil {
			return err.Error()
		}
		if d.hasOtherLog(n) && (len(report.Plan) > 0 || !hadOther) {
			d.fail(ruleNotJoined, "%s has edits of the other log after %q", history.Host(n.id), report.Plan)
		}
		return refusals(report)
	}
}

// runFsck cuts the power before the given modification of the disk, unless cutAt is 0.
func (d *divergence) runFsck(n *node, lastTxID storage.TxID, cutAt int) (fsck.Report, error) {
	n.disk.markSuspect()
	mem := n.disk.content()
	c, err := d.openCluster(n)
	if err = errors.Join(err, mem.MkdirAll(os.TempDir(), 0o700)); err != nil {
		return fsck.Report{}, err
	}
	cut := false
	c.FS = memfs.Inject(mem, func(op memfs.Op) error {
		if strings.HasPrefix(op.Path, editsDir) && (strings.HasPrefix(op.Kind, "sync") || slices.Contains(changingOps, op.Kind)) {
			if cutAt--; cutAt == 0 {
				cut = true
				n.disk.cutPower()
			}
		}
		if cut {
			return errPowerCut
		}
		return nil
	})
	o := fsck.Repair{Cluster: c, AcceptLoss: true, ZKFCsStopped: true, HistoryOf: address(d.kept.host(), rpcPort).String(),
		LastTxID: lastTxID, Progress: func(int, int) {}, Show: func(fsck.Report) {}}
	report, err := o.Directory(d.ctx, journalDir)
	if cut {
		err = errPowerCut
	}
	return report, err
}
