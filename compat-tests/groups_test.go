package compat_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
)

const (
	keyMapping = "hadoop.security.group.mapping"
	keyLDAP    = keyMapping + ".ldap"
	keyAllowed = "security.qjournal.service.protocol.acl"
	keyBlocked = keyAllowed + ".blocked"

	ldapPassword = "only-for-tests"
	oddUser      = "dö, (x)*"
)

// A groupSite runs a gojn node and a Java JournalNode without Kerberos, so that a client can claim any user name.
type groupSite struct {
	*hadoop.Site
	t     *testing.T
	ctx   context.Context
	nodes []*hadoop.JournalNode
}

func newGroupSite(t *testing.T, ctx context.Context, site *hadoop.Site) *groupSite {
	g := &groupSite{Site: site, t: t, ctx: ctx}
	for _, kind := range []hadoop.Kind{kindUnderTest(), hadoop.Java} {
		g.nodes = append(g.nodes, must(site.JournalNode(fmt.Sprint(kind, len(g.nodes)), kind, journalnode(t), nil))(t))
	}
	// 2.7 uses a class of the JDK that JDK 17 hides.
	g.nodes[1].Under = []string{"env", "JDK_JAVA_OPTIONS=--add-exports=java.naming/com.sun.jndi.ldap=ALL-UNNAMED"}
	return g
}

func (g *groupSite) keyStorePath(name string) string {
	return filepath.Join(must(hadoop.RepositoryRoot())(g.t), "internal", "config", "keystore", "testdata", name)
}

func (g *groupSite) file(name, text string) string {
	path := filepath.Join(g.Dir, name)
	check(g.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// slapd starts an LDAP server with testdata/directory.ldif, and returns it with the properties that make a node use it.
func (g *groupSite) slapd() (*hadoop.Slapd, hadoop.Properties) {
	g.t.Helper()
	return g.slapdWith(g.keyStorePath("chain.pem"))
}

// slapdWith is like slapd, but takes the server's key and certificate from the given PEM file.
func (g *groupSite) slapdWith(pem string) (*hadoop.Slapd, hadoop.Properties) {
	g.t.Helper()
	skipIfMissing(g.t, hadoop.FindSlapd())
	server := must(g.StartSlapd(g.ctx, string(must(os.ReadFile("testdata/directory.ldif"))(g.t)), pem))(g.t)
	return server, hadoop.Properties{keyMapping: hadoopSecurity + "LdapGroupsMapping"}.With(ldapKeys(
		"url", "ldap://"+server.Address, "base", "dc=example,dc=com",
		"bind.user", "cn=reader,dc=example,dc=com", "bind.password.file", g.file("password", ldapPassword+"\n"),
		"search.filter.user", "(&(objectClass=account)(uid={0}))", "search.filter.group", "(objectClass=groupOfNames)"))
}

// ldapKeys converts alternating names and values to properties, adding the LDAP prefix to each name.
func ldapKeys(pairs ...string) hadoop.Properties {
	keys := hadoop.Properties{}
	for i := 0; i < len(pairs); i += 2 {
		keys[keyLDAP+"."+pairs[i]] = pairs[i+1]
	}
	return keys
}

// listenUnresponsive starts a server that accepts connections but never responds. It returns the listener and a count
// of the connections.
func (g *groupSite) listenUnresponsive() (net.Listener, *atomic.Int32) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))(g.t)
	g.t.Cleanup(func() { _ = listener.Close() })
	count := new(atomic.Int32)
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			count.Add(1)
			defer conn.Close()
		}
	}()
	return listener, count
}

// start starts or restarts both nodes with service authorization enabled and allowed as the ACL.
func (g *groupSite) start(what, allowed string, keys ...hadoop.Properties) {
	g.t.Helper()
	g.t.Log(what)
	for _, n := range g.nodes {
		g.launch(n, allowed, keys...)
	}
	for _, n := range g.nodes {
		check(g.t, n.WaitServing(g.ctx))
	}
}

