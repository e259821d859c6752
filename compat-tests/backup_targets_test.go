package compat_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/workload"
	"gojn/internal/testing/nodetest"
)

const (
	transferKey   = "dfs.data.transfer.protection"
	encryptKey    = "dfs.encrypt.data.transfer"
	providerKey   = "hadoop.security.key.provider.path"
	rpcKey        = "hadoop.rpc.protection"
	principalKey  = "dfs.namenode.kerberos.principal"
	failoverClass = "org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider"
)

// target is a row of the table. In its URL and keys {rpc} and {http} are the ports of the cluster's NameNode.
type target struct {
	name   string
	url    string            // to which a directory's name is appended; default hdfs://localhost:{rpc}/
	client hadoop.Properties // beside the cluster's keys
	user   string            // HADOOP_USER_NAME
	// Hadoop's client and ours work, except: both fail, ours with these words; ours refuses with these words; only ours works.
	fails, refused string
	onlyOurs       bool
	earlier        bool // 0cdd994 must write a backup. Each that it writes must restore
	notEarlier     bool // 0cdd994 would ask a name server
}

// targets runs Hadoop's client, our commands and those of the release 0cdd994 side by side. The first NameNode of the pair is saved.
type targets struct {
	*pair
	java    *hadoop.Interactive // Hadoop's client, and unless a test has another, the clusters
	earlier string

	keys   hadoop.Properties // of the present cluster
	ports  []string          // its RPC, HTTP and data transfer
	saved  string            // the name of a backup in its root
	serial int
}

func newTargets(t *testing.T, ctx context.Context, site *hadoop.Site) *targets {
	if control() {
		t.Skip("needs our commands")
	}
	x := &targets{earlier: filepath.Join(t.TempDir(), "journalnode")}
	check(t, hadoop.BuildEarlier(ctx, "0cdd994", x.earlier))
	x.pair = newPair(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Ours}, NameNodes: hadoop.Properties{
		"dfs.cluster.administrators": "hdfs", "dfs.ha.log-roll.period": "3600", "dfs.namenode.state.context.enabled": "true"}})
	nn1 := x.NameNodes[0]
	check(t, x.StartJournals(ctx))
	check(t, nn1.Format(ctx))
	check(t, x.StartNameNodes(ctx))
	x.java = x.driver("targets")
	x.tool(x.conf(x.Properties()), "hdfs.tools.DFSHAAdmin -transitionToActive --forceactive nn1")
	client := must(workload.ConnectAs(x.login, nn1.RPC))(t)
	defer client.Close()
	addNoise(t, client, "/")
	x.tool(x.conf(x.Properties()), "hdfs.tools.DFSAdmin -rollEdits")
	if code, out := x.run("", fmt.Sprintf("%s local; %s restore --yes --to 200 local wanted", x.backup(journalnode(t)), journalnode(t))); code != 0 {
		t.Fatal(out)
	}
	return x
}

func (x *targets) driver(name string) *hadoop.Interactive {
	x.writeFiles(filepath.Join(x.Dir, name+"-conf"), x.sslFiles())                                            // Hadoop looks for them on the class path
	x.writeFiles(x.Dir, map[string]string{"hosts": "127.0.0.1 localhost " + must(os.Hostname())(x.t) + "\n"}) // it asks no name server
	flags := append(x.Install.QuickJVM("700m"), "-Djdk.net.hosts.file="+filepath.Join(x.Dir, "hosts"))
	return must(x.Driver(x.ctx, name, "Targets", os.DirFS("java/targets"), flags, nil))(x.t)
}

func (x *targets) tool(conf, command string) {
	x.t.Helper()
	must(x.java.Do(x.ctx, "tool "+conf+" org.apache.hadoop."+command))(x.t)
}

func (x *targets) withPorts(text string) string {
	if x.ports == nil {
		return text
	}
	return strings.NewReplacer("{rpc}", x.ports[0], "{http}", x.ports[1]).Replace(text)
}

