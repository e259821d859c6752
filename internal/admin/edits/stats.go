package edits

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"time"

	"gojn/internal/admin/editops"
	"gojn/storage"
)

// Statistics summarizes the operations in a log.
type Statistics struct {
	Findings
	Txids      storage.Range `json:"txids"` // first and last txid counted
	Operations int64         `json:"operations"`
	Bytes      int64         `json:"bytes"`

	ByOperation []Count `json:"byOperation"`
	ByDirectory Ranking `json:"byDirectory"`
	// ByClient groups the operations that have an RPC client ID by that ID. ByCreator groups file creations by
	// owner@address.
	ByClient  Ranking `json:"byClient"`
	ByCreator Ranking `json:"byCreator"`
	// ByTime lists the non-empty time intervals, each named by its start time. An operation without a timestamp is
	// counted at the preceding timestamp, or at the first timestamp if none precedes it.
	ByTime   []Count `json:"byTime"`
	Interval int64   `json:"intervalSeconds"`
}

// maxIntervals is the maximum length of Statistics.ByTime.
const maxIntervals = 30

// intervalLengths lists the interval lengths for Statistics.ByTime, in seconds. Each is a multiple of the previous one,
// so that counts can be merged. Beyond the last entry, the length keeps doubling.
var intervalLengths = []int64{1, 10, 60, 300, 900, 3600, 6 * 3600, 24 * 3600}

// Stats counts the selected operations. Each path is counted under its parent directory, truncated to depth components.
// Each ranking has at most top entries.
func Stats(ctx context.Context, s Selection, depth, top int) (Statistics, error) {
	n := &statsCollector{scan: newScan(ctx, s), depth: depth, interval: 1, times: map[int64]*Count{}, current: &Count{}}
	err := n.scan.run(n)
	r := Statistics{
		Findings:    n.scan.Findings,
		Txids:       n.txids,
		ByOperation: []Count{},
		ByDirectory: n.directories.ranking(top, editops.QuoteIfNeeded),
		ByClient:    n.clients.ranking(top, editops.FormatUUID),
		ByCreator:   n.creators.ranking(top, editops.QuoteIfNeeded),
		ByTime:      []Count{},
		Interval:    n.interval,
	}
	for opcode, c := range n.opcodes {
		c.Name = editops.Name(byte(opcode))
		if c.Operations > 0 {
			r.ByOperation = append(r.ByOperation, c)
			r.Operations += c.Operations
			r.Bytes += c.Bytes
		}
	}
	sortCounts(r.ByOperation)
	for i, c := range r.ByClient.Top {
		if c.Creator != "" {
			r.ByClient.Top[i].Creator = editops.QuoteIfNeeded([]byte(c.Creator))
		}
	}
	for _, start := range slices.Sorted(maps.Keys(n.times)) {
		n.times[start].Name = time.Unix(start, 0).UTC().Format(time.RFC3339)
		r.ByTime = append(r.ByTime, *n.times[start])
	}
	return r, err
}

// A statsCollector is the consumer that accumulates the counts for Stats.
type statsCollector struct {
	scan  *scan
	depth int
	op    editops.Op
	key   []byte // reused buffer for owner@address

	txids                          storage.Range
	opcodes                        [256]Count
	directories, clients, creators tally

	interval      int64
	times         map[int64]*Count // counts per interval, keyed by start in Unix seconds
	lastTimestamp int64            // last timestamp seen, in Unix seconds
	current       *Count           // count of the interval that contains the last timestamp
}

func (n *statsCollector) flush() error { return nil }

func (n *statsCollector) consume(it *rawOp) error {
	n.txids.Last = it.TxID
	if n.txids.First == 0 {
		n.txids.First = it.TxID
	}
	if err := it.decode(&n.op); err != nil {
		n.scan.reportDecodeError(it, err, "", true)
	}
	if t, ok := n.op.Time(); ok && (t.Unix() != n.lastTimestamp || len(n.times) == 0) {
		n.selectInterval(t.Unix())
	}
	for _, c := range [...]*Count{&n.opcodes[it.Op], n.current} {
		c.Operations++
		c.Bytes += int64(it.Length)
	}
	if path := n.op.Path(); len(path) > 0 {
		n.directories.add(parentDir(path, n.depth), it.Length)
	}
	creator := ""
	if owner, machine, ok := n.op.Creator(); ok {
		n.key = append(n.key[:0], owner[:min(len(owner), maxKeyLen)]...)
		n.key = append(n.key, '@')
		n.key = append(n.key, machine...)
		creator = n.creators.add(n.key, it.Length).Name
	}
	if id := n.op.ClientID(); len(id) > 0 {
		c := n.clients.add(id, it.Length)
		if creator != "" {
			c.Creator = creator
		}
	}
	return nil
}

// selectInterval makes the interval that contains second the current one. It widens the intervals if there would be too
// many.
func (n *statsCollector) selectInterval(second int64) {
	n.lastTimestamp = second
	if len(n.times) == 0 {
		n.times[second] = n.current
	}
	for len(n.times) == maxIntervals && n.times[second-second%n.interval] == nil {
		n.widenIntervals()
	}
	n.current = n.intervalAt(second)
}

func (n *statsCollector) intervalAt(second int64) *Count {
	start := second - second%n.interval
	if n.times[start] == nil {
		n.times[start] = &Count{}
	}
	return n.times[start]
}

func (n *statsCollector) widenIntervals() {
	if i := slices.Index(intervalLengths, n.interval); 0 <= i && i < len(intervalLengths)-1 {
		n.interval = intervalLengths[i+1]
	} else {
		n.interval *= 2
	}
	narrow := n.times
	n.times = map[int64]*Count{}
	for start, c := range narrow {
		wide := n.intervalAt(start)
		wide.Operations += c.Operations
		wide.Bytes += c.Bytes
	}
}

// parentDir returns the parent directory of path, truncated to at most depth components.
func parentDir(path []byte, depth int) []byte {
	end := 0
	for ; depth > 0; depth-- {
		next := bytes.IndexByte(path[end+1:], '/')
		if next < 0 {
			break
		}
		end += 1 + next
	}
	return path[:max(end, 1)]
}
