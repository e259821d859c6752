package security

import (
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/scenarios"
	"gojn/internal/config/keystore"
)

// TestHTTPS_Quorum: gojn and Java JournalNodes exchange segments when they serve only HTTPS and require client
// certificates. With two gojn nodes and one Java node, recoveries download in both directions, and gojn fills a gap.
func TestHTTPS_Quorum(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "all"}, quorumOverTLS)
}

func quorumOverTLS(t *testing.T, ctx context.Context, site *hadoop.Site) {
	stores := filepath.Join(must(hadoop.RepositoryRoot())(t), "internal", "config", "keystore", "testdata")
	data := must(os.ReadFile(filepath.Join(stores, "chain.jks")))(t)
	keys := must(keystore.ReadKeys(data, "storepass", ""))(t)
	site.UseTLS(&tls.Config{InsecureSkipVerify: true, Certificates: keys, MaxVersion: tls.VersionTLS12})
	release := "3.4"
	if site.Install.Release.Version == hadoop.Hadoop277.Version {
		release = "2.7"
	}

	s := &scenarios.Stream{T: t, Ctx: ctx, Site: site}
	for i, kind := range []hadoop.Kind{hadoop.Ours, hadoop.Java, hadoop.Ours} {
		node := must(site.JournalNode(fmt.Sprintf("jn%d", i+1), kind, harness.Binary(t), nil))(t)
		address := node.HTTP
		node.HTTP = "https://" + address
		s.Nodes = append(s.Nodes, node)
		check(t, node.Configure(hadoop.Properties{
			"dfs.http.policy": "HTTPS_ONLY", "dfs.journalnode.https-address": address, "dfs.journalnode.http-address": "127.0.0.1:0",
			"dfs.client.https.need-auth": "true", "hadoop.ssl.require.client.cert": "true",
			"dfs.journalnode.sync.interval": "500", "dfs.namenode.shared.edits.dir": nodeset.SharedEdits(s.Nodes),
			"dfs.journalnode.enable.sync": fmt.Sprint(kind == hadoop.Ours), "gojn.compat.release": release,
		}))
		for name, text := range harness.SSLFiles(stores) {
			check(t, os.WriteFile(filepath.Join(node.ConfDir(), name), []byte(text), 0o644))
		}
		check(t, node.Start(ctx))
	}
	ours, java, third := s.Nodes[0], s.Nodes[1], s.Nodes[2]
	files := harness.SSLFiles(stores)
	files["hdfs-site.xml"] = harness.SiteText("hadoop.ssl.require.client.cert", "true", "ipc.client.connect.max.retries", "1",
		"ipc.client.connect.retry.interval", "100", "hadoop.tmp.dir", filepath.Join(site.Dir, "tmp"))
	files["core-site.xml"] = files["hdfs-site.xml"] // SSLFactory's Configuration reads only this file.
	s.Writer = must(site.JournalWriter(ctx, "writer", s.Nodes, files))(t)
	s.Do("format", "open")
	s.Segment()

	for _, c := range []struct{ behind, source *hadoop.JournalNode }{{ours, java}, {java, ours}} {
		t.Logf("--- %s fetches from %s", c.behind.Name, c.source.Name)
		first := s.Last + 1
		s.Do("start")
		s.Write(5)
		s.AwaitTxID(s.Last, true, s.Nodes...)
		c.behind.Kill()
		s.Write(20)
		s.AwaitTxID(s.Last, true, c.source, third)
		s.Do("abandon")
		third.Kill() // Now the recovery needs the lagging node.
		check(t, c.behind.Start(ctx))
		s.Do("open")
		s.AwaitTxID(s.Last, false, c.source, c.behind)
		r := &scenarios.RecoveryCase{Stream: s, First: first}
		if _, problems := oracle.CheckSame(r.Finalized(c.source), r.Finalized(c.behind)); len(problems) > 0 {
			t.Errorf("the recovered segment: %q", problems)
		}
		check(t, third.Start(ctx))
		s.Segment()
	}

	t.Log("--- a gap is filled")
	gone := filepath.Join(third.Current(hadoop.JournalID), fmt.Sprintf("edits_%019d-%019d", 1, 10))
	want := must(os.ReadFile(gone))(t)
	third.Kill()
	check(t, os.Remove(gone))
	check(t, third.Start(ctx))
	s.Do("start") // The writer's connection to the restarted node is broken, so the node misses this segment.
	s.Write(10)
	s.Do("finalize")
	s.Segment()
	s.Await("the segment is back", func() error {
		got, err := os.ReadFile(gone)
		if err == nil && string(got) != string(want) {
			t.Fatal("the segment has other bytes")
		}
		return err
	})

	t.Log("--- all is read from our nodes")
	java.Kill()
	if last := must(s.Writer.Do(ctx, "read 1"))(t); last != fmt.Sprint(s.Last) {
		t.Errorf("read up to txid %s, want %d", last, s.Last)
	}
	for _, node := range []*hadoop.JournalNode{ours, third} {
		if log := node.FullLog(); strings.Contains(log, " http=") || !strings.Contains(log, " https=") {
			t.Errorf("%s serves HTTP too", node.Name)
		}
	}
	check(t, java.Start(ctx))
	s.Finish()
}
