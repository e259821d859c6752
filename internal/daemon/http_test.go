package daemon

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
	pb "gojn/qjournalpb"
	"gojn/storage/vfs"
)

// startFromConfDir starts a node with the configuration files in dir.
func startFromConfDir(t *testing.T, dir string) (*node, error) {
	t.Helper()
	conf, err := hadoopconf.Load(hadoopconf.Options{ConfDir: dir, Env: func(string) (string, bool) { return "", false }})
	nodetest.Must(t, err)
	settings, _, err := hadoopconf.ReadJournalNode(conf)
	if err != nil {
		return nil, err
	}
	n := &node{log: nodetest.NewLog(), signals: make(chan os.Signal, 2)}
	if n.Daemon, err = testOptions.start(settings, conf, vfs.OS(), logging.NewLogger(n.log)); err != nil {
		return nil, err
	}
	t.Cleanup(n.shutdown)
	return n, nil
}

func startSecure(t *testing.T, site, server, client map[string]string) *node {
	t.Helper()
	n, err := startFromConfDir(t, nodetest.SSLDir(t, site, server, client))
	nodetest.Must(t, err)
	return n
}

// TestHTTPS_Only: with HTTPS_ONLY, the node serves no plain HTTP and advertises its HTTPS URL.
func TestHTTPS_Only(t *testing.T) {
	n := startSecure(t, nodetest.SecureSite(t), nodetest.ServerKeys(t), nodetest.ClientKeys(t))
	c := nodetest.Dial(t, n.addr(), "j1")
	c.Write(4, 10)
	nodetest.Must(t, c.Finalize(1, 4))
	state, err := c.State()
	nodetest.Must(t, err)
	if !strings.HasPrefix(n.webURL, "https://127.0.0.1:") || state.GetFromURL() != n.webURL ||
		!strings.HasSuffix(n.webURL, fmt.Sprintf(":%d", state.GetHttpPort())) {
		t.Errorf("web %s, state %v", n.webURL, state)
	}
	var manifest pb.GetEditLogManifestResponseProto
	nodetest.Must(t, c.Call("getEditLogManifest", &pb.GetEditLogManifestRequestProto{Jid: c.ID(), SinceTxId: proto.Uint64(1)}, &manifest))
	if manifest.GetFromURL() != n.webURL || manifest.GetHttpPort() != state.GetHttpPort() {
		t.Errorf("manifest %v", &manifest)
	}
	config := &tls.Config{RootCAs: nodetest.CAPool(t), NextProtos: []string{"h2", "http/1.1"}}
	resp := nodetest.MustGetTLS(t, n.webURL+"/health", config)
	if resp.ProtoMajor != 1 || resp.TLS.Version != tls.VersionTLS13 || len(resp.TLS.PeerCertificates) != 2 {
		t.Errorf("HTTP %d, TLS %#x, %d certificates", resp.ProtoMajor, resp.TLS.Version, len(resp.TLS.PeerCertificates))
	}
	nodetest.MustGetTLS(t, n.webURL+"/getJournal?jid=j1&segmentTxId=1&storageInfo="+
		url.QueryEscape(fmt.Sprintf("%d:4711:0:CID-test", nodetest.LayoutVersion)), config)
	if _, _, err := nodetest.GetTLS(n.webURL+"/health", &tls.Config{}); err == nil {
		t.Error("a client that does not know the authority is content")
	}
	if _, _, err := nodetest.GetTLS(n.webURL+"/health", &tls.Config{RootCAs: nodetest.CAPool(t), MaxVersion: tls.VersionTLS11}); err == nil {
		t.Error("TLS 1.1 is served")
	}
	resp, _, err = nodetest.GetTLS(strings.Replace(n.webURL, "https:", "http:", 1)+"/health", nil)
	if err != nil || resp.StatusCode != 400 {
		t.Errorf("plain HTTP to the port: %v, %v", resp, err)
	}
	if up := n.log.Matching("JournalNode is up"); len(up) != 1 || strings.Contains(up[0], "http=") || !strings.Contains(up[0], "https=127.0.0.1:") {
		t.Errorf("%q", up)
	}
	if text := n.addressSummary(); !strings.Contains(text, n.webURL) {
		t.Errorf("the status is %q", text)
	}
}

