package compat_test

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
	"gojn/internal/testing/nodetest"
)

// unreliable is a server that the test can make slow or unresponsive.
type unreliable interface {
	Delay(d time.Duration)
	QueryCount() int
}

// TestLimits_Outages: a secure cluster with ZKFC continues to write and fail over while DNS, LDAP, and the KDC in turn
// slow down, stop responding, and recover. The NameNodes reconnect for almost every batch. They resolve names from
// /etc/hosts, whereas the JournalNodes have only DNS and nscd.
func TestLimits_Outages(t *testing.T) {
	runIsolatedOnAnyKind(t, releases{Long: "3.4.2"}, "simple", func(site *isolatedSite) {
		skipIfMissing(t, hadoop.FindNscd())
		names := site.nameServers()
		names.Set("127.0.0.1", "localhost")
		directory, keys := site.directoryWithSuperuser()
		kdc := site.relayKDC()
		p := newPair(t, site.ctx, site.Site, hadoop.ClusterOptions{AutomaticFailover: true,
			NameNodes: hadoop.Properties{"ipc.client.connection.maxidletime": "200"}})
		hosts := ""
		if isControlRun() { // nscd's cache did not outlast the outage, and Java nodes then reject the NameNodes.
			hosts = "127.0.0.1 localhost\n"
		}
		under := must(site.StartNscd(site.ctx, hosts))(t)
		for _, j := range p.Journals {
			j.Under = under
		}
		p.configurePeers(keys.With(hadoop.Properties{keyBlocked: " admins", keyGroupsCache + ".secs": "15", keyGroupsCache + ".background.reload": "true",
			"gojn.getjournal.needs-ticket": "false"})) // with the default, a failover depends on the KDC
		p.startAutomaticHA()
		check(t, p.StartDataNode(p.ctx, p.NameNodes[:]...))
		p.startLoad(time.Second, p.Addresses()...)
		site.failOver(p)
		site.failOver(p) // now each process has its tickets

		for _, server := range []struct {
			unreliable
			name string
		}{{names[0], "the first DNS server"}, {names, "DNS"}, {directory, "LDAP"}, {kdc, "the KDC"}} {
			for _, delay := range []time.Duration{4 * time.Second, unresponsiveDelay, 0} {
				began, asked := time.Now(), server.QueryCount()
				server.Delay(delay)
				if !isControlRun() { // The Java node does not query DNS here, and cannot start without a KDC.
					if server.unreliable == kdc { // A node has to log in only at startup.
						check(t, p.Journals[2].Stop())
						check(t, p.Journals[2].Start(p.ctx))
					}
					site.await(server.name+" is asked", func() bool { return server.QueryCount() > asked })
				}
				site.failOver(p)
				for delay == unresponsiveDelay && time.Since(began) < 2*writeTimeout {
					site.failOver(p)
				}
				t.Logf("%s with a delay of %v: %d requests in %.0f s", server.name, delay, server.QueryCount()-asked, time.Since(began).Seconds())
			}
		}
		p.stopLoad()
		p.checkNothingLost()
	})
}

// directoryWithSuperuser starts an LDAP server behind a relay, with the NameNodes' user in the group staff. It returns
// the relay and the properties that make a node use it.
func (p *isolatedSite) directoryWithSuperuser() (*relay, hadoop.Properties) {
	server, keys := (&groupSite{Site: p.Site, t: p.t, ctx: p.ctx}).slapd()
	alias := goldap.NewModifyRequest("uid=bob,ou=people,dc=example,dc=com", nil)
	alias.Add("uid", []string{"hdfs"})
	check(p.t, editDirectory(p.t, server).Modify(alias))
	front := newRelay(p.t, server.Address)
	return front, keys.With(ldapKeys("url", "ldap://"+front.address))
}

// relayKDC puts a relay between the KDC and the processes that start from now on.
func (p *isolatedSite) relayKDC() *relay {
	conf := string(must(os.ReadFile(p.Realm.Config))(p.t))
	address := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(conf)
	front := newRelay(p.t, address)
	check(p.t, os.WriteFile(p.Realm.Config, []byte(strings.Replace(conf, address, front.address, 1)), 0o644))
	return front
}

// failOver performs a graceful failover, and waits for client writes before and after it. It calls the ZKFC directly,
// because haadmin -failover would need the KDC for its own ticket.
func (p *isolatedSite) failOver(c *pair) {
	p.t.Helper()
	c.awaitOps(2 * clients)
	active, standby := c.roles()
	port := c.Properties()["dfs.ha.zkfc.port."+hadoop.NameService+"."+standby.ID]
	controller := &isolatedNode{JournalNode: &hadoop.JournalNode{RPC: "127.0.0.1:" + port}, principal: "nn/localhost"}
	check(p.t, p.call(controller, p.nameNode, "org.apache.hadoop.ha.ZKFCProtocol", "gracefulFailover", nil))
	check(p.t, standby.WaitState(p.ctx, "active"))
	c.awaitOps(2 * clients)
	check(p.t, active.WaitState(p.ctx, "standby"))
}

// TestLimits_PeersOfHadoop2: gojn's queries do not keep raising RpcAuthorizationFailures on Hadoop 2 peers that use
// service authorization.
func TestLimits_PeersOfHadoop2(t *testing.T) {
	onReleases(t, releases{Long: "2.7.7 2.10.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		p := newPair(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{kindUnderTest(), kindUnderTest(), hadoop.Java}})
		p.configurePeers(eagerSync.With(hadoop.Properties{"hadoop.security.authorization": "true", "gojn.compat.release": site.Install.Release.Version}))
		check(t, p.StartJournals(ctx))
		check(t, p.NameNodes[0].Format(ctx))
		time.Sleep(25 * time.Second) // Java's metrics are up to ten seconds old
		for _, j := range p.Journals {
			_, port, _ := strings.Cut(j.RPC, ":")
			failures := nodetest.Bean(t, "http://"+j.HTTP, "Hadoop:service=JournalNode,name=RpcActivityForPort"+port)["RpcAuthorizationFailures"]
			t.Logf("%s has counted %v", j.Name, failures)
			if must(strconv.Atoi(fmt.Sprint(failures)))(t) > 8 { // Each peer sends its first few queries concurrently.
				t.Error("that is too many")
			}
		}
	})
}

// TestLimits_CheckNamesTheKDC: if only gojn requires a ticket for /getJournal, check points out the dependency on the
// KDC and names the property that controls it.
func TestLimits_CheckNamesTheKDC(t *testing.T) {
	runIsolated(t, releases{Long: "3.4.2"}, "simple", func(p *isolatedSite) {
		n := p.node(1, hadoop.Ours, nil)
		for web, want := range map[string]bool{"simple": true, "kerberos": false} {
			p.configure(n, hadoop.Properties{"hadoop.http.authentication.type": web})
			cmd := exec.CommandContext(p.ctx, journalnode(t), "check", "--config", n.ConfDir())
			cmd.Env = append(os.Environ(), "KRB5_CONFIG="+p.Realm.Config)
			if out, err := cmd.CombinedOutput(); strings.Contains(string(out), "depends on a KDC; gojn.getjournal.needs-ticket") != want {
				t.Errorf("%s: %v\n%s", web, err, out)
			}
		}
	})
}
