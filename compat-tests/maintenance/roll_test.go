package maintenance

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/operator"
)

// noRolls disables the standby's automatic rolls and makes the nodes sync segments every second.
var noRolls = hadoop.Properties{
	"dfs.ha.log-roll.period":        "-1",
	"dfs.journalnode.sync.interval": "1000",
	"dfs.journalnode.enable.sync":   "true",
}

// TestRollOnRequest: with --roll, the commands in docs/operations.md restart three nodes in seconds and replace a disk under
// load, even if no standby rolls the edit log. No operation fails. A refused roll is explained, and no roll is
// requested that would abort the NameNode.
func TestRollOnRequest(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "all"}, rollOnRequest)
}

// TestRollOnRequest_Secure: --roll works with Kerberos, using either the user's ticket or the node's keytab.
func TestRollOnRequest_Secure(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "privacy", Web: "kerberos"})
		rollOnRequest(t, ctx, site)
	})
}

// newRunbookCluster configures the given number of gojn nodes, and starts a cluster under load that uses only
// Journals[:listed]. Automatic rolls are disabled.
func newRunbookCluster(t *testing.T, ctx context.Context, site *hadoop.Site, listed, nodes int) *runbookCluster {
	t.Helper()
	if harness.IsControlRun() {
		t.Skip("it is about our commands and nodes")
	}
	book := readRunbook(t)
	kinds := slices.Repeat([]hadoop.Kind{hadoop.Ours}, nodes)
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{Journals: kinds, NameNodes: noRolls})
	check(t, p.ListJournals(listed))
	r := &runbookCluster{Pair: p}
	for _, j := range p.Journals {
		r.machines = append(r.machines, newMachine(p, book, j))
	}
	for _, j := range p.Journals[:listed] {
		check(t, j.Start(ctx))
	}
	check(t, p.NameNodes[0].Format(ctx))
	p.ActivateAndJoin()
	p.StartLoad(hacluster.LongPause, p.Addresses()...)
	p.AwaitOps(50)
	return r
}

func rollOnRequest(t *testing.T, ctx context.Context, site *hadoop.Site) {
	r := newRunbookCluster(t, ctx, site, 3, 3)
	m := r.machines[0]
	says := func(want, commands string) {
		t.Helper()
		output, err := m.shell(commands)
		if err != nil || !strings.Contains(output, want) {
			t.Fatalf("%s: %v, want %q:\n%s", commands, err, want, output)
		}
	}
	// notRolled runs safe-to-restart --roll, and kills it once it has printed why it is waiting.
	notRolled := func(want, before string) {
		t.Helper()
		says(want, "rm -f notes\n"+before+" journalnode safe-to-restart --wait --roll 2>notes &\n"+
			"(set +x; until grep -qs 'waiting: ' notes; do sleep 0.1; done); kill $!; cat notes")
	}
	restart := func(j *hadoop.JournalNode) { check(t, m.systemctl("restart", operator.JournalNodeService+"@"+j.RPC)) }

	r.RequireUndisturbed("all nodes are restarted", func() {
		began := time.Now()
		output := m.run("restart")
		t.Logf("three nodes were restarted in %v", time.Since(began).Round(100*time.Millisecond))
		if n := strings.Count(output, "nn1 has rolled the edits"); n < 3 {
			t.Errorf("%d rolls:\n%s", n, output)
		}
	})
	r.RequireUndisturbed("a disk is replaced", func() {
		m.node.Kill()
		check(t, os.RemoveAll(m.node.Edits))
		m.setUp("join")
	})
	r.StopLoad()

	restart(m.node)
	if r.Realm == nil {
		notRolled("refuses eve: ", "HADOOP_USER_NAME=eve")
	} else {
		notRolled("refuses HTTP/", "kinit -kt "+r.Realm.Keytab("HTTP")+" $(klist -k "+r.Realm.Keytab("HTTP")+" | awk 'END { print $2 }');")
		says("nn1 has rolled", "kdestroy; journalnode safe-to-restart --wait --roll")
		restart(m.node)
	}
	notRolled("nn1 is in safe mode", "hdfs dfsadmin -safemode enter;")
	r.checkNameNodeStatus(m)
	says("nn1 has rolled", "hdfs dfsadmin -safemode leave; journalnode safe-to-restart --wait --roll")

	// The NameNode is idle, so it survives without a majority until its next write.
	r.RollAndAwaitStandby()
	r.CheckNamespaces()
	restart(m.node)
	check(t, r.Journals[1].Stop())
	notRolled("not rolled: ", "")
	check(t, r.NameNodes[0].WaitState(ctx, "active"))
}

// checkNameNodeStatus checks what status reports about the NameNodes, which must be in safe mode.
func (r *runbookCluster) checkNameNodeStatus(m *machine) {
	r.T.Helper()
	must(m.shell("journalnode status --json >status.json || test $? = 1"))(r.T)
	text := must(os.ReadFile(filepath.Join(m.dir, "status.json")))(r.T)
	var status struct {
		Journals []struct {
			NameNodes []struct {
				State, ClusterID, Error string
				SafeMode                bool
				LastTxID                int64
				LastCheckpoint          time.Time
			}
		}
	}
	check(r.T, json.Unmarshal(text, &status))
	for i, state := range []string{"active", "standby"} {
		n := status.Journals[0].NameNodes[i]
		if n.State != state || n.ClusterID != hadoop.ClusterID || n.Error != "" || !n.SafeMode ||
			n.LastTxID == 0 || n.LastCheckpoint.IsZero() {
			r.T.Errorf("the %s NameNode: %+v", state, n)
		}
	}
}
