package jnserver_test

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"net"
	"runtime"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpctest"
	"gojn/internal/base/javaerr"
	"gojn/jnserver"
	pb "gojn/qjournalpb"
	"gojn/storage/vfs"
)

// TestQueues: the calls that change a journal, those that are answered from memory and those that read its disk do not wait for each
// other, and JournalOf knows the journal of each.
func TestQueues(t *testing.T) {
	methods := newNode(t, newConfig(vfs.NewMem(), nil)).Protocols()[0].Methods
	jid := &pb.JournalIdProto{Identifier: proto.String("ns1")}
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

// TestReadsWhileAllWritesHang: calls that change nothing are answered while as many writes as are allowed wait for the disk.
func TestReadsWhileAllWritesHang(t *testing.T) {
	g := newGate()
	fsys := vfs.Inject(vfs.NewMem(), func(op vfs.Op) error {
		if op.Kind == "syncdata" && strings.HasPrefix(op.Path, journalRoot) {
			g.Pass()
		}
		return nil
	})
	n := newNode(t, newConfig(fsys, noFetch))
	server := &hadooprpc.Server{}
	c := nameNode(t, serve(t, n, server), "ns1")
	for _, answer := range []string{c.format(false, nil), c.newEpoch(1, nil), c.start(1, 1), c.edits(c.info(1, -1), 1, 1, 3)} {
		if !strings.HasPrefix(answer, "OK") {
			t.Fatal(answer)
		}
	}
	g.Armed.Store(true)
	const more = 12 // than there are places
	done := make(chan string, more)
	for range more {
		info := c.info(1, -1)
		go func() { done <- c.edits(info, 1, 4, 4) }()
	}
	<-g.Arrived
	for server.Stats().Running+server.Stats().Queued < more {
		runtime.Gosched() // until all have arrived
	}
	for name, answer := range map[string]string{
		"getJournalState": c.journalState(), "getEditLogManifest": c.manifest(1, true), "isFormatted": c.isFormatted(),
		"getJournalCTime": c.cTime(), "canRollBack": c.canRollBack(layout),
	} {
		if !strings.HasPrefix(answer, "OK") {
			t.Errorf("%s: %s", name, answer)
		}
	}
	close(g.Open)
	for range more {
		<-done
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
	protocols := newNode(t, newConfig(vfs.NewMem(), noFetch)).Protocols()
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

// TestRejectSelfCalls: a process that calls itself gets an error, whatever the address. Another gojn process sees which one answers;
// a Java node gets an answer without additions.
func TestRejectSelfCalls(t *testing.T) {
	own, other := []byte("gojn-own-process"), []byte("gojn-another-one")
	cfg := newConfig(vfs.NewMem(), noFetch)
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
	jid := &pb.JournalIdProto{Identifier: proto.String("ns1")}
	c := &rpcClient{t: t, jid: "ns1", lv: 0xffffffbd}
	must(t, ask(jnserver.QJournalProtocol, own, "format", &pb.FormatRequestProto{Jid: jid, NsInfo: c.namespace(nil)},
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

// TestInterQJournalProtocol: getStorageInfo of an unformatted journal answers the bytes of a 3.5.0 node, and
// getEditLogManifestFromJournal what getEditLogManifest does.
func TestInterQJournalProtocol(t *testing.T) {
	n := newNode(t, newConfig(vfs.NewMem(), noFetch))
	s := &hadooprpc.Server{}
	for _, p := range n.Protocols() {
		s.Register(p)
	}
	client := rpctest.New(t, s, hadooprpc.ClientConfig{Protocol: jnserver.InterQJournalProtocol, User: "hdfs", PingInterval: -1})
	jid := &pb.JournalIdProto{Identifier: proto.String("ns1")}
	ask := func() *pb.StorageInfoProto {
		t.Helper()
		info := &pb.StorageInfoProto{}
		must(t, client.Call(t.Context(), "getStorageInfo", &pb.GetStorageInfoRequestProto{Jid: jid}, info))
		return info
	}
	raw, err := proto.MarshalOptions{Deterministic: true}.Marshal(ask())
	must(t, err)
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
	must(t, caller.Call(t.Context(), "format", &pb.FormatRequestProto{Jid: jid, NsInfo: c.namespace(nil)}, &pb.FormatResponseProto{}))
	if got := ask(); !proto.Equal(got, c.storageInfo(nil)) {
		t.Errorf("storage info %s", got)
	}
	must(t, client.Call(t.Context(), "getEditLogManifestFromJournal", manifest, answer))
	if answer.Manifest == nil || int64(answer.Manifest.GetCommittedTxnId()) != -12345 || answer.GetFromURL() == "" {
		t.Errorf("manifest %s", answer)
	}
}

// TestOneConnectionWhileADiskHangs: over one connection, as a NameNode has it, reads of a journal whose disk hangs are answered, and all
// calls for another journal; the call that hung is answered in the end.
func TestOneConnectionWhileADiskHangs(t *testing.T) {
	for name, hung := range map[string]func(c *rpcClient) string{
		"journal":            func(c *rpcClient) string { return c.edits(c.info(1, 3), 1, 4, 8) },
		"finalizeLogSegment": func(c *rpcClient) string { return c.finalize(1, 1, 3) },
		"newEpoch":           func(c *rpcClient) string { return c.newEpoch(2, nil) },
	} {
		t.Run(name, func(t *testing.T) {
			g := newGate()
			n := newNode(t, newConfig(vfs.Inject(vfs.NewMem(), func(op vfs.Op) error {
				if strings.HasPrefix(op.Path, journalRoot) && op.Kind != "stat" && op.Kind != "open" && op.Kind != "close" {
					g.Pass() // what writes, syncs or changes names
				}
				return nil
			}), noFetch))
			client := serveTCP(t, n)
			mine := nameNode(t, client, "ns1")
			other := &rpcClient{t: t, client: client, jid: "ns2", lv: mine.lv}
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
			late := time.AfterFunc(30*time.Second, func() {
				t.Error("the call that hangs holds up another one")
				close(g.Open)
			})
			for range 2 { // the answers must not depend on who reads the connection
				ok(mine.journalState(), mine.manifest(1, true), mine.isFormatted(), mine.cTime(), mine.canRollBack(layout))
				ok(other.heartbeat(other.info(1, 3)), other.journalState(), other.manifest(1, true))
			}
			ok(other.edits(other.info(1, 3), 1, 4, 8), other.finalize(1, 1, 8), other.newEpoch(2, nil), other.start(2, 9))
			if late.Stop() {
				close(g.Open)
			}
			ok(<-answer, mine.journalState())
		})
	}
}

// serveTCP serves n on loopback and connects to it: only such a connection has its calls served by the goroutine that
// reads it.
func serveTCP(t *testing.T, n *jnserver.Node) *hadooprpc.Client {
	t.Helper()
	s := &hadooprpc.Server{}
	for _, p := range n.Protocols() {
		s.Register(p)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	served := make(chan error, 1)
	go func() { served <- s.Serve(l) }()
	client, err := hadooprpc.Dial(t.Context(), l.Addr().String(), hadooprpc.ClientConfig{
		Protocol: jnserver.QJournalProtocol, User: "hdfs", PingInterval: -1,
	})
	must(t, err)
	t.Cleanup(func() {
		_ = client.Close()
		s.Close()
		t.Logf("the server ended: %v", <-served)
		must(t, s.Wait(context.Background()))
	})
	return client
}
