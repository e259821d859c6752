package jnserver

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"gojn/internal/core/storage"
	"gojn/jnserver/editscache"
	"gojn/jnserver/journal"

	core "gojn/internal/core/journal"
)

// Config is what a Node is made of. It is not changed afterwards.
type Config struct {
	journal.Env // for every journal; Events is called besides the node's own listeners

	// EditsDir is dfs.journalnode.edits.dir, absolute.
	EditsDir string
	// EditsDirByNameservice is dfs.journalnode.edits.dir.<nameservice>, absolute; it wins over EditsDir for calls that
	// carry that nameservice.
	EditsDirByNameservice map[string]string
	// EditsDirSpare: each configured nameservice has a directory of its own, so that only a call without one means EditsDir.
	EditsDirSpare bool
	// HTTPURL is the address of the HTTP server, <scheme>://<host>:<port>, which clients build the addresses of segments
	// from; they take scheme and port and use the host from their own configuration. HTTPPort is its port.
	HTTPURL  string
	HTTPPort uint32
	// Process is the client id of this process's own calls to JournalNodes (qjournalpb.IsProcessID), by which it recognises
	// that it calls itself. Empty: it never does.
	Process []byte
	// EditsCache is how many bytes of edits all journals together keep for getJournaledEdits; 0: none, the call is refused
	// (Java without dfs.ha.tail-edits.in-progress).
	EditsCache int64
	// Named are the journals that the configuration names (dfs.namenode.shared.edits.dir). Health has them also while nothing of
	// them is on disk. If there are any, all others stay closed until they are called for.
	Named []string
	// Audit, if set, gets one record for each call that removes or replaces edits or a promise.
	Audit func(AuditRecord)
}

// Node holds the journals of this process (Java qjournal.server.JournalNode). It is safe for concurrent use.
type Node struct {
	cfg     Config
	started time.Time
	metrics *metrics
	writers *writers
	heard   heardPromises

	mu       sync.Mutex // guards all below; never held during I/O
	closed   bool
	journals map[string]*journal.Journal
	opening  map[string]*opening
	// nameservices maps a journal's id to the nameservice that its calls have named last.
	nameservices map[string]string
	formats      map[string]int      // formats under way: their journals are not forgotten
	failed       map[string]error    // journals that could not be opened, with the last reason
	asked        map[string]bool     // ids without a directory that calls have named, for JournalsStatus
	listed       map[string]bool     // edits directories that FindJournals has listed
	onDisk       map[string][]string // the formatted journals that FindJournals saw, and the edits directories that they lie in
	// leftOpen has the promises of the unnamed journals that had a segment in progress at the start.
	leftOpen map[string]storage.Epoch
	// closedInfo has the VERSION that each unnamed journal had at the start.
	closedInfo map[string]storage.StorageInfo
	// failedIn has the edits directory in which each journal of failed was looked for.
	failedIn map[string]string
}

var errNodeClosed = errors.New("the JournalNode is stopping")

// NewNode returns a node without any open journal: each one is opened when it is first asked for.
func NewNode(cfg Config) *Node {
	n := &Node{
		cfg:          cfg,
		started:      cfg.Clock.Now(),
		metrics:      &metrics{clock: cfg.Clock, byID: make(map[string]*journalMetrics)},
		writers:      &writers{clock: cfg.Clock, byID: make(map[string]*writerState)},
		journals:     make(map[string]*journal.Journal),
		opening:      make(map[string]*opening),
		nameservices: make(map[string]string),
		formats:      make(map[string]int),
		failed:       make(map[string]error),
		asked:        make(map[string]bool),
		listed:       make(map[string]bool),
		onDisk:       make(map[string][]string),
		closedInfo:   make(map[string]storage.StorageInfo),
		failedIn:     make(map[string]string),
		leftOpen:     make(map[string]storage.Epoch),
	}
	if cfg.EditsCache > 0 {
		n.cfg.Edits = editscache.New(cfg.EditsCache)
	}
	report := cfg.Events
	if report == nil {
		report = func(string, journal.Event) {}
	}
	n.cfg.Events = func(jid string, e journal.Event) {
		n.metrics.listen(jid, e)
		changed := n.writers.listen(jid, e)
		report(jid, e)
		if changed != nil {
			report(jid, changed)
		}
	}
	return n
}

// Close closes all journals: their open segments are given up and their locks released. Later calls are refused.
func (n *Node) Close() error {
	n.mu.Lock()
	n.closed = true
	n.mu.Unlock()
	var errs []error
	for _, j := range n.allJournals() {
		errs = append(errs, j.Close())
	}
	return errors.Join(errs...)
}

// Journals returns the journals that are open, sorted by id.
func (n *Node) Journals() []*journal.Journal {
	return slices.DeleteFunc(n.allJournals(), func(j *journal.Journal) bool { return core.Opening(j.Snapshot()) })
}

// allJournals also has the journals that take a writer's calls while they are still being opened.
func (n *Node) allJournals() []*journal.Journal {
	n.mu.Lock()
	defer n.mu.Unlock()
	list := make([]*journal.Journal, 0, len(n.journals))
	for _, jid := range sortedKeys(n.journals) {
		list = append(list, n.journals[jid])
	}
	return list
}

// openJournal returns the journal of that id if it is open, nil otherwise.
func (n *Node) openJournal(jid string) *journal.Journal {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.journals[jid]
}

// LockOwner returns the content of in_use.lock, as Java writes it: <pid>@<host name>.
func LockOwner() string {
	host, err := os.Hostname()
	if err != nil {
		host = "localhost"
	}
	return fmt.Sprintf("%d@%s", os.Getpid(), host)
}

func sortedKeys[V any](m map[string]V) []string {
	keys := slices.AppendSeq(make([]string, 0, len(m)), maps.Keys(m)) // never nil, which would be null in JSON
	slices.Sort(keys)
	return keys
}
