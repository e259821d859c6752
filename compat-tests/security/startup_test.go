package security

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
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/isolated"
	"gojn/internal/config/keystore"
)

// unreachableLDAP configures an LDAP server that is not running.
var unreachableLDAP = hadoop.Properties{
	"hadoop.security.group.mapping.ldap.url":          "ldap://localhost:389",
	"hadoop.security.group.mapping.ldap.num.attempts": "1",
}

// TestSecure_GroupMappings: if no ACL names a group, gojn starts with an LDAP or composite group mapping and admits the
// same users as the Java JournalNode.
func TestSecure_GroupMappings(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "kerberos", func(p *isolated.Site) {
		nodes := []*isolated.Node{p.Node(1, hadoop.Ours, nil), p.Node(2, hadoop.Java, nil)}
		alice, bob, carol := p.User("alice"), p.User("bob"), p.User("carol")
		for _, class := range []string{"LdapGroupsMapping", "CompositeGroupsMapping"} {
			const key = "hadoop.security.group.mapping"
			settings := aclOnlyKeys.With(unreachableLDAP, hadoop.Properties{
				key:                                      harness.HadoopSecurity + class,
				key + ".providers":                       "shell,ad",
				key + ".provider.shell":                  harness.HadoopSecurity + "ShellBasedUnixGroupsMapping",
				key + ".provider.ad":                     harness.HadoopSecurity + "LdapGroupsMapping",
				"security.qjournal.service.protocol.acl": "alice,bob",
				"security.qjournal.service.protocol.acl.blocked": "bob",
				"dfs.cluster.administrators":                     "alice",
				"hadoop.proxyuser.hive.groups":                   "*",
				"hadoop.proxyuser.hive.hosts":                    "*",
			})
			for _, n := range nodes {
				p.Configure(n, settings)
			}
			p.Start(nodes...)
			p.CheckAdmission(nodes, alice, true)
			p.CheckAdmission(nodes, bob, false)
			p.CheckAdmission(nodes, carol, false)
			for _, n := range nodes {
				p.WantHTTPStatus(http.StatusOK, n, "/jmx?qry=a:b=c", alice)
				p.WantHTTPStatus(http.StatusForbidden, n, "/jmx?qry=a:b=c", bob)
			}
		}
	})
}

// TestSecure_Knox: with Knox's handler, gojn and the Java JournalNode use Kerberos for clients other than browsers,
// accept each other's cookies, and download from each other.
func TestSecure_Knox(t *testing.T) {
	handler := harness.HadoopSecurity + "authentication.server.JWTRedirectAuthenticationHandler"
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, handler, func(p *isolated.Site) {
		signer := must(keystore.ReadKeys(must(os.ReadFile(p.KeyStorePath("chain.jks")))(t), "storepass", ""))(t)[0]
		nodes := p.StartBothKinds(hadoop.Properties{
			"hadoop.http.filter.initializers":                        harness.HadoopSecurity + "AuthenticationFilterInitializer",
			"hadoop.http.authentication.authentication.provider.url": "https://localhost:8443/gateway/knoxsso/api/v1/websso",
			"hadoop.http.authentication.public.key.pem":              base64.StdEncoding.EncodeToString(signer.Certificate[0]),
			"hadoop.http.authentication.signature.secret.file":       p.File("secret", "only for tests"),
		})
		ours, java := nodes[0], nodes[1]
		p.Format(nodes...)
		p.Write(1, nodes...)
		alice := p.User("alice")
		for _, n := range nodes {
			p.WantHTTPStatus(http.StatusUnauthorized, n, "/jmx", nil)
			p.WantHTTPStatus(http.StatusOK, n, "/jmx", alice)
			p.WantHTTPStatus(http.StatusUnauthorized, n, isolated.SegmentURLPath(1)+"&user.name=hdfs", nil)
			p.WantHTTPStatus(http.StatusForbidden, n, isolated.SegmentURLPath(1), alice)
			cookie := p.WantHTTPStatus(http.StatusOK, n, isolated.SegmentURLPath(1), p.NameNode).Cookie
			for _, other := range nodes {
				p.WantHTTPStatus(http.StatusOK, other, isolated.SegmentURLPath(1), nil, "Cookie", cookie)
				p.WantHTTPStatus(http.StatusOK, other, "/jmx", nil, "Cookie", cookie, "User-Agent", "Mozilla/5.0")
			}
		}
		p.WantHTTPStatus(http.StatusFound, java, "/jmx", nil, "User-Agent", "Mozilla/5.0")
		p.WantHTTPStatus(http.StatusUnauthorized, ours, "/jmx", nil, "User-Agent", "Mozilla/5.0")
		p.Write(2, java)
		check(t, p.Download(ours, java, 2))
		p.Write(3, ours)
		check(t, p.Download(java, ours, 3))
	})
}

