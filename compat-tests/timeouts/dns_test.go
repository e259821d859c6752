package timeouts

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/isolated"
	"gojn/compat-tests/internal/nodeset"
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

func startNameServers(p *isolated.Site) nameServers {
	p.File("resolv.conf", "search example.com\nnameserver 127.0.0.53\nnameserver 127.0.0.54\n")
	harness.Exec(p.T, "mount", "--bind", p.File("nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns\n"), "/etc/nsswitch.conf")
	harness.Exec(p.T, "mount", "-t", "tmpfs", "none", "/run") // hides the host's nscd, if any
	return nameServers{dnstest.Start(p.T, "127.0.0.53:53"), dnstest.Start(p.T, "127.0.0.54:53")}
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
func nameNodeInDNS(p *isolated.Site, servers nameServers) {
	servers.Set(nameNodeAddress, "nn1.example.com")
	p.From, p.NameNode = nameNodeAddress, p.User("nn/nn1.example.com")
}

func isAdmitted(p *isolated.Site, n *isolated.Node, who *kerberos.Login) bool {
	return p.Call(n, who, nodeset.QJournal, "isFormatted", wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID))) == nil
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

func admitsNameNodeInTime(p *isolated.Site, nodes []*isolated.Node) {
	p.T.Helper()
	for _, n := range nodes {
		requireInTime(p.T, n.Name, func() { p.CheckAdmission([]*isolated.Node{n}, p.NameNode, true) })
	}
}

// TestTimeouts_FirstNameServerSilent: while the first DNS server is unresponsive, a NameNode's first connection is
// admitted in time, even if its host is the fifth in an ACL.
func TestTimeouts_FirstNameServerSilent(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "simple", func(p *isolated.Site) {
		servers := startNameServers(p)
		nameNodeInDNS(p, servers)
		var hosts string
		for _, n := range []string{"2", "3", "4", "5"} {
			servers.Set("127.0.1."+n, "nn"+n+".example.com")
			hosts += "nn" + n + ".example.com,"
		}
		servers[0].Delay(unresponsiveDelay)
		nodes := p.StartBothKinds(hadoop.Properties{"security.qjournal.service.protocol.hosts": hosts + "nn1.example.com"})
		p.AwaitLog(nodes[1], "IPC Server listener") // Java opens its port before it resolves the hosts.
		admitsNameNodeInTime(p, nodes)
	})
}

// TestTimeouts_DNSDown: while DNS is down, gojn admits a known NameNode and downloads segments for a recovery, as the
// Java JournalNode does with nscd. The cached host name applies only to its own principal, and only until DNS gives a
// different response.
func TestTimeouts_DNSDown(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "simple", func(p *isolated.Site) {
		harness.SkipIfMissing(t, hadoop.FindNscd())
		servers := startNameServers(p)
		nameNodeInDNS(p, servers)
		servers.Set("192.0.2.1", "jn1.example.com")
		servers.Set("192.0.2.2", "jn2.example.com")
		ours, java := p.Node(1, hadoop.Ours, nil), p.Node(2, hadoop.Java, nil)
		ours.Under = must(p.StartNscd(p.Ctx, "127.0.0.1 localhost\n"))(t)
		java.Under = ours.Under
		p.Start(ours, java)
		p.Format(ours, java)
		for i, delay := range []time.Duration{0, unresponsiveDelay} {
			servers.Delay(delay)
			admitsNameNodeInTime(p, []*isolated.Node{java, ours})
			txid := int64(2*i + 1)
			p.Write(txid, java)
			requireInTime(t, "our download", func() { check(t, p.Download(ours, java, txid)) })
			p.Write(txid+1, ours)
			requireInTime(t, "Java's download", func() { check(t, p.Download(java, ours, txid+1)) })
		}
		other := p.User("nn/nn2.example.com")
		p.CheckAdmission([]*isolated.Node{ours}, other, false)

		servers.Set(nameNodeAddress, "nn2.example.com")
		servers.Delay(time.Second)
		p.CheckAdmission([]*isolated.Node{ours}, other, true)
		p.CheckAdmission([]*isolated.Node{ours}, p.NameNode, false)
		servers.Set(nameNodeAddress, "")
		p.Await("an address without a name is refused", func() bool { return !isAdmitted(p, ours, other) })
	})
}

// TestTimeouts_ShortHostName: a node resolves its fully qualified name even if the first DNS server is unresponsive. If
// both servers are, gojn waits for DNS to recover.
func TestTimeouts_ShortHostName(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "simple", func(p *isolated.Site) {
		servers := startNameServers(p)
		servers.Set("192.0.2.1", "jn1.example.com")
		check(t, syscall.Sethostname([]byte("jn1")))
		p.File("hosts", "127.0.0.1 localhost\n")
		keys := hadoop.Properties{"dfs.journalnode.rpc-address": "0.0.0.0:8485", "dfs.journalnode.http-address": "0.0.0.0:8480",
			"dfs.journalnode.keytab.file": p.AddPrincipal("jn/jn1.example.com")}
		p.AddPrincipal("HTTP/jn1.example.com")
		servers[0].Delay(unresponsiveDelay)
		var n *isolated.Node
		for _, kind := range []hadoop.Kind{hadoop.Java, hadoop.Ours} {
			n = p.Node(1, kind, keys)
			n.RPC = "192.0.2.1:8485"
			p.Start(n)
			p.CheckAdmission([]*isolated.Node{n}, p.NameNode, true)
			check(t, n.Stop())
		}
		servers.Delay(unresponsiveDelay)
		p.Launch(n)
		p.AwaitLog(n, "cannot expand _HOST")
		servers.Delay(0)
		if !p.AwaitStartup(n) || !isAdmitted(p, n, p.NameNode) || strings.Contains(n.FullLog(), "the keytab has no key") {
			t.Error("the node has not waited for DNS")
		}
	})
}
