package backup

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/operator"
	"gojn/compat-tests/internal/workload"
)

// TestBackup_AllIsLost: after all NameNodes and JournalNodes lose their disks, a backup made with --every 10s restores
// every edit acknowledged more than 20 seconds earlier. The loss happens under load, after a failover, and with no roll
// since then. A backup of Java JournalNodes does the same.
func TestBackup_AllIsLost(t *testing.T) {
	on := harness.Releases{Long: "2.7.7 3.4.2"}
	on.For(t) // Skip the whole test, and not each subtest.
	t.Parallel()
	for _, kind := range harness.Variants(0, hadoop.Ours, hadoop.Java) {
		t.Run(string(kind), func(t *testing.T) { testLossOfAllDisks(t, on, kind) })
	}
}

func testLossOfAllDisks(t *testing.T, on harness.Releases, kind hadoop.Kind) {
	if harness.IsControlRun() {
		t.Skip("needs our commands")
	}
	harness.Run(t, on, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{kind, kind, kind},
			NameNodes: hadoop.Properties{"dfs.ha.log-roll.period": "3600"}})
		startWithoutDataNode(p)
		p.RunScript(p.NameNodes[0], "hdfs dfsadmin -rollEdits")
		backup := must(p.Shell("backup", p.Dir, "exec "+harness.Binary(t)+" backup --every 10s saved"+p.URLFlags(),
			"HADOOP_CONF_DIR="+filepath.Join(p.Dir, p.NameNodes[0].ID, "conf")))(t)

		var acknowledged []time.Time // when /load/0, /load/1, and so on were created
		load, stop := context.WithCancel(ctx)
		var loading sync.WaitGroup
		defer loading.Wait()
		defer stop()
		loading.Go(func() {
			for load.Err() == nil {
				client, err := workload.Connect(p.Addresses()...)
				if err != nil {
					continue
				}
				for load.Err() == nil && client.MkdirAll(fmt.Sprint("/load/", len(acknowledged)), 0o755) == nil {
					acknowledged = append(acknowledged, time.Now())
					time.Sleep(5 * time.Millisecond)
				}
				_ = client.Close() // The client's NameNode may be gone.
				time.Sleep(100 * time.Millisecond)
			}
		})
		time.Sleep(12 * time.Second)
		must(p.HAAdmin(ctx, "-failover", "nn1", "nn2"))(t)
		time.Sleep(35 * time.Second)

		if !backup.Running() {
			t.Fatal(backup.FullLog())
		}
		backup.Kill()
		lost := time.Now()
		for _, j := range p.Journals {
			j.Kill()
			check(t, os.RemoveAll(j.Edits))
		}
		for _, n := range p.NameNodes {
			n.Kill()
			check(t, os.RemoveAll(n.Directory()))
		}
		stop()
		loading.Wait()
		t.Log(backup.FullLog())

		operator.RestoreTo(p, "saved", "latest")
		active, _ := p.Roles()
		client := must(workload.Connect(active.RPC))(t)
		defer client.Close()
		back := make(map[string]bool)
		for _, dir := range must(client.ReadDir("/load"))(t) {
			back[dir.Name()] = true
		}
		behind := time.Duration(0)
		for i, at := range acknowledged {
			if !back[fmt.Sprint(i)] {
				behind = max(behind, lost.Sub(at))
			}
		}
		t.Logf("%d of %d directories are back; the backup was %v behind", len(back), len(acknowledged), behind)
		if behind > 20*time.Second || lost.Sub(acknowledged[len(acknowledged)-1]) > 10*time.Second {
			t.Error("edits are lost, or the load has stopped early")
		}
	})
}
