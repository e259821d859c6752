package jnserver

import (
	"cmp"
	"path"
	"slices"
	"time"

	"gojn/internal/core/storage"
	"gojn/internal/fault"
	"gojn/jnserver/journal"
)

// JournalHealth is the state of one journal for health checks.
type JournalHealth struct {
	JournalID string
	Formatted bool
	// Unused: the configuration names other journals, and no NameNode has called for this one since the start. Its faults are none of
	// the node's.
	Unused bool
	// Faults are the errors below and the Bad segments, each with its kind.
	Faults fault.List
	// OpenError is why the journal, or one of its small files, cannot be read; nil if it can.
	OpenError error
	// Bad are the segments that cannot be trusted here.
	Bad []journal.BadSegment
	// Newest is the newest segment if its file was removed, replaced or cut under this process; else its Name is "". Bad has it too.
	Newest journal.BadSegment
	// VoteError is why this node takes no part in elections and recoveries; nil if it does.
	VoteError error
	// Space is what is known of the space on the disk; its Problem is nil if there is enough.
	Space journal.Space
	// DiskError is why the disk takes no write although it may have room; nil if it does.
	DiskError error
	// PurgeOverdue: for days the journal has had more edits than NameNodes keep, and none has asked this process for a purge.
	PurgeOverdue bool
	// Participation is whether the writer's segment is open here. It need not be: the next roll opens one.
	Participation Participation
	// WriterError is why a writer was refused here, if an operator has to fix that; nil if none was, or if the cause is gone.
	WriterError error
	// Refused are the causes for which calls were refused, the latest last, maxRefusals at most.
	Refused []Refusal
	// RefusedCalls counts all refused calls since the start.
	RefusedCalls int64
	// Promised is the epoch that a NameNode was promised last, at any time: that one may still be the writer. 0 if none was,
	// or if the journal is not open and has no segment in progress.
	Promised storage.Epoch
	// Writer is the address, without port, of the NameNode that was promised an epoch or has started a segment last; "" if none has
	// since the start.
	Writer string
	// LastCall is the latest call of a writer that was accepted since the start; zero if none was.
	LastCall WriterCall
	// OldestTxID is where the edits begin, 0 if there are none. LastPurge is when a writer last asked for a purge, whether or not that
	// removed anything; zero if none has since the start.
	OldestTxID storage.TxID
	LastPurge  time.Time
	// AskedForPurged are the NameNodes that need edits before OldestTxID.
	AskedForPurged []PurgedRequest

	root string // the journal's directory, "" if it is not known yet
}

// Health returns the state of every journal that is open, could not be opened when it was last asked for, is named by the
// configuration, or waits for a call because it is not named, sorted by id. It waits for no disk and no writer.
func (n *Node) Health() []JournalHealth {
	byID := n.closedHealth()
	for _, jid := range n.cfg.Named {
		byID[jid] = JournalHealth{}
	}
	for jid, err := range n.Failed() {
		byID[jid] = JournalHealth{OpenError: unreadable(err, n.rootOf(jid))}
	}
	notOpen, open := n.foundIDs(), make(map[string]*journal.Journal)
	for _, j := range n.allJournals() { // after the others: one of them may have been opened meanwhile
		s := j.Snapshot()
		open[j.ID()] = j
		byID[j.ID()] = JournalHealth{
			Formatted:  s.Formatted(),
			OpenError:  unreadable(cmp.Or(s.Problem, s.Suspicion, s.EpochErr, s.CommittedErr), s.Root),
			Bad:        s.Bad,
			VoteError:  j.VoteError(),
			Space:      s.Space,
			Promised:   max(s.Promised, s.Writer),
			OldestTxID: oldestTxID(s),
			root:       s.Root,
		}
		notOpen = slices.DeleteFunc(notOpen, func(jid string) bool { return jid == j.ID() })
	}
	var list []JournalHealth
	for _, jid := range sortedKeys(byID) {
		h := byID[jid]
		h.JournalID, h.Unused = jid, n.unnamed(jid)
		if h.root == "" {
			h.root = n.rootOf(jid)
		}
		n.writers.addTo(&h, open[jid])
		h.Faults = h.faults(open[jid])
		switch {
		case h.Participation.Writing:
		case h.OpenError != nil:
			h.Participation.Reason = "it cannot be read: " + h.OpenError.Error()
		case slices.Contains(notOpen, jid) && h.Unused:
			h.Participation.Reason = "the configuration does not name it, and no NameNode has called for it"
		case slices.Contains(notOpen, jid):
			h.Participation.Reason = "it is on the disk and not open yet"
		case !h.Formatted:
			h.Participation.Reason = "it is not formatted here"
		}
		list = append(list, h)
	}
	return list
}

// faults gives each error its kind. j is nil if the journal is not open.
func (h JournalHealth) faults(j *journal.Journal) (list fault.List) {
	list = list.With(fault.DiskFails, h.DiskError).With(fault.DiskFull, h.Space.Problem).With(fault.Unreadable, h.OpenError).
		With(fault.RefusedWriter, h.WriterError).With(fault.Wiped, h.VoteError)
	for _, b := range h.Bad {
		kind := fault.Damaged
		switch segs := j.Snapshot().Segments; {
		case b.Name == h.Newest.Name && h.Participation.Writing:
			kind = fault.OpenSegmentCut
		case len(segs) > 0 && segs[len(segs)-1].InProgress && segs[len(segs)-1].Name == b.Name:
			kind = fault.OpenDamaged
		}
		list = append(list, fault.Fault{Kind: kind, Text: b.Name + ": " + b.Why()})
	}
	slices.SortStableFunc(list, fault.Compare)
	return list
}

// rootOf is the directory of a journal that is not open, "" if that depends on the nameservice of the next call.
func (n *Node) rootOf(jid string) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if dir, ok := n.failedIn[jid]; ok {
		return path.Join(dir, jid)
	}
	if len(n.cfg.EditsDirByNameservice) == 0 {
		return path.Join(n.cfg.EditsDir, jid)
	}
	return ""
}

// Asked returns ids of journals that calls have named and that are neither on this node's disk nor named by its configuration. They
// are at most 16, as clients choose them.
func (n *Node) Asked() []string {
	ids := slices.DeleteFunc(n.askedIDs(), func(jid string) bool { return slices.Contains(n.cfg.Named, jid) })
	return ids[:min(len(ids), 16)]
}
