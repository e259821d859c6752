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

// clusterWithOpenPorts returns a cluster of one JournalNode and the NameNodes a and b, whose ZKFCs these site files do not mention.
// Only the given addresses accept connections, and they do not answer.
func clusterWithOpenPorts(t *testing.T, open []string) *admin.Cluster {
	dir := nodetest.ConfDir(t, map[string]string{
		"dfs.namenode.shared.edits.dir":  "qjournal://127.0.0.1:8485/ns1",
		"dfs.nameservices":               "ns1",
		"dfs.ha.namenodes.ns1":           "a,b",
		"dfs.namenode.rpc-address.ns1.a": "a:8020",
		"dfs.namenode.rpc-address.ns1.b": "b:8020",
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

// TestCheckNameNodes: a repair restores the vote of a majority that may have lost edits only with the confirmation that the ZKFCs are
// stopped. While one is seen to run, no flag lets it do that, or discard diverged edits.
func TestCheckNameNodes(t *testing.T) {
	const nameNode, zkfc = "a:8020", "b:8019"
	confirmed, all := Repair{ZKFCsStopped: true}, Repair{ZKFCsStopped: true, AcceptLoss: true}
	for name, c := range map[string]struct {
		open                []string
		options             Repair
		restoresVote, drops bool
		wantCanceled        bool
		wantWarning         string
	}{
		"a vote":                    {restoresVote: true, wantCanceled: true},
		"and an accepted loss":      {restoresVote: true, options: Repair{AcceptLoss: true}, wantCanceled: true},
		"a dry run":                 {restoresVote: true, options: Repair{DryRun: true}},
		"a confirmed vote":          {restoresVote: true, options: confirmed, open: []string{nameNode}},
		"a vote, and a ZKFC":        {restoresVote: true, options: all, open: []string{zkfc}, wantCanceled: true},
		"another repair":            {open: []string{nameNode, zkfc}},
		"discarded edits":           {drops: true},
		"which a ZKFC could revive": {drops: true, options: all, open: []string{zkfc}, wantCanceled: true},
		"which a NameNode may have": {drops: true, open: []string{nameNode}, wantWarning: "NameNode a is running"},
		"or write after the end":    {drops: true, options: Repair{LastTxID: 5}, open: []string{nameNode}, wantCanceled: true},
	} {
		o := c.options
		o.Cluster = clusterWithOpenPorts(t, c.open)
		var warnings []string
		o.Warn = func(text string) { warnings = append(warnings, text) }
		p := &plan{Repair: o, dir: &directory{}, view: &clusterView{journal: o.Cluster.Journals[0], self: "127.0.0.1:8485"}}
		p.restoresVote, p.facts.Dropped = c.restoresVote, c.drops
		p.checkNameNodes(t.Context())
		for _, refusal := range p.refused.Findings {
			if strings.Contains(refusal.Next, "NameNodes") != (o.LastTxID > 0) {
				t.Errorf("%s: the advice is %q", name, refusal.Next)
			}
		}
		got := strings.Join(warnings, "")
		if p.canceled != c.wantCanceled || len(warnings) > 1 || !strings.Contains(got, c.wantWarning) || (got == "") != (c.wantWarning == "") {
			t.Errorf("%s: canceled is %t, and the warnings are %q", name, p.canceled, warnings)
		}
	}
}
