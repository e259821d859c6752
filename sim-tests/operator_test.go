package simtests

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"gojn/internal/admin"
	"gojn/internal/admin/allowvote"
	"gojn/internal/admin/join"
	pb "gojn/qjournalpb"
	"gojn/sim-tests/history"
	"gojn/storage/smallfile"
)

// administration holds the state of formats, upgrades and rollbacks.
type administration struct {
	formats int
	// cTime is the namespace's current cTime, and cTimeBefore is the value that a rollback restores.
	cTime, cTimeBefore int
	// beforeUpgrade is the log that a rollback restores, or nil if no rollback is possible.
	beforeUpgrade *decidedLog
	// replaced is incremented whenever the log may have been replaced or the cTime may have changed.
	replaced int
	// activations counts the attempts of NameNodes to become active. An upgrade that overlaps with such an attempt is
	// never rolled back.
	activations int
	// unfinished, if not nil, retries a rollback, discard or format that has not yet succeeded on all nodes.
	unfinished func(*writer, *plan) error
}

func (w *world) namespace() *pb.NamespaceInfoProto {
	w.mu.Lock()
	defer w.mu.Unlock()
	return &pb.NamespaceInfoProto{BuildVersion: new("simulated"), Unused: new(uint32(0)), BlockPoolID: new("BP"),
		SoftwareVersion: new("3.4.2"),
		StorageInfo: &pb.StorageInfoProto{LayoutVersion: new(uint32(math.MaxUint32 + 1 + layoutVersion)),
			NamespceID: new(uint32(w.formats)),
			ClusterID:  new("CID"), CTime: new(uint64(w.cTime))}}
}

// killNameNodes kills all NameNodes, drops their held calls, and waits briefly for the calls in flight.
func (w *world) killNameNodes() {
	for _, n := range w.nameNodes {
		n.die()
		n.release(false)
	}
	for _, a := range w.writers {
		a.end()
		a.process.kill()
	}
	for _, n := range w.nodes {
		if p := n.running(); p != nil {
			p.setPaused(false)
		}
	}
	time.Sleep(10 * time.Millisecond)
}

// callAll sends a call that must succeed on every node, except one that has missed a rollback.
func callAll(a *writer, p *plan, name history.Call, req, resp proto.Message) error {
	return quorumSend(a, p, string(name), adminPolicy, func(c *channel) error {
		if c.node.missedRollback {
			return nil
		}
		return c.call(p, name, req, resp.ProtoReflect().New().Interface())
	})
}

// administer runs an Upgrade, FinalizeUpgrade, Rollback, Discard, Format or Initialize step.
func (w *world) administer(s history.Step) string {
	if !w.finishAdministration() || w.oneMissedRollback() || s.Kind == history.Rollback && w.beforeUpgrade == nil {
		return skipped
	}
	w.killNameNodes()
	w.replaced++
	n, p := w.nameNodes[s.NameNode], w.newPlan(s)
	n.writer, n.applied = n.newWriter(), 0 // A new process has not read any edits.
	activations := w.activations
	outcome := w.launchStep(n, n.writer, func(a *writer) error {
		if s.Kind == history.Upgrade {
			return a.activate(p, func() error { return w.upgrade(a, p, activations) })
		}
		defer a.end()
		switch s.Kind {
		case history.FinalizeUpgrade:
			w.beforeUpgrade = nil
			return callAll(a, p, "doFinalize", &pb.DoFinalizeRequestProto{Jid: journalID}, &pb.DoFinalizeResponseProto{})
		case history.Rollback:
			return w.rollback(a, p)
		case history.Discard:
			return w.discard(a, p, s.N)
		case history.Initialize:
			return w.initialize(a, p)
		}
		return w.format(a, p)
	})
	if outcome == waits && s.Kind != history.Upgrade { // an administrator does one thing at a time
		w.killNameNodes()
	}
	return outcome
}

// replaceLog sends a call that replaces the journal's contents with log. If the call fails, it remains in w.unfinished
// and is retried before a NameNode becomes active.
func (w *world) replaceLog(a *writer, p *plan, log decidedLog, name history.Call, req, resp proto.Message) error {
	w.unfinished = func(a *writer, p *plan) error {
		if err := callAll(a, p, name, req, resp); err != nil {
			return err
		}
		w.replaced++
		w.ledger.replace(log)
		for _, n := range w.nameNodes {
			n.applied = 0
		}
		w.unfinished = nil
		return nil
	}
	return w.unfinished(a, p)
}

