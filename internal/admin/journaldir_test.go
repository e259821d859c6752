package admin

import (
	"fmt"
	"net/http"
	"testing"

	"gojn/internal/admin/javanode"
	"gojn/internal/base/javaerr"
	"gojn/jnserver/peers"
)

// TestDirInConf: a journal's directory is derived from a node's configuration only if it is certain which key the node
// uses.
func TestDirInConf(t *testing.T) {
	for _, c := range []struct{ release, nameservice, all, own, want string }{
		{"3.4.2", "a", "/all/", "", "/all/ns1"},
		{"3.4.2", "a", "/all", "/own", "/own/ns1"},
		{"3.4.2", "b", "/all", "/own", "/all/ns1"},
		{"3.4.2", "", "/all", "/own", ""},
		{"3.4.2", "", "/all", "/all", "/all/ns1"},
		{"2.7.7", "a", "/all", "/own", "/all/ns1"},
		{"3.0.2", "a", "/all", "/own", "/all/ns1"},
		{"", "a", "/all", "/own", ""},
		{"", "a", "/all", "", "/all/ns1"},
		{"2.7.7", "a", "", "", ""},
		{"3.4.2", "a", "/${unknown}", "", ""},
	} {
		const key = "dfs.journalnode.edits.dir"
		pages := &javanode.HTTPInfo{Release: c.release, Conf: map[string]javanode.Value{key: {Text: c.all}, key + ".perm": {Text: "700"}}}
		if c.own != "" {
			pages.Conf[key+".a"] = javanode.Value{Text: c.own}
		}
		if got := dirInConf(pages, Java, peers.Journal{ID: "ns1", Nameservice: c.nameservice}); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

// TestDirInError: a journal's directory is extracted from an error only if the error contains the full path of one of
// the journal's files.
func TestDirInError(t *testing.T) {
	for text, want := range map[string]string{
		"/data/1/ns1/current/last-promised-epoch, which is empty":      "/data/1/ns1",
		"open /data/ns1/in_use.lock: permission denied":                "/data/ns1",
		"open /my disk/ns1/current/VERSION: permission denied":         "",
		"open /data/ns1.bak/current/VERSION: permission denied":        "",
		"http://jn1:8480/ns1/current answers 404, which is not a page": "",
	} {
		if got := dirInError(Node{Error: text}, "ns1"); got != want {
			t.Errorf("%s: %q", text, got)
		}
	}
}

// TestJournalDir: a journal's directory comes from the node's bean, its error, or its running configuration.
func TestJournalDir(t *testing.T) {
	conf := map[string]http.Handler{"/conf": respond(http.StatusOK,
		`{"properties":[{"key":"dfs.journalnode.edits.dir","value":"/all"},{"key":"dfs.journalnode.edits.dir.ns1","value":"/own"}]}`)}
	for name, test := range map[string]struct {
		node      *fakeNode
		jid, want string
	}{
		"bean":                {&fakeNode{beans: map[string][]object{"JournalNodeWriter-ns1": {{"Directory": "/d/ns1"}}}}, "ns1", "/d/ns1"},
		"error":               {&fakeNode{stateErr: javaerr.New(javaerr.IOException, "open /d/ns1/current/VERSION")}, "ns1", "/d/ns1"},
		"configuration":       {&fakeNode{java: true, endpoints: conf}, "ns1", "/own/ns1"},
		"unknown nameservice": {&fakeNode{java: true, endpoints: conf}, "ns2", ""},
		"no configuration":    {&fakeNode{java: true}, "ns1", ""},
	} {
		c, n := pollFake(t, test.node)
		if got := c.JournalDir(t.Context(), n, peers.Journal{ID: test.jid}); got != test.want {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}

// TestDirInConf_ManyNameservices: the keys of other nameservices do not hide the journal's own key, in any order.
func TestDirInConf_ManyNameservices(t *testing.T) {
	pages := &javanode.HTTPInfo{Conf: map[string]javanode.Value{}}
	for i := range 20 {
		pages.Conf[fmt.Sprint("dfs.journalnode.edits.dir.ns", i)] = javanode.Value{Text: fmt.Sprint("/disk", i)}
	}
	for i := range 20 {
		if got := dirInConf(pages, Gojn, peers.Journal{ID: "j", Nameservice: fmt.Sprint("ns", i)}); got != fmt.Sprintf("/disk%d/j", i) {
			t.Errorf("ns%d: %q", i, got)
		}
	}
}
