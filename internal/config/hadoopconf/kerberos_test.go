package hadoopconf_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gojn/internal/base/compat"
	"gojn/internal/config/hadoopconf"
)

const (
	keyAuthentication = "hadoop.security.authentication"
	keyPrincipal      = "dfs.journalnode.kerberos.principal"
	keyKeytab         = "dfs.journalnode.keytab.file"
	keyNameNode       = "dfs.namenode.kerberos.principal"
	keyRPCAddress     = "dfs.namenode.rpc-address"
	keySpnego         = "dfs.journalnode.kerberos.internal.spnego.principal"
	keyHTTPAuth       = "hadoop.http.authentication."
	keyRequiresAdmin  = "hadoop.security.instrumentation.requires.admin"
)

// kerberos returns the minimal keys and values that enable Kerberos, followed by kv.
func kerberos(kv ...string) []string {
	return append([]string{keyAuthentication, "kerberos", keyPrincipal, "jn/_HOST@X", keyKeytab, "/jn.keytab"}, kv...)
}

// commandLineSetting returns the Setting that results from passing key and value with -D.
func commandLineSetting(key, value string) hadoopconf.Setting {
	return hadoopconf.Setting{Key: key, Value: value, Source: "from command line"}
}

// TestKey_Authentication: -D cannot disable Kerberos if a site file enables it (SecurityUtil.getAuthenticationMethod).
func TestKey_Authentication(t *testing.T) {
	for _, r := range []compat.Release{r27, r34} {
		for value, secure := range map[string]bool{"simple": false, "SIMPLE": false, "kerberos": true, "Kerberos": true} {
			if got := read(t, r, append(kerberos(), keyAuthentication, value)...).Security; got.Kerberos != secure || !secure && !cmp.Equal(got, hadoopconf.Security{}) {
				t.Errorf("%v, %s: %+v", r, value, got)
			}
		}
		for _, value := range []string{"token", ""} {
			_, _, err := tryRead(t, r, keyAuthentication, value)
			wantKeyError(t, err, keyAuthentication, value, "Invalid attribute value for hadoop.security.authentication of "+value, false)
		}
	}
	// UserGroupInformation reads the site files only, so -D must not open a closed node.
	for inFile, onLine := range map[string]string{"kerberos": "simple", "simple": "kerberos"} {
		dir := confDir(t, map[string]string{"core-site.xml": site(keyAuthentication, inFile)})
		c := mustLoad(t, hadoopconf.Options{ConfDir: dir, Defines: defines(kerberos(keyAuthentication, onLine)...)})
		if j, _, err := hadoopconf.ReadJournalNode(c); err != nil || !j.Security.Kerberos {
			t.Errorf("%s in core-site.xml, -D %s: %v", inFile, onLine, err)
		}
	}
	dir := confDir(t, map[string]string{"core-site.xml": site(keyAuthentication, "none")})
	_, _, err := hadoopconf.ReadJournalNode(mustLoad(t, hadoopconf.Options{ConfDir: dir, Defines: defines(keyAuthentication, "simple")}))
	wantKeyError(t, err, keyAuthentication, "none", "core-site.xml:3", false)
}

