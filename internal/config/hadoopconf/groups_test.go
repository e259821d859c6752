package hadoopconf_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"gojn/internal/config/hadoopconf"
)

const (
	keyMapping  = "hadoop.security.group.mapping"
	keyLDAP     = keyMapping + ".ldap."
	keyACL      = "security.qjournal.service.protocol.acl"
	keyProvider = "hadoop.security.credential.provider.path"
	hadoopClass = "org.apache.hadoop.security."
)

// withLDAP returns keys and values that enable LDAP group mapping and name a group in an ACL. The arguments are
// additional LDAP keys, without their common prefix, alternating with values.
func withLDAP(more ...string) []string {
	kv := []string{keyAuthorization, "true", keyACL, "hdfs admins", keyMapping, hadoopClass + "LdapGroupsMapping", keyLDAP + "url", "ldap://dc"}
	for i := 0; i < len(more); i += 2 {
		kv = append(kv, keyLDAP+more[i], more[i+1])
	}
	return kv
}

func secretFile(t *testing.T, text string) string {
	t.Helper()
	return filepath.Join(confDir(t, map[string]string{"secret": text}), "secret")
}

// TestKey_LDAP: each LDAP key sets the corresponding field of the LDAP settings.
func TestKey_LDAP(t *testing.T) {
	kv := withLDAP("url", "ldap://a, ldaps://b:3269/dc=x ldap://[::1]", "ssl", "true", "ssl.truststore", "/t", "ssl.truststore.password.file", secretFile(t, " tp\n"),
		"ssl.keystore", "/k", "ssl.keystore.password", "kp", "bind.user", "cn=r", "bind.password", " p ", "base", "dc=x", "groupbase", "ou=g",
		"search.filter.user", "(uid={0})", "search.filter.group", "(x={1})", "group.search.filter.pattern", "uid,userDN", "search.attr.member", "m",
		"search.attr.memberof", "mo", "search.attr.group.name", "n", "search.group.hierarchy.levels", "2", "posix.attr.uid.name", "u", "posix.attr.gid.name", "g",
		"conversion.rule", "TO_LOWER", "connection.timeout.ms", "1", "read.timeout.ms", "-1", "directory.search.timeout", "3", "num.attempts", "4",
		"num.attempts.before.failover", "0", "ctx.factory.class", "com.sun.jndi.ldap.LdapCtxFactory")
	groups := read(t, r34, append(kv, keyMapping, hadoopClass+"RuleBasedLdapGroupsMapping")...).Authorization.Groups
	want := &hadoopconf.LDAP{
		Servers: []hadoopconf.LDAPServer{{Address: "a:636", TLS: true}, {Address: "b:3269", TLS: true, Root: "dc=x"}, {Address: "[::1]:636", TLS: true}},
		TLS: hadoopconf.HTTPSClient{HostnameVerifier: "STRICT", KeyOptional: true, TrustStore: hadoopconf.KeyStore{Location: "/t", Type: "jks", Password: "tp"},
			KeyStore: hadoopconf.KeyStore{Location: "/k", Type: "jks", Password: "kp"}},
		BindUsers: []hadoopconf.LDAPUser{{Name: "cn=r", Password: " p "}}, UserBase: "dc=x", GroupBase: "ou=g",
		UserFilter: commandLineSetting(keyLDAP+"search.filter.user", "(uid={0})"), GroupFilter: commandLineSetting(keyLDAP+"search.filter.group", "(x={1})"),
		FilterArguments: []string{"uid", "userDN"}, NestingLevels: 2, Conversion: hadoopconf.ToLower, Member: "m", MemberOf: "mo", GroupName: "n", UID: "u", GID: "g",
		ConnectTimeout: time.Millisecond, SearchTimeout: 3 * time.Millisecond, Attempts: 4, AttemptsBeforeFailover: 1,
	}
	if diff := cmp.Diff([]hadoopconf.GroupSource{{LDAP: want}}, groups.Sources, cmpopts.IgnoreFields(hadoopconf.KeyStore{}, "Key", "Source")); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
	if err := groups.Sources[0].LDAP.TLS.KeyStore.Error(os.ErrInvalid); !strings.Contains(err.Error(), keyLDAP+"ssl.keystore.password.file") {
		t.Errorf("the remedy for a keystore: %v", err)
	}
	if got := read(t, r34, kv...).Authorization.Groups.Sources[0].LDAP.Conversion; got != hadoopconf.NoConversion {
		t.Errorf("LdapGroupsMapping has the rule %s", got)
	}
	list := read(t, r34, withLDAP("url", "ldap://a/dc=x,dc=y,ldap://b/dc=x,dc=z ldap://c", "num.attempts", "1")...).Authorization.Groups.Sources[0].LDAP
	if list.Attempts != 2 ||
		!slices.Equal(list.Servers, []hadoopconf.LDAPServer{{Address: "a:389", Root: "dc=x,dc=y"}, {Address: "b:389", Root: "dc=x,dc=z"}, {Address: "c:389"}}) {
		t.Errorf("URLs with commas and spaces: %+v, %d attempts", list.Servers, list.Attempts)
	}
}

