package ldapgroups

import (
	"sync"
	"sync/atomic"
)

// A Session holds the part of a Directory's state that survives a configuration reload.
//
// It keeps the connection of the last successful lookup open, as a fallback for when new connections fail because a
// certificate has expired or a bind password has changed. The Java JournalNode keeps working in those cases too, since
// it uses a single connection until that breaks.
//
// The zero value is ready for use. Directories may share a Session if they have the same servers and bind users.
type Session struct {
	// The indexes of the server and of the bind user that the next lookup begins with.
	serverIndex, bindUserIndex atomic.Int64
	// tlsSucceeded is set once a TLS handshake has succeeded, which proves that the servers share a protocol version
	// and a cipher with this node.
	tlsSucceeded atomic.Bool

	mu       sync.Mutex
	fallback *connection
	closed   bool
}

// Close closes the fallback connection as soon as no lookup uses it. Later lookups leave no connection open.
func (s *Session) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	s.releaseFallback()
}

// setFallback replaces the fallback connection with c.
func (s *Session) setFallback(c *connection) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	s.releaseFallback()
	s.fallback = c.retain()
}

// releaseFallback releases the fallback connection. s.mu must be held.
func (s *Session) releaseFallback() {
	if s.fallback != nil {
		s.fallback.release()
		s.fallback = nil
	}
}

// hasOpenFallback reports whether there is a fallback connection that is not known to be broken.
func (s *Session) hasOpenFallback() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.fallback != nil && !s.fallback.ldap.IsClosing()
}

// borrow returns the fallback connection, or nil if there is none. The caller must release it.
func (s *Session) borrow() *connection {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fallback == nil {
		return nil
	}
	return s.fallback.retain()
}
