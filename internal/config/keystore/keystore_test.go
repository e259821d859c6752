package keystore

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rsa"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	jks "github.com/pavlo-v-chernykh/keystore-go/v4"
)

func readTestdata(t *testing.T, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// TestReadKeysWrittenByKeytool: ReadKeys reads keys stored by the JDK's keytool (testdata/make.sh and make-jceks.sh).
func TestReadKeysWrittenByKeytool(t *testing.T) {
	for _, c := range []struct {
		name, keyPassword, kind string
		names                   []string // of the chain
		keys                    int
	}{
		{"rsa.jks", "keypass", "rsa", []string{"jn1.example.org"}, 1},
		{"ec.jks", "", "ec", []string{"jn1.example.org"}, 1},
		{"rsa.p12", "", "rsa", []string{"jn1.example.org"}, 1},
		{"ec.p12", "storepass", "ec", []string{"jn1.example.org"}, 1},
		{"chain.jks", "", "rsa", []string{"jn1.example.org", "Test CA"}, 1},
		{"chain.jceks", "keypass", "rsa", []string{"jn1.example.org", "Test CA"}, 1},
		{"once-jks.jceks", "", "ec", []string{"jn1.example.org"}, 1},
		{"chain.p12", "", "rsa", []string{"jn1.example.org", "Test CA"}, 1},
		{"trusting.p12", "", "rsa", []string{"jn1.example.org", "Test CA"}, 1},
		{"two.jks", "", "rsa", []string{"jn1.example.org"}, 2},
		{"two.p12", "", "rsa", []string{"jn1.example.org"}, 2},
		{"legacy.p12", "", "rsa", []string{"jn1.example.org", "Test CA"}, 1},
		{"chain-nomac.p12", "", "rsa", []string{"jn1.example.org", "Test CA"}, 1},
		{"clear.p12", "", "rsa", []string{"jn1.example.org", "Test CA"}, 1},
	} {
		keys, err := ReadKeys(readTestdata(t, c.name), "storepass", c.keyPassword)
		if err != nil || len(keys) != c.keys {
			t.Errorf("%s: %d keys, want %d, error %v", c.name, len(keys), c.keys, err)
			continue
		}
		kind := ""
		switch keys[0].PrivateKey.(type) {
		case *rsa.PrivateKey:
			kind = "rsa"
		case *ecdsa.PrivateKey:
			kind = "ec"
		}
		if kind != c.kind || keys[0].Leaf.Subject.CommonName != c.names[0] || len(keys[0].Certificate) != len(c.names) {
			t.Errorf("%s: a key of kind %q for %s, %d certificates", c.name, kind, keys[0].Leaf.Subject, len(keys[0].Certificate))
		}
	}
}

// TestReadKeysErrors: a store without a usable key is rejected with an error that explains why.
func TestReadKeysErrors(t *testing.T) {
	damaged := readTestdata(t, "rsa.jks")
	damaged[len(damaged)/2] ^= 1
	for name, c := range map[string]struct {
		data                  []byte
		password, keyPassword string
		want                  string
		wrong                 bool // a password may be to blame
	}{
		"JKS, store password":   {readTestdata(t, "rsa.jks"), "keypass", "keypass", "wrong password", true},
		"JKS, key password":     {readTestdata(t, "rsa.jks"), "storepass", "", "the key 'jn' cannot be read: wrong password", true},
		"JKS, odd password":     {readTestdata(t, "rsa.jks"), "pass€", "", "wrong password", true},
		"JKS, a bit":            {damaged, "storepass", "keypass", "corrupt", true},
		"JKS, half":             {readTestdata(t, "rsa.jks")[:1000], "storepass", "keypass", "truncated or has trailing data", false},
		"PKCS12, password":      {readTestdata(t, "rsa.p12"), "no", "", "wrong password", true},
		"PKCS12, key password":  {readTestdata(t, "rsa.p12"), "storepass", "keypass", "a private key cannot be used: wrong password", true},
		"PKCS12, half":          {readTestdata(t, "rsa.p12")[:1000], "storepass", "", "corrupt or truncated", false},
		"JKS without a key":     {readTestdata(t, "trust.jks"), "storepass", "", "no private key", false},
		"PKCS12 without a key":  {readTestdata(t, "trust.p12"), "storepass", "", "no private key", false},
		"a DSA key":             {readTestdata(t, "dsa.jks"), "storepass", "", "the key 'jn' cannot be used", false},
		"JCEKS without a key":   {readTestdata(t, "trust.jceks"), "storepass", "", "no private key", false},
		"JCEKS, store password": {readTestdata(t, "chain.jceks"), "keypass", "keypass", "wrong password", true},
		"JCEKS, key password":   {readTestdata(t, "chain.jceks"), "storepass", "", "the key 'jn' cannot be read: wrong password", true},
		"JCEKS, half":           {readTestdata(t, "chain.jceks")[:1000], "storepass", "keypass", "truncated or has trailing data", false},
		"PEM":                   {[]byte("-----BEGIN CERTIFICATE-----"), "storepass", "", "the file is a PEM file, not a JKS, JCEKS or PKCS12 keystore: set its type to pem", false},
		"an empty file":         {nil, "storepass", "", "the file is empty", false},
		"a later JKS":           {append([]byte{0xFE, 0xED, 0xFE, 0xED, 0, 0, 0, 3}, make([]byte, 40)...), "x", "", "version 3", false},
		"an entry of no kind":   {append([]byte{0xFE, 0xED, 0xFE, 0xED, 0, 0, 0, 2, 0, 0, 0, 1, 9, 9, 9, 9}, make([]byte, 40)...), "x", "", "unknown entry type", false},
		"a certificate of 4 GB": {append(append([]byte{0xFE, 0xED, 0xFE, 0xED, 0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 2}, make([]byte, 10)...), bytes.Repeat([]byte{0xFF}, 30)...), "", "", "truncated", false},
		"a file without an end": {make([]byte, MaxSize+1), "x", "", "larger", false},
	} {
		keys, err := ReadKeys(c.data, c.password, c.keyPassword)
		if err == nil || !strings.Contains(err.Error(), c.want) || errors.Is(err, ErrPassword) != c.wrong || len(keys) > 0 {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

// TestReadTrusted: the trusted certificates of a store are its trusted entries and the first certificate of each key.
func TestReadTrusted(t *testing.T) {
	for _, c := range []struct {
		name, password string
		names          []string
		want           string
	}{
		{"trust.jks", "storepass", []string{"Test CA"}, ""},
		{"trust.jks", "", []string{"Test CA"}, ""},
		{"trust.jks", "no", nil, "wrong password"},
		{"trust.p12", "storepass", []string{"Test CA"}, ""},
		{"trust.p12", "no", nil, "wrong password"},
		{"chain.jks", "storepass", []string{"Test CA", "jn1.example.org"}, ""},
		{"rsa.p12", "storepass", []string{"jn1.example.org"}, ""},
		{"chain.p12", "storepass", []string{"Test CA", "jn1.example.org"}, ""},
		{"trusting.p12", "storepass", []string{"jn1.example.org", "Test CA"}, ""},
		{"empty.p12", "", []string{"jn1.example.org"}, ""},
		{"trust-nomac.p12", "", []string{"Test CA"}, ""},
		{"trust-nomac.p12", "changeit", []string{"Test CA"}, ""},
		{"trust.p12", "", nil, "wrong password"},
		{"trust.jceks", "storepass", []string{"Test CA"}, ""},
		{"trust.jceks", "", []string{"Test CA"}, ""},
		{"trust.jceks", "no", nil, "wrong password"},
		{"hadoop-3.4.2.jceks", "none", nil, "no trusted certificate"},
	} {
		list, _, err := ReadTrusted(readTestdata(t, c.name), c.password)
		var names []string
		for _, cert := range list {
			names = append(names, cert.Subject.CommonName)
		}
		if strings.Join(names, ";") != strings.Join(c.names, ";") || (err == nil) != (c.want == "") ||
			err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s with '%s': %v, %v", c.name, c.password, names, err)
		}
	}
}

// TestCheckType: only the store types jks, jceks, pkcs12 and pem are accepted, ignoring case.
func TestCheckType(t *testing.T) {
	for kind, good := range map[string]bool{"jks": true, "JKS": true, "PKCS12": true, "PEM": true, "JCEKS": true, "bcfks": false, "": false} {
		if err := CheckType(kind); (err == nil) != good {
			t.Errorf("%q: %v", kind, err)
		}
	}
}

// addSeeds adds the files that match pattern to the seed corpus of f.
func addSeeds(f *testing.F, pattern string) {
	f.Helper()
	names, err := filepath.Glob(pattern)
	if err != nil {
		f.Fatal(err)
	}
	for _, name := range names {
		data, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
}

// FuzzRead: a corrupt store never causes a panic.
func FuzzRead(f *testing.F) {
	addSeeds(f, "testdata/*.jks") // no PKCS12 seeds, because a mutated iteration count makes hashing slow
	f.Fuzz(func(_ *testing.T, data []byte) {
		_, _ = ReadKeys(data, "storepass", "")
		_, _, _ = ReadTrusted(data, "")
	})
}

// TestUnparsableCertificatesAreSkipped: a certificate in a JKS store that Go cannot parse is skipped and reported. The
// store is rejected only if no certificate remains.
func TestUnparsableCertificatesAreSkipped(t *testing.T) {
	key := newKey(t)
	good := newSignedCert(t, "CA", key, "CA", key).Raw
	p256, other := []byte{0x2a, 0x86, 0x48, 0xce, 0x3d, 3, 1, 7}, []byte{0x2a, 0x86, 0x48, 0xce, 0x3d, 3, 1, 0x7f}
	bad := bytes.Replace(good, p256, other, 1)
	store := func(certs map[string][]byte) []byte {
		s := jks.New()
		for alias, der := range certs {
			if err := s.SetTrustedCertificateEntry(alias, jks.TrustedCertificateEntry{
				Certificate: jks.Certificate{Type: "X509", Content: der}}); err != nil {
				t.Fatal(err)
			}
		}
		var data bytes.Buffer
		if err := s.Store(&data, []byte("storepass")); err != nil {
			t.Fatal(err)
		}
		return data.Bytes()
	}
	list, unread, err := ReadTrusted(store(map[string][]byte{"ca": good, "brainpool": bad}), "storepass")
	if err != nil || len(list) != 1 || !bytes.Equal(list[0].Raw, good) || len(unread) != 1 ||
		!strings.Contains(unread[0].Error(), "the certificate 'brainpool': x509: unsupported elliptic curve") {
		t.Errorf("%d certificates, %v, %v", len(list), unread, err)
	}
	_, _, err = ReadTrusted(store(map[string][]byte{"brainpool": bad}), "storepass")
	if err == nil || !strings.Contains(err.Error(), "no trusted certificate") || !strings.Contains(err.Error(), "unsupported elliptic curve") {
		t.Errorf("%v", err)
	}
}
