package main

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
)

// runHealth runs "journalnode health" in a subprocess and returns its exit code and its single line of output.
func runHealth(t *testing.T, env []string, args ...string) (code int, line string) {
	t.Helper()
	p := launch(t, env, append([]string{"health"}, args...)...)
	code = p.awaitExit()
	if lines := p.stdout.Lines(); len(lines) == 1 && len(p.log.Lines()) == 0 {
		return code, lines[0]
	}
	t.Fatalf("code %d, not one line: stdout %q, stderr %q", code, p.stdout.Text(), p.log.Text())
	return
}

// TestHealthCheckFindsLocalNode: 'journalnode health' finds the node through the node's own configuration, and fails if
// the node is not running.
func TestHealthCheckFindsLocalNode(t *testing.T) {
	for _, c := range []struct{ name, host, bind string }{
		{"loopback", "127.0.0.1", ""}, {"wildcard", "0.0.0.0", ""}, {"IPv6 wildcard", "[::]", ""},
		{"bind host", "jn.invalid", "0.0.0.0"}, {"IPv6", "[::1]", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			if strings.Contains(c.host, ":") {
				nodetest.NeedIPv6(t)
			}
			_, port, _ := strings.Cut(nodetest.FreePort(t), ":") // the node and the command both need the port in advance
			keys := nodetest.With(nodetest.Loopback(t.TempDir()), "dfs.journalnode.http-address", c.host+":"+port)
			if c.bind != "" {
				keys["dfs.journalnode.http-bind-host"] = c.bind
			}
			conf := nodetest.ConfDir(t, keys)
			p := launch(t, nil, "--config", conf).awaitReady()
			writer := nodetest.Dial(t, p.rpc, "ns1")
			nodetest.Must(t, writer.Format())
			for _, way := range []struct{ env, args []string }{
				{nil, []string{"--config", conf}},
				{[]string{"HADOOP_CONF_DIR=" + conf}, nil},
				{nil, []string{"-conf", filepath.Join(conf, "hdfs-site.xml"), "--timeout=30s"}},
				{[]string{"HADOOP_CONF_DIR=/not/there", "http_proxy=http://127.0.0.1:1"}, nodetest.Defines(keys)},
			} {
				if code, line := runHealth(t, way.env, way.args...); code != 0 || !strings.HasPrefix(line, "healthy: 1 journal in order; not receiving the active NameNode's edits: ns1: ") {
					t.Errorf("%v %v: code %d, %q", way.env, way.args, code, line)
				}
			}
			nodetest.Must(t, p.cmd.Process.Kill())
			<-p.done
			if code, line := runHealth(t, nil, "--config", conf); code != 1 || !strings.Contains(line, "connection refused") {
				t.Errorf("of a dead node: code %d, %q", code, line)
			}
		})
	}
}

