package crashtests

import (
	"errors"
	"fmt"
	"slices"

	"gojn/jnserver/extension/fetch"
	"gojn/storage"
)

// opSync stands for the syncer's download of finalized segments from peers. It is not an RPC.
const opSync = "sync"

// peerSegment is a finalized segment of another node.
type peerSegment struct {
	first, last storage.TxID
	frames      []byte
}

// errNotMissing tells the model that a download was skipped as unnecessary, so the call guarantees nothing.
var errNotMissing = errors.New("the segments are here")

// syncFromPeer returns a step that downloads a group of segments from a peer. The ends are pairs of first and last
// txids, and size is passed to peerFrames.
func syncFromPeer(size int, ends ...storage.TxID) step {
	return step{fmt.Sprintf("%s %d", opSync, ends), func(w *world) error { return w.sync(size, ends...) }}
}

// peerFrames returns the transactions of a peer's segment, with bodies of size bytes. Transactions up to txid 6 match
// those of oneFinal instead, because a conflicting copy would not replace the local segment.
func peerFrames(first, last storage.TxID, size int) []byte {
	if first > 6 {
		return frames(first, last, size)
	}
	return append(frames(first, min(last, 6), small), frames(7, max(last, 6), size)...)
}

func (w *world) sync(size int, ends ...storage.TxID) error {
	c := call{op: opSync}
	for pair := range slices.Chunk(ends, 2) {
		c.group = append(c.group, peerSegment{pair[0], pair[1], peerFrames(pair[0], pair[1], size)})
	}
	w.model.recordRequest(c)
	ready, err := w.runSyncRound(c)
	if err == nil && len(ready) < len(c.group) {
		w.model.recordResponse(errNotMissing) // This is not a failure of the step.
	} else {
		w.model.recordResponse(err)
	}
	for _, d := range ready { // A leftover download is harmless, so errors are ignored.
		_ = w.j.EndSync(d)
	}
	return err
}

// runSyncRound performs one round of the syncer. The caller must call EndSync on the returned downloads.
func (w *world) runSyncRound(c call) (ready []*fetch.Download, err error) {
	base, err := w.j.SyncBase()
	if err != nil {
		return nil, err
	}
	offer := fetch.SyncOffer{}
	for _, s := range c.group {
		offer.Segments = append(offer.Segments, storage.Range{First: s.first, Last: s.last})
		offer.Committed = max(offer.Committed, s.last)
	}
	plan, err := w.j.PlanSync([]fetch.SyncOffer{offer})
	if err != nil {
		return nil, err
	}
	for _, m := range plan.Fetch {
		d, err := w.j.BeginSync(base, m.SegmentRange)
		if err != nil {
			return ready, err
		}
		ready = append(ready, d)
		i := slices.IndexFunc(c.group, func(s peerSegment) bool { return s.first == m.First })
		if _, err := d.Write(append(header(layout), c.group[i].frames...)); err != nil {
			return ready, err
		}
		if err := d.Verify(); err != nil {
			return ready, err
		}
	}
	if len(ready) == 0 {
		return nil, nil
	}
	refused, err := w.j.PromoteSynced(ready, plan.Committed)
	return ready, errors.Join(append(refused, err)...)
}

// afterSync returns the possible states after an opSync. Unless the call succeeded, each segment may or may not have
// been installed. A segment's recovery record is deleted only after the segment is installed.
func (s state) afterSync(c call, o outcome) []state {
	states := []state{s}
	for _, g := range c.group {
		var next []state
		for _, st := range states {
			in := st.clone()
			in.segments[g.first] = segment{first: g.first, frames: g.frames, minEnd: g.last, maxEnd: g.last, final: true}
			unrecorded := in.clone()
			unrecorded.forgetRecord(g.first)
			if o != callSucceeded {
				next = append(next, st, in)
			}
			next = append(next, unrecorded)
		}
		states = next
	}
	return states
}

func syncerScenarios() []scenario {
	// The node was down after txid 6, which left segment 4 in progress. It rejoined at segment 20.
	away := steps(oneFinal(), []step{setCommitted(19), start(20), write(20, 20, 21, small)})
	return []scenario{
		{"sync into an empty journal", []step{format(), setCommitted(6), heartbeat()},
			[]step{syncFromPeer(30, 1, 3, 4, 6), newEpoch(1), start(7), write(7, 7, 8, small)}},
		{"sync of a gap", away, []step{syncFromPeer(30, 7, 12, 13, 19), write(20, 22, 23, small), finalize(20, 23)}},
		{"sync of what was left in progress", away,
			[]step{syncFromPeer(30, 4, 9), syncFromPeer(30, 10, 19), newEpoch(2), prepare(4), finalize(20, 21)}},
		{"sync of what was left in progress, after a restart", steps(oneFinal(), []step{setCommitted(9), heartbeat(), restart()}),
			[]step{syncFromPeer(30, 4, 9), newEpoch(2), start(10), write(10, 10, 11, small)}},
		{"sync of an accepted one",
			steps(oneFinal(), []step{newEpoch(2), prepare(4), accept(4, 9, true, small), setCommitted(9), heartbeat()}),
			[]step{syncFromPeer(small, 4, 9), newEpoch(3), prepare(4), start(10), write(10, 10, 11, small)}},
		{"sync of a shorter one", steps(oneFinal(), []step{newEpoch(2), setCommitted(5), heartbeat()}),
			[]step{syncFromPeer(30, 4, 5), start(6), write(6, 6, 7, small)}},
		{"sync of a large one", away, []step{syncFromPeer(300_000, 4, 12), kill(), newEpoch(2), prepare(20)}},
		{"sync, then purgeLogs", away, []step{syncFromPeer(30, 4, 12, 13, 19), purge(13), write(20, 22, 23, small)}},
		{"sync, then discardSegments", away,
			[]step{syncFromPeer(30, 7, 12, 13, 19), discard(13), newEpoch(2), start(13), write(13, 13, 14, small)}},
	}
}
