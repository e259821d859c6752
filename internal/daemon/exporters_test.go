package daemon

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gojn/internal/config/keystore"
	"gojn/internal/testing/nodetest"
)

const counterRule = "rules: [{pattern: 'Journal-(.*)><>TxnsWritten', name: txns, type: COUNTER, labels: {jid: $1}}]\n"

func rulesFile(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "rules.yaml")
	nodetest.WriteFile(t, name, text)
	return name
}

// TestExporter_ServesConfiguredRules: the exporter set by gojn.jmx.exporter applies its rules, uses the metric names of
// the configured version, and stops with the node.
func TestExporter_ServesConfiguredRules(t *testing.T) {
	for version, want := range map[string]string{"0.20.0": "txns", "": "txns_total"} {
		address := nodetest.FreePort(t)
		n, _ := startNode(t, "gojn.jmx.exporter", address+":"+rulesFile(t, counterRule), "gojn.jmx.exporter.version", version)
		nodetest.Dial(t, n.addr(), "ns1").Write(3, 10)
		if _, page := nodetest.Get(t, "http://"+address+"/metrics"); !strings.Contains(page, "\n"+want+`{jid="ns1"} 3`+"\n") {
			t.Errorf("version %q:\n%s", version, page)
		}
		n.shutdown()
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

// TestExporter_TLS: with mutualTLS, the exporter serves only clients with a trusted certificate.
func TestExporter_TLS(t *testing.T) {
	address := nodetest.FreePort(t)
	keys, trust := nodetest.IssueStores(t, x509.ExtKeyUsageClientAuth)
	startNode(t, "gojn.jmx.exporter", address+":"+rulesFile(t, fmt.Sprintf("httpServer: {ssl: {mutualTLS: true, certificate: {alias: a}, "+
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

// TestExporter_FailureOnlyWarns: if an exporter cannot be served, the node logs one warning and still accepts edits.
func TestExporter_FailureOnlyWarns(t *testing.T) {
	free, taken := nodetest.FreePort(t), nodetest.Listen(t).Addr().String()
	for value, why := range map[string]string{
		free + ":/no/such.yaml": "no such file", free + ":" + rulesFile(t, "rules: ["): "yaml", "9404": "expected [HOST:]PORT:RULES",
		free + ":" + rulesFile(t, "httpServer: {ssl: {}}"): "keyStore", taken + ":" + rulesFile(t, ""): "Port in use",
	} {
		n, _ := startNode(t, "gojn.jmx.exporter", value)
		nodetest.Dial(t, n.addr(), "ns1").Write(3, 10)
		if len(n.log.Matching("level=WARN", ExporterClosedMessage, why)) != 1 {
			t.Errorf("%s:\n%s", value, n.log.Text())
		}
		wantClosed(t, free)
		n.shutdown()
	}
}
