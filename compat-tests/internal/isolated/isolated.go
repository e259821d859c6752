package isolated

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
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/poll"
	"gojn/compat-tests/internal/wire"
	"gojn/hadooprpc"
	"gojn/internal/security/kerberos"
)

// insideVariable is the environment variable that marks the child process running inside the Linux namespaces.
const insideVariable = "GOJN_TEST_IN_NAMESPACES"

// A Site is a secure site in private Linux namespaces that simulates three hosts, jn1.example.com to
// jn3.example.com.
type Site struct {
	*hadoop.Site
	T        *testing.T
	Ctx      context.Context
	NameNode *kerberos.Login
	TLS      *tls.Config         // configuration of the test's HTTP client
	Level    kerberos.Protection // protection level of the test's RPCs
	From     string              // source address of the test's RPCs
}

// Run reruns the test in private network, UTS, PID, and mount namespaces, and calls scenario there. It skips
// the test in a control run.
func Run(t *testing.T, on harness.Releases, web string, scenario func(p *Site)) {
	t.Helper()
	if harness.IsControlRun() {
		t.Skip("it has Java's node beside ours")
	}
	RunOnAnyKind(t, on, web, scenario)
}

// RunOnAnyKind is like Run, but also runs in a control run, where Java replaces gojn.
func RunOnAnyKind(t *testing.T, on harness.Releases, web string, scenario func(p *Site)) {
	t.Helper()
	release := on.One(t)
	t.Parallel()
	ctx := harness.Context(t)
	site := harness.NewSite(t, ctx, release) // The parent does this too, because only it can download the release.
	if os.Getenv(insideVariable) == "" {
		harness.SkipIfMissing(t, hadoop.FindKDCTools())
		runInNamespaces(t, ctx)
		return
	}
	hosts := "127.0.0.1 localhost\n"
	harness.Exec(t, "ip", "link", "set", "lo", "up")
	for i := 1; i <= 3; i++ {
		harness.Exec(t, "ip", "address", "add", fmt.Sprintf("192.0.2.%d/32", i), "dev", "lo")
		hosts += fmt.Sprintf("192.0.2.%d jn%[1]d.example.com\n", i)
	}
	check(t, syscall.Sethostname([]byte("localhost")))
	p := &Site{Site: site, T: t, Ctx: ctx, TLS: &tls.Config{InsecureSkipVerify: true}, Level: kerberos.Authentication, From: "127.0.0.1"}
	harness.Exec(t, "mount", "--bind", p.File("hosts", hosts), "/etc/hosts")
	harness.Exec(t, "mount", "--bind", p.File("resolv.conf", "nameserver 127.0.0.1\n"), "/etc/resolv.conf")
	harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "authentication", Web: web})
	p.NameNode = harness.Login(t, site, "nn/localhost", site.Realm.Keytab("nn"))
	scenario(p)
}

