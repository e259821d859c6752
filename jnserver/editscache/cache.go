// Package editscache keeps the most recent edits of a node's journals in memory, so that NameNodes can tail them with
// getJournaledEdits (Java org.apache.hadoop.hdfs.qjournal.server.JournaledEditsCache).
package editscache

import (
	"fmt"
	"math"
	"sync"

	"gojn/storage/editlog"
)

// A Cache holds the recent edits of all journals of a node. When it is full, it evicts the oldest edits of the largest
// journal first, and the newest batch of each journal last. Evicted edits do not count toward the capacity, even while
// a response still refers to their memory.
type Cache struct {
	capacity  int64
	blockSize int

	// mu guards the fields below and the blocks of every Journal. At most blockSize bytes of edits are copied while it
	// is held.
	mu      sync.Mutex
	used    int64
	victims evictionHeap
}

// A block holds transactions first through next-1 of one journal, from one batch or several small ones. Later batches
// are appended to data while it has spare capacity. Existing bytes are never modified, because responses refer to them.
type block struct {
	first, next editlog.TxID
	data        []byte
	size        int64 // bytes allocated for data
}

// New returns a Cache with the given capacity in bytes. A capacity below 1 is treated as 1.
func New(capacity int64) *Cache {
	capacity = max(capacity, 1)
	return &Cache{capacity: capacity, blockSize: int(min(8<<10, capacity/16))}
}

// Capacity returns the maximum size of the cache in bytes.
func (c *Cache) Capacity() int64 { return c.capacity }

// Used returns the number of bytes allocated for cached edits. It never exceeds Capacity.
func (c *Cache) Used() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.used
}

// A Journal is the part of a Cache that holds a contiguous range of one journal's transactions. Store, DropFrom and
// Clear do nothing on a nil Journal, and only one goroutine at a time may call them. Retrieve may be called
// concurrently with any method.
type Journal struct {
	cache  *Cache
	warned bool // Store has reported an uncacheable batch and has cached nothing since

	layout      int32
	initialTxID editlog.TxID // first txid stored since the Journal was last empty; it may have been evicted
	blocks      []*block
	used        int64 // the sum of the blocks' sizes
	heapIndex   int   // index in Cache.victims
}

// Journal returns a new, empty Journal that stores its edits in c. It returns nil if c is nil.
func (c *Cache) Journal() *Journal {
	if c == nil {
		return nil
	}
	return &Journal{cache: c, heapIndex: notInHeap}
}

// Store caches a copy of a batch (Java storeEdits). If the batch does not directly follow the previous one, or has a
// different layout version, it replaces the journal's cached edits. If the batch cannot be cached, Store clears the
// journal's cached edits. In these cases Store returns the reason for the caller to log, but only once for a series of
// uncacheable batches.
func (j *Journal) Store(layout int32, first editlog.TxID, count int64, records []byte) (lost string) {
	if j == nil {
		return ""
	}
	if err := j.checkCacheable(layout, first, count, records); err != nil {
		j.Clear()
		if j.warned {
			return ""
		}
		j.warned = true
		return err.Error()
	}
	j.warned = false

	c := j.cache
	next := first + editlog.TxID(count)
	var data []byte
	if len(records) > c.blockSize { // copying a large batch is slow, so do it before locking
		data = make([]byte, len(records))
		copy(data, records)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	last := j.lastBlock()
	switch {
	case last == nil:
	case j.layout != layout:
		lost = fmt.Sprintf("the layout version changed to %d from %d", layout, j.layout)
	case last.next != first:
		lost = fmt.Sprintf("the cache ended at txid %d, but the next batch begins at %d", last.next-1, first)
	case len(records) <= cap(last.data)-len(last.data):
		last.data = append(last.data, records...)
		last.next = next
		return ""
	}
	if lost != "" {
		j.dropFrom(math.MinInt64)
	}
	if len(j.blocks) == 0 {
		j.layout = layout
		j.initialTxID = first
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

// checkCacheable returns an error if a batch cannot be cached. The batch must fit in the cache, and Retrieve must be
// able to split it into operations.
func (j *Journal) checkCacheable(layout int32, first editlog.TxID, count int64, records []byte) error {
	if !editlog.HasLengths(layout) {
		return fmt.Errorf("operations of layout version %d cannot be cached because they have no length field", layout)
	}
	if int64(len(records)) > j.cache.capacity {
		return fmt.Errorf("the batch at txid %d has %d bytes, more than the cache's capacity of %d", first, len(records), j.cache.capacity)
	}
	if err := editlog.CheckBatch(records, first, count); err != nil {
		return fmt.Errorf("the batch at txid %d is malformed: %w", first, err)
	}
	return nil
}

// lastBlock returns the newest block, or nil if there is none. j.cache.mu must be held.
func (j *Journal) lastBlock() *block {
	if len(j.blocks) == 0 {
		return nil
	}
	return j.blocks[len(j.blocks)-1]
}

// Clear removes all of the journal's edits from the cache.
func (j *Journal) Clear() { j.DropFrom(math.MinInt64) }

// DropFrom removes the journal's transactions with txid >= first from the cache.
func (j *Journal) DropFrom(first editlog.TxID) {
	if j == nil {
		return
	}
	j.cache.mu.Lock()
	defer j.cache.mu.Unlock()
	j.dropFrom(first)
}

func (j *Journal) dropFrom(first editlog.TxID) {
	last := j.lastBlock()
	for ; last != nil && last.first >= first; last = j.lastBlock() {
		j.blocks[len(j.blocks)-1] = nil
		j.blocks = j.blocks[:len(j.blocks)-1]
		j.cache.adjustSize(j, -last.size)
	}
	if last != nil && last.next > first {
		end := editlog.Skip(last.data, int64(first-last.first))
		// Clip the capacity so that no append overwrites the dropped bytes, which responses may still refer to.
		last.data = last.data[:end:end]
		last.next = first
	}
}