// TestKey_Security: with Kerberos, a node requires a principal and a keytab, and principal names must be well formed.
func TestKey_Security(t *testing.T) {
	type security = hadoopconf.Security
	ha := []string{"dfs.nameservices", "ns1,ns2", "dfs.ha.namenodes.ns1", "a,b", keyRPCAddress + ".ns1.a", "h1:8020", keyRPCAddress + ".ns1.b", "h2",
		"fs.defaultFS", "hdfs://h3:9000"}
	const rules = "RULE:[2:$1@$0]([nj]n@X)s/.*/hdfs/\n    DEFAULT"
	for _, r := range []compat.Release{r27, r34} {
		plain := read(t, r, kerberos()...).Security
		want := security{Kerberos: true, Principal: commandLineSetting(keyPrincipal, "jn/_HOST@X"), Keytab: commandLineSetting(keyKeytab, "/jn.keytab"),
			Protection: []string{"authentication"}, OfferedProtection: []string{"authentication"}, AuthToLocal: hadoopconf.Setting{Key: "hadoop.security.auth_to_local"},
			AuthToLocalMechanism: map[compat.Release]string{r27: "mit", r34: "hadoop"}[r], Administrators: hadoopconf.Setting{Key: "dfs.cluster.administrators"},
			Web: plain.Web}
		if diff := cmp.Diff(want, plain); diff != "" {
			t.Errorf("%v: -want +got\n%s", r, diff)
		}
		for _, c := range []struct {
			set    []string
			change func(s *security)
		}{
			{[]string{keyPrincipal, " hdfs/h1.example.com@Y\n"}, func(s *security) { s.Principal = commandLineSetting(keyPrincipal, "hdfs/h1.example.com@Y") }},
			{[]string{keyPrincipal, "jn/_HOST"}, func(s *security) { s.Principal = commandLineSetting(keyPrincipal, "jn/_HOST") }}, // krb5.conf has the realm
			{[]string{"hadoop.rpc.protection", "Privacy , integrity,"}, func(s *security) {
				s.Protection, s.OfferedProtection = []string{"privacy", "integrity"}, []string{"privacy", "integrity"}
			}},
			{[]string{"hadoop.security.auth_to_local", "\n    " + rules + "\n"}, func(s *security) { s.AuthToLocal = commandLineSetting("hadoop.security.auth_to_local", rules) }},
			{[]string{"hadoop.security.auth_to_local.mechanism", "MIT"}, func(s *security) { s.AuthToLocalMechanism = "mit" }},
			// DFSUtil.getAllNnPrincipals.
			{[]string{keyNameNode, "nn/_HOST@X"}, func(s *security) { s.NameNodes = []hadoopconf.NameNode{{Principal: "nn/_HOST@X", Host: ""}} }},
			{append(slices.Clone(ha), keyNameNode, "nn/_HOST@X"),
				func(s *security) {
					s.NameNodes = []hadoopconf.NameNode{{Principal: "nn/_HOST@X", Host: "h1"}, {Principal: "nn/_HOST@X", Host: "h2"}, {Principal: "nn/_HOST@X", Host: "h3"}}
				}},
			{append(slices.Clone(ha), keyNameNode+".ns1", "n1/_HOST@X", keyNameNode+".ns1.b", "n2/h@X", keyRPCAddress, "h4:1", "dfs.internal.nameservices", "ns2"),
				func(s *security) {
					s.NameNodes = []hadoopconf.NameNode{{Principal: "n1/_HOST@X", Host: "h1"}, {Principal: "n2/h@X", Host: "h2"}}
				}},
			{[]string{"dfs.nameservices", "ns1", keyNameNode, "nn/_HOST@X", keyRPCAddress, "h4:1"},
				func(s *security) { s.NameNodes = []hadoopconf.NameNode{{Principal: "nn/_HOST@X", Host: "h4"}} }},
			{[]string{"dfs.nameservices", "ns1", keyNameNode, "nn/_HOST@X"}, func(s *security) { s.NameNodes = []hadoopconf.NameNode{{Principal: "nn/_HOST@X", Host: ""}} }},
		} {
			j, warnings, err := tryRead(t, r, kerberos(c.set...)...)
			if err != nil || len(warnings) > 0 {
				t.Errorf("%v, %q: warnings %v, error %v", r, c.set, warnings, err)
				continue
			}
			want := plain
			c.change(&want)
			if diff := cmp.Diff(want, j.Security); diff != "" {
				t.Errorf("%v, %q: -want +got\n%s", r, c.set, diff)
			}
		}
		for _, c := range []struct{ key, value, words string }{
			{keyKeytab, "", "Running in secure mode, but config doesn't have a keytab for key: dfs.journalnode.keytab.file"},
			{keyPrincipal, "", "requires a principal"},
			{keyPrincipal, "jn/_HOST@", "the realm is missing"},
			{keyPrincipal, "jn@X", "not of the form service/host@REALM"},
			{keyPrincipal, "jn", "not of the form service/host@REALM"},
			{keyPrincipal, "jn/_HOST @X", "not of the form"},
			{keyPrincipal, "jn/a/b@X", "not of the form"},
			{keyPrincipal, "_HOST/jn@X", "stands alone between / and @"},
			{keyPrincipal, "jn/_HOST.example.com@X", "stands alone between / and @"},
			{keyPrincipal, "jn/_host@X", "stands alone between / and @"},
			{keyNameNode, "nn/_HOST", "the realm is missing"},
			{"hadoop.rpc.protection", "privacy,auth-conf", "not a list of protection levels"},
			{"hadoop.rpc.protection", "integrity,,privacy", "not a list"},
			{"hadoop.rpc.protection", " , ", "not a list"},
			{"hadoop.rpc.protection", "", "not a list"},
		} {
			// The NameNodes' principal is read for two purposes, and what is wrong with it reported once.
			_, _, err := tryRead(t, r, kerberos("dfs.nameservices", "ns1,ns2", keyAuthorization, "true", c.key, c.value)...)
			wantKeyError(t, err, c.key, c.value, c.words, false)
			if strings.Contains(err.Error(), "\n") {
				t.Errorf("%s = %q: more than one error: %v", c.key, c.value, err)
			}
		}
		const resolver = "hadoop.security.saslproperties.resolver.class"
		_, _, err := tryRead(t, r, kerberos(resolver, "com.acme.Resolver")...)
		wantKeyError(t, err, resolver, "com.acme.Resolver", "not supported", true)
		read(t, r, resolver, "com.acme.Resolver", keyPrincipal, "jn", "hadoop.rpc.protection", "none") // not read
	}
	const mechanism = "hadoop.security.auth_to_local.mechanism"
	_, _, err := tryRead(t, r34, kerberos(mechanism, "heimdal")...)
	wantKeyError(t, err, mechanism, "heimdal", "set hadoop or mit", false)
	read(t, r27, kerberos(mechanism, "heimdal")...)

	// SecurityUtil.getKerberosInfo: who may use which protocol. Then a missing hadoop-policy.xml opens nothing.
	for principal, want := range map[string]int{"": 1, "nn/_HOST@X": 0} {
		_, warnings, err := tryRead(t, r34, kerberos(keyAuthorization, "true", keyNameNode, principal)...)
		if err != nil || len(warnings) != want {
			t.Errorf("principal %q: warnings %v, error %v", principal, warnings, err)
		}
	}
	for _, s := range read(t, r34, kerberos(keyAuthorization, "true", keyNameNode, "nn/_HOST@X")...).Authorization.Services {
		if want := map[bool]string{true: "jn/_HOST@X", false: "nn/_HOST@X"}[strings.HasSuffix(s.Protocol, ".InterQJournalProtocol")]; s.Client != want {
			t.Errorf("%s is for %q, want %q", s.Protocol, s.Client, want)
		}
	}
}

