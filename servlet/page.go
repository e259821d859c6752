package servlet

import "time"

// Page is what the page at / shows: what /health and /in-quorum answer, and more. It is made from memory.
type Page struct {
	Address  string // host:port of the RPC server
	Version  string
	Started  time.Time
	Health   Health
	InQuorum InQuorum
	// Journals are the open journals, by id.
	Journals map[string]PageJournal
	// DiskFullSoon: the log has announced that a disk of the edits will be full soon.
	DiskFullSoon bool
	// CertificateEnds is when that of the HTTPS port expires; zero without one.
	CertificateEnds time.Time
	// CertificateSoon: the log warns that it does soon.
	CertificateSoon bool
	// Warnings are the warnings about the configuration.
	Warnings []string
}

// PageJournal is one journal of a Page.
type PageJournal struct {
	// Promised and WriterEpoch are the epochs of the last promise and of the last writer; -1 if they are not known.
	Promised, WriterEpoch int64
	// Writer is the address of the NameNode with the last epoch; "" if it has not called since the start.
	Writer string
	// LastTxID is the last transaction written here, Lag how many committed ones are not here; -1 if that is not known.
	LastTxID, Lag int64
	LastWrite     time.Time // zero if none since the start
	// Segments are what is on disk and what is missing in between, ascending.
	Segments []SegmentRange
	// Syncs are the minutes of the last hour in which edits came, ascending.
	Syncs []SyncMinute
	Peers []PeerProgress
	// Nodes is how many nodes the journal has, this one included; 0 if that is not known.
	Nodes int
}

// SegmentRange is one or more segments in a row that are in the same state.
type SegmentRange struct {
	State       SegmentState
	First, Last int64
	Segments    int // 0 if missing
}

// SegmentState is the state of a segment.
type SegmentState string

// The states.
const (
	Finalized  SegmentState = "finalized"
	InProgress SegmentState = "in progress"
	Missing    SegmentState = "missing"
	Damaged    SegmentState = "damaged"
)

// SyncMinute is how long writing and syncing a batch took in the minute that ended then: the median and the 99th percentile.
type SyncMinute struct {
	Ends         time.Time
	Median, Most time.Duration
}

// PeerProgress is how far another node was when it was asked last.
type PeerProgress struct {
	Node  string    // its RPC address
	Asked time.Time // zero: it has not been asked lately, and nothing is known
	// Error is why it gave no answer.
	Error     string
	Formatted bool
	// Abstains: it does not vote.
	Abstains bool
	// Out is why it gets none of the writer's edits, if that is certain.
	Out      string
	LastTxID int64 // -1: it does not say, as Java's node
	// Behind is how many transactions this node had and the other had not; negative if the other one had more.
	Behind int64
}