func (g *groupSite) launch(n *hadoop.JournalNode, allowed string, keys ...hadoop.Properties) {
	g.t.Helper()
	if n.Process != nil {
		n.Kill()
	}
	check(g.t, n.Configure(hadoop.Properties{"hadoop.security.authorization": "true", keyAllowed: allowed}.With(keys...)))
	check(g.t, n.Launch())
}

func (g *groupSite) isAdmitted(n *hadoop.JournalNode, user string) bool {
	g.t.Helper()
	client := must(wire.Dial(g.ctx, n.RPC, wire.QJournalProtocol, user))(g.t)
	defer client.Close()
	_, err := client.Call("isFormatted", wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)))
	if err != nil && !strings.Contains(err.Error(), "AuthorizationException") {
		g.t.Fatalf("%s, %q: %v", n.Name, user, err)
	}
	return err == nil
}

// wantAdmitted checks that both nodes admit the users or, if admitted is false, that both reject them.
func (g *groupSite) wantAdmitted(admitted bool, users ...string) {
	g.t.Helper()
	for _, n := range g.nodes {
		for _, user := range users {
			if g.isAdmitted(n, user) != admitted {
				g.t.Errorf("%s admits %q: %t\n%s", n.Name, user, !admitted, n.Tail(4))
			}
		}
	}
}

// wantCheck checks that journalnode check succeeds for the gojn node and that its output matches the pattern line.
func (g *groupSite) wantCheck(line string) {
	g.t.Helper()
	out, err := exec.CommandContext(g.ctx, journalnode(g.t), "check", "--config", g.nodes[0].ConfDir()).CombinedOutput()
	if err != nil || !regexp.MustCompile(line).Match(out) {
		g.t.Errorf("check has no line %s: %v\n%s", line, err, out)
	}
}

// TestGroups_LDAP: with groups from slapd over LDAPS, gojn admits the same users as the Java JournalNode, and escapes
// user names in search filters.
func TestGroups_LDAP(t *testing.T) {
	onReleases(t, releases{CI: "3.4.2", Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		g := newGroupSite(t, ctx, site)
		server, keys := g.slapd()
		g.start("LDAPS", "hdfs admins", keys, ldapKeys("url", "ldaps://"+server.TLSAddress, "ssl", "true",
			"ssl.truststore", g.keyStorePath("trust.jks"), "ssl.truststore.password.file", g.file("storepass", "storepass\n"),
			"ssl.keystore", g.keyStorePath("trust.jks"), "ssl.keystore.password", "storepass")) // Many sites use a key store without keys.
		g.wantAdmitted(true, "hdfs", "ann", "ANN", oddUser)
		g.wantAdmitted(false, "bob", "nobody", "a*", "*", "ann)(uid=*", `\61nn`, "{0}")
		g.wantCheck(`(?m)^ok +access: an LDAP user search succeeds`)
		check(t, server.Stop())
		g.wantAdmitted(true, "hdfs", "ann")
		g.wantCheck(`(?m)^warning +access: groups cannot be looked up .*connection refused`)
	})
}

