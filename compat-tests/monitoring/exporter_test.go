package monitoring

import (
	"context"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/internal/testing/nodetest"
)

// exporterRules holds configuration files for the jmx_exporter agent. After the same calls, the journal's samples must
// be equal on both nodes.
var exporterRules = []struct{ name, text string }{
	{"default names", `
whitelistObjectNames: ["Hadoop:*", "java.lang:type=Memory"]
blacklistObjectNames: ["Hadoop:name=JvmMetrics,*"]
`},
	{"lower case", `
lowercaseOutputName: yes
lowercaseOutputLabelNames: true
whitelistObjectNames: ["Hadoop:service=JournalNode,name=Journal-*", "Hadoop:name=MetricsSystem,*"]
rules:
- pattern: Syncs
  attrNameSnakeCase: false
  type: GAUGE
- attrNameSnakeCase: true
`},
	{"patterns", `
whitelistObjectNames: ["Hadoop:*", "java.lang:type=Memory"]
rules:
- pattern: 'name=Journal-.*><>Syncs3600s'
  name: ""
- pattern: 'name=Journal-(?<jid>\w++)><>(Batches|Txns)Written:'
  name: jn_$2_written
  type: COUNTER
  help: $2 of ${jid}
  labels: {Journal: "${jid}", "9 odd-$2": 'a\$b', empty: ""}
- pattern: 'name=Journal-(.+)><>BytesWritten: (\d+)'
  name: jn_kilobytes_total
  value: $2.5
  valueFactor: 1e-3
  type: GAUGE
  labels: {journal: $1}
- pattern: 'name=Journal-(.+)><>(last_(?!journal)[\p{Lower}_]+): <cache>'
  attrNameSnakeCase: true
  cache: true
  name: jn:$2_info
  labels: {journal: $1}
- pattern: 'name=Journal-(.+)><>tag.Context: (.*)'
  name: jn_context
  value: 1
  labels: {journal: $1, context: $2}
- pattern: 'name=Journal-(.+)><>(CurrentLagTxns|BatchesWrittenWhileLagging)'
  name: jn_same_labels
  labels: {journal: $1}
- pattern: '^java.lang<type=Memory><(\w+)MemoryUsage>(used|max)'
  name: memory_$2
  type: UNTYPED
  labels: {area: $1}
- pattern: 'name=(Rpc\w+)ForPort\d+><>(\w+): \d+\.\d'
  name: fraction_$1_$2
- pattern: 'name=(Rpc\w+)ForPort\d+><>(\w+): \d+$'
  name: whole_$1_$2
`},
}

var (
	// jvmOnlySeries matches the series that only a JVM or a metrics sink can provide.
	jvmOnlySeries = regexp.MustCompile(
		`^jvm_(buffer_pool|classes|compilation|memory_pool|threads_deadlocked)|state="UNKNOWN"|Memory_Verbose|(?i:_sink_own)`)
	// deterministicSeries matches the series whose values depend only on the calls.
	deterministicSeries = regexp.MustCompile(`(?i)^jn[_:]|^hadoop_journalnode_(batches|txns|bytes|last_?(writ|promised)|current)`)
	// processSpecificLabels matches the parts of names and labels that differ between two nodes.
	processSpecificLabels = regexp.MustCompile(
		`(ForPort|HttpServer2-)\d+|(gc|runtime|vendor|version)="[^"]*"|name="(?:gojn|jmx_prometheus_javaagent)"`)
)

