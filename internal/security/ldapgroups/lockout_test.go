package ldapgroups_test

import (
	"strings"
	"sync"
	"testing"
)

func (s *sessionFixture) wantBinds(t *testing.T, want int32) {
	t.Helper()
	if got := s.binds.Swap(0); got != want {
		t.Errorf("%d binds, want %d", got, want)
	}
}

// TestRefusedBindIsNotRepeated: after one refused bind, lookups use the kept connection and log a warning, until the
// configuration is reloaded.
func TestRefusedBindIsNotRepeated(t *testing.T) {
	s := newSessionFixture(t)
	s.wantBinds(t, 1)
	for range 2 {
		reloaded := s.directory("wrong")
		var lookups sync.WaitGroup
		for range 8 {
			lookups.Go(func() { wantGroups(t, t.Context(), reloaded, "One") })
		}
		lookups.Wait()
		wantGroups(t, t.Context(), reloaded, "One")
		s.wantBinds(t, 1)
	}
	if !strings.Contains(s.log.String(), "Invalid Credentials") {
		t.Errorf("the log lacks the cause: %s", &s.log)
	}
}

// TestEachServerRefusesOnce: lookups that fail over to another server do not repeat a refused bind there either.
func TestEachServerRefusesOnce(t *testing.T) {
	s := newSessionFixture(t)
	s.wantBinds(t, 1)
	s.conf.Servers = append(s.conf.Servers, listen(t, s.serve))
	s.conf.Attempts, s.conf.AttemptsBeforeFailover = 1, 1
	d := s.directory("wrong")
	for range 3 { // Each failed lookup moves on to the next server.
		if _, err := d.Groups(t.Context(), "broken"); err == nil {
			t.Fatal("the lookup has succeeded")
		}
	}
	wantGroups(t, t.Context(), d, "One")
	s.wantBinds(t, 2)
}

// TestBindsResumeWithoutKeptConnection: once the kept connection has broken, the node binds again, and so recovers if
// the server accepts the password again.
func TestBindsResumeWithoutKeptConnection(t *testing.T) {
	s := newSessionFixture(t)
	d := s.directory("right")
	s.locked.Store(true)
	wantGroups(t, t.Context(), d, "One")
	if _, err := d.Groups(t.Context(), "huge"); err == nil {
		t.Fatal("a huge response has not broken the connection")
	}
	s.locked.Store(false)
	s.binds.Store(0)
	wantGroups(t, t.Context(), d, "One")
	wantGroups(t, t.Context(), d, "One")
	s.wantBinds(t, 2)
}
