package backup

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/operator"
)

// inspectScratch waits for the JVM of the rehearsal, and prints what would let a local user or the cluster reach it.
const inspectScratch = `until pid=$(pgrep -f "^[^ ]*/java .*$TMPDIR/gojn-rehearsal.*NameNode") || ! kill -0 $!; do sleep 0.1; done
test "$(readlink /proc/$pid/ns/net)" = "$(readlink /proc/$$/ns/net)" || echo own-$((0))network
grep -qz -e ^KRB5 /proc/$pid/environ || echo no-$((0))ticket
stat -c mode-%a "$TMPDIR"/gojn-rehearsal.*
wait $!`

// TestRestore_Rehearsal: while HDFS runs, also with Kerberos and a delegation token, the script loads a restored directory into an isolated
// NameNode and prints its figures. It fails for a directory that a NameNode cannot load. Pasting the output of restore runs nothing, even
// if it shows a file whose name is a command.
func TestRestore_Rehearsal(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := restoringOperator(t, ctx, site)
		check(t, o.StartReportingDataNode())
		o.RunScript(o.Writer, "seq 3 >file; hdfs dfs -put file /")
		if site.Realm != nil {
			o.RunScript(o.Writer, "hdfs fetchdt --renewer hdfs token")
		}
		txid := must(o.Writer.LastTxID())(t)
		o.RunScript(o.Writer, "hdfs dfs -mkdir '/a $(touch ran)'")
		backUp(o, "")
		promise := filepath.Join(o.Journals[1].Current(hadoop.JournalID), "last-promised-epoch")
		epoch := string(must(os.ReadFile(promise))(t))

		screen := o.RunScript(o.Writer, fmt.Sprintf("journalnode restore --yes --to %d%s saved restored 2>&1", txid, o.URLFlags()))
		if !strings.Contains(screen, "touch ran") || !operator.Succeeded(o.Paste(o.Writer.RPC, screen+"test ! -e ran")) {
			t.Errorf("the name is not shown, or was run:\n%s", screen)
		}
		rehearse := "bash " + operator.RestoreScript(screen) + " rehearse"
		output := o.Paste(o.Writer.RPC, rehearse+" &\n"+inspectScratch)
		for _, want := range []string{fmt.Sprintf("Last txid: %d. Files and directories: 2. Blocks: 1.", txid), "own-0network", "no-0ticket",
			"mode-700", "result-0-"} {
			if !strings.Contains(output, want) {
				t.Errorf("the output lacks %q", want)
			}
		}
		o.RunScript(o.Writer, "truncate -s 50 $(ls restored/current/edits_* | tail -n 1)")
		if output := o.Paste(o.Writer.RPC, rehearse); operator.Succeeded(output) || !strings.Contains(output, "is not what was written") {
			t.Error("the rehearsal of a truncated segment has not failed")
		}
		if string(must(os.ReadFile(promise))(t)) != epoch || o.RunScript(o.Writer, "find . -name 'gojn-rehearsal*'") != "" {
			t.Error("the rehearsal has touched the journal, or has left its copy behind")
		}
		check(t, o.Write(1))
	})
}
