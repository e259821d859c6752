package compat_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
)

// TestHA_RollingReplacement: the commands in docs/operations.md replace three Java JournalNodes with gojn, and switch
// back, under load. The active NameNode is killed while the second node is down. A gojn node then loses its disk and is
// rebuilt. A graceful failover happens during the switch back. Apart from these failovers, the writer stays the same
// and no operation fails.
func TestHA_RollingReplacement(t *testing.T) {
	if isControlRun() {
		t.Skip("it replaces Java's nodes by ours; there is nothing to control")
	}
	onReleases(t, releases{Long: "all"}, rollingReplacement)
}

// TestSecure_RollingReplacement: the commands in docs/operations.md replace the nodes of a cluster with Kerberos. The
// steps are those of TestHA_RollingReplacement, with Kerberos authentication for HTTP as well.
func TestSecure_RollingReplacement(t *testing.T) {
	if isControlRun() {
		t.Skip("it replaces Java's nodes by ours; there is nothing to control")
	}
	onReleases(t, releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		enableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "privacy", Web: "kerberos"})
		rollingReplacement(t, ctx, site)
	})
}

func rollingReplacement(t *testing.T, ctx context.Context, site *hadoop.Site) {
	book := readRunbook(t)
	p := newPair(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Java, hadoop.Java, hadoop.Java}})
	r := &runbookCluster{pair: p}
	for _, j := range p.Journals {
		r.machines = append(r.machines, newMachine(p, book, j))
	}
	p.startManualHA()
	p.startLoad(longPause, p.Addresses()...)
	p.awaitOps(100)

	first, second, third := r.machines[0], r.machines[1], r.machines[2]
	r.requireUndisturbed("the first is replaced", func() { r.replace(first, func() {}) })
	r.replace(second, func() {
		p.killActive(func(dead, next *hadoop.NameNode) { must(p.HAAdmin(ctx, "-failover", dead.ID, next.ID))(t) })
	})
	r.markFailoverDone()
	r.requireUndisturbed("the third is replaced", func() { r.replace(third, func() {}) })
	r.requireKinds(hadoop.Ours, hadoop.Ours, hadoop.Ours)
	p.stopLoad()
	p.rollAndAwaitStandby()
	p.checkNamespaces()
	p.startLoad(longPause, p.Addresses()...)

	r.requireUndisturbed("a disk dies and is replaced", func() { r.loseDisk(third) })
	r.requireUndisturbed("the first goes back", func() { r.switchToJava(first) })
	r.requireKinds(hadoop.Java, hadoop.Ours, hadoop.Ours)
	active, standby := p.roles()
	must(p.HAAdmin(ctx, "-failover", active.ID, standby.ID))(t)
	r.markFailoverDone()
	r.requireUndisturbed("the second goes back", func() { r.switchToJava(second) })
	r.requireUndisturbed("the third goes back", func() { r.switchToJava(third) })
	r.requireKinds(hadoop.Java, hadoop.Java, hadoop.Java)
	p.awaitOps(50)
	p.stopLoad()
	p.checkNothingLost()
	moveDisk := []string{"new-disk", "copy-edits", "moved-edits"} // covered by the movedisk script in cmd/journalnode
	book.requireAllRun(slices.Concat(addNodeBlocks, removeNodeBlocks, operatorsDayBlocks, secureBlocks, moveDisk)...)
}

// longPause is the clients' pause in tests that spend most of their time waiting.
const longPause = 60 * time.Millisecond

// A runbookCluster is a cluster with a simulated machine for each JournalNode.
type runbookCluster struct {
	*pair
	machines []*machine
}

// markFailoverDone excludes the operations started so far from later checks for failures. An operation that started
// during a failover may fail much later, while it waits for block replication. Waiting for more operations than there
// are clients ensures that one of them started after this call.
func (p *pair) markFailoverDone() {
	p.t.Helper()
	p.awaitOps(clients + 1)
	p.ackedAtFailover, _ = p.history.Counts()
}

