package simtests

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"sync"

	"gojn/sim-tests/history"
	"gojn/storage"
)

// A ledger records every transaction that was acknowledged, read or finalized, and checks that they all form one
// consistent log.
type ledger struct {
	fail func(rule, format string, args ...any)

	mu sync.Mutex
	decidedLog
	writers        map[uint64]*writer // writers to which a majority has promised an epoch, by epoch
	begun          map[uint64]int64   // first txid at which a majority started a segment, by epoch
	expectedStarts map[uint64]int64   // txid at which the writer should start after its recovery, by epoch
	sent           map[string]uint64  // the last epoch in which a transaction with these bytes was sent
	corrupted      map[nodeSegment]bool
	checked        map[nodeSegment]fs.FileInfo // finalized files that have already been checked
}

// A decidedLog is the part of the edit log that must never change.
type decidedLog struct {
	entries  map[int64]entry
	segments map[int64]int64 // last txid of each finalized segment, by first txid
	closed   int64           // the last transaction of the last segment that a majority has finalized
	image    int64           // last txid covered by the fsimage; NameNodes need only later edits
}

// An entry is a decided transaction, which must never be lost or changed.
type entry struct {
	bytes []byte
	// epoch is the epoch in which the transaction was acknowledged or read, or 0 if it is known from a finalized file.
	// Writers of later epochs must start after this transaction.
	epoch uint64
	// segment is the first txid of the segment in which the transaction was acknowledged, or 0 if it was not
	// acknowledged.
	segment int64
	why     string
}

type nodeSegment struct {
	node  int
	first storage.TxID
}

func newLedger(fail func(rule, format string, args ...any)) *ledger {
	l := &ledger{fail: fail, corrupted: map[nodeSegment]bool{}, sent: map[string]uint64{}}
	l.replace(decidedLog{})
	return l
}

// The safety rules.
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

// decide records a transaction and fails if a different one was decided for the same txid. The caller must hold l.mu.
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

// checkKept fails if a later writer started at or before txid, or if the transaction's segment was finalized without
// it. The caller must hold l.mu.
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

// recordEpoch records that a majority has promised w's epoch, and fails if another writer obtained the same epoch.
func (l *ledger) recordEpoch(w *writer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	epoch := w.epoch.Load()
	if other := l.writers[epoch]; other != nil {
		l.fail(ruleEpoch, "%s and then %s were promised epoch %d by a majority", other.nameNode.name(), w.nameNode.name(), epoch)
	}
	l.writers[epoch] = w
}

// recordSend records that w is about to send the given frames or, if there are none, to start a segment.
func (l *ledger) recordSend(w *writer, frames ...history.Frame) {
	l.mu.Lock()
	defer l.mu.Unlock()
	epoch := w.epoch.Load()
	if l.expectedStarts[epoch] == 0 {
		l.expectedStarts[epoch] = max(l.closed, l.image) + 1
	}
	for _, f := range frames {
		l.sent[string(f.Bytes)] = max(l.sent[string(f.Bytes)], epoch)
	}
}

// droppedUnnoticed reports whether a recovery has dropped f, but the node that offered stream s had not yet heard from
// a later writer. Such a node cannot know that f is stale; see errUnawareNode.
func (l *ledger) droppedUnnoticed(s stream, f history.Frame) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	sent := l.sent[string(f.Bytes)]
	for epoch, first := range l.expectedStarts {
		if s.inProgress && s.heardEpoch <= sent && epoch > sent && first <= f.TxID {
			return true
		}
	}
	return false
}

// next returns the txid at which a new segment must start in order to continue the log.
func (l *ledger) next() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return max(l.closed, l.image) + 1
}

// recordSegmentStart records that a majority has started w's segment. It checks that the segment leaves no gap and
// overwrites no decided transaction.
func (l *ledger) recordSegmentStart(w *writer) {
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

func (l *ledger) recordAcknowledged(w *writer, frames []history.Frame) {
	l.mu.Lock()
	defer l.mu.Unlock()
	why := fmt.Sprintf("acknowledged to %s in epoch %d", w.nameNode.name(), w.epoch.Load())
	for _, f := range frames {
		l.decide(f.TxID, entry{bytes: f.Bytes, epoch: w.epoch.Load(), segment: w.segment, why: why})
	}
}

// recordRead records that a NameNode has read f from stream s.
func (l *ledger) recordRead(w *writer, s stream, f history.Frame) {
	l.mu.Lock()
	defer l.mu.Unlock()
	epoch := uint64(1)
	for e := range l.writers {
		epoch = max(epoch, e)
	}
	l.decide(f.TxID, entry{bytes: f.Bytes, epoch: epoch, why: fmt.Sprintf("read by %s from %s", w.nameNode.name(), history.Host(s.node))})
}

// markCorrupted records that the history has deliberately corrupted a node's copy of a segment.
func (l *ledger) markCorrupted(node int, first storage.TxID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.corrupted[nodeSegment{node, first}] = true
}

// checkFiles checks n's new or replaced finalized segments against the ledger and records their transactions.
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
		if err != nil && !l.corrupted[key] {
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

// segmentBefore returns the range of a finalized segment that starts after the fsimage and ends before txid. The
// argument more is the number of such segments to skip, counting back from the newest. If there are too few,
// segmentBefore returns the oldest.
func (l *ledger) segmentBefore(txid int64, more int) (first, last int64, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	firsts := slices.DeleteFunc(slices.Sorted(maps.Keys(l.segments)), func(first int64) bool {
		return first <= l.image || l.segments[first] >= txid
	})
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

// before returns a copy of the log up to, but not including, txid.
func (l *ledger) before(txid int64) decidedLog {
	l.mu.Lock()
	defer l.mu.Unlock()
	d := decidedLog{entries: maps.Clone(l.entries), segments: maps.Clone(l.segments), closed: min(l.closed, txid-1), image: l.image}
	maps.DeleteFunc(d.entries, func(id int64, _ entry) bool { return id >= txid })
	maps.DeleteFunc(d.segments, func(first, _ int64) bool { return first >= txid })
	return d
}

// replace switches to the log d after a rollback, discard or format. Epochs may be reused only after a format, which
// the caller indicates by leaving d.entries nil.
func (l *ledger) replace(d decidedLog) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if d.entries == nil {
		d.entries, d.segments, l.writers = map[int64]entry{}, map[int64]int64{}, map[uint64]*writer{}
	}
	l.decidedLog, l.begun, l.expectedStarts, l.checked = d, map[uint64]int64{}, map[uint64]int64{}, map[nodeSegment]fs.FileInfo{}
}
