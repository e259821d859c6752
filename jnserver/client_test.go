package jnserver_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpctest"
	"gojn/jnserver"
	jt "gojn/jnserver/journal/journaltest"
	pb "gojn/qjournalpb"
	"gojn/storage"
)

type storageInfoProto = pb.StorageInfoProto

// newClient serves n in memory and connects to it.
func newClient(t testing.TB, n *jnserver.Node) *hadooprpc.Client {
	t.Helper()
	return serve(t, n, &hadooprpc.Server{})
}

// serve is like newClient, but uses the given server.
func serve(t testing.TB, n *jnserver.Node, s *hadooprpc.Server) *hadooprpc.Client {
	t.Helper()
	for _, p := range n.Protocols() {
		s.Register(p)
	}
	return rpctest.New(t, s, hadooprpc.ClientConfig{Protocol: jnserver.QJournalProtocol, User: "hdfs", PingInterval: -1})
}

// gojnProcess is the client id of another gojn node, or of a command.
var gojnProcess = []byte(pb.ProcessIDPrefix + "0123456789abcdef")[:pb.ProcessIDLen]

// newConnector serves n in memory and returns a function that connects a new client with the given client ID. A client
// with a nil ID is treated as a NameNode.
func newConnector(t testing.TB, n *jnserver.Node) func(id []byte) *rpcClient {
	server := &hadooprpc.Server{}
	for _, p := range n.Protocols() {
		server.Register(p)
	}
	listener := rpctest.Serve(t, server)
	return func(id []byte) *rpcClient {
		conf := hadooprpc.ClientConfig{Protocol: jnserver.QJournalProtocol, User: "hdfs", PingInterval: -1, ClientID: id}
		return nameNode(t, rpctest.Dial(t, listener, conf), "ns1")
	}
}

// An rpcClient simulates a NameNode's calls for one journal. It formats the responses like the recordings of Java
// JournalNodes in testdata.
type rpcClient struct {
	t             testing.TB
	client        *hadooprpc.Client
	jid           string
	layoutVersion uint32 // layout version that this NameNode sends
	hadoop27      bool   // behave like a Hadoop 2.7 client
	serial        uint64
}

// nameNode returns an rpcClient that behaves like a Hadoop 3.4 NameNode.
func nameNode(t testing.TB, client *hadooprpc.Client, jid string) *rpcClient {
	return &rpcClient{t: t, client: client, jid: jid, layoutVersion: 0xffffffff - 66}
}

func (c *rpcClient) id() *pb.JournalIdProto {
	return &pb.JournalIdProto{Identifier: new(c.jid)}
}

// info returns a RequestInfo with the next serial number. If committed is negative, the committed txid is omitted.
func (c *rpcClient) info(epoch uint64, committed int64) *pb.RequestInfoProto {
	r := &pb.RequestInfoProto{JournalId: c.id(), Epoch: new(epoch), IpcSerialNumber: new(c.serial)}
	c.serial++
	if committed >= 0 {
		r.CommittedTxId = new(uint64(committed))
	}
	return r
}

func (c *rpcClient) storageInfo(mod func(*pb.StorageInfoProto)) *pb.StorageInfoProto {
	s := &pb.StorageInfoProto{
		LayoutVersion: new(c.layoutVersion), NamespceID: new(uint32(jt.Info.NamespaceID)),
		ClusterID: new(jt.Info.ClusterID), CTime: new(uint64(jt.Info.CTime)),
	}
	if mod != nil {
		mod(s)
	}
	return s
}

func (c *rpcClient) namespace(mod func(*pb.StorageInfoProto)) *pb.NamespaceInfoProto {
	version := "3.4.2"
	if c.hadoop27 {
		version = "2.7.7"
	}
	return &pb.NamespaceInfoProto{
		BuildVersion: new("x"), Unused: proto.Uint32(0), BlockPoolID: new("b"),
		StorageInfo: c.storageInfo(mod), SoftwareVersion: new(version),
	}
}

