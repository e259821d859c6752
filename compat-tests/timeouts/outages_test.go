package timeouts

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	goldap "github.com/go-ldap/ldap/v3"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/isolated"
	"gojn/compat-tests/internal/ldapsite"
	"gojn/compat-tests/internal/nodeset"
	"gojn/internal/testing/nodetest"
)

// unreliable is a server that the test can make slow or unresponsive.
type unreliable interface {
	Delay(d time.Duration)
	QueryCount() int
}

// TestTimeouts_DNSAndLDAPAndKDCDown: a secure cluster with ZKFC continues to write and fail over while DNS, LDAP, and the KDC in turn
// slow down, stop responding, and recover. The NameNodes reconnect for almost every batch. They resolve names from
// /etc/hosts, whereas the JournalNodes have only DNS and nscd.
func TestTimeouts_DNSAndLDAPAndKDCDown(t *testing.T) {
	isolated.RunOnAnyKind(t, harness.Releases{Long: "3.4.2"}, "simple", func(site *isolated.Site) {
		harness.SkipIfMissing(t, hadoop.FindNscd())
		names := startNameServers(site)
		names.Set("127.0.0.1", "localhost")
		directory, keys := directoryWithSuperuser(site)
		kdc := relayKDC(site)
		p := hacluster.NewPair(t, site.Ctx, site.Site, hadoop.ClusterOptions{AutomaticFailover: true,
			NameNodes: hadoop.Properties{"ipc.client.connection.maxidletime": "200"}})
		hosts := ""
		if harness.IsControlRun() { // nscd's cache did not outlast the outage, and Java nodes then reject the NameNodes.
			hosts = "127.0.0.1 localhost\n"
		}
		under := must(site.StartNscd(site.Ctx, hosts))(t)
		for _, j := range p.Journals {
			j.Under = under
		}
		p.ConfigurePeers(keys.With(hadoop.Properties{
			ldapsite.KeyBlocked:                   " admins",
			keyGroupsCache + ".secs":              "15",
			keyGroupsCache + ".background.reload": "true",
			"gojn.getjournal.needs-ticket":        "false", // With the default, a failover depends on the KDC.
		}))
		p.StartAutomaticHA()
		check(t, p.StartDataNode(p.Ctx, p.NameNodes[:]...))
		p.StartLoad(time.Second, p.Addresses()...)
		failOver(site, p)
		failOver(site, p) // now each process has its tickets

		for _, server := range []struct {
			unreliable
			name string
		}{{names[0], "the first DNS server"}, {names, "DNS"}, {directory, "LDAP"}, {kdc, "the KDC"}} {
			for _, delay := range []time.Duration{4 * time.Second, unresponsiveDelay, 0} {
				began, asked := time.Now(), server.QueryCount()
				server.Delay(delay)
				if !harness.IsControlRun() { // The Java node does not query DNS here, and cannot start without a KDC.
					if server.unreliable == kdc { // A node has to log in only at startup.
						check(t, p.Journals[2].Stop())
						check(t, p.Journals[2].Start(p.Ctx))
					}
					site.Await(server.name+" is asked", func() bool { return server.QueryCount() > asked })
				}
				failOver(site, p)
				for delay == unresponsiveDelay && time.Since(began) < 2*writeTimeout {
					failOver(site, p)
				}
				t.Logf("%s with a delay of %v: %d requests in %.0f s",
					server.name, delay, server.QueryCount()-asked, time.Since(began).Seconds())
			}
		}
		p.StopLoad()
		p.CheckNothingLost()
	})
}

// directoryWithSuperuser starts an LDAP server behind a relay, with the NameNodes' user in the group staff. It returns
// the relay and the properties that make a node use it.
func directoryWithSuperuser(p *isolated.Site) (*relay, hadoop.Properties) {
	server, keys := (&ldapsite.Site{Site: p.Site, T: p.T, Ctx: p.Ctx}).Slapd()
	alias := goldap.NewModifyRequest("uid=bob,ou=people,dc=example,dc=com", nil)
	alias.Add("uid", []string{"hdfs"})
	check(p.T, editDirectory(p.T, server).Modify(alias))
	front := newRelay(p.T, server.Address)
	return front, keys.With(ldapsite.Keys("url", "ldap://"+front.address))
}

