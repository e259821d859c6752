package hadoopconf_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"gojn/internal/base/compat"
	"gojn/internal/config/hadoopconf"
)

// TestKey_WebSecurity: the HTTP port uses the first principal key and the first keytab key that are set. An invalid
// principal prevents startup only if an endpoint requires tickets.
func TestKey_WebSecurity(t *testing.T) {
	type web = hadoopconf.WebAuthentication
	const webPrincipal, webKeytab, ticket = "dfs.web.authentication.kerberos.principal", "dfs.web.authentication.kerberos.keytab", "gojn.getjournal.needs-ticket"
	for _, r := range []compat.Release{r27, r34} {
		plain := web{Anonymous: true, EditsNeedTicket: hadoopconf.TicketAuto, Keytab: commandLineSetting(keyKeytab, "/jn.keytab"), CookieValidity: 10 * time.Hour}
		if r == r27 {
			plain.EditsNeedTicket = hadoopconf.TicketAlways
		}
		for _, c := range []struct {
			set    []string
			change func(w *web) // what 3.4 makes of it
			same   bool         // 2.7, too; otherwise it does not look
		}{
			{nil, func(*web) {}, true},
			{[]string{keyHTTPAuth + "simple.anonymous.allowed", "false"}, func(w *web) { w.Anonymous = false }, true},
			{[]string{keyHTTPAuth + "signature.secret.file", "/s"}, func(w *web) { w.SecretFile = "/s" }, true},
			{[]string{keyHTTPAuth + "token.validity", "60"}, func(w *web) { w.CookieValidity = time.Minute }, true},
			{[]string{keyHTTPAuth + "cookie.domain", "example.com"}, func(w *web) { w.CookieDomain = "example.com" }, true},
			{[]string{keyHTTPAuth + "cookie.persistent", "true"}, func(w *web) { w.PersistentCookie = true }, true},
			{[]string{webKeytab, "/w"}, func(w *web) { w.Keytab = commandLineSetting(webKeytab, "/w") }, true},
			{[]string{webPrincipal, "HTTP/_HOST@X"}, func(w *web) { w.Principal = commandLineSetting(webPrincipal, "HTTP/_HOST@X") }, true},
			{[]string{webPrincipal, "HTTP/_HOST@X", keySpnego, "*"}, func(w *web) { w.Principal = commandLineSetting(keySpnego, "*") }, true},
			{[]string{keyHTTPAuth + "type", "Kerberos"}, func(w *web) { w.Kerberos = true }, false},
			{[]string{ticket, "TRUE"}, func(w *web) { w.EditsNeedTicket = hadoopconf.TicketAlways }, false},
			{[]string{ticket, "false"}, func(w *web) { w.EditsNeedTicket = hadoopconf.TicketNever }, true},
			{[]string{keyHTTPAuth + "kerberos.keytab", "/h"}, func(w *web) { w.Keytab = commandLineSetting(keyHTTPAuth+"kerberos.keytab", "/h") }, false},
			{[]string{keyHTTPAuth + "kerberos.principal", "HTTP/a@X"}, func(w *web) { w.Principal = commandLineSetting(keyHTTPAuth+"kerberos.principal", "HTTP/a@X") }, false},
		} {
			j, warnings, err := tryRead(t, r, kerberos(c.set...)...)
			if err != nil || len(warnings) > 0 {
				t.Errorf("%v, %q: warnings %v, error %v", r, c.set, warnings, err)
				continue
			}
			want := plain
			if r == r34 || c.same {
				c.change(&want)
			}
			if diff := cmp.Diff(want, j.Security.Web); diff != "" {
				t.Errorf("%v, %q: -want +got\n%s", r, c.set, diff)
			}
		}
	}

	for _, c := range []struct {
		release    compat.Release
		key, value string
		words      string
		refused    bool
	}{
		{r34, keyHTTPAuth + "type", "com.acme.Handler", "not supported", true},
		{r34, keyHTTPAuth + "type", "ldap", "not supported", true},
		{r34, ticket, "maybe", "set auto, true or false", false},
		{r34, keyHTTPAuth + "token.validity", "1h", "not a whole number", false},
		{r27, keySpnego, "jn/_HOST@X", "clients request tickets for HTTP/host", false},
		{r27, webPrincipal, "HTTP/_HOST@", "the realm is missing", false},
	} {
		_, _, err := tryRead(t, c.release, kerberos(c.key, c.value)...)
		wantKeyError(t, err, c.key, c.value, c.words, c.refused)
	}
	// A bad principal is no reason not to start while no page needs it.
	for _, needed := range [][]string{{keyHTTPAuth + "type", "kerberos"}, {ticket, "true"}} {
		_, _, err := tryRead(t, r34, kerberos(append(needed, webPrincipal, "HTTP/_HOST@")...)...)
		wantKeyError(t, err, webPrincipal, "HTTP/_HOST@", "the realm is missing", false)
	}
	j, warnings, err := tryRead(t, r34, kerberos(webPrincipal, "HTTP/_HOST@")...)
	wantWarning(t, warnings, err, webPrincipal, "HTTP/_HOST@", "the realm is missing: the value is ignored")
	if j.Security.Web.Principal.Value != "" {
		t.Errorf("the principal is %+v", j.Security.Web.Principal)
	}
}

