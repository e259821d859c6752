package keystore

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"software.sslmate.com/src/go-pkcs12"
)

func newKey(t *testing.T) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// newSignedCert returns a certificate for name and key, signed with the issuer's key.
func newSignedCert(t *testing.T, name string, key *ecdsa.PrivateKey, issuer string, by *ecdsa.PrivateKey) *x509.Certificate {
	t.Helper()
	template := func(name string) *x509.Certificate {
		return &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotBefore: time.Unix(0, 0),
			NotAfter: time.Unix(4_000_000_000, 0), IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	}
	der, err := x509.CreateCertificate(rand.Reader, template(name), template(issuer), &key.PublicKey, by)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return cert
}

// TestPKCS12Iterations: an excessive iteration count for the MAC is rejected with an error that states the count.
// Changing any other iteration count makes the MAC check fail.
func TestPKCS12Iterations(t *testing.T) {
	key := newKey(t)
	cert := newSignedCert(t, "jn", key, "jn", key)
	number, tooMany := []byte{2, 3, 1, 0x11, 0x70}, []byte{2, 3, 0x7f, 0xff, 0xff} // 70,000 and 8,388,607 in DER
	for name, encoder := range map[string]*pkcs12.Encoder{"PKCS12 PBE": pkcs12.LegacyDES, "PBES2": pkcs12.Modern2023, "PBMAC1": pkcs12.Modern2026} {
		encoder = encoder.WithIterations(70_000)
		keys, err := encoder.Encode(key, cert, nil, "storepass")
		if err != nil {
			t.Fatal(err)
		}
		trust, err := encoder.EncodeTrustStore([]*x509.Certificate{cert}, "storepass")
		if err != nil {
			t.Fatal(err)
		}
		readKeys := func(b []byte) error { _, err := ReadKeys(b, "storepass", ""); return err }
		readTrusted := func(b []byte) error { _, _, err := ReadTrusted(b, "storepass"); return err }
		for _, c := range []struct {
			store []byte
			read  func([]byte) error
		}{{keys, readKeys}, {trust, readTrusted}} {
			if err := c.read(c.store); err != nil {
				t.Errorf("%s: %v", name, err)
			}
			refused := 0
			for at := range c.store {
				if !bytes.HasPrefix(c.store[at:], number) {
					continue
				}
				bad := slices.Clone(c.store)
				copy(bad[at:], tooMany)
				if err := c.read(bad); err != nil && strings.Contains(err.Error(), "iteration count 8388607") {
					refused++
				} else if !errors.Is(err, ErrPassword) {
					t.Errorf("%s, at %d: %v", name, at, err)
				}
			}
			if refused != 1 {
				t.Errorf("%s: refused for %d numbers, want that of the MAC", name, refused)
			}
		}
	}
}

// TestChainMatchesIssuerName: an issuer must match by name as well as by signature, because a CA key can have
// certificates under several names.
func TestChainMatchesIssuerName(t *testing.T) {
	key, caKey := newKey(t), newKey(t)
	leaf := newSignedCert(t, "jn", key, "CA", caKey)
	other, ca := newSignedCert(t, "other CA", caKey, "other CA", caKey), newSignedCert(t, "CA", caKey, "CA", caKey)
	chain := buildChain(leaf, []*x509.Certificate{leaf, other, ca})
	if len(chain) != 2 || !chain[1].Equal(ca) {
		t.Errorf("%d certificates, the second of %s", len(chain), chain[min(1, len(chain)-1)].Subject)
	}
}

// TestPKCS12Encoders: stores written by go-pkcs12 can be read for each of its algorithms, with or without a password,
// in both DER and BER.
func TestPKCS12Encoders(t *testing.T) {
	key, caKey := newKey(t), newKey(t)
	leaf, ca := newSignedCert(t, "jn", key, "CA", caKey), newSignedCert(t, "CA", caKey, "CA", caKey)
	for name, encoder := range map[string]*pkcs12.Encoder{"RC2": pkcs12.LegacyRC2, "3DES": pkcs12.LegacyDES, "PBES2": pkcs12.Modern2023,
		"PBMAC1": pkcs12.Modern2026} {
		for _, password := range []string{"", "pass€"} {
			data, err := encoder.Encode(key, leaf, []*x509.Certificate{ca}, password)
			if err != nil {
				t.Fatal(err)
			}
			for _, data := range [][]byte{data, asBER(t, data)} {
				keys, errKeys := ReadKeys(data, password, "")
				list, _, err := ReadTrusted(data, password)
				if errKeys != nil || err != nil || len(keys[0].Certificate) != 2 || len(list) != 1 || !list[0].Equal(leaf) {
					t.Errorf("%s with %q: %v, %v, %d trusted", name, password, errKeys, err, len(list))
				}
			}
		}
	}
}

// asBER re-encodes der in the style of Bouncy Castle, with indefinite lengths and with long strings split into
// fragments.
func asBER(t *testing.T, der []byte) (ber []byte) {
	t.Helper()
	for len(der) > 0 {
		var v asn1.RawValue
		var err error
		if der, err = asn1.Unmarshal(der, &v); err != nil {
			t.Fatal(err)
		}
		switch {
		case v.IsCompound:
			ber = slices.Concat(ber, []byte{v.FullBytes[0], berIndefinite}, asBER(t, v.Bytes), []byte{0, 0})
		case v.Tag == asn1.TagOctetString && len(v.Bytes) > 100:
			ber = append(ber, asn1.TagOctetString|berConstructed, berIndefinite)
			for piece := range slices.Chunk(v.Bytes, 100) {
				ber = append(append(ber, asn1.TagOctetString, byte(len(piece))), piece...)
			}
			ber = append(ber, 0, 0)
		default:
			ber = append(ber, v.FullBytes...)
		}
	}
	return ber
}
