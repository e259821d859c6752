package jnserver

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/internal/base/javaerr"
	"gojn/jnserver/health"
	"gojn/jnserver/journal"
	pb "gojn/qjournalpb"
	"gojn/storage"
	"gojn/storage/vfs"
)

// TurnedAway describes a NameNode that tried to write to a journal that is neither on this node's disk nor in its
// configuration.
type TurnedAway struct {
	JournalID string
	Client    string // the NameNode's address, without the port
	At        time.Time
}

const (
	maxRefusals  = 16  // number of recent causes that are retained per journal
	maxReasonLen = 500 // length in bytes at which an error message is truncated
)

// recordOutcome returns a handler that calls m and records whether the call was accepted or refused. Successful
// batches of edits are not recorded. Neither are calls from gojn processes, which routinely poll every journal in their
// own configuration.
func (n *Node) recordOutcome(name string, m hadooprpc.Method) handlerFunc {
	return func(ctx context.Context, c *hadooprpc.Call, req any) (proto.Message, error) {
		resp, err := m.Handle(ctx, c, req)
		wroteBatch := err == nil && name == "journal"
		if wroteBatch || pb.IsProcessID(c.ClientID) {
			return resp, err
		}
		n.markRequested(journalID(req), name)
		switch {
		case err == nil:
			n.recordAccepted(c, name, req)
		case !errors.Is(err, errNodeClosed) && !errors.Is(err, journal.ErrClosed):
			n.recordRefused(c, name, m.Key(req), req, err)
		}
		return resp, err
	}
}

// recordRefused records a failed call for Health and emits a CallRefused event. It ignores a failed read unless an
// operator must fix the cause. The key argument is the call's queue key.
func (n *Node) recordRefused(c *hadooprpc.Call, method, key string, req any, err error) {
	jid := journalID(req)
	remedy, problem := n.remedy(jid, c.RemoteHost(), req, err)
	readOnly := key != jid
	if readOnly && remedy == "" {
		return // failed reads, such as cache misses, are routine
	}
	reason := truncateMessage(err.Error())
	cause := maskDigits(reason)
	r, fromWriter := req.(writerRequest)
	if fromWriter {
		// Include the epoch, so that the event for a different writer has a different Cause.
		cause += fmt.Sprintf(" (epoch %d)", r.GetReqInfo().GetEpoch())
		n.reportIfWritingStopped(jid, req, storage.Epoch(r.GetReqInfo().GetEpoch()), "the "+method+" call was refused: "+reason)
	}
	// A NameNode that is becoming active first calls getJournalState and newEpoch, which carry no RequestInfo.
	fromWriter = fromWriter || method == "getJournalState" || method == "newEpoch"
	if !fromWriter {
		problem = nil
	} else if problem != nil {
		problem.text = fmt.Sprintf("the %s call from %s was refused: %s; %s", method, c.RemoteHost(), reason, remedy)
	}
	if n.isKnownJournal(jid) {
		refusal := health.Refusal{Call: method, Kind: refusalKind(err), Reason: reason, Client: c.RemoteHost()}
		if start, ok := req.(*pb.StartLogSegmentRequestProto); ok {
			refusal.Segment = storage.TxID(start.GetTxid())
		}
		n.writers.recordRefused(jid, refusal, problem)
	} else if fromWriter {
		n.writers.recordUnknownJournal(jid, c.RemoteHost())
	}
	n.cfg.Events(jid, journal.CallRefused{Call: method, Client: c.RemoteHost(), Err: err, Cause: cause})
}

func refusalKind(err error) health.RefusalKind {
	switch {
	case errors.Is(err, journal.ErrWriterBehind):
		return health.WriterBehind
	case errors.Is(err, journal.ErrWriterAhead):
		return health.WriterAhead
	}
	return health.OtherRefusal
}

// reportIfWritingStopped records that the node no longer receives edits, if the failure of req has that effect. After a
// failed batch, the NameNode sends no edits until its next segment, even if the current segment is still open (Java
// IPCLoggerChannel.sendEdits). A failed finalizeLogSegment may close the segment without emitting an event.
func (n *Node) reportIfWritingStopped(jid string, req any, epoch storage.Epoch, reason string) {
	j := n.journalIfOpen(jid)
	if j == nil || epoch != j.Snapshot().Writer {
		return // refusing a fenced NameNode does not affect the current writer
	}
	_, writes := req.(*pb.JournalRequestProto)
	_, finalizes := req.(*pb.FinalizeLogSegmentRequestProto)
	if writes || (finalizes && !j.Snapshot().IsWriting) {
		n.reportNotWriting(jid, reason+"; the NameNode tries this node again at the next roll")
	}
}

