package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"gojn/hadooprpc"
	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/kerberos"
	"gojn/internal/security/kerberos/kerberostest"
	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver"
	pb "gojn/qjournalpb"
	"gojn/storage/vfs"
)

const (
	authentication = "hadoop.security.authentication"
	principal      = "dfs.journalnode.kerberos.principal"
)

// A realm is a Kerberos realm for test nodes. By default the nodes use the principals jn/h1 and HTTP/h1, regardless of
// the machine's host name.
type realm struct {
	*kerberostest.KDC
	t    *testing.T
	keys []string
}

func newRealm(t *testing.T, services ...string) *realm {
	t.Helper()
	k := kerberostest.New(t, append([]string{"jn/h1", "HTTP/h1"}, services...)...)
	t.Setenv("KRB5_CONFIG", k.WriteConfig(""))
	return &realm{k, t, []string{authentication, "kerberos", principal, "jn/h1@EXAMPLE.COM", "dfs.journalnode.keytab.file", k.Keytab(),
		"dfs.journalnode.kerberos.internal.spnego.principal", "HTTP/h1@EXAMPLE.COM"}}
}

func (r *realm) startNode(keys ...string) *node {
	r.t.Helper()
	n, _ := startNode(r.t, slices.Concat(r.keys, keys)...)
	return n
}

// startError tries to start a node with the given keys and returns the startup error, if any.
func (r *realm) startError(keys ...string) error {
	r.t.Helper()
	settings, conf := configure(r.t, nodetest.With(nodetest.Loopback(r.t.TempDir()), slices.Concat(r.keys, keys)...))
	log := nodetest.NewLog()
	d, err := testOptions.start(settings, conf, vfs.OS(), logging.NewLogger(log))
	if err == nil {
		d.stop(logging.NewLogger(log), nil)
	}
	return err
}

// A caller describes an RPC client. Fields left at zero get valid defaults.
type caller struct {
	name        string // client principal; defaults to nn/h2
	server      string // expected server principal; defaults to jn/h1
	level       kerberos.Protection
	impersonate string // user to impersonate, if any
	protocol    string // defaults to QJournalProtocol
}

// dial opens a Kerberos-authenticated RPC connection to n.
func (r *realm) dial(n *node, c caller) (*nodetest.Client, error) {
	r.t.Helper()
	if c.name == "" {
		c.name = "nn/h2"
	}
	if c.server == "" {
		c.server = "jn/h1"
	}
	if c.level == 0 {
		c.level = kerberos.Authentication
	}
	if c.protocol == "" {
		c.protocol = jnserver.QJournalProtocol
	}
	ctx, cancel := context.WithTimeout(r.t.Context(), nodetest.Timeout)
	defer cancel()
	nc, err := new(net.Dialer).DialContext(ctx, "tcp", n.addr())
	nodetest.Must(r.t, err)
	r.t.Cleanup(func() { _ = nc.Close() })
	secured, err := hadooprpc.Authenticate(ctx, nc, r.Client(c.name).RPCMechanism(c.server, c.level))
	if err != nil {
		return nil, err
	}
	config := hadooprpc.ClientConfig{Protocol: c.protocol, User: c.name + "@" + kerberostest.Realm}
	if c.impersonate != "" {
		config.User, config.RealUser = c.impersonate, config.User
	}
	rpc, err := hadooprpc.NewClient(secured, config)
	nodetest.Must(r.t, err)
	r.t.Cleanup(func() { _ = rpc.Close() })
	return nodetest.NewClient(r.t, rpc, "j1"), nil
}

func (r *realm) call(n *node, c caller) error {
	r.t.Helper()
	asks, err := r.dial(n, c)
	if err == nil {
		_, err = asks.IsFormatted()
	}
	return err
}

// wantError checks that the message of err contains want, or that err is nil if want is empty.
func wantError(t *testing.T, what string, err error, want string) {
	t.Helper()
	if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
		t.Errorf("%s: %v, want %q", what, err, want)
	}
}

