package hadoopconf_test

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"gojn/internal/config/hadoopconf"
)

// TestJournalNodeDefaults: without configuration files, a node uses Hadoop's defaults and warns that its edits are
// under /tmp.
func TestJournalNodeDefaults(t *testing.T) {
	want := &hadoopconf.JournalNode{
		Release:  r34,
		EditsDir: "/tmp/hadoop/dfs/journalnode/", EditsDirByNameservice: map[string]string{},
		EditsDirPerm: 0o700,
		HandlerCount: 5, ImageTransferBandwidth: 52428800, ImageTransferTimeout: time.Minute,
		Scrub: hadoopconf.Scrub{Bandwidth: 1 << 20, Interval: 24 * time.Hour},
		Sync:  hadoopconf.Sync{Enabled: true, Interval: 2 * time.Minute, Timeout: 30 * time.Second},
		SharedEdits: hadoopconf.SharedEdits{BySuffix: map[string]string{}, NameNodes: map[string][]string{},
			Resolver: hadoopconf.DNSResolver},
		RPC: hadoopconf.RPCServer{Address: addr("0.0.0.0", 8485),
			MaxDataLength: 134217728, MaxResponseWarn: 1048576, ListenQueue: 256,
			IdleThreshold: 4000, IdleKillMax: 10, MaxIdleTime: 10 * time.Second, IdleScanInterval: 10 * time.Second,
			PurgeInterval: 15 * time.Minute},
		HTTPPolicy:  hadoopconf.HTTPOnly,
		HTTPHosts:   hadoopconf.Setting{Key: "gojn.http.hosts", Value: "*"},
		HTTPS:       hadoopconf.HTTPSServer{Address: addr("0.0.0.0", 8481)},
		HTTPSClient: clientWithoutStores("DEFAULT"),
		HTTP: hadoopconf.HTTPServer{Address: addr("0.0.0.0", 8480),
			IdleTimeout: time.Minute, MaxRequestHeaderSize: 65536, SocketBacklog: 500,
			FrameOptions: "SAMEORIGIN", Metrics: true},
		Monitoring: hadoopconf.Monitoring{Appender: "console"},
	}
	got, warnings, err := hadoopconf.ReadJournalNode(mustLoad(t, hadoopconf.Options{}))
	if err != nil || len(warnings) != 1 || !strings.Contains(warnings[0].String(), "no new journal") {
		t.Fatalf("warnings %v, error %v", warnings, err)
	}
	if diff := cmp.Diff(want, got, cmpopts.IgnoreFields(hadoopconf.Monitoring{}, "LogVariables")); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
}

func addr(host string, port int) hadoopconf.SocketAddress {
	return hadoopconf.SocketAddress{Host: host, Port: port}
}

