package hadoopconf_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"gojn/internal/base/compat"
	"gojn/internal/config/hadoopconf"
)

const (
	keyAuthorization = "hadoop.security.authorization"
	keyQJournalACL   = "security.qjournal.service.protocol.acl"
)

// TestKey_Authorization: the protocol ACLs are read if and only if hadoop.security.authorization is true.
func TestKey_Authorization(t *testing.T) {
	for _, value := range []string{"false", "yes", ""} { // Configuration.getBoolean: the default
		if a := read(t, r34, keyAuthorization, value, keyQJournalACL, "x").Authorization; !cmp.Equal(a, hadoopconf.Authorization{}) {
			t.Errorf("%q: %+v", value, a)
		}
	}
	for r, services := range map[compat.Release]int{r34: 2, r27: 1} {
		if a := read(t, r, keyAuthorization, " True ").Authorization; !a.Enabled || a.Release != r || len(a.Services) != services {
			t.Errorf("%v: %+v", r, a)
		}
	}
	// 2.7 would compare users with the principal.
	const principal = "dfs.namenode.kerberos.principal"
	read(t, r34, keyAuthorization, "true", principal, "nn/_HOST@X")
	read(t, r27, principal, "nn/_HOST@X")
	_, _, err := tryRead(t, r27, keyAuthorization, "true", principal, "nn/_HOST@X")
	wantKeyError(t, err, principal, "nn/_HOST@X", "Hadoop 2 accepts only clients that log in as this principal", true)
}

// TestKey_ServiceLists: a protocol without its own ACL or host list uses the default one
// (ServiceAuthorizationManager.refreshWithLoadedConfiguration).
func TestKey_ServiceLists(t *testing.T) {
	lists := func(keys ...string) [2][4]string {
		t.Helper()
		var got [2][4]string
		for i, s := range read(t, r34, append(keys, keyAuthorization, "true")...).Authorization.Services {
			got[i] = [4]string{s.ACL.Value, s.BlockedACL.Value, s.Hosts.Value, s.BlockedHosts.Value}
		}
		return got
	}
	const inter, q, def = "security.interqjournal.service.protocol.", "security.qjournal.service.protocol.",
		"security.service.authorization.default."
	for _, c := range []struct {
		keys []string
		want [2][4]string
	}{
		{nil, [2][4]string{{"*", "", "*", ""}, {"*", "", "*", ""}}},
		{[]string{def + "acl", " ", def + "acl.blocked", "b", def + "hosts", "h", def + "hosts.blocked", "x"},
			[2][4]string{{" ", "b", "h", "x"}, {" ", "b", "h", "x"}}},
		{[]string{def + "acl", "d", q + "acl", " u g", q + "hosts.blocked", "x"},
			[2][4]string{{"d", "", "*", ""}, {" u g", "", "*", "x"}}},
		{[]string{inter + "acl", "a", inter + "acl.blocked", "b", inter + "hosts", "c", inter + "hosts.blocked", "d"},
			[2][4]string{{"a", "b", "c", "d"}, {"*", "", "*", ""}}},
	} {
		if diff := cmp.Diff(c.want, lists(c.keys...)); diff != "" {
			t.Errorf("%q: -want +got\n%s", c.keys, diff)
		}
	}
}

// TestPolicyFile: the policy file, which HADOOP_POLICYFILE can name, overrides the other files but not -D. A missing
// policy file causes a warning, because nothing else would reveal that anyone may connect.
func TestPolicyFile(t *testing.T) {
	dir := confDir(t, map[string]string{
		"core-site.xml": site(keyAuthorization, "true", keyQJournalACL, "core"),
		"hdfs-site.xml": site(keyQJournalACL, "hdfs", "dfs.journalnode.edits.dir", "/data"),
		"hadoop-policy.xml": site(keyQJournalACL, "policy", "hadoop.user.group.static.mapping.overrides", "ann=admins",
			"hadoop.security.group.mapping", "com.acme.Groups"), // the latter two have no effect there
		"other.xml":  site(keyQJournalACL, "other"),
		"broken.xml": "<configuration>",
	})
	for _, c := range []struct {
		name, file, set, want string
		warned                bool
	}{
		{name: "the usual one", want: "policy"},
		{name: "another one", file: "other.xml", want: "other"},
		{name: "-D", set: "line", want: "line"},
		{name: "none", file: "none.xml", want: "hdfs", warned: true},
		{name: "an absolute one", file: dir + "/other.xml", want: "hdfs", warned: true},
	} {
		o := hadoopconf.Options{ConfDir: dir, Env: func(name string) (string, bool) { return c.file, name == "HADOOP_POLICYFILE" }}
		if c.set != "" {
			o.Defines = defines(keyQJournalACL, c.set)
		}
		j, warnings, err := hadoopconf.ReadJournalNode(mustLoad(t, o))
		if err != nil {
			t.Fatal(err)
		}
		if got := j.Authorization.Services[1].ACL; got.Value != c.want || got.Source == "" {
			t.Errorf("%s: %+v", c.name, got)
		}
		if _, mapped := j.Authorization.Groups.Static["ann"]; mapped {
			t.Errorf("%s: the policy file decides on groups", c.name)
		}
		if got := len(warningsFor(warnings, keyAuthorization)); (got == 1) != c.warned || len(warnings) != got {
			t.Errorf("%s: %v", c.name, warnings)
		}
	}
	c := mustLoad(t, hadoopconf.Options{ConfDir: dir, System: map[string]string{"hadoop.policy.file": "broken.xml"}})
	if _, _, err := hadoopconf.ReadJournalNode(c); err == nil {
		t.Error("a policy that is not XML was read")
	}
}

