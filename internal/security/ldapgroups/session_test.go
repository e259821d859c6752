package ldapgroups_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/ldapgroups"
	"gojn/internal/testing/certtest"
)

// A sessionFixture is a fake server and a Session that holds an open connection to it. Its cleanup waits until all
// connections are closed.
type sessionFixture struct {
	server
	conf    hadoopconf.LDAP
	session ldapgroups.Session
	log     strings.Builder
	silent  atomic.Bool // new connections get no response
	// Once frozen is set, the first connection reports its next request on held, and delays it until thaw is called.
	frozen atomic.Bool
	held   chan struct{}
	thaw   func()
}

type hookedConn struct {
	net.Conn
	afterRead func()
}

func (c hookedConn) Read(p []byte) (int, error) {
	defer c.afterRead()
	return c.Conn.Read(p)
}

func newSessionFixture(t *testing.T) *sessionFixture {
	t.Helper()
	thawed, thaw := context.WithCancel(t.Context())
	s := &sessionFixture{entries: maps.Clone(people), held: make(chan struct{}, 1), thaw: thaw}
	large := []entry{{"dn": {"uid=large"}, "photo": {strings.Repeat("x", 1<<20)}}}
	s.entries["(uid=large)"] = large
	s.entries["(uid=huge)"] = slices.Repeat(large, 3)
	s.entries["(uid=broken)"] = []entry{{"dn": {"uid=broken"}}}
	s.entries["(&(objectClass=group)(member=uid=broken))"] = []entry{{"dn": {"cn=nameless"}}}
	var accepted, closed atomic.Int32
	s.conf = settings(listen(t, func(conn net.Conn) {
		defer closed.Add(1)
		switch {
		case accepted.Add(1) == 1:
			s.serve(hookedConn{conn, func() {
				if s.frozen.Swap(false) {
					s.held <- struct{}{}
					<-thawed.Done()
				}
			}})
		case s.silent.Load():
			hang(conn)
		default:
			s.serve(conn)
		}
	}))
	t.Cleanup(func() {
		s.session.Close()
		for closed.Load() < accepted.Load() {
			time.Sleep(time.Millisecond)
		}
	})
	wantGroups(t, t.Context(), s.directory("right"), "One")
	return s
}

func (s *sessionFixture) directory(password string) *ldapgroups.Directory {
	conf := s.conf
	conf.BindUsers = []hadoopconf.LDAPUser{{Name: "cn=reader", Password: password}}
	return ldapgroups.New(conf, &s.session, slog.New(slog.NewTextHandler(&s.log, nil)))
}

// wantFailure checks how a lookup fails while the server rejects new binds.
func (s *sessionFixture) wantFailure(t *testing.T, ctx context.Context, user, words string, asInJava bool) {
	t.Helper()
	_, err := s.directory("wrong").Groups(ctx, user)
	if !strings.Contains(fmt.Sprint(err), words) || ldapgroups.FailsInJavaToo(err) != asInJava {
		t.Errorf("got %v; want %q, as in Java: %t", err, words, asInJava)
	}
}

func TestRejectedHandshakeUsesKeptConnection(t *testing.T) {
	valid, ca := certtest.Issue(t, "ldap", "127.0.0.1", time.Now().Add(time.Hour))
	expired, _ := certtest.Issue(t, "ldap", "127.0.0.1", time.Now().Add(-time.Hour))
	var used atomic.Bool
	conf := settings(listen(t, func(conn net.Conn) {
		file := valid
		if used.Swap(true) {
			file = expired
		}
		certificate, _ := tls.LoadX509KeyPair(file, file)
		(&server{entries: people}).serve(tls.Server(conn, &tls.Config{Certificates: []tls.Certificate{certificate}}))
	}))
	conf.Servers[0].TLS = true
	conf.TLS.TrustStore = hadoopconf.KeyStore{Location: ca, Type: "pem"}
	var session ldapgroups.Session
	defer session.Close()
	for range 3 {
		wantGroups(t, t.Context(), ldapgroups.New(conf, &session, slog.New(slog.DiscardHandler)), "One")
	}
}

