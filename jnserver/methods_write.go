package jnserver

import (
	"context"
	"fmt"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	pb "gojn/qjournalpb"
	"gojn/storage"
)

// This file contains the handlers of calls from the NameNode that is active or is becoming active.

func (n *Node) newEpoch(ctx context.Context, c call, r *pb.NewEpochRequestProto) (*pb.NewEpochResponseProto, error) {
	before := c.journal.Snapshot()
	c.journal.ClaimVote(ctx)
	after := c.journal.Snapshot()
	if before.Vote.Withheld && after.Promised < before.Promised {
		// The promised epoch went down, so the journal was formatted while ClaimVote was querying the peers. The Java
		// JournalNode would have handled this call first, and the format would have erased its promise. Refuse the call
		// to keep the promise out of the new journal.
		return nil, javaerr.New(javaerr.IOException, "The journal was formatted while this node asked the others for its vote")
	}
	info := storageInfo(r.GetNsInfo().GetStorageInfo())
	last, ok, err := c.journal.NewEpoch(info, storage.Epoch(r.GetEpoch()), c.RemoteHost())
	if err != nil {
		return nil, err
	}
	c.MarkWriter(c.journal.ID())
	n.writers.setWriterHost(c.journal.ID(), c.RemoteHost())
	resp := &pb.NewEpochResponseProto{}
	if ok {
		resp.LastSegmentTxId = protoTxID(last)
	}
	return resp, nil
}

func (n *Node) journal(_ context.Context, c call, r *pb.JournalRequestProto) (*pb.JournalResponseProto, error) {
	err := c.journal.Write(c.reqInfo, journal.Batch{
		Segment: storage.TxID(r.GetSegmentTxnId()),
		First:   storage.TxID(r.GetFirstTxnId()),
		Count:   int64(int32(r.GetNumTxns())),
		Records: r.GetRecords(),
	})
	if err == nil {
		c.MarkWriter(c.journal.ID())
	}
	return &pb.JournalResponseProto{}, err
}

func (n *Node) heartbeat(_ context.Context, c call, _ *pb.HeartbeatRequestProto) (*pb.HeartbeatResponseProto, error) {
	err := c.journal.Heartbeat(c.reqInfo)
	if err == nil && c.reqInfo.Epoch == c.journal.Snapshot().Writer {
		// Java's IPCLoggerChannel sends heartbeats instead of edits to an out-of-sync node until the next roll.
		n.reportNotWriting(c.journal.ID(),
			"the active NameNode considers this node out of sync, and sends heartbeats instead of edits until the next roll")
	}
	return &pb.HeartbeatResponseProto{}, err
}

func (n *Node) startLogSegment(
	_ context.Context, c call, r *pb.StartLogSegmentRequestProto,
) (*pb.StartLogSegmentResponseProto, error) {
	err := c.journal.StartLogSegment(c.reqInfo, storage.TxID(r.GetTxid()), r.GetLayoutVersion())
	if err == nil {
		c.MarkWriter(c.journal.ID())
		n.writers.setWriterHost(c.journal.ID(), c.RemoteHost())
	}
	return &pb.StartLogSegmentResponseProto{}, err
}

func (n *Node) finalizeLogSegment(
	_ context.Context, c call, r *pb.FinalizeLogSegmentRequestProto,
) (*pb.FinalizeLogSegmentResponseProto, error) {
	err := c.journal.FinalizeLogSegment(c.reqInfo, storage.TxID(r.GetStartTxId()), storage.TxID(r.GetEndTxId()))
	return &pb.FinalizeLogSegmentResponseProto{}, err
}

func (n *Node) purgeLogs(_ context.Context, c call, r *pb.PurgeLogsRequestProto) (*pb.PurgeLogsResponseProto, error) {
	keep := storage.TxID(r.GetMinTxIdToKeep())
	err := n.audit(c, "purge", fmt.Sprintf("epoch %d, keep from txid %d", c.reqInfo.Epoch, keep), func() error {
		return c.journal.PurgeLogsOlderThan(c.reqInfo, keep)
	})
	return &pb.PurgeLogsResponseProto{}, err
}

func (n *Node) prepareRecovery(
	ctx context.Context, c call, r *pb.PrepareRecoveryRequestProto,
) (*pb.PrepareRecoveryResponseProto, error) {
	prepared, err := c.journal.PrepareRecoveryContext(ctx, c.reqInfo, storage.TxID(r.GetSegmentTxId()))
	if err != nil {
		return nil, err
	}
	resp := &pb.PrepareRecoveryResponseProto{LastWriterEpoch: new(uint64(prepared.LastWriter))}
	if s := prepared.Segment; s != nil {
		resp.SegmentState = &pb.SegmentStateProto{
			StartTxId:    protoTxID(s.Start),
			EndTxId:      protoTxID(s.End),
			IsInProgress: new(s.InProgress),
		}
	}
	if prepared.HasAccepted {
		resp.AcceptedInEpoch = new(uint64(prepared.AcceptedIn))
	}
	if prepared.HasCommitted {
		resp.LastCommittedTxId = protoTxID(prepared.Committed)
	}
	return resp, nil
}

func (n *Node) acceptRecovery(
	ctx context.Context, c call, r *pb.AcceptRecoveryRequestProto,
) (*pb.AcceptRecoveryResponseProto, error) {
	s := r.GetStateToAccept()
	state := journal.SegmentState{
		Start:      storage.TxID(s.GetStartTxId()),
		End:        storage.TxID(s.GetEndTxId()),
		InProgress: s.GetIsInProgress(),
	}
	err := n.audit(c, "accept", fmt.Sprintf("epoch %d, %s, from %s", c.reqInfo.Epoch, state, r.GetFromURL()), func() error {
		return c.journal.AcceptRecovery(ctx, c.reqInfo, state, r.GetFromURL())
	})
	return &pb.AcceptRecoveryResponseProto{}, err
}
