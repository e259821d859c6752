package crashtests

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"testing"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpctest"
	"gojn/internal/base/javaerr"
	"gojn/jnserver"
	pb "gojn/qjournalpb"
	"gojn/storage"
)

// nameNode makes a NameNode's calls for one journal over one connection.
type nameNode struct {
	client *hadooprpc.Client
	jid    string
	watch  *stopwatch
	epoch  uint64
	serial uint64
}

func (n *wiredNode) dial(t testing.TB, jid string) *nameNode { return n.dialAs(t, jid, nil) }

// dialAs is like dial but uses the given RPC client ID.
func (n *wiredNode) dialAs(t testing.TB, jid string, id []byte) *nameNode {
	t.Helper()
	c := rpctest.Dial(t, n.server,
		hadooprpc.ClientConfig{Protocol: jnserver.QJournalProtocol, User: "hdfs", PingInterval: -1, ClientID: id})
	return &nameNode{client: c, jid: jid, watch: n.watch}
}

func (c *nameNode) id() *pb.JournalIdProto {
	return &pb.JournalIdProto{Identifier: new(c.jid)}
}

func (c *nameNode) info() *pb.RequestInfoProto {
	c.serial++
	return &pb.RequestInfoProto{JournalId: c.id(), Epoch: new(c.epoch), IpcSerialNumber: new(c.serial)}
}

func (c *nameNode) infoWithCommitted(committed uint64) *pb.RequestInfoProto {
	info := c.info()
	info.CommittedTxId = new(committed)
	return info
}

func storageProto(info storage.StorageInfo) *pb.StorageInfoProto {
	return &pb.StorageInfoProto{
		LayoutVersion: new(uint32(info.LayoutVersion)), NamespceID: new(uint32(info.NamespaceID)),
		ClusterID: new(info.ClusterID), CTime: new(uint64(info.CTime)),
	}
}

func namespaceProto() *pb.NamespaceInfoProto {
	return &pb.NamespaceInfoProto{
		BuildVersion: new("x"), Unused: proto.Uint32(0), BlockPoolID: new("BP-1"),
		StorageInfo: storageProto(nsInfo), SoftwareVersion: new("3.4.2"),
	}
}

func (c *nameNode) call(method string, req, resp proto.Message) error {
	err := c.watch.measure(method+" of "+c.jid, func() error {
		return c.client.Call(context.Background(), method, req, resp)
	})
	if err != nil {
		return fmt.Errorf("%s: %w", method, err)
	}
	return nil
}

// The following calls are read-only. Those with a string result return the response as text.

func (c *nameNode) isFormatted() (string, error) {
	resp := &pb.IsFormattedResponseProto{}
	err := c.call("isFormatted", &pb.IsFormattedRequestProto{Jid: c.id()}, resp)
	return resp.String(), err
}

func (c *nameNode) state() (string, error) {
	resp := &pb.GetJournalStateResponseProto{}
	err := c.call("getJournalState", &pb.GetJournalStateRequestProto{Jid: c.id()}, resp)
	return resp.String(), err
}

func (c *nameNode) manifest() (string, error) {
	resp := &pb.GetEditLogManifestResponseProto{}
	err := c.call("getEditLogManifest",
		&pb.GetEditLogManifestRequestProto{Jid: c.id(), SinceTxId: proto.Uint64(1), InProgressOk: new(true)}, resp)
	return resp.String(), err
}

// checkEdits checks that getJournaledEdits returns transactions 4 to 8.
func (c *nameNode) checkEdits() error {
	resp := &pb.GetJournaledEditsResponseProto{}
	err := c.call("getJournaledEdits",
		&pb.GetJournaledEditsRequestProto{Jid: c.id(), SinceTxId: proto.Uint64(4), MaxTxns: proto.Uint32(5)}, resp)
	if err == nil && (resp.GetTxnCount() != 5 || !bytes.Equal(resp.GetEditLog(), segmentBytes(4, 8, 4))) {
		err = fmt.Errorf("getJournaledEdits: %v", resp)
	}
	return err
}

