package security

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"gojn/internal/base/dns"
	"gojn/internal/base/jmx"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/kerberos"
	"gojn/internal/security/kerberos/kerberostest"
	"gojn/internal/testing/dnstest"
	"gojn/internal/testing/nodetest"
)

// TestUnreadableKeytabIsLogged: the node logs once when a keytab becomes unreadable, and once when it is readable
// again.
func TestUnreadableKeytabIsLogged(t *testing.T) {
	k := kerberostest.New(t, "jn/h1")
	log := nodetest.NewLog()
	s := &identity{log: logger(log)}
	path := k.Keytab()
	_, _, err := s.openKeytab(hadoopconf.Setting{Value: path}, "jn/h1@EXAMPLE.COM", "")
	nodetest.Must(t, err)
	problems := map[*kerberos.Keytab]string{}
	s.checkKeytabs(problems)
	if log.Text() != "" {
		t.Errorf("a good keytab is logged:\n%s", log.Text())
	}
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

// TestHostsWhileDNSFails: a listed host is admitted as soon as it resolves, and retains its address across a reload
// while DNS is down.
func TestHostsWhileDNSFails(t *testing.T) {
	server, log := dnstest.StartDefaultResolver(t), nodetest.NewLog()
	server.Set("192.0.2.1", "nn1.gojn.test")
	server.Fail(true)
	settings := &hadoopconf.JournalNode{HTTPHosts: hadoopconf.Setting{Value: "nn1.gojn.test"}}
	a, err := newRPCAccess(settings, nil, logger(log))
	nodetest.Must(t, err)
	want := func(address string, admitted bool) {
		t.Helper()
		a.retryFailedHosts(t.Context())
		if a.mayUseHTTP(netip.MustParseAddr(address)) != admitted {
			t.Errorf("%s is admitted: %t\n%s", address, !admitted, log.Text())
		}
	}
	want("192.0.2.1", false)
	server.Fail(false)
	want("192.0.2.1", true)
	server.Fail(true)
	nodetest.Must(t, a.reload(settings))
	want("192.0.2.1", true)
	if len(log.Matching("its previous addresses stay in use")) != 1 || len(log.Matching("previous addresses", "192.0.2.1")) != 1 ||
		len(log.Matching("can be resolved now")) != 1 {
		t.Errorf("log:\n%s", log.Text())
	}
	server.Set("192.0.2.1", "")
	server.Set("192.0.2.2", "nn1.gojn.test")
	server.Fail(false)
	want("192.0.2.1", false)
	want("192.0.2.2", true)
}

// TestOwnNameWhileDNSFails: a failure of DNS is not blamed on the keytab, and does not open /getJournal.
func TestOwnNameWhileDNSFails(t *testing.T) {
	at := hadoopconf.Setting{Value: kerberostest.New(t, "jn/jn1.gojn.test", "HTTP/jn1.gojn.test").Keytab()}
	server := dnstest.StartDefaultResolver(t)
	server.Fail(true)
	id := &identity{}
	if _, _, err := id.openKeytab(at, "jn/_HOST@EXAMPLE.COM", "192.0.2.1"); !dns.Failed(err) || strings.Contains(err.Error(), "keytab") {
		t.Errorf("without DNS: %v", err)
	}
	keytab, _, err := id.openKeytab(at, "jn/jn1.gojn.test@EXAMPLE.COM", "192.0.2.1")
	nodetest.Must(t, err)
	if _, lacks := (httpKeys{keytab: keytab}).hostsWithKeys(t.Context(), []string{"jn1.gojn"}, true); lacks != nil {
		t.Errorf("a short name without DNS: %v", lacks)
	}
	server.Fail(false)
	if _, _, err := id.openKeytab(at, "jn/_HOST@EXAMPLE.COM", "192.0.2.1"); err == nil || dns.Failed(err) {
		t.Errorf("an address without a name: %v", err)
	}
}

// TestUGIMetrics: logins are counted and timed by outcome. Renewal failures are counted both in total and since the
// last success.
func TestUGIMetrics(t *testing.T) {
	var m ugiMetrics
	failure := errors.New("no answer of the KDC")
	m.recordLogin(time.Millisecond, false, failure)
	m.recordLogin(4*time.Millisecond, false, nil)
	m.recordLogin(time.Millisecond, true, failure)
	m.recordLogin(time.Millisecond, true, failure)
	m.getGroups.Add(time.Millisecond)
	want := map[string]float64{"LoginSuccessNumOps": 1, "LoginSuccessAvgTime": 4, "LoginFailureNumOps": 3, "LoginFailureAvgTime": 1,
		"GetGroupsNumOps": 1, "RenewalFailures": 2, "RenewalFailuresTotal": 2}
	wantAttributes(t, m.bean("h1"), want)
	m.recordLogin(time.Millisecond, true, nil)
	wantAttributes(t, m.bean("h1"), map[string]float64{"LoginSuccessNumOps": 2, "RenewalFailures": 0, "RenewalFailuresTotal": 2})
}

func wantAttributes(t *testing.T, b jmx.Bean, want map[string]float64) {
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
