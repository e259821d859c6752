package compat_test

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/poll"
	"gojn/compat-tests/internal/wire"
	"gojn/hadooprpc"
	"gojn/internal/security/kerberos"
)

// insideVariable is the environment variable that marks the child process running inside the Linux namespaces.
const insideVariable = "GOJN_TEST_IN_NAMESPACES"

// An isolatedSite is a secure site in private Linux namespaces that simulates three hosts, jn1.example.com to
// jn3.example.com.
type isolatedSite struct {
	*hadoop.Site
	t        *testing.T
	ctx      context.Context
	nameNode *kerberos.Login
	tls      *tls.Config         // configuration of the test's HTTP client
	level    kerberos.Protection // protection level of the test's RPCs
	from     string              // source address of the test's RPCs
}

// runIsolated reruns the test in private network, UTS, PID, and mount namespaces, and calls scenario there. It skips
// the test in a control run.
func runIsolated(t *testing.T, on releases, web string, scenario func(p *isolatedSite)) {
	t.Helper()
	if isControlRun() {
		t.Skip("it has Java's node beside ours")
	}
	runIsolatedOnAnyKind(t, on, web, scenario)
}

// runIsolatedOnAnyKind is like runIsolated, but also runs in a control run, where Java replaces gojn.
func runIsolatedOnAnyKind(t *testing.T, on releases, web string, scenario func(p *isolatedSite)) {
	t.Helper()
	release := on.One(t)
	t.Parallel()
	ctx := testContext(t)
	site := newSite(t, ctx, release) // The parent does this too, because only it can download the release.
	if os.Getenv(insideVariable) == "" {
		skipIfMissing(t, hadoop.FindKDCTools())
		runInNamespaces(t, ctx)
		return
	}
	hosts := "127.0.0.1 localhost\n"
	run(t, "ip", "link", "set", "lo", "up")
	for i := 1; i <= 3; i++ {
		run(t, "ip", "address", "add", fmt.Sprintf("192.0.2.%d/32", i), "dev", "lo")
		hosts += fmt.Sprintf("192.0.2.%d jn%[1]d.example.com\n", i)
	}
	check(t, syscall.Sethostname([]byte("localhost")))
	p := &isolatedSite{Site: site, t: t, ctx: ctx, tls: &tls.Config{InsecureSkipVerify: true}, level: kerberos.Authentication, from: "127.0.0.1"}
	run(t, "mount", "--bind", p.file("hosts", hosts), "/etc/hosts")
	run(t, "mount", "--bind", p.file("resolv.conf", "nameserver 127.0.0.1\n"), "/etc/resolv.conf")
	enableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "authentication", Web: web})
	p.nameNode = login(t, site, "nn/localhost", site.Realm.Keytab("nn"))
	scenario(p)
}

func runInNamespaces(t *testing.T, ctx context.Context) {
	t.Helper()
	unshare := []string{"--net", "--uts", "--pid", "--mount-proc", "--kill-child"}
	if out, err := exec.Command("unshare", append(unshare, "ip", "link")...).CombinedOutput(); err != nil {
		skipIfMissing(t, fmt.Errorf("no namespaces, which need root, unshare and ip: %w: %s", err, out))
	}
	args := append(unshare, must(os.Executable())(t), "-test.v", "-test.run=^"+t.Name()+"$")
	if end, ok := ctx.Deadline(); ok {
		args = append(args, "-test.timeout="+time.Until(end).String())
	}
	cmd := exec.CommandContext(ctx, "unshare", args...)
	cmd.Env = append(os.Environ(), insideVariable+"=1", "GOJN_JOURNALNODE="+journalnode(t))
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	runtime.LockOSThread() // Pdeathsig fires when the creating thread exits.
	defer runtime.UnlockOSThread()
	out, err := cmd.CombinedOutput()
	t.Log("\n" + string(out))
	check(t, err)
	if !strings.Contains(string(out), "--- PASS: "+t.Name()) {
		t.Fatal("the test has not run")
	}
}

