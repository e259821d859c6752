package simtests

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"gojn/internal/testing/recovery"
	pb "gojn/qjournalpb"
	"gojn/sim-tests/history"
)

// The layout version of Hadoop 3.4, and the opcodes.
const (
	layoutVersion           = -67
	opMkdir, opEnd, opStart = 3, 23, 24
)

// nameNode is a NameNode's machine.
type nameNode struct {
	world *world
	id    int
	// list, if not nil, has the nodes that the NameNode found in its own site files when it started.
	list []int
	// sharesHostWith, if not nil, is the node on whose host the NameNode runs.
	sharesHostWith *node

	mu          sync.Mutex
	writer      *writer           // current process, or nil
	applied     int64             // last txid read or written
	uncommitted int64             // last txid read from an uncommitted stream
	busy        chan struct{}     // closed when the latest step has finished
	failure     error             // error of the latest step
	directory   map[int64]ownEdit // the edits that it has written itself, by txid
	held        []chan bool       // held calls and responses; each receives true to proceed or false to be dropped
}

func (n *nameNode) name() string { return history.Host(history.MaxNodes + n.id) }

func (n *nameNode) host() int {
	if n.sharesHostWith != nil {
		return n.sharesHostWith.host()
	}
	return n.world.base + history.MaxNodes + n.id
}

// hold blocks until the next release and reports whether the held call or response should be delivered.
func (n *nameNode) hold() bool {
	deliver := make(chan bool, 1)
	n.mu.Lock()
	n.held = append(n.held, deliver)
	n.mu.Unlock()
	select {
	case ok := <-deliver:
		return ok
	case <-n.world.ctx.Done():
		return false
	}
}

// release delivers or drops all held calls and responses, and reports whether there were any.
func (n *nameNode) release(deliver bool) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, call := range n.held {
		call <- deliver
	}
	defer func() { n.held = nil }()
	return len(n.held) > 0
}

func (n *nameNode) isHeld() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(n.held) > 0
}

func (n *nameNode) isBusy() bool {
	select {
	case <-n.busy:
		return false
	default:
		return n.busy != nil
	}
}

// lastReadUncommitted reports whether the last transaction that the NameNode applied was uncommitted when it was read.
func (n *nameNode) lastReadUncommitted() bool { return n.uncommitted > 0 && n.uncommitted == n.applied }

// endsWithin waits up to limit for the NameNode's current step and reports whether it finished.
func (n *nameNode) endsWithin(limit time.Duration) bool {
	select {
	case <-n.busy:
		return true
	case <-time.After(limit):
		return false
	}
}

// active returns the NameNode's process if it is alive, is idle and has an open segment. Otherwise it returns nil.
func (n *nameNode) active() *writer {
	if w := n.writer; w != nil && !n.isBusy() && w.ctx.Err() == nil && w.segment > 0 {
		return w
	}
	return nil
}

// die kills the NameNode's process and reports whether it was running.
func (n *nameNode) die() bool {
	w := n.writer
	n.writer = nil
	if w == nil {
		return false
	}
	alive := w.ctx.Err() == nil
	w.end()
	if n.busy != nil {
		<-n.busy
	}
	return alive
}

// A writer models a NameNode process and its QuorumJournalManager. Standbys use it too.
type writer struct {
	world    *world
	nameNode *nameNode
	process  *process
	ctx      context.Context
	end      context.CancelFunc
	channels []*channel
	calls    atomic.Int64 // number of unfinished calls

	source atomic.Int64 // 1 + the ID of the node that the current download or recovery reads from, or 0
	// javaCacheMiss is set if getJournaledEdits failed on a node where a Java JournalNode would not have had all the
	// edits cached either.
	javaCacheMiss atomic.Bool
	// heldBack is set if a read stopped early because a lagging node reported no new edits, or because a committed txid
	// fell short of a finalized segment's end. Both also happen with Java JournalNodes.
	heldBack bool

	epoch      atomic.Uint64
	committed  atomic.Pointer[uint64] // nil before the first batch
	promisedBy []int                  // nodes whose newEpoch responses the writer used
	recovers   bool                   // whether one of those responses named a segment to recover
	// misled is set if the writer's first segment does not continue the log. outlivedDisk is set if a node has lost its
	// disk since the writer obtained its epoch.
	misled, outlivedDisk bool
	// segment is the first txid of the open segment, or 0 if none is open. next is the next txid to write.
	segment, next int64
}

