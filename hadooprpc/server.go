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

	"gojn/internal/base/loglimit"
)

// Server serves Hadoop IPC version 9. The configuration is copied at the first Serve; Register must come before. All methods may be
// called from any goroutine.
type Server struct {
	Config

	once      sync.Once // for the fields up to tasks, which are fixed afterwards
	cfg       Config    // Config with defaults
	protocols map[string]*Protocol
	began     time.Time        // what clock counts from
	limited   *loglimit.Logger // for lines that clients can cause as often as they like
	memory    *memory
	queues    *queues
	ctx       context.Context // ends at Close; handlers get it
	cancel    context.CancelFunc
	admission context.Context // ends at Shutdown and Close: no further call is taken
	stop      context.CancelFunc

	scan    sync.Once      // starts scanIdle
	tasks   sync.WaitGroup // connections, calls, and the scan for idle connections
	answers atomic.Int64   // bytes of the answers that wait for their clients

	mu        sync.Mutex
	listeners map[net.Listener]struct{}
	conns     map[*conn]struct{}
	refused   int64          // connections that a limit kept out
	users     map[string]int // connections by short user name, of those that have named one
}

// Register adds a protocol. It panics if the name is taken, which is a mistake of the program, like http.Handle. It must not be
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
		s.began = time.Now()
		s.limited = loglimit.New(s.cfg.Logger, time.Minute, 1024, time.Now)
		s.memory = newMemory(&s.cfg)
		s.queues = &queues{handlers: s.cfg.Handlers, maxRunning: s.cfg.MaxRunning, keys: map[string]*queue{}}
		s.ctx, s.cancel = context.WithCancel(context.Background())
		s.admission, s.stop = context.WithCancel(s.ctx)
		s.listeners = map[net.Listener]struct{}{}
		s.conns = map[*conn]struct{}{}
		s.users = map[string]int{}
	})
}

// clock is the time since the server began, in nanoseconds and never 0. Setting the wall clock does not change it.
func (s *Server) clock() int64 { return int64(time.Since(s.began)) + 1 }

// logClient logs what a client has caused, once a minute for each client and message.
func (s *Server) logClient(remote net.Addr, level slog.Level, message string, args ...any) {
	s.limited.Log(level, message+" "+addressOf(remote), message, append([]any{"remote", remote}, args...)...)
}

// Serve accepts connections from l until the server is stopped or l is closed, and closes l. It always returns an error that is not
// nil, ErrServerClosed after Shutdown or Close. After any other error of Accept it tries again after a pause, as Java's
// Server.Listener does: descriptors or kernel memory may lack for a while, and accept(2) passes on errors of the network. Several
// listeners may be served at a time.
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
		if s.admission.Err() != nil {
			return ErrServerClosed
		}
		if errors.Is(err, net.ErrClosed) {
			return fmt.Errorf("hadooprpc: accept: %w", err)
		}
		pause = min(max(2*pause, 5*time.Millisecond), time.Second)
		address := l.Addr().String()
		s.limited.Log(slog.LevelWarn, "accept "+address, "a connection cannot be accepted", "address", address, "error", err)
		select {
		case <-time.After(pause):
		case <-s.admission.Done():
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
	open, limit := len(s.conns), 0 // limit is the one that is reached
	switch {
	case s.admission.Err() != nil:
		s.mu.Unlock()
		c.cut(ErrServerClosed)
		return
	case s.cfg.MaxConnections > 0 && open >= s.cfg.MaxConnections:
		limit = s.cfg.MaxConnections
	case s.cfg.MakeRoomAt > 0 && open >= s.cfg.MakeRoomAt && !s.evictOldest():
		limit = s.cfg.MakeRoomAt
	}
	if limit > 0 {
		s.refused++
		s.mu.Unlock()
		s.logClient(c.remote, slog.LevelWarn, "connection refused: too many are open", "limit", limit)
		c.cut(errTooMany)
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

var errTooMany = errors.New("refused: too many connections")

// forget is the last act of a connection.
func (s *Server) forget(c *conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.conns, c)
	if user := c.identity.ShortUser; user != "" {
		if s.users[user]--; s.users[user] == 0 {
			delete(s.users, user)
		}
	}
}

// countUser counts a connection whose user is known now.
func (s *Server) countUser(user string) {
	if user == "" {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.users[user]++
}

// Users returns how many of the open connections each user has, by the user's short name; anonymous connections are left out (Java
// Server.ConnectionManager.getUserToConnectionsMap). The map is the caller's.
func (s *Server) Users() map[string]int {
	s.init()
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.users)
}

func (s *Server) addListener(l net.Listener) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.admission.Err() != nil {
		return false
	}
	s.scan.Do(func() { s.tasks.Go(s.scanIdle) })
	s.listeners[l] = struct{}{}
	return true
}

func (s *Server) removeListener(l net.Listener) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.listeners, l)
}

// open returns the open connections.
func (s *Server) open() []*conn {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.conns))
}

// stopAccepting closes the listeners. From then on no connection and no call is taken.
func (s *Server) stopAccepting() {
	s.init()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stop()
	for l := range s.listeners {
		_ = l.Close()
	}
}

// Shutdown stops accepting and reading, lets the calls that were read finish, sends their answers, and closes the connections. If
// ctx ends first the rest is cut as by Close and its error is returned. On success nothing of the server runs afterwards.
func (s *Server) Shutdown(ctx context.Context) error {
	s.stopAccepting()
	for _, c := range s.open() {
		c.drain()
	}
	err := s.Wait(ctx)
	s.Close()
	return err
}

// Close stops accepting and cuts the connections. Calls that wait do not run. Close does not wait for those that run; Wait does.
func (s *Server) Close() {
	s.stopAccepting()
	s.cancel()
	for _, c := range s.open() {
		c.cut(ErrServerClosed)
	}
}

// Wait returns when nothing of the server runs, or with ctx's error. It is meant for after Shutdown or Close.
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

// Stats returns the gauges of this moment.
func (s *Server) Stats() Stats {
	s.init()
	s.mu.Lock()
	n, refused := len(s.conns), s.refused
	s.mu.Unlock()
	queued, running := s.queues.counts()
	return Stats{
		Connections: n, Queued: queued, Running: running,
		RequestBytes: s.memory.used.Load(), AnswerBytes: s.answers.Load(),
		Refused: refused,
	}
}
