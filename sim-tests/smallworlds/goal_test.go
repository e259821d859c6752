package smallworlds

import "slices"

// checkLiveness runs a further NameNode from situation s, with all nodes up and with each single node down. The
// NameNode must become active on its first attempt wherever docs/internals/durability.md guarantees that. Elsewhere it
// may fail, but must not violate a safety rule. It contacts the nodes in one fixed order, since the candidates cover the
// other orders.
func (x *search) checkLiveness(s situation) {
	s = situation{nodes: s.nodes, ledger: s.ledger}
	if !x.isNew(x.recovered, &s, 0) {
		return
	}
	defer func() { x.solo = nil }()
ups:
	for _, up := range []uint8{0b011, 0b101, 0b110, 0b111} {
		next := s
		next.nameNodes[successor].sent, x.solo = newEpoch, &next
		d := delivery{from: successor, silent: ^up}
		for d.kind = newEpoch; d.kind <= min(next.nameNodes[successor].sent, firstBatch); d.kind++ {
			for d.at = range 3 {
				if up>>d.at&1 == 1 {
					x.send(next, d)
				}
			}
			if d.kind == newEpoch && !x.isNew(x.recovered, &next, up) {
				continue ups
			}
		}
		if stuck := next.nameNodes[successor].sent; stuck <= firstBatch && x.mustRecover(&s, up) {
			x.fail(&next, d, "no NameNode becomes active: %s finds no majority", kindNames[stuck])
		}
		x.checkRepaired(&s, &next, d, up)
	}
}

// checkRepaired checks that the successor's recovery has repaired every finalized copy of the recovered segment that
// was known to be corrupt, provided that a running node had an intact finalized copy.
func (x *search) checkRepaired(before, s *situation, d delivery, up uint8) {
	segment := s.nameNodes[successor].segment
	for i, node := range s.nodes {
		was := before.nodes[i]
		if up>>i&1 == 0 || find(was.files, segment).last == 0 || !slices.Contains(was.untrusted, segment) ||
			!slices.Contains(node.untrusted, segment) {
			continue
		}
		for k, other := range before.nodes {
			if f := find(other.files, segment); up>>k&1 == 1 && f.last > 0 && f.end() == f.last && !f.damaged() {
				x.fail(s, d, "the finalized segment %d is not repaired", segment)
			}
		}
	}
}

// mustRecover reports whether docs/internals/durability.md guarantees that a recovery succeeds with the nodes in the
// bit mask up. A majority must be able to vote and to repair its segments, every decided transaction must have an
// intact copy, and none of the documented exceptions may apply.
func (x *search) mustRecover(s *situation, up uint8) bool {
	var nodes []*state
	for i, node := range s.nodes {
		if up>>i&1 == 1 {
			nodes = append(nodes, node)
		}
	}
	for first, end := range s.ends { // After a wipe, the first majority must include a node that finalized the segment.
		unaware, forgotten := 0, false
		for _, n := range nodes {
			if f := find(n.files, txid(first)); end > 0 && f.last == 0 {
				unaware, forgotten = unaware+1, forgotten || x.world.wipes > 0 && f.first == 0 && n.writer > formerEpoch
			}
		}
		if forgotten && unaware >= 2 {
			return false
		}
	}
	for at, e := range s.log {
		if e.segment > 0 && !slices.ContainsFunc(nodes, func(n *state) bool {
			return find(n.files, e.segment).txns[txid(at)-e.segment] == txn{writer: e.writer}
		}) {
			return false
		}
	}
	fit := 0
	for _, node := range nodes {
		i := slices.IndexFunc(node.files, func(f file) bool { return !x.isRepairable(node, f, nodes) })
		if f := find(node.files, 1); f.end() < f.last || i >= 0 && !slices.Contains(node.untrusted, node.files[i].first) {
			return false // The node has not noticed the corruption, and the recovery may choose its copy.
		}
		if node.votes && i < 0 && !node.short {
			fit++
		}
	}
	return fit >= 2
}

// isRepairable reports whether node can repair its file own. The running nodes must be able to supply each corrupt
// transaction, up to the point from which the rules allow node to discard the rest.
func (x *search) isRepairable(node *state, own file, up []*state) bool {
	for i, t := range own.txns {
		switch {
		case t.damage == none:
		case slices.ContainsFunc(up, func(o *state) bool { return x.overrules(o, node, own) }), x.tornOnAll(own, i, up):
			return true
		case !slices.ContainsFunc(up, func(o *state) bool { return x.canFill(o, node, own, i, up) }):
			return false
		}
	}
	return true
}

// compare reports whether both files have an intact transaction at the same index other than the first (alike), and
// whether their intact transactions conflict (differ).
func compare(a, b file) (alike, differ bool) {
	for i, t := range a.txns {
		if t.good() && b.txns[i].good() {
			alike, differ = alike || i > 0, differ || t != b.txns[i]
		}
	}
	return alike, differ
}

// canFill reports whether other has an intact copy of the transaction at the given index of node's file own, and node
// can prove that it is the same transaction.
func (x *search) canFill(other, node *state, own file, index int, up []*state) bool {
	f, t := find(other.files, own.first), own.txns[index]
	alike, differ := compare(own, f)
	if differ || f.txns[index] != (txn{writer: t.writer}) {
		return false
	}
	if t.damage == wrongBit || alike || own.last > 0 && f.last > 0 {
		return true
	}
	// Only the epochs remain as proof. A node that has not noticed the corruption accepts its own copy unchanged.
	if x.java || own.last > 0 || f.last > 0 || own.acceptedIn != f.acceptedIn || !slices.Contains(node.untrusted, own.first) {
		return false
	}
	return own.acceptedIn > 0 || node.writer == other.writer && !slices.ContainsFunc(up, func(n *state) bool {
		return slices.ContainsFunc(n.files, func(f file) bool { return f.first > own.first || f.first == own.first && f.last > 0 })
	})
}

// overrules reports whether other has an intact copy that supersedes node's in-progress file own, because the copy is
// finalized or comes from a later recovery or writer.
func (x *search) overrules(other, node *state, own file) bool {
	f := find(other.files, own.first)
	if _, differ := compare(own, f); differ || own.last > 0 || f.damaged() {
		return false
	}
	startedAgain := f.acceptedIn == 0 && f.txns[0].good() && other.writer > node.writer
	return f.last > 0 || !x.java && own.acceptedIn == 0 && (f.acceptedIn > uint8(node.writer) || startedAgain)
}

// tornOnAll reports whether all nodes are up and none has evidence that the transaction at the given index of own was
// ever written completely.
func (x *search) tornOnAll(own file, index int, up []*state) bool {
	at := own.first + txid(index)
	return len(up) == 3 && own.acceptedIn == 0 && !slices.ContainsFunc(up, func(n *state) bool {
		f := find(n.files, own.first)
		unwritten := (f.txns[index].damage == torn || f.txns[index] == txn{}) && f.txns[maxTxns-1].damage == none
		return !unwritten || !n.votes || n.committed >= at || f.last > 0 || f.acceptedEnd >= at || x.java && !f.txns[0].good()
	})
}
