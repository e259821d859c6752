package security

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"gojn/internal/base/compat"
	"gojn/internal/security/kerberos"
	"gojn/internal/security/kerberos/kerberostest"
	"gojn/internal/testing/nodetest"
)

// TestRandomSecret: without a secret file, each process signs its cookies with a random secret.
func TestRandomSecret(t *testing.T) {
	log := logger(nodetest.NewLog())
	one, errOne := signatureSecret("", log)
	other, errOther := signatureSecret(filepath.Join(t.TempDir(), "missing"), log)
	if err := errors.Join(errOne, errOther); err != nil || len(other) < 32 || bytes.Equal(one, other) {
		t.Errorf("%x and %x, %v", one, other, err)
	}
}

// TestServedPrincipals: the HTTP port accepts tickets for its configured principal. With * or where tickets are
// optional, it accepts them for each HTTP principal of its keytab.
func TestServedPrincipals(t *testing.T) {
	kdc := kerberostest.New(t, "HTTP/h1", "HTTP/h2", "jn/h1")
	both, none := kdc.Keytab(), kdc.Keytab("jn/h1")
	for _, c := range []struct{ needsTicket, principal, keytab, want string }{
		{"true", "HTTP/h1", both, "h1"},
		{"true", "*", both, "h1 h2"},
		{"auto", "HTTP/h1", both, "h1 h2"},
		{"auto", "*", none, ""},
		{"true", "*", none, "no start"},
	} {
		settings, id, rpc, log := secureSettings(t, compat.Hadoop34, "gojn.getjournal.needs-ticket", c.needsTicket,
			"dfs.web.authentication.kerberos.keytab", c.keytab)
		settings.Security.Web.Principal.Value = c.principal
		a, err := newHTTPAccess(settings, id, rpc, logger(log))
		if err != nil {
			if c.want != "no start" || !strings.Contains(err.Error(), "no key for an HTTP principal") {
				t.Errorf("%+v: %v", c, err)
			}
			continue
		}
		var served []string
		for _, host := range []string{"h1", "h2"} {
			if _, _, err := a.ticketFilter.Accept(tokenFor(t, kdc, host)); err == nil {
				served = append(served, host)
			}
		}
		if got := strings.Join(served, " "); got != c.want {
			t.Errorf("%+v: serves %q", c, got)
		}
	}
}

func tokenFor(t *testing.T, kdc *kerberostest.KDC, host string) []byte {
	t.Helper()
	i, err := kerberos.Negotiate(t.Context(), kdc.Client("ann"), host)
	nodetest.Must(t, err)
	return i.Token
}

// TestHTTPKeyMismatchIsDetected: a ticket that the keytab cannot decrypt is a reason to open /getJournal, but a failed
// login is not.
func TestHTTPKeyMismatchIsDetected(t *testing.T) {
	kdc := kerberostest.New(t, "HTTP/h1", "HTTP/h2")
	keytab, err := kerberos.OpenKeytab(kdc.Keytab("HTTP/h1"))
	nodetest.Must(t, err)
	id := &identity{conf: kerberostest.LoadConfig(t), replays: &kerberos.ReplayCache{}}
	acceptor := id.newAcceptor(keytab, func(string) bool { return true })
	try := newKeyTest(acceptor, func(ctx context.Context, host string) (*kerberos.Initiation, error) {
		if host == "" {
			return nil, kerberos.ErrKeyMismatch // as when the login fails
		}
		return kerberos.Negotiate(ctx, kdc.Client("jn/h1"), host)
	})
	nodetest.Must(t, try(t.Context(), "h1"))
	if err := try(t.Context(), ""); err == nil || errors.Is(err, errHTTPKeyMismatch) {
		t.Errorf("without a ticket: %v", err)
	}
	if err := try(t.Context(), "h2"); !errors.Is(err, errHTTPKeyMismatch) {
		t.Errorf("with another key: %v", err)
	}
}

// TestCookieTypes: Knox's handler uses its own cookie type, and Hadoop 2.7 sets no cookie for user.name on an open
// endpoint.
func TestCookieTypes(t *testing.T) {
	_, knox, _ := newSecureHandler(t, compat.Hadoop34, "hadoop.http.authentication.type",
		"org.apache.hadoop.security.authentication.server.JWTRedirectAuthenticationHandler")
	if cookie := sendRequest(knox, http.MethodGet, "/conf", ticketHeader("ann@EXAMPLE.COM")...).Header().Get("Set-Cookie"); !strings.Contains(cookie, "&t=alt-kerberos&") {
		t.Errorf("with Knox: %s", cookie)
	}
	_, old, _ := newSecureHandler(t, compat.Hadoop27)
	if cookie := sendRequest(old, http.MethodGet, "/conf?user.name=ann").Header().Get("Set-Cookie"); cookie != "" {
		t.Errorf("with 2.7: %s", cookie)
	}
}
