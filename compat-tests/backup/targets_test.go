package backup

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
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/workload"
	"gojn/internal/testing/nodetest"
)

// diffWanted compares a directory with the restore of txid 200 from a local backup. It leaves out the segment that raises the block
// counters, because those follow the clock. It has one operation less in Hadoop 2.
const diffWanted = "diff -r -x 'edits_*201-*20[45]' wanted "

const (
	transferKey   = "dfs.data.transfer.protection"
	encryptKey    = "dfs.encrypt.data.transfer"
	providerKey   = "hadoop.security.key.provider.path"
	rpcKey        = "hadoop.rpc.protection"
	principalKey  = "dfs.namenode.kerberos.principal"
	failoverClass = "org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider"
)

// A targetCase is a test case for one backup destination. In its URL and properties, {rpc} and {http} stand for the
// ports of the destination's NameNode.
type targetCase struct {
	name   string
	url    string            // prefix of the backup directory; the default is hdfs://localhost:{rpc}/
	client hadoop.Properties // overrides the cluster's properties
	user   string            // HADOOP_USER_NAME
	// By default, both Hadoop's client and gojn must succeed. If fails is set, both must fail, and gojn must print that
	// text. If refused is set, gojn alone must refuse, with that text. If onlyOurs is set, only gojn succeeds.
	fails, refused string
	onlyOurs       bool
	earlier        bool // require that gojn 0cdd994 can write a backup too
	notEarlier     bool // skip gojn 0cdd994, which would query a DNS server
}

// A targetTester tries backup destinations with Hadoop's client, the current gojn, and the gojn release at commit
// 0cdd994. The backups are of the pair's first NameNode. Every backup that 0cdd994 writes must be restorable.
type targetTester struct {
	*hacluster.Pair
	java    *hadoop.Interactive // runs Hadoop's client and, by default, the destination cluster
	earlier string

	keys   hadoop.Properties // configuration of the current destination cluster
	ports  []string          // that cluster's RPC, HTTP, and data transfer ports
	saved  string            // name of a backup in that cluster's root directory
	serial int
	isPair bool // set if the destination is the cluster that is backed up
}

func newTargets(t *testing.T, ctx context.Context, site *hadoop.Site) *targetTester {
	if harness.IsControlRun() {
		t.Skip("needs our commands")
	}
	x := &targetTester{earlier: filepath.Join(t.TempDir(), "journalnode")}
	check(t, hadoop.BuildEarlier(ctx, "0cdd994", x.earlier))
	x.Pair = hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Ours}, NameNodes: hadoop.Properties{
		"dfs.cluster.administrators": "hdfs", "dfs.ha.log-roll.period": "3600", "dfs.namenode.state.context.enabled": "true"}})
	nn1 := x.NameNodes[0]
	check(t, x.StartJournals(ctx))
	check(t, nn1.Format(ctx))
	check(t, x.StartNameNodes(ctx))
	x.java = x.driver("targets")
	x.tool(x.conf(x.Properties()), "hdfs.tools.DFSHAAdmin -transitionToActive --forceactive nn1")
	client := must(workload.ConnectAs(x.Login, nn1.RPC))(t)
	defer client.Close()
	writeRandomXAttrs(t, client, "/")
	x.tool(x.conf(x.Properties()), "hdfs.tools.DFSAdmin -rollEdits")
	script := fmt.Sprintf("%s local; %s restore --yes --to 200 local wanted", x.backup(harness.Binary(t)), harness.Binary(t))
	if code, out := x.run("", script); code != 0 {
		t.Fatal(out)
	}
	return x
}

func (x *targetTester) driver(name string) *hadoop.Interactive {
	// Hadoop loads these from the class path.
	x.writeFiles(filepath.Join(x.Dir, name+"-conf"), x.sslFiles())
	x.writeFiles(x.Dir, map[string]string{"hosts": "127.0.0.1 localhost " + must(os.Hostname())(x.T) + "\n"}) // avoids DNS queries
	flags := append(x.Install.QuickJVM("700m"), "-Djdk.net.hosts.file="+filepath.Join(x.Dir, "hosts"))
	return must(x.Driver(x.Ctx, name, "Targets", os.DirFS("java/targets"), flags, nil))(x.T)
}

