package simtests

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"gojn/internal/admin/fsck"
	"gojn/sim-tests/history"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/smallfile"
	"gojn/storage/vfs/memfs"
)

const (
	ruleVoteBack = "fsck gives a vote back only to a node that had one, has every edit, and fences every NameNode"
	ruleRepaired = "fsck --repair on each node ends an outage"
)

// A repairOperator simulates an operator who runs fsck --repair, never with --accept-loss. The ledger is not informed
// of the repairs, so they must preserve everything in it.
type repairOperator struct {
	*world
	random *rand.Rand
	// cutAt is the disk modification before which the power fails in the next run, or 0 for none.
	cutAt         int
	downloadsFail bool // in the next run, once fsck has made its plan
	// reverted marks the nodes that were restored from a snapshot and have not been repaired yet.
	reverted map[*node]bool
}

// repair runs a Repair step. Depending on s.Pick, it repairs the node as it is, corrupts one of its metadata files
// first, or causes and repairs an outage of a majority.
func (w *world) repair(s history.Step) string {
	n := w.nodes[s.Node]
	if w.unfinished != nil || w.oneMissedRollback() || !n.formatted() {
		return skipped
	}
	r := &repairOperator{world: w, random: rand.New(rand.NewPCG(s.Pick, 0)), reverted: map[*node]bool{}}
	kind := r.random.IntN(6)
	if kind > 1 || !w.canLoseState(n) {
		return r.outage(s.N)
	}
	n.fixPeerList()
	n.crash(history.Stop)
	n.disk.fix()
	if kind == 1 {
		w.abortUnsafeTakeovers()
		r.corruptMetadata(n, true)
	}
	r.cutAt = s.N
	return refusals(r.runToCompletion(n))
}

// outage corrupts the metadata of a majority of the nodes, or reverts them to snapshots. It then repairs one node at a
// time with the NameNodes stopped, as docs/fsck.md describes.
func (r *repairOperator) outage(cutAt int) string {
	nodes := r.nodes[:r.size]
	order := make([]*node, r.size)
	for i, id := range r.random.Perm(r.size) {
		order[i] = nodes[id]
	}
	if r.newestWriter() == nil && r.random.IntN(2) == 0 { // Otherwise keep whatever a NameNode left half done.
		r.killNameNodes()
		r.startAll()
		r.nameNodeStep(plainStep(history.Activate))
	}
	var snapshots []*memfs.Mem
	for _, n := range order {
		snapshots = append(snapshots, n.disk.clone())
	}
	hit := history.Majority(r.size) + r.random.IntN(r.size-history.Majority(r.size)+1)
	quiet := !slices.ContainsFunc(r.nameNodes[:], (*nameNode).isBusy)
	r.leaveBehind(order[[]int{0, hit - 1, hit - 1, hit - 1, r.size - 1}[r.random.IntN(5)]])
	r.killNameNodes()
	if r.random.IntN(6) == 0 {
		quiet = !r.wipe(order[r.random.IntN(r.size)]) && quiet
	}
	if r.startAll(); slices.ContainsFunc(nodes, func(n *node) bool { return !n.formatted() }) {
		return "a node cannot join"
	}
	if r.checkFiles(); quiet && r.random.IntN(4) == 0 && r.holdEntireLog(order[hit:]) {
		for i, n := range order[:hit] {
			r.restore(n, snapshots[i])
		}
	} else {
		for _, n := range order[:hit] {
			n.crash([]history.Kind{history.Stop, history.PowerCut}[r.random.IntN(2)])
			r.corruptMetadata(n, r.promiseIsRecoverable(n))
			n.start()
		}
	}
	return r.repairAll(order, hit, cutAt)
}

// startAll clears the faults, restarts all nodes and joins those that were wiped. The restart undoes an unfinished
// upgrade, which fsck does not handle.
func (r *repairOperator) startAll() {
	r.stopFaults(nil)
	for _, n := range r.nodes[:r.size] {
		n.fixPeerList()
		n.crash(history.Stop)
		n.start()
	}
	for _, n := range r.nodes[:r.size] {
		r.join(n, 0)
	}
}

