package smallworlds

import (
	"errors"
	"fmt"
	"hash/maphash"
	"slices"

	"gojn/internal/testing/recovery"
)

// The indexes of the NameNodes. Two candidates compete to become active, the successor runs alone after them, and the
// former writer wrote the initial segment.
const (
	candidates  = 2
	successor   = candidates
	former      = successor + 1
	nobody      = former + 1 // marks events that no NameNode causes
	formerEpoch = 1
)

var epochs = [former]uint8{2, 3, 9}

// txidLimit is greater than any txid that a NameNode reaches.
const txidLimit = 11

// A situation is the global state of a world: its nodes, its NameNodes and the ledger.
type situation struct {
	nodes [3]*state
	// waiting is the paused call, if any. If the call was paused before querying a peer, open is that query. Otherwise
	// reply is the reply that the call receives when it resumes.
	waiting delivery
	reply   *reply
	open    peerQuery
	links   [3]links
	facts
}

// links holds the state of the NameNodes' interactions with one node.
type links struct {
	// arrived holds, for each NameNode, its latest call from acceptRecovery onward that changed the node. The node
	// would refuse earlier calls because of their serial numbers. Any other call may be delivered repeatedly, which
	// allows more than can really happen but yields fewer distinct situations.
	arrived [former]kind
	// counted and source are bit masks of NameNodes. counted marks those that have this node's response to their
	// current call, and source marks those that chose this node's copy for their recovery.
	counted, source uint8
	// acked is the last txid that the node acknowledged to the former writer. torn is set if the node has since lost
	// some of those transactions.
	acked txid
	torn  bool
}

// facts holds the parts of a situation that do not belong to a particular node.
type facts struct {
	nameNodes [former]nameNode
	ledger
	left budget
	// longest is the last txid of the former writer's delayed batch. known is the last txid that the former writer
	// knows to be committed.
	longest, known txid
}

// A budget limits how many more times each kind of fault may occur.
type budget struct {
	// pauses counts suspensions of a call just before or after it queries a peer, during which other events happen.
	pauses                     uint8
	restarts, powerCuts, wipes uint8
	// corruptions counts overwrites of txid 1 or 2 in the first segment, on a running or stopped node.
	corruptions uint8
	// truncations counts losses of the first segment's last transaction or entire file. addedFiles counts manually
	// added finalized files that lack the last transaction.
	truncations, addedFiles uint8
	// failedSyncs counts sync failures during the former writer's delayed batch.
	failedSyncs uint8
}

// A nameNode models a QuorumJournalManager that is becoming active.
type nameNode struct {
	// sent is the call whose responses the NameNode is waiting for. It has already sent all earlier calls that it
	// needed.
	sent kind
	// segment is the first txid of the segment being recovered, or 0 if there is none. vote is the best prepareRecovery
	// response so far.
	segment txid
	vote    vote
	// first is the first txid of the NameNode's own segment, or 0 until its recovery is complete.
	first txid
	// misled is set if first does not directly follow the recovered log.
	misled bool
	// outlivedDisk is set if a node was wiped during this NameNode's recovery, and so cannot know where the recovered
	// log ends. The search does not mislead such a NameNode, because docs/internals/durability.md lists that case as a
	// limit under "Where a segment may begin".
	outlivedDisk bool
}

// A delivery is a call or other event that a node is processing.
type delivery struct {
	kind     kind
	at, from uint8
	// peers maps firstPeer and secondPeer to nodes once ordered is set. asked and silent are bit masks of the nodes
	// that the call has queried and of those that do not respond to it.
	peers         [2]uint8
	ordered       bool
	asked, silent uint8
}

// A search explores the situations of a world in breadth-first order.
type search struct {
	*machine
	world *world
	seed  maphash.Seed
	// seen holds the hashes of the visited situations, and recovered holds the hashes of those that checkLiveness has
	// checked.
	seen, recovered map[uint64]struct{}
	queue           []visit
	// from is the index in queue of the visit being expanded.
	from        int
	solo        *situation // if not nil, one NameNode runs alone and updates this situation without branching
	transitions int
}

type visit struct {
	situation
	parent int
	by     delivery
}

func newSearch(w *world) *search {
	return &search{machine: newMachine(w.settings), world: w, seed: maphash.MakeSeed(), seen: map[uint64]struct{}{},
		recovered: map[uint64]struct{}{}}
}

// A violation is the panic value that aborts a search when a rule is violated.
type violation string

