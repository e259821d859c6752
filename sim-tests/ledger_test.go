package simtests

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"sync"

	"gojn/internal/core/storage"
	"gojn/sim-tests/history"
)

// ledger is what the NameNodes were told and the nodes have finalized. All of it must fit into one log.
type ledger struct {
	fail func(rule, format string, args ...any)

	mu sync.Mutex
	decided
	writers map[uint64]*writer // by the epoch that a majority has promised them
	begun   map[uint64]int64   // where each has begun to write
	starts  map[uint64]int64   // where each should, after its recovery
	sent    map[string]uint64  // the last epoch in which a transaction with these bytes was sent
	harmed  map[nodeSegment]bool
	checked map[nodeSegment]fs.FileInfo // finalized files that were read
}

// decided is the log.
type decided struct {
	entries  map[int64]entry
	segments map[int64]int64 // the ends of the finalized ones
	closed   int64           // the last transaction of the last segment that a majority has finalized
	image    int64           // no NameNode needs transactions up to here
}

// entry is a transaction that can never be taken back.
type entry struct {
	bytes []byte
	// epoch is one that no writer after it may begin at or before this transaction.
	epoch uint64
	// segment is the one in which it was acknowledged, 0 if it was not.
	segment int64
	why     string
}

type nodeSegment struct {
	node  int
	first storage.TxID
}

func newLedger(fail func(rule, format string, args ...any)) *ledger {
	l := &ledger{fail: fail, harmed: map[nodeSegment]bool{}, sent: map[string]uint64{}}
	l.replace(decided{})
	return l
}

// The rules of safety.
const (
	ruleKept      = "an acknowledged transaction is in every later log"
	ruleFinalized = "finalized copies agree"
	ruleNoGap     = "a writer leaves no gap"
	ruleEpoch     = "an epoch has one writer"
	ruleReader    = "a reader never sees what vanishes"
)

func (e entry) rule() string {
	switch {
	case e.segment > 0:
		return ruleKept
	case e.epoch > 0:
		return ruleReader
	}
	return ruleFinalized
}

// decide adds a transaction. mu is held.
func (l *ledger) decide(txid int64, e entry) {
	old, known := l.entries[txid]
	if known && !bytes.Equal(old.bytes, e.bytes) {
		rule := old.rule()
		if e.rule() == ruleReader {
			rule = ruleReader
		}
		l.fail(rule, "txid %d was %s, and was %s with other bytes", txid, old.why, e.why)
	}
	if !known || e.segment > 0 {
		l.entries[txid] = e
		l.checkKept(txid, e)
	}
}

// checkKept checks a transaction against the writers that have begun since. mu is held.
func (l *ledger) checkKept(txid int64, e entry) {
	for epoch, first := range l.begun {
		if e.epoch > 0 && epoch > e.epoch && first <= txid {
			l.fail(e.rule(), "txid %d was %s, but the writer of epoch %d begins at txid %d", txid, e.why, epoch, first)
		}
	}
	if last, ok := l.segments[e.segment]; ok && last < txid {
		l.fail(ruleKept, "txid %d was %s, but its segment is finalized at txid %d", txid, e.why, last)
	}
}

func (l *ledger) checkAllKept() {
	for _, txid := range slices.Sorted(maps.Keys(l.entries)) {
		l.checkKept(txid, l.entries[txid])
	}
}

// elected is called when a majority has promised a writer's epoch.
func (l *ledger) elected(w *writer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	epoch := w.epoch.Load()
	if other := l.writers[epoch]; other != nil {
		l.fail(ruleEpoch, "%s and then %s were promised epoch %d by a majority", other.nameNode.name(), w.nameNode.name(), epoch)
	}
	l.writers[epoch] = w
}

// sending is called before a writer sends a batch or, without frames, starts a segment.
func (l *ledger) sending(w *writer, frames ...history.Frame) {
	l.mu.Lock()
	defer l.mu.Unlock()
	epoch := w.epoch.Load()
	if l.starts[epoch] == 0 {
		l.starts[epoch] = max(l.closed, l.image) + 1
	}
	for _, f := range frames {
		l.sent[string(f.Bytes)] = max(l.sent[string(f.Bytes)], epoch)
	}
}

// droppedUnheard reports whether a recovery has dropped a transaction, and the node of a stream had not heard of that when it offered
// the stream. Then no node can know that it is stale: see errUnawareNode.
func (l *ledger) droppedUnheard(s stream, f history.Frame) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	sent := l.sent[string(f.Bytes)]
	for epoch, first := range l.starts {
		if s.inProgress && s.heard <= sent && epoch > sent && first <= f.TxID {
			return true
		}
	}
	return false
}

// next is where a segment continues the log.
func (l *ledger) next() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return max(l.closed, l.image) + 1
}

