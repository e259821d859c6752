package backup

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/wire"
	"gojn/internal/testing/nodetest"
)

// TestBackup_BusyTarget: backup and restore retry when the target's NameNode closes the connection because its call
// queue is full.
func TestBackup_BusyTarget(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		x := newTargets(t, ctx, site)
		address := nodetest.FreePort(t)
		_, port, _ := strings.Cut(address, ":")
		x.startCluster(x.java, 1, hadoop.Properties{"fs.defaultFS": "hdfs://localhost:" + port, "ipc." + port + ".backoff.enable": "true",
			"dfs.namenode.handler.count": "1", "ipc.server.handler.queue.size": "1"})
		place := " --target-config " + x.conf(x.keys) + " hdfs://" + address + "/saved"
		ours := harness.Binary(t)
		for _, command := range []string{x.backup(ours) + place, ours + " restore --yes --to 200" + place + " back; " + diffWanted + "back"} {
			// Block the only handler on the namespace lock, and fill the only slot in the call queue.
			must(x.java.Do(ctx, "lock"))(t)
			var callers sync.WaitGroup
			busy := make(chan error, 3)
			for range cap(busy) {
				callers.Go(func() {
					conn, err := wire.Dial(ctx, address, "org.apache.hadoop.hdfs.protocol.ClientProtocol", "other")
					if err == nil {
						defer conn.Close()
						_, err = conn.Call("getFileInfo", []byte("\x0a\x01/"))
					}
					busy <- err
				})
			}
			if err := <-busy; !strings.Contains(fmt.Sprint(err), "too busy") {
				t.Fatalf("the queue is not full: %v", err)
			}
			ended := make(chan string, 1)
			go func() { code, out := x.run("", command); ended <- fmt.Sprint(code, " ", out) }()
			refused := func() string { return must(x.java.Do(ctx, "refused"))(t) }
			for range 4 {
				before := refused()
				nodetest.Poll(t, "a call that is refused", func() bool { return len(ended) > 0 || refused() != before })
			}
			must(x.java.Do(ctx, "unlock"))(t)
			callers.Wait()
			if result := <-ended; !strings.HasPrefix(result, "0 ") {
				t.Errorf("%s: %s", command, result)
			}
		}
	})
}

// TestBackup_MountedTarget: if fs.hdfs.impl gives hdfs:// a mount table, backup refuses to create a backup that a mount
// point would hide from Hadoop's client. The error suggests the path that Hadoop's client would use. An existing backup
// under the mount point can be continued.
func TestBackup_MountedTarget(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		x := newTargets(t, ctx, site)
		x.startCluster(x.java, 1, nil)
		const table = "fs.viewfs.mounttable.localhost."
		plain, ours := x.conf(x.keys), harness.Binary(t)
		x.tool(plain, "fs.FsShell -mkdir /real")
		conf := x.conf(x.keys.With(hadoop.Properties{
			"fs.hdfs.impl": "org.apache.hadoop.fs.viewfs.ViewFileSystemOverloadScheme",
			"fs.viewfs.overload.scheme.target.hdfs.impl": "org.apache.hadoop.hdfs.DistributedFileSystem",
			"fs.hdfs.impl.disable.cache":                 "true",
			table + "link./mount":                        "hdfs://localhost:{rpc}/real",
			table + "linkFallback":                       "hdfs://localhost:{rpc}/",
		}))
		want := func(code int, text, command, conf, place string) {
			t.Helper()
			got, out := x.run("", command+" --target-config "+conf+" "+x.withPorts(place))
			if got != code || !strings.Contains(out, x.withPorts(text)) {
				t.Errorf("%s %s exits %d: %s", command, place, got, out)
			}
		}
		want(1, "to hdfs://localhost:{rpc}/real/new", x.backup(ours), conf, "hdfs://localhost:{rpc}/mount/new")
		want(0, "", x.backup(ours), conf, "viewfs://localhost:{rpc}/mount/new")
		x.tool(conf, "fs.FsShell -test -e /mount/new/ns1/0000000001/entry.json")
		want(2, "ViewFileSystemOverloadScheme", ours+" restore --dry-run", conf, "hdfs://localhost:{rpc}/mount/new")
		want(0, "", x.backup(ours), conf, "hdfs://localhost:{rpc}/real/new")
		want(0, "", x.backup(ours), conf, "hdfs://localhost:{rpc}/unmounted")

		want(0, "", x.backup(ours), plain, "hdfs://localhost:{rpc}/mount/old")
		x.tool(x.conf(x.Properties()), "hdfs.tools.DFSAdmin -rollEdits")
		want(0, `"segments": 1`, x.backup(ours)+" --json", conf, "hdfs://localhost:{rpc}/mount/old")
		want(0, "", ours+" restore --dry-run", conf, "hdfs://localhost:{rpc}/mount/old")
	})
}

// withoutErrorTexts starts a proxy for address and returns the proxy's address. Its error responses have no body and,
// as in Jetty 12, only the standard reason phrase.
func withoutErrorTexts(t *testing.T, address string) string {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address})
	proxy.ModifyResponse = func(resp *http.Response) error {
		if resp.StatusCode != http.StatusOK {
			_, _ = io.Copy(io.Discard, resp.Body)
			_ = resp.Body.Close()
			resp.Body = http.NoBody
			resp.Header.Del("Content-Length")
		}
		return nil
	}
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// TestBackup_RefusalsWithoutText: a backup reproduces the NameNode's VERSION file even if the cluster ID is not ASCII
// and the NameNode's HTTP errors contain no message.
func TestBackup_RefusalsWithoutText(t *testing.T) {
	if harness.IsControlRun() {
		t.Skip("needs our commands")
	}
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		kind := hadoop.Java
		if site.Install.Release.Version == hadoop.Hadoop277.Version { // Java 2.7 nodes escape such an ID and then reject it.
			kind = hadoop.Ours
		}
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{kind}})
		nn1 := p.NameNodes[0]
		check(t, p.StartJournals(ctx))
		p.RunScript(nn1, "LC_ALL=C.UTF-8 hdfs namenode -format -nonInteractive -clusterId кластер")
		check(t, nn1.Start(ctx))
		must(p.HAAdmin(ctx, "-transitionToActive", "--forceactive", "nn1"))(t)
		script := "grep -F 'clusterID=\\u043A' nn1/name/current/VERSION; hdfs dfsadmin -rollEdits\n"
		for i, flag := range []string{"", "-D dfs.namenode.http-address.ns1.nn1=" + withoutErrorTexts(t, nn1.HTTP)} {
			script += fmt.Sprintf(`journalnode backup %s %s saved%d
				journalnode restore --yes --to 2 saved%[3]d restored%[3]d >/dev/null
				diff <(sort restored%[3]d/current/VERSION) <(grep -v '^#' nn1/name/current/VERSION | sort)
				`, p.URLFlags(), flag, i)
		}
		t.Log(p.RunScript(nn1, script+"journalnode fsck "+p.URLFlags()))
	})
}