func (x *targetTester) tool(conf, command string) {
	x.T.Helper()
	must(x.java.Do(x.Ctx, "tool "+conf+" org.apache.hadoop."+command))(x.T)
}

func (x *targetTester) withPorts(text string) string {
	if x.ports == nil {
		return text
	}
	return strings.NewReplacer("{rpc}", x.ports[0], "{http}", x.ports[1]).Replace(text)
}

// conf writes site files to a new directory and returns its path. Keys with empty values are omitted.
func (x *targetTester) conf(keys hadoop.Properties) string {
	x.serial++
	all := hadoop.Properties{}
	for key, value := range keys {
		if value != "" {
			all[key] = x.withPorts(value)
		}
	}
	dir := must(x.WriteConf(fmt.Sprint("conf-", x.serial), all))(x.T)
	x.writeFiles(dir, x.sslFiles())
	return dir
}

// startCluster starts a destination cluster in the driver's JVM, replacing the previous one. The DataNodes share the
// NameNode's principal, because a JVM has only one login.
func (x *targetTester) startCluster(driver *hadoop.Interactive, dataNodes int, keys hadoop.Properties) {
	x.T.Helper()
	base := hadoop.Properties{
		"hadoop.tmp.dir":                 x.T.TempDir(),
		"fs.defaultFS":                   "hdfs://localhost:0",
		"dfs.namenode.http-address":      "localhost:0",
		"dfs.datanode.address":           "127.0.0.1:0",
		"dfs.datanode.http.address":      "127.0.0.1:0",
		"dfs.datanode.ipc.address":       "127.0.0.1:0",
		"dfs.datanode.hostname":          "localhost",
		"dfs.replication":                fmt.Sprint(dataNodes),
		"dfs.blocksize":                  "1048576",
		"dfs.heartbeat.interval":         "1",
		"dfs.client.retry.window.base":   "1",
		"dfs.client.block.write.retries": "0",
		"ipc.client.connect.max.retries": "0",
		rpcKey:                           "authentication",
		"hadoop.security.authorization":  "false",
	}
	for key, value := range x.Properties() {
		if regexp.MustCompile(`kerberos|keytab|security\.auth(entication|_to)|secure|access\.token`).MatchString(key) {
			base[key] = value
		}
	}
	x.keys = base.With(keys)
	x.keys["dfs.datanode.kerberos.principal"], x.keys["dfs.datanode.keytab.file"] = x.keys[principalKey], x.keys["dfs.namenode.keytab.file"]
	x.ports = strings.Fields(must(driver.Do(x.Ctx, fmt.Sprint("serve ", x.conf(x.keys), " ", dataNodes)))(x.T))
	x.keys["fs.defaultFS"], x.saved, x.isPair = "hdfs://localhost:{rpc}", "", false
}

// usePair makes the cluster that is being backed up the destination as well.
func (x *targetTester) usePair() {
	check(x.T, x.StartDataNode(x.Ctx, x.NameNodes[:]...))
	x.keys, x.saved, x.isPair = x.Properties(), "", true
}

func (x *targetTester) backup(binary string) string {
	return binary + " backup --url http://" + x.Journals[0].HTTP
}

// run runs a shell script with HADOOP_USER_NAME set to user, and returns its exit code and output. It is safe for
// concurrent use.
func (x *targetTester) run(user, script string) (code int, out string) {
	shell, err := x.Shell("typed", x.Dir, "set +x; "+script, "HADOOP_CONF_DIR="+filepath.Join(x.Dir, "nn1", "conf"),
		"HADOOP_USER_NAME="+user)
	if err == nil {
		code, err = shell.ExitCode(x.Ctx)
	}
	if err != nil {
		return -1, err.Error()
	}
	return code, strings.TrimSpace(strings.TrimPrefix(shell.FullLog(), "+ set +x"))
}

