package commands

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/workload"
)

// TestEdits_Follow: "edits dump --follow" prints exactly the cluster's final log across rolls, a killed NameNode, a
// failover, and a killed JournalNode. That includes the last edit of an idle cluster. Dumps of the quorum and of a
// backup in HDFS agree with it, and --path finds a move to the trash.
func TestEdits_Follow(t *testing.T) {
	if harness.IsControlRun() {
		t.Skip("needs our commands")
	}
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{
			Journals: []hadoop.Kind{hadoop.Java, hadoop.Ours, hadoop.Ours},
			// The client of Hadoop 3.4 asks a random NameNode first, and the standby may not have the new directory yet.
			NameNodes: hadoop.Properties{"dfs.ha.allow.stale.reads": "false"},
		})
		p.StartManualHA()
		out := filepath.Join(p.Dir, "followed")
		follower := must(p.Shell("follow", p.Dir, "exec "+harness.Binary(t)+" edits dump --follow --from 1 >"+out,
			"HADOOP_CONF_DIR="+filepath.Join(p.Dir, p.NameNodes[0].ID, "conf")))(t)

		p.StartLoad(hacluster.GentlePause, p.Addresses()...)
		p.AwaitOps(200)
		p.Roll()
		p.KillActive(func(_, next *hadoop.NameNode) {
			must(p.HAAdmin(ctx, "-transitionToActive", "--forceactive", next.ID))(t)
		})
		p.Journals[1].Kill() // From here on, every majority includes the Java node.
		p.AwaitOps(200)
		active, standby := p.Roles()
		must(p.HAAdmin(ctx, "-failover", active.ID, standby.ID))(t)
		p.AwaitOps(200)
		p.StopLoad()

		p.RunScript(standby, "hdfs dfs -mkdir -p /gone/below; hdfs dfs -D fs.trash.interval=60 -rm -r /gone")
		client := must(workload.Connect(standby.RPC))(t)
		defer client.Close()
		check(t, client.Mkdir("/last", 0o755))
		var followed string
		for ; !strings.Contains(followed, " OP_MKDIR /last ") || !strings.HasSuffix(followed, "\n"); time.Sleep(200 * time.Millisecond) {
			if followed = string(must(os.ReadFile(out))(t)); !follower.Running() || ctx.Err() != nil {
				t.Fatalf("it has not printed the last edit:\n%s", follower.FullLog())
			}
		}
		t.Logf("%d edits; its notes:\n%s", strings.Count(followed, "\n"), follower.FullLog())
		saved := filepath.Join(t.TempDir(), "saved")
		p.RunScript(standby, "journalnode backup "+saved+"; hdfs dfs -put "+saved+" /saved")
		for _, source := range []string{p.Journals[2].Current(hadoop.JournalID), "quorum", "hdfs://ns1/saved"} {
			if whole := p.RunScript(standby, "journalnode edits dump "+source); !strings.HasPrefix(whole, followed) {
				t.Errorf("%s has other edits than were followed", source)
			}
		}
		found := p.RunScript(standby, "journalnode edits dump --path /gone/below --op delete,rename,rename_old quorum")
		if t.Log(found); strings.Count(found, "\n") != 1 || !strings.Contains(found, "/.Trash/Current/gone ") {
			t.Error("the move to the trash was not found")
		}
	})
}