// leaveBehind makes the active NameNode write edits that node n misses, possibly across several segments.
func (r *repairOperator) leaveBehind(n *node) {
	a := r.newestWriter()
	if a == nil {
		return
	}
	for _, kind := range []history.Kind{history.Roll, history.Write, history.Roll, history.Write, history.Write}[r.random.IntN(4):] {
		s := plainStep(kind)
		if s.NameNode = a.nameNode.id; kind == history.Write || r.random.IntN(2) == 0 {
			s.Mishaps = []history.Mishap{{Node: n.id, Call: history.First, Onward: true}}
		}
		r.nameNodeStep(s)
	}
}

// repairAll repairs order[:hit], and then repairs non-voting nodes until a majority can vote. One run faces an
// obstacle, and one suffers the power cut given by cutAt. Both usually affect order[hit-1], which is the first node
// that can regain its vote.
func (r *repairOperator) repairAll(order []*node, hit, cutAt int) (refusal string) {
	pick := func() int { return []int{hit - 1, hit - 1, r.random.IntN(hit)}[r.random.IntN(3)] }
	obstacleAt, cutIn := pick(), pick()
	for i, n := range order[:hit] {
		if i == obstacleAt {
			r.repairWithObstacle(n)
		}
		if i == cutIn {
			r.cutAt = cutAt
		}
		r.runToCompletion(n)
	}
	voters := func() int {
		return len(slices.DeleteFunc(slices.Clone(order), func(n *node) bool { return !canVote(n.contents()) }))
	}
	for _, n := range order {
		if voters() < history.Majority(r.size) && !canVote(n.contents()) {
			refusal += refusals(r.runToCompletion(n))
		}
	}
	switch {
	case voters() >= history.Majority(r.size):
		r.count("fsck: an outage has ended")
		if r.random.IntN(2) == 0 { // Otherwise the next steps run on nodes that have had no writer since the repair.
			return r.becomeActive()
		}
		return done
	case r.undamaged():
		r.fail(ruleRepaired, "only %d nodes vote: %s", voters(), refusal)
	}
	r.count("fsck: an outage needs --accept-loss")
	return refusal
}

// repairWithObstacle runs a repair on n under a condition that should prevent n from regaining its vote, and then
// removes that condition. The condition is a stopped node, a conflicting copy, missing committed edits or downloads
// that fail.
func (r *repairOperator) repairWithObstacle(n *node) {
	var replaced map[*node][]byte
	switch r.random.IntN(7) {
	case 0:
		other := r.nodes[r.random.IntN(r.size)]
		other.crash(history.Stop)
		defer other.start()
	case 1, 2, 3:
		if replaced = r.conflictingCopy(n); replaced != nil {
			break
		}
		fallthrough
	case 4:
		if replaced = r.truncatedCopies(); len(replaced) > 0 {
			break
		}
		fallthrough
	default:
		r.downloadsFail = true
	}
	name := storage.InProgressName(r.newestSegment().First)
	swap := func() {
		for _, o := range r.nodes[:r.size] {
			if file, ok := replaced[o]; ok {
				o.crash(history.Stop)
				replaced[o] = o.disk.read(name)
				o.put(name, file)
			}
		}
		for _, o := range r.nodes[:r.size] {
			if _, ok := replaced[o]; ok {
				o.start()
			}
		}
	}
	swap()
	if _, err := r.run(n); err != nil {
		r.fail(ruleRepaired, "%v", err)
	}
	r.checkFiles()
	swap()
}

// newestSegment returns the newest segment on any node, preferring a finalized copy.
func (w *world) newestSegment() (newest storage.Segment) {
	for _, n := range w.nodes[:w.size] {
		for _, s := range n.disk.segments() {
			if s.First > newest.First || s.First == newest.First && !s.InProgress {
				newest = s
			}
		}
	}
	return newest
}

