package jnserver

import (
	"context"
	"fmt"

	"gojn/hadooprpc"
	"gojn/jnserver/journal"
	pb "gojn/qjournalpb"
	"gojn/storage"
)

// This file contains the handlers of administrative calls, which carry no epoch.

func (n *Node) format(ctx context.Context, c *hadooprpc.Call, r *pb.FormatRequestProto) (*pb.FormatResponseProto, error) {
	j, err := n.beginFormat(journalID(r), r.GetNameServiceId())
	if err != nil {
		return nil, err
	}
	defer n.endFormat(j.ID())
	ns := r.GetNsInfo()
	request := journal.FormatRequest{
		Info:            storageInfo(ns.GetStorageInfo()),
		BlockPoolID:     ns.GetBlockPoolID(),
		SoftwareVersion: ns.GetSoftwareVersion(),
		Force:           r.Force,
		By:              storage.Origin{User: c.User(), Client: c.RemoteHost()},
	}
	if !request.Forced() {
		request.Emptied = j.WasEmptied(ctx)
	}
	detail := fmt.Sprintf("%s, force %t, client version %s", request.Info, request.Forced(), request.SoftwareVersion)
	err = n.audit(call{Call: c, journal: j}, "format", detail, func() error { return j.Format(request) })
	return &pb.FormatResponseProto{}, err
}

// FormatLikePeer formats a journal with a peer's storage info, creating its directory if necessary. See
// journal.Journal.FormatLikePeer. The nameservice nsID may be empty.
func (n *Node) FormatLikePeer(jid, nsID string, info storage.StorageInfo) error {
	j, err := n.beginFormat(jid, nsID)
	if err != nil {
		return err
	}
	defer n.endFormat(jid)
	return n.audit(call{journal: j}, "format like peer", info.String(), func() error { return j.FormatLikePeer(info) })
}

func (n *Node) discardSegments(
	_ context.Context, c call, r *pb.DiscardSegmentsRequestProto,
) (*pb.DiscardSegmentsResponseProto, error) {
	start := storage.TxID(r.GetStartTxId())
	err := n.audit(c, "discard", "from txid "+start.String(), func() error { return c.journal.DiscardSegments(start) })
	return &pb.DiscardSegmentsResponseProto{}, err
}

func (n *Node) doPreUpgrade(_ context.Context, c call, _ *pb.DoPreUpgradeRequestProto) (*pb.DoPreUpgradeResponseProto, error) {
	return &pb.DoPreUpgradeResponseProto{}, n.audit(c, "pre-upgrade", "", c.journal.DoPreUpgrade)
}

func (n *Node) doUpgrade(_ context.Context, c call, r *pb.DoUpgradeRequestProto) (*pb.DoUpgradeResponseProto, error) {
	info := storageInfo(r.GetSInfo())
	err := n.audit(c, "upgrade", info.String(), func() error { return c.journal.DoUpgrade(info) })
	return &pb.DoUpgradeResponseProto{}, err
}

func (n *Node) doFinalize(_ context.Context, c call, _ *pb.DoFinalizeRequestProto) (*pb.DoFinalizeResponseProto, error) {
	return &pb.DoFinalizeResponseProto{}, n.audit(c, "finalize-upgrade", "", c.journal.DoFinalize)
}

func (n *Node) doRollback(_ context.Context, c call, _ *pb.DoRollbackRequestProto) (*pb.DoRollbackResponseProto, error) {
	return &pb.DoRollbackResponseProto{}, n.audit(c, "rollback", "", c.journal.DoRollback)
}
