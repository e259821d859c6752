package daemon

import (
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs/memfs"
)

// TestCheckFileSystem: startup checks the file system of each existing edits directory, with one nameservice or with
// several.
func TestCheckFileSystem(t *testing.T) {
	mem := memfs.New()
	one := startNodeOn(t, mem, nodetest.With(nodetest.Loopback("/"), "dfs.journalnode.edits.dir", "/edits"))
	if got := one.log.Matching("file system checked"); len(got) != 1 || !strings.Contains(got[0], "dir=/edits ") {
		t.Errorf("%q", got)
	}
	mem = memfs.New()
	nodetest.Must(t, mem.MkdirAll("/edits/two", 0o755))
	two := startNodeOn(t, mem, nodetest.With(nodetest.Loopback("/"), "dfs.nameservices", "ns1,ns2", "dfs.journalnode.edits.dir", "/edits",
		"dfs.journalnode.edits.dir.ns1", "/edits/one", "dfs.journalnode.edits.dir.ns2", "/edits/two"))
	two.log.Await(t, nil, 2, "file system checked")
	if len(two.log.Matching("dir=/edits/two ")) != 1 || len(two.log.Matching("dir=/edits/one")) != 0 {
		t.Errorf("%s", two.log.Text())
	}
}
