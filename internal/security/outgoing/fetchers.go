package outgoing

import (
	"context"
	"log/slog"
	"net"
	"time"

	"gojn/internal/base/dns"
	"gojn/internal/base/loglimit"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/ssl"
	"gojn/servlet"
)

// Dial opens a connection.
type Dial = func(ctx context.Context, network, address string) (net.Conn, error)

// Fetchers make the clients that download segments from other nodes.
type Fetchers struct {
	tls   *ssl.NodeClient
	as    *Credentials
	dial  Dial
	plain func(host string) // called for each download without TLS
}

// NewFetchers returns them for a node. dial may be nil.
func NewFetchers(s *hadoopconf.JournalNode, tls *ssl.NodeClient, as *Credentials, dial Dial, log *slog.Logger) *Fetchers {
	if dial == nil {
		dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			return dns.Shared.Dial(ctx, network, address, 0)
		}
	}
	f := &Fetchers{tls: tls, as: as, dial: dial}
	if !s.HTTPPolicy.HTTP() {
		// As in Java it is fetched all the same: nodes are changed to HTTPS one after the other.
		once := loglimit.New(log, 24*time.Hour, 100, time.Now)
		f.plain = func(host string) {
			once.Log(slog.LevelWarn, host,
				"segments are downloaded over plain HTTP from a node, although dfs.http.policy is HTTPS_ONLY here", "host", host)
		}
	}
	return f
}

// Fetcher makes a client whose connect and read timeouts are both timeout; 0: none.
func (f *Fetchers) Fetcher(timeout time.Duration) *servlet.Fetcher {
	timeout = hadoopconf.OrForever(timeout)
	fetcher := &servlet.Fetcher{ConnectTimeout: timeout, ReadTimeout: timeout, TLS: f.tls.Config, Plain: f.plain, Dial: f.dial}
	if f.as != nil { // without Kerberos edits are for all
		fetcher.Identify = f.as.AddTicket
	}
	return fetcher
}

// NewTLS checks the key stores at once if this node serves HTTPS, as the other nodes then do, too.
func NewTLS(s *hadoopconf.JournalNode, log *slog.Logger) (*ssl.NodeClient, error) {
	c := ssl.NewNodeClient(s.HTTPSClient, log)
	if !s.HTTPPolicy.HTTPS() {
		return c, nil
	}
	if s.HTTPSClient.TrustStore.Location == "" {
		log.Warn("ssl.client.truststore.location is not set: other nodes' certificates are checked against the system's authorities")
	}
	return c, c.Check()
}
