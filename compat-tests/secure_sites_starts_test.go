package compat_test

import (
	"cmp"
	"crypto/tls"
	"encoding/base64"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/internal/config/keystore"
)

const hadoopSecurity = "org.apache.hadoop.security."

// unreachableLDAP configures an LDAP server that is not running.
var unreachableLDAP = hadoop.Properties{"hadoop.security.group.mapping.ldap.url": "ldap://localhost:389", "hadoop.security.group.mapping.ldap.num.attempts": "1"}

// TestSecure_GroupMappings: if no ACL names a group, gojn starts with an LDAP or composite group mapping and admits the
// same users as the Java JournalNode.
func TestSecure_GroupMappings(t *testing.T) {
	runIsolated(t, releases{Long: "3.4.2"}, "kerberos", func(p *isolatedSite) {
		nodes := []*isolatedNode{p.node(1, hadoop.Ours, nil), p.node(2, hadoop.Java, nil)}
		alice, bob, carol := p.user("alice"), p.user("bob"), p.user("carol")
		for _, class := range []string{"LdapGroupsMapping", "CompositeGroupsMapping"} {
			const key = "hadoop.security.group.mapping"
			settings := aclOnlyKeys.With(unreachableLDAP, hadoop.Properties{key: hadoopSecurity + class, key + ".providers": "shell,ad",
				key + ".provider.shell": hadoopSecurity + "ShellBasedUnixGroupsMapping", key + ".provider.ad": hadoopSecurity + "LdapGroupsMapping",
				"security.qjournal.service.protocol.acl": "alice,bob", "security.qjournal.service.protocol.acl.blocked": "bob",
				"dfs.cluster.administrators": "alice", "hadoop.proxyuser.hive.groups": "*", "hadoop.proxyuser.hive.hosts": "*"})
			for _, n := range nodes {
				p.configure(n, settings)
			}
			p.start(nodes...)
			p.checkAdmission(nodes, alice, true)
			p.checkAdmission(nodes, bob, false)
			p.checkAdmission(nodes, carol, false)
			for _, n := range nodes {
				p.wantHTTPStatus(http.StatusOK, n, "/jmx?qry=a:b=c", alice)
				p.wantHTTPStatus(http.StatusForbidden, n, "/jmx?qry=a:b=c", bob)
			}
		}
	})
}

// TestSecure_Knox: with Knox's handler, gojn and the Java JournalNode use Kerberos for clients other than browsers,
// accept each other's cookies, and download from each other.
func TestSecure_Knox(t *testing.T) {
	runIsolated(t, releases{Long: "3.4.2"}, hadoopSecurity+"authentication.server.JWTRedirectAuthenticationHandler", func(p *isolatedSite) {
		signer := must(keystore.ReadKeys(must(os.ReadFile(p.keyStorePath("chain.jks")))(t), "storepass", ""))(t)[0]
		nodes := p.startBothKinds(hadoop.Properties{
			"hadoop.http.filter.initializers":                        hadoopSecurity + "AuthenticationFilterInitializer",
			"hadoop.http.authentication.authentication.provider.url": "https://localhost:8443/gateway/knoxsso/api/v1/websso",
			"hadoop.http.authentication.public.key.pem":              base64.StdEncoding.EncodeToString(signer.Certificate[0]),
			"hadoop.http.authentication.signature.secret.file":       p.file("secret", "only for tests"),
		})
		ours, java := nodes[0], nodes[1]
		p.format(nodes...)
		p.write(1, nodes...)
		alice := p.user("alice")
		for _, n := range nodes {
			p.wantHTTPStatus(http.StatusUnauthorized, n, "/jmx", nil)
			p.wantHTTPStatus(http.StatusOK, n, "/jmx", alice)
			p.wantHTTPStatus(http.StatusUnauthorized, n, segmentURLPath(1)+"&user.name=hdfs", nil)
			p.wantHTTPStatus(http.StatusForbidden, n, segmentURLPath(1), alice)
			cookie := p.wantHTTPStatus(http.StatusOK, n, segmentURLPath(1), p.nameNode).cookie
			for _, other := range nodes {
				p.wantHTTPStatus(http.StatusOK, other, segmentURLPath(1), nil, "Cookie", cookie)
				p.wantHTTPStatus(http.StatusOK, other, "/jmx", nil, "Cookie", cookie, "User-Agent", "Mozilla/5.0")
			}
		}
		p.wantHTTPStatus(http.StatusFound, java, "/jmx", nil, "User-Agent", "Mozilla/5.0")
		p.wantHTTPStatus(http.StatusUnauthorized, ours, "/jmx", nil, "User-Agent", "Mozilla/5.0")
		p.write(2, java)
		check(t, p.download(ours, java, 2))
		p.write(3, ours)
		check(t, p.download(java, ours, 3))
	})
}