// TestGroups_Searches: POSIX groups, memberOf, nesting, and custom search bases and filters yield the same groups as in
// Java.
func TestGroups_Searches(t *testing.T) {
	onReleases(t, releases{Long: "3.4.2 3.5.0"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		g := newGroupSite(t, ctx, site)
		server, keys := g.slapd()
		posix := ldapKeys("search.filter.user", "(&(objectClass=posixAccount)(uid={0}))", "search.filter.group", "(objectClass=posixGroup)",
			"search.attr.member", "memberUid")
		rule := func(name string) hadoop.Properties {
			return ldapKeys("conversion.rule", name).With(hadoop.Properties{keyMapping: hadoopSecurity + "RuleBasedLdapGroupsMapping"})
		}
		for _, c := range []struct {
			name, allowed     string
			keys              hadoop.Properties
			admitted, refused string
		}{
			{"no nesting", " everyone", nil, "cat", "ann bob"},
			{"one level", " everyone", ldapKeys("search.group.hierarchy.levels", "1"), "cat bob", "ann"},
			{"nine levels", " everyone", ldapKeys("search.group.hierarchy.levels", "9"), "cat bob ann", "nobody"},
			{"memberOf, or else a search", " listed,everyone", ldapKeys("search.attr.memberof", "memberof"), "ann cat", "bob"},
			{"memberOf in place of a search", " admins,staff", ldapKeys("search.attr.memberof", "memberOf"), "bob", "ann"},
			{"nesting in place of memberOf", " listed,everyone", ldapKeys("search.attr.memberof", "memberOf", "search.group.hierarchy.levels", "1"),
				"bob cat", "ann"},
			{"POSIX by number", " wheel", posix, "ann cat", "bob"},
			{"POSIX by name", " wheel", posix.With(ldapKeys("posix.attr.uid.name", "uid")), "ann bob", "cat"},
			{"a pattern", " wheel,admins", ldapKeys("search.filter.group", "(|(memberUid={0})(member={1}))", "group.search.filter.pattern", "uid,userDN"),
				"ann bob", "cat"},
			{"two bases below a URL's", " admins,elsewhere", ldapKeys("url", "ldap://"+server.Address+"/dc=example%2Cdc=com", "userbase", "ou=people",
				"groupbase", "ou=groups"), "ann", "cat"},
			{"loose filters", " admins,staff", ldapKeys("search.filter.user", "uid={0}", "search.filter.group", `(& (objectClass=groupOfNames) (!(cn=\staff)) )`),
				"ann", "bob"},
			{"upper case", " ADMINS,staff", rule("to_upper"), "ann", "bob"},
			{"a blocked group", "*", hadoop.Properties{keyBlocked: " admins"}, "bob hdfs", "ann ANN"},
			{"no groups", "hdfs admins", hadoop.Properties{keyMapping: hadoopSecurity + "NullGroupsMapping"}, "hdfs", "ann"},
		} {
			g.start(c.name, c.allowed, keys, c.keys)
			g.wantAdmitted(true, strings.Fields(c.admitted)...)
			g.wantAdmitted(false, strings.Fields(c.refused)...)
		}
	})
}

// TestGroups_Servers: bind passwords, multiple bind users and servers, and an LDAP server that is down or hangs are
// handled as in Java.
func TestGroups_Servers(t *testing.T) {
	onReleases(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		g := newGroupSite(t, ctx, site)
		server, keys := g.slapd()
		hanging, connections := g.listenUnresponsive()
		closed, _ := g.listenUnresponsive()
		check(t, closed.Close())
		silent, down := "ldap://"+hanging.Addr().String(), "ldap://"+closed.Addr().String()

		g.start("a NameNode does not wait for LDAP", "hdfs admins", keys, ldapKeys("url", silent))
		if g.wantAdmitted(true, "hdfs"); connections.Load() > 0 {
			t.Error("LDAP was asked")
		}
		provider := "localjceks://file" + filepath.Join(site.Dir, "ldap.jceks")
		check(t, site.StoreCredential(ctx, provider, keyLDAP+".bind.password", ldapPassword))
		check(t, site.StoreCredential(ctx, provider, "other", ldapPassword))
		stored := hadoop.Properties{"hadoop.security.credential.provider.path": provider}
		for name, more := range map[string]hadoop.Properties{
			"a password in clear text": ldapKeys("bind.password", ldapPassword, "bind.password.file", "/nowhere"),
			"a stored password":        stored.With(ldapKeys("bind.password", "wrong", "bind.password.file", "/nowhere")),
			"two users": stored.With(ldapKeys("bind.users", "a,b", "bind.users.a.bind.user", "cn=gone,dc=example,dc=com", "bind.users.a.bind.password", "x",
				"bind.users.b.bind.user", "cn=reader,dc=example,dc=com", "bind.users.b.bind.password.alias", "other")),
			"three servers": ldapKeys("url", down+", "+silent+",ldap://"+server.Address, "num.attempts.before.failover", "1",
				"connection.timeout.ms", "3000", "read.timeout.ms", "3000"),
		} {
			g.start(name, " admins", keys, more)
			g.wantAdmitted(true, "ann")
			g.wantAdmitted(false, "bob")
		}
		for name, more := range map[string]hadoop.Properties{
			"a wrong password":  ldapKeys("bind.password", "wrong"),
			"anonymous":         ldapKeys("bind.user", "", "bind.password.file", ""),
			"another authority": ldapKeys("url", "ldaps://"+server.TLSAddress, "ssl", "true", "ssl.truststore", g.keyStorePath("rsa.jks")),
			"LDAPS without its key, which ignores the trust store": ldapKeys("url", "ldaps://"+server.TLSAddress, "ssl.truststore", g.keyStorePath("trust.jks")),
		} {
			g.start(name, "hdfs admins", keys, more)
			g.wantAdmitted(true, "hdfs")
			g.wantAdmitted(false, "ann")
		}
		g.start("a blocked group while LDAP is down", "hdfs staff", keys, ldapKeys("url", down), hadoop.Properties{keyBlocked: " admins"})
		g.wantAdmitted(true, "hdfs")
		g.wantAdmitted(false, "bob")
	})
}