// conf writes site files. A key without a value is left out.
func (x *targets) conf(keys hadoop.Properties) string {
	x.serial++
	all := hadoop.Properties{}
	for key, value := range keys {
		if value != "" {
			all[key] = x.withPorts(value)
		}
	}
	dir := must(x.WriteConf(fmt.Sprint("conf-", x.serial), all))(x.t)
	x.writeFiles(dir, x.sslFiles())
	return dir
}

// serve replaces the cluster of a driver. Its DataNodes have the NameNode's principal, as a JVM has only one.
func (x *targets) serve(driver *hadoop.Interactive, dataNodes int, keys hadoop.Properties) {
	x.t.Helper()
	base := hadoop.Properties{"hadoop.tmp.dir": x.t.TempDir(), "fs.defaultFS": "hdfs://localhost:0", "dfs.namenode.http-address": "localhost:0",
		"dfs.datanode.address": "127.0.0.1:0", "dfs.datanode.http.address": "127.0.0.1:0", "dfs.datanode.ipc.address": "127.0.0.1:0",
		"dfs.datanode.hostname": "localhost", "dfs.replication": fmt.Sprint(dataNodes), "dfs.blocksize": "1048576", "dfs.heartbeat.interval": "1",
		"dfs.client.retry.window.base": "1", "dfs.client.block.write.retries": "0", "ipc.client.connect.max.retries": "0",
		rpcKey: "authentication", "hadoop.security.authorization": "false"}
	for key, value := range x.Properties() {
		if regexp.MustCompile(`kerberos|keytab|security\.auth(entication|_to)|secure|access\.token`).MatchString(key) {
			base[key] = value
		}
	}
	x.keys = base.With(keys)
	x.keys["dfs.datanode.kerberos.principal"], x.keys["dfs.datanode.keytab.file"] = x.keys[principalKey], x.keys["dfs.namenode.keytab.file"]
	x.ports = strings.Fields(must(driver.Do(x.ctx, fmt.Sprint("serve ", x.conf(x.keys), " ", dataNodes)))(x.t))
	x.keys["fs.defaultFS"], x.saved = "hdfs://localhost:{rpc}", ""
}

// usePair makes the saved cluster the target.
func (x *targets) usePair() {
	check(x.t, x.StartDataNode(x.ctx, x.NameNodes[:]...))
	x.keys, x.saved = x.Properties(), ""
}

func (x *targets) backup(binary string) string {
	return binary + " backup --url http://" + x.Journals[0].HTTP
}

// run may be called by several goroutines.
func (x *targets) run(user, script string) (code int, out string) {
	shell, err := x.Shell("typed", x.Dir, "set +x; "+script, "HADOOP_CONF_DIR="+filepath.Join(x.Dir, "nn1", "conf"), "HADOOP_USER_NAME="+user)
	if err == nil {
		code, err = shell.ExitCode(x.ctx)
	}
	if err != nil {
		return -1, err.Error()
	}
	return code, strings.TrimSpace(strings.TrimPrefix(shell.FullLog(), "+ set +x"))
}

// compare runs rows at the same time. A row that fails also reads the backup of an earlier call, in the cluster's root.
func (x *targets) compare(rows ...target) {
	x.t.Helper()
	var running sync.WaitGroup
	saved := x.saved
	for _, row := range rows {
		conf := x.conf(x.keys.With(row.client))
		url, dir := x.withPorts(cmp.Or(row.url, "hdfs://localhost:{rpc}/")), fmt.Sprint("saved-", x.serial)
		if row.url == "" && row.fails == "" {
			x.saved = dir
		}
		user := cmp.Or(row.user, superuser(x.t))
		if x.Realm != nil {
			user = x.Realm.Superuser
		}
		java := must(x.java.Do(x.ctx, fmt.Sprintf("try %s %s%s-java %s", conf, url, dir, user)))(x.t)
		if (java == "works") != (row.fails == "" && !row.onlyOurs) {
			x.t.Errorf("%s: Hadoop's client: %s", row.name, java)
		}
		running.Go(func() {
			note, err := x.tryOurs(row, " --target-config "+conf+" "+url, dir, saved)
			if x.t.Logf("%s: Hadoop's client: %.80s; %s", row.name, java, note); err != nil {
				x.t.Errorf("%s: %v", row.name, err)
			}
		})
	}
	running.Wait()
}

