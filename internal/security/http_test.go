package security

import (
	"bufio"
	"context"
	"encoding/base64"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/internal/base/compat"
	"gojn/internal/base/javaerr"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/kerberos"
	"gojn/internal/security/kerberos/kerberostest"
	"gojn/internal/testing/nodetest"
	"gojn/servlet"
	"gojn/storage"
)

const kerberosData = "kerberos/testdata/"

func logger(log *nodetest.Log) *slog.Logger { return slog.New(slog.NewTextHandler(log, nil)) }

// emptyJournal is a journal without segments, so an authorized download gets status 404.
type emptyJournal struct{}

func (emptyJournal) Identity(_ context.Context, jid string) (storage.StorageInfo, error) {
	if jid != "j1" {
		return storage.StorageInfo{}, javaerr.New(javaerr.IllegalArgument, "bad journal id: %s", jid)
	}
	return storage.StorageInfo{NamespaceID: 7, ClusterID: "c"}, nil
}

func (emptyJournal) OpenSegment(context.Context, string, storage.TxID, bool) (*storage.SegmentReader, error) {
	return nil, fs.ErrNotExist
}

// secureSettings returns the settings, identity, RPC rules and log of a node that uses Kerberos but has no KDC. The
// keys are alternating configuration names and values.
func secureSettings(t *testing.T, release compat.Release, keys ...string) (*hadoopconf.JournalNode, *identity, *rpcAccess, *nodetest.Log) {
	t.Helper()
	krb5 := filepath.Join(t.TempDir(), "krb5.conf")
	nodetest.WriteFile(t, krb5, "[libdefaults]\n default_realm = EXAMPLE.COM\n dns_lookup_kdc = false\n dns_lookup_realm = false\n")
	t.Setenv("KRB5_CONFIG", krb5)
	conf, err := hadoopconf.Load(hadoopconf.Options{Release: release, ConfDir: nodetest.ConfDir(t, nodetest.With(map[string]string{
		"hadoop.security.authentication":                     "kerberos",
		"dfs.journalnode.kerberos.principal":                 "jn/_HOST@EXAMPLE.COM",
		"dfs.journalnode.keytab.file":                        kerberosData + "jn.keytab",
		"dfs.journalnode.kerberos.internal.spnego.principal": "HTTP/_HOST@EXAMPLE.COM",
		"dfs.web.authentication.kerberos.keytab":             kerberosData + "spnego.keytab",
		"dfs.namenode.kerberos.principal":                    "nn/_HOST@EXAMPLE.COM",
		"dfs.journalnode.rpc-address":                        "localhost:0",
		"dfs.journalnode.http-address":                       "localhost:0",
		"dfs.journalnode.edits.dir":                          t.TempDir(),
		"dfs.nameservices":                                   "ns",
		"dfs.ha.namenodes.ns":                                "a,b",
		"dfs.namenode.rpc-address.ns.a":                      "h1:8020",
		"dfs.namenode.rpc-address.ns.b":                      "h2:8020",
	}, keys...))})
	nodetest.Must(t, err)
	settings, _, err := hadoopconf.ReadJournalNode(conf)
	nodetest.Must(t, err)
	log := nodetest.NewLog()
	who, err := newIdentity(settings, logger(log))
	nodetest.Must(t, err)
	g, err := newRPCAccess(settings, who, logger(log))
	nodetest.Must(t, err)
	return settings, who, g, log
}

// newSecureHandler returns the HTTP rules and handler of a node configured by secureSettings. It accepts a principal in
// plain text in place of a ticket.
func newSecureHandler(t *testing.T, release compat.Release, keys ...string) (*httpAccess, http.Handler, *nodetest.Log) {
	t.Helper()
	settings, who, g, log := secureSettings(t, release, keys...)
	a, err := newHTTPAccess(settings, who, g, logger(log))
	nodetest.Must(t, err)
	if a.ticketFilter != nil {
		a.ticketFilter.Accept = func(token []byte) (HTTPUser, []byte, error) {
			short, err := a.shortName(string(token))
			return HTTPUser{Short: short, Principal: string(token)}, []byte("reply"), err
		}
	}
	if a.autoPolicy != nil {
		a.autoPolicy.setWaiver(errHTTPKeyMismatch)
	}
	a.knownHosts.update(t.Context(), []string{"127.0.0.1"})
	form := servlet.Hadoop34
	if release == compat.Hadoop27 {
		form = servlet.Hadoop27
	}
	return a, servlet.NewHandler(servlet.Config{Journals: emptyJournal{}, Access: a, Release: form,
		Conf: func() []servlet.Property { return nil }}), log
}

