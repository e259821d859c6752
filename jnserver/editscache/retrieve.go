package editscache

import (
	"cmp"
	"fmt"
	"slices"

	"gojn/internal/base/javaerr"
	"gojn/storage/editlog"
)

// Edits is an answer to getJournaledEdits.
type Edits struct {
	// Count is the number of transactions in Parts.
	Count int64
	// Parts are the header of a segment and whole operations; nil if there is nothing new. They lie in the cache and never
	// change.
	Parts [][]byte
	// Bytes is the length of Parts, Holds that of the memory that they keep from being freed.
	Bytes, Holds int64
	// Newest reports that the cache holds no later transaction.
	Newest bool
}

// Miss is Java's JournaledEditsCache.CacheMissException, after which a NameNode reads the segments by HTTP.
type Miss struct {
	text     string
	Distance int64 // transactions between the one asked for and the nearest in the cache
}

// NewMiss returns a Miss with a formatted text.
func NewMiss(distance editlog.TxID, format string, args ...any) *Miss {
	return &Miss{text: fmt.Sprintf(format, args...), Distance: int64(distance)}
}

func (m *Miss) Error() string { return m.text }

// JavaClass is the class that the client sees.
func (m *Miss) JavaClass() string { return string(javaerr.CacheMiss) }

// Retrieve returns the transactions from since to last, or the first of them if not all are here (Java retrieveEdits).
// The error is a *Miss, or an IOException if last is below since.
func (j *Journal) Retrieve(since, last editlog.TxID) (Edits, error) {
	layout, blocks, newest, err := j.find(since, last)
	if err != nil {
		return Edits{}, err
	}
	if last < since {
		return Edits{}, javaerr.New(javaerr.IOException, "at least one transaction must be asked for")
	}
	header := editlog.AppendHeader(nil, layout)
	e := Edits{Parts: make([][]byte, 1, 1+len(blocks)), Bytes: int64(len(header))}
	e.Parts[0] = header
	for _, b := range blocks {
		data := b.data
		if b.next > last+1 {
			data, b.next = data[:editlog.Skip(data, int64(last+1-b.first))], last+1
		}
		if b.first < since {
			data, b.first = data[editlog.Skip(data, int64(since-b.first)):], since
		}
		e.Parts = append(e.Parts, data[:len(data):len(data)])
		e.Count += int64(b.next - b.first)
		e.Bytes += int64(len(data))
		e.Holds += b.size
	}
	e.Newest = since+editlog.TxID(e.Count) == newest+1
	return e, nil
}

// find returns copies of the blocks for an answer, and the newest transaction.
func (j *Journal) find(since, last editlog.TxID) (layout int32, found []block, newest editlog.TxID, err error) {
	j.cache.mu.Lock()
	defer j.cache.mu.Unlock()
	if len(j.blocks) == 0 {
		return 0, nil, 0, NewMiss(0, "Cache is empty; either it was never written to or the last write overflowed the cache capacity.")
	}
	oldest, newest := j.blocks[0].first, j.last().next-1
	switch {
	case since < j.began:
		err = NewMiss(j.began-since, "Cache started at txn ID %d but requested txns starting at %d.", j.began, since)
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
	at, _ := slices.BinarySearchFunc(j.blocks, since+1, func(b *block, next editlog.TxID) int { return cmp.Compare(b.next, next) })
	for ; at < len(j.blocks) && j.blocks[at].first <= last; at++ {
		found = append(found, *j.blocks[at])
	}
	return j.layout, found, newest, nil
}
