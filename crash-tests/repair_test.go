package crashtests

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// corruptSegment returns a step that durably flips a bit in the last transaction of a finalized segment, affecting all
// of its hard links. The model expects the corrupt contents until the segment is repaired.
func corruptSegment(first, last storage.TxID) step {
	return step{fmt.Sprintf("damage in %d-%d", first, last), func(w *world) error {
		name := journalRoot + "/current/" + storage.FinalizedName(first, last)
		f, err := w.fs.OpenFile(name, os.O_RDWR, 0)
		if err != nil {
			return err
		}
		bad := frames(first, last, small)
		bad[len(bad)-5] ^= 1
		_, err = f.WriteAt(bad, headerLen)
		w.model.setContents(first, bad)
		w.damaged = first
		if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
			return err
		}
		r, err := w.j.OpenSegment(first, false)
		if err != nil {
			return err
		}
		return errors.Join(r.File.Close(), w.j.CheckServed(context.Background()))
	}}
}

// setContents changes the expected contents of a finalized segment, including its copy in previous/.
func (l *model) setContents(first storage.TxID, bytes []byte) {
	l.states = slices.Clone(l.states)
	for i, s := range l.states {
		l.states[i] = s.withContents(first, bytes)
		if s.previous != nil {
			previous := s.previous.withContents(first, bytes)
			l.states[i].previous = &previous
		}
	}
}

func (s state) withContents(first storage.TxID, bytes []byte) state {
	s.segments = maps.Clone(s.segments)
	if seg, ok := s.segments[first]; ok {
		seg.frames = bytes
		s.segments[first] = seg
	}
	return s
}

// repairSegment returns a step in which a read detects the corrupt segment and the journal repairs it from a peer's
// copy. The model treats the repair as a download by the syncer.
func repairSegment(first, last storage.TxID) step {
	return step{fmt.Sprintf("%s of the damaged %d-%d", opSync, first, last), func(w *world) error {
		good := peerSegment{first, last, frames(first, last, small)}
		w.model.recordRequest(call{op: opSync, group: []peerSegment{good}})
		replaced, err := w.replaceDamaged(good)
		if err == nil && !replaced {
			w.model.recordResponse(errNotMissing)
			return nil
		}
		w.model.recordResponse(err)
		if err == nil {
			w.model.setContents(first, good.frames)
			return nil
		}
		before := w.model.states
		w.model.setContents(first, good.frames) // The copy in previous/ may already have been repaired.
		w.model.states = append(slices.Clone(before), w.model.states...)
		return err
	}}
}

func (w *world) replaceDamaged(good peerSegment) (replaced bool, err error) {
	if r, err := w.j.OpenSegment(good.first, false); err == nil {
		_ = r.File.Close()
	}
	if err := w.j.CheckServed(context.Background()); err != nil {
		return false, err
	}
	if !slices.ContainsFunc(w.j.Snapshot().Bad, func(b journal.BadSegment) bool { return b.First == good.first }) {
		return false, nil
	}
	w.holder = &quorum.Holder{Finalized: true, Last: good.last}
	defer func() { w.holder = nil }()
	return true, w.j.Repair(context.Background(), good.first, jt.FetchBytes(append(header(layout), good.frames...)))
}

// Holders returns the peer's copy of the segment during a repair step, and an error at other times.
func (p peer) Holders(context.Context, string, storage.StorageInfo, storage.TxID) ([]quorum.Holder, int, error) {
	if p.w.holder == nil {
		return nil, 0, errors.New("no other node answers")
	}
	return []quorum.Holder{*p.w.holder}, 0, nil
}

func (peer) Holder(context.Context, string, string, storage.TxID) (quorum.Holder, error) {
	return quorum.Holder{}, errors.New("a finalized copy does not change")
}

// repairScenarios returns scenarios that repair a corrupt finalized segment. They never corrupt the last segment,
// because the node would detect that at startup.
func repairScenarios() []scenario {
	return []scenario{
		{"sync of a damaged one", steps(threeFinal(), []step{setCommitted(9), heartbeat(), corruptSegment(4, 6)}),
			[]step{repairSegment(4, 6), write(10, 12, 13, small), restart(), newEpoch(2), finalize(10, 13)}},
		{"sync of a damaged one, then doRollback",
			steps(upgraded(), []step{start(7), setCommitted(7), write(7, 7, 7, small), corruptSegment(1, 3)}),
			[]step{repairSegment(1, 3), rollback(), newEpoch(2), start(7), write(7, 7, 7, small)}},
	}
}