// skipIfMissing skips the test if lack reports a missing prerequisite. With COMPAT=required, it fails the test instead.
func skipIfMissing(t *testing.T, lack error) {
	t.Helper()
	if lack != nil && !hadoop.Required() {
		t.Skip(lack)
	}
	check(t, lack)
}

func (p *isolatedSite) file(name, text string) string {
	p.t.Helper()
	path := filepath.Join(p.Dir, name)
	check(p.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (p *isolatedSite) kadmin(words ...string) {
	p.t.Helper()
	check(p.t, p.Realm.Admin(p.ctx, words...))
}

func (p *isolatedSite) keytabOf(principal string) string {
	return filepath.Join(p.Realm.Dir, strings.ReplaceAll(principal, "/", "-")+".keytab")
}

// addPrincipal creates a principal and returns the path of its keytab.
func (p *isolatedSite) addPrincipal(principal string) string {
	p.t.Helper()
	p.kadmin("addprinc", "-randkey", principal)
	p.regenerate(principal)
	return p.keytabOf(principal)
}

// regenerate gives a principal a new key, and replaces its keytab by one with that key alone.
func (p *isolatedSite) regenerate(principal string) {
	p.t.Helper()
	path := p.keytabOf(principal)
	p.kadmin("ktadd", "-k", path+".new", principal)
	check(p.t, os.Rename(path+".new", path))
}

func (p *isolatedSite) user(principal string) *kerberos.Login {
	p.t.Helper()
	return login(p.t, p.Site, principal, p.addPrincipal(principal))
}

// An isolatedNode is a JournalNode with its own host name.
type isolatedNode struct {
	*hadoop.JournalNode
	host, principal, url string
	serial               int64
}

// node configures a node on jn<n>.example.com. It creates the principals for that host unless extra specifies a keytab.
func (p *isolatedSite) node(n int, kind hadoop.Kind, extra hadoop.Properties) *isolatedNode {
	p.t.Helper()
	host := fmt.Sprintf("jn%d.example.com", n)
	node := &isolatedNode{JournalNode: must(p.JournalNode(fmt.Sprintf("jn%d-%s", n, kind), kind, journalnode(p.t), nil))(p.t), host: host}
	node.RPC, node.HTTP, node.principal, node.url = host+":8485", host+":8480", "jn/"+host, "http://"+host+":8480"
	if extra["dfs.journalnode.keytab.file"] == "" {
		p.addPrincipal("jn/" + host)
		p.addPrincipal("HTTP/" + host)
	}
	p.configure(node, extra)
	return node
}

func (p *isolatedSite) configure(n *isolatedNode, extra hadoop.Properties) {
	p.t.Helper()
	web := p.keytabOf("HTTP/" + n.host)
	check(p.t, n.Configure(hadoop.Properties{
		"dfs.journalnode.keytab.file": p.keytabOf("jn/" + n.host), "dfs.web.authentication.kerberos.keytab": web,
		"hadoop.http.authentication.kerberos.keytab": web, "dfs.journalnode.enable.sync": "false",
	}.With(extra)))
}

// startBothKinds starts a gojn node and a Java JournalNode with the same settings, and returns them in that order.
func (p *isolatedSite) startBothKinds(extra hadoop.Properties) []*isolatedNode {
	p.t.Helper()
	nodes := []*isolatedNode{p.node(1, hadoop.Ours, extra), p.node(2, hadoop.Java, extra)}
	p.start(nodes...)
	return nodes
}

// start starts nodes, or restarts them.
func (p *isolatedSite) start(nodes ...*isolatedNode) {
	p.t.Helper()
	for _, n := range nodes {
		p.launch(n)
	}
	for _, n := range nodes {
		if !p.awaitStartup(n) {
			p.t.Fatalf("%s does not start", n.Name)
		}
	}
}

func (p *isolatedSite) launch(n *isolatedNode) {
	p.t.Helper()
	if n.Process != nil {
		check(p.t, n.Stop())
	}
	check(p.t, n.Launch())
}

// awaitStartup waits until n has exited or opened its RPC port, which both implementations do last. It reports whether
// n is running.
func (p *isolatedSite) awaitStartup(n *isolatedNode) bool {
	p.t.Helper()
	p.await(n.Name+" listens or ends", func() bool {
		conn, err := net.Dial("tcp", n.RPC)
		return err == nil && conn.Close() == nil || !n.Running()
	})
	return n.Running()
}

func (p *isolatedSite) await(what string, done func() bool) {
	p.t.Helper()
	if !poll.Until(p.ctx, 3*time.Minute, 100*time.Millisecond, done) {
		p.t.Fatalf("timed out waiting until %s", what)
	}
}

func (p *isolatedSite) awaitLog(n *isolatedNode, text string) {
	p.t.Helper()
	p.await(n.Name+" logs "+text, func() bool { return strings.Contains(n.FullLog(), text) })
}

// call makes one call on a new connection.
func (p *isolatedSite) call(n *isolatedNode, who *kerberos.Login, protocol, method string, request wire.Message) error {
	ctx, cancel := context.WithTimeout(p.ctx, time.Minute)
	defer cancel()
	nc, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(p.from)}}).DialContext(ctx, "tcp", n.RPC)
	if err != nil {
		return err
	}
	defer nc.Close()
	secure, err := hadooprpc.Authenticate(ctx, nc, &kerberos.ClientMechanism{Login: who, Server: n.principal + "@" + hadoop.Realm,
		Wanted: []kerberos.Protection{p.level}})
	if err != nil {
		return err
	}
	client, err := hadooprpc.NewClient(secure, hadooprpc.ClientConfig{Protocol: protocol, User: who.Principal()})
	if err != nil {
		return err
	}
	defer client.Close()
	raw := &emptypb.Empty{}
	raw.ProtoReflect().SetUnknown([]byte(request))
	return client.Call(ctx, method, raw, &emptypb.Empty{})
}

