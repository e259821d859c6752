package jnserver

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"gojn/jnserver/editscache"
	"gojn/jnserver/journal"
	"gojn/storage"
)

// A Config configures a Node. It must not be modified after it is passed to NewNode.
type Config struct {
	Env // applies to every journal; Events is called after the node's own listeners

	// EditsDir is the absolute path of the default edits directory (dfs.journalnode.edits.dir).
	EditsDir string
	// EditsDirByNameservice maps a nameservice to the absolute path in dfs.journalnode.edits.dir.<nameservice>. An
	// entry overrides EditsDir for calls that specify that nameservice.
	EditsDirByNameservice map[string]string
	// EditsDirSpare indicates that every configured nameservice has its own directory, so that none of them uses
	// EditsDir.
	EditsDirSpare bool
	// CheckNewJournal, if not nil, returns an error if no new journal may be created in an edits directory.
	CheckNewJournal func(dir string) error
	// HTTPURL is the URL of the HTTP server, in the form <scheme>://<host>:<port>, and HTTPPort is its port. Clients
	// build segment URLs from this scheme and port, but take the host from their own configuration.
	HTTPURL  string
	HTTPPort uint32
	// Process is the RPC client ID that this process uses when it calls JournalNodes (see qjournalpb.IsProcessID). It
	// lets the node recognize and reject calls from itself. If Process is empty, the check is disabled.
	Process []byte
	// EditsCache is the capacity in bytes of the getJournaledEdits cache, which all journals share. If it is zero and
	// Env.Edits is nil, getJournaledEdits is refused, as it is by a Java JournalNode without
	// dfs.ha.tail-edits.in-progress.
	EditsCache int64
	// Named lists the IDs of the journals in dfs.namenode.shared.edits.dir. Health reports them even if they do not
	// exist on disk. If Named is not empty, any other journal stays closed until a client requests it.
	Named []string
	// Audit, if not nil, is called after each call that can remove or replace edits or the promised epoch.
	Audit func(AuditRecord)
}

// Node holds the journals of this process (Java qjournal.server.JournalNode). It is safe for concurrent use.
type Node struct {
	cfg          Config
	started      time.Time
	metrics      *metrics
	writers      *writerTracker
	peerPromises peerPromises

	mu       sync.Mutex // guards the fields below; never held during I/O
	closed   bool
	journals map[string]*Journal
	opening  map[string]*openAttempt
	// nameservices maps a journal ID to the nameservice that a call for that journal most recently specified.
	nameservices   map[string]string
	runningFormats map[string]int      // number of format calls in progress per journal; see endFormat
	openErrors     map[string]error    // latest error of each journal that could not be opened
	nonexistent    map[string]bool     // requested journal IDs that have no directory, for JournalsStatus
	scannedDirs    map[string]bool     // edits directories that FindJournals has listed
	onDisk         map[string][]string // edits directories in which FindJournals found each journal
	// closedJournalEpochs holds the promised epoch of each journal outside Config.Named that had an in-progress segment at
	// startup.
	closedJournalEpochs map[string]storage.Epoch
	// closedJournalInfo holds the contents of the VERSION file, as read at startup, of each journal outside Config.Named.
	closedJournalInfo map[string]storage.StorageInfo
	// failedDirs maps each journal that could not be opened to the edits directory that was tried.
	failedDirs map[string]string
}

var errNodeClosed = errors.New("the JournalNode is stopping")

// NewNode returns a Node with no open journals. Each journal is opened on first use.
func NewNode(cfg Config) *Node {
	n := &Node{
		cfg:                 cfg,
		started:             cfg.Clock.Now(),
		metrics:             &metrics{clock: cfg.Clock, byID: make(map[string]*journalMetrics)},
		writers:             &writerTracker{clock: cfg.Clock, byID: make(map[string]*writerState)},
		journals:            make(map[string]*Journal),
		opening:             make(map[string]*openAttempt),
		nameservices:        make(map[string]string),
		runningFormats:      make(map[string]int),
		openErrors:          make(map[string]error),
		nonexistent:         make(map[string]bool),
		scannedDirs:         make(map[string]bool),
		onDisk:              make(map[string][]string),
		closedJournalInfo:   make(map[string]storage.StorageInfo),
		failedDirs:          make(map[string]string),
		closedJournalEpochs: make(map[string]storage.Epoch),
	}
	if cfg.EditsCache > 0 {
		n.cfg.Edits = editscache.New(cfg.EditsCache)
	}
	report := cfg.Events
	if report == nil {
		report = func(string, journal.Event) {}
	}
	n.cfg.Events = func(jid string, e journal.Event) {
		n.metrics.handleEvent(jid, e)
		changed := n.writers.handleEvent(jid, e)
		report(jid, e)
		if changed != nil {
			report(jid, changed)
		}
	}
	return n
}

// Close closes all journals, which aborts their open segments and releases their locks. The node refuses all later
// calls.
func (n *Node) Close() error {
	n.mu.Lock()
	n.closed = true
	n.mu.Unlock()
	var errs []error
	for _, j := range n.allJournals(AllJournals) {
		errs = append(errs, j.Close())
	}
	return errors.Join(errs...)
}

// Journals returns the open journals, sorted by ID. It omits a newly opened journal until its last txid is known or a
// segment is being written.
func (n *Node) Journals() []*Journal {
	return n.JournalsOf(AllJournals)
}

// allJournals is like JournalsOf, but includes newly opened journals whose last txid is not yet known.
func (n *Node) allJournals(only Selection) []*Journal {
	n.mu.Lock()
	defer n.mu.Unlock()
	if only != AllJournals {
		if j := n.journals[string(only)]; j != nil {
			return []*Journal{j}
		}
		return nil
	}
	list := make([]*Journal, 0, len(n.journals))
	for _, jid := range sortedKeys(n.journals) {
		list = append(list, n.journals[jid])
	}
	return list
}

// journalIfOpen returns the journal with the given ID, or nil if it is not open.
func (n *Node) journalIfOpen(jid string) *Journal {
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