func sendRequest(h http.Handler, method, url string, headers ...string) *httptest.ResponseRecorder {
	return sendRequestFrom("127.0.0.1", h, method, url, headers...)
}

func sendRequestFrom(host string, h http.Handler, method, url string, headers ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, url, nil)
	r.RemoteAddr = host + ":9"
	for i := 0; i+1 < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

func ticketHeader(principal string) []string {
	return []string{"Authorization", "Negotiate " + base64.StdEncoding.EncodeToString([]byte(principal))}
}

// TestWebAccess: access to each endpoint depends on the Hadoop release, the authentication type and the client's
// ticket.
func TestWebAccess(t *testing.T) {
	const edits = "/getJournal?jid=j1&segmentTxId=1&storageInfo=-1:7:0:c"
	const ticket, kerberos = "gojn.getjournal.needs-ticket", "hadoop.http.authentication.type"
	nodes := []struct {
		name    string
		release compat.Release
		keys    []string
		proven  bool
	}{
		{"simple, never a ticket", compat.Hadoop34, []string{ticket, "false"}, false},
		{"simple, no ticket to be had", compat.Hadoop34, nil, false},
		{"simple, a ticket can be had", compat.Hadoop34, nil, true},
		{"simple, always a ticket", compat.Hadoop34, []string{ticket, "true"}, false},
		{"kerberos", compat.Hadoop34, []string{kerberos, "kerberos", ticket, "false"}, false},
		{"2.7", compat.Hadoop27, []string{kerberos, "kerberos"}, false},
		{"3.1", compat.Hadoop31, []string{kerberos, "kerberos"}, false},
		{"2.7, never a ticket", compat.Hadoop27, []string{ticket, "false"}, false},
		{"2.7 with the filter", compat.Hadoop27, []string{kerberos, "kerberos", "hadoop.http.filter.initializers",
			"org.apache.hadoop.security.AuthenticationFilterInitializer"}, false},
		{"Knox", compat.Hadoop34, []string{kerberos, "org.apache.hadoop.security.authentication.server.JWTRedirectAuthenticationHandler"}, false},
	}
	rows := []struct {
		url    string
		ticket string
		want   [6]int // 404 from /getJournal: the client may fetch, and there is no such segment
	}{
		{edits, "", [6]int{500, 500, 401, 401, 401, 401}},
		{edits + "&user.name=nn/h1@EXAMPLE.COM", "", [6]int{404, 404, 401, 401, 401, 401}},
		{edits + "&user.name=jn/other@EXAMPLE.COM", "", [6]int{404, 404, 401, 401, 401, 401}},
		{edits + "&user.name=jn", "", [6]int{404, 404, 401, 401, 401, 401}},
		{edits + "&user.name=ann", "", [6]int{403, 403, 401, 401, 401, 401}},
		{edits + "&user.name=ann&doas=jn", "", [6]int{403, 403, 401, 401, 401, 401}},
		{edits, "nn/h1@EXAMPLE.COM", [6]int{500, 500, 404, 404, 404, 404}},
		{edits, "nn/h2@EXAMPLE.COM", [6]int{500, 500, 404, 404, 404, 404}},
		{edits, "jn/other@EXAMPLE.COM", [6]int{500, 500, 404, 404, 404, 404}},
		{edits, "nn/h3@EXAMPLE.COM", [6]int{500, 500, 403, 403, 403, 403}},
		{edits, "ann@EXAMPLE.COM", [6]int{500, 500, 403, 403, 403, 403}},
		{edits + "&delegation=jn", "ann@EXAMPLE.COM", [6]int{500, 500, 403, 403, 403, 403}},
		{"/jmx", "", [6]int{200, 200, 200, 200, 401, 200}},
		{"/conf", "ann@EXAMPLE.COM", [6]int{200, 200, 200, 200, 200, 200}},
		{"/", "", [6]int{200, 200, 200, 200, 401, 200}},
		{"/none", "", [6]int{404, 404, 404, 404, 401, 404}},
		{"/health", "", [6]int{200, 200, 200, 200, 200, 200}},
		{"/livez", "", [6]int{200, 200, 200, 200, 200, 200}},
	}
	for i, node := range nodes {
		a, h, _ := newSecureHandler(t, node.release, node.keys...)
		if node.proven {
			a.autoPolicy.setWaiver(nil)
		}
		for _, row := range rows {
			var header []string
			if row.ticket != "" {
				header = ticketHeader(row.ticket)
			}
			want := append(row.want[:], row.want[5], row.want[0], row.want[4], row.want[4])[i] // the last four are as others
			if got := sendRequest(h, http.MethodGet, row.url, header...); got.Code != want {
				t.Errorf("%s: %s with the ticket %q: %d, want %d\n%s", node.name, row.url, row.ticket, got.Code, want, got.Body)
			}
		}
	}
}