// compare tries each case with Hadoop's client and with gojn. The gojn commands run concurrently. A case that is
// expected to fail also tries to read the backup that an earlier call left in the cluster's root directory.
func (x *targetTester) compare(rows ...targetCase) {
	x.T.Helper()
	var running sync.WaitGroup
	saved := x.saved
	for _, row := range rows {
		conf := x.conf(x.keys.With(row.client))
		url, dir := x.withPorts(cmp.Or(row.url, "hdfs://localhost:{rpc}/")), fmt.Sprint("saved-", x.serial)
		if row.url == "" && row.fails == "" {
			x.saved = dir
		}
		user := cmp.Or(row.user, harness.Superuser(x.T))
		if x.Realm != nil {
			user = x.Realm.Superuser
		}
		java := must(x.java.Do(x.Ctx, fmt.Sprintf("try %s %s%s-java %s", conf, url, dir, user)))(x.T)
		if (java == "works") != (row.fails == "" && !row.onlyOurs) {
			x.T.Errorf("%s: Hadoop's client: %s", row.name, java)
		}
		if x.isPair {
			x.tool(conf, "fs.FsShell -mkdir -p "+url+dir+usedMarker)
		}
		running.Go(func() {
			note, err := x.tryOurs(row, " --target-config "+conf+" "+url, dir, saved)
			if x.T.Logf("%s: Hadoop's client: %.80s; %s", row.name, java, note); err != nil {
				x.T.Errorf("%s: %v", row.name, err)
			}
		})
	}
	running.Wait()
}

