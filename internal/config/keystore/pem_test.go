package keystore

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"strings"
	"testing"
)

// encodePEM encodes der as a PEM block of the given type.
func encodePEM(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

func must(t *testing.T, der []byte, err error) []byte {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	return der
}

// TestReadPEMKey: ReadPEMKey reads the unencrypted key formats of openssl, from the certificate file or a separate
// file, and explains why it rejects other input.
func TestReadPEMKey(t *testing.T) {
	made := readTestdata(t, "chain.pem") // openssl's, with text between
	fromStore, err := ReadKeys(readTestdata(t, "chain.p12"), "storepass", "")
	if err != nil {
		t.Fatal(err)
	}
	key := fromStore[0].PrivateKey.(*rsa.PrivateKey)
	pkcs8, err := x509.MarshalPKCS8PrivateKey(key)
	pkcs8 = encodePEM("PRIVATE KEY", must(t, pkcs8, err))
	pkcs1 := encodePEM("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(key))
	leaf, ca := encodePEM("CERTIFICATE", fromStore[0].Certificate[0]), encodePEM("CERTIFICATE", fromStore[0].Certificate[1])

	ec, err := ReadKeys(readTestdata(t, "ec.p12"), "storepass", "")
	if err != nil {
		t.Fatal(err)
	}
	ecLeaf := encodePEM("CERTIFICATE", ec[0].Certificate[0])
	sec1, err := x509.MarshalECPrivateKey(ec[0].PrivateKey.(*ecdsa.PrivateKey))
	sec1 = encodePEM("EC PRIVATE KEY", must(t, sec1, err))
	join := func(parts ...[]byte) []byte { return bytes.Join(parts, nil) }

	for name, c := range map[string]struct {
		certificates, key []byte
		want              []byte // the first certificate
		length            int
	}{
		"openssl's":             {made, nil, fromStore[0].Certificate[0], 3},
		"PKCS#8 first":          {join(pkcs8, leaf, ca), nil, fromStore[0].Certificate[0], 2},
		"PKCS#1 last":           {join(leaf, ca, pkcs1), nil, fromStore[0].Certificate[0], 2},
		"SEC1 with parameters":  {join(ecLeaf, encodePEM("EC PARAMETERS", []byte{5, 0}), sec1), nil, ec[0].Certificate[0], 1},
		"beside":                {join(leaf, ca), pkcs8, fromStore[0].Certificate[0], 2},
		"beside counts":         {join(ecLeaf, pkcs8), sec1, ec[0].Certificate[0], 1},
		"the authority first":   {join(ca, leaf), pkcs1, fromStore[0].Certificate[0], 2},
		"line ends of Windows":  {bytes.ReplaceAll(join(leaf, pkcs1), []byte("\n"), []byte("\r\n")), nil, fromStore[0].Certificate[0], 1},
		"one that is not of it": {join(leaf, ecLeaf, pkcs1), nil, fromStore[0].Certificate[0], 2},
	} {
		got, err := ReadPEMKey(c.certificates, c.key)
		if err != nil || !bytes.Equal(got.Certificate[0], c.want) || len(got.Certificate) != c.length || got.Leaf == nil || got.PrivateKey == nil {
			t.Errorf("%s: %d certificates, %v", name, len(got.Certificate), err)
		}
	}

	for name, c := range map[string]struct {
		certificates, key []byte
		want              string
	}{
		"encrypted":            {ecLeaf, readTestdata(t, "encrypted.pem"), "the private key file: the private key is encrypted, which is not supported in PEM files; decrypt it into a separate file with: openssl pkey"},
		"encrypted as of old":  {join(ecLeaf, readTestdata(t, "encrypted-traditional.pem")), nil, "openssl pkey"},
		"no key":               {join(leaf, ca), nil, "expected one private key, but found 0; the file contains: CERTIFICATE, CERTIFICATE"},
		"two keys":             {join(leaf, pkcs8, sec1), nil, "found 2"},
		"no certificate":       {pkcs8, nil, "the file contains no readable certificate, only: PRIVATE KEY"},
		"another key":          {leaf, sec1, "does not match the private key"},
		"DSA":                  {leaf, encodePEM("DSA PRIVATE KEY", nil), "of type 'DSA PRIVATE KEY'"},
		"a damaged key":        {leaf, encodePEM("PRIVATE KEY", []byte("x")), "the private key cannot be read"},
		"a damaged chain":      {join(leaf, encodePEM("CERTIFICATE", []byte("x")), pkcs8), nil, "the certificate in block 2 of the file"},
		"a torn certificate":   {join(pkcs8, leaf, ca[:len(ca)/2]), nil, "3 blocks, but only 2"},
		"JKS":                  {readTestdata(t, "rsa.jks"), nil, "the file is a JKS keystore, not a PEM file: set its type to jks"},
		"PKCS12":               {readTestdata(t, "rsa.p12"), nil, "the file is a PKCS12 keystore, not a PEM file: set its type to pkcs12"},
		"DER":                  {fromStore[0].Certificate[0], nil, "the file is a DER certificate, not a PEM file"},
		"DER as key":           {leaf, fromStore[0].Certificate[0], "the private key file: the file is a DER certificate"},
		"an empty file":        {nil, nil, "the file is empty"},
		"an empty file as key": {leaf, []byte{}, "the private key file: the file is empty"},
		"without an end":       {make([]byte, MaxSize+1), nil, "larger"},
	} {
		if _, err := ReadPEMKey(c.certificates, c.key); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

// TestReadPEMTrusted: ReadPEMTrusted returns all valid certificates, even if the file also contains other blocks or an
// invalid certificate.
func TestReadPEMTrusted(t *testing.T) {
	bad := encodePEM("CERTIFICATE", []byte("x"))
	for _, c := range []struct {
		data          []byte
		names, unread int
		want          string
	}{
		{readTestdata(t, "trust.pem"), 1, 0, ""},
		{readTestdata(t, "chain.pem"), 3, 0, ""},
		{append(bytes.Clone(bad), readTestdata(t, "trust.pem")...), 1, 1, ""},
		{bad, 0, 0, "block 1 of the file"},
		{readTestdata(t, "encrypted.pem"), 0, 0, "only: ENCRYPTED PRIVATE KEY"},
		{readTestdata(t, "trust.jks"), 0, 0, "the file is a JKS keystore"},
	} {
		list, unread, err := ReadPEMTrusted(c.data)
		if len(list) != c.names || len(unread) != c.unread || (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%d certificates, %v, %v, want %d, %d, %q", len(list), unread, err, c.names, c.unread, c.want)
		}
	}
}

// FuzzPEM: a corrupt PEM file never causes a panic.
func FuzzPEM(f *testing.F) {
	f.Add([]byte("-----BEGIN CERTIFICATE-----\nMA==\n-----END CERTIFICATE-----\n-----BEGIN PRIVATE KEY-----\nMA==\n-----END PRIVATE KEY-----\n"))
	f.Fuzz(func(_ *testing.T, data []byte) { _, _ = ReadPEMKey(data, nil) })
}
