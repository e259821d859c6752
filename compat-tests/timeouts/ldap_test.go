package timeouts

import (
	"context"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	goldap "github.com/go-ldap/ldap/v3"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/isolated"
	"gojn/compat-tests/internal/ldapsite"
	"gojn/internal/testing/certtest"
)

const keyGroupsCache = "hadoop.security.groups.cache"

// A relay is a TCP proxy that delays requests to make a server appear slow or unresponsive.
type relay struct {
	address      string
	delay, asked atomic.Int64
}

func newRelay(t *testing.T, server string) *relay {
	t.Helper()
	listener := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	r := &relay{address: listener.Addr().String()}
	t.Cleanup(func() {
		r.Delay(0)
		_ = listener.Close()
	})
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go r.forward(client, server)
		}
	}()
	return r
}

func (r *relay) Delay(d time.Duration) { r.delay.Store(int64(d)) }

func (r *relay) QueryCount() int { return int(r.asked.Load()) }

func (r *relay) forward(client net.Conn, address string) {
	defer client.Close()
	server, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer server.Close()
	go func() { _, _ = io.Copy(client, server) }()
	for request := make([]byte, 64<<10); ; {
		n, err := client.Read(request)
		if err != nil {
			return
		}
		r.asked.Add(1)
		for began := time.Now(); time.Since(began) < time.Duration(r.delay.Load()); {
			time.Sleep(hacluster.GentlePause)
		}
		_, _ = server.Write(request[:n])
	}
}

// wantInTime checks that both nodes admit or reject user, as specified, within a NameNode's write timeout.
func wantInTime(g *ldapsite.Site, admitted bool, user string) {
	g.T.Helper()
	for _, n := range slices.Backward(g.Nodes) { // Java goes first, as the control for a failure of gojn.
		requireInTime(g.T, n.Name+", "+user, func() {
			if g.IsAdmitted(n, user) != admitted {
				g.T.Errorf("%s admits %q: %t\n%s", n.Name, user, !admitted, n.Tail(4))
			}
		})
	}
}

// editDirectory returns an LDAP connection that is allowed to modify the server's entries.
func editDirectory(t *testing.T, server *hadoop.Slapd) *goldap.Conn {
	t.Helper()
	conn := must(goldap.DialURL("ldap://" + server.Address))(t)
	t.Cleanup(func() { _ = conn.Close() })
	check(t, conn.Bind("cn=reader,dc=example,dc=com", ldapsite.Password))
	return conn
}

// TestTimeouts_CachedGroups: with background.reload, users are admitted or blocked immediately by their cached groups
// while LDAP hangs.
func TestTimeouts_CachedGroups(t *testing.T) {
	harness.Run(t, harness.Releases{CI: "3.4.2", Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		g := ldapsite.New(t, ctx, site)
		server, keys := g.Slapd()
		front := newRelay(t, server.Address)
		g.Start("LDAP answers", "ann staff", keys, ldapsite.Keys("url", "ldap://"+front.address),
			hadoop.Properties{ldapsite.KeyBlocked: " admins", keyGroupsCache + ".secs": "5", keyGroupsCache + ".background.reload": "true"})
		g.WantAdmitted(true, "bob")
		g.WantAdmitted(false, "ann")
		front.Delay(unresponsiveDelay)
		time.Sleep(6 * time.Second)
		wantInTime(g, true, "bob")
		wantInTime(g, false, "ann")
	})
}

// TestTimeouts_LDAPTimeouts: LDAP timeouts that let the Java JournalNode admit a NameNode in time do the same for gojn.
func TestTimeouts_LDAPTimeouts(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		g := ldapsite.New(t, ctx, site)
		_, keys := g.Slapd()
		silent := func() string { l, _ := g.ListenUnresponsive(); return "ldap://" + l.Addr().String() }
		for name, more := range map[string]hadoop.Properties{
			"two URLs": ldapsite.Keys("url", silent()+","+silent(),
				"connection.timeout.ms", "4000", "read.timeout.ms", "4000"),
			"only a connect timeout": ldapsite.Keys("url", silent(), "connection.timeout.ms", "2000"),
			"LDAPS":                  ldapsite.Keys("url", silent(), "connection.timeout.ms", "2000", "ssl", "true"),
		} {
			g.Start(name, "hdfs", keys, more, hadoop.Properties{ldapsite.KeyBlocked: " admins"})
			wantInTime(g, true, "hdfs")
		}
	})
}