// finishAdministration retries any unfinished rollback, discard or format, and reports whether none remains.
func (w *world) finishAdministration() bool {
	if again := w.unfinished; again != nil {
		w.killNameNodes()
		n := w.nameNodes[0]
		n.writer = n.newWriter()
		w.launchStep(n, n.writer, func(a *writer) error { return again(a, w.newPlan(plainStep(history.Format))) })
		w.killNameNodes()
	}
	return w.unfinished == nil
}

func (w *world) upgrade(a *writer, p *plan, activations int) error {
	if err := callAll(a, p, history.PreUpgrade, &pb.DoPreUpgradeRequestProto{Jid: journalID}, &pb.DoPreUpgradeResponseProto{}); err != nil {
		return err
	}
	w.mu.Lock()
	w.cTime, w.cTimeBefore = w.replaced, w.cTime
	w.mu.Unlock()
	log := w.ledger.before(math.MaxInt64)
	err := callAll(a, p, history.DoUpgrade, &pb.DoUpgradeRequestProto{Jid: journalID, SInfo: w.namespace().GetStorageInfo()},
		&pb.DoUpgradeResponseProto{})
	if w.beforeUpgrade = &log; w.activations != activations || a.nameNode.isHeld() {
		w.beforeUpgrade = nil
	}
	return err
}

func (w *world) rollback(a *writer, p *plan) error {
	info := w.namespace().GetStorageInfo()
	err := quorumSend(a, p, "canRollBack", adminPolicy, func(c *channel) error {
		req := &pb.CanRollBackRequestProto{Jid: journalID, Storage: info, PrevStorage: info, TargetLayoutVersion: new(int32(layoutVersion))}
		resp := &pb.CanRollBackResponseProto{}
		if err := c.call(p, "canRollBack", req, resp); err != nil || resp.GetCanRollBack() {
			return err
		}
		return errors.New("it cannot")
	})
	if err != nil {
		return err
	}
	log := *w.beforeUpgrade
	w.mu.Lock()
	w.cTime = w.cTimeBefore
	w.mu.Unlock()
	if n := w.nodes[p.Node]; p.N == 1 && n.id < w.size && w.canLoseState(n) {
		n.missedRollback = true
		w.count("hands: a node misses a rollback")
	}
	w.beforeUpgrade = nil
	return w.replaceLog(a, p, log, history.DoRollback, &pb.DoRollbackRequestProto{Jid: journalID}, &pb.DoRollbackResponseProto{})
}

func (w *world) discard(a *writer, p *plan, more int) error {
	if err := a.recover(p); err != nil {
		return err
	}
	w.checkFiles()
	first, _, ok := w.ledger.segmentBefore(math.MaxInt64, more)
	if !ok || first > 1 && first == w.ledger.imageTxID()+1 { // NameNodes keep a million transactions before their image
		return nil
	}
	req := &pb.DiscardSegmentsRequestProto{Jid: journalID, StartTxId: new(uint64(first))}
	return w.replaceLog(a, p, w.ledger.before(first), history.DoDiscard, req, &pb.DiscardSegmentsResponseProto{})
}

// pingAll calls isFormatted on every node, as a NameNode's hasSomeData does before any format.
func pingAll(a *writer, p *plan) error {
	return callAll(a, p, "isFormatted", &pb.IsFormattedRequestProto{Jid: journalID}, &pb.IsFormattedResponseProto{})
}

func (w *world) format(a *writer, p *plan) error {
	if err := pingAll(a, w.newPlan(plainStep(history.Format))); err != nil {
		return err
	}
	w.mu.Lock()
	w.formats++
	w.mu.Unlock()
	w.beforeUpgrade, w.corruptions = nil, nil
	return w.replaceLog(a, p, decidedLog{}, "format",
		&pb.FormatRequestProto{Jid: journalID, NsInfo: w.namespace(), Force: new(true)}, &pb.FormatResponseProto{})
}

