package security

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/isolated"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/wire"
	"gojn/internal/config/keystore"
	"gojn/internal/security/kerberos"
)

// TestSecure_SaslResolvers: with the default and the port-based SASL resolver, gojn accepts the same protection levels
// as the Java JournalNode. gojn can also call peers of both kinds on a port that requires more than
// hadoop.rpc.protection.
func TestSecure_SaslResolvers(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "simple", func(p *isolated.Site) {
		const class = "hadoop.security.saslproperties.resolver.class"
		const ports, own = "ingress.port.sasl.configured.ports", "ingress.port.sasl.prop.8485"
		const byPort = harness.HadoopSecurity + "IngressPortBasedResolver"
		nodes := []*isolated.Node{p.Node(1, hadoop.Ours, nil), p.Node(2, hadoop.Java, nil)}
		var settings hadoop.Properties
		for _, c := range []struct {
			keys hadoop.Properties
			want kerberos.Protection
		}{
			{hadoop.Properties{class: harness.HadoopSecurity + "SaslPropertiesResolver", ports: "8485"}, kerberos.Integrity},
			{hadoop.Properties{class: byPort, ports: "8020", own: "privacy"}, kerberos.Integrity},
			{hadoop.Properties{class: byPort, ports: "8485", own: "authentication,privacy"}, kerberos.Authentication | kerberos.Privacy},
			{hadoop.Properties{class: byPort, ports: "8020, 8485"}, kerberos.Privacy},
		} {
			settings = c.keys.With(quorumOf(3), hadoop.Properties{"hadoop.rpc.protection": "integrity"})
			for _, n := range nodes {
				p.Configure(n, settings)
			}
			p.Start(nodes...)
			for _, n := range nodes {
				for _, p.Level = range []kerberos.Protection{kerberos.Authentication, kerberos.Integrity, kerberos.Privacy} {
					err := p.Call(n, p.NameNode, nodeset.QJournal, "isFormatted", wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)))
					if (err == nil) != (c.want&p.Level != 0) {
						t.Errorf("%s, %v, %s: %v", n.Name, c.keys, p.Level, err)
					}
				}
			}
		}
		peer := p.Node(3, hadoop.Ours, settings)
		p.Start(peer)
		p.Level = kerberos.Privacy
		p.Format(nodes[0], nodes[1], peer)
		p.Await("both peers have answered our node", func() bool { return nodeset.PeerDownloadProblem(t, nodes[0].JournalNode, 2) == "" })
	})
}

// TestSecure_MultiScheme: with multi-scheme authentication, gojn and the Java JournalNode accept Kerberos tickets and
// each other's cookies, and download from each other. gojn offers only Negotiate, and does not start without it.
func TestSecure_MultiScheme(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "multi-scheme", func(p *isolated.Site) {
		const schemes = "hadoop.http.authentication.multi-scheme-auth-handler.schemes"
		settings := hadoop.Properties{
			schemes:                        "Basic, negotiate",
			schemes + ".negotiate.handler": "kerberos",
			schemes + ".basic.handler":     "ldap",
			"hadoop.http.authentication.ldap.providerurl":      "ldap://localhost:389",
			"hadoop.http.authentication.ldap.basedn":           "dc=example,dc=com",
			"hadoop.http.authentication.signature.secret.file": p.File("secret", "only for tests"),
		}
		nodes := p.StartBothKinds(settings)
		ours, java := nodes[0], nodes[1]
		p.AwaitLog(ours, "only Negotiate is offered")
		p.Format(nodes...)
		p.Write(1, nodes...)
		alice := p.User("alice")
		for _, n := range nodes {
			p.WantHTTPStatus(http.StatusUnauthorized, n, "/jmx?user.name=hdfs", nil)
			p.WantHTTPStatus(http.StatusOK, n, "/jmx", alice)
			p.WantHTTPStatus(http.StatusUnauthorized, n, isolated.SegmentURLPath(1)+"&user.name=hdfs", nil)
			p.WantHTTPStatus(http.StatusForbidden, n, isolated.SegmentURLPath(1), alice)
			cookie := p.WantHTTPStatus(http.StatusOK, n, isolated.SegmentURLPath(1), p.NameNode).Cookie
			for _, other := range nodes {
				p.WantHTTPStatus(http.StatusOK, other, isolated.SegmentURLPath(1), nil, "Cookie", cookie)
			}
		}
		p.Write(2, java)
		check(t, p.Download(ours, java, 2))
		p.Write(3, ours)
		check(t, p.Download(java, ours, 3))

		p.Configure(ours, settings.With(hadoop.Properties{schemes: "Basic"}))
		if p.Launch(ours); p.AwaitStartup(ours) || !strings.Contains(ours.FullLog(), "only Negotiate is supported") {
			t.Errorf("without Negotiate:\n%s", ours.Tail(5))
		}
	})
}

