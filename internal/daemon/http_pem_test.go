package daemon

import (
	"crypto/tls"
	"path/filepath"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
)

// TestHTTPS_PEM: PEM files work in place of key stores, for the server and the client.
func TestHTTPS_PEM(t *testing.T) {
	both := nodetest.StoreData(t, "chain.pem")
	key, certificates, found := strings.Cut(string(both), "-----END PRIVATE KEY-----\n")
	if !found {
		t.Fatal("the key does not come first")
	}
	dir := t.TempDir()
	keyFile, certFile := filepath.Join(dir, "key.pem"), filepath.Join(dir, "cert.pem")
	nodetest.WriteFile(t, keyFile, key+"-----END PRIVATE KEY-----\n")
	nodetest.WriteFile(t, certFile, certificates)
	// keys returns the settings for ssl-server.xml or ssl-client.xml, depending on prefix.
	keys := func(prefix string, more ...string) map[string]string {
		return nodetest.With(map[string]string{prefix + "truststore.location": nodetest.StorePath(t, "trust.pem"), prefix + "truststore.type": "pem",
			prefix + "keystore.type": "pem"}, more...)
	}
	one := keys("ssl.server.", "ssl.server.keystore.location", nodetest.StorePath(t, "chain.pem"))
	two := keys("ssl.server.", "ssl.server.keystore.location", certFile, "ssl.server.keystore.keylocation", keyFile)
	client := keys("ssl.client.", "ssl.client.keystore.location", certFile, "ssl.client.keystore.keylocation", keyFile)
	needAuth := []string{"dfs.client.https.need-auth", "true", "hadoop.ssl.require.client.cert", "true"}

	full := startSecure(t, nodetest.SecureSite(t, needAuth...), one, client)
	nodetest.MustGetTLS(t, full.webURL+"/livez", &tls.Config{RootCAs: nodetest.CAPool(t), Certificates: nodetest.Certificates(t, "chain.p12", "")})
	if _, _, err := nodetest.GetTLS(full.webURL+"/livez", &tls.Config{RootCAs: nodetest.CAPool(t)}); err == nil {
		t.Error("a client without a certificate is content")
	}
	from := publishSegment(t, full)
	nodetest.Must(t, acceptRecoveryFrom(t, startSecure(t, nodetest.SecureSite(t, needAuth...), two, client), from))
	err := acceptRecoveryFrom(t, startSecure(t, nodetest.SecureSite(t), two, client), from)
	if err == nil || !strings.Contains(err.Error(), "certificate") {
		t.Errorf("without hadoop.ssl.require.client.cert: %v", err)
	}

	for name, c := range map[string]struct {
		change []string
		want   []string
	}{
		"JKS under pem":    {[]string{"ssl.server.keystore.location", nodetest.StorePath(t, "rsa.jks")}, []string{"the file is a JKS keystore", "set its type to jks", "ssl.server.keystore.type"}},
		"PEM under jks":    {[]string{"ssl.server.truststore.type", "jks"}, []string{"ssl.server.truststore.location", "the file is a PEM file", "set its type to pem"}},
		"an encrypted key": {[]string{"ssl.server.keystore.keylocation", nodetest.StorePath(t, "encrypted.pem")}, []string{"is encrypted", "openssl pkey", "ssl.server.keystore.keylocation"}},
		"no key":           {[]string{"ssl.server.keystore.keylocation", ""}, []string{"expected one private key", "ssl.server.keystore.keylocation"}},
	} {
		_, err := startFromConfDir(t, nodetest.SSLDir(t, nodetest.SecureSite(t), nodetest.With(two, c.change...), client))
		for _, want := range c.want {
			if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
				t.Errorf("%s: %v, want %q", name, err, want)
			}
		}
	}
}

// TestHTTPS_CredentialProvider: a keystore password from a credential provider takes precedence over the password in
// ssl-server.xml.
func TestHTTPS_CredentialProvider(t *testing.T) {
	provider := []string{"hadoop.security.credential.provider.path", "jceks://file" + nodetest.StorePath(t, "hadoop-3.4.2.jceks"),
		"ssl.server.keystore.password", "nonono"}
	n := startSecure(t, nodetest.SecureSite(t), nodetest.ServerKeys(t, append(provider, "ssl.server.keystore.location", nodetest.StorePath(t, "rsa.jks"))...), nodetest.ClientKeys(t))
	nodetest.MustGetTLS(t, n.webURL+"/livez", &tls.Config{InsecureSkipVerify: true})
	if text := n.log.Text(); strings.Contains(text, "nonono") || strings.Contains(text, "storepass") || strings.Contains(text, "keypass ") {
		t.Errorf("a password in\n%s", text)
	}
}