// relayKDC puts a relay between the KDC and the processes that start from now on.
func relayKDC(p *isolated.Site) *relay {
	conf := string(must(os.ReadFile(p.Realm.Config))(p.T))
	address := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(conf)
	front := newRelay(p.T, address)
	check(p.T, os.WriteFile(p.Realm.Config, []byte(strings.Replace(conf, address, front.address, 1)), 0o644))
	return front
}

// failOver performs a graceful failover, and waits for client writes before and after it. It calls the ZKFC directly,
// because haadmin -failover would need the KDC for its own ticket.
func failOver(p *isolated.Site, c *hacluster.Pair) {
	p.T.Helper()
	c.AwaitOps(2 * hacluster.Clients)
	active, standby := c.Roles()
	port := c.Properties()["dfs.ha.zkfc.port."+hadoop.NameService+"."+standby.ID]
	controller := &isolated.Node{JournalNode: &hadoop.JournalNode{RPC: "127.0.0.1:" + port}, Principal: "nn/localhost"}
	check(p.T, p.Call(controller, p.NameNode, "org.apache.hadoop.ha.ZKFCProtocol", "gracefulFailover", nil))
	check(p.T, standby.WaitState(p.Ctx, "active"))
	c.AwaitOps(2 * hacluster.Clients)
	check(p.T, active.WaitState(p.Ctx, "standby"))
}

// TestTimeouts_PeersOfHadoop2: gojn's queries do not keep raising RpcAuthorizationFailures on Hadoop 2 peers that use
// service authorization.
func TestTimeouts_PeersOfHadoop2(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 2.10.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		kinds := []hadoop.Kind{harness.KindUnderTest(), harness.KindUnderTest(), hadoop.Java}
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{Journals: kinds})
		p.ConfigurePeers(nodeset.EagerSync.With(hadoop.Properties{
			"hadoop.security.authorization": "true",
			"gojn.compat.release":           site.Install.Release.Version,
		}))
		check(t, p.StartJournals(ctx))
		check(t, p.NameNodes[0].Format(ctx))
		time.Sleep(25 * time.Second) // Java's metrics are up to ten seconds old
		for _, j := range p.Journals {
			_, port, _ := strings.Cut(j.RPC, ":")
			bean := nodetest.Bean(t, "http://"+j.HTTP, "Hadoop:service=JournalNode,name=RpcActivityForPort"+port)
			failures := bean["RpcAuthorizationFailures"]
			t.Logf("%s has counted %v", j.Name, failures)
			if must(strconv.Atoi(fmt.Sprint(failures)))(t) > 8 { // Each peer sends its first few queries concurrently.
				t.Error("that is too many")
			}
		}
	})
}

// TestTimeouts_CheckNamesTheKDC: if only gojn requires a ticket for /getJournal, check points out the dependency on the
// KDC and names the property that controls it.
func TestTimeouts_CheckNamesTheKDC(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "simple", func(p *isolated.Site) {
		n := p.Node(1, hadoop.Ours, nil)
		for web, want := range map[string]bool{"simple": true, "kerberos": false} {
			p.Configure(n, hadoop.Properties{"hadoop.http.authentication.type": web})
			cmd := exec.CommandContext(p.Ctx, harness.Binary(t), "check", "--config", n.ConfDir())
			cmd.Env = append(os.Environ(), "KRB5_CONFIG="+p.Realm.Config)
			if out, err := cmd.CombinedOutput(); strings.Contains(string(out), "depends on a KDC; gojn.getjournal.needs-ticket") != want {
				t.Errorf("%s: %v\n%s", web, err, out)
			}
		}
	})
}