// TestHTTPS_AlongsideHTTP: with HTTP_AND_HTTPS, the node serves both protocols and advertises its plain HTTP URL
// (DFSUtil.getHttpClientScheme).
func TestHTTPS_AlongsideHTTP(t *testing.T) {
	n := startSecure(t, nodetest.SecureSite(t, "dfs.http.policy", "HTTP_AND_HTTPS", "dfs.journalnode.https-address", "jn.invalid:0",
		"dfs.journalnode.https-bind-host", "127.0.0.1"), nodetest.ServerKeys(t), nil)
	state, err := nodetest.Dial(t, n.addr(), "j1").State()
	if err == nil || !strings.HasPrefix(n.webURL, "http://") { // the call fails because the journal is not formatted
		t.Errorf("%v, %v, %s", state, err, n.webURL)
	}
	up := n.log.Matching("JournalNode is up", "http="+strings.TrimPrefix(n.webURL, "http://"), "https=127.0.0.1:")
	if len(up) != 1 {
		t.Fatalf("%s", n.log.Text())
	}
	_, rest, _ := strings.Cut(up[0], "https=")
	port, _, _ := strings.Cut(rest, " ")
	if a, _ := nodetest.Get(t, n.webURL+"/livez"); a.StatusCode != 200 {
		t.Errorf("HTTP: %s", a.Status)
	}
	nodetest.MustGetTLS(t, "https://"+port+"/livez", &tls.Config{RootCAs: nodetest.CAPool(t)})
	if len(n.log.Matching("ssl.client.truststore.location is not set")) != 1 {
		t.Error("no word about the authorities of the system")
	}
}

// TestHTTPS_RequiresClientCertificate: with dfs.client.https.need-auth a client needs a certificate that the trust
// store trusts.
func TestHTTPS_RequiresClientCertificate(t *testing.T) {
	for _, c := range []struct {
		name, trust string
		certificate []tls.Certificate
		good        bool
	}{
		{"none", "trust.jks", nil, false},
		{"of another authority", "trust.jks", nodetest.Certificates(t, "rsa.jks", "keypass"), false},
		{"of the authority", "trust.jks", nodetest.Certificates(t, "chain.p12", ""), true},
		{"PKCS12", "trust.p12", nodetest.Certificates(t, "chain.p12", ""), true},
		{"no trust store, the server's own", "", nodetest.Certificates(t, "chain.jks", ""), true},
		{"no trust store, another one", "", nodetest.Certificates(t, "ec.jks", ""), false},
		{"trusted itself", "ec.p12", nodetest.Certificates(t, "ec.p12", ""), true},
	} {
		t.Run(c.name, func(t *testing.T) {
			keys := nodetest.ServerKeys(t)
			if c.trust != "" {
				keys = nodetest.With(keys, "ssl.server.truststore.location", nodetest.StorePath(t, c.trust), "ssl.server.truststore.password", "storepass",
					"ssl.server.truststore.type", strings.Replace(filepath.Ext(c.trust)[1:], "p12", "pkcs12", 1))
			}
			n := startSecure(t, nodetest.SecureSite(t, "dfs.client.https.need-auth", "true"), keys, nodetest.ClientKeys(t))
			config := &tls.Config{RootCAs: nodetest.CAPool(t), GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
				if len(c.certificate) == 0 {
					return &tls.Certificate{}, nil
				}
				return &c.certificate[0], nil
			}}
			if c.good {
				nodetest.MustGetTLS(t, n.webURL+"/livez", config)
				return
			}
			// Only read, because a write could fail on the closed connection before the TLS alert is seen.
			conn, err := tls.Dial("tcp", strings.TrimPrefix(n.webURL, "https://"), config)
			if err == nil {
				_, err = conn.Read(make([]byte, 1))
				_ = conn.Close()
			}
			if err == nil || !strings.Contains(err.Error(), "remote error: tls:") {
				t.Errorf("%v", err)
			}
		})
	}
}