// TestHealthCheckResponses: 'journalnode health' exits with 0 only if the response has code 200, status "ok" and ready
// set. It always prints exactly one line.
func TestHealthCheckResponses(t *testing.T) {
	for _, c := range []struct {
		name   string
		answer http.HandlerFunc
		code   int
		want   string
	}{
		{"well", respondWith(200, `{"status":"ok","ready":true,"journals":[{"jid":"a","status":"ok"},{"jid":"b","status":"ok"}]}`),
			0, "healthy: 2 journals in order"},
		{"no journals yet", respondWith(200, `{"status":"ok","ready":true,"journals":[]}`), 0, "healthy: 0 journals in order"},
		{"stopping", respondWith(200, `{"status":"ok","ready":false,"journals":[]}`), 1, "unhealthy: not ready"},
		{"degraded", respondWith(503, `{"status":"degraded","ready":true,"journals":[
			{"jid":"a","status":"degraded","faults":[{"kind":"unreadable","text":"no\nVERSION"}]},
			{"jid":"b","status":"degraded","faults":[{"kind":"damaged","text":"edits_1-2: bad checksum"}]},
			{"jid":"c","status":"degraded","faults":[{"kind":"diskFull","text":"the disk is full"}]}]}`),
			1, "unhealthy: degraded (503 Service Unavailable): a: no VERSION; b: edits_1-2: bad checksum; c: the disk is full"},
		{"outside the active NameNode's segment", respondWith(200, `{"status":"ok","ready":true,"journals":[{"jid":"a","writing":true,"writerError":""},
			{"jid":"b","writing":false,"notWriting":"until the next roll","writerError":""}],"asked":["x","y"]}`), 0,
			"healthy: 2 journals in order; not receiving the active NameNode's edits: b: until the next roll; clients requested journals that this node does not have: x; y"},
		{"a writer was refused", respondWith(503, `{"status":"degraded","ready":true,"journals":[{"jid":"b","notWriting":"refused"},
			{"jid":"a","faults":[{"kind":"refusedWriter","text":"not writable"}]}]}`), 1,
			"unhealthy: degraded (503 Service Unavailable): a: not writable; not receiving the active NameNode's edits: b: refused"},
		{"names that a terminal obeys", respondWith(503, `{"status":"degraded","ready":true,"journals":[{"jid":"a\u202eb\u009b31m\u001b[2J\u2028\u200bc",
			"faults":[{"kind":"unreadable","text":"x\ty"}]}]}`), 1, `): a\u202eb\u009b31m\x1b[2J \u200bc: x y`},
		{"other fields", respondWith(200, `{"more":[[{"a":[1,{}]}],null],"status":"ok","ready":true,"journals":[{"jid":"a","sync":{"x":[2]}}]}`),
			0, "healthy: 1 journal in order"},
		{"too deep", respondWith(200, strings.Repeat(`{"a":[`, 200)), 1, "but does not seem to be a JournalNode"},
		{"cut short", respondWith(200, `{"status":"ok","ready":true,"journals":[{"jid":"a"}`), 1, "but does not seem to be a JournalNode"},
		{"503 of something else", respondWith(503, "<html>\nno backend"), 1, `503 Service Unavailable, but does not seem to be a JournalNode: "<html>\nno backend"`},
		{"200 of something else", respondWith(200, "<html>welcome"), 1, "but does not seem to be a JournalNode"},
		{"200 with other JSON", respondWith(200, `{"ok":true}`), 1, "but does not seem to be a JournalNode"},
		{"ok with another code", respondWith(500, `{"status":"ok","ready":true}`), 1, "unhealthy: ok (500"},
		{"elsewhere", func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/elsewhere" {
				http.Redirect(w, r, "/elsewhere", http.StatusFound)
				return
			}
			respondWith(200, `{"status":"ok","ready":true}`)(w, r)
		}, 1, "302 Found"},
		{"no answer", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }, 1, "no answer within 300ms"},
		{"half an answer", func(w http.ResponseWriter, r *http.Request) {
			_, _ = fmt.Fprint(w, `{"status":"ok","ready":true,`)
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
		}, 1, "no answer within 300ms"},
		{"one name without end", func(w http.ResponseWriter, _ *http.Request) {
			_, _ = fmt.Fprint(w, `{"status":"`)
			for part := []byte(strings.Repeat("x", 1<<16)); ; {
				if _, err := w.Write(part); err != nil {
					return
				}
			}
		}, 1, "but does not seem to be a JournalNode"},
		{"without end", func(w http.ResponseWriter, _ *http.Request) {
			for part := []byte(strings.Repeat("x", 1<<16)); ; {
				if _, err := w.Write(part); err != nil {
					return
				}
			}
		}, 1, "but does not seem to be a JournalNode"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path != "/health" && r.URL.Path != "/elsewhere" {
					t.Errorf("asked for %s", r.URL)
				}
				c.answer(w, r)
			}))
			timeout := "1m"
			if strings.Contains(c.want, "300ms") {
				timeout = "300ms"
			}
			defer s.Close()
			code, line := runHealth(t, nil, "--url", s.URL, "--timeout", timeout)
			if code != c.code || !strings.Contains(line, c.want) {
				t.Errorf("code %d, %q, want %d, %q", code, line, c.code, c.want)
			}
		})
	}
}

// TestHealthCheckOfJournals: with --journals a failed login or download is printed, and only the journals decide the
// exit code.
func TestHealthCheckOfJournals(t *testing.T) {
	const login, download = `"loginError":"refused"`, `"downloads":[{"node":"jn2:8485","error":"SHA1","reachable":true}]`
	for _, c := range []struct {
		name, fields string
		code         int
		want         string
	}{
		{"login", `"ready":true,"journals":[{"jid":"a"}],` + login, 0, "no Kerberos ticket: refused"},
		{"download", `"ready":true,"journals":[{"jid":"a"}],` + download, 0, "cannot download segments from jn2:8485: SHA1"},
		{"also a journal", `"ready":true,"journals":[{"jid":"a","faults":[{"kind":"diskFull","text":"full"}]}],` + login,
			1, "a: full; no Kerberos ticket: refused"},
		{"stopping", `"ready":false,"journals":[],` + login, 1, "unhealthy: "},
		{"for an unknown reason", `"ready":true,"journals":[{"jid":"a"}]`, 1, "unhealthy: degraded"},
		{"a journal, for an unknown reason", `"ready":true,"journals":[{"jid":"a","status":"degraded"}],` + login, 1, "unhealthy: degraded"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := httptest.NewServer(respondWith(503, `{"status":"degraded",`+c.fields+`}`))
			defer s.Close()
			for flag, want := range map[string]int{"--journals": c.code, "--journals=false": 1} {
				if code, line := runHealth(t, nil, "--url", s.URL, "--timeout", "1m", flag); code != want || !strings.Contains(line, c.want) {
					t.Errorf("%s: code %d, %q, want %d, %q", flag, code, line, want, c.want)
				}
			}
		})
	}
}