// TestSecure_JCEKS: with JCEKS key and trust stores, gojn serves the same clients as the Java JournalNode. With a BCFKS
// store gojn does not start, and the command in its error message creates a store that both can use.
func TestSecure_JCEKS(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "simple", func(p *isolated.Site) {
		nodes := []*isolated.Node{p.Node(1, hadoop.Ours, nil), p.Node(2, hadoop.Java, nil)}
		configure := func(n *isolated.Node, store, kind, keyPassword string) {
			p.ConfigureHTTPS(n, hadoop.Properties{"dfs.client.https.need-auth": "true"},
				"keystore.location", store, "keystore.type", kind, "keystore.password", "storepass", "keystore.keypassword", keyPassword,
				"truststore.location", p.KeyStorePath("trust.jceks"), "truststore.type", "jceks", "truststore.password", "storepass")
		}
		serve := func(store, kind, keyPassword string) {
			for _, n := range nodes {
				configure(n, store, kind, keyPassword)
			}
			p.Start(nodes...)
			for client, status := range map[string]int{"chain.jks": http.StatusOK, "ec.jks": 0} {
				keys := must(keystore.ReadKeys(must(os.ReadFile(p.KeyStorePath(client)))(t), "storepass", ""))(t)
				p.TLS.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &keys[0], nil }
				for _, n := range nodes {
					p.WantHTTPStatus(status, n, "/jmx?qry=a:b=c", nil)
				}
			}
		}
		serve(p.KeyStorePath("chain.jceks"), "jceks", "keypass")

		ours, store := nodes[0], p.File("keys.bcfks", string(must(os.ReadFile(p.KeyStorePath("chain.bcfks")))(t)))
		configure(ours, store, "bcfks", "storepass")
		p.Launch(ours)
		if p.AwaitStartup(ours) {
			t.Fatal("it starts with a store of BCFKS")
		}
		command := regexp.MustCompile(`keytool -importkeystore .*?bcprov-\*\.jar`).FindString(ours.FullLog())
		command = strings.Replace(command, "$HADOOP_HOME/share/hadoop/common", p.Install.Dir(), 1)
		harness.Exec(t, "sh", "-c", command+" -srcstorepass storepass -deststorepass storepass")
		serve(store+".p12", "pkcs12", "storepass")
	})
}

// TestSecure_Entities: an ACL that the site files include as an XML entity admits the same users as in Java. gojn picks
// up changes to the included file.
func TestSecure_Entities(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "simple", func(p *isolated.Site) {
		nodes := []*isolated.Node{p.Node(1, hadoop.Ours, aclOnlyKeys), p.Node(2, hadoop.Java, aclOnlyKeys)}
		admit := func(user string) {
			p.File("list.ent", "<property><name>security.qjournal.service.protocol.acl</name><value>"+user+"</value></property>")
		}
		admit("alice")
		for _, n := range nodes {
			policy := `<!DOCTYPE configuration [<!ENTITY list SYSTEM "../../list.ent">]><configuration>&list;</configuration>`
			check(t, os.WriteFile(filepath.Join(n.ConfDir(), "hadoop-policy.xml"), []byte(policy), 0o644))
		}
		p.Start(nodes...)
		alice, bob := p.User("alice"), p.User("bob")
		p.CheckAdmission(nodes, alice, true)
		p.CheckAdmission(nodes, bob, false)
		admit("bob")
		p.AwaitLog(nodes[0], "the site files have changed: access lists")
		p.CheckAdmission(nodes[:1], alice, false)
		p.CheckAdmission(nodes[:1], bob, true)
	})
}

