package daemon

import (
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"gojn/jnserver"
	"gojn/jnserver/peers"
)

const (
	// maxConcurrentOpens is the maximum number of journals in one edits directory that are opened concurrently.
	maxConcurrentOpens = 8
	// listTimeout is how long startup waits for the edits directories to be listed, so that even the first /jmx
	// response includes their journals.
	listTimeout = 2 * time.Second
	// openTimeout is the longest that opening the journals should take on a healthy disk.
	openTimeout = 10 * time.Second
)

// A journalOpener lists the edits directories at startup and opens their journals in the background. The Java
// JournalNode opens a journal on first use. Opening it early lets /health report corruption before a NameNode needs the
// journal.
//
// If the configuration lists journals, unlisted ones are inspected but not opened. A hung disk does not block journals
// on other disks. If a journal fails to open, the node retries on each call for that journal.
type journalOpener struct {
	node       *jnserver.Node
	configured []peers.Journal
	log        *slog.Logger
	stopping   func() bool // reports whether the node is shutting down, which suppresses logging of open errors

	listed    chan struct{} // closed when all directories have been listed
	done      chan struct{} // closed when all attempts to open a journal have finished
	startTime time.Time
	timeout   time.Duration // openTimeout, except in tests

	mu         sync.Mutex
	opens      sync.WaitGroup
	inProgress map[string]bool // edits directories being listed and IDs of journals being opened
	attempted  map[string]bool // IDs of the journals that openFound has started to open
}

func newJournalOpener(
	node *jnserver.Node, configured []peers.Journal, stopping func() bool, log *slog.Logger,
) *journalOpener {
	return &journalOpener{
		node:       node,
		configured: configured,
		log:        log,
		stopping:   stopping,
		listed:     make(chan struct{}),
		done:       make(chan struct{}),
		startTime:  time.Now(),
		timeout:    openTimeout,
		inProgress: map[string]bool{},
		attempted:  map[string]bool{},
	}
}

// WaitingFor returns, in sorted order, the edits directories and journals that are still being listed or opened.
func (o *journalOpener) WaitingFor() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Sorted(maps.Keys(o.inProgress))
}

// Pending is like WaitingFor, but its result is non-empty until the node has tried to open every journal.
func (o *journalOpener) Pending() []string {
	select {
	case <-o.done:
		return nil
	default:
	}
	if names := o.WaitingFor(); len(names) > 0 {
		return names
	}
	return []string{"the journals"} // between steps, when no disk operation is in progress
}

// Overdue is like WaitingFor, but returns nil until startup has taken longer than a healthy disk would need.
func (o *journalOpener) Overdue() []string {
	if time.Since(o.startTime) < o.timeout {
		return nil
	}
	return o.WaitingFor()
}

// track adds name to the result of WaitingFor until the returned function is called.
func (o *journalOpener) track(name string) (untrack func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.inProgress[name] = true
	return func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		delete(o.inProgress, name)
	}
}

// start calls check for each edits directory and lists the directory. It waits up to timeout for the listings, then
// starts opening the journals in the background and returns.
func (o *journalOpener) start(timeout time.Duration, running *sync.WaitGroup, check func(dir string)) {
	var lists sync.WaitGroup
	for _, dir := range o.node.EditsDirs() {
		untrack := o.track(dir)
		lists.Go(func() {
			defer untrack()
			check(dir)
			if err := o.node.FindJournals(dir); err != nil {
				o.log.Warn("cannot list an edits directory: /health and /jmx show its journals only once they are used",
					"dir", dir, "error", err)
			}
		})
	}
	running.Go(func() {
		lists.Wait()
		close(o.listed)
	})
	select {
	case <-o.listed:
	case <-time.After(timeout):
		o.log.Warn("a disk does not respond: the node starts without the journals on it", "waiting_for", o.WaitingFor(),
			"remedy", "check the disk; the journals open when it responds")
	}
	running.Go(o.openAll)
}

func (o *journalOpener) openAll() {
	defer close(o.done)
	o.openFound()
	<-o.listed
	o.openFound()
	for _, j := range o.configured {
		if o.attempted[j.ID] {
			continue
		}
		untrack := o.track(j.ID)
		o.opens.Go(func() {
			defer untrack()
			if err := o.node.CheckNamed(j.ID, j.Nameservice); err != nil {
				o.log.Error("the edits directory of a configured journal cannot be used", "jid", j.ID, "error", err)
			}
		})
	}
	o.opens.Wait()
	for _, h := range o.node.Health() {
		if !h.Writing && h.OpenError == "" && !o.stopping() {
			o.log.Info("the journal receives no edits yet", "jid", h.JournalID, "reason", h.NotWriting)
		}
	}
}

// openFound starts opening the journals that have been found since its previous call.
func (o *journalOpener) openFound() {
	slots := make(map[string]chan struct{}) // one semaphore per edits directory
	for _, f := range o.node.Found() {
		if o.attempted[f.JournalID] {
			continue
		}
		o.attempted[f.JournalID] = true
		if slots[f.Dir] == nil {
			slots[f.Dir] = make(chan struct{}, maxConcurrentOpens)
		}
		slot := slots[f.Dir]
		untrack := o.track(f.JournalID)
		o.opens.Go(func() {
			defer untrack()
			slot <- struct{}{}
			defer func() { <-slot }()
			err := o.node.OpenFound(f)
			switch {
			case err == nil || o.stopping():
			case IsUnconfiguredJournal(o.configured, f.JournalID):
				o.log.Warn("a journal that the configuration does not name has a fault", "jid", f.JournalID, "error", err)
			default:
				o.log.Error("a journal on disk cannot be opened", "jid", f.JournalID, "error", err)
			}
		})
	}
}

// IsUnconfiguredJournal reports whether the configuration lists at least one journal but does not list jid. The faults of such a
// journal are reported only as warnings.
func IsUnconfiguredJournal(configured []peers.Journal, jid string) bool {
	return len(configured) > 0 && !slices.ContainsFunc(configured, func(j peers.Journal) bool { return j.ID == jid })
}