// TestKey_SaslResolver: IngressPortBasedResolver sets the protection levels of a listed RPC port, which default to
// privacy. As a client, the node also accepts those levels unless they are weaker than hadoop.rpc.protection allows.
func TestKey_SaslResolver(t *testing.T) {
	const class, ports, own = "hadoop.security.saslproperties.resolver.class", "ingress.port.sasl.configured.ports", "ingress.port.sasl.prop.8485"
	const plain, byPort = "org.apache.hadoop.security.SaslPropertiesResolver", "org.apache.hadoop.security.IngressPortBasedResolver"
	for _, r := range []compat.Release{r27, r34} {
		for _, c := range []struct {
			set               []string
			offered, accepted string
			warnings          int
		}{
			{[]string{class, plain, ports, "8485"}, "integrity", "integrity", 0},
			{[]string{ports, "8485"}, "integrity", "integrity", 0},
			{[]string{class, byPort}, "integrity", "integrity", 0},
			{[]string{class, byPort, ports, "8020", own, "privacy"}, "integrity", "integrity", 0},
			{[]string{class, " " + byPort, ports, "8020,, 8485"}, "privacy", "integrity,privacy", 0},
			{[]string{class, byPort, ports, "08485", own, "authentication"}, "privacy", "integrity,privacy", 0},
			{[]string{class, byPort, ports, "8485", own, "authentication,PRIVACY"}, "authentication,privacy", "integrity,privacy", 0},
			{[]string{class, byPort, ports, "8485", own, "authentication"}, "authentication", "integrity", 1},
		} {
			j, warnings, err := tryRead(t, r, kerberos(append(c.set, "hadoop.rpc.protection", "integrity")...)...)
			if err != nil || len(warnings) != c.warnings {
				t.Errorf("%v, %q: warnings %v, error %v", r, c.set, warnings, err)
			} else if s := j.Security; strings.Join(s.OfferedProtection, ",") != c.offered || strings.Join(s.Protection, ",") != c.accepted {
				t.Errorf("%v, %q: offers %q, accepts %q", r, c.set, s.OfferedProtection, s.Protection)
			}
		}
		_, _, err := tryRead(t, r, kerberos(class, byPort, ports, "8485;8020")...)
		wantKeyError(t, err, ports, "8485;8020", "is not a port", false)
		_, _, err = tryRead(t, r, kerberos(class, byPort, ports, "8485", own, "none")...)
		wantKeyError(t, err, own, "none", "not a list of protection levels", false)
	}
}
