package daemon

import (
	"context"
	"log/slog"
	"net"
	"time"

	"gojn/internal/base/loglimit"
	"gojn/internal/cluster/nodeclient"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/ssl"
	"gojn/servlet"
)

// forever stands for "no timeout" where zero means a default.
const forever = 10 * 365 * 24 * time.Hour

// orForever is for timeouts that are off at 0 and below.
func orForever(d time.Duration) time.Duration {
	if d <= 0 {
		return forever
	}
	return d
}

// fetchers make the clients that download segments from other nodes.
type fetchers struct {
	tls   *ssl.NodeClient
	as    *nodeclient.Credentials
	dial  func(ctx context.Context, network, address string) (net.Conn, error)
	plain func(host string) // called for each download without TLS
}

func (o Options) newFetchers(s *hadoopconf.JournalNode, tls *ssl.NodeClient, as *nodeclient.Credentials, log *slog.Logger) *fetchers {
	f := &fetchers{tls: tls, as: as, dial: o.Dial}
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

// fetcher makes a client whose connect and read timeouts are both timeout; 0: none.
func (f *fetchers) fetcher(timeout time.Duration) *servlet.Fetcher {
	timeout = orForever(timeout)
	return &servlet.Fetcher{ConnectTimeout: timeout, ReadTimeout: timeout, TLS: f.tls.Config, Plain: f.plain, Dial: f.dial,
		Identify: f.as.AddTicket}
}

// newClientTLS checks the key stores at once if this node serves HTTPS, as the other nodes then do, too.
func newClientTLS(s *hadoopconf.JournalNode, log *slog.Logger) (*ssl.NodeClient, error) {
	c := ssl.NewNodeClient(s.HTTPSClient, log)
	if !s.HTTPPolicy.HTTPS() {
		return c, nil
	}
	if s.HTTPSClient.TrustStore.Location == "" {
		log.Warn("ssl.client.truststore.location is not set: other nodes' certificates are checked against the system's authorities")
	}
	return c, c.Check()
}