// call makes an RPC and returns the result as "OK <text>", as "OK null" for a response without fields, or as "FAIL
// <class> <first line of the message>".
func (c *rpcClient) call(method string, req, resp proto.Message) string {
	c.t.Helper()
	err := c.client.Call(context.Background(), method, req, resp)
	var remote *hadooprpc.RemoteError
	switch {
	case errors.As(err, &remote):
		line, _, _ := strings.Cut(remote.Message, "\n")
		return strings.TrimSpace("FAIL " + remote.Class + " " + line)
	case err != nil:
		c.t.Fatalf("%s: %v", method, err)
	}
	switch r := resp.(type) {
	case *pb.IsFormattedResponseProto:
		return fmt.Sprint("OK ", r.GetIsFormatted())
	case *pb.CanRollBackResponseProto:
		return fmt.Sprint("OK ", r.GetCanRollBack())
	case *pb.GetJournalCTimeResponseProto:
		return fmt.Sprint("OK ", r.GetResultCTime())
	}
	if resp.ProtoReflect().Descriptor().Fields().Len() == 0 {
		return "OK null"
	}
	return strings.TrimSpace("OK " + javaText(resp.ProtoReflect(), ""))
}

// javaText formats m like Java's TextFormat, but with spaces instead of newlines, as in the recordings in testdata.
func javaText(m protoreflect.Message, indent string) string {
	var b strings.Builder
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		if !m.Has(f) {
			continue
		}
		values := []protoreflect.Value{m.Get(f)}
		if f.IsList() {
			values = nil
			for k, list := 0, m.Get(f).List(); k < list.Len(); k++ {
				values = append(values, list.Get(k))
			}
		}
		for _, v := range values {
			switch f.Kind() {
			case protoreflect.MessageKind:
				fmt.Fprintf(&b, "%s%s { %s%s} ", indent, f.Name(), javaText(v.Message(), indent+"  "), indent)
			case protoreflect.StringKind:
				fmt.Fprintf(&b, "%s%s: %q ", indent, f.Name(), v.String())
			default:
				fmt.Fprintf(&b, "%s%s: %v ", indent, f.Name(), v.Interface())
			}
		}
	}
	return b.String()
}

func (c *rpcClient) isFormatted() string {
	return c.call("isFormatted", &pb.IsFormattedRequestProto{Jid: c.id()}, &pb.IsFormattedResponseProto{})
}

func (c *rpcClient) journalState() string {
	return c.call("getJournalState", &pb.GetJournalStateRequestProto{Jid: c.id()}, &pb.GetJournalStateResponseProto{})
}

func (c *rpcClient) journalStateOf(jid string) string {
	return c.call("getJournalState", &pb.GetJournalStateRequestProto{Jid: &pb.JournalIdProto{Identifier: new(jid)}},
		&pb.GetJournalStateResponseProto{})
}

func (c *rpcClient) manifest(since uint64, inProgressOK bool) string {
	return c.call("getEditLogManifest", &pb.GetEditLogManifestRequestProto{
		Jid: c.id(), SinceTxId: new(since), InProgressOk: new(inProgressOK),
	}, &pb.GetEditLogManifestResponseProto{})
}

func (c *rpcClient) cTime() string {
	return c.call("getJournalCTime", &pb.GetJournalCTimeRequestProto{Jid: c.id()}, &pb.GetJournalCTimeResponseProto{})
}

func (c *rpcClient) newEpoch(epoch uint64, mod func(*pb.StorageInfoProto)) string {
	return c.call("newEpoch", &pb.NewEpochRequestProto{Jid: c.id(), NsInfo: c.namespace(mod), Epoch: new(epoch)},
		&pb.NewEpochResponseProto{})
}

// format sends a format request. A Hadoop 2.7 client omits the force field.
func (c *rpcClient) format(force bool, mod func(*pb.StorageInfoProto)) string {
	req := &pb.FormatRequestProto{Jid: c.id(), NsInfo: c.namespace(mod), Force: new(force)}
	if c.hadoop27 {
		req.Force = nil
	}
	return c.call("format", req, &pb.FormatResponseProto{})
}

func (c *rpcClient) formatAs(info *pb.NamespaceInfoProto) string {
	return c.call("format", &pb.FormatRequestProto{Jid: c.id(), NsInfo: info}, &pb.FormatResponseProto{})
}

func (c *rpcClient) heartbeat(info *pb.RequestInfoProto) string {
	return c.call("heartbeat", &pb.HeartbeatRequestProto{ReqInfo: info}, &pb.HeartbeatResponseProto{})
}

