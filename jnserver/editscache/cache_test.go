package editscache

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
)

// op returns an encoded operation with an n-byte body whose contents depend on seed.
func op(tx storage.TxID, n int, seed byte) []byte {
	body := make([]byte, n)
	if n > 0 {
		body[0], body[n-1] = seed, ^seed
	}
	return frame.Encode(7, tx, body)
}

// ops returns the encoded operations first through last, each size bytes long.
func ops(first, last storage.TxID, size int) (b []byte) {
	for tx := first; tx <= last; tx++ {
		b = append(b, op(tx, size-editlog.MinFrameLen, 0)...)
	}
	return b
}

func (j *Journal) put(first, last storage.TxID, size int) string {
	return j.Store(-67, first, int64(last-first+1), ops(first, last, size))
}

// A naiveCache is a reference model of one journal's cache with unlimited capacity.
type naiveCache struct {
	layout int32
	first  storage.TxID
	ops    [][]byte
}

func (n *naiveCache) end() storage.TxID { return n.first + storage.TxID(len(n.ops)) - 1 }

func (n *naiveCache) store(layout int32, first storage.TxID, batch [][]byte) {
	if len(n.ops) == 0 || n.layout != layout || n.end()+1 != first {
		*n = naiveCache{layout: layout, first: first}
	}
	n.ops = append(n.ops, batch...)
}

func (n *naiveCache) dropFrom(first storage.TxID) {
	n.ops = n.ops[:max(0, min(len(n.ops), int(first-n.first)))]
}

func (n *naiveCache) bytes(since storage.TxID, count int64) []byte {
	b := editlog.AppendHeader(nil, n.layout)
	for i := range count {
		b = append(b, n.ops[int64(since-n.first)+i]...)
	}
	return b
}

// checkCache checks that each journal holds a contiguous suffix of the edits in its model, and that the cache is within
// its capacity.
func checkCache(t *testing.T, c *Cache, journals []*Journal, naive []naiveCache) {
	t.Helper()
	var used int64
	count := 0
	for i, j := range journals {
		before := used
		for k, b := range j.blocks {
			if k > 0 && b.first != j.blocks[k-1].next {
				t.Fatalf("journal %d: a block from %d on follows %d", i, b.first, j.blocks[k-1].next-1)
			}
			if err := editlog.CheckBatch(b.data, b.first, int64(b.next-b.first)); err != nil {
				t.Fatalf("journal %d: %v", i, err)
			}
			used += b.size
		}
		if len(j.blocks) > 0 {
			count++
			if j.used != used-before || c.victims[j.heapIndex] != j || c.victims.Less(j.heapIndex, 0) {
				t.Fatalf("journal %d has %d bytes, counted %d, and is victim %d", i, used-before, j.used, j.heapIndex)
			}
		}
		if n := &naive[i]; len(j.blocks) > 0 && (j.blocks[0].first < n.first || j.lastBlock().next != n.end()+1 || j.initialTxID > j.blocks[0].first) {
			t.Fatalf("journal %d holds %d to %d since %d, the naive one %d to %d", i, j.blocks[0].first, j.lastBlock().next-1, j.initialTxID, n.first, n.end())
		}
	}
	if c.used != used || used > c.capacity || len(c.victims) != count {
		t.Fatalf("%d journals of %d bytes, counted %d of %d, capacity %d", count, used, len(c.victims), c.used, c.capacity)
	}
}

