package security

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/isolated"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/wire"
	"gojn/compat-tests/internal/workload"
)

// TestSecure_SharedPrincipals: a NameNode can read edits from nodes that share the principals jn/CLUSTER and
// HTTP/CLUSTER, as in Stackable's deployments. No HTTP principal exists for the host names that the NameNode dials.
func TestSecure_SharedPrincipals(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "simple", func(p *isolated.Site) {
		const rpc, web = "jn/hdfs.example.com", "HTTP/hdfs.example.com"
		keytab := must(p.Realm.KDC.Keytab(p.Ctx, "shared.keytab", rpc, web))(t)
		all := quorumOf(3).With(hadoop.Properties{"dfs.journalnode.kerberos.principal": rpc + "@" + hadoop.Realm,
			"dfs.journalnode.kerberos.internal.spnego.principal": web + "@" + hadoop.Realm})
		var nodes []*isolated.Node
		for i, kind := range []hadoop.Kind{hadoop.Ours, hadoop.Ours, hadoop.Java} {
			nodes = append(nodes, p.Node(i+1, kind, all.With(hadoop.Properties{
				"dfs.journalnode.keytab.file":                   keytab,
				"dfs.web.authentication.kerberos.keytab":        keytab,
				"hadoop.http.authentication.kerberos.keytab":    "",
				"dfs.web.authentication.kerberos.principal":     web + "@" + hadoop.Realm,
				"hadoop.http.authentication.kerberos.principal": "",
			})))
		}
		p.Start(nodes...)
		cluster := must(p.Cluster(hadoop.ClusterOptions{NameNodes: all}))(t)
		nn := cluster.NameNodes[0]
		activate := func() {
			check(t, nn.Start(p.Ctx))
			must(cluster.HAAdmin(p.Ctx, "-transitionToActive", "--forceactive", nn.ID))(t)
			check(t, nn.WaitState(p.Ctx, "active"))
		}
		must(nn.Run(p.Ctx, "-format", "-nonInteractive"))(t)
		activate()
		client := must(workload.ConnectAs(harness.ClientLogin(t, p.Site), nn.RPC))(t)
		check(t, client.Mkdir("/kept", 0o755))
		check(t, client.Close())
		last := must(nn.LastTxID())(t)
		for _, n := range nodes {
			nodeset.WaitWritten(t, p.Ctx, n.JournalNode, last, true)
			p.WantHTTPStatus(http.StatusOK, n, isolated.SegmentURLPath(1)+"&user.name=hdfs", nil)
			p.WantHTTPStatus(http.StatusForbidden, n, isolated.SegmentURLPath(1)+"&user.name=alice", nil)
		}
		nn.Kill()
		nodes[2].Kill() // Force the NameNode to read from gojn.
		activate()
		client = must(workload.ConnectAs(harness.ClientLogin(t, p.Site), nn.RPC))(t)
		defer client.Close()
		must(client.Stat("/kept"))(t)
		p.Await("a node has tried to download", func() bool {
			return strings.Contains(p.Get(nodes[0], "/health", nil).Text, `"reachable": true`)
		})
		p.WantHTTPStatus(http.StatusOK, nodes[0], "/health", nil)
	})
}

