package backup

import (
	"context"
	"crypto/rand"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/colinmarc/hdfs/v2"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/workload"
)

// flipReplicas flips one bit in the middle of each block file under dir. A second call restores the files.
func flipReplicas(t *testing.T, dir string) {
	t.Helper()
	flipped := 0
	check(t, filepath.WalkDir(dir, func(name string, e fs.DirEntry, err error) error {
		if err != nil || !strings.HasPrefix(e.Name(), "blk_") || strings.HasSuffix(name, ".meta") {
			return err
		}
		data, err := os.ReadFile(name)
		if err != nil || len(data) == 0 {
			return nil //nolint:nilerr // the block has just been deleted
		}
		data[len(data)/2] ^= 1
		flipped++
		return os.WriteFile(name, data, 0o600)
	}))
	if flipped == 0 {
		t.Fatalf("no blocks in %s", dir)
	}
}

// writeRandomXAttrs writes 200 transactions of random data, enough to occupy two HDFS blocks in a backup.
func writeRandomXAttrs(t *testing.T, client *hdfs.Client, dir string) {
	t.Helper()
	for i := range 200 {
		value := make([]byte, 7500)
		_, _ = rand.Read(value)
		check(t, client.SetXAttr(dir, fmt.Sprint("user.noise", i%2), fmt.Sprintf("%x", value)))
	}
}

// TestBackup_FaultsOfHDFS: a backup in HDFS with two replicas stays usable despite a flipped bit in either replica, a
// frozen first NameNode, or a frozen or dead DataNode. A run by the superuser preserves the backup's owner, and the
// backup can be pruned.
func TestBackup_FaultsOfHDFS(t *testing.T) {
	if harness.IsControlRun() {
		t.Skip("needs our commands")
	}
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Ours, hadoop.Ours, hadoop.Ours},
			NameNodes: hadoop.Properties{"dfs.replication": "2", "dfs.ha.allow.stale.reads": "false", "dfs.ha.log-roll.period": "3600"}})
		p.StartManualHA()
		second := must(p.AddDataNode(ctx, "dn2", 2))(t)
		nn1, nn2 := p.NameNodes[0], p.NameNodes[1]
		client := must(workload.Connect(nn1.RPC))(t)
		defer client.Close()
		check(t, client.Mkdir("/backups", 0o755))
		check(t, client.Chown("/backups", "keeper", "keepers"))
		fill := func() {
			writeRandomXAttrs(t, client, "/backups")
			p.RunScript(nn1, "hdfs dfsadmin -rollEdits")
		}
		const target = " -D dfs.ha.namenodes.ns1=nn2,nn1 hdfs://ns1/backups/saved\n"
		const save, verify = defineSave + "save journalnode backup" + target, "journalnode restore --dry-run" + target
		const keeper = "export HADOOP_USER_NAME=keeper\n"
		fill()
		t.Log(p.RunScript(nn1, "HADOOP_USER_NAME=keeper hdfs dfs -mkdir -p /backups/saved"+usedMarker+"\n"+save+
			"hdfs dfs -rm -r /backups/saved/other\n"+keeper+save+verify))

		for _, dir := range []string{"dn", "dn2"} {
			flipReplicas(t, filepath.Join(p.Dir, dir, "data"))
			p.RunScript(nn1, strings.Repeat(verify, 6)+fmt.Sprintf(`journalnode restore --yes --to 200 %s from-%s
				cmp from-%[2]s/current/fsimage_*0 nn1/name/current/fsimage_0000000000000000000`, strings.TrimSpace(target), dir))
			flipReplicas(t, filepath.Join(p.Dir, dir, "data"))
		}

		fill() // Do this before pausing nn2, or dfsadmin would wait two minutes.
		check(t, nn2.Pause(ctx))
		defer nn2.Resume()
		t.Log(p.RunScript(nn1, save+verify))
		nn2.Resume()

		check(t, second.Pause(ctx))
		defer second.Resume()
		fill()
		t.Log(p.RunScript(nn1, save))

		second.Kill()
		for range 2 { // The order of the DataNodes in a pipeline is random.
			fill()
			t.Log(p.RunScript(nn1, keeper+save+verify))
		}

		t.Log(p.RunScript(nn1, "hdfs dfsadmin -safemode enter; hdfs dfsadmin -saveNamespace; hdfs dfsadmin -safemode leave\n"+save+
			"sleep 1; save journalnode backup --keep 1s"+target+verify+"journalnode backup --list"+target))
		if _, err := client.Stat("/backups/saved/ns1/0000000001"); !os.IsNotExist(err) {
			t.Errorf("the first entry after --keep: %v", err)
		}
	})
}

// TestBackup_TargetLosesPower: if the target's DataNode comes back without its newest blocks, or with empty ones, the next backup saves
// those entries again.
func TestBackup_TargetLosesPower(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		x := newTargets(t, ctx, site)
		x.startCluster(x.java, 1, nil)
		place := " --target-config " + x.conf(x.keys) + " hdfs:///saved"
		ours := harness.Binary(t)
		run := func(command, want string) {
			t.Helper()
			if code, out := x.run("", command+place); code != 0 || !strings.Contains(out, want) {
				t.Fatalf("%s exits %d: %s", command, code, out)
			}
		}
		durable := make(map[string]bool)
		forNewBlocks := func(do func(name string) error) {
			check(t, filepath.WalkDir(x.keys["hadoop.tmp.dir"], func(name string, e fs.DirEntry, err error) error {
				if err == nil && strings.HasPrefix(e.Name(), "blk_") && !durable[name] {
					durable[name] = true
					return do(name)
				}
				return err
			}))
		}
		for _, lose := range []func(string) error{os.Remove, func(name string) error { return os.Truncate(name, 0) }} {
			x.tool(x.conf(x.Properties()), "hdfs.tools.DFSAdmin -rollEdits")
			run(x.backup(ours), "")
			must(x.java.Do(ctx, "stop"))(t)
			forNewBlocks(lose)
			must(x.java.Do(ctx, "restart "+x.conf(x.keys)))(t)
			run(x.backup(ours), "are saved again")
			run(ours+" restore --dry-run", "")
			forNewBlocks(func(string) error { return nil })
		}
	})
}
