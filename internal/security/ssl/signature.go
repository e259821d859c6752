package ssl

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"slices"
)

// weakSignatures lists signature algorithms that Go rejects. A JVM accepts SHA-1 from a private CA, so a site may be
// using such a certificate without knowing it.
var weakSignatures = []x509.SignatureAlgorithm{x509.MD5WithRSA, x509.SHA1WithRSA, x509.DSAWithSHA1, x509.ECDSAWithSHA1}

// warnOfWeakSignature logs a warning for each certificate in the key's chain whose signature other gojn nodes would
// reject. It skips self-signed certificates, which are trusted through the trust store rather than their signature.
func (s Environment) warnOfWeakSignature(file string, key tls.Certificate) {
	for _, der := range key.Certificate {
		c, err := x509.ParseCertificate(der)
		if err == nil && slices.Contains(weakSignatures, c.SignatureAlgorithm) && !bytes.Equal(c.RawIssuer, c.RawSubject) {
			s.Logger.Warn(
				"a certificate of this node has a weak signature, so a recovery on another gojn node may fail: have it signed with SHA-256",
				"file", file, "subject", c.Subject, "signature", c.SignatureAlgorithm.String())
		}
	}
}
