package daemon

import (
	"errors"
	"log/slog"
	"net"
	"net/http"
	"time"

	"gojn/internal/base/compat"
	"gojn/internal/base/jmx"
	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/jnserver"
	"gojn/jnserver/health"
	"gojn/servlet"
)

// httpStallTimeout returns how long a NameNode may pause, for example for garbage collection, before it sends an HTTP
// request or while it downloads a segment. As in Jetty, this is the configured idle timeout. However, the result is at
// least Hadoop's default, because lower values have broken NameNodes (HDFS-15719). When gojn imitates Hadoop 2, the
// result is at least Jetty 6's fixed timeout.
func httpStallTimeout(s *hadoopconf.JournalNode) time.Duration {
	minimum := time.Minute
	if compat.Jetty6.In(s.Release) {
		minimum = 200 * time.Second
	}
	return max(minimum, hadoopconf.OrForever(s.HTTP.IdleTimeout))
}

// httpListeners holds the listeners that dfs.http.policy enables.
type httpListeners struct {
	plain, secure net.Listener // nil if disabled
}

func (o Options) listenHTTP(s *hadoopconf.JournalNode) (*httpListeners, error) {
	p := &httpListeners{}
	var err error
	if s.HTTPPolicy.HTTP() {
		if p.plain, err = HTTPPort(s).Open(o.Listen); err != nil {
			return nil, err
		}
	}
	if s.HTTPPolicy.HTTPS() {
		if p.secure, err = HTTPSPort(s).Open(o.Listen); err != nil {
			return nil, errors.Join(err, p.close())
		}
	}
	return p, nil
}

// close closes the listeners. It is used when startup fails before the server takes them over.
func (p *httpListeners) close() error {
	var errs []error
	for _, l := range []net.Listener{p.plain, p.secure} {
		if l != nil {
			errs = append(errs, l.Close())
		}
	}
	return errors.Join(errs...)
}

// advertisedAddress returns the address and URL that the node advertises to NameNodes and peers. It chooses HTTPS only
// if plain HTTP is disabled (DFSUtil.getHttpClientScheme, JournalNodeHttpServer.getServerURI).
func (p *httpListeners) advertisedAddress(s *hadoopconf.JournalNode) (addr net.Addr, url string) {
	scheme := "http://"
	l := p.plain
	host := s.HTTP.Listen().Host
	if l == nil {
		scheme = "https://"
		l = p.secure
		host = s.HTTPS.Listen().Host
	}
	return l.Addr(), scheme + net.JoinHostPort(host, portOf(l.Addr()))
}

// logAttrs returns the listeners' addresses as log attributes.
func (p *httpListeners) logAttrs() []any {
	var attrs []any
	if p.plain != nil {
		attrs = append(attrs, "http", p.plain.Addr().String())
	}
	if p.secure != nil {
		attrs = append(attrs, "https", p.secure.Addr().String())
	}
	return attrs
}

func (d *Daemon) serveHTTP(p *httpListeners) {
	if p.plain != nil {
		d.serve("HTTP", func() error { return d.http.Serve(p.plain) }, http.ErrServerClosed)
	}
	if p.secure != nil {
		d.serve("HTTPS", func() error { return d.http.ServeTLS(p.secure, d.serverTLS.Config()) }, http.ErrServerClosed)
	}
}

// handlerConfig returns the configuration that connects the HTTP endpoints to the node.
func (d *Daemon) handlerConfig(
	s *hadoopconf.JournalNode, conf *hadoopconf.Configuration, log *slog.Logger,
) servlet.Config {
	process := &jmx.Process{
		Name:      "JournalNode",
		Hostname:  d.info.HostName,
		Started:   d.startTime,
		SessionID: s.HTTP.MetricsSession,
		LogLines:  func() jmx.LogLines { return jmx.LogLines(logging.FromLogger(log).Counts()) },
	}
	headers := http.Header{}
	for _, h := range s.HTTP.Headers {
		headers.Set(h.Name, h.Value)
	}
	return servlet.Config{
		Journals:          segmentSource{d.node},
		Beans:             func() []jmx.Bean { return d.beans(process, s.HTTP) },
		BeansFor:          d.beansFor,
		Prometheus:        s.HTTP.Prometheus,
		Metrics:           d.nodeMetrics.Handler(),
		Page:              func() servlet.Page { return d.reporter.Page(s.Security.AdminsOnly) },
		Visit:             d.pageViewHook(s.Security.AdminsOnly),
		Conf:              func() []servlet.Property { return confProperties(conf) },
		Health:            func(jid string) health.Node { return d.reporter.Health(jnserver.Selection(jid)) },
		InQuorum:          d.reporter.InQuorum,
		Segments:          segmentSource{d.node}.list,
		Bandwidth:         s.ImageTransferBandwidth,
		UnlimitedIfUrgent: s.ImageTransferBandwidth == hadoopconf.DefaultImageTransferBandwidth,
		Release:           s.Release,
		FrameOptions:      s.HTTP.FrameOptions,
		Headers:           headers,
		FilterNaN:         s.HTTP.JMXNaNFilter,
		CopyToLocal:       true,
		StallTimeout:      httpStallTimeout(s),
		Logger:            logging.Named(log, logging.HTTPServer),
		LogLevels:         logging.FromLogger(log),
		LogDir:            s.Log.ServedDir,
		LogAliases:        s.Log.FollowSymlinks,
	}
}

func newHTTPServer(s *hadoopconf.JournalNode, handlerConf servlet.Config, log *slog.Logger) *servlet.Server {
	conns := 0 // zero selects the server's default
	if limit, err := descriptorLimit(); err == nil {
		conns = maxHTTPConnections(limit)
	}
	return servlet.NewServer(servlet.ServerConfig{
		Handler:        servlet.NewHandler(handlerConf),
		MaxConns:       conns,
		HeaderTimeout:  httpStallTimeout(s),
		IdleTimeout:    hadoopconf.OrForever(s.HTTP.IdleTimeout),
		MaxHeaderBytes: s.HTTP.MaxRequestHeaderSize,
		Logger:         logging.Named(log, logging.HTTPServer),
	})
}

// pageViewHook returns the function that polls the peers when someone views the web UI. It returns nil if adminsOnly is
// set, because the web UI then omits the peers.
func (d *Daemon) pageViewHook(adminsOnly bool) func(jid string) {
	if adminsOnly {
		return nil
	}
	return d.peerWatch.RefreshForPage
}
