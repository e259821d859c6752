package power

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"sync"

	"gojn/compat-tests/internal/slowdisk"
	"gojn/compat-tests/internal/wire"
	"gojn/internal/testing/nodetest"
	"gojn/storage/storagetest/frame"
)

// ackedState is the state that one node has acknowledged and must therefore retain.
type ackedState struct {
	promised, writer int64
	segments         map[int64]segment // keyed by first txid
	withheld         bool              // the node must refuse newEpoch
}

type segment struct {
	last       int64
	finalized  bool
	acceptedIn int64 // epoch of the accepted recovery; checked only while the segment is in progress
}

// A state describes what must be true after a power cut. It applies from the given moment until the next state.
type state struct {
	from  slowdisk.Moment
	phase string // name of the phase; empty while power cuts are disabled
	acked []ackedState
	edits [][]byte // by txid
	cTime int64
	// The txids from kept to committed are committed and not purged. If ends is set, the log must contain nothing after
	// them.
	kept, committed int64
	ends            bool
	// repeat, if not nil, reruns the interrupted command, as an operator would.
	repeat func() error
}

func (s state) clone() state {
	s.acked, s.edits = slices.Clone(s.acked), slices.Clone(s.edits)
	for i := range s.acked {
		s.acked[i].segments = maps.Clone(s.acked[i].segments)
	}
	return s
}

// forget stops expecting any node to have the segments whose first txid is in [from, to].
func (s state) forget(from, to int64) {
	for _, n := range s.acked {
		maps.DeleteFunc(n.segments, func(first int64, _ segment) bool { return from <= first && first <= to })
	}
}

// A history makes a NameNode's calls and records how the expected state changes over time. An expectation is added
// after the response arrives, and removed before the call that invalidates it is sent.
type history struct {
	*cluster
	state
	past []state

	reach        []int // the nodes that receive calls
	epoch, first int64 // the writer's epoch, and the first txid of its open segment
	written      int64 // the committed txid that the writer sends, or -1 for none
}

// recordState records the current state as expected from now on.
func (h *history) recordState() {
	h.from = slowdisk.Now()
	h.past = append(h.past, h.clone())
}

func (h *history) beginPhase(what string) {
	h.phase = what
	h.recordState()
}

func (h *history) must(err error) {
	h.t.Helper()
	nodetest.Must(h.t, err)
}

// send calls the reachable nodes concurrently. After each successful response, it calls answered, if not nil, to update
// that node's expected state.
func (h *history) send(method string, request wire.Message, answered func(*ackedState)) (failed error) {
	var mu sync.Mutex
	var calls sync.WaitGroup
	for _, node := range h.reach {
		calls.Go(func() {
			_, err := h.call(node, method, request)
			mu.Lock()
			defer mu.Unlock()
			failed = errors.Join(failed, err)
			if err == nil && answered != nil {
				answered(&h.acked[node])
				h.recordState()
			}
		})
	}
	calls.Wait()
	return failed
}

// runRepeatable runs an operator's command, and arranges for it to be repeated after a power cut that interrupts it.
func (h *history) runRepeatable(what string, command func() error) {
	h.repeat = command
	h.beginPhase(what)
	h.must(command())
	h.repeat = nil
	h.recordState()
}

func (h *history) format() {
	h.runRepeatable("format", func() error { return h.send("format", id().Bytes(2, namespace(0).Message()).Bool(4, true), nil) })
}

// failOver fences the writer, and recovers its open segment from the first node.
func (h *history) failOver() {
	h.epoch, h.written = h.epoch+1, -1
	h.must(h.send("newEpoch", id().Bytes(2, namespace(h.cTime).Message()).Int(3, h.epoch), func(n *ackedState) { n.promised = h.epoch }))
	if h.first == 0 {
		return
	}
	h.must(h.send("prepareRecovery", h.info(h.epoch, -1).Int(2, h.first), nil))
	chosen := wire.Message{}.Int(1, h.first).Int(2, h.committed).Bool(3, true)
	h.must(h.send("acceptRecovery", h.info(h.epoch, -1).Bytes(2, chosen).String(3, "http://"+h.nodes[0].HTTP+segmentPath(h.first)),
		func(n *ackedState) { n.segments[h.first] = segment{last: h.committed, acceptedIn: h.epoch} }))
	h.finalize()
}

func (h *history) finalize() {
	h.must(h.send("finalizeLogSegment", h.info(h.epoch, h.written).Int(2, h.first).Int(3, h.committed),
		func(n *ackedState) {
			n.segments[h.first] = segment{last: h.committed, finalized: true, acceptedIn: n.segments[h.first].acceptedIn}
		}))
	h.first = 0
}

// open starts a segment, and writes its first transaction and some small batches.
func (h *history) open(batches int) {
	h.first, h.ends = h.committed+1, false
	for _, node := range h.reach {
		h.acked[node].withheld = false
	}
	h.recordState()
	h.must(h.send("startLogSegment", h.info(h.epoch, h.written).Int(2, h.first).Sint(3, int64(namespace(0).LayoutVersion)),
		func(n *ackedState) { n.writer = h.epoch }))
	h.must(h.write(wire.OpStartLogSegment, 1, 0))
	for range batches {
		h.must(h.write(opSetXAttr, 2, 150))
	}
}

// close ends the segment as a NameNode does.
func (h *history) close() {
	h.must(h.write(wire.OpEndLogSegment, 1, 0))
	h.finalize()
}

const opSetXAttr = 43

// write sends a batch. Its content depends on the epoch, so that different writers' edits can be told apart.
func (h *history) write(op byte, count int64, size int) error {
	first, last := h.committed+1, h.committed+count
	h.edits = h.edits[:first]
	for txid := first; txid <= last; txid++ {
		h.edits = append(h.edits, frame.Encode(op, txid, bytes.Repeat([]byte{byte('a' + h.epoch)}, size)))
	}
	answers := 0
	request := h.info(h.epoch, h.written).Int(2, first).Int(3, count).Bytes(4, slices.Concat(h.edits[first:]...)).Int(5, h.first)
	return h.send("journal", request, func(n *ackedState) {
		n.segments[h.first] = segment{last: last}
		answers++
		if 2*answers > len(h.all) {
			h.committed, h.written = last, last
		}
	})
}
