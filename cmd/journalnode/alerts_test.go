package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/rogpeppe/go-internal/txtar"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/status"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
)

// TestAlerts: for each cause that status diagnoses, the metrics of real nodes raise a shipped alert within 15 minutes,
// or the manual says that only status can see the cause. A healthy cluster raises none.
//
// Each file in testdata/alerts.txtar is a script. Unless it creates its own nodes, the archive's leading comment runs
// first as its setup. In addition to the commands of TestScripts, a script may use:
//
//	scrape                 record the metrics as those of the minute before the fault
//	expect CAUSE ALERT...  check that status finds CAUSE (unless it is "") and that exactly these alerts fire
func TestAlerts(t *testing.T) {
	promtool := nodetest.PrometheusTool(t, "../..", "promtool")
	archive, err := txtar.ParseFile("testdata/alerts.txtar")
	nodetest.Must(t, err)
	rules, err := os.ReadFile("../../internal/admin/diagnose/rules.go")
	nodetest.Must(t, err)
	for _, cause := range regexp.MustCompile(`Cause = "(.*?)"`).FindAllStringSubmatch(string(rules), -1) {
		if !strings.Contains(string(txtar.Format(archive)), "\nexpect '"+strings.ReplaceAll(cause[1], "'", "''")+"'") {
			t.Errorf("no script expects the cause %q", cause[1])
		}
	}
	var scripts []string
	dir := t.TempDir()
	for _, f := range archive.Files {
		script := string(f.Data)
		if !strings.HasPrefix(script, "nodes new") {
			script = string(archive.Comment) + script
		}
		scripts = append(scripts, filepath.Join(dir, f.Name+".txtar"))
		nodetest.WriteFile(t, scripts[len(scripts)-1], script)
	}
	params := scriptParams(t, scripts)
	params.Cmds["scrape"] = func(ts *testscript.TestScript, _ bool, _ []string) {
		ts.Value("nodes").(*scriptNodes).scraped = scrapeNodes(ts)
	}
	params.Cmds["expect"] = func(ts *testscript.TestScript, _ bool, args []string) {
		if args[0] != "" {
			requireCause(ts, args[0], len(args) > 1)
		}
		requireAlerts(ts, promtool, args[1:])
	}
	testscript.RunT(scriptT{t}, params)
}

func requireCause(ts *testscript.TestScript, cause string, hasAlert bool) {
	ctx := context.Background()
	cluster, err := admin.Open(ctx, admin.Options{Conf: hadoopconf.Options{ConfDir: ts.Getenv("HADOOP_CONF_DIR")}, Timeout: time.Minute})
	ts.Check(err)
	d, err := status.Diagnose(ctx, cluster, cluster.Journals[0])
	ts.Check(err)
	if !d.Has(diagnose.Cause(cause)) {
		ts.Fatalf("status finds %q, %q", d.Causes, d.Nodes[0].Problems)
	}
	_, list, _ := strings.Cut(ts.ReadFile(ts.Getenv("REPO")+"/docs/monitoring.md"), "\n## What no alert sees\n")
	list, _, _ = strings.Cut(list, "\n#")
	if !hasAlert && !strings.Contains(list, cause) {
		ts.Fatalf("docs/monitoring.md does not list this cause")
	}
}

var sampleLine = regexp.MustCompile(`(?m)^(gojn_\w+)(?:\{(.*)\})? (\S+)$`)

// scrapeNodes returns the value of each series that the rules use, except for the free space of this machine's disk. A
// node is a target unless the script has emptied its URL variable.
func scrapeNodes(ts *testscript.TestScript) map[string]string {
	rules := ts.ReadFile(ts.Getenv("REPO") + "/monitoring/alerts.yml")
	samples := map[string]string{}
	for i := range ts.Value("nodes").(*scriptNodes).nodes {
		url := ts.Getenv(fmt.Sprint("URL", i+1))
		if url == "" {
			continue
		}
		target := fmt.Sprintf(`job="journalnode",cluster="c",instance="jn%d"`, i+1)
		samples["up{"+target+"}"] = "0"
		resp, err := http.Get(url + "/metrics")
		if err != nil {
			continue
		}
		page, err := io.ReadAll(resp.Body)
		ts.Check(errors.Join(err, resp.Body.Close()))
		samples["up{"+target+"}"] = "1"
		for _, m := range sampleLine.FindAllStringSubmatch(string(page), -1) {
			if strings.Contains(rules, m[1]) && !strings.HasPrefix(m[1], "gojn_disk_f") {
				samples[m[1]+"{"+target+","+m[2]+"}"] = m[3]
			}
		}
	}
	return samples
}

// requireAlerts uses promtool to check that exactly the given alerts fire if the current metrics persist for 15
// minutes. It retries, because the nodes take a few seconds to notice a fault.
func requireAlerts(ts *testscript.TestScript, promtool string, alerts []string) {
	type object = map[string]any
	expected := []object{}
	for _, name := range alerts {
		expected = append(expected, object{"labels": `{alertname="` + name + `"}`, "value": 1})
	}
	before := ts.Value("nodes").(*scriptNodes).scraped
	for deadline := time.Now().Add(45 * time.Second); ; time.Sleep(time.Second) {
		var series []object
		for name, value := range scrapeNodes(ts) {
			series = append(series, object{"series": name, "values": cmp.Or(before[name], value) + strings.Repeat(" "+value, 16)})
		}
		query := object{"expr": `group by (alertname) (ALERTS{alertstate="firing"})`, "eval_time": "16m", "exp_samples": expected}
		test, err := json.Marshal(object{
			"rule_files": []string{ts.Getenv("REPO") + "/monitoring/alerts.yml"},
			"tests":      []object{{"interval": "1m", "input_series": series, "promql_expr_test": []object{query}}},
		})
		ts.Check(errors.Join(err, os.WriteFile(ts.MkAbs("test.yml"), test, 0o644)))
		output, err := exec.Command(promtool, "test", "rules", ts.MkAbs("test.yml")).CombinedOutput()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			ts.Fatalf("%s", output)
		}
	}
}