// initialize formats the nodes and copies the log after the fsimage to them, as if from the NameNode's own directory.
// If the copy fails, the next NameNode is assumed to be a different one that has only the fsimage.
func (w *world) initialize(a *writer, p *plan) error {
	if err := pingAll(a, w.newPlan(plainStep(history.Format))); err != nil {
		return err
	}
	log := w.ledger.before(math.MaxInt64)
	w.beforeUpgrade, w.corruptions = nil, nil
	req := &pb.FormatRequestProto{Jid: journalID, NsInfo: w.namespace(), Force: new(true)}
	err := w.replaceLog(a, p, decidedLog{image: log.image}, "format", req, &pb.FormatResponseProto{})
	if err == nil {
		err = a.recover(p)
	}
	for a.next = log.image + 1; err == nil && log.entries[a.next].bytes != nil; {
		var frames []history.Frame
		for txid, last := a.next, cmp.Or(log.segments[a.next], math.MaxInt64); txid <= last && log.entries[txid].bytes != nil; txid++ {
			frames = append(frames, history.Frame{TxID: txid, Bytes: log.entries[txid].bytes})
		}
		if err = a.startSegment(p); err == nil {
			err = a.send(p, frames)
		}
		if err == nil {
			err = a.finalize(p, a.segment, a.next-1, recoveryPolicy)
		}
	}
	return err
}

func (w *world) oneMissedRollback() bool {
	return slices.ContainsFunc(w.nodes[:], func(n *node) bool { return n.missedRollback })
}

// canLoseState reports whether n may safely lose all its state. That requires a majority of the cluster to retain its
// state, and no rollback, discard or format to be unfinished.
func (w *world) canLoseState(n *node) bool {
	left := 0
	for _, other := range w.nodes[:w.size] {
		if other != n && other.retainsState() {
			left++
		}
	}
	return left >= history.Majority(w.size) && w.unfinished == nil
}

// abortUnsafeTakeovers is called before a node loses its state. It kills the NameNodes that are waiting for an epoch or
// are starting their first segment at a wrong txid, since the nodes could not handle those safely. See "One history is
// left" and "Where a segment may begin" in docs/internals/durability.md.
func (w *world) abortUnsafeTakeovers() {
	for _, nameNode := range w.nameNodes {
		switch a := nameNode.writer; {
		case !nameNode.isBusy():
		case a.epoch.Load() == 0:
			nameNode.die()
		case a.misled:
			w.count(cannotKnow + errEndUnknown.Error())
			nameNode.die()
			nameNode.release(false)
		default:
			a.outlivedDisk = true
		}
	}
}

// wipe runs a Wipe step and reports whether the step was applied.
func (w *world) wipe(n *node) bool {
	if !w.canLoseState(n) {
		return false
	}
	w.abortUnsafeTakeovers()
	n.loseDisk()
	return true
}

// loseDisk kills the node and gives it an empty disk. It also corrects the node's list of JournalNodes if that list
// would be unsafe for a wiped node; see "A node that cannot ask" in docs/internals/durability.md.
func (n *node) loseDisk() {
	n.crash(history.Kill)
	n.disk.wipe()
	if n.missedRollback = false; !n.peerListIsSafe() {
		n.outdatedList = nil
	}
}

func (n *node) formatted() bool {
	return n.disk.has(currentDir+"VERSION") || n.disk.has(journalDir+"/previous.tmp") || n.disk.has(journalDir+"/removed.tmp")
}

// join formats a wiped node. The argument way selects the method, as described at history.Join.
func (w *world) join(n *node, way int) string {
	if n.formatted() {
		return skipped
	}
	if err := []func(*node) error{w.joinByCommand, w.joinByFormat, w.joinByHand}[way](n); err != nil && !n.formatted() {
		return err.Error()
	}
	return done
}

// joinByFormat formats n as namenode -initializeSharedEdits does without -force, which fails on the other nodes. It
// returns an error if n is cut off or a node is paused, because a node that cannot query its peers assumes that the
// cluster is new. The manual warns about this.
func (w *world) joinByFormat(n *node) error {
	if w.net.isCut(n.id) || slices.ContainsFunc(w.nodes[:w.size], (*node).paused) {
		return errors.New("the node cannot ask the others")
	}
	a, p := (&nameNode{world: w}).newWriter(), w.newPlan(plainStep(history.Format))
	defer a.end()
	defer time.AfterFunc(2*time.Minute, a.end).Stop()
	if err := pingAll(a, p); err != nil {
		return err
	}
	req := &pb.FormatRequestProto{Jid: journalID, NsInfo: w.namespace(), Force: new(false)}
	return a.channels[n.id].call(p, "format", req, &pb.FormatResponseProto{})
}