// TestTimeouts_LDAPUnusable: a blocked group does not lock out a NameNode when the LDAP server's certificate has expired
// or its host name no longer resolves.
func TestTimeouts_LDAPUnusable(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "simple", func(p *isolated.Site) {
		servers := startNameServers(p)
		p.Realm = nil // the clients have no tickets
		g := ldapsite.New(t, p.Ctx, p.Site)
		expired, ca := certtest.Issue(t, "ldap", "127.0.0.1", time.Now().Add(-time.Hour))
		trusted := filepath.Join(p.Dir, "trust.jks")
		harness.Exec(t, "keytool", "-importcert", "-noprompt", "-file", ca,
			"-storetype", "jks", "-keystore", trusted, "-storepass", "storepass")
		server, keys := g.SlapdWith(expired)
		keys = keys.With(hadoop.Properties{ldapsite.KeyBlocked: " admins", keyGroupsCache + ".secs": "3"})
		g.Start("an expired certificate", "hdfs staff", keys,
			ldapsite.Keys("url", "ldaps://"+server.TLSAddress, "ssl", "true", "ssl.truststore", trusted))
		g.WantAdmitted(true, "hdfs")
		g.WantAdmitted(false, "bob")

		_, port, _ := net.SplitHostPort(server.Address)
		keys = keys.With(ldapsite.Keys("url", "ldap://ldap.example.com:"+port))
		servers.Set("127.0.0.1", "ldap.example.com")
		g.Start("the name is removed", "hdfs,ann", keys)
		g.WantAdmitted(false, "ann")
		servers.Set("127.0.0.1", "")
		time.Sleep(4 * time.Second)
		g.WantAdmitted(false, "ann")
		g.WantAdmitted(true, "hdfs")
		g.Start("a start without the name", "hdfs staff", keys)
		g.WantAdmitted(true, "hdfs")
		g.WantAdmitted(false, "bob")
	})
}

// TestTimeouts_DeletedUser: a user who was deleted in LDAP is refused after the cache time.
func TestTimeouts_DeletedUser(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		g := ldapsite.New(t, ctx, site)
		server, keys := g.Slapd()
		g.Start("LDAP answers", " staff", keys, hadoop.Properties{keyGroupsCache + ".secs": "3"})
		g.WantAdmitted(true, "bob")
		check(t, editDirectory(t, server).Del(goldap.NewDelRequest("uid=bob,ou=people,dc=example,dc=com", nil)))
		time.Sleep(4 * time.Second)
		g.IsAdmitted(g.Nodes[1], "bob") // Java still admits the connection that triggers the refresh.
		g.WantAdmitted(false, "bob")
	})
}

// TestTimeouts_URLWithBase: commas in the base DN of an LDAP URL are not treated as list separators. The test compares
// with Hadoop 2.7, which parses the property as 3.1.1 does.
func TestTimeouts_URLWithBase(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		g := ldapsite.New(t, ctx, site)
		server, keys := g.Slapd()
		g.Start("a DN in the URL", " staff", keys, ldapsite.Keys("url", "ldap://"+server.Address+"/dc=example,dc=com", "base", ""),
			hadoop.Properties{"gojn.compat.release": "3.1.1"})
		g.WantAdmitted(true, "bob")
		g.WantAdmitted(false, "ann")
	})
}

// moveKeys shifts the properties in the gojn node's site files down by inserting a comment, and reloads the node.
func moveKeys(g *ldapsite.Site) {
	g.T.Helper()
	dir := g.Nodes[0].ConfDir()
	for _, path := range must(filepath.Glob(filepath.Join(dir, "*-site.xml")))(g.T) {
		text := string(must(os.ReadFile(path))(g.T))
		text = strings.Replace(text, "<property>", "<!-- a comment -->\n<property>", 1)
		check(g.T, os.WriteFile(path, []byte(text), 0o600))
	}
	harness.Exec(g.T, harness.Binary(g.T), "reload", "--pid", strconv.Itoa(g.Nodes[0].PID()))
}

// TestTimeouts_LDAPChanges: group ACLs still apply after the LDAP certificate expires, the bind password changes, or the
// LDAP properties move within the site files.
func TestTimeouts_LDAPChanges(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		g := ldapsite.New(t, ctx, site)
		expiry := time.Now().Add(time.Minute)
		certificate, ca := certtest.Issue(t, "ldap", "127.0.0.1", expiry)
		trusted := filepath.Join(site.Dir, "trust.jks")
		harness.Exec(t, "keytool", "-importcert", "-noprompt", "-file", ca,
			"-storetype", "jks", "-keystore", trusted, "-storepass", "storepass")
		server, keys := g.SlapdWith(certificate)
		keys = keys.With(hadoop.Properties{ldapsite.KeyBlocked: " admins"})
		wantGroupsApply := func() {
			moveKeys(g)
			g.WantAdmitted(true, "bob")
			g.WantAdmitted(false, "ann")
		}

		ldaps := ldapsite.Keys("url", "ldaps://"+server.TLSAddress, "ssl", "true", "ssl.truststore", trusted)
		g.Start("the certificate expires", "ann staff", keys, ldaps)
		g.WantAdmitted(false, "cat") // opens a connection without caching ann or bob
		if time.Now().After(expiry) {
			t.Fatal("the certificate expired before the nodes had started")
		}
		time.Sleep(time.Until(expiry) + time.Second)
		wantGroupsApply()

		g.Start("the password changes", "ann staff", keys)
		g.WantAdmitted(false, "cat")
		must(editDirectory(t, server).PasswordModify(goldap.NewPasswordModifyRequest("", ldapsite.Password, "changed")))(t)
		wantGroupsApply()

		g.Start("LDAP is down", "ann staff", keys, ldapsite.Keys("bind.password", "changed"))
		wantGroupsApply()
		check(t, server.Stop())
		wantGroupsApply()
	})
}
