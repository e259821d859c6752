package jmxexporter

import (
	"archive/zip"
	"context"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"gojn/internal/base/jmx"
	"gojn/internal/testing/nodetest"
)

func attrs(pairs ...any) (list jmx.Attrs) {
	for p := range slices.Chunk(pairs, 2) {
		list = append(list, jmx.Attr{Name: p[0].(string), Value: p[1]})
	}
	return list
}

func someBeans() []jmx.Bean {
	return []jmx.Bean{
		{Name: "H:service=JN,name=Journal-ns1", Attrs: attrs("tag.Context", "dfs", "LastTxId", jmx.Counter(7), "RPCTime", 0.0001, "None", nil)},
		{Name: "H:type=Heap", Attrs: attrs("Usage", attrs("used", float32(1.5)), "Valid", true, "List", []int{1})},
	}
}

type testExporter struct {
	*Exporter
	lines *nodetest.Log
}

func open(t *testing.T, version, rules string) (testExporter, error) {
	t.Helper()
	name, log := filepath.Join(t.TempDir(), "rules.yaml"), nodetest.NewLog()
	nodetest.WriteFile(t, name, rules)
	e, err := New(Agent{File: name, Version: version}, nil, someBeans, slog.New(slog.NewTextHandler(log, nil)))
	return testExporter{e, log}, err
}

func mustOpen(t *testing.T, version, rules string) testExporter {
	t.Helper()
	e, err := open(t, version, rules)
	nodetest.Must(t, err)
	return e
}

func (e testExporter) get(path, user, password string) *httptest.ResponseRecorder {
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, path, nil)
	if user != "" {
		r.SetBasicAuth(user, password)
	}
	e.ServeHTTP(w, r)
	return w
}

// mustScrape scrapes the exporter, checks that Prometheus can parse the response, and returns the body.
func (e testExporter) mustScrape(t *testing.T) string {
	t.Helper()
	w := e.get("/metrics", "", "")
	parser := expfmt.NewTextParser(model.LegacyValidation)
	if _, err := parser.TextToMetricFamilies(strings.NewReader(w.Body.String())); err != nil || w.Code != http.StatusOK {
		t.Fatalf("%d, %v:\n%s", w.Code, err, w.Body)
	}
	return w.Body.String()
}

