package status

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
)

// TestStatus_NodesOwnDirectory: the advice of status names the edits directory that a Java or gojn node reports,
// regardless of the local site files.
func TestStatus_NodesOwnDirectory(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		for i, kind := range []hadoop.Kind{hadoop.Java, harness.KindUnderTest()} {
			n := must(site.JournalNode(fmt.Sprint("jn", i), kind, harness.Binary(t), harness.SameRelease(site.Install)))(t)
			check(t, n.Start(ctx))
			// The command fails because the node is unformatted.
			out, _ := exec.CommandContext(ctx, harness.Binary(t), "status", "--timeout=1m", "--config", n.ConfDir(),
				"-Ddfs.journalnode.edits.dir=/not/the/nodes",
				"-Ddfs.namenode.shared.edits.dir="+nodeset.SharedEdits([]*hadoop.JournalNode{n})).CombinedOutput()
			if !strings.Contains(string(out), " df "+n.Edits+"\n") || strings.Contains(string(out), " df /not/") {
				t.Errorf("%v has its edits in %s:\n%s", kind, n.Edits, out)
			}
			n.Kill()
		}
	})
}