// TestRetrieveReturnsStoredEdits: under random operations on three journals, Retrieve returns exactly the stored bytes
// and misses only uncached edits. Returned bytes never change, and the cache stays within its capacity.
func TestRetrieveReturnsStoredEdits(t *testing.T) {
	for seed := range uint64(60) {
		r := rand.New(rand.NewPCG(seed, 6))
		capacity := []int64{100, 1000, 9_000, 70_000, 1 << 20, 5 << 20}[seed%6]
		c := New(capacity)
		journals, naive := []*Journal{c.Journal(), c.Journal(), c.Journal()}, make([]naiveCache, 3)
		var answers, copies [][]byte
		misses := 0
		for step := range 600 {
			i := r.IntN(len(journals))
			j, n := journals[i], &naive[i]
			switch dice := r.IntN(100); {
			case dice < 55:
				layout, first, batch := randomBatch(r, n, int(capacity))
				joined := bytes.Join(batch, nil)
				j.Store(layout, first, int64(len(batch)), joined)
				n.store(layout, first, batch)
				if fits := int64(len(joined)) <= capacity; fits != (len(j.blocks) > 0) {
					t.Fatalf("seed %d: a batch of %d bytes, capacity %d: %d blocks", seed, len(joined), capacity, len(j.blocks))
				}
				clear(joined) // the cache has its own copy
			case dice < 60:
				first := n.first + storage.TxID(r.IntN(len(n.ops)+2))
				j.DropFrom(first)
				n.dropFrom(first)
			case dice < 61:
				j.Clear()
				n.dropFrom(n.first)
			default:
				since := n.first - 1 + storage.TxID(r.IntN(len(n.ops)+3))
				if len(j.blocks) > 0 && r.IntN(3) > 0 {
					since = j.blocks[0].first + storage.TxID(r.IntN(int(n.end()-j.blocks[0].first)+1))
				}
				last := min(since+storage.TxID(r.IntN(20)), max(n.end(), since))
				e, err := j.Retrieve(since, last)
				if held := len(j.blocks) > 0 && since >= j.blocks[0].first && since <= n.end(); held != (err == nil) {
					t.Fatalf("seed %d: %d to %d of %d to %d: %v", seed, since, last, n.first, n.end(), err)
				}
				if err != nil {
					misses++
					continue
				}
				got := bytes.Join(e.Parts, nil)
				if want := n.bytes(since, e.Count); !bytes.Equal(got, want) || e.Bytes != int64(len(want)) {
					t.Fatalf("seed %d: %d from %d on: %d bytes, want %d", seed, e.Count, since, len(got), len(want))
				}
				if end := since + storage.TxID(e.Count) - 1; end != last || e.Newest != (end == n.end()) {
					t.Fatalf("seed %d: an answer of %d to %d ends at %d, the cache at %d: %t", seed, since, last, end, n.end(), e.Newest)
				}
				answers, copies = append(answers, e.Parts...), append(copies, got)
			}
			if step%25 == 0 {
				checkCache(t, c, journals, naive)
			}
		}
		if got := bytes.Join(answers, nil); !bytes.Equal(got, bytes.Join(copies, nil)) {
			t.Fatalf("seed %d: answers have changed", seed)
		}
		if misses == 0 || len(copies) == 0 {
			t.Fatalf("seed %d: %d misses, %d answers: the history tests nothing", seed, misses, len(copies))
		}
	}
}

// randomBatch returns a batch that usually continues the edits in n. Occasionally the batch has a different layout
// version, follows a gap, or contains a long operation.
func randomBatch(r *rand.Rand, n *naiveCache, longest int) (layout int32, first storage.TxID, batch [][]byte) {
	layout, first = n.layout, n.end()+1
	if layout == 0 || r.IntN(60) == 0 {
		layout = -60 - int32(r.IntN(8))
	}
	if r.IntN(40) == 0 {
		first += storage.TxID(r.IntN(5))
	}
	for k := range 1 + r.IntN(6) {
		size := r.IntN(60)
		if r.IntN(200) == 0 {
			size = r.IntN(longest)
		}
		batch = append(batch, op(first+storage.TxID(k), size, byte(r.IntN(256))))
	}
	return layout, first, batch
}