func (n *nameNode) newWriter() *writer {
	world := n.world
	w := &writer{world: world, nameNode: n, process: &process{net: world.net, host: n.host()}}
	w.ctx, w.end = context.WithCancel(world.ctx)
	world.writers = append(world.writers, w)
	for id, node := range world.nodes[:world.size] {
		if n.list != nil && !slices.Contains(n.list, id) {
			continue
		}
		c := &channel{writer: w, node: node, queue: make(chan func(), 256)}
		w.channels = append(w.channels, c)
		world.tasks.Go(func() {
			for w.ctx.Err() == nil {
				select {
				case call := <-c.queue:
					if w.ctx.Err() == nil {
						call()
					}
				case <-w.ctx.Done():
				}
			}
		})
	}
	return w
}

// submit queues call behind the channel's earlier calls, or runs it concurrently if bypassQueue is set.
func (w *writer) submit(c *channel, bypassQueue bool, call func()) {
	w.calls.Add(1)
	counted := func() {
		defer w.calls.Add(-1)
		call()
	}
	if bypassQueue {
		w.world.tasks.Go(counted)
		return
	}
	c.queued.Add(1)
	c.queue <- func() {
		defer c.queued.Add(-1)
		counted()
	}
}

// activate makes the NameNode active: it runs recovery, reads the log, calls before, and starts a segment. Like a real
// NameNode, it assumes that there is nothing more to read if no majority returns a manifest, and starts writing after
// the last transaction that it applied.
func (w *writer) activate(p *plan, before func() error) (err error) {
	n := w.nameNode
	defer func() {
		if err != nil && n.lastReadUncommitted() { // The next process will not have the uncommitted transaction.
			n.applied--
		}
		n.uncommitted = 0
	}()
	if err := w.recover(p); err != nil {
		return err
	}
	for read := 1; read > 0; {
		read, err = w.tail(p, w.world.CatchUpInProgress && !w.world.restarting)
		if w.world.disaster != nil && n.readOwnEdits() {
			read = 1
		} else if err != nil && !errors.Is(err, errNotListed) {
			return err
		}
	}
	if err := cmp.Or(w.ctx.Err(), n.checkOwnEditsRead()); err != nil {
		return err
	}
	if err := before(); err != nil {
		return err
	}
	w.next = n.applied + 1
	if streams, _ := w.selectStreams(p, w.next, true, false); len(streams) > 0 { // FSEditLog.openForWrite
		return w.unreadEditsError(streams[0][0])
	}
	right := w.world.ledger.next()
	skips := w.next > right
	w.misled = w.next != right && w.world.disaster == nil
	if w.misled && (w.outlivedDisk || skips && w.looksNew()) {
		w.world.count(cannotKnow + errEndUnknown.Error())
		return errEndUnknown
	}
	if err = w.begin(p); err != nil && skips && n.lastReadUncommitted() {
		return fmt.Errorf("%w: %w", errWouldLeaveGap, err)
	}
	return err
}

// cannotKnow is the prefix of the report's counters for scenarios that, according to docs/internals/durability.md, no
// node can detect.
const cannotKnow = "no node can know: "

var (
	// errWouldLeaveGap marks a takeover that the nodes refused because it would have left a gap.
	errWouldLeaveGap = errors.New("a takeover has read a first transaction that the recovery has dropped")
	// errEndUnknown stops a NameNode that is about to start at a wrong txid when too few nodes may know the correct
	// one.
	errEndUnknown = errors.New("a takeover is at a wrong txid, and a node that has elected it is new or has lost its disk since")
)

// looksNew reports whether the journal may look unused to a node that promised w's epoch: there was nothing to recover,
// and that node has not even set an empty segment aside.
func (w *writer) looksNew() bool {
	return !w.recovers && slices.ContainsFunc(w.promisedBy, func(node int) bool { return !w.world.nodes[node].contents().Aside })
}

