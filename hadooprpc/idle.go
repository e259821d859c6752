package hadooprpc

import (
	"errors"
	"log/slog"
	"time"
)

var (
	errIdle    = errors.New("closed: idle")
	errEvicted = errors.New("closed to make room for a new connection: this one was idle the longest")
)

// scanIdle periodically closes idle connections until the server stops, like Java's Server.ConnectionManager.
func (s *Server) scanIdle() {
	if s.cfg.IdleScanInterval < 0 || s.cfg.MaxIdleTime < 0 {
		return
	}
	tick := time.NewTicker(s.cfg.IdleScanInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			s.closeIdle()
		case <-s.acceptCtx.Done():
			return
		}
	}
}

// closeIdle closes up to KillMax connections that have no calls in progress and have sent nothing for twice
// MaxIdleTime. It does nothing if fewer than IdleThreshold connections are open.
func (s *Server) closeIdle() {
	open := s.openConns()
	if len(open) < s.cfg.IdleThreshold {
		return
	}
	closed := 0
	for _, c := range open {
		if closed == s.cfg.KillMax {
			break
		}
		idleTime := time.Duration(s.clock() - c.lastRead.Load())
		if idleTime <= 2*s.cfg.MaxIdleTime {
			continue
		}
		if c.closeIfIdle(errIdle) {
			closed++
		}
	}
	if closed > 0 {
		s.cfg.Logger.Info("closed idle connections", "count", closed, "open", len(open))
	}
}

// evictLongestIdle closes the connection that has been idle longest and reports whether it closed one. It skips connections
// that are marked as writers or have a call in progress. The caller must hold s.mu.
func (s *Server) evictLongestIdle() bool {
	var oldest *conn
	for c := range s.conns {
		older := oldest == nil || c.lastRead.Load() < oldest.lastRead.Load()
		if older && c.writerKeyCount.Load() == 0 && c.isIdle() {
			oldest = c
		}
	}
	if oldest == nil {
		return false
	}
	if !oldest.closeIfIdle(errEvicted) {
		return false
	}
	s.limitedLog.Log(slog.LevelWarn, "evict", "too many connections: silent ones are closed to make room for others",
		"limit", s.cfg.MakeRoomAt, "remedy", "raise the open file limit (LimitNOFILE)")
	return true
}

func (c *conn) isIdle() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.calls == 0 && c.closeErr == nil
}

// closeIfIdle closes the connection unless a call is in progress, and reports whether it did so.
func (c *conn) closeIfIdle(cause error) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.calls > 0 || c.closeErr != nil {
		return false
	}
	c.abortLocked(cause)
	return true
}
