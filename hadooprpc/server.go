package hadooprpc

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"gojn/internal/base/logging"
)

// A Server serves Hadoop IPC version 9. Set Config and register all protocols before calling any other method; the
// configuration is copied on first use. All methods except Register are safe for concurrent use.
type Server struct {
	Config

	once         sync.Once // initializes this group of fields, which do not change afterwards
	cfg          Config    // Config with defaults
	protocols    map[string]*Protocol
	startTime    time.Time        // zero point of the clock method
	limitedLog   *logging.Limited // rate-limits messages that clients can trigger at will
	memory       *memoryLimiter
	scheduler    *scheduler
	ctx          context.Context // passed to handlers; canceled by Close
	cancel       context.CancelFunc
	acceptCtx    context.Context // canceled by Shutdown and Close, after which no calls are admitted
	cancelAccept context.CancelFunc

	idleScanOnce  sync.Once      // starts scanIdle
	tasks         sync.WaitGroup // tracks the goroutines for connections, calls and scanIdle
	responseBytes atomic.Int64   // memory held by responses that have yet to be written

	mu          sync.Mutex
	listeners   map[net.Listener]struct{}
	conns       map[*conn]struct{}
	refused     int64          // number of connections refused because too many were open
	connsByUser map[string]int // number of open connections per short user name, excluding anonymous ones
}

// Register adds a protocol. Like http.Handle, it panics if the name is invalid or already registered. It must not be
// called after Serve.
func (s *Server) Register(p *Protocol) {
	if p.Name == "" || p.Name == MetaProtocol {
		panic("hadooprpc: bad protocol name " + p.Name)
	}
	if _, taken := s.protocols[p.Name]; taken {
		panic("hadooprpc: protocol registered twice: " + p.Name)
	}
	if s.protocols == nil {
		s.protocols = map[string]*Protocol{}
	}
	s.protocols[p.Name] = p
}

func (s *Server) init() {
	s.once.Do(func() {
		s.cfg = s.EnsureDefaults()
		if s.protocols == nil {
			s.protocols = map[string]*Protocol{}
		}
		s.protocols[MetaProtocol] = s.metaService()
		s.startTime = time.Now()
		s.limitedLog = logging.NewLimited(s.cfg.Logger, time.Minute, 1024, time.Now)
		s.memory = newMemoryLimiter(&s.cfg)
		s.scheduler = &scheduler{handlers: s.cfg.Handlers, maxRunning: s.cfg.MaxRunning, keys: map[string]*queue{}}
		s.ctx, s.cancel = context.WithCancel(context.Background())
		s.acceptCtx, s.cancelAccept = context.WithCancel(s.ctx)
		s.listeners = map[net.Listener]struct{}{}
		s.conns = map[*conn]struct{}{}
		s.connsByUser = map[string]int{}
	})
}

// clock returns the monotonic time in nanoseconds since the server was initialized. The result is never 0.
func (s *Server) clock() int64 { return int64(time.Since(s.startTime)) + 1 }

// logClient logs an event caused by a client, at most once a minute for each host and message.
func (s *Server) logClient(remote net.Addr, level slog.Level, message string, args ...any) {
	s.limitedLog.Log(level, message+" "+addressOf(remote), message, append([]any{"remote", remote}, args...)...)
}

// Serve accepts connections on l until the server is stopped or l is closed. It always closes l and returns a non-nil
// error, which is ErrServerClosed after Shutdown or Close. Serve may be called concurrently for several listeners.
//
// Serve retries after any other Accept error, as Java's Server.Listener does, pausing for up to a second. A shortage of
// file descriptors or kernel memory may be temporary, and accept(2) also reports network errors that affect only the
// new connection.
func (s *Server) Serve(l net.Listener) error {
	s.init()
	defer func() { _ = l.Close() }()
	if !s.addListener(l) {
		return ErrServerClosed
	}
	defer s.removeListener(l)
	var pause time.Duration
	for {
		nc, err := l.Accept()
		if err == nil {
			pause = 0
			s.accept(nc)
			continue
		}
		if s.acceptCtx.Err() != nil {
			return ErrServerClosed
		}
		if errors.Is(err, net.ErrClosed) {
			return fmt.Errorf("hadooprpc: accept: %w", err)
		}
		pause = min(max(2*pause, 5*time.Millisecond), time.Second)
		address := l.Addr().String()
		s.limitedLog.Log(slog.LevelWarn, "accept "+address, "a connection cannot be accepted", "address", address, "error", err,
			"remedy", "raise the open file limit (LimitNOFILE)")
		select {
		case <-time.After(pause):
		case <-s.acceptCtx.Done():
		}
	}
}