// samples maps each supported key to a value that differs from the base configuration of
// TestKey_EverySupportedKeyHasEffect.
var samples = map[string]string{
	"gojn.compat.release":                         "2.7",
	"dfs.journalnode.edits.dir":                   "/j",
	"dfs.journalnode.edits.dir.<nameservice>":     "/ns1",
	"dfs.journalnode.edits.dir.perm":              "755",
	"dfs.nameservices":                            "ns1,ns2",
	"dfs.internal.nameservices":                   "ns7",
	"dfs.journalnode.rpc-address":                 "h:1",
	"dfs.journalnode.rpc-bind-host":               "b",
	"dfs.journalnode.http-address":                "h:1",
	"dfs.journalnode.http-bind-host":              "b",
	"dfs.journalnode.https-address":               "h:1",
	"dfs.journalnode.handler.count":               "7",
	"dfs.image.transfer.bandwidthPerSec":          "1m",
	"dfs.image.transfer.timeout":                  "1",
	"dfs.namenode.edits.noeditlogchannelflush":    "true",
	"hadoop.http.idle_timeout.ms":                 "1",
	"hadoop.http.max.request.header.size":         "1",
	"hadoop.http.socket.backlog.size":             "1",
	"hadoop.http.header.<name>":                   "x",
	"hadoop.http.jmx.nan-filter.enabled":          "true",
	"hadoop.http.metrics.enabled":                 "false",
	"hadoop.prometheus.endpoint.enabled":          "true",
	"dfs.metrics.session-id":                      "s1",
	"dfs.xframe.enabled":                          "false",
	"dfs.xframe.value":                            "DENY",
	"ipc.maximum.data.length":                     "1",
	"ipc.server.max.response.size":                "1",
	"ipc.server.listen.queue.size":                "1",
	"ipc.server.max.connections":                  "1",
	"ipc.client.idlethreshold":                    "1",
	"ipc.client.kill.max":                         "1",
	"ipc.client.connection.maxidletime":           "1",
	"ipc.client.connection.idle-scan-interval.ms": "1",
	"ipc.server.purge.interval":                   "1",
	"ipc.server.log.slow.rpc":                     "true",
	"ipc.server.log.slow.rpc.threshold.ms":        "1",
	"hadoop.tmp.dir":                              "/t",

	"dfs.namenode.shared.edits.dir":                          "qjournal://a;b;c/ns1",
	"dfs.namenode.shared.edits.dir.<nameservice>":            "qjournal://a;b;c/ns1",
	"dfs.namenode.shared.edits.dir.<nameservice>.<namenode>": "qjournal://a;b;c/ns1",
	"dfs.ha.namenodes.<nameservice>":                         "nn1,nn2",
	"dfs.namenode.edits.qjournals.resolution-enabled":        "true",
	"dfs.namenode.edits.qjournals.resolver.impl":             "com.acme.Resolver",

	"dfs.ha.tail-edits.in-progress":            "false",
	"dfs.journalnode.edit-cache-size.bytes":    "1000",
	"dfs.journalnode.edit-cache-size.fraction": "0.25",

	"dfs.http.policy":                    "HTTP_AND_HTTPS",
	"dfs.journalnode.https-bind-host":    "b",
	"dfs.https.server.keystore.resource": "other-server.xml",
	"dfs.client.https.need-auth":         "true",
	"hadoop.ssl.enabled.protocols":       "TLSv1.3",
	"hadoop.ssl.client.conf":             "other-client.xml",
	"hadoop.ssl.require.client.cert":     "true",
	"hadoop.ssl.hostname.verifier":       "ALLOW_ALL",

	"dfs.journalnode.enable.sync":           "false",
	"dfs.journalnode.enable.sync.format":    "true",
	"gojn.scrub.bandwidthPerSec":            "0",
	"gojn.scrub.interval":                   "1",
	"dfs.journalnode.sync.interval":         "1",
	"dfs.edit.log.transfer.timeout":         "1",
	"dfs.edit.log.transfer.bandwidthPerSec": "1m",

	"hadoop.security.authorization":                         "false",
	"security.service.authorization.default.acl":            "hdfs",
	"security.service.authorization.default.acl.blocked":    "guest",
	"security.service.authorization.default.hosts":          "10.0.0.0/8",
	"security.service.authorization.default.hosts.blocked":  "10.0.0.1",
	"security.qjournal.service.protocol.acl":                "hdfs",
	"security.qjournal.service.protocol.acl.blocked":        "guest",
	"security.qjournal.service.protocol.hosts":              "10.0.0.0/8",
	"security.qjournal.service.protocol.hosts.blocked":      "10.0.0.1",
	"security.interqjournal.service.protocol.acl":           "hdfs",
	"security.interqjournal.service.protocol.acl.blocked":   "guest",
	"security.interqjournal.service.protocol.hosts":         "10.0.0.0/8",
	"security.interqjournal.service.protocol.hosts.blocked": "10.0.0.1",
	"hadoop.security.groups.cache.background.reload":        "true",
	"hadoop.security.groups.cache.secs":                     "1",
	"hadoop.security.groups.negative-cache.secs":            "0",
	"hadoop.security.groups.shell.command.timeout":          "5s",
	"hadoop.user.group.static.mapping.overrides":            "a=b",

	"hadoop.security.authentication":                           "simple",
	"dfs.journalnode.kerberos.principal":                       "hdfs/_HOST@Y",
	"dfs.journalnode.keytab.file":                              "/k",
	"hadoop.rpc.protection":                                    "privacy",
	"dfs.namenode.kerberos.principal":                          "nn/_HOST@X",
	"dfs.namenode.kerberos.principal.<nameservice>.<namenode>": "nn/_HOST@X",
	"dfs.namenode.servicerpc-address":                          "s:1",
	"dfs.namenode.servicerpc-address.<nameservice>.<namenode>": "s:1",
	"dfs.namenode.rpc-address":                                 "h:1",
	"dfs.namenode.rpc-address.<nameservice>.<namenode>":        "h:1",
	"fs.defaultFS":                                        "hdfs://h",
	"hadoop.security.auth_to_local":                       "RULE:[2:$1]",
	"hadoop.security.auth_to_local.mechanism":             "mit",
	"hadoop.proxyuser.<user>.*":                           "*",
	"dfs.journalnode.kerberos.internal.spnego.principal":  "HTTP/_HOST@X",
	"dfs.web.authentication.kerberos.principal":           "HTTP/_HOST@X",
	"dfs.web.authentication.kerberos.keytab":              "/k",
	"gojn.getjournal.needs-ticket":                        "true",
	"java.security.krb5.realm":                            "B",
	"java.security.krb5.kdc":                              "b:c",
	"gojn.http.hosts":                                     "10.0.0.0/8",
	"hadoop.http.authentication.type":                     "kerberos",
	"hadoop.http.authentication.simple.anonymous.allowed": "false",
	"hadoop.http.authentication.kerberos.principal":       "HTTP/_HOST@X",
	"hadoop.http.authentication.kerberos.keytab":          "/k",
	"hadoop.http.authentication.signature.secret.file":    "/s",
	"hadoop.http.authentication.token.validity":           "1",
	"hadoop.http.authentication.cookie.domain":            "x",
	"hadoop.http.authentication.cookie.persistent":        "true",
	"hadoop.security.instrumentation.requires.admin":      "true",
	"dfs.cluster.administrators":                          "ann",

	"gojn.compat.monitoring":    "true",
	"gojn.jmx.exporter":         "9404:/etc/rules.yaml",
	"gojn.jmx.exporter.version": "0.20.0",

	"gojn.log.format":                 "json",
	"hadoop.root.logger":              "WARN,DRFA",
	"hadoop.log.dir":                  "/logs",
	"hadoop.log.file":                 "jn.log",
	"hadoop.log.maxfilesize":          "1MB",
	"hadoop.log.maxbackupindex":       "3",
	"hadoop.http.logs.enabled":        "false",
	"hadoop.jetty.logs.serve.aliases": "false",
}