func runInNamespaces(t *testing.T, ctx context.Context) {
	t.Helper()
	unshare := []string{"--net", "--uts", "--pid", "--mount-proc", "--kill-child"}
	if out, err := exec.Command("unshare", append(unshare, "ip", "link")...).CombinedOutput(); err != nil {
		harness.SkipIfMissing(t, fmt.Errorf("no namespaces, which need root, unshare and ip: %w: %s", err, out))
	}
	args := append(unshare, must(os.Executable())(t), "-test.v", "-test.run=^"+t.Name()+"$")
	if end, ok := ctx.Deadline(); ok {
		args = append(args, "-test.timeout="+time.Until(end).String())
	}
	cmd := exec.CommandContext(ctx, "unshare", args...)
	cmd.Env = append(os.Environ(), insideVariable+"=1", "GOJN_JOURNALNODE="+harness.Binary(t))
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

// File writes a file into the site's directory, and returns its path.
func (p *Site) File(name, text string) string {
	p.T.Helper()
	path := filepath.Join(p.Dir, name)
	check(p.T, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// Kadmin runs a kadmin command in the site's realm.
func (p *Site) Kadmin(words ...string) {
	p.T.Helper()
	check(p.T, p.Realm.Admin(p.Ctx, words...))
}

// KeytabOf returns the path of the keytab that AddPrincipal writes.
func (p *Site) KeytabOf(principal string) string {
	return filepath.Join(p.Realm.Dir, strings.ReplaceAll(principal, "/", "-")+".keytab")
}

// AddPrincipal creates a principal and returns the path of its keytab.
func (p *Site) AddPrincipal(principal string) string {
	p.T.Helper()
	p.Kadmin("addprinc", "-randkey", principal)
	p.Regenerate(principal)
	return p.KeytabOf(principal)
}

// Regenerate gives a principal a new key, and replaces its keytab by one with that key alone.
func (p *Site) Regenerate(principal string) {
	p.T.Helper()
	path := p.KeytabOf(principal)
	p.Kadmin("ktadd", "-k", path+".new", principal)
	check(p.T, os.Rename(path+".new", path))
}

// User creates a principal and logs it in.
func (p *Site) User(principal string) *kerberos.Login {
	p.T.Helper()
	return harness.Login(p.T, p.Site, principal, p.AddPrincipal(principal))
}

// A Node is a JournalNode with its own host name.
type Node struct {
	*hadoop.JournalNode
	Host, Principal, url string
	serial               int64
}

// Node configures a node on jn<n>.example.com. It creates the principals for that host unless extra specifies a keytab.
func (p *Site) Node(n int, kind hadoop.Kind, extra hadoop.Properties) *Node {
	p.T.Helper()
	host := fmt.Sprintf("jn%d.example.com", n)
	node := &Node{JournalNode: must(p.JournalNode(fmt.Sprintf("jn%d-%s", n, kind), kind, harness.Binary(p.T), nil))(p.T), Host: host}
	node.RPC, node.HTTP, node.Principal, node.url = host+":8485", host+":8480", "jn/"+host, "http://"+host+":8480"
	if extra["dfs.journalnode.keytab.file"] == "" {
		p.AddPrincipal("jn/" + host)
		p.AddPrincipal("HTTP/" + host)
	}
	p.Configure(node, extra)
	return node
}

// Configure writes a node's site files, with the keytabs of its host.
func (p *Site) Configure(n *Node, extra hadoop.Properties) {
	p.T.Helper()
	web := p.KeytabOf("HTTP/" + n.Host)
	check(p.T, n.Configure(hadoop.Properties{
		"dfs.journalnode.keytab.file": p.KeytabOf("jn/" + n.Host), "dfs.web.authentication.kerberos.keytab": web,
		"hadoop.http.authentication.kerberos.keytab": web, "dfs.journalnode.enable.sync": "false",
	}.With(extra)))
}

// StartBothKinds starts a gojn node and a Java JournalNode with the same settings, and returns them in that order.
func (p *Site) StartBothKinds(extra hadoop.Properties) []*Node {
	p.T.Helper()
	nodes := []*Node{p.Node(1, hadoop.Ours, extra), p.Node(2, hadoop.Java, extra)}
	p.Start(nodes...)
	return nodes
}

// Start starts nodes, or restarts them.
func (p *Site) Start(nodes ...*Node) {
	p.T.Helper()
	for _, n := range nodes {
		p.Launch(n)
	}
	for _, n := range nodes {
		if !p.AwaitStartup(n) {
			p.T.Fatalf("%s does not start", n.Name)
		}
	}
}

// Launch starts or restarts a node without waiting for it.
func (p *Site) Launch(n *Node) {
	p.T.Helper()
	if n.Process != nil {
		check(p.T, n.Stop())
	}
	check(p.T, n.Launch())
}

// AwaitStartup waits until n has exited or opened its RPC port, which both implementations do last. It reports whether
// n is running.
func (p *Site) AwaitStartup(n *Node) bool {
	p.T.Helper()
	p.Await(n.Name+" listens or ends", func() bool {
		conn, err := net.Dial("tcp", n.RPC)
		return err == nil && conn.Close() == nil || !n.Running()
	})
	return n.Running()
}

// Await fails the test unless done returns true within three minutes.
func (p *Site) Await(what string, done func() bool) {
	p.T.Helper()
	if !poll.Until(p.Ctx, 3*time.Minute, 100*time.Millisecond, done) {
		p.T.Fatalf("timed out waiting until %s", what)
	}
}

// AwaitLog waits until the node has logged the text.
func (p *Site) AwaitLog(n *Node, text string) {
	p.T.Helper()
	p.Await(n.Name+" logs "+text, func() bool { return strings.Contains(n.FullLog(), text) })
}

// Call makes one call on a new connection.
func (p *Site) Call(n *Node, who *kerberos.Login, protocol, method string, request wire.Message) error {
	ctx, cancel := context.WithTimeout(p.Ctx, time.Minute)
	defer cancel()
	nc, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(p.From)}}).DialContext(ctx, "tcp", n.RPC)
	if err != nil {
		return err
	}
	defer nc.Close()
	secure, err := hadooprpc.Authenticate(ctx, nc, &kerberos.ClientMechanism{Login: who, Server: n.Principal + "@" + hadoop.Realm,
		Wanted: []kerberos.Protection{p.Level}})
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

// CheckAdmission checks that all nodes admit a client to QJournalProtocol or, if want is false, that all reject it with
// the same message.
func (p *Site) CheckAdmission(nodes []*Node, who *kerberos.Login, want bool) {
	p.T.Helper()
	var first string
	for i, n := range nodes {
		err := p.Call(n, who, nodeset.QJournal, "isFormatted", wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)))
		said := harness.FirstLine(err)
		if i == 0 {
			first = said
		}
		p.T.Logf("%s, %s: %s", n.Name, who.Principal(), said)
		if said != first || (err == nil) != want || !want && !strings.Contains(said, "AuthorizationException") {
			p.T.Errorf("%s, %s: %s; to be admitted: %v", n.Name, who.Principal(), said, want)
		}
	}
}