// ruleOutput extracts the sample and type lines that the rules produced from a response, and joins them with "|".
func ruleOutput(page string) string {
	var lines []string
	for line := range strings.Lines(page) {
		line = strings.TrimPrefix(strings.TrimSpace(line), "# TYPE ")
		if !strings.HasSuffix(line, " untyped") &&
			!slices.ContainsFunc([]string{"#", "jmx_", "jvm_", "process_"}, func(p string) bool { return strings.HasPrefix(line, p) }) {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "|")
}

func TestRules(t *testing.T) {
	const heap, journal = `H_Heap_Usage_used 1.5|H_Heap_Valid 1`, `H_JN_LastTxId{name="Journal-ns1"} 7|H_JN_RPCTime{name="Journal-ns1"} 0.0001`
	for _, c := range []struct{ name, rules, old, new string }{
		{"an empty file", ``, heap + "|" + journal, ""},
		{"no rule", `rules: []`, "", ""},
		{"no bean", `whitelistObjectNames: []`, "", ""},
		{"whitelist", `whitelistObjectNames: ["H:name=Journal?*,*"]`, journal, ""},
		{"include before whitelist", "whitelistObjectNames: ['H:service=*,*']\nincludeObjectNames: ['*:type=Heap']", heap, ""},
		{"blacklist", `blacklistObjectNames: ["H:type=Heap"]`, journal, ""},
		{"exclude before include", "includeObjectNames: ['H:*']\nexcludeObjectNames: ['H:service=JN,*']", heap, ""},
		{"attributes", "excludeObjectNameAttributes: {'H:type=Heap': [Usage]}\nincludeObjectNameAttributes: {'H:name=Journal-ns1,service=JN': [X]}",
			"H_Heap_Valid 1", ""},
		{"a key twice", "lowercaseOutputName: no\nlowercaseOutputName: yes\nrules: [pattern: Valid]", "h_heap_valid 1", ""},
		{"snake case", `rules: [{pattern: "rpctime|last_tx", attrNameSnakeCase: true}]`,
			`H_JN_last_tx_id{name="Journal-ns1"} 7|H_JN_rpctime{name="Journal-ns1"} 0.0001`, ""},
		{"labels", "lowercaseOutputLabelNames: true\n" + `rules: [{pattern: 'Journal-(?<j>\w++)><>(Last)', name: 1-$2, labels: {"A:$2": "${j}", b: ""}}]`,
			`_1_Last{a_last="ns1"} 7`, ""},
		{"Java's numbers", `rules: [{pattern: 'Time: 1\.0E(.*)', name: x, value: $1, valueFactor: 0.5, type: GAUGE}]`, "x gauge|x -2", ""},
		{"a text", `rules: [{pattern: 'Context: (.*)', name: x, value: 1, labels: {c: $1}}]`, `x{c="dfs"} 1`, ""},
		{"no factor for a boolean", `rules: [{pattern: 'Valid|used', valueFactor: 2}]`, "H_Heap_Usage_used 3|H_Heap_Valid 1", ""},
		{"the first rule ends it", `rules: [{pattern: JN, name: ""}, {pattern: used, name: x, value: no}, {}]`, "H_Heap_Valid 1", ""},
		{"cache", `rules: [{pattern: 'Id: <cache>', name: x, cache: true}]`, "x 7", ""},
		{"a counter", `rules: [{pattern: Id, name: x, type: COUNTER}]`, "x counter|x 7", "x_total counter|x_total 7"},
		{"reserved ends", `rules: [{pattern: Id, name: x_info_total, type: GAUGE}]`, "x_info_total gauge|x_info_total 7", "x gauge|x 7"},
		{"equal series", `rules: [{pattern: used, name: x, type: GAUGE}, {pattern: Valid, name: x}]`, "x gauge|x 1.5",
			`x{_objectname="H<type=Heap><Usage>used"} 1.5|x{_objectname="H<type=Heap><>Valid"} 1`},
	} {
		if c.new == "" {
			c.new = c.old
		}
		for version, want := range map[string]string{"0.20.0": c.old, "1.0.1": c.new, "": c.new} {
			if got := ruleOutput(mustOpen(t, version, c.rules).mustScrape(t)); got != want {
				t.Errorf("%s, version %q:\n got %s\nwant %s", c.name, version, got, want)
			}
		}
	}
}

// TestProcessMetrics: the built-in process and JVM metrics are always exported, even if a rule reuses one of their
// names.
func TestProcessMetrics(t *testing.T) {
	for version, names := range map[string]string{"0.20.0": "jvm_memory_bytes_used{ jvm_info{", "1.0.1": "jvm_memory_used_bytes{ jvm_runtime_info{"} {
		e := mustOpen(t, version, `rules: [{pattern: Uptime, name: jvm_gc_collection_seconds}, {pattern: Pid, name: jvm_threads_peak}]`)
		e.beans = func() []jmx.Bean {
			return (&jmx.Process{Name: "JournalNode", Started: time.Unix(5, 0)}).Beans(time.Now())
		}
		page := e.mustScrape(t)
		for _, want := range append(strings.Fields(names), "process_start_time_seconds 5\n", `jvm_threads_state{state="TIMED_WAITING"}`,
			"jvm_gc_collection_seconds_count{gc=", "jmx_scrape_error 0") {
			if !strings.Contains(page, "\n"+want) {
				t.Errorf("%s lacks %s:\n%s", version, want, page)
			}
		}
	}
}

func TestInvalidRulesFiles(t *testing.T) {
	basic := func(keys string) string { return "httpServer: {authentication: {basic: {" + keys + "}}}" }
	keys := fmt.Sprintf("keyStore: {filename: %q, password: storepass}", nodetest.StorePath(t, "chain.jks"))
	for rules, want := range map[string]string{
		"rules: [":                         "yaml",
		"- a":                              "yaml",
		"rules: [pattern: '(']":            "rule 1",
		"rules: [{}, name: x]":             "rule 2: a rule with a name",
		"rules: [value: 1]":                "needs a pattern",
		"rules: [{pattern: a, help: b}]":   "needs a name",
		"includeObjectNames: [a]":          "malformed",
		strings.Repeat("#", maxFileSize+1): "larger",

		"httpServer: 1":                                       "yaml",
		"httpServer: {authorization: 1}":                      "does not support httpServer.authorization",
		"httpServer:\n  authentication:":                      "username is empty",
		"httpServer: {authentication: {plugin: {class: x}}}":  "does not support httpServer.authentication.plugin",
		"httpServer: {authentication: {basic: secret}}":       "needs a basic section",
		basic("username: a"):                                  "password is empty",
		basic("username: a, password: '${NOT_SET_ANYWHERE}'"): "password is empty",
		basic("username: a, password: secret, algorithm: X"):  "algorithm X",
		basic("username: a, algorithm: SHA-1, salt: s"):       "passwordHash",
		"httpServer:\n  ssl:":                                 "keyStore.filename is not set",
		"httpServer: {ssl: {keyStore: {filename: /no/such}}}": "/no/such",
		"httpServer: {ssl: {mutualTLS: true, " + keys + "}}":  "trustStore.filename is not set",
		"httpServer: {ssl: {ciphers: x, " + keys + "}}":       "does not support httpServer.ssl.ciphers",
	} {
		if _, err := open(t, "", rules); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%.80s: %v, want %s", rules, err, want)
		}
	}
	pipe := filepath.Join(t.TempDir(), "pipe")
	nodetest.Must(t, syscall.Mkfifo(pipe, 0o600))
	if _, err := New(Agent{File: pipe}, nil, nil, slog.Default()); err == nil {
		t.Error("a pipe was read")
	}
}