// checkEditsOrCacheMiss calls getJournaledEdits and expects transactions 4 to 8 or a cache miss, because the hung call
// may already have cleared the cache.
func (c *nameNode) checkEditsOrCacheMiss() error {
	err := c.checkEdits()
	var remote *hadooprpc.RemoteError
	if errors.As(err, &remote) && remote.Class == string(javaerr.CacheMiss) {
		return nil
	}
	return err
}

func (c *nameNode) cTime() error {
	return c.call("getJournalCTime", &pb.GetJournalCTimeRequestProto{Jid: c.id()}, &pb.GetJournalCTimeResponseProto{})
}

func (c *nameNode) canRollBack() error {
	info := storageProto(nsInfo)
	return c.call("canRollBack", &pb.CanRollBackRequestProto{
		Jid: c.id(), Storage: info, PrevStorage: info, TargetLayoutVersion: proto.Int32(layout),
	}, &pb.CanRollBackResponseProto{})
}

// The following calls modify the journal.

func (c *nameNode) format() error {
	return c.call("format", &pb.FormatRequestProto{Jid: c.id(), NsInfo: namespaceProto(), Force: new(true)},
		&pb.FormatResponseProto{})
}

func (c *nameNode) newEpoch(e uint64) error {
	err := c.call("newEpoch", &pb.NewEpochRequestProto{Jid: c.id(), NsInfo: namespaceProto(), Epoch: new(e)},
		&pb.NewEpochResponseProto{})
	if err == nil {
		c.epoch, c.serial = e, 0
	}
	return err
}

func (c *nameNode) heartbeat() error {
	return c.call("heartbeat", &pb.HeartbeatRequestProto{ReqInfo: c.info()}, &pb.HeartbeatResponseProto{})
}

// commit sends a heartbeat with the given committed txid.
func (c *nameNode) commit(committed uint64) error {
	return c.call("heartbeat", &pb.HeartbeatRequestProto{ReqInfo: c.infoWithCommitted(committed)}, &pb.HeartbeatResponseProto{})
}

func (c *nameNode) write(info *pb.RequestInfoProto, segment, first, last storage.TxID, size int) error {
	return c.call("journal", &pb.JournalRequestProto{
		ReqInfo: info, SegmentTxnId: new(uint64(segment)), FirstTxnId: new(uint64(first)),
		NumTxns: new(uint32(last - first + 1)), Records: frames(first, last, size),
	}, &pb.JournalResponseProto{})
}

func (c *nameNode) start(first uint64) error {
	return c.call("startLogSegment", &pb.StartLogSegmentRequestProto{
		ReqInfo: c.info(), Txid: new(first), LayoutVersion: proto.Int32(layout),
	}, &pb.StartLogSegmentResponseProto{})
}

func (c *nameNode) finalize(first, last uint64) error {
	return c.call("finalizeLogSegment", &pb.FinalizeLogSegmentRequestProto{
		ReqInfo: c.info(), StartTxId: new(first), EndTxId: new(last),
	}, &pb.FinalizeLogSegmentResponseProto{})
}

func (c *nameNode) prepare(segment uint64) error {
	return c.call("prepareRecovery",
		&pb.PrepareRecoveryRequestProto{ReqInfo: c.info(), SegmentTxId: new(segment)},
		&pb.PrepareRecoveryResponseProto{})
}

func (c *nameNode) accept(first, last uint64) error {
	return c.call("acceptRecovery", &pb.AcceptRecoveryRequestProto{
		ReqInfo: c.info(), FromURL: new("http://jn2.example.com:8480/getJournal"),
		StateToAccept: &pb.SegmentStateProto{
			StartTxId: new(first), EndTxId: new(last), IsInProgress: new(true),
		},
	}, &pb.AcceptRecoveryResponseProto{})
}

func (c *nameNode) purge(keep uint64) error {
	return c.call("purgeLogs", &pb.PurgeLogsRequestProto{ReqInfo: c.info(), MinTxIdToKeep: new(keep)},
		&pb.PurgeLogsResponseProto{})
}

func (c *nameNode) discard(start uint64) error {
	return c.call("discardSegments", &pb.DiscardSegmentsRequestProto{Jid: c.id(), StartTxId: new(start)},
		&pb.DiscardSegmentsResponseProto{})
}

func (c *nameNode) preUpgrade() error {
	return c.call("doPreUpgrade", &pb.DoPreUpgradeRequestProto{Jid: c.id()}, &pb.DoPreUpgradeResponseProto{})
}

