package jnserver_test

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpctest"
	"gojn/internal/base/javaerr"
	"gojn/jnserver"
	jt "gojn/jnserver/journal/journaltest"
	pb "gojn/qjournalpb"
	"gojn/storage/vfs/memfs"
)

// TestQueues: modifications, reads from memory, and reads from disk use separate queues, and JournalOf extracts the
// journal ID from each queue key.
func TestQueues(t *testing.T) {
	methods := newNode(t, newConfig(memfs.New(), nil)).Protocols()[0].Methods
	jid := &pb.JournalIdProto{Identifier: new("ns1")}
	queues := make(map[string]string)
	for method, request := range map[string]proto.Message{
		"isFormatted": &pb.IsFormattedRequestProto{Jid: jid},
		"canRollBack": &pb.CanRollBackRequestProto{Jid: jid},
		"heartbeat":   &pb.HeartbeatRequestProto{ReqInfo: &pb.RequestInfoProto{JournalId: jid}},
	} {
		key := methods[method].Key(request)
		if other, taken := queues[key]; taken {
			t.Errorf("%s and %s share the queue %q", method, other, key)
		}
		queues[key] = method
		if got := jnserver.JournalOf(key); got != "ns1" {
			t.Errorf("%s: the calls of %q are of journal %q", method, key, got)
		}
	}
}

// TestQueriesWhileADiskHangs: while a write or newEpoch is blocked on the disk, a NameNode's queries wait, as with
// the Java JournalNode, and then reflect the change. gojn nodes and commands get an immediate response, however many
// NameNodes are waiting.
func TestQueriesWhileADiskHangs(t *testing.T) {
	for _, hangs := range []string{"journal", "newEpoch"} {
		t.Run(hangs, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { testQueriesWhileCallHangs(t, hangs) }) })
	}
}

func testQueriesWhileCallHangs(t *testing.T, hangs string) {
	g := jt.NewGate()
	cfg := newConfig(memfs.Inject(memfs.New(), func(op memfs.Op) error {
		if strings.HasPrefix(op.Kind, "sync") && strings.HasPrefix(op.Path, jt.Root) {
			g.Pass()
		}
		return nil
	}), jt.NoFetch)
	cfg.EditsCache = 1 << 20
	connect := newConnector(t, newNode(t, cfg))
	c, peer := connect(nil), connect(gojnProcess)
	for _, answer := range []string{c.format(false, nil), c.newEpoch(1, nil), c.start(1, 1), c.edits(c.info(1, -1), 1, 1, 3)} {
		if !strings.HasPrefix(answer, "OK") {
			t.Fatal(answer)
		}
	}
	g.Armed.Store(true)
	const more = 12 // than there are places
	var changes sync.WaitGroup
	defer changes.Wait()
	want := map[string]string{"state": "lastPromisedEpoch: 1", "manifest": "endTxId: 4", "edits": "txnCount: 4"}
	if hangs == "newEpoch" {
		want = map[string]string{"state": "lastPromisedEpoch: 2", "manifest": "endTxId: 3", "edits": "txnCount: 3"}
		changes.Go(func() { c.newEpoch(2, nil) })
	}
	for i := 0; i < more && hangs == "journal"; i++ {
		info := c.info(1, -1)
		changes.Go(func() { c.edits(info, 1, 4, 4) })
		time.Sleep(time.Second) // of the bubble's clock: in this order
	}
	<-g.Arrived
	answers := make(chan [2]string, 3*4*more)
	for range 3 {
		reader := connect(nil)
		for range more {
			go func() { answers <- [2]string{"formatted", reader.isFormatted()} }()
			go func() { answers <- [2]string{"state", reader.journalState()} }()
			go func() { answers <- [2]string{"manifest", reader.manifest(1, true)} }()
			go func() { answers <- [2]string{"edits", reader.journaledEdits(1, 9)} }()
		}
	}
	time.Sleep(time.Minute)
	for name, answer := range map[string]string{
		"getJournalState": peer.journalState(), "getEditLogManifest": peer.manifest(1, true), "isFormatted": peer.isFormatted(),
		"getJournalCTime": c.cTime(), "canRollBack": c.canRollBack(jt.Layout),
	} {
		if !strings.HasPrefix(answer, "OK") {
			t.Errorf("%s: %s", name, answer)
		}
	}
	if len(answers) > 0 {
		t.Errorf("NameNodes got %d answers", len(answers))
	}
	close(g.Open)
	for range cap(answers) {
		if a := <-answers; !strings.Contains(a[1], want[a[0]]) {
			t.Errorf("afterwards: %.200s", a)
		}
	}
}