// TestSecureRPC: the configuration determines which principals may make RPC calls, which user names they map to, and
// which protection level they need.
func TestSecureRPC(t *testing.T) {
	here := "jn/" + strings.ToLower(kerberos.NameOf(t.Context(), netip.MustParseAddr("127.0.0.1")))
	r := newRealm(t, here)
	const (
		rules     = "hadoop.security.auth_to_local"
		mechanism = rules + ".mechanism"
		nameNode  = "dfs.namenode.kerberos.principal"
	)
	listed := []string{"hadoop.security.authorization", "true", nodetest.QJournalACL, "hdfs"}
	for _, c := range []struct {
		name string
		keys []string
		caller
		want string
	}{
		{"a ticket", nil, caller{}, ""},
		{"no security", []string{authentication, "simple"}, caller{}, "it asks for no authentication"},
		{"another principal", []string{principal, here + "@EXAMPLE.COM"}, caller{}, "Server has invalid Kerberos principal: " + here},
		{"_HOST", []string{principal, "jn/_HOST@EXAMPLE.COM"}, caller{server: here}, ""},
		{"the default realm", []string{principal, "jn/_HOST"}, caller{server: here}, ""},
		{"too little protection", []string{"hadoop.rpc.protection", "integrity,privacy"}, caller{}, "No common protection layer"},
		{"privacy", []string{"hadoop.rpc.protection", "integrity,privacy"}, caller{level: kerberos.Privacy}, ""},
		{"not in the list", listed, caller{}, "User nn/h2@EXAMPLE.COM (auth:KERBEROS) is not authorized"},
		{"in the list by a rule", append([]string{rules, "RULE:[2:$1](nn)s/.*/hdfs/"}, listed...), caller{}, ""},
		{"no rule of MIT", []string{rules, "RULE:[1:$1]", mechanism, "mit"}, caller{}, ""},
		{"the NameNode", []string{"hadoop.security.authorization", "true", nameNode, "nn/h2@EXAMPLE.COM"}, caller{}, ""},
		{"another NameNode", []string{"hadoop.security.authorization", "true", nameNode, "nn/h2@EXAMPLE.COM"}, caller{name: "nn/h3"},
			"this service is only accessible by nn/h2@EXAMPLE.COM"},
		{"a JournalNode of the default realm", []string{"hadoop.security.authorization", "true", principal, "jn/h1"},
			caller{name: "jn/h1", protocol: jnserver.InterQJournalProtocol}, "Unknown method isFormatted"}, // it was authorized
		{"for another", nil, caller{impersonate: "ann"}, "nn/h2@EXAMPLE.COM is not allowed to impersonate ann"},
		{"for another who lets it", []string{"hadoop.proxyuser.nn.users", "ann", "hadoop.proxyuser.nn.hosts", "*"}, caller{impersonate: "ann"}, ""},
	} {
		t.Run(c.name, func(t *testing.T) { wantError(t, "call", r.call(r.startNode(c.keys...), c.caller), c.want) })
	}
	n := r.startNode(rules, "RULE:[1:$1]")
	if err := r.call(n, caller{}); err == nil || len(n.log.Matching("No rules applied to nn/h2@EXAMPLE.COM")) != 1 {
		t.Errorf("no rule: %v", err) // only the log says why, as in Java
	}
	_, err := nodetest.Dial(t, r.startNode().addr(), "j1").IsFormatted()
	wantError(t, "without a ticket", err, "SIMPLE authentication is not enabled")
}

// TestSecurePortProtection: with IngressPortBasedResolver, the protection level configured for the RPC port overrides
// hadoop.rpc.protection.
func TestSecurePortProtection(t *testing.T) {
	r, address := newRealm(t), nodetest.FreePort(t)
	_, port, _ := strings.Cut(address, ":")
	n := r.startNode("dfs.journalnode.rpc-address", address, "ingress.port.sasl.configured.ports", port, "ingress.port.sasl.prop."+port, "integrity",
		"hadoop.security.saslproperties.resolver.class", "org.apache.hadoop.security.IngressPortBasedResolver")
	wantError(t, "authentication", r.call(n, caller{}), "the server offers integrity")
	wantError(t, "integrity", r.call(n, caller{level: kerberos.Integrity}), "")
}

