package judge_test

import (
	"cmp"
	"slices"

	"gojn/sim-tests/history"
)

// side is one quorum in one history, with what its NameNodes and its administrator know.
type side struct {
	*quorum
	ledger
	namespace int
	ctime     int64
	// steps is the last one that each NameNode has begun, for the case that it waits.
	steps [history.NameNodes]begun
	// unfinished is a rollback, discard or format that must be repeated.
	unfinished    *request
	beforeUpgrade *snapshot

	// unformatted nodes were wiped and have not joined. Those that forgot were wiped, and no writer has started a segment on them.
	unformatted, forgot [nodeCount]bool
	wounds              []wound
	// destroyed are the txids of which the history has taken the last copy.
	destroyed map[int64]bool
	// overwritten are the segments in progress of each node that have foreign bytes after their last transaction.
	overwritten [nodeCount][]int64
	promised    [nodeCount]int64
	// rounds has all calls, leftOut the excuse of each node that has no part in the present segment.
	rounds  map[int][]answer
	leftOut [nodeCount]excuse
}

type begun struct {
	action string
	had    int64 // the ledger's last txid then
}

// snapshot is what a rollback returns to.
type snapshot struct {
	ledger
	forgot [nodeCount]bool
}

var inOrder = []int{0, 1, 2}

// newSide begins a history on a quorum.
func newSide(q *quorum, site history.Site) *side {
	q.renew(site)
	s := &side{quorum: q, rounds: map[int][]answer{}}
	if o := s.format(request{Order: inOrder}); o.State != done {
		s.t.Fatalf("the first format of %s: %s", s.kind, o)
	}
	return s
}

// perform runs a step of a NameNode. r has who it is, and what happens to its calls.
func (s *side) perform(step history.Step, r request) outcome {
	if step.Kind >= history.Upgrade {
		s.do(request{Action: "endAll"})
	}
	if s.unfinished != nil && step.Kind != history.Format {
		if step.Kind != history.Activate && step.Kind < history.Upgrade {
			return outcome{State: skipped}
		}
		if o := s.insist(*s.unfinished); o.State != done {
			return o
		}
	}
	r.TxID = s.image + 1
	if step.Kind == history.Tail || step.Kind == history.Activate && step.N == 1 {
		r.TxID = max(s.image, s.known[r.NameNode]) + 1
	}
	switch step.Kind {
	case history.Purge:
		return s.purge(r, step.N)
	case history.Rollback:
		return s.rollback(r)
	case history.Discard:
		return s.discard(r, step.N)
	case history.Format:
		return s.format(r)
	case history.Write:
		r.Count, r.Size = step.N, int(step.Pick)
	}
	return s.ask(map[history.Kind]string{
		history.Activate: "activate", history.Write: "write", history.Roll: "roll", history.Shutdown: "shutdown", history.Die: "die",
		history.Resume: "resume", history.Tail: "tail", history.Upgrade: "upgrade", history.FinalizeUpgrade: "finalizeUpgrade",
	}[step.Kind], r)
}

func (s *side) purge(r request, keep int) outcome {
	segments := s.firsts()
	if keep+1 >= len(segments) {
		return outcome{State: skipped}
	}
	r.TxID = segments[keep]
	o := s.ask("purge", r)
	if o.State != skipped {
		s.image = r.TxID - 1
	}
	return o
}

func (s *side) rollback(r request) outcome {
	if o := s.ask("canRollBack", r); o.State != done {
		return o
	}
	s.ledger, s.forgot = s.beforeUpgrade.clone(), s.beforeUpgrade.forgot
	s.ctime--
	r.Action = "rollback"
	return s.insist(r)
}

func (s *side) discard(r request, more int) outcome {
	o := s.ask("recover", r)
	segments := s.firsts()
	if o.State != done || o.Loss != "" || more >= len(segments) {
		return o
	}
	r.Action, r.TxID = "discard", segments[more]
	s.cut(r.TxID)
	return s.insist(r)
}

func (s *side) format(r request) outcome {
	s.namespace++
	s.ledger, s.wounds, s.destroyed = newLedger(), nil, map[int64]bool{}
	clear(s.overwritten[:])
	clear(s.promised[:])
	r.Action = "format"
	return s.insist(r)
}

// insist makes a call that all nodes must have had before the next writer.
func (s *side) insist(r request) outcome {
	o := s.ask(r.Action, r)
	if s.unfinished = nil; o.State != done {
		r.Mishaps = nil
		s.unfinished = &r
	}
	return o
}

