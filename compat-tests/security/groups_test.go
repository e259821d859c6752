package security

import (
	"context"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/isolated"
	"gojn/compat-tests/internal/ldapsite"
)

// TestGroups_LDAP: with groups from slapd over LDAPS, gojn admits the same users as the Java JournalNode, and escapes
// user names in search filters.
func TestGroups_LDAP(t *testing.T) {
	harness.Run(t, harness.Releases{CI: "3.4.2", Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		g := ldapsite.New(t, ctx, site)
		server, keys := g.Slapd()
		g.Start("LDAPS", "hdfs admins", keys, ldapsite.Keys("url", "ldaps://"+server.TLSAddress, "ssl", "true",
			"ssl.truststore", g.KeyStorePath("trust.jks"), "ssl.truststore.password.file", g.File("storepass", "storepass\n"),
			"ssl.keystore", g.KeyStorePath("trust.jks"), "ssl.keystore.password", "storepass")) // Many sites use a key store without keys.
		g.WantAdmitted(true, "hdfs", "ann", "ANN", ldapsite.OddUser)
		g.WantAdmitted(false, "bob", "nobody", "a*", "*", "ann)(uid=*", `\61nn`, "{0}")
		g.WantCheck(`(?m)^ok +access: an LDAP user search succeeds`)
		check(t, server.Stop())
		g.WantAdmitted(true, "hdfs", "ann")
		g.WantCheck(`(?m)^warning +access: groups cannot be looked up .*connection refused`)
	})
}

// TestGroups_Searches: POSIX groups, memberOf, nesting, and custom search bases and filters yield the same groups as in
// Java.
func TestGroups_Searches(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2 3.5.0"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		g := ldapsite.New(t, ctx, site)
		server, keys := g.Slapd()
		posix := ldapsite.Keys("search.filter.user", "(&(objectClass=posixAccount)(uid={0}))",
			"search.filter.group", "(objectClass=posixGroup)", "search.attr.member", "memberUid")
		rule := func(name string) hadoop.Properties {
			mapping := hadoop.Properties{ldapsite.KeyMapping: harness.HadoopSecurity + "RuleBasedLdapGroupsMapping"}
			return ldapsite.Keys("conversion.rule", name).With(mapping)
		}
		for _, c := range []struct {
			name, allowed     string
			keys              hadoop.Properties
			admitted, refused string
		}{
			{"no nesting", " everyone", nil, "cat", "ann bob"},
			{"one level", " everyone", ldapsite.Keys("search.group.hierarchy.levels", "1"), "cat bob", "ann"},
			{"nine levels", " everyone", ldapsite.Keys("search.group.hierarchy.levels", "9"), "cat bob ann", "nobody"},
			{"memberOf, or else a search", " listed,everyone", ldapsite.Keys("search.attr.memberof", "memberof"), "ann cat", "bob"},
			{"memberOf in place of a search", " admins,staff", ldapsite.Keys("search.attr.memberof", "memberOf"), "bob", "ann"},
			{"nesting in place of memberOf", " listed,everyone",
				ldapsite.Keys("search.attr.memberof", "memberOf", "search.group.hierarchy.levels", "1"), "bob cat", "ann"},
			{"POSIX by number", " wheel", posix, "ann cat", "bob"},
			{"POSIX by name", " wheel", posix.With(ldapsite.Keys("posix.attr.uid.name", "uid")), "ann bob", "cat"},
			{"a pattern", " wheel,admins",
				ldapsite.Keys("search.filter.group", "(|(memberUid={0})(member={1}))", "group.search.filter.pattern", "uid,userDN"),
				"ann bob", "cat"},
			{"two bases below a URL's", " admins,elsewhere",
				ldapsite.Keys("url", "ldap://"+server.Address+"/dc=example%2Cdc=com", "userbase", "ou=people", "groupbase", "ou=groups"),
				"ann", "cat"},
			{"loose filters", " admins,staff",
				ldapsite.Keys("search.filter.user", "uid={0}", "search.filter.group", `(& (objectClass=groupOfNames) (!(cn=\staff)) )`),
				"ann", "bob"},
			{"upper case", " ADMINS,staff", rule("to_upper"), "ann", "bob"},
			{"a blocked group", "*", hadoop.Properties{ldapsite.KeyBlocked: " admins"}, "bob hdfs", "ann ANN"},
			{"no groups", "hdfs admins", hadoop.Properties{ldapsite.KeyMapping: harness.HadoopSecurity + "NullGroupsMapping"},
				"hdfs", "ann"},
		} {
			g.Start(c.name, c.allowed, keys, c.keys)
			g.WantAdmitted(true, strings.Fields(c.admitted)...)
			g.WantAdmitted(false, strings.Fields(c.refused)...)
		}
	})
}