func (x *targets) tryOurs(row target, place, dir, saved string) (note string, err error) {
	ours, _ := binary() // it is built
	code, out := x.run(row.user, x.backup(ours)+place+dir)
	note = fmt.Sprintf("backup exits %d", code)
	switch {
	case row.refused != "" && (code != 1 || !strings.Contains(out, row.refused)), row.fails != "" && (code != 2 || !strings.Contains(out, row.fails)),
		row.refused+row.fails == "" && code != 0:
		err = errors.New(out)
	}
	if row.fails != "" && saved != "" {
		return note + ": " + out, errors.Join(err, x.cannotRead(row.user, place+saved))
	} else if code != 0 {
		return note + ": " + out, err
	}
	restore := func(dir string) error {
		script := fmt.Sprintf("%s restore --dry-run%s%s; %[1]s restore --yes --to 200%[2]s%[3]s %[3]s; diff -r wanted %[3]s", ours, place, dir)
		if code, out := x.run(row.user, script); code != 0 {
			return fmt.Errorf("the restore of %s exits %d: %s", dir, code, out)
		}
		return nil
	}
	err = errors.Join(err, restore(dir))
	if row.notEarlier {
		return note, err
	}
	if code, out = x.run(row.user, x.backup(x.earlier)+place+dir+"-earlier"); code == 0 {
		err = errors.Join(err, restore(dir+"-earlier"))
	} else if row.earlier {
		err = errors.Join(err, errors.New("0cdd994: "+out))
	}
	return fmt.Sprintf("%s, that of 0cdd994 %d", note, code), err
}

var blamesBackup = regexp.MustCompile(`corrupt|restore nothing|nothing can be`)

// cannotRead wants a failure, and no word against the backup.
func (x *targets) cannotRead(user, place string) (err error) {
	ours, _ := binary()
	for _, command := range []string{" restore --dry-run" + place, " restore --yes --to 200" + place + " never"} {
		if code, out := x.run(user, ours+command); code != 2 || blamesBackup.MatchString(out) {
			err = errors.Join(err, fmt.Errorf("%s exits %d: %s", command, code, out))
		}
	}
	return err
}

// privilegedAddress is free, or empty for another user than root.
func privilegedAddress() string {
	for port := 1004; port < 1024; port++ {
		if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil && l.Close() == nil {
			return l.Addr().String()
		}
	}
	return ""
}

