package status

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/operator"
)

var picture = flag.String("readme.picture", "", "write a picture of a node's page into this file")

// TestStatus_AsInReadme: after one of three nodes restarts, status prints the output shown in the README, and the recommended
// steps fix the problem.
func TestStatus_AsInReadme(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Ours, hadoop.Java, hadoop.Ours},
			NameNodes: hadoop.Properties{"dfs.ha.log-roll.period": "-1"}})
		for _, j := range p.Journals {
			check(t, j.Configure(p.Properties()))
		}
		p.StartManualHA()
		p.StartLoad(hacluster.GentlePause, p.Addresses()...)
		p.Roll()
		if *picture != "" {
			takePicture(t, p)
		}
		check(t, p.Journals[2].Stop())
		check(t, p.Journals[2].Start(ctx))
		o := operator.Of(p)
		time.Sleep(2 * time.Second) // Let the restarted node fall behind.
		p.StopLoad()

		got, _ := o.Status()
		for i, j := range p.Journals {
			got = strings.ReplaceAll(got, j.RPC, fmt.Sprintf("jn%d:8485", i+1))
		}
		readme := string(must(os.ReadFile(filepath.Join(must(hadoop.RepositoryRoot())(t), "README.md")))(t))
		_, want, _ := strings.Cut(readme, "$ journalnode status\n")
		want, _, _ = strings.Cut(want, "```")
		if t.Log("status prints\n" + got); withoutFigures(got) != withoutFigures(want) {
			t.Errorf("the README has\n%s", want)
		}
		o.Writer, _ = o.Roles()
		o.FollowAdvice()
	})
}

// variableFigures matches the parts of the status output that vary between runs.
var variableFigures = regexp.MustCompile(`just now|\d+ \w+ ago|gojn \S+|[\d.]+ [KMGT]iB|\b\d[\d.]*`)

func withoutFigures(status string) string {
	return strings.Join(strings.Fields(variableFigures.ReplaceAllString(status, "N")), " ")
}

// takePicture saves a screenshot of a node's web UI, after waiting for its chart to collect a few minutes of data.
func takePicture(t *testing.T, p *hacluster.Pair) {
	for range 4 {
		time.Sleep(time.Minute)
		p.Roll()
	}
	harness.Exec(t, "chromium", "--headless", "--no-sandbox", "--disable-gpu", "--hide-scrollbars", "--disable-component-update",
		"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--user-data-dir="+t.TempDir(), "--window-size=1000,930",
		"--screenshot="+*picture, "http://"+p.Journals[0].HTTP+"/")
}