// TestCacheMisses: a request for uncached edits fails with the message and distance of Java's CacheMissException.
func TestCacheMisses(t *testing.T) {
	const size = 100
	evicting := func(c *Journal) { // of which the last 15 stay
		for tx := storage.TxID(10); tx < 40; tx++ {
			c.put(tx, tx, size)
		}
	}
	const oldest = "Oldest txn ID available in the cache is 25, but requested txns starting at 12. The cache size " +
		"(dfs.journalnode.edit-cache-size.bytes) or cache fraction (dfs.journalnode.edit-cache-size.fraction) may need to be " +
		"increased to hold more transactions (currently 1500 bytes containing 15 transactions)"
	const empty = "Cache is empty; either it was never written to or the last write overflowed the cache capacity."
	for name, tc := range map[string]struct {
		history func(c *Journal)
		since   storage.TxID
		text    string
		amount  int64
	}{
		"never written": {func(*Journal) {}, 1, empty, 0},
		"began later":   {evicting, 7, "Cache started at txn ID 10 but requested txns starting at 7.", 3},
		"evicted":       {evicting, 12, oldest, 13},
		"after its end": {evicting, 44, "Newest txn ID available in the cache is 39, but requested txns starting at 44.", 5},
		"too large":     {func(c *Journal) { evicting(c); c.put(40, 55, size) }, 40, empty, 0},
		"just not too large": {func(c *Journal) { evicting(c); c.put(40, 54, size) }, 12,
			strings.NewReplacer("is 25", "is 40").Replace(oldest), 28},
		"not contiguous": {func(c *Journal) { evicting(c); c.put(50, 51, size) }, 39,
			"Cache started at txn ID 50 but requested txns starting at 39.", 11},
		"another layout": {func(c *Journal) { evicting(c); c.Store(-66, 40, 1, ops(40, 40, size)) }, 39,
			"Cache started at txn ID 40 but requested txns starting at 39.", 1},
		"cut": {func(c *Journal) { evicting(c); c.DropFrom(30) }, 30,
			"Newest txn ID available in the cache is 29, but requested txns starting at 30.", 1},
		"cut altogether":   {func(c *Journal) { evicting(c); c.DropFrom(1) }, 30, empty, 0},
		"no operations":    {func(c *Journal) { evicting(c); c.Store(-67, 40, 1, []byte{1, 2, 3}) }, 39, empty, 0},
		"fewer operations": {func(c *Journal) { evicting(c); c.Store(-67, 40, 3, ops(40, 41, size)) }, 39, empty, 0},
		"more operations":  {func(c *Journal) { evicting(c); c.Store(-67, 40, 1, ops(40, 41, size)) }, 39, empty, 0},
		"no bytes":         {func(c *Journal) { evicting(c); c.Store(-67, 40, 1, nil) }, 39, empty, 0},
		"other txids":      {func(c *Journal) { evicting(c); c.Store(-67, 40, 2, ops(41, 42, size)) }, 39, empty, 0},
		"no lengths":       {func(c *Journal) { evicting(c); c.Store(-55, 40, 1, ops(40, 40, size)) }, 39, empty, 0},
	} {
		t.Run(name, func(t *testing.T) {
			c := New(15 * size).Journal()
			tc.history(c)
			_, err := c.Retrieve(tc.since, tc.since+100)
			var m *Miss
			if !errors.As(err, &m) || m.text != tc.text || m.Distance != tc.amount {
				t.Errorf("got  %+v\nwant %s (%d)", m, tc.text, tc.amount)
			}
			if javaerr.ClassOf(err) != "org.apache.hadoop.hdfs.qjournal.server.JournaledEditsCache$CacheMissException" {
				t.Errorf("class %s", javaerr.ClassOf(err))
			}
			if n := c.cache.Used(); n > c.cache.Capacity() {
				t.Errorf("%d bytes", n)
			}
		})
	}
}

// TestStoreReportsLoss: Store reports why it dropped cached edits, but only once for a series of uncacheable batches.
func TestStoreReportsLoss(t *testing.T) {
	c := New(10_000).Journal()
	for i, step := range []struct {
		got, want string
	}{
		{c.put(1, 2, 100), ""},
		{c.put(3, 3, 100), ""},
		{c.put(5, 5, 100), "the cache ended at txid 3, but the next batch begins at 5"},
		{c.Store(-68, 6, 1, ops(6, 6, 100)), "the layout version changed to -68 from -67"},
		{c.Store(-68, 7, 1, []byte("x")), "the batch at txid 7 is malformed"},
		{c.Store(-68, 8, 1, []byte("x")), ""},
		{c.Store(-68, 9, 200, ops(9, 208, 100)), ""},
		{c.Store(-68, 209, 1, ops(209, 209, 100)), ""},
		{c.Store(-68, 210, 200, ops(210, 409, 100)), "has 20000 bytes, more than the cache's capacity of 10000"},
		{c.Store(-50, 410, 1, nil), ""},
	} {
		if !strings.Contains(step.got, step.want) || step.want == "" && step.got != "" {
			t.Errorf("step %d: got %q, want %q", i, step.got, step.want)
		}
	}
	var off *Journal
	off.DropFrom(1)
	off.Clear()
	if lost := off.Store(-67, 1, 1, nil); lost != "" {
		t.Errorf("a cache that is off reports %q", lost)
	}
}