// dependentKeyPrefixes lists the prefixes of keys that take effect only in combination with other keys. They are
// covered by TestKey_SaslResolver, TestKey_MultiScheme, TestKey_StaticUser, TestKey_LDAP, and TestKey_GroupProviders.
var dependentKeyPrefixes = []string{"hadoop.security.saslproperties.", "ingress.", "hadoop.http.authentication.multi-scheme", "hadoop.http.staticuser.", "dfs.web.ugi",
	keyMapping}

// TestKey_EverySupportedKeyHasEffect: each supported key changes the settings without a warning, and has the same
// effect in a file as on the command line.
func TestKey_EverySupportedKeyHasEffect(t *testing.T) {
	base := kerberos("dfs.journalnode.edits.dir", "/data${hadoop.tmp.dir}", "hadoop.security.authorization", "true", "dfs.nameservices", "ns0",
		"dfs.ha.namenodes.ns0", "nn0", "dfs.namenode.kerberos.principal", "hdfs/_HOST@X", "dfs.http.policy", "HTTPS_ONLY",
		"dfs.ha.tail-edits.in-progress", "true", "hadoop.root.logger", "INFO,RFA", "hadoop.log.dir", "/var/log",
		"java.security.krb5.realm", "A", "java.security.krb5.kdc", "a")
	parts := strings.NewReplacer("<nameservice>", "ns0", "<namenode>", "nn0", "<name>", "X-A", "<user>.*", "hive.hosts")
	files := sslFiles()
	files["hadoop-policy.xml"] = site()
	dir := confDir(t, files)
	before := readIn(t, dir, base...)
	seen := map[string]bool{}
	for _, k := range hadoopconf.Keys() {
		if k.Status != hadoopconf.Obeyed || slices.ContainsFunc(dependentKeyPrefixes, func(prefix string) bool { return strings.HasPrefix(k.Name, prefix) }) {
			continue
		}
		seen[k.Name] = true
		with := append(slices.Clone(base), parts.Replace(k.Name), samples[k.Name])
		after, warnings, err := tryReadIn(t, dir, with...)
		if err != nil || len(warnings) > 0 {
			t.Errorf("%s: warnings %v, error %v", k.Name, warnings, err)
		}
		if cmp.Equal(before, after) {
			t.Errorf("%s = %s changes nothing", k.Name, samples[k.Name])
		}
		if err := os.WriteFile(filepath.Join(dir, "hdfs-site.xml"), []byte(site(with...)), 0o600); err != nil {
			t.Fatal(err)
		}
		fromFile, _, err := hadoopconf.ReadJournalNode(mustLoad(t, hadoopconf.Options{ConfDir: dir}))
		if diff := cmp.Diff(after, fromFile, cmpopts.IgnoreFields(hadoopconf.Setting{}, "Source")); err != nil || diff != "" {
			t.Errorf("%s in hdfs-site.xml: %v\n%s", k.Name, err, diff)
		}
		if err := os.WriteFile(filepath.Join(dir, "hdfs-site.xml"), []byte(site()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(samples)) {
		if !seen[name] {
			t.Errorf("%s is not an obeyed key", name)
		}
	}
}

// TestReadClient: a client needs neither the node's keystore nor its keytab, but the settings for connecting to the
// node must be valid.
func TestReadClient(t *testing.T) {
	for policy, valid := range map[string]bool{"HTTPS_ONLY": true, "SOMETIMES": false} {
		o, _, _ := hadoopconf.ParseGenericOptions([]string{"-Ddfs.http.policy=" + policy, "-Dhadoop.security.authentication=kerberos"})
		c, err := hadoopconf.Load(o)
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := hadoopconf.ReadJournalNode(c); err == nil {
			t.Errorf("%s: a node starts", policy)
		}
		if j, err := hadoopconf.ReadClient(c); (err == nil) != valid || valid && (j.HTTPPolicy.HTTP() || !j.Security.Kerberos) {
			t.Errorf("%s: %+v, %v", policy, j, err)
		}
	}
}