// TestSecure_AdministratorsWithoutKerberos: without Kerberos, the administrators' HTTP endpoints accept the same
// requests as in Java, based on user.name and the static user. The probes stay open, and status works for an
// administrator.
func TestSecure_AdministratorsWithoutKerberos(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		const filters, static = "hadoop.http.filter.initializers", "hadoop.http.staticuser.user"
		const ofStatic, ofURL = "org.apache.hadoop.http.lib.StaticUserWebFilter", harness.HadoopSecurity + "AuthenticationFilterInitializer"
		secret := filepath.Join(site.Dir, "secret") // The filter of 2.7 does not start without a secret.
		check(t, os.WriteFile(secret, []byte("only for tests"), 0o600))
		closed := harness.SameRelease(site.Install).With(hadoop.Properties{
			"hadoop.security.authorization":                    "true",
			"dfs.cluster.administrators":                       "ann staff",
			"hadoop.security.instrumentation.requires.admin":   "true",
			"hadoop.user.group.static.mapping.overrides":       "bob=staff;cat=;dr.who=",
			"hadoop.http.authentication.signature.secret.file": secret,
		})
		for i, keys := range []hadoop.Properties{
			nil,
			{static: "ann"},
			{static: "cat", "dfs.web.ugi": "bob,other"},
			{static: "ann", filters: ofStatic + "," + ofURL},
			{static: "ann", filters: ofURL + "," + ofStatic},
			{filters: ofURL, "hadoop.http.authentication.simple.anonymous.allowed": "false"},
		} {
			java := must(site.JournalNode(fmt.Sprint("java", i), hadoop.Java, "", closed.With(keys)))(t)
			ours := must(site.JournalNode(fmt.Sprint("ours", i), harness.KindUnderTest(), harness.Binary(t), closed.With(keys)))(t)
			for _, n := range []*hadoop.JournalNode{ours, java} {
				check(t, n.Launch())
				check(t, n.WaitListening(ctx))
			}
			status := func(n *hadoop.JournalNode, page string) string { return probeHTTP(ctx, "http://"+n.HTTP+page, nil)[:3] }
			for _, page := range []string{"/jmx", "/conf", "/stacks", "/logLevel"} {
				var got, want []string
				for _, query := range []string{"", "?user.name=ann", "?user.name=ann/h@X", "?user.name=bob", "?user.name=cat"} {
					got, want = append(got, status(ours, page+query)), append(want, status(java, page+query))
				}
				if t.Logf("%v, %s: Java %s", keys, page, want); fmt.Sprint(got) != fmt.Sprint(want) {
					t.Errorf("%v, %s: ours %s", keys, page, got)
				}
			}
			if !harness.IsControlRun() {
				for _, probe := range []string{"/livez", "/readyz", "/health"} {
					if got := status(ours, probe); got != "200" {
						t.Errorf("%v, %s: %s", keys, probe, got)
					}
				}
				wantStatusAs(t, ctx, "ann", ours, status(java, "/jmx?user.name=ann") == "200")
			}
			ours.Kill()
			java.Kill()
		}
	})
}

// wantStatusAs runs journalnode status as user, and checks that it can access the node's HTTP endpoints if and only if
// reads is set.
func wantStatusAs(t *testing.T, ctx context.Context, user string, n *hadoop.JournalNode, reads bool) {
	t.Helper()
	check(t, os.MkdirAll(filepath.Join(n.Edits, hadoop.JournalID, "current"), 0o755))
	version := "namespaceID=7\nclusterID=c\ncTime=0\nstorageType=JOURNAL_NODE\nlayoutVersion=-63\n"
	check(t, os.WriteFile(filepath.Join(n.Edits, hadoop.JournalID, "current", "VERSION"), []byte(version), 0o644))
	cmd := exec.CommandContext(ctx, harness.Binary(t), "status", "--config", n.ConfDir(),
		"-Ddfs.namenode.shared.edits.dir="+nodeset.SharedEdits([]*hadoop.JournalNode{n}))
	cmd.Env = append(os.Environ(), "HADOOP_USER_NAME="+user)
	out, _ := cmd.CombinedOutput() // The command fails because the quorum has no writer.
	if !strings.Contains(string(out), "JOURNAL") || strings.Contains(string(out), "403 Forbidden") == reads {
		t.Errorf("status as %s, to read /jmx: %t\n%s", user, reads, out)
	}
}
