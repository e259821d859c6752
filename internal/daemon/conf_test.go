package daemon

import (
	"fmt"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
)

// TestConf_Defaults: /conf lists each supported key that is set or has a default, along with the source of its value.
func TestConf_Defaults(t *testing.T) {
	_, conf := configure(t, nodetest.With(nodetest.Loopback(t.TempDir()), "hadoop.http.socket.backlog.size", "7"))
	sources := map[string]string{}
	for _, p := range confProperties(conf) {
		if _, twice := sources[p.Name]; twice {
			t.Errorf("%s is there twice", p.Name)
		}
		sources[p.Name] = p.Resource
		if p.Resource == "default" && (p.Value == "" || p.Raw != p.Value) {
			t.Errorf("%+v", p)
		}
	}
	for _, k := range hadoopconf.Keys() {
		if k.Status == hadoopconf.Obeyed && k.Default != "" && !strings.ContainsAny(k.Name, "<*") && sources[k.Name] == "" {
			t.Errorf("%s is missing", k.Name)
		}
	}
	for name, want := range map[string]string{"gojn.http.hosts": "default", "dfs.journalnode.sync.interval": "hdfs-default.xml",
		"hadoop.http.socket.backlog.size": "from command line"} {
		if sources[name] != want {
			t.Errorf("%s is from %q, want %q", name, sources[name], want)
		}
	}
}

// TestPagesShowNoSecret: no page shows the value of a key that the node does not read, a password that it reads, or a variable with
// either. The commands still find the list of nodes.
func TestPagesShowNoSecret(t *testing.T) {
	keys := []string{
		"my.password", "hunter2", "my.value", "hunter2", "my.nodes", "127.0.0.1:1", "hadoop.tmp.dir", "/x/${user.name}",
		"dfs.namenode.shared.edits.dir", "qjournal://${my.nodes}/j1", "dfs.namenode.shared.edits.dir.unused", "${my.password}",
		"ha.zookeeper.auth", "digest:user:hunter2", "fs.azure.sas.c.a", "hunter2", "javax.net.ssl.keyStorePassword", "hunter2",
		"hadoop.security.group.mapping.ldap.bind.password", "hunter2", "hadoop.security.group.mapping.provider.a.api", "hunter2",
		"hadoop.http.authentication.signature.value", "hunter2", "fs.defaultFS", "s3a://id:hunter2@bucket",
		"dfs.metrics.session-id", "a${dfs.web.ugi}", "dfs.web.ugi", "${my.value}", "hadoop.http.temp.dir", "/${my.value}",
		"hadoop.security.sensitive-config-keys", "cookie.domain$", "hadoop.http.authentication.cookie.domain", "hunter2",
	}
	for _, release := range []string{"2.7", "3.4"} {
		all := nodetest.With(nodetest.Loopback(t.TempDir()), append(keys, "gojn.compat.release", release)...)
		_, conf := configure(t, all)
		_, warnings, _ := hadoopconf.ReadJournalNode(conf)
		text := fmt.Sprint(warnings)
		n := startNodeOn(t, vfs.OS(), all)
		for _, page := range []string{"/conf", "/conf?format=json", "/conf?name=ha.zookeeper.auth", "/conf?name=dfs.web.ugi", "/", "/health"} {
			for _, accept := range []string{"*/*", "application/json"} {
				_, body := nodetest.Get(t, n.webURL+page, "Accept", accept)
				text += body
			}
		}
		if i := strings.Index(text, "hunter2"); i >= 0 {
			t.Errorf("%s shows %s", release, text[max(i-150, 0):i+7])
		}
		for _, want := range []string{`"value":"qjournal://127.0.0.1:1/j1"`, "<name>ha.zookeeper.auth</name><value>******</value>",
			`"key":"dfs.web.ugi","value":"${my.value}"`, "hadoop.http.temp.dir = '/${my.value}'"} {
			if !strings.Contains(text, want) {
				t.Errorf("%s does not show %s", release, want)
			}
		}
	}
}