// remedy returns advice to the operator about the error of a call from host, and a writerProblem that tracks the cause.
// It recognizes lock and file errors, an unformatted journal, and a NameNode of another cluster. For other errors it
// returns "" and nil: typically the next roll or epoch resolves them, or Health already reports the cause, as it does
// for a full disk.
func (n *Node) remedy(jid, host string, req any, err error) (string, *writerProblem) {
	var path *fs.PathError
	var link *os.LinkError
	j := n.journalIfOpen(jid)
	newEpoch, isNewEpoch := req.(*pb.NewEpochRequestProto)
	switch {
	case vfs.NoSpace(err):
		return "", nil
	case errors.Is(err, vfs.ErrLocked), errors.Is(err, storage.ErrLostLock):
		return "stop the other process that has locked the directory", &writerProblem{fileErr: err}
	case errors.As(err, &path), errors.As(err, &link):
		return "repair that file or directory, or give the JournalNode's user access to it; a restart is not needed",
			&writerProblem{fileErr: err}
	case javaerr.ClassOf(err) == javaerr.JournalNotFormatted:
		return "either the cluster is new, or this node has lost its data: follow the steps from 'journalnode status'",
			&writerProblem{unformatted: true}
	case isNewEpoch && j != nil && j.Snapshot().Formatted():
		requested := storageInfo(newEpoch.GetNsInfo().GetStorageInfo())
		if journal.CheckNamespace("", j.Snapshot().Info, requested) == nil {
			return "", nil
		}
		const advice = "the NameNode and this node belong to different clusters: " +
			"correct the NameNode's dfs.namenode.shared.edits.dir or this node's edits directory"
		foreign := &foreignWriter{host: host, epoch: storage.Epoch(newEpoch.GetEpoch()), localInfo: j.Snapshot().Info}
		return advice, &writerProblem{foreign: foreign}
	}
	return "", nil
}

// recordRefused counts the refusal r and saves problem, unless it is nil. Error messages are compared with their digits
// masked, because each refused batch mentions a different txid.
func (w *writerTracker) recordRefused(jid string, r health.Refusal, problem *writerProblem) {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.forJournal(jid)
	switch {
	case problem == nil:
	case problem.foreign != nil:
		s.clusterMismatch = problem
	default:
		s.problem = problem
	}
	s.refusedCalls++
	r.Last = w.clock.Now()
	r.Count = 1
	i := slices.IndexFunc(s.refused, func(o health.Refusal) bool {
		return o.Call == r.Call && o.Client == r.Client && maskDigits(o.Reason) == maskDigits(r.Reason)
	})
	if i >= 0 {
		r.Count += s.refused[i].Count
		s.refused = slices.Delete(s.refused, i, i+1)
	} else if len(s.refused) == maxRefusals {
		s.refused = slices.Delete(s.refused, 0, 1)
	}
	s.refused = append(s.refused, r)
}

func (w *writerTracker) recordUnknownJournal(jid, client string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.turnedAway = TurnedAway{JournalID: truncateMessage(jid), Client: client, At: w.clock.Now()}
}

// TurnedAway returns the most recent attempt to write to a journal that is unknown to this node, or the zero value if
// there has been none.
func (n *Node) TurnedAway() TurnedAway {
	n.writers.mu.Lock()
	defer n.writers.mu.Unlock()
	return n.writers.turnedAway
}

// truncateMessage returns a copy of the first line of text. A line longer than maxReasonLen bytes is truncated and
// marked with "...".
func truncateMessage(text string) string {
	text, _, _ = strings.Cut(text, "\n")
	if len(text) <= maxReasonLen {
		return strings.Clone(text)
	}
	return strings.ToValidUTF8(text[:maxReasonLen], "") + "..."
}

// maskDigits replaces each run of digits in text with a single 0.
func maskDigits(text string) string {
	inNumber := false
	return strings.Map(func(r rune) rune {
		afterDigit := inNumber
		inNumber = r >= '0' && r <= '9'
		switch {
		case !inNumber:
			return r
		case afterDigit:
			return -1
		}
		return '0'
	}, text)
}
