package inspect

import (
	"context"
	"sync"

	"gojn/jnserver/journal"
	"gojn/storage"
)

// Scrubber finds damage in the finalized segments of one running journal.
type Scrubber struct {
	journal journal.Access
	dir     storage.Access

	mu     sync.Mutex            // guards served; never held during I/O
	served map[storage.TxID]bool // first txids of the segments served since the last CheckServed
}

// NewScrubber returns a Scrubber for the journal.
func NewScrubber(j journal.Access, d storage.Access) *Scrubber { return &Scrubber{journal: j, dir: d} }

// CheckServed verifies the finalized segments that were served to readers since the previous call, so that the node
// learns of damage soon after a NameNode encounters it. The files are usually still in the page cache. They are read
// without the journal's lock.
func (sc *Scrubber) CheckServed(ctx context.Context) error {
	firsts := sc.takeServed()
	if len(firsts) == 0 || sc.journal.Closed() {
		return nil
	}
	s := sc.journal.Published()
	var found []*storage.Damage
	for _, seg := range s.Segments {
		if s.IsDamaged(seg.First) || seg.InProgress || !firsts[seg.First] {
			continue
		}
		if ctx.Err() != nil {
			return nil //nolint:nilerr // the node is shutting down
		}
		if damage := sc.dir.Inspect(seg); damage != nil {
			found = append(found, damage)
		}
	}
	if len(found) == 0 {
		return nil
	}
	return sc.markDamaged(found...)
}

// Scrub verifies a finalized segment on the disk and records any damage. It reads the file without the journal's lock.
// See storage.Dir.Scrub for the meaning of pace.
func (sc *Scrubber) Scrub(seg storage.Segment, pace func(bytes int) bool) error {
	if sc.journal.Published().IsDamaged(seg.First) || seg.InProgress {
		return nil
	}
	if damage := sc.dir.Scrub(seg, pace); damage != nil {
		return sc.markDamaged(damage)
	}
	return nil
}

func (sc *Scrubber) markDamaged(found ...*storage.Damage) error {
	return sc.journal.Change(func() error {
		for _, damage := range found {
			if sc.dir.Stands(damage) {
				sc.journal.MarkDamaged(damage.First, damage.Reason)
			}
		}
		return nil
	})
}

// maxServed limits the size of Scrubber.served in case CheckServed is never called.
const maxServed = 4096

// Served queues the segment that starts at txid first for the next CheckServed.
func (sc *Scrubber) Served(first storage.TxID) {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	if sc.served == nil {
		sc.served = make(map[storage.TxID]bool)
	}
	if len(sc.served) < maxServed {
		sc.served[first] = true
	}
}

func (sc *Scrubber) takeServed() map[storage.TxID]bool {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	firsts := sc.served
	sc.served = nil
	return firsts
}
