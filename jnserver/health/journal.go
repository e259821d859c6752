package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gojn/internal/fault"
	"gojn/storage"
)

// A Journal is the health of one journal on one node. See [Journal.OK] for when it is degraded.
type Journal struct {
	JournalID string `json:"jid"`
	// Status is "ok" or "degraded". The handler sets it.
	Status    string `json:"status"`
	Formatted bool   `json:"formatted"`
	// Locked reports whether the node has locked the journal's directory, which it may do even if the journal is not
	// formatted. An admin command cannot modify a locked directory until the node is stopped.
	Locked bool `json:"locked,omitempty"`
	// Unused is set if the configuration names only other journals and no NameNode has used this journal since the node
	// started. The faults of an unused journal do not make the node degraded.
	Unused bool `json:"unused,omitempty"`
	// RetiredAt is the time at which an operator ran "journalnode retire" for this journal, or zero if a NameNode has called since.
	RetiredAt time.Time `json:"retiredAt,omitzero"`
	// MovedAside is set only if the journal is not formatted. It names the newest directory to which a restore has renamed
	// current/. That restore may have finished long ago.
	MovedAside string `json:"movedAside,omitempty"`
	// Faults lists and classifies the problems that the error fields below describe.
	Faults fault.List `json:"faults,omitempty"`
	// OpenError explains why the journal or one of its metadata files could not be read.
	OpenError string `json:"openError,omitempty"`
	// DamagedSegments lists the segments that await repair because they are corrupt or lost, or a write to them failed.
	DamagedSegments []DamagedSegment `json:"damagedSegments,omitempty"`
	// VoteError explains why the journal does not vote, that is, does not promise new epochs or take part in recovery.
	VoteError string `json:"voteError,omitempty"`
	// VoteAllowed is set from allow-vote or a repair that has restored the vote until a NameNode starts a segment.
	VoteAllowed bool `json:"voteAllowed,omitempty"`
	// SpaceError describes a problem with disk space and how to fix it.
	SpaceError string `json:"spaceError,omitempty"`
	// DiskError explains why the disk rejects writes despite having free space: it is hung or read-only.
	DiskError string `json:"diskError,omitempty"`
	// PromiseError is set if the journal has promised an epoch higher than the active NameNode's, and says what to do.
	// Rolling the edit log does not fix this.
	PromiseError string `json:"promiseError,omitempty"`
	Space        *Space `json:"space,omitempty"` // nil if unknown
	Sync         *Sync  `json:"sync,omitempty"`  // nil if missing segments are not fetched from other nodes
	// Writing reports whether this process has the active NameNode's current segment open. If so, WritingSegment is the
	// segment's first txid and WritingSince is when it was opened. If not, NotWriting gives the reason. A node that is
	// not writing is not considered degraded, because it rejoins at the next roll and a restart would only delay that.
	Writing        bool          `json:"writing"`
	WritingSegment *storage.TxID `json:"writingSegment,omitempty"`
	WritingSince   time.Time     `json:"writingSince,omitzero"`
	NotWriting     string        `json:"notWriting,omitempty"`
	// WriterError explains why a NameNode's call was refused, if an operator must fix the cause.
	WriterError string `json:"writerError"`
	// Refused lists up to 16 causes of refused RPCs, the most recent first.
	Refused []Refusal `json:"refused,omitempty"`
	// LastCall is the most recent RPC that this process accepted from an active NameNode.
	LastCall *WriterCall `json:"lastCall,omitempty"`
	// OldestTxID is the first txid of the oldest segment, or 0 if there are no segments. LastPurge is when this process
	// last carried out a purge request. The active NameNode sends one after each checkpoint, once there are more edits
	// than it retains.
	OldestTxID storage.TxID `json:"oldestTxId,omitempty"`
	LastPurge  time.Time    `json:"lastPurge,omitzero"`
	// PurgeOverdue is set if, for two days, the journal has held more edits than NameNodes retain by default and no
	// purge is known to have happened. This suggests that checkpoints are not reaching the active NameNode. It does not
	// make the journal degraded.
	PurgeOverdue bool `json:"purgeOverdue,omitempty"`
	// AskedForPurged lists the clients that recently requested edits before OldestTxID and have not requested available
	// edits since. Such a NameNode cannot catch up, although the journal itself is healthy.
	AskedForPurged []PurgedRequest `json:"askedForPurged,omitempty"`
	// Replaced describes a format operation that replaced existing edits. gojn saves a backup copy of a journal before
	// reformatting it, and Replaced is set for as long as that copy exists. Only formats since a backup was last
	// restored are considered; of several, the one whose copy ends at the highest txid is chosen.
	Replaced *Format `json:"replaced,omitempty"`
	// Kept lists the backup copies that were saved when the journal was reformatted or a format was undone, oldest
	// first.
	Kept []storage.KeptCopy `json:"kept,omitempty"`
	// Discarded lists the txid ranges dropped by rollbacks of rolling upgrades, for as long as their files are
	// retained.
	Discarded []storage.Discarded `json:"discarded,omitempty"`
	// Overlap names two segments that share txids, if there are any. An overlap affects the node's Status but not the
	// journal's, because a health check may restart a node that has a degraded journal. Overlaps appear on all nodes
	// together, so all would be restarted at once.
	Overlap *storage.Overlap `json:"overlap,omitempty"`
	// Conflicts lists the other nodes whose edit log contradicts this node's. Like an overlap, they affect only the node's
	// Status.
	Conflicts []Conflict `json:"conflicts,omitempty"`
	// Volatile explains why a reboot may erase the journal. It too affects only the node's Status.
	Volatile string `json:"volatile,omitempty"`

	// The remaining fields are known only inside the node.

	// Directory is the journal's directory, or "" if that is not known yet.
	Directory string `json:"-"`
	// Promised is the last promised epoch, even if it was promised before startup, since its NameNode may still be
	// active. It is zero if no epoch was promised, or if the journal is closed and has no in-progress segment.
	Promised storage.Epoch `json:"-"`
	// Writer is the address, without the port, of the NameNode that most recently obtained an epoch or started a
	// segment. It is empty if no NameNode has done so since startup.
	Writer string `json:"-"`
	// RefusedCalls is the number of refusals since startup.
	RefusedCalls int64 `json:"-"`
	// Newest describes the newest segment if its file was removed, replaced, or truncated while the node was running.
	// The segment then also appears in DamagedSegments. Otherwise Newest.Name is empty.
	Newest DamagedSegment `json:"-"`
}

