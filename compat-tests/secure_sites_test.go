package compat_test

import (
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
	"gojn/compat-tests/internal/workload"
)

// TestSecure_SharedPrincipals: a NameNode can read edits from nodes that share the principals jn/CLUSTER and
// HTTP/CLUSTER, as in Stackable's deployments. No HTTP principal exists for the host names that the NameNode dials.
func TestSecure_SharedPrincipals(t *testing.T) {
	runIsolated(t, releases{Long: "3.4.2"}, "simple", func(p *isolatedSite) {
		const rpc, web = "jn/hdfs.example.com", "HTTP/hdfs.example.com"
		keytab := must(p.Realm.KDC.Keytab(p.ctx, "shared.keytab", rpc, web))(t)
		all := quorumOf(3).With(hadoop.Properties{"dfs.journalnode.kerberos.principal": rpc + "@" + hadoop.Realm,
			"dfs.journalnode.kerberos.internal.spnego.principal": web + "@" + hadoop.Realm})
		var nodes []*isolatedNode
		for i, kind := range []hadoop.Kind{hadoop.Ours, hadoop.Ours, hadoop.Java} {
			nodes = append(nodes, p.node(i+1, kind, all.With(hadoop.Properties{
				"dfs.journalnode.keytab.file": keytab, "dfs.web.authentication.kerberos.keytab": keytab, "hadoop.http.authentication.kerberos.keytab": "",
				"dfs.web.authentication.kerberos.principal": web + "@" + hadoop.Realm, "hadoop.http.authentication.kerberos.principal": "",
			})))
		}
		p.start(nodes...)
		cluster := must(p.Cluster(hadoop.ClusterOptions{NameNodes: all}))(t)
		nn := cluster.NameNodes[0]
		activate := func() {
			check(t, nn.Start(p.ctx))
			must(cluster.HAAdmin(p.ctx, "-transitionToActive", "--forceactive", nn.ID))(t)
			check(t, nn.WaitState(p.ctx, "active"))
		}
		must(nn.Run(p.ctx, "-format", "-nonInteractive"))(t)
		activate()
		client := must(workload.ConnectAs(clientLogin(t, p.Site), nn.RPC))(t)
		check(t, client.Mkdir("/kept", 0o755))
		check(t, client.Close())
		last := must(nn.LastTxID())(t)
		for _, n := range nodes {
			waitWritten(t, p.ctx, n.JournalNode, last, true)
			p.wantHTTPStatus(http.StatusOK, n, segmentURLPath(1)+"&user.name=hdfs", nil)
			p.wantHTTPStatus(http.StatusForbidden, n, segmentURLPath(1)+"&user.name=alice", nil)
		}
		nn.Kill()
		nodes[2].Kill() // Force the NameNode to read from gojn.
		activate()
		client = must(workload.ConnectAs(clientLogin(t, p.Site), nn.RPC))(t)
		defer client.Close()
		must(client.Stat("/kept"))(t)
		p.await("a node has tried to download", func() bool { return strings.Contains(p.get(nodes[0], "/health", nil).text, `"reachable": true`) })
		p.wantHTTPStatus(http.StatusOK, nodes[0], "/health", nil)
	})
}

