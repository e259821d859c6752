package maintenance

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/operator"
)

// TestProceduresInSequence: using gojn's and Hadoop's commands, an operator restarts all nodes, replaces a dead node, grows
// the quorum to five under load, and finds and undoes a client's deletion. No other acknowledged operation is lost.
func TestProceduresInSequence(t *testing.T) {
	if harness.IsControlRun() {
		t.Skip("Java's node has no such commands")
	}
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, proceduresInSequence)
}

func proceduresInSequence(t *testing.T, ctx context.Context, site *hadoop.Site) {
	book := readRunbook(t)
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{
		Journals: []hadoop.Kind{hadoop.Java, hadoop.Ours, hadoop.Ours, hadoop.Ours, hadoop.Ours},
		NameNodes: hacluster.KeepDeletedBlocks.With(hadoop.Properties{
			"dfs.journalnode.sync.interval": "1000",
			"dfs.ha.log-roll.period":        "10",
		}),
	})
	five := p.Journals
	p.Journals = five[:3]
	check(t, p.ListJournals(3))
	r := &runbookCluster{Pair: p}
	for _, j := range p.Journals {
		r.machines = append(r.machines, newMachine(p, book, j))
	}
	typed := func(script string) string {
		t.Helper()
		output := p.RunScript(p.NameNodes[0], script)
		t.Log(output)
		return strings.TrimSpace(output)
	}
	p.StartManualHA()
	p.StartLoad(hacluster.LongPause, p.Addresses()...)
	typed("mkdir data; seq 100000 >data/file; hdfs dfs -put data /; journalnode status")

	r.RequireUndisturbed("all nodes are restarted", func() {
		last := p.Journals[2].Process
		if output := r.machines[1].run("restart"); last.Running() {
			t.Fatalf("the loop has not come to the last node:\n%s", output)
		}
	})
	typed("journalnode safe-to-restart --wait; journalnode backup saved")

	r.RequireUndisturbed("a dead node is replaced", func() {
		dead := r.machines[0]
		dead.node.Kill()
		check(t, os.RemoveAll(dead.node.Edits))
		typed("(journalnode status || test $? = 1) | grep '" + dead.node.RPC + " *unreachable'")
		dead.runsGojn = true // The package selects gojn on a new machine.
		dead.run("join")
	})

	p.Journals = five
	for _, j := range five[3:] {
		r.machines = append(r.machines, newMachine(p, book, j))
	}
	r.beginChange(five[:3], five).follow()
	p.AwaitOps(50)
	p.StopLoad()
	typed("journalnode fsck --repair; journalnode status | grep '5 of 5 nodes receive'")

	typed("hdfs dfs -rm -r -skipTrash /data; hdfs dfsadmin -rollEdits; journalnode safe-to-restart --wait; journalnode backup saved")
	deleted := typed("journalnode edits dump " + five[4].Edits + " | grep ' OP_DELETE /data '")
	txid := strings.Fields(deleted)[0]
	typed(fmt.Sprintf(`journalnode edits ls %[1]s; journalnode edits verify %[1]s; journalnode edits diff --to %[2]s %[3]s %[1]s
		journalnode edits cut --from %[2]s --to %[2]s --output delete %[1]s; journalnode edits dump delete | grep OP_DELETE
		journalnode bench disk --duration 300ms %[1]s || test $? = 1`, five[4].Edits, txid, five[0].RPC))
	operator.RestoreTo(p, "saved", "$(("+txid+" - 1))")
	typed("hdfs dfs -get /data back; cmp back/file data/file; journalnode safe-to-restart --wait")
	p.RollAndAwaitStandby()
	p.CheckNamespaces()
}
