package ssl

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"sync/atomic"

	"gojn/internal/config/hadoopconf"
)

// A NodeServer provides the reloadable TLS configuration of the node's HTTPS port.
type NodeServer struct {
	log     *slog.Logger
	current atomic.Pointer[tls.Config] // used for new connections
	expiry
}

// NewNodeServer loads the key stores in conf and returns a NodeServer. Any error names the offending configuration key.
func NewNodeServer(conf hadoopconf.HTTPSServer, log *slog.Logger) (*NodeServer, error) {
	s := &NodeServer{log: log}
	return s, s.Reload(conf)
}

// Reload applies conf and rereads the key stores. If it fails, the previous stores stay in use.
func (s *NodeServer) Reload(conf hadoopconf.HTTPSServer) error {
	config, err := Server(ServerConfig{
		KeyStore:       storeOf(conf.KeyStore),
		TrustStore:     storeOf(conf.TrustStore),
		NeedClientAuth: conf.NeedClientAuth,
		MinVersion:     conf.MinVersion,
		MaxVersion:     conf.MaxVersion,
		CipherSuites:   conf.CipherSuites,
		ReloadInterval: conf.ReloadInterval,
		Logger:         s.log,
		OnKeysLoaded:   s.setNotAfter,
	})
	if err != nil {
		trust := conf.TrustStore
		if trust.Location == "" { // the key store doubles as the trust store
			trust = conf.KeyStore
		}
		return withConfigKey(err, conf.KeyStore, trust)
	}
	s.current.Store(config)
	return nil
}

// Config returns the TLS configuration for the listener. Each new connection uses the most recently loaded key stores.
func (s *NodeServer) Config() *tls.Config {
	return &tls.Config{
		MinVersion: s.current.Load().MinVersion,
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			return s.current.Load().GetConfigForClient(hello)
		},
	}
}

func storeOf(k hadoopconf.KeyStore) Store {
	return Store{Location: k.Location, Type: k.Type, KeyLocation: k.KeyLocation, Password: k.Password, KeyPassword: k.KeyPassword}
}

// withConfigKey annotates a StoreError with the configuration key of the store that failed. It returns other errors
// unchanged.
func withConfigKey(err error, keys, trust hadoopconf.KeyStore) error {
	var bad *StoreError
	switch {
	case !errors.As(err, &bad):
		return err
	case bad.Trust:
		return trust.Error(err)
	}
	return keys.Error(err)
}