func (x *targetTester) tryOurs(row targetCase, place, dir, saved string) (note string, err error) {
	ours, _ := harness.BuildBinary() // The build has already succeeded.
	command := x.backup(ours) + place + dir
	if x.isPair {
		command = defineSave + "save " + command
	}
	code, out := x.run(row.user, command)
	note = fmt.Sprintf("backup exits %d", code)
	switch {
	case row.refused != "" && (code != 1 || !strings.Contains(out, row.refused)),
		row.fails != "" && (code != 2 || !strings.Contains(out, row.fails)),
		row.refused+row.fails == "" && code != 0:
		err = errors.New(out)
	}
	if row.fails != "" && saved != "" {
		return note + ": " + out, errors.Join(err, x.checkUnreadable(row.user, place+saved))
	} else if code != 0 {
		return note + ": " + out, err
	}
	restore := func(dir string) error {
		script := fmt.Sprintf("%s restore --dry-run --journal ns1%s%s; %[1]s restore --yes --journal ns1 --to 200%[2]s%[3]s %[3]s; "+
			diffWanted+"%[3]s",
			ours, place, dir)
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

// checkUnreadable returns an error unless restore fails without claiming that the backup is corrupt.
func (x *targetTester) checkUnreadable(user, place string) (err error) {
	ours, _ := harness.BuildBinary()
	for _, command := range []string{" restore --dry-run" + place, " restore --yes --to 200" + place + " never"} {
		if code, out := x.run(user, ours+command); code != 2 || blamesBackup.MatchString(out) {
			err = errors.Join(err, fmt.Errorf("%s exits %d: %s", command, code, out))
		}
	}
	return err
}

// privilegedAddress returns a loopback address with a free privileged port, or "" if none can be bound, as for users
// other than root.
func privilegedAddress() string {
	for port := 1004; port < 1024; port++ {
		if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil && l.Close() == nil {
			return l.Addr().String()
		}
	}
	return ""
}

// TestBackup_SecureTargets: with Kerberos, backup and restore work wherever Hadoop's client does, and backups written
// by gojn's third release can be restored. The cases cover each level of data transfer and RPC protection, each way to
// name a NameNode, erasure coding, and encryption zones. An inaccessible backup is not reported as corrupt.
func TestBackup_SecureTargets(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "privacy", Web: "kerberos"})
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
			x.startCluster(x.java, 1, server)
			x.compare(targetCase{name: fmt.Sprint(server), earlier: true})
		}
		x.startCluster(x.java, 1, keys{encryptKey: "true"})
		x.compare(targetCase{name: "encrypted, default cipher", earlier: true},
			targetCase{name: "encrypted, unknown to the client", client: keys{encryptKey: ""}})

		x.startCluster(x.java, 1, keys{transferKey: "privacy", rpcKey: "privacy"})
		x.compare(targetCase{name: "privacy", earlier: true},
			targetCase{name: "a list for the client",
				client: keys{transferKey: "authentication, privacy", rpcKey: "authentication,privacy"}},
			targetCase{name: "the client asks for less",
				client: keys{transferKey: "authentication", rpcKey: "authentication"}, onlyOurs: true},
			targetCase{name: "only the client encrypts", client: keys{encryptKey: "true"}})
		x.compare(targetCase{name: "the client has no SASL", client: keys{transferKey: ""}, fails: transferKey})

		x.startCluster(x.java, 1, keys{transferKey: "authentication,privacy", rpcKey: "authentication,privacy"})
		x.compare(targetCase{name: "authentication,privacy"},
			targetCase{name: "the second of the list", client: keys{transferKey: "privacy", rpcKey: "privacy"}},
			targetCase{name: "another order", client: keys{transferKey: "privacy,authentication", rpcKey: "privacy,authentication"}})

		if address := privilegedAddress(); address != "" {
			x.startCluster(x.java, 1, keys{"dfs.datanode.address": address})
			x.compare(targetCase{name: "a privileged port", client: keys{transferKey: "privacy"}})
			x.startCluster(x.java, 1, keys{"dfs.datanode.address": privilegedAddress(), encryptKey: "true"})
			x.compare(targetCase{name: "a privileged port, encrypted", client: keys{transferKey: "privacy", encryptKey: ""}})
		} else {
			t.Log("privileged ports are left out: they need root")
		}

		// Here localhost serves as a short name for far.example.test.
		x.startCluster(x.java, 3, keys{principalKey: "nn/far.example.test@" + hadoop.Realm, transferKey: "authentication",
			"dfs.namenode.keytab.file": must(site.Realm.KDC.Keytab(ctx, "far.keytab", "nn/far.example.test"))(t),
			providerKey:                x.startKMS()})
		conf, anyHost := x.conf(x.keys), keys{principalKey: "nn/_HOST@" + hadoop.Realm}
		for _, command := range []string{"fs.FsShell -mkdir /coded", "hdfs.tools.ECAdmin -enablePolicy -policy XOR-2-1-1024k",
			"hdfs.tools.ECAdmin -setPolicy -path /coded -policy XOR-2-1-1024k"} {
			x.tool(conf, command)
		}
		x.checkEncryptionZone(256)
		x.compare(targetCase{name: "a short name", client: anyHost},
			targetCase{name: "an address", url: "hdfs://127.0.0.1:{rpc}/", client: anyHost},
			targetCase{name: "a pattern", client: anyHost.With(keys{principalKey + ".pattern": "{nn,hdfs}/*.example.test@*"})},
			targetCase{name: "the principal of another realm", client: keys{principalKey: "hdfs/_HOST@ELSEWHERE.TEST"}},
			targetCase{name: "erasure coding", url: "hdfs://localhost:{rpc}/coded/"})
		x.tool(conf, "fs.FsShell -put local /coded/put")
		if code, out := x.run("", harness.Binary(t)+" restore --dry-run --target-config "+conf+" hdfs:///coded/put"); code != 1 ||
			!strings.Contains(out, "is erasure-coded") || blamesBackup.MatchString(out) {
			t.Errorf("a backup that Hadoop's client has erasure-coded: %d, %s", code, out)
		}
		x.compare(targetCase{name: "another pattern",
			client: anyHost.With(keys{principalKey + ".pattern": "hdfs/*"}), fails: "invalid Kerberos principal"},
			targetCase{name: "more protection of data than there is", client: keys{transferKey: "privacy"}, fails: "--target-config"},
			targetCase{name: "more protection of calls than there is", client: keys{rpcKey: "privacy"}, fails: "--target-config"})

		x.startCluster(x.driver("simple"), 1, keys{"hadoop.security.authentication": "simple", "dfs.permissions.enabled": "false"})
		client := keys{"hadoop.security.authentication": "kerberos", transferKey: "privacy"}
		const fallback = "ipc.client.fallback-to-simple-auth-allowed"
		x.compare(targetCase{name: "a cluster without Kerberos", client: client.With(keys{fallback: "true"})})
		x.compare(targetCase{name: "the same, not allowed", client: client, fails: fallback})
	})
}

