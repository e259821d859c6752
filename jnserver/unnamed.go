package jnserver

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"slices"

	"google.golang.org/protobuf/proto"

	"gojn/internal/base/javaerr"
	"gojn/internal/core/storage"
	"gojn/jnserver/journal"
	pb "gojn/qjournalpb"
)

// Where the configuration names journals, any other one may be a copy that an operator has set aside, or that of a nameservice which
// these site files leave out. So it is only read until somebody calls for it, and the other nodes are still asked whether it has a
// writer.

// unnamed reports whether the configuration names journals, and not this one.
func (n *Node) unnamed(jid string) bool {
	return len(n.cfg.Named) > 0 && !slices.Contains(n.cfg.Named, jid)
}

// readUnnamed reads a journal without its lock. The error is why the journal could not name its promise if it were open.
func (n *Node) readUnnamed(root string) (storage.Contents, error) {
	c, err := storage.ViewOf(n.cfg.FS, root).Contents()
	if errors.Is(err, storage.ErrInterrupted) { // whose text promises more of a start
		err = javaerr.New(javaerr.IOException,
			"%s is in the middle of an upgrade, rollback or format, which a NameNode's call completes or undoes", root)
	}
	if err == nil && errors.Is(c.VersionErr, fs.ErrNotExist) {
		err = javaerr.New(javaerr.JournalNotFormatted, "Journal %s not formatted: %w", root, c.VersionErr)
	}
	return c, cmp.Or(err, c.VersionErr, c.PromisedErr, c.WriterErr)
}

// readFound is OpenFound for a journal that stays closed.
func (n *Node) readFound(f Found) error {
	c, err := n.readUnnamed(path.Join(f.Dir, f.JournalID))
	n.mu.Lock()
	defer n.mu.Unlock()
	if c.VersionErr == nil {
		n.closedInfo[f.JournalID] = c.Info
	}
	if slices.ContainsFunc(c.Segments, func(s storage.Segment) bool { return s.InProgress }) {
		n.leftOpen[f.JournalID] = max(c.Promised, c.Writer)
	}
	return cmp.Or(err, c.CommittedErr)
}

// closedState answers getJournalState of a gojn process for an unnamed journal that is on disk and not open; found is false for any other.
// The nodes ask each other so about all that they have, which must not open it.
func (n *Node) closedState(jid, nsID string) (answer *pb.GetJournalStateResponseProto, found bool, err error) {
	if !n.unnamed(jid) || n.openJournal(jid) != nil || journal.CheckJournalID(jid) != nil {
		return nil, false, nil //nolint:nilerr // opening refuses a bad id
	}
	root := path.Join(n.editsDir(jid, nsID), jid)
	if _, err := n.cfg.FS.Stat(root); err != nil || !path.IsAbs(root) {
		return nil, false, nil //nolint:nilerr // then opening locks nothing, and has the error
	}
	c, err := n.readUnnamed(root)
	answer = &pb.GetJournalStateResponseProto{
		LastPromisedEpoch: proto.Uint64(uint64(c.Promised)),
		HttpPort:          proto.Uint32(n.cfg.HTTPPort),
		FromURL:           proto.String(n.cfg.HTTPURL),
	}
	var last storage.TxID // at least: the segment in progress is not read
	for _, s := range c.Segments {
		last = max(last, s.Last)
	}
	pb.SetVote(answer, vote(&journal.Snapshot{Vote: storage.Vote{Withheld: c.Withheld}, Writer: c.Writer}))
	pb.SetWriting(answer, false)
	pb.SetProgress(answer, uint64(c.Writer), uint64(last))
	return answer, true, err
}

// closedHealth returns the health of the unnamed journals that were found at the start, as it is while they are not open.
func (n *Node) closedHealth() map[string]JournalHealth {
	found, byID := n.Found(), make(map[string]JournalHealth)
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, f := range found {
		if n.unnamed(f.JournalID) {
			byID[f.JournalID] = JournalHealth{Formatted: true, Promised: n.leftOpen[f.JournalID]}
		}
	}
	return byID
}

// calledFor notes a call that does not come from a gojn process. Only Java's JournalNodes make those of InterQJournalProtocol.
func (n *Node) calledFor(jid, method string) {
	if n.unnamed(jid) && method != "getEditLogManifestFromJournal" && method != "getStorageInfo" && n.knows(jid) {
		n.writers.mu.Lock()
		defer n.writers.mu.Unlock()
		n.writers.of(jid).calledFor = true
	}
}
