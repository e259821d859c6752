package ssl

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"sync/atomic"

	"gojn/internal/config/hadoopconf"
)

// NodeServer is the TLS of the HTTPS port.
type NodeServer struct {
	log     *slog.Logger
	current atomic.Pointer[tls.Config] // for new connections
	expiry
}

// NewNodeServer reads the key stores. Its error names the configuration key that is wrong.
func NewNodeServer(conf hadoopconf.HTTPSServer, log *slog.Logger) (*NodeServer, error) {
	s := &NodeServer{log: log}
	return s, s.Reload(conf)
}

// Reload reads the key stores again. After an error the old ones stay in use.
func (s *NodeServer) Reload(conf hadoopconf.HTTPSServer) error {
	config, err := Server(ServerConfig{
		KeyStore: storeOf(conf.KeyStore), TrustStore: storeOf(conf.TrustStore), NeedClientAuth: conf.NeedClientAuth,
		MinVersion: conf.MinVersion, MaxVersion: conf.MaxVersion, CipherSuites: conf.CipherSuites,
		ReloadInterval: conf.ReloadInterval, Surroundings: Surroundings{Logger: s.log, KeysRead: s.set},
	})
	if err != nil {
		trust := conf.TrustStore
		if trust.Location == "" { // then the key store is the trust store, too
			trust = conf.KeyStore
		}
		return keyError(err, conf.KeyStore, trust)
	}
	s.current.Store(config)
	return nil
}

// Config is for the listener. Each connection uses the key stores that were read last.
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

// keyError adds to a StoreError the key that names the store.
func keyError(err error, keys, trust hadoopconf.KeyStore) error {
	var bad *StoreError
	switch {
	case !errors.As(err, &bad):
		return err
	case bad.Trust:
		return trust.Error(err)
	}
	return keys.Error(err)
}