func respondWith(code int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(code)
		_, _ = fmt.Fprint(w, body)
	}
}

// TestHealthCheckMultipleURLs: with several URLs, health prints one line per node in the given order, and succeeds only
// if all nodes are healthy.
func TestHealthCheckMultipleURLs(t *testing.T) {
	node := func(answer http.HandlerFunc) string {
		s := httptest.NewServer(answer)
		t.Cleanup(s.Close)
		return s.URL
	}
	well := node(respondWith(200, `{"status":"ok","ready":true,"journals":[{"jid":"a"}]}`))
	also := node(respondWith(200, `{"status":"ok","ready":true,"journals":[]}`))
	ill := node(respondWith(503, `{"status":"degraded","ready":true,"journals":[{"jid":"a","faults":[{"kind":"unreadable","text":"gone"}]}]}`))
	dead := "http://" + nodetest.FreePort(t)
	for _, c := range []struct {
		urls []string
		code int
		want []string
	}{
		{[]string{well, also}, 0, []string{"healthy: " + well + ": 1 journal in order", "healthy: " + also + ": 0 journals in order"}},
		{[]string{ill, well}, 1, []string{"unhealthy: " + ill + ": degraded (503 Service Unavailable): a: gone", "healthy: " + well}},
		{[]string{well, dead, also}, 1, []string{"healthy: " + well, "unhealthy: Get \"" + dead + "/health\"", "healthy: " + also}},
	} {
		args := []string{"health"}
		for _, u := range c.urls {
			args = append(args, "--url", u)
		}
		p := launch(t, nil, args...)
		code, lines := p.awaitExit(), p.stdout.Lines()
		if code != c.code || len(lines) != len(c.want) {
			t.Errorf("code %d, want %d:\n%s", code, c.code, p.stdout.Text())
			continue
		}
		for i, want := range c.want {
			if !strings.HasPrefix(lines[i], want) {
				t.Errorf("%q, want %q", lines[i], want)
			}
		}
	}
}

// TestHealthCheckInQuorum: with --in-quorum the exit code is 0 only if the node reports that it is in the quorum.
func TestHealthCheckInQuorum(t *testing.T) {
	for _, c := range []struct {
		answer http.HandlerFunc
		code   int
		want   string
	}{
		{respondWith(200, `{"inQuorum":true,"reason":"every journal is in its writer's segment","journals":[{"jid":"a","inQuorum":true,"reason":"x"}]}`),
			0, "in quorum: every journal is in its writer's segment"},
		{respondWith(503, `{"inQuorum":false,"reason":"a: not known yet","journals":[]}`), 1, "not in quorum: a: not known yet"},
		{respondWith(200, `{"inQuorum":false,"reason":"odd"}`), 1, "not in quorum: odd"},
		{respondWith(503, `{"inQuorum":true,"reason":"odd"}`), 1, "not in quorum: odd"},
		{respondWith(404, "<html>Not Found"), 1, "has no /in-quorum (404 Not Found): it runs the Java JournalNode"},
		{respondWith(200, `{"status":"ok","ready":true}`), 1, "but does not seem to be a JournalNode"},
		{respondWith(503, `no backend`), 1, "but does not seem to be a JournalNode"},
	} {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodGet || r.URL.Path != "/in-quorum" {
				t.Errorf("%s %s", r.Method, r.URL)
			}
			c.answer(w, r)
		}))
		code, line := runHealth(t, nil, "--in-quorum", "--url", s.URL)
		if code != c.code || !strings.Contains(line, c.want) || !strings.HasPrefix(line, map[int]string{0: "in quorum: ", 1: "not in quorum: "}[code]) {
			t.Errorf("code %d, %q, want %d, %q", code, line, c.code, c.want)
		}
		s.Close()
	}
}

