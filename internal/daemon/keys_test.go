package daemon

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
)

// keyTests maps each key with the status hadoopconf.Obeyed to a test of its effect on a running node. Package
// hadoopconf tests how values are parsed, and the servers' packages test the detailed behavior.
var keyTests = map[string]func(t *testing.T){
	"gojn.compat.release":                         testCompatReleaseSetting,
	"dfs.journalnode.edits.dir":                   testEditsDirSetting,
	"dfs.journalnode.edits.dir.<nameservice>":     testNameservicesSetting,
	"dfs.journalnode.edits.dir.perm":              testPermSetting,
	"dfs.nameservices":                            testNameservicesSetting,
	"dfs.internal.nameservices":                   testNameservicesSetting,
	"dfs.journalnode.rpc-address":                 TestEphemeralPortsAreAdvertised,
	"dfs.journalnode.rpc-bind-host":               TestEphemeralPortsAreAdvertised,
	"dfs.journalnode.http-address":                TestEphemeralPortsAreAdvertised,
	"dfs.journalnode.http-bind-host":              TestEphemeralPortsAreAdvertised,
	"dfs.journalnode.https-address":               TestHTTPS_AlongsideHTTP,
	"dfs.journalnode.https-bind-host":             TestHTTPS_AlongsideHTTP,
	"dfs.http.policy":                             TestHTTPS_Only,
	"dfs.client.https.need-auth":                  TestHTTPS_RequiresClientCertificate,
	"dfs.https.server.keystore.resource":          TestHTTPS_Settings,
	"hadoop.ssl.client.conf":                      TestHTTPS_Settings,
	"hadoop.ssl.enabled.protocols":                TestHTTPS_Settings,
	"hadoop.ssl.hostname.verifier":                TestHTTPS_Settings,
	"hadoop.ssl.require.client.cert":              TestHTTPS_Settings,
	"dfs.journalnode.handler.count":               testHandlerCountSetting,
	"dfs.image.transfer.bandwidthPerSec":          testBandwidthSetting,
	"dfs.image.transfer.timeout":                  testTransferTimeoutSetting,
	"dfs.namenode.edits.noeditlogchannelflush":    testChannelFlushSetting,
	"hadoop.http.idle_timeout.ms":                 testHTTPIdleSetting,
	"hadoop.http.max.request.header.size":         testHeaderSizeSetting,
	"hadoop.http.socket.backlog.size":             testListenQueuesSetting,
	"hadoop.http.header.<name>":                   testHTTPHeadersSetting,
	"hadoop.http.jmx.nan-filter.enabled":          testNaNFilterSetting,
	"hadoop.http.metrics.enabled":                 testHTTPMetricsSetting,
	"hadoop.prometheus.endpoint.enabled":          testPrometheusSetting,
	"dfs.metrics.session-id":                      testMetricsSessionSetting,
	"dfs.xframe.enabled":                          testXFrameSetting,
	"dfs.xframe.value":                            testXFrameSetting,
	"gojn.http.hosts":                             TestHTTPHosts,
	"gojn.getjournal.needs-ticket":                testedInAccess,
	"ipc.maximum.data.length":                     testDataLengthSetting,
	"ipc.server.max.response.size":                testResponseSizeSetting,
	"ipc.server.listen.queue.size":                testListenQueuesSetting,
	"ipc.server.max.connections":                  testMaxConnectionsSetting,
	"ipc.client.idlethreshold":                    testIdleSetting,
	"ipc.client.kill.max":                         testIdleSetting,
	"ipc.client.connection.maxidletime":           testIdleSetting,
	"ipc.client.connection.idle-scan-interval.ms": testIdleSetting,
	"ipc.server.purge.interval":                   testPurgeIntervalSetting,
	"ipc.server.log.slow.rpc":                     testSlowRPCSetting,
	"ipc.server.log.slow.rpc.threshold.ms":        testSlowRPCSetting,
	"hadoop.tmp.dir":                              testTmpDirSetting,

	"gojn.log.format":                 TestLogSettings,
	"gojn.compat.monitoring":          TestMetricsSinks,
	"gojn.jmx.exporter":               TestExporter_ServesConfiguredRules,
	"gojn.jmx.exporter.version":       TestExporter_ServesConfiguredRules,
	"hadoop.root.logger":              TestLogSettings,
	"hadoop.log.dir":                  TestLogSettings,
	"hadoop.log.file":                 TestLogSettings,
	"hadoop.log.maxfilesize":          TestLogSettings,
	"hadoop.log.maxbackupindex":       TestLogSettings,
	"hadoop.http.logs.enabled":        TestLogSettings,
	"hadoop.jetty.logs.serve.aliases": TestLogSettings,

	"dfs.namenode.shared.edits.dir":                          testSharedEditsSetting,
	"dfs.namenode.shared.edits.dir.<nameservice>":            testSharedEditsSetting,
	"dfs.namenode.shared.edits.dir.<nameservice>.<namenode>": testSharedEditsSetting,
	"dfs.ha.namenodes.<nameservice>":                         testSharedEditsSetting,
	"dfs.namenode.edits.qjournals.resolution-enabled":        testSharedEditsSetting,
	"dfs.namenode.edits.qjournals.resolver.impl":             testSharedEditsSetting,

	"dfs.ha.tail-edits.in-progress":            testTailEditsSetting,
	"dfs.journalnode.edit-cache-size.bytes":    testEditCacheBytesSetting,
	"dfs.journalnode.edit-cache-size.fraction": testEditCacheFractionSetting,

	"dfs.journalnode.enable.sync":           TestKey_EnableSync,
	"dfs.journalnode.enable.sync.format":    TestKey_EnableSyncFormat,
	"gojn.scrub.bandwidthPerSec":            testedInSelfwatch,
	"gojn.scrub.interval":                   testedInSelfwatch,
	"dfs.journalnode.sync.interval":         TestKey_SyncInterval,
	"dfs.edit.log.transfer.timeout":         TestKey_EditLogTransferTimeout,
	"dfs.edit.log.transfer.bandwidthPerSec": TestKey_EditLogTransferBandwidth,

	"hadoop.security.authorization":                         TestAuthorization,
	"security.service.authorization.default.acl":            TestAuthorizationLists,
	"security.service.authorization.default.acl.blocked":    TestAuthorizationLists,
	"security.service.authorization.default.hosts":          TestAuthorizationLists,
	"security.service.authorization.default.hosts.blocked":  TestAuthorizationLists,
	"security.qjournal.service.protocol.acl":                TestAuthorizationLists,
	"security.qjournal.service.protocol.acl.blocked":        TestAuthorizationLists,
	"security.qjournal.service.protocol.hosts":              TestAuthorizationLists,
	"security.qjournal.service.protocol.hosts.blocked":      TestAuthorizationLists,
	"security.interqjournal.service.protocol.acl":           TestAuthorizationLists,
	"security.interqjournal.service.protocol.acl.blocked":   TestAuthorizationLists,
	"security.interqjournal.service.protocol.hosts":         TestAuthorizationLists,
	"security.interqjournal.service.protocol.hosts.blocked": TestAuthorizationLists,
	"hadoop.security.groups.cache.secs":                     TestAuthorizationGroups,
	"hadoop.security.groups.negative-cache.secs":            TestAuthorizationGroups,
	"hadoop.security.groups.shell.command.timeout":          TestAuthorizationGroups,
	"hadoop.user.group.static.mapping.overrides":            TestAuthorizationGroups,
	"hadoop.proxyuser.<user>.*":                             TestProxyUsers,

	"hadoop.security.instrumentation.requires.admin":           testedInAccess,
	"dfs.cluster.administrators":                               testedInAccess,
	"dfs.namenode.kerberos.principal":                          testedInAccess,
	"hadoop.security.auth_to_local":                            testedInAccess,
	"hadoop.http.staticuser.user":                              testedInAccess,
	"dfs.web.ugi":                                              testedInAccess,
	"hadoop.http.authentication.type":                          testedInAccess,
	"hadoop.http.authentication.simple.anonymous.allowed":      testedInAccess,
	"hadoop.http.authentication.signature.secret.file":         testedInAccess,
	"hadoop.http.authentication.token.validity":                testedInAccess,
	"hadoop.http.authentication.cookie.domain":                 testedInAccess,
	"hadoop.http.authentication.cookie.persistent":             testedInAccess,
	"hadoop.http.authentication.kerberos.principal":            testedInAccess,
	"hadoop.http.authentication.kerberos.keytab":               testedInAccess,
	"dfs.journalnode.kerberos.internal.spnego.principal":       testedInAccess,
	"dfs.web.authentication.kerberos.principal":                testedInAccess,
	"dfs.web.authentication.kerberos.keytab":                   testedInAccess,
	"hadoop.security.authentication":                           TestSecureRPC,
	"dfs.journalnode.kerberos.principal":                       TestSecureRPC,
	"dfs.journalnode.keytab.file":                              TestSecureStartRejectsBadCredentials,
	"hadoop.rpc.protection":                                    TestSecureRPC,
	"hadoop.security.auth_to_local.mechanism":                  TestSecureRPC,
	"dfs.namenode.kerberos.principal.<nameservice>.<namenode>": TestSecureDownloadAuthorization,
	"dfs.namenode.servicerpc-address":                          TestWaivedTicket,
	"dfs.namenode.servicerpc-address.<nameservice>.<namenode>": TestWaivedTicket,
	"dfs.namenode.rpc-address":                                 TestSecureDownloadAuthorization,
	"dfs.namenode.rpc-address.<nameservice>.<namenode>":        TestSecureDownloadAuthorization,

	"hadoop.security.saslproperties.resolver.class":                                  TestSecurePortProtection,
	"ingress.port.sasl.configured.ports":                                             TestSecurePortProtection,
	"ingress.port.sasl.prop.<port>":                                                  TestSecurePortProtection,
	"hadoop.http.authentication.multi-scheme-auth-handler.schemes":                   testedInAccess,
	"hadoop.http.authentication.multi-scheme-auth-handler.schemes.negotiate.handler": testedInAccess,

	"fs.defaultFS":             TestSecureDownloadAuthorization,
	"java.security.krb5.realm": TestSecureRealmFromJVMProperties,
	"java.security.krb5.kdc":   TestSecureRealmFromJVMProperties,
}