// TestWebAccess_Order: /getJournal checks the journal, then the client, then the namespace, then the segment, as
// GetJournalEditServlet does.
func TestWebAccess_Order(t *testing.T) {
	_, h, log := newSecureHandler(t, compat.Hadoop34, "hadoop.http.authentication.type", "kerberos")
	for _, c := range []struct {
		client, query string
		status        int
		text          string
	}{
		{"ann", "jid=.&segmentTxId=x&storageInfo=1:2:3:4", 500, "bad journal id: ."},
		{"ann", "jid=j1&segmentTxId=x&storageInfo=1:2:3:4", 403, "Only Namenode and another JournalNode may access this servlet"},
		{"jn", "jid=j1&segmentTxId=x&storageInfo=1:2:3:4", 403, "This node has namespaceId"},
		{"jn", "jid=j1&segmentTxId=x", 500, "NumberFormatException"},
		{"jn", "jid=j1&segmentTxId=1", 404, "No edit log found starting at txid 1"},
	} {
		got := sendRequest(h, http.MethodGet, "/getJournal?"+c.query, ticketHeader(c.client+"@EXAMPLE.COM")...)
		if got.Code != c.status || !strings.Contains(got.Body.String(), c.text) {
			t.Errorf("%s %s: %d, want %d %s\n%s", c.client, c.query, got.Code, c.status, c.text, got.Body)
		}
	}
	if got := log.Matching("level=WARN", "HTTP request refused", "page=/getJournal", "from=127.0.0.1", "user=ann@EXAMPLE.COM"); len(got) != 1 {
		t.Errorf("log:\n%s", log.Text())
	}
	_, h, _ = newSecureHandler(t, compat.Hadoop34)
	want := "getedit failed. java.io.IOException: Security enabled but user not authenticated by filter"
	if got := sendRequest(h, http.MethodGet, "/getJournal?jid=j1"); got.Code != 500 || !strings.Contains(got.Body.String(), want) {
		t.Errorf("without a user: %d\n%s", got.Code, got.Body)
	}
}

// TestWebAccess_Options: a client may authenticate with an OPTIONS request and then use the cookie, as Java clients do.
func TestWebAccess_Options(t *testing.T) {
	_, h, _ := newSecureHandler(t, compat.Hadoop34, "gojn.getjournal.needs-ticket", "false")
	const url = "/getJournal?jid=j1&segmentTxId=1"
	first := sendRequest(h, http.MethodOptions, url)
	if first.Code != 200 || first.Header().Get("Set-Cookie") != "" || first.Header().Get("Allow") != "GET, HEAD, TRACE, OPTIONS" {
		t.Errorf("OPTIONS: %d %v", first.Code, first.Header())
	}
	second := sendRequest(h, http.MethodOptions, url+"&user.name=nn/h1@EXAMPLE.COM")
	cookie, _, _ := strings.Cut(second.Header().Get("Set-Cookie"), ";")
	if second.Code != 200 || !strings.Contains(cookie, "&t=simple&") {
		t.Errorf("OPTIONS with a name: %d %v", second.Code, second.Header())
	}
	if got := sendRequest(h, http.MethodGet, url, "Cookie", cookie); got.Code != 404 {
		t.Errorf("GET with the cookie: %d\n%s", got.Code, got.Body)
	}
}