// A Conflict names a segment of this node and a segment of another node that cannot belong to the same edit log. If the
// names are equal, the transactions differ.
type Conflict struct {
	Node  string `json:"node"` // the other node's RPC address
	Here  string `json:"here"`
	There string `json:"there"`
}

func (c Conflict) String() string {
	if c.Here == c.There {
		return fmt.Sprintf("%s contains other transactions than on %s", c.Here, c.Node)
	}
	return fmt.Sprintf("%s overlaps with %s on %s", c.Here, c.There, c.Node)
}

// A WriterCall records an RPC from an active NameNode. Client is the NameNode's address without the port.
type WriterCall struct {
	Client string    `json:"client"`
	At     time.Time `json:"at"`
}

// A PurgedRequest records a client's latest request for edits that have been purged. From is the first txid requested.
type PurgedRequest struct {
	Client string       `json:"client"`
	From   storage.TxID `json:"from"`
	At     time.Time    `json:"at"`
}

// A Format records who formatted a journal and when. ClusterID and LastTxID describe the contents that were replaced.
type Format struct {
	User      string       `json:"user"`
	Client    string       `json:"client"`
	At        time.Time    `json:"at"`
	ClusterID string       `json:"clusterID"`
	LastTxID  storage.TxID `json:"lastTxId"`
}

func (f Format) String() string {
	return fmt.Sprintf("%s at %s formatted the journal at %s, which replaced the edits of cluster %s up to txid %d",
		f.User, f.Client, f.At.UTC().Format(time.DateTime+" MST"), f.ClusterID, f.LastTxID)
}

// Space describes the capacity of a journal's file system at the time AsOf. ReserveBytes is the space that the journal
// has set aside for use when the disk is full.
type Space struct {
	FreeBytes    uint64    `json:"freeBytes"` // available to this process
	TotalBytes   uint64    `json:"totalBytes"`
	FreeInodes   uint64    `json:"freeInodes"`
	TotalInodes  uint64    `json:"totalInodes,omitempty"` // 0 if the file system does not report inodes
	ReserveBytes int64     `json:"reserveBytes"`
	AsOf         time.Time `json:"asOf"`
	InMemory     bool      `json:"-"` // see vfs.FSInfo.InMemory
}