// These placeholders mark keys that are tested in internal/security and internal/monitor.
var testedInAccess, testedInSelfwatch func(*testing.T)

// separatelyTestedPrefixes lists the prefixes of keys that top-level tests cover, and that therefore need no subtest
// here.
var separatelyTestedPrefixes = []string{"dfs.journalnode.enable.sync", "dfs.journalnode.sync.", "dfs.edit.log.transfer.",
	"dfs.http.policy", "dfs.https.", "dfs.client.https.", "hadoop.ssl.", "hadoop.security.", "security.", "hadoop.user.group.", "hadoop.proxyuser.",
	"hadoop.http.authentication.", "gojn.http.", "gojn.getjournal.", "dfs.cluster.", "dfs.namenode.kerberos.", "dfs.journalnode.ke", "dfs.web.",
	"hadoop.rpc.protection", "fs.defaultFS", "java.", "gojn.log.", "hadoop.root.logger", "hadoop.log.", "hadoop.http.logs.", "hadoop.jetty.",
	"gojn.jmx.", "gojn.compat.monitoring", "gojn.scrub.", "ingress.", "hadoop.http.staticuser."}

// TestSupportedKeysTakeEffect: every key with the status hadoopconf.Obeyed has an effect on a running node.
func TestSupportedKeysTakeEffect(t *testing.T) {
	for _, k := range hadoopconf.Keys() {
		if strings.HasPrefix(k.Name, "hadoop.security.group.mapping") || k.Name == "hadoop.security.groups.cache.background.reload" {
			continue // compat-tests covers these keys with real servers
		}
		if _, there := keyTests[k.Name]; (k.Status == hadoopconf.Obeyed) != there {
			t.Errorf("%s is %s in the table and has an effect here: %t", k.Name, k.Status, there)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(keyTests)) {
		if strings.Contains(key, "nameservice") && key != "dfs.nameservices" ||
			slices.ContainsFunc(separatelyTestedPrefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) }) ||
			strings.Contains(key, "address") || strings.Contains(key, "bind-host") ||
			slices.Contains([]string{"ipc.server.listen.queue.size", "ipc.client.kill.max", "ipc.client.connection.maxidletime",
				"ipc.client.connection.idle-scan-interval.ms", "ipc.server.log.slow.rpc.threshold.ms", "dfs.xframe.value",
				"dfs.namenode.edits.qjournals.resolution-enabled", "dfs.namenode.edits.qjournals.resolver.impl"}, key) {
			continue // covered by a top-level test or by another key's subtest
		}
		t.Run(key, keyTests[key])
	}
}

