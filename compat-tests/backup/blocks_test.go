package backup

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/operator"
)

// A block is what hdfs fsck shows of a block.
type block struct{ id, stamp int64 }

var (
	blockName  = regexp.MustCompile(`(?m)^\d+\. \S+:blk_(-?\d+)_(\d+) `)
	ipcAddress = regexp.MustCompile(`Opened IPC server at \S*/(\S+)`)
)

func blocksBelow(o *operator.Operator, path string) (blocks []block) {
	o.T.Helper()
	for _, m := range blockName.FindAllStringSubmatch(o.RunScript(o.Writer, "hdfs fsck "+path+" -files -blocks"), -1) {
		blocks = append(blocks, block{must(strconv.ParseInt(m[1], 10, 64))(o.T), must(strconv.ParseInt(m[2], 10, 64))(o.T)})
	}
	if len(blocks) == 0 {
		o.T.Fatalf("%s has no blocks", path)
	}
	return blocks
}

// putFiles writes eight files into a new directory. All files have the same length, so that a NameNode cannot tell their replicas apart.
func putFiles(o *operator.Operator, dir string) {
	o.T.Helper()
	o.RunScript(o.Writer, fmt.Sprintf(`mkdir -p local/%[1]s; for i in {1..8}; do head -c 5000 /dev/urandom >local/%[1]s/$i; done
		hdfs dfs -put local/%[1]s /%[1]s`, dir))
}

// TestRestore_ReusesNoBlock: after a restore, no block ID or generation stamp of a dropped file is used again, even if the standby first
// checkpoints, restarts and takes over. After a full block report of two DataNodes, every file reads back its own bytes.
func TestRestore_ReusesNoBlock(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "2.7.7 3.4.2", Each: true}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := restoringOperator(t, ctx, site)
		check(t, o.StartReportingDataNode())
		check(t, o.GiveToDaemons(o.Dir+"/dn2"))
		second := must(o.AddDataNode(ctx, "dn2", 2))(t)
		dirs := []string{"new"}
		if site.Install.Release.Version != hadoop.Hadoop277.Version {
			o.RunScript(o.Writer, `hdfs ec -enablePolicy -policy XOR-2-1-1024k; hdfs dfs -mkdir /striped
				hdfs ec -setPolicy -path /striped -policy XOR-2-1-1024k`)
			dirs = append(dirs, "striped/new")
		}
		putFiles(o, "kept")
		txid := must(o.Writer.LastTxID())(t)
		backUp(o, "")

		// The backup never sees these.
		for _, dir := range dirs {
			putFiles(o, dir)
		}
		o.RunScript(o.Writer, "echo dropped | hdfs dfs -appendToFile - /kept/1; hdfs dfs -mv /kept/1 /appended")
		dropped := blocksBelow(o, "/")
		check(t, second.Stop())
		o.Restore("saved", fmt.Sprint(txid))
		second = must(o.AddDataNode(ctx, "dn2", 2))(t)

		// The former standby's fsimage must have the raised stamp.
		active, standby := o.Roles()
		check(t, active.RollEdits(ctx))
		check(t, standby.WaitTxID(ctx, must(active.LastTxID())(t)-1, time.Minute))
		o.RunScript(active, "hdfs dfsadmin -safemode enter; hdfs dfsadmin -saveNamespace")
		o.KillNameNodes()
		check(t, standby.Start(ctx))
		o.Writer = standby
		check(t, standby.TransitionTo(ctx, "Active"))
		check(t, standby.WaitDataNodes(ctx, 2))
		o.RunScript(o.Writer, "hdfs dfsadmin -fs hdfs://"+standby.RPC+" -safemode wait")
		o.RunScript(o.Writer, "echo changed | tee -a local/kept/2 | hdfs dfs -appendToFile - /kept/2")
		written := blocksBelow(o, "/kept/2")
		written[0].id = 0 // An append keeps the ID.
		for _, dir := range dirs {
			putFiles(o, dir)
			written = append(written, blocksBelow(o, "/"+dir)...)
		}
		for _, b := range written {
			if slices.ContainsFunc(dropped, func(old block) bool { return b.id == old.id || b.stamp <= old.stamp }) {
				t.Errorf("the block %v is not above those before the restore: %v", b, dropped)
			}
		}

		for _, dataNode := range []*hadoop.Process{o.DataNode, second} {
			reports := func() int { return strings.Count(dataNode.FullLog(), "Successfully sent block report") }
			before := reports()
			o.RunScript(o.Writer, "hdfs dfsadmin -triggerBlockReport "+ipcAddress.FindStringSubmatch(dataNode.FullLog())[1])
			o.Await("the DataNode has sent a full report", func() bool { return reports() > before })
		}
		// Only the dropped append has changed kept/1 on its DataNode.
		o.RunScript(o.Writer, "hdfs dfs -rm -skipTrash /kept/1; rm local/kept/1; mkdir back; hdfs dfs -get /kept /new "+
			strings.Repeat("/striped ", len(dirs)-1)+"back; diff -r local back")
	})
}