// TestSecure_KeyStores: gojn serves HTTPS with the same PKCS12 stores and to the same clients as the Java JournalNode.
// Where Java starts but fails every handshake, gojn serves if it can read the store, and otherwise does not start.
func TestSecure_KeyStores(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "simple", func(p *isolated.Site) {
		nodes := []*isolated.Node{p.Node(1, hadoop.Ours, nil), p.Node(2, hadoop.Java, nil)}
		keysOf := func(store string) []tls.Certificate {
			return must(keystore.ReadKeys(must(os.ReadFile(p.KeyStorePath(store)))(t), "storepass", ""))(t)
		}
		// outcome describes which of two clients n serves: one whose certificate the CA has signed, and one with a
		// self-signed certificate.
		outcome := func(n *isolated.Node) string {
			if !p.AwaitStartup(n) {
				return "no start"
			}
			var served []string
			for _, client := range [][2]string{{"signed", "chain.jks"}, {"stranger", "ec.jks"}} {
				p.TLS.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
					return &keysOf(client[1])[0], nil
				}
				if got := p.Get(n, "/jmx?qry=a:b=c", nil); got.Status == http.StatusOK {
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
			{"key and authority in one", "trusting.p12", "trusting.p12", "true",
				append(password, "truststore.password", "storepass"), signed, signed},
			{"only the key has a password; that of unused authorities is missing",
				"chain-nomac.p12", "trust.p12", "false", keyPassword, all, all},
			{"the password of needed authorities is missing", "chain.p12", "trust.p12", "true", password, ends, nobody},
			{"an empty password", "empty.p12", "", "false", []string{"keystore.password", ""}, all, nobody},
			{"nothing encrypted, no password", "clear.p12", "", "false", nil, all, nobody},
			{"the password is missing", "chain.p12", "", "false", nil, ends, ends},
			{"only the key's password is given", "chain.p12", "", "false", keyPassword, ends, nobody},
		} {
			server := append([]string{"keystore.location", p.KeyStorePath(c.keys), "keystore.type", "pkcs12"}, c.passwords...)
			if c.trust != "" {
				server = append(server, "truststore.location", p.KeyStorePath(c.trust), "truststore.type", "pkcs12")
			}
			for _, n := range nodes {
				p.ConfigureHTTPS(n, hadoop.Properties{"dfs.client.https.need-auth": c.needAuth}, server...)
				if c.trust == "trust.p12" { // Omit the password of the client's trust store too.
					client := harness.SiteText("ssl.client.truststore.location", p.KeyStorePath(c.trust),
						"ssl.client.truststore.type", "pkcs12")
					check(t, os.WriteFile(filepath.Join(n.ConfDir(), "ssl-client.xml"), []byte(client), 0o644))
				}
				p.Launch(n)
			}
			for i, want := range []string{c.ours, c.java} {
				if got := outcome(nodes[i]); got != want {
					t.Errorf("%s, %s: %s, want %s\n%s", c.name, nodes[i].Name, got, want, nodes[i].Tail(10))
				}
			}
		}
	})
}
