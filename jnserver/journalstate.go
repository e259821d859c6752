package jnserver

import (
	"context"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/jnserver/quorum"
	pb "gojn/qjournalpb"
	"gojn/storage"
)

// journalStateMethod returns the getJournalState method with two extensions for gojn processes. First, a peer that is
// repairing a segment can ask about this node's copy of it, in which case the call reads the disk. Second, any other
// query from a gojn process does not open a journal that was left closed because it is not in Config.Named.
func (n *Node) journalStateMethod() hadooprpc.Method {
	handler := func(ctx context.Context, c call, r *pb.GetJournalStateRequestProto) (*pb.GetJournalStateResponseProto, error) {
		resp, err := n.getJournalState(ctx, c, r)
		if first, asked := pb.AskedSegment(r); asked && err == nil {
			pb.SetHolder(resp, holderToProto(c.journal.Holder(storage.TxID(first))))
		}
		return resp, err
	}
	m := methodWithJournal(n, handler)
	key := m.Key
	openAndHandle := m.Handle
	m.Handle = func(ctx context.Context, c *hadooprpc.Call, req any) (proto.Message, error) {
		r := req.(*pb.GetJournalStateRequestProto)
		if _, asked := pb.AskedSegment(r); !asked && pb.IsProcessID(c.ClientID) {
			if resp, found, err := n.closedJournalState(journalID(r), r.GetNameServiceId()); found {
				return resp, err
			}
		}
		return openAndHandle(ctx, c, req)
	}
	m.Key = func(req any) string {
		if _, asked := pb.AskedSegment(req.(*pb.GetJournalStateRequestProto)); asked {
			return diskQueuePrefix + key(req)
		}
		return memoryQueuePrefix + key(req)
	}
	return m
}

func holderToProto(h quorum.Holder) pb.Holder {
	m := pb.Holder{Had: int64(h.Had), Last: int64(h.Last)}
	if h.Votes {
		m.Flags |= pb.HolderVotes
	}
	if h.Finalized {
		m.Flags |= pb.HolderFinalized
	}
	if h.MovedOn {
		m.Flags |= pb.HolderMovedOn
	}
	if h.Origin != nil {
		m.Flags |= pb.HolderOrigin
	}
	if o := h.Origin; o != nil {
		m.Writer = int64(o.Writer)
		m.AcceptedIn = int64(o.AcceptedIn)
		m.AcceptedEnd = int64(o.AcceptedEnd)
	}
	return m
}