// TestExporter_MatchesJavaAgent: given the same -javaagent option, configuration, and calls, gojn exports each
// jmx_exporter series that does not need a JVM, with the same type and labels. It requires the same password over TLS,
// and check warns about the sinks that the Java JournalNode writes to.
func TestExporter_MatchesJavaAgent(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		// Version 1.0.1 interprets keyLength as bytes, with a default of 128.
		slow := must(pbkdf2.Key(sha256.New, "secret", []byte("pepper"), 1000, 128))(t)
		for _, c := range []struct{ version, server string }{
			{"0.15.0", ""},
			{"0.20.0", fmt.Sprintf(
				"httpServer: {authentication: {basic: {username: ann, algorithm: SHA-256, salt: pepper, passwordHash: '%x'}}}",
				sha256.Sum256([]byte("pepper:secret")))},
			{"1.0.1", fmt.Sprintf("httpServer:\n  authentication: {basic: {username: ann, algorithm: PBKDF2WithHmacSHA256, salt: pepper, "+
				"iterations: 1000, passwordHash: '%x'}}\n  ssl: {keyStore: {filename: %q, password: storepass}, certificate: {alias: jn}}",
				slow, exporterKeys(t, ctx))},
		} {
			t.Run(c.version, func(t *testing.T) {
				p := startExporters(t, ctx, site, c.version, c.server)
				for _, rules := range exporterRules {
					p.writeRules(t, c.server+rules.text)
					var problems []string
					var want map[string]series
					for range 5 { // Java refreshes its beans every ten seconds.
						want = p.scrape(t, ctx, 1)
						if problems = exporterDifferences(p.scrape(t, ctx, 0), want); len(problems) == 0 {
							break
						}
						harness.Sleep(t, ctx, 3*time.Second)
					}
					if t.Logf("%s: %d series on Java's node", rules.name, len(want)); len(problems) > 0 || len(want) < 80 {
						t.Errorf("%s:\n%s", rules.name, strings.Join(problems, "\n"))
					}
				}
				for _, url := range p.urls {
					if status, _ := scrapeAs(t, ctx, url, "wrong"); (status == http.StatusUnauthorized) != (c.server != "") {
						t.Errorf("%s with a wrong password: %d", url, status)
					}
				}
				p.compareSinks(t, ctx)
			})
		}
	})
}

// exporterKeys creates a key store with the alias jn and returns its path.
func exporterKeys(t *testing.T, ctx context.Context) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "keys.p12")
	if out, err := exec.CommandContext(ctx, "keytool", "-genkeypair", "-keyalg", "EC", "-alias", "jn", "-dname", "CN=localhost",
		"-keystore", name, "-storepass", "storepass").CombinedOutput(); err != nil {
		t.Fatalf("keytool: %v\n%s", err, out)
	}
	return name
}

// exporters holds a gojn node and a Java JournalNode that use the same agent and configuration file.
type exporters struct {
	nodes [2]*hadoop.JournalNode
	urls  [2]string
	dir   string
}

const exporterSinks = `*.sink.own.class=org.apache.hadoop.metrics2.sink.FileSink
*.sink.default.class=org.apache.hadoop.metrics2.sink.FileSink
*.sink.default.filename=DIR/default.out
journalnode.sink.own.filename=DIR/own.out
journalnode.sink.classless.filename=DIR/classless.out
namenode.sink.other.class=org.apache.hadoop.metrics2.sink.FileSink
namenode.sink.other.filename=DIR/other.out
`

func startExporters(t *testing.T, ctx context.Context, site *hadoop.Site, version, rules string) *exporters {
	t.Helper()
	p := &exporters{dir: t.TempDir()}
	if out, err := exec.CommandContext(ctx, "mvn", "-q", "-B", "dependency:copy", "-DoutputDirectory="+p.dir, "-Dmdep.stripVersion",
		"-Dartifact=io.prometheus.jmx:jmx_prometheus_javaagent:"+version).CombinedOutput(); err != nil {
		if !hadoop.Required() {
			t.Skipf("Maven cannot fetch the agent: %v", err)
		}
		t.Fatalf("mvn: %v\n%s", err, out)
	}
	jar := filepath.Join(p.dir, "agent.jar") // Only the jar's manifest identifies the agent.
	check(t, os.Rename(must(filepath.Glob(filepath.Join(p.dir, "*.jar")))(t)[0], jar))
	p.writeRules(t, rules)
	keys := hadoop.Properties{"dfs.ha.tail-edits.in-progress": "true"}.With(harness.SameRelease(site.Install))
	for i, kind := range []hadoop.Kind{harness.KindUnderTest(), hadoop.Java} {
		j := must(site.JournalNode(fmt.Sprintf("exporter-%s-%d", version, i), kind, harness.Binary(t), keys))(t)
		address := nodetest.FreePort(t)
		option := "-javaagent:" + jar + "=" + address + ":" + filepath.Join(p.dir, "rules.yaml")
		if j.JVM = append(site.Install.QuickJVM("128m"), option); kind == hadoop.Ours {
			j.Under = []string{"sh", "-c", `exec "$@" "$0"`, option}
		}
		if rules != "" { // one version runs without sinks
			nodetest.WriteFile(t, filepath.Join(j.ConfDir(), "hadoop-metrics2.properties"), strings.ReplaceAll(exporterSinks, "DIR", p.dir))
		}
		check(t, j.Start(ctx))
		t.Cleanup(j.Kill)
		exerciseNode(t, ctx, j, site.Install.Release.Version != hadoop.Hadoop277.Version)
		if p.nodes[i], p.urls[i] = j, "http://"+address+"/metrics"; strings.Contains(rules, "keyStore") {
			p.urls[i] = "https://" + address + "/metrics"
		}
	}
	return p
}