// TestBackup_SecureTargets: with each protection of data and calls, each way to name a NameNode, erasure coding and encryption zones,
// backup and restore work where Hadoop's client does, and a backup of gojn's third release restores.
// What cannot be read is not called damaged.
func TestBackup_SecureTargets(t *testing.T) {
	onReleases(t, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		secure(t, ctx, site, hadoop.SecureRealm{Protection: "privacy", Web: "kerberos"})
		x := newTargets(t, ctx, site)
		type keys = hadoop.Properties
		const aes = "AES/CTR/NoPadding"
		for _, server := range []keys{
			{transferKey: "authentication"},
			{transferKey: "integrity", rpcKey: "integrity"},
			{transferKey: "privacy", rpcKey: "privacy", encryptKey + ".cipher.suites": aes},
			{encryptKey: "true", encryptKey + ".algorithm": "3des"},
			{encryptKey: "true", encryptKey + ".algorithm": "rc4"},
			{encryptKey: "true", encryptKey + ".cipher.suites": aes, encryptKey + ".cipher.key.bitlength": "256"},
		} {
			x.serve(x.java, 1, server)
			x.compare(target{name: fmt.Sprint(server), earlier: true})
		}
		x.serve(x.java, 1, keys{encryptKey: "true"})
		x.compare(target{name: "encrypted, default cipher", earlier: true}, target{name: "encrypted, unknown to the client", client: keys{encryptKey: ""}})

		x.serve(x.java, 1, keys{transferKey: "privacy", rpcKey: "privacy"})
		x.compare(target{name: "privacy", earlier: true},
			target{name: "a list for the client", client: keys{transferKey: "authentication, privacy", rpcKey: "authentication,privacy"}},
			target{name: "the client asks for less", client: keys{transferKey: "authentication", rpcKey: "authentication"}, onlyOurs: true},
			target{name: "only the client encrypts", client: keys{encryptKey: "true"}})
		x.compare(target{name: "the client has no SASL", client: keys{transferKey: ""}, fails: transferKey})

		x.serve(x.java, 1, keys{transferKey: "authentication,privacy", rpcKey: "authentication,privacy"})
		x.compare(target{name: "authentication,privacy"},
			target{name: "the second of the list", client: keys{transferKey: "privacy", rpcKey: "privacy"}},
			target{name: "another order", client: keys{transferKey: "privacy,authentication", rpcKey: "privacy,authentication"}})

		if address := privilegedAddress(); address != "" {
			x.serve(x.java, 1, keys{"dfs.datanode.address": address})
			x.compare(target{name: "a privileged port", client: keys{transferKey: "privacy"}})
			x.serve(x.java, 1, keys{"dfs.datanode.address": privilegedAddress(), encryptKey: "true"})
			x.compare(target{name: "a privileged port, encrypted", client: keys{transferKey: "privacy", encryptKey: ""}})
		} else {
			t.Log("privileged ports are left out: they need root")
		}

		// localhost is the short name of this one.
		x.serve(x.java, 3, keys{principalKey: "nn/far.example.test@" + hadoop.Realm, transferKey: "authentication",
			"dfs.namenode.keytab.file": must(site.Realm.KDC.Keytab(ctx, "far.keytab", "nn/far.example.test"))(t),
			providerKey:                x.startKMS()})
		conf, anyHost := x.conf(x.keys), keys{principalKey: "nn/_HOST@" + hadoop.Realm}
		for _, command := range []string{"fs.FsShell -mkdir /coded", "hdfs.tools.ECAdmin -enablePolicy -policy XOR-2-1-1024k",
			"hdfs.tools.ECAdmin -setPolicy -path /coded -policy XOR-2-1-1024k"} {
			x.tool(conf, command)
		}
		x.zone(256)
		x.compare(target{name: "a short name", client: anyHost},
			target{name: "an address", url: "hdfs://127.0.0.1:{rpc}/", client: anyHost},
			target{name: "a pattern", client: anyHost.With(keys{principalKey + ".pattern": "{nn,hdfs}/*.example.test@*"})},
			target{name: "the principal of another realm", client: keys{principalKey: "hdfs/_HOST@ELSEWHERE.TEST"}},
			target{name: "erasure coding", url: "hdfs://localhost:{rpc}/coded/"})
		x.tool(conf, "fs.FsShell -put local /coded/put")
		if code, out := x.run("", journalnode(t)+" restore --dry-run --target-config "+conf+" hdfs:///coded/put"); code != 1 ||
			!strings.Contains(out, "is erasure-coded") || blamesBackup.MatchString(out) {
			t.Errorf("a backup that Hadoop's client has erasure-coded: %d, %s", code, out)
		}
		x.compare(target{name: "another pattern", client: anyHost.With(keys{principalKey + ".pattern": "hdfs/*"}), fails: "invalid Kerberos principal"},
			target{name: "more protection of data than there is", client: keys{transferKey: "privacy"}, fails: "--target-config"},
			target{name: "more protection of calls than there is", client: keys{rpcKey: "privacy"}, fails: "--target-config"})

		x.serve(x.driver("simple"), 1, keys{"hadoop.security.authentication": "simple", "dfs.permissions.enabled": "false"})
		client := keys{"hadoop.security.authentication": "kerberos", transferKey: "privacy"}
		const fallback = "ipc.client.fallback-to-simple-auth-allowed"
		x.compare(target{name: "a cluster without Kerberos", client: client.With(keys{fallback: "true"})})
		x.compare(target{name: "the same, not allowed", client: client, fails: fallback})
	}, releases(t)...)
}