// explore visits every situation reachable from begin. It returns an error that describes the first history to violate
// a rule, if any.
func (x *search) explore(begin situation) (err error) {
	defer func() {
		if r := recover(); r != nil {
			v, ok := r.(violation)
			if !ok {
				panic(r)
			}
			err = fmt.Errorf("%s", v)
		}
	}()
	x.queue, x.from = x.queue[:0], -1
	x.reach(begin, delivery{})
	for x.from = 0; x.from < len(x.queue); x.from++ {
		if x.from%memoryCheckInterval == 0 && liveHeap() > memoryLimit {
			return errTooLarge
		}
		s := x.queue[x.from].situation
		if s.waiting.kind == 0 {
			x.checkLiveness(s)
		}
		x.expand(s)
	}
	return nil
}

func (x *search) reach(s situation, by delivery) {
	if x.solo != nil {
		*x.solo = s
		return
	}
	if x.transitions++; x.from >= 0 && s == x.queue[x.from].situation {
		return
	}
	if x.isNew(x.seen, &s, 0) {
		x.queue = append(x.queue, visit{s, x.from, by})
		x.checkReaders(&s, by)
	}
}

// expand tries every event that is possible in s.
func (x *search) expand(s situation) {
	if s.waiting.kind != 0 {
		next, d := s, s.waiting
		if next.waiting, next.reply, next.open = (delivery{}), nil, (peerQuery{}); s.open.kind != 0 {
			x.ask(next, d, s.open)
		} else {
			x.run(next, d, input{kind: replied, reply: s.reply})
		}
	}
	for at := range uint8(3) {
		node := s.nodes[at]
		if node.locked || x.world.idleRepairs && s.waiting.kind != 0 && s.waiting.at == at {
			continue
		}
		for from := range uint8(candidates) {
			for k := s.links[at].arrived[from] + 1; k <= min(s.nameNodes[from].sent, x.world.lastCalls[from]); k++ {
				if d := s.waiting; d.kind != k || d.at != at || d.from != from {
					x.send(s, delivery{kind: k, at: at, from: from})
				}
			}
		}
		if had := s.links[at].acked; had < s.longest {
			d, in := delivery{kind: secondBatch, at: at, from: former}, formerBatch(had+1, s.longest, min(had, s.known))
			x.run(s, d, in)
			if next := s; s.left.failedSyncs > 0 && node.writing {
				next.left.failedSyncs--
				in.failsToSync = true
				x.run(next, d, in)
			}
		}
		if len(node.waiting) == 0 {
			x.tryNodeEvents(s, at)
		}
	}
}

// formerBatch returns the input for a batch from the former writer.
func formerBatch(from, to, committed txid) input {
	return input{kind: secondBatch, epoch: formerEpoch, segment: 1, from: from, to: to, committed: committed}
}

// tryNodeEvents tries every fault and background task that is possible on the given node.
func (x *search) tryNodeEvents(s situation, at uint8) {
	node := s.nodes[at]
	happen := func(s situation, in input) { x.run(s, delivery{kind: in.kind, at: at, from: nobody}, in) }
	if x.world.idleRepairs {
		for _, segment := range node.untrusted {
			happen(s, input{kind: repair, segment: segment})
		}
	}
	if !node.votes {
		happen(s, input{kind: claimVote})
	}
	if next := s; s.left.restarts > 0 {
		next.left.restarts--
		happen(next, input{kind: restart})
	}
	if next := s; s.left.powerCuts > 0 {
		next.left.powerCuts--
		happen(next, input{kind: powerCut})
	}
	if next := s; s.left.wipes > 0 && !slices.ContainsFunc(s.nameNodes[:], func(n nameNode) bool { return n.misled }) {
		next.left.wipes--
		for i, n := range s.nameNodes { // Exclude the known gap in durability.md, "Which writer it accepts".
			if n.sent == newEpoch {
				next.links[at].counted &^= 1 << i
			}
			next.nameNodes[i].outlivedDisk = n.sent > newEpoch && n.sent < start && x.world.lastCalls[i] >= start
		}
		happen(next, input{kind: wipe})
	}
	// restarted applies an input as if the node were stopped, and then starts the node.
	restarted := func(s situation, in input) {
		s.nodes[at] = x.step(node, in).to
		x.run(s, delivery{kind: in.kind, at: at, from: nobody}, input{kind: restart})
	}
	f := find(node.files, 1)
	if x.world.clone && f.txns[1].good() {
		for end := txid(2); end <= maxTxns; end++ {
			x.askClone(s, at, end, input{kind: fetch, segment: 1, to: end})
			x.askClone(s, at, end, input{kind: repair, segment: 1})
		}
	}
	if next := s; s.left.corruptions > 0 {
		next.left.corruptions--
		for i, t := range f.txns[:2] {
			if in := (input{kind: corrupt, segment: 1, from: txid(1 + i), damage: overwritten}); t.good() {
				happen(next, in)
				restarted(next, in)
			}
		}
	}
	// A truncated segment can be detected only by the process that wrote it, or through an accepted recovery.
	if next := s; s.left.truncations > 0 && f.last == 0 && f.end() > 0 {
		next.left.truncations--
		in := input{kind: corrupt, segment: 1, from: f.end(), damage: torn}
		if node.writing {
			happen(next, in)
			happen(next, input{kind: remove, segment: 1})
		} else if f.acceptedIn > 0 && f.end() > 1 {
			restarted(next, in)
		}
	}
	// At startup a node trusts an added file unless its in-progress segment extends beyond that file.
	missed := f.first == 0 && len(node.files) > 0 && node.files[0].end() > 0
	if next := s; s.left.addedFiles > 0 && f.last == 0 && (f.end() > 0 || missed) {
		next.left.addedFiles--
		if happen(next, input{kind: addFile, to: maxTxns - 1}); f.end() == maxTxns {
			restarted(next, input{kind: addFileStopped, to: maxTxns - 1})
		}
	}
}