// TestMostMemoryHoldsEdits: for various mixes of batch sizes, edits fill at least two thirds of the allocated memory.
func TestMostMemoryHoldsEdits(t *testing.T) {
	for _, sizes := range [][]int{{50}, {300}, {1900}, {2100}, {5000}, {40_000}, {200_000}, {100, 3000}, {100, 100, 5000}, {100, 20_000}} {
		j := New(2 << 20).Journal()
		for tx := storage.TxID(1); tx < 1000 || j.blocks[0].first == 1; tx++ {
			j.put(tx, tx, sizes[int(tx)%len(sizes)])
		}
		payload := 0
		for _, b := range j.blocks {
			payload += len(b.data)
		}
		if used := j.cache.Used(); int64(payload) < used*2/3 || used < j.cache.Capacity()*9/10 {
			t.Errorf("batches of %d bytes: %d bytes in %d of %d", sizes, payload, used, j.cache.Capacity())
		}
	}
}

// TestRetrieveHasNoSizeLimit: as in Java, Retrieve returns all requested transactions, however large they are.
func TestRetrieveHasNoSizeLimit(t *testing.T) {
	j := New(64 << 20).Journal()
	for tx := storage.TxID(1); tx <= 20_000; tx += 100 {
		j.put(tx, tx+99, 300)
	}
	j.put(20_001, 20_001, 5<<20)
	j.put(20_002, 20_003, 300)
	for since, want := range map[storage.TxID]int64{1: 20_003, 10_051: 9953, 20_001: 3, 20_002: 2} {
		e, err := j.Retrieve(since, 20_003)
		if err != nil || e.Count != want {
			t.Errorf("%d from %d on, want %d (%v)", e.Count, since, want, err)
		}
		if n := len(bytes.Join(e.Parts, nil)); int64(n) != e.Bytes || e.Holds < e.Bytes-8 {
			t.Errorf("%d bytes, counted %d, held %d", n, e.Bytes, e.Holds)
		}
	}
}

// TestConcurrentReaders: retrieved edits are intact and contiguous while other goroutines replace, drop, and evict
// edits.
func TestConcurrentReaders(t *testing.T) {
	shared := New(40_000)
	var writers, readers sync.WaitGroup
	stop := make(chan struct{})
	for range 4 {
		c := shared.Journal()
		writers.Go(func() {
			r := rand.New(rand.NewPCG(1, 2))
			next, size := storage.TxID(1), 90
			for range 1000 {
				switch r.IntN(40) {
				case 0:
					next -= storage.TxID(r.IntN(20))
					next = max(next, 1)
					size = 50 + r.IntN(100) // what is dropped is written again, with other bytes
					c.DropFrom(next)
				case 1:
					c.Clear()
				}
				n := storage.TxID(1 + r.IntN(30))
				c.put(next, next+n-1, size)
				next += n
			}
		})
		readers.Go(func() {
			r := rand.New(rand.NewPCG(3, 4))
			since := storage.TxID(1)
			for {
				select {
				case <-stop:
					return
				default:
				}
				e, err := c.Retrieve(since, since+storage.TxID(r.IntN(100)))
				if err != nil {
					if _, scanErr := fmt.Sscanf(err.Error(), "Oldest txn ID available in the cache is %d,", &since); scanErr != nil {
						since = 1
					}
					continue
				}
				all := bytes.Join(e.Parts, nil)
				s, err := editlog.ScanSegment(bytes.NewReader(all), int64(len(all)))
				if err != nil || s.Txns != e.Count || s.First != since || s.EndOffset != int64(len(all)) {
					t.Errorf("%d from %d on: %+v, %v", e.Count, since, s, err)
					return
				}
				since += storage.TxID(e.Count)
			}
		})
	}
	writers.Wait()
	close(stop)
	readers.Wait()
	if n := shared.Used(); n > shared.Capacity() {
		t.Errorf("%d bytes", n)
	}
}
