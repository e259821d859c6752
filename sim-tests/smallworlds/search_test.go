package smallworlds

import (
	"errors"
	"fmt"
	"hash/maphash"
	"slices"

	"gojn/internal/testing/recovery"
)

// The NameNodes: two rivals, one that comes when they have ended, and the former writer.
const (
	rivals      = 2
	successor   = rivals
	former      = successor + 1
	nobody      = former + 1 // the node acts by itself
	formerEpoch = 1
)

var epochs = [former]uint8{2, 3, 9}

// lastTxid is more than any NameNode gets to.
const lastTxid = 11

// situation is a state of a whole world.
type situation struct {
	nodes [3]*state
	// waiting is a call that stands still, and reply what it has heard last. It has heard nothing yet if its question is still open.
	waiting delivery
	reply   *reply
	open    question
	links   [3]links
	facts
}

// links is what the NameNodes have to do with one node.
type links struct {
	// arrived is each one's last call from acceptRecovery on that has changed the node, which then refuses earlier ones for their serial
	// numbers. Any other call may arrive again: that is more than can happen, and makes fewer situations.
	arrived [former]kind
	// counted and source have a bit for each: it has the node's answer to its present call, and it has chosen the node's copy.
	counted, source uint8
	// had is up to where the node has acknowledged the former writer's transactions. It has lost some again if it is torn.
	had  txid
	torn bool
}

// facts are the part of a situation that is about no certain node.
type facts struct {
	nameNodes [former]nameNode
	ledger
	left budget
	// longest is where the former writer's late batch ends, and known what it knows to be acknowledged.
	longest, known txid
}

// budget is how often each may still happen.
type budget struct {
	// pauses are calls that stand still before or after a question to another node, while anything else happens.
	pauses                     uint8
	restarts, powerCuts, wipes uint8
	// rots overwrite txid 1 or 2 in the first segment, under a running node or a stopped one.
	rots uint8
	// lostEnds take the last transaction or the whole file from it. putIns bring a finalized file that lacks the last transaction.
	lostEnds, putIns uint8
	// failedSyncs hit the late batch.
	failedSyncs uint8
}

// nameNode is a QuorumJournalManager that becomes active.
type nameNode struct {
	// sent is the call for which it waits. It has sent those before it, as far as it needed them.
	sent kind
	// segment is the one that it recovers, 0 if none, and vote the best answer so far.
	segment txid
	vote    vote
	// first is where its own segment begins, 0 until it has recovered.
	first txid
	// misled: that is not the txid after the end of its recovery.
	misled bool
	// outlivedDisk: a node was wiped during its recovery, and cannot know where that ends. No NameNode is misled in such a history, which
	// durability.md lists under "Where a segment may begin".
	outlivedDisk bool
}

// delivery is a call on its way through a node.
type delivery struct {
	kind     kind
	at, from uint8
	// peers are the nodes that are firstPeer and secondPeer to it, if ordered. asked and silent have a bit for each node.
	peers         [2]uint8
	ordered       bool
	asked, silent uint8
}

// search visits the situations of a world, the nearest first.
type search struct {
	*machine
	world *world
	seed  maphash.Seed
	// seen and recovered have the keys of situations: those visited, and those from which the successor has become active.
	seen, recovered map[uint64]struct{}
	queue           []visit
	// from is the visit that is being left. calm is the successor's situation, nil unless it is at work.
	from        int
	calm        *situation
	transitions int
}

type visit struct {
	situation
	parent int
	by     delivery
}

func newSearch(w *world) *search {
	return &search{machine: newMachine(w.settings), world: w, seed: maphash.MakeSeed(), seen: map[uint64]struct{}{}, recovered: map[uint64]struct{}{}}
}

// violation is the panic that ends a search.
type violation string

// explore visits all that can follow a situation, and returns the first history that breaks a rule.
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
		s := x.queue[x.from].situation
		if s.waiting.kind == 0 {
			x.checkGoal(s)
		}
		x.leave(s)
	}
	return nil
}

