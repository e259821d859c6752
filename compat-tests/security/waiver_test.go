package security

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/isolated"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/workload"
)

// connectFrom gives all connections to the first two nodes a new source address, unless their client binds one. Hadoop's RPC client does
// that with Kerberos, and its HTTP client does not, as on a host with two networks.
func connectFrom(t *testing.T, address string) {
	harness.Exec(t, "ip", "address", "add", address+"/32", "dev", "lo")
	for _, node := range []string{"192.0.2.1", "192.0.2.2"} {
		harness.Exec(t, "ip", "route", "replace", "local", node, "dev", "lo", "table", "local", "src", address)
	}
}

// replaceHTTPKeys has the KDC replace the nodes' HTTP keys, and waits until the nodes have waived the ticket.
func replaceHTTPKeys(p *isolated.Site, nodes ...*isolated.Node) {
	for _, n := range nodes {
		p.Kadmin("cpw", "-randkey", "HTTP/"+n.Host)
		p.Get(n, isolated.SegmentURLPath(1), harness.ClientLogin(p.T, p.Site)) // A ticket that the node cannot decrypt makes it query the KDC.
		p.AwaitLog(n, "NameNodes cannot authenticate")
	}
}

// TestSecure_WaivedFailover: beside a Java peer, NameNodes with two networks fail over after the KDC has replaced the HTTP keys of both gojn
// nodes. Those nodes are degraded, but vote, and refuse a stranger.
func TestSecure_WaivedFailover(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "simple", func(p *isolated.Site) {
		all := quorumOf(3)
		nodes := []*isolated.Node{p.Node(1, hadoop.Ours, all), p.Node(2, hadoop.Ours, all), p.Node(3, hadoop.Java, all)}
		p.Start(nodes...)
		connectFrom(t, "192.0.2.8")
		cluster := must(p.Cluster(hadoop.ClusterOptions{NameNodes: all}))(t)
		active, standby := cluster.NameNodes[0], cluster.NameNodes[1]
		check(t, active.Format(p.Ctx))
		check(t, cluster.StartNameNodes(p.Ctx))
		var written []string
		takeOver := func(n *hadoop.NameNode, dir string) {
			must(cluster.HAAdmin(p.Ctx, "-transitionToActive", "--forceactive", n.ID))(t)
			client := must(workload.ConnectAs(harness.ClientLogin(t, p.Site), n.RPC))(t)
			defer client.Close()
			for _, dir := range written {
				must(client.Stat(dir))(t)
			}
			check(t, client.Mkdir(dir, 0o755))
			written = append(written, dir)
		}
		takeOver(active, "/a")
		// The stranger asks for the first segment, so no failover may recover it: that would open it to any address.
		must(cluster.DFSAdmin(p.Ctx, "-rollEdits"))(t)
		for _, n := range nodes[:2] { // The node knows the second address only from a download with a ticket.
			p.Await(n.Name+" has the first segment", func() bool { return p.Get(n, isolated.SegmentURLPath(1), p.NameNode).Status == http.StatusOK })
		}

		replaceHTTPKeys(p, nodes[:2]...)
		active.Kill()
		takeOver(standby, "/b")
		check(t, active.Start(p.Ctx))
		standby.Kill()
		nodes[2].Kill() // The NameNode must now read from gojn.
		takeOver(active, "/c")

		connectFrom(t, "192.0.2.9")
		for _, n := range nodes[:2] {
			got := p.WantHTTPStatus(http.StatusForbidden, n, isolated.SegmentURLPath(1)+"&user.name=hdfs", nil)
			if !strings.Contains(got.Text, "Host 192.0.2.9 is not known") {
				t.Error(got.Text)
			}
			p.WantHTTPStatus(http.StatusUnauthorized, n, "/logLevel?log=root&level=OFF&user.name=hdfs", nil)
		}
		p.Start(nodes[2])
		wantHealth(p, nodes[0], "gojn_http_key_stale", "install the current keytab")
	})
}

// TestSecure_WaivedDownloads: while the ticket is waived, a Java peer with an unknown address downloads for a recovery, and so do the
// commands with only a user's ticket, which the service ACL refuses.
func TestSecure_WaivedDownloads(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "simple", func(p *isolated.Site) {
		ours, java := p.Node(1, hadoop.Ours, quorumOf(1)), p.Node(3, hadoop.Java, nil)
		p.Start(ours, java)
		p.Format(ours, java)
		p.Write(1, ours)
		replaceHTTPKeys(p, ours)

		connectFrom(t, "192.0.2.8")
		if err := p.Download(java, ours, 1); err == nil {
			t.Error("the download works without a recovery")
		}
		p.AwaitLog(ours, "Host 192.0.2.8 is not known")
		check(t, p.Call(ours, p.NameNode, nodeset.QJournal, "prepareRecovery", ours.Info().Int(2, 1)))
		check(t, p.Download(java, ours, 1))

		p.Write(2, ours)
		for i, command := range []string{"edits dump", "fsck"} {
			connectFrom(t, fmt.Sprint("192.0.2.", 10+i))
			p.WantHTTPStatus(http.StatusForbidden, ours, isolated.SegmentURLPath(2)+"&user.name=hdfs", nil)
			line := harness.Binary(t) + " " + command + " -D dfs.journalnode.keytab.file=none --config " + ours.ConfDir()
			output, _ := must(p.Shell("command", p.Dir, line))(t).Result(p.Ctx) // fsck reports the degraded node.
			if want := []string{"2 .* OP_MKDIR", "2 intact"}[i]; !regexp.MustCompile(want).MatchString(output) {
				t.Errorf("%s:\n%s", command, output)
			}
		}
	})
}

// TestSecure_RollbackAsOtherUser: a rollback with the ticket of a user who may not change the journal fails before the NameNode has rolled
// back its own directory, and names the principal to use. The upgrade before it works, and so does the finalization of another.
func TestSecure_RollbackAsOtherUser(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "authentication", Web: "simple"})
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{})
		for _, j := range p.Journals { // The superuser hdfs is not the nodes' user.
			check(t, j.Configure(hadoop.Properties{"hadoop.security.authorization": "false", "hadoop.security.auth_to_local": "DEFAULT"}))
		}
		check(t, p.StartJournals(ctx))
		nn := p.NameNodes[0]
		check(t, nn.Format(ctx))
		wantUpgraded := func(want bool) {
			t.Helper()
			dirs := []string{nn.Directory()}
			for _, j := range p.Journals {
				dirs = append(dirs, filepath.Join(j.Edits, hadoop.JournalID))
			}
			for _, dir := range dirs {
				if _, err := os.Stat(dir + "/previous"); (err == nil) != want {
					t.Fatalf("%s/previous: %v", dir, err)
				}
			}
		}
		check(t, nn.Start(ctx, "-upgrade"))
		check(t, nn.Stop())
		wantUpgraded(true)
		output := p.RunScript(nn, "! echo Y | hdfs namenode -rollback 2>&1")
		if !strings.Contains(output, "may not call canRollBack") || !strings.Contains(output, "nn/localhost@"+hadoop.Realm) {
			t.Error(output)
		}
		wantUpgraded(true)
		must(nn.Rollback(ctx))(t)
		wantUpgraded(false)

		check(t, nn.Start(ctx, "-upgrade"))
		check(t, nn.WaitState(ctx, "active"))
		p.RunScript(nn, "hdfs dfsadmin -fs hdfs://"+nn.RPC+" -finalizeUpgrade")
		wantUpgraded(false)
	})
}