// truncatedCopies returns the nodes' copies of the in-progress segment, truncated just before the highest txid that any
// node knows to be committed. The result is empty if the cluster's state does not allow this.
func (r *repairOperator) truncatedCopies() map[*node][]byte {
	newest, files := r.newestSegment(), map[*node][]byte{}
	var committed storage.TxID
	for _, n := range r.nodes[:r.size] {
		committed = max(committed, n.contents().Committed)
	}
	if !newest.InProgress || committed < newest.First || !r.undamaged() {
		return nil
	}
	for _, n := range r.nodes[:r.size] {
		file := n.disk.read(newest.Name)
		for _, f := range history.Frames(file) {
			if f.TxID == int64(committed) {
				files[n] = file[:f.At]
			}
		}
	}
	return files
}

// conflictingCopy returns a replacement for the in-progress segment of one node other than repaired, or nil if no node
// is suitable. The replacement looks as if a clone of the cluster had written it: it is longer than the original and
// conflicts with a third node's copy.
func (r *repairOperator) conflictingCopy(repaired *node) map[*node][]byte {
	newest := r.newestSegment()
	holders := slices.DeleteFunc(slices.Clone(r.nodes[:r.size]), func(n *node) bool {
		return n == repaired || len(history.Frames(n.disk.read(newest.Name))) < 2
	})
	if !newest.InProgress || len(holders) < 2 || !r.undamaged() {
		return nil
	}
	n := holders[r.random.IntN(len(holders))]
	file := n.disk.read(newest.Name)
	frames := history.Frames(file)
	file = file[:frames[1].At]
	for txid := frames[1].TxID; txid <= frames[len(frames)-1].TxID+1; txid++ {
		file = history.AppendFrame(file, opMkdir, txid, []byte("of a copy of the cluster"))
	}
	return map[*node][]byte{n: file}
}

// undamaged reports whether no fault has corrupted a segment. In that case the manual guarantees that a repair does not
// need --accept-loss.
func (r *repairOperator) undamaged() bool {
	return len(r.corruptions) == 0 && !slices.ContainsFunc(r.nodes[:r.size], func(n *node) bool {
		return slices.ContainsFunc(n.disk.segments(), func(s storage.Segment) bool {
			file := n.disk.read(s.Name)
			scan, err := editlog.ScanSegment(bytes.NewReader(file), int64(len(file)))
			return err != nil || scan.Covers(s.First) != nil
		})
	})
}

// holdEntireLog reports whether the given nodes together store the entire log after the fsimage, and no node in the
// cluster has forgotten its promises.
func (r *repairOperator) holdEntireLog(nodes []*node) bool {
	log, good, finalized := r.ledger.before(math.MaxInt64), map[int64][][]byte{}, map[int64]bool{}
	for _, n := range nodes {
		for _, s := range n.disk.segments() {
			addFrames(good, n.disk.read(s.Name))
			finalized[int64(s.First)] = finalized[int64(s.First)] || !s.InProgress
		}
	}
	for txid, e := range log.entries {
		if _, ends := log.segments[txid]; txid > log.image &&
			(ends && !finalized[txid] || !hasFrame(good, history.Frame{TxID: txid, Bytes: e.bytes})) {
			return false
		}
	}
	return len(nodes) > 0 && !slices.ContainsFunc(r.nodes[:r.size], func(n *node) bool { return !n.retainsState() })
}

// promiseIsRecoverable reports whether n's promised epoch could be reconstructed without its last-promised-epoch file.
// If not, losing the file could let an epoch be used twice. That is harmless while the NameNodes are stopped, but the
// ledger would reject it.
func (r *repairOperator) promiseIsRecoverable(n *node) bool {
	own := n.contents()
	return own.Writer == own.Promised ||
		slices.ContainsFunc(r.nodes[:r.size], func(o *node) bool { return o != n && o.contents().Promised >= own.Promised })
}

// restore restarts n from a disk snapshot, provided that the node could vote when the snapshot was taken.
func (r *repairOperator) restore(n *node, snapshot *memfs.Mem) {
	if c, err := storage.ViewOf(snapshot, journalDir).Contents(); err != nil || c.VersionErr != nil || !canVote(c) {
		return
	}
	n.crash(history.Stop)
	n.disk.replace(snapshot)
	n.start()
	r.reverted[n] = true
	r.count("fsck: a node has gone back to a snapshot")
}