// TestStaleSegmentIsNotListed: a NameNode's manifest omits an in-progress segment that a later writer has superseded,
// because the NameNode would read it up to the later writer's committed txid. Commands still see the segment.
func TestStaleSegmentIsNotListed(t *testing.T) {
	connect := newConnector(t, newNode(t, newConfig(memfs.New(), jt.NoFetch)))
	c := connect(nil)
	c.format(false, nil)
	c.newEpoch(1, nil)
	c.start(1, 1)
	c.edits(c.info(1, -1), 1, 1, 3)
	if c.newEpoch(2, nil); !strings.Contains(c.manifest(1, true), "endTxId: 3") {
		t.Errorf("after a promise: %s", c.manifest(1, true))
	}
	c.heartbeat(c.info(2, 3))
	if got := c.manifest(1, true); !strings.HasPrefix(got, "OK") || strings.Contains(got, "endTxId") {
		t.Errorf("to a NameNode: %s", got)
	}
	if got := connect(gojnProcess).manifest(1, true); !strings.Contains(got, "endTxId: 3") {
		t.Errorf("to a command: %s", got)
	}
}

// TestMethodTable: every method of both protocols is served, and no other.
func TestMethodTable(t *testing.T) {
	want := map[string]string{
		jnserver.QJournalProtocol: "isFormatted getJournalState newEpoch format journal heartbeat startLogSegment finalizeLogSegment " +
			"purgeLogs getEditLogManifest getJournaledEdits prepareRecovery acceptRecovery discardSegments doPreUpgrade doUpgrade " +
			"doFinalize canRollBack doRollback getJournalCTime",
		jnserver.InterQJournalProtocol: "getEditLogManifestFromJournal getStorageInfo",
	}
	protocols := newNode(t, newConfig(memfs.New(), jt.NoFetch)).Protocols()
	if len(protocols) != len(want) {
		t.Fatalf("%d protocols", len(protocols))
	}
	for _, p := range protocols {
		names := strings.Fields(want[p.Name])
		if len(p.Methods) != len(names) || p.Version != 1 {
			t.Errorf("%s: version %d, %d methods, want %d", p.Name, p.Version, len(p.Methods), len(names))
		}
		for _, name := range names {
			if _, ok := p.Methods[name]; !ok {
				t.Errorf("%s: %s is not served", p.Name, name)
			}
		}
	}
}

