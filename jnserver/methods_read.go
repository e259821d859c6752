package jnserver

import (
	"context"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/jnserver/journal"
	pb "gojn/qjournalpb"
	"gojn/storage"
)

// This file contains the handlers of read-only calls.

func (n *Node) isFormatted(_ context.Context, c call, _ *pb.IsFormattedRequestProto) (*pb.IsFormattedResponseProto, error) {
	return &pb.IsFormattedResponseProto{IsFormatted: new(c.journal.Snapshot().Formatted())}, nil
}

// getJournalState returns the last promised epoch. A NameNode may receive a peer's higher epoch instead (see
// higherPeerEpoch). gojn nodes and commands always receive this node's own epoch, along with extension fields that
// describe its state.
func (n *Node) getJournalState(
	_ context.Context, c call, r *pb.GetJournalStateRequestProto,
) (*pb.GetJournalStateResponseProto, error) {
	epoch, err := c.journal.LastPromisedEpoch()
	resp := &pb.GetJournalStateResponseProto{
		LastPromisedEpoch: new(uint64(epoch)),
		HttpPort:          new(n.cfg.HTTPPort),
		FromURL:           new(n.cfg.HTTPURL),
	}
	if fromNameNode(c.Call) {
		resp.LastPromisedEpoch = new(uint64(max(epoch, n.higherPeerEpoch(c.journal))))
		return resp, err
	}
	n.HearPromise(c.journal.ID(), storage.Epoch(pb.KnownPromise(r)))
	s := c.journal.Snapshot()
	pb.SetVote(resp, votingState(s))
	pb.SetWriting(resp, s.IsWriting && n.writers.isWriting(c.journal.ID()))
	pb.SetProgress(resp, uint64(s.Writer), uint64(s.Highest))
	if peerEpoch := n.higherPeerEpoch(c.journal); peerEpoch > 0 {
		pb.SetKnownPromise(resp, uint64(peerEpoch))
	}
	return resp, err
}

// votingState returns the journal's voting state, which tells gojn peers whether the journal takes part in failovers
// and whether a NameNode has ever started a segment in it.
func votingState(s *journal.Snapshot) pb.Vote {
	switch {
	case !s.Votes():
		return pb.VoteWithheld
	case s.Writer == 0:
		return pb.VoteBlank
	}
	return pb.VoteInformed
}

// getReadableManifest is like getEditLogManifest, but fails a NameNode's call if the directory is unreadable, as the
// Java JournalNode does. The manifest comes from memory, so it would otherwise list segments that this node cannot
// serve. A NameNode reads only from the first majority that responds, in which no other node might have those segments.
func (n *Node) getReadableManifest(
	ctx context.Context, c call, r *pb.GetEditLogManifestRequestProto,
) (*pb.GetEditLogManifestResponseProto, error) {
	resp, err := n.getEditLogManifest(ctx, c, r)
	if err == nil && fromNameNode(c.Call) {
		err = storage.ViewOf(n.cfg.FS, c.journal.Snapshot().Root).CheckReadable()
	}
	return resp, err
}

func (n *Node) getEditLogManifest(
	_ context.Context, c call, r *pb.GetEditLogManifestRequestProto,
) (*pb.GetEditLogManifestResponseProto, error) {
	m, err := c.journal.EditLogManifest(storage.TxID(r.GetSinceTxId()), r.GetInProgressOk())
	if last := len(m.Logs) - 1; last >= 0 && m.Logs[last].Stale && fromNameNode(c.Call) {
		m.Logs = m.Logs[:last]
	}
	return &pb.GetEditLogManifestResponseProto{
		Manifest: &pb.RemoteEditLogManifestProto{Logs: remoteEditLogs(m.Logs), CommittedTxnId: protoTxID(m.Committed)},
		HttpPort: new(n.cfg.HTTPPort),
		FromURL:  new(n.cfg.HTTPURL),
	}, err
}

// remoteEditLogs converts the segments of a manifest to protobuf messages. It allocates in bulk, because there may be
// tens of thousands of segments.
func remoteEditLogs(logs []journal.ManifestLog) []*pb.RemoteEditLogProto {
	messages := make([]pb.RemoteEditLogProto, len(logs))
	ids := make([]uint64, 2*len(logs))
	inProgress := map[bool]*bool{false: new(false), true: new(true)}
	out := make([]*pb.RemoteEditLogProto, len(logs))
	for i, l := range logs {
		ids[2*i], ids[2*i+1] = uint64(l.First), uint64(l.Last)
		m := &messages[i]
		m.StartTxId = &ids[2*i]
		m.EndTxId = &ids[2*i+1]
		m.IsInProgress = inProgress[l.InProgress]
		out[i] = m
	}
	return out
}

// getJournaledEdits serves edits directly from the cache's memory, without copying them.
func (n *Node) getJournaledEdits(_ context.Context, c call, r *pb.GetJournaledEditsRequestProto) (proto.Message, error) {
	edits, err := c.journal.JournaledEdits(storage.TxID(r.GetSinceTxId()), int32(r.GetMaxTxns()))
	// Nonexistent journals get no metrics, because clients can send arbitrary IDs.
	if n.cfg.Edits != nil && c.journal.Snapshot().State != storage.NonExistent {
		n.metrics.recordServedEdits(c.journal.ID(), edits, err)
	}
	resp := &pb.GetJournaledEditsResponseProto{TxnCount: new(uint32(edits.Count))}
	if err != nil || edits.Parts == nil {
		return resp, err
	}
	const editLog = 2 // GetJournaledEditsResponseProto.editLog
	return &hadooprpc.ZeroCopyResponse{Message: resp, Field: editLog, Parts: edits.Parts, Holds: edits.Holds}, nil
}

func (n *Node) getJournalCTime(
	_ context.Context, c call, _ *pb.GetJournalCTimeRequestProto,
) (*pb.GetJournalCTimeResponseProto, error) {
	ctime, err := c.journal.CTime()
	return &pb.GetJournalCTimeResponseProto{ResultCTime: new(ctime)}, err
}

func (n *Node) canRollBack(_ context.Context, c call, r *pb.CanRollBackRequestProto) (*pb.CanRollBackResponseProto, error) {
	can, err := c.journal.CanRollBack(r.GetTargetLayoutVersion())
	return &pb.CanRollBackResponseProto{CanRollBack: new(can)}, err
}

// getStorageInfo returns the journal's storage info, or zeros if the journal is not formatted
// (JournalNodeRpcServer.getStorageInfo in Hadoop 3.5).
func (n *Node) getStorageInfo(_ context.Context, c call, _ *pb.GetStorageInfoRequestProto) (*pb.StorageInfoProto, error) {
	info := c.journal.Snapshot().Info
	return &pb.StorageInfoProto{
		LayoutVersion: new(uint32(info.LayoutVersion)),
		NamespceID:    new(uint32(info.NamespaceID)),
		ClusterID:     new(info.ClusterID),
		CTime:         new(uint64(info.CTime)),
	}, nil
}
