package jnserver

import (
	"context"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/internal/core/storage"
	"gojn/jnserver/journal"
	pb "gojn/qjournalpb"
)

// Calls that change nothing.

func (n *Node) isFormatted(_ context.Context, c call, _ *pb.IsFormattedRequestProto) (*pb.IsFormattedResponseProto, error) {
	return &pb.IsFormattedResponseProto{IsFormatted: proto.Bool(c.journal.Snapshot().Formatted())}, nil
}

// getJournalState names to a NameNode the highest promise that this node knows of, to other nodes and commands its own.
func (n *Node) getJournalState(_ context.Context, c call, r *pb.GetJournalStateRequestProto) (*pb.GetJournalStateResponseProto, error) {
	epoch, err := c.journal.LastPromisedEpoch()
	answer := &pb.GetJournalStateResponseProto{
		LastPromisedEpoch: proto.Uint64(uint64(epoch)),
		HttpPort:          proto.Uint32(n.cfg.HTTPPort),
		FromURL:           proto.String(n.cfg.HTTPURL),
	}
	if fromNameNode(c.Call) {
		answer.LastPromisedEpoch = proto.Uint64(uint64(max(epoch, n.promiseHeard(c.journal))))
		return answer, err
	}
	n.HearPromise(c.journal.ID(), storage.Epoch(pb.KnownPromise(r)))
	s := c.journal.Snapshot()
	pb.SetVote(answer, vote(s))
	pb.SetWriting(answer, s.IsWriting && n.writers.takesPart(c.journal.ID()))
	pb.SetProgress(answer, uint64(s.Writer), uint64(s.Highest))
	if heard := n.promiseHeard(c.journal); heard > 0 {
		pb.SetKnownPromise(answer, uint64(heard))
	}
	return answer, err
}

// vote returns what the journal counts for in an election, for other gojn nodes.
func vote(s *journal.Snapshot) pb.Vote {
	switch {
	case !s.Votes():
		return pb.VoteWithheld
	case s.Writer == 0:
		return pb.VoteBlank
	}
	return pb.VoteInformed
}

// getReadableManifest gives a NameNode no manifest of a directory that cannot be read, as Java's node, which lists it. The NameNode reads
// only from the first majority that answers, in which this node may be the only one that names a segment.
func (n *Node) getReadableManifest(ctx context.Context, c call, r *pb.GetEditLogManifestRequestProto) (*pb.GetEditLogManifestResponseProto, error) {
	answer, err := n.getEditLogManifest(ctx, c, r)
	if err == nil && fromNameNode(c.Call) {
		err = storage.ViewOf(n.cfg.FS, c.journal.Snapshot().Root).CheckReadable()
	}
	return answer, err
}

func (n *Node) getEditLogManifest(_ context.Context, c call, r *pb.GetEditLogManifestRequestProto) (*pb.GetEditLogManifestResponseProto, error) {
	m, err := c.journal.EditLogManifest(storage.TxID(r.GetSinceTxId()), r.GetInProgressOk())
	if last := len(m.Logs) - 1; last >= 0 && m.Logs[last].Stale && fromNameNode(c.Call) {
		m.Logs = m.Logs[:last]
	}
	return &pb.GetEditLogManifestResponseProto{
		Manifest: &pb.RemoteEditLogManifestProto{Logs: editLogs(m.Logs), CommittedTxnId: txid(m.Committed)},
		HttpPort: proto.Uint32(n.cfg.HTTPPort),
		FromURL:  proto.String(n.cfg.HTTPURL),
	}, err
}

// editLogs converts the segments of a manifest, of which there may be tens of thousands, with a handful of allocations.
func editLogs(logs []journal.ManifestLog) []*pb.RemoteEditLogProto {
	messages := make([]pb.RemoteEditLogProto, len(logs))
	ids := make([]uint64, 2*len(logs))
	inProgress := map[bool]*bool{false: proto.Bool(false), true: proto.Bool(true)}
	out := make([]*pb.RemoteEditLogProto, len(logs))
	for i, l := range logs {
		ids[2*i], ids[2*i+1] = uint64(l.First), uint64(l.Last)
		m := &messages[i]
		m.StartTxId, m.EndTxId, m.IsInProgress = &ids[2*i], &ids[2*i+1], inProgress[l.InProgress]
		out[i] = m
	}
	return out
}

// getJournaledEdits answers with edits that are not copied but sent from where they lie in the cache.
func (n *Node) getJournaledEdits(_ context.Context, c call, r *pb.GetJournaledEditsRequestProto) (proto.Message, error) {
	edits, err := c.journal.JournaledEdits(storage.TxID(r.GetSinceTxId()), int32(r.GetMaxTxns()))
	if n.cfg.Edits != nil && c.journal.Snapshot().State != storage.NonExistent { // clients choose the ids of all other journals
		n.metrics.servedEdits(c.journal.ID(), edits, err)
	}
	answer := &pb.GetJournaledEditsResponseProto{TxnCount: proto.Uint32(uint32(edits.Count))}
	if err != nil || edits.Parts == nil {
		return answer, err
	}
	const editLog = 2 // GetJournaledEditsResponseProto.editLog
	return &hadooprpc.ZeroCopyResponse{Message: answer, Field: editLog, Parts: edits.Parts, Holds: edits.Holds}, nil
}

func (n *Node) getJournalCTime(_ context.Context, c call, _ *pb.GetJournalCTimeRequestProto) (*pb.GetJournalCTimeResponseProto, error) {
	ctime, err := c.journal.CTime()
	return &pb.GetJournalCTimeResponseProto{ResultCTime: proto.Int64(ctime)}, err
}

func (n *Node) canRollBack(_ context.Context, c call, r *pb.CanRollBackRequestProto) (*pb.CanRollBackResponseProto, error) {
	can, err := c.journal.CanRollBack(r.GetTargetLayoutVersion())
	return &pb.CanRollBackResponseProto{CanRollBack: proto.Bool(can)}, err
}

// getStorageInfo returns the journal's namespace, zeros if it is not formatted (Java 3.5 JournalNodeRpcServer.getStorageInfo).
func (n *Node) getStorageInfo(_ context.Context, c call, _ *pb.GetStorageInfoRequestProto) (*pb.StorageInfoProto, error) {
	info := c.journal.Snapshot().Info
	return &pb.StorageInfoProto{
		LayoutVersion: proto.Uint32(uint32(info.LayoutVersion)),
		NamespceID:    proto.Uint32(uint32(info.NamespaceID)),
		ClusterID:     proto.String(info.ClusterID),
		CTime:         proto.Uint64(uint64(info.CTime)),
	}, nil
}