// corruptMetadata corrupts or removes metadata files of the stopped node n, unless n already cannot vote. It spares
// last-promised-epoch unless promiseToo is set.
func (r *repairOperator) corruptMetadata(n *node, promiseToo bool) {
	c := n.contents()
	if !canVote(c) {
		return
	}
	name, content := "last-writer-epoch", []byte{}
	switch newest, kind := append([]storage.Segment{{}}, c.Segments...)[len(c.Segments)], r.random.IntN(8); {
	case kind < 3 && promiseToo:
		// During an upgrade, a starting node replaces a missing promise with the one in previous/. Only a higher writer
		// epoch would reveal that this promise is stale.
		if name = "last-promised-epoch"; kind == 0 && c.Writer > 0 && (c.Writer == c.Promised || !n.disk.has(journalDir+"/previous")) {
			content = nil
		}
	case kind == 3 && newest.InProgress:
		content = nil
	case kind == 4 && newest.InProgress:
		name, content = "paxos/"+storage.PaxosName(newest.First), []byte("?")
	case kind == 5:
		n.put("committed-txid", []byte("?"))
	}
	r.trace("  %s of %s is now %q, removed: %t", name, history.Host(n.id), content, content == nil)
	n.put(name, content)
}

// put durably replaces the named file in current/, or removes it if content is nil.
func (n *node) put(name string, content []byte) {
	mem := n.disk.content()
	if _, err := smallfile.Replace(mem, currentDir+name, content); err != nil {
		panic(err)
	}
	if content == nil {
		_ = errors.Join(mem.Remove(currentDir+name), mem.SyncDir(currentDir)) // it was just written
	}
}

// contents returns the metadata and the segment list of the node's journal. If they cannot be read, the result marks
// the vote as withheld.
func (n *node) contents() storage.Contents {
	c, err := storage.ViewOf(n.disk.content(), journalDir).Contents()
	c.Withheld = c.Withheld || err != nil
	return c
}

func canVote(c storage.Contents) bool {
	return !c.Withheld && errors.Join(c.VersionErr, c.PromisedErr, c.WriterErr) == nil
}

// runToCompletion runs fsck --repair on n, and runs it again if a power cut interrupted it.
func (r *repairOperator) runToCompletion(n *node) fsck.Report {
	report, err := r.run(n)
	if errors.Is(err, errPowerCut) {
		r.count("fsck: the power is cut under it")
		report, err = r.run(n)
	}
	if err != nil {
		r.fail(ruleRepaired, "%s: %v", history.Host(n.id), err)
	}
	return report
}

var errPowerCut = errors.New("the power is cut")

// run stops a node, runs journalnode fsck --repair, and starts the node.
func (r *repairOperator) run(n *node) (fsck.Report, error) {
	n.crash(history.Stop)
	n.disk.markSuspect()
	before, mem := n.contents(), n.disk.content()
	c, err := r.openCluster(n)
	if err = errors.Join(err, mem.MkdirAll(os.TempDir(), 0o700)); err != nil {
		return fsck.Report{}, err
	}
	planned, cut := false, false
	c.FS = memfs.Inject(mem, func(op memfs.Op) error {
		switch inJournal := strings.HasPrefix(op.Path, editsDir); {
		case !inJournal && planned && r.downloadsFail && op.Kind == "writeat":
			return syscall.ECONNRESET
		case inJournal && r.cutAt > 0 && (strings.HasPrefix(op.Kind, "sync") || slices.Contains(changingOps, op.Kind)):
			if r.cutAt--; r.cutAt == 0 {
				cut = true
				n.disk.cutPower()
			}
		}
		if cut {
			return errPowerCut
		}
		return nil
	})
	o := fsck.Repair{Cluster: c, WentBack: r.reverted[n], ZKFCsStopped: true,
		Progress: func(int, int) {}, Show: func(fsck.Report) { planned = true }}
	report, err := o.Directory(r.ctx, journalDir)
	r.trace(" fsck --repair on %s: %v %+v", history.Host(n.id), err, report)
	if r.cutAt, r.downloadsFail = 0, false; cut {
		err = errPowerCut
	} else if r.random.IntN(2) == 0 {
		n.disk.cutPower()
	}
	if r.reverted[n] = r.reverted[n] && cut; !cut {
		r.countReached(report)
	}
	if after := n.contents(); canVote(after) && after.Marked && (!before.Marked || !canVote(before)) {
		r.checkRestoredVote(n, before, after)
	}
	n.start()
	time.Sleep(time.Duration(50+r.random.IntN(2)*r.random.IntN(2000)) * time.Millisecond)
	return report, err
}