func (c *nameNode) upgrade() error {
	return c.call("doUpgrade", &pb.DoUpgradeRequestProto{Jid: c.id(), SInfo: storageProto(upgradedInfo)},
		&pb.DoUpgradeResponseProto{})
}

func (c *nameNode) finalizeUpgrade() error {
	return c.call("doFinalize", &pb.DoFinalizeRequestProto{Jid: c.id()}, &pb.DoFinalizeResponseProto{})
}

func (c *nameNode) rollback() error {
	return c.call("doRollback", &pb.DoRollbackRequestProto{Jid: c.id()}, &pb.DoRollbackResponseProto{})
}

// hangCase is a call for ns1 during which its disk begins to hang.
type hangCase struct {
	name         string
	prepare      []func(c *nameNode) error
	call         func(n *wiredNode, c *nameNode) error
	closed       bool // ns1 has not been opened when the call arrives
	readOnly     bool // the call changes nothing
	visibleEarly bool // readers see the call's effect before it reaches the disk
}

func hangCases() []hangCase {
	rpc := func(f func(c *nameNode) error) func(*wiredNode, *nameNode) error {
		return func(_ *wiredNode, c *nameNode) error { return f(c) }
	}
	prepare := func(steps ...func(c *nameNode) error) []func(c *nameNode) error { return steps }
	lag := func(c *nameNode) error { return c.write(c.infoWithCommitted(10), 4, 9, 10, 4) }
	epoch := func(c *nameNode) error { return c.newEpoch(2) }
	recovery := func(c *nameNode) error { return c.prepare(4) }
	return []hangCase{
		{name: "format", call: rpc((*nameNode).format)},
		{name: "newEpoch", prepare: prepare(lag), call: rpc(epoch)},
		{name: "heartbeat", call: rpc(func(c *nameNode) error { return c.commit(8) })},
		{name: "journal", call: rpc(func(c *nameNode) error { return c.write(c.info(), 4, 9, 10, 4) })},
		{name: "journal, large", call: rpc(func(c *nameNode) error { return c.write(c.infoWithCommitted(8), 4, 9, 9, 1_200_000) })},
		{name: "journal, lagging", call: rpc(lag)},
		{name: "startLogSegment", prepare: prepare(lag), call: rpc(func(c *nameNode) error { return c.start(11) })},
		{name: "finalizeLogSegment", prepare: prepare(lag), call: rpc(func(c *nameNode) error { return c.finalize(4, 10) })},
		{name: "prepareRecovery", prepare: prepare(lag, epoch), call: rpc(recovery)},
		{name: "acceptRecovery", prepare: prepare(epoch, recovery),
			call: rpc(func(c *nameNode) error { return c.accept(4, 10) })},
		{name: "acceptRecovery, nothing to copy", prepare: prepare(epoch, recovery),
			call: rpc(func(c *nameNode) error { return c.accept(4, 8) })},
		{name: "purgeLogs", visibleEarly: true, call: rpc(func(c *nameNode) error { return c.purge(4) })},
		{name: "discardSegments", call: rpc(func(c *nameNode) error { return c.discard(4) })},
		{name: "doPreUpgrade", prepare: prepare(lag), call: rpc((*nameNode).preUpgrade)},
		{name: "doUpgrade", prepare: prepare((*nameNode).preUpgrade), call: rpc((*nameNode).upgrade)},
		{name: "doFinalize", prepare: prepare((*nameNode).preUpgrade, (*nameNode).upgrade),
			call: rpc((*nameNode).finalizeUpgrade)},
		{name: "doRollback", prepare: prepare((*nameNode).preUpgrade, (*nameNode).upgrade),
			call: rpc((*nameNode).rollback)},
		{name: "getJournalCTime", readOnly: true, call: rpc((*nameNode).cTime)},
		{name: "canRollBack", readOnly: true, call: rpc((*nameNode).canRollBack)},
		{name: "getJournal", readOnly: true, call: func(n *wiredNode, _ *nameNode) error { return n.getSegment("ns1", 1) }},
		{name: "the first call", closed: true, call: rpc(func(c *nameNode) error { _, err := c.state(); return err })},
	}
}