// began is called when a majority has started a writer's segment.
func (l *ledger) began(w *writer) {
	if w.segment > l.next() {
		l.fail(ruleNoGap, "%s begins at txid %d, and no majority has finalized the txid before", w.nameNode.name(), w.segment)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if epoch := w.epoch.Load(); l.begun[epoch] == 0 {
		l.begun[epoch] = w.segment
		l.checkAllKept()
	}
}

func (l *ledger) finalizedByMajority(last int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = max(l.closed, last)
}

func (l *ledger) acknowledged(w *writer, frames []history.Frame) {
	l.mu.Lock()
	defer l.mu.Unlock()
	why := fmt.Sprintf("acknowledged to %s in epoch %d", w.nameNode.name(), w.epoch.Load())
	for _, f := range frames {
		l.decide(f.TxID, entry{bytes: f.Bytes, epoch: w.epoch.Load(), segment: w.segment, why: why})
	}
}

// seen is called for what a NameNode has read.
func (l *ledger) seen(w *writer, s stream, f history.Frame) {
	l.mu.Lock()
	defer l.mu.Unlock()
	epoch := uint64(1)
	for e := range l.writers {
		epoch = max(epoch, e)
	}
	l.decide(f.TxID, entry{bytes: f.Bytes, epoch: epoch, why: fmt.Sprintf("read by %s from %s", w.nameNode.name(), history.Host(s.node))})
}

// damaged is called for a file that the history has spoiled.
func (l *ledger) damaged(node int, first storage.TxID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.harmed[nodeSegment{node, first}] = true
}

// checkFiles reads the finalized segments of a node that are new.
func (l *ledger) checkFiles(n *node) {
	l.mu.Lock()
	defer l.mu.Unlock()
	mem := n.disk.content()
	for _, s := range n.disk.segments() {
		key := nodeSegment{n.id, s.First}
		info, err := mem.Stat(currentDir + s.Name)
		if before := l.checked[key]; s.InProgress || err != nil || before != nil && mem.SameFile(before, info) {
			continue
		}
		l.checked[key] = info
		first, last, why := int64(s.First), int64(s.Last), fmt.Sprintf("in %s on %s", s.Name, history.Host(n.id))
		for otherFirst, otherLast := range l.segments {
			if otherFirst <= last && first <= otherLast && (otherFirst != first || otherLast != last) {
				l.fail(ruleFinalized, "txids %d to %d are finalized, and %d to %d %s", otherFirst, otherLast, first, last, why)
			}
		}
		if _, known := l.segments[first]; !known {
			l.segments[first] = last
			l.checkAllKept()
		}
		file := n.disk.read(s.Name)
		frames, err := readFrames(file, first, last)
		if err == nil && slices.ContainsFunc(history.Frames(file), func(f history.Frame) bool { return f.TxID > last }) {
			err = fmt.Errorf("transactions follow txid %d", last)
		}
		if err != nil && !l.harmed[key] {
			l.fail(ruleFinalized, "%v %s, which no fault has hit", err, why)
		}
		for _, f := range frames {
			l.decide(f.TxID, entry{bytes: f.Bytes, why: why})
		}
	}
}

func (l *ledger) has(f history.Frame) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return bytes.Equal(l.entries[f.TxID].bytes, f.Bytes)
}

func (l *ledger) imageTxID() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.image
}

// segmentBefore returns the finalized segment after the image that has so many more after it, of those that end before a
// transaction; the oldest if there are fewer.
func (l *ledger) segmentBefore(txid int64, more int) (first, last int64, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	firsts := slices.DeleteFunc(slices.Sorted(maps.Keys(l.segments)), func(first int64) bool { return first <= l.image || l.segments[first] >= txid })
	if len(firsts) == 0 {
		return 0, 0, false
	}
	first = firsts[max(len(firsts)-1-more, 0)]
	return first, l.segments[first], true
}

func (l *ledger) takeImage(txid int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.image = max(l.image, txid)
}

// before returns a copy of the log up to a transaction, which it does not have.
func (l *ledger) before(txid int64) decided {
	l.mu.Lock()
	defer l.mu.Unlock()
	d := decided{entries: maps.Clone(l.entries), segments: maps.Clone(l.segments), closed: min(l.closed, txid-1), image: l.image}
	maps.DeleteFunc(d.entries, func(id int64, _ entry) bool { return id >= txid })
	maps.DeleteFunc(d.segments, func(first, _ int64) bool { return first >= txid })
	return d
}

// replace goes on with another log, after a rollback, a discard or a format. Only a format, whose log is the zero value, lets
// epochs begin again.
func (l *ledger) replace(d decided) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if d.entries == nil {
		d.entries, d.segments, l.writers = map[int64]entry{}, map[int64]int64{}, map[uint64]*writer{}
	}
	l.decided, l.begun, l.starts, l.checked = d, map[uint64]int64{}, map[uint64]int64{}, map[nodeSegment]fs.FileInfo{}
}
