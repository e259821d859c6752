package monitoring

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
)

// TestLogLevel: `hadoop daemonlog` gets and sets gojn's log levels with the same output as for the Java JournalNode.
func TestLogLevel(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		ours := must(site.JournalNode("level-ours", harness.KindUnderTest(), harness.Binary(t), harness.SameRelease(site.Install)))(t)
		java := must(site.JournalNode("level-java", hadoop.Java, "", nil))(t)
		for _, j := range []*hadoop.JournalNode{ours, java} {
			check(t, j.Start(ctx))
		}
		const journal = "org.apache.hadoop.hdfs.qjournal.server.Journal"
		for _, c := range [][]string{
			{"-getlevel", journal},
			{"-setlevel", journal, "DEBUG"},
			{"-getlevel", journal + ".audit"},
			{"-setlevel", journal, "LOUD"},
		} {
			got, want := daemonLog(t, ctx, ours, c), daemonLog(t, ctx, java, c)
			if diff := cmp.Diff(want, got); diff != "" || len(want) < 3 {
				t.Errorf("%q: -java +ours\n%s", c, diff)
			}
		}
		if text := ours.Tail(1000); !harness.IsControlRun() && !strings.Contains(text, "to=DEBUG client=127.0.0.1:") {
			t.Errorf("the change was not logged:\n%s", text)
		}
	})
}

// daemonLog runs hadoop daemonlog and returns the lines of the response, without gojn's additional explanation of an
// invalid level.
func daemonLog(t *testing.T, ctx context.Context, j *hadoop.JournalNode, args []string) []string {
	t.Helper()
	output := must(j.DaemonLog(ctx, slices.Insert(slices.Clone(args), 1, j.HTTP)...))(t)
	_, answer, _ := strings.Cut(output, "Connecting to ")
	lines := strings.Split(strings.TrimSpace(answer), "\n")[1:]
	return slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, "no such level") })
}
