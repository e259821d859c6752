package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver"
)

// TestReloadRejectsInvalidChanges: after a failed reload the old keystores stay in use. Changing a key that requires a
// restart makes the reload fail.
func TestReloadRejectsInvalidChanges(t *testing.T) {
	dir := nodetest.SSLDir(t, nodetest.SecureSite(t), nodetest.ServerKeys(t), nodetest.ClientKeys(t))
	n, err := startFromConfDir(t, dir)
	nodetest.Must(t, err)
	reload := func(part func(*hadoopconf.JournalNode) error, want string) {
		t.Helper()
		settings, err := ReadSettings(hadoopconf.Options{ConfDir: dir})
		nodetest.Must(t, err)
		if err := part(settings); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	clientTLS := func(s *hadoopconf.JournalNode) error { return n.clientTLS.Reload(s.HTTPSClient) }
	nodetest.WriteFile(t, filepath.Join(dir, "ssl-client.xml"), nodetest.SiteXML(nodetest.ClientKeys(t, "ssl.client.truststore.password", "wrong")))
	reload(clientTLS, "ssl.client.truststore.location")
	nodetest.Must(t, n.clientTLS.Check())
	nodetest.WriteFile(t, filepath.Join(dir, "ssl-client.xml"), nodetest.SiteXML(nodetest.ClientKeys(t)))
	reload(clientTLS, "")

	reload(n.access.Reload, "")
	nodetest.WriteFile(t, filepath.Join(dir, "hdfs-site.xml"), nodetest.SiteXML(nodetest.With(nodetest.Loopback(t.TempDir()), "hadoop.security.authorization", "true")))
	reload(n.access.Reload, "hadoop.security.authorization has changed: restart")
	reload(n.reloadServerTLS, "dfs.http.policy has changed: restart")
}

// TestSiteFileChangesAreDebounced: a changed configuration file is read once it has stopped changing.
func TestSiteFileChangesAreDebounced(t *testing.T) {
	o := hadoopconf.Options{ConfDir: t.TempDir(), Files: []string{filepath.Join(t.TempDir(), "more")}}
	watch := newSiteFiles(o)
	for i, step := range []struct {
		file, text string
		want       bool
	}{
		{"", "", false},
		{filepath.Join(o.ConfDir, "hdfs-site.xml"), "1", false},
		{filepath.Join(o.ConfDir, "hdfs-site.xml"), "12", false},
		{"", "", true},
		{"", "", false},
		{filepath.Join(o.ConfDir, "log4j.properties"), "1", false},
		{"", "", false},
		{o.Files[0], "1", false},
		{"", "", true},
		{o.Files[0], "gone", false},
		{"", "", true},
		{o.Files[0], "back", false},
		{"", "", true},
	} {
		if step.text == "gone" {
			nodetest.Must(t, os.Remove(step.file))
		} else if step.file != "" {
			nodetest.WriteFile(t, step.file, step.text)
		}
		if got := watch.changed(); got != step.want {
			t.Errorf("step %d: %t", i, got)
		}
	}
}

// TestACLsReloadWhenFilesChange: ACLs are reloaded automatically when the configuration files change. An invalid file
// changes nothing, and the values of a missing file stay in effect until an explicit reload.
func TestACLsReloadWhenFilesChange(t *testing.T) {
	dir := nodetest.ConfDir(t, nodetest.With(nodetest.Loopback(t.TempDir()), "hadoop.security.authorization", "true"))
	policy := func(text string) { nodetest.WriteFile(t, filepath.Join(dir, "hadoop-policy.xml"), text) }
	policy(nodetest.SiteXML(map[string]string{nodetest.QJournalACL: "hdfs"}))
	n, err := startFromConfDir(t, dir)
	nodetest.Must(t, err)
	log := nodetest.NewLog()
	ticks, hangups, ended := make(chan time.Time), make(chan os.Signal), make(chan struct{})
	go func() {
		defer close(ended)
		n.reloadLoop(hangups, ticks, newSiteFiles(hadoopconf.Options{ConfDir: dir}), logging.NewLogger(log))
	}()
	tick := func() {
		ticks <- time.Time{}
		ticks <- time.Time{} // blocks until the previous tick has been handled
	}
	may := func(user string, want bool) {
		t.Helper()
		if text, may := mayConnectAt(t, n.rpcAddr.String(), user, jnserver.QJournalProtocol); may != want {
			t.Errorf("%s may: %t, %s\n%s", user, may, text, log.Text())
		}
	}
	tick()
	may("hdfs", true)
	policy(nodetest.SiteXML(map[string]string{nodetest.QJournalACL: "nn"}))
	tick()
	tick()
	may("hdfs", false)
	may("nn", true)
	policy("<configuration><property")
	tick()
	tick()
	may("nn", true)
	if got := log.Matching("the site files have changed"); len(got) != 2 || !strings.Contains(got[1], "hadoop-policy.xml") {
		t.Errorf("%q", got)
	}

	elsewhere := t.TempDir()
	included, nested := filepath.Join(elsewhere, "included.xml"), filepath.Join(elsewhere, "nested.xml")
	including := func(name string, keys map[string]string) string {
		return strings.Replace(nodetest.SiteXML(keys), "</configuration>", "<include href='"+name+"'><fallback/></include></configuration>", 1)
	}
	nodetest.WriteFile(t, included, including(nested, map[string]string{nodetest.QJournalACL: "nn,ann,bob"}))
	for _, change := range []func(){
		func() { policy(including(included, nil)) },
		func() { nodetest.Must(t, os.Remove(included)) },
		func() { policy(including(included, map[string]string{nodetest.QJournalACL + ".blocked": "ann"})) },
	} {
		change()
		tick()
		tick()
		may("bob", true)
		may("hdfs", false)
	}
	may("ann", false)
	log.Await(t, nil, 1, "its previous settings remain", included)
	nodetest.WriteFile(t, nested, nodetest.SiteXML(map[string]string{nodetest.QJournalACL: "nn"}))
	tick()
	tick()
	may("bob", false)
	hangups <- syscall.SIGHUP
	tick()
	may("hdfs", true)
	close(hangups)
	<-ended
}
