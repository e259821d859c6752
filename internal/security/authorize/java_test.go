package authorize_test

import (
	"context"
	"net/netip"
	"os"
	"strings"
	"testing"

	"gojn/internal/base/compat"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/authorize"
	"gojn/internal/security/kerberos"
)

// TestMatchesJava: for testdata/cases.txt, the decisions and messages match those of Hadoop's own classes
// (testdata/Authorize.java). Unlike Hadoop 2.7, gojn always supports proxy users with a dot in their name, ~ in ACLs,
// and InterQJournalProtocol with Kerberos.
func TestMatchesJava(t *testing.T) {
	text, err := os.ReadFile("testdata/cases.txt")
	if err != nil {
		t.Fatal(err)
	}
	for version, release := range map[string]compat.Release{"3.4.2": compat.Hadoop34, "2.7.7": compat.Hadoop27} {
		answers, err := os.ReadFile("testdata/answers-" + version + ".txt")
		if err != nil {
			t.Fatal(err)
		}
		rest := strings.Split(strings.TrimSpace(string(answers)), "\n")
		var keys []hadoopconf.KV
		last := ""
		for line := range strings.Lines(string(text)) {
			line = strings.TrimSpace(line)
			setting, isSetting := strings.CutPrefix(line, "set ")
			switch {
			case line == "" || line[0] == '#':
			case line == "reset":
				keys = nil
			case isSetting:
				key, value, _ := strings.Cut(setting, "=")
				keys, last = append(keys, hadoopconf.KV{Key: key, Value: value}), line
			default:
				got := authorizeCase(t, release, keys, strings.Fields(line))
				unknown := release == compat.Hadoop27 && (strings.Contains(line, "via a.b") || strings.Contains(last, "~"))
				want := rest[0]
				if release == compat.Hadoop27 && strings.Contains(line, "@") && strings.Contains(line, "InterQJournalProtocol") {
					want = strings.Replace(authorizeCase(t, compat.Hadoop34, keys, strings.Fields(line)), // in 2.7's words
						": this service is only accessible by", ", expected client Kerberos principal is", 1)
				}
				if got != want && !unknown {
					t.Errorf("%s, %s, after %q:\n got %s\nwant %s", version, line, last, got, want)
				}
				rest = rest[1:]
			}
		}
		if len(rest) != 0 {
			t.Errorf("%s: %d answers too many", version, len(rest))
		}
	}
}

// authorizeCase loads keys as the node would, and authorizes the caller that words describes. It returns "yes" or the
// denial message.
func authorizeCase(t *testing.T, release compat.Release, keys []hadoopconf.KV, words []string) string {
	t.Helper()
	conf, err := hadoopconf.Load(hadoopconf.Options{Release: release,
		Defines: append([]hadoopconf.KV{{Key: "dfs.journalnode.keytab.file", Value: "/jn.keytab"}}, keys...)})
	if err != nil {
		t.Fatal(err)
	}
	settings, _, err := hadoopconf.ReadJournalNode(conf)
	if err != nil {
		t.Fatal(err)
	}
	groups := map[string][]string{"ann": {"staff", "ops"}, "bob": {"staff"}}
	ask := authorize.Directory{
		Groups:  func(_ context.Context, user string) ([]string, error) { return groups[user], nil },
		NameOf:  func(context.Context, netip.Addr, func(string) bool) (string, error) { return "localhost", nil },
		Resolve: func(string) ([]netip.Addr, error) { return []netip.Addr{netip.MustParseAddr("127.0.0.1")}, nil },
	}
	rules, method := "RULE:[1:$1] RULE:[2:$1]", "SIMPLE"
	if settings.Security.Kerberos {
		rules, method = "DEFAULT", "KERBEROS"
	}
	names, err := kerberos.ParseNameRules(rules, kerberos.Hadoop, "EXAMPLE.COM")
	if err != nil {
		t.Fatal(err)
	}
	c := authorize.Caller{User: words[0], Method: method}
	if words[1] == "via" {
		c.RealUser, words = words[2], words[2:]
		c.ShortRealUser, err = names.ShortName(c.RealUser)
	}
	if err != nil {
		t.Fatal(err)
	}
	if c.ShortUser, err = names.ShortName(c.User); err != nil {
		t.Fatal(err)
	}
	c.Address, c.Protocol = netip.MustParseAddr(words[2]), "org.apache.hadoop.hdfs.qjournal.protocol."+words[4]
	proxies, err := authorize.NewProxies(settings.Authorization, ask)
	if err != nil {
		t.Fatal(err)
	}
	if err := proxies.Check(t.Context(), c); err != nil {
		return err.Error()
	}
	if !settings.Authorization.Enabled {
		return "yes"
	}
	policy, err := authorize.NewPolicy(settings.Authorization, ask)
	if err != nil {
		t.Fatal(err)
	}
	if err := policy.Check(t.Context(), c); err != nil {
		return err.Error()
	}
	return "yes"
}
