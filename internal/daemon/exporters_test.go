package daemon

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/config/keystore"
	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
)

const counterRule = "rules: [{pattern: 'Journal-(.*)><>TxnsWritten', name: txns, type: COUNTER, labels: {jid: $1}}]\n"

func rulesFile(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "rules.yaml")
	nodetest.WriteFile(t, name, text)
	return name
}

// TestExporter_Key: the port shows a journal by the rules, with the names of the version, and is closed with the node.
func TestExporter_Key(t *testing.T) {
	for version, want := range map[string]string{"0.20.0": "txns", "": "txns_total"} {
		address := nodetest.FreePort(t)
		n, _ := on(t, "gojn.jmx.exporter", address+":"+rulesFile(t, counterRule), "gojn.jmx.exporter.version", version)
		nodetest.Dial(t, n.addr(), "ns1").Write(3, 10)
		if _, page := nodetest.Get(t, "http://"+address+"/metrics"); !strings.Contains(page, "\n"+want+`{jid="ns1"} 3`+"\n") {
			t.Errorf("version %q:\n%s", version, page)
		}
		n.end()
		wantClosed(t, address)
	}
}

func wantClosed(t *testing.T, address string) {
	t.Helper()
	if c, err := net.Dial("tcp", address); err == nil {
		t.Errorf("%s is open", address)
		_ = c.Close()
	}
}

// TestExporter_TLS: with mutualTLS only a client with a trusted certificate gets an answer.
func TestExporter_TLS(t *testing.T) {
	address := nodetest.FreePort(t)
	keys, trust := nodetest.IssueStores(t, x509.ExtKeyUsageClientAuth)
	on(t, "gojn.jmx.exporter", address+":"+rulesFile(t, fmt.Sprintf("httpServer: {ssl: {mutualTLS: true, certificate: {alias: a}, "+
		"keyStore: {filename: %q, password: storepass}, trustStore: {filename: %q, password: storepass}}}", keys, trust)))
	data, err := os.ReadFile(keys)
	nodetest.Must(t, err)
	own, err := keystore.ReadKeys(data, "storepass", "")
	nodetest.Must(t, err)
	for _, certificates := range [][]tls.Certificate{nil, own} {
		_, page, err := nodetest.GetTLS("https://"+address, &tls.Config{InsecureSkipVerify: true, Certificates: certificates})
		if strings.Contains(page, "jmx_scrape_error 0") != (certificates != nil) {
			t.Errorf("with %d certificates: %v, %.100s", len(certificates), err, page)
		}
	}
}

// TestExporter_Closed: an exporter that cannot be served costs one warning, and the journal works.
func TestExporter_Closed(t *testing.T) {
	free, taken := nodetest.FreePort(t), nodetest.Listen(t).Addr().String()
	for value, why := range map[string]string{
		free + ":/no/such.yaml": "no such file", free + ":" + rulesFile(t, "rules: ["): "yaml", "9404": "write [HOST:]PORT:RULES",
		free + ":" + rulesFile(t, "httpServer: {ssl: {}}"): "keyStore", taken + ":" + rulesFile(t, ""): "Port in use",
	} {
		n, _ := on(t, "gojn.jmx.exporter", value)
		nodetest.Dial(t, n.addr(), "ns1").Write(3, 10)
		if len(n.log.Matching("level=WARN", exporterClosed, why)) != 1 {
			t.Errorf("%s:\n%s", value, n.log.Text())
		}
		wantClosed(t, free)
		n.end()
	}
}

func TestExporterAgents(t *testing.T) {
	const jar = "-javaagent:/no/jmx_prometheus_javaagent"
	for _, c := range []struct {
		options, key, version, want string
		warnings                    int
	}{
		{jar + "-0.20.0.jar=1:r " + jar + "-0.20.0.jar=1:r", "", "", "[{0.0.0.0 1 r 0.20.0}]", 0},
		{jar + "-0.20.0.jar=1:r", "h:2:k", "", "[{h 2 k 0.20.0}]", 0},
		{jar + "-0.20.0.jar=1:r", "", "new", "[{0.0.0.0 1 r 0.20.0}]", 1},
		{jar + ".jar=1:r", "", "", "[{0.0.0.0 1 r }]", 1},
		{jar + ".jar=1:r", "", "0.16", "[{0.0.0.0 1 r 0.16}]", 0},
		{jar + "-1.1.0.jar=r", "", "", "[]", 1},
		{"-javaagent:/no/a.jar=password=secret -agentlib:jdwp=x -agentlib:jdwp=x", "", "", "[]", 2},
	} {
		log := nodetest.NewLog()
		got := Options{Agents: strings.Fields(c.options)}.exporterAgents(hadoopconf.Monitoring{Exporter: c.key, ExporterVersion: c.version}, NewLogger(log))
		if fmt.Sprint(got) != c.want || len(log.Matching("level=WARN")) != c.warnings || strings.Contains(log.Text(), "secret") {
			t.Errorf("%+v: %v\n%s", c, got, log.Text())
		}
	}
}

// TestCheck_Monitoring: each warning of a start about monitoring is one line, and the port of the running agent is no obstacle.
func TestCheck_Monitoring(t *testing.T) {
	agent := "-javaagent:/no/jmx_prometheus_javaagent-1.0.1.jar=" + nodetest.Listen(t).Addr().String() + ":"
	for _, c := range []struct {
		agents []string
		sinks  string
		want   []string
	}{
		{nil, "", []string{"ok nothing ends"}},
		{[]string{agent + rulesFile(t, counterRule)}, "", []string{"ok port"}},
		{[]string{agent + rulesFile(t, "rules: ["), "-agentlib:jdwp"}, "journalnode.sink.g.class=G",
			[]string{"warning the sink g", "warning -agentlib:jdwp", "warning " + exporterClosed}},
	} {
		o := testOptions
		o.Agents, o.Conf.ConfDir = c.agents, nodetest.ConfDir(t, nodetest.Loopback(t.TempDir()))
		o.OpenFileSystem = func(*slog.Logger) (vfs.FS, error) { return vfs.OS(), nil }
		nodetest.WriteFile(t, filepath.Join(o.Conf.ConfDir, "hadoop-metrics2.properties"), c.sinks)
		all := Check(t.Context(), o)
		for _, want := range c.want {
			verdict, text, _ := strings.Cut(want, " ")
			got := slices.DeleteFunc(slices.Clone(all), func(f Finding) bool {
				return !strings.Contains(f.Text, text) || f.Verdict == OK && f.Subject != "monitoring"
			})
			if len(got) != 1 || got[0].Subject != "monitoring" || got[0].Verdict != Verdict(verdict) {
				t.Errorf("%s: %v", want, got)
			}
		}
		if got := slices.DeleteFunc(all, func(f Finding) bool { return f.Subject != "monitoring" }); len(got) != len(c.want) {
			t.Errorf("%v, want %q", got, c.want)
		}
	}
}
