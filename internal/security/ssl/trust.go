package ssl

import (
	"crypto/x509"
	"errors"
	"slices"
	"time"
)

// trust has the certificates of a trust store, which do not expire, as in a JVM (JDK sun.security.validator.PKIXValidator). nil
// stands for the system's authorities.
type trust struct {
	peers       []*x509.Certificate
	authorities *x509.CertPool // the same, without expiry
	locked      error          // why there are none
}

func newTrust(list []*x509.Certificate) *trust {
	t := &trust{peers: list, authorities: x509.NewCertPool()}
	for _, c := range list {
		endless := *c
		endless.NotBefore, endless.NotAfter = time.Time{}, time.Date(9999, time.December, 31, 23, 59, 59, 0, time.UTC)
		t.authorities.AddCert(&endless)
	}
	return t
}

// verify checks a peer's certificate, the first of chain. Unless it is in the store, it and those that lead to an authority must be
// valid now.
func (t *trust) verify(chain []*x509.Certificate, usage x509.ExtKeyUsage, now time.Time) error {
	if len(chain) == 0 {
		return errors.New("there is none")
	}
	options := x509.VerifyOptions{Intermediates: x509.NewCertPool(), CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{usage}}
	if t != nil {
		if t.locked != nil {
			return t.locked
		}
		if slices.ContainsFunc(t.peers, chain[0].Equal) {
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
