package daemon

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"time"

	"gojn/internal/base/jmx"
	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/jnserver"
	"gojn/servlet"
	"gojn/storage"
)

// minStall is the least time that a NameNode may pause while it reads a segment, for instance to apply edits.
const minStall = time.Minute

// httpPorts are the ports that dfs.http.policy wants.
type httpPorts struct {
	plain, secure net.Listener // nil: not served
}

func (o Options) listenHTTP(s *hadoopconf.JournalNode) (*httpPorts, error) {
	p := &httpPorts{}
	var err error
	if s.HTTPPolicy.HTTP() {
		if p.plain, err = o.listen(s.HTTP.Listen(), s.HTTP.SocketBacklog, addressKeys("http", s.HTTP.BindHost), httpInUse); err != nil {
			return nil, err
		}
	}
	if s.HTTPPolicy.HTTPS() {
		if p.secure, err = o.listen(s.HTTPS.Listen(), s.HTTP.SocketBacklog, addressKeys("https", s.HTTPS.BindHost), httpInUse); err != nil {
			return nil, errors.Join(err, p.close())
		}
	}
	return p, nil
}

// close is for ports that are not served yet.
func (p *httpPorts) close() error {
	var errs []error
	for _, l := range []net.Listener{p.plain, p.secure} {
		if l != nil {
			errs = append(errs, l.Close())
		}
	}
	return errors.Join(errs...)
}

// advertised returns the port that other nodes are told, and its URL: HTTPS only if there is no HTTP
// (DFSUtil.getHttpClientScheme, JournalNodeHttpServer.getServerURI).
func (p *httpPorts) advertised(s *hadoopconf.JournalNode) (addr net.Addr, url string) {
	scheme, l, host := "http://", p.plain, s.HTTP.Listen().Host
	if l == nil {
		scheme, l, host = "https://", p.secure, s.HTTPS.Listen().Host
	}
	return l.Addr(), scheme + net.JoinHostPort(host, portOf(l.Addr()))
}

// logged returns the ports as attributes of a log line.
func (p *httpPorts) logged() []any {
	var attrs []any
	if p.plain != nil {
		attrs = append(attrs, "http", p.plain.Addr().String())
	}
	if p.secure != nil {
		attrs = append(attrs, "https", p.secure.Addr().String())
	}
	return attrs
}

func (d *Daemon) serveHTTP(p *httpPorts) {
	if p.plain != nil {
		d.serve("HTTP", func() error { return d.http.Serve(p.plain) }, http.ErrServerClosed)
	}
	if p.secure != nil {
		d.serve("HTTPS", func() error { return d.http.ServeTLS(p.secure, d.serverTLS.Config()) }, http.ErrServerClosed)
	}
}

// handlerConfig connects the HTTP pages with the node.
func (d *Daemon) handlerConfig(s *hadoopconf.JournalNode, conf *hadoopconf.Configuration, log *slog.Logger) servlet.Config {
	process := &jmx.Process{Name: "JournalNode", Hostname: d.info.HostName, Started: d.began,
		SessionID: s.HTTP.MetricsSession, LogLines: func() jmx.LogLines { return jmx.LogLines(logging.Of(log).Counts()) }}
	release := servlet.Hadoop34
	if !s.HTTP.ConfFormatFromAccept {
		release = servlet.Hadoop27
	}
	headers := http.Header{}
	for _, h := range s.HTTP.Headers {
		headers.Set(h.Name, h.Value)
	}
	return servlet.Config{
		Journals:     segments{d.node},
		Beans:        func() []jmx.Bean { return d.beans(process, s.HTTP) },
		Prometheus:   s.HTTP.Prometheus,
		Metrics:      d.metricsPage(),
		Page:         func() servlet.Page { return d.page(s.Security.AdminsOnly) },
		Visit:        d.visit(s.Security.AdminsOnly),
		Conf:         func() []servlet.Property { return properties(conf) },
		Health:       d.health,
		InQuorum:     d.inQuorum,
		Segments:     segments{d.node}.list,
		Bandwidth:    s.ImageTransferBandwidth,
		Release:      release,
		FrameOptions: s.HTTP.FrameOptions,
		Headers:      headers,
		FilterNaN:    s.HTTP.JMXNaNFilter,
		CopyToLocal:  true,
		// In Jetty the idle timeout is also that of a client that does not read.
		StallTimeout: max(minStall, orForever(s.HTTP.IdleTimeout)),
		Logger:       logging.Named(log, logging.HTTPServer),
		LogLevels:    logging.Of(log),
		LogDir:       s.Log.ServedDir,
		LogAliases:   s.Log.Aliases,
	}
}

func newHTTPServer(s *hadoopconf.JournalNode, pages servlet.Config, log *slog.Logger) *servlet.Server {
	conns := 0 // servlet's default
	if limit, err := descriptorLimit(); err == nil {
		conns = maxHTTPConnections(limit)
	}
	return servlet.NewServer(servlet.ServerConfig{
		Handler:        servlet.NewHandler(pages),
		MaxConns:       conns,
		IdleTimeout:    orForever(s.HTTP.IdleTimeout),
		MaxHeaderBytes: s.HTTP.MaxRequestHeaderSize,
		Logger:         logging.Named(log, logging.HTTPServer),
	})
}

// segments gives /getJournal the segments of the journals. Packages servlet and jnserver do not know each other.
type segments struct{ node *jnserver.Node }

func (s segments) Identity(_ context.Context, jid string) (storage.StorageInfo, error) {
	journal, err := s.node.Journal(jid, "")
	if err != nil {
		return storage.StorageInfo{}, err
	}
	return journal.Snapshot().Info, nil
}

func (s segments) OpenSegment(_ context.Context, jid string, first storage.TxID, inProgressOK bool) (*storage.SegmentReader, error) {
	journal, err := s.node.Journal(jid, "")
	if err != nil {
		return nil, err
	}
	return journal.OpenSegment(first, inProgressOK)
}

func (s segments) OpenCopy(_ context.Context, jid string, first storage.TxID) (*storage.SegmentReader, error) {
	journal, err := s.node.Journal(jid, "")
	if err != nil {
		return nil, err
	}
	return journal.OpenCopy(first)
}

// list is the answer of /segments. It opens no journal, which would wait for a disk.
func (s segments) list(jid string) (servlet.Segments, bool) {
	for _, j := range s.node.Journals() {
		if snapshot := j.Snapshot(); j.ID() == jid && snapshot.Formatted() {
			m, err := snapshot.Finalized()
			list := servlet.Segments{Committed: m.Committed, Finalized: make([][2]storage.TxID, len(m.Logs))}
			for i, l := range m.Logs {
				list.Finalized[i] = [2]storage.TxID{l.First, l.Last}
			}
			return list, err == nil
		}
	}
	return servlet.Segments{}, false
}
