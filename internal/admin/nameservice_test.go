package admin

import (
	"context"
	"net/http"
	"testing"

	"gojn/jnserver/peers"
)

const ownJournal = "qjournal://jn1:8485/edits"

// writesTo returns the HTTP server of a NameNode whose shared edits directory is uri.
func writesTo(uri string) http.Handler {
	return respond(http.StatusOK, "<configuration><property><name>dfs.namenode.shared.edits.dir</name><value>"+uri+
		"</value></property></configuration>")
}

// twoNameservices returns a cluster whose site files show neither nameservice as the writer of the journal "edits". Each nameservice has
// one NameNode, which is down if its server is nil.
func twoNameservices(t *testing.T, east, west http.Handler, keys ...string) *Cluster {
	return fakeCluster{nodes: []*fakeNode{{}}, noRPC: true, web: map[string]http.Handler{"east:9870": east, "west:9870": west},
		keys: append([]string{
			"dfs.nameservices", "east,west",
			"dfs.namenode.shared.edits.dir.ns1", "",
			"dfs.namenode.shared.edits.dir", ownJournal,
			"dfs.ha.namenodes.east", "a",
			"dfs.ha.namenodes.west", "a",
			"dfs.namenode.rpc-address.east.a", "east:8020",
			"dfs.namenode.rpc-address.west.a", "west:8020",
		}, keys...)}.open(t)
}

// TestFindNameservice: the NameNodes' own configuration decides which nameservice writes a journal. Without it, the nameservice of
// fs.defaultFS or the only possible one is assumed, unless its NameNode says that it writes elsewhere.
func TestFindNameservice(t *testing.T) {
	own, otherName, otherNodes := writesTo(ownJournal), writesTo("qjournal://jn1:8485/other"), writesTo("qjournal://jn9:8485/edits")
	defaultWest := []string{"fs.defaultFS", "hdfs://west"}
	for name, c := range map[string]struct {
		east, west http.Handler
		keys       []string
		want       string
	}{
		"one claims it":                  {otherName, own, nil, "west"},
		"by an alias of the node":        {nil, writesTo("qjournal://alias-jn1:8485/edits"), nil, "west"},
		"against the default":            {own, nil, defaultWest, "east"},
		"both claim it":                  {own, own, defaultWest, "west"},
		"both are down":                  {nil, nil, nil, ""},
		"and one is the default":         {nil, nil, defaultWest, "west"},
		"and the default is a third":     {nil, nil, []string{"fs.defaultFS", "viewfs://all"}, ""},
		"and only one has NameNodes":     {nil, nil, []string{"dfs.ha.namenodes.west", ","}, "east"},
		"the other writes elsewhere":     {otherName, nil, defaultWest, "west"},
		"the default has another name":   {nil, otherName, defaultWest, ""},
		"the default has other nodes":    {nil, otherNodes, defaultWest, ""},
		"the default hides the key":      {nil, writesTo("******"), defaultWest, "west"},
		"the default shows a variable":   {nil, writesTo("qjournal://${nodes}/edits"), defaultWest, "west"},
		"the default denies the request": {nil, respond(http.StatusForbidden, ""), defaultWest, "west"},
	} {
		runWithFakeClock(t, name, func(t *testing.T) {
			if got := twoNameservices(t, c.east, c.west, c.keys...).findNameservice(t.Context(), peers.Journal{ID: "edits"}); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

// TestFindNameservice_Remembers: a confirmed nameservice stays known while its NameNodes are down.
func TestFindNameservice_Remembers(t *testing.T) {
	c := twoNameservices(t, nil, writesTo(ownJournal))
	stopped, cancel := context.WithCancel(t.Context())
	cancel()
	for _, ctx := range []context.Context{t.Context(), stopped} {
		if got := c.findNameservice(ctx, peers.Journal{ID: "edits"}); got != "west" {
			t.Errorf("%q, want west", got)
		}
	}
}
