package hadoopconf

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the tables of docs/configuration.md")

// TestConfigurationDocument: the tables in docs/configuration.md match the key declarations.
func TestConfigurationDocument(t *testing.T) {
	const path, begin, end = "../../../docs/configuration.md", "<!-- BEGIN KEYS: written by `go generate ./internal/config/hadoopconf` -->\n", "<!-- END KEYS -->\n"
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	page := string(data)
	before, rest, found := strings.Cut(page, begin)
	_, after, ended := strings.Cut(rest, end)
	if !found || !ended {
		t.Fatalf("%s has no %q or no %q", path, begin, end)
	}
	want := before + begin + keyTables(t) + end + after
	if *update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if page != want {
		t.Errorf("%s differs from the declared keys; run: go generate ./internal/config/hadoopconf", path)
	}
}

// differFromJava names the keys of Hadoop that have a row in docs/configuration.md, because they work differently in gojn.
var differFromJava = []string{
	"dfs.journalnode.edits.dir", "dfs.journalnode.edits.dir.perm", "dfs.journalnode.edit-cache-size.bytes",
	"dfs.journalnode.edit-cache-size.fraction", "dfs.image.transfer.bandwidthPerSec", "dfs.journalnode.enable.sync",
	"dfs.journalnode.enable.sync.format", "dfs.edit.log.transfer.bandwidthPerSec", "dfs.namenode.edits.qjournals.resolver.impl",
	"dfs.journalnode.handler.count", "ipc.server.purge.interval", "hadoop.http.idle_timeout.ms", "hadoop.ssl.enabled.protocols",
	"hadoop.security.authentication", "hadoop.security.saslproperties.resolver.class", "hadoop.http.authentication.type",
	"hadoop.security.group.mapping", "hadoop.security.groups.cache.secs", "hadoop.security.group.mapping.ldap.ssl.<store>",
	"hadoop.security.group.mapping.ldap.num.attempts", "hadoop.root.logger", "hadoop.log.dir", "ssl.client.truststore.location",
	"ssl.<store>.type", "ssl.<store>.keylocation", "hadoop.security.credential.provider.path", "ssl.server.include.cipher.list",
}

func keyTables(t *testing.T) string {
	var b strings.Builder
	found := 0
	for _, s := range append(sections, sslFileKeys) {
		var rows, names []string
		for _, k := range s.keys {
			differs := slices.Contains(differFromJava, k.Name)
			if differs {
				found++
			}
			if differs || strings.HasPrefix(k.Name, "gojn.") {
				rows = append(rows, fmt.Sprintf("| `%s` | %s | %s |\n", k.Name, k.describeDefault(), k.Doc))
			} else {
				names = append(names, "`"+k.Name+"`")
			}
		}
		fmt.Fprintf(&b, "\n## %s\n", s.title)
		if s.intro != "" {
			b.WriteString("\n" + s.intro + "\n")
		}
		label := ""
		if len(rows) > 0 {
			b.WriteString("\n| Key | Default | What it does |\n| --- | --- | --- |\n" + strings.Join(rows, ""))
			label = "As in Hadoop: "
		}
		if len(names) > 0 {
			b.WriteString("\n" + label + strings.Join(names, ", ") + ".\n")
		}
	}
	if found != len(differFromJava) {
		t.Errorf("only %d of the %d keys in differFromJava are declared", found, len(differFromJava))
	}
	return b.String() + "\n"
}