func TestKeysWithoutEffect(t *testing.T) {
	e := mustOpen(t, "", "hostPort: a:1\njmxUrl:\nssl: false\nstartDelaySeconds: 9\ninferCounterTypeFromName: false\nopenTelemetry: {a: [b]}")
	if got := e.lines.Matching("level=WARN"); len(got) != 2 || !strings.Contains(got[0], "hostPort") || !strings.Contains(got[1], "openTelemetry") {
		t.Errorf("%q", got)
	}
}

func TestPasswords(t *testing.T) {
	t.Setenv("EXPORTER_PASSWORD", "right")
	slow, err := pbkdf2.Key(sha512.New, "right", []byte("s"), 10, 128)
	nodetest.Must(t, err)
	salt := 0 // one whose digest begins with a zero
	digest := func() string { return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%d:right", salt))) }
	for digest()[0] != '0' {
		salt++
	}
	for _, keys := range []string{"password: right", "password: '${EXPORTER_PASSWORD}', algorithm: plaintext",
		fmt.Sprintf("algorithm: SHA-256, salt: %d, passwordHash: '%s'", salt, digest()[1:]),
		"algorithm: PBKDF2WithHmacSHA512, salt: s, iterations: 10, passwordHash: '" + strings.ReplaceAll(fmt.Sprintf("% X'", slow), " ", ":"),
	} {
		e := mustOpen(t, "", "httpServer: {threads: {minimum: 1}, authentication: {basic: {username: ann, "+keys+"}}}")
		for _, try := range []string{":", "ann:", "ann:wrong", "bob:right", "ann:right", "ann:wrong", "bob:right", "ann:right"} {
			user, password, _ := strings.Cut(try, ":")
			for _, path := range []string{"/", "/-/healthy"} {
				if code := e.get(path, user, password).Code; code != map[bool]int{true: 200, false: 401}[try == "ann:right"] {
					t.Errorf("%.40s: %s at %s gets %d", keys, try, path, code)
				}
			}
		}
	}
}

// TestReload: a changed rules file takes effect at the next scrape, and an invalid file is ignored. A reload never
// disables authentication.
func TestReload(t *testing.T) {
	e := mustOpen(t, "", "rules: [{pattern: Id, name: a}]\nhttpServer: {authentication: {basic: {username: u, password: p}}}")
	for _, c := range []struct{ rules, want, counted string }{
		{"rules: [{pattern: Id, name: b}]", "b 7", "success_total 1"},
		{"rules: [", "b 7", "failure_total 1"},
		{"rules: [", "b 7", "failure_total 1"},
	} {
		if text, _ := os.ReadFile(e.File); string(text) != c.rules {
			nodetest.WriteFile(t, e.File, c.rules)
		}
		if page := e.get("/", "u", "p").Body.String(); ruleOutput(page) != c.want || !strings.Contains(page, "\njmx_config_reload_"+c.counted) {
			t.Errorf("after %s:\n%s", c.rules, page)
		}
	}
	if e.get("/", "", "").Code != 401 || len(e.lines.Matching("restart the node")) != 1 || len(e.lines.Matching("the old rules stay in use")) != 1 {
		t.Error(e.lines.Text())
	}
}

// TestRuleFails: if a rule fails, the response contains the samples produced so far and sets jmx_scrape_error.
func TestRuleFails(t *testing.T) {
	for rule, why := range map[string]string{`{pattern: RPC, name: $3}`: "rule 2: No group 3", `{pattern: '(.*.*)*(?=\1)\1[!?]'}`: "rule 2: matching its pattern timed out"} {
		e := mustOpen(t, "", "rules: [{pattern: Context, name: a, value: 1}, "+rule+"]")
		if page := e.mustScrape(t); ruleOutput(page) != "a 1" || !strings.Contains(page, "\njmx_scrape_error 1") || len(e.lines.Matching(why)) != 1 {
			t.Errorf("%s:\n%s\n%s", rule, ruleOutput(page), e.lines.Text())
		}
	}
}

// TestRunThrottled: the exporter works at most half of the time, and skips the work of a client whose request has timed
// out.
func TestRunThrottled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, began := &Exporter{workLock: make(chan struct{}, 1)}, time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), 9500*time.Millisecond)
		defer cancel()
		worked := 0
		for range 20 {
			go e.runThrottled(ctx, func() { worked++; time.Sleep(time.Second) })
		}
		time.Sleep(time.Minute)
		if e.runThrottled(t.Context(), func() {}); worked != 5 {
			t.Errorf("%d turns in %v", worked, time.Since(began))
		}
	})
}

