package jnserver_test

import (
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpcpb"
	"gojn/jnserver"
	jt "gojn/jnserver/journal/journaltest"
	pb "gojn/qjournalpb"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// BenchmarkJournalCall measures a journal call with 150 bytes of edits, from decoding the request to writing the
// response, without network or disk I/O.
func BenchmarkJournalCall(b *testing.B) {
	disk := &discardFS{FS: memfs.New()}
	cfg := newConfig(disk, jt.NoFetch)
	cfg.Clock = wallClock{}
	n := newNode(b, cfg)
	server := &hadooprpc.Server{}
	c := nameNode(b, serve(b, n, server), "ns1")
	ctx := b.Context()
	jt.Must(b, c.client.Call(ctx, "format", &pb.FormatRequestProto{Jid: c.id(), NsInfo: c.namespace(nil)}, &pb.FormatResponseProto{}))
	jt.Must(b, c.client.Call(ctx, "newEpoch", &pb.NewEpochRequestProto{Jid: c.id(), NsInfo: c.namespace(nil), Epoch: proto.Uint64(1)},
		&pb.NewEpochResponseProto{}))
	jt.Must(b, c.client.Call(ctx, "startLogSegment", &pb.StartLogSegmentRequestProto{ReqInfo: c.info(1, -1), Txid: proto.Uint64(firstBenchTxID),
		LayoutVersion: proto.Int32(jt.Layout)}, &pb.StartLogSegmentResponseProto{}))
	disk.discard.Store(true)

	peer := newCaller()
	listener := &singleConnListener{conn: peer, closed: make(chan struct{})}
	go func() { _ = server.Serve(listener) }()
	b.ReportAllocs()
	for b.Loop() {
		peer.send <- struct{}{}
		<-peer.answered
	}
	close(peer.send)
}

type wallClock struct{}

func (wallClock) Now() time.Time { return time.Now() }

// firstBenchTxID is the benchmark's first txid. It is large enough that all later txids have varints of the same
// length.
const firstBenchTxID = 1 << 30

// discardFS is a file system whose files can be switched to ignore writes and syncs.
type discardFS struct {
	vfs.FS
	discard atomic.Bool
}

func (d *discardFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := d.FS.OpenFile(name, flag, perm)
	return discardFile{f, d}, err
}

type discardFile struct {
	vfs.File
	disk *discardFS
}

func (f discardFile) WriteAt(p []byte, off int64) (int, error) {
	if f.disk.discard.Load() {
		return len(p), nil
	}
	return f.File.WriteAt(p, off)
}

func (f discardFile) SyncData() error {
	if f.disk.discard.Load() {
		return nil
	}
	return f.File.SyncData()
}

// journalCallConn is a fake connection that delivers a series of journal calls with consecutive txids.
type journalCallConn struct {
	net.Conn       // nil
	send           chan struct{}
	answered       chan struct{}
	rest           []byte // unread remainder of the current message
	frame          []byte
	serial, commit int // offsets of the varints in frame
	txid           int
	next           uint64
}

func varint5(v uint64) []byte { return protowire.AppendVarint(nil, v) }

func newCaller() *journalCallConn {
	c := &journalCallConn{send: make(chan struct{}), answered: make(chan struct{}), next: firstBenchTxID}
	header := func(id int32) []byte {
		h, _ := proto.Marshal(&rpcpb.RpcRequestHeaderProto{RpcKind: rpcpb.RpcKindProto_RPC_PROTOCOL_BUFFER.Enum(),
			RpcOp: rpcpb.RpcRequestHeaderProto_RPC_FINAL_PACKET.Enum(), CallId: &id, ClientId: make([]byte, 16), RetryCount: proto.Int32(0)})
		return protowire.AppendBytes(nil, h)
	}
	user, _ := proto.Marshal(&rpcpb.IpcConnectionContextProto{UserInfo: &rpcpb.UserInformationProto{EffectiveUser: new("hdfs")},
		Protocol: proto.String(jnserver.QJournalProtocol)})
	context := append(header(-3), protowire.AppendBytes(nil, user)...)
	c.rest = append(binary.BigEndian.AppendUint32([]byte("hrpc\x09\x00\x00"), uint32(len(context))), context...)
	method, _ := proto.Marshal(&rpcpb.RequestHeaderProto{MethodName: new("journal"),
		DeclaringClassProtocolName: proto.String(jnserver.QJournalProtocol), ClientProtocolVersion: proto.Uint64(1)})
	const serial, commit, txid = 1<<30 + 1, 1<<30 + 2, 1<<30 + 3
	request, _ := proto.Marshal(&pb.JournalRequestProto{ReqInfo: &pb.RequestInfoProto{JournalId: &pb.JournalIdProto{Identifier: new("ns1")},
		Epoch: proto.Uint64(1), IpcSerialNumber: proto.Uint64(serial), CommittedTxId: proto.Uint64(commit)},
		FirstTxnId: proto.Uint64(txid), NumTxns: proto.Uint32(1), Records: []byte(strings.Repeat("x", 150)), SegmentTxnId: proto.Uint64(firstBenchTxID)})
	body := append(append(header(7), protowire.AppendBytes(nil, method)...), protowire.AppendBytes(nil, request)...)
	c.frame = append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
	at := func(v uint64) int { return strings.Index(string(c.frame), string(varint5(v))) }
	c.serial, c.commit, c.txid = at(serial), at(commit), at(txid)
	return c
}

func (c *journalCallConn) Read(p []byte) (int, error) {
	if len(c.rest) > 0 {
		n := copy(p, c.rest)
		c.rest = c.rest[n:]
		return n, nil
	}
	if _, more := <-c.send; !more {
		return 0, io.EOF
	}
	binary.PutUvarint(c.frame[c.serial:], c.next+10)
	binary.PutUvarint(c.frame[c.commit:], c.next-1)
	binary.PutUvarint(c.frame[c.txid:], c.next)
	c.next++
	n := copy(p, c.frame)
	c.rest = c.frame[n:]
	return n, nil
}

func (c *journalCallConn) SetReadDeadline(time.Time) error  { return nil }
func (c *journalCallConn) SetWriteDeadline(time.Time) error { return nil }

func (c *journalCallConn) Write(p []byte) (int, error) {
	c.answered <- struct{}{}
	return len(p), nil
}
func (*journalCallConn) Close() error { return nil }
func (*journalCallConn) RemoteAddr() net.Addr {
	return &net.TCPAddr{IP: net.IPv4(10, 0, 0, 1), Port: 4711}
}

// singleConnListener is a listener with one connection.
type singleConnListener struct {
	conn   net.Conn
	closed chan struct{}
	once   sync.Once
}

func (l *singleConnListener) Accept() (net.Conn, error) {
	if c := l.conn; c != nil {
		l.conn = nil
		return c, nil
	}
	<-l.closed
	return nil, errors.New("closed")
}
func (l *singleConnListener) Close() error   { l.once.Do(func() { close(l.closed) }); return nil }
func (l *singleConnListener) Addr() net.Addr { return &net.TCPAddr{} }