// requireUndisturbed calls do, and checks that the same NameNode process is still active, that the clients make
// progress, and that no operation started since the last failover has failed.
func (p *pair) requireUndisturbed(what string, do func()) {
	p.t.Helper()
	active, _ := p.roles()
	process := active.Process
	acknowledged, _ := p.history.Counts()
	do()
	p.awaitOps(50)
	if now, _ := p.roles(); now != active || now.Process != process {
		p.t.Errorf("%s: %s is active, %s was", what, now.ID, active.ID)
	}
	after, _ := p.history.Counts()
	failed := p.history.UnknownSince(p.ackedAtFailover)
	if failed > 0 {
		p.t.Errorf("%s: %d operations failed", what, failed)
	}
	p.t.Logf("%s: %d operations acknowledged meanwhile, %d failed since the last failover", what, after-acknowledged, failed)
}

// replace replaces the Java JournalNode on m with gojn, and calls meanwhile while neither is running.
func (r *runbookCluster) replace(m *machine, meanwhile func()) {
	r.t.Helper()
	m.whileDown = func() {
		r.awaitOps(30)
		meanwhile()
	}
	m.run("replace")
	m.whileDown = nil
	if log := m.node.FullLog(); !strings.Contains(log, "gojn journalnode") {
		r.t.Errorf("%s is not ours: %s", m.node.Name, m.node.Tail(5))
	}
	r.awaitOps(30)
}

// switchToJava replaces gojn on m with the Java JournalNode.
func (r *runbookCluster) switchToJava(m *machine) {
	r.t.Helper()
	m.run("back", "back-joined")
	if m.node.Kind != hadoop.Java {
		r.t.Errorf("%s is %s", m.node.Name, m.node.Kind)
	}
	r.awaitOps(30)
}

// loseDisk kills a gojn node, deletes its directory, and rebuilds it by the runbook. Before the node starts, the new
// directory must contain every finalized segment of its peers. It contains no promise, so the node takes part in
// failovers only after a writer has started a segment on it.
func (r *runbookCluster) loseDisk(m *machine) {
	r.t.Helper()
	m.node.Kill()
	check(r.t, os.RemoveAll(m.node.Edits))
	r.awaitOps(30)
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
			r.t.Errorf("%s was not given %s", m.node.Name, name)
		}
	}
	m.run("rejoin")
	if text := m.node.FullLog(); !strings.Contains(text, wipedMessage) {
		r.t.Errorf("%s does not say that it has forgotten its promises", m.node.Name)
	}
	if mine, others := m.promised(), r.machines[0].promised(); mine != others {
		r.t.Errorf("%s has promised %q, %s %q", m.node.Name, mine, r.machines[0].node.Name, others)
	}
	r.t.Logf("%s was made again with %d segments", m.node.Name, len(copied))
}

// promised returns the contents of last-promised-epoch.
func (m *machine) promised() string {
	m.t.Helper()
	return string(must(os.ReadFile(filepath.Join(m.node.Current(hadoop.JournalID), "last-promised-epoch")))(m.t))
}

// finalized returns the names of the node's finalized segments.
func (m *machine) finalized() []string {
	m.t.Helper()
	var names []string
	for _, path := range must(filepath.Glob(filepath.Join(m.node.Current(hadoop.JournalID), "edits_0*-*")))(m.t) {
		names = append(names, filepath.Base(path))
	}
	if len(names) == 0 {
		m.t.Errorf("%s has no finalized segments", m.node.Name)
	}
	return names
}

// requireKinds checks which implementation each machine runs.
func (r *runbookCluster) requireKinds(kinds ...hadoop.Kind) {
	r.t.Helper()
	var got []hadoop.Kind
	for _, m := range r.machines {
		got = append(got, m.node.Kind)
	}
	if !slices.Equal(got, kinds) {
		r.t.Fatalf("the nodes are %v, want %v", got, kinds)
	}
}
