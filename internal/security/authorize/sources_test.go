package authorize

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"testing"
	"time"

	"gojn/internal/config/hadoopconf"
)

// TestInTurn: combined sources give what each has found; otherwise the first that knows groups, or might have, decides.
func TestInTurn(t *testing.T) {
	broken := errors.New("broken")
	source := func(err error, groups ...string) Lookup {
		return func(context.Context, string) ([]string, error) { return groups, err }
	}
	for i, c := range []struct {
		sources  []Lookup
		combined bool
		want     []string
		err      error
	}{
		{nil, false, nil, nil},
		{[]Lookup{source(nil, "a"), source(broken), source(nil, "b")}, true, []string{"a", "b"}, broken},
		{[]Lookup{source(nil), source(nil, "a"), source(broken)}, false, []string{"a"}, nil},
		{[]Lookup{source(broken), source(nil, "a")}, false, nil, broken},
	} {
		if got, err := inTurn(c.sources, c.combined)(t.Context(), "ann"); !slices.Equal(got, c.want) || !errors.Is(err, c.err) {
			t.Errorf("%d: %q, %v", i, got, err)
		}
	}
}

// TestSomeGroups: groups that were found in spite of an error admit a user, unless one that was not found may be blocked.
func TestSomeGroups(t *testing.T) {
	groups := NewGroups(hadoopconf.GroupMapping{CacheTime: time.Hour, NegativeCacheTime: time.Hour, Timeout: time.Hour},
		func(context.Context, string) ([]string, error) { return []string{"admins"}, errors.New("broken") }, time.Now, func(string, error) {})
	for blocked, want := range map[string]bool{"": true, "bob": true, " banned": false} {
		policy, err := NewPolicy(hadoopconf.Authorization{Services: []hadoopconf.Service{{Protocol: "p", ACL: hadoopconf.Setting{Value: " admins"},
			BlockedACL: hadoopconf.Setting{Value: blocked}, Hosts: hadoopconf.Setting{Value: "*"}}}}, Directory{Groups: groups.Of})
		if err != nil {
			t.Fatal(err)
		}
		if err := policy.Check(t.Context(), Caller{User: "ann", ShortUser: "ann", Protocol: "p"}); (err == nil) != want {
			t.Errorf("with %q blocked: %v", blocked, err)
		}
	}
}

// TestDirectoryDown: as in Java, a directory that is down gives no groups and no error, so that a NameNode is not refused for it.
func TestDirectoryDown(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		if conn, err := listener.Accept(); err == nil {
			_ = conn.Close()
		}
	}()
	directory := &hadoopconf.LDAP{Servers: []hadoopconf.LDAPServer{{Address: listener.Addr().String()}}, Users: []hadoopconf.LDAPUser{{}},
		Attempts: 1, AttemptsBeforeFailover: 1}
	var logged error
	look, _ := NewLookup(hadoopconf.GroupMapping{Sources: []hadoopconf.GroupSource{{LDAP: directory}}}, slog.New(slog.DiscardHandler),
		func(_ string, err error) { logged = err })
	if got, err := look(t.Context(), "hdfs"); got != nil || err != nil || logged == nil {
		t.Errorf("got %q, %v; logged %v", got, err, logged)
	}
}