// TestHealthCheckWithoutHTTPResponse: a server that does not answer, or speaks another protocol, is unhealthy.
func TestHealthCheckWithoutHTTPResponse(t *testing.T) {
	silent := nodetest.Listen(t) // the kernel accepts connections, but nothing responds
	if code, line := runHealth(t, nil, "--url", "http://"+silent.Addr().String(), "--timeout", "200ms"); code != 1 ||
		!strings.Contains(line, "no answer within 200ms") {
		t.Errorf("code %d, %q", code, line)
	}
	for _, asked := range []bool{true, false} { // some servers send data before they receive a request
		server := nodetest.Listen(t)
		done := make(chan struct{})
		go func() {
			defer close(done)
			c, err := server.Accept()
			if err != nil {
				return
			}
			if asked {
				_, _ = c.Read(make([]byte, 1))
			}
			_, _ = c.Write([]byte("SSH-2.0-x\r\n\r\n"))
			_, _ = io.Copy(io.Discard, c)
			_ = c.Close()
		}()
		if code, line := runHealth(t, nil, "--url=http://"+server.Addr().String()); code != 1 ||
			asked && !strings.Contains(line, "malformed HTTP") {
			t.Errorf("asked %v: code %d, %q", asked, code, line)
		}
		<-done
	}
}

// TestHealthCheckArguments: an invalid argument is reported like an unhealthy node, with one line and exit code 1.
func TestHealthCheckArguments(t *testing.T) {
	conf := nodetest.ConfDir(t, nodetest.Loopback(t.TempDir()))
	broken := t.TempDir()
	nodetest.WriteFile(t, filepath.Join(broken, "hdfs-site.xml"), "<configuration>\n<property")
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"--config", conf}, "dfs.journalnode.http-address has port 0"},
		{[]string{"--config", "/not/there"}, "/not/there"},
		{[]string{"--config"}, "--config needs a directory"},
		{[]string{"--config", broken}, "hdfs-site.xml"},
		{[]string{"-Ddfs.journalnode.http-address=a b"}, "Does not contain a valid host:port authority: a b"},
		{[]string{"--url"}, "--url needs a value"},
		{[]string{"--timeout"}, "--timeout needs a value"},
		{[]string{"--timeout", "soon"}, "--timeout soon: not a duration, such as 30 (seconds)"},
		{[]string{"--timeout=0s"}, "--timeout 0s: not a duration above 0"},
		{[]string{"--timeout=-1s"}, "--timeout -1s: not a duration above 0"},
		{[]string{"--url", ""}, "must be http://host:port"},
		{[]string{"--url", "127.0.0.1:x"}, "--url"},
		{[]string{"--url", "ftp://127.0.0.1:8480"}, "must be http://host:port or https://host:port"},
		{[]string{"--url", "http://127.0.0.1:8480/jmx"}, "must be http://host:port"},
		{[]string{"--url", "http://127.0.0.1:8480/?x=1"}, "must be http://host:port"},
		{[]string{"--url", "http://127.0.0.1:port/"}, "must be http://host:port"},
		{[]string{"--print-client-config"}, "is an option of 'journalnode run'"},
		{[]string{"now"}, `unknown argument "now"`},
		{[]string{"--ulr", "http://127.0.0.1:1"}, `did you mean "--url"?`},
		{[]string{"-D", "a.key"}, "no '='"},
		{[]string{"-conf", "/not/there.xml"}, "connection refused"}, // a missing file is ignored, as at startup
	} {
		t.Run(strings.Join(c.args, " "), func(t *testing.T) {
			args := c.args
			if slices.Contains(args, "-conf") {
				args = append([]string{"-Ddfs.journalnode.http-address=" + nodetest.FreePort(t)}, args...)
			}
			code, line := runHealth(t, nil, args...)
			if code != 1 || !strings.HasPrefix(line, "unhealthy: ") || !strings.Contains(line, c.want) {
				t.Errorf("code %d, %q, want %q", code, line, c.want)
			}
		})
	}
}

