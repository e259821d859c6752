package httpauth_test

import (
	"encoding/base64"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"gojn/internal/security/httpauth"
)

// end is when the cookies of testdata end.
var end = time.UnixMilli(1797666066923)

func send(f *httpauth.Filter, url string, header ...string) (u httpauth.User, status int, answer http.Header) {
	r := httptest.NewRequest(http.MethodGet, url, nil) // with TLS if the URL is https
	for i := 0; i < len(header); i += 2 {
		r.Header.Add(header[i], header[i+1])
	}
	w := httptest.NewRecorder()
	u, refused := f.Authenticate(w, r)
	if refused != nil {
		status = refused.Status
	}
	return u, status, w.Header()
}

// ofJava are the Set-Cookie headers that Hadoop's own Signer, AuthenticationToken and AuthenticationFilter made
// (testdata/Cookies.java).
func ofJava(t *testing.T, version string) map[string]string {
	t.Helper()
	text, err := os.ReadFile("testdata/cookies-" + version + ".txt")
	if err != nil {
		t.Fatal(err)
	}
	cookies := map[string]string{}
	for line := range strings.Lines(string(text)) {
		name, cookie, _ := strings.Cut(strings.TrimSpace(line), " ")
		cookies[name] = cookie
	}
	return cookies
}

// TestCookie_OfJava: with the same secret cookies are the same as Java's, byte for byte, and Java's are valid here until they
// expire.
func TestCookie_OfJava(t *testing.T) {
	nn := httpauth.User{Short: "hdfs", Principal: "nn/h1.example.com@EXAMPLE.COM"}
	ann := httpauth.User{Short: "ann", Principal: "ann"}
	for version, old := range map[string]bool{"3.4.2": false, "2.7.7": true} {
		cookies := ofJava(t, version)
		for _, c := range []struct {
			name       string
			kind       httpauth.Kind
			url        string
			domain     string
			persistent bool
			user       httpauth.User
			lasts      time.Duration // less than to the end
		}{
			{name: "kerberos", kind: httpauth.Kerberos, url: "/jmx", user: nn},
			{name: "simple", kind: httpauth.Simple, url: "/jmx?user.name=ann", user: ann},
			{name: "domain-secure", kind: httpauth.Simple, url: "https://h/jmx?user.name=ann", domain: "example.com", user: ann},
			{name: "persistent", kind: httpauth.Simple, url: "/jmx?user.name=ann", persistent: true, user: ann},
			{name: "none", kind: httpauth.Kerberos, url: "/jmx"},
			{name: "none-domain-persistent-secure", kind: httpauth.Simple, url: "https://h/jmx", domain: "example.com", persistent: true},
			{name: "inactive", kind: httpauth.Kerberos, user: nn, lasts: time.Second},
		} {
			now := end.Add(-10 * time.Hour)
			f := &httpauth.Filter{Kind: c.kind, Accept: func([]byte) (httpauth.User, []byte, error) { return c.user, nil, nil },
				Cookies: &httpauth.Cookies{Secret: []byte("secret é\n"), Validity: 10 * time.Hour, Domain: c.domain,
					Persistent: c.persistent, Old: old, Now: func() time.Time { return now }}}
			cookie := cookies[c.name]
			if c.url != "" {
				var header []string
				if c.kind == httpauth.Kerberos && c.user != (httpauth.User{}) {
					header = []string{"Authorization", "Negotiate eA=="}
				}
				if _, _, answer := send(f, c.url, header...); answer.Get("Set-Cookie") != cookie {
					t.Errorf("%s of %s:\n got %s\nwant %s", c.name, version, answer.Get("Set-Cookie"), cookie)
				}
			}
			if c.user == (httpauth.User{}) {
				continue
			}
			value, _, _ := strings.Cut(cookie, ";")
			if old {
				c.lasts = 0 // 2.7 knows one end only
			}
			now = end.Add(-c.lasts)
			if got, _, _ := send(f, "/jmx", "Cookie", "a=b; "+value); got != c.user {
				t.Errorf("%s of %s is of %+v", c.name, version, got)
			}
			now = now.Add(time.Millisecond)
			if got, _, _ := send(f, "/jmx", "Cookie", value); got != (httpauth.User{}) {
				t.Errorf("%s of %s counts after its end", c.name, version)
			}
		}
	}
}