// joinByHand copies the VERSION file from another node to n, stopping n for the copy.
func (w *world) joinByHand(n *node) error {
	from := slices.IndexFunc(w.nodes[:w.size], (*node).retainsState)
	if from < 0 || w.unfinished != nil {
		return errors.New("no node has a VERSION to copy")
	}
	if n.crash(history.Stop) {
		defer n.start()
	}
	mem := n.disk.content()
	err := mem.MkdirAll(currentDir+"paxos", 0o700)
	if err == nil {
		_, err = smallfile.Replace(mem, currentDir+"VERSION", w.nodes[from].disk.read("VERSION"))
	}
	return errors.Join(err, mem.SyncDir(journalDir), mem.SyncDir(editsDir), mem.SyncDir("/"))
}

func (w *world) joinByCommand(n *node) error {
	err := w.runJoin(n)
	if err != nil && !n.formatted() && n.crash(history.Stop) { // The command may require the node to be stopped.
		err = w.runJoin(n)
		n.start()
	}
	return err
}

// openCluster opens the cluster for an admin command that runs on n's machine, or on the operator's machine if n is nil.
func (w *world) openCluster(n *node) (*admin.Cluster, error) {
	o := admin.Options{Conf: w.conf(operatorHost), Timeout: 3 * time.Second, Dial: w.operator.dial}
	if n != nil {
		p := &process{net: w.net, host: n.id}
		o.Conf, o.Dial, o.FS = w.conf(n.id), p.dial, n.disk.content()
	}
	return admin.Open(w.ctx, o)
}

// runJoin runs the equivalent of journalnode join --no-wait on n.
func (w *world) runJoin(n *node) error {
	if err := n.disk.content().MkdirAll(editsDir, 0o700); err != nil {
		return err
	}
	c, err := w.openCluster(n)
	if err != nil {
		return err
	}
	plans, err := join.Plans(w.ctx, c)
	switch {
	case err != nil:
		return err
	case plans[0].Refused != "":
		return errors.New(plans[0].Refused)
	}
	return plans[0].Fill(w.ctx, func(int, int) {}, slog.New(slog.DiscardHandler))
}

// grow adds two nodes, and kills the NameNodes so that they get the new list. The existing nodes keep the old list of
// JournalNodes until their next start.
func (w *world) grow() string {
	old := w.nodes[:w.size]
	for _, n := range old {
		if n.running() == nil || !n.retainsState() {
			return skipped
		}
	}
	if w.size+2 > history.MaxNodes || w.unfinished != nil {
		return skipped
	}
	w.size += 2
	added := w.nodes[len(old):w.size]
	for _, n := range added {
		n.start()
	}
	err := errors.Join(w.runJoin(added[0]), w.runJoin(added[1]))
	if err == nil && len(old) == 1 {
		err = w.allowVote(added[0])
	}
	if err != nil {
		for _, n := range added {
			n.crash(history.Kill)
			n.disk.wipe()
		}
		w.size = len(old)
		return err.Error()
	}
	w.killNameNodes()
	return done
}

// allowVote stops n, runs allow-vote on it, and starts it again.
func (w *world) allowVote(n *node) error {
	n.crash(history.Stop)
	defer n.start()
	return w.grantVote(n)
}

// grantVote runs the equivalent of journalnode allow-vote on the stopped node n.
func (w *world) grantVote(n *node) error {
	settings, _ := settingsOf(w.conf(n.id))
	request := allowvote.Request{FS: n.disk.content(), Root: journalDir, Note: "the manual says so", ZKFCsStopped: true,
		Dial: (&process{net: w.net, host: n.id}).dial}
	_, err := allowvote.Grant(settings, request, slog.New(slog.DiscardHandler))
	if err != nil {
		return fmt.Errorf("allow-vote: %w", err)
	}
	return nil
}