// TestSecure_KeyStores: gojn serves HTTPS with the same PKCS12 stores and to the same clients as the Java JournalNode.
// Where Java starts but fails every handshake, gojn serves if it can read the store, and otherwise does not start.
func TestSecure_KeyStores(t *testing.T) {
	runIsolated(t, releases{Long: "3.4.2"}, "simple", func(p *isolatedSite) {
		nodes := []*isolatedNode{p.node(1, hadoop.Ours, nil), p.node(2, hadoop.Java, nil)}
		keysOf := func(store string) []tls.Certificate {
			return must(keystore.ReadKeys(must(os.ReadFile(p.keyStorePath(store)))(t), "storepass", ""))(t)
		}
		// outcome describes which of two clients n serves: one whose certificate the CA has signed, and one with a
		// self-signed certificate.
		outcome := func(n *isolatedNode) string {
			if !p.awaitStartup(n) {
				return "no start"
			}
			var served []string
			for _, client := range [][2]string{{"signed", "chain.jks"}, {"stranger", "ec.jks"}} {
				p.tls.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &keysOf(client[1])[0], nil }
				if got := p.get(n, "/jmx?qry=a:b=c", nil); got.status == http.StatusOK {
					served = append(served, client[0])
				}
			}
			return "serves " + cmp.Or(strings.Join(served, ", "), "nobody")
		}
		const all, signed, nobody, ends = "serves signed, stranger", "serves signed", "serves nobody", "no start"
		password, keyPassword := []string{"keystore.password", "storepass"}, []string{"keystore.keypassword", "storepass"}
		for _, c := range []struct {
			name, keys, trust, needAuth string
			passwords                   []string
			ours, java                  string
		}{
			{"two keys; authorities without a password", "two.p12", "trust-nomac.p12", "true", password, signed, signed},
			{"key and authority in one", "trusting.p12", "trusting.p12", "true", append(password, "truststore.password", "storepass"), signed, signed},
			{"only the key has a password; that of unused authorities is missing", "chain-nomac.p12", "trust.p12", "false", keyPassword, all, all},
			{"the password of needed authorities is missing", "chain.p12", "trust.p12", "true", password, ends, nobody},
			{"an empty password", "empty.p12", "", "false", []string{"keystore.password", ""}, all, nobody},
			{"nothing encrypted, no password", "clear.p12", "", "false", nil, all, nobody},
			{"the password is missing", "chain.p12", "", "false", nil, ends, ends},
			{"only the key's password is given", "chain.p12", "", "false", keyPassword, ends, nobody},
		} {
			server := append([]string{"keystore.location", p.keyStorePath(c.keys), "keystore.type", "pkcs12"}, c.passwords...)
			if c.trust != "" {
				server = append(server, "truststore.location", p.keyStorePath(c.trust), "truststore.type", "pkcs12")
			}
			for _, n := range nodes {
				p.configureHTTPS(n, hadoop.Properties{"dfs.client.https.need-auth": c.needAuth}, server...)
				if c.trust == "trust.p12" { // Omit the password of the client's trust store too.
					client := siteText("ssl.client.truststore.location", p.keyStorePath(c.trust), "ssl.client.truststore.type", "pkcs12")
					check(t, os.WriteFile(filepath.Join(n.ConfDir(), "ssl-client.xml"), []byte(client), 0o644))
				}
				p.launch(n)
			}
			for i, want := range []string{c.ours, c.java} {
				if got := outcome(nodes[i]); got != want {
					t.Errorf("%s, %s: %s, want %s\n%s", c.name, nodes[i].Name, got, want, nodes[i].Tail(10))
				}
			}
		}
	})
}