// TestTicket: without a valid ticket or cookie a client gets the answers of Java's node.
func TestTicket(t *testing.T) {
	now := end
	nn := httpauth.User{Short: "hdfs", Principal: "nn/h1@EXAMPLE.COM"}
	var refused []string
	f := &httpauth.Filter{Kind: httpauth.Kerberos,
		Accept: func(token []byte) (httpauth.User, []byte, error) {
			switch string(token) {
			case "ticket":
				return nn, []byte("reply"), nil
			case "odd":
				return httpauth.User{Short: "a&u=root", Principal: "a&u=root@EXAMPLE.COM"}, nil, nil
			}
			return httpauth.User{}, nil, errors.New("the ticket has expired")
		},
		Refused: func(_ *http.Request, err error) { refused = append(refused, err.Error()) },
		Cookies: &httpauth.Cookies{Secret: []byte("secret"), Validity: 10 * time.Hour, Now: func() time.Time { return now }}}
	encode := func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }

	u, status, answer := send(f, "/getJournal", "Authorization", "Negotiate "+encode("ticket"))
	if u != nn || status != 0 || answer.Get("WWW-Authenticate") != "Negotiate "+encode("reply") {
		t.Errorf("%+v %d %v", u, status, answer)
	}
	cookie, _, _ := strings.Cut(answer.Get("Set-Cookie"), ";")
	u, status, answer = send(f, "/getJournal", "Cookie", cookie)
	if u != nn || status != 0 || len(answer) != 0 {
		t.Errorf("with the cookie %+v %d %v", u, status, answer)
	}
	bySimple := &httpauth.Filter{Kind: httpauth.Simple, Cookies: f.Cookies}
	_, _, answer = send(bySimple, "/jmx?user.name=hdfs")
	simple, _, _ := strings.Cut(answer.Get("Set-Cookie"), ";")
	for what, header := range map[string][]string{
		"nothing":                         {},
		"a password":                      {"Authorization", "Basic " + encode("hdfs:hdfs")},
		"a made-up cookie":                {"Cookie", `hadoop.auth="u=hdfs&p=hdfs&t=kerberos&e=9999999999999&s=eA=="`},
		"a changed cookie":                {"Cookie", strings.Replace(cookie, "u=hdfs", "u=root", 1)},
		"a cookie without signature":      {"Cookie", `hadoop.auth="u=hdfs&p=hdfs&t=kerberos&e=9999999999999"`},
		"the cookie of a name in the URL": {"Cookie", simple},
	} {
		u, status, answer := send(f, "/getJournal?user.name=hdfs", header...)
		if u != (httpauth.User{}) || status != http.StatusUnauthorized || answer.Get("WWW-Authenticate") != "Negotiate" ||
			answer.Get("Set-Cookie") != "hadoop.auth=; Path=/; HttpOnly" {
			t.Errorf("%s: %+v %d %v", what, u, status, answer)
		}
	}
	if len(refused) != 0 {
		t.Errorf("nobody has shown a ticket: %q", refused)
	}
	if u, _, answer := send(f, "/", "Authorization", "Negotiate "+encode("odd")); u.Short != "a&u=root" || answer.Get("Set-Cookie") != "" {
		t.Errorf("a name that no cookie can hold: %+v %v", u, answer)
	}
	for _, c := range []struct{ header, cause string }{
		{"Negotiate ???", "the token is not in base64"},
		{"Negotiate", "the ticket has expired"},
		{"negotiate " + encode("old"), "the ticket has expired"},
	} {
		u, status, answer := send(f, "/", "Authorization", c.header)
		if u != (httpauth.User{}) || status != http.StatusForbidden || answer.Get("Set-Cookie") != "hadoop.auth=; Path=/; HttpOnly" ||
			refused[len(refused)-1] != c.cause {
			t.Errorf("%s: %+v %d %v %q", c.header, u, status, answer, refused)
		}
	}
}

// TestSimple: with type simple the user name in the URL is believed, as in Java (PseudoAuthenticationHandler).
func TestSimple(t *testing.T) {
	f := &httpauth.Filter{Kind: httpauth.Simple, Anonymous: true, Cookies: &httpauth.Cookies{Secret: []byte("x"), Validity: time.Hour}}
	if u, status, answer := send(f, "/jmx"); u != (httpauth.User{}) || status != 0 || len(answer) != 0 {
		t.Errorf("anonymous: %+v %d %v", u, status, answer)
	}
	if _, status, _ := send(f, "/jmx?user.name=a%26u=root"); status != http.StatusForbidden {
		t.Errorf("a name that reads as two: %d", status)
	}
	f.Anonymous = false
	if _, status, answer := send(f, "/jmx"); status != http.StatusUnauthorized || answer.Get("WWW-Authenticate") != "PseudoAuth" ||
		answer.Get("Set-Cookie") != "hadoop.auth=; Path=/; HttpOnly" {
		t.Errorf("nobody: %d %v", status, answer)
	}
}