// startNode starts a node on the loopback interface and returns the node and its edits directory. The keys are
// alternating configuration names and values.
func startNode(t *testing.T, keys ...string) (*node, string) {
	t.Helper()
	all := nodetest.With(nodetest.Loopback(t.TempDir()), keys...)
	return startNodeOn(t, vfs.OS(), all), all["dfs.journalnode.edits.dir"]
}

func testEditsDirSetting(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a/b")
	n, _ := startNode(t, "dfs.journalnode.edits.dir", " "+dir+"\n")
	nodetest.Must(t, nodetest.Dial(t, n.addr(), "j1").Format())
	wantDir(t, dir+"/j1/current", true)
}

func testTmpDirSetting(t *testing.T) {
	tmp := t.TempDir()
	startNode(t, "hadoop.tmp.dir", tmp, "dfs.journalnode.edits.dir", "${hadoop.tmp.dir}/jn")
	wantDir(t, tmp+"/jn", true)
}

func testNameservicesSetting(t *testing.T) {
	tmp := t.TempDir()
	common, one, two := tmp+"/common", tmp+"/one", tmp+"/two"
	dirs := []string{"dfs.journalnode.edits.dir", common, "dfs.journalnode.edits.dir.ns1", one, "dfs.journalnode.edits.dir.ns2", two}

	startNode(t, append(dirs, "dfs.nameservices", "ns1")...)
	wantDir(t, one, true)
	wantDir(t, common, false)

	startNode(t, append(dirs, "dfs.nameservices", "ns1", "dfs.internal.nameservices", "ns2")...)
	wantDir(t, two, true)
	wantDir(t, common, false)

	n, _ := startNode(t, append(dirs, "dfs.nameservices", "ns1,ns3")...)
	wantDir(t, common, false) // with two nameservices, directories are created on first use
	nodetest.Must(t, nodetest.Dial(t, n.addr(), "j1").FormatWithNameservice("ns1"))
	nodetest.Must(t, nodetest.Dial(t, n.addr(), "j3").FormatWithNameservice("ns3"))
	wantDir(t, one+"/j1/current", true)
	wantDir(t, common+"/j3/current", true)
}

