package ssl

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"gojn/internal/config/hadoopconf"
)

// A NodeClient provides TLS configurations for a node's outgoing connections. It loads the key stores on first use,
// because a cluster without HTTPS never needs them. If loading fails, the next use tries again.
type NodeClient struct {
	log *slog.Logger
	expiry

	mu     sync.Mutex // also held while the key stores are read for the first time
	conf   hadoopconf.HTTPSClient
	stores *Client // nil until the key stores are loaded
}

// NewNodeClient returns a NodeClient without loading its key stores.
func NewNodeClient(conf hadoopconf.HTTPSClient, log *slog.Logger) *NodeClient {
	return &NodeClient{conf: conf, log: log}
}

// Config returns the TLS configuration for a connection to host. It can be used as servlet.Fetcher.TLS.
func (c *NodeClient) Config(_ context.Context, host string) (*tls.Config, error) {
	stores, err := c.open()
	if err != nil {
		return nil, err
	}
	return stores.TLS(host), nil
}

// Check loads the key stores unless they are already loaded. Any error names the offending configuration key.
func (c *NodeClient) Check() error {
	_, err := c.open()
	return err
}

func (c *NodeClient) open() (*Client, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stores == nil {
		stores, err := c.read(c.conf)
		if err != nil {
			return nil, err
		}
		c.stores = stores
	}
	return c.stores, nil
}

// Reload applies conf, and rereads the key stores if they have been loaded before. If it fails, the previous stores
// stay in use.
func (c *NodeClient) Reload(conf hadoopconf.HTTPSClient) error {
	c.mu.Lock()
	needed := c.stores != nil
	c.mu.Unlock()
	var stores *Client
	if needed {
		var err error
		if stores, err = c.read(conf); err != nil {
			return err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.conf = conf
	c.stores = stores
	return nil
}

func (c *NodeClient) read(conf hadoopconf.HTTPSClient) (*Client, error) {
	if conf.Problem != "" {
		return nil, errors.New(conf.Problem)
	}
	stores, err := NewClient(ClientConfig{
		TrustStore:          storeOf(conf.TrustStore),
		KeyStore:            storeOf(conf.KeyStore),
		Verifier:            Verifier(conf.HostnameVerifier),
		TrustReloadInterval: conf.TrustReloadInterval,
		KeyReloadInterval:   conf.KeyReloadInterval,
		KeyOptional:         conf.KeyOptional,
		MaxVersion:          conf.MaxVersion,
		Logger:              c.log,
		OnKeysLoaded:        c.setNotAfter,
	})
	if err != nil {
		return nil, withConfigKey(err, conf.KeyStore, conf.TrustStore)
	}
	return stores, nil
}

// ForLocalNode returns a TLS configuration for querying the JournalNode on this machine. It does not verify the node's
// certificate, which may not cover the dialed address and may have been replaced on disk since the node started.
//
// If the node requires a client certificate, the configuration presents the certificate from ssl-client.xml, or else
// the node's own. The hint tells the operator what to configure if the node rejects that certificate.
func ForLocalNode(settings *hadoopconf.JournalNode) (config *tls.Config, hint string, err error) {
	config = &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: true}
	if !settings.HTTPS.NeedClientAuth {
		return config, "", nil
	}
	keys := settings.HTTPSClient.KeyStore
	if keys.Location == "" {
		keys = settings.HTTPS.KeyStore
	}
	client, err := NewClient(ClientConfig{KeyStore: storeOf(keys)})
	if err != nil {
		return nil, "", withConfigKey(err, keys, keys)
	}
	config.Certificates = client.TLS("").Certificates
	hint = fmt.Sprintf("the certificate of %s = '%s' was sent as the client certificate: "+
		"add that certificate to ssl.server.truststore.location, or set hadoop.ssl.require.client.cert to true and "+
		"ssl.client.keystore.location to a keystore with a trusted certificate",
		keys.Key, keys.Location)
	return config, hint, nil
}