// writeRules replaces the agent's configuration file, which both nodes then reload.
func (p *exporters) writeRules(t *testing.T, rules string) {
	t.Helper()
	nodetest.WriteFile(t, filepath.Join(p.dir, "rules.yaml"), rules+"\nstartDelaySeconds: 0\n")
}

func (p *exporters) compareSinks(t *testing.T, ctx context.Context) {
	t.Helper()
	said, _ := exec.CommandContext(ctx, harness.Binary(t), "check", "--config", p.nodes[1].ConfDir()).Output() // Unrelated checks may fail.
	for _, sink := range []string{"own", "default", "classless", "other"} {
		_, err := os.Stat(filepath.Join(p.dir, sink+".out"))
		if warned := strings.Contains(string(said), "the sink "+sink+" "); warned != (err == nil) {
			t.Errorf("sink %s: warned %t, its file on Java's node: %v", sink, warned, err)
		}
	}
}

func scrapeAs(t *testing.T, ctx context.Context, url, password string) (status int, body string) {
	t.Helper()
	request := must(http.NewRequestWithContext(ctx, http.MethodGet, url, nil))(t)
	request.SetBasicAuth("ann", password)
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	answer, err := client.Do(request)
	check(t, err)
	defer answer.Body.Close()
	return answer.StatusCode, string(must(io.ReadAll(answer.Body))(t))
}

type series struct {
	kind  dto.MetricType
	value float64
}

// scrape returns the series of a node by name and labels.
func (p *exporters) scrape(t *testing.T, ctx context.Context, node int) map[string]series {
	t.Helper()
	status, body := scrapeAs(t, ctx, p.urls[node], "secret")
	if status != http.StatusOK {
		t.Fatalf("%s: %d %s", p.nodes[node].Name, status, body)
	}
	parser := expfmt.NewTextParser(model.LegacyValidation)
	families := must(parser.TextToMetricFamilies(strings.NewReader(body)))(t)
	all := map[string]series{}
	for name, f := range families {
		kind := f.GetType()
		// Agent 0.x declares a counter x as x_total in the text format, but as x in OpenMetrics, which Prometheus
		// requests.
		if families[name+"_total"] == nil && strings.Contains(body, "# TYPE "+name+"_total counter") {
			kind = dto.MetricType_COUNTER
		}
		for _, m := range slices.Backward(f.GetMetric()) { // 0.15 repeats series, of which Prometheus keeps the first
			var labels []string
			for _, l := range m.GetLabel() {
				labels = append(labels, fmt.Sprintf("%s=%q", l.GetName(), l.GetValue()))
			}
			slices.Sort(labels)
			all[processSpecificLabels.ReplaceAllString(fmt.Sprint(name, labels), "$1$2")] = series{kind,
				m.GetGauge().GetValue() + m.GetCounter().GetValue() + m.GetUntyped().GetValue()}
		}
	}
	return all
}

func exporterDifferences(ours, java map[string]series) (problems []string) {
	for _, name := range slices.Sorted(maps.Keys(java)) {
		switch got, ok := ours[name]; {
		case jvmOnlySeries.MatchString(name):
		case !ok:
			problems = append(problems, name+" is missing")
		case got.kind != java[name].kind, got != java[name] && (deterministicSeries.MatchString(name) || name == "jmx_scrape_error[]"):
			problems = append(problems, fmt.Sprintf("%s: ours %v, Java's %v", name, got, java[name]))
		}
	}
	for name := range ours {
		if _, ok := java[name]; !ok && strings.HasPrefix(name, "jn") {
			problems = append(problems, name+" is only ours")
		}
	}
	return problems
}