// Info returns the RequestInfo for the next call of the writer of epoch 1.
func (n *Node) Info() wire.Message {
	n.serial++
	return wire.Message{}.Bytes(1, wire.RequestInfo(hadoop.JournalID, 1, n.serial, -1))
}

// Format formats the journal and begins epoch 1.
func (p *Site) Format(nodes ...*Node) {
	p.T.Helper()
	journal := func() wire.Message {
		return wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)).Bytes(2, nodeset.Namespace.Message())
	}
	for _, n := range nodes {
		check(p.T, p.Call(n, p.NameNode, nodeset.QJournal, "format", journal()))
	}
	for _, n := range nodes {
		p.Await(n.Name+" votes", func() bool { return p.Call(n, p.NameNode, nodeset.QJournal, "newEpoch", journal().Int(3, 1)) == nil })
	}
}

// Write makes a finalized segment of one transaction.
func (p *Site) Write(txid int64, nodes ...*Node) {
	p.T.Helper()
	for _, n := range nodes {
		start := n.Info().Int(2, txid).Sint(3, int64(nodeset.Namespace.LayoutVersion))
		check(p.T, p.Call(n, p.NameNode, nodeset.QJournal, "startLogSegment", start))
		batch := n.Info().Int(2, txid).Int(3, 1).Bytes(4, wire.Mkdir(txid, "/a")).Int(5, txid)
		check(p.T, p.Call(n, p.NameNode, nodeset.QJournal, "journal", batch))
		check(p.T, p.Call(n, p.NameNode, nodeset.QJournal, "finalizeLogSegment", n.Info().Int(2, txid).Int(3, txid)))
	}
}

