package ldapgroups_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/ldapgroups"
	"gojn/internal/testing/certtest"
	"gojn/internal/testing/dnstest"
)

const stores = "../../config/keystore/testdata/"

// An entry maps the attributes of an LDAP entry to their values. The key "dn" holds the distinguished name.
type entry map[string][]string

// A server is a fake LDAP server that responds to a search with the entries listed for its filter. Tests against real
// servers are in compat-tests.
type server struct {
	entries map[string][]entry
	code    int // result code of every search
	binds   atomic.Int32
	locked  atomic.Bool                // every bind is refused
	last    atomic.Pointer[ber.Packet] // the last search
}

var people = map[string][]entry{
	"(uid=ann)":                              {{"dn": {"uid=ann"}, "memberOf": {`CN=a\, b,ou=g`}, "uidNumber": {"7"}, "gidNumber": {"8"}}, {"dn": {"uid=another"}}},
	"(&(objectClass=posixAccount)(uid=ann))": {{"dn": {"uid=ann"}, "uidnumber": {"7"}, "gidNumber": {"8"}}},
	"(&(objectClass=posixGroup)(|(gidNumber=8)(member=7)))": {{"dn": {"cn=wheel"}, "cn": {"wheel"}}},
	"(&(objectClass=group)(member=uid=ann))":                {{"dn": {"cn=one (x)"}, "cn": {"One", "alias"}}},
	`(&(objectClass=group)(|(member=cn=one \28x\29)))`:      {{"dn": {"cn=two"}, "cn": {"two"}}},
	"(&(objectClass=group)(|(member=cn=two)))":              {{"dn": {"cn=one (x)"}, "cn": {"One"}}, {"dn": {"cn=three"}, "cn": {"three"}}},
	"(|(owner=uid=ann)(gidNumber=8))":                       {{"dn": {"cn=own"}, "cn": {"own"}}},
}

func text(s string) *ber.Packet {
	return ber.NewString(ber.ClassUniversal, ber.TypePrimitive, ber.TagOctetString, s, "")
}

func constructed(class ber.Class, tag ber.Tag, children ...*ber.Packet) *ber.Packet {
	p := ber.Encode(class, ber.TypeConstructed, tag, nil, "")
	for _, child := range children {
		p.AppendChild(child)
	}
	return p
}

func sequence(children ...*ber.Packet) *ber.Packet {
	return constructed(ber.ClassUniversal, ber.TagSequence, children...)
}

func result(tag ber.Tag, code int) *ber.Packet {
	return constructed(ber.ClassApplication, tag, ber.NewInteger(ber.ClassUniversal, ber.TypePrimitive, ber.TagEnumerated, code, ""), text(""), text(""))
}

func (s *server) serve(conn net.Conn) {
	for {
		request, err := ber.ReadPacket(conn)
		if err != nil {
			return
		}
		answer := func(p *ber.Packet) { _, _ = conn.Write(sequence(request.Children[0], p).Bytes()) }
		op := request.Children[1]
		if op.Tag == ldap.ApplicationBindRequest {
			s.binds.Add(1)
			code := ldap.LDAPResultInvalidCredentials
			if op.Children[2].Data.String() == "right" && !s.locked.Load() {
				code = 0
			}
			if op.Children[1].Data.String() == "cn=unknown" {
				code = ldap.LDAPResultNoSuchObject
			}
			answer(result(ldap.ApplicationBindResponse, code))
			continue
		}
		s.last.Store(op)
		filter, _ := ldap.DecompileFilter(op.Children[6])
		for _, e := range s.entries[filter] {
			attributes := sequence()
			for name, values := range e {
				set := constructed(ber.ClassUniversal, ber.TagSet)
				for _, value := range values {
					set.AppendChild(text(value))
				}
				attributes.AppendChild(sequence(text(name), set))
			}
			answer(constructed(ber.ClassApplication, ldap.ApplicationSearchResultEntry, text(e["dn"][0]), attributes))
		}
		answer(result(ldap.ApplicationSearchResultDone, s.code))
	}
}

func listen(t *testing.T, serve func(net.Conn)) hadoopconf.LDAPServer {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				serve(conn)
			}()
		}
	}()
	return hadoopconf.LDAPServer{Address: listener.Addr().String()}
}

