package crashtests

import (
	"fmt"

	"gojn/storage"
)

// This file contains the actions of a random history. Most are valid calls, made as a NameNode would make them.

func (h *history) randomAction() error {
	switch n := h.r.IntN(40); {
	case h.open == 0:
		return h.takeOver()
	case n < 20:
		return h.write()
	case n < 25:
		return h.roll()
	case n < 27:
		h.note("heartbeat, committed %d", h.w.committed)
		return h.expectSuccess("heartbeat", h.w.heartbeat())
	case n < 29:
		return h.takeOver()
	case n < 31:
		return h.acceptPeerCopy()
	case n < 33:
		return h.purge()
	case n < 35:
		return h.discard()
	case n < 37:
		return h.upgrade()
	case n < 38:
		h.note("restart")
		h.counts.restarts++
		if err := h.w.restart(); err != nil {
			return h.handleError("restart", err)
		}
		return h.takeOver()
	}
	return h.makeInvalidCall()
}

func (h *history) expectSuccess(what string, err error) error {
	if err == nil {
		return nil
	}
	return h.handleError(what, err)
}

func (h *history) write() error {
	last := h.next + storage.TxID(h.r.IntN(5))
	size := []int{1, 20, 150, 600, 3000}[h.r.IntN(5)]
	if h.r.IntN(60) == 0 {
		size = 500_000
	}
	if h.next == h.open { // A NameNode sends START_LOG_SEGMENT in a batch of its own.
		last, size = h.next, 20
	}
	if h.r.IntN(3) == 0 { // Other nodes may already have committed some or all of the batch.
		h.w.committed = max(h.w.committed, h.next+storage.TxID(h.r.IntN(7))-2)
		for _, s := range h.w.model.states {
			h.w.committed = max(h.w.committed, s.maxCommitted)
		}
	}
	h.note("journal %d-%d of %d bytes, committed %d", h.next, last, size, h.w.committed)
	if err := h.w.write(h.open, h.next, last, size); err != nil {
		return h.handleError("journal", err)
	}
	h.next = last + 1
	return nil
}

func (h *history) roll() error {
	if h.next == h.open {
		return nil // a NameNode writes at least the transaction that starts the segment
	}
	h.note("finalizeLogSegment %d-%d", h.open, h.next-1)
	if err := h.w.finalize(h.open, h.next-1); err != nil {
		return h.handleError("finalizeLogSegment", err)
	}
	return h.startNext()
}

// acceptPeerCopy acts as a new writer whose recovery chooses a peer's longer copy of the open segment.
func (h *history) acceptPeerCopy() error {
	first, end := h.open, h.next+storage.TxID(h.r.IntN(4))
	h.open = 0
	h.note("a new writer; acceptRecovery %d-%d of another node", first, end)
	if err := h.w.newEpoch(h.w.epoch + 1); err != nil {
		return h.handleError("newEpoch", err)
	}
	if _, err := h.w.prepare(first); err != nil {
		return h.handleError("prepareRecovery", err)
	}
	size := 1 + h.r.IntN(40)
	if err := h.w.accept(first, end, h.r.IntN(2) == 0, size); err != nil {
		return h.handleError("acceptRecovery", err)
	}
	if h.r.IntN(3) == 0 {
		return h.takeOver()
	}
	h.note("finalizeLogSegment %d-%d", first, end)
	if err := h.w.finalize(first, end); err != nil {
		return h.handleError("finalizeLogSegment of what was accepted", err)
	}
	h.next = end + 1
	return h.startNext()
}

func (h *history) purge() error {
	keep := h.open - storage.TxID(h.r.IntN(20))
	h.note("purgeLogs %d", keep)
	return h.expectSuccess("purgeLogs", h.w.purge(max(keep, 0)))
}

// discard calls discardSegments at the start of one of the last three segments.
func (h *history) discard() error {
	firsts := h.w.model.states[0].segmentStarts()
	from := firsts[len(firsts)-1-h.r.IntN(min(len(firsts), 3))]
	h.note("discardSegments %d", from)
	h.open = 0
	if err := h.w.discard(from); err != nil {
		return h.handleError("discardSegments", err)
	}
	return h.takeOver()
}

func (h *history) upgrade() error {
	if h.next == h.open {
		return nil // nothing to finalize yet
	}
	h.note("an upgrade")
	if err := h.w.finalize(h.open, h.next-1); err != nil {
		return h.handleError("finalizeLogSegment", err)
	}
	h.open = 0
	if h.w.model.states[0].previous != nil {
		if h.r.IntN(2) == 0 {
			h.note("doRollback")
			if err := h.w.rollback(); err != nil {
				return h.handleError("doRollback", err)
			}
		} else {
			h.note("doFinalize")
			if err := h.w.finalizeUpgrade(); err != nil {
				return h.handleError("doFinalize", err)
			}
		}
		return h.takeOver()
	}
	for _, s := range []step{preUpgrade(), upgrade()} {
		h.note("%s", s.name)
		if err := s.do(h.w); err != nil {
			return h.handleError(s.name, err)
		}
		if h.r.IntN(6) == 0 {
			break
		}
	}
	return h.takeOver()
}

// makeInvalidCall makes a random invalid call and checks that it is rejected.
func (h *history) makeInvalidCall() error {
	h.counts.refused++
	var err error
	switch h.r.IntN(4) {
	case 0:
		h.note("journal of a gap")
		err = h.w.write(h.open, h.next+3, h.next+4, 20)
	case 1:
		h.note("newEpoch that is not new")
		err = h.w.newEpoch(h.w.epoch)
	case 2:
		h.note("finalizeLogSegment of a range that was not written")
		err = h.w.finalize(h.open, h.next+5)
		h.open = 0
	case 3:
		h.note("startLogSegment of a negative txid")
		err = h.w.start(-5)
	}
	if err == nil && h.opsUntilCrash != 0 {
		return fmt.Errorf("a bad call was not refused")
	}
	return nil
}
