package admin

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"gojn/internal/testing/errtest"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/servlet"
	"gojn/storage"
)

// TestAskVersion: the journal's own VERSION is picked from those in a Java JournalNode's JMX bean. If the bean lacks
// it, cTime remains unknown.
func TestAskVersion(t *testing.T) {
	const (
		own   = `"{LayoutVersion=-66, ClusterId=CID-1, NamespaceId=7, CreationTime=5}"`
		other = `"{LayoutVersion=-63, ClusterId=CID-2, NamespaceId=8, CreationTime=6}"`
		one   = `{"ns1":{"Formatted":"true"}}`
		two   = `{"ns1":{"Formatted":"true"},"ns2":{"Formatted":"true"}}`
	)
	whole := quorum.VersionOf(storage.StorageInfo{NamespaceID: 7, ClusterID: "CID-1", CTime: 5, LayoutVersion: -66})
	for _, c := range []struct {
		journals, infos string
		want            quorum.Version
		refusals        int
	}{
		{one, own, whole, 0},
		{two, other + "," + own, whole, 1},
		{two, other, Namespace{7, "CID-1"}.version(), 1},
		{one, `"{NamespaceId=x"`, Namespace{7, "CID-1"}.version(), 1},
	} {
		refusals := 0
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/jmx" {
				_, _ = fmt.Fprintf(w, `{"beans":[{"JournalsStatus":%q,"StorageInfos":[%s]}]}`, c.journals, c.infos)
				return
			}
			refusals++
			http.Error(w, "This node has namespaceId '7 and clusterId 'CID-1' but the requesting node expected", http.StatusForbidden)
		}))
		got, err := QueryVersion(t.Context(), nil, servlet.Client{URL: node.URL}, peers.Peer{}, peers.Journal{ID: "ns1"})
		if node.Close(); got != c.want || (err == nil) != c.want.HasCTime || refusals != c.refusals {
			t.Errorf("%s: %+v, %v, %d refusals", c.infos, got, err, refusals)
		}
	}
}

// TestParseStorageInfo: a published VERSION is valid only if it is complete and belongs to a formatted journal.
func TestParseStorageInfo(t *testing.T) {
	for text, want := range map[string]bool{
		"{LayoutVersion=-66, ClusterId=CID-1, NamespaceId=7, CreationTime=5}": true,
		"{LayoutVersion=-66, ClusterId=CID-1, NamespaceId=7}":                 false,
		"{LayoutVersion=0, ClusterId=, NamespaceId=0, CreationTime=0}":        false,
	} {
		if _, ok := parseStorageInfo(text); ok != want {
			t.Errorf("%s: %t", text, ok)
		}
	}
}

// TestVersionPoller: each formatted Java JournalNode is probed for its own VERSION once per promised epoch. A failed
// probe is reported and repeated.
func TestVersionPoller(t *testing.T) {
	nodes := []*fakeNode{
		{java: true},
		{java: true, stateErr: errNotFormatted},
		{java: true, version: storage.StorageInfo{NamespaceID: 8, ClusterID: "CID-2"}},
		{java: true, refusal: "Forbidden"},
	}
	namespaces := []Namespace{{7, "CID-1"}, {}, {8, "CID-2"}, {0, "CID-1"}}
	poll := fakeCluster{nodes: nodes}.open(t).VersionPoller()
	for round, test := range []struct {
		promised uint64  // by the first node
		probes   []int64 // of each node so far
	}{{0, []int64{1, 0, 1, 1}}, {0, []int64{1, 0, 1, 2}}, {1, []int64{2, 0, 1, 3}}} {
		nodes[0].promised.Store(test.promised)
		for i, n := range errtest.Value(poll(t.Context(), ns1))(t).Nodes {
			known, denied := namespaces[i].ID != 0, nodes[i].refusal != ""
			probes := nodes[i].refusals.Load()
			if n.Namespace != namespaces[i] || n.Storage.HasCTime != known || (n.StorageError != "") != denied || probes != test.probes[i] {
				t.Errorf("poll %d: %+v after %d probes", round+1, n, probes)
			}
		}
	}
}