// TestSecure_TicketNeeded: if a node has the HTTP key for the host name that NameNodes dial, /getJournal requires a
// ticket until the KDC shows that the key is stale. An unresponsive KDC or a refused login does not lift the
// requirement.
func TestSecure_TicketNeeded(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "simple", func(p *isolated.Site) {
		nodes := p.StartBothKinds(nil)
		ours, java := nodes[0], nodes[1]
		p.Format(nodes...)
		p.Write(1, nodes...)
		byName := isolated.SegmentURLPath(1) + "&user.name=hdfs"
		p.WantHTTPStatus(http.StatusOK, java, byName, nil) // here gojn is stricter on purpose
		p.WantHTTPStatus(http.StatusUnauthorized, ours, byName, nil)
		p.WantHTTPStatus(http.StatusOK, ours, isolated.SegmentURLPath(1), p.NameNode)

		staysClosed := func() {
			t.Helper()
			p.Start(ours)
			p.WantHTTPStatus(http.StatusUnauthorized, ours, byName, nil)
			p.AwaitLog(ours, "the node cannot log in")
			for range 10 { // The node's test of its own HTTP key finishes at about the same time as the login.
				p.WantHTTPStatus(http.StatusUnauthorized, ours, byName, nil)
				time.Sleep(200 * time.Millisecond)
			}
		}
		t.Log("--- the KDC is silent")
		conf := strings.Replace(string(must(os.ReadFile(p.Realm.Config))(t)), "[libdefaults]\n",
			"[libdefaults]\n kdc_timeout = 2000\n max_retries = 1\n", 1)
		ours.Under = []string{"env", "-u", "JAVA_TOOL_OPTIONS", "KRB5_CONFIG=" + p.File("impatient.conf", conf)}
		check(t, p.Realm.Process().Pause(p.Ctx))
		staysClosed()
		p.Realm.Process().Resume()
		ours.Under = nil

		t.Log("--- the login is refused")
		p.Kadmin("cpw", "-randkey", ours.Principal)
		staysClosed()
		p.Regenerate(ours.Principal)
		p.AwaitLog(ours, "the node has logged in to Kerberos again")

		t.Log("--- the HTTP key is stale")
		for _, n := range nodes {
			p.Kadmin("cpw", "-randkey", "HTTP/"+n.Host)
		}
		p.WantHTTPStatus(http.StatusOK, java, byName, p.NameNode)
		p.Get(ours, byName, p.NameNode) // A ticket that the node cannot decrypt makes it query the KDC.
		p.AwaitLog(ours, "NameNodes cannot authenticate")
		for _, n := range nodes {
			p.WantHTTPStatus(http.StatusOK, n, byName, nil)
			p.WantHTTPStatus(http.StatusOK, n, byName, p.NameNode)
			p.WantHTTPStatus(http.StatusForbidden, n, isolated.SegmentURLPath(1)+"&user.name=alice", nil)
		}

		t.Log("--- the keytab is replaced")
		p.Regenerate("HTTP/" + ours.Host)
		p.Await("a ticket is needed again", func() bool { return p.Get(ours, byName, nil).Status == http.StatusUnauthorized })
		p.WantHTTPStatus(http.StatusOK, ours, isolated.SegmentURLPath(1), p.NameNode)
	})
}

// wantHealth checks that /health, the given metric, and the health command report a node-level fault with the given
// cause, while the probes still succeed. An empty cause means that the node must be healthy.
func wantHealth(p *isolated.Site, n *isolated.Node, metric, cause string) {
	p.T.Helper()
	status, code, value := http.StatusOK, 0, " 0\n"
	if cause != "" {
		status, code, value = http.StatusServiceUnavailable, 1, " 1\n"
	}
	p.Await("/health changes", func() bool { return p.Get(n, "/health", nil).Status == status })
	for path, want := range map[string]string{"/health": cause, "/metrics": "\n" + metric + value} {
		if got := p.Get(n, path, nil); !strings.Contains(got.Text, want) {
			p.T.Errorf("%s lacks %q:\n%s", path, want, got.Text)
		}
	}
	for flag, want := range map[string]int{"--journals=false": code, "--journals": 0} {
		cmd := exec.CommandContext(p.Ctx, harness.Binary(p.T), "health", "--config", n.ConfDir(), "--timeout=1m", flag)
		out, _ := cmd.CombinedOutput()
		p.T.Logf("health %s: %s", flag, out)
		if got := cmd.ProcessState.ExitCode(); got != want || !strings.Contains(string(out), cause) {
			p.T.Errorf("health %s: exit code %d, want %d and %q", flag, got, want, cause)
		}
	}
	for _, probe := range []string{"/livez", "/readyz", "/in-quorum"} {
		p.WantHTTPStatus(http.StatusOK, n, probe, nil)
	}
}

// TestSecure_RefusedLogin: a login that the KDC refuses is logged and degrades /health until the keytab is replaced,
// but the probes still succeed. The Java JournalNode fails to start.
func TestSecure_RefusedLogin(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "kerberos", func(p *isolated.Site) {
		ours, java := p.Node(1, hadoop.Ours, nil), p.Node(2, hadoop.Java, nil)
		p.Kadmin("cpw", "-randkey", ours.Principal)
		p.Kadmin("cpw", "-randkey", java.Principal)
		p.Start(ours)
		p.AwaitLog(ours, "the node cannot log in")
		wantHealth(p, ours, "gojn_login_failing", ours.Principal+"@"+hadoop.Realm+" cannot log in with "+p.KeytabOf(ours.Principal))
		p.Regenerate(ours.Principal)
		p.AwaitLog(ours, "the node has logged in to Kerberos again")
		wantHealth(p, ours, "gojn_login_failing", "")
		p.CheckAdmission([]*isolated.Node{ours}, p.NameNode, true)

		p.Launch(java)
		if p.AwaitStartup(java) || !strings.Contains(java.FullLog(), "failure to login") {
			t.Error("Java's node has not ended for its login")
		}
	})
}

