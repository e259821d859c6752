package monitoring

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
)

// TestJps_ListsAsJava: when started with the command line of Hadoop's scripts, gojn appears in jps exactly like the
// Java JournalNode: while running, after a failed second start, and after exiting. The other JDK tools do not disturb
// gojn. The test uses the tools in PATH, and those of JDK 8.
func TestJps_ListsAsJava(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		jdks := []string{"", filepath.Join(must(hadoop.FindJDK(ctx, hadoop.JDK8))(t), "bin")}
		tool := func(jdk, name string, args ...string) (string, error) {
			out, err := exec.CommandContext(ctx, filepath.Join(jdk, name), args...).CombinedOutput()
			return string(out), err
		}
		n := must(site.JournalNode("jn", hadoop.Java, harness.Binary(t), nil))(t)
		wantListed := func(when, want string, flags ...string) {
			t.Helper()
			for _, jdk := range jdks {
				var got string
				for line := range strings.Lines(must(tool(jdk, "jps", flags...))(t)) {
					if rest, ok := strings.CutPrefix(line, fmt.Sprint(n.PID(), " ")); ok {
						got = strings.TrimSpace(rest)
					}
				}
				// Ignore the trailing options that the harness adds for the Java node.
				if got, _, _ = strings.Cut(got, " -Djava.net.preferIPv4Stack"); got != want {
					t.Errorf("%s, %s: %s %v lists %q, want %q", n.Kind, when, filepath.Join(jdk, "jps"), flags, got, want)
				}
			}
		}
		const class, options = "org.apache.hadoop.hdfs.qjournal.server.JournalNode", "-Dproc_journalnode -Xmx300m"
		start := func(more string) {
			n.JVM, n.Under = strings.Fields(options+more), []string{"sh", "-c", `exec "$0" "$@" start`}
			if n.Kind == hadoop.Ours {
				n.Under[2] = `HADOOP_CONF_DIR=$2 exec "$0" ` + options + more + " " + class + " start"
			}
			check(t, n.Start(ctx))
		}
		for _, n.Kind = range []hadoop.Kind{hadoop.Java, harness.KindUnderTest()} {
			start("")
			wantListed("running", class+" start "+options, "-lmv")
			first := n.Process
			check(t, n.Launch())
			if must(n.ExitCode(ctx))(t) == 0 {
				t.Error("a second node on the same ports has not failed")
			}
			wantListed("the second node", "")
			n.Process = first
			wantListed("beside the second node", "JournalNode")

			if pid := strconv.Itoa(n.PID()); n.Kind == hadoop.Ours {
				for _, jdk := range jdks {
					for _, args := range [][]string{{"jstack", pid}, {"jcmd", pid, "Thread.print"}, {"jmap", "-histo", pid},
						{"jinfo", "-flag", "MaxHeapSize", pid}, {"jstat", "-gc", pid}} {
						out, err := tool(jdk, args[0], args[1:]...)
						t.Logf("%s %v: %v: %.200s", jdk, args, err, out)
					}
				}
				if check(t, n.WaitServing(ctx)); strings.Contains(n.FullLog(), "Full thread dump") {
					t.Error("a tool has made the node write its stacks")
				}
			}
			check(t, n.Stop())
			if left := must(filepath.Glob(fmt.Sprintf("/tmp/hsperfdata_*/%d", n.PID())))(t); len(left) > 0 {
				t.Errorf("%s leaves %s", n.Kind, left)
			}

			start("")
			n.Kill()
			wantListed("killed", "")

			start(" -XX:+PerfDisableSharedMem")
			wantListed("hidden", "")
			check(t, n.Stop())
		}
	})
}
