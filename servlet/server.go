package servlet

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"
)

// ServerConfig configures a Server. Handler is required.
type ServerConfig struct {
	Handler http.Handler
	// MaxConns limits the number of open connections, and thus the memory that clients can consume. The default is 512.
	// A connection uses at most about 100 KiB, or 200 KiB with TLS. With client certificates it may use 500 KiB, since
	// up to 256 KiB of certificates are read before they are verified.
	//
	// At the limit, a new connection replaces the connection that has waited longest for a request, although each
	// connection gets one second to send its first request. If no connection can be closed, the new connection waits.
	MaxConns int
	// HeaderTimeout is how long a request's header may take to arrive. Default 60 s.
	HeaderTimeout time.Duration
	// MaxHeaderBytes limits the size of a request header (hadoop.http.max.request.header.size). The default is 64 KiB.
	// Each connection may use that much memory.
	MaxHeaderBytes int
	// IdleTimeout is how long a connection may be idle between requests. The default is 60 s. Smaller values have
	// caused NameNodes to fail while reading edits (HDFS-15719).
	IdleTimeout time.Duration
	// CloseTimeout is how long Close waits for handlers whose connections it has closed. Default 1 s.
	CloseTimeout time.Duration
	Logger       *slog.Logger // if nil, nothing is logged
}

// A Server is an HTTP server that enforces the limits in a [ServerConfig].
type Server struct {
	http         *http.Server
	conns        *connLimit
	stats        *httpStats
	closeTimeout time.Duration
	closeOnce    sync.Once
	closeErr     error
}

// maxHeaderBytes is Hadoop's default size limit for request and response headers.
const maxHeaderBytes = 64 << 10

// NewServer returns a new Server. No goroutines run until Serve or ServeTLS is called, and Shutdown or Close stops
// them.
func NewServer(conf ServerConfig) *Server {
	setDefault(&conf.MaxConns, 512)
	setDefault(&conf.HeaderTimeout, 60*time.Second)
	setDefault(&conf.MaxHeaderBytes, maxHeaderBytes)
	setDefault(&conf.IdleTimeout, 60*time.Second)
	setDefault(&conf.CloseTimeout, time.Second)
	if conf.Logger == nil {
		conf.Logger = slog.New(slog.DiscardHandler)
	}
	s := &Server{conns: newConnLimit(conf.MaxConns), closeTimeout: conf.CloseTimeout, stats: newHTTPStats(time.Now)}
	var protocols http.Protocols
	protocols.SetHTTP1(true) // HTTP/1 only, even over TLS, like Hadoop's Jetty
	s.http = &http.Server{
		Protocols:         &protocols,
		Handler:           s.stats.instrument(conf.Handler),
		ReadHeaderTimeout: conf.HeaderTimeout,
		IdleTimeout:       conf.IdleTimeout,
		MaxHeaderBytes:    conf.MaxHeaderBytes,
		ConnState:         s.conns.trackState,
		ErrorLog:          log.New(newErrorLog(conf.Logger, time.Now), "", 0),
	}
	return s
}

func setDefault[T int | time.Duration](v *T, def T) {
	if *v <= 0 {
		*v = def
	}
}

// Serve accepts and serves connections on l, and closes l when it returns. It always returns a non-nil error, which is
// http.ErrServerClosed after Shutdown or Close. Serve may be called for several listeners.
func (s *Server) Serve(l net.Listener) error {
	return s.serve(s.conns.listen(l))
}

func (s *Server) serve(l net.Listener) error {
	err := s.http.Serve(l)
	if s.conns.isStopped() {
		return http.ErrServerClosed
	}
	return err
}

// ServeTLS is like Serve, but uses TLS. Each handshake must complete within HeaderTimeout.
func (s *Server) ServeTLS(l net.Listener, conf *tls.Config) error {
	return s.serve(tls.NewListener(s.conns.listen(l), conf))
}

// Shutdown stops accepting connections, closes idle connections, and waits for requests in progress to complete. If ctx
// is done first, Shutdown returns the context's error, and the caller should call Close.
func (s *Server) Shutdown(ctx context.Context) error {
	s.conns.stop()
	return s.http.Shutdown(ctx)
}

// Close closes all connections and waits up to CloseTimeout for their handlers. It returns an error if a handler is
// still running, which usually means that a disk is hung.
func (s *Server) Close() error {
	s.closeOnce.Do(func() {
		s.conns.stop()
		returned := s.conns.closeAll(s.closeTimeout)
		s.closeErr = s.http.Close()
		if !returned {
			s.closeErr = errors.Join(s.closeErr,
				fmt.Errorf("some HTTP requests have not ended within %v of closing their connections", s.closeTimeout))
		}
	})
	return s.closeErr
}
