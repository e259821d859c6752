package syncer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"sort"
	"time"

	"gojn/internal/base/logging"
	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/health"
	"gojn/jnserver/peers"
	"gojn/storage"
	"gojn/storage/editlog"
)

// A node that misses a rollback returns with discarded edits under finalized names. This file finds such conflicts, and only reports
// them: hiding a segment could open a gap, and the majority may be the side that is wrong. Two segments conflict if both are
// committed and intact, and either one starts inside the other, or they start together and differ in a transaction that both contain.

// compareBandwidth is the rate at which all comparisons together read, in bytes per second. It leaves most of a slow disk's time to
// the writer.
const compareBandwidth = 8 << 20

// A history compares one journal with its peers. Only historyTask's goroutine uses it.
type history struct {
	*journalSyncer
	limitedLog *logging.Limited
	// due lists the txids at which the finalized segments ended at a start, for as long as the segments before them have not matched
	// every peer's. A rollback replaces only a suffix, so one match clears everything before it. But segments from after a start
	// match in any case, so due is saved for the next process.
	due    []storage.TxID
	saved  []storage.TxID // the content of gojn.uncompared
	loaded bool

	base fetch.SyncBase // the state of the journal to which the maps below apply
	// These maps spare the later rounds from reading a segment again.
	matched   map[segmentPair]bool   // pairs whose common transactions are equal
	empty     map[storage.Range]bool // local segments without a real operation
	corruptAt map[copyID]time.Time   // with the zero peer for a local copy
}

// A segmentPair identifies a local segment and a peer's segment that starts at the same txid.
type segmentPair struct {
	here  storage.Range
	there copyID
}

// historyTask returns a task that compares the journal with the manifests of each round.
func (s *journalSyncer) historyTask(ctx context.Context) *task {
	h := &history{journalSyncer: s, limitedLog: newLimitedLogger(s.log)}
	if end := s.journal.EndAtOpen(); end > 0 {
		h.due = []storage.TxID{end}
	}
	return &task{run: func() {
		if !h.loaded {
			h.saveDue()
		}
		if others := s.toCompare.Swap(nil); others != nil {
			h.report(h.compareAll(ctx, *others))
			h.saveDue()
		}
	}}
}

// saveDue writes h.due to the disk if it has changed. Its first call adds the txids that earlier processes have left.
func (h *history) saveDue() {
	var err error
	if !h.loaded {
		h.loaded = true
		h.saved, err = storage.Uncompared(h.journal.View())
		h.due = slices.Compact(slices.Sorted(slices.Values(slices.Concat(h.saved, h.due))))
	}
	if !slices.Equal(h.due, h.saved) {
		if err = storage.SetUncompared(h.journal.View(), h.due); err == nil {
			h.saved = slices.Clone(h.due)
		}
	}
	if err != nil {
		h.limitedLog.LogCause(slog.LevelWarn, "due", err.Error(),
			"cannot record which segments are still to be compared with the other nodes: a restart may skip that comparison", "error", err)
	}
}

// compareAll returns one conflict for each peer that has any, and removes from h.due what every peer has cleared.
func (h *history) compareAll(ctx context.Context, others peerManifests) (conflicts []health.Conflict) {
	if !h.isCurrent(others.base) || !others.trusted {
		return nil
	}
	if h.base != others.base || h.matched == nil {
		h.base = others.base
		h.matched, h.empty, h.corruptAt = map[segmentPair]bool{}, map[storage.Range]bool{}, map[copyID]time.Time{}
	}
	maps.DeleteFunc(h.corruptAt, func(_ copyID, at time.Time) bool { return time.Since(at) >= badCopyRetryDelay })
	snapshot := h.journal.Snapshot()
	var local []storage.Range
	for _, s := range snapshot.Segments {
		if !s.InProgress {
			local = append(local, storage.Range{First: s.First, Last: s.Last})
		}
	}
	committed := snapshot.CommittedTxID()
	for _, offer := range others.offers {
		committed = max(committed, offer.Committed)
	}
	cleared := map[storage.TxID]int{}
	for i, from := range others.sources {
		c := comparison{history: h, from: from, committed: committed, local: local,
			theirs: slices.SortedFunc(slices.Values(others.offers[i].Segments), storage.CompareRanges)}
		err := c.compareRanges(ctx)
		for _, end := range h.due {
			var matches bool
			if err == nil {
				matches, err = c.compareContents(ctx, end)
			}
			if matches {
				cleared[end]++
			}
		}
		if found, ok := errors.AsType[conflictError](err); ok {
			conflicts = append(conflicts, found.Conflict)
		} else if err != nil && ctx.Err() == nil {
			h.limitedLog.Log(slog.LevelInfo, from.peer.String(),
				"a segment cannot be compared with another node's copy: trying again in each sync round", "peer", from.peer, "error", err)
		}
	}
	if !h.isCurrent(others.base) { // The reads may have waited for minutes.
		return nil
	}
	h.due = slices.DeleteFunc(h.due, func(end storage.TxID) bool {
		purged := len(local) == 0 || end < local[0].First
		return purged || cleared[end] == others.asked
	})
	return conflicts
}

