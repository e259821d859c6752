package jnserver_test

import (
	"math"
	"testing"
	"testing/synctest"
	"time"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpctest"
	"gojn/jnserver"
	"gojn/jnserver/jnservertest"
	jt "gojn/jnserver/journal/journaltest"
	pb "gojn/qjournalpb"
	"gojn/storage/vfs/memfs"
)

type bubbleClock struct{}

func (bubbleClock) Now() time.Time { return time.Now() }

// TestPeerEpochIsReportedToNameNodes: once a peer's promised epoch has stayed above this node's, NameNodes receive it
// as lastPromisedEpoch. gojn nodes and commands still receive the node's own epoch, and the current writer is not
// fenced.
func TestPeerEpochIsReportedToNameNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := jnservertest.NewEnv(memfs.New(), jt.NoFetch)
		env.Clock = bubbleClock{}
		n := jnserver.NewNode(jnserver.Config{Env: env, EditsDir: jt.EditsDir})
		jt.Must(t, n.FormatLikePeer("ns1", "", jt.Info))
		j, err := n.Journal("ns1", "")
		jt.Must(t, err)
		format := jt.FormatRequest()
		format.Force = new(true)
		jt.Must(t, j.Format(format))
		writer := jt.NewWriter(t, j, 3)

		server, process := &hadooprpc.Server{}, make([]byte, pb.ProcessIDLen)
		copy(process, pb.ProcessIDPrefix)
		for _, p := range n.Protocols() {
			server.Register(p)
		}
		peer := rpctest.New(t, server, hadooprpc.ClientConfig{Protocol: jnserver.QJournalProtocol, User: "jn", ClientID: process, PingInterval: -1})
		name := newClient(t, n)
		ask := func(c *hadooprpc.Client, tells, promise, known uint64) {
			t.Helper()
			req, resp := &pb.GetJournalStateRequestProto{Jid: &pb.JournalIdProto{Identifier: new("ns1")}}, &pb.GetJournalStateResponseProto{}
			pb.SetKnownPromise(req, tells)
			jt.Must(t, c.Call(t.Context(), "getJournalState", req, resp))
			if resp.GetLastPromisedEpoch() != promise || pb.KnownPromise(resp) != known {
				t.Errorf("promise %d, known %d; want %d, %d", resp.GetLastPromisedEpoch(), pb.KnownPromise(resp), promise, known)
			}
		}
		ask(peer, 1003, 3, 0)
		ask(name, 2000, 3, 0) // an election may be under way
		time.Sleep(10 * time.Second)
		ask(peer, math.MaxInt64, 3, 1003)
		ask(name, 0, 1003, 0)
		jt.Must(t, j.StartLogSegment(writer.Info(), 1, jt.Layout))

		jt.NewWriter(t, j, 1004)
		ask(peer, 1010, 1004, 0)
		time.Sleep(5 * time.Second)
		ask(name, 0, 1010, 0)
		if n.Promised("ns1") != 1004 || n.Promised("other") != 0 {
			t.Errorf("the node itself has promised %d", n.Promised("ns1"))
		}
		jt.NewWriter(t, j, 1010)
		ask(peer, 1020, 1010, 0)
		ask(name, 0, 1010, 0) // The delay begins again.
		time.Sleep(5 * time.Second)
		ask(name, 0, 1020, 0)
		jt.Must(t, j.Format(format))
		ask(name, 0, 0, 0)
	})
}