func (s *Server) accept(nc net.Conn) {
	if t, ok := nc.(*net.TCPConn); ok {
		_ = t.SetNoDelay(true)
		_ = t.SetKeepAlive(true)
	}
	c := newConn(s, nc)
	s.mu.Lock()
	open := len(s.conns)
	limit := 0 // the connection limit that was reached, if any
	switch {
	case s.acceptCtx.Err() != nil:
		s.mu.Unlock()
		c.abort(ErrServerClosed)
		return
	case s.cfg.MaxConnections > 0 && open >= s.cfg.MaxConnections:
		limit = s.cfg.MaxConnections
	case s.cfg.MakeRoomAt > 0 && open >= s.cfg.MakeRoomAt:
		if !s.evictLongestIdle() {
			limit = s.cfg.MakeRoomAt
		}
	}
	if limit > 0 {
		s.refused++
		s.mu.Unlock()
		s.logClient(c.remote, slog.LevelWarn, "connection refused: too many are open", "limit", limit,
			"remedy", "find the client that opens them, or raise ipc.server.max.connections")
		c.abort(errTooManyConns)
		return
	}
	s.conns[c] = struct{}{}
	s.tasks.Add(1)
	s.mu.Unlock()
	s.cfg.Observer.ConnOpened(c.remote)
	go func() {
		defer s.tasks.Done()
		c.serve()
	}()
}

var errTooManyConns = errors.New("refused: too many connections")

// removeConn removes a closed connection from the server's connection set and per-user counts.
func (s *Server) removeConn(c *conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.conns, c)
	if user := c.identity.ShortUser; user != "" {
		s.connsByUser[user]--
		if s.connsByUser[user] == 0 {
			delete(s.connsByUser, user)
		}
	}
}

// addUserConn increments the number of open connections for user, unless user is empty.
func (s *Server) addUserConn(user string) {
	if user == "" {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.connsByUser[user]++
}

// Users returns the number of open connections per short user name, excluding anonymous connections (Java's
// Server.ConnectionManager.getUserToConnectionsMap). The caller may modify the returned map.
func (s *Server) Users() map[string]int {
	s.init()
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.connsByUser)
}

func (s *Server) addListener(l net.Listener) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.acceptCtx.Err() != nil {
		return false
	}
	s.idleScanOnce.Do(func() { s.tasks.Go(s.scanIdle) })
	s.listeners[l] = struct{}{}
	return true
}

func (s *Server) removeListener(l net.Listener) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.listeners, l)
}

// openConns returns a snapshot of the open connections.
func (s *Server) openConns() []*conn {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.conns))
}

// stopAccepting closes the listeners and makes the server refuse new connections and calls.
func (s *Server) stopAccepting() {
	s.init()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cancelAccept()
	for l := range s.listeners {
		_ = l.Close()
	}
}

// Shutdown stops the server gracefully. It stops accepting connections and calls, waits for outstanding calls to send
// their responses, and closes the connections. If ctx is done first, Shutdown calls Close and returns the context's
// error. If it returns nil, all of the server's goroutines have finished.
func (s *Server) Shutdown(ctx context.Context) error {
	s.stopAccepting()
	for _, c := range s.openConns() {
		c.drain()
	}
	err := s.Wait(ctx)
	s.Close()
	return err
}

// Close immediately closes all listeners and connections and drops queued calls. It does not wait for running handlers;
// use Wait for that.
func (s *Server) Close() {
	s.stopAccepting()
	s.cancel()
	for _, c := range s.openConns() {
		c.abort(ErrServerClosed)
	}
}

// Wait blocks until all of the server's goroutines have finished. If ctx is done first, it returns the context's error.
// Call Wait after Shutdown or Close.
func (s *Server) Wait(ctx context.Context) error {
	s.init()
	done := make(chan struct{})
	go func() {
		s.tasks.Wait()
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Stats returns the server's current statistics.
func (s *Server) Stats() Stats {
	s.init()
	s.mu.Lock()
	n := len(s.conns)
	refused := s.refused
	s.mu.Unlock()
	queued, running := s.scheduler.counts()
	return Stats{
		Connections: n, Queued: queued, Running: running,
		RequestBytes: s.memory.used.Load(), AnswerBytes: s.responseBytes.Load(),
		Refused: refused,
	}
}
