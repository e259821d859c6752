package security

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"gojn/internal/security/kerberos"
	"gojn/internal/security/kerberos/kerberostest"
	"gojn/internal/testing/dnstest"
	"gojn/internal/testing/nodetest"
)

// TestAutoTicketPolicy: /getJournal requires a ticket unless NameNodes are known to be unable to obtain a working
// ticket.
func TestAutoTicketPolicy(t *testing.T) {
	keytab, err := kerberos.OpenKeytab(kerberostest.New(t, "HTTP/JN1.example.com", "HTTP/cluster").Keytab())
	nodetest.Must(t, err)
	var answer error
	n := newAutoTicketPolicy(httpKeys{keytab, "cluster", func(context.Context, string) error { return answer }}, logger(nodetest.NewLog()))
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if n.isWaived(ended) {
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
		{"a login with a wrong key", own, true, kerberos.ErrKeyMismatch, false},
		{"a good key", own, true, nil, false},
		{"a key that is of no use", own, true, errHTTPKeyMismatch, true},
		{"and then a silent KDC", own, true, silent, true},
		{"and then a new keytab", own, true, nil, false},
		{"and a silent KDC once more", own, true, silent, false},
		{"none of the names has a key", []string{"localhost"}, false, nil, true},
		{"no key for the name", []string{"localhost"}, true, nil, true},
		{"no key for one of its names", append(own, "localhost"), true, nil, true},
		{"one of the names is the node's", append(own, "localhost"), false, nil, false},
		{"no list", nil, false, nil, false},
	} {
		answer = step.answer
		if n.decide(t.Context(), step.dialed, step.certain); n.isWaived(t.Context()) != step.open {
			t.Errorf("%s: open is %t", step.name, !step.open)
		}
	}
}

// TestAutoTicketPolicy_RetestsKey: a ticket encrypted with an unknown key triggers an early key test, but clients
// cannot make the node flood the KDC.
func TestAutoTicketPolicy_RetestsKey(t *testing.T) {
	keytab, err := kerberos.OpenKeytab(kerberostest.New(t, "HTTP/h1").Keytab())
	nodetest.Must(t, err)
	synctest.Test(t, func(t *testing.T) {
		var trials atomic.Int32
		log := nodetest.NewLog()
		n := newAutoTicketPolicy(httpKeys{keytab, "h1", func(context.Context, string) error {
			trials.Add(1)
			return nil
		}}, logger(log))
		go n.watch(t.Context(), func(context.Context) ([]string, bool) { return nil, false })
		for i, step := range []struct {
			refusal error
			pause   time.Duration
			trials  int32
		}{{kerberos.ErrKeyMismatch, time.Second, 1}, {nil, 2 * time.Second, 2}, {errors.New("expired"), 10 * time.Second, 2}} {
			n.onTicketRejected(step.refusal)
			time.Sleep(step.pause)
			if got := trials.Load(); got != step.trials {
				t.Errorf("step %d: %d trials", i, got)
			}
		}
		if len(log.Matching("requires a Kerberos ticket")) != 1 {
			t.Errorf("log:\n%s", log.Text())
		}
	})
	var fixed *autoTicketPolicy // for the values true and false
	fixed.onTicketRejected(kerberos.ErrKeyMismatch)
	fixed.watch(t.Context(), nil)
}

// TestAutoTicketPolicy_HostNames: the key is looked up under the canonical host name that a JVM would use. A canceled
// decision does not open /getJournal.
func TestAutoTicketPolicy_HostNames(t *testing.T) {
	keytab, err := kerberos.OpenKeytab(kerberostest.New(t, "HTTP/jn8.gojn.test", "HTTP/jn9.gojn.test.example").Keytab())
	nodetest.Must(t, err)
	server := dnstest.StartDefaultResolver(t)
	server.Set("192.0.2.8", "jn8.gojn.test")
	server.Set("192.0.2.9", "jn9.gojn.test")
	n := newAutoTicketPolicy(httpKeys{keytab: keytab}, logger(nodetest.NewLog()))
	if _, lacks := n.hostsWithKeys(t.Context(), []string{"other.gojn.test"}, true); lacks == nil || server.QueryCount() > 0 {
		t.Errorf("a name that no key begins with: %v, after %d questions to DNS", lacks, server.QueryCount())
	}
	for dialed, want := range map[string]string{"192.0.2.8": "jn8.gojn.test", "jn9.gojn.test": "jn9.gojn.test"} {
		if got := n.canonicalHost(t.Context(), dialed); got != want {
			t.Errorf("%s is %s", dialed, got)
		}
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	n.decide(ended, []string{"other.gojn.test"}, true)
	if n.isWaived(ended) {
		t.Error("/getJournal opens while the node stops")
	}
}