// TestBackup_Targets: without Kerberos, backup and restore support each way in which site files can name a destination
// for Hadoop's client. The cluster's own namespace, WebHDFS and encryption zones without a KMS are refused. A backup to a
// write-only destination fails, and an inaccessible backup is not reported as corrupt.
func TestBackup_Targets(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		x := newTargets(t, ctx, site)
		type keys = hadoop.Properties
		since3 := site.Install.Release.Version != hadoop.Hadoop277.Version
		x.usePair()
		_, port, _ := strings.Cut(x.NameNodes[0].RPC, ":")
		for _, url := range []string{"hdfs:///backup", "hdfs://localhost:" + port + "/backup", "hdfs://127.0.0.1:" + port + "/backup"} {
			if code, out := x.run("", x.backup(harness.Binary(t))+" "+url); code != 1 || !strings.Contains(out, "or a path in another cluster") {
				t.Errorf("%s is in the cluster's own namespace: exit code %d: %s", url, code, out)
			}
		}
		nn2First := keys{"dfs.ha.namenodes.ns1": "nn2,nn1"}
		x.compare(targetCase{name: "a standby first, which answers reads", url: "hdfs://ns1/", client: nn2First},
			targetCase{name: "a nameservice with the default port", url: "hdfs://ns1:8020/", notEarlier: true},
			targetCase{name: "a NameNode without an address", url: "hdfs://ns1/", client: keys{"dfs.ha.namenodes.ns1": "nn1,nn2,nn9"}},
			targetCase{name: "fs.defaultFS", url: "hdfs:///"})
		if since3 {
			x.tool(x.conf(x.keys), "hdfs.tools.DFSHAAdmin -transitionToObserver nn2")
			x.compare(targetCase{name: "an observer first", url: "hdfs://ns1/", client: nn2First})
		}

		x.startCluster(x.java, 1, keys{"dfs.datanode.hostname": "127.0.0.2", "dfs.datanode.http.address": "127.0.0.2:0"})
		x.tool(x.conf(x.keys), "fs.FsShell -mkdir -p /user/ann /mounted/deep")
		x.tool(x.conf(x.keys), "fs.FsShell -chown ann /user/ann")
		const mounts = "fs.viewfs.mounttable.all."
		viewFS := keys{mounts + "link./a/b": "hdfs://localhost:{rpc}/mounted", mounts + "link./a/bb": "hdfs://localhost:{rpc}/other",
			"fs.viewfs.impl.disable.cache": "true"}
		rows := []targetCase{{name: "a host and a port", earlier: true},
			{name: "HADOOP_USER_NAME", url: "hdfs://localhost:{rpc}/user/ann/", user: "ann"},
			{name: "protection without Kerberos", client: keys{transferKey: "privacy"}},
			{name: "viewfs", url: "viewfs://all/a/b/deep/", client: viewFS},
			{name: "viewfs as fs.defaultFS", url: "viewfs:///a/b/", client: viewFS.With(keys{"fs.defaultFS": "viewfs://all"})}}
		if since3 {
			rows = slices.Concat(rows, []targetCase{
				{name: "viewfs, linkFallback", url: "viewfs://all/mounted/",
					client: keys{mounts + "linkFallback": "hdfs://localhost:{rpc}/"}},
				{name: "webhdfs", url: "webhdfs://localhost:{http}/", refused: "webhdfs:// is not supported"},
				{name: "one name for all NameNodes", url: "hdfs://far/",
					client: keys{"dfs.nameservices": "far", "dfs.ha.namenodes.far": "all",
						"dfs.namenode.rpc-address.far.all": "localhost:{rpc}", "dfs.client.failover.proxy.provider.far": failoverClass,
						"dfs.client.failover.resolve-needed.far": "true"}}})
		}
		x.compare(rows...)
		if l, err := net.Listen("tcp", "127.0.0.1:8020"); err == nil {
			forward(t, l, "127.0.0.1:"+x.ports[0], func(byte) bool { return true })
			x.compare(targetCase{name: "the default port", url: "hdfs://127.0.0.1/"})
		} else {
			t.Log("the default port is left out:", err)
		}

		byName := keys{"dfs.client.use.datanode.hostname": "true"}
		front := must(net.Listen("tcp", "127.0.0.2:"+x.ports[2]))(t)
		forward(t, front, "127.0.0.1:"+x.ports[2], func(byte) bool { return true })
		x.compare(targetCase{name: "DataNodes by name", client: byName})
		check(t, front.Close())
		const writeBlock = 80
		forward(t, must(net.Listen("tcp", "127.0.0.2:"+x.ports[2]))(t), "127.0.0.1:"+x.ports[2], func(op byte) bool {
			return op == writeBlock
		})
		x.compare(targetCase{name: "DataNodes that only take blocks", client: byName, fails: "cannot be read back"},
			targetCase{name: "no permission", user: "bob", fails: "permission denied"})

		if since3 {
			x.checkRouter()
		}
		must(x.java.Do(ctx, "stop"))(t)
		x.compare(targetCase{name: "no DataNode", fails: "connection refused"})

		if !since3 {
			return
		}
		x.startCluster(x.java, 1, keys{providerKey: x.startKMS(), "dfs.permissions.enabled": "false"})
		x.checkEncryptionZone(128)
		x.compare(targetCase{name: "no key for the user", url: "hdfs://localhost:{rpc}/zone/",
			user: "bob", fails: "not allowed to do 'DECRYPT_EEK'"})
		if err := x.checkUnreadable("bob", " --target-config "+x.conf(x.keys)+" hdfs:///zone/put"); err != nil {
			t.Error(err)
		}
		x.startCluster(x.java, 1, keys{providerKey: "jceks://file" + filepath.Join(t.TempDir(), "keys")})
		conf := x.conf(x.keys)
		must(x.java.Do(ctx, "zone "+conf+" /zone 128"))(t)
		x.compare(targetCase{name: "a zone without a KMS", url: "hdfs://localhost:{rpc}/zone/ours/", refused: "must be a kms://"})
		x.tool(conf, "fs.FsShell -rm -r /zone/ours/*-java")
		x.tool(conf, "fs.FsShell -rmdir /zone/ours") // fails if gojn has written anything there
	})
}

