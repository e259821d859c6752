package maintenance

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
)

// TestRollingReplacement: the commands in docs/operations.md replace three Java JournalNodes with gojn, and switch
// back, under load. The active NameNode is killed while the second node is down. A gojn node then loses its disk and is
// rebuilt. A graceful failover happens during the switch back. Apart from these failovers, the writer stays the same
// and no operation fails. All releases but the last run with Kerberos.
func TestRollingReplacement(t *testing.T) {
	if harness.IsControlRun() {
		t.Skip("it replaces Java's nodes by ours; there is nothing to control")
	}
	harness.Run(t, harness.Releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		if site.Install.Release.Version != hadoop.Hadoop350.Version {
			harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "privacy", Web: "kerberos"})
		}
		rollingReplacement(t, ctx, site)
	})
}

func rollingReplacement(t *testing.T, ctx context.Context, site *hadoop.Site) {
	book := readRunbook(t)
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Java, hadoop.Java, hadoop.Java}})
	r := &runbookCluster{Pair: p}
	for _, j := range p.Journals {
		r.machines = append(r.machines, newMachine(p, book, j))
	}
	p.StartManualHA()
	p.StartLoad(hacluster.LongPause, p.Addresses()...)
	p.AwaitOps(100)

	first, second, third := r.machines[0], r.machines[1], r.machines[2]
	r.RequireUndisturbed("the first is replaced", func() { r.replace(first, func() {}) })
	r.replace(second, func() {
		p.KillActive(func(dead, next *hadoop.NameNode) { must(p.HAAdmin(ctx, "-failover", dead.ID, next.ID))(t) })
	})
	r.MarkFailoverDone()
	r.RequireUndisturbed("the third is replaced", func() { r.replace(third, func() {}) })
	r.requireKinds(hadoop.Ours, hadoop.Ours, hadoop.Ours)
	p.StopLoad()
	p.RollAndAwaitStandby()
	p.CheckNamespaces()
	p.StartLoad(hacluster.LongPause, p.Addresses()...)

	r.RequireUndisturbed("a disk dies and is replaced", func() { r.loseDisk(third) })
	r.RequireUndisturbed("the first goes back", func() { r.switchToJava(first) })
	r.requireKinds(hadoop.Java, hadoop.Ours, hadoop.Ours)
	active, standby := p.Roles()
	must(p.HAAdmin(ctx, "-failover", active.ID, standby.ID))(t)
	r.MarkFailoverDone()
	r.RequireUndisturbed("the second goes back", func() { r.switchToJava(second) })
	r.RequireUndisturbed("the third goes back", func() { r.switchToJava(third) })
	r.requireKinds(hadoop.Java, hadoop.Java, hadoop.Java)
	p.AwaitOps(50)
	p.StopLoad()
	p.CheckNothingLost()
	moveDisk := []string{"new-disk", "copy-edits", "moved-edits"} // covered by the movedisk script in cmd/journalnode
	shell := []string{"shell"}                                    // scripts/switch-test.sh runs it.
	book.requireAllRun(slices.Concat(changeBlocks, sequenceBlocks, secureBlocks, moveDisk, shell)...)
}

// A runbookCluster is a cluster with a simulated machine for each JournalNode.
type runbookCluster struct {
	*hacluster.Pair
	machines []*machine
}

// replace replaces the Java JournalNode on m with gojn, and calls meanwhile while neither is running.
func (r *runbookCluster) replace(m *machine, meanwhile func()) {
	r.T.Helper()
	m.whileDown = func() {
		r.AwaitOps(30)
		meanwhile()
	}
	m.run("compare", "replace")
	m.whileDown = nil
	if log := m.node.FullLog(); !strings.Contains(log, "gojn journalnode") {
		r.T.Errorf("%s is not ours: %s", m.node.Name, m.node.Tail(5))
	}
	r.AwaitOps(30)
}

// switchToJava replaces gojn on m with the Java JournalNode.
func (r *runbookCluster) switchToJava(m *machine) {
	r.T.Helper()
	m.run("back", "back-joined")
	if m.node.Kind != hadoop.Java {
		r.T.Errorf("%s is %s", m.node.Name, m.node.Kind)
	}
	r.AwaitOps(30)
}

// loseDisk kills a gojn node, deletes its directory, and rebuilds it by the runbook. Before the node starts, the new
// directory must contain every finalized segment of its peers. It contains no promise, so the node takes part in
// failovers only after a writer has started a segment on it.
func (r *runbookCluster) loseDisk(m *machine) {
	r.T.Helper()
	m.node.Kill()
	check(r.T, os.RemoveAll(m.node.Edits))
	r.AwaitOps(30)
	var finalized []string
	for _, other := range r.machines {
		if other != m {
			finalized = append(finalized, other.finalized()...)
		}
	}
	m.run("disk")
	copied := m.finalized()
	for _, name := range finalized {
		if !slices.Contains(copied, name) {
			r.T.Errorf("%s was not given %s", m.node.Name, name)
		}
	}
	m.setUp("rejoin")
	if text := m.node.FullLog(); !strings.Contains(text, nodeset.WipedMessage) {
		r.T.Errorf("%s does not say that it has forgotten its promises", m.node.Name)
	}
	if mine, others := m.promised(), r.machines[0].promised(); mine != others {
		r.T.Errorf("%s has promised %q, %s %q", m.node.Name, mine, r.machines[0].node.Name, others)
	}
	r.T.Logf("%s was made again with %d segments", m.node.Name, len(copied))
}

// promised returns the contents of last-promised-epoch.
func (m *machine) promised() string {
	m.T.Helper()
	return string(must(os.ReadFile(filepath.Join(m.node.Current(hadoop.JournalID), "last-promised-epoch")))(m.T))
}

// finalized returns the names of the node's finalized segments.
func (m *machine) finalized() []string {
	m.T.Helper()
	var names []string
	for _, path := range must(filepath.Glob(filepath.Join(m.node.Current(hadoop.JournalID), "edits_0*-*")))(m.T) {
		names = append(names, filepath.Base(path))
	}
	if len(names) == 0 {
		m.T.Errorf("%s has no finalized segments", m.node.Name)
	}
	return names
}

// requireKinds checks which implementation each machine runs.
func (r *runbookCluster) requireKinds(kinds ...hadoop.Kind) {
	r.T.Helper()
	var got []hadoop.Kind
	for _, m := range r.machines {
		got = append(got, m.node.Kind)
	}
	if !slices.Equal(got, kinds) {
		r.T.Fatalf("the nodes are %v, want %v", got, kinds)
	}
}