// checkAdmission checks that all nodes admit a client to QJournalProtocol or, if want is false, that all reject it with
// the same message.
func (p *isolatedSite) checkAdmission(nodes []*isolatedNode, who *kerberos.Login, want bool) {
	p.t.Helper()
	var first string
	for i, n := range nodes {
		err := p.call(n, who, qJournal, "isFormatted", wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)))
		said := firstLine(err)
		if i == 0 {
			first = said
		}
		p.t.Logf("%s, %s: %s", n.Name, who.Principal(), said)
		if said != first || (err == nil) != want || !want && !strings.Contains(said, "AuthorizationException") {
			p.t.Errorf("%s, %s: %s; to be admitted: %v", n.Name, who.Principal(), said, want)
		}
	}
}

func (n *isolatedNode) info() wire.Message {
	n.serial++
	return wire.Message{}.Bytes(1, wire.RequestInfo(hadoop.JournalID, 1, n.serial, -1))
}

// format formats the journal and begins epoch 1.
func (p *isolatedSite) format(nodes ...*isolatedNode) {
	p.t.Helper()
	journal := func() wire.Message {
		return wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)).Bytes(2, namespace.Message())
	}
	for _, n := range nodes {
		check(p.t, p.call(n, p.nameNode, qJournal, "format", journal()))
	}
	for _, n := range nodes {
		p.await(n.Name+" votes", func() bool { return p.call(n, p.nameNode, qJournal, "newEpoch", journal().Int(3, 1)) == nil })
	}
}

// write makes a finalized segment of one transaction.
func (p *isolatedSite) write(txid int64, nodes ...*isolatedNode) {
	p.t.Helper()
	for _, n := range nodes {
		check(p.t, p.call(n, p.nameNode, qJournal, "startLogSegment", n.info().Int(2, txid).Sint(3, int64(namespace.LayoutVersion))))
		check(p.t, p.call(n, p.nameNode, qJournal, "journal", n.info().Int(2, txid).Int(3, 1).Bytes(4, wire.Mkdir(txid, "/a")).Int(5, txid)))
		check(p.t, p.call(n, p.nameNode, qJournal, "finalizeLogSegment", n.info().Int(2, txid).Int(3, txid)))
	}
}

func segmentURLPath(txid int64) string {
	return fmt.Sprintf("/getJournal?jid=%s&segmentTxId=%d", hadoop.JournalID, txid)
}