// TestGroups_Providers: CompositeGroupsMapping yields the same groups as in Java. With an unsupported mapping, gojn
// admits clients by user name only.
func TestGroups_Providers(t *testing.T) {
	onReleases(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		g := newGroupSite(t, ctx, site)
		server, keys := g.slapd()
		me := superuser(t)
		mine := strings.TrimSpace(string(must(exec.CommandContext(ctx, "id", "-gn", me).Output())(t)))
		const provider = keyMapping + ".provider."
		composite := keys.With(hadoop.Properties{keyMapping: hadoopSecurity + "CompositeGroupsMapping", keyMapping + ".providers": "shell,names,posix,unset",
			provider + "shell": hadoopSecurity + "ShellBasedUnixGroupsMapping", provider + "names": hadoopSecurity + "LdapGroupsMapping",
			provider + "posix": hadoopSecurity + "LdapGroupsMapping", provider + "posix.ldap.search.attr.member": "memberUid",
			provider + "posix.ldap.search.filter.user": "(&(objectClass=posixAccount)(uid={0}))", provider + "posix.ldap.search.filter.group": "(objectClass=posixGroup)"})
		g.start("combined", " wheel,"+mine, composite)
		g.wantAdmitted(true, me, "ann", "cat")
		g.wantAdmitted(false, "bob")
		g.start("the first that knows groups", " wheel,staff,"+mine, composite, hadoop.Properties{keyMapping + ".providers.combined": "false"})
		g.wantAdmitted(true, me, "bob")
		g.wantAdmitted(false, "ann", "cat")
		check(t, server.Stop())
		g.start("LDAP is down", " wheel,"+mine, composite)
		g.wantAdmitted(true, me)
		g.wantAdmitted(false, "ann")

		netgroups := hadoop.Properties{keyMapping: hadoopSecurity + "ShellBasedUnixGroupsNetgroupMapping"}
		g.start("netgroups", "hdfs "+mine, netgroups)
		g.wantAdmitted(true, "hdfs")
		g.wantAdmitted(false, "ann")
		ours := g.nodes[0]
		if g.isAdmitted(ours, me) || !strings.Contains(ours.FullLog(), "this group mapping is not supported") {
			t.Errorf("with netgroups a group admits a user, or there is no warning:\n%s", ours.Tail(9))
		}
		g.launch(ours, "*", netgroups, hadoop.Properties{keyBlocked: " " + mine})
		if ours.WaitServing(ctx) == nil || !strings.Contains(ours.FullLog(), "a group is named in "+keyBlocked) {
			t.Errorf("with netgroups and a blocked group:\n%s", ours.Tail(9))
		}
	})
}