// TestKey_RequiresAdmin: endpoints can be restricted to administrators only if authorization is enabled
// (HttpServer2.isInstrumentationAccessAllowed).
func TestKey_RequiresAdmin(t *testing.T) {
	for _, r := range []compat.Release{r27, r34} {
		for authorization, closed := range map[string]bool{"true": true, "false": false} {
			s := read(t, r, kerberos(keyRequiresAdmin, "true", keyAuthorization, authorization, "dfs.cluster.administrators", " admins")...).Security
			if s.AdminsOnly != closed || s.Administrators.Value != " admins" {
				t.Errorf("%v, authorization %s: %t for %q", r, authorization, s.AdminsOnly, s.Administrators.Value)
			}
		}
		if !read(t, r, keyAuthorization, "true", keyRequiresAdmin, "true").Security.AdminsOnly {
			t.Errorf("%v: the pages are open without Kerberos", r)
		}
	}
}

// TestIgnoredHTTPRestrictionsWarn: without Kerberos, each ineffective HTTP access restriction causes one warning.
func TestIgnoredHTTPRestrictionsWarn(t *testing.T) {
	for _, c := range []struct{ key, value, words string }{
		{keyHTTPAuth + "type", "kerberos", "HTTP requests are not authenticated"},
		{keyHTTPAuth + "simple.anonymous.allowed", "false", "HTTP requests without user.name are served"},
		{keyRequiresAdmin, "true", "open to all"},
		{"hadoop.http.filter.initializers", "org.apache.hadoop.security.AuthenticationFilterInitializer", "without Kerberos, no HTTP authentication"},
	} {
		for _, r := range []compat.Release{r27, r34} {
			_, warnings, err := tryRead(t, r, c.key, c.value)
			if err != nil || len(warnings) != 1 || warnings[0].Key != c.key || !strings.Contains(warnings[0].String(), c.words) {
				t.Errorf("%v, %s: warnings %v, error %v", r, c.key, warnings, err)
			}
			if _, warnings, err := tryRead(t, r, kerberos(c.key, c.value)...); err != nil || len(warnings) != 0 {
				t.Errorf("%v, %s with Kerberos: warnings %v, error %v", r, c.key, warnings, err)
			}
		}
	}
	if _, warnings, err := tryRead(t, r34, keyHTTPAuth+"type", "SIMPLE", keyHTTPAuth+"simple.anonymous.allowed", "TRUE", keyRequiresAdmin, "false"); err != nil ||
		len(warnings) != 0 {
		t.Errorf("what holds anyway: warnings %v, error %v", warnings, err)
	}
}

