package smallworlds

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"gojn/storage/vfs/memfs"
)

// A state is a distinct state of a single node, together with its cached transitions.
type state struct {
	id          uint32
	fingerprint [sha256.Size]byte
	// To recreate the state, boot a node on disk or, if disk is nil, apply input to parent.
	disk   *memfs.Mem
	parent *state
	input  input
	// waiting holds one hash for each suspended call. The hash covers all states and inputs that the call has seen, and
	// so stands in for its local variables.
	waiting []string
	locked  bool // whether a suspended call holds the journal's lock

	votingState
	files     []file
	untrusted []txid // segments that the node does not trust
	offered   offer
	committed txid
	// short is set if the first segment's file is truncated or missing. writing is set if that segment is open.
	short, writing bool
	// broken describes a rule that this state violates regardless of the other nodes, or is empty.
	broken string

	steps []transition
	live  *node // a running node that is currently in this state, or nil
}

// A transition is the result of applying an input to a state. The call either finishes with an outcome or queries a peer.
type transition struct {
	input
	to      *state
	asks    peerQuery
	outcome outcome
	// lost lists the transactions that the transition removed from the node's files.
	lost     []loss
	setAside bool // whether the node has set a file aside for the operator
}

type loss struct {
	segment, at txid
	txn
}

// A machine caches the node states and transitions discovered so far.
type machine struct {
	settings
	states  map[[sha256.Size]byte]*state
	replies map[reply]*reply
	steps   int
	// recent holds the states that may have a live node. Other states are recreated by replaying their inputs.
	recent  [512]*state
	printer stateEncoder
	// blank is the state of a freshly formatted node, and wiped is the state of a node whose disk was replaced.
	blank, wiped *state
}

func newMachine(s settings) *machine {
	m := &machine{settings: s, states: map[[sha256.Size]byte]*state{}, replies: map[reply]*reply{}}
	m.blank, m.wiped = m.started(blankDisk(false)), m.started(blankDisk(true))
	return m
}

// abortCalls aborts the suspended calls of all live nodes.
func (m *machine) abortCalls() {
	for _, s := range m.recent {
		s.retire()
	}
}

func (s *state) retire() {
	if s != nil && s.live != nil {
		s.live.abortCalls()
		s.live = nil
	}
}

// started returns the state of a node that has just booted on disk.
func (m *machine) started(disk *memfs.Mem) *state {
	return m.stateOf(boot(m.settings, disk), &state{disk: disk})
}

// step returns the transition for the given state and input. It runs the product's code only if the transition is not
// cached yet.
func (m *machine) step(from *state, in input) *transition {
	for i := range from.steps {
		if from.steps[i].input == in {
			return &from.steps[i]
		}
	}
	m.steps++
	s := m.compute(from, in)
	if in.kind != wipe && in.kind != corrupt && in.kind != remove {
		s.lost = losses(from.files, s.to.files)
	}
	from.steps = append(from.steps, s)
	return &from.steps[len(from.steps)-1]
}

func (m *machine) compute(from *state, in input) transition {
	s := transition{input: in}
	if in.kind == wipe {
		s.to = m.wiped
		return s
	}
	n := from.live
	if from.live = nil; n == nil {
		n = m.replay(from)
	}
	switch in.kind {
	case restart, powerCut:
		m.cacheLiveNode(from, n)
		s.to = m.started(n.mem.CrashClone(func() bool { return in.kind == restart }))
	case askHolder, askPromise, askCopy, askSegment:
		r := n.answer(in.kind, in.segment.id())
		if m.replies[*r] == nil {
			m.replies[*r] = r
		}
		m.cacheLiveNode(from, n)
		s.to, s.outcome.reply = from, m.replies[*r]
	default:
		fresh, memory := &state{parent: from, input: in, waiting: slices.Clone(from.waiting)}, ""
		if last := len(from.waiting) - 1; in.kind == replied {
			fresh.waiting, memory = fresh.waiting[:last], from.waiting[last]
		}
		if s.outcome, s.asks = n.apply(in); s.asks.kind != 0 {
			sum := sha256.Sum256(fmt.Appendf(nil, "%s%s%v%p", memory, from.fingerprint[:], in.withoutReply(), in.reply))
			fresh.fingerprint, fresh.waiting = sum, append(fresh.waiting, string(sum[:]))
		}
		s.setAside = n.hasSetAsideFile()
		s.to = m.stateOf(n, fresh)
	}
	return s
}

func (in input) withoutReply() input {
	in.reply = nil
	return in
}

func (m *machine) replay(s *state) *node {
	if s.disk != nil {
		return boot(m.settings, s.disk)
	}
	n := m.replay(s.parent)
	n.apply(s.input)
	return n
}

// stateOf returns the canonical state of n. If the state is new, stateOf fills in fresh and returns it.
func (m *machine) stateOf(n *node, fresh *state) *state {
	if p := &m.printer; fresh.fingerprint == [sha256.Size]byte{} { // A call that was just suspended has set the hash already.
		p.out = p.out[:0]
		p.node(n)
		fresh.fingerprint = sha256.Sum256(p.out)
	}
	key := fresh.fingerprint
	for _, memory := range fresh.waiting {
		key = sha256.Sum256(append(key[:], memory...))
	}
	if m.states[key] == nil {
		m.states[key], fresh.id = fresh, uint32(len(m.states))
		fresh.fillFrom(n)
	}
	m.cacheLiveNode(m.states[key], n)
	return m.states[key]
}

func (m *machine) cacheLiveNode(s *state, n *node) {
	place := &m.recent[s.id%uint32(len(m.recent))]
	(*place).retire()
	*place, s.live = s, n
}

func (s *state) fillFrom(n *node) {
	_, running := n.journal.Running()
	s.locked, s.votingState = running > 0, n.answer(askPromise, 0).node
	snapshot := n.journal.Snapshot()
	for _, b := range snapshot.Bad {
		s.untrusted = append(s.untrusted, txid(b.First))
	}
	var ok bool
	if s.files, ok = n.files(n.mem); !ok {
		s.broken = "a segment has bytes that nobody has written"
	} else if len(s.waiting) == 0 {
		s.offered, s.broken = offers(n, s)
	}
	s.committed, s.writing = txid(max(snapshot.CommittedTxID(), 0)), snapshot.IsWriting && snapshot.Writing == 1
	first := find(s.files, 1)
	s.short = first.end() < first.acceptedEnd || snapshot.HighestIn == 1 && first.end().id() < snapshot.Highest ||
		first.first == 0 && slices.Contains(s.untrusted, 1)
}

func (s *state) String() string {
	text := fmt.Sprintf("promised %d, writer %d, %s", s.promised, s.writer, s.files)
	if !s.votes {
		text += ", no vote"
	}
	return text
}

func losses(before, after []file) (lost []loss) {
	for _, f := range before {
		now := find(after, f.first)
		for i, t := range f.txns {
			if t.writer != 0 && now.txns[i] != t && now.txns[i] != (txn{writer: t.writer}) {
				lost = append(lost, loss{f.first, f.first + txid(i), t})
			}
		}
	}
	return lost
}