func (c *rpcClient) journal(info *pb.RequestInfoProto, segment, first uint64, count uint32, records []byte) string {
	return c.call("journal", &pb.JournalRequestProto{
		ReqInfo: info, SegmentTxnId: new(segment), FirstTxnId: new(first), NumTxns: new(count),
		Records: append([]byte{}, records...), // present even if empty
	}, &pb.JournalResponseProto{})
}

// edits sends a batch of the valid transactions first through last.
func (c *rpcClient) edits(info *pb.RequestInfoProto, segment, first, last uint64) string {
	return c.journal(info, segment, first, uint32(last-first+1), jt.Frames(storage.TxID(first), storage.TxID(last)))
}

func (c *rpcClient) start(epoch, first uint64) string {
	return c.call("startLogSegment", &pb.StartLogSegmentRequestProto{
		ReqInfo: c.info(epoch, -1), Txid: new(first), LayoutVersion: new(int32(c.layoutVersion)),
	}, &pb.StartLogSegmentResponseProto{})
}

func (c *rpcClient) finalize(epoch, first, last uint64) string {
	return c.call("finalizeLogSegment", &pb.FinalizeLogSegmentRequestProto{
		ReqInfo: c.info(epoch, -1), StartTxId: new(first), EndTxId: new(last),
	}, &pb.FinalizeLogSegmentResponseProto{})
}

func (c *rpcClient) purge(epoch, min uint64) string {
	return c.call("purgeLogs", &pb.PurgeLogsRequestProto{ReqInfo: c.info(epoch, -1), MinTxIdToKeep: new(min)},
		&pb.PurgeLogsResponseProto{})
}

func (c *rpcClient) prepare(epoch, segment uint64) string {
	return c.call("prepareRecovery", &pb.PrepareRecoveryRequestProto{ReqInfo: c.info(epoch, -1), SegmentTxId: new(segment)},
		&pb.PrepareRecoveryResponseProto{})
}

func (c *rpcClient) accept(info *pb.RequestInfoProto, first, last uint64, inProgress bool, url string) string {
	return c.call("acceptRecovery", &pb.AcceptRecoveryRequestProto{
		ReqInfo:       info,
		StateToAccept: &pb.SegmentStateProto{StartTxId: new(first), EndTxId: new(last), IsInProgress: new(inProgress)},
		FromURL:       new(url),
	}, &pb.AcceptRecoveryResponseProto{})
}

func (c *rpcClient) discard(start uint64) string {
	return c.call("discardSegments", &pb.DiscardSegmentsRequestProto{Jid: c.id(), StartTxId: new(start)},
		&pb.DiscardSegmentsResponseProto{})
}

func (c *rpcClient) canRollBack(target int32) string {
	info := c.storageInfo(nil)
	return c.call("canRollBack", &pb.CanRollBackRequestProto{
		Jid: c.id(), Storage: info, PrevStorage: info, TargetLayoutVersion: new(target),
	}, &pb.CanRollBackResponseProto{})
}

func (c *rpcClient) doPreUpgrade() string {
	return c.call("doPreUpgrade", &pb.DoPreUpgradeRequestProto{Jid: c.id()}, &pb.DoPreUpgradeResponseProto{})
}

func (c *rpcClient) doUpgrade() string {
	return c.call("doUpgrade", &pb.DoUpgradeRequestProto{Jid: c.id(), SInfo: c.storageInfo(nil)}, &pb.DoUpgradeResponseProto{})
}

func (c *rpcClient) doFinalize() string {
	return c.call("doFinalize", &pb.DoFinalizeRequestProto{Jid: c.id()}, &pb.DoFinalizeResponseProto{})
}

func (c *rpcClient) doRollback() string {
	return c.call("doRollback", &pb.DoRollbackRequestProto{Jid: c.id()}, &pb.DoRollbackResponseProto{})
}

func (c *rpcClient) journaledEdits(since uint64, max uint32) string {
	answer, _ := c.editsResponse(since, max)
	return answer
}

func (c *rpcClient) editsResponse(since uint64, max uint32) (string, *pb.GetJournaledEditsResponseProto) {
	c.t.Helper()
	resp := &pb.GetJournaledEditsResponseProto{}
	answer := c.call("getJournaledEdits", &pb.GetJournaledEditsRequestProto{
		Jid: c.id(), SinceTxId: new(since), MaxTxns: new(max),
	}, resp)
	return answer, resp
}
