package security

import (
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/compat"
	"gojn/internal/testing/dnstest"
	"gojn/jnserver"
)

var (
	nameNodeAddress = netip.MustParseAddr("192.0.2.1")
	anySegment      = segmentID{"j1", 7}
)

// TestKnownHosts_Expiry: an address is forgotten a day after its last use, and a recovery after two minutes.
func TestKnownHosts_Expiry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newKnownHosts()
		stranger := netip.MustParseAddr("192.0.2.9")
		k.addCaller("nn/h1", netip.MustParseAddr("::ffff:192.0.2.1"))
		k.addRecovery(anySegment)
		for i, step := range []struct {
			pause   time.Duration
			from    netip.Addr
			segment segmentID
			want    bool
		}{
			{0, stranger, segmentID{"j2", 7}, false},
			{0, stranger, segmentID{"j1", 8}, false},
			{2*time.Minute - time.Second, stranger, anySegment, true},
			{time.Second, stranger, anySegment, false},
			{23 * time.Hour, netip.MustParseAddr("::ffff:192.0.2.1"), anySegment, true},
			{23 * time.Hour, nameNodeAddress, anySegment, true},
			{24 * time.Hour, nameNodeAddress, anySegment, false},
		} {
			time.Sleep(step.pause)
			if k.admit(step.from, step.segment) != step.want {
				t.Errorf("step %d", i)
			}
			k.update(t.Context(), nil)
		}
		if len(k.callers)+len(k.recoveries) > 0 {
			t.Errorf("%v and %v remain", k.callers, k.recoveries)
		}
	})
}

// TestKnownHosts_Bound: other principals never displace a NameNode, and neither do its own earlier addresses while it reads.
func TestKnownHosts_Bound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newKnownHosts()
		k.addCaller("nn/h1", nameNodeAddress)
		next := netip.MustParseAddr("10.0.0.1")
		for _, principal := range []string{"hdfs", "nn/h1"} {
			for range 2 * maxAddressesPerCaller {
				time.Sleep(time.Second)
				next = next.Next()
				k.addCaller(principal, next)
				if principal == "nn/h1" && !k.admit(nameNodeAddress, anySegment) {
					t.Fatalf("%s has displaced the NameNode", next)
				}
			}
			if got := len(k.callers[principal]); got != maxAddressesPerCaller {
				t.Errorf("%s has %d addresses", principal, got)
			}
		}
	})
}

// TestKnownHosts_DNS: a configured host is known under its present addresses.
func TestKnownHosts_DNS(t *testing.T) {
	server := dnstest.StartDefaultResolver(t)
	k := newKnownHosts()
	server.Set("192.0.2.1", "nn1.gojn.test")
	k.update(t.Context(), []string{"nn1.gojn.test", "unknown.gojn.test"})
	queries := server.QueryCount()
	if !k.admit(nameNodeAddress, anySegment) || k.admit(netip.MustParseAddr("192.0.2.2"), anySegment) || server.QueryCount() != queries {
		t.Errorf("%v after %d more queries", k.configured, server.QueryCount()-queries)
	}
}

// TestLongConnectionStaysKnown: a NameNode whose connection is days old is known again as soon as it asks for the manifest.
func TestLongConnectionStaysKnown(t *testing.T) {
	_, _, rpc, _ := secureSettings(t, compat.Hadoop34)
	check := rpc.restrict(hadooprpc.Identity{User: "nn/h1@EXAMPLE.COM", ShortUser: "nn", Address: nameNodeAddress.String()})
	for _, method := range []string{"journal", "getEditLogManifest"} {
		if err := check(jnserver.QJournalProtocol, method); err != nil || rpc.knownHosts.admit(nameNodeAddress, anySegment) != (method != "journal") {
			t.Errorf("%s: %v", method, err)
		}
	}
}

// TestWaiver_Tickets: a ticket that works admits an unknown host, and keeps it known if the key becomes stale. That also holds for the
// second address of a NameNode with two networks. A node without a keytab is not open either.
func TestWaiver_Tickets(t *testing.T) {
	const edits = "/getJournal?jid=j1&segmentTxId=1&user.name=jn"
	a, h, _ := newSecureHandler(t, compat.Hadoop34)
	want := func(from, ticket string, status int) {
		t.Helper()
		var header []string
		if ticket != "" {
			header = ticketHeader(ticket)
		}
		if got := sendRequestFrom(from, h, http.MethodGet, edits, header...); got.Code != status {
			t.Errorf("from %s with the ticket %q: %d, want %d\n%s", from, ticket, got.Code, status, got.Body)
		}
	}
	a.autoPolicy.setWaiver(nil)
	want("192.0.2.1", "nn/h1@EXAMPLE.COM", 404)
	want("192.0.2.2", "ann@EXAMPLE.COM", 403)
	want("192.0.2.1", "nn/h2@EXAMPLE.COM", 404) // The host is known already, but must now stay so for this principal too.
	if len(a.knownHosts.callers) != 2 {
		t.Errorf("the callers are %v", a.knownHosts.callers)
	}
	a.autoPolicy.setWaiver(errHTTPKeyMismatch)
	want("192.0.2.1", "", 404)
	want("192.0.2.2", "", 403)
	want("192.0.2.2", "ann@EXAMPLE.COM", 403)
	want("192.0.2.2", "nn/h2@OTHER", 403)
	want("192.0.2.2", "nn/h2@EXAMPLE.COM", 404)

	_, h, _ = newSecureHandler(t, compat.Hadoop34, "dfs.web.authentication.kerberos.keytab", "/not/there")
	want("192.0.2.1", "nn/h1@EXAMPLE.COM", 403)
	want("127.0.0.1", "", 404)
	if got := sendRequestFrom("127.0.0.1", h, http.MethodGet, "/logs/?user.name=jn"); !strings.Contains(got.Body.String(), "no usable HTTP keytab") {
		t.Errorf("/logs: %d\n%s", got.Code, got.Body)
	}
}

// TestStaleKeyIsReported: only a key that the KDC has replaced is a fault, and not one that the node never had.
func TestStaleKeyIsReported(t *testing.T) {
	a, _, _ := newSecureHandler(t, compat.Hadoop34)
	access := Access{identity: a.editUsers.identity, http: a}
	for reason, want := range map[error][2]bool{nil: {false, false}, errHTTPKeyMismatch: {true, true}, http.ErrNoCookie: {true, false}} {
		a.autoPolicy.setWaiver(reason)
		if got := access.Login(); [2]bool{got.TicketWaived, got.StaleHTTPKey != nil} != want {
			t.Errorf("%v: %+v", reason, got)
		}
	}
}