func hang(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }

func settings(servers ...hadoopconf.LDAPServer) hadoopconf.LDAP {
	return hadoopconf.LDAP{Servers: servers, BindUsers: []hadoopconf.LDAPUser{{Name: "cn=reader", Password: "right"}},
		UserFilter: hadoopconf.Setting{Value: "(uid={0})"}, GroupFilter: hadoopconf.Setting{Value: "(objectClass=group)"},
		Member: "member", GroupName: "cn", UID: "uidNumber", GID: "gidNumber", Attempts: 3, AttemptsBeforeFailover: 3}
}

// open returns a Directory that keeps no connection.
func open(conf hadoopconf.LDAP) *ldapgroups.Directory {
	var session ldapgroups.Session
	session.Close()
	return ldapgroups.New(conf, &session, slog.New(slog.DiscardHandler))
}

func wantGroups(t *testing.T, ctx context.Context, d *ldapgroups.Directory, want ...string) {
	t.Helper()
	if got, err := d.Groups(ctx, "ann"); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

// wantError checks that a lookup fails with an error containing words, and that FailsInJavaToo returns asInJava.
func wantError(t *testing.T, ctx context.Context, conf hadoopconf.LDAP, words string, asInJava bool) {
	t.Helper()
	got, err := open(conf).Groups(ctx, "ann")
	isFailure := ldapgroups.FailsInJavaToo(err)
	if got != nil || err == nil || !strings.Contains(err.Error(), words) || isFailure != asInJava || strings.Contains(err.Error(), "right") {
		t.Errorf("got %q, %v (%T); want %q, as in Java: %t", got, err, err, words, asInJava)
	}
}

// TestSearches: each search strategy sends the expected filter, and groups in a membership cycle are returned once.
func TestSearches(t *testing.T) {
	address := listen(t, (&server{entries: people}).serve)
	for want, change := range map[string]func(*hadoopconf.LDAP){
		"One":           func(*hadoopconf.LDAP) {},
		"ONE":           func(c *hadoopconf.LDAP) { c.Conversion = hadoopconf.ToUpper },
		"one":           func(c *hadoopconf.LDAP) { c.Conversion, c.MemberOf = hadoopconf.ToLower, "uidNumber" },
		"a, b":          func(c *hadoopconf.LDAP) { c.MemberOf = "memberof" },
		"One;two":       func(c *hadoopconf.LDAP) { c.MemberOf, c.NestingLevels = "memberOf", 1 },
		"One;two;three": func(c *hadoopconf.LDAP) { c.NestingLevels = 1 << 30 },
		"wheel": func(c *hadoopconf.LDAP) {
			c.UserFilter.Value, c.GroupFilter.Value = "(&(objectClass=posixAccount)(uid={0}))", "(objectClass=posixGroup)"
		},
		"own": func(c *hadoopconf.LDAP) {
			c.GroupFilter.Value, c.FilterArguments = "(|(owner={0})(gidNumber={1}))", []string{"userdn", "gidNumber"}
		},
		"": func(c *hadoopconf.LDAP) { c.UserFilter.Value = "(unknown={0})" },
	} {
		conf := settings(address)
		change(&conf)
		if err := open(conf).Check(); err != nil {
			t.Error(err)
		}
		wantGroups(t, t.Context(), open(conf), strings.FieldsFunc(want, func(r rune) bool { return r == ';' })...)
	}
	wantGroups(t, t.Context(), open(settings(listen(t, (&server{entries: people, code: ldap.LDAPResultSizeLimitExceeded}).serve))), "One")
}

// TestFailover: the first lookup reaches a working server even if an earlier server hangs, and the next lookup starts
// with the working server.
func TestFailover(t *testing.T) {
	var asked atomic.Int32
	d := open(settings(listen(t, func(net.Conn) { asked.Add(1) }), listen(t, hang), listen(t, (&server{entries: people}).serve)))
	wantGroups(t, t.Context(), d, "One")
	wantGroups(t, t.Context(), d, "One")
	if got := asked.Load(); got != 1 {
		t.Errorf("the first server was asked %d times", got)
	}
}

// TestAttempts: the attempt limit covers all servers together. Every server is tried before any is retried, and the
// next lookup continues with the remaining servers.
func TestAttempts(t *testing.T) {
	for _, c := range []struct {
		servers        string
		attempts, runs int
		want           string
	}{{"a", 3, 1, "aaa"}, {"ab", 3, 1, "aba"}, {"ab", 7, 1, "abaabba"}, {"abc", 2, 2, "abca"}} {
		asked := make(chan rune, 100)
		conf := settings()
		for _, name := range c.servers {
			conf.Servers = append(conf.Servers, listen(t, func(net.Conn) { asked <- name }))
		}
		conf.Attempts = c.attempts
		d := open(conf)
		for range c.runs {
			_, _ = d.Groups(t.Context(), "ann")
		}
		var got []rune
		for len(asked) > 0 {
			got = append(got, <-asked)
		}
		if string(got) != c.want {
			t.Errorf("%+v: asked %s", c, string(got))
		}
	}
}

// TestTimeouts: the connect timeout applies to the handshake and the bind, and the read timeout applies to searches.
func TestTimeouts(t *testing.T) {
	conf := settings(listen(t, hang))
	conf.ConnectTimeout, conf.ReadTimeout = 20*time.Millisecond, time.Hour
	wantError(t, t.Context(), conf, "", true)
	conf.Servers[0].TLS = true
	wantError(t, t.Context(), conf, "timeout", true)

	conf = settings(listen(t, func(conn net.Conn) {
		if request, err := ber.ReadPacket(conn); err == nil {
			time.Sleep(20 * time.Millisecond)
			_, _ = conn.Write(sequence(request.Children[0], result(ldap.ApplicationBindResponse, 0)).Bytes())
			hang(conn)
		}
	}))
	conf.ConnectTimeout, conf.ReadTimeout = time.Hour, time.Millisecond
	wantError(t, t.Context(), conf, "the search", true)
}

// TestUnknownServer: an unresolvable server name is classified as a failure that Java would have too.
func TestUnknownServer(t *testing.T) {
	dnstest.StartDefaultResolver(t)
	wantError(t, t.Context(), settings(hadoopconf.LDAPServer{Address: "ldap.gojn.test:389"}), "no such host", true)
}

// TestCertificates: an expired certificate is classified as failing in Java too, unless it also has an unknown CA or
// the wrong host name.
func TestCertificates(t *testing.T) {
	for _, c := range []struct {
		address           string
		life              time.Duration
		trusted, asInJava bool
		words             string
	}{
		{"127.0.0.1", -time.Hour, true, true, "expired"},
		{"127.0.0.1", -time.Hour, false, false, "not trusted"},
		{"127.0.0.2", -time.Hour, true, false, "not 127.0.0.1"},
		{"127.0.0.2", time.Hour, true, false, "not 127.0.0.1"},
	} {
		chain, ca := certtest.Issue(t, "127.0.0.1", c.address, time.Now().Add(c.life))
		conf := settings(listenTLS(t, chain, new(atomic.Bool)))
		if c.trusted {
			conf.TLS.TrustStore = hadoopconf.KeyStore{Location: ca, Type: "pem"}
		}
		wantError(t, t.Context(), conf, c.words, c.asInJava)
	}
}

// listenTLS serves the people entries over TLS, with the key in the PEM file chain. While hangUp is set, it closes new
// connections immediately.
func listenTLS(t *testing.T, chain string, hangUp *atomic.Bool) hadoopconf.LDAPServer {
	t.Helper()
	certificate, err := tls.LoadX509KeyPair(chain, chain)
	if err != nil {
		t.Fatal(err)
	}
	address := listen(t, func(conn net.Conn) {
		if !hangUp.Load() {
			(&server{entries: people}).serve(tls.Server(conn, &tls.Config{Certificates: []tls.Certificate{certificate}}))
		}
	})
	address.TLS = true
	return address
}

// TestBindUsers: after a bind user is rejected, the next bind user is tried. A wrong password is sent no more often
// than in Java.
func TestBindUsers(t *testing.T) {
	s := &server{entries: people}
	conf := settings(listen(t, s.serve), listen(t, s.serve))
	conf.BindUsers = slices.Insert(conf.BindUsers, 0, hadoopconf.LDAPUser{Name: "cn=locked", Password: "wrong"})
	d := open(conf)
	wantGroups(t, t.Context(), d, "One")
	wantGroups(t, t.Context(), d, "One")
	if got := s.binds.Swap(0); got != 3 {
		t.Errorf("%d binds for two look-ups", got)
	}
	conf.BindUsers = conf.BindUsers[:1]
	wantError(t, t.Context(), conf, "the bind as 'cn=locked' failed", true)
	if got := s.binds.Load(); got != 3 {
		t.Errorf("%d binds with a wrong password", got)
	}
}

// TestBindUsers_Unknown: result code 32 selects the next bind user after a bind, and the next server after a search.
func TestBindUsers_Unknown(t *testing.T) {
	conf := settings(listen(t, (&server{entries: people}).serve))
	conf.BindUsers = slices.Insert(conf.BindUsers, 0, hadoopconf.LDAPUser{Name: "cn=unknown", Password: "right"})
	wantGroups(t, t.Context(), open(conf), "One")

	s := &server{code: ldap.LDAPResultNoSuchObject}
	conf = settings(listen(t, s.serve))
	conf.BindUsers = append(conf.BindUsers, hadoopconf.LDAPUser{Name: "cn=locked", Password: "wrong"})
	wantError(t, t.Context(), conf, "the search below", true)
	conf.Servers = append(conf.Servers, listen(t, (&server{entries: people}).serve))
	wantGroups(t, t.Context(), open(conf), "One")
}

// TestErrorClassification: FailsInJavaToo is true only for errors that the Java JournalNode is known to have too.
func TestErrorClassification(t *testing.T) {
	wantError(t, t.Context(), settings(listen(t, (&server{code: ldap.LDAPResultUnavailable}).serve)), "Unavailable", true)
	silent := settings(listen(t, hang))
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	wantError(t, ctx, silent, "deadline exceeded", false)
	silent.ReadTimeout = time.Millisecond
	wantError(t, t.Context(), silent, "the bind", true)

	huge := map[string][]entry{"(uid=ann)": slices.Repeat([]entry{{"dn": {strings.Repeat("x", 1<<20)}}}, 3)}
	wantError(t, t.Context(), settings(listen(t, (&server{entries: huge}).serve)), "longer than", false)
	conf := settings(listen(t, (&server{entries: people}).serve))
	conf.GroupName = "name"
	wantError(t, t.Context(), conf, "has no attribute name", true)
	conf.FilterArguments = []string{"mail"}
	wantError(t, t.Context(), conf, "has no attribute mail", false)
	conf.UserFilter = hadoopconf.Setting{Key: "the.key", Value: "(uid={0}"}
	wantError(t, t.Context(), conf, "the filter (uid={0}", false)
	if err := open(conf).Check(); err == nil || !strings.Contains(err.Error(), "the.key") {
		t.Errorf("the check of a bad filter: %v", err)
	}
}

// TestTLS: a server needs a certificate from a trusted authority for the host in its URL.
func TestTLS(t *testing.T) {
	var hangUp atomic.Bool
	conf := settings(listenTLS(t, stores+"chain.pem", &hangUp))
	wantError(t, t.Context(), conf, "not trusted", false)
	conf.TLS.TrustStore = hadoopconf.KeyStore{Location: stores + "trust.jks", Type: "jks"}
	conf.TLS.KeyStore, conf.TLS.KeyOptional = hadoopconf.KeyStore{Location: stores + "trust.jks", Type: "jks", Password: "storepass"}, true
	d := open(conf)
	wantGroups(t, t.Context(), d, "One")
	hangUp.Store(true)
	wantError(t, t.Context(), conf, "", false)
	if _, err := d.Groups(t.Context(), "ann"); !ldapgroups.FailsInJavaToo(err) {
		t.Errorf("a server that has spoken TLS before hangs up: %v", err)
	}
	conf.TLS.TrustStore.Location += ".gone"
	wantError(t, t.Context(), conf, "cannot be opened", false)
	if open(conf).Check() == nil {
		t.Error("the check passes without the trust store")
	}
}

// TestSearchRequest: a search starts under the URL's DN, requests only the configured attributes, and rounds its time
// limit up to whole seconds.
func TestSearchRequest(t *testing.T) {
	s := &server{entries: people}
	conf := settings(listen(t, s.serve))
	conf.Servers[0].Root, conf.GroupBase = "dc=example", "ou=groups"
	for _, conf.SearchTimeout = range []time.Duration{2001 * time.Millisecond, 3 * time.Second} {
		wantGroups(t, t.Context(), open(conf), "One")
		fields := s.last.Load().Children
		got := []any{fields[0].Value, fields[4].Value}
		for _, attribute := range fields[7].Children {
			got = append(got, attribute.Value)
		}
		if fmt.Sprint(got) != "[ou=groups,dc=example 3 cn uidNumber gidNumber]" {
			t.Errorf("with %v: %v", conf.SearchTimeout, got)
		}
	}
}

// TestServerAfterRefusedBind: a server that rejects a bind is retried immediately only if there is another bind user.
func TestServerAfterRefusedBind(t *testing.T) {
	wrong, right := hadoopconf.LDAPUser{Name: "cn=locked", Password: "wrong"}, settings().BindUsers[0]
	for _, c := range []struct {
		users    []hadoopconf.LDAPUser
		onSecond int32
	}{{[]hadoopconf.LDAPUser{wrong, right}, 0}, {[]hadoopconf.LDAPUser{wrong}, 1}} {
		var first, second server
		conf := settings(listen(t, first.serve), listen(t, second.serve))
		conf.BindUsers = c.users
		_, _ = open(conf).Groups(t.Context(), "ann")
		if got := second.binds.Load(); got != c.onSecond {
			t.Errorf("with %d users the second server gets %d binds", len(c.users), got)
		}
	}
}

// TestCancelledLookup: a canceled lookup names its server in the error, and does not advance to the next server.
func TestCancelledLookup(t *testing.T) {
	conf := settings(listen(t, (&server{entries: people}).serve), listen(t, new(server).serve))
	conf.Attempts = 1
	d := open(conf)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := d.Groups(ended, "ann"); !strings.Contains(fmt.Sprint(err), "the LDAP server "+conf.Servers[0].Address) {
		t.Errorf("got %v", err)
	}
	wantGroups(t, t.Context(), d, "One")
}

// TestFailedHandshakeCloses: a connection whose handshake fails is not left open.
func TestFailedHandshakeCloses(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // the garbage collector would close it
	closed := make(chan struct{})
	conf := settings(listen(t, func(conn net.Conn) {
		_, _ = io.WriteString(conn, "this is not TLS")
		hang(conn)
		close(closed)
	}))
	conf.Servers[0].TLS, conf.Attempts = true, 1
	wantError(t, t.Context(), conf, "", false)
	<-closed
}

// FuzzAnswers: no server response makes a lookup panic or hang.
func FuzzAnswers(f *testing.F) {
	id := func(n int) *ber.Packet {
		return ber.NewInteger(ber.ClassUniversal, ber.TypePrimitive, ber.TagInteger, n, "")
	}
	bound := sequence(id(1), result(ldap.ApplicationBindResponse, 0)).Bytes()
	f.Add([]byte("HTTP/1.1 400 Bad Request\r\n\r\n"), []byte{})
	f.Add(sequence(id(1)).Bytes(), []byte{})
	f.Add(sequence(id(1), sequence(id(0))).Bytes(), []byte{})
	f.Add(bound, bytes.Repeat([]byte{0x30, 0x80}, 1000))
	f.Add(bound, sequence(id(2), constructed(ber.ClassApplication, ldap.ApplicationSearchResultEntry, id(1), sequence(id(1)))).Bytes())
	f.Add(bound, sequence(id(2), result(ldap.ApplicationSearchResultDone, 0), sequence(sequence(text(ldap.ControlTypePaging), text("x")))).Bytes())
	f.Fuzz(func(t *testing.T, first, second []byte) {
		conf := settings(listen(t, func(conn net.Conn) {
			for _, answer := range [][]byte{first, second} {
				if _, err := ber.ReadPacket(conn); err == nil {
					_, _ = conn.Write(answer)
				}
			}
		}))
		conf.Attempts, conf.ReadTimeout = 1, 100*time.Millisecond
		_, _ = open(conf).Groups(t.Context(), "ann")
	})
}
