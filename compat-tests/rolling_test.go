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

// TestHA_RollingReplacement: the commands of docs/operations.md replace three Java nodes by ours, and back, under load. While the second
// one is down the active NameNode is killed. Then a node of ours loses its disk and is replaced. All go back to Java with an orderly
// failover in the middle. Whenever no NameNode is killed, the writer stays the same and no operation fails.
func TestHA_RollingReplacement(t *testing.T) {
	if control() {
		t.Skip("it replaces Java's nodes by ours; there is nothing to control")
	}
	onReleases(t, rollingReplacement, releases(t)...)
}

// TestSecure_RollingReplacement: the commands of docs/operations.md replace the nodes of a cluster with Kerberos. It is
// TestHA_RollingReplacement where all pages of the JournalNodes need a ticket.
func TestSecure_RollingReplacement(t *testing.T) {
	if control() {
		t.Skip("it replaces Java's nodes by ours; there is nothing to control")
	}
	onReleases(t, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		secure(t, ctx, site, hadoop.SecureRealm{Protection: "privacy", Web: "kerberos"})
		rollingReplacement(t, ctx, site)
	}, releases(t)...)
}

func rollingReplacement(t *testing.T, ctx context.Context, site *hadoop.Site) {
	book := readRunbook(t)
	p := newPair(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Java, hadoop.Java, hadoop.Java}})
	r := &rolling{pair: p}
	for _, j := range p.Journals {
		r.machines = append(r.machines, newMachine(p, book, j))
	}
	p.startByHand()
	p.startLoad(unhurried, p.Addresses()...)
	p.moreDone(100)

	first, second, third := r.machines[0], r.machines[1], r.machines[2]
	r.undisturbed("the first is replaced", func() { r.replace(first, func() {}) })
	r.replace(second, func() {
		p.killActive(func(dead, next *hadoop.NameNode) { must(p.HAAdmin(ctx, "-failover", dead.ID, next.ID))(t) })
	})
	r.calmDown()
	r.undisturbed("the third is replaced", func() { r.replace(third, func() {}) })
	r.require(hadoop.Ours, hadoop.Ours, hadoop.Ours)
	p.stopLoad()
	p.rollAndFollow()
	p.checkNamespaces()
	p.startLoad(unhurried, p.Addresses()...)

	r.undisturbed("a disk dies and is replaced", func() { r.loseDisk(third) })
	r.undisturbed("the first goes back", func() { r.goBack(first) })
	r.require(hadoop.Java, hadoop.Ours, hadoop.Ours)
	active, standby := p.roles()
	must(p.HAAdmin(ctx, "-failover", active.ID, standby.ID))(t)
	r.calmDown()
	r.undisturbed("the second goes back", func() { r.goBack(second) })
	r.undisturbed("the third goes back", func() { r.goBack(third) })
	r.require(hadoop.Java, hadoop.Java, hadoop.Java)
	p.moreDone(50)
	p.stopLoad()
	p.checkNothingLost()
	moveDisk := []string{"new-disk", "copy-edits", "moved-edits"} // the script movedisk of cmd/journalnode has these
	book.requireAllRun(slices.Concat(moreNodes, otherNodes, ofTheDay, secureOnly, moveDisk)...)
}

// unhurried is the clients' pause where most of the time goes by in waiting.
const unhurried = 60 * time.Millisecond

// rolling is a pair and the machines of its JournalNodes.
type rolling struct {
	*pair
	machines []*machine
	calm     int // acknowledged operations, when the last failover was over
}

// calmDown is called after a failover. What began in it may fail long afterwards (replicatingPatience in workload), and no
// phase is to blame. Of more operations than there are clients one began after this call: from then on they count.
func (r *rolling) calmDown() {
	r.t.Helper()
	r.moreDone(clients + 1)
	r.calm, _ = r.history.Counts()
}

// undisturbed does something during which the active NameNode must stay what and who it is, operations must go on being
// acknowledged, and none that has begun since the last failover may have failed.
func (r *rolling) undisturbed(what string, do func()) {
	r.t.Helper()
	active, _ := r.roles()
	process := active.Process
	acknowledged, _ := r.history.Counts()
	do()
	r.moreDone(50)
	if now, _ := r.roles(); now != active || now.Process != process {
		r.t.Errorf("%s: %s is active, %s was", what, now.ID, active.ID)
	}
	after, _ := r.history.Counts()
	failed := r.history.UnknownSince(r.calm)
	if failed > 0 {
		r.t.Errorf("%s: %d operations failed", what, failed)
	}
	r.t.Logf("%s: %d operations acknowledged meanwhile, %d failed since the last failover", what, after-acknowledged, failed)
}

// replace puts ours in the place of Java's node; meanwhile is done while the machine has none.
func (r *rolling) replace(m *machine, meanwhile func()) {
	r.t.Helper()
	m.down = func() {
		r.moreDone(30)
		meanwhile()
	}
	m.run("replace")
	m.down = nil
	if log := m.node.FullLog(); !strings.Contains(log, "gojn journalnode") {
		r.t.Errorf("%s is not ours: %s", m.node.Name, m.node.Tail(5))
	}
	r.moreDone(30)
}

// goBack puts Java's node into the place of ours.
func (r *rolling) goBack(m *machine) {
	r.t.Helper()
	m.run("back", "back-joined")
	if m.node.Kind != hadoop.Java {
		r.t.Errorf("%s is %s", m.node.Name, m.node.Kind)
	}
	r.moreDone(30)
}

// loseDisk kills a node of ours and takes its directory away. What the runbook makes in its place has every finalized segment
// that one of the others had before it is started, and no promise: it votes only when a segment was started on it.
func (r *rolling) loseDisk(m *machine) {
	r.t.Helper()
	m.node.Kill()
	check(r.t, os.RemoveAll(m.node.Edits))
	r.moreDone(30)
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
	if text := m.node.FullLog(); !strings.Contains(text, withheld) {
		r.t.Errorf("%s does not say that it has forgotten its promises", m.node.Name)
	}
	if mine, others := m.promised(), r.machines[0].promised(); mine != others {
		r.t.Errorf("%s has promised %q, %s %q", m.node.Name, mine, r.machines[0].node.Name, others)
	}
	r.t.Logf("%s was made again with %d segments", m.node.Name, len(copied))
}

// promised is the text of last-promised-epoch.
func (m *machine) promised() string {
	m.t.Helper()
	return string(must(os.ReadFile(filepath.Join(m.node.Current(hadoop.JournalID), "last-promised-epoch")))(m.t))
}

// finalized are the names of the node's finalized segments.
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

// require checks whose nodes run.
func (r *rolling) require(kinds ...hadoop.Kind) {
	r.t.Helper()
	var got []hadoop.Kind
	for _, m := range r.machines {
		got = append(got, m.node.Kind)
	}
	if !slices.Equal(got, kinds) {
		r.t.Fatalf("the nodes are %v, want %v", got, kinds)
	}
}