// TestSecureStartRejectsBadCredentials: startup fails if the keytab lacks the principal, the cookie secret is empty, or
// the realm is unknown.
func TestSecureStartRejectsBadCredentials(t *testing.T) {
	r := newRealm(t)
	empty := t.TempDir() + "/secret"
	nodetest.WriteFile(t, empty, "")
	for _, c := range []struct {
		keys []string
		want string
	}{
		{[]string{"dfs.journalnode.keytab.file", r.Keytab("HTTP/h1")}, "the keytab has no key of jn/h1@EXAMPLE.COM, only of HTTP/h1@EXAMPLE.COM"},
		{[]string{"hadoop.http.authentication.signature.secret.file", empty}, "is empty: any client could forge"},
	} {
		err := r.startError(c.keys...)
		wantError(t, c.keys[0], err, c.want)
		var bad *hadoopconf.KeyError
		if errors.As(err, &bad) && (bad.Key != c.keys[0] || bad.Value != c.keys[1]) {
			t.Errorf("it blames %s = %s", bad.Key, bad.Value)
		}
	}
	conf := t.TempDir() + "/krb5.conf"
	nodetest.WriteFile(t, conf, "[libdefaults]\n dns_lookup_kdc = false\n")
	t.Setenv("KRB5_CONFIG", conf)
	wantError(t, "no realm", r.startError(principal, "jn/h1"), "the realm is missing, and krb5.conf has no default_realm")
}

// wantStatus requests page with the Kerberos ticket of client and checks the HTTP status. If client is empty, no ticket
// is sent.
func (r *realm) wantStatus(n *node, page, client, host string, want int) nodetest.Response {
	r.t.Helper()
	var headers []string
	if client != "" {
		headers = []string{"Authorization", r.Client(client).AuthorizationHeader(host)}
	}
	resp, body := nodetest.Get(r.t, n.webURL+page, headers...)
	if resp.StatusCode != want {
		r.t.Errorf("%s of %q at %s: %s, want %d: %.200s", page, client, host, resp.Status, want, body)
	}
	return resp
}

const segmentPath = "/getJournal?jid=j1&segmentTxId=1&inProgressOk=true"

// writeEdits writes three transactions to n as an authenticated NameNode, and returns n.
func (r *realm) writeEdits(n *node) *node {
	r.t.Helper()
	c, err := r.dial(n, caller{})
	nodetest.Must(r.t, err)
	c.Write(3, 100)
	return n
}

// TestSecureDownloadAuthorization: a configured NameNode may download edits, but another NameNode with a valid ticket
// may not.
func TestSecureDownloadAuthorization(t *testing.T) {
	r := newRealm(t)
	const name, address = "dfs.namenode.kerberos.principal", "dfs.namenode.rpc-address"
	for _, keys := range [][]string{
		{name, "nn/_HOST@EXAMPLE.COM", address, "h2:8020"},
		{name, "nn/_HOST@EXAMPLE.COM", address + ".ns1.a", "h2:8020", "dfs.ha.namenodes.ns1", "a"},
		{name, "nn/_HOST@EXAMPLE.COM", "fs.defaultFS", "hdfs://h2:8020"},
		{name, "nn/h3@EXAMPLE.COM", name + ".ns1.a", "nn/h2@EXAMPLE.COM", "dfs.ha.namenodes.ns1", "a"},
	} {
		n := r.writeEdits(r.startNode(append(keys, "gojn.getjournal.needs-ticket", "true", "dfs.nameservices", "ns1")...))
		r.wantStatus(n, segmentPath, "nn/h2", "h1", 200)
		r.wantStatus(n, segmentPath, "nn/h3", "h1", 403)
	}
}

// TestSecureRealmFromJVMProperties: krb5.conf is not required if JVM properties specify the realm and its KDCs.
func TestSecureRealmFromJVMProperties(t *testing.T) {
	r := newRealm(t)
	t.Setenv("KRB5_CONFIG", t.TempDir()+"/none")
	wantError(t, "without them", r.startError(), "krb5.conf cannot be read")
	n := r.startNode(principal, "jn/h1", "java.security.krb5.realm", "EXAMPLE.COM", "java.security.krb5.kdc", "a..b:c..d") // invalid names avoid DNS queries
	wantError(t, "call", r.call(n, caller{}), "")
	n.log.Await(t, nil, 1, "the node cannot log in", "a..b:88", "c..d:88")
}