// TestSecure_FailingDownloads: a peer that responds to RPCs but has a certificate signed with SHA-1 is logged and
// degrades /health until the certificate is replaced. The probes still succeed.
func TestSecure_FailingDownloads(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "kerberos", func(p *isolated.Site) {
		ours, java, peer := p.Node(1, hadoop.Ours, nil), p.Node(2, hadoop.Java, nil), p.Node(3, hadoop.Ours, nil)
		serve := func(n *isolated.Node, store string) {
			p.ConfigureHTTPS(n, quorumOf(3), "keystore.location", p.KeyStorePath(store), "keystore.password", "storepass")
		}
		serve(ours, "chain.jks")
		serve(java, "chain.jks")
		serve(peer, "sha1.jks")
		p.Start(java)
		p.Start(ours, peer)
		p.Format(ours, java, peer)
		p.Write(1, peer)
		check(t, p.Download(java, peer, 1)) // The JDK rejects SHA-1 only for public CAs.
		p.Write(1, ours)
		for _, n := range []*isolated.Node{ours, java, peer} { // /in-quorum requires the writer's segment to be open.
			start := n.Info().Int(2, 2).Sint(3, int64(nodeset.Namespace.LayoutVersion))
			check(t, p.Call(n, p.NameNode, nodeset.QJournal, "startLogSegment", start))
		}
		p.AwaitLog(peer, "a certificate of this node has a weak signature")
		p.AwaitLog(ours, "segments cannot be downloaded from another node")
		wantHealth(p, ours, "gojn_downloads_failing", "SHA1")
		serve(peer, "chain.jks")
		p.Start(peer)
		p.AwaitLog(ours, "segments can be downloaded from the other node again")
		wantHealth(p, ours, "gojn_downloads_failing", "")
	})
}

// TestSecure_RegeneratedKey: the first download after a peer's HTTP key is regenerated succeeds, even though the peer's
// keytab no longer contains the old key.
func TestSecure_RegeneratedKey(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "kerberos", func(p *isolated.Site) {
		nodes := p.StartBothKinds(nil)
		p.Format(nodes...)
		txid := int64(0)
		for i, n := range nodes {
			from := nodes[1-i]
			next := func() error {
				txid++
				p.Write(txid, from)
				return p.Download(n, from, txid)
			}
			check(t, next())
			p.Regenerate("HTTP/" + from.Host)
			check(t, next())
		}
	})
}

// TestSecure_TwoAddresses: on a host with several addresses, gojn connects from the address of its principal's host, as
// the Java JournalNode does. Its peers reject connections from any other address.
func TestSecure_TwoAddresses(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "kerberos", func(p *isolated.Site) {
		settings := quorumOf(3).With(hadoop.Properties{"dfs.journalnode.enable.sync": "true", "dfs.journalnode.sync.interval": "500"})
		ours, java, peer := p.Node(1, hadoop.Ours, settings), p.Node(2, hadoop.Java, settings), p.Node(3, hadoop.Ours, settings)
		p.Start(java)
		p.Start(ours, peer)
		p.Format(ours, java, peer)
		own := harness.Login(t, p.Site, ours.Principal, p.KeytabOf(ours.Principal))
		for _, n := range []*isolated.Node{java, peer} {
			request := wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)).Int(2, 1)
			err := p.Call(n, own, nodeset.InterQJournal, "getEditLogManifestFromJournal", request)
			if !strings.Contains(harness.FirstLine(err), "only accessible by jn/localhost@") {
				t.Errorf("%s, from another address: %v", n.Name, err)
			}
		}
		// By default, the kernel would use the destination of a local connection as its source address.
		p.Await("both peers have admitted our node", func() bool { return nodeset.PeerDownloadProblem(t, ours.JournalNode, 2) == "" })
		p.AwaitLog(ours, "Authorization successful for "+java.Principal+"@")
	})
}

// quorumOf returns the shared edits property that lists the first n hosts.
func quorumOf(n int) hadoop.Properties {
	var addresses []string
	for i := range n {
		addresses = append(addresses, fmt.Sprintf("jn%d.example.com:8485", i+1))
	}
	return hadoop.Properties{"dfs.namenode.shared.edits.dir": "qjournal://" + strings.Join(addresses, ";") + "/" + hadoop.JournalID}
}