// TestHTTPS_InvalidKeystores: an unusable keystore makes startup fail. The error includes the configuration key, the
// file, and the cause, but not the password.
func TestHTTPS_InvalidKeystores(t *testing.T) {
	bad := filepath.Join(t.TempDir(), "bad.jks")
	nodetest.WriteFile(t, bad, "garbage")
	for name, c := range map[string]struct {
		server, client []string
		want           []string
	}{
		"no file":          {[]string{"ssl.server.keystore.location", "/not/there.jks"}, nil, []string{"ssl.server.keystore.location = '/not/there.jks'", "no such file"}},
		"no key store":     {[]string{"ssl.server.keystore.location", bad}, nil, []string{bad, "not a JKS, JCEKS or PKCS12"}},
		"a directory":      {[]string{"ssl.server.keystore.location", filepath.Dir(bad)}, nil, []string{"cannot be read"}},
		"wrong password":   {[]string{"ssl.server.keystore.password", "nonono"}, nil, []string{"wrong password", "ssl.server.keystore.password"}},
		"wrong keypass":    {[]string{"ssl.server.keystore.keypassword", "nonono"}, nil, []string{"the key 'jn' cannot be read", "ssl.server.keystore.keypassword"}},
		"no key in it":     {[]string{"ssl.server.keystore.location", nodetest.StorePath(t, "trust.jks")}, nil, []string{"no private key"}},
		"a type":           {[]string{"ssl.server.keystore.type", "bcfks"}, nil, []string{"type 'bcfks' are not supported", "keytool -importkeystore -srckeystore"}},
		"trust store":      {[]string{"ssl.server.truststore.location", "/not/t.jks"}, nil, []string{"ssl.server.truststore.location = '/not/t.jks'", "no such file"}},
		"trust store type": {[]string{"ssl.server.truststore.location", bad, "ssl.server.truststore.type", "dks"}, nil, []string{"type 'dks' are not supported"}},
		"the client's":     {nil, []string{"ssl.client.truststore.password", "nonono"}, []string{"ssl.client.truststore.location", "ssl-client.xml", "wrong password"}},
	} {
		_, err := startFromConfDir(t, nodetest.SSLDir(t, nodetest.SecureSite(t), nodetest.ServerKeys(t, c.server...), nodetest.ClientKeys(t, c.client...)))
		file := "ssl-server.xml:"
		if c.client != nil {
			file = "ssl-client.xml:"
		}
		if _, ok := errors.AsType[*hadoopconf.KeyError](err); !ok {
			t.Errorf("%s: %v (%T)", name, err, err)
			continue
		}
		for _, want := range append(c.want, file) {
			if !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "nonono") || strings.Contains(err.Error(), "\n") {
				t.Errorf("%s: %v, want %q", name, err, want)
			}
		}
	}
}

// TestHTTPS_PortInUse: if the HTTPS port is in use, startup fails and releases the HTTP port.
func TestHTTPS_PortInUse(t *testing.T) {
	taken, free := nodetest.Listen(t), nodetest.FreePort(t)
	_, err := startFromConfDir(t, nodetest.SSLDir(t, nodetest.SecureSite(t, "dfs.http.policy", "HTTP_AND_HTTPS", "dfs.journalnode.https-address",
		taken.Addr().String(), "dfs.journalnode.http-address", free), nodetest.ServerKeys(t), nodetest.ClientKeys(t)))
	if err == nil || !strings.Contains(err.Error(), "dfs.journalnode.https-address") || !strings.Contains(err.Error(), "Port in use") {
		t.Errorf("%v", err)
	}
	l, err := net.Listen("tcp", free)
	nodetest.Must(t, err)
	nodetest.Must(t, l.Close())
}

