package editscache

import (
	"cmp"
	"fmt"
	"slices"

	"gojn/internal/base/javaerr"
	"gojn/storage/editlog"
)

// Edits holds the contents of a getJournaledEdits response.
type Edits struct {
	// Count is the number of transactions in Parts.
	Count int64
	// Parts contains a segment header followed by complete operations, or is nil if there are no new edits. The slices
	// share memory with the cache and must not be modified.
	Parts [][]byte
	// Bytes is the total length of Parts. Holds is the size of the cache blocks that Parts keeps from being garbage
	// collected.
	Bytes, Holds int64
	// Newest reports that the cache holds no later transaction.
	Newest bool
}

// A Miss is the error for edits that are not in the cache (Java JournaledEditsCache.CacheMissException). It makes a
// NameNode fall back to reading segments over HTTP.
type Miss struct {
	text     string
	Distance int64 // number of txids between the request and the cached edits; 0 if not applicable
}

// NewMiss returns a Miss whose message is formatted as by fmt.Sprintf.
func NewMiss(distance editlog.TxID, format string, args ...any) *Miss {
	return &Miss{text: fmt.Sprintf(format, args...), Distance: int64(distance)}
}

func (m *Miss) Error() string { return m.text }

// JavaClass returns the name of the exception class that is sent to the client.
func (m *Miss) JavaClass() string { return string(javaerr.CacheMiss) }

// Retrieve returns the cached transactions in the txid range [since, last] (Java retrieveEdits). It returns a *Miss if
// the start of the range is not cached, and otherwise an IOException if last < since.
func (j *Journal) Retrieve(since, last editlog.TxID) (Edits, error) {
	layout, blocks, newest, err := j.findBlocks(since, last)
	if err != nil {
		return Edits{}, err
	}
	if last < since {
		return Edits{}, javaerr.New(javaerr.IOException, "the request must be for at least one transaction")
	}
	header := editlog.AppendHeader(nil, layout)
	e := Edits{Parts: make([][]byte, 1, 1+len(blocks)), Bytes: int64(len(header))}
	e.Parts[0] = header
	for _, b := range blocks {
		data := b.data
		if b.next > last+1 {
			data = data[:editlog.Skip(data, int64(last+1-b.first))]
			b.next = last + 1
		}
		if b.first < since {
			data = data[editlog.Skip(data, int64(since-b.first)):]
			b.first = since
		}
		e.Parts = append(e.Parts, data[:len(data):len(data)])
		e.Count += int64(b.next - b.first)
		e.Bytes += int64(len(data))
		e.Holds += b.size
	}
	e.Newest = since+editlog.TxID(e.Count) == newest+1
	return e, nil
}

// findBlocks returns the layout version, shallow copies of the blocks that overlap the txid range [since, last], and
// the newest cached txid. It returns a *Miss if the start of the range is not cached.
func (j *Journal) findBlocks(since, last editlog.TxID) (layout int32, found []block, newest editlog.TxID, err error) {
	j.cache.mu.Lock()
	defer j.cache.mu.Unlock()
	if len(j.blocks) == 0 {
		return 0, nil, 0, NewMiss(0, "Cache is empty; either it was never written to or the last write overflowed the cache capacity.")
	}
	oldest, newest := j.blocks[0].first, j.lastBlock().next-1
	switch {
	case since < j.initialTxID:
		err = NewMiss(j.initialTxID-since, "Cache started at txn ID %d but requested txns starting at %d.", j.initialTxID, since)
	case since < oldest:
		err = NewMiss(oldest-since, "Oldest txn ID available in the cache is %d, but requested txns starting at %d. "+
			"The cache size (dfs.journalnode.edit-cache-size.bytes) or cache fraction (dfs.journalnode.edit-cache-size.fraction) "+
			"may need to be increased to hold more transactions (currently %d bytes containing %d transactions)",
			oldest, since, j.cache.capacity, newest-oldest+1)
	case since > newest:
		err = NewMiss(since-newest, "Newest txn ID available in the cache is %d, but requested txns starting at %d.", newest, since)
	}
	if err != nil {
		return 0, nil, 0, err
	}
	at, _ := slices.BinarySearchFunc(j.blocks, since+1, func(b *block, next editlog.TxID) int {
		return cmp.Compare(b.next, next)
	})
	for ; at < len(j.blocks) && j.blocks[at].first <= last; at++ {
		found = append(found, *j.blocks[at])
	}
	return j.layout, found, newest, nil
}
