package daemon

import (
	"net/http"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver"
	"gojn/storage/storagetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestVolatileJournals: a journal in the default directory or in memory is served and stays in the quorum, but the node is degraded.
// No other journal is created in the default directory.
func TestVolatileJournals(t *testing.T) {
	for _, c := range []struct{ dir, kind, want string }{
		{hadoopconf.DefaultEditsDir(), "ext4", "Hadoop's default"}, {"/data", "tmpfs", "in memory"}, {"/data", "ext4", ""},
		{"/tmp/hadoop-hdfs/journal", "ext4", "hadoop.tmp.dir"},
	} {
		mem := memfs.New()
		mem.SetInfo(vfs.FSInfo{Kind: c.kind, FreeBytes: 1 << 40, TotalBytes: 1 << 40})
		earlier := jnserver.NewNode(jnserver.Config{EditsDir: c.dir, FS: mem, Clock: systemClock{}, LockOwner: "1@here"})
		nodetest.Must(t, earlier.FormatLikePeer("j1", "", storagetest.FixtureInfo))
		nodetest.Must(t, earlier.Close())
		n := startNodeOn(t, mem, nodetest.With(nodetest.Loopback(""), editsDirKey, c.dir))
		writer := nodetest.Dial(t, n.addr(), "j1")
		writer.Must(writer.ForceFormat())
		writer.NewEpoch()
		writer.Must(writer.StartSegment(1))
		if yes, reason := getInQuorum(t, n.webURL); !yes {
			t.Errorf("%+v: %s", c, reason)
		}
		response, body := nodetest.Get(t, n.webURL+"/health")
		code := response.StatusCode
		if (code == http.StatusOK) != (c.want == "") || !strings.Contains(body, c.want) || !n.journalHealth().OK() {
			t.Errorf("%+v: %d %s", c, code, body)
		}
		err := nodetest.Dial(t, n.addr(), "j2").Format()
		_, statErr := mem.Stat(c.dir + "/j2")
		if c.dir != hadoopconf.DefaultEditsDir() {
			nodetest.Must(t, err)
		} else if wantError(t, "a new journal", err, "set dfs.journalnode.edits.dir"); statErr == nil {
			t.Error("the refused journal has a directory")
		}
	}
}