var changingOps = []string{"writeat", "truncate", "rename", "remove", "removeall", "link", "mkdir"}

// checkRestoredVote checks that a node that has just regained its vote was entitled to it. The direct check is needed
// because a later NameNode would expose a mistake only if particular nodes failed.
func (r *repairOperator) checkRestoredVote(n *node, before, after storage.Contents) {
	r.count("fsck: a vote has come back")
	writing := slices.ContainsFunc(before.Segments, func(s storage.Segment) bool { return s.InProgress })
	if before.Withheld && !before.Forgot && before.Writer == 0 && before.WriterErr == nil && !writing {
		r.fail(ruleVoteBack, "%s has only joined", history.Host(n.id))
	}
	log, elsewhere := r.ledger.before(math.MaxInt64), map[int64]bool{}
	var oldest []int64 // each node's first finalized segment
	for _, o := range r.nodes[:r.size] {
		c := o.contents()
		if o != n && c.Promised >= after.Promised {
			r.fail(ruleVoteBack, "%s has promised epoch %d, and %s %d", history.Host(n.id), after.Promised, history.Host(o.id), c.Promised)
		}
		for _, s := range c.Segments {
			elsewhere[int64(s.First)] = elsewhere[int64(s.First)] || !s.InProgress
		}
		if i := slices.IndexFunc(c.Segments, func(s storage.Segment) bool { return !s.InProgress }); i >= 0 {
			oldest = append(oldest, int64(c.Segments[i].First))
		}
	}
	slices.Sort(oldest)
	// Segments that precede the logs of most nodes appear to have been purged.
	maps.DeleteFunc(elsewhere, func(first int64, _ bool) bool { return len(oldest) > 0 && first < oldest[(len(oldest)-1)/2] })
	newest := int64(r.newestSegment().First)
	for txid, e := range log.entries {
		has := slices.ContainsFunc(after.Segments, func(s storage.Segment) bool { return int64(s.First) <= txid && txid <= int64(s.Last) })
		if !has && txid > log.image && e.segment > 0 && (e.segment >= newest || elsewhere[e.segment]) {
			r.fail(ruleVoteBack, "%s votes, and no finalized segment there has txid %d, which was %s", history.Host(n.id), txid, e.why)
		}
	}
}

// fsckPaths lists the actions and refusals of a repair, each with the text that identifies it in fsck's report.
var fsckPaths = []struct{ name, words string }{
	{"a node counts as wiped", "keep this node out of failovers"},
	{"segments are taken", "copy txids"},
	{"holes are filled", "repair the corrupt regions"},
	{"the last segment is finalized", "finalize "},
	{"no vote, as the node has only joined", "this node takes no part in failovers, and the remaining nodes"},
	{"no vote, as a node is silent", "may have more edits"},
	{"no vote, as copies contradict each other", "conflicts with the copy from"},
	{"no vote, as committed txids are gone", "were committed, but no node has them"},
	{"no vote, as damage may hide edits", "in failovers, but the copy from"},
	{"no vote, as a segment is missing", "its missing segments are restored"},
}

func (r *repairOperator) countReached(report fsck.Report) {
	text := strings.Join(report.Plan, "\n") + refusals(report)
	for _, path := range fsckPaths {
		if strings.Contains(text, path.words) {
			r.count("fsck: " + path.name)
		}
	}
}

// refusals returns the reasons for all refusals in the report. If there are none, it returns the empty string, which
// equals the outcome done.
func refusals(report fsck.Report) (text string) {
	for _, f := range report.Findings {
		if f.Problem == fsck.Refused {
			text += fmt.Sprintf("%s. ", f.Reason)
		}
	}
	return text
}
