package monitor

import (
	"maps"
	"path"
	"slices"
	"sync"
	"time"

	"gojn/internal/fault"
	"gojn/jnserver/extension/inspect"
	"gojn/jnserver/health"
	"gojn/storage"
	"gojn/storage/vfs"
)

const (
	// closedScanInterval is the minimum interval between scans of a closed journal, each of which lists all of the
	// journal's segments.
	closedScanInterval = 10 * time.Second
	// closedScanTimeout is how long a scan may run before the disk is reported as hung.
	closedScanTimeout = 20 * time.Second
)

// ClosedJournals returns the on-disk state of the journals that the node leaves closed because the configuration does
// not name them, keyed by journal ID. Their directories are scanned only on demand. If a disk is slow, a journal's
// entry is the result of the previous scan, or the zero value if there is none. After closedScanTimeout, the entry
// reports the disk as hung instead.
func (w *SelfWatch) ClosedJournals() map[string]inspect.ClosedJournal {
	roots := map[string]string{}
	for _, f := range w.cfg.Node.Found() {
		roots[f.JournalID] = path.Join(f.Dir, f.JournalID)
	}
	for _, j := range w.cfg.Node.Journals() {
		delete(roots, j.ID())
	}
	if len(roots) > 0 {
		journals := w.cfg.Node.Health()
		maps.DeleteFunc(roots, func(jid, _ string) bool {
			return !slices.ContainsFunc(journals, func(h health.Journal) bool {
				return h.JournalID == jid && h.Unused && h.OpenError == ""
			})
		})
	}
	return w.closed.scan(w.cfg.FS, roots, time.Now())
}

// A closedJournalWatch caches the results of scanning closed journals.
type closedJournalWatch struct {
	mu   sync.Mutex // never held during I/O
	byID map[string]*closedJournalScan
}

type closedJournalScan struct {
	last  inspect.ClosedJournal
	began time.Time     // when the latest scan started
	done  chan struct{} // closed when the latest scan finishes
}

func (r *closedJournalScan) running() bool {
	select {
	case <-r.done:
		return false
	default:
		return r.done != nil
	}
}

// scan starts the scans that are due, waits briefly for them, and returns the latest result for each journal. The roots
// argument maps journal IDs to directories. At most one scan runs per journal.
func (w *closedJournalWatch) scan(fsys vfs.FS, roots map[string]string, now time.Time) map[string]inspect.ClosedJournal {
	deadlines := map[chan struct{}]time.Time{}
	w.mu.Lock()
	if w.byID == nil {
		w.byID = map[string]*closedJournalScan{}
	}
	for jid, root := range roots {
		if w.byID[jid] == nil {
			w.byID[jid] = &closedJournalScan{}
		}
		r := w.byID[jid]
		if !r.running() && now.Sub(r.began) >= closedScanInterval {
			before := r.last
			done := make(chan struct{})
			r.began = now
			r.done = done
			go func() { // The scan may hang, so shutdown does not wait for it.
				defer close(done)
				found := inspect.ReadClosed(storage.ViewOf(fsys, root), before, now)
				w.mu.Lock()
				defer w.mu.Unlock()
				r.last = found
			}()
		}
		deadlines[r.done] = time.Now().Add(r.began.Add(inspectWait).Sub(now))
	}
	w.mu.Unlock()
	for done, limit := range deadlines {
		select {
		case <-done:
		case <-time.After(time.Until(limit)):
		}
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	all := make(map[string]inspect.ClosedJournal, len(roots))
	for jid, root := range roots {
		r := w.byID[jid]
		all[jid] = r.last
		if elapsed := now.Sub(r.began); r.running() && elapsed >= closedScanTimeout {
			all[jid] = inspect.ClosedJournal{Disk: fault.DiskFails.Errorf("the disk of %s hangs or is frozen: "+
				"it has not responded for %s", root,
				elapsed.Truncate(time.Second))}
		}
	}
	return all
}
