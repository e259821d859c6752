package jnserver

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	pb "gojn/qjournalpb"
	"gojn/storage"
)

const (
	// QJournalProtocol is the name of the protocol that NameNodes use to call JournalNodes.
	QJournalProtocol = "org.apache.hadoop.hdfs.qjournal.protocol.QJournalProtocol"
	// InterQJournalProtocol is the name of the protocol that Hadoop 3.x JournalNodes use to call each other.
	InterQJournalProtocol = "org.apache.hadoop.hdfs.qjournal.protocol.InterQJournalProtocol"
)

// Protocols returns the tables of the RPC methods that this node serves. As in Java, a connection for one of the
// protocols may call the methods of the other, unless the server sets hadooprpc.Config.Confine.
func (n *Node) Protocols() []*hadooprpc.Protocol {
	storageInfo := withQueue(memoryQueuePrefix, methodWithJournal(n, n.getStorageInfo))
	storageInfo.Signature = hadooprpc.PBSignature(
		"org.apache.hadoop.hdfs.qjournal.protocol.InterQJournalProtocolProtos$GetStorageInfoRequestProto",
		"org.apache.hadoop.hdfs.protocol.proto.HdfsServerProtos$StorageInfoProto")
	protocols := []*hadooprpc.Protocol{{
		Name:    QJournalProtocol,
		PBClass: "org.apache.hadoop.hdfs.qjournal.protocolPB.QJournalProtocolPB",
		Version: 1,
		Methods: map[string]hadooprpc.Method{
			"isFormatted":        n.afterPendingChanges(withQueue(memoryQueuePrefix, methodWithJournal(n, n.isFormatted))),
			"getJournalState":    n.afterPendingChanges(n.journalStateMethod()),
			"getEditLogManifest": n.afterPendingChanges(withQueue(memoryQueuePrefix, methodWithJournal(n, n.getReadableManifest))),
			"getJournaledEdits":  n.afterPendingChanges(withQueue(memoryQueuePrefix, methodWithJournal(n, n.getJournaledEdits))),
			"getJournalCTime":    withQueue(diskQueuePrefix, methodWithJournal(n, n.getJournalCTime)),
			"canRollBack":        withQueue(diskQueuePrefix, methodWithJournal(n, n.canRollBack)),
			"newEpoch":           methodWithJournal(n, n.newEpoch),
			"format":             plainMethod(n.format),
			"discardSegments":    methodWithJournal(n, n.discardSegments),
			"doPreUpgrade":       methodWithJournal(n, n.doPreUpgrade),
			"doUpgrade":          methodWithJournal(n, n.doUpgrade),
			"doFinalize":         methodWithJournal(n, n.doFinalize),
			"doRollback":         methodWithJournal(n, n.doRollback),
			"journal":            methodWithJournal(n, n.journal),
			"heartbeat":          methodWithJournal(n, n.heartbeat),
			"startLogSegment":    methodWithJournal(n, n.startLogSegment),
			"finalizeLogSegment": methodWithJournal(n, n.finalizeLogSegment),
			"purgeLogs":          methodWithJournal(n, n.purgeLogs),
			"prepareRecovery":    methodWithJournal(n, n.prepareRecovery),
			"acceptRecovery":     methodWithJournal(n, n.acceptRecovery),
		},
	}, {
		Name:    InterQJournalProtocol,
		PBClass: "org.apache.hadoop.hdfs.qjournal.protocolPB.InterQJournalProtocolPB",
		Version: 1,
		Methods: map[string]hadooprpc.Method{
			"getEditLogManifestFromJournal": withQueue(memoryQueuePrefix, methodWithJournal(n, n.getEditLogManifest)),
			"getStorageInfo":                storageInfo,
		},
	}}
	for _, p := range protocols {
		for name, m := range p.Methods {
			if slices.Contains(calledByPeers, name) {
				m.Handle = n.rejectSelfCalls(m.Handle)
			}
			m.Handle = n.recordOutcome(name, m)
			p.Methods[name] = m
		}
	}
	return protocols
}

// A call is an RPC call together with the journal that it addresses.
type call struct {
	*hadooprpc.Call
	journal *Journal
	reqInfo journal.RequestInfo // zero unless the request contains a RequestInfo
}

// methodWithJournal returns an RPC method that looks up the request's journal, opening it if necessary, and then calls
// h.
func methodWithJournal[T any, Req interface {
	*T
	proto.Message
}, Resp proto.Message](n *Node, h func(context.Context, call, Req) (Resp, error)) hadooprpc.Method {
	return plainMethod(func(ctx context.Context, c *hadooprpc.Call, r Req) (resp Resp, err error) {
		k := call{Call: c}
		nsID := nameservice(r)
		if r, ok := any(r).(writerRequest); ok {
			k.reqInfo = requestInfo(c, r.GetReqInfo())
			k.reqInfo.NameServiceID = cmp.Or(k.reqInfo.NameServiceID, nsID)
			nsID = k.reqInfo.NameServiceID
		}
		k.journal, err = n.Journal(journalID(r), nsID)
		if err != nil {
			return resp, err
		}
		return h(ctx, k, r)
	})
}

// plainMethod returns an RPC method that calls h and uses the journal ID as its queue key. The method's signature,
// which ProtocolMetaInfoPB reports, is derived from the Java class names of its messages in Hadoop 3.3 and later.
func plainMethod[T any, Req interface {
	*T
	proto.Message
}, Resp proto.Message](h func(context.Context, *hadooprpc.Call, Req) (Resp, error)) hadooprpc.Method {
	const outer = "org.apache.hadoop.hdfs.qjournal.protocol.QJournalProtocolProtos$"
	name := outer + string(Req(nil).ProtoReflect().Descriptor().Name())
	m := hadooprpc.Unary(h, func(r Req) string { return journalID(r) })
	m.Signature = hadooprpc.PBSignature(name, strings.Replace(name, "RequestProto", "ResponseProto", 1))
	return m
}