// TestSecure_TicketNeeded: if a node has the HTTP key for the host name that NameNodes dial, /getJournal requires a
// ticket until the KDC shows that the key is stale. An unresponsive KDC or a refused login does not lift the
// requirement.
func TestSecure_TicketNeeded(t *testing.T) {
	runIsolated(t, releases{Long: "3.4.2"}, "simple", func(p *isolatedSite) {
		nodes := p.startBothKinds(nil)
		ours, java := nodes[0], nodes[1]
		p.format(nodes...)
		p.write(1, nodes...)
		byName := segmentURLPath(1) + "&user.name=hdfs"
		p.wantHTTPStatus(http.StatusOK, java, byName, nil) // here gojn is stricter on purpose
		p.wantHTTPStatus(http.StatusUnauthorized, ours, byName, nil)
		p.wantHTTPStatus(http.StatusOK, ours, segmentURLPath(1), p.nameNode)

		staysClosed := func() {
			t.Helper()
			p.start(ours)
			p.wantHTTPStatus(http.StatusUnauthorized, ours, byName, nil)
			p.awaitLog(ours, "the node cannot log in")
			for range 10 { // The node's test of its own HTTP key finishes at about the same time as the login.
				p.wantHTTPStatus(http.StatusUnauthorized, ours, byName, nil)
				time.Sleep(200 * time.Millisecond)
			}
		}
		t.Log("--- the KDC is silent")
		conf := strings.Replace(string(must(os.ReadFile(p.Realm.Config))(t)), "[libdefaults]\n", "[libdefaults]\n kdc_timeout = 2000\n max_retries = 1\n", 1)
		ours.Under = []string{"env", "-u", "JAVA_TOOL_OPTIONS", "KRB5_CONFIG=" + p.file("impatient.conf", conf)}
		check(t, p.Realm.Process().Pause(p.ctx))
		staysClosed()
		p.Realm.Process().Resume()
		ours.Under = nil

		t.Log("--- the login is refused")
		p.kadmin("cpw", "-randkey", ours.principal)
		staysClosed()
		p.regenerate(ours.principal)
		p.awaitLog(ours, "the node has logged in again")

		t.Log("--- the HTTP key is stale")
		for _, n := range nodes {
			p.kadmin("cpw", "-randkey", "HTTP/"+n.host)
		}
		p.wantHTTPStatus(http.StatusOK, java, byName, p.nameNode)
		p.get(ours, byName, p.nameNode) // A ticket that the node cannot decrypt makes it query the KDC.
		p.awaitLog(ours, "NameNodes cannot show a ticket")
		for _, n := range nodes {
			p.wantHTTPStatus(http.StatusOK, n, byName, nil)
			p.wantHTTPStatus(http.StatusOK, n, byName, p.nameNode)
			p.wantHTTPStatus(http.StatusForbidden, n, segmentURLPath(1)+"&user.name=alice", nil)
		}

		t.Log("--- the keytab is replaced")
		p.regenerate("HTTP/" + ours.host)
		p.await("a ticket is needed again", func() bool { return p.get(ours, byName, nil).status == http.StatusUnauthorized })
		p.wantHTTPStatus(http.StatusOK, ours, segmentURLPath(1), p.nameNode)
	})
}

// wantHealth checks that /health, the given metric, and the health command report a node-level fault with the given
// cause, while the probes still succeed. An empty cause means that the node must be healthy.
func (p *isolatedSite) wantHealth(n *isolatedNode, metric, cause string) {
	p.t.Helper()
	status, code, value := http.StatusOK, 0, " 0\n"
	if cause != "" {
		status, code, value = http.StatusServiceUnavailable, 1, " 1\n"
	}
	p.await("/health changes", func() bool { return p.get(n, "/health", nil).status == status })
	for path, want := range map[string]string{"/health": cause, "/metrics": "\n" + metric + value} {
		if got := p.get(n, path, nil); !strings.Contains(got.text, want) {
			p.t.Errorf("%s lacks %q:\n%s", path, want, got.text)
		}
	}
	for flag, want := range map[string]int{"--journals=false": code, "--journals": 0} {
		cmd := exec.CommandContext(p.ctx, journalnode(p.t), "health", "--config", n.ConfDir(), "--timeout=1m", flag)
		out, _ := cmd.CombinedOutput()
		p.t.Logf("health %s: %s", flag, out)
		if got := cmd.ProcessState.ExitCode(); got != want || !strings.Contains(string(out), cause) {
			p.t.Errorf("health %s: exit code %d, want %d and %q", flag, got, want, cause)
		}
	}
	for _, probe := range []string{"/livez", "/readyz", "/in-quorum"} {
		p.wantHTTPStatus(http.StatusOK, n, probe, nil)
	}
}

// TestSecure_RefusedLogin: a login that the KDC refuses is logged and degrades /health until the keytab is replaced,
// but the probes still succeed. The Java JournalNode fails to start.
func TestSecure_RefusedLogin(t *testing.T) {
	runIsolated(t, releases{Long: "3.4.2"}, "kerberos", func(p *isolatedSite) {
		ours, java := p.node(1, hadoop.Ours, nil), p.node(2, hadoop.Java, nil)
		p.kadmin("cpw", "-randkey", ours.principal)
		p.kadmin("cpw", "-randkey", java.principal)
		p.start(ours)
		p.awaitLog(ours, "the node cannot log in")
		p.wantHealth(ours, "gojn_login_failing", ours.principal+"@"+hadoop.Realm+" cannot log in with "+p.keytabOf(ours.principal))
		p.regenerate(ours.principal)
		p.awaitLog(ours, "the node has logged in again")
		p.wantHealth(ours, "gojn_login_failing", "")
		p.checkAdmission([]*isolatedNode{ours}, p.nameNode, true)

		p.launch(java)
		if p.awaitStartup(java) || !strings.Contains(java.FullLog(), "failure to login") {
			t.Error("Java's node has not ended for its login")
		}
	})
}

