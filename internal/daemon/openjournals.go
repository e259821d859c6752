package daemon

import (
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"gojn/internal/cluster/peers"
	"gojn/jnserver"
)

const (
	// openAtOnce is how many journals of one edits directory are opened at the same time.
	openAtOnce = 8
	// listTimeout is how long the start waits for the edits directories to be listed, so that /jmx has their journals from the
	// first answer on.
	listTimeout = 2 * time.Second
	// openTimeout is how long a disk that works takes at most to open its journals.
	openTimeout = 10 * time.Second
)

// journalOpener lists the edits directories at start and opens the journals in them while the node already serves. Java opens a
// journal when it is first used; here /health reports a damaged one before a NameNode needs it. Unnamed journals are only read. A disk
// that hangs does not delay the journals on others. A journal that cannot be opened is tried again by each call.
type journalOpener struct {
	node       *jnserver.Node
	configured []peers.Journal
	log        *slog.Logger
	stopping   func() bool // then a journal that cannot be opened is not logged

	listed  chan struct{} // closed when each directory was listed
	done    chan struct{} // closed when each journal was tried
	began   time.Time
	timeout time.Duration // openTimeout

	mu     sync.Mutex
	opens  sync.WaitGroup
	waits  map[string]bool // edits directories and journal ids that are being listed or opened
	opened map[string]bool // the journal ids that were found
}

func newJournalOpener(node *jnserver.Node, configured []peers.Journal, stopping func() bool, log *slog.Logger) *journalOpener {
	return &journalOpener{node: node, configured: configured, log: log, stopping: stopping,
		listed: make(chan struct{}), done: make(chan struct{}), began: time.Now(), timeout: openTimeout, waits: map[string]bool{}, opened: map[string]bool{}}
}

// WaitingFor returns the edits directories and journals whose disk has not answered yet, sorted.
func (o *journalOpener) WaitingFor() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Sorted(maps.Keys(o.waits))
}

// Pending is WaitingFor until each journal was tried, and nothing afterwards.
func (o *journalOpener) Pending() []string {
	select {
	case <-o.done:
		return nil
	default:
	}
	if names := o.WaitingFor(); len(names) > 0 {
		return names
	}
	return []string{"the journals"} // the directories are listed, and no journal is being opened yet
}

// Overdue is WaitingFor when that takes longer than a disk that works needs.
func (o *journalOpener) Overdue() []string {
	if time.Since(o.began) < o.timeout {
		return nil
	}
	return o.WaitingFor()
}

// track notes that the disk of a name is being waited for until the returned function is called.
func (o *journalOpener) track(name string) (answered func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.waits[name] = true
	return func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		delete(o.waits, name)
	}
}

// start waits up to timeout for the directories to be listed, and returns while the journals are being opened. check is called
// for each directory.
func (o *journalOpener) start(timeout time.Duration, running *sync.WaitGroup, check func(dir string)) {
	var lists sync.WaitGroup
	for _, dir := range o.node.EditsDirs() {
		answered := o.track(dir)
		lists.Go(func() {
			defer answered()
			check(dir)
			if err := o.node.FindJournals(dir); err != nil {
				o.log.Warn("cannot list an edits directory: /health and /jmx show its journals only once they are used", "dir", dir, "error", err)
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
		o.log.Warn("a disk does not respond: the node starts without the journals on it", "waiting_for", o.WaitingFor())
	}
	running.Go(o.openAll)
}

func (o *journalOpener) openAll() {
	defer close(o.done)
	o.openFound()
	<-o.listed
	o.openFound()
	for _, j := range o.configured {
		if o.opened[j.ID] {
			continue
		}
		answered := o.track(j.ID)
		o.opens.Go(func() {
			defer answered()
			if err := o.node.CheckNamed(j.ID, j.Nameservice); err != nil {
				o.log.Error("the edits directory of a configured journal cannot be used", "jid", j.ID, "error", err)
			}
		})
	}
	o.opens.Wait()
	for _, h := range o.node.Health() {
		if !h.Participation.Writing && h.OpenError == nil && !o.stopping() {
			o.log.Info("the journal receives no edits yet", "jid", h.JournalID, "reason", h.Participation.Reason)
		}
	}
}

// openFound begins to open the journals that were found since the last call.
func (o *journalOpener) openFound() {
	slots := make(map[string]chan struct{}) // by directory
	for _, f := range o.node.Found() {
		if o.opened[f.JournalID] {
			continue
		}
		o.opened[f.JournalID] = true
		if slots[f.Dir] == nil {
			slots[f.Dir] = make(chan struct{}, openAtOnce)
		}
		slot, answered := slots[f.Dir], o.track(f.JournalID)
		o.opens.Go(func() {
			defer answered()
			slot <- struct{}{}
			defer func() { <-slot }()
			switch err := o.node.OpenFound(f); {
			case err == nil || o.stopping():
			case Unnamed(o.configured, f.JournalID):
				o.log.Warn("a journal that the configuration does not name has a fault", "jid", f.JournalID, "error", err)
			default:
				o.log.Error("a journal on disk cannot be opened", "jid", f.JournalID, "error", err)
			}
		})
	}
}

// Unnamed reports whether the configuration names journals, and not this one. Its faults are only warnings.
func Unnamed(configured []peers.Journal, jid string) bool {
	return len(configured) > 0 && !slices.ContainsFunc(configured, func(j peers.Journal) bool { return j.ID == jid })
}
