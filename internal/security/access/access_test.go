package access

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"testing"
	"time"

	"gojn/internal/base/jmx"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/kerberos"
	"gojn/internal/security/kerberos/kerberostest"
	"gojn/internal/testing/nodetest"
)

// TestKeytabs_Watched: a keytab that cannot be read is logged once, and so is its return.
func TestKeytabs_Watched(t *testing.T) {
	k := kerberostest.New(t, "jn/h1")
	log := nodetest.NewLog()
	s := &identity{log: logger(log)}
	path := k.Keytab()
	_, err := s.openKeytab(hadoopconf.Setting{Value: path}, "jn/h1@EXAMPLE.COM")
	nodetest.Must(t, err)
	problems := map[*kerberos.Keytab]string{}
	s.checkKeytabs(problems)
	nodetest.Must(t, os.Remove(path))
	s.checkKeytabs(problems)
	s.checkKeytabs(problems)
	if got := log.Matching("level=ERROR", "a keytab cannot be read", path); len(got) != 1 {
		t.Errorf("log:\n%s", log.Text())
	}
	k.WriteKeytab(path)
	s.checkKeytabs(problems)
	if got := log.Matching("the keytab can be read again", path); len(got) != 1 {
		t.Errorf("log:\n%s", log.Text())
	}
}

// TestReloadKeepsAddresses: while name servers do not answer, hosts in access lists keep their addresses.
func TestReloadKeepsAddresses(t *testing.T) {
	known := netip.MustParseAddr("127.0.0.1")
	log := nodetest.NewLog()
	g := &rpcAccess{log: logger(log), hosts: map[string][]netip.Addr{"nn1": {known}}}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if got, err := g.resolve(ctx, "nn1"); err != nil || len(got) != 1 || got[0] != known {
		t.Errorf("%v, %v", got, err)
	}
	if got, err := g.resolve(ctx, "nn2"); err == nil {
		t.Errorf("an unknown host is %v", got)
	}
	if len(log.Matching("it keeps its old addresses", "host=nn1")) != 1 {
		t.Errorf("log:\n%s", log.Text())
	}
}

// TestUGIMetrics: logins and their time count by result; failures to renew a login until the next success, and in total. Look-ups of
// groups count if they had an answer.
func TestUGIMetrics(t *testing.T) {
	var m ugiMetrics
	failure := errors.New("no answer of the KDC")
	m.loggedIn(time.Millisecond, false, failure)
	m.loggedIn(4*time.Millisecond, false, nil)
	m.loggedIn(time.Millisecond, true, failure)
	m.loggedIn(time.Millisecond, true, failure)
	look := m.timed(func(_ context.Context, user string) ([]string, error) {
		if user == "nobody" {
			return nil, failure
		}
		return []string{"staff"}, nil
	})
	for _, user := range []string{"alice", "nobody", "bob"} {
		if groups, err := look(context.Background(), user); (err == nil) != (len(groups) == 1) {
			t.Errorf("%s: %q, %v", user, groups, err)
		}
	}
	want := map[string]float64{"LoginSuccessNumOps": 1, "LoginSuccessAvgTime": 4, "LoginFailureNumOps": 3, "LoginFailureAvgTime": 1,
		"GetGroupsNumOps": 2, "RenewalFailures": 2, "RenewalFailuresTotal": 2}
	counts(t, m.bean("h1"), want)
	m.loggedIn(time.Millisecond, true, nil)
	counts(t, m.bean("h1"), map[string]float64{"LoginSuccessNumOps": 2, "RenewalFailures": 0, "RenewalFailuresTotal": 2})
}

func counts(t *testing.T, b jmx.Bean, want map[string]float64) {
	t.Helper()
	got := map[string]string{}
	for _, a := range b.Attrs {
		got[a.Name] = fmt.Sprint(a.Value)
	}
	for name, n := range want {
		if got[name] != fmt.Sprint(n) {
			t.Errorf("%s is %s, want %v", name, got[name], n)
		}
	}
}

// TestTicketNeed: /getJournal is open only if NameNodes are known to have no ticket that works.
func TestTicketNeed(t *testing.T) {
	keytab, err := kerberos.OpenKeytab(kerberostest.New(t, "HTTP/JN1.example.com", "HTTP/cluster").Keytab())
	nodetest.Must(t, err)
	var answer error
	n := newTicketNeed(ownKeys{keytab, "cluster", func(context.Context, string) error { return answer }}, logger(nodetest.NewLog()))
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if n.isOpen(ended) {
		t.Error("open before anything is known")
	}
	own, silent := []string{"jn1.example.com"}, errors.New("no KDC answers")
	for _, step := range []struct {
		name    string
		dialed  []string
		certain bool
		answer  error
		open    bool
	}{
		{"a silent KDC", own, true, silent, false},
		{"a login with a wrong key", own, true, kerberos.ErrKey, false},
		{"a good key", own, true, nil, false},
		{"a key that is of no use", own, true, errOwnKey, true},
		{"and then a silent KDC", own, true, silent, true},
		{"and then a new keytab", own, true, nil, false},
		{"no key for the name", []string{"localhost"}, true, nil, true},
		{"no key for one of its names", append(own, "localhost"), true, nil, true},
		{"one of the names is the node's", append(own, "localhost"), false, nil, false},
		{"no list", nil, false, nil, false},
	} {
		answer = step.answer
		if n.decide(t.Context(), step.dialed, step.certain); n.isOpen(t.Context()) != step.open {
			t.Errorf("%s: open is %t", step.name, !step.open)
		}
	}
}
