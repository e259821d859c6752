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
	// MaxConns bounds the open connections, and with them the memory that clients can take: at worst about 100 KiB each, 200 KiB
	// over TLS, and 500 KiB where clients must show certificates, of which 256 KiB are read before any is verified. Default 512.
	// For a new connection above that, the one is closed that has waited longest for a request, but a new one not within
	// its first second; if none waits, the new connection does.
	MaxConns int
	// HeaderTimeout is how long a request's header may take to arrive. Default 60 s.
	HeaderTimeout time.Duration
	// MaxHeaderBytes bounds a request's header (hadoop.http.max.request.header.size). Default 64 KiB. Each connection may take
	// that much memory.
	MaxHeaderBytes int
	// IdleTimeout closes a connection between requests. Default 60 s; smaller values than that have broken NameNodes that
	// read edits (HDFS-15719).
	IdleTimeout time.Duration
	// CloseTimeout is how long Close waits for handlers whose connections it has closed. Default 1 s.
	CloseTimeout time.Duration
	Logger       *slog.Logger // default: discard
}

// Server is an http.Server with the limits of its config. Serve blocks and always returns an error, http.ErrServerClosed after
// Shutdown or Close.
type Server struct {
	http         *http.Server
	conns        *connLimit
	stats        *httpStats
	closeTimeout time.Duration
	closeOnce    sync.Once
	closeErr     error
}

// maxHeaderBytes is Hadoop's default for the header of a request and of a response.
const maxHeaderBytes = 64 << 10

// NewServer makes a server. It starts no goroutine; Serve does, and Shutdown or Close ends them.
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
	protocols.SetHTTP1(true) // what Jetty speaks; over TLS too
	s.http = &http.Server{
		Protocols:         &protocols,
		Handler:           s.stats.count(conf.Handler),
		ReadHeaderTimeout: conf.HeaderTimeout,
		IdleTimeout:       conf.IdleTimeout,
		MaxHeaderBytes:    conf.MaxHeaderBytes,
		ConnState:         s.conns.observe,
		ErrorLog:          log.New(newErrorLog(conf.Logger, time.Now), "", 0),
	}
	return s
}

func setDefault[T int | time.Duration](v *T, def T) {
	if *v <= 0 {
		*v = def
	}
}

// Serve answers the connections of l until Shutdown or Close, and closes l. It may be called for several listeners.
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

// ServeTLS is Serve over TLS. A handshake must end within HeaderTimeout.
func (s *Server) ServeTLS(l net.Listener, conf *tls.Config) error {
	return s.serve(tls.NewListener(s.conns.listen(l), conf))
}

// Shutdown stops accepting, closes the connections without a request, and waits until the others are answered. If ctx ends
// before, it returns its error; Close then closes what is left.
func (s *Server) Shutdown(ctx context.Context) error {
	s.conns.stop()
	return s.http.Shutdown(ctx)
}

// Close closes all connections and waits up to CloseTimeout for their handlers. An error means that one has not returned, mostly
// because its disk does not respond.
func (s *Server) Close() error {
	s.closeOnce.Do(func() {
		s.conns.stop()
		returned := s.conns.closeAll(s.closeTimeout)
		s.closeErr = s.http.Close()
		if !returned {
			s.closeErr = errors.Join(s.closeErr,
				fmt.Errorf("HTTP requests are still in progress %v after their connections were closed", s.closeTimeout))
		}
	})
	return s.closeErr
}