// TestHTTPS_ReloadsChangedKeystore: a key store that changes on disk is used for new connections; a broken one is not.
func TestHTTPS_ReloadsChangedKeystore(t *testing.T) {
	file := filepath.Join(t.TempDir(), "node.jks")
	put := func(data []byte) {
		nodetest.Must(t, os.WriteFile(file+".new", data, 0o600))
		nodetest.Must(t, os.Rename(file+".new", file))
	}
	put(nodetest.StoreData(t, "chain.jks"))
	n := startSecure(t, nodetest.SecureSite(t), nodetest.ServerKeys(t, "ssl.server.keystore.location", file, "ssl.server.stores.reload.interval", "1"),
		nodetest.ClientKeys(t))
	algorithm := func() x509.PublicKeyAlgorithm {
		return nodetest.MustGetTLS(t, n.webURL+"/livez", &tls.Config{InsecureSkipVerify: true}).TLS.PeerCertificates[0].PublicKeyAlgorithm
	}
	if a := algorithm(); a != x509.RSA {
		t.Fatalf("a key for %v", a)
	}
	put([]byte("broken"))
	nodetest.Poll(t, "the broken store is logged", func() bool {
		return algorithm() == x509.RSA && len(n.log.Matching("keys and certificates stay in use", file)) > 0
	})
	put(nodetest.StoreData(t, "ec.jks"))
	nodetest.Poll(t, "the new key is used", func() bool { return algorithm() == x509.ECDSA })
	if logged := n.log.Matching("keys and certificates stay in use"); len(logged) != 1 {
		t.Errorf("logged %d times", len(logged))
	}
}

// TestHTTPS_Fetch: segments are downloaded from nodes with HTTPS, if their certificate is trusted and valid for their
// name.
func TestHTTPS_Fetch(t *testing.T) {
	resolveAllToLoopback(t)
	fullSite := nodetest.SecureSite(t)
	full := startSecure(t, fullSite, nodetest.ServerKeys(t), nodetest.ClientKeys(t))
	from := publishSegment(t, full)
	for name, c := range map[string]struct {
		site, client map[string]string
		from, want   string
	}{
		"HTTPS_ONLY":            {nodetest.SecureSite(t), nodetest.ClientKeys(t), from, ""},
		"HTTP_ONLY":             {nodetest.Loopback(t.TempDir()), nodetest.ClientKeys(t), from, ""},
		"by the site files":     {nodetest.With(nodetest.Loopback(t.TempDir()), pairs(nodetest.ClientKeys(t))...), nil, from, ""},
		"by another name":       {nodetest.Loopback(t.TempDir()), nodetest.ClientKeys(t), strings.Replace(from, "127.0.0.1", "localhost", 1), ""},
		"another authority":     {nodetest.Loopback(t.TempDir()), nodetest.ClientKeys(t, "ssl.client.truststore.location", nodetest.StorePath(t, "ec.p12")), from, "is not trusted"},
		"the system's":          {nodetest.Loopback(t.TempDir()), nil, from, "is not trusted"},
		"a trust store missing": {nodetest.Loopback(t.TempDir()), nodetest.ClientKeys(t, "ssl.client.truststore.location", "/not/there"), from, "ssl.client.truststore.location = '/not/there'"},
		"keys that are none":    {nodetest.Loopback(t.TempDir()), nodetest.ClientKeys(t, "ssl.client.stores.reload.interval", "soon"), from, "not a whole number"},
		"plain HTTP there":      {nodetest.Loopback(t.TempDir()), nodetest.ClientKeys(t), strings.Replace(from, "https:", "http:", 1), "status code 400"},
	} {
		n := startSecure(t, c.site, nodetest.ServerKeys(t), c.client)
		err := acceptRecoveryFrom(t, n, c.from)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
		n.shutdown()
	}
	// The syncer uses the URL that the peer advertises.
	site := nodetest.SecureSite(t, "dfs.namenode.shared.edits.dir", "qjournal://127.0.0.1:1;"+full.addr()+"/j1",
		"dfs.journalnode.sync.interval", "50")
	writeAfterGap(t, startSecure(t, site, nodetest.ServerKeys(t), nodetest.ClientKeys(t)))
	dir := filepath.Join(site["dfs.journalnode.edits.dir"], "j1", "current")
	nodetest.Poll(t, "the segment is fetched", existsFunc(filepath.Join(dir, firstSegment)))
	want, err := os.ReadFile(filepath.Join(fullSite["dfs.journalnode.edits.dir"], "j1", "current", firstSegment))
	nodetest.Must(t, err)
	if got, err := os.ReadFile(filepath.Join(dir, firstSegment)); err != nil || !bytes.Equal(want, got) {
		t.Errorf("other bytes, %v", err)
	}
}