// TestSecure_FailingDownloads: a peer that responds to RPCs but has a certificate signed with SHA-1 is logged and
// degrades /health until the certificate is replaced. The probes still succeed.
func TestSecure_FailingDownloads(t *testing.T) {
	runIsolated(t, releases{Long: "3.4.2"}, "kerberos", func(p *isolatedSite) {
		ours, java, peer := p.node(1, hadoop.Ours, nil), p.node(2, hadoop.Java, nil), p.node(3, hadoop.Ours, nil)
		serve := func(n *isolatedNode, store string) {
			p.configureHTTPS(n, quorumOf(3), "keystore.location", p.keyStorePath(store), "keystore.password", "storepass")
		}
		serve(ours, "chain.jks")
		serve(java, "chain.jks")
		serve(peer, "sha1.jks")
		p.start(java)
		p.start(ours, peer)
		p.format(ours, java, peer)
		p.write(1, peer)
		check(t, p.download(java, peer, 1)) // The JDK rejects SHA-1 only for public CAs.
		p.write(1, ours)
		for _, n := range []*isolatedNode{ours, java, peer} { // /in-quorum requires the writer's segment to be open.
			check(t, p.call(n, p.nameNode, qJournal, "startLogSegment", n.info().Int(2, 2).Sint(3, int64(namespace.LayoutVersion))))
		}
		p.awaitLog(peer, "a certificate of this node has a weak signature")
		p.awaitLog(ours, "segments cannot be downloaded from another node")
		p.wantHealth(ours, "gojn_downloads_failing", "SHA1")
		serve(peer, "chain.jks")
		p.start(peer)
		p.awaitLog(ours, "segments can be downloaded from the other node again")
		p.wantHealth(ours, "gojn_downloads_failing", "")
	})
}

// TestSecure_RegeneratedKey: the first download after a peer's HTTP key is regenerated succeeds, even though the peer's
// keytab no longer contains the old key.
func TestSecure_RegeneratedKey(t *testing.T) {
	runIsolated(t, releases{Long: "3.4.2"}, "kerberos", func(p *isolatedSite) {
		nodes := p.startBothKinds(nil)
		p.format(nodes...)
		txid := int64(0)
		for i, n := range nodes {
			from := nodes[1-i]
			next := func() error {
				txid++
				p.write(txid, from)
				return p.download(n, from, txid)
			}
			check(t, next())
			p.regenerate("HTTP/" + from.host)
			check(t, next())
		}
	})
}

// TestSecure_TwoAddresses: on a host with several addresses, gojn connects from the address of its principal's host, as
// the Java JournalNode does. Its peers reject connections from any other address.
func TestSecure_TwoAddresses(t *testing.T) {
	runIsolated(t, releases{Long: "3.4.2"}, "kerberos", func(p *isolatedSite) {
		settings := quorumOf(3).With(hadoop.Properties{"dfs.journalnode.enable.sync": "true", "dfs.journalnode.sync.interval": "500"})
		ours, java, peer := p.node(1, hadoop.Ours, settings), p.node(2, hadoop.Java, settings), p.node(3, hadoop.Ours, settings)
		p.start(java)
		p.start(ours, peer)
		p.format(ours, java, peer)
		own := login(t, p.Site, ours.principal, p.keytabOf(ours.principal))
		for _, n := range []*isolatedNode{java, peer} {
			err := p.call(n, own, interQJournal, "getEditLogManifestFromJournal", wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)).Int(2, 1))
			if !strings.Contains(firstLine(err), "only accessible by jn/localhost@") {
				t.Errorf("%s, from another address: %v", n.Name, err)
			}
		}
		// By default, the kernel would use the destination of a local connection as its source address.
		p.await("both peers have admitted our node", func() bool { return peerDownloadProblem(t, ours.JournalNode, 2) == "" })
		p.awaitLog(ours, "Authorization successful for "+java.principal+"@")
	})
}
