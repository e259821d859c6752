package servlet

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"gojn/internal/fault"
	"gojn/storage"
)

// Health is the response of /health. The endpoint responds promptly even while a disk is hung.
type Health struct {
	// Status is "ok" if [Health.OK] reports true, and "degraded" otherwise. The handler sets it.
	Status string `json:"status"`
	// Ready reports whether the node has started, accepts RPCs, and is not shutting down.
	Ready    bool            `json:"ready"`
	Journals []JournalHealth `json:"journals"`
	// Release is the Hadoop release whose behavior the node imitates (gojn.compat.release).
	Release string `json:"release,omitempty"`
	// Asked lists the IDs of journals that clients have requested but that do not exist on this node. They do not make
	// the node degraded.
	Asked []string `json:"asked,omitempty"`
	// Downloads holds the result of the latest attempt to download from each of the other nodes, made as a test.
	Downloads []Download `json:"downloads,omitempty"`
	// LoginError explains why the node cannot obtain its Kerberos ticket.
	LoginError string `json:"loginError,omitempty"`
	// Faults is the result of [Health.AllFaults]. The handler sets it.
	Faults fault.List `json:"faults,omitempty"`
}

// JournalHealth is the state of one journal. See [JournalHealth.OK] for when it is degraded.
type JournalHealth struct {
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
	// RetiredAt is the time at which an operator ran "journalnode retire" for this unused journal, or zero.
	RetiredAt time.Time `json:"retiredAt,omitzero"`
	// Faults lists and classifies the problems that the error fields below describe. Older versions of gojn do not send
	// it, so clients should call AllFaults.
	Faults fault.List `json:"faults,omitempty"`
	// OpenError explains why the journal or one of its metadata files could not be read.
	OpenError string `json:"openError,omitempty"`
	// DamagedSegments lists the segments that await repair because they are corrupt or lost, or a write to them failed.
	DamagedSegments []DamagedSegment `json:"damagedSegments,omitempty"`
	// VoteError explains why the journal does not vote, that is, does not promise new epochs or take part in recovery.
	VoteError string `json:"voteError,omitempty"`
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
	Writing        bool      `json:"writing"`
	WritingSegment *int64    `json:"writingSegment,omitempty"`
	WritingSince   time.Time `json:"writingSince,omitzero"`
	NotWriting     string    `json:"notWriting,omitempty"`
	// WriterError explains why a NameNode's call was refused, if an operator must fix the cause.
	WriterError string `json:"writerError"`
	// Refused lists the most recent causes of refused RPCs.
	Refused []Refusal `json:"refused,omitempty"`
	// LastCall is the most recent RPC that this process accepted from an active NameNode.
	LastCall *WriterCall `json:"lastCall,omitempty"`
	// OldestTxID is the first txid of the oldest segment, or 0 if there are no segments. LastPurge is when this process
	// last carried out a purge request. The active NameNode sends one after each checkpoint, once there are more edits
	// than it retains.
	OldestTxID int64     `json:"oldestTxId,omitempty"`
	LastPurge  time.Time `json:"lastPurge,omitzero"`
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
}

// A WriterCall records an RPC from an active NameNode. Client is the NameNode's address without the port.
type WriterCall struct {
	Client string    `json:"client"`
	At     time.Time `json:"at"`
}

// A PurgedRequest records a client's latest request for edits that have been purged. From is the first txid requested.
type PurgedRequest struct {
	Client string    `json:"client"`
	From   int64     `json:"from"`
	At     time.Time `json:"at"`
}

// A Format records who formatted a journal and when. ClusterID and LastTxID describe the contents that were replaced.
type Format struct {
	User      string    `json:"user"`
	Client    string    `json:"client"`
	At        time.Time `json:"at"`
	ClusterID string    `json:"clusterID"`
	LastTxID  int64     `json:"lastTxId"`
}

func (f Format) String() string {
	return fmt.Sprintf("%s at %s formatted the journal at %s, which replaced the edits of cluster %s up to txid %d",
		f.User, f.Client, f.At.UTC().Format(time.DateTime+" MST"), f.ClusterID, f.LastTxID)
}

// A Download is the result of a trial download from another node, which tests access without transferring a segment.
type Download struct {
	Node  string    `json:"node"` // the other node's RPC address
	At    time.Time `json:"at"`
	Error string    `json:"error,omitempty"`
	// Reachable reports whether the other node responds to RPCs. Only then does Error make this node degraded.
	Reachable bool `json:"reachable"`
}

// Sync describes the progress of fetching a journal's missing segments from other nodes.
type Sync struct {
	MissingSegments  int        `json:"missingSegments"`  // being fetched or awaiting a retry
	WaitingSegments  int        `json:"waitingSegments"`  // not known to be committed
	DisputedSegments int        `json:"disputedSegments"` // segments on which the nodes disagree
	PeersAnswered    int        `json:"peersAnswered"`
	PeersAsked       int        `json:"peersAsked"`
	LastRound        *time.Time `json:"lastRound,omitempty"`
	LastError        string     `json:"lastError,omitempty"`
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
}

// A Refusal summarizes the RPCs from one client that were refused for the same cause. Call is the RPC method, Reason
// explains the latest refusal, and Client is the client's address without the port.
type Refusal struct {
	Call   string    `json:"call"`
	Reason string    `json:"reason"`
	Client string    `json:"client"`
	Count  int64     `json:"count"`
	Last   time.Time `json:"last"`
}