func TestParseAgent(t *testing.T) {
	for text, want := range map[string]Agent{
		"9404:/a:b.yaml": {Host: "0.0.0.0", Port: 9404, File: "/a:b.yaml"}, "jn-1.x:1:r": {Host: "jn-1.x", Port: 1, File: "r"},
		"[::1]:80:r": {Host: "::1", Port: 80, File: "r"}, "9404": {}, "/r.yaml": {}, "70000:r": {}, "": {},
	} {
		if got, err := ParseAgent(text); got != want || (err != nil) != (want == Agent{}) {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
}

func TestIdentify(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, class := range map[string]string{"renamed.jar": "io.prometheus.jmx.JavaAgent", "jolokia.jar": "org.jolokia.Agent"} {
		var jar strings.Builder
		w := zip.NewWriter(&jar)
		f, err := w.Create("META-INF/MANIFEST.MF")
		nodetest.Must(t, err)
		fmt.Fprintf(f, "Manifest-Version: 1.0\r\nImplementation-Version: 0.17.2\r\nPremain-Class: %s\r\n", class)
		nodetest.Must(t, w.Close())
		nodetest.WriteFile(t, name, jar.String())
	}
	nodetest.Must(t, os.Symlink("jmx_prometheus_javaagent-1.1.0.jar", "link.jar"))
	for jar, want := range map[string]string{"renamed.jar": "0.17.2 true", "jolokia.jar": " false", "link.jar": "1.1.0 true", "gone.jar": " false",
		"1.0/jmx_prometheus_javaagent-0.3.1.jar": "0.3.1 true", "jmx_prometheus_javaagent.jar": " true"} {
		if version, is := Identify(jar); fmt.Sprint(version, " ", is) != want {
			t.Errorf("%s: %q, %t", jar, version, is)
		}
	}
}

func FuzzRules(f *testing.F) {
	f.Add(`rules: [{pattern: 'H<(\w+)=([^,&&[a-z]]*)', name: a$1, value: "1", labels: {$2: "${x}"}, help: \$}, ~]`)
	f.Add("a: &a {b: *a}\n<<: {includeObjectNames: ['*:*']}\nexcludeObjectNameAttributes: {'H:*': [x]}")
	f.Fuzz(func(t *testing.T, text string) {
		if r, err := parseRules([]byte(text)); err == nil {
			r.warnings()
			samples, _ := r.samples(t.Context(), someBeans())
			renameFor1x(samples)
		}
	})
}
