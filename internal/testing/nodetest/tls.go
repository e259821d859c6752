package nodetest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"io"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"software.sslmate.com/src/go-pkcs12"

	"gojn/internal/config/keystore"
)

// stores are the key stores that a JDK's keytool has made for package keystore. chain.jks and chain.p12 hold keys for
// localhost and 127.0.0.1 that the authority of trust.jks and trust.p12 has signed; all others are their own authority.
var stores = func() string {
	dir, _ := os.Getwd() // a test runs in its package's directory; after an error no store is found
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			break
		}
	}
	return dir + "/internal/config/keystore/testdata/"
}()

// TLSAnswer is an HTTP answer without its body.
type TLSAnswer struct {
	StatusCode, ProtoMajor int
	TLS                    *tls.ConnectionState
}

// StoreData is the content of a key store.
func StoreData(t *testing.T, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(stores + name)
	Must(t, err)
	return data
}

// StorePath is the path of a key store.
func StorePath(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs(stores + name)
	Must(t, err)
	return path
}

// ServerKeys are the least that ssl-server.xml needs.
func ServerKeys(t *testing.T, more ...string) map[string]string {
	return With(map[string]string{"ssl.server.keystore.location": StorePath(t, "chain.jks"),
		"ssl.server.keystore.password": "storepass"}, more...)
}

// ClientKeys are the least that ssl-client.xml needs.
func ClientKeys(t *testing.T, more ...string) map[string]string {
	return With(map[string]string{"ssl.client.truststore.location": StorePath(t, "trust.p12"),
		"ssl.client.truststore.password": "storepass"}, more...)
}

// SecureSite is the configuration of a node that serves only HTTPS, on the loopback.
func SecureSite(t *testing.T, more ...string) map[string]string {
	return With(Loopback(t.TempDir()), append([]string{"dfs.http.policy", "HTTPS_ONLY",
		"dfs.journalnode.https-address", "127.0.0.1:0"}, more...)...)
}

// SSLDir makes a configuration directory; a file without keys is not written.
func SSLDir(t *testing.T, site, server, client map[string]string) string {
	t.Helper()
	dir := ConfDir(t, site)
	for name, keys := range map[string]map[string]string{"ssl-server.xml": server, "ssl-client.xml": client} {
		if keys != nil {
			WriteFile(t, filepath.Join(dir, name), SiteXML(keys))
		}
	}
	return dir
}

// Authority is what trust.jks contains.
func Authority(t *testing.T) *x509.CertPool {
	t.Helper()
	list, _, err := keystore.ReadTrusted(StoreData(t, "trust.jks"), "storepass")
	Must(t, err)
	pool := x509.NewCertPool()
	pool.AddCert(list[0])
	return pool
}

// Certificates are those of a key store, for a client.
func Certificates(t *testing.T, name, keyPassword string) []tls.Certificate {
	t.Helper()
	keys, err := keystore.ReadKeys(StoreData(t, name), "storepass", keyPassword)
	Must(t, err)
	return keys
}

// GetTLS reads a URL over a connection of its own.
func GetTLS(url string, config *tls.Config) (TLSAnswer, string, error) {
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}, Timeout: Patience}
	resp, err := client.Get(url)
	if err != nil {
		return TLSAnswer{}, "", err
	}
	body, err := io.ReadAll(resp.Body)
	return TLSAnswer{resp.StatusCode, resp.ProtoMajor, resp.TLS}, string(body), errors.Join(err, resp.Body.Close())
}

// MustGetTLS is GetTLS for an answer with status 200.
func MustGetTLS(t *testing.T, url string, config *tls.Config) TLSAnswer {
	t.Helper()
	resp, body, err := GetTLS(url, config)
	if err != nil || resp.StatusCode != 200 || body == "" {
		t.Fatalf("%s: %v, %v, %q", url, err, resp, body)
	}
	return resp
}

// IssueStores makes the stores of a key that an authority has signed for one usage only.
func IssueStores(t *testing.T, usage x509.ExtKeyUsage) (keys, trust string) {
	t.Helper()
	sign := func(template, parent *x509.Certificate, public *ecdsa.PublicKey, key *ecdsa.PrivateKey) *x509.Certificate {
		der, err := x509.CreateCertificate(rand.Reader, template, parent, public, key)
		Must(t, err)
		cert, err := x509.ParseCertificate(der)
		Must(t, err)
		return cert
	}
	key := func() *ecdsa.PrivateKey {
		k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		Must(t, err)
		return k
	}
	from, to := time.Now().Add(-time.Hour), time.Now().Add(10000*time.Hour)
	caKey, leafKey := key(), key()
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "one usage CA"}, NotBefore: from,
		NotAfter: to, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	ca := sign(template, template, &caKey.PublicKey, caKey)
	leaf := sign(&x509.Certificate{SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: "jn"}, NotBefore: from, NotAfter: to,
		ExtKeyUsage: []x509.ExtKeyUsage{usage}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}, ca, &leafKey.PublicKey, caKey)
	dir := t.TempDir()
	keys, trust = filepath.Join(dir, "keys.p12"), filepath.Join(dir, "trust.p12")
	data, err := pkcs12.Modern.Encode(leafKey, leaf, []*x509.Certificate{ca}, "storepass")
	Must(t, err)
	Must(t, os.WriteFile(keys, data, 0o600))
	data, err = pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{ca}, "storepass")
	Must(t, err)
	Must(t, os.WriteFile(trust, data, 0o600))
	return keys, trust
}
