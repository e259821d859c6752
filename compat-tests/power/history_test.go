package power

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"sync"

	"gojn/compat-tests/slowdisk"
	"gojn/compat-tests/wire"
	"gojn/internal/testing/frame"
	"gojn/internal/testing/nodetest"
)

// owed is what one node has acknowledged.
type owed struct {
	promised, writer int64
	segments         map[int64]segment // by their first txids
	withheld         bool              // it must not vote
}

type segment struct {
	last       int64
	finalized  bool
	acceptedIn int64 // it counts for as long as the node has the segment in progress
}

// state is what must hold after a power cut, from some moment on.
type state struct {
	from   slowdisk.Moment
	during string // "": the test itself changes the disks, and there are no cuts
	owed   []owed
	edits  [][]byte // by txid
	cTime  int64
	// The log is committed from kept to committed. If ends is set, it has nothing after that.
	kept, committed int64
	ends            bool
	// repeat, unless it is nil, completes what the cut has interrupted, as an operator would.
	repeat func() error
}

func (s state) clone() state {
	s.owed, s.edits = slices.Clone(s.owed), slices.Clone(s.edits)
	for i := range s.owed {
		s.owed[i].segments = maps.Clone(s.owed[i].segments)
	}
	return s
}

// forget releases all nodes from the segments that begin within a range.
func (s state) forget(from, to int64) {
	for _, n := range s.owed {
		maps.DeleteFunc(n.segments, func(first int64, _ segment) bool { return from <= first && first <= to })
	}
}

// history makes the calls of NameNodes. A duty begins when the answer has come, and ends before the call that lifts it is sent.
type history struct {
	*cluster
	state
	past []state

	reach        []int // the nodes that get the calls
	epoch, first int64 // of the writer and its open segment
	written      int64 // the committed txid that the writer sends; -1: none
}

// note makes the state count from now on.
func (h *history) note() {
	h.from = slowdisk.Now()
	h.past = append(h.past, h.clone())
}

func (h *history) begin(what string) {
	h.during = what
	h.note()
}

func (h *history) must(err error) {
	h.t.Helper()
	nodetest.Must(h.t, err)
}

// send calls the nodes at the same time, and notes each answer.
func (h *history) send(method string, request wire.Message, answered func(*owed)) (failed error) {
	var mu sync.Mutex
	var calls sync.WaitGroup
	for _, node := range h.reach {
		calls.Go(func() {
			_, err := h.call(node, method, request)
			mu.Lock()
			defer mu.Unlock()
			failed = errors.Join(failed, err)
			if err == nil && answered != nil {
				answered(&h.owed[node])
				h.note()
			}
		})
	}
	calls.Wait()
	return failed
}

// operate runs an operator's command, which is repeated if a cut interrupts it.
func (h *history) operate(what string, command func() error) {
	h.repeat = command
	h.begin(what)
	h.must(command())
	h.repeat = nil
	h.note()
}

func (h *history) format() {
	h.operate("format", func() error { return h.send("format", id().Bytes(2, namespace(0).Message()).Bool(4, true), nil) })
}

// failOver fences the writer, and recovers its open segment from the first node.
func (h *history) failOver() {
	h.epoch, h.written = h.epoch+1, -1
	h.must(h.send("newEpoch", id().Bytes(2, namespace(h.cTime).Message()).Int(3, h.epoch), func(n *owed) { n.promised = h.epoch }))
	if h.first == 0 {
		return
	}
	h.must(h.send("prepareRecovery", h.info(h.epoch, -1).Int(2, h.first), nil))
	chosen := wire.Message{}.Int(1, h.first).Int(2, h.committed).Bool(3, true)
	h.must(h.send("acceptRecovery", h.info(h.epoch, -1).Bytes(2, chosen).String(3, "http://"+h.nodes[0].HTTP+segmentPage(h.first)),
		func(n *owed) { n.segments[h.first] = segment{last: h.committed, acceptedIn: h.epoch} }))
	h.finalize()
}

func (h *history) finalize() {
	h.must(h.send("finalizeLogSegment", h.info(h.epoch, h.written).Int(2, h.first).Int(3, h.committed),
		func(n *owed) {
			n.segments[h.first] = segment{last: h.committed, finalized: true, acceptedIn: n.segments[h.first].acceptedIn}
		}))
	h.first = 0
}

// open starts a segment, and writes its first transaction and some small batches.
func (h *history) open(batches int) {
	h.first, h.ends = h.committed+1, false
	for _, node := range h.reach {
		h.owed[node].withheld = false
	}
	h.note()
	h.must(h.send("startLogSegment", h.info(h.epoch, h.written).Int(2, h.first).Sint(3, int64(namespace(0).LayoutVersion)),
		func(n *owed) { n.writer = h.epoch }))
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

// write sends a batch. Its bytes differ from those that another writer has had at the same txids.
func (h *history) write(op byte, count int64, size int) error {
	first, last := h.committed+1, h.committed+count
	h.edits = h.edits[:first]
	for txid := first; txid <= last; txid++ {
		h.edits = append(h.edits, frame.Encode(op, txid, bytes.Repeat([]byte{byte('a' + h.epoch)}, size)))
	}
	answers := 0
	request := h.info(h.epoch, h.written).Int(2, first).Int(3, count).Bytes(4, slices.Concat(h.edits[first:]...)).Int(5, h.first)
	return h.send("journal", request, func(n *owed) {
		n.segments[h.first] = segment{last: last}
		answers++
		if 2*answers > len(h.all) {
			h.committed, h.written = last, last
		}
	})
}
