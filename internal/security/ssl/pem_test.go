package ssl

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// pemOf returns the certificates and the private key of a test store in PEM format.
func pemOf(t *testing.T, name string) (certificates, key []byte) {
	t.Helper()
	keys, err := testStore(name).loadKeys()
	if err != nil {
		t.Fatal(err)
	}
	for _, der := range keys[0].Certificate {
		certificates = append(certificates, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	der, err := x509.MarshalPKCS8PrivateKey(keys[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	return certificates, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
}

// TestReloadPEM: while only one of two files has been replaced, the old certificate and key are served.
func TestReloadPEM(t *testing.T) {
	dir := t.TempDir()
	certFile, keyFile := filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	now := validAt(t, "rsa.jks")
	write := func(name string, data []byte) {
		t.Helper()
		if err := os.WriteFile(name, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	certificates, key := pemOf(t, "chain.jks")
	write(certFile, certificates)
	write(keyFile, key)
	var log bytes.Buffer
	server, err := Server(ServerConfig{KeyStore: Store{Location: certFile, KeyLocation: keyFile, Type: "PEM"}, MinVersion: tls.VersionTLS12,
		ReloadInterval: time.Second, Now: func() time.Time { return now }, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil {
		t.Fatal(err)
	}
	served := func() string {
		now = now.Add(time.Second)
		c, err := server.GetConfigForClient(nil)
		if err != nil {
			t.Fatal(err)
		}
		return c.Certificates[0].Leaf.PublicKeyAlgorithm.String()
	}
	certificates, key = pemOf(t, "ec.jks")
	write(certFile, certificates)
	if got := served(); got != "RSA" || !strings.Contains(log.String(), "the certificate does not match the private key") {
		t.Errorf("half renewed: %s\n%s", got, log.String())
	}
	write(keyFile, key)
	if got := served(); got != "ECDSA" || !strings.Contains(log.String(), "was read again") {
		t.Errorf("renewed: %s\n%s", got, log.String())
	}
	if err := os.Remove(keyFile); err != nil {
		t.Fatal(err)
	}
	if got := served(); got != "ECDSA" || !strings.Contains(log.String(), "the private key's file "+keyFile+": the file cannot be opened") {
		t.Errorf("without a key: %s\n%s", got, log.String())
	}
}

// TestPEMTrustsItself: without a trust store only the PEM file's own certificate is trusted, not all that its authority
// has signed.
func TestPEMTrustsItself(t *testing.T) {
	conf := ServerConfig{KeyStore: Store{Location: "../../config/keystore/testdata/chain.pem", Type: "pem"}, NeedClientAuth: true}
	keys, err := conf.KeyStore.loadKeys()
	if err != nil {
		t.Fatal(err)
	}
	trusted, err := conf.loadTrusted(keys)
	if err != nil || len(trusted.certs) != 1 || !trusted.certs[0].Equal(keys[0].Leaf) {
		t.Errorf("%+v, %v", trusted, err)
	}
}