// activeDirectory is an LDIF file in which ann belongs to admins, admins and bob belong to staff, and cat belongs to no
// group.
const activeDirectory = `dn: CN=Smith\, Ann (IT),CN=Users,DC=example,DC=com
objectClass: user
sAMAccountName: ann

dn: CN=bob,CN=Users,DC=example,DC=com
objectClass: user
sAMAccountName: bob

dn: CN=cat,CN=Users,DC=example,DC=com
objectClass: user
sAMAccountName: cat

dn: CN=admins,CN=Users,DC=example,DC=com
objectClass: group
sAMAccountName: admins
member: CN=Smith\, Ann (IT),CN=Users,DC=example,DC=com

dn: CN=staff,CN=Users,DC=example,DC=com
objectClass: group
sAMAccountName: staff
member: CN=admins,CN=Users,DC=example,DC=com
member: CN=bob,CN=Users,DC=example,DC=com
`

// TestSecure_SambaGroups: with Hadoop's default filters, gojn and the Java JournalNode get the same groups from Samba.
func TestSecure_SambaGroups(t *testing.T) {
	release := releases{Long: "3.4.2"}.One(t)
	t.Parallel()
	skipIfMissing(t, hadoop.FindSamba())
	ctx := testContext(t)
	site := newSite(t, ctx, release) // Download first: the isolated namespaces have no outside network.
	if !hadoop.Isolated() {
		passIsolated(t, ctx, site)
		return
	}
	samba := must(site.SecureBySamba(ctx, hadoop.SecureRealm{Protection: "authentication", Web: "simple"},
		hadoop.Domain{AES: true, System: memberConf, Hadoop: memberConf}))(t)
	check(t, samba.Add(ctx, activeDirectory))
	site.Realm = nil // the clients have no tickets
	g := newGroupSite(t, ctx, site)
	for _, c := range []struct {
		name              string
		keys              hadoop.Properties
		admitted, refused string
	}{
		{"the defaults", nil, "bob", "ann cat b*"},
		{"memberOf", ldapKeys("search.attr.memberof", "memberOf"), "bob", "ann cat"},
		{"nesting", ldapKeys("search.group.hierarchy.levels", "1"), "ann bob", "cat"},
		{"nesting by the server", ldapKeys("search.attr.member", "member:1.2.840.113556.1.4.1941:"), "ann bob", "cat"},
	} {
		g.start(c.name, " staff", samba.GroupMapping(), c.keys)
		g.wantAdmitted(true, strings.Fields(c.admitted)...)
		g.wantAdmitted(false, strings.Fields(c.refused)...)
	}
}

// TestSecure_AmbariGroups: with Ambari's ACLs and groups from LDAP, gojn and the Java JournalNode admit the NameNode
// and restrict /jmx to the administrators' group.
func TestSecure_AmbariGroups(t *testing.T) {
	runIsolated(t, releases{Long: "3.4.2"}, "kerberos", func(p *isolatedSite) {
		_, keys := (&groupSite{Site: p.Site, t: t, ctx: p.ctx}).slapd()
		nodes := p.startBothKinds(keys.With(hadoop.Properties{"hadoop.security.authorization": "true", "dfs.cluster.administrators": " admins",
			"hadoop.proxyuser.HTTP.groups": "staff", "hadoop.proxyuser.HTTP.hosts": "*", "hadoop.security.instrumentation.requires.admin": "true"}))
		p.checkAdmission(nodes, p.nameNode, true)
		ann, bob := p.user("ann"), p.user("bob")
		for _, n := range nodes {
			p.wantHTTPStatus(http.StatusOK, n, "/jmx?qry=a:b=c", ann)
			p.wantHTTPStatus(http.StatusForbidden, n, "/jmx?qry=a:b=c", bob)
		}
	})
}