// unreadEditsError returns the error that FSEditLog.openForWrite raises when stream s still has unread edits. If a Java
// JournalNode would have offered the stream too, the error also identifies the cause.
func (w *writer) unreadEditsError(s stream) error {
	err := fmt.Errorf("cannot start writing at txid %d: %s has more to read", w.next, history.Host(s.node))
	switch {
	case (s.lags || w.overlookedSegmentOn(s.node)) && !s.javaWouldHang:
		return fmt.Errorf("%w: %w", err, errLagging)
	case !s.javaWouldHang:
		return sourceError{s.node, err}
	}
	return err
}

// overlookedSegmentOn reports whether the node has a segment after the recovered one, which w did not learn about
// because the node's newEpoch response did not arrive in time.
func (w *writer) overlookedSegmentOn(node int) bool {
	segments := w.world.nodes[node].disk.segments()
	return len(segments) > 0 && int64(segments[len(segments)-1].First) >= w.next && !slices.Contains(w.promisedBy, node)
}

// recover obtains a new epoch and recovers the last segment, like QuorumJournalManager.recoverUnfinalizedSegments.
func (w *writer) recover(p *plan) error {
	states, err := quorumCall(w, p, "getJournalState", recoveryPolicy, func(c *channel) (*pb.GetJournalStateResponseProto, error) {
		return c.journalState(p)
	})
	if err != nil {
		return err
	}
	epoch, namespace := uint64(0), w.world.namespace()
	for _, a := range states {
		epoch = max(epoch, a.value.GetLastPromisedEpoch()+1)
	}
	promises, err := quorumCall(w, p, "newEpoch", recoveryPolicy, func(c *channel) (*pb.NewEpochResponseProto, error) {
		resp := &pb.NewEpochResponseProto{}
		return resp, c.call(p, history.NewEpoch, &pb.NewEpochRequestProto{Jid: journalID, NsInfo: namespace, Epoch: &epoch}, resp)
	})
	if err != nil {
		return err
	}
	w.epoch.Store(epoch)
	w.world.ledger.recordEpoch(w)
	last := uint64(0)
	for _, a := range promises {
		last, w.promisedBy = max(last, a.value.GetLastSegmentTxId()), append(w.promisedBy, a.node)
	}
	if last == 0 {
		return nil
	}
	w.recovers = true
	return w.recoverSegment(p, last)
}

// recoverSegment recovers and finalizes the segment that starts at first, like
// QuorumJournalManager.recoverUnclosedSegment.
func (w *writer) recoverSegment(p *plan, first uint64) error {
	prepared, err := quorumCall(w, p, "prepareRecovery", recoveryPolicy, func(c *channel) (*pb.PrepareRecoveryResponseProto, error) {
		resp := &pb.PrepareRecoveryResponseProto{}
		if !c.knowsHTTPPort {
			if _, err := c.journalState(p); err != nil {
				return nil, err
			}
		}
		return resp, c.call(p, history.PrepareRecovery,
			&pb.PrepareRecoveryRequestProto{ReqInfo: c.nextRequestInfo(), SegmentTxId: &first}, resp)
	})
	if err != nil {
		return err
	}
	var copies []recovery.Copy
	for _, a := range prepared {
		copies = append(copies, recovery.CopyOf(a.value))
	}
	chosen, err := recovery.Choose(copies)
	if errors.Is(err, recovery.ErrCommittedLost) { // The ledger checks that finalized copies end at the same txid.
		return err
	}
	best := prepared[chosen]
	state := best.value.GetSegmentState()
	if state == nil {
		return nil
	}
	from := "http://" + address(w.world.base+best.node, httpPort).String() + w.segmentPath(int64(first))
	w.source.Store(int64(best.node + 1))
	defer w.source.Store(0)
	err = quorumSend(w, p, "acceptRecovery", recoveryPolicy, func(c *channel) error {
		req := &pb.AcceptRecoveryRequestProto{ReqInfo: c.nextRequestInfo(), StateToAccept: state, FromURL: &from}
		return c.call(p, history.AcceptRecovery, req, &pb.AcceptRecoveryResponseProto{})
	})
	if err == nil { // a node whose download has failed cannot finalize either
		err = w.finalize(p, int64(first), int64(state.GetEndTxId()), recoveryPolicy)
	}
	if err != nil {
		return sourceError{best.node, err}
	}
	return nil
}

