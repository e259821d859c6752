package admin

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
	"gojn/jnserver/peers"
)

// respondWithConf serves /conf with alternating keys and values.
func respondWithConf(keys ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		var properties []object
		for pair := range slices.Chunk(keys, 2) {
			properties = append(properties, object{"key": pair[0], "value": pair[1]})
		}
		respondJSON(w, object{"properties": properties})
	}
}

// TestNameNodeList: the addresses to which a NameNode connects show its list. Its /conf decides only if one of them is in doubt.
func TestNameNodeList(t *testing.T) {
	const same, other = "qjournal://jn1;alias-jn2;jn3/ns1", "qjournal://jn1;jn2;jn4/ns1"
	for name, test := range map[string]struct {
		state, addresses, conf string
		want                   string
		err                    string
	}{
		"known addresses":       {addresses: "127.0.0.3:8485;127.0.0.2:8485;127.0.0.1:8485", conf: other, want: "123"},
		"fewer addresses":       {addresses: "127.0.0.1:8485;127.0.0.3:8485", conf: same, want: "13"},
		"more addresses":        {addresses: "127.0.0.1:8485;127.0.0.2:8485;127.0.0.3:8485;127.0.0.4:8485", conf: same, err: "does not show"},
		"another node":          {addresses: "127.0.0.1:8485;127.0.0.2:8485;127.0.0.4:8485", conf: other, want: "124"},
		"a name has moved":      {addresses: "127.0.0.1:8485;127.0.0.2:8485;127.0.0.9:8485", conf: same, want: "123"},
		"unreadable addresses":  {addresses: "jn1", conf: same, want: "123"},
		"/conf is not readable": {addresses: "jn1", err: "404"},
		"/jmx is not readable":  {state: "forbidden", conf: same, err: "403"},
	} {
		runWithFakeClock(t, name, func(t *testing.T) {
			web := http.NewServeMux()
			web.Handle("/jmx", nodetest.NameNodeBeans{State: test.state, JournalNodes: test.addresses})
			if test.conf != "" {
				web.Handle("/conf", respondWithConf(sharedEditsKey, test.conf))
			}
			c := fakeCluster{nodes: []*fakeNode{{}, {}, {}, {}}, noRPC: true, nameNode: web}.open(t)
			list, err := c.NameNodeList(t.Context(), NameNode{URL: "http://nn1:9870"}, []peers.Peer{jn(1), jn(2), jn(3)})
			got := ""
			for _, node := range list {
				got += strings.TrimPrefix(node.Host, "jn")
			}
			if got != test.want || !errorMatches(err, test.err) {
				t.Errorf("%s, %v", got, err)
			}
		})
	}
}

// TestQueryLists: a node's list for a journal comes from the key that the site files use, or else from any key that names the journal.
func TestQueryLists(t *testing.T) {
	conf := respondWithConf(sharedEditsKey, "qjournal://old/ns1", sharedEditsKey+".ns1", "qjournal://new/ns1",
		sharedEditsKey+".ns2", "qjournal://other/ns2", "comment", "qjournal://none/ns3")
	c := fakeCluster{noRPC: true, nodes: []*fakeNode{{endpoints: map[string]http.Handler{"/conf": conf}}, {}, {down: true},
		{endpoints: map[string]http.Handler{"/conf": respondWithConf()}}}}.open(t)
	lists, err := c.QueryLists(t.Context(), Node{Peer: jn(1)})
	key := sharedEditsKey + ".ns1"
	got := fmt.Sprint(lists.NodesOf("ns1", key), lists.NodesOf("ns2", key), lists.NodesOf("ns3", key), err)
	if want := "[new:8485] [other:8485] [] <nil>"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	for node, want := range map[int]string{2: "404", 3: "refused", 4: "is empty"} {
		if _, err := c.QueryLists(t.Context(), Node{Peer: jn(node)}); !errorMatches(err, want) {
			t.Errorf("jn%d: %v, want %q", node, err, want)
		}
	}
}

// TestQueryLists_Java: a Java JournalNode reads its list only if it downloads segments, which Hadoop 2 cannot.
func TestQueryLists_Java(t *testing.T) {
	const sync, since3 = "dfs.journalnode.enable.sync ", " dfs.edit.log.transfer.timeout 30000"
	for keys, want := range map[string]int{sync + "true" + since3: 1, sync + "false" + since3: 0, sync + "true": 0} {
		conf := respondWithConf(append(strings.Fields(keys), sharedEditsKey, "qjournal://jn1/ns1")...)
		c := fakeCluster{noRPC: true, nodes: []*fakeNode{{endpoints: map[string]http.Handler{"/conf": conf}}}}.open(t)
		if lists, err := c.QueryLists(t.Context(), Node{Peer: jn(1), Kind: Java}); err != nil || len(lists) != want {
			t.Errorf("%s: %v, %v", keys, lists, err)
		}
	}
}

// TestNamesOfOneNode: lists are compared by their addresses.
func TestNamesOfOneNode(t *testing.T) {
	c := fakeCluster{noRPC: true, nodes: []*fakeNode{{}, {}, {}}}.open(t)
	aliased, known := []peers.Peer{jn(2), {Host: "alias-jn1", Port: 8485}}, []peers.Peer{jn(1), jn(2)}
	if got := c.Respell(t.Context(), aliased, known); !slices.Equal(got, []peers.Peer{jn(2), jn(1)}) {
		t.Errorf("respelled: %v", got)
	}
	if !c.SameNodes(t.Context(), aliased, known) || c.SameNodes(t.Context(), known, []peers.Peer{jn(1), jn(3)}) {
		t.Error("the same nodes are not recognized")
	}
}

// TestListKeys: all keys that have a journal's list are changed together, beginning with the one that the NameNodes use.
func TestListKeys(t *testing.T) {
	const list = "qjournal://jn1:8485/ns1"
	c := fakeCluster{keys: []string{sharedEditsKey, list, sharedEditsKey + ".ns2", "qjournal://jn1:8485/ns2"}}.open(t)
	if keys, uri := c.ListKeys(ns1); uri != list || !slices.Equal(keys, []string{sharedEditsKey + ".ns1", sharedEditsKey}) {
		t.Errorf("%q, %s", keys, uri)
	}
	if keys, uri := c.ListKeys(peers.Journal{ID: "unlisted"}); keys != nil || uri != "" {
		t.Errorf("an unlisted journal: %q, %s", keys, uri)
	}
}
