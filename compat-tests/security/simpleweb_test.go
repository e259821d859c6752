package security

import (
	"context"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
)

// TestSecure_SimpleWeb: with hadoop.http.authentication.type left at simple, gojn requires a ticket wherever the Java
// JournalNode of the same release does. Since 3.3, Java serves edits to any client that supplies a user name. gojn does
// not, provided that NameNodes can obtain a ticket for it.
func TestSecure_SimpleWeb(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.10.2 3.1.4 3.2.4 3.3.6"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "authentication", Web: "simple"})
		const edits = "/getJournal?jid=x&segmentTxId=1&user.name=hdfs"
		shared, keytab := "HTTP/cluster@"+hadoop.Realm, must(site.Realm.KDC.Keytab(ctx, "cluster.keytab", "HTTP/cluster"))(t)
		javaOpen := site.Install.Release.Version == hadoop.Hadoop336.Version
		for _, c := range []struct {
			name     string
			keys     hadoop.Properties
			stricter bool
		}{
			{"own", nil, !harness.IsControlRun()},
			// No client can obtain a ticket for this node, so gojn requires one only if gojn.compat.release calls for
			// it.
			{"shared", hadoop.Properties{
				"dfs.journalnode.kerberos.internal.spnego.principal": shared,
				"dfs.web.authentication.kerberos.principal":          shared,
				"dfs.web.authentication.kerberos.keytab":             keytab,
				"hadoop.http.authentication.kerberos.principal":      shared,
				"hadoop.http.authentication.kerberos.keytab":         keytab,
			}, false},
		} {
			statuses := func(name string, kind hadoop.Kind) map[string]string {
				node := must(site.JournalNode(c.name+"-"+name, kind, harness.Binary(t), c.keys.With(harness.SameRelease(site.Install))))(t)
				check(t, node.Start(ctx))
				defer node.Kill()
				all := map[string]string{}
				for _, page := range []string{edits, "/jmx"} {
					all[page], _, _ = strings.Cut(probeHTTP(ctx, "http://"+node.HTTP+page, nil), ",")
				}
				return all
			}
			java, ours := statuses("java", hadoop.Java), statuses("ours", harness.KindUnderTest())
			if open := java[edits] != "401"; open != javaOpen {
				t.Errorf("%s HTTP principal: Java's node answers %s to %s", c.name, java[edits], edits)
			}
			for page, want := range java {
				t.Logf("%s HTTP principal, %s: Java %s, ours %s", c.name, page, want, ours[page])
				if page == edits && c.stricter {
					want = "401"
				}
				if ours[page] != want {
					t.Errorf("%s HTTP principal, %s: ours answers %s, want %s", c.name, page, ours[page], want)
				}
			}
		}
	})
}
