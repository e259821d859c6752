package daemon

import (
	"encoding/json"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"gojn/internal/testing/nodetest"
)

// notInGo are beans of a Java process that gojn does not have, each with the reason.
var notInGo = map[string]string{
	"JMImplementation:type=MBeanServerDelegate": "describes Java's MBean server",
	"java.lang:type=Compilation":                "Go compiles before the start",
	"java.lang:type=ClassLoading":               "Go loads no classes",
	"java.lang:type=MemoryManager":              "the manager of the memory of classes and code",
	"java.lang:type=MemoryPool":                 "the heap has no generations: Memory has it whole",
	"java.nio:type=BufferPool":                  "there is no memory for buffers outside the heap",
	"java.util.logging:type=Logging":            "another logger of Java, which Hadoop does not use",
	"com.sun.management:type=DiagnosticCommand": "commands to the JVM",
	"com.sun.management:type=HotSpotDiagnostic": "commands to the JVM",
	"jdk.management.jfr:type=FlightRecorder":    "commands to the JVM",
}

// kindOf is what a bean shows, without what differs between nodes: ports, journals, the name of the collector and of pools.
func kindOf(bean string) string {
	bean = regexp.MustCompile(`(Port|HttpServer2-)\d+$`).ReplaceAllString(bean, "$1")
	bean = regexp.MustCompile(`name=Journal-.*`).ReplaceAllString(bean, "name=Journal-")
	return regexp.MustCompile(`^(java\.\w+:)(?:name=.*,)?(type=\w+)(?:,name=.*)?$`).ReplaceAllString(bean, "$1$2")
}

// TestBeansAreThoseOfJava: /jmx has each bean and each attribute that a Java node of the release has, save those that notInGo lists.
func TestBeansAreThoseOfJava(t *testing.T) {
	for release, capture := range map[string]string{"2.7": "2.7.7", "3.4": "3.4.2"} {
		n, _ := on(t, "gojn.compat.release", release)
		c := nodetest.Dial(t, n.addr(), "ns1")
		nodetest.Must(t, c.Format())
		ours := make(map[string]map[string]any)
		for _, b := range beansIn(t, []byte(second(nodetest.Get(t, n.webURL+"/jmx")))) {
			ours[kindOf(b["name"].(string))] = b
		}
		var names []string
		nodetest.Must(t, json.Unmarshal(capturedPage(t, "jmx-bean-names-"+capture+".json"), &names))
		for _, name := range names {
			if _, isListed := notInGo[kindOf(name)]; (ours[kindOf(name)] == nil) != isListed {
				t.Errorf("%s: %s is missing or listed wrongly as missing", release, name)
			}
		}
		for _, java := range beansIn(t, capturedPage(t, "jmx-hadoop-beans-"+capture+".json")) {
			kind := kindOf(java["name"].(string))
			for attr, value := range java {
				if strings.Contains(kind, "RpcDetailed") && (release == "2.7" || strings.Contains(attr, "Exception")) {
					continue // shown from the first such call on
				}
				our, there := ours[kind][attr]
				_, isNumber := value.(float64)
				if _, too := our.(float64); !there || isNumber != too {
					t.Errorf("%s: %s of %s is %v, in Java %v", release, attr, kind, our, value)
				}
			}
		}
	}
}

// second drops the first of two results.
func second[A, B any](_ A, b B) B { return b }

func beansIn(t *testing.T, text []byte) []map[string]any {
	t.Helper()
	var page struct{ Beans []map[string]any }
	nodetest.Must(t, json.Unmarshal(text, &page))
	return page.Beans
}

// capturedPage is an answer of a Java node.
func capturedPage(t *testing.T, name string) []byte {
	t.Helper()
	text, err := os.ReadFile("../base/jmx/testdata/" + name)
	nodetest.Must(t, err)
	return text
}

func effectHTTPMetrics(t *testing.T) {
	for value, want := range map[string]bool{"true": true, "false": false} {
		n, _ := on(t, "hadoop.http.metrics.enabled", value)
		if _, text := nodetest.Get(t, n.webURL+"/jmx"); strings.Contains(text, "HttpServer2-"+n.webPort()) != want {
			t.Errorf("%s: the bean of the HTTP server is there: %t", value, !want)
		}
	}
}

func effectMetricsSession(t *testing.T) {
	for id, want := range map[string]any{"": nil, "s1": "s1"} {
		n, _ := on(t, "dfs.metrics.session-id", id)
		if got := nodetest.Bean(t, n.webURL, "Hadoop:service=JournalNode,name=JvmMetrics")["tag.SessionId"]; got != want {
			t.Errorf("%q: %v", id, got)
		}
	}
}

// families parses the text format as Prometheus does, which also finds a name whose samples do not stand together.
func families(t *testing.T, text string) map[string]*dto.MetricFamily {
	t.Helper()
	parser := expfmt.NewTextParser(model.LegacyValidation)
	all, err := parser.TextToMetricFamilies(strings.NewReader(text))
	nodetest.Must(t, err)
	return all
}

// effectPrometheus: /prom has the metrics of a Java node, with its names, types and labels. Without the key it is not found.
func effectPrometheus(t *testing.T) {
	n, _ := on(t)
	if answer, _ := nodetest.Get(t, n.webURL+"/prom"); answer.StatusCode != 404 {
		t.Errorf("without the key: %s", answer.Status)
	}
	n, _ = on(t, "hadoop.prometheus.endpoint.enabled", "true")
	for _, jid := range []string{"ns1", "ns2"} { // names with samples of two journals
		nodetest.Must(t, nodetest.Dial(t, n.addr(), jid).Format())
	}
	nodetest.Get(t, n.webURL+"/prom")
	nodetest.Poll(t, "the first answer counts", func() bool { // after its client has it
		return nodetest.Bean(t, n.webURL, "Hadoop:service=JournalNode,name=MetricsSystem,sub=Stats")["PublishNumOps"] == 1.0
	})
	answer, text := nodetest.Get(t, n.webURL+"/prom")
	if answer.StatusCode != 200 || answer.Header.Get("Content-Type") != "text/plain; charset=utf-8" {
		t.Errorf("%s %s", answer.Status, answer.Header)
	}
	ours := families(t, text)
	for name, java := range families(t, string(capturedPage(t, "prom-3.4.2.txt"))) {
		// Exceptions are there after the first one. Each collector has a name of its own.
		if strings.Contains(name, "_exception_") || strings.Contains(name, "_g1_") {
			continue
		}
		our := ours[name]
		if our == nil || our.GetType() != java.GetType() || !slices.Equal(labelsOf(our), labelsOf(java)) {
			t.Errorf("ours: %v\njava: %v", our, java)
		}
	}
	if len(ours["journal_node_last_written_tx_id"].GetMetric()) != 2 {
		t.Error("two journals have not one sample each")
	}
}

func labelsOf(f *dto.MetricFamily) []string {
	names := make(map[string]bool)
	for _, l := range f.GetMetric()[0].GetLabel() {
		names[l.GetName()] = true
	}
	return slices.Sorted(maps.Keys(names))
}