// withExtraJars calls start with the jars of the router and the KMS added to the installation.
func (x *targetTester) withExtraJars(start func() *hadoop.Interactive) *hadoop.Interactive {
	plain := x.Install
	defer func() { x.Install = plain }()
	var artifacts []string
	for _, name := range []string{"hdfs-rbf", "federation-balance", "kms"} {
		artifacts = append(artifacts, "org.apache.hadoop:hadoop-"+name+":"+plain.Release.Version)
	}
	x.Install = must(hadoop.ProvisionWith(x.Ctx, plain.Release, "-targets", artifacts, nil))(x.T)
	return start()
}

// startKMS starts a KMS and returns a provider URI whose first host is down. The KMS serves HTTPS if Kerberos is
// enabled, and refuses to decrypt keys for the user bob.
func (x *targetTester) startKMS() string {
	address := nodetest.FreePort(x.T)
	_, port, _ := net.SplitHostPort(address)
	dir, scheme := x.T.TempDir(), "http"
	site := []string{"hadoop.kms.http.host", "127.0.0.1", "hadoop.kms.http.port", port,
		"hadoop.kms.key.provider.uri", "jceks://file" + dir + "/keys"}
	if x.Realm != nil {
		const key = "hadoop.kms.authentication."
		scheme, site = "https", append(site, "hadoop.kms.ssl.enabled", "true", key+"type", "kerberos",
			key+"kerberos.keytab", x.Realm.Keytab("HTTP"), key+"kerberos.principal", "HTTP/localhost")
	}
	files := x.sslFiles()
	files["kms-site.xml"], files["core-site.xml"] = harness.SiteText(site...), harness.SiteText()
	files["kms-acls.xml"] = harness.SiteText("hadoop.kms.blacklist.DECRYPT_EEK", "bob",
		"default.key.acl.MANAGEMENT", "*", "default.key.acl.READ", "*",
		"default.key.acl.GENERATE_EEK", "*", "default.key.acl.DECRYPT_EEK", "*")
	x.writeFiles(dir, files)
	must(x.withExtraJars(func() *hadoop.Interactive { return x.driver("kms") }).Do(x.Ctx, "kms "+dir))(x.T)
	return "kms://" + scheme + "@127.0.0.3;localhost:" + port + "/kms"
}