// TestGroups_Servers: bind passwords, multiple bind users and servers, and an LDAP server that is down or hangs are
// handled as in Java.
func TestGroups_Servers(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		g := ldapsite.New(t, ctx, site)
		server, keys := g.Slapd()
		hanging, connections := g.ListenUnresponsive()
		closed, _ := g.ListenUnresponsive()
		check(t, closed.Close())
		silent, down := "ldap://"+hanging.Addr().String(), "ldap://"+closed.Addr().String()

		g.Start("a NameNode does not wait for LDAP", "hdfs admins", keys, ldapsite.Keys("url", silent))
		if g.WantAdmitted(true, "hdfs"); connections.Load() > 0 {
			t.Error("LDAP was asked")
		}
		provider := "localjceks://file" + filepath.Join(site.Dir, "ldap.jceks")
		check(t, site.StoreCredential(ctx, provider, ldapsite.KeyLDAP+".bind.password", ldapsite.Password))
		check(t, site.StoreCredential(ctx, provider, "other", ldapsite.Password))
		stored := hadoop.Properties{"hadoop.security.credential.provider.path": provider}
		for name, more := range map[string]hadoop.Properties{
			"a password in clear text": ldapsite.Keys("bind.password", ldapsite.Password, "bind.password.file", "/nowhere"),
			"a stored password":        stored.With(ldapsite.Keys("bind.password", "wrong", "bind.password.file", "/nowhere")),
			"two users": stored.With(ldapsite.Keys("bind.users", "a,b",
				"bind.users.a.bind.user", "cn=gone,dc=example,dc=com", "bind.users.a.bind.password", "x",
				"bind.users.b.bind.user", "cn=reader,dc=example,dc=com", "bind.users.b.bind.password.alias", "other")),
			"three servers": ldapsite.Keys("url", down+", "+silent+",ldap://"+server.Address, "num.attempts.before.failover", "1",
				"connection.timeout.ms", "3000", "read.timeout.ms", "3000"),
		} {
			g.Start(name, " admins", keys, more)
			g.WantAdmitted(true, "ann")
			g.WantAdmitted(false, "bob")
		}
		for name, more := range map[string]hadoop.Properties{
			"a wrong password": ldapsite.Keys("bind.password", "wrong"),
			"anonymous":        ldapsite.Keys("bind.user", "", "bind.password.file", ""),
			"another authority": ldapsite.Keys(
				"url", "ldaps://"+server.TLSAddress, "ssl", "true", "ssl.truststore", g.KeyStorePath("rsa.jks")),
			"LDAPS without its key, which ignores the trust store": ldapsite.Keys(
				"url", "ldaps://"+server.TLSAddress, "ssl.truststore", g.KeyStorePath("trust.jks")),
		} {
			g.Start(name, "hdfs admins", keys, more)
			g.WantAdmitted(true, "hdfs")
			g.WantAdmitted(false, "ann")
		}
		g.Start("a blocked group while LDAP is down", "hdfs staff", keys, ldapsite.Keys("url", down),
			hadoop.Properties{ldapsite.KeyBlocked: " admins"})
		g.WantAdmitted(true, "hdfs")
		g.WantAdmitted(false, "bob")
	})
}