// TestKey_GroupCacheAndTimeout: the group cache lifetimes and the lookup timeout are configurable, and an unusable
// value selects the default with a warning.
func TestKey_GroupCacheAndTimeout(t *testing.T) {
	groups := func(keys ...string) hadoopconf.GroupMapping {
		t.Helper()
		return read(t, r34, append(keys, keyAuthorization, "true")...).Authorization.Groups
	}
	const cache, negative, timeout = "hadoop.security.groups.cache.secs", "hadoop.security.groups.negative-cache.secs",
		"hadoop.security.groups.shell.command.timeout"
	if g := groups(); g.CacheTime != 300*time.Second || g.NegativeCacheTime != 30*time.Second || g.Timeout != 0 {
		t.Errorf("the defaults are %+v", g)
	}
	if g := groups(cache, "7", negative, "-1", timeout, "2s"); g.CacheTime != 7*time.Second || g.NegativeCacheTime != 0 ||
		g.Timeout != 2*time.Second {
		t.Errorf("got %+v", g)
	}
	if g := groups(timeout, "1h"); g.Timeout != time.Hour {
		t.Errorf("an hour: %v", g.Timeout)
	}
	if g := groups(timeout, "500"); g.Timeout != 500*time.Millisecond {
		t.Errorf("500: %v", g.Timeout)
	}
	_, warnings, err := tryRead(t, r34, keyAuthorization, "true", cache, "0")
	wantWarning(t, warnings, err, cache, "0", "must be at least 1: the default 300 applies")
	_, warnings, err = tryRead(t, r34, keyAuthorization, "true", timeout, "soon")
	wantWarning(t, warnings, err, timeout, "soon", "not a duration")
}

// TestKey_StaticGroups: static groups are split as in Java, without trimming (Groups.parseStaticMapping).
func TestKey_StaticGroups(t *testing.T) {
	const key = "hadoop.user.group.static.mapping.overrides"
	for value, want := range map[string]map[string][]string{
		"dr.who=;":         {"dr.who": nil},
		"":                 {},
		"a=b,c;d=;e":       {"a": {"b", "c"}, "d": nil, "e": nil},
		";;a==b,,c;":       {"a": {"b", "c"}},
		" a= b":            {" a": {" b"}},
		"a=x;a=y":          {"a": {"y"}},
		"hdfs=supergroup;": {"hdfs": {"supergroup"}},
	} {
		got := read(t, r34, keyAuthorization, "true", key, value).Authorization.Groups.Static
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%q: -want +got\n%s", value, diff)
		}
	}
	for _, value := range []string{"a=b=c", "="} {
		_, _, err := tryRead(t, r34, keyAuthorization, "true", key, value)
		wantKeyError(t, err, key, value, "not of the form user=group1,group2", false)
	}
}

// TestKey_ProxyUser: hadoop.proxyuser.<user>.* specifies whom a user may impersonate and from which hosts
// (DefaultImpersonationProvider.init).
func TestKey_ProxyUser(t *testing.T) {
	const hive, dotted, mapping = "hadoop.proxyuser.hive.", "hadoop.proxyuser.a.b.", "hadoop.security.group.mapping"
	for _, r := range []compat.Release{r27, r34} {
		for _, secure := range []bool{false, true} {
			kv := []string{hive + "hosts", " h1,h2 ", hive + "groups", "*", dotted + "users", "ann", hive + "color", "red", "hadoop.proxyuser.hosts", "h"}
			if secure {
				kv = kerberos(kv...)
			}
			j, warnings, err := tryRead(t, r, kv...)
			if err != nil || len(warnings) != 0 {
				t.Fatalf("%v: warnings %v, error %v", r, warnings, err)
			}
			want := hadoopconf.Authorization{Release: r, ProxyUsers: map[string]hadoopconf.ProxyUser{
				"hive": {Hosts: commandLineSetting(hive+"hosts", "h1,h2"), Groups: commandLineSetting(hive+"groups", "*")}, "a.b": {Users: commandLineSetting(dotted+"users", "ann")}}}
			if diff := cmp.Diff(want, j.Authorization); diff != "" {
				t.Errorf("%v: -want +got\n%s", r, diff)
			}
		}
	}
	// Groups are only looked up for a list that names some.
	if g := read(t, r34, hive+"groups", "users").Authorization.Groups; g.CacheTime != 5*time.Minute {
		t.Errorf("groups are looked up by %+v", g)
	}
	read(t, r34, hive+"groups", "*", mapping, "com.acme.Groups")
	_, warnings, err := tryRead(t, r34, hive+"groups", "users", mapping, "com.acme.Groups")
	wantWarning(t, warnings, err, mapping, "com.acme.Groups", "not supported")
}