// askClone runs a call whose peer queries go to a node of another cluster, which has finalized the first segment at
// txid end.
func (x *search) askClone(s situation, at uint8, end txid, in input) {
	clone, d := x.blank, delivery{kind: in.kind, at: at, from: nobody}
	for _, in := range []input{{kind: start}, {kind: firstBatch, from: 1, to: end}, {kind: finalize, to: end}} {
		in.epoch, in.segment = epochs[candidates-1], 1
		clone = x.step(clone, in).to
	}
	for {
		step := x.step(s.nodes[at], in)
		s.nodes[at] = step.to
		if x.checkStep(&s, d, step); step.asks.kind == 0 {
			break
		}
		in = input{kind: replied, reply: x.step(clone, input{kind: step.asks.kind, segment: 1}).outcome.reply}
	}
	x.reach(s, d)
}

// send delivers a NameNode's call to a node, unless the NameNode skipped that call because there was nothing to
// recover.
func (x *search) send(s situation, d delivery) {
	n := s.nameNodes[d.from]
	in := input{kind: d.kind, epoch: epochs[d.from]}
	switch d.kind {
	case prepare:
		in.segment = n.segment
	case accept, finalize:
		if n.vote.end > 0 {
			in.segment, in.to, in.inProgress = n.segment, n.vote.end, n.vote.inProgress && d.kind == accept
		}
	case start:
		in.segment = n.first
	case firstBatch:
		in.segment, in.from, in.to = n.first, n.first, n.first
	case secondBatch:
		in.segment, in.from, in.to, in.committed = n.first, n.first+1, n.first+1, n.first
	case heartbeat:
		in.segment, in.committed = n.first, n.first+1
	}
	if d.kind == newEpoch || in.segment > 0 {
		x.run(s, d, in)
	}
}

// run applies an input to a node and explores every way in which the resulting call can continue.
func (x *search) run(s situation, d delivery, in input) {
	step := x.step(s.nodes[d.at], in)
	if step.to != s.nodes[d.at] && d.from < former && d.kind >= accept {
		arrived := &s.links[d.at].arrived[d.from]
		*arrived = max(*arrived, d.kind)
	}
	s.nodes[d.at] = step.to
	x.checkStep(&s, d, step)
	if step.asks.kind == 0 {
		x.handleResponse(s, d, step.outcome)
		return
	}
	if in.kind != replied {
		x.pause(s, d, nil, step.asks)
	}
	x.ask(s, d, step.asks)
}

// ask explores the possible replies to a node's query. The node may query its peers in either order, and each peer may
// be unresponsive.
func (x *search) ask(s situation, d delivery, q peerQuery) {
	if q.to != source && !d.ordered {
		d.ordered, d.peers = true, [2]uint8{(d.at + 1) % 3, (d.at + 2) % 3}
		if x.ask(s, d, q); x.solo == nil {
			d.peers[0], d.peers[1] = d.peers[1], d.peers[0]
			x.ask(s, d, q)
		}
		return
	}
	var other uint8
	if q.to == source {
		other = uint8(slices.IndexFunc(s.links[:], func(l links) bool { return l.source&(1<<d.from) != 0 }))
	} else {
		other = d.peers[q.to-firstPeer]
	}
	if bit := uint8(1) << other; d.asked&bit == 0 && x.solo == nil {
		d.asked |= bit
		x.ask(s, d, q)
		d.silent |= bit
	}
	var r *reply
	if d.silent&(1<<other) == 0 {
		r = x.step(s.nodes[other], input{kind: q.kind, segment: q.segment}).outcome.reply
	}
	x.pause(s, d, r, peerQuery{})
	x.run(s, d, input{kind: replied, reply: r})
}

