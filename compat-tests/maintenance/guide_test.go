package maintenance

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/oracle"
	"gojn/internal/admin/change"
	"gojn/internal/testing/nodetest"
)

// TestChangeNodes_SecureWithZKFC: with Kerberos, ZKFCs and an observer, the steps of change-nodes grow three nodes to five. The
// observer is an observer afterwards.
func TestChangeNodes_SecureWithZKFC(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "privacy", Web: "kerberos"})
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{Journals: slices.Repeat([]hadoop.Kind{hadoop.Ours}, 5),
			AutomaticFailover: true, Observer: true, NameNodes: noRolls})
		five := p.Journals
		check(t, p.ListJournals(3))
		r, book := &runbookCluster{Pair: p}, readRunbook(t)
		for _, j := range five {
			r.machines = append(r.machines, newMachine(p, book, j))
		}
		p.Journals = five[:3]
		p.StartAutomaticHA()
		p.Journals = five
		must(p.Observer.Run(ctx, "-bootstrapStandby", "-nonInteractive"))(t)
		check(t, p.Observer.Start(ctx))
		must(r.machines[0].shell("echo Y | hdfs haadmin -transitionToObserver -forcemanual " + p.Observer.ID))(t)
		check(t, p.StartDataNode(ctx, p.AllNameNodes()...))
		p.StartLoad(hacluster.LongPause, p.Addresses()...)
		p.AwaitOps(50)

		g := r.beginChange(five[:3], five)
		g.follow()
		check(t, p.Observer.WaitState(ctx, "observer"))
		check(t, p.StartController(2)) // haadmin -failover needs each NameNode's ZKFC.
		nodetest.Poll(t, "the observer's ZKFC runs", func() bool { return strings.Contains(p.Controllers[2].FullLog(), "SERVICE_HEALTHY") })
		g.failOverWithoutOldNodes()
	})
}

// TestChangeNodes_TwoNameservices: the steps of change-nodes move a node that two nameservices share, while both are under load.
func TestChangeNodes_TwoNameservices(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		options := hadoop.ClusterOptions{Journals: slices.Repeat([]hadoop.Kind{hadoop.Ours}, 4), Binary: harness.Binary(t), NameNodes: noRolls}
		var pairs []*hacluster.Pair
		for _, c := range must(site.Federation(options, nil, "ns1", "ns2"))(t) {
			check(t, c.ListJournals(3))
			pairs = append(pairs, &hacluster.Pair{Cluster: c, T: t, Ctx: ctx, History: new(oracle.History)})
		}
		r, book, nodes := &runbookCluster{Pair: pairs[0]}, readRunbook(t), pairs[0].Journals
		for _, j := range nodes {
			r.machines = append(r.machines, newMachine(r.Pair, book, j))
		}
		g := r.beginChange(nodes[:3], nodes[1:], pairs[1])
		for _, j := range nodes[:3] {
			check(t, j.Configure(g.nodeProperties()))
			check(t, j.Start(ctx))
		}
		for _, p := range pairs {
			check(t, p.NameNodes[0].Format(ctx))
			p.ActivateAndJoin()
			p.StartLoad(hacluster.LongPause, p.Addresses()...)
		}
		g.follow()
		g.failOverWithoutOldNodes()
	})
}

// A guidedChange is an operator who follows change-nodes, on the host of the first node that stays.
type guidedChange struct {
	*runbookCluster
	from, to []*hadoop.JournalNode
	pairs    []*hacluster.Pair // all nameservices on the nodes
	own      *machine
	hosts    map[string]*machine // by the daemon's RPC address
}

func (r *runbookCluster) beginChange(from, to []*hadoop.JournalNode, neighbors ...*hacluster.Pair) *guidedChange {
	r.T.Helper()
	g := &guidedChange{runbookCluster: r, from: from, to: to, pairs: append(neighbors, r.Pair), hosts: map[string]*machine{}}
	for _, m := range r.machines {
		g.hosts[m.node.RPC] = m
		if g.own == nil && slices.Contains(from, m.node) && slices.Contains(to, m.node) {
			g.own = m
		}
	}
	for _, p := range g.pairs {
		for _, n := range p.AllNameNodes() {
			g.hosts[n.RPC] = newNameNodeMachine(p, g.own.book, n)
		}
	}
	return g
}

// nodeProperties returns the site files for a node's host, which name all nameservices.
func (g *guidedChange) nodeProperties() (all hadoop.Properties) {
	var names []string
	for _, p := range g.pairs {
		all = all.With(p.Properties())
		names = append(names, p.Properties()["dfs.nameservices"])
	}
	return all.With(hadoop.Properties{"dfs.nameservices": strings.Join(names, ",")})
}