// A DamagedSegment names a segment file in current/ and describes its problem, such as a failed write.
type DamagedSegment struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`
	// RepairFailed is set if the last attempt to repair the file failed. Versions up to 1.0.0 report this only in
	// Reason.
	RepairFailed bool `json:"repairFailed,omitempty"`
}

// AllFaults returns j.Faults. If that list is empty, as in a response from an older version of gojn, AllFaults infers
// the faults from the other fields.
func (j JournalHealth) AllFaults() fault.List {
	if len(j.Faults) > 0 {
		return j.Faults
	}
	space := fault.DiskFull
	if strings.HasPrefix(j.SpaceError, "no space is kept") {
		space = fault.NoReserve
	}
	list := fault.List{
		{Kind: fault.DiskFails, Text: j.DiskError},
		{Kind: space, Text: j.SpaceError},
		{Kind: fault.KindOfReadErrorText(j.OpenError), Text: j.OpenError},
		{Kind: fault.RefusedWriter, Text: j.WriterError},
		{Kind: fault.Wiped, Text: j.VoteError},
		{Kind: fault.PromisedMore, Text: j.PromiseError},
	}
	for _, s := range j.DamagedSegments {
		list = append(list, fault.Fault{Kind: fault.Damaged, Text: s.Name + ": " + s.Reason})
	}
	return slices.DeleteFunc(list, func(f fault.Fault) bool { return f.Text == "" })
}

// Problems returns the reasons why the journal is degraded, most severe first.
func (j JournalHealth) Problems() []string { return j.AllFaults().Texts() }

// Summary returns a short, comma-separated description of the journal's faults, or "" if there are none.
func (j JournalHealth) Summary() string {
	var words []string
	for _, f := range j.AllFaults() {
		words = append(words, f.Kind.Summary())
	}
	return strings.Join(slices.Compact(words), ", ")
}

// OK reports whether the journal is healthy. Like an overlap, a segment that the node may not read affects only the
// node's status.
func (j JournalHealth) OK() bool {
	return !slices.ContainsFunc(j.AllFaults(), func(f fault.Fault) bool { return f.Kind != fault.SegmentDenied })
}

// FailedDownloads returns the trial downloads that failed even though the other node is reachable.
func (h Health) FailedDownloads() []Download {
	return slices.DeleteFunc(slices.Clone(h.Downloads), func(d Download) bool { return d.Error == "" || !d.Reachable })
}

// AllFaults returns the node-level faults, which make the node degraded without making any journal degraded. They do
// not stop the node from accepting edits, and a restart does not fix them. They may break a standby NameNode, or a
// recovery that needs a segment from another node.
func (h Health) AllFaults() (list fault.List) {
	for _, j := range h.Journals {
		if j.Overlap != nil && !j.Unused {
			list = append(list, fault.Overlap.Errorf("%s: %s; run 'journalnode status' for the repair steps", j.JournalID, j.Overlap))
		}
		if denied, found := j.Faults.Find(fault.SegmentDenied); found && !j.Unused {
			list = append(list, denied)
		}
	}
	if h.LoginError != "" {
		list = append(list, fault.NoTicket.Errorf("no Kerberos ticket: %s", h.LoginError))
	}
	for _, d := range h.FailedDownloads() {
		list = append(list, fault.NoDownloads.Errorf("cannot download segments from %s: %s", d.Node, d.Error))
	}
	return list
}

// Problems returns the messages of the faults that AllFaults reports.
func (h Health) Problems() []string { return h.AllFaults().Texts() }

// JournalsOK reports whether all journals are healthy, ignoring those marked Unused.
func (h Health) JournalsOK() bool {
	return !slices.ContainsFunc(h.Journals, func(j JournalHealth) bool { return !j.Unused && !j.OK() })
}

// OK reports whether the node and all journals in use are healthy.
func (h Health) OK() bool { return h.JournalsOK() && len(h.Problems()) == 0 }

// serveHealth serves /health. The status is 200 if the node is healthy, and 503 otherwise.
func (h *handler) serveHealth(w http.ResponseWriter, r *http.Request) {
	state := h.conf.Health()
	state.Status = healthStatus(state.OK())
	state.Faults = state.AllFaults()
	state.Journals = append([]JournalHealth{}, state.Journals...) // [] in JSON, not null
	for i := range state.Journals {
		state.Journals[i].Status = healthStatus(state.Journals[i].OK())
	}
	h.sendJSON(w, r, healthStatusCode(state.OK()), state)
}

func healthStatus(ok bool) string {
	if ok {
		return "ok"
	}
	return "degraded"
}

func healthStatusCode(ok bool) int {
	if ok {
		return http.StatusOK
	}
	return http.StatusServiceUnavailable
}

// sendJSON sends body as indented JSON.
func (h *handler) sendJSON(w http.ResponseWriter, r *http.Request, status int, body any) {
	text, err := json.MarshalIndent(body, "", "  ")
	if err != nil { // not expected for this package's response types
		h.sendError(w, r, http.StatusInternalServerError, err.Error())
		return
	}
	h.sendText(w, status, "application/json; charset=utf-8", append(text, '\n'))
}

// serveLivez serves /livez, which succeeds as long as the process serves HTTP.
func (h *handler) serveLivez(w http.ResponseWriter, _ *http.Request) {
	h.sendText(w, http.StatusOK, plainText, []byte("ok\n"))
}

// serveReadyz serves /readyz. The status is 200 if the node accepts RPCs, even if a journal is degraded, because the other
// journals still work.
func (h *handler) serveReadyz(w http.ResponseWriter, _ *http.Request) {
	ready := h.conf.Health().Ready
	text := "not ready\n"
	if ready {
		text = "ready\n"
	}
	h.sendText(w, healthStatusCode(ready), plainText, []byte(text))
}