// TestWebAccess_RecordedClients: requests recorded from a NameNode and from curl, with real tickets, get the same
// responses as from the Java JournalNode.
func TestWebAccess_RecordedClients(t *testing.T) {
	for version, release := range map[string]compat.Release{"3.4.2": compat.Hadoop34, "2.7.7": compat.Hadoop27} {
		for _, client := range []string{"java", "curl"} {
			a, h, _ := newSecureHandler(t, release, "hadoop.http.authentication.type", "kerberos",
				"hadoop.security.auth_to_local", "RULE:[2:$1@$0]([nj]n@EXAMPLE.COM)s/.*/hdfs/ DEFAULT")
			talk := readHTTPRecording(t, kerberosData+"hadoop-"+version+"/http-"+client+".txt")
			keytab, err := kerberos.OpenKeytab(kerberosData + "spnego.keytab")
			nodetest.Must(t, err)
			a.ticketFilter.Accept = ticketAuthenticator(&kerberos.Acceptor{Keytab: keytab, Serves: func(p string) bool { return p == "HTTP/localhost@EXAMPLE.COM" },
				Config: kerberostest.LoadConfig(t), Replays: &kerberos.ReplayCache{}, Now: func() time.Time { return talk.at }}, a.shortName)
			cookie := ""
			for _, exchange := range talk.exchanges {
				header := []string{"Authorization", exchange.request.Get("Authorization")}
				if exchange.request.Get("Cookie") != "" {
					header = append(header, "Cookie", cookie) // the other node's has another secret
				}
				// The journal of these tests is called j1 and has no segments.
				url := strings.Replace(exchange.url, "jid=rec", "jid=j1", 1)
				url, _, _ = strings.Cut(url, "&storageInfo")
				got := sendRequest(h, exchange.method, url, header...)
				want := exchange.status
				if want == 200 && exchange.method == http.MethodGet {
					want = 404
				}
				if got.Code != want {
					t.Errorf("%s %s: %s: %d, want %d\n%s", version, client, exchange.method, got.Code, want, got.Body)
				}
				for _, name := range []string{"WWW-Authenticate", "Set-Cookie", "Allow"} {
					if got, want := normalizeHeader(got.Header().Get(name)), normalizeHeader(exchange.response.Get(name)); got != want {
						t.Errorf("%s %s: %s: %s: %q, want %q", version, client, exchange.method, name, got, want)
					}
				}
				if set := got.Header().Get("Set-Cookie"); set != "" {
					cookie, _, _ = strings.Cut(set, ";")
				}
			}
		}
	}
}

// normalizeHeader strips the parts of a header that vary between responses: the token, the signature and the
// timestamps.
func normalizeHeader(header string) string {
	if name, _, ok := strings.Cut(header, " oY"); ok && name == "Negotiate" {
		return name + " NegTokenResp"
	}
	for _, part := range []struct{ from, to string }{{"&e=", `"`}, {"Expires=", ";"}} {
		before, rest, ok := strings.Cut(header, part.from)
		if _, after, more := strings.Cut(rest, part.to); ok && more && !strings.Contains(rest, "Jan-1970") {
			header = before + part.from + part.to + after
		}
	}
	return header
}

type webExchange struct {
	method, url       string
	request, response http.Header
	status            int
}

type httpRecording struct {
	at        time.Time
	exchanges []webExchange
}

