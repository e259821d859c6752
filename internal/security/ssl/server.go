package ssl

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"time"

	"gojn/internal/config/keystore"
)

// ServerConfig configures a server. KeyStore and the versions are required.
type ServerConfig struct {
	KeyStore Store
	// TrustStore has the certificates that clients' are checked against. Without a location KeyStore is used, as in Jetty; of a PEM
	// file only the key's own certificate. It must be readable even if no client needs a certificate; only then may its password be missing.
	TrustStore Store
	// NeedClientAuth: a handshake without a trusted certificate of the client fails.
	NeedClientAuth         bool
	MinVersion, MaxVersion uint16
	CipherSuites           []uint16      // of TLS 1.2; nil: Go's choice
	ReloadInterval         time.Duration // 0: the stores are read once
	Surroundings
}

// Server reads the stores and returns the configuration of a server, for HTTP/1.1 only. Several listeners may use it. The error is
// a *StoreError.
func Server(conf ServerConfig) (*tls.Config, error) {
	conf.Surroundings = conf.withDefaults()
	stores, err := newReloading(conf.Surroundings, conf.ReloadInterval, []Store{conf.KeyStore, conf.TrustStore},
		func() (*tls.Config, error) { return conf.load() },
		func(c *tls.Config) []tls.Certificate { return c.Certificates })
	if err != nil {
		return nil, err
	}
	return &tls.Config{
		MinVersion: conf.MinVersion,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			return *stores.get(), nil
		},
	}, nil
}

func (conf ServerConfig) load() (*tls.Config, error) {
	keys, err := conf.KeyStore.keys()
	if err != nil {
		return nil, err
	}
	c := &tls.Config{Certificates: keys, MinVersion: conf.MinVersion, MaxVersion: conf.MaxVersion, CipherSuites: conf.CipherSuites,
		Time: conf.Now}
	trusted, err := conf.trusted(keys)
	if err != nil {
		return nil, err
	}
	if conf.NeedClientAuth {
		if trusted.locked != nil { // it would serve no client
			return nil, trusted.locked
		}
		// ClientCAs only tells clients which certificate to send: VerifyConnection checks it.
		c.ClientAuth, c.ClientCAs = tls.RequireAnyClientCert, trusted.authorities
		c.VerifyConnection = func(state tls.ConnectionState) error {
			if err := trusted.verify(state.PeerCertificates, x509.ExtKeyUsageClientAuth, conf.Now()); err != nil {
				return fmt.Errorf("the client's certificate is not trusted: %w", err)
			}
			return nil
		}
		c.SessionTicketsDisabled = true // each connection is checked against the current stores
	}
	return c, nil
}

// trusted returns the certificates that clients' are checked against.
func (conf ServerConfig) trusted(keys []tls.Certificate) (*trust, error) {
	switch {
	case conf.TrustStore.Location != "":
		return conf.TrustStore.trusted(conf.Logger)
	case !conf.NeedClientAuth:
		return nil, nil
	case keystore.IsPEM(conf.KeyStore.Type):
		return newTrust([]*x509.Certificate{keys[0].Leaf}), nil
	}
	return conf.KeyStore.trusted(conf.Logger)
}
