package security

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/internal/security/kerberos"
)

var (
	manualFile    = regexp.MustCompile("(?ms)^```xml\n(.*?)^```$")
	manualMessage = regexp.MustCompile("(?m)^\\| `([^`]+)` \\|.*\\|.*\\|$")
	// untestableMessages matches the messages that the test cannot trigger without a different clock, user, or KDC.
	untestableMessages = regexp.MustCompile("clock|permission denied|no KDC of|permitted_enctypes")
)

// TestSecure_ExampleInManual: the example in docs/security.md starts a node that serves its NameNode, and the messages that the
// page lists really occur.
func TestSecure_ExampleInManual(t *testing.T) {
	release := harness.Releases{CI: "3.4.2", Long: "3.4.2"}.One(t)
	t.Parallel()
	ctx := harness.Context(t)
	site := harness.NewSite(t, ctx, release)
	harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{})
	text := string(must(os.ReadFile(filepath.Join(must(hadoop.RepositoryRoot())(t), "docs", "security.md")))(t))
	files := manualFile.FindAllStringSubmatch(text, -1)
	node := must(site.JournalNode("jn", hadoop.Ours, harness.Binary(t), nil))(t)
	configure := func(changes ...string) {
		t.Helper()
		for i, name := range []string{"core-site.xml", "hdfs-site.xml"} {
			file := strings.NewReplacer(append(changes,
				"/etc/security/keytabs/jn.service.keytab", site.Realm.Keytab("jn"),
				"/etc/security/keytabs/spnego.service.keytab", site.Realm.Keytab("HTTP"),
				"/data/1/journal", node.Edits)...).Replace(files[i][1])
			if i == 1 {
				file = strings.Replace(file, "</configuration>",
					"<property><name>dfs.journalnode.rpc-address</name><value>"+node.RPC+"</value></property>"+
						"<property><name>dfs.journalnode.http-address</name><value>"+node.HTTP+"</value></property></configuration>", 1)
			}
			check(t, os.WriteFile(filepath.Join(node.ConfDir(), name), []byte(file), 0o644))
		}
	}
	keytab := func(name, principal string) string { return must(site.Realm.KDC.Keytab(ctx, name, principal))(t) }
	asks := func(principal, keytab string, wanted kerberos.Protection) string {
		return probeRPC(ctx, node.RPC, harness.Login(t, site, principal, keytab), "", nodeset.QJournal, wanted)
	}
	nameNode := func() string { return asks("nn/localhost", site.Realm.Keytab("nn"), kerberos.Privacy) }

	configure()
	check(t, node.Start(ctx))
	if got := nameNode(); got != "<nil>" {
		t.Errorf("the NameNode is answered %s", got)
	}
	said := []string{
		probeRPC(ctx, node.RPC, nil, "", nodeset.QJournal, 0),
		asks("nn/localhost", site.Realm.Keytab("nn"), kerberos.Integrity),
		asks("nn/other.example.com", keytab("other.keytab", "nn/other.example.com"), kerberos.Privacy),
	}
	check(t, site.Realm.Forget(ctx, "jn/localhost"))
	keytab("again.keytab", "jn/localhost")
	said = append(said, nameNode())
	keytab("later.keytab", "jn/localhost")
	said = append(said, nameNode())
	check(t, node.Stop())
	configure("jn/_HOST@", "jn/node1.example.com@",
		"/etc/security/keytabs/jn.service.keytab", keytab("node1.keytab", "jn/node1.example.com"))
	check(t, node.Start(ctx))
	said = append(said, nameNode())
	check(t, node.Stop())
	configure()
	check(t, node.Start(ctx)) // The keytab now contains a key that the KDC has deleted.
	for !strings.Contains(node.FullLog(), "the node cannot log in") {
		select {
		case <-ctx.Done():
			t.Fatal("the node does not say that it gets no ticket")
		case <-time.After(10 * time.Millisecond):
		}
	}
	check(t, node.Stop())
	said = append(said, node.FullLog())
	configure("/etc/security/keytabs/jn.service.keytab", site.Realm.Keytab("HTTP"))
	if err := node.Start(ctx); err == nil {
		t.Error("a node starts with the keytab of another service")
	}
	said = append(said, node.FullLog())

	all := strings.Join(said, "\n")
	found := 0
	for _, m := range manualMessage.FindAllStringSubmatch(text[strings.Index(text, "\n## What the log says"):], -1) {
		if untestableMessages.MatchString(m[1]) {
			continue
		}
		testHosts := strings.NewReplacer("jn1.example.com", "localhost", "nn1.example.com", "localhost",
			"nn9.example.com", "other.example.com")
		message := testHosts.Replace(m[1])
		if !regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(message), `\.\.\.`, ".*")).MatchString(all) {
			t.Errorf("the manual has %q, which is in no log:\n%s", message, all)
		}
		found++
	}
	if found < len(said) {
		t.Errorf("the manual explains %d messages of %d", found, len(said))
	}
}