// readHTTPRecording parses a recorded HTTP conversation; see ../kerberos/testdata/README.md.
func readHTTPRecording(t *testing.T, path string) (talk httpRecording) {
	t.Helper()
	f, err := os.Open(path)
	nodetest.Must(t, err)
	defer func() { _ = f.Close() }()
	var last *webExchange
	for lines := bufio.NewScanner(f); lines.Scan(); {
		line := lines.Text()
		if _, at, ok := strings.Cut(line, "recorded "); ok && talk.at.IsZero() {
			talk.at, err = time.Parse(time.RFC3339, at)
			nodetest.Must(t, err)
		}
		side, text, _ := strings.Cut(line, "> ")
		name, value, isHeader := strings.Cut(text, ": ")
		switch {
		case side == "C" && strings.HasSuffix(text, " HTTP/1.1"):
			words := strings.Fields(text)
			talk.exchanges = append(talk.exchanges, webExchange{method: words[0], url: words[1], request: http.Header{}, response: http.Header{}})
			last = &talk.exchanges[len(talk.exchanges)-1]
		case side == "S" && strings.HasPrefix(text, "HTTP/1.1 "):
			_, err := fmt.Sscanf(text, "HTTP/1.1 %d", &last.status)
			nodetest.Must(t, err)
		case side == "C" && isHeader:
			last.request.Set(name, value)
		case side == "S" && isHeader:
			last.response.Set(name, value)
		}
	}
	if talk.at.IsZero() || len(talk.exchanges) == 0 {
		t.Fatalf("%s: %+v", path, talk)
	}
	return talk
}

// TestKey_HTTPAuthentication: cookies are valid on all nodes with the same secret, until they expire.
func TestKey_HTTPAuthentication(t *testing.T) {
	const prefix = "hadoop.http.authentication."
	secret := filepath.Join(t.TempDir(), "secret")
	nodetest.WriteFile(t, secret, "shared\n")
	cookieOf := func(keys ...string) (http.Handler, string) {
		_, h, _ := newSecureHandler(t, compat.Hadoop34, keys...)
		return h, sendRequest(h, http.MethodGet, "/jmx?user.name=ann").Header().Get("Set-Cookie")
	}
	names := func(h http.Handler, cookie string) bool { // whether the cookie gives its user a name
		return sendRequest(h, http.MethodGet, "/jmx", "Cookie", cookie).Code == 200
	}
	strict := []string{prefix + "simple.anonymous.allowed", "false"}
	alone, cookie := cookieOf(strict...)
	if !names(alone, cookie) || strings.Contains(cookie, "Expires") || strings.Contains(cookie, "Domain") {
		t.Errorf("the node's own cookie: %s", cookie)
	}
	got := sendRequest(alone, http.MethodGet, "/jmx")
	if got.Code != 401 || got.Header().Get("WWW-Authenticate") != "PseudoAuth" {
		t.Errorf("without a user: %d %v", got.Code, got.Header())
	}
	one, cookie := cookieOf(append(strict, prefix+"signature.secret.file", secret)...)
	other, _ := cookieOf(append(strict, prefix+"signature.secret.file", secret)...)
	if !names(one, cookie) || !names(other, cookie) || names(alone, cookie) {
		t.Errorf("a cookie with a shared secret: %t %t, and without %t", names(one, cookie), names(other, cookie), names(alone, cookie))
	}
	h, cookie := cookieOf(append(strict, prefix+"token.validity", "-1", prefix+"cookie.domain", "example.com", prefix+"cookie.persistent", "true")...)
	if names(h, cookie) || !strings.Contains(cookie, "; Domain=example.com; Expires=") {
		t.Errorf("a cookie that has ended: %s", cookie)
	}
}