// A Refusal summarizes the RPCs from one client that were refused for the same cause. Call is the RPC method, Reason
// explains the latest refusal, and Client is the client's address without the port.
type Refusal struct {
	Call    string       `json:"call"`
	Kind    RefusalKind  `json:"kind"`              // empty in the response of a node of 2.0
	Segment storage.TxID `json:"segment,omitempty"` // the first txid of the segment that startLogSegment was to start
	Reason  string       `json:"reason"`
	Client  string       `json:"client"`
	Count   int64        `json:"count"`
	Last    time.Time    `json:"last"`
}

// A RefusalKind classifies a Refusal for programs.
type RefusalKind string

// The kinds of refusals. The first two refuse a NameNode's first segment, because it would not continue the journal.
const (
	WriterBehind RefusalKind = "writerBehind"
	WriterAhead  RefusalKind = "writerAhead"
	OtherRefusal RefusalKind = "other"
)

// A DamagedSegment names a segment file in current/ and describes its problem, such as a failed write.
type DamagedSegment struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`
	// RepairFailed is set if the last attempt to repair the file failed.
	RepairFailed bool `json:"repairFailed,omitempty"`
}

// AddFault adds err to j.Faults as [fault.List.With] does, and returns its text for the field that describes it. If err is
// nil, it returns "".
func (j *Journal) AddFault(kind fault.Kind, err error) string {
	if err == nil {
		return ""
	}
	j.Faults = j.Faults.With(kind, err)
	return err.Error()
}

// Problems returns the reasons why the journal is degraded, most severe first.
func (j Journal) Problems() []string { return j.Faults.Texts() }

// Summary returns a short, comma-separated description of the journal's faults, or "" if there are none.
func (j Journal) Summary() string {
	var words []string
	for _, f := range j.Faults {
		words = append(words, f.Kind.Summary())
	}
	return strings.Join(slices.Compact(words), ", ")
}

// OK reports whether the journal is healthy. Like an overlap, a segment that the node may not read affects only the
// node's status.
func (j Journal) OK() bool {
	return !slices.ContainsFunc(j.Faults, func(f fault.Fault) bool { return f.Kind != fault.SegmentDenied })
}

// NodeFaults returns the journal's faults that make only the node degraded. A restart fixes none of them.
func (j Journal) NodeFaults() (list fault.List) {
	const seeStatus = "%s: %s; run 'journalnode status' for the steps"
	if j.Overlap != nil {
		list = append(list, fault.Overlap.Errorf("%s: %s; run 'journalnode status' for the repair steps", j.JournalID, j.Overlap))
	}
	if len(j.Conflicts) > 0 {
		list = append(list, fault.Diverged.Errorf(seeStatus, j.JournalID, "the edit logs have diverged: "+j.Conflicts[0].String()))
	}
	if denied, found := j.Faults.Find(fault.SegmentDenied); found {
		list = append(list, denied)
	}
	if j.Volatile != "" {
		list = append(list, fault.Volatile.Errorf(seeStatus, j.JournalID, j.Volatile))
	}
	return list
}

// OpenSegment returns the first txid of the segment that the active NameNode has open here, or 0 if there is none.
func (j Journal) OpenSegment() storage.TxID {
	if j.WritingSegment == nil {
		return 0
	}
	return *j.WritingSegment
}

// ConvertToUTC converts the times in j to UTC, in which they are reported. That drops their monotonic readings, so the
// node must have finished comparing them with its clock.
func (j *Journal) ConvertToUTC() {
	times := []*time.Time{&j.RetiredAt, &j.WritingSince, &j.LastPurge}
	if j.LastCall != nil {
		times = append(times, &j.LastCall.At)
	}
	if j.Space != nil {
		times = append(times, &j.Space.AsOf)
	}
	if j.Sync != nil {
		times = append(times, &j.Sync.StartedAt)
	}
	if j.Sync != nil && j.Sync.LastRound != nil {
		times = append(times, j.Sync.LastRound)
	}
	for i := range j.Refused {
		times = append(times, &j.Refused[i].Last)
	}
	for i := range j.AskedForPurged {
		times = append(times, &j.AskedForPurged[i].At)
	}
	for _, t := range times {
		*t = t.UTC()
	}
}