// TestHTTPS_HealthCertificate: if the node refuses the certificate of 'journalnode health', the command prints which
// one it sent and what to configure.
func TestHTTPS_HealthCertificate(t *testing.T) {
	serverStore, serverTrust := nodetest.IssueStores(t, x509.ExtKeyUsageServerAuth)
	clientStore, clientTrust := nodetest.IssueStores(t, x509.ExtKeyUsageClientAuth)
	for _, c := range []struct {
		name, require, trust string
		want                 []string // substrings of the error, or nil if the check succeeds
	}{
		{"the server's own", "false", serverTrust, []string{"ssl.server.keystore.location = '" + serverStore + "'",
			"certificate to ssl.server.truststore.location", "hadoop.ssl.require.client.cert"}},
		{"a client's that is not trusted", "true", serverTrust, []string{"ssl.client.keystore.location = '" + clientStore + "'"}},
		{"a client's", "true", clientTrust, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			address := nodetest.FreePort(t)
			conf := nodetest.SSLDir(t, nodetest.SecureSite(t, "dfs.journalnode.https-address", address, "dfs.client.https.need-auth", "true",
				"hadoop.ssl.require.client.cert", c.require),
				map[string]string{"ssl.server.keystore.location": serverStore, "ssl.server.keystore.password": "storepass",
					"ssl.server.truststore.location": c.trust, "ssl.server.truststore.password": "storepass"},
				map[string]string{"ssl.client.keystore.location": clientStore, "ssl.client.keystore.password": "storepass",
					"ssl.client.truststore.location": serverTrust, "ssl.client.truststore.password": "storepass"})
			launch(t, nil, "--config", conf).awaitReady()
			code, line := runHealth(t, nil, "--config", conf)
			if (code == 0) != (c.want == nil) {
				t.Errorf("code %d, %q", code, line)
			}
			for _, words := range c.want {
				if !strings.Contains(line, words) {
					t.Errorf("%q, want %q", line, words)
				}
			}
		})
	}
}

// TestHTTPS_Health: 'journalnode health' finds a node that serves only HTTPS.
func TestHTTPS_Health(t *testing.T) {
	for _, need := range []string{"false", "true"} {
		address := nodetest.FreePort(t)
		site := nodetest.SecureSite(t, "dfs.journalnode.https-address", address, "dfs.client.https.need-auth", need)
		trust := []string{"ssl.server.truststore.location", nodetest.StorePath(t, "trust.jks")}
		conf := nodetest.SSLDir(t, site, nodetest.ServerKeys(t, trust...), nodetest.ClientKeys(t))
		p := launch(t, nil, "--config", conf).awaitReady()
		if p.web != "https://"+address {
			t.Errorf("it serves %s", p.web)
		}
		if code, line := runHealth(t, nil, "--config", conf); code != 0 || line != "healthy: 0 journals in order" {
			t.Errorf("need-auth %s: code %d, %q", need, code, line)
		}
		code, line := runHealth(t, nil, "--config", conf, "--url", p.web)
		if good := code == 0; good != (need == "false") {
			t.Errorf("need-auth %s, by its URL: code %d, %q", need, code, line)
		}
		if code, line := runHealth(t, nil, "--url", p.web); code != 1 || !strings.Contains(line, "is not trusted") {
			t.Errorf("without a trust store: code %d, %q", code, line)
		}
	}
}

// TestHealthNeedsOnlySiteFiles: health works for a user who can read only the site files, unless it must present a
// certificate.
func TestHealthNeedsOnlySiteFiles(t *testing.T) {
	site := nodetest.SecureSite(t, "dfs.journalnode.https-address", nodetest.FreePort(t), "hadoop.security.authorization", "true")
	conf := nodetest.SSLDir(t, site, nodetest.ServerKeys(t), nodetest.ClientKeys(t))
	p := launch(t, nil, "--config", conf).awaitReady()
	hide := func(name string) { // Not even root can read a link to itself.
		file := filepath.Join(conf, name)
		nodetest.Must(t, errors.Join(os.RemoveAll(file), os.Symlink(file, file)))
	}
	hide("ssl-server.xml")
	hide("hadoop-policy.xml")
	if code, line := runHealth(t, nil, "--config", conf, "--url", p.web); code != 0 {
		t.Errorf("by its URL: %s", line)
	}
	hide("ssl-client.xml")
	if code, line := runHealth(t, nil, "--config", conf); code != 0 {
		t.Error(line)
	}
	code, line := runHealth(t, nil, "--config", conf, "-Ddfs.client.https.need-auth=true")
	if code != 1 || !strings.Contains(line, "ssl-server.xml") || strings.Contains(line, "remove it") {
		t.Errorf("without a certificate: %s", line)
	}
}

func TestHealthAcceptsHostAndPort(t *testing.T) {
	server := httptest.NewServer(respondWith(http.StatusOK, `{"status":"ok","ready":true}`))
	defer server.Close()
	if code, line := runHealth(t, nil, "--url", server.Listener.Addr().String()); code != 0 {
		t.Error(line)
	}
}