// resolveAllToLoopback installs a fake resolver that maps every name not in the hosts file to 127.0.0.1.
func resolveAllToLoopback(t *testing.T) {
	system := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = system })
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		ours, theirs := net.Pipe() // as in DNS over TCP, each message has a length prefix
		go func() {
			defer func() { _ = theirs.Close() }()
			message := make([]byte, 512)
			n, err := io.ReadAtLeast(theirs, message, 2+12)
			if err != nil {
				return
			}
			question, _, _ := bytes.Cut(message[2+12:n], []byte{0})
			kind := message[2+12+len(question)+1:][:4]
			answer := append([]byte{message[2], message[3], 0x81, 0x80, 0, 1, 0, 0, 0, 0, 0, 0}, question...)
			answer = append(append(answer, 0), kind...)
			if kind[1] == 1 { // answer a type A query for the name at offset 12, with a TTL of one minute
				answer[7] = 1
				answer = append(answer, 0xC0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, 127, 0, 0, 1)
			}
			_, _ = theirs.Write(append([]byte{0, byte(len(answer))}, answer...))
		}()
		return ours, nil
	}}
}

// TestHTTPS_DownloadsFromPlainHTTPPeer: like the Java JournalNode, a node with HTTPS_ONLY still downloads from peers
// that serve only plain HTTP. It logs one warning.
func TestHTTPS_DownloadsFromPlainHTTPPeer(t *testing.T) {
	from := publishSegment(t, startSecure(t, nodetest.Loopback(t.TempDir()), nil, nil))
	const words = "segments are downloaded over plain HTTP from a node"
	for policy, lines := range map[string]int{"HTTPS_ONLY": 1, "HTTP_AND_HTTPS": 0} {
		n := startSecure(t, nodetest.SecureSite(t, "dfs.http.policy", policy), nodetest.ServerKeys(t), nodetest.ClientKeys(t))
		for range 2 {
			nodetest.Must(t, acceptRecoveryFrom(t, n, from))
		}
		if logged := n.log.Matching(words, "WARN", "host=127.0.0.1"); len(logged) != lines {
			t.Errorf("%s: %q", policy, logged)
		}
	}
}

// publishSegment writes a finalized segment with transactions 1 to 4 to n and returns its download URL.
func publishSegment(t *testing.T, n *node) string {
	t.Helper()
	c := nodetest.Dial(t, n.addr(), "j1")
	c.Write(4, 10)
	nodetest.Must(t, c.Finalize(1, 4))
	return n.webURL + "/getJournal?jid=j1&segmentTxId=1&storageInfo=" + url.QueryEscape(fmt.Sprintf("%d:4711:0:CID-test", nodetest.LayoutVersion))
}

// acceptRecoveryFrom formats a journal on n and calls acceptRecovery, which makes n download transactions 1 to 4 from
// the given URL.
func acceptRecoveryFrom(t *testing.T, n *node, from string) error {
	t.Helper()
	c := nodetest.Dial(t, n.addr(), "j1")
	nodetest.Must(t, c.ForceFormat())
	c.NewEpoch()
	return c.Call("acceptRecovery", &pb.AcceptRecoveryRequestProto{ReqInfo: c.NextRequestInfo(), StateToAccept: nodetest.SegmentState(1, 4, false),
		FromURL: &from}, &pb.AcceptRecoveryResponseProto{})
}