// pause adds a situation in which call d is suspended, if the budget allows. Which peers respond to the call is chosen
// again when it resumes.
func (x *search) pause(s situation, d delivery, heard *reply, open peerQuery) {
	if s.left.pauses > 0 && s.waiting.kind == 0 && x.solo == nil && (d.kind == repair || !x.world.idleRepairs) {
		s.left.pauses--
		d.asked, d.silent = 0, 0
		s.waiting, s.reply, s.open = d, heard, open
		x.reach(s, d)
	}
}

// handleResponse explores delivering a call's response to its NameNode, and losing the response. Late responses need no
// separate case, since they are equivalent to prompt responses followed by late calls. Likewise, losing a response that
// carries no data is equivalent to losing the calls that it triggers.
func (x *search) handleResponse(s situation, d delivery, out outcome) {
	if d.from == former && out.ok {
		s.links[d.at].acked = s.longest
		x.checkFormerWriter(&s, d)
	}
	if d.from >= former || d.kind == heartbeat || !out.ok || s.nameNodes[d.from].sent != d.kind || s.links[d.at].counted>>d.from&1 == 1 {
		x.reach(s, d)
		return
	}
	if d.kind <= prepare {
		x.reach(s, d)
	}
	n, bit := &s.nameNodes[d.from], uint8(1)<<d.from
	other := slices.IndexFunc(s.links[:], func(l links) bool { return l.counted&bit != 0 })
	if d.kind == newEpoch {
		n.segment = max(n.segment, out.segment)
	}
	if other < 0 {
		if s.links[d.at].counted |= bit; d.kind == prepare {
			n.vote = out.vote
		}
		x.reach(s, d)
		return
	}
	s.links[other].counted &^= bit
	if d.kind != prepare {
		x.advance(s, d)
		return
	}
	first, second := n.vote.asCopy(), out.vote.asCopy()
	order := recovery.Compare(first, second)
	choose := func(s situation, node int, v vote) {
		if v.end > 0 {
			s.links[node].source |= bit
		}
		s.nameNodes[d.from].vote = vote{end: v.end, inProgress: v.inProgress}
		if !errors.Is(recovery.Check(v.asCopy(), first, second), recovery.ErrCommittedLost) { // Otherwise the NameNode aborts.
			x.advance(s, d)
		}
	}
	if order >= 0 {
		choose(s, other, n.vote)
	}
	if order <= 0 {
		choose(s, int(d.at), out.vote)
	}
}

func (v vote) asCopy() recovery.Copy {
	return recovery.Copy{Last: int64(v.end), InProgress: v.inProgress, WriterEpoch: int64(v.epoch), Committed: int64(v.committed)}
}

// advance advances a NameNode to its next call once a majority has responded.
func (x *search) advance(s situation, d delivery) {
	n := &s.nameNodes[d.from]
	switch n.sent++; {
	case n.sent == prepare && n.segment == 0, n.sent == accept && n.vote.end == 0:
		n.sent, n.first = start, max(n.segment, 1)
	case n.sent == start:
		n.first = n.vote.end + 1
	case d.kind == start:
		x.checkActive(&s, d)
	case d.kind == firstBatch, d.kind == secondBatch:
		index := int(d.kind - firstBatch)
		x.acknowledge(&s, d, n.first, n.first+txid(index), written(epochs[d.from], index))
	}
	if n.sent == start {
		if x.solo == nil && x.world.lastCalls[d.from] >= start && !n.outlivedDisk {
			x.mislead(s, d)
		}
		n.outlivedDisk = false
	}
	x.reach(s, d)
}

// mislead adds the situations in which a candidate starts its segment at a wrong txid, as a real NameNode can. The candidate
// starts one txid early if it could not read the last transaction. It starts one txid late if it read a segment's first
// transaction from a node that took no part in the recovery.
func (x *search) mislead(s situation, d delivery) {
	n := &s.nameNodes[d.from]
	right := n.first
	n.misled = true
	if right > 1 {
		n.first = right - 1
		x.reach(s, d)
	}
	if slices.ContainsFunc(s.nodes[:], func(node *state) bool { return find(node.files, right).txns[0].good() }) {
		n.first = right + 1
		x.reach(s, d)
	}
}
