package keystore

import (
	"bytes"
	"crypto/sha1"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"testing"
)

// TestSecret: Secret reads passwords stored by Hadoop's CredentialShell and by keytool (testdata/make-credentials.sh).
func TestSecret(t *testing.T) {
	const keystore = "ssl.server.keystore.password"
	for _, c := range []struct{ name, password, alias, want, problem string }{
		{"hadoop-3.4.2.jceks", "none", keystore, "storepass", ""},
		{"hadoop-3.4.2.jceks", "none", "SSL.server.Keystore.keypassword", "keypass", ""},
		{"hadoop-3.4.2.jceks", "none", "ssl.client.truststore.password", "pässwörd €𝄞", ""},
		{"hadoop-3.4.2.jceks", "none", "ssl.client.keystore.password", "", ""},
		{"hadoop-3.4.2.jceks", "", keystore, "", "wrong password"},
		{"hadoop-2.7.7.jceks", "credpass", keystore, "storepass", ""},
		{"hadoop-2.7.7.jceks", "none", keystore, "", "wrong password"},
		{"keytool.jceks", "credpass", keystore, "storepass", ""},
		{"keytool.jceks", "credpass", "jn", "", ""}, // a key
		{"keytool.jceks", "credpass", "ca", "", ""},
		{"keytool.jceks", "credpass", "odd", "", "the secret 'odd' cannot be read: wrong password for the entry"},
		{"rsa.jks", "storepass", "jn", "", "the file is a JKS keystore, not a JCEKS"},
		{"chain.pem", "storepass", "jn", "", "the file is a PEM file"},
	} {
		got, found, err := Secret(readTestdata(t, c.name), c.password, c.alias)
		if got != c.want || found != (c.want != "") || (err == nil) != (c.problem == "") || err != nil && !strings.Contains(err.Error(), c.problem) ||
			errors.Is(err, ErrPassword) != strings.Contains(c.problem, "wrong password") {
			t.Errorf("%s, %s: %q, %t, %v, want %q %s", c.name, c.alias, got, found, err, c.want, c.problem)
		}
	}
}

// withValidDigest returns a copy of a modified store with its trailing digest recomputed.
func withValidDigest(data []byte, password string) []byte {
	body := data[:max(0, len(data)-sha1.Size)]
	return append(slices.Clone(body), digest(password, body)...)
}

// TestSecretRejectsCorruptEntry: a corrupt entry causes an error even if the store's digest is valid.
func TestSecretRejectsCorruptEntry(t *testing.T) {
	const alias = "ssl.server.keystore.password"
	good := readTestdata(t, "hadoop-2.7.7.jceks")
	for name, c := range map[string]struct{ old, changed, want string }{
		"negative":           {"\x02\x02\x27\x10", "\x02\x02\xa7\x10", "parameters"},
		"salt":               {"\x30\x0e\x04\x08", "\x30\x0e\x04\x07", "parameters"},
		"another algorithm":  {"t\x00\x16PBEWithMD5AndTripleDESt\x00\x16PBEWithMD5AndTripleDES", "t\x00\x16PBEWithMD5AndTripleDESt\x00\x16PBEWithMD5AndTripleDEX", "encrypted with 'PBEWithMD5AndTripleDEX'"},
		"no stream":          {"\xac\xed\x00\x05", "\xac\xed\x00\x06", "not a Java object"},
		"a loop of classes":  {"xr\x00\x19javax.crypto.SealedObject", "xq\x00\x7e\x00\x00\x00x.crypto.SealedObject", "not a Java object"},
		"a long array":       {"\x00\x00\x00\x10\x30\x0e", "\x7f\xff\xff\xff\x30\x0e", "not a Java object"},
		"a handle too large": {"q\x00\x7e\x00\x05", "q\x00\x7e\x01\x05", "not a Java object"},
		"many fields":        {"\x02\x00\x04[", "\x02\xff\xff[", "not a Java object"},
		"an entry too many":  {"\x00\x00\x00\x02\x00\x00\x00\x01", "\x00\x00\x00\x02\x00\x00\x00\x02", "truncated or has trailing data"},
	} {
		if bytes.Count(good, []byte(c.old)) == 0 {
			t.Errorf("%s: nothing to change", name)
		}
		bad := withValidDigest(bytes.Replace(good, []byte(c.old), []byte(c.changed), 1), "credpass")
		if got, found, err := Secret(bad, "credpass", alias); err == nil || !strings.Contains(err.Error(), c.want) || found || got != "" {
			t.Errorf("%s: %q, %v, want %s", name, got, err, c.want)
		}
	}
	slow := bytes.ReplaceAll(readTestdata(t, "keytool.jceks"), []byte("\x02\x03\x03\x0d\x40"), []byte("\x02\x03\x7f\xff\xff"))
	if _, _, err := Secret(withValidDigest(slow, "credpass"), "credpass", alias); err == nil || !strings.Contains(err.Error(), "iteration count exceeds") {
		t.Errorf("8,388,607 iterations: %v", err)
	}
	changed := slices.Clone(good)
	changed[0x33] ^= 1 // in the secret's date, which only the digest covers
	if _, found, err := Secret(changed, "credpass", alias); !errors.Is(err, ErrPassword) || found {
		t.Errorf("another date: %v", err)
	}
	for n := range good {
		if _, found, err := Secret(withValidDigest(good[:n], "credpass"), "credpass", alias); err == nil || found {
			t.Fatalf("the first %d bytes are enough", n)
		}
	}
}

// TestDecryptPBE: decryptPBE decrypts ciphertexts produced by the JDK's PBEWithMD5AndTripleDES.
func TestDecryptPBE(t *testing.T) {
	for text, salt := range map[string][8]byte{
		"d8deea9815a9fa5d": {1, 2, 3, 4, 1, 2, 3, 4}, "e004e9d5a1b9eb7e": {1, 2, 3, 4, 5, 6, 7, 8},
	} {
		data, err := hex.DecodeString(text)
		if err != nil {
			t.Fatal(err)
		}
		if plain, err := decryptPBE(data, "none", salt, 20); err != nil || string(plain) != "secret" {
			t.Errorf("%v: %q, %v", salt, plain, err)
		}
	}
}

// FuzzSecret: a corrupt JCEKS store never causes a panic. The iteration count is 1, because hashing would otherwise
// dominate the run time.
func FuzzSecret(f *testing.F) {
	addSeeds(f, "testdata/*.jceks")
	f.Fuzz(func(_ *testing.T, data []byte) {
		entries, _ := readEntries(data)
		for _, e := range entries {
			if e.secret != nil {
				_, _ = decryptPBE(e.secret.bytes("encryptedContent"), "credpass", [8]byte{}, 1)
			}
		}
		_, _ = readJavaObject(&byteReader{rest: data})
	})
}

// TestObjectNestingIsLimited: deeply nested objects are rejected before they can overflow the stack.
func TestObjectNestingIsLimited(t *testing.T) {
	class := "r\x00\x01A\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\x01L\x00\x01f" + "t\x00\x01A" + "xp"
	nested := func(n int) string {
		return "\xac\xed\x00\x05" + "s" + class + strings.Repeat("sq\x00\x7e\x00\x00", n) + "p"
	}
	if o, err := readJavaObject(&byteReader{rest: []byte(nested(50))}); err != nil || o.class != "A" || o.fields["f"].(*javaObject).class != "A" {
		t.Errorf("%+v, %v", o, err)
	}
	if _, err := readJavaObject(&byteReader{rest: []byte(nested(1000))}); !errors.Is(err, errInvalidObject) {
		t.Errorf("%v", err)
	}
}
