package commands

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/wire"
	"gojn/internal/testing/nodetest"
)

// namesBelow returns the paths of all files and directories under dir, one per line.
func namesBelow(t *testing.T, dir string) (names string) {
	t.Helper()
	check(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, _ fs.DirEntry, err error) error {
		names += path + "\n"
		return err
	}))
	return names
}

// TestCheck_ComparesWithRunningJava: journalnode check reports where gojn would differ from the Java JournalNode that
// is running with the same site files, and disturbs no running node.
func TestCheck_ComparesWithRunningJava(t *testing.T) {
	if harness.IsControlRun() {
		t.Skip("Java's node has no such command")
	}
	harness.Run(t, harness.Releases{CI: "3.4.2", Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		const secret = "do-not-print"
		release, debugger := site.Install.Release.Version, nodetest.FreePort(t)
		j := must(site.JournalNode("jn1", hadoop.Java, "", hadoop.Properties{"site.token": secret}))(t)
		neighbour := must(site.JournalNode("neighbour", hadoop.Java, "", nil))(t)
		j.JVM = append(site.Install.QuickJVM("128m"), "-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address="+debugger,
			"-Djavax.net.ssl.keyStorePassword="+secret)
		neighbour.JVM = append(site.Install.QuickJVM("128m"), "-Duser.timezone=Asia/Tokyo")
		check(t, neighbour.Launch())
		check(t, j.Start(ctx))
		check(t, neighbour.WaitServing(ctx))
		request := wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)).Bytes(2, nodeset.Namespace.Message())
		nodeset.Dial(t, ctx, j).Must("format", request)
		before, sameRelease := namesBelow(t, j.Edits), []string{"-Dgojn.compat.release=" + release}

		nodeset.WantCheck(t, ctx, j, sameRelease,
			fmt.Sprintf("ok +java: Hadoop %s runs here with pid %d,", release, j.PID()), "ok +addresses",
			"warning +monitoring: -agentlib:jdwp has no effect", "warning +monitoring: .*also listens on "+debugger+",", "!ok +monitoring",
			"!.*timezone", "!.*"+secret)
		if release == hadoop.Hadoop277.Version {
			nodeset.WantCheck(t, ctx, j, nil, "warning +java: .*set gojn.compat.release=2.7.7$")
		}

		if harness.IsLongRun() { // This case waits several seconds for HTTP requests to time out.
			check(t, j.Pause(ctx))
			nodeset.WantCheck(t, ctx, j, sameRelease,
				"warning +java: the HTTP endpoints of the Java JournalNode cannot be read", "warning +monitoring: -agentlib:jdwp")
			j.Resume()
		}

		// Change the site files of the running node to point to a stale copy of its directory.
		stale := filepath.Join(site.Dir, "stale")
		check(t, os.CopyFS(stale, os.DirFS(j.Edits)))
		check(t, j.Configure(hadoop.Properties{"dfs.journalnode.edits.dir": stale, "dfs.cluster.administrators": secret}))
		nodeset.WantCheck(t, ctx, j, sameRelease, "failed +java: .*set dfs.journalnode.edits.dir to "+j.Edits+"$",
			"warning +java: .*different values .* for dfs.cluster.administrators:", "!.*"+secret)
		check(t, j.Configure(hadoop.Properties{"dfs.journalnode.rpc-address": nodetest.FreePort(t)}))
		nodeset.WantCheck(t, ctx, j, sameRelease, "failed +java: gojn would serve RPC on .*, and the Java JournalNode listens on .*"+j.RPC)
		if after := namesBelow(t, j.Edits); after != before || strings.Contains(j.FullLog(), "Debugger failed to attach") {
			t.Errorf("the node was disturbed:\n%s\n%s", after, j.Tail(10))
		}

		// Only Hadoop 2 reads the edits directory from core-site.xml, and it has no per-nameservice directories.
		if release == hadoop.Hadoop277.Version {
			check(t, j.Stop())
			addresses := []string{"dfs.journalnode.rpc-address", j.RPC, "dfs.journalnode.http-address", j.HTTP}
			nodetest.WriteFile(t, filepath.Join(j.ConfDir(), "hdfs-site.xml"), harness.SiteText(addresses...))
			nodetest.WriteFile(t, filepath.Join(j.ConfDir(), "core-site.xml"), harness.SiteText("dfs.journalnode.edits.dir", j.Edits))
			check(t, j.Start(ctx))
			nodeset.WantCheck(t, ctx, j, nil,
				"failed +java: the Java JournalNode has its edits in "+j.Edits+", .*: set gojn.compat.release=2.7.7$")
			nodeset.WantCheck(t, ctx, j, sameRelease, "ok +java")

			check(t, j.Stop())
			check(t, j.Configure(hadoop.Properties{"dfs.nameservices": "ns1", "dfs.journalnode.edits.dir.ns1": stale}))
			check(t, j.Start(ctx))
			nodeset.WantCheck(t, ctx, j, nil,
				"failed +java: the Java JournalNode has its edits in "+j.Edits+", but gojn would look for them in "+stale)
		}

		j.Kill()
		nodeset.WantCheck(t, ctx, j, sameRelease, fmt.Sprintf("warning +java: .*pid %d .*was not compared", neighbour.PID()), "!ok +java",
			"!ok +monitoring", "!.*timezone")
	})
}