// TestKey_LDAPStoresOfJVM: if Hadoop's LDAP store keys do not apply, the javax.net.ssl system properties are used.
func TestKey_LDAPStoresOfJVM(t *testing.T) {
	j, _, err := hadoopconf.ReadJournalNode(mustLoad(t, hadoopconf.Options{Defines: definesWithEditsDir(withLDAP("url", "ldaps://a", "ssl.truststore", "/needs-ssl")),
		System: map[string]string{"javax.net.ssl.trustStore": "/t", "javax.net.ssl.trustStorePassword": "p"}}))
	if err != nil {
		t.Fatal(err)
	}
	if got := j.Authorization.Groups.Sources[0].LDAP.TLS.TrustStore; got.Location != "/t" || got.Password != "p" {
		t.Errorf("got %+v", got)
	}
}

// TestKey_LDAPPasswords: the bind password comes from the credential alias, the password key, or the password file, in
// that order of precedence.
func TestKey_LDAPPasswords(t *testing.T) {
	store, err := filepath.Abs("../keystore/testdata/hadoop-3.4.2.jceks")
	if err != nil {
		t.Fatal(err)
	}
	file := secretFile(t, "filed\n")
	for want, kv := range map[string][]string{
		"[{u storepass}]": append(withLDAP("bind.user", "u", "bind.password.alias", "ssl.server.keystore.password", "bind.password", "clear"),
			keyProvider, "jceks://file"+store),
		"[{u clear}]": withLDAP("bind.user", "u", "bind.password.alias", "none", "bind.password", "clear", "bind.password.file", "/nowhere"),
		"[{u filed}]": append(withLDAP("bind.user", "u", "bind.password", "clear", "bind.password.file", file),
			"hadoop.security.credential.clear-text-fallback", "false"),
		"[{v filed}]": append(withLDAP("bind.user", "v", "bind.password.file", file), keyProvider, "jceks://hdfs/for-others.jceks"),
		"[{ }]":       withLDAP(),
		"[{a 1} {b filed}]": withLDAP("bind.user", "u", "bind.users", "x,y", "bind.users.x.bind.user", "a", "bind.users.x.bind.password", "1",
			"bind.users.y.bind.user", "b", "bind.users.y.bind.password.file", file),
	} {
		if got := fmt.Sprint(read(t, r34, kv...).Authorization.Groups.Sources[0].LDAP.BindUsers); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

// TestKey_LDAPOnlyIfNeeded: the LDAP keys and files are read only if an ACL in effect names a group.
func TestKey_LDAPOnlyIfNeeded(t *testing.T) {
	secret := secretFile(t, "password")
	base := kerberos(append(withLDAP("bind.user", "u", "bind.password.file", secret), keyACL, "hdfs", "hadoop.proxyuser.hive.groups", "*",
		"security.interqjournal.service.protocol.acl", "hdfs *", "security.service.authorization.default.acl", " not-in-use")...)
	reads := func(more ...string) (read bool) {
		t.Helper()
		c := mustLoad(t, hadoopconf.Options{Defines: definesWithEditsDir(slices.Concat(base, more)), ReadFile: func(name string) ([]byte, error) {
			read = read || name == secret
			return os.ReadFile(name)
		}})
		if _, _, err := hadoopconf.ReadJournalNode(c); err != nil {
			t.Fatal(err)
		}
		return read
	}
	if reads(keyLDAP+"num.attempts", "many") || reads(keyAuthorization, "false", keyACL, " admins") {
		t.Error("the password was read without need")
	}
	for _, list := range []string{keyACL, "security.service.authorization.default.acl.blocked", "dfs.cluster.administrators", "hadoop.proxyuser.hive.groups"} {
		if !reads(list, "ann staff") {
			t.Errorf("the password was not read for %s", list)
		}
	}
}

// TestKey_LDAPErrors: an LDAP setting that prevents the Java JournalNode from starting is an error if a protocol ACL
// names a group, and a warning if only other ACLs do.
func TestKey_LDAPErrors(t *testing.T) {
	for _, c := range [][3]string{
		{"url", "", "not configured"},
		{"bind.password.file", "/nowhere", "Could not read password file"},
		{"bind.users", "a", "not configured for user: a"},
		{"search.group.hierarchy.levels", "many", ""},
	} {
		kv := withLDAP("bind.user", "u", c[0], c[1])
		_, _, err := tryRead(t, r34, kv...)
		wantKeyError(t, err, keyLDAP+c[0], c[1], c[2], false)
		j, warnings, err := tryRead(t, r34, append(kv, keyACL, "hdfs", "dfs.cluster.administrators", " hdfs", "hadoop.proxyuser.hive.groups", "users")...)
		wantWarning(t, warnings, err, keyLDAP+c[0], c[1], "not looked up in LDAP")
		if len(j.Authorization.Groups.Sources) > 0 {
			t.Errorf("%s: LDAP is asked", c[0])
		}
	}
}

// TestKey_UnsupportedGroupMapping: a group mapping that only the Java JournalNode supports causes a warning, or
// prevents startup if an ACL blocks a group.
func TestKey_UnsupportedGroupMapping(t *testing.T) {
	for _, c := range []struct {
		key, value string
		sources    int
	}{
		{keyMapping, "com.acme.Groups", 0},
		{keyMapping, hadoopClass + "JniBasedUnixGroupsNetgroupMappingWithFallback", 0},
		{keyLDAP + "ctx.factory.class", "com.acme.Factory", 0},
		{keyLDAP + "conversion.rule", "to_title", 0},
		{keyLDAP + "url", "ldap:///dc=example", 0},
		{keyLDAP + "url", "ldap://a/dc=example,b", 1},
		{keyProvider, "jceks://hdfs/ldap.jceks", 1},
	} {
		kv := append(withLDAP("bind.user", "u"), keyMapping, hadoopClass+"RuleBasedLdapGroupsMapping", c.key, c.value)
		j, warnings, err := tryRead(t, r34, kv...)
		wantWarning(t, warnings, err, c.key, c.value, "only through a group in "+keyACL+" are denied")
		if got := len(j.Authorization.Groups.Sources); got != c.sources {
			t.Errorf("%s: %d sources", c.value, got)
		}
		_, _, err = tryRead(t, r34, append(kv, keyACL+".blocked", " banned")...)
		wantKeyError(t, err, c.key, c.value, "cannot deny access to the groups listed in "+keyACL+".blocked;", true)
		if _, warnings, err := tryRead(t, r34, append(kv, keyACL, "hdfs")...); err != nil || len(warningsFor(warnings, c.key)) > 0 {
			t.Errorf("%s, and no list names a group: %v, %v", c.value, warnings, err)
		}
	}
}

// TestKey_GroupProviders: a provider's own keys override the site-wide keys. Unless providers are combined, an
// unsupported provider disables all later providers.
func TestKey_GroupProviders(t *testing.T) {
	const provider = keyMapping + ".provider."
	dir := confDir(t, map[string]string{"core-site.xml": site(append(withLDAP(), keyMapping, hadoopClass+"CompositeGroupsMapping",
		provider+"shell", hadoopClass+"ShellBasedUnixGroupsMapping", provider+"null", hadoopClass+"NullGroupsMapping", provider+"acme", "com.acme.Groups",
		provider+"ad", hadoopClass+"LdapGroupsMapping", provider+"ad2", hadoopClass+"LdapGroupsMapping", provider+"ad2.ldap.url", "ldap://second")...)})
	for _, c := range [][3]string{
		{"ad2,null,shell,unset, ad,ad", "true", "second:389 system dc:389"},
		{"shell,acme,ad", "true", "system dc:389"},
		{"shell,null,ad2,acme,ad", "false", "system second:389"},
		{"", "true", ""},
	} {
		groups := readIn(t, dir, keyMapping+".providers", c[0], keyMapping+".providers.combined", c[1]).Authorization.Groups
		var got []string
		for _, source := range groups.Sources {
			if source.LDAP == nil {
				got = append(got, "system")
			} else {
				got = append(got, source.LDAP.Servers[0].Address)
			}
		}
		if strings.Join(got, " ") != c[2] || groups.Combined != (c[1] == "true") {
			t.Errorf("%q: %q, combined %t", c, got, groups.Combined)
		}
	}
}

// TestKey_GroupMappingWithoutPackage: a group mapping class may be named without its package, as in the manual.
func TestKey_GroupMappingWithoutPackage(t *testing.T) {
	for _, class := range []string{"ShellBasedUnixGroupsMapping", "JniBasedUnixGroupsMapping", "JniBasedUnixGroupsMappingWithFallback", "LdapGroupsMapping"} {
		for _, keys := range [][]string{{keyMapping, class}, {keyMapping, "CompositeGroupsMapping", keyMapping + ".providers", "a", keyMapping + ".provider.a", class}} {
			if slices.Contains(keys, "a") && class == "LdapGroupsMapping" {
				keys = append(keys, keyMapping+".provider.a.ldap.url", "ldap://dc")
			}
			if got := read(t, r34, append(withLDAP(), keys...)...).Authorization.Groups.Sources; len(got) != 1 {
				t.Errorf("%q: %+v", keys, got)
			}
		}
	}
}
