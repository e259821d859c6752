package compat_test

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
	"gojn/internal/security/kerberos"
	"gojn/internal/testing/dnstest"
)

const (
	// unresponsiveDelay is a delay so long that the server effectively never responds.
	unresponsiveDelay = time.Hour
	// writeTimeout is how long a NameNode waits for a batch, its connection included
	// (dfs.qjournal.write-txns.timeout.ms).
	writeTimeout = 20 * time.Second

	nameNodeAddress = "127.0.0.9"
)

// nameServers holds the two DNS servers in the test's resolv.conf, which uses the default timeouts.
type nameServers [2]*dnstest.Server

func (p *isolatedSite) nameServers() nameServers {
	p.file("resolv.conf", "search example.com\nnameserver 127.0.0.53\nnameserver 127.0.0.54\n")
	run(p.t, "mount", "--bind", p.file("nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns\n"), "/etc/nsswitch.conf")
	run(p.t, "mount", "-t", "tmpfs", "none", "/run") // hides the host's nscd, if any
	return nameServers{dnstest.Start(p.t, "127.0.0.53:53"), dnstest.Start(p.t, "127.0.0.54:53")}
}

func (s nameServers) Set(address, name string) {
	for _, server := range s {
		server.Set(address, name)
	}
}

func (s nameServers) Delay(d time.Duration) {
	for _, server := range s {
		server.Delay(d)
	}
}

func (s nameServers) QueryCount() int { return s[0].QueryCount() + s[1].QueryCount() }

// nameNodeInDNS makes the test's calls come from nn1.example.com, which only DNS knows.
func (p *isolatedSite) nameNodeInDNS(servers nameServers) {
	servers.Set(nameNodeAddress, "nn1.example.com")
	p.from, p.nameNode = nameNodeAddress, p.user("nn/nn1.example.com")
}

func (p *isolatedSite) isAdmitted(n *isolatedNode, who *kerberos.Login) bool {
	return p.call(n, who, qJournal, "isFormatted", wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID))) == nil
}

// requireInTime calls do, and fails the test if it takes so long that a NameNode would have aborted.
func requireInTime(t *testing.T, what string, do func()) {
	t.Helper()
	began := time.Now()
	do()
	took := time.Since(began)
	t.Logf("%s took %.1f s", what, took.Seconds())
	if took >= writeTimeout {
		t.Errorf("%s: a NameNode would have aborted", what)
	}
}

func (p *isolatedSite) admitsNameNodeInTime(nodes []*isolatedNode) {
	p.t.Helper()
	for _, n := range nodes {
		requireInTime(p.t, n.Name, func() { p.checkAdmission([]*isolatedNode{n}, p.nameNode, true) })
	}
}

// TestLimits_FirstNameServerSilent: while the first DNS server is unresponsive, a NameNode's first connection is
// admitted in time, even if its host is the fifth in an ACL.
func TestLimits_FirstNameServerSilent(t *testing.T) {
	runIsolated(t, releases{Long: "3.4.2"}, "simple", func(p *isolatedSite) {
		servers := p.nameServers()
		p.nameNodeInDNS(servers)
		var hosts string
		for _, n := range []string{"2", "3", "4", "5"} {
			servers.Set("127.0.1."+n, "nn"+n+".example.com")
			hosts += "nn" + n + ".example.com,"
		}
		servers[0].Delay(unresponsiveDelay)
		nodes := p.startBothKinds(hadoop.Properties{"security.qjournal.service.protocol.hosts": hosts + "nn1.example.com"})
		p.awaitLog(nodes[1], "IPC Server listener") // Java opens its port before it resolves the hosts.
		p.admitsNameNodeInTime(nodes)
	})
}

// TestLimits_DNSDown: while DNS is down, gojn admits a known NameNode and downloads segments for a recovery, as the
// Java JournalNode does with nscd. The cached host name applies only to its own principal, and only until DNS gives a
// different response.
func TestLimits_DNSDown(t *testing.T) {
	runIsolated(t, releases{Long: "3.4.2"}, "simple", func(p *isolatedSite) {
		skipIfMissing(t, hadoop.FindNscd())
		servers := p.nameServers()
		p.nameNodeInDNS(servers)
		servers.Set("192.0.2.1", "jn1.example.com")
		servers.Set("192.0.2.2", "jn2.example.com")
		ours, java := p.node(1, hadoop.Ours, nil), p.node(2, hadoop.Java, nil)
		ours.Under = must(p.StartNscd(p.ctx, "127.0.0.1 localhost\n"))(t)
		java.Under = ours.Under
		p.start(ours, java)
		p.format(ours, java)
		for i, delay := range []time.Duration{0, unresponsiveDelay} {
			servers.Delay(delay)
			p.admitsNameNodeInTime([]*isolatedNode{java, ours})
			txid := int64(2*i + 1)
			p.write(txid, java)
			requireInTime(t, "our download", func() { check(t, p.download(ours, java, txid)) })
			p.write(txid+1, ours)
			requireInTime(t, "Java's download", func() { check(t, p.download(java, ours, txid+1)) })
		}
		other := p.user("nn/nn2.example.com")
		p.checkAdmission([]*isolatedNode{ours}, other, false)

		servers.Set(nameNodeAddress, "nn2.example.com")
		servers.Delay(time.Second)
		p.checkAdmission([]*isolatedNode{ours}, other, true)
		p.checkAdmission([]*isolatedNode{ours}, p.nameNode, false)
		servers.Set(nameNodeAddress, "")
		p.await("an address without a name is refused", func() bool { return !p.isAdmitted(ours, other) })
	})
}

// TestLimits_ShortHostName: a node resolves its fully qualified name even if the first DNS server is unresponsive. If
// both servers are, gojn waits for DNS to recover.
func TestLimits_ShortHostName(t *testing.T) {
	runIsolated(t, releases{Long: "3.4.2"}, "simple", func(p *isolatedSite) {
		servers := p.nameServers()
		servers.Set("192.0.2.1", "jn1.example.com")
		check(t, syscall.Sethostname([]byte("jn1")))
		p.file("hosts", "127.0.0.1 localhost\n")
		keys := hadoop.Properties{"dfs.journalnode.rpc-address": "0.0.0.0:8485", "dfs.journalnode.http-address": "0.0.0.0:8480",
			"dfs.journalnode.keytab.file": p.addPrincipal("jn/jn1.example.com")}
		p.addPrincipal("HTTP/jn1.example.com")
		servers[0].Delay(unresponsiveDelay)
		var n *isolatedNode
		for _, kind := range []hadoop.Kind{hadoop.Java, hadoop.Ours} {
			n = p.node(1, kind, keys)
			n.RPC = "192.0.2.1:8485"
			p.start(n)
			p.checkAdmission([]*isolatedNode{n}, p.nameNode, true)
			check(t, n.Stop())
		}
		servers.Delay(unresponsiveDelay)
		p.launch(n)
		p.awaitLog(n, "DNS does not answer")
		servers.Delay(0)
		if !p.awaitStartup(n) || !p.isAdmitted(n, p.nameNode) || strings.Contains(n.FullLog(), "the keytab has no key") {
			t.Error("the node has not waited for DNS")
		}
	})
}