// isCurrent reports whether the journal has not been formatted or rolled back since base was taken.
func (h *history) isCurrent(base fetch.SyncBase) bool {
	now, err := h.journal.SyncBase()
	return err == nil && now == base
}

func (h *history) report(conflicts []health.Conflict) {
	h.mu.Lock()
	h.conflicts[h.journal.ID()] = conflicts
	h.mu.Unlock()
	if len(conflicts) == 0 {
		h.limitedLog.Forget("conflict")
		return
	}
	h.limitedLog.LogCause(slog.LevelError, "conflict", fmt.Sprint(conflicts),
		"this node's edit log has diverged from another node's: run 'journalnode status'", "conflicts", fmt.Sprint(conflicts))
}

// A comparison compares the finalized segments of this node and one peer. Its methods return a conflictError for a conflict.
type comparison struct {
	*history
	from          *source
	local, theirs []storage.Range // sorted
	committed     storage.TxID
}

type conflictError struct{ health.Conflict }

func (e conflictError) Error() string { return e.String() }

func (c comparison) conflict(here, there storage.Range) error {
	return conflictError{health.Conflict{Node: c.from.peer.String(), Here: here.Segment().Name, There: there.Segment().Name}}
}

func has(sorted []storage.Range, r storage.Range) bool {
	_, found := slices.BinarySearchFunc(sorted, r, storage.CompareRanges)
	return found
}

// compareRanges looks for segments that overlap but have different ranges. It ignores an overlap that exists within one node,
// which is reported as such.
func (c comparison) compareRanges(ctx context.Context) error {
	for _, there := range c.theirs {
		if there.Last > c.committed || has(c.local, there) {
			continue
		}
		for _, here := range c.local[sort.Search(len(c.local), func(i int) bool { return c.local[i].Last >= there.First }):] {
			if here.First > there.Last {
				break
			}
			if here.Last > c.committed || has(c.theirs, here) {
				continue
			}
			if err := c.compareOverlapping(ctx, here, there); err != nil {
				return err
			}
		}
	}
	return nil
}

// compareOverlapping reports a conflict unless one of the segments is corrupt or is a cut-short copy of the other. It reads both
// before it believes their names, which also makes the peer check the namespace.
func (c comparison) compareOverlapping(ctx context.Context, here, there storage.Range) error {
	if here.First == there.First {
		if differ, err := c.commonPartsDiffer(ctx, here, there); !differ {
			return err
		}
	}
	if _, intact := c.localDigest(ctx, here, here.Last); !intact {
		return nil
	}
	if _, intact, err := c.peerDigest(ctx, there, there.Last); !intact {
		return err
	}
	return c.conflict(here, there)
}

// commonPartsDiffer reports whether two segments with the same start are known to differ in a transaction that both contain.
func (c comparison) commonPartsDiffer(ctx context.Context, here, there storage.Range) (bool, error) {
	pair := segmentPair{here, copyID{c.from.peer, there}}
	if c.matched[pair] {
		return false, nil
	}
	last := min(here.Last, there.Last)
	local, intact := c.localDigest(ctx, here, last)
	if !intact {
		return false, nil
	}
	theirs, intact, err := c.peerDigest(ctx, there, last)
	if !intact {
		return false, err
	}
	c.matched[pair] = local == theirs
	return local != theirs, nil
}

