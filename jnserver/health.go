package jnserver

import (
	"cmp"
	"path"
	"slices"

	"gojn/internal/fault"
	"gojn/jnserver/health"
	"gojn/jnserver/journal"
)

// problems collects the errors of a journal. Unlike their texts in health.Journal, they still carry their kinds of fault.
type problems struct {
	open   error // the journal or one of its metadata files cannot be read
	disk   error // the disk hangs, or rejects writes for a reason other than lack of space
	space  error
	writer error // a NameNode was refused for a reason that an operator must fix
	vote   error
	denied error // the node may not read a finalized segment
	// bad lists the segments whose local copy is corrupt, missing, or otherwise untrustworthy.
	bad []journal.BadSegment
}

// Health returns the health of the node's journals, sorted by ID. It covers journals that are open, that failed to
// open, that are in Config.Named, or that were left closed at startup because they are not in Config.Named. Health
// never blocks on disk I/O or on a running write.
func (n *Node) Health() []health.Journal { return n.HealthOf(AllJournals) }

// A Selection is the ID of the only journal that a caller is interested in, or AllJournals.
type Selection string

// AllJournals selects every journal.
const AllJournals Selection = ""

// Has reports whether the journal is selected.
func (s Selection) Has(jid string) bool { return s == AllJournals || string(s) == jid }

// JournalsOf is like Journals, for the selected journals.
func (n *Node) JournalsOf(only Selection) []*Journal {
	return slices.DeleteFunc(n.allJournals(only), func(j *Journal) bool { return journal.Opening(j.Snapshot()) })
}

// HealthOf is like Health, for the selected journals.
func (n *Node) HealthOf(only Selection) []health.Journal {
	byID := n.closedJournalsHealth()
	for _, jid := range n.cfg.Named {
		if only.Has(jid) {
			byID[jid] = health.Journal{}
		}
	}
	found := make(map[string]problems)
	for jid, err := range n.Failed() {
		byID[jid] = health.Journal{}
		found[jid] = problems{open: readFault(err, n.rootOf(jid))}
	}
	onDisk := n.foundIDs()
	open := make(map[string]*Journal)
	// Open journals are added last, because a journal listed above may have been opened in the meantime.
	for _, j := range n.allJournals(only) {
		s := j.Snapshot()
		open[j.ID()] = j
		byID[j.ID()] = health.Journal{
			Formatted:   s.Formatted(),
			Space:       SpaceHealth(s.Space),
			Promised:    max(s.Promised, s.Writer),
			OldestTxID:  oldestTxID(s),
			Directory:   s.Root,
			VoteAllowed: s.Vote.Granted != "",
		}
		found[j.ID()] = problems{
			open:  readFault(cmp.Or(s.Problem, s.Suspicion, s.EpochErr, s.CommittedErr), s.Root),
			space: s.Space.Problem,
			vote:  j.VoteError(),
			bad:   s.Bad,
		}
	}
	var list []health.Journal
	for _, jid := range sortedKeys(byID) {
		if !only.Has(jid) {
			continue
		}
		h, p := byID[jid], found[jid]
		isClosed := open[jid] == nil && slices.Contains(onDisk, jid)
		h.JournalID = jid
		h.Unused = n.isUnnamed(jid)
		if h.Directory == "" {
			h.Directory = n.rootOf(jid)
		}
		n.writers.addTo(&h, &p, open[jid])
		p.addTo(&h, open[jid])
		switch {
		case h.Writing:
		case h.OpenError != "":
			h.NotWriting = "the journal cannot be read: " + h.OpenError
		case isClosed && h.Unused:
			h.NotWriting = "the journal is not in the configuration, and no NameNode has requested it"
		case isClosed:
			h.NotWriting = "the journal exists on disk but is not open yet"
		case !h.Formatted:
			h.NotWriting = "the journal is not formatted on this node"
		}
		list = append(list, h)
	}
	return list
}

// addTo describes the problems in h, and classifies them in h.Faults. j is nil if the journal is not open.
func (p problems) addTo(h *health.Journal, j *Journal) {
	h.DiskError = h.AddFault(fault.DiskFails, p.disk)
	h.SpaceError = h.AddFault(fault.DiskFull, p.space)
	h.OpenError = h.AddFault(fault.Unreadable, p.open)
	h.WriterError = h.AddFault(fault.RefusedWriter, p.writer)
	h.VoteError = h.AddFault(fault.Wiped, p.vote)
	h.AddFault(fault.SegmentDenied, p.denied)
	for _, b := range p.bad {
		kind := fault.Damaged
		segs := j.Snapshot().Segments
		switch {
		case b.Name == h.Newest.Name && h.Writing:
			kind = fault.OpenSegmentCut
		case len(segs) > 0 && segs[len(segs)-1].InProgress && segs[len(segs)-1].Name == b.Name:
			kind = fault.OpenDamaged
		}
		h.Faults = append(h.Faults, fault.Fault{Kind: kind, Text: b.Name + ": " + b.Why()})
		h.DamagedSegments = append(h.DamagedSegments, damagedSegment(b))
	}
	slices.SortStableFunc(h.Faults, fault.Compare)
}

func damagedSegment(b journal.BadSegment) health.DamagedSegment {
	return health.DamagedSegment{Name: b.Name, Reason: b.Why(), RepairFailed: b.NotRepaired != nil}
}

// SpaceHealth describes the capacity of a journal's file system. It returns nil if that has not been measured.
func SpaceHealth(s journal.Space) *health.Space {
	if s.AsOf.IsZero() {
		return nil
	}
	return &health.Space{
		FreeBytes:    s.Free.FreeBytes,
		TotalBytes:   s.Free.TotalBytes,
		FreeInodes:   s.Free.FreeInodes,
		TotalInodes:  s.Free.TotalInodes,
		ReserveBytes: s.Reserve.Left,
		AsOf:         s.AsOf,
		InMemory:     s.Free.InMemory(),
	}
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
