package backup

import (
	"context"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
)

// Some tests save to the cluster that they back up, because a second cluster with HA would double their time.
const (
	// usedMarker is a directory that makes backup take its target for an existing one.
	usedMarker = "/other/0000000001"
	// defineSave defines a shell function that runs a backup command, and succeeds if the only problem is the target's place.
	defineSave = `save() {
			local out code=0
			out=$("$@" --json) || code=$?
			echo "$out"
			test $code = 1 && grep -q savedUpTo <<<"$out" && tr -d ' \n' <<<"$out" | grep -q '"problems":."thebackupisnotsafe[^"]*"]'
		}
	`
)

// TestBackup_OwnNamespace: a new target in the cluster's own namespace is refused, also under another name of the NameNode's host.
func TestBackup_OwnNamespace(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		x := newTargets(t, ctx, site)
		x.usePair()
		_, port, _ := strings.Cut(x.NameNodes[0].RPC, ":")
		for _, url := range []string{"hdfs:///backup", "hdfs://localhost:" + port + "/backup", "hdfs://127.0.0.1:" + port + "/backup"} {
			if code, out := x.run("", x.backup(harness.Binary(t))+" "+url); code != 1 || !strings.Contains(out, "or a path in another cluster") {
				t.Errorf("%s: exit code %d: %s", url, code, out)
			}
		}
	})
}