// TestKey_HTTPPrincipal: the HTTP principal and keytab come from the first configuration key that is set. If tickets
// are required, a wrong value makes startup fail.
func TestKey_HTTPPrincipal(t *testing.T) {
	const type3, own3, keytab3 = "hadoop.http.authentication.type", "hadoop.http.authentication.kerberos.principal",
		"hadoop.http.authentication.kerberos.keytab"
	const own, web, keytab = "dfs.journalnode.kerberos.internal.spnego.principal", "dfs.web.authentication.kerberos.principal",
		"dfs.web.authentication.kerberos.keytab"
	for _, c := range []struct {
		keys []string
		want string // a part of the error
	}{
		{nil, ""},
		{[]string{own, "HTTP/h9@X"}, "has no key of HTTP/h9@X, only of HTTP/localhost@EXAMPLE.COM"},
		{[]string{own, "", web, "HTTP/h8@X"}, "has no key of HTTP/h8@X"},
		{[]string{own, "HTTP/h9@X", own3, "HTTP/_HOST@EXAMPLE.COM"}, ""},
		{[]string{own, "*"}, ""},
		{[]string{own, "*", "dfs.journalnode.http-address", "h9:0"}, ""}, // another of the keytab
		{[]string{keytab, kerberosData + "jn.keytab"}, "has no key of HTTP/localhost@EXAMPLE.COM, only of jn/localhost@EXAMPLE.COM"},
		{[]string{keytab, kerberosData + "jn.keytab", keytab3, kerberosData + "spnego.keytab"}, ""},
	} {
		settings, who, g, log := secureSettings(t, compat.Hadoop34, append([]string{type3, "kerberos"}, c.keys...)...)
		_, err := newHTTPAccess(settings, who, g, logger(log))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: %v, want %q", c.keys, err, c.want)
		}
	}
	_, _, log := newSecureHandler(t, compat.Hadoop34, keytab, "/not/there") // auto
	if len(log.Matching("level=WARN", "no usable HTTP keytab", "/not/there")) != 1 {
		t.Errorf("log:\n%s", log.Text())
	}
}

// accessStatus returns the status of a GET request. It maps 404 to 200, since the test handler does not implement every
// endpoint.
func accessStatus(h http.Handler, url string, headers ...string) int {
	if code := sendRequest(h, http.MethodGet, url, headers...).Code; code != http.StatusNotFound {
		return code
	}
	return http.StatusOK
}

// TestLogPages: with Kerberos, /logs and /logLevel need an administrator's ticket, whatever applies to other pages. Without a list of
// administrators, the node's own user is one. Without Kerberos, hadoop.security.authorization closes them.
func TestLogPages(t *testing.T) {
	const admins, keytab = "dfs.cluster.administrators", "dfs.web.authentication.kerberos.keytab"
	type answers [4]int // to the tickets of ann and jn, and to those names in the URL
	for _, c := range []struct {
		keys []string
		want answers
	}{
		{nil, answers{403, 200, 401, 401}},
		{[]string{admins, " "}, answers{403, 200, 401, 401}},
		{[]string{admins, "ann"}, answers{200, 403, 401, 401}},
		{[]string{admins, "*"}, answers{200, 200, 401, 401}},
		{[]string{admins, "ann", "hadoop.security.authorization", "true"}, answers{200, 403, 401, 401}},
		{[]string{admins, "ann", "hadoop.http.authentication.type", "kerberos"}, answers{200, 403, 401, 401}},
		{[]string{admins, "ann", "gojn.getjournal.needs-ticket", "false"}, answers{200, 403, 401, 401}},
		{[]string{admins, "*", keytab, "/not/there"}, answers{403, 403, 403, 403}},
		{[]string{admins, "ann", "hadoop.security.authentication", "simple"}, answers{200, 200, 200, 200}},
		{[]string{admins, "ann", "hadoop.security.authentication", "simple", "hadoop.security.authorization", "true",
			"dfs.namenode.kerberos.principal", ""}, answers{403, 403, 200, 403}},
	} {
		_, h, _ := newSecureHandler(t, compat.Hadoop34, c.keys...) // The ticket is waived if it can be.
		for _, page := range []string{"/logs?", "/logs/?", "/logs/a/b.log?", "/logLevel?log=root&level=DEBUG"} {
			got := answers{accessStatus(h, page, ticketHeader("ann@EXAMPLE.COM")...), accessStatus(h, page, ticketHeader("jn/h@EXAMPLE.COM")...),
				accessStatus(h, page+"&user.name=ann"), accessStatus(h, page+"&user.name=jn")}
			if got != c.want {
				t.Errorf("%q, %s: %d, want %d", c.keys, page, got, c.want)
			}
		}
		if got := accessStatus(h, "/metrics"); got != 200 {
			t.Errorf("%q, /metrics without a ticket: %d", c.keys, got)
		}
	}
}

