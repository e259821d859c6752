package admin

import (
	"fmt"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver/peers"
)

// openSite returns a Cluster whose nameservice has the NameNodes a and b. The keys argument holds alternating keys and
// values that override the configuration.
func openSite(t *testing.T, keys ...string) *Cluster {
	dir := nodetest.ConfDir(t, nodetest.With(map[string]string{"dfs.nameservices": "ns1", "dfs.ha.namenodes.ns1": "a, b",
		"dfs.namenode.shared.edits.dir": "qjournal://" + nodetest.FreePort(t) + "/ns1"}, keys...))
	c, err := Open(t.Context(), Options{Conf: hadoopconf.Options{ConfDir: dir}, Timeout: nodetest.Timeout})
	nodetest.Must(t, err)
	return c
}

func TestConfiguredNameNodes(t *testing.T) {
	const single = "dfs.ha.namenodes.ns1 , dfs.namenode.edits.dir file:///e,qjournal://127.0.0.1/ns1 "
	for keys, want := range map[string]string{
		"":                                                     "http://h1:9870 http://[::1]:9870",
		"gojn.compat.release 2.7":                              "http://h1:50070",
		"dfs.http.policy HTTPS_ONLY":                           "https://h1:9871",
		"dfs.namenode.http-address 0.0.0.0:7":                  "http://h1:7 http://[::1]:7",
		"dfs.namenode.http-address.ns1.b web:80":               "http://h1:9870 http://web:80",
		"dfs.ha.namenodes.ns1 a,c":                             "dfs.namenode.rpc-address.ns1.c is not set, or has no host name",
		"dfs.nameservices x,y":                                 "-D dfs.nameservice.id",
		"dfs.ha.namenodes.ns1 , fs.defaultFS hdfs://ns1":       "dfs.ha.namenodes.ns1 is not set",
		single + "dfs.namenode.rpc-address.ns1 one:1":          "<nil> http://one:9870",
		single + "dfs.nameservices , fs.defaultFS hdfs://one/": "<nil> http://one:9870",
		single + "fs.defaultFS viewfs://all":                   "dfs.namenode.rpc-address.ns1 is not set, or has no host name",
	} {
		c := openSite(t, strings.Fields("dfs.namenode.rpc-address.ns1.a h1:1 dfs.namenode.rpc-address.ns1.b [::1]:2 "+keys)...)
		all, err := c.ConfiguredNameNodes(t.Context(), c.Journals[0])
		got := fmt.Sprint(err)
		for _, n := range all {
			got += " " + n.URL
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", keys, got, want)
		}
	}
}

// TestConfiguredNameNodes_OtherJournal: the NameNodes of the only nameservice are not attributed to an unconfigured
// journal, so no command rolls their edit log on its behalf.
func TestConfiguredNameNodes_OtherJournal(t *testing.T) {
	for _, keys := range []string{"", "dfs.ha.namenodes.ns1 , dfs.namenode.edits.dir qjournal://127.0.0.1/ns1"} {
		c := openSite(t, strings.Fields("dfs.namenode.rpc-address h:1 "+keys)...)
		if all, err := c.ConfiguredNameNodes(t.Context(), peers.Journal{ID: "other"}); err == nil {
			t.Errorf("%s: %v", keys, all)
		}
	}
}

// TestConfiguredNameNodes_Precedence: dfs.nameservice.id selects the nameservice, a NameNode's own address overrides
// fs.defaultFS, and automatic failover requires HA.
func TestConfiguredNameNodes_Precedence(t *testing.T) {
	const (
		single    = "dfs.ha.namenodes.ns1 , dfs.namenode.edits.dir qjournal://127.0.0.1/ns1 "
		automatic = "dfs.ha.automatic-failover.enabled true"
	)
	for keys, want := range map[string]string{
		"": "ns1 h:1 false",
		"dfs.nameservices ns1,x dfs.nameservice.id x dfs.ha.namenodes.x a": "x h:1 false",
		single + "fs.defaultFS hdfs://other":                               "ns1 h:1 false",
		automatic:                                                          "ns1 h:1 true",
		single + automatic:                                                 "ns1 h:1 false",
	} {
		c := openSite(t, strings.Fields("dfs.namenode.rpc-address h:1 "+keys)...)
		n := errtest.Value(c.ConfiguredNameNodes(t.Context(), ns1))(t)[0]
		if got := fmt.Sprintf("%s %s %t", n.Nameservice, n.Address, n.AutomaticFailover); got != want {
			t.Errorf("%s: %s, want %s", keys, got, want)
		}
	}
}

// TestConfiguredNameNodes_Ignored: only the ignored NameNode is left out.
func TestConfiguredNameNodes_Ignored(t *testing.T) {
	c := openSite(t, "dfs.namenode.rpc-address.ns1.a", "h1:1", "dfs.namenode.rpc-address.ns1.b", "h2:1")
	all, err := c.WithoutNameNodes([]NameNode{{Address: "h1:1"}}).ConfiguredNameNodes(t.Context(), c.Journals[0])
	if err != nil || len(all) != 1 || all[0].Address != "h2:1" {
		t.Errorf("%+v, %v", all, err)
	}
}

// TestLocalNameNode: a NameNode is local if its address is this machine's. Among several, dfs.ha.namenode.id must choose one.
func TestLocalNameNode(t *testing.T) {
	for _, c := range []struct{ a, b, id, want string }{
		{"nn1", "jn1", "", "b"},
		{"nn1", "nn2", "", ""},
		{"jn1", "jn1", "", ""},
		{"jn1", "jn1", "a", "a"},
		{"nn1", "jn1", "a", ""},
	} {
		cluster := fakeCluster{nodes: []*fakeNode{{down: true}}, keys: []string{"dfs.ha.namenodes.ns1", "a,b", "dfs.ha.namenode.id", c.id,
			"dfs.namenode.rpc-address.ns1.a", c.a, "dfs.namenode.rpc-address.ns1.b", c.b}}.open(t)
		if n, found := cluster.LocalNameNode(t.Context(), ns1); n.ID != c.want || found != (c.want != "") {
			t.Errorf("%+v: %q, %t", c, n.ID, found)
		}
	}
}
