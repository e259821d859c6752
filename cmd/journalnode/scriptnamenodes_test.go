package main

import (
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"gojn/internal/nodetest"
)

// scriptNameNodes are the NameNodes of a script's journal. They only answer: the writer is that of scriptNodes.
//
//	namenodes new N              after "nodes new": name nn1 ... in each core-site.xml, all down; $NN1 ... are their RPC addresses
//	namenodes ID STATE [safemode] [txid=N] [checkpoint=N] [age=DURATION] [cluster=ID]
//
// STATE is one of nodetest.NameNodeBeans, "down", or "noweb": only the RPC port is open. The age is the checkpoint's.
type scriptNameNodes map[string]*scriptNameNode

type scriptNameNode struct {
	rpc, web string
	stops    []func() error
}

func nameNodesCommand(ts *testscript.TestScript, _ bool, args []string) {
	all := ts.Value("namenodes").(scriptNameNodes)
	if args[0] == "new" {
		all.configure(ts, number(ts, args[1]))
		return
	}
	beans := nodetest.NameNodeBeans{State: args[1], CheckpointTime: time.Now(), ClusterID: "CID-test"}
	for _, arg := range args[2:] {
		switch key, value, _ := strings.Cut(arg, "="); key {
		case "safemode":
			beans.SafeMode = true
		case "txid":
			beans.TxID = int64(number(ts, value))
		case "checkpoint":
			beans.Checkpoint = int64(number(ts, value))
		case "age":
			age, err := time.ParseDuration(value)
			ts.Check(err)
			beans.CheckpointTime = time.Now().Add(-age)
		case "cluster":
			beans.ClusterID = value
		default:
			ts.Fatalf("namenodes %s?", arg)
		}
	}
	n := all[args[0]]
	n.stop()
	if beans.State != "down" && beans.State != "starting" {
		n.stops = append(n.stops, listenAt(ts, n.rpc).Close)
	}
	if beans.State != "down" && beans.State != "noweb" {
		server, l := &http.Server{Handler: beans}, listenAt(ts, n.web)
		n.stops = append(n.stops, server.Close, l.Close)
		go func() { _ = server.Serve(l) }()
	}
}

func listenAt(ts *testscript.TestScript, address string) net.Listener {
	l, err := net.Listen("tcp", address)
	ts.Check(err)
	return l
}

func (n *scriptNameNode) stop() {
	for _, stop := range n.stops {
		_ = stop()
	}
	n.stops = nil
}

func (all scriptNameNodes) configure(ts *testscript.TestScript, count int) {
	s := ts.Value("nodes").(*scriptNodes)
	keys := map[string]string{"dfs.nameservices": "ns1"}
	var ids []string
	for i := range count {
		id, n := fmt.Sprint("nn", i+1), &scriptNameNode{rpc: nodetest.FreePort(s.t), web: nodetest.FreePort(s.t)}
		all[id], ids = n, append(ids, id)
		keys["dfs.namenode.rpc-address.ns1."+id], keys["dfs.namenode.http-address.ns1."+id] = n.rpc, n.web
		ts.Setenv(strings.ToUpper(id), n.rpc)
		ts.Defer(n.stop)
	}
	keys["dfs.ha.namenodes.ns1"] = strings.Join(ids, ",")
	for _, n := range s.nodes {
		nodetest.WriteFile(s.t, n.conf+"/core-site.xml", nodetest.SiteXML(keys))
	}
}