// setVersion sets one property in a node's VERSION file.
func setVersion(t *testing.T, j *hadoop.JournalNode, key, value string) {
	t.Helper()
	name := filepath.Join(j.Current(hadoop.JournalID), "VERSION")
	text := regexp.MustCompile("(?m)^"+key+"=.*").ReplaceAll(must(os.ReadFile(name))(t), []byte(key+"="+value))
	check(t, os.WriteFile(name, text, 0o644))
}

// TestCheck_Version: check and status fail if a node's namespace differs from that of its Java peers, and warn if its
// cTime differs.
func TestCheck_Version(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		c := newConsole(t, ctx, site, hadoop.Java, hadoop.Java, hadoop.Java)
		first, last := c.nodes[0], c.nodes[2]
		same := "ok +version " + first.RPC
		if site.Install.Release.Version == hadoop.Hadoop277.Version {
			same = "warning +version " + first.RPC + ".*does not report its layoutVersion"
		}
		nodeset.WantCheck(t, ctx, last, nil, same)
		restartWith := func(key, value string) {
			check(t, last.Stop())
			setVersion(t, last, key, value)
			check(t, last.Start(ctx))
			c.write("finalize", "start", "write 2")
		}

		restartWith("cTime", "77")
		nodeset.WantCheck(t, ctx, last, nil, "warning +version "+first.RPC+".*cTime 77 instead of", "!ok +version")
		c.want(0, "journalnode safe-to-restart --wait --max-wait 1m") // Java accepts edits despite the different cTime.
		c.want(0, "journalnode status", "the VERSION files on "+last.RPC+" and .* differ .*cTime 77 instead of")

		restartWith("namespaceID", "4711")
		nodeset.WantCheck(t, ctx, last, nil, "failed +version "+first.RPC+".*this node is part of namespace 4711")
		c.want(1, "journalnode status", last.RPC+": has a VERSION file for namespace 4711")
		_, err := nodeset.Dial(t, ctx, last).Call("newEpoch",
			wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)).Bytes(2, nodeset.Namespace.Message()).Int(3, 9))
		if err == nil || !strings.Contains(err.Error(), "Incompatible namespaceID") {
			t.Errorf("Java's node with that VERSION, in an election: %v", err)
		}
	})
}

// TestCheck_VersionSecure: on a secure cluster, check fails for a VERSION file from another cluster, even though a
// Hadoop 2 peer rejects its RPCs.
func TestCheck_VersionSecure(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "privacy", Web: "kerberos"})
		c := newConsole(t, ctx, site, hadoop.Java, hadoop.Ours, hadoop.Ours)
		java, last := c.nodes[0], c.nodes[2]
		check(t, last.Stop())
		setVersion(t, last, "clusterID", "CID-other")
		// In a real cluster all nodes have the configured HTTP port.
		c.want(1, "journalnode check -D dfs.journalnode.http-address="+java.HTTP, "failed +version "+java.RPC+".*of cluster CID-other")
	})
}

// TestCheck_EditsCache: check recommends the cache size that the Java JournalNode has logged, and passes once gojn is
// configured with that size.
func TestCheck_EditsCache(t *testing.T) {
	if harness.IsControlRun() {
		t.Skip("Java's node has no such command")
	}
	harness.Run(t, harness.Releases{Long: "3.3.6 3.4.2", Each: true}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		j := must(site.JournalNode("jn1", hadoop.Java, "", hadoop.Properties{"dfs.ha.tail-edits.in-progress": "true"}))(t)
		j.Heap = "400m"
		check(t, j.Start(ctx))
		request := wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)).Bytes(2, nodeset.Namespace.Message())
		nodeset.Dial(t, ctx, j).Must("format", request)
		size := regexp.MustCompile(`capacity of bytes: (\d+)`).FindStringSubmatch(j.FullLog())[1]
		defines := []string{"-Dgojn.compat.release=" + site.Install.Release.Version}
		if option := "-Ddfs.journalnode.edit-cache-size.bytes=" + size; size != "1048576" { // the default before 3.4
			nodeset.WantCheck(t, ctx, j, defines, "warning +java: .*"+option+"$")
			defines = append(defines, option)
		}
		nodeset.WantCheck(t, ctx, j, defines, "ok +java")
	})
}