// A writerRequest is a request from a NameNode that is writing edits or recovering a segment.
type writerRequest interface{ GetReqInfo() *pb.RequestInfoProto }

// journalID returns the journal ID in req, or "" if there is none.
func journalID(req any) string {
	switch r := req.(type) {
	case writerRequest:
		return r.GetReqInfo().GetJournalId().GetIdentifier()
	case interface{ GetJid() *pb.JournalIdProto }:
		return r.GetJid().GetIdentifier()
	}
	return ""
}

// nameservice returns the top-level nameservice field of req, or "" if there is none. It does not look inside
// RequestInfo.
func nameservice(req any) string {
	switch r := req.(type) {
	case interface{ GetNameServiceId() string }:
		return r.GetNameServiceId()
	case interface{ GetNameserviceId() string }:
		return r.GetNameserviceId()
	}
	return ""
}

// The RPC server limits the number of concurrent calls per queue key. Calls that modify a journal use its ID as the
// key. Read-only calls add these prefixes, so that they are served even while modifications are blocked on the disk.
const (
	memoryQueuePrefix   = "?" // reads that are normally served from memory
	diskQueuePrefix     = "/" // reads that access the disk and so may hang too
	nameNodeQueuePrefix = "!" // prepended to the above for reads that wait in afterPendingChanges
)

func withQueue(prefix string, m hadooprpc.Method) hadooprpc.Method {
	key := m.Key
	m.Key = func(req any) string { return prefix + key(req) }
	return m
}

// afterPendingChanges wraps m so that a NameNode's query first waits for the journal's pending modifications (see
// journal.Journal.AwaitChanges). Queries from gojn nodes and commands do not wait, and do not share a queue with
// waiting NameNodes.
func (n *Node) afterPendingChanges(m hadooprpc.Method) hadooprpc.Method {
	next := m.Handle
	m.Handle = func(ctx context.Context, c *hadooprpc.Call, req any) (proto.Message, error) {
		if j := n.journalIfOpen(journalID(req)); j != nil && fromNameNode(c) {
			if j.AwaitChanges(ctx) != nil {
				return nil, errNodeClosed
			}
		}
		return next(ctx, c, req)
	}
	m.Requeue = func(c *hadooprpc.Call, key string) string {
		if fromNameNode(c) {
			return nameNodeQueuePrefix + key
		}
		return key
	}
	return m
}

// fromNameNode reports whether a call is from Hadoop's client, and not from a gojn node or command.
func fromNameNode(c *hadooprpc.Call) bool { return !pb.IsProcessID(c.ClientID) }

// JournalOf returns the journal ID in a queue key (hadooprpc.CallInfo.Key). The ID comes from the client and may be
// invalid. The result is suitable only for logging, because an ID that itself starts with a queue prefix may lose that
// prefix.
func JournalOf(key string) string {
	key = strings.TrimPrefix(key, nameNodeQueuePrefix)
	key = strings.TrimPrefix(key, memoryQueuePrefix)
	return strings.TrimPrefix(key, diskQueuePrefix)
}

// calledByPeers lists the methods that JournalNodes call on each other.
var calledByPeers = []string{"getJournalState", "getEditLogManifest", "getEditLogManifestFromJournal", "getStorageInfo"}

type handlerFunc = func(context.Context, *hadooprpc.Call, any) (proto.Message, error)

// rejectSelfCalls wraps h to reject calls from this process itself. Such calls occur because a node cannot always
// recognize its own address, for example behind a port mapping. The wrapper also adds Config.Process to responses for
// other gojn processes, so that they do not count one node twice.
func (n *Node) rejectSelfCalls(h handlerFunc) handlerFunc {
	own := n.cfg.Process
	if len(own) == 0 {
		return h
	}
	return func(ctx context.Context, c *hadooprpc.Call, req any) (proto.Message, error) {
		if bytes.Equal(c.ClientID, own) {
			return nil, javaerr.New(javaerr.SameNode, "this JournalNode has called itself")
		}
		resp, err := h(ctx, c, req)
		if err == nil && pb.IsProcessID(c.ClientID) {
			pb.SetProcessID(resp, own)
		}
		return resp, err
	}
}

// The protobuf messages use unsigned integers where Java uses signed ones. The conversions below preserve the bits.

func storageInfo(s *pb.StorageInfoProto) storage.StorageInfo {
	return storage.StorageInfo{
		LayoutVersion: int32(s.GetLayoutVersion()),
		NamespaceID:   int32(s.GetNamespceID()),
		ClusterID:     s.GetClusterID(),
		CTime:         int64(s.GetCTime()),
	}
}

func requestInfo(c *hadooprpc.Call, r *pb.RequestInfoProto) journal.RequestInfo {
	return journal.RequestInfo{
		JournalID:     r.GetJournalId().GetIdentifier(),
		NameServiceID: r.GetNameServiceId(),
		Epoch:         storage.Epoch(r.GetEpoch()),
		Serial:        int64(r.GetIpcSerialNumber()),
		Committed:     storage.TxID(r.GetCommittedTxId()),
		HasCommitted:  r.CommittedTxId != nil && storage.TxID(r.GetCommittedTxId()) != storage.InvalidTxID,
		Client:        c.RemoteHost(),
	}
}

func protoTxID(t storage.TxID) *uint64 { return new(uint64(t)) }
