package admin

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/security"
	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs/memfs"
)

// TestNoJournalIsConfigured: the error names an invalid key if there is one, and otherwise the missing key.
func TestNoJournalIsConfigured(t *testing.T) {
	for want, badKeys := range map[string]error{"shared.edits.dir is not set": nil, "invalid URI": errors.New("invalid URI")} {
		if _, err := chooseJournals(nil, badKeys, nil); !errorMatches(err, want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	dir := nodetest.ConfDir(t, map[string]string{"dfs.namenode.edits.dir": "/name,qjournal://jn1/ns1"})
	if _, err := Open(t.Context(), Options{Conf: hadoopconf.Options{ConfDir: dir}}); !errorMatches(err, "=qjournal://jn1/ns1") {
		t.Errorf("without HA: %v", err)
	}
}

// TestOnlyLocal: OnlyLocal selects the journals that have a local directory, or all if none has. Of two journals with the same ID, it
// leaves one out only if just the other lists the local node.
func TestOnlyLocal(t *testing.T) {
	const here, elsewhere = "qjournal://127.0.0.1:8485/", "qjournal://127.0.0.1:9485/"
	for name, c := range map[string]struct{ east, west, dirs, want string }{
		"one has a directory":        {here + "a", here + "b", "b", "west"},
		"none has one":               {here + "a", here + "b", "", "east west"},
		"a list has another address": {here + "a", elsewhere + "b", "a b", "east west"},
		"a namesake elsewhere":       {elsewhere + "a", here + "a", "a", "west"},
		"two namesakes here":         {here + "a", "qjournal://127.0.0.1:8485;127.0.0.1:9485/a", "a", "east west"},
		"two namesakes elsewhere":    {elsewhere + "a", "qjournal://127.0.0.1:9486/a", "a", "east west"},
	} {
		disk := memfs.New()
		for jid := range strings.FieldsSeq(c.dirs) {
			errtest.Must(t, disk.MkdirAll("/edits/"+jid+"/current", 0o755))
		}
		dir := nodetest.ConfDir(t, map[string]string{"dfs.nameservices": "east,west",
			"dfs.journalnode.edits.dir": "/edits", "dfs.journalnode.rpc-address": "127.0.0.1:8485",
			"dfs.namenode.shared.edits.dir.east": c.east, "dfs.namenode.shared.edits.dir.west": c.west})
		var got []string
		for _, j := range errtest.Value(Open(t.Context(), Options{Conf: hadoopconf.Options{ConfDir: dir}, FS: disk, OnlyLocal: true}))(t).Journals {
			got = append(got, j.Nameservice)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %v, want %s", name, got, c.want)
		}
	}
}

// TestConfHasChanged: another value or another key is a change, but a rewritten file is not. An unreadable file is an error.
func TestConfHasChanged(t *testing.T) {
	site := func(key, value string) string {
		return "<configuration><property><name>" + key + "</name><value>" + value + "</value></property></configuration>"
	}
	conf := hadoopconf.Options{ConfDir: nodetest.ConfDir(t, map[string]string{}),
		Defines: []hadoopconf.KV{{Key: "dfs.namenode.shared.edits.dir", Value: "qjournal://127.0.0.1:8485/ns1"}}}
	write := func(text string) {
		errtest.Must(t, os.WriteFile(filepath.Join(conf.ConfDir, "hdfs-site.xml"), []byte(text), 0o644))
	}
	write(site("a", "1"))
	c := errtest.Value(Open(t.Context(), Options{Conf: conf}))(t)
	for text, want := range map[string]bool{site("a", "1") + "\n": false, site("a", "2"): true, site("b", "1"): true} {
		write(text)
		if got, err := c.ConfHasChanged(); err != nil || got != want {
			t.Errorf("%s: %t, %v; want %t", text, got, err, want)
		}
	}
	write("<configuration>")
	if _, err := c.ConfHasChanged(); err == nil {
		t.Error("a file that is cut short is no error")
	}
}

// TestSecureRPCNeedsKeytab: on a secure cluster, nodes are queried by RPC only with a JournalNode's credentials.
func TestSecureRPCNeedsKeytab(t *testing.T) {
	c := fakeCluster{}.open(t)
	c.Settings.Security.Kerberos = true
	for credentials, want := range map[*security.Credentials]bool{nil: false, {}: true} {
		c.node = credentials
		if got := c.canUseRPC(); got != want {
			t.Errorf("with the credentials %v: %t", credentials, got)
		}
	}
}

// TestTLSSettingsApplyToHTTPS: only the client for an https URL loads the cluster's TLS settings.
func TestTLSSettingsApplyToHTTPS(t *testing.T) {
	c := fakeCluster{}.open(t)
	for base, want := range map[string]bool{"http://jn1:8480": false, "https://jn1:8481": true} {
		if client, err := c.HTTP(t.Context(), base); err != nil || (client.TLS != nil) != want {
			t.Errorf("%s: %+v, %v", base, client, err)
		}
	}
}

// TestRootLoadsKeystoresEarly: with HTTPS, root loads the keystores in Open, because it may not be able to read them once it acts as
// the node's user. Otherwise they are loaded at their first use.
func TestRootLoadsKeystoresEarly(t *testing.T) {
	certificates := errtest.Value(os.ReadFile("../config/keystore/testdata/trust.pem"))(t)
	for policy, want := range map[string]bool{"HTTP_ONLY": false, "HTTPS_ONLY": os.Geteuid() == 0} {
		store := filepath.Join(t.TempDir(), "trust.pem")
		errtest.Must(t, os.WriteFile(store, certificates, 0o600))
		c := fakeCluster{keys: []string{"dfs.http.policy", policy,
			"ssl.client.truststore.location", store, "ssl.client.truststore.type", "pem"}}.open(t)
		errtest.Must(t, os.Remove(store))
		if err := c.tls.Check(); (err == nil) != want {
			t.Errorf("%s: %v, want the truststore to be loaded: %t", policy, err, want)
		}
	}
}