// TestMultiScheme: with multi-scheme authentication, clients need a Kerberos ticket and receive a cookie of type
// kerberos.
func TestMultiScheme(t *testing.T) {
	const schemes = "hadoop.http.authentication.multi-scheme-auth-handler.schemes"
	_, h, _ := newSecureHandler(t, compat.Hadoop34, "hadoop.http.authentication.type", "multi-scheme", schemes, "basic,negotiate",
		schemes+".negotiate.handler", "kerberos")
	w := sendRequest(h, http.MethodGet, "/conf?user.name=ann", "Authorization", "Basic YW5uOng=")
	if offered := w.Header().Values("WWW-Authenticate"); w.Code != 401 || !slices.Equal(offered, []string{"Negotiate"}) {
		t.Errorf("with a password: %d, %q", w.Code, offered)
	}
	w = sendRequest(h, http.MethodGet, "/conf", ticketHeader("ann@EXAMPLE.COM")...)
	if cookie := w.Header().Get("Set-Cookie"); w.Code != 200 || !strings.Contains(cookie, "&t=kerberos&") {
		t.Errorf("with a ticket: %d, %s", w.Code, cookie)
	}
}

// TestAdministratorsWithoutKerberos: admin-only endpoints identify the user as Java's filters do. Since Hadoop 3.3 the
// name comes from the URL; earlier releases use the static user unless a filter reads the URL. Probes and /getJournal
// stay open.
func TestAdministratorsWithoutKerberos(t *testing.T) {
	const filters, static = "hadoop.http.filter.initializers", "hadoop.http.staticuser.user"
	const ofStatic, ofURL = "org.apache.hadoop.http.lib.StaticUserWebFilter", "org.apache.hadoop.security.AuthenticationFilterInitializer"
	type answers [3]int // without a name, to ann, to cat
	for _, c := range []struct {
		keys     []string
		old, now answers // 2.7 and 3.4
	}{
		{nil, answers{403, 403, 403}, answers{403, 200, 403}},
		{[]string{static, "ann"}, answers{200, 200, 200}, answers{403, 200, 403}},
		{[]string{static, "ann", "dfs.web.ugi", "cat,ann"}, answers{403, 403, 403}, answers{403, 200, 403}},
		{[]string{static, "ann", filters, ofStatic + "," + ofURL}, answers{403, 200, 403}, answers{403, 200, 403}},
		{[]string{static, "ann", filters, ofURL + ", " + ofStatic}, answers{200, 200, 403}, answers{403, 200, 403}},
		{[]string{filters, ofURL, "hadoop.http.authentication.simple.anonymous.allowed", "false"}, answers{401, 200, 403}, answers{401, 200, 403}},
		{[]string{filters, ofURL, "hadoop.http.authentication.type", "kerberos"}, answers{403, 403, 403}, answers{403, 403, 403}},
		{[]string{static, "ann", filters, "com.acme.Filter," + ofStatic}, answers{403, 403, 403}, answers{403, 403, 403}},
		{[]string{"dfs.cluster.administrators", " staff", "hadoop.user.group.static.mapping.overrides", "ann=;cat=staff;dr.who=staff"},
			answers{200, 200, 200}, answers{403, 403, 200}},
	} {
		for release, want := range map[compat.Release]answers{compat.Hadoop27: c.old, compat.Hadoop34: c.now} {
			_, h, _ := newSecureHandler(t, release, append([]string{"hadoop.security.authentication", "simple", "hadoop.security.authorization", "true",
				"hadoop.security.instrumentation.requires.admin", "true", "dfs.cluster.administrators", "ann", "dfs.namenode.kerberos.principal", ""}, c.keys...)...)
			for _, page := range []string{"/jmx", "/conf", "/stacks", "/metrics", "/segments", "/logs", "/logLevel"} {
				got := answers{accessStatus(h, page), accessStatus(h, page+"?user.name=ann/h@X"), accessStatus(h, page+"?user.name=cat")}
				if got != want {
					t.Errorf("%v, %q, %s: %d, want %d", release, c.keys, page, got, want)
				}
			}
			for _, page := range []string{"/livez", "/readyz", "/health", "/getJournal?jid=j1&segmentTxId=1"} {
				if got := accessStatus(h, page); got != 200 {
					t.Errorf("%v, %q, %s: %d", release, c.keys, page, got)
				}
			}
		}
	}
}