func testPermSetting(t *testing.T) {
	for _, c := range []struct {
		keys []string
		want int
	}{
		{nil, 0o700},
		{[]string{"dfs.journalnode.edits.dir.perm", "750"}, 0o750},
		{[]string{"gojn.compat.release", "2.7"}, 0o700},
		{[]string{"gojn.compat.release", "2.7", "dfs.journalnode.edits.dir.perm", "u=rwx,g=rx,o=x"}, 0o751},
	} {
		n, dir := startNode(t, c.keys...)
		nodetest.Must(t, nodetest.Dial(t, n.addr(), "j1").Format())
		if got := permOf(t, dir+"/j1/current"); got != c.want {
			t.Errorf("%q: current has mode %o, want %o", c.keys, got, c.want)
		}
	}
}

func testChannelFlushSetting(t *testing.T) {
	for value, mode := range map[string]string{"false": "sync=fdatasync", "true": "sync=O_DSYNC"} {
		n, dir := startNode(t, "dfs.namenode.edits.noeditlogchannelflush", value)
		nodetest.Dial(t, n.addr(), "j1").Write(1, 10)
		if got := isOpenWithDSync(t, dir+"/j1/current/edits_inprogress_0000000000000000001"); got != (value == "true") {
			t.Errorf("%s: the segment is open with O_DSYNC: %t", value, got)
		}
		if len(n.log.Matching("JournalNode is up", mode)) != 1 {
			t.Errorf("no %s in:\n%s", mode, n.log.Text())
		}
	}
}

func testCompatReleaseSetting(t *testing.T) {
	key := "dfs.image.transfer.timeout"
	n34, _ := startNode(t)
	_, xml := nodetest.Get(t, n34.webURL+"/conf?name="+key)
	_, json := nodetest.Get(t, n34.webURL+"/conf", "Accept", "application/json")
	if strings.Count(xml, "<property>") != 1 || !strings.HasPrefix(json, `{"properties":[`) {
		t.Errorf("3.4: %.100s and %.100s", xml, json)
	}
	n27, _ := startNode(t, "gojn.compat.release", "2.7")
	_, xml = nodetest.Get(t, n27.webURL+"/conf?name="+key, "Accept", "application/json")
	_, json = nodetest.Get(t, n27.webURL+"/conf?format=json")
	bad, _ := nodetest.Get(t, n27.webURL+"/conf?format=yaml")
	if strings.Count(xml, "<property>") < 2 || !strings.HasPrefix(json, `{"properties":[`) || bad.StatusCode != 400 {
		t.Errorf("2.7: %.100s, %.100s and %s", xml, json, bad.Status)
	}
}