func (x *targetTester) sslFiles() map[string]string {
	return harness.SSLFiles(filepath.Join(must(hadoop.RepositoryRoot())(x.T), "internal", "config", "keystore", "testdata"))
}

func (x *targetTester) writeFiles(dir string, files map[string]string) {
	check(x.T, os.MkdirAll(dir, 0o755))
	for name, text := range files {
		check(x.T, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
}

// checkEncryptionZone makes /zone an encryption zone, and checks that Hadoop's client and gojn can each read a backup
// that the other wrote there.
func (x *targetTester) checkEncryptionZone(bits int) {
	conf := x.conf(x.keys)
	must(x.java.Do(x.Ctx, fmt.Sprint("zone ", conf, " /zone ", bits)))(x.T)
	x.compare(targetCase{name: "an encryption zone", url: "hdfs://localhost:{rpc}/zone/"})
	fetch := fmt.Sprintf("tool %s org.apache.hadoop.fs.FsShell -get /zone/saved-%d fetched", conf, x.serial)
	if _, err := x.java.Do(x.Ctx, fetch); err != nil {
		x.T.Error(err)
	}
	x.tool(conf, "fs.FsShell -put local /zone/put")
	script := fmt.Sprintf("%s restore --dry-run fetched; %[1]s restore --dry-run --target-config %s hdfs:///zone/put",
		harness.Binary(x.T), conf)
	if code, out := x.run("", script); code != 0 {
		x.T.Errorf("copies by Hadoop's client: %s", out)
	}
}

// checkRouter tests a backup through an HDFS router in front of the current cluster.
func (x *targetTester) checkRouter() {
	driver := x.withExtraJars(func() *hadoop.Interactive { return x.driver("router") })
	const key = "dfs.federation.router."
	port := must(driver.Do(x.Ctx, "route "+x.conf(hadoop.Properties{
		"dfs.nameservices":                   "far",
		"dfs.namenode.rpc-address.far":       "localhost:{rpc}",
		"dfs.namenode.http-address.far":      "localhost:{http}",
		key + "monitor.namenode":             "far",
		key + "monitor.localnamenode.enable": "false",
		key + "default.nameserviceId":        "far",
		key + "rpc-address":                  "127.0.0.1:0",
		key + "rpc-bind-host":                "127.0.0.1",
		key + "http.enable":                  "false",
		key + "admin.enable":                 "false",
		key + "safemode.enable":              "false",
		key + "store.driver.class":           "org.apache.hadoop.hdfs.server.federation.store.driver.impl.StateStoreFileImpl",
		key + "store.driver.file.directory":  x.T.TempDir(),
		key + "cache.ttl":                    "500",
		key + "heartbeat.interval":           "500",
	})))(x.T)
	for range 100 { // Wait until the router has discovered the NameNode.
		command := fmt.Sprintf("try %s hdfs://127.0.0.1:%s/routed %s", x.conf(x.keys), port, harness.Superuser(x.T))
		if must(x.java.Do(x.Ctx, command))(x.T) == "works" {
			break
		}
		time.Sleep(300 * time.Millisecond)
	}
	x.compare(targetCase{name: "a router", url: "hdfs://routers/",
		client: hadoop.Properties{"dfs.nameservices": "routers", "dfs.ha.namenodes.routers": "r",
			"dfs.namenode.rpc-address.routers.r": "127.0.0.1:" + port, "dfs.client.failover.proxy.provider.routers": failoverClass}})
	check(x.T, driver.End())
}

// forward proxies connections from l to the given address if allowed accepts their third byte, which is the opcode in
// the DataNode's protocol.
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