// download makes n fetch and finalize the single-transaction segment txid from another node, as in a recovery.
func (p *isolatedSite) download(n, from *isolatedNode, txid int64) error {
	segment := wire.Message{}.Int(1, txid).Int(2, txid).Bool(3, false)
	if err := p.call(n, p.nameNode, qJournal, "acceptRecovery", n.info().Bytes(2, segment).String(3, from.url+segmentURLPath(txid))); err != nil {
		return err
	}
	return p.call(n, p.nameNode, qJournal, "finalizeLogSegment", n.info().Int(2, txid).Int(3, txid))
}

// An httpResult is the result of an HTTP request. If there was no response, status is 0 and text contains the error.
type httpResult struct {
	status       int
	text, cookie string
}

// get sends a GET request as curl would, with a ticket unless who is nil. The headers are alternating names and values.
func (p *isolatedSite) get(n *isolatedNode, path string, who *kerberos.Login, headers ...string) httpResult {
	p.t.Helper()
	req := must(http.NewRequestWithContext(p.ctx, http.MethodGet, n.url+path, nil))(p.t)
	req.Header.Set("User-Agent", "curl/8")
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	if who != nil {
		req.Header.Set("Authorization", "Negotiate "+base64.StdEncoding.EncodeToString(must(who.Negotiate(p.ctx, n.host))(p.t).Token))
	}
	resp, err := (&http.Transport{TLSClientConfig: p.tls, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return httpResult{text: err.Error()}
	}
	defer resp.Body.Close()
	got := httpResult{status: resp.StatusCode, text: string(must(io.ReadAll(resp.Body))(p.t))}
	for _, line := range resp.Header.Values("Set-Cookie") {
		got.cookie, _, _ = strings.Cut(line, ";")
	}
	return got
}

// wantHTTPStatus is like get, but also checks the status code.
func (p *isolatedSite) wantHTTPStatus(status int, n *isolatedNode, path string, who *kerberos.Login, headers ...string) httpResult {
	p.t.Helper()
	got := p.get(n, path, who, headers...)
	if got.status != status {
		p.t.Errorf("%s, %s %q: %d, want %d\n%.600s", n.Name, path, headers, got.status, status, got.text)
	}
	return got
}

// quorumOf returns the shared edits property that lists the first n hosts.
func quorumOf(n int) hadoop.Properties {
	var addresses []string
	for i := range n {
		addresses = append(addresses, fmt.Sprintf("jn%d.example.com:8485", i+1))
	}
	return hadoop.Properties{"dfs.namenode.shared.edits.dir": "qjournal://" + strings.Join(addresses, ";") + "/" + hadoop.JournalID}
}

func (p *isolatedSite) keyStorePath(name string) string {
	return filepath.Join(must(hadoop.RepositoryRoot())(p.t), "internal", "config", "keystore", "testdata", name)
}

// configureHTTPS configures n to serve only HTTPS. The server arguments are alternating names and values for
// ssl-server.xml, without the prefix "ssl.server.".
func (p *isolatedSite) configureHTTPS(n *isolatedNode, extra hadoop.Properties, server ...string) {
	p.t.Helper()
	n.url = "https://" + n.host + ":8481"
	p.configure(n, extra.With(hadoop.Properties{"dfs.http.policy": "HTTPS_ONLY", "dfs.journalnode.https-address": n.host + ":8481",
		"hadoop.ssl.hostname.verifier": "ALLOW_ALL"})) // the certificates are for localhost
	var keys []string
	for i := 0; i < len(server); i += 2 {
		keys = append(keys, "ssl.server."+server[i], server[i+1])
	}
	check(p.t, os.WriteFile(filepath.Join(n.ConfDir(), "ssl-server.xml"), []byte(siteText(keys...)), 0o644))
	client := siteText("ssl.client.truststore.location", p.keyStorePath("trust.jks"), "ssl.client.truststore.password", "storepass")
	check(p.t, os.WriteFile(filepath.Join(n.ConfDir(), "ssl-client.xml"), []byte(client), 0o644))
}
