package admin

import (
	"bytes"
	"net/http"
	"testing"

	"gojn/internal/testing/nodetest"
	"gojn/storage/editlog"
)

// TestCommonNamespace: the namespace of most nodes wins in any order, preferably with its ID.
func TestCommonNamespace(t *testing.T) {
	full, partial, other := Namespace{7, "CID-1"}, Namespace{0, "CID-1"}, Namespace{8, "CID-2"}
	for _, test := range []struct {
		reported []Namespace
		want     Namespace
	}{
		{[]Namespace{other, full, full}, full},
		{[]Namespace{full, full, other}, full},
		{[]Namespace{partial, full, partial}, full},
		{[]Namespace{partial, partial, other}, partial},
		{[]Namespace{{}, other, full, full, {}}, full},
	} {
		var q Quorum
		for _, namespace := range test.reported {
			q.Nodes = append(q.Nodes, Node{Namespace: namespace})
		}
		if got := q.CommonNamespace(); got != test.want {
			t.Errorf("%v: %v, want %v", test.reported, got, test.want)
		}
	}
}

// TestNamespaceWithoutRPC: the namespace comes from the node's refusal of a wrong one. If the refusal is unusable, only
// a namespace that the node accepts is returned.
func TestNamespaceWithoutRPC(t *testing.T) {
	want := Namespace{7, "Zürich"}
	garbled := refusalText("7", "Z?rich")
	published := []string{"{LayoutVersion=-66, ClusterId=Zürich, NamespaceId=7, CreationTime=5}"}
	for name, test := range map[string]struct {
		node                 *fakeNode
		nameNodeCluster, err string
	}{
		"intact":                  {node: &fakeNode{}},
		"no message":              {node: &fakeNode{refusal: "Forbidden"}, err: "only the HDFS superuser"},
		"no message, but in JMX":  {node: &fakeNode{refusal: "Forbidden", published: published}},
		"garbled, but in JMX":     {node: &fakeNode{refusal: garbled, published: published}},
		"garbled, own NameNode":   {node: &fakeNode{refusal: garbled}, nameNodeCluster: "Zürich"},
		"garbled, other NameNode": {node: &fakeNode{refusal: garbled}, nameNodeCluster: "Bern", err: "in place of non-ASCII characters"},
	} {
		runWithFakeClock(t, name, func(t *testing.T) {
			test.node.version = want.version().StorageInfo
			c := fakeCluster{nodes: []*fakeNode{test.node}, noRPC: true,
				nameNode: nodetest.NameNodeBeans{State: "active", ClusterID: test.nameNodeCluster}}.open(t)
			got, err := c.Namespace(t.Context(), Node{URL: "http://jn1:8480"}, ns1)
			if !errorMatches(err, test.err) || (err == nil && got != want) {
				t.Errorf("%v, %v", got, err)
			}
		})
	}
}

// TestVersionFromJMX: of the published VERSION files, the one that the node accepts for the journal is returned.
func TestVersionFromJMX(t *testing.T) {
	c, n := pollFake(t, &fakeNode{published: []string{
		"{LayoutVersion=-63, ClusterId=CID-2, NamespaceId=8, CreationTime=6}",
		"{LayoutVersion=-66, ClusterId=CID-1, NamespaceId=7, CreationTime=5}",
	}})
	if got, found := c.VersionFromJMX(t.Context(), n, "ns1"); !found || got != ns1Version {
		t.Errorf("%+v, %t", got, found)
	}
}

// TestStorageInfoOfOlderNode: the layout version of an older Java JournalNode comes from the valid header of its newest
// segment, and never from an earlier segment or an error response.
func TestStorageInfoOfOlderNode(t *testing.T) {
	const invalid = "did not return a valid header"
	old, current := editlog.AppendHeader(nil, -63), editlog.AppendHeader(nil, ns1Version.LayoutVersion)
	failing := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("storageInfo") != "" {
			http.Error(w, refusalText("7", "CID-1"), http.StatusForbidden)
			return
		}
		http.Error(w, string(current), http.StatusInternalServerError)
	})
	for name, test := range map[string]struct {
		node  *fakeNode
		empty bool
		err   string
	}{
		"in progress":    {node: &fakeNode{inProgress: true, files: map[string][]byte{"6": old, "11": current}}},
		"finalized":      {node: &fakeNode{files: map[string][]byte{"1": old, "6": current}}},
		"no segments":    {node: &fakeNode{}, empty: true, err: invalid},
		"corrupt header": {node: &fakeNode{files: map[string][]byte{"6": bytes.Repeat([]byte{0xff}, 16)}}, err: invalid},
		"error response": {node: &fakeNode{endpoints: map[string]http.Handler{"/getJournal": failing}}, err: invalid},
	} {
		test.node.java = true
		c, n := pollFake(t, test.node)
		if test.empty {
			n.Segments = nil
		}
		if got, err := c.StorageInfo(t.Context(), n, ns1); !errorMatches(err, test.err) || (err == nil && got != ns1Version) {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}
