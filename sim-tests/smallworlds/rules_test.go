package smallworlds

import (
	"bytes"
	"fmt"
	"slices"

	"gojn/jnserver/journal"
	"gojn/storage/editlog"
)

// A ledger records the decided part of the log: the transactions that a majority has acknowledged or any node has
// finalized.
type ledger struct {
	log [txidLimit]entry
	// ends holds the last txid of each finalized segment, indexed by its first txid.
	ends [txidLimit]txid
}

type entry struct {
	segment txid
	writer  uint8
}

// decide adds a transaction to the ledger and fails if it conflicts with an earlier decision.
func (x *search) decide(s *situation, d delivery, segment, at txid, t txn) {
	if have := s.log[at]; have != (entry{}) && have != (entry{segment, t.writer}) {
		x.fail(s, d, "txid %d is decided twice: as %s in segment %d, and as %s in segment %d", at, txn{writer: have.writer},
			have.segment, t, segment)
	}
	if end := s.ends[segment]; end > 0 && at > end {
		x.fail(s, d, "txid %d is acknowledged, and its segment was finalized at %d", at, end)
	}
	s.log[at] = entry{segment, t.writer}
}

// acknowledge records a transaction that a majority has acknowledged. It fails if a later writer has already started
// without that transaction.
func (x *search) acknowledge(s *situation, d delivery, segment, at txid, t txn) {
	for i, later := range s.nameNodes {
		if (d.from == former || i > int(d.from)) && later.sent > start && later.first <= at && s.log[at] == (entry{}) {
			x.fail(s, d, "txid %d is acknowledged after the writer of epoch %d has begun without it", at, epochs[i])
		}
	}
	x.decide(s, d, segment, at, t)
}

// checkFormerWriter records as acknowledged the former writer's transactions that reached a majority. A torn copy
// counts, because its sector may have been lost after the acknowledgment. The exception is a transaction whose copies
// are all torn, since that loss is undetectable.
func (x *search) checkFormerWriter(s *situation, d delivery) {
	for at := txid(1); at <= s.longest; at++ {
		had, intact := 0, at == 1
		for _, l := range s.links {
			if l.acked >= at {
				had, intact = had+1, intact || !l.torn
			}
		}
		if had >= 2 && intact {
			x.acknowledge(s, d, 1, at, written(formerEpoch, int(at-1)))
		}
	}
}

// checkActive is called when a majority has started a NameNode's segment. The segment must begin where the recovery
// ended, and after all decided transactions except those that a later NameNode may have written meanwhile.
func (x *search) checkActive(s *situation, d delivery) {
	first := s.nameNodes[d.from].first
	if s.nameNodes[d.from].misled {
		x.fail(s, d, "the writer of epoch %d begins at txid %d, which does not continue the log", epochs[d.from], first)
	}
	followed := slices.ContainsFunc(s.nameNodes[d.from+1:], func(n nameNode) bool { return n.sent > newEpoch })
	for at := first; at < txidLimit; at++ {
		if e := s.log[at]; e.segment > 0 && (e.segment < first || !followed) {
			x.fail(s, d, "the writer of epoch %d begins at txid %d, and %d is decided", epochs[d.from], first, at)
		}
	}
}