// mayWipe reports whether a majority would still know its promises, and a repeated call would find what the first one left.
func (s *side) mayWipe(node int) bool {
	return !s.forgot[(node+1)%nodeCount] && !s.forgot[(node+2)%nodeCount] && s.unfinished == nil
}

func (s *side) loseDisk(node int) {
	s.kill(node)
	for _, file := range s.segments(node) {
		s.wounded(node, file, segment{})
	}
	s.wounds = slices.DeleteFunc(s.wounds, func(w wound) bool { return w.node == node })
	s.wipe(node)
	s.do(request{Action: "loseHeld"})
	s.unformatted[node], s.forgot[node], s.overwritten[node] = true, true, nil
}

// join sends a format without force to all nodes, which those refuse that have a journal.
func (s *side) join(node int) outcome {
	if !s.unformatted[node] || !s.up[node] {
		return outcome{State: skipped}
	}
	o := s.ask("formatEmpty", request{NameNode: history.NameNodes, Order: inOrder})
	if !s.unformatted[node] {
		return outcome{State: done}
	}
	return o
}

// ask lets the driver work until the step is over or waits, and enters what has happened.
func (s *side) ask(action string, r request) (o outcome) {
	r.Action, r.Namespace, r.CTime = action, s.namespace, s.ctime
	step, all := begun{action, s.last()}, s.do(r)
	for all.State == kill {
		s.kill(all.Node)
		next := s.do(request{Action: "killed"})
		next.Calls, next.Read = append(all.Calls, next.Calls...), append(all.Read, next.Read...)
		next.Acknowledged = append(all.Acknowledged, next.Acknowledged...)
		all = next
	}
	if action == "resume" {
		step = s.steps[r.NameNode]
	}
	if r.NameNode < history.NameNodes && all.State != skipped {
		if s.steps[r.NameNode] = (begun{}); all.State == waiting {
			s.steps[r.NameNode] = step
		}
	}

	o = outcome{Action: cmp.Or(step.action, action), State: all.State, Error: all.Error, Read: all.Read, Acknowledged: all.Acknowledged}
	o.Unread, o.Destroyed = all.Unread, s.destroyed[all.Unread]
	if o.Action == "tail" {
		if o.Loss = s.compare(all.Read); len(all.Read) > 0 {
			s.known[r.NameNode] = min(all.Read[len(all.Read)-1].TxID, s.last())
		}
	} else {
		o.Loss = s.enter(r.NameNode, all.Read)
	}
	if slices.ContainsFunc(all.Calls, func(c call) bool { return c.Method == "doUpgrade" }) {
		s.beforeUpgrade = &snapshot{s.clone(), s.forgot}
		s.ctime++
	}
	if o.elects() && len(all.Acknowledged) > 0 {
		o.Loss = cmp.Or(o.Loss, s.begin(all.Acknowledged[0].TxID, step.had))
	}
	o.Loss = cmp.Or(o.Loss, s.enter(r.NameNode, all.Acknowledged))
	for _, c := range all.Calls {
		o.Answers = append(o.Answers, s.note(c, action))
	}
	o.Deciding = s.rounds[all.Round]
	return o
}

// note finds the excuse of a call that has failed, and follows what one that was served has changed.
func (s *side) note(c call, action string) answer {
	a := answer{call: c}
	if c.Error != "" && !c.Lost {
		others := []int{(c.Node + 1) % nodeCount, (c.Node + 2) % nodeCount}
		overwritten := func(node int) bool { return slices.Contains(s.overwritten[node], c.Segment) }
		a.Excuse = excuseOf(c, circumstances{
			forgot:       s.forgot[c.Node],
			otherSilent:  slices.ContainsFunc(others, func(node int) bool { return !s.up[node] }),
			fenced:       c.Epoch < slices.Max(s.promised[:]),
			overwritten:  overwritten(c.Node),
			otherInDoubt: slices.ContainsFunc(others, func(node int) bool { return s.promised[node] < c.Epoch || overwritten(node) }),
			beyondRepair: s.beyondRepair(c.Segment),
			leftOut:      s.leftOut[c.Node],
		})
	}
	s.rounds[c.Round] = append(s.rounds[c.Round], a)
	if c.Method == "startLogSegment" || c.Method == "acceptRecovery" {
		s.leftOut[c.Node] = a.Excuse
	}
	if c.Served {
		s.promised[c.Node] = max(s.promised[c.Node], c.Epoch)
		switch c.Method {
		case "startLogSegment":
			s.forgot[c.Node] = false
		case "format":
			s.unformatted[c.Node], s.forgot[c.Node] = false, action == "formatEmpty"
		}
	}
	return a
}