// TestRejectSelfCalls: a process that calls itself gets an error, whatever address it uses. Responses to other gojn
// processes identify the responding process, and responses to Java clients have no extra fields.
func TestRejectSelfCalls(t *testing.T) {
	own, other := []byte("gojn-own-process"), []byte("gojn-another-one")
	cfg := newConfig(memfs.New(), jt.NoFetch)
	cfg.Process = own
	n := newNode(t, cfg)
	ask := func(protocol string, id []byte, method string, req, resp proto.Message) error {
		s := &hadooprpc.Server{}
		for _, p := range n.Protocols() {
			s.Register(p)
		}
		c := rpctest.New(t, s, hadooprpc.ClientConfig{Protocol: protocol, User: "hdfs", PingInterval: -1, ClientID: id})
		return c.Call(t.Context(), method, req, resp)
	}
	jid := &pb.JournalIdProto{Identifier: new("ns1")}
	c := &rpcClient{t: t, jid: "ns1", layoutVersion: 0xffffffbd}
	jt.Must(t, ask(jnserver.QJournalProtocol, own, "format", &pb.FormatRequestProto{Jid: jid, NsInfo: c.namespace(nil)},
		&pb.FormatResponseProto{})) // which only NameNodes call
	for _, q := range []struct {
		protocol, method string
		req, resp        proto.Message
	}{
		{jnserver.QJournalProtocol, "getJournalState", &pb.GetJournalStateRequestProto{Jid: jid}, &pb.GetJournalStateResponseProto{}},
		{jnserver.QJournalProtocol, "getEditLogManifest", &pb.GetEditLogManifestRequestProto{Jid: jid, SinceTxId: proto.Uint64(0)},
			&pb.GetEditLogManifestResponseProto{}},
		{jnserver.InterQJournalProtocol, "getEditLogManifestFromJournal",
			&pb.GetEditLogManifestRequestProto{Jid: jid, SinceTxId: proto.Uint64(0)}, &pb.GetEditLogManifestResponseProto{}},
		{jnserver.InterQJournalProtocol, "getStorageInfo", &pb.GetStorageInfoRequestProto{Jid: jid}, &pb.StorageInfoProto{}},
	} {
		var remote *hadooprpc.RemoteError
		if err := ask(q.protocol, own, q.method, q.req, q.resp); !errors.As(err, &remote) || remote.Class != string(javaerr.SameNode) {
			t.Errorf("%s asked by itself: %v", q.method, err)
		}
		for _, client := range []struct {
			id   []byte
			want []byte
		}{{other, own}, {nil, nil}, {[]byte("0123456789abcdef"), nil}, {[]byte("gojn"), nil}} {
			proto.Reset(q.resp)
			if err := ask(q.protocol, client.id, q.method, q.req, q.resp); err != nil || !bytes.Equal(pb.ProcessID(q.resp), client.want) {
				t.Errorf("%s asked by %q: process %q, %v", q.method, client.id, pb.ProcessID(q.resp), err)
			}
			if client.want == nil && len(q.resp.ProtoReflect().GetUnknown()) > 0 {
				t.Errorf("%s asked by %q: %x too much", q.method, client.id, q.resp.ProtoReflect().GetUnknown())
			}
		}
	}
}

// TestInterQJournalProtocol: getStorageInfo for an unformatted journal returns the same bytes as Hadoop 3.5.0, and
// getEditLogManifestFromJournal behaves like getEditLogManifest.
func TestInterQJournalProtocol(t *testing.T) {
	n := newNode(t, newConfig(memfs.New(), jt.NoFetch))
	s := &hadooprpc.Server{}
	for _, p := range n.Protocols() {
		s.Register(p)
	}
	client := rpctest.New(t, s, hadooprpc.ClientConfig{Protocol: jnserver.InterQJournalProtocol, User: "hdfs", PingInterval: -1})
	jid := &pb.JournalIdProto{Identifier: new("ns1")}
	ask := func() *pb.StorageInfoProto {
		t.Helper()
		info := &pb.StorageInfoProto{}
		jt.Must(t, client.Call(t.Context(), "getStorageInfo", &pb.GetStorageInfoRequestProto{Jid: jid}, info))
		return info
	}
	raw, err := proto.MarshalOptions{Deterministic: true}.Marshal(ask())
	jt.Must(t, err)
	if got := hex.EncodeToString(raw); got != "080010001a002000" {
		t.Errorf("unformatted: %s", got)
	}
	manifest := &pb.GetEditLogManifestRequestProto{Jid: jid, SinceTxId: proto.Uint64(0)}
	answer := &pb.GetEditLogManifestResponseProto{}
	if err := client.Call(t.Context(), "getEditLogManifestFromJournal", manifest, answer); err == nil {
		t.Error("a manifest of an unformatted journal")
	}

	caller := newClient(t, n)
	c := nameNode(t, caller, "ns1")
	jt.Must(t, caller.Call(t.Context(), "format", &pb.FormatRequestProto{Jid: jid, NsInfo: c.namespace(nil)}, &pb.FormatResponseProto{}))
	if got := ask(); !proto.Equal(got, c.storageInfo(nil)) {
		t.Errorf("storage info %s", got)
	}
	jt.Must(t, client.Call(t.Context(), "getEditLogManifestFromJournal", manifest, answer))
	if answer.Manifest == nil || int64(answer.Manifest.GetCommittedTxnId()) != -12345 || answer.GetFromURL() == "" {
		t.Errorf("manifest %s", answer)
	}
}

