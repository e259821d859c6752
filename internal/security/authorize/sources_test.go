package authorize

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"gojn/internal/config/hadoopconf"
)

// TestSystemSource: Hadoop's timeout for id means no groups only where Java's node is certain to have it too.
func TestSystemSource(t *testing.T) {
	for _, shell := range []bool{false, true} {
		hangs := &source{takes: time.Hour}
		_, err := systemSource(hangs.look, hadoopconf.GroupMapping{Timeout: 1}, hadoopconf.GroupSource{Shell: shell})(t.Context(), "ann")
		if err == nil || errors.As(err, &outage{}) != shell {
			t.Errorf("by a shell: %t: %v (%T)", shell, err, err)
		}
	}
	if _, err := systemSource(new(source).look, hadoopconf.GroupMapping{}, hadoopconf.GroupSource{})(t.Context(), "ann"); !errors.Is(err, errUnknownUser) {
		t.Errorf("an unknown user: %v", err)
	}
}

// TestSomeGroups: groups that were found in spite of an error admit a user, unless one that was not found may be blocked.
func TestSomeGroups(t *testing.T) {
	groups := func(context.Context, string) ([]string, error) { return []string{"admins"}, errBroken }
	for blocked, want := range map[string]bool{"": true, "bob": true, " banned": false} {
		policy, err := NewPolicy(hadoopconf.Authorization{Services: []hadoopconf.Service{{Protocol: "p", ACL: hadoopconf.Setting{Value: " admins"},
			BlockedACL: hadoopconf.Setting{Value: blocked}, Hosts: hadoopconf.Setting{Value: "*"}}}}, Directory{Groups: groups})
		if err != nil {
			t.Fatal(err)
		}
		if err := policy.Check(t.Context(), Caller{User: "ann", ShortUser: "ann", Protocol: "p"}); (err == nil) != want {
			t.Errorf("with %q blocked: %v", blocked, err)
		}
	}
}

// TestDirectoryDown: as in Java, a directory that is down is an outage, so that a NameNode is not refused for it.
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
	sources, _ := Sources(hadoopconf.GroupMapping{Sources: []hadoopconf.GroupSource{{LDAP: directory}}}, slog.New(slog.DiscardHandler))
	if got, err := sources[0](t.Context(), "hdfs"); got != nil || !errors.As(err, &outage{}) {
		t.Errorf("got %q, %v", got, err)
	}
}

// TestSources: each source gets its own kind of look-up, and a directory that cannot work is logged at once.
func TestSources(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	t.Setenv("NSS_WRAPPER_GROUP", "/groups")
	var log strings.Builder
	conf := hadoopconf.GroupMapping{Sources: []hadoopconf.GroupSource{{LDAP: &hadoopconf.LDAP{}}, {}}}
	sources, byFiles := Sources(conf, slog.New(slog.NewTextHandler(&log, nil)))
	if len(sources) != 2 || !byFiles || !strings.Contains(log.String(), "LDAP cannot be asked") {
		t.Fatalf("%d sources, by files: %t, log: %s", len(sources), byFiles, &log)
	}
	if _, err := sources[1](t.Context(), "ann"); !strings.Contains(fmt.Sprint(err), "nss_wrapper") {
		t.Errorf("the system's source: %v", err)
	}
}