func (x *search) reach(s situation, by delivery) {
	if x.calm != nil {
		*x.calm = s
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

// leave takes each step that a situation allows.
func (x *search) leave(s situation) {
	if s.waiting.kind != 0 {
		next, d := s, s.waiting
		if next.waiting, next.reply, next.open = (delivery{}), nil, (question{}); s.open.kind != 0 {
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
		for from := range uint8(rivals) {
			for k := s.links[at].arrived[from] + 1; k <= min(s.nameNodes[from].sent, x.world.lastCalls[from]); k++ {
				if d := s.waiting; d.kind != k || d.at != at || d.from != from {
					x.send(s, delivery{kind: k, at: at, from: from})
				}
			}
		}
		if had := s.links[at].had; had < s.longest {
			d, in := delivery{kind: secondBatch, at: at, from: former}, formerBatch(had+1, s.longest, min(had, s.known))
			x.run(s, d, in)
			if next := s; s.left.failedSyncs > 0 && node.writing {
				next.left.failedSyncs--
				in.failsToSync = true
				x.run(next, d, in)
			}
		}
		if len(node.waiting) == 0 {
			x.befall(s, at)
		}
	}
}

// formerBatch is a batch of the former writer.
func formerBatch(from, to, committed txid) input {
	return input{kind: secondBatch, epoch: formerEpoch, segment: 1, from: from, to: to, committed: committed}
}

// befall takes the steps of a node that no NameNode causes.
func (x *search) befall(s situation, at uint8) {
	node := s.nodes[at]
	happen := func(s situation, in input) { x.run(s, delivery{kind: in.kind, at: at, from: nobody}, in) }
	if x.world.idleRepairs {
		for _, segment := range node.bad {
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
		for i, n := range s.nameNodes { // the history that "Which writer it accepts" leaves open
			if n.sent == newEpoch {
				next.links[at].counted &^= 1 << i
			}
			next.nameNodes[i].outlivedDisk = n.sent > newEpoch && n.sent < start && x.world.lastCalls[i] >= start
		}
		happen(next, input{kind: wipe})
	}
	// restarted lets something happen while the node is stopped.
	restarted := func(s situation, in input) {
		s.nodes[at] = x.step(node, in).to
		x.run(s, delivery{kind: in.kind, at: at, from: nobody}, input{kind: restart})
	}
	f := find(node.files, 1)
	if x.world.clone && f.txns[1].good() {
		for end := txid(2); end <= mostTxns; end++ {
			x.askClone(s, at, end, input{kind: fetch, segment: 1, to: end})
			x.askClone(s, at, end, input{kind: repair, segment: 1})
		}
	}
	if next := s; s.left.rots > 0 {
		next.left.rots--
		for i, t := range f.txns[:2] {
			if in := (input{kind: rot, segment: 1, from: txid(1 + i), damage: overwritten}); t.good() {
				happen(next, in)
				restarted(next, in)
			}
		}
	}
	// A lost end can be detected only by the process that wrote it, or by a recovery record.
	if next := s; s.left.lostEnds > 0 && f.last == 0 && f.end() > 0 {
		next.left.lostEnds--
		in := input{kind: rot, segment: 1, from: f.end(), damage: torn}
		if node.writing {
			happen(next, in)
			happen(next, input{kind: remove, segment: 1})
		} else if f.acceptedIn > 0 && f.end() > 1 {
			restarted(next, in)
		}
	}
	// A start believes a file unless the segment in progress goes on after it.
	missed := f.first == 0 && len(node.files) > 0 && node.files[0].end() > 0
	if next := s; s.left.putIns > 0 && f.last == 0 && (f.end() > 0 || missed) {
		next.left.putIns--
		if happen(next, input{kind: putIn, to: mostTxns - 1}); f.end() == mostTxns {
			restarted(next, input{kind: putInStopped, to: mostTxns - 1})
		}
	}
}

// askClone runs a call whose questions go to a node of another cluster, which has finalized the first segment at end.
func (x *search) askClone(s situation, at uint8, end txid, in input) {
	clone, d := x.blank, delivery{kind: in.kind, at: at, from: nobody}
	for _, in := range []input{{kind: start}, {kind: firstBatch, from: 1, to: end}, {kind: finalize, to: end}} {
		in.epoch, in.segment = epochs[rivals-1], 1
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

// send lets a NameNode's call reach a node, unless the NameNode has had no need of it.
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

// run gives a node an input, and follows its call to each end.
func (x *search) run(s situation, d delivery, in input) {
	step := x.step(s.nodes[d.at], in)
	if step.to != s.nodes[d.at] && d.from < former && d.kind >= accept {
		arrived := &s.links[d.at].arrived[d.from]
		*arrived = max(*arrived, d.kind)
	}
	s.nodes[d.at] = step.to
	x.checkStep(&s, d, step)
	if step.asks.kind == 0 {
		x.answered(s, d, step.outcome)
		return
	}
	if in.kind != replied {
		x.pause(s, d, nil, step.asks)
	}
	x.ask(s, d, step.asks)
}

// ask answers a node's question. Either of the others may be the first that it asks, and each may be silent.
func (x *search) ask(s situation, d delivery, q question) {
	if q.to != source && !d.ordered {
		d.ordered, d.peers = true, [2]uint8{(d.at + 1) % 3, (d.at + 2) % 3}
		if x.ask(s, d, q); x.calm == nil {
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
	if bit := uint8(1) << other; d.asked&bit == 0 && x.calm == nil {
		d.asked |= bit
		x.ask(s, d, q)
		d.silent |= bit
	}
	var r *reply
	if d.silent&(1<<other) == 0 {
		r = x.step(s.nodes[other], input{kind: q.kind, segment: q.segment}).outcome.reply
	}
	x.pause(s, d, r, question{})
	x.run(s, d, input{kind: replied, reply: r})
}

// pause lets a call stand still, if the budget allows it. Who was silent for it may answer afterwards, and the other way round.
func (x *search) pause(s situation, d delivery, heard *reply, open question) {
	if s.left.pauses > 0 && s.waiting.kind == 0 && x.calm == nil && (d.kind == repair || !x.world.idleRepairs) {
		s.left.pauses--
		d.asked, d.silent = 0, 0
		s.waiting, s.reply, s.open = d, heard, open
		x.reach(s, d)
	}
}

// answered gives the outcome of a call to its NameNode, or loses it. An answer that comes late is like one that comes at once, to a
// NameNode whose next calls are late. And an answer that says nothing need not be lost: the calls that it causes can be.
func (x *search) answered(s situation, d delivery, out outcome) {
	if d.from == former && out.ok {
		s.links[d.at].had = s.longest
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
		x.goOn(s, d)
		return
	}
	first, second := n.vote.asCopy(), out.vote.asCopy()
	order := recovery.Compare(first, second)
	choose := func(s situation, node int, v vote) {
		if v.end > 0 {
			s.links[node].source |= bit
		}
		s.nameNodes[d.from].vote = vote{end: v.end, inProgress: v.inProgress}
		if !errors.Is(recovery.Check(v.asCopy(), first, second), recovery.ErrCommittedLost) { // else it gives up
			x.goOn(s, d)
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

// goOn lets a NameNode that has the answers of a majority make its next call.
func (x *search) goOn(s situation, d delivery) {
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
		if x.calm == nil && x.world.lastCalls[d.from] >= start && !n.outlivedDisk {
			x.mislead(s, d)
		}
		n.outlivedDisk = false
	}
	x.reach(s, d)
}

// mislead lets a rival begin where a real NameNode may, besides the right txid: before the last transaction, because it could not read
// that, or after a first transaction that it has read from a node which the recovery has not heard.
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