// TestSecureLoginFails: a node reports a failed Kerberos login in the log, /health, /metrics, and the web UI, even if
// it has no peers. It still accepts edits, rejects unauthenticated downloads, and passes its probes.
func TestSecureLoginFails(t *testing.T) {
	r := newRealm(t)
	n := r.writeEdits(r.startNode("dfs.journalnode.rpc-address", "h1:0", "dfs.journalnode.rpc-bind-host", "127.0.0.1",
		"dfs.namenode.kerberos.principal", "nn/h2@EXAMPLE.COM"))
	n.log.Await(t, nil, 1, "level=ERROR", "the node cannot log in", "lists no KDC")
	for page, want := range map[string]struct {
		status int
		text   string
	}{
		"/health":  {503, `"loginError": "jn/h1@EXAMPLE.COM cannot log in`},
		"/":        {200, "no Kerberos ticket"},
		"/metrics": {200, "gojn_login_failing 1"},
		"/livez":   {200, ""}, "/readyz": {200, ""}, "/in-quorum": {200, ""},
		segmentPath + "&user.name=jn": {401, ""},
	} {
		if got, body := nodetest.Get(t, n.webURL+page); got.StatusCode != want.status || !strings.Contains(body, want.text) {
			t.Errorf("%s: %d, want %d with %q:\n%.500s", page, got.StatusCode, want.status, want.text, body)
		}
	}
}

// TestLoginsAreAudited: SASL logins are logged in the Java JournalNode's format, and repeats are logged at most once a
// minute. As in Java, a client that does not attempt to log in produces no such line.
func TestLoginsAreAudited(t *testing.T) {
	stranger := &realm{KDC: kerberostest.New(t), t: t}
	stranger.AddKey("jn/h1", "another password", 1)
	r := newRealm(t)
	const (
		success = `level=INFO msg="Auth successful for nn/h2@EXAMPLE.COM \(auth:KERBEROS\)`
		failure = `level=WARN msg="Auth failed for 127.0.0.1:\d+:null \(GSS initiate failed\)`
	)
	for release, want := range map[string][]string{
		"2.7": {success + `"`, failure + `"`},
		"3.4": {success + ` from 127.0.0.1:\d+"`, failure + ` with true cause: \(GSS initiate failed\)"`},
	} {
		n := r.startNode("gojn.compat.release", release)
		_, err := nodetest.Dial(t, n.addr(), "j1").IsFormatted()
		wantError(t, "without a ticket", err, "SIMPLE authentication is not enabled")
		for range 3 {
			wantError(t, "a valid ticket", r.call(n, caller{}), "")
			wantError(t, "a ticket for another key", stranger.call(n, caller{}), "GSS initiate failed")
		}
		activity, _ := rpcBeansOf(t, n)
		wantCounts(t, activity, map[string]float64{"RpcAuthenticationSuccesses": 3})
		n.shutdown()
		got := n.log.Matching(`msg="Auth `)
		matches := func(line, pattern string) bool { return regexp.MustCompile(pattern).MatchString(line) }
		if !slices.EqualFunc(got, want, matches) {
			t.Errorf("%s: got %q, want %q", release, got, want)
		}
	}
}

// TestSecureRPCWithoutAuthorization: with Kerberos but without hadoop.security.authorization, only those who may download edits can
// change a journal or read its edits by RPC. Everyone with a ticket can still ask for its state.
func TestSecureRPCWithoutAuthorization(t *testing.T) {
	r := newRealm(t)
	n := r.startNode("dfs.nameservices", "ns1", "dfs.namenode.kerberos.principal", "nn/_HOST@EXAMPLE.COM", "dfs.namenode.rpc-address", "h2:8020",
		"hadoop.security.auth_to_local", "DEFAULT", "dfs.ha.tail-edits.in-progress", "true",
		"hadoop.proxyuser.alice.users", "*", "hadoop.proxyuser.alice.hosts", "*")
	r.writeEdits(n)
	open := []string{"isFormatted", "getJournalState", "getEditLogManifest", "getJournalCTime"}
	restricted := 0
	for method := range n.node.Protocols()[0].Methods {
		for _, c := range []caller{{name: "alice"}, {name: "nn/other"}, {name: "alice", impersonate: "jn"}, {name: "nn/h2"}, {name: "jn/h9"}} {
			client, err := r.dial(n, c)
			nodetest.Must(t, err)
			// The request is valid for few methods, so a client that is not refused changes nothing.
			err = client.Call(method, &pb.IsFormattedRequestProto{Jid: &pb.JournalIdProto{Identifier: new("other")}}, new(emptypb.Empty))
			refusal := "may not call " + method + ": .*use a ticket of one of these: the user jn, nn/h2@EXAMPLE.COM"
			isRefused := regexp.MustCompile(refusal).MatchString(fmt.Sprint(err))
			if isStranger := c.name != "nn/h2" && c.name != "jn/h9"; isRefused != (isStranger && !slices.Contains(open, method)) {
				t.Errorf("%+v calls %s: %v", c, method, err)
			} else if isRefused {
				restricted++
			}
		}
	}
	if restricted != 3*16 {
		t.Errorf("%d refusals", restricted)
	}
}

