// Package editscache keeps the newest edits of a node's journals in memory, for the NameNodes that read them by
// getJournaledEdits (Java org.apache.hadoop.hdfs.qjournal.server.JournaledEditsCache).
package editscache

import (
	"fmt"
	"math"
	"sync"

	"gojn/storage/editlog"
)

// Cache is the memory that all journals of a node share. When it is full, the oldest edits of the largest journal go first,
// and uncommitted edits last. Memory that an answer still refers to is not counted once its edits have gone.
type Cache struct {
	capacity  int64
	blockSize int

	mu      sync.Mutex // held for look-ups and for copies of up to blockSize bytes; also guards the blocks of the journals
	used    int64
	victims victims
}

// block is memory that holds one batch, or several small ones: transactions first to next-1 of one journal. The bytes in data
// never change, as answers refer to them; later batches are appended while there is capacity.
type block struct {
	first, next editlog.TxID
	data        []byte
	size        int64 // of the allocation
}

// New returns a cache of capacity bytes, at least 1.
func New(capacity int64) *Cache {
	capacity = max(capacity, 1)
	return &Cache{capacity: capacity, blockSize: int(min(8<<10, capacity/16))}
}

// Capacity is the limit in bytes.
func (c *Cache) Capacity() int64 { return c.capacity }

// Used is how many bytes are allocated, at most Capacity.
func (c *Cache) Used() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.used
}

// Journal is the part of a Cache that holds the edits of one journal: transactions without a gap. The methods of a nil one do
// nothing. Only one goroutine at a time may call Store, DropFrom and Clear; Retrieve may run beside them.
type Journal struct {
	cache  *Cache
	warned bool // Store has reported a batch that it cannot keep, and has kept none since

	layout int32
	began  editlog.TxID // the first transaction since the cache was last empty, evicted or not
	blocks []*block
	used   int64 // the sum of the blocks' sizes
	place  int   // in Cache.victims
}

// Journal returns an empty part for one more journal, nil if c is nil.
func (c *Cache) Journal() *Journal {
	if c == nil {
		return nil
	}
	return &Journal{cache: c, place: nowhere}
}

// Store adds a copy of a batch (Java storeEdits). A batch that does not follow the last one, or is of another layout version,
// replaces what the journal has; one that cannot be kept leaves it empty. The result is the reason for that, to be logged; of
// several batches in a row that cannot be kept only the first gives one.
func (j *Journal) Store(layout int32, first editlog.TxID, count int64, records []byte) (lost string) {
	if j == nil {
		return ""
	}
	if err := j.check(layout, first, count, records); err != nil {
		j.Clear()
		if j.warned {
			return ""
		}
		j.warned = true
		return err.Error()
	}
	j.warned = false

	c, next := j.cache, first+editlog.TxID(count)
	var data []byte
	if len(records) > c.blockSize { // copied without the lock, as it may take long
		data = make([]byte, len(records))
		copy(data, records)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	last := j.last()
	switch {
	case last == nil:
	case j.layout != layout:
		lost = fmt.Sprintf("layout version %d follows %d", layout, j.layout)
	case last.next != first:
		lost = fmt.Sprintf("it ended at txid %d, the next batch begins at %d", last.next-1, first)
	case len(records) <= cap(last.data)-len(last.data):
		last.data, last.next = append(last.data, records...), next
		return ""
	}
	if lost != "" {
		j.dropFrom(math.MinInt64)
	}
	if len(j.blocks) == 0 {
		j.layout, j.began = layout, first
	}
	if data == nil {
		size := len(records)
		if size < c.blockSize/4 {
			size = c.blockSize
		}
		data = append(make([]byte, 0, size), records...)
	}
	c.add(j, &block{first: first, next: next, data: data, size: int64(cap(data))})
	return lost
}

// check returns why a batch cannot be kept: it must fit, and be cut into operations later.
func (j *Journal) check(layout int32, first editlog.TxID, count int64, records []byte) error {
	if !editlog.HasLengths(layout) {
		return fmt.Errorf("operations of layout version %d have no length", layout)
	}
	if int64(len(records)) > j.cache.capacity {
		return fmt.Errorf("the batch at txid %d has %d bytes, more than the capacity of %d", first, len(records), j.cache.capacity)
	}
	if err := editlog.CheckBatch(records, first, count); err != nil {
		return fmt.Errorf("the batch at txid %d is malformed: %w", first, err)
	}
	return nil
}

// last returns the newest block, nil if there is none. cache.mu is held.
func (j *Journal) last() *block {
	if len(j.blocks) == 0 {
		return nil
	}
	return j.blocks[len(j.blocks)-1]
}

// Clear forgets everything.
func (j *Journal) Clear() { j.DropFrom(math.MinInt64) }

// DropFrom forgets the transactions from first on.
func (j *Journal) DropFrom(first editlog.TxID) {
	if j == nil {
		return
	}
	j.cache.mu.Lock()
	defer j.cache.mu.Unlock()
	j.dropFrom(first)
}

func (j *Journal) dropFrom(first editlog.TxID) {
	last := j.last()
	for ; last != nil && last.first >= first; last = j.last() {
		j.blocks[len(j.blocks)-1] = nil
		j.blocks = j.blocks[:len(j.blocks)-1]
		j.cache.resized(j, -last.size)
	}
	if last != nil && last.next > first {
		end := editlog.Skip(last.data, int64(first-last.first))
		last.data, last.next = last.data[:end:end], first // without capacity: answers may refer to what follows
	}
}