// TestGroups_Providers: CompositeGroupsMapping yields the same groups as in Java. With an unsupported mapping, gojn
// admits clients by user name only.
func TestGroups_Providers(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		g := ldapsite.New(t, ctx, site)
		server, keys := g.Slapd()
		me := harness.Superuser(t)
		mine := strings.TrimSpace(string(must(exec.CommandContext(ctx, "id", "-gn", me).Output())(t)))
		const provider = ldapsite.KeyMapping + ".provider."
		composite := keys.With(hadoop.Properties{
			ldapsite.KeyMapping:                         harness.HadoopSecurity + "CompositeGroupsMapping",
			ldapsite.KeyMapping + ".providers":          "shell,names,posix,unset",
			provider + "shell":                          harness.HadoopSecurity + "ShellBasedUnixGroupsMapping",
			provider + "names":                          harness.HadoopSecurity + "LdapGroupsMapping",
			provider + "posix":                          harness.HadoopSecurity + "LdapGroupsMapping",
			provider + "posix.ldap.search.attr.member":  "memberUid",
			provider + "posix.ldap.search.filter.user":  "(&(objectClass=posixAccount)(uid={0}))",
			provider + "posix.ldap.search.filter.group": "(objectClass=posixGroup)",
		})
		g.Start("combined", " wheel,"+mine, composite)
		g.WantAdmitted(true, me, "ann", "cat")
		g.WantAdmitted(false, "bob")
		g.Start("the first that knows groups", " wheel,staff,"+mine, composite,
			hadoop.Properties{ldapsite.KeyMapping + ".providers.combined": "false"})
		g.WantAdmitted(true, me, "bob")
		g.WantAdmitted(false, "ann", "cat")
		check(t, server.Stop())
		g.Start("LDAP is down", " wheel,"+mine, composite)
		g.WantAdmitted(true, me)
		g.WantAdmitted(false, "ann")

		netgroups := hadoop.Properties{ldapsite.KeyMapping: harness.HadoopSecurity + "ShellBasedUnixGroupsNetgroupMapping"}
		g.Start("netgroups", "hdfs "+mine, netgroups)
		g.WantAdmitted(true, "hdfs")
		g.WantAdmitted(false, "ann")
		ours := g.Nodes[0]
		if g.IsAdmitted(ours, me) || !strings.Contains(ours.FullLog(), "this group mapping is not supported") {
			t.Errorf("with netgroups a group admits a user, or there is no warning:\n%s", ours.Tail(9))
		}
		g.Launch(ours, "*", netgroups, hadoop.Properties{ldapsite.KeyBlocked: " " + mine})
		if ours.WaitServing(ctx) == nil || !strings.Contains(ours.FullLog(), "cannot deny access to the groups listed in "+ldapsite.KeyBlocked) {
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
	release := harness.Releases{Long: "3.4.2"}.One(t)
	t.Parallel()
	harness.SkipIfMissing(t, hadoop.FindSamba())
	ctx := harness.Context(t)
	site := harness.NewSite(t, ctx, release) // Download first: the isolated namespaces have no outside network.
	if !hadoop.Isolated() {
		passIsolated(t, ctx, site)
		return
	}
	samba := must(site.SecureBySamba(ctx, hadoop.SecureRealm{Protection: "authentication", Web: "simple"},
		hadoop.Domain{AES: true, System: memberConf, Hadoop: memberConf}))(t)
	check(t, samba.Add(ctx, activeDirectory))
	site.Realm = nil // the clients have no tickets
	g := ldapsite.New(t, ctx, site)
	for _, c := range []struct {
		name              string
		keys              hadoop.Properties
		admitted, refused string
	}{
		{"the defaults", nil, "bob", "ann cat b*"},
		{"memberOf", ldapsite.Keys("search.attr.memberof", "memberOf"), "bob", "ann cat"},
		{"nesting", ldapsite.Keys("search.group.hierarchy.levels", "1"), "ann bob", "cat"},
		{"nesting by the server", ldapsite.Keys("search.attr.member", "member:1.2.840.113556.1.4.1941:"), "ann bob", "cat"},
	} {
		g.Start(c.name, " staff", samba.GroupMapping(), c.keys)
		g.WantAdmitted(true, strings.Fields(c.admitted)...)
		g.WantAdmitted(false, strings.Fields(c.refused)...)
	}
}

// TestSecure_AmbariGroups: with Ambari's ACLs and groups from LDAP, gojn and the Java JournalNode admit the NameNode
// and restrict /jmx to the administrators' group.
func TestSecure_AmbariGroups(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "kerberos", func(p *isolated.Site) {
		_, keys := (&ldapsite.Site{Site: p.Site, T: t, Ctx: p.Ctx}).Slapd()
		nodes := p.StartBothKinds(keys.With(hadoop.Properties{
			"hadoop.security.authorization":                  "true",
			"dfs.cluster.administrators":                     " admins",
			"hadoop.proxyuser.HTTP.groups":                   "staff",
			"hadoop.proxyuser.HTTP.hosts":                    "*",
			"hadoop.security.instrumentation.requires.admin": "true",
		}))
		p.CheckAdmission(nodes, p.NameNode, true)
		ann, bob := p.User("ann"), p.User("bob")
		for _, n := range nodes {
			p.WantHTTPStatus(http.StatusOK, n, "/jmx?qry=a:b=c", ann)
			p.WantHTTPStatus(http.StatusForbidden, n, "/jmx?qry=a:b=c", bob)
		}
	})
}
