package jnserver

import (
	"cmp"
	"path"
	"slices"
	"time"

	"gojn/internal/fault"
	"gojn/jnserver/journal"
	"gojn/storage"
)

// JournalHealth is the state of one journal for health checks.
type JournalHealth struct {
	JournalID string
	Formatted bool
	// Unused is set if the configuration names only other journals and no NameNode has requested this journal since
	// startup. The faults of an unused journal do not make the node unhealthy.
	Unused bool
	// Faults lists the errors and bad segments of the fields below, classified by kind.
	Faults fault.List
	// OpenError is non-nil if the journal or one of its metadata files cannot be read.
	OpenError error
	// Bad lists the segments whose local copy is corrupt, missing, or otherwise untrustworthy.
	Bad []journal.BadSegment
	// Newest describes the newest segment if its file was removed, replaced, or truncated while the node was running.
	// The segment then also appears in Bad. Otherwise Newest.Name is empty.
	Newest journal.BadSegment
	// VoteError is non-nil if this node refuses to take part in failovers, that is, in newEpoch and recovery.
	VoteError error
	// Space describes the free disk space. Space.Problem is nil if there is enough.
	Space journal.Space
	// DiskError is non-nil if the disk hangs, or rejects writes for a reason other than lack of space.
	DiskError error
	// PurgeOverdue is set if the journal has held more edits than NameNodes retain by default for over two days, and
	// this process has received no purge request in the last two days.
	PurgeOverdue bool
	// Participation indicates whether the active NameNode is writing to this node. A node that receives no edits is not
	// necessarily faulty, because the NameNode tries it again at the next roll.
	Participation Participation
	// WriterError is non-nil if the node refused a NameNode's attempt to write for a reason that an operator must fix.
	// It becomes nil again when the cause is gone.
	WriterError error
	// Refused lists up to 16 recent causes of refused calls, oldest first.
	Refused []Refusal
	// RefusedCalls is the number of refusals recorded since startup.
	RefusedCalls int64
	// Promised is the last promised epoch, even if it was promised before startup, since its NameNode may still be
	// active. It is zero if no epoch was promised, or if the journal is closed and has no in-progress segment.
	Promised storage.Epoch
	// Writer is the address, without the port, of the NameNode that most recently obtained an epoch or started a
	// segment. It is empty if no NameNode has done so since startup.
	Writer string
	// LastCall is the most recent successful call from an active NameNode, or zero if there has been none since
	// startup.
	LastCall WriterCall
	// OldestTxID is the first txid of the oldest segment, or zero if there are no segments.
	OldestTxID storage.TxID
	// LastPurge is the time of the last successful purgeLogs call, even if it removed nothing. It is zero if there has
	// been none since startup.
	LastPurge time.Time
	// AskedForPurged lists the requests of NameNodes that need edits older than OldestTxID.
	AskedForPurged []PurgedRequest

	root   string // the journal's directory, "" if it is not known yet
	denied error  // non-nil if the node may not read a finalized segment
}

// Health returns the health of the node's journals, sorted by ID. It covers journals that are open, that failed to
// open, that are in Config.Named, or that were left closed at startup because they are not in Config.Named. Health
// never blocks on disk I/O or on a running write.
func (n *Node) Health() []JournalHealth {
	byID := n.closedJournalsHealth()
	for _, jid := range n.cfg.Named {
		byID[jid] = JournalHealth{}
	}
	for jid, err := range n.Failed() {
		byID[jid] = JournalHealth{OpenError: readFault(err, n.rootOf(jid))}
	}
	notOpen := n.foundIDs()
	open := make(map[string]*Journal)
	// Open journals are added last, because a journal listed above may have been opened in the meantime.
	for _, j := range n.allJournals() {
		s := j.Snapshot()
		open[j.ID()] = j
		byID[j.ID()] = JournalHealth{
			Formatted:  s.Formatted(),
			OpenError:  readFault(cmp.Or(s.Problem, s.Suspicion, s.EpochErr, s.CommittedErr), s.Root),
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
		h.JournalID = jid
		h.Unused = n.isUnnamed(jid)
		if h.root == "" {
			h.root = n.rootOf(jid)
		}
		n.writers.addTo(&h, open[jid])
		h.Faults = h.faults(open[jid])
		switch {
		case h.Participation.Writing:
		case h.OpenError != nil:
			h.Participation.Reason = "the journal cannot be read: " + h.OpenError.Error()
		case slices.Contains(notOpen, jid) && h.Unused:
			h.Participation.Reason = "the journal is not in the configuration, and no NameNode has requested it"
		case slices.Contains(notOpen, jid):
			h.Participation.Reason = "the journal exists on disk but is not open yet"
		case !h.Formatted:
			h.Participation.Reason = "the journal is not formatted on this node"
		}
		list = append(list, h)
	}
	return list
}

// faults classifies the errors and bad segments in h and returns them sorted. j is nil if the journal is not open.
func (h JournalHealth) faults(j *Journal) (list fault.List) {
	list = list.With(fault.DiskFails, h.DiskError)
	list = list.With(fault.DiskFull, h.Space.Problem)
	list = list.With(fault.Unreadable, h.OpenError)
	list = list.With(fault.RefusedWriter, h.WriterError)
	list = list.With(fault.Wiped, h.VoteError)
	list = list.With(fault.SegmentDenied, h.denied)
	for _, b := range h.Bad {
		kind := fault.Damaged
		segs := j.Snapshot().Segments
		switch {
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

// rootOf returns the directory of a journal that is not open, or "" if the directory depends on which nameservice the
// next call specifies.
func (n *Node) rootOf(jid string) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if dir, ok := n.failedDirs[jid]; ok {
		return path.Join(dir, jid)
	}
	if len(n.cfg.EditsDirByNameservice) == 0 {
		return path.Join(n.cfg.EditsDir, jid)
	}
	return ""
}

// Asked returns the IDs of journals that clients have requested but that are neither on disk nor in the configuration.
// It returns at most 16, because clients can send arbitrary IDs.
func (n *Node) Asked() []string {
	ids := slices.DeleteFunc(n.nonexistentIDs(), func(jid string) bool { return slices.Contains(n.cfg.Named, jid) })
	return ids[:min(len(ids), 16)]
}
