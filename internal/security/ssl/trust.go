package ssl

import (
	"crypto/x509"
	"errors"
	"slices"
	"time"
)

// A trustStore holds the certificates of a trust store. As in a JVM, they remain trusted after they expire
// (sun.security.validator.PKIXValidator). A nil *trustStore represents the system's certificate authorities.
type trustStore struct {
	certs       []*x509.Certificate
	authorities *x509.CertPool // the same certificates, with unlimited validity periods
	passwordErr error          // set if the store is empty because its password is missing
}

func newTrustStore(list []*x509.Certificate) *trustStore {
	t := &trustStore{certs: list, authorities: x509.NewCertPool()}
	for _, c := range list {
		endless := *c
		endless.NotBefore = time.Time{}
		endless.NotAfter = time.Date(9999, time.December, 31, 23, 59, 59, 0, time.UTC)
		t.authorities.AddCert(&endless)
	}
	return t
}

// verify checks that the peer's certificate, chain[0], is trusted. Unless that certificate is itself in the store, it
// must chain to a trusted authority, and both it and the intermediates must be valid at time now.
func (t *trustStore) verify(chain []*x509.Certificate, usage x509.ExtKeyUsage, now time.Time) error {
	if len(chain) == 0 {
		return errors.New("there is none")
	}
	options := x509.VerifyOptions{Intermediates: x509.NewCertPool(), CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{usage}}
	if t != nil {
		if t.passwordErr != nil {
			return t.passwordErr
		}
		if slices.ContainsFunc(t.certs, chain[0].Equal) {
			return nil
		}
		options.Roots = t.authorities
	}
	for _, cert := range chain[1:] {
		options.Intermediates.AddCert(cert)
	}
	_, err := chain[0].Verify(options)
	return err
}
