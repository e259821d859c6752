package backup

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/operator"
	"gojn/compat-tests/internal/workload"
)

// Some tests save to the cluster that they back up, because a second cluster with HA would double their time.
const (
	// usedMarker is a directory that makes backup take its target for an existing one.
	usedMarker = "/other/0000000001"
	// defineSave defines a shell function that runs a backup command, and succeeds if the only problem is the target's place.
	defineSave = `save() {
			local out code=0
			out=$("$@" --json) || code=$?
			echo "$out"
			test $code = 1 && grep -q savedUpTo <<<"$out" && tr -d ' \n' <<<"$out" | grep -q '"problems":."thebackupisnotsafe[^"]*"]'
		}
	`
)

// TestBackup_UndoDelete: on a mixed quorum, restoring to a time before rm -r -skipTrash and running the printed
// commands brings the file back. The old backup cannot be continued afterwards.
func TestBackup_UndoDelete(t *testing.T) {
	if harness.IsControlRun() {
		t.Skip("needs our commands")
	}
	harness.Run(t, harness.Releases{Long: "2.7.7 3.5.0"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Java, hadoop.Ours, hadoop.Ours},
			NameNodes: hacluster.KeepDeletedBlocks.With(hadoop.Properties{
				"dfs.namenode.checkpoint.txns":         "6",
				"dfs.namenode.checkpoint.check.period": "1",
				"dfs.ha.tail-edits.in-progress":        "true",
			})})
		for _, j := range p.Journals { // Nodes that know their peers must not mistake the new format for a lost disk.
			const shared = "dfs.namenode.shared.edits.dir"
			check(t, j.Configure(hadoop.Properties{"dfs.ha.tail-edits.in-progress": "true", shared: p.Properties()[shared]}))
		}
		p.StartManualHA()
		nn1 := p.NameNodes[0]
		p.RunScript(nn1, `mkdir data; seq 300000 >data/file; hdfs dfs -put data /
			hdfs dfsadmin -rollEdits; until journalnode backup saved; do test $? = 1; sleep 1; done`)
		client := must(workload.Connect(nn1.RPC))(t)
		check(t, client.Mkdir("/before", 0o755))
		before := time.Now().Format(time.RFC3339Nano)
		check(t, client.Close())
		t.Log(p.RunScript(nn1, `hdfs dfs -rm -r -skipTrash /data; hdfs dfs -put data /after
			hdfs dfsadmin -rollEdits; journalnode backup saved; journalnode restore --dry-run saved`))

		operator.RestoreTo(p, "saved", before)
		active, _ := p.Roles()
		client = must(workload.Connect(active.RPC))(t)
		defer client.Close()
		if string(must(client.ReadFile("/data/file"))(t)) != string(must(os.ReadFile(filepath.Join(p.Dir, "data", "file")))(t)) {
			t.Error("the file has other content")
		}
		must(client.Stat("/before"))(t)
		check(t, client.Mkdir("/after", 0o755)) // fails if the directory still exists
		p.RollAndAwaitStandby()
		t.Log(p.RunScript(nn1, `(journalnode backup saved || test $? = 1) | grep 'was restored or rolled back'`))
	})
}

// TestBackup_SecureToHDFS: the superuser's ticket suffices to back up Java and gojn nodes to a secure nameservice whose
// first NameNode is the standby. The Java JournalNode does not list its segments for that user. The restored files
// equal the NameNode's own.
func TestBackup_SecureToHDFS(t *testing.T) {
	if harness.IsControlRun() {
		t.Skip("needs our commands")
	}
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "privacy", Web: "kerberos"})
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Java, hadoop.Ours, hadoop.Ours},
			NameNodes: hadoop.Properties{"dfs.cluster.administrators": "hdfs", "dfs.ha.allow.stale.reads": "false"}})
		p.StartManualHA()
		j := p.Journals
		script := fmt.Sprintf("java='--url http://%s -D dfs.namenode.shared.edits.dir=qjournal://%s/ns1'\n", j[0].HTTP, j[0].RPC) +
			fmt.Sprintf("all='--url http://%s --url http://%s --url http://%s'\n", j[0].HTTP, j[1].HTTP, j[2].HTTP) + defineSave + `
			hdfs dfs -mkdir -p /saved` + usedMarker + `
			target='-D dfs.ha.namenodes.ns1=nn2,nn1 hdfs://ns1/saved'
			hdfs dfsadmin -rollEdits
			save journalnode backup $java $target
			hdfs dfs -rm -r /saved/other
			hdfs dfsadmin -rollEdits
			for i in 1 2 3; do journalnode backup $all $target & done; wait
			save journalnode backup $all $target
			HADOOP_CONF_DIR= journalnode restore --dry-run --target-config client-conf hdfs://ns1/saved
			journalnode restore --yes --to latest $all $target restored | grep 'continues where the backup ends'
			for f in $(ls restored/current/edits_* | head -n -1) restored/current/fsimage_*; do cmp $f nn1/name/current/${f##*/}; done
			diff <(sort restored/current/VERSION) <(grep -v '^#' nn1/name/current/VERSION | sort)
			(KRB5CCNAME=FILE:none journalnode backup $all local || test $? = 2) | grep 'run kinit'`
		t.Log(p.RunScript(p.NameNodes[0], script))
	})
}