func (w *writer) finalize(p *plan, first, last int64, policy policy) error {
	err := quorumSend(w, p, "finalizeLogSegment", policy, func(c *channel) error {
		if err := c.checkInSync(p); err != nil {
			return err
		}
		req := &pb.FinalizeLogSegmentRequestProto{ReqInfo: c.nextRequestInfo(), StartTxId: new(uint64(first)), EndTxId: new(uint64(last))}
		return c.call(p, history.Finalize, req, &pb.FinalizeLogSegmentResponseProto{})
	})
	if err == nil {
		w.world.ledger.finalizedByMajority(last)
	}
	return err
}

// begin starts a segment and writes its first transaction.
func (w *writer) begin(p *plan) error {
	if err := w.startSegment(p); err != nil {
		return err
	}
	return w.write(p, opStart, 1, 0)
}

func (w *writer) startSegment(p *plan) error {
	first := w.next
	w.world.ledger.recordSend(w)
	err := quorumSend(w, p, "startLogSegment", writePolicy, func(c *channel) error {
		req := &pb.StartLogSegmentRequestProto{ReqInfo: c.nextRequestInfo(), Txid: new(uint64(first)),
			LayoutVersion: new(int32(layoutVersion))}
		err := c.call(p, history.StartSegment, req, &pb.StartLogSegmentResponseProto{})
		c.outOfSync = c.outOfSync && err != nil
		return err
	})
	if err != nil {
		return err
	}
	w.segment = first
	w.world.ledger.recordSegmentStart(w)
	w.world.checkNothingLost(w)
	return nil
}

// endSegment writes the last transaction of the segment and finalizes it.
func (w *writer) endSegment(p *plan) error {
	if err := w.write(p, opEnd, 1, 0); err != nil {
		return err
	}
	first := w.segment
	w.segment = 0
	return w.finalize(p, first, w.next-1, recoveryPolicy)
}

func (w *writer) roll(p *plan) error {
	if err := w.endSegment(p); err != nil {
		return err
	}
	return w.begin(p)
}

// write sends a batch of count transactions with payloads of at least size bytes. A payload identifies its writer, so
// that no two writers send the same one.
func (w *writer) write(p *plan, op byte, count, size int) error {
	frames := make([]history.Frame, count)
	for i := range frames {
		var body []byte
		for txid := w.next + int64(i); len(body) < size; {
			body = fmt.Appendf(body, "%d of epoch %d, process %d. ", txid, w.epoch.Load(),
				1000*w.world.base+slices.Index(w.world.writers, w))
		}
		frames[i] = history.Frame{TxID: w.next + int64(i), Bytes: history.AppendFrame(nil, op, w.next+int64(i), mkdirBody(body))}
	}
	return w.send(p, frames)
}

func (w *writer) send(p *plan, frames []history.Frame) error {
	segment := w.segment
	w.world.ledger.recordSend(w, frames...)
	w.nameNode.writeOwnEdits(segment, frames)
	if err := quorumSend(w, p, "journal", writePolicy, func(c *channel) error { return c.sendEdits(p, segment, frames) }); err != nil {
		return err
	}
	w.next += int64(len(frames))
	w.committed.Store(new(uint64(w.next - 1)))
	w.nameNode.applied = w.next - 1
	w.world.ledger.recordAcknowledged(w, frames)
	w.world.record(nil, frames)
	if d := w.world.disaster; d != nil {
		d.acknowledged = w.next - 1
	}
	return nil
}

// purge sends purgeLogs to all nodes. Like Hadoop's client, it does not wait for the responses.
func (w *writer) purge(p *plan, keep int64) {
	for _, c := range w.channels {
		w.submit(c, false, func() {
			req := &pb.PurgeLogsRequestProto{ReqInfo: c.nextRequestInfo(), MinTxIdToKeep: new(uint64(keep))}
			_ = c.call(p, "purgeLogs", req, &pb.PurgeLogsResponseProto{})
		})
	}
}

// newestWriter returns the active NameNode process with the highest epoch, or nil if there is none.
func (w *world) newestWriter() *writer {
	var active []*writer
	for _, n := range w.nameNodes {
		if a := n.active(); a != nil {
			active = append(active, a)
		}
	}
	if len(active) == 0 {
		return nil
	}
	return slices.MaxFunc(active, func(a, b *writer) int { return cmp.Compare(a.epoch.Load(), b.epoch.Load()) })
}
