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

// NodeClient is the TLS of requests to other nodes. It reads the key stores when the first request needs them, and again until that
// succeeds: a node in a cluster without HTTPS never needs them.
type NodeClient struct {
	log *slog.Logger
	expiry

	mu     sync.Mutex // also held while the key stores are read for the first time
	conf   hadoopconf.HTTPSClient
	stores *Client // nil: not read yet
}

// NewNodeClient returns a NodeClient that has read nothing yet.
func NewNodeClient(conf hadoopconf.HTTPSClient, log *slog.Logger) *NodeClient {
	return &NodeClient{conf: conf, log: log}
}

// Config returns the configuration for a connection to a host. It is the TLS of a servlet.Fetcher.
func (c *NodeClient) Config(_ context.Context, host string) (*tls.Config, error) {
	stores, err := c.open()
	if err != nil {
		return nil, err
	}
	return stores.TLS(host), nil
}

// Check reads the key stores, unless they were read before. Its error names the configuration key that is wrong.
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

// Reload reads the key stores again if they were needed before. After an error the old ones stay in use.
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
	c.conf, c.stores = conf, stores
	return nil
}

func (c *NodeClient) read(conf hadoopconf.HTTPSClient) (*Client, error) {
	if conf.Problem != "" {
		return nil, errors.New(conf.Problem)
	}
	stores, err := NewClient(ClientConfig{
		TrustStore: storeOf(conf.TrustStore), KeyStore: storeOf(conf.KeyStore), Verifier: Verifier(conf.HostnameVerifier),
		TrustReloadInterval: conf.TrustReloadInterval, KeyReloadInterval: conf.KeyReloadInterval,
		KeyOptional: conf.KeyOptional, MaxVersion: conf.MaxVersion, Surroundings: Surroundings{Logger: c.log, KeysRead: c.set},
	})
	if err != nil {
		return nil, keyError(err, conf.KeyStore, conf.TrustStore)
	}
	return stores, nil
}

// ForLocalNode is for asking the node of this machine. Its certificate is not checked: it need not be for the address that is
// asked, and may have changed on disk since the node started. If the node wants a client certificate, it gets that of
// ssl-client.xml or else its own; hint says what to configure if the node refuses that one.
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
		return nil, "", keyError(err, keys, keys)
	}
	config.Certificates = client.TLS("").Certificates
	hint = fmt.Sprintf("the certificate of %s = '%s' was sent: ssl.server.truststore.location must trust it for clients, "+
		"or set hadoop.ssl.require.client.cert to true and ssl.client.keystore.location to a store whose certificate it trusts",
		keys.Key, keys.Location)
	return config, hint, nil
}