// TestWaivedTicket: while the node has no key for its HTTP port, it sends edits without a ticket only to the hosts in its site files, to
// an address from which a user with access has authenticated, and for a recovery.
func TestWaivedTicket(t *testing.T) {
	r := newRealm(t)
	start := func(keys ...string) *node {
		n := r.startNode(append(keys, "dfs.web.authentication.kerberos.keytab", r.Keytab("jn/h1"), "dfs.nameservices", "ns1",
			"dfs.ha.namenodes.ns1", "a", "dfs.namenode.kerberos.principal", "nn/h2@EXAMPLE.COM", "dfs.namenode.rpc-address", "127.0.0.21:8020")...)
		n.log.Await(t, nil, 1, "/getJournal sends edits to")
		return n
	}
	download := func(n *node, from string, first int) (status int, text string) {
		dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
		client := http.Client{Transport: &http.Transport{DialContext: dialer.DialContext, DisableKeepAlives: true}}
		url := fmt.Sprintf("%s/getJournal?jid=j1&segmentTxId=%d&user.name=jn", n.webURL, first)
		resp, err := client.Do(errtest.Value(http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil))(t))
		nodetest.Must(t, err)
		defer resp.Body.Close()
		return resp.StatusCode, string(errtest.Value(io.ReadAll(resp.Body))(t))
	}
	want := func(n *node, from string, first, status int) {
		t.Helper()
		if got, text := download(n, from, first); got != status {
			t.Errorf("txid %d from %s: %d, want %d: %.300q", first, from, got, status, text)
		}
	}

	n := r.writeEdits(start("dfs.namenode.servicerpc-address.ns1.a", "127.0.0.22:8022",
		"dfs.namenode.shared.edits.dir", "qjournal://127.0.0.23:"+strings.TrimPrefix(nodetest.FreePort(t), "127.0.0.1:")+"/j2"))
	for _, known := range []string{"127.0.0.1", "127.0.0.21", "127.0.0.22", "127.0.0.23"} {
		// The node learns the addresses in the background.
		for end := time.Now().Add(nodetest.Timeout); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
			if status, _ := download(n, known, 1); status != 403 {
				break
			}
		}
		want(n, known, 1, 200)
	}
	const remedy = "install a working HTTP key, or else set gojn.getjournal.needs-ticket=false"
	if status, text := download(n, "127.0.0.9", 1); status != 403 || !strings.Contains(text, remedy) {
		t.Errorf("a stranger gets %d: %.300q", status, text)
	}
	n.log.Await(t, nil, 1, "HTTP request refused", "Host 127.0.0.9 is not known", "without one", remedy)
	if resp, text := nodetest.Get(t, n.webURL+"/health"); !strings.Contains(text, `"ticketWaived": true`) || strings.Contains(text, "httpKeyError") {
		t.Errorf("%s: %s", resp.Status, text)
	}

	writer := errtest.Value(r.dial(n, caller{}))(t)
	writer.NewEpoch()
	errtest.Value(writer.Prepare(1))(t)
	want(n, "127.0.0.9", 1, 200)
	want(n, "127.0.0.9", 2, 403)

	n = start("hadoop.security.authorization", "true", "dfs.journalnode.rpc-address", "127.0.0.24:0", "dfs.journalnode.rpc-bind-host", "127.0.0.1")
	// It admits only nn/h2, and only from h2.
	wantError(t, "alice", r.call(n, caller{name: "alice"}), "not authorized")
	want(n, "127.0.0.1", 1, 403)
	wantError(t, "jn/h9", r.call(n, caller{name: "jn/h9"}), "not authorized")
	want(n, "127.0.0.1", 1, 500) // The journal is not formatted.

	want(r.writeEdits(start("gojn.getjournal.needs-ticket", "false")), "127.0.0.9", 1, 200)
}