func addresses(nodes []*hadoop.JournalNode) string {
	var all []string
	for _, j := range nodes {
		all = append(all, j.RPC)
	}
	return strings.Join(all, " ")
}

// ask runs the manual's command.
func (g *guidedChange) ask() (advice change.Advice) {
	g.T.Helper()
	command := strings.TrimSpace(g.own.book.block("change"))
	if g.Realm != nil { // A node that is not formatted does not report its HTTP port, and here the ports differ.
		for _, m := range g.machines {
			command += " --url http://" + m.node.HTTP
		}
	}
	must(g.own.shell(fmt.Sprintf("NODES='%s' NEW_NODES='%s'\n%s --json >advice || test $? = 1",
		addresses(g.from), addresses(g.to), command)))(g.T)
	check(g.T, json.Unmarshal(must(os.ReadFile(filepath.Join(g.own.dir, "advice")))(g.T), &advice))
	g.T.Logf("%s\n%s", advice.Reason, strings.Join(advice.Lines(), "\n"))
	return advice
}

// followUntil follows the advice, and returns the first that has a command with the given text, without following it. If the text is
// empty, it returns when the change is finished. A question fails the test, unless it passes by itself, as during a failover.
func (g *guidedChange) followUntil(text string) change.Advice {
	g.T.Helper()
	hasText := func(s change.Step) bool { return text != "" && strings.Contains(s.Command, text) }
	lastStep := time.Now()
	for range 200 {
		advice := g.ask()
		switch {
		case slices.ContainsFunc(advice.Next, hasText), advice.Done && text == "":
			return advice
		case advice.Done:
			g.T.Fatalf("change-nodes has finished without %q", text)
		case advice.Question != nil && time.Since(lastStep) > time.Minute:
			g.T.Fatalf("change-nodes asks: %s", advice.Question)
		case len(advice.Next) == 0:
			time.Sleep(2 * time.Second)
		default:
			g.do(advice)
			lastStep = time.Now()
		}
	}
	g.T.Fatal("change-nodes does not come to an end")
	return change.Advice{}
}

// follow finishes the change, and checks that exactly the nodes of the new list run and would start at boot.
func (g *guidedChange) follow() {
	g.T.Helper()
	g.followUntil("")
	for _, m := range g.machines {
		isAdded := slices.Contains(g.to, m.node) && !slices.Contains(g.from, m.node)
		if runs := harness.IsRunning(m.node.Process); runs != slices.Contains(g.to, m.node) || (isAdded && !m.enabled) || (!runs && m.enabled) {
			g.T.Errorf("%s runs: %t, is enabled: %t", m.node.Name, runs, m.enabled)
		}
	}
	g.MarkFailoverDone()
}

func (g *guidedChange) do(advice change.Advice) {
	g.T.Helper()
	for _, step := range advice.Next {
		switch m := g.hosts[step.Address]; {
		case step.Set != nil && step.Role == change.NameNodeRole:
			check(g.T, m.Reconfigure(step.Set))
		case step.Set != nil:
			check(g.T, os.MkdirAll(m.node.Edits, 0o700)) // The note of the next step asks for it on a new host.
			check(g.T, m.node.Configure(g.nodeProperties().With(step.Set)))
		case step.Repeat:
			must(m.shell("for _ in $(seq 20); do " + step.Command + " && exit; sleep 2; done; false"))(g.T)
		default:
			must(m.shell(step.Command + "\ntest $? = 0"))(g.T) // set -e ignores a failure on the left of &&.
		}
	}
}

// failOverWithoutOldNodes kills as many nodes as the new list can spare, beginning with those that have been there longest. It then fails
// over, and checks that no acknowledged operation is missing.
//
// Hadoop 2.7 fails over first. Its standby, if it has never asked for a roll, does not take over until every call that it has queued for
// a dead node has failed (HADOOP-10219). Each takes ten seconds, and these tests tail every second.
func (g *guidedChange) failOverWithoutOldNodes() {
	g.T.Helper()
	spare := g.to[:len(g.to)/2]
	if g.Install.Release.Version != hadoop.Hadoop277.Version {
		for _, j := range spare {
			j.Kill()
		}
	}
	for _, p := range g.pairs {
		active, standby := p.Roles()
		must(p.HAAdmin(g.Ctx, "-failover", active.ID, standby.ID))(g.T)
		check(g.T, standby.WaitState(g.Ctx, "active"))
	}
	for _, j := range spare {
		j.Kill()
	}
	for _, p := range g.pairs {
		p.AwaitOps(50)
		p.StopLoad()
		p.RollAndAwaitStandby()
		p.CheckNamespaces()
	}
}
