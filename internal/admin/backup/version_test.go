package backup

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gojn/internal/admin"
	"gojn/internal/testing/backuptest"
	"gojn/internal/testing/nodetest"
	"gojn/storage"
)

// TestDiscoverVersionWithoutErrorText: the VERSION fields of a NameNode and a JournalNode are discovered even if their
// error responses are empty or garble non-ASCII characters.
func TestDiscoverVersionWithoutErrorText(t *testing.T) {
	want := storage.StorageInfo{LayoutVersion: -67, NamespaceID: 7, CTime: 9, ClusterID: "кластер"}
	for _, c := range []struct {
		name               string
		text, shows, admin bool
		fails              string
	}{
		{name: "garbled", text: true, shows: true, admin: true},
		{name: "garbled, before 3.4", text: true, admin: true},
		{name: "no text", shows: true, admin: true},
		{name: "no right", shows: true, fails: "dfs.cluster.administrators"},
		{name: "nothing to go by", admin: true, fails: "no matching storage info"},
	} {
		var refusals atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			theirs, text := r.FormValue("storageInfo"), ""
			switch _, attribute, _ := strings.Cut(r.FormValue("get"), "::"); {
			case r.URL.Path == "/jmx" && attribute != "":
				fmt.Fprintf(w, `{"beans":[{"ClusterId":%q,"State":"active"}]}`, want.ClusterID)
				return
			case r.URL.Path == "/jmx" && c.shows:
				fmt.Fprintf(w, `{"beans":[{"StorageInfos":["", "{ClusterId=%s, CreationTime=1, NamespaceId=8, LayoutVersion=-63}",
					"{ClusterId=%[1]s, CreationTime=9, NamespaceId=7, LayoutVersion=-63}"]}]}`, want.ClusterID)
				return
			case !c.admin:
			case r.URL.Path == "/imagetransfer" && (theirs == "" || theirs == "-67:7:9:кластер"):
				return
			case r.URL.Path == "/imagetransfer":
				refusals.Add(1)
				text = "This namenode has storage info -67:7:9::;0AB5@ but the secondary expected"
			case strings.Contains(theirs, ":7:") && strings.HasSuffix(theirs, want.ClusterID):
				http.NotFound(w, r)
				return
			default:
				text = "This node has namespaceId '7 and clusterId '???????' but the requesting node expected"
			}
			if w.WriteHeader(http.StatusForbidden); c.text {
				fmt.Fprint(w, text)
			}
		}))
		defer server.Close()
		cluster := backuptest.OpenAdmin(t, "dfs.namenode.rpc-address", server.URL, "dfs.namenode.http-address", server.URL)
		cluster.Settings.Security.Kerberos = true // prevents queries by RPC
		node := admin.Node{URL: server.URL, Formatted: true}
		live := &LiveCluster{Cluster: cluster, Journal: cluster.Journals[0],
			Poll: func() (admin.Quorum, error) { return admin.Quorum{Nodes: []admin.Node{node}}, nil }}
		n := &nameNode{cluster: cluster, url: server.URL, timeout: time.Minute}
		err := live.discoverVersion(t.Context(), n)
		if c.fails != "" {
			if err == nil || !strings.Contains(err.Error(), c.fails) {
				t.Errorf("%s: %v", c.name, err)
			}
			continue
		}
		if got := n.identity.storageInfo(n.layout); err != nil || got != want {
			t.Errorf("%s: %v, %v", c.name, got, err)
		}
		if got, err := cluster.Namespace(t.Context(), node, live.Journal); err != nil || got != admin.NamespaceOf(want) {
			t.Errorf("%s: the JournalNode has %v, %v", c.name, got, err)
		}
		live.identity, live.savedLayout = n.identity, n.layout
		refusals.Store(0)
		if nodetest.Must(t, live.discoverVersion(t.Context(), n)); refusals.Load() != 1 {
			t.Errorf("%s: a later backup makes the NameNode log %d warnings", c.name, refusals.Load())
		}
	}
}