func TestSizeLimitAppliesPerLookup(t *testing.T) {
	s := newSessionFixture(t)
	for range 3 {
		if _, err := s.directory("wrong").Groups(t.Context(), "large"); err != nil {
			t.Error(err)
		}
	}
	s.wantFailure(t, t.Context(), "huge", "longer than", false)
}

func TestIdleConnectionDoesNotTimeOut(t *testing.T) {
	s := newSessionFixture(t)
	// Find a timeout that is long enough for this machine.
	for s.conf.ReadTimeout = 50 * time.Millisecond; ; s.conf.ReadTimeout *= 2 {
		if _, err := s.directory("right").Groups(t.Context(), "ann"); err == nil {
			break
		}
	}
	time.Sleep(2 * s.conf.ReadTimeout)
	s.conf.ReadTimeout = 0
	wantGroups(t, t.Context(), s.directory("wrong"), "One")
}

func TestKeptConnectionSurvivesFailedLookups(t *testing.T) {
	s := newSessionFixture(t)
	s.wantFailure(t, t.Context(), "broken", "has no attribute", true)
	if _, err := s.directory("right").Groups(t.Context(), "huge"); err == nil {
		t.Error("a huge response was accepted")
	}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	for range 30 {
		s.wantFailure(t, canceled, "ann", ": timed out: ", false)
	}
	wantGroups(t, t.Context(), s.directory("wrong"), "One")
}

// TestSilentlyDroppedConnection: a dropped connection costs one read timeout, and the next successful lookup replaces
// it.
func TestSilentlyDroppedConnection(t *testing.T) {
	s := newSessionFixture(t)
	s.frozen.Store(true)
	s.conf.ConnectTimeout, s.conf.ReadTimeout = time.Hour, time.Millisecond
	s.wantFailure(t, t.Context(), "ann", "Invalid Credentials", true)
	<-s.held
	s.conf.ReadTimeout = time.Hour
	s.wantFailure(t, t.Context(), "ann", "connection closed", true)
	wantGroups(t, t.Context(), s.directory("right"), "One")
	wantGroups(t, t.Context(), s.directory("wrong"), "One")
}

// TestBusyKeptConnection: a lookup on the kept connection neither delays new connections, nor fails when that
// connection is replaced.
func TestBusyKeptConnection(t *testing.T) {
	s := newSessionFixture(t)
	s.frozen.Store(true)
	var slow sync.WaitGroup
	slow.Go(func() { wantGroups(t, t.Context(), s.directory("wrong"), "One") })
	<-s.held
	impatient, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	s.wantFailure(t, impatient, "ann", ": timed out: ", false)
	wantGroups(t, t.Context(), s.directory("right"), "One")
	s.session.Close()
	s.session.Close()
	s.thaw()
	slow.Wait()
}

func TestNoFallback(t *testing.T) {
	for name, prepare := range map[string]func(*testing.T, *sessionFixture){
		"unresponsive server": func(_ *testing.T, s *sessionFixture) {
			s.silent.Store(true)
			s.conf.ConnectTimeout = 20 * time.Millisecond
		},
		"another server": func(t *testing.T, s *sessionFixture) {
			s.conf = settings(listen(t, s.serve))
			s.conf.Attempts = 1 // A second attempt would use the kept connection instead of repeating the bind.
		},
		"closed session": func(t *testing.T, s *sessionFixture) {
			s.session.Close()
			wantGroups(t, t.Context(), s.directory("right"), "One")
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSessionFixture(t)
			prepare(t, s)
			_, err := s.directory("wrong").Groups(t.Context(), "ann")
			if !ldapgroups.FailsInJavaToo(err) || strings.Contains(err.Error(), "previous connection") {
				t.Errorf("got %v", err)
			}
		})
	}
}
