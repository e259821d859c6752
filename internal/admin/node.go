package admin

import (
	"cmp"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/internal/fault"
	"gojn/jnserver/health"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// A Kind identifies a JournalNode implementation. It is empty if the implementation is unknown.
type Kind string

// The JournalNode implementations.
const (
	Gojn Kind = "gojn"
	Java Kind = "java"
)

// Writing indicates whether a node has a segment open for writing.
type Writing string

// The values of Writing. WritingUnknown applies to a node that does not respond. It also applies to a Java JournalNode
// that may have an in-progress segment but reports no writes since it started. That segment may be left over from
// before a restart, or the node's metrics, which are up to ten seconds old, may not show the writes yet.
const (
	WritingYes     Writing = "yes"
	WritingNo      Writing = "no"
	WritingUnknown Writing = "unknown"
)

// A Node holds the state that one JournalNode reported for one journal. Numeric fields are 0 if unknown, except that
// the epochs of an unformatted or unreadable journal may be -1.
type Node struct {
	Peer    peers.Peer `json:"-"`
	Address string     `json:"node"` // as in dfs.namenode.shared.edits.dir
	URL     string     `json:"url,omitempty"`
	// Reachable is set if the node responded, even with an error.
	Reachable bool `json:"reachable"`
	// Error explains why some or all of the node's state is unknown.
	Error string `json:"error,omitempty"`

	Kind    Kind   `json:"kind,omitempty"`
	Release string `json:"release,omitempty"` // Hadoop release; older Java JournalNodes do not report it
	Version string `json:"version,omitempty"`
	// Namespace comes from the journal's VERSION file. For a Java JournalNode, it contains at most the cluster ID,
	// unless the poll was made by a VersionPoller.
	Namespace Namespace `json:"namespace,omitzero"`

	Formatted bool          `json:"formatted"`
	Votes     bool          `json:"votes"` // whether the node takes part in failovers
	Promised  storage.Epoch `json:"promisedEpoch"`
	Writer    storage.Epoch `json:"writerEpoch"`
	Writing   Writing       `json:"writing"`
	// Segment is the first txid of the in-progress segment.
	Segment   storage.TxID `json:"segment"`
	Last      storage.TxID `json:"lastTxId"`
	Committed storage.TxID `json:"-"`
	// Segments lists the node's finalized segments in ascending order.
	Segments []storage.Range `json:"-"`
	// Listed is set if the node's list of segments could be obtained.
	Listed bool `json:"listed"`
	// Overlap, if not nil, describes two segments on the node that share txids. Listed is then false.
	Overlap *storage.Overlap `json:"-"`
	// Health is the journal's entry in a gojn node's /health response.
	Health *health.Journal `json:"health,omitempty"`
	// Clock is the time of the HTTP response on the node's own clock, or zero if it is unknown.
	Clock time.Time `json:"-"`

	// Storage is the known part of the journal's VERSION file. StorageError explains why a VersionPoller could not get
	// the rest.
	Storage      quorum.Version `json:"-"`
	StorageError string         `json:"-"`
	// NodeFaults are the faults of a gojn node that belong to none of its journals.
	NodeFaults fault.List `json:"-"`
	// SameAs is set if the node is configured twice. It is the address of the earlier entry for the same node.
	SameAs string `json:"-"`
	// NoSuchHost is set if DNS has reported that the node's host name does not exist.
	NoSuchHost bool `json:"-"`
	// ConnectionRefused is set if the node's host is up, but nothing listens on the port.
	ConnectionRefused bool `json:"-"`
	// Forbidden is set if the node's HTTP port denies access to this user or host.
	Forbidden bool `json:"-"`
	// Broken is set if the node has reported that it cannot open the journal.
	Broken bool `json:"-"`
	// TwoInProgress is set if a Java JournalNode cannot list its in-progress segment, because a restart has left
	// another in-progress segment just before it. The next roll resolves the problem.
	TwoInProgress bool `json:"-"`

	processID    string // identifies a gojn process; see peers.Report
	waivesTicket bool   // see health.Node.TicketWaived
	// brokenGojn is set if the error of a Broken node shows that it runs gojn.
	brokenGojn bool
	// lastAfterHealth is a txid that a gojn node's log had reached at or just after its /health response. Last alone
	// may be too low: the node omits a corrupt segment from its segment list, and if it repairs the segment before
	// /health is queried, neither response mentions the segment.
	lastAfterHealth storage.TxID
}

// ErrNotListed explains why the segments of a formatted, reachable node could not be listed.
var ErrNotListed = errors.New("cannot list the node's segments: on a secure cluster, that RPC requires a JournalNode's keytab " +
	"(and Hadoop 3, if the node is a Java JournalNode)")

// Since returns the age of a time that the node has reported, or 0 if the age is unknown.
func (n Node) Since(t time.Time) time.Duration { return elapsed(t, n.Clock) }

// VotingState returns the node's voting state, which determines its role in a failover.
func (n Node) VotingState() quorum.VotingState {
	switch {
	case n.Error != "" || !n.Formatted:
		return quorum.Silent
	case !n.Votes:
		return quorum.Abstains
	case n.Writer == 0:
		return quorum.VotesWithoutEdits
	}
	return quorum.VotesWithEdits
}

// QuorumNode converts the node's state to the form used by package quorum.
func (n Node) QuorumNode() quorum.Node {
	a := quorum.Node{Name: n.Address, Error: n.Error, VotingState: n.VotingState(), Promised: n.Promised, Writer: n.Writer,
		Segment: n.Segment, Last: n.Last, Committed: n.Committed, Faults: n.faults(), Unformatted: n.unformatted()}
	if n.Writing != WritingUnknown {
		a.Writing = quorum.VerdictOf(n.Writing == WritingYes)
	}
	for _, s := range n.Segments {
		a.FinalizedEnds = append(a.FinalizedEnds, s.Last)
	}
	return a
}

func (n Node) unformatted() bool {
	return n.Error == "" && !n.Formatted && (n.Health == nil || n.Health.OpenError == "")
}

// faults returns the faults that can be inferred from this node alone, including its failure to respond.
func (n Node) faults() (list fault.List) {
	if n.Health != nil {
		list = slices.Clone(n.Health.Faults)
	}
	add := func(kind fault.Kind, text string) { list = list.With(kind, errors.New(text)) }
	switch {
	case n.SameAs != "":
		add(fault.ListedTwice, "is the same node as "+n.SameAs)
	case n.ConnectionRefused:
		add(fault.NotRunning, "is not running: nothing is listening on its port ("+n.Error+")")
	case n.TwoInProgress:
		add(fault.AwaitsRoll, "cannot list its in-progress segment until the next roll, "+
			"because a second in-progress segment is left over from before its restart")
	case n.Broken && (n.Health == nil || n.Health.OpenError == ""):
		add(fault.KindOfReadErrorText(n.Error), "cannot read its journal: "+javaerr.Plain(n.Error))
	case n.Error != "" && !n.Broken:
		add(fault.Silent, n.Error)
	case n.unformatted():
		add(fault.Unformatted, quorum.NotFormatted.Text)
	}
	if n.Overlap != nil {
		add(fault.Overlap, "has the overlapping segments "+n.Overlap.Older+" and "+n.Overlap.Newer)
	}
	list = append(list, n.NodeFaults...)
	if n.Health != nil && n.Health.Volatile != "" {
		list = append(list, fault.Volatile.Errorf("%s", n.Health.Volatile))
	}
	return list
}

// NodeJournals converts the node's state to the form that package quorum uses to plan the undoing of a format.
func (n Node) NodeJournals() quorum.NodeJournals {
	h := cmp.Or(n.Health, &health.Journal{})
	if n.Error != "" || h.OpenError != "" {
		return quorum.NodeJournals{Name: n.Address, Silent: true}
	}
	s := storage.Summary{NamespaceID: n.Namespace.ID, ClusterID: n.Namespace.ClusterID,
		Votes: n.Votes, Promised: n.Promised, Writer: n.Writer, First: n.Segment, Last: max(n.Last, n.Segment)}
	if count := len(n.Segments); count > 0 {
		s.First = n.Segments[0].First
		s.Last = max(s.Last, n.Segments[count-1].Last)
	}
	return quorum.NodeJournals{Name: n.Address, Now: s, Kept: h.Kept}
}

// withUnreadableEpochs returns the node with an error if its /jmx has -1 for an epoch, because its other numbers then mean
// nothing. A healthy Java JournalNode also reports -1 for ten seconds after a format, so only a gojn node is known to be Broken.
func (n Node) withUnreadableEpochs() Node {
	if n.Error != "" || !n.Formatted || min(n.Promised, n.Writer) >= 0 {
		return n
	}
	failed := Node{Peer: n.Peer, Address: n.Address, URL: n.URL, Reachable: true, Kind: n.Kind, Release: n.Release, Version: n.Version,
		Writing: WritingUnknown, Health: n.Health}
	switch {
	case n.Health != nil && n.Health.OpenError != "":
		failed.Broken = true
		failed.Error = n.Health.OpenError
	case n.Listed: // The node could read its journal.
		return n
	default:
		failed.Error = "reports no epoch in /jmx, which is normal only just after a format: " +
			"for details, run 'journalnode status' on a JournalNode's host, as a user who can read the keytab"
	}
	return failed
}

// IsGojn reports whether the node is known to run gojn. Unlike Kind, it also works for a node that cannot open the
// journal.
func (n Node) IsGojn() bool { return n.Kind == Gojn || n.Health != nil || n.brokenGojn }

// SameProcess reports whether both responses are known to come from the same gojn process.
func (n Node) SameProcess(other Node) bool {
	return n.processID != "" && n.processID == other.processID
}

// Has reports whether the node lists a finalized segment with exactly the given range.
func (n Node) Has(segment storage.Range) bool {
	_, found := slices.BinarySearchFunc(n.Segments, segment, storage.CompareRanges)
	return found
}

// Is reports whether name, a host or host:port, refers to the node. Either host name may omit the domain, so jn1
// matches jn1.example.com.
func (n Node) Is(name string) bool {
	if n.IsExactly(name) {
		return true
	}
	host, port, err := net.SplitHostPort(name)
	if err != nil {
		host, port = name, strconv.Itoa(n.Peer.Port)
	}
	if host == "" || port != strconv.Itoa(n.Peer.Port) {
		return false
	}
	abbreviates := func(short, long string) bool {
		prefix := strings.ToLower(strings.TrimSuffix(short, ".")) + "."
		return net.ParseIP(long) == nil && strings.HasPrefix(strings.ToLower(long)+".", prefix)
	}
	return abbreviates(host, n.Peer.Host) || abbreviates(n.Peer.Host, host)
}

// IsExactly is like Is, but does not allow the domain to be left out.
func (n Node) IsExactly(name string) bool {
	return strings.EqualFold(name, n.Address) || strings.EqualFold(name, n.Peer.Host)
}

// EndUnknown reports whether the node may have more transactions than it reported. If its segments could not be listed,
// Last comes from metrics that are up to ten seconds old. If its in-progress segment is corrupt, that segment is
// missing from the list.
func (n Node) EndUnknown() bool { return !n.Listed || n.openSegmentDamage() != "" }

// openSegmentDamage describes the corruption in the node's newest segment, if that segment is in progress and corrupt.
// Otherwise it returns "". Older in-progress segments are ignored because they block neither writes nor rolls.
func (n Node) openSegmentDamage() string {
	if n.Health == nil {
		return ""
	}
	for _, d := range n.Health.DamagedSegments {
		s, ok := storage.ParseSegmentName(d.Name)
		afterFinalized := len(n.Segments) == 0 || s.First > n.Segments[len(n.Segments)-1].Last
		if ok && s.InProgress && s.First >= n.Segment && afterFinalized {
			return d.Name + ": " + d.Reason
		}
	}
	return ""
}