// SegmentURLPath returns the path and query for downloading the segment that starts at txid.
func SegmentURLPath(txid int64) string {
	return fmt.Sprintf("/getJournal?jid=%s&segmentTxId=%d", hadoop.JournalID, txid)
}

// Download makes n fetch and finalize the single-transaction segment txid from another node, as in a recovery.
func (p *Site) Download(n, from *Node, txid int64) error {
	segment := wire.Message{}.Int(1, txid).Int(2, txid).Bool(3, false)
	request := n.Info().Bytes(2, segment).String(3, from.url+SegmentURLPath(txid))
	if err := p.Call(n, p.NameNode, nodeset.QJournal, "acceptRecovery", request); err != nil {
		return err
	}
	return p.Call(n, p.NameNode, nodeset.QJournal, "finalizeLogSegment", n.Info().Int(2, txid).Int(3, txid))
}

// An httpResult is the result of an HTTP request. If there was no response, Status is 0 and Text contains the error.
type httpResult struct {
	Status       int
	Text, Cookie string
}

// Get sends a GET request as curl would, with a ticket unless who is nil. The headers are alternating names and values.
func (p *Site) Get(n *Node, path string, who *kerberos.Login, headers ...string) httpResult {
	p.T.Helper()
	req := must(http.NewRequestWithContext(p.Ctx, http.MethodGet, n.url+path, nil))(p.T)
	req.Header.Set("User-Agent", "curl/8")
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	if who != nil {
		req.Header.Set("Authorization", "Negotiate "+base64.StdEncoding.EncodeToString(must(who.Negotiate(p.Ctx, n.Host))(p.T).Token))
	}
	resp, err := (&http.Transport{TLSClientConfig: p.TLS, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return httpResult{Text: err.Error()}
	}
	defer resp.Body.Close()
	got := httpResult{Status: resp.StatusCode, Text: string(must(io.ReadAll(resp.Body))(p.T))}
	for _, line := range resp.Header.Values("Set-Cookie") {
		got.Cookie, _, _ = strings.Cut(line, ";")
	}
	return got
}

// WantHTTPStatus is like Get, but also checks the status code.
func (p *Site) WantHTTPStatus(status int, n *Node, path string, who *kerberos.Login, headers ...string) httpResult {
	p.T.Helper()
	got := p.Get(n, path, who, headers...)
	if got.Status != status {
		p.T.Errorf("%s, %s %q: %d, want %d\n%.600s", n.Name, path, headers, got.Status, status, got.Text)
	}
	return got
}

// KeyStorePath returns the path of one of the repository's test key stores.
func (p *Site) KeyStorePath(name string) string {
	return filepath.Join(must(hadoop.RepositoryRoot())(p.T), "internal", "config", "keystore", "testdata", name)
}

// ConfigureHTTPS configures n to serve only HTTPS. The server arguments are alternating names and values for
// ssl-server.xml, without the prefix "ssl.server.".
func (p *Site) ConfigureHTTPS(n *Node, extra hadoop.Properties, server ...string) {
	p.T.Helper()
	n.url = "https://" + n.Host + ":8481"
	p.Configure(n, extra.With(hadoop.Properties{"dfs.http.policy": "HTTPS_ONLY", "dfs.journalnode.https-address": n.Host + ":8481",
		"hadoop.ssl.hostname.verifier": "ALLOW_ALL"})) // the certificates are for localhost
	var keys []string
	for i := 0; i < len(server); i += 2 {
		keys = append(keys, "ssl.server."+server[i], server[i+1])
	}
	check(p.T, os.WriteFile(filepath.Join(n.ConfDir(), "ssl-server.xml"), []byte(harness.SiteText(keys...)), 0o644))
	client := harness.SiteText("ssl.client.truststore.location", p.KeyStorePath("trust.jks"), "ssl.client.truststore.password", "storepass")
	check(p.T, os.WriteFile(filepath.Join(n.ConfDir(), "ssl-client.xml"), []byte(client), 0o644))
}
