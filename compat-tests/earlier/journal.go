package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"gojn/compat-tests/internal/wire"
)

// namespace is the namespace with which every journal is formatted.
var namespace = wire.Namespace{
	LayoutVersion: -66, NamespaceID: 4711, ClusterID: "CID-earlier", CTime: 1, SoftwareVersion: "3.4.2",
}

// upgraded is namespace after an upgrade.
var upgraded = wire.Namespace{
	LayoutVersion: -67, NamespaceID: 4711, ClusterID: "CID-earlier", CTime: 2, SoftwareVersion: "3.4.2",
}

// A segment describes a segment that the node must have when it reopens the journal.
type segment struct {
	First      int64  `json:"first"`
	Last       int64  `json:"last"`
	InProgress bool   `json:"inProgress,omitempty"`
	SHA256     string `json:"sha256"` // hash of the transactions
}

// A journal acts as the NameNode of one journal and records what the node has acknowledged. Its exported fields are
// saved in expected.json. After the first error, it sends no more RPCs.
type journal struct {
	Left        string           `json:"left"` // describes the final state, for human readers
	Promised    int64            `json:"promised"`
	Writer      int64            `json:"writer"`
	Committed   int64            `json:"committed,omitempty"` // 0 if never sent
	CTime       int64            `json:"cTime"`
	CanRollBack bool             `json:"canRollBack,omitempty"`
	Segments    []segment        `json:"segments"`
	Paxos       []recoveryRecord `json:"paxos,omitempty"`
	Files       []string         `json:"files,omitempty"`  // files in current/ other than segments and recovery records
	NoVote      bool             `json:"noVote,omitempty"` // the journal must stay out of failovers until a segment is started
	Retired     bool             `json:"retired,omitempty"`
	records     map[int64][]byte
	busy        bool // a call hangs until the node is killed, so getJournalState would block
	jid, root   string
	c           *wire.Client
	n           *node
	serial      int64
	err         error
}

// A recoveryRecord describes a recovery record in paxos/.
type recoveryRecord struct {
	Start      int64 `json:"start"`
	End        int64 `json:"end"`
	InProgress bool  `json:"inProgress,omitempty"`
	AcceptedIn int64 `json:"acceptedIn"`
}

func dial(ctx context.Context, n *node, jid, root string) (*journal, error) {
	c, err := wire.Dial(ctx, n.rpc, wire.QJournalProtocol, "hdfs")
	return &journal{jid: jid, root: root, c: c, n: n, CTime: namespace.CTime, records: make(map[int64][]byte)}, err
}

func (j *journal) call(method string, request wire.Message) []byte {
	if j.err != nil {
		return nil
	}
	answer, err := j.c.Call(method, request)
	if err != nil {
		j.err = fmt.Errorf("%s: %w", method, err)
	}
	return answer
}

func (j *journal) id() wire.Message { return wire.Message{}.Bytes(1, wire.JournalID(j.jid)) }

func (j *journal) info() wire.Message {
	j.serial++
	committed := j.Committed
	if committed == 0 {
		committed = -1
	}
	return wire.Message{}.Bytes(1, wire.RequestInfo(j.jid, j.Promised, j.serial, committed))
}

func (j *journal) format() {
	j.call("format", j.id().Bytes(2, namespace.Message()))
}

func (j *journal) newEpoch() {
	j.Promised++
	j.serial = 0
	ns := namespace
	ns.CTime = j.CTime
	j.call("newEpoch", j.id().Bytes(2, ns.Message()).Int(3, j.Promised))
}

func (j *journal) start(first int64) {
	j.call("startLogSegment", j.info().Int(2, first).Sint(3, int64(namespace.LayoutVersion)))
	j.Writer = j.Promised
	j.records[first] = nil
	j.drop(func(s segment) bool { return s.First == first })
	j.Segments = append(j.Segments, segment{First: first, Last: first - 1, InProgress: true})
}

// write sends one batch to the open segment, which begins at first.
func (j *journal) write(first int64, from, to int64) {
	batch := frames(j.jid, from, to)
	j.call("journal", j.info().Int(2, from).Int(3, to-from+1).Bytes(4, batch).Int(5, first))
	j.records[first] = append(j.records[first], batch...)
	j.segmentAt(first).Last = to
}

func (j *journal) finalize(first int64) {
	s := j.segmentAt(first)
	j.call("finalizeLogSegment", j.info().Int(2, first).Int(3, s.Last))
	s.InProgress = false
	j.Paxos = slices.DeleteFunc(j.Paxos, func(r recoveryRecord) bool { return r.Start == first })
}

func (j *journal) prepare(first int64) {
	j.call("prepareRecovery", j.info().Int(2, first))
}

// accept calls acceptRecovery for the segment from first to last. The node downloads the segment from url if its own
// copy ends elsewhere.
func (j *journal) accept(first, last int64, url string) {
	j.call("acceptRecovery", j.acceptRequest(first, last, url))
	if s := j.segmentAt(first); s.Last != last {
		s.Last = last
		j.records[first] = frames(j.jid, first, last)
	}
	j.Paxos = append(j.Paxos, recoveryRecord{Start: first, End: last, InProgress: true, AcceptedIn: j.Promised})
}

func (j *journal) acceptRequest(first, last int64, url string) wire.Message {
	state := wire.Message{}.Int(1, first).Int(2, last).Bool(3, true)
	return j.info().Bytes(2, state).String(3, url)
}

func (j *journal) upgrade() {
	j.call("doPreUpgrade", j.id())
	j.call("doUpgrade", j.id().Bytes(2, upgraded.StorageInfo()))
	j.CTime, j.CanRollBack, j.Paxos, j.Files = upgraded.CTime, true, nil, nil
}

// drop removes the matching segments from the expected state.
func (j *journal) drop(gone func(segment) bool) { j.Segments = slices.DeleteFunc(j.Segments, gone) }

// segmentAt returns the segment that begins at first. If there is none, it records an error and returns a placeholder.
func (j *journal) segmentAt(first int64) *segment {
	for i := range j.Segments {
		if j.Segments[i].First == first {
			return &j.Segments[i]
		}
	}
	j.err = errors.Join(j.err, fmt.Errorf("the script knows no segment %d", first))
	return &segment{}
}

// check verifies the node's promised epoch and fills in the hash of each expected segment.
func (j *journal) check() error {
	answer := j.call("getJournalState", j.id())
	if j.err != nil {
		return j.err
	}
	fields, err := wire.Parse(answer)
	if err != nil {
		return err
	}
	if promised, _ := fields.Int(1); promised != j.Promised {
		return fmt.Errorf("the node says that it has promised epoch %d, not %d", promised, j.Promised)
	}
	for i, s := range j.Segments {
		sum := sha256.Sum256(j.records[s.First])
		j.Segments[i].SHA256 = hex.EncodeToString(sum[:])
	}
	return nil
}

func frames(jid string, from, to int64) []byte {
	var out []byte
	for tx := from; tx <= to; tx++ {
		out = append(out, wire.Mkdir(tx, "/"+jid+"/"+strconv.FormatInt(tx, 10))...)
	}
	return out
}
