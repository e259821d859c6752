package judge_test

import (
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/sim-tests/history"
)

const (
	nodeCount = 3
	journalID = "judge"
	// faster is by how much sleeps and the intervals of the nodes are shortened.
	faster = 20
)

// quorum is three JournalNodes of one kind, and the driver whose NameNodes use them.
type quorum struct {
	driver
	kind  hadoop.Kind
	nodes [nodeCount]*hadoop.JournalNode
	up    [nodeCount]bool
}

func newQuorum(t *testing.T, site *hadoop.Site, kind hadoop.Kind, binary string) *quorum {
	q := &quorum{driver: startDriver(t, site, "driver-"+string(kind)), kind: kind}
	for i := range q.nodes {
		var err error
		q.nodes[i], err = site.JournalNode(string(kind)+"-"+history.Host(i), kind, binary, nil)
		check(t, err)
	}
	return q
}

// renew ends all that runs, and starts empty nodes with the configuration of a history.
func (q *quorum) renew(site history.Site) {
	q.do(request{Action: "endAll"})
	var addresses []string
	for i, node := range q.nodes {
		q.wipe(i)
		addresses = append(addresses, node.RPC)
	}
	shortened := func(d time.Duration) string { return fmt.Sprint(max(d/faster, time.Millisecond).Milliseconds()) }
	conf := hadoop.Properties{
		"dfs.namenode.shared.edits.dir":            "qjournal://" + strings.Join(addresses, ";") + "/" + journalID,
		"dfs.journalnode.enable.sync":              strconv.FormatBool(site.SyncEvery > 0),
		"dfs.ha.tail-edits.in-progress":            strconv.FormatBool(site.Tailing),
		"dfs.namenode.edits.noeditlogchannelflush": strconv.FormatBool(site.SyncedWrites),
		"gojn.scrub.interval":                      shortened(site.ScrubEvery),
	}
	if site.SyncEvery > 0 {
		conf["dfs.journalnode.sync.interval"] = shortened(site.SyncEvery)
	}
	q.do(request{Action: "configure", Conf: conf})
	for i, node := range q.nodes {
		check(q.t, node.Configure(conf))
		q.start(i)
	}
}

func (q *quorum) start(i int) {
	if q.up[i] {
		return
	}
	q.up[i] = true
	node := q.nodes[i]
	if q.kind == hadoop.Java {
		q.do(request{Action: "start", Node: i, Conf: hadoop.Properties{
			"dfs.journalnode.rpc-address": node.RPC, "dfs.journalnode.http-address": node.HTTP, "dfs.journalnode.edits.dir": node.Edits,
		}})
		return
	}
	check(q.t, node.Launch())
	for range 100 { // WaitServing alone pauses for longer than a start takes
		if conn, err := net.Dial("tcp", node.RPC); err == nil {
			check(q.t, conn.Close())
			break
		}
		time.Sleep(3 * time.Millisecond)
	}
	check(q.t, node.WaitServing(q.t.Context()))
}

// stop is SIGTERM, which Java's node does not handle.
func (q *quorum) stop(i int) {
	if q.kind == hadoop.Ours && q.up[i] {
		check(q.t, q.nodes[i].Stop())
	}
	q.kill(i)
}

func (q *quorum) kill(i int) {
	if !q.up[i] {
		return
	}
	q.up[i] = false
	if q.kind == hadoop.Java {
		q.do(request{Action: "kill", Node: i})
	} else {
		q.nodes[i].Kill()
	}
	q.do(request{Action: "reconnect"})
}

func (q *quorum) wipe(i int) {
	q.kill(i)
	check(q.t, os.RemoveAll(q.nodes[i].Edits))
}

// ended returns the log of a node of ours that has ended by itself, "" if none has.
func (q *quorum) ended() string {
	for i, node := range q.nodes {
		if q.kind == hadoop.Ours && q.up[i] && !node.Running() {
			return node.Tail(40)
		}
	}
	return ""
}
