package smallworlds

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"gojn/storage/vfs"
)

// state is a state of one node.
type state struct {
	id    uint32
	print [sha256.Size]byte
	// A node gets into it by a start on disk, or else by the input from the parent.
	disk   *vfs.Mem
	parent *state
	input  input
	// waiting stands for the memory of each call that waits for a reply: all states and inputs that it has run with.
	waiting []string
	locked  bool // one of them has the journal's lock

	standing
	files     []file
	bad       []txid // the segments that it does not trust
	offered   offer
	committed txid
	// short: a file has lost its end, or is gone. writing: the first segment is open.
	short, writing bool
	// broken is a rule that it breaks by itself.
	broken string

	steps []step
	live  *node // nil unless a node is in it just now
}

// step is what a node does with an input: its call ends with an outcome, or asks.
type step struct {
	input
	to      *state
	asks    question
	outcome outcome
	// lost is what its files had before, and have no more. keeps: it has kept a file for an operator.
	lost  []loss
	keeps bool
}

type loss struct {
	segment, at txid
	txn
}

// machine has the states that nodes have been in, and the steps that they have taken.
type machine struct {
	settings
	states  map[[sha256.Size]byte]*state
	replies map[reply]*reply
	steps   int
	// recent are the states that may have a live node. Any other is reached again from a start.
	recent  [512]*state
	printer printer
	// blank is the state of a node that was just formatted, and wiped that of one with a new disk.
	blank, wiped *state
}

func newMachine(s settings) *machine {
	m := &machine{settings: s, states: map[[sha256.Size]byte]*state{}, replies: map[reply]*reply{}}
	m.blank, m.wiped = m.started(blankDisk(false)), m.started(blankDisk(true))
	return m
}

// end ends the calls that still wait.
func (m *machine) end() {
	for _, s := range m.recent {
		s.retire()
	}
}

func (s *state) retire() {
	if s != nil && s.live != nil {
		s.live.end()
		s.live = nil
	}
}

// started is the state after a start on that disk.
func (m *machine) started(disk *vfs.Mem) *state {
	return m.stateOf(boot(m.settings, disk), &state{disk: disk})
}

// step returns the step from a state, which the product's code takes only the first time.
func (m *machine) step(from *state, in input) *step {
	for i := range from.steps {
		if from.steps[i].input == in {
			return &from.steps[i]
		}
	}
	m.steps++
	s := m.take(from, in)
	if in.kind != wipe && in.kind != rot && in.kind != remove {
		s.lost = losses(from.files, s.to.files)
	}
	from.steps = append(from.steps, s)
	return &from.steps[len(from.steps)-1]
}

func (m *machine) take(from *state, in input) step {
	s := step{input: in}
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
		m.keep(from, n)
		s.to = m.started(n.mem.CrashClone(func() bool { return in.kind == restart }))
	case askHolder, askPromise, askCopy, askSegment:
		r := n.answer(in.kind, in.segment.id())
		if m.replies[*r] == nil {
			m.replies[*r] = r
		}
		m.keep(from, n)
		s.to, s.outcome.reply = from, m.replies[*r]
	default:
		fresh, memory := &state{parent: from, input: in, waiting: slices.Clone(from.waiting)}, ""
		if last := len(from.waiting) - 1; in.kind == replied {
			fresh.waiting, memory = fresh.waiting[:last], from.waiting[last]
		}
		if s.outcome, s.asks = n.take(in); s.asks.kind != 0 {
			sum := sha256.Sum256(fmt.Appendf(nil, "%s%s%v%p", memory, from.print[:], in.withoutReply(), in.reply))
			fresh.print, fresh.waiting = sum, append(fresh.waiting, string(sum[:]))
		}
		s.keeps = n.keepsFile()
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
	n.take(s.input)
	return n
}

// stateOf returns the state that a node is in. That is fresh, filled in, if no node has been in it before.
func (m *machine) stateOf(n *node, fresh *state) *state {
	if p := &m.printer; fresh.print == [sha256.Size]byte{} { // else a call has just asked, and how it got there stands for the rest
		p.out = p.out[:0]
		p.node(n)
		fresh.print = sha256.Sum256(p.out)
	}
	key := fresh.print
	for _, memory := range fresh.waiting {
		key = sha256.Sum256(append(key[:], memory...))
	}
	if m.states[key] == nil {
		m.states[key], fresh.id = fresh, uint32(len(m.states))
		fresh.describe(n)
	}
	m.keep(m.states[key], n)
	return m.states[key]
}

func (m *machine) keep(s *state, n *node) {
	place := &m.recent[s.id%uint32(len(m.recent))]
	(*place).retire()
	*place, s.live = s, n
}

func (s *state) describe(n *node) {
	_, running := n.journal.Running()
	s.locked, s.standing = running > 0, n.answer(askPromise, 0).node
	snapshot := n.journal.Snapshot()
	for _, b := range snapshot.Bad {
		s.bad = append(s.bad, txid(b.First))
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
		first.first == 0 && slices.Contains(s.bad, 1)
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
