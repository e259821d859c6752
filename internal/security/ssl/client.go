package ssl

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"gojn/internal/config/keystore"
)

// ClientConfig configures a client. The zero value trusts the system's authorities.
type ClientConfig struct {
	// TrustStore has the certificates that servers' are checked against; without a location the system's authorities are used.
	TrustStore Store
	// KeyStore has the client's key, for servers that ask for one; without a location there is none.
	KeyStore                               Store
	KeyOptional                            bool // KeyStore may have only certificates
	Verifier                               Verifier
	MaxVersion                             uint16        // of TLS; 0: the latest
	TrustReloadInterval, KeyReloadInterval time.Duration // 0: the store is read once
	Surroundings
}

// Client makes the configuration of each connection. Its methods may be called from any goroutine.
type Client struct {
	verifier   Verifier
	maxVersion uint16
	now        func() time.Time
	trust      *reloading[*trust]
	keys       *reloading[[]tls.Certificate]
}

// NewClient reads the stores. The error is a *StoreError.
func NewClient(conf ClientConfig) (*Client, error) {
	conf.Surroundings = conf.withDefaults()
	trusted, err := newReloading(conf.Surroundings, conf.TrustReloadInterval, []Store{conf.TrustStore},
		func() (*trust, error) {
			if conf.TrustStore.Location == "" {
				return nil, nil
			}
			return conf.TrustStore.trusted(conf.Logger)
		}, nil)
	if err != nil {
		return nil, err
	}
	keys, err := newReloading(conf.Surroundings, conf.KeyReloadInterval, []Store{conf.KeyStore},
		func() ([]tls.Certificate, error) {
			if conf.KeyStore.Location == "" {
				return nil, nil
			}
			keys, err := conf.KeyStore.keys()
			if conf.KeyOptional && errors.Is(err, keystore.ErrNoKey) {
				return nil, nil
			}
			return keys, err
		},
		func(keys []tls.Certificate) []tls.Certificate { return keys })
	if err != nil {
		return nil, err
	}
	return &Client{verifier: conf.Verifier, maxVersion: conf.MaxVersion, now: conf.Now, trust: trusted, keys: keys}, nil
}

// TLS returns the configuration of a connection to host, a name or an address without port.
func (c *Client) TLS(host string) *tls.Config {
	trusted := *c.trust.get()
	return &tls.Config{
		MinVersion:   tls.VersionTLS12,
		MaxVersion:   c.maxVersion,
		ServerName:   host,
		Certificates: *c.keys.get(),
		// Hadoop compares names in certificates by other rules than Go: VerifyConnection checks them, and the chain.
		InsecureSkipVerify: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			return c.verify(host, trusted, state.PeerCertificates)
		},
	}
}

// ExpiredError is the refusal of a certificate whose only fault is its period of validity.
type ExpiredError struct{ error }

// Unwrap returns the cause.
func (e ExpiredError) Unwrap() error { return e.error }

func (c *Client) verify(host string, trusted *trust, chain []*x509.Certificate) error {
	err := trusted.verify(chain, x509.ExtKeyUsageServerAuth, c.now())
	if err == nil {
		return c.verifier.Check(host, chain[0])
	}
	err = fmt.Errorf("the certificate of %s is not trusted: %w", host, err)
	if trusted.verify(chain, x509.ExtKeyUsageServerAuth, whenValid(chain, c.now())) == nil && c.verifier.Check(host, chain[0]) == nil {
		return ExpiredError{err}
	}
	return err
}

// whenValid returns the moment nearest to now at which all certificates are valid, if there is one.
func whenValid(chain []*x509.Certificate, now time.Time) time.Time {
	for _, cert := range slices.Backward(chain) { // the server's own has the last word
		if now.After(cert.NotAfter) {
			now = cert.NotAfter
		}
		if now.Before(cert.NotBefore) {
			now = cert.NotBefore
		}
	}
	return now
}