// TestBackup_Targets: without Kerberos, backup and restore work with each way in which site files name a place for Hadoop's client.
// WebHDFS and a zone without a KMS are refused. A target that can only be written gets no backup, and one that
// cannot be read is not called damaged.
func TestBackup_Targets(t *testing.T) {
	onReleases(t, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		x := newTargets(t, ctx, site)
		type keys = hadoop.Properties
		since3 := site.Install.Release.Version != hadoop.Hadoop277.Version
		x.usePair()
		nn2First := keys{"dfs.ha.namenodes.ns1": "nn2,nn1"}
		x.compare(target{name: "a standby first, which answers reads", url: "hdfs://ns1/", client: nn2First},
			target{name: "a nameservice with the default port", url: "hdfs://ns1:8020/", notEarlier: true},
			target{name: "a NameNode without an address", url: "hdfs://ns1/", client: keys{"dfs.ha.namenodes.ns1": "nn1,nn2,nn9"}},
			target{name: "fs.defaultFS", url: "hdfs:///"})
		if since3 {
			x.tool(x.conf(x.keys), "hdfs.tools.DFSHAAdmin -transitionToObserver nn2")
			x.compare(target{name: "an observer first", url: "hdfs://ns1/", client: nn2First})
		}

		x.serve(x.java, 1, keys{"dfs.datanode.hostname": "127.0.0.2", "dfs.datanode.http.address": "127.0.0.2:0"})
		x.tool(x.conf(x.keys), "fs.FsShell -mkdir -p /user/ann /mounted/deep")
		x.tool(x.conf(x.keys), "fs.FsShell -chown ann /user/ann")
		const mounts = "fs.viewfs.mounttable.all."
		viewFS := keys{mounts + "link./a/b": "hdfs://localhost:{rpc}/mounted", mounts + "link./a/bb": "hdfs://localhost:{rpc}/other",
			"fs.viewfs.impl.disable.cache": "true"}
		rows := []target{{name: "a host and a port", earlier: true},
			{name: "HADOOP_USER_NAME", url: "hdfs://localhost:{rpc}/user/ann/", user: "ann"},
			{name: "protection without Kerberos", client: keys{transferKey: "privacy"}},
			{name: "viewfs", url: "viewfs://all/a/b/deep/", client: viewFS},
			{name: "viewfs as fs.defaultFS", url: "viewfs:///a/b/", client: viewFS.With(keys{"fs.defaultFS": "viewfs://all"})}}
		if since3 {
			rows = slices.Concat(rows, []target{
				{name: "viewfs, linkFallback", url: "viewfs://all/mounted/", client: keys{mounts + "linkFallback": "hdfs://localhost:{rpc}/"}},
				{name: "webhdfs", url: "webhdfs://localhost:{http}/", refused: "webhdfs:// is not supported"},
				{name: "one name for all NameNodes", url: "hdfs://far/", client: keys{"dfs.nameservices": "far", "dfs.ha.namenodes.far": "all",
					"dfs.namenode.rpc-address.far.all": "localhost:{rpc}", "dfs.client.failover.proxy.provider.far": failoverClass,
					"dfs.client.failover.resolve-needed.far": "true"}}})
		}
		x.compare(rows...)
		if l, err := net.Listen("tcp", "127.0.0.1:8020"); err == nil {
			forward(t, l, "127.0.0.1:"+x.ports[0], func(byte) bool { return true })
			x.compare(target{name: "the default port", url: "hdfs://127.0.0.1/"})
		} else {
			t.Log("the default port is left out:", err)
		}

		byName := keys{"dfs.client.use.datanode.hostname": "true"}
		front := must(net.Listen("tcp", "127.0.0.2:"+x.ports[2]))(t)
		forward(t, front, "127.0.0.1:"+x.ports[2], func(byte) bool { return true })
		x.compare(target{name: "DataNodes by name", client: byName})
		check(t, front.Close())
		const writeBlock = 80
		forward(t, must(net.Listen("tcp", "127.0.0.2:"+x.ports[2]))(t), "127.0.0.1:"+x.ports[2], func(op byte) bool { return op == writeBlock })
		x.compare(target{name: "DataNodes that only take blocks", client: byName, fails: "cannot be read back"},
			target{name: "no permission", user: "bob", fails: "permission denied"})

		if since3 {
			x.route()
		}
		must(x.java.Do(ctx, "stop"))(t)
		x.compare(target{name: "no DataNode", fails: "connection refused"})

		if !since3 {
			return
		}
		x.serve(x.java, 1, keys{providerKey: x.startKMS(), "dfs.permissions.enabled": "false"})
		x.zone(128)
		x.compare(target{name: "no key for the user", url: "hdfs://localhost:{rpc}/zone/", user: "bob", fails: "not allowed to do 'DECRYPT_EEK'"})
		if err := x.cannotRead("bob", " --target-config "+x.conf(x.keys)+" hdfs:///zone/put"); err != nil {
			t.Error(err)
		}
		x.serve(x.java, 1, keys{providerKey: "jceks://file" + filepath.Join(t.TempDir(), "keys")})
		conf := x.conf(x.keys)
		must(x.java.Do(ctx, "zone "+conf+" /zone 128"))(t)
		x.compare(target{name: "a zone without a KMS", url: "hdfs://localhost:{rpc}/zone/ours/", refused: "needs kms://"})
		x.tool(conf, "fs.FsShell -rm -r /zone/ours/*-java")
		x.tool(conf, "fs.FsShell -rmdir /zone/ours") // fails if we have written there
	}, releases(t)...)
}