// compareContents compares the newest segment up to txid end that has a real operation and that both nodes have. It reports
// whether that clears all segments up to end, which it does not if a newer one could not be compared.
func (c comparison) compareContents(ctx context.Context, end storage.TxID) (cleared bool, err error) {
	cleared = true
	for _, r := range slices.Backward(c.local) {
		pair := segmentPair{r, copyID{c.from.peer, r}}
		switch purged := len(c.theirs) > 0 && r.Last < c.theirs[0].First; {
		case r.Last > end || c.empty[r]:
			continue
		case purged || c.matched[pair]:
			return cleared, nil
		case r.Last > c.committed || !has(c.theirs, r):
			cleared = false
			continue
		}
		here, intact := c.localDigest(ctx, r, r.Last)
		if intact && !here.Telling {
			c.empty[r] = true
			continue
		}
		var there editlog.Digest
		if intact {
			there, intact, err = c.peerDigest(ctx, r, r.Last)
		}
		switch {
		case err != nil || ctx.Err() != nil:
			return false, err
		case !intact:
			cleared = false
		case here != there:
			return false, c.conflict(r, r)
		default:
			c.matched[pair] = true
			return cleared, nil
		}
	}
	return cleared, nil
}

// localDigest reads a local segment up to txid last. A segment that cannot be read counts as not intact; the node's own checks
// report it.
func (c comparison) localDigest(ctx context.Context, r storage.Range, last storage.TxID) (d editlog.Digest, intact bool) {
	id := copyID{segment: r}
	if _, known := c.corruptAt[id]; known {
		return d, false
	}
	turn, err := c.compareQueue.wait(ctx)
	if err != nil {
		return d, false
	}
	defer turn.end()
	view := c.journal.View()
	file, info, err := view.OpenToRead(view.SegmentPath(r.Segment().Name))
	if err == nil {
		defer file.Close()
		d, err = editlog.ReadDigest(c.paced(ctx, turn, io.NewSectionReader(file, 0, info.Size())), r.First, last)
	}
	if err != nil {
		c.corruptAt[id] = time.Now()
	}
	return d, err == nil
}

// peerDigest downloads the peer's copy of a segment, without storing it, and returns its digest up to txid last.
func (c comparison) peerDigest(ctx context.Context, r storage.Range, last storage.TxID) (d editlog.Digest, intact bool, err error) {
	id := copyID{c.from.peer, r}
	if _, known := c.corruptAt[id]; known {
		return d, false, nil
	}
	turn, err := c.compareQueue.wait(ctx)
	if err != nil {
		return d, false, err
	}
	defer turn.end()
	ctx, cancel := context.WithTimeout(ctx, downloadTimeout)
	defer cancel()
	page := peers.SegmentRequest{JournalID: c.journal.ID(), First: r.First, StorageInfo: &c.base.Info, Want: peers.Finalized}.Path()
	received, download := io.Pipe()
	defer received.Close()
	go func() {
		_, err := limitedFetcher{c.cfg.Fetcher, c.limiter}.Fetch(ctx, c.from.url+page, download)
		download.CloseWithError(err)
	}()
	body := c.paced(ctx, turn, received)
	d, err = editlog.ReadDigest(body, r.First, last)
	_, _ = io.Copy(io.Discard, body) // The peer would log a download that is broken off.
	if errors.Is(err, editlog.ErrNotIntact) {
		c.corruptAt[id] = time.Now()
		return d, false, nil
	}
	return d, err == nil, err
}

// paced returns a reader that reads r no faster than compareBandwidth, and shows its progress to the turn.
func (c comparison) paced(ctx context.Context, t *turn, r io.Reader) io.Reader {
	return io.TeeReader(r, &limitedWriter{ctx: ctx, w: t, limiter: c.compareLimiter})
}
