package ssl

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"slices"
)

// weakSignatures are the signature algorithms that Go does not verify. A JVM takes SHA-1 from a site's own authority, so a site may not
// know that it has one.
var weakSignatures = []x509.SignatureAlgorithm{x509.MD5WithRSA, x509.SHA1WithRSA, x509.DSAWithSHA1, x509.ECDSAWithSHA1}

// warnOfWeakSignature warns about the certificates of a key's chain that other gojn nodes refuse. Nobody verifies the signature of one
// that has signed itself: it is in the trust store or not.
func (s Surroundings) warnOfWeakSignature(file string, key tls.Certificate) {
	for _, der := range key.Certificate {
		c, err := x509.ParseCertificate(der)
		if err == nil && slices.Contains(weakSignatures, c.SignatureAlgorithm) && !bytes.Equal(c.RawIssuer, c.RawSubject) {
			s.Logger.Warn("a certificate of this node has a weak signature, so a recovery on another gojn node may fail: have it signed with SHA-256",
				"file", file, "subject", c.Subject, "signature", c.SignatureAlgorithm.String())
		}
	}
}