// withExtras starts a JVM that also has the jars of the router and the KMS.
func (x *targets) withExtras(start func() *hadoop.Interactive) *hadoop.Interactive {
	plain := x.Install
	defer func() { x.Install = plain }()
	var artifacts []string
	for _, name := range []string{"hdfs-rbf", "federation-balance", "kms"} {
		artifacts = append(artifacts, "org.apache.hadoop:hadoop-"+name+":"+plain.Release.Version)
	}
	x.Install = must(hadoop.ProvisionWith(x.ctx, plain.Release, "-targets", artifacts, nil))(x.t)
	return start()
}

// startKMS returns the provider's URI, whose first host is down. With Kerberos it serves HTTPS. It gives bob no keys.
func (x *targets) startKMS() string {
	address := nodetest.FreePort(x.t)
	_, port, _ := net.SplitHostPort(address)
	dir, scheme := x.t.TempDir(), "http"
	site := []string{"hadoop.kms.http.host", "127.0.0.1", "hadoop.kms.http.port", port, "hadoop.kms.key.provider.uri", "jceks://file" + dir + "/keys"}
	if x.Realm != nil {
		const key = "hadoop.kms.authentication."
		scheme, site = "https", append(site, "hadoop.kms.ssl.enabled", "true", key+"type", "kerberos",
			key+"kerberos.keytab", x.Realm.Keytab("HTTP"), key+"kerberos.principal", "HTTP/localhost")
	}
	files := x.sslFiles()
	files["kms-site.xml"], files["core-site.xml"] = siteText(site...), siteText()
	files["kms-acls.xml"] = siteText("hadoop.kms.blacklist.DECRYPT_EEK", "bob", "default.key.acl.MANAGEMENT", "*", "default.key.acl.READ", "*",
		"default.key.acl.GENERATE_EEK", "*", "default.key.acl.DECRYPT_EEK", "*")
	x.writeFiles(dir, files)
	must(x.withExtras(func() *hadoop.Interactive { return x.driver("kms") }).Do(x.ctx, "kms "+dir))(x.t)
	return "kms://" + scheme + "@127.0.0.3;localhost:" + port + "/kms"
}

