package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"gojn/internal/testing/nodetest"
	pb "gojn/qjournalpb"
	"gojn/storage/vfs"
)

// testSharedEditsSetting checks that the shared edits keys determine a node's peers. It uses a node that has lost its
// promised epoch, which accepts newEpoch only after its peers confirm that they have promised nothing.
func testSharedEditsSetting(t *testing.T) {
	var others []string
	for range 2 {
		n, _ := startNode(t)
		nodetest.Must(t, nodetest.Dial(t, n.addr(), "j1").Format())
		others = append(others, n.addr())
	}
	uri := func(own, jid string) string { return "qjournal://" + own + ";" + strings.Join(others, ";") + "/" + jid }
	const (
		key  = "dfs.namenode.shared.edits.dir"
		own  = "127.0.0.1:1" // the third node in the URI; nothing listens there
		yes  = ""
		impl = "dfs.namenode.edits.qjournals.resolver.impl"
		many = "dfs.namenode.edits.qjournals.resolution-enabled"
	)
	j1 := uri(own, "j1")
	for _, c := range []struct {
		name string
		keys []string
		want string // expected substring of the error
	}{
		{"no key", nil, "the site files list no JournalNodes for the journal j1"},
		{"for all", []string{key, j1}, yes},
		{"for all, another journal", []string{key, uri(own, "j2")}, "lists the JournalNodes of journal j2"},
		{"of a nameservice", []string{key + ".ns1", j1, key + ".ns2", uri(own, "j2")}, yes},
		{"of the NameNodes", []string{key + ".ns1.nn1", j1, key + ".ns1.nn2", j1, "dfs.ha.namenodes.ns1", "nn1,nn2"}, yes},
		{"of NameNodes that are not configured", []string{key + ".ns1.nn1", j1}, "list no JournalNodes"},
		{"a name of one node that does not resolve", []string{key, uri("gone.invalid", "j1")}, yes},
		{"a name of any number", []string{key, uri("gone.invalid", "j1"), many, "true"}, "the number of JournalNodes is unknown"},
		{"any number", []string{key, j1, many, "true", impl, "org.apache.hadoop.net.DNSDomainNameResolver"},
			"with 4 JournalNodes, at least 3 other"}, // this node is not among the resolved addresses, so it counts as a fourth
		{"another resolver", []string{key, j1, many, "true", impl, "com.acme.Resolver"}, "com.acme.Resolver is not supported"},
		{"a resolver that is not asked", []string{key, j1, impl, "com.acme.Resolver"}, yes},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			keys := nodetest.With(nodetest.Loopback(t.TempDir()), c.keys...)
			current := filepath.Join(keys["dfs.journalnode.edits.dir"], "j1", "current")
			nodetest.Must(t, os.MkdirAll(current, 0o700))
			nodetest.Must(t, os.WriteFile(filepath.Join(current, "VERSION"), []byte("namespaceID=4711\nclusterID=CID-test\ncTime=0\n"+
				"storageType=JOURNAL_NODE\nlayoutVersion=-66\n"), 0o600))
			n := startNodeOn(t, vfs.OS(), keys)
			name := nodetest.Dial(t, n.addr(), "j1")
			nodetest.Poll(t, "an answer that "+c.want, func() bool {
				err := name.Call("newEpoch", &pb.NewEpochRequestProto{Jid: name.ID(), NsInfo: nodetest.Namespace(), Epoch: proto.Uint64(1)},
					&pb.NewEpochResponseProto{})
				if c.want == yes {
					return err == nil
				}
				if err == nil {
					t.Fatal("it votes")
				}
				return strings.Contains(err.Error(), c.want)
			})
		})
	}
}
