package jnserver

import (
	"maps"
	"path"
	"slices"

	"gojn/internal/base/javaerr"
	"gojn/internal/core/storage"
	"gojn/jnserver/journal"
)

// Clients choose ids and nameservices: what a node remembers of them is bounded.
const (
	maxIDs         = 256 // that cannot be opened, and as many that have no directory
	maxFileName    = 255 // NAME_MAX; a longer id has no directory
	maxNameservice = 255 // bytes
)

// opening lets the later callers of a journal wait for the first one, who opens it.
type opening struct {
	done chan struct{}
	j    *journal.Journal
	err  error
}

// Journal returns the journal of that id and opens it if necessary (Java JournalNode.getOrCreateJournal); nsID may be "". An id
// without a directory gives an unformatted journal, of which only the id is remembered, for JournalsStatus. The error is an
// IllegalArgumentException for a bad id, or why the directory cannot be opened; the next call tries again.
func (n *Node) Journal(jid, nsID string) (*journal.Journal, error) {
	j, err := n.open(jid, func() string { return n.editsDir(jid, nsID) }, false)
	if err == nil && nsID != "" && len(nsID) <= maxNameservice {
		n.mu.Lock()
		if n.journals[jid] != nil {
			n.nameservices[jid] = nsID
		}
		n.mu.Unlock()
	}
	return j, err
}

// Nameservice returns the one, of up to 255 bytes, that calls for an open journal have named last, "" if none did, as those of 2.x.
func (n *Node) Nameservice(jid string) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.nameservices[jid]
}

// beginFormat is Journal for format, which creates the directory: the journal is remembered until the matching endFormat, and
// afterwards if it has a directory then.
func (n *Node) beginFormat(jid, nsID string) (*journal.Journal, error) {
	n.mu.Lock()
	n.formats[jid]++
	n.mu.Unlock()
	j, err := n.open(jid, func() string { return n.editsDir(jid, nsID) }, true)
	if err != nil {
		n.endFormat(jid)
	}
	return j, err
}

// endFormat forgets the journal if it still has no directory. While another format is under way it must stay: that one may be about
// to take the lock.
func (n *Node) endFormat(jid string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.formats[jid]--; n.formats[jid] > 0 {
		return
	}
	delete(n.formats, jid)
	if j := n.journals[jid]; j != nil && j.Snapshot().State == storage.NonExistent {
		delete(n.journals, jid)
		delete(n.nameservices, jid)
		if !slices.Contains(n.cfg.Named, jid) {
			n.writers.forget(jid)
		}
	}
}

// open returns the journal of that id. If it is not open, it is opened in the edits directory that dir returns; keep remembers it
// even without a directory of its own.
func (n *Node) open(jid string, dir func() string, keep bool) (*journal.Journal, error) {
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
			o = &opening{done: make(chan struct{})}
			n.opening[jid] = o
			n.mu.Unlock()
			n.openIn(dir(), jid, o, keep)
			return o.j, o.err
		}
		n.mu.Unlock()
		<-o.done
		if o.err != nil || !keep {
			return o.j, o.err
		}
	}
}

func (n *Node) openIn(dir, jid string, o *opening, keep bool) {
	if path.IsAbs(dir) {
		env := n.cfg.Env
		env.FreeKept = func() bool { return n.freeKept(dir) }
		o.j, o.err = journal.OpenJournal(env, jid, path.Join(dir, jid))
	} else { // Java checks the directory of a nameservice when it is first used
		o.err = javaerr.New(javaerr.IllegalArgument, "Journal dir '%s' should be an absolute path", dir)
	}
	problem, exists := o.err, false
	if problem == nil {
		problem = o.j.Snapshot().Problem
	}
	if problem != nil {
		_, err := n.cfg.FS.Stat(path.Join(dir, jid))
		exists = err == nil && storage.CheckNodeType(n.cfg.FS, path.Join(dir, jid)) == nil
	} else if o.j.Snapshot().State == storage.NonExistent && slices.Contains(n.cfg.Named, jid) {
		problem = n.checkEditsDir(dir)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.opening, jid)
	defer close(o.done)
	if o.err == nil && n.closed {
		_ = o.j.Close() // nothing was written
		o.j, o.err = nil, errNodeClosed
		return
	}
	if o.err == nil {
		delete(n.failed, jid)
		delete(n.failedIn, jid)
		if keep || o.j.Snapshot().State != storage.NonExistent {
			n.journals[jid] = o.j
			delete(n.asked, jid)
			return
		}
	}
	n.rememberID(dir, jid, problem, exists)
}

// rememberID remembers the id of a journal that is not open, and for Health why, if it is on disk or the configuration names it: in
// an edits directory that cannot be searched any id fails. n.mu is held.
func (n *Node) rememberID(dir, jid string, problem error, exists bool) {
	if problem != nil && (exists || n.onDisk[jid] != nil || slices.Contains(n.cfg.Named, jid)) {
		if _, known := n.failed[jid]; known || len(n.failed) < maxIDs {
			n.failed[jid], n.failedIn[jid] = problem, dir
		}
	} else if len(n.asked) < maxIDs && len(jid) <= maxFileName {
		n.asked[jid] = true
	}
}

// knows reports whether a journal is on this node's disk or named by its configuration.
func (n *Node) knows(jid string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.journals[jid] != nil || n.failed[jid] != nil || n.onDisk[jid] != nil || slices.Contains(n.cfg.Named, jid)
}

// Failed returns the journals that could not be opened when they were last asked for, with the reason.
func (n *Node) Failed() map[string]error {
	n.mu.Lock()
	defer n.mu.Unlock()
	return maps.Clone(n.failed)
}

// askedIDs returns the ids without a directory that calls have named.
func (n *Node) askedIDs() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return sortedKeys(n.asked)
}