func (x *targets) sslFiles() map[string]string {
	return sslFiles(filepath.Join(must(hadoop.RepositoryRoot())(x.t), "internal", "config", "keystore", "testdata"))
}

func (x *targets) writeFiles(dir string, files map[string]string) {
	check(x.t, os.MkdirAll(dir, 0o755))
	for name, text := range files {
		check(x.t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
}

// zone makes /zone an encryption zone, in which Hadoop's client must read our backup and we its copy of one.
func (x *targets) zone(bits int) {
	conf := x.conf(x.keys)
	must(x.java.Do(x.ctx, fmt.Sprint("zone ", conf, " /zone ", bits)))(x.t)
	x.compare(target{name: "an encryption zone", url: "hdfs://localhost:{rpc}/zone/"})
	if _, err := x.java.Do(x.ctx, fmt.Sprintf("tool %s org.apache.hadoop.fs.FsShell -get /zone/saved-%d fetched", conf, x.serial)); err != nil {
		x.t.Error(err)
	}
	x.tool(conf, "fs.FsShell -put local /zone/put")
	script := fmt.Sprintf("%s restore --dry-run fetched; %[1]s restore --dry-run --target-config %s hdfs:///zone/put", journalnode(x.t), conf)
	if code, out := x.run("", script); code != 0 {
		x.t.Errorf("copies by Hadoop's client: %s", out)
	}
}

// route compares on a router before the present cluster.
func (x *targets) route() {
	driver := x.withExtras(func() *hadoop.Interactive { return x.driver("router") })
	const key = "dfs.federation.router."
	port := must(driver.Do(x.ctx, "route "+x.conf(hadoop.Properties{"dfs.nameservices": "far", "dfs.namenode.rpc-address.far": "localhost:{rpc}",
		"dfs.namenode.http-address.far": "localhost:{http}", key + "monitor.namenode": "far", key + "monitor.localnamenode.enable": "false",
		key + "default.nameserviceId": "far", key + "rpc-address": "127.0.0.1:0", key + "rpc-bind-host": "127.0.0.1",
		key + "http.enable": "false", key + "admin.enable": "false", key + "safemode.enable": "false",
		key + "store.driver.class":          "org.apache.hadoop.hdfs.server.federation.store.driver.impl.StateStoreFileImpl",
		key + "store.driver.file.directory": x.t.TempDir(), key + "cache.ttl": "500", key + "heartbeat.interval": "500"})))(x.t)
	for range 100 { // until it has heard of the NameNode
		if must(x.java.Do(x.ctx, fmt.Sprintf("try %s hdfs://127.0.0.1:%s/routed %s", x.conf(x.keys), port, superuser(x.t))))(x.t) == "works" {
			break
		}
		time.Sleep(300 * time.Millisecond)
	}
	x.compare(target{name: "a router", url: "hdfs://routers/", client: hadoop.Properties{"dfs.nameservices": "routers", "dfs.ha.namenodes.routers": "r",
		"dfs.namenode.rpc-address.routers.r": "127.0.0.1:" + port, "dfs.client.failover.proxy.provider.routers": failoverClass}})
	check(x.t, driver.End())
}

// forward passes on the connections whose third byte is allowed: for a DataNode that is the operation.
func forward(t *testing.T, l net.Listener, to string, allowed func(byte) bool) {
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for in, err := l.Accept(); err == nil; in, err = l.Accept() {
			go func() {
				defer in.Close()
				head := make([]byte, 3)
				if _, err := io.ReadFull(in, head); err != nil || !allowed(head[2]) {
					return
				}
				out, err := net.Dial("tcp", to)
				if err != nil {
					return
				}
				go func() {
					defer out.Close()
					_, _ = io.Copy(out, io.MultiReader(strings.NewReader(string(head)), in))
				}()
				_, _ = io.Copy(in, out)
			}()
		}
	}()
}
