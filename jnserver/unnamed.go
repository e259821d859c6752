package jnserver

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"slices"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/health"
	"gojn/jnserver/journal"
	pb "gojn/qjournalpb"
	"gojn/storage"
)

// If the configuration names some journals, any other journal is called unnamed. An unnamed journal may be a copy that
// an operator has set aside, so the node neither locks nor modifies it until a client requests it. It may also belong
// to a nameservice that this node's configuration omits, so the node still asks the peers whether a NameNode is writing
// to it.

// isUnnamed reports whether Config.Named is non-empty and does not contain jid.
func (n *Node) isUnnamed(jid string) bool {
	return len(n.cfg.Named) > 0 && !slices.Contains(n.cfg.Named, jid)
}

// readClosedJournal reads the state of the journal at root without locking it. It returns an error if the journal's
// VERSION file or epochs cannot be read.
func (n *Node) readClosedJournal(root string) (storage.Contents, error) {
	c, err := storage.ViewOf(n.cfg.FS, root).Contents()
	if errors.Is(err, storage.ErrInterrupted) {
		// The original message says that a restart resolves this, which is not true of a journal that stays closed.
		err = javaerr.New(javaerr.IOException,
			"%s is in the middle of an upgrade, rollback or format, which a NameNode's call completes or undoes", root)
	}
	if err == nil && errors.Is(c.VersionErr, fs.ErrNotExist) {
		err = javaerr.New(javaerr.JournalNotFormatted, "Journal %s not formatted: %w", root, c.VersionErr)
	}
	return c, cmp.Or(err, c.VersionErr, c.PromisedErr, c.WriterErr)
}

// recordClosedJournal records the storage info and promised epoch of a journal found at startup, without opening the
// journal.
func (n *Node) recordClosedJournal(f Found) error {
	c, err := n.readClosedJournal(path.Join(f.Dir, f.JournalID))
	n.mu.Lock()
	defer n.mu.Unlock()
	if c.VersionErr == nil {
		n.closedJournalInfo[f.JournalID] = c.Info
	}
	if slices.ContainsFunc(c.Segments, func(s storage.Segment) bool { return s.InProgress }) {
		n.closedJournalEpochs[f.JournalID] = max(c.Promised, c.Writer)
	}
	return cmp.Or(err, c.CommittedErr)
}

// closedJournalState builds the getJournalState response for a closed journal that is on disk but not in Config.Named.
// For any other journal, found is false. gojn nodes poll each other about all their journals, and those polls must not
// open the journal.
func (n *Node) closedJournalState(jid, nsID string) (resp *pb.GetJournalStateResponseProto, found bool, err error) {
	if !n.isUnnamed(jid) || n.journalIfOpen(jid) != nil || journal.CheckJournalID(jid) != nil {
		return nil, false, nil //nolint:nilerr // the caller then opens the journal, which rejects an invalid ID
	}
	root := path.Join(n.editsDir(jid, nsID), jid)
	if _, err := n.cfg.FS.Stat(root); err != nil || !path.IsAbs(root) {
		return nil, false, nil //nolint:nilerr // the caller may then open the journal, as there is no usable directory to lock
	}
	c, err := n.readClosedJournal(root)
	resp = &pb.GetJournalStateResponseProto{
		LastPromisedEpoch: new(uint64(c.Promised)),
		HttpPort:          new(n.cfg.HTTPPort),
		FromURL:           new(n.cfg.HTTPURL),
	}
	var last storage.TxID // a lower bound, because the in-progress segment is not scanned
	for _, s := range c.Segments {
		last = max(last, s.Last)
	}
	pb.SetVote(resp, votingState(&journal.Snapshot{Vote: storage.Vote{Withheld: c.Withheld}, Writer: c.Writer}))
	pb.SetWriting(resp, false)
	pb.SetProgress(resp, uint64(c.Writer), uint64(last))
	return resp, true, err
}

// closedJournalsHealth returns the health, keyed by ID, of the journals that were left closed at startup because they
// are not in Config.Named. The caller replaces the entries of journals that have been opened since.
func (n *Node) closedJournalsHealth() map[string]health.Journal {
	found := n.Found()
	byID := make(map[string]health.Journal)
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, f := range found {
		if n.isUnnamed(f.JournalID) {
			byID[f.JournalID] = health.Journal{Formatted: true, Promised: n.closedJournalEpochs[f.JournalID]}
		}
	}
	return byID
}

// markRequested records that a NameNode has requested a journal that is not in Config.Named. The caller must exclude
// calls from gojn processes. Calls of InterQJournalProtocol are ignored, because they come from Java JournalNodes.
func (n *Node) markRequested(jid, method string) {
	fromJavaPeer := method == "getEditLogManifestFromJournal" || method == "getStorageInfo"
	if n.isUnnamed(jid) && !fromJavaPeer && n.isKnownJournal(jid) {
		n.writers.mu.Lock()
		defer n.writers.mu.Unlock()
		n.writers.forJournal(jid).requested = true
	}
}
