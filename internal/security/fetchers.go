package security

import (
	"context"
	"log/slog"
	"net"
	"time"

	"gojn/internal/base/dns"
	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/ssl"
	"gojn/servlet"
)

// A Dial function opens a network connection, like net.Dialer.DialContext.
type Dial = func(ctx context.Context, network, address string) (net.Conn, error)

// Fetchers creates the HTTP clients that download segments from other nodes.
type Fetchers struct {
	tls         *ssl.NodeClient
	creds       *Credentials
	dial        Dial
	onPlainHTTP func(host string) // if not nil, called for each download without TLS
}

// NewFetchers returns a Fetchers for a node with settings s. If dial is nil, connections are opened through the shared
// DNS cache.
func NewFetchers(s *hadoopconf.JournalNode, tls *ssl.NodeClient, creds *Credentials, dial Dial, log *slog.Logger) *Fetchers {
	if dial == nil {
		dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			return dns.Shared.Dial(ctx, network, address, 0)
		}
	}
	f := &Fetchers{tls: tls, creds: creds, dial: dial}
	if !s.HTTPPolicy.HTTP() {
		// As in Java, plain HTTP downloads are still allowed, because a cluster switches to HTTPS one node at a time.
		once := logging.NewLimited(log, 24*time.Hour, 100, time.Now)
		f.onPlainHTTP = func(host string) {
			once.Log(slog.LevelWarn, host,
				"segments are downloaded over plain HTTP from a node, although dfs.http.policy is HTTPS_ONLY here", "host", host,
				"remedy", "change that node to HTTPS")
		}
	}
	return f
}

// Fetcher returns a client that applies timeout to both connecting and reading. Zero means no timeout.
func (f *Fetchers) Fetcher(timeout time.Duration) *servlet.Fetcher {
	timeout = hadoopconf.OrForever(timeout)
	fetcher := &servlet.Fetcher{
		ConnectTimeout: timeout,
		ReadTimeout:    timeout,
		TLS:            f.tls.Config,
		Plain:          f.onPlainHTTP,
		Dial:           f.dial,
	}
	if f.creds != nil { // without Kerberos, anyone may download edits
		fetcher.Identify = f.creds.AddTicket
	}
	return fetcher
}

// NewClientTLS returns the TLS client for requests to other nodes. If this node serves HTTPS, its peers presumably do too, so
// NewClientTLS checks the key stores immediately.
func NewClientTLS(s *hadoopconf.JournalNode, log *slog.Logger) (*ssl.NodeClient, error) {
	c := ssl.NewNodeClient(s.HTTPSClient, log)
	if !s.HTTPPolicy.HTTPS() {
		return c, nil
	}
	if s.HTTPSClient.TrustStore.Location == "" {
		log.Warn("ssl.client.truststore.location is not set: other nodes' certificates are checked against the system's CAs")
	}
	return c, c.Check()
}
