package fsck

import (
	"context"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/admin"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
)

// clusterWithOpenPorts returns a cluster of one JournalNode and the NameNodes a and b, which have ZKFCs. Only the given addresses accept
// connections, and they do not answer.
func clusterWithOpenPorts(t *testing.T, open []string) *admin.Cluster {
	dir := nodetest.ConfDir(t, map[string]string{
		"dfs.namenode.shared.edits.dir":     "qjournal://127.0.0.1:8485/ns1",
		"dfs.nameservices":                  "ns1",
		"dfs.ha.namenodes.ns1":              "a,b",
		"dfs.ha.automatic-failover.enabled": "true",
		"dfs.namenode.rpc-address.ns1.a":    "a:8020",
		"dfs.namenode.rpc-address.ns1.b":    "b:8020",
	})
	dial := func(_ context.Context, _, address string) (net.Conn, error) {
		if !slices.Contains(open, address) {
			return nil, syscall.ECONNREFUSED
		}
		conn, peer := net.Pipe()
		return conn, peer.Close()
	}
	c, err := admin.Open(t.Context(), admin.Options{Conf: hadoopconf.Options{ConfDir: dir}, Timeout: nodetest.Timeout, Dial: dial})
	nodetest.Must(t, err)
	return c
}

// TestCheckNameNodes: a repair does not restore the vote of a majority that may have lost edits while a ZKFC is running, unless the
// loss is accepted. If it discards diverged edits, it warns of each NameNode and ZKFC that is running.
func TestCheckNameNodes(t *testing.T) {
	const nameNode, zkfc = "a:8020", "b:8019"
	for name, c := range map[string]struct {
		open                             []string
		restoresVote, drops, acceptsLoss bool
		wantCanceled                     bool
		wantWarning                      string
	}{
		"a vote":                    {restoresVote: true, open: []string{nameNode}},
		"a vote, and a ZKFC":        {restoresVote: true, open: []string{zkfc}, wantCanceled: true},
		"and an accepted loss":      {restoresVote: true, open: []string{zkfc}, acceptsLoss: true, wantWarning: "Stop the ZKFC of b"},
		"another repair":            {open: []string{nameNode, zkfc}},
		"discarded edits":           {drops: true},
		"which a ZKFC could revive": {drops: true, open: []string{zkfc}, wantWarning: "the ZKFC of b is running"},
		"which a NameNode may have": {drops: true, open: []string{nameNode}, wantWarning: "NameNode a is running"},
	} {
		cluster := clusterWithOpenPorts(t, c.open)
		var warnings []string
		o := Repair{Cluster: cluster, AcceptLoss: c.acceptsLoss, Warn: func(text string) { warnings = append(warnings, text) }}
		p := &plan{Repair: o, dir: &directory{}, view: &clusterView{journal: cluster.Journals[0], self: "127.0.0.1:8485"}}
		p.restoresVote, p.facts.Dropped = c.restoresVote, c.drops
		p.checkNameNodes(t.Context())
		got := strings.Join(warnings, "")
		if p.canceled != c.wantCanceled || len(warnings) > 1 || !strings.Contains(got, c.wantWarning) || (got == "") != (c.wantWarning == "") {
			t.Errorf("%s: canceled is %t, and the warnings are %q", name, p.canceled, warnings)
		}
	}
}
