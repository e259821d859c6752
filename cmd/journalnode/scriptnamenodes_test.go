package main

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"gojn/hadooprpc"
	"gojn/internal/base/javaerr"
	"gojn/internal/testing/nodetest"
)

// scriptNameNodes holds a script's fake NameNodes by ID. When the user hdfs calls rollEdits on an active NameNode, the
// writer in scriptNodes starts a new segment on all running JournalNodes. The script commands are:
//
//	namenodes new N    after "nodes new", configure nn1 ... without starting them; $NN1 ... are their RPC addresses
//	namenodes ID STATE [safemode] [stalled] [txid=N] [segment=N] [checkpoint=N] [age=DURATION] [cluster=ID]
//	    [list=NODE;...] [names=NODE;...] [shared=URI]
//	namenodes new N zkfc      the same with automatic failover
//	namenodes zkfc ID start|stop
//
// STATE is a state of nodetest.NameNodeBeans, "down", or "noweb" for an active NameNode with only its RPC port open.
// By RPC, a NameNode reveals its txid only if that option is given.
// The age option sets the age of the last checkpoint. A stalled standby has periods of 0, and has applied nothing for an hour.
type scriptNameNodes map[string]*scriptNameNode

type scriptNameNode struct {
	rpc, web, zkfc string
	stops          []func() error
	zkfcListener   net.Listener
}

func nameNodesCommand(ts *testscript.TestScript, _ bool, args []string) {
	all := ts.Value("namenodes").(scriptNameNodes)
	if args[0] == "new" {
		all.configure(ts, mustAtoi(ts, args[1]), len(args) > 2)
		return
	}
	if args[0] == "zkfc" {
		all[args[1]].controlZKFC(ts, args[2])
		return
	}
	beans := nodetest.NameNodeBeans{State: args[1], CheckpointTime: time.Now(), ClusterID: "CID-test"}
	for _, arg := range args[2:] {
		switch key, value, _ := strings.Cut(arg, "="); key {
		case "safemode":
			beans.SafeMode = true
		case "stalled":
			beans.SinceLoad = time.Hour
			beans.Conf = map[string]string{"dfs.ha.log-roll.period": "0", "dfs.ha.tail-edits.period": "0"}
		case "txid":
			beans.TxID = int64(mustAtoi(ts, value))
		case "segment":
			beans.Segment = int64(mustAtoi(ts, value))
		case "checkpoint":
			beans.Checkpoint = int64(mustAtoi(ts, value))
		case "age":
			age, err := time.ParseDuration(value)
			ts.Check(err)
			beans.CheckpointTime = time.Now().Add(-age)
		case "list":
			beans.JournalNodes = value
		case "names":
			beans.Names = value
		case "shared":
			beans.Conf = map[string]string{"dfs.namenode.shared.edits.dir": value}
		case "cluster":
			beans.ClusterID = value
		default:
			ts.Fatalf("namenodes %s?", arg)
		}
	}
	n := all[args[0]]
	n.stop()
	if beans.State != "down" && beans.State != "starting" {
		server, l := rollServer(ts, beans), listenAt(ts, n.rpc)
		n.stops = append(n.stops, func() error { server.Close(); return l.Close() })
		go func() { _ = server.Serve(l) }()
	}
	if beans.State != "down" && beans.State != "noweb" {
		server, l := &http.Server{Handler: beans}, listenAt(ts, n.web)
		n.stops = append(n.stops, server.Close, l.Close)
		go func() { _ = server.Serve(l) }()
	}
}

func rollServer(ts *testscript.TestScript, beans nodetest.NameNodeBeans) *hadooprpc.Server {
	s, server := ts.Value("nodes").(*scriptNodes), new(hadooprpc.Server)
	roll := func(_ context.Context, c *hadooprpc.Call, _ *emptypb.Empty) (*wrapperspb.UInt64Value, error) {
		switch {
		case c.User() != "hdfs":
			return nil, javaerr.New("org.apache.hadoop.security.AccessControlException", "Superuser privilege is required\n\tat a.B.c()")
		case beans.State != "active" && beans.State != "noweb":
			return nil, javaerr.New("org.apache.hadoop.ipc.StandbyException", "Operation category JOURNAL is not supported")
		case beans.SafeMode:
			return nil, javaerr.New("org.apache.hadoop.hdfs.server.namenode.SafeModeException", "Log not rolled")
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		first, last := s.first, s.last
		s.first, s.last = last+1, last+1
		for _, n := range s.nodes { // skip nodes that fail, as a NameNode does
			if n.lastTxID == last {
				_ = n.writer.Finalize(first, last)
			}
			if n.lastTxID = 0; n.writer.StartSegment(s.first) == nil && n.writer.JournalCommitted(s.first, s.first, 1, 10) == nil {
				n.lastTxID = s.last
			}
		}
		return wrapperspb.UInt64(s.first), nil
	}
	methods := map[string]hadooprpc.Method{"rollEdits": hadooprpc.Unary(roll, nil)}
	if beans.TxID > 0 {
		methods["getEditsFromTxid"] = hadooprpc.Unary(func(context.Context, *hadooprpc.Call, *wrapperspb.Int64Value) (*wrapperspb.BytesValue, error) {
			return wrapperspb.Bytes(protowire.AppendVarint([]byte{2 << 3, 0, 3 << 3, 0, 4 << 3}, uint64(beans.TxID))), nil
		}, nil)
	}
	server.Register(&hadooprpc.Protocol{Name: "org.apache.hadoop.hdfs.protocol.ClientProtocol", Version: 1, Methods: methods})
	return server
}

func listenAt(ts *testscript.TestScript, address string) net.Listener {
	l, err := net.Listen("tcp", address)
	// A child that another script has just forked holds the closed listener until its exec.
	for end := time.Now().Add(5 * time.Second); err != nil && time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		l, err = net.Listen("tcp", address)
	}
	ts.Check(err)
	return l
}

func (n *scriptNameNode) stop() {
	for _, stop := range n.stops {
		_ = stop()
	}
	n.stops = nil
}

func (n *scriptNameNode) controlZKFC(ts *testscript.TestScript, verb string) {
	if verb == "stop" {
		ts.Check(n.zkfcListener.Close())
		return
	}
	l := listenAt(ts, n.zkfc)
	ts.Defer(func() { _ = l.Close() })
	n.zkfcListener = l
}

func (all scriptNameNodes) configure(ts *testscript.TestScript, count int, automaticFailover bool) {
	s := ts.Value("nodes").(*scriptNodes)
	keys := map[string]string{"dfs.nameservices": "ns1"}
	var ids []string
	for i := range count {
		id, n := fmt.Sprint("nn", i+1), &scriptNameNode{rpc: nodetest.FreePort(s.t), web: nodetest.FreePort(s.t)}
		all[id], ids = n, append(ids, id)
		keys["dfs.namenode.rpc-address.ns1."+id], keys["dfs.namenode.http-address.ns1."+id] = n.rpc, n.web
		if automaticFailover {
			n.zkfc = nodetest.FreePort(s.t)
			keys["dfs.ha.automatic-failover.enabled"] = "true"
			_, keys["dfs.ha.zkfc.port.ns1."+id], _ = net.SplitHostPort(n.zkfc)
		}
		ts.Setenv(strings.ToUpper(id), n.rpc)
		ts.Defer(n.stop)
	}
	keys["dfs.ha.namenodes.ns1"] = strings.Join(ids, ",")
	for _, n := range s.nodes {
		nodetest.WriteFile(s.t, n.conf+"/core-site.xml", nodetest.SiteXML(keys))
	}
}