// TestHTTPS_Settings: file names, protocols, cipher suites, the host name verifier and the client certificate follow
// the configuration.
func TestHTTPS_Settings(t *testing.T) {
	// The SSL configuration files have custom names.
	dir := nodetest.SSLDir(t, nodetest.SecureSite(t, "dfs.https.server.keystore.resource", "s.xml", "hadoop.ssl.client.conf", "c.xml"), nil, nil)
	nodetest.WriteFile(t, filepath.Join(dir, "s.xml"), nodetest.SiteXML(nodetest.ServerKeys(t)))
	nodetest.WriteFile(t, filepath.Join(dir, "c.xml"), nodetest.SiteXML(nodetest.ClientKeys(t)))
	full, err := startFromConfDir(t, dir)
	nodetest.Must(t, err)
	nodetest.MustGetTLS(t, full.webURL+"/livez", &tls.Config{RootCAs: nodetest.CAPool(t)})
	dir = nodetest.SSLDir(t, nodetest.SecureSite(t, "hadoop.ssl.client.conf", "c.xml"), nodetest.ServerKeys(t), nil)
	nodetest.WriteFile(t, filepath.Join(dir, "c.xml"), nodetest.SiteXML(nodetest.ClientKeys(t)))
	empty, err := startFromConfDir(t, dir)
	nodetest.Must(t, err)
	nodetest.Must(t, acceptRecoveryFrom(t, empty, publishSegment(t, full)))

	// Versions and cipher suites.
	n := startSecure(t, nodetest.SecureSite(t, "hadoop.ssl.enabled.protocols", "TLSv1.3"), nodetest.ServerKeys(t), nodetest.ClientKeys(t))
	nodetest.MustGetTLS(t, n.webURL+"/livez", &tls.Config{RootCAs: nodetest.CAPool(t)})
	if _, _, err := nodetest.GetTLS(n.webURL+"/livez", &tls.Config{RootCAs: nodetest.CAPool(t), MaxVersion: tls.VersionTLS12}); err == nil {
		t.Error("TLS 1.2 is served")
	}
	const suite = tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
	n = startSecure(t, nodetest.SecureSite(t), nodetest.ServerKeys(t, "ssl.server.include.cipher.list", tls.CipherSuiteName(suite)), nodetest.ClientKeys(t))
	if s := nodetest.MustGetTLS(t, n.webURL+"/livez", &tls.Config{RootCAs: nodetest.CAPool(t)}).TLS; s.CipherSuite != suite || s.Version != tls.VersionTLS12 {
		t.Errorf("suite %s, version %#x", tls.CipherSuiteName(s.CipherSuite), s.Version)
	}

	// The server presents the CA's own certificate, which matches no host name.
	from := publishSegment(t, startSecure(t, nodetest.SecureSite(t), nodetest.ServerKeys(t, "ssl.server.keystore.location", nodetest.StorePath(t, "ca.jks")), nodetest.ClientKeys(t)))
	for verifier, good := range map[string]bool{"DEFAULT": false, "STRICT": false, "DEFAULT_AND_LOCALHOST": true, "ALLOW_ALL": true} {
		n := startSecure(t, nodetest.With(nodetest.Loopback(t.TempDir()), "hadoop.ssl.hostname.verifier", verifier), nil, nodetest.ClientKeys(t))
		err := acceptRecoveryFrom(t, n, from)
		if (err == nil) != good || err != nil && !strings.Contains(err.Error(), "hostname in certificate didn't match: <127.0.0.1> != <Test CA>") {
			t.Errorf("%s: %v", verifier, err)
		}
	}

	// The server requires a client certificate.
	from = publishSegment(t, startSecure(t, nodetest.SecureSite(t, "dfs.client.https.need-auth", "true"),
		nodetest.ServerKeys(t, "ssl.server.truststore.location", nodetest.StorePath(t, "trust.jks")), nodetest.ClientKeys(t)))
	for value, good := range map[string]bool{"true": true, "false": false} {
		n := startSecure(t, nodetest.With(nodetest.Loopback(t.TempDir()), "hadoop.ssl.require.client.cert", value), nil, nodetest.ClientKeys(t,
			"ssl.client.keystore.location", nodetest.StorePath(t, "chain.p12"), "ssl.client.keystore.password", "storepass"))
		if err := acceptRecoveryFrom(t, n, from); (err == nil) != good || err != nil && !strings.Contains(err.Error(), "certificate") {
			t.Errorf("hadoop.ssl.require.client.cert %s: %v", value, err)
		}
	}
}

// pairs flattens keys into a list of alternating names and values.
func pairs(keys map[string]string) []string {
	var list []string
	for k, v := range keys {
		list = append(list, k, v)
	}
	return list
}
