package jnserver

import (
	"maps"
	"path"
	"slices"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	"gojn/storage"
)

// Clients can send arbitrary journal IDs and nameservices, so these limits bound the memory that the node uses for
// them.
const (
	maxTrackedIDs     = 256 // applies separately to journals that failed to open and to nonexistent journals
	maxFileNameLen    = 255 // NAME_MAX; a longer journal ID cannot be a directory name
	maxNameserviceLen = 255 // in bytes
)

// openAttempt represents a running attempt to open a journal. Concurrent callers wait for done and share the result.
type openAttempt struct {
	done    chan struct{}
	journal *Journal
	err     error
}

// Journal returns the journal with the given ID, opening it if necessary (Java JournalNode.getOrCreateJournal). The
// nameservice nsID may be empty. If the journal has no directory, Journal returns an unformatted journal, and the node
// remembers only its ID, for the JMX attribute JournalsStatus.
//
// Journal returns an IllegalArgumentException if the ID is invalid. If the directory cannot be opened, Journal returns
// that error, and the next call tries again.
func (n *Node) Journal(jid, nsID string) (*Journal, error) {
	j, err := n.open(jid, func() string { return n.editsDir(jid, nsID) }, false)
	if err == nil && nsID != "" && len(nsID) <= maxNameserviceLen {
		n.mu.Lock()
		if n.journals[jid] != nil {
			n.nameservices[jid] = nsID
		}
		n.mu.Unlock()
	}
	return j, err
}

// Nameservice returns the nameservice that a call for the open journal jid most recently specified, ignoring names
// longer than 255 bytes. It returns "" if no call has specified one; Hadoop 2.x clients never do.
func (n *Node) Nameservice(jid string) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.nameservices[jid]
}

// beginFormat opens a journal that is about to be formatted. Unlike Journal, it registers the journal with the node
// even if its directory does not exist yet. If beginFormat succeeds, the caller must call endFormat.
func (n *Node) beginFormat(jid, nsID string) (*Journal, error) {
	n.mu.Lock()
	n.runningFormats[jid]++
	n.mu.Unlock()
	j, err := n.open(jid, func() string { return n.editsDir(jid, nsID) }, true)
	if err == nil {
		err = n.checkNewJournal(j.Snapshot().Root)
	}
	if err != nil {
		n.endFormat(jid)
		return nil, err
	}
	return j, nil
}

// checkNewJournal applies Config.CheckNewJournal, unless root is a journal already.
func (n *Node) checkNewJournal(root string) error {
	if n.cfg.CheckNewJournal == nil {
		return nil
	}
	if err := n.cfg.CheckNewJournal(path.Dir(root)); err != nil && !n.isJournal(root) {
		return javaerr.New(javaerr.IOException, "cannot format %s: %w", root, err)
	}
	return nil
}

// endFormat ends a format started by beginFormat, and unregisters the journal if it still has no directory. The journal
// stays registered while another format is running, because that format may be about to lock the directory.
func (n *Node) endFormat(jid string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.runningFormats[jid]--
	if n.runningFormats[jid] > 0 {
		return
	}
	delete(n.runningFormats, jid)
	if j := n.journals[jid]; j != nil && j.Snapshot().State == storage.NonExistent {
		delete(n.journals, jid)
		delete(n.nameservices, jid)
		if !slices.Contains(n.cfg.Named, jid) {
			n.writers.forget(jid)
		}
	}
}

// open returns the journal with the given ID, opening it in the edits directory returned by dir if necessary. If keep
// is set, the journal is registered with the node even if it has no directory.
func (n *Node) open(jid string, dir func() string, keep bool) (*Journal, error) {
	if err := journal.CheckJournalID(jid); err != nil {
		return nil, err
	}
	for {
		n.mu.Lock()
		if n.closed {
			n.mu.Unlock()
			return nil, errNodeClosed
		}
		if j := n.journals[jid]; j != nil {
			n.mu.Unlock()
			return j, nil
		}
		o := n.opening[jid]
		if o == nil {
			o = &openAttempt{done: make(chan struct{})}
			n.opening[jid] = o
			n.mu.Unlock()
			n.openIn(dir(), jid, o, keep)
			return o.journal, o.err
		}
		n.mu.Unlock()
		<-o.done
		if o.err != nil || !keep {
			return o.journal, o.err
		}
	}
}

// openIn opens the journal in the edits directory dir, stores the result in o, and wakes the callers waiting for o.
func (n *Node) openIn(dir, jid string, o *openAttempt, keep bool) {
	if path.IsAbs(dir) {
		env := n.cfg.Env
		env.FreeKept = func() bool { return n.freeExpendableFiles(dir) }
		o.journal, o.err = OpenJournal(env, jid, path.Join(dir, jid))
	} else { // Java checks the directory of a nameservice when it is first used
		o.err = javaerr.New(javaerr.IllegalArgument, "Journal dir '%s' should be an absolute path", dir)
	}
	problem := o.err
	exists := false
	if problem == nil {
		problem = o.journal.Snapshot().Problem
	}
	if problem != nil {
		_, err := n.cfg.FS.Stat(path.Join(dir, jid))
		exists = err == nil && storage.CheckNodeType(n.cfg.FS, path.Join(dir, jid)) == nil
	} else if o.journal.Snapshot().State == storage.NonExistent && slices.Contains(n.cfg.Named, jid) {
		problem = n.checkEditsDir(dir)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.opening, jid)
	defer close(o.done)
	if o.err == nil && n.closed {
		_ = o.journal.Close() // nothing was written
		o.journal, o.err = nil, errNodeClosed
		return
	}
	if o.err == nil {
		delete(n.openErrors, jid)
		delete(n.failedDirs, jid)
		if keep || o.journal.Snapshot().State != storage.NonExistent {
			n.journals[jid] = o.journal
			delete(n.nonexistent, jid)
			return
		}
	}
	n.recordUnopened(dir, jid, problem, exists)
}

// recordUnopened records the ID of a journal that does not exist or could not be opened. It saves problem for Health
// only if the journal is on disk or in the configuration, because in an inaccessible edits directory every ID fails.
// n.mu must be held.
func (n *Node) recordUnopened(dir, jid string, problem error, exists bool) {
	expected := exists || n.onDisk[jid] != nil || slices.Contains(n.cfg.Named, jid)
	if problem != nil && expected {
		if _, known := n.openErrors[jid]; known || len(n.openErrors) < maxTrackedIDs {
			n.openErrors[jid] = problem
			n.failedDirs[jid] = dir
		}
	} else if len(n.nonexistent) < maxTrackedIDs && len(jid) <= maxFileNameLen {
		n.nonexistent[jid] = true
	}
}

// isKnownJournal reports whether a journal is on this node's disk or named by its configuration.
func (n *Node) isKnownJournal(jid string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.journals[jid] != nil || n.openErrors[jid] != nil || n.onDisk[jid] != nil || slices.Contains(n.cfg.Named, jid)
}

// Failed returns the errors of the journals whose last attempt to open failed, keyed by journal ID. It covers only
// journals that are on disk or in the configuration.
func (n *Node) Failed() map[string]error {
	n.mu.Lock()
	defer n.mu.Unlock()
	return maps.Clone(n.openErrors)
}

// nonexistentIDs returns the sorted journal IDs that clients have requested but that have no directory.
func (n *Node) nonexistentIDs() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return sortedKeys(n.nonexistent)
}