// TestOneConnectionWhileADiskHangs: a hung call, and a manifest request that waits for it, block neither the journal's
// independent queries nor calls for another journal on the same connection. Both complete when the disk recovers.
func TestOneConnectionWhileADiskHangs(t *testing.T) {
	for name, hung := range map[string]func(c *rpcClient) string{
		"journal":            func(c *rpcClient) string { return c.edits(c.info(1, 3), 1, 4, 8) },
		"finalizeLogSegment": func(c *rpcClient) string { return c.finalize(1, 1, 3) },
		"newEpoch":           func(c *rpcClient) string { return c.newEpoch(2, nil) },
	} {
		t.Run(name, func(t *testing.T) {
			g := jt.NewGate()
			n := newNode(t, newConfig(memfs.Inject(memfs.New(), func(op memfs.Op) error {
				if strings.HasPrefix(op.Path, jt.Root) && op.Kind != "stat" && op.Kind != "open" && op.Kind != "close" {
					g.Pass() // what writes, syncs or changes names
				}
				return nil
			}), jt.NoFetch))
			client := serveTCP(t, n)
			mine := nameNode(t, client, "ns1")
			other := &rpcClient{t: t, client: client, jid: "ns2", layoutVersion: mine.layoutVersion}
			ok := func(answers ...string) {
				t.Helper()
				for _, answer := range answers {
					if !strings.HasPrefix(answer, "OK") {
						t.Error(answer)
					}
				}
			}
			for _, c := range []*rpcClient{mine, other} {
				ok(c.format(false, nil), c.newEpoch(1, nil), c.start(1, 1), c.edits(c.info(1, -1), 1, 1, 3))
			}
			g.Armed.Store(true)
			answer := make(chan string, 1)
			go func() { answer <- hung(mine) }()
			<-g.Arrived
			reader, read := nameNode(t, client, "ns1"), make(chan string, 1)
			go func() { read <- reader.manifest(1, true) }()
			late := time.AfterFunc(30*time.Second, func() {
				t.Error("the call that hangs holds up another one")
				close(g.Open)
			})
			for range 2 { // the answers must not depend on who reads the connection
				ok(mine.cTime(), mine.canRollBack(jt.Layout))
				ok(other.heartbeat(other.info(1, 3)), other.journalState(), other.manifest(1, true))
			}
			ok(other.edits(other.info(1, 3), 1, 4, 8), other.finalize(1, 1, 8), other.newEpoch(2, nil), other.start(2, 9))
			if late.Stop() {
				close(g.Open)
			}
			ok(<-answer, <-read)
		})
	}
}

// serveTCP serves n on a loopback port and connects to it. Unlike an in-memory connection, a TCP connection has its
// calls handled by the goroutine that reads it.
func serveTCP(t *testing.T, n *jnserver.Node) *hadooprpc.Client {
	t.Helper()
	s := &hadooprpc.Server{}
	for _, p := range n.Protocols() {
		s.Register(p)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	jt.Must(t, err)
	served := make(chan error, 1)
	go func() { served <- s.Serve(l) }()
	client, err := hadooprpc.Dial(t.Context(), l.Addr().String(), hadooprpc.ClientConfig{
		Protocol: jnserver.QJournalProtocol, User: "hdfs", PingInterval: -1,
	})
	jt.Must(t, err)
	t.Cleanup(func() {
		_ = client.Close()
		s.Close()
		t.Logf("the server ended: %v", <-served)
		jt.Must(t, s.Wait(context.Background()))
	})
	return client
}
