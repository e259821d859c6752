package servlet

import (
	"time"

	"gojn/jnserver/health"
)

// Page holds the data shown on the status page at /.
type Page struct {
	Address  string // host:port of the RPC server
	Version  string
	Started  time.Time
	Health   health.Node
	InQuorum InQuorum
	// Journals holds the open journals, keyed by journal ID.
	Journals map[string]PageJournal
	// DiskFullSoon is set if the node has warned that a disk that holds edits will soon be full.
	DiskFullSoon bool
	// CertificateEnds is when the HTTPS certificate expires, or zero if there is no certificate.
	CertificateEnds time.Time
	// CertificateSoon is set if the certificate expires soon enough for the node to warn about it.
	CertificateSoon bool
	// Warnings lists the configuration warnings.
	Warnings []string
}

// PageJournal holds the details that the status page shows for one journal.
type PageJournal struct {
	// Promised is the last promised epoch, and WriterEpoch is the last writer's epoch. Each is -1 if unknown.
	Promised, WriterEpoch int64
	// Writer is the address of the NameNode with the latest epoch, or "" if that NameNode has sent no RPC since this
	// node started.
	Writer string
	// LastTxID is the last txid written on this node, and Lag is the number of committed transactions by which the node
	// is behind. Each is -1 if unknown.
	LastTxID, Lag int64
	LastWrite     time.Time // zero if nothing has been written since the node started
	// Segments describes the segments on disk and the gaps between them, in txid order.
	Segments []SegmentRange
	// Syncs has an entry for each minute of the last hour in which edits arrived, oldest first.
	Syncs []SyncMinute
	Peers []PeerProgress
	// Nodes is the number of JournalNodes for the journal, including this node, or 0 if unknown.
	Nodes int
}

// A SegmentRange is a run of consecutive segments in the same state.
type SegmentRange struct {
	State       SegmentState
	First, Last int64
	Segments    int // number of segments; 0 if State is Missing
}

// SegmentState is the state of a segment.
type SegmentState string

// These are the possible states of a [SegmentRange].
const (
	Finalized  SegmentState = "finalized"
	InProgress SegmentState = "in progress"
	Missing    SegmentState = "missing"
	Damaged    SegmentState = "damaged"
)

// A SyncMinute summarizes how long it took to write and sync batches of edits during one minute. Ends is the end of
// that minute, and Most is the 99th percentile.
type SyncMinute struct {
	Ends         time.Time
	Median, Most time.Duration
}

// PeerProgress is the state of another JournalNode at the time it was last polled.
type PeerProgress struct {
	Node  string    // the peer's RPC address
	Asked time.Time // time of the poll; zero if there was no recent poll and the state is unknown
	// Error explains why the poll failed.
	Error     string
	Formatted bool
	// Abstains is set if the peer refuses to promise new epochs or take part in recovery.
	Abstains bool
	// Out explains why the peer receives no edits from the active NameNode. It is set only if that is certain.
	Out      string
	LastTxID int64 // -1 if the peer does not report it, as with a Java JournalNode
	// Behind is the number of transactions by which the peer trailed this node. It is negative if the peer was ahead.
	Behind int64
}