// checkStep checks that a transition discards no decided transaction and that the node's finalized segments agree with
// the ledger.
func (x *search) checkStep(s *situation, d delivery, step *transition) {
	if step.to.broken != "" {
		x.fail(s, d, "%s", step.to.broken)
	}
	for _, l := range step.lost {
		if (d.kind == prepare || d.kind == repair) && !step.setAside {
			x.fail(s, d, "a node gives up txid %d, and does not keep the old file", l.at)
		}
		if d.kind == powerCut && x.world.failedSyncs > 0 && l.at > s.links[d.at].acked { // It was only in the page cache.
			continue
		}
		// A segment's first transaction looks the same for all writers. The discarded one may come from an earlier
		// writer, in which case this node never acknowledged the decided one.
		if s.log[l.at] == (entry{l.segment, l.writer}) && (l.at > l.segment || l.good() && d.kind != start) {
			x.fail(s, d, "a node gives up txid %d, which is decided", l.at)
		}
	}
	for i := range step.to.files {
		f := &step.to.files[i]
		if f.last == 0 {
			continue
		}
		if end := s.ends[f.first]; end > 0 && end != f.last {
			x.fail(s, d, "segment %d is finalized at txid %d, and at %d", f.first, end, f.last)
		}
		if s.ends[f.first] = f.last; s.log[f.last+1].segment == f.first {
			x.fail(s, d, "segment %d is finalized without txid %d, which is acknowledged", f.first, f.last+1)
		}
		for i, t := range f.txns {
			if at := f.first + txid(i); t.writer == 0 && at <= f.last && x.world.truncations == 0 { // An open segment is not reread.
				x.fail(s, d, "a finalized segment lacks txid %d", at)
			} else if t.writer != 0 {
				x.decide(s, d, f.first, at, t)
			}
		}
	}
}

// An offer holds the transactions that a node serves to a standby by RPC or lists as in progress in its manifest,
// indexed by txid.
type offer [txidLimit]entry

// offers queries a node as a standby does and returns the transactions offered. If the node exposes something that it
// should not, or hides a finalized segment, broken describes the violation.
func offers(n *node, s *state) (o offer, broken string) {
	m, err := n.journal.EditLogManifest(0, true)
	if err != nil {
		return o, "there is no manifest: " + err.Error()
	}
	durable, _ := n.files(n.mem.CrashClone(nil))
	for _, f := range s.files {
		i := slices.IndexFunc(m.Logs, func(l journal.ManifestLog) bool { return l.First == f.first.id() })
		switch known := slices.Contains(s.untrusted, f.first); {
		case f.last > 0 && (i < 0 || n.answer(askSegment, f.first.id()).err != nil):
			return o, fmt.Sprintf("the finalized segment %d is not listed, or not sent", f.first)
		case f.last == 0 && known && (i >= 0 || !n.java && n.answer(askSegment, f.first.id()).err == nil):
			return o, fmt.Sprintf("segment %d is in progress and known to be damaged, and is listed or sent", f.first)
		case f.last == 0 && i >= 0 && !m.Logs[i].Stale: // A standby reads this segment up to the committed txid.
			for at := f.first; at.id() <= min(m.Logs[i].Last, m.Committed); at++ {
				o[at] = entry{f.first, f.txns[at-f.first].writer}
			}
		}
		for k, t := range f.txns {
			at := f.first + txid(k)
			if i >= 0 && at.id() <= m.Logs[i].Last && at.id() > m.Committed && t.good() &&
				find(durable, f.first).txns[k] != t && f.acceptedIn == 0 {
				return o, fmt.Sprintf("txid %d is listed, and is neither on the disk nor known to be committed", at)
			}
			if edits, err := n.journal.JournaledEdits(at.id(), 1); err == nil && edits.Count == 1 && t.good() &&
				bytes.Equal(bytes.Join(edits.Parts, nil)[editlog.HeaderLen:], t.frame(f.first, k)) {
				o[at] = entry{f.first, t.writer}
			}
		}
	}
	return o, ""
}

// checkReaders checks that a node does not offer a standby any transaction that a new writer's recovery has dropped.
// The rule applies if the node has just heard from that writer, or knows of a committed txid beyond the end of its
// file.
func (x *search) checkReaders(s *situation, d delivery) {
	node := s.nodes[d.at]
	for from, n := range s.nameNodes[:candidates] {
		heard := int(d.from) == from && uint8(node.promised) == epochs[from] && s.waiting != d &&
			(d.kind == start && node.writer == node.promised || d.kind > firstBatch && node.committed >= n.first)
		for at := n.first; at > 0 && at < txidLimit && !n.misled; at++ {
			if e := node.offered[at]; e.segment > 0 && e.segment < n.first &&
				(heard || node.committed > find(node.files, e.segment).end()) {
				x.fail(s, d, "a node that knows of the next writer offers a standby txid %d, which was dropped", at)
			}
		}
	}
}