// TestCustomHandlerFallsBackToKerberos: before Hadoop 3.3, a custom authentication handler does not affect NameNodes,
// so gojn substitutes Kerberos with a warning instead of failing to start.
func TestCustomHandlerFallsBackToKerberos(t *testing.T) {
	j, warnings, err := tryRead(t, r27, kerberos(keyHTTPAuth+"type", "com.example.Handler",
		"hadoop.http.filter.initializers", "org.apache.hadoop.security.AuthenticationFilterInitializer")...)
	if err != nil || len(warnings) != 1 || !j.Security.Web.Kerberos {
		t.Errorf("warnings %v, error %v", warnings, err)
	}
}

// TestKey_MultiScheme: with multi-scheme authentication, only Negotiate is offered, and other schemes cause a warning.
// If Negotiate is missing or does not use Kerberos, startup fails; before 3.3, the node falls back to Kerberos instead.
func TestKey_MultiScheme(t *testing.T) {
	const schemes, classes = keyHTTPAuth + "multi-scheme-auth-handler.schemes", "org.apache.hadoop.security.authentication.server."
	const handler = schemes + ".negotiate.handler"
	for _, c := range []struct {
		kind, schemes, handler string
		knox                   bool
		warning, refused       string
	}{
		{"multi-scheme", "negotiate", "kerberos", false, "", ""},
		{"Multi-Scheme", "basic, NEGOTIATE,,Digest", "Kerberos", false, "basic or Digest", ""},
		{classes + "MultiSchemeAuthenticationHandler", "Negotiate", classes + "KerberosAuthenticationHandler", false, "", ""},
		{"multi-scheme", "Negotiate", classes + "JWTRedirectAuthenticationHandler", true, "", ""},
		{"multi-scheme", "Basic", "kerberos", false, "", schemes},
		{"multi-scheme", "", "kerberos", false, "", schemes},
		{"multi-scheme", "Negotiate", "simple", false, "", handler},
		{"multi-scheme", "Negotiate", "com.acme.Handler", false, "", handler},
		{"multi-scheme", "Negotiate", "", false, "", handler},
	} {
		keys := kerberos(keyHTTPAuth+"type", c.kind, schemes, c.schemes, handler, c.handler,
			"hadoop.http.filter.initializers", "org.apache.hadoop.security.AuthenticationFilterInitializer")
		for _, r := range []compat.Release{r27, r34} {
			j, warnings, err := tryRead(t, r, keys...)
			if c.refused != "" && r == r34 {
				wantKeyError(t, err, c.refused, map[string]string{schemes: c.schemes, handler: c.handler}[c.refused], "is supported", true)
				continue
			}
			if err != nil || !j.Security.Web.Kerberos || j.Security.Web.Knox != c.knox ||
				(len(warnings) == 0) != (c.warning+c.refused == "") || !strings.Contains(fmt.Sprint(warnings), c.warning) {
				t.Errorf("%v, %+v: warnings %v, error %v", r, c, warnings, err)
			}
		}
	}
}

// TestKey_StaticUser: without Kerberos and before 3.3, every HTTP client is treated as the static user. If that may
// lock the commands out of /jmx, a warning explains the remedy.
func TestKey_StaticUser(t *testing.T) {
	closed := []string{keyAuthorization, "true", keyRequiresAdmin, "true"}
	for want, keys := range map[string][]string{
		"dr.who": nil, "ann": {"hadoop.http.staticuser.user", "ann"}, "cat": {"hadoop.http.staticuser.user", "ann", "dfs.web.ugi", "cat,staff"},
	} {
		for r, want := range map[compat.Release]string{r27: want, r34: ""} {
			j, warnings, err := tryRead(t, r, append(keys, closed...)...)
			warned := strings.Contains(fmt.Sprint(warningsFor(warnings, keyRequiresAdmin)), "AuthenticationFilterInitializer")
			if err != nil || j.Security.Web.StaticUser != want || j.Security.Web.TrustUserName != (r == r34) || warned != (r == r27) {
				t.Errorf("%v, %q: warnings %v, error %v", r, keys, warnings, err)
			}
		}
	}
}
